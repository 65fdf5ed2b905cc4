//! The few lines from the logs of real processes that a story quotes.
//!
//! Partita knows no product. It prefers the lines that use the field's words for a change of role, a loss of data or an error.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Arrange, Span, Time};
use partita_scenario::Run;
use partita_store::LoggedLine;

use super::deciding_messages::horizon;
use super::protocol_steps::{first_stimulus, one_line};
use super::visible::visible;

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

/// The weight from which a line is worth its place in a short report.
const TELLING: u32 = 4;
const MOST_TELLING_LINES: usize = 4;

/// Each word counts for its first group only, so that a `failover` is no failure.
fn weight(line: &LoggedLine) -> u32 {
    let text = line.text.to_lowercase();
    let group_of = |word: &str| VOCABULARY.iter().position(|(_, stems)| stems.iter().any(|it| word.starts_with(it)));
    let groups: BTreeSet<_> = text.split(|it: char| !it.is_alphabetic()).filter_map(group_of).collect();
    groups.into_iter().map(|group| VOCABULARY[group].0).sum()
}

/// Returns the steps for the lines that may have led to the failure of a run, and for all that Partita has noted in those logs.
pub(super) fn steps(run: &Run) -> Vec<(Time, String)> {
    let (notes, logged) = notes_and_chosen_lines(run);
    in_order(run, [notes, logged].concat())
}

/// Returns the few of those [`steps`] that tell most: the first notes after the witness has begun, and then the heaviest lines.
pub(super) fn telling_steps(run: &Run) -> Vec<(Time, String)> {
    let witness = run.checks.iter().filter(|check| check.verdict == run.verdict).flat_map(|check| &check.operations);
    let start = witness.filter_map(|&index| run.history().operations.get(index)).map(|it| it.invoked).min();

    let (mut notes, mut logged) = notes_and_chosen_lines(run);
    notes.retain(|note| Some(note.at) >= start);
    notes.arrange_by_key(|note| note.at);
    logged.retain(|line| weight(line) >= TELLING);
    in_order(run, notes.into_iter().chain(logged).take(MOST_TELLING_LINES).collect())
}

/// Chooses among the lines from the first fault or operation until the violation. The heaviest come first.
fn notes_and_chosen_lines(run: &Run) -> (Vec<&LoggedLine>, Vec<&LoggedLine>) {
    let Some(check) = run.checks.iter().find(|check| check.verdict == run.verdict) else { return Default::default() };
    let window = first_stimulus(run).unwrap_or(Time::ZERO)..=horizon(run, check);

    let lines = run.processes.lines.iter().filter(|line| window.contains(&line.at));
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
    (notes, chosen)
}

fn in_order(run: &Run, mut lines: Vec<&LoggedLine>) -> Vec<(Time, String)> {
    lines.arrange_by_key(|line| (line.at, line.node, line.number));
    let step = |line: &LoggedLine| {
        // A note may end with its reason, so it is not shortened.
        let says = if line.is_note {
            format!("notes: {}", visible(&line.text))
        } else {
            format!("logs: {}", one_line(&with_names(without_timestamp(&line.text), &run.processes.names_by_address)))
        };
        (line.at, format!("{} {says}", run.name(line.node)))
    };
    lines.into_iter().map(step).collect()
}

/// Replaces the address of each machine by its name in angle brackets, because no other part of a report has addresses.
fn with_names(line: &str, names_by_address: &BTreeMap<String, String>) -> String {
    let is_border = |it: char| !it.is_ascii_digit() && it != '.';
    let mut named = String::new();
    for part in line.split_inclusive(is_border) {
        let address = part.trim_end_matches(is_border).trim_end_matches('.');
        match names_by_address.get(address) {
            Some(name) => named.extend(["<", name, ">", &part[address.len()..]]),
            None => named += part,
        }
    }
    named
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
