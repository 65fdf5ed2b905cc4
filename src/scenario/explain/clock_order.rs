//! Explanations for writes that lost to older ones because the clocks that order them disagree: the two deciding clock readings.

use partita_check::{Check, Class, Verdict};
use partita_host::{Request, Simulation, Stamp, WALL_EPOCH_NANOS};
use partita_load::History;

/// The largest number of writes whose clock readings are looked up.
const MOST: usize = 8;

/// Adds to the explanation of an anomaly which clock readings decided between a write and an older one, if clocks did.
pub(crate) fn explain(check: &mut Check, history: &History, simulation: &Simulation) {
    if check.verdict != Verdict::Refuted(Class::Safety) || simulation.stamps().is_empty() {
        return;
    }
    let told: Vec<_> =
        check.operations.iter().take(MOST).map(|&write| (write, decided(history, simulation, write))).collect();
    for (write, sentence) in &told {
        let edge = check.edges.iter_mut().find(|edge| edge.from == *write && edge.kind == "lost");
        if let (Some(edge), Some(sentence)) = (edge, sentence) {
            edge.words = format!("{} {sentence}", edge.words);
        }
    }
    if let Some(sentence) = told.into_iter().find_map(|(_, sentence)| sentence) {
        check.explanation = format!("{} {sentence}", check.explanation);
    }
}

/// The sentence on a write that was acknowledged, and that counts as older than one that was over before it began.
fn decided(history: &History, simulation: &Simulation, write: usize) -> Option<String> {
    let operation = history.operations.get(write)?;
    let Request::Write { key, value } = &operation.request else { return None };
    let of_key = || simulation.stamps().iter().filter(|stamp| stamp.key == *key);
    // A write that was sent again has more than one.
    let sent =
        |stamp: &&Stamp| (operation.invoked..=operation.completed).contains(&stamp.at) && stamp.value == *value;
    let mine = of_key().filter(sent).max_by_key(|stamp| stamp.reading)?;
    let earlier = of_key().filter(|stamp| stamp.at < operation.invoked && stamp.reading > mine.reading);
    let winner = earlier.max_by_key(|stamp| stamp.reading)?;
    let older = history.operations.iter().find(|known| {
        matches!(&known.request, Request::Write { key, value } if (key, value) == (&winner.key, &winner.value))
            && (known.invoked..=known.completed).contains(&winner.at)
    })?;
    let read = |stamp: &Stamp| format!("{} read {}", simulation.name(stamp.node), since_start(stamp.reading));
    Some(format!(
        "The clock of {} for {}, and that of {} for {}: so the older write counts as the newer one.",
        read(winner),
        history.id(older),
        read(mine),
        history.id(operation)
    ))
}

/// A reading in seconds since the start of the run, as a right clock would show it: comparable with all other times.
fn since_start(reading: u64) -> String {
    let nanos = i128::from(reading) - i128::from(WALL_EPOCH_NANOS);
    let (sign, milliseconds) = (if nanos < 0 { "-" } else { "" }, nanos.unsigned_abs() / 1_000_000);
    format!("{sign}{}.{:03}s", milliseconds / 1_000, milliseconds % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readings_are_told_from_the_start_of_the_run() {
        let check = |nanos: i64, expected: &str| {
            assert_eq!(since_start(WALL_EPOCH_NANOS.saturating_add_signed(nanos)), expected);
        };
        check(0, "0.000s");
        check(17_142_999_999, "17.142s");
        check(-1_050_000_000, "-1.050s");
    }
}
