//! The reasons why the runs of a property test did not hold. The test keeps no run, so the user could only guess at them.

use std::cmp::Reverse;

use partita_check::{Verdict, counted};
use partita_explore::Failure;
use partita_report::{explanation_of_check, wrap};
use partita_scenario::Run;

/// The largest number of reasons that a report explains.
const EXPLAINED: usize = 3;

/// The reasons, in the order of their first runs.
#[derive(Default)]
pub(super) struct Doubts(Vec<Doubt>);

/// The runs that one check has left undecided in the same way.
struct Doubt {
    check: String,
    /// The explanation without its numbers, which differ from seed to seed.
    pattern: String,
    runs: u64,
    first_seed: u64,
    first_explanation: String,
}

impl Doubts {
    /// Counts a run for the check that decides its verdict, unless it holds.
    pub(super) fn add(&mut self, run: &Run) {
        if run.verdict == Verdict::Holds {
            return;
        }
        let Some(check) = Failure::deciding(run.verdict, &run.checks) else { return };

        let pattern: String = check.explanation.chars().filter(|it| it.is_alphabetic()).collect();
        match self.0.iter_mut().find(|known| known.check == check.name && known.pattern == pattern) {
            Some(known) => known.runs += 1,
            None => self.0.push(Doubt {
                check: check.name.clone(),
                pattern,
                runs: 1,
                first_seed: run.seed,
                first_explanation: explanation_of_check(run, check),
            }),
        }
    }

    /// Returns an indented paragraph for each of the most frequent reasons.
    pub(super) fn text(&self, width: usize) -> String {
        let mut doubts = Vec::from_iter(&self.0);
        doubts.sort_by_key(|doubt| Reverse(doubt.runs));
        let (explained, others) = doubts.split_at(doubts.len().min(EXPLAINED));

        let mut text = String::new();
        for Doubt { check, runs, first_seed, first_explanation, .. } in explained {
            let runs = counted(*runs, "run");
            wrap(
                &mut text,
                &format!("{check} in {runs}, as under seed {first_seed}: {first_explanation}"),
                "  ",
                width,
            );
        }
        if !others.is_empty() {
            let runs: u64 = others.iter().map(|doubt| doubt.runs).sum();
            text += &format!("  other reasons in {}\n", counted(runs, "run"));
        }
        text
    }
}
