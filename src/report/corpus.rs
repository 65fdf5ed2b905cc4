//! Results of replayed runs, as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::{Class, Verdict, by_number, counted};
use partita_explore::{CorpusEntry, Failure, Replay, ReplayOutcome};
use partita_scenario::SIMULATION_REVISION;

use super::json::{digest, integer};

/// A saved run and the result of replaying it.
#[derive(Clone, Debug)]
pub struct Replayed {
    /// The entry's file and line: `corpus.jsonl:3`.
    pub place: String,
    /// The saved entry.
    pub entry: CorpusEntry,
    /// The result of the replay.
    pub replay: Replay,
}

impl Replayed {
    /// Compares the replay with the saved run: refuted if its failure differs, and nondeterministic if the same
    /// version gives another digest.
    pub const fn verdict(&self) -> Verdict {
        match self.replay.outcome {
            ReplayOutcome::Same | ReplayOutcome::AlikeByAnotherVersion => Verdict::Holds,
            ReplayOutcome::OtherFailure => Verdict::Refuted(Class::Safety),
            ReplayOutcome::OtherRun { .. } => Verdict::Nondeterministic,
        }
    }

    /// Describes how the replay differs from the saved run; empty if it does not.
    fn difference(&self) -> String {
        let (was, is) = (words(self.entry.failure.as_ref()), words(self.replay.failure.as_ref()));
        match self.replay.outcome {
            ReplayOutcome::Same | ReplayOutcome::AlikeByAnotherVersion => String::new(),
            ReplayOutcome::OtherFailure if self.entry.revision == Some(SIMULATION_REVISION) => {
                format!("The saved run {was}; now it {is}.")
            }
            ReplayOutcome::OtherFailure => format!(
                "The saved run {was}; now it {is}. Partita {} saved it, with another revision of the simulation.",
                self.entry.partita
            ),
            ReplayOutcome::OtherRun { is_repeatable } => {
                let why = if is_repeatable {
                    "The new digest is repeatable, so the program (Partita or a kind of service) changed without a new version."
                } else {
                    "The run is not repeatable: a node uses something outside its context. `run --check-determinism` shows the first \
                     event that differs."
                };
                let failure =
                    if was == is { format!("It still {is}") } else { format!("The saved run {was}; now it {is}") };
                let (kept, now) = (digest(self.entry.digest), digest(self.replay.digest));
                format!("The digest has changed within one version, from {kept} to {now}. {why} {failure}.")
            }
        }
    }
}

fn words(failure: Option<&Failure>) -> String {
    failure.map_or_else(|| "holds".to_owned(), |failure| format!("fails: {failure}"))
}

/// Returns a line for each run, followed by the number of runs that match their saved results.
pub fn corpus_story(replayed: &[Replayed]) -> String {
    let mut text = String::new();
    for one in replayed {
        let Replayed { place, entry, replay } = one;
        let word = match replay.outcome {
            ReplayOutcome::Same => "same",
            ReplayOutcome::AlikeByAnotherVersion => "alike",
            ReplayOutcome::OtherFailure => "DIFFERS",
            ReplayOutcome::OtherRun { .. } => "OTHER RUN",
        };
        let what = words(entry.failure.as_ref());
        let _ = writeln!(text, "{word:<9}  {place}: {}, seed {}, {what}", entry.name, entry.seed);
        let difference = one.difference();
        if !difference.is_empty() {
            let _ = writeln!(text, "           {difference}");
        }
    }
    let as_kept = replayed.iter().filter(|one| one.verdict() == Verdict::Holds).count();
    let matches = by_number(as_kept, "matches its saved result", "match their saved results");
    let _ = writeln!(text, "{as_kept} of {} {matches}", counted(replayed.len(), "run"));
    text
}

/// Returns the results of the replays as one JSON document.
pub fn corpus_document(replayed: &[Replayed], verdict: Verdict) -> Value {
    let failure = |failure: Option<&Failure>| {
        failure.map(|failure| json!({ "check": failure.name(), "class": failure.class, "anomaly": failure.anomaly }))
    };
    let run = |one: &Replayed| {
        let Replayed { place, entry, replay } = one;
        let difference = one.difference();
        json!({
            "place": place,
            "name": entry.name,
            "seed": integer(entry.seed),
            "partita": entry.partita,
            "verdict": one.verdict().name(),
            "kept": { "failure": failure(entry.failure.as_ref()), "digest": digest(entry.digest) },
            "found": { "failure": failure(replay.failure.as_ref()), "digest": digest(replay.digest) },
            "difference": (!difference.is_empty()).then_some(difference),
        })
    };
    json!({
        "version": 1,
        "verdict": verdict.name(),
        "runs": replayed.iter().map(run).collect::<Vec<_>>(),
    })
}
