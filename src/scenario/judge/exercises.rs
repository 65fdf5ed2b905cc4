//! What a file declares, and no run exercises, is a doubt.
//!
//! A check that holds lists the things on which it depends, and whether its run has exercised each. A single run is inconclusive if it
//! lacks one. A search merges the lists of its seeds, and is inconclusive only if none of them has exercised it.

mod assertions;
mod commands;
mod contact;
mod declared;
mod operations;

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Verdict;
use partita_check::finding::{Finding, Omission, Reason, Text, text};

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
pub(crate) use commands::left_to_other_seeds;
use declared::{Coverage, Declared};

/// The largest number of things in a sentence.
const LISTED: usize = 3;

/// The things on which the checks of some runs depend, each with the name of its check.
#[derive(Clone, Debug, Default)]
pub struct Exercises {
    is_exercised: BTreeMap<(String, Declared), bool>,
}

impl Exercises {
    /// Gives a finding its doubts about the things that the run has not exercised, and records all things that it depends on.
    pub(super) fn account_for(
        &mut self,
        run: &FinishedRun<'_>,
        services: &[ServiceEvidence<'_>],
        clause: &Clause,
        finding: &mut Finding,
    ) {
        // A refutation stands, whatever else the run has left out.
        if finding.verdict != Verdict::Holds {
            return;
        }

        let declared = match &clause.what.judged_by {
            JudgedBy::Assertions { may_miss } => {
                commands::of_templates(run).into_iter().chain(assertions::of_processes(run, may_miss)).collect()
            }
            JudgedBy::Test(_) => Vec::from_iter(contact::of_test(run, clause)),
            JudgedBy::EachService(expectation) => operations::of_service(services, expectation, finding),
            JudgedBy::AgainstStore(..) => operations::of_age(run, clause),
            JudgedBy::Stores(comparison) => operations::of_stores(run, &comparison.stores),
            JudgedBy::Script(_) => operations::of_script(run),
            // These judge the load, of which an unanswered operation is a part.
            JudgedBy::Callers(_) | JudgedBy::Observations(_) | JudgedBy::Exits(_) => Vec::new(),
        };

        let mut doubts = Vec::new();
        let mut missed = BTreeSet::new();
        for (thing, coverage) in &declared {
            if let Coverage::Missed(how) = coverage
                && missed.insert(thing)
            {
                let words = text!("{}, {}", thing.words(), how);
                doubts.push(Omission { reason: thing.reason(), count: 1, words, could_change_verdict: true });
            }
        }

        for (thing, coverage) in &declared {
            let is_exercised = matches!(coverage, Coverage::Exercised) && !missed.contains(thing);
            *self.is_exercised.entry((finding.name(), thing.clone())).or_default() |= is_exercised;
        }
        if !doubts.is_empty() {
            *finding = finding.clone().omitting(doubts);
        }
    }

    /// Adds the things of further runs.
    pub fn merge(&mut self, other: Self) {
        for (thing, is_exercised) in other.is_exercised {
            *self.is_exercised.entry(thing).or_default() |= is_exercised;
        }
    }

    /// Whether some run has exercised each thing.
    pub fn are_complete(&self) -> bool {
        self.lacking().next().is_none()
    }

    /// Returns the check, the reason and the description of each thing that no run has exercised.
    pub fn lacking(&self) -> impl Iterator<Item = (&str, Reason, Text)> {
        let lacking = self.is_exercised.iter().filter(|&(_, &is_exercised)| !is_exercised);
        lacking.map(|((check, thing), _)| (check.as_str(), thing.reason(), thing.words()))
    }

    /// Says what no run has exercised, and what to write; `None` if nothing is lacking.
    pub fn doubt(&self) -> Option<String> {
        let (check, reason, _) = self.lacking().next()?;
        let alike = self.lacking().filter(|it| it.0 == check && it.1 == reason).map(|(.., words)| words);
        let says = text!("`{}` depends on {}, which no seed has exercised.", check, Text::list(alike, LISTED));
        Some(says.then(reason.advice().map(Text::from)).to_string())
    }
}

/// Whether a finding holds, or would hold if other seeds exercised the things that its run lacks.
pub(crate) fn holds_as_far_as_exercised(finding: &Finding) -> bool {
    let mut doubts = finding.not_judged.iter().filter(|omission| omission.is_doubt());
    match finding.verdict {
        Verdict::Holds => true,
        Verdict::Inconclusive => finding.is_doubted && doubts.all(|doubt| doubt.reason.is_unexercised()),
        Verdict::Refuted(_) | Verdict::Nondeterministic => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_run(commands: &[(&str, bool)]) -> Exercises {
        let mut exercises = Exercises::default();
        for &(name, is_exercised) in commands {
            let command = Declared::Command { service: "work".to_owned(), name: name.to_owned() };
            exercises.is_exercised.insert(("assertions".to_owned(), command), is_exercised);
        }
        exercises
    }

    #[test]
    fn one_seed_is_enough_in_any_order() {
        let runs = [of_run(&[("a", true), ("b", false)]), of_run(&[("a", false), ("b", true)]), of_run(&[])];
        for order in [[0, 1, 2], [1, 2, 0], [2, 1, 0]] {
            let mut all = Exercises::default();
            order.iter().for_each(|&place| all.merge(runs[place].clone()));
            assert_eq!((all.are_complete(), all.doubt()), (true, None));

            all.merge(of_run(&[("a", false), ("c", false)]));
            let doubt = all.doubt().unwrap();
            assert!(
                doubt.starts_with("`assertions` depends on the command tests/c of \"work\", which no seed"),
                "{doubt}"
            );
        }
    }
}
