//! The few lines from the logs of real processes that a story quotes.
//!
//! Partita knows no product. It prefers the lines that use the field's words for a change of role, a loss of data or an error.

use partita_kernel::{Arrange, Span, Time};
use partita_scenario::Run;
use partita_store::LoggedLine;

use super::protocol_steps::one_line;

const MOST_LINES: usize = 12;

/// One event, such as a resynchronisation, fills dozens of lines. A node gets this many within a burst.
const MOST_IN_BURST: usize = 2;
const BURST: Span = Span::from_millis(500);

/// The beginnings of words, in groups from the most telling one down. A line earns the weight of each group that it uses.
const VOCABULARY: [(u32, &[&str]); 4] = [
    (4, &["became", "elected", "promot", "demot", "switch", "convert", "leading", "following", "stepp"]),
    (4, &["flushing", "truncat", "rollback", "rolled", "corrupt", "deadlock", "fatal", "panic", "recovery"]),
    (2, &["leader", "primary", "master", "failover"]),
    (2, &["error", "exception", "fail", "timeout", "timed", "lost", "retry", "expired", "warn"]),
];

fn weight(line: &LoggedLine) -> u32 {
    let text = line.text.to_lowercase();
    let uses = |stems: &[&str]| {
        text.split(|it: char| !it.is_alphabetic()).any(|word| stems.iter().any(|stem| word.starts_with(stem)))
    };
    VOCABULARY.iter().filter(|(_, stems)| uses(stems)).map(|(weight, _)| weight).sum()
}

/// Returns the steps for the lines from the first fault or operation until a time, and for all that Partita has noted in those logs.
pub(super) fn steps(run: &Run, from: Time, until: Time) -> Vec<(Time, String)> {
    let lines = run.processes.lines.iter().filter(|line| (from..=until).contains(&line.at));
    let (notes, logged): (Vec<_>, Vec<_>) = lines.partition(|line| line.is_note);
    let mut candidates: Vec<_> = logged.into_iter().map(|line| (weight(line), line)).collect();
    candidates.arrange_by_key(|&(weight, line)| (std::cmp::Reverse(weight), line.at));

    let mut chosen: Vec<&LoggedLine> = Vec::new();
    for (_, line) in candidates {
        let is_near = |other: &&&LoggedLine| line.at.max(other.at).since(line.at.min(other.at)) <= BURST;
        let is_repeat = chosen.iter().any(|other| other.form == line.form);
        let is_crowded =
            chosen.iter().filter(is_near).filter(|other| other.node == line.node).count() >= MOST_IN_BURST;
        if chosen.len() < MOST_LINES && !is_repeat && !is_crowded {
            chosen.push(line);
        }
    }

    chosen.extend(notes);
    chosen.arrange_by_key(|line| (line.at, line.node, line.number));
    let step = |line: &LoggedLine| {
        let verb = if line.is_note { "notes" } else { "logs" };
        (line.at, format!("{} {verb}: {}", run.name(line.node), one_line(without_timestamp(&line.text))))
    };
    chosen.into_iter().map(step).collect()
}

/// Returns a line without its first words, if the last of them has a time of day. The story has its own times.
fn without_timestamp(line: &str) -> &str {
    const LONGEST_PREFIX: usize = 48;
    let is_time = |bytes: &[u8]| {
        bytes
            .iter()
            .zip(b"00:00:00")
            .all(|(byte, form)| if *form == b':' { byte == form } else { byte.is_ascii_digit() })
    };

    let Some(start) = line.as_bytes().windows(8).take(LONGEST_PREFIX).position(is_time) else { return line };
    let separator = if line.starts_with('[') && line[start..].contains(']') { ']' } else { ' ' };
    match line[start..].split_once(separator) {
        Some((time, rest)) if !time.contains('"') && !rest.trim().is_empty() => rest.trim_start(),
        _ => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leading_timestamp_is_dropped() {
        assert_eq!(without_timestamp("5:X 01 Jan 2025 00:00:22.201 # +new-epoch 1"), "# +new-epoch 1");
        assert_eq!(without_timestamp("[Wed Jan  1 00:00:01 2025] ready"), "ready");
        for whole in [r#"{"ts":"00:00:03","msg":"lost the leader"}"#, "ended at 00:00:03", "é", ""] {
            assert_eq!(without_timestamp(whole), whole);
        }
    }
}
