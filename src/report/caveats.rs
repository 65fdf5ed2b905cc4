//! Warnings about many runs, for facts that their verdicts hide.

use std::collections::BTreeSet;

use partita_check::{Verdict, by_number, counted};
use partita_explore::Failure;
use partita_scenario::Run;

/// Counts the runs of one scenario that prove less than their verdicts suggest. The order of the runs has no effect.
#[derive(Clone, Default)]
pub struct Caveats {
    runs: u64,
    /// The runs that hold although a check left out something that could have changed its verdict.
    not_judged: Tally,
    ended_early: Tally,
    starved: u64,
    has_faults: bool,
    has_effective_faults: bool,
}

/// A number of runs, and the names of the checks that concern them.
#[derive(Clone, Default)]
struct Tally {
    runs: u64,
    lowest_seed: Option<u64>,
    checks: BTreeSet<String>,
}

impl Tally {
    fn of(run: &Run, checks: BTreeSet<String>) -> Self {
        let is_counted = !checks.is_empty();
        Self { runs: is_counted.into(), lowest_seed: is_counted.then_some(run.seed), checks }
    }

    fn merge(&mut self, other: Self) {
        self.runs += other.runs;
        self.lowest_seed = self.lowest_seed.into_iter().chain(other.lowest_seed).min();
        self.checks.extend(other.checks);
    }

    /// Returns the checks and the lowest seed, or `None` if no run was counted.
    fn details(&self) -> Option<String> {
        let checks: Vec<_> = self.checks.iter().map(String::as_str).collect();
        Some(format!("{}; seed {}", checks.join(", "), self.lowest_seed?))
    }
}

impl Caveats {
    pub fn of(run: &Run) -> Self {
        let partial = run.checks_with_decisive_omissions().filter(|_| run.verdict == Verdict::Holds);
        let deciding = Failure::deciding(run.verdict, &run.checks);
        let of_early_end = deciding.filter(|_| run.ended_early.is_some());
        Self {
            runs: 1,
            not_judged: Tally::of(run, partial.map(|check| check.name.clone()).collect()),
            ended_early: Tally::of(run, of_early_end.map(|check| check.name.clone()).into_iter().collect()),
            starved: run.facts.exposure.starved_runs,
            has_faults: !run.faults.is_empty(),
            has_effective_faults: run.faults.iter().any(|fault| fault.touched > 0),
        }
    }

    pub fn merge(&mut self, other: Self) {
        self.runs += other.runs;
        self.not_judged.merge(other.not_judged);
        self.ended_early.merge(other.ended_early);
        self.starved += other.starved;
        self.has_faults |= other.has_faults;
        self.has_effective_faults |= other.has_effective_faults;
    }

    /// Returns a sentence for each caveat, including those of [`Self::omissions`].
    pub fn warnings(&self, expects_early_end: bool) -> Vec<String> {
        let ended_early = self.ended_early.details().filter(|_| !expects_early_end).map(|details| {
            format!("{} of {} ended early ({details})", self.ended_early.runs, counted(self.runs, "run"))
        });
        let is_undisturbed = self.has_faults && !self.has_effective_faults;
        let undisturbed = is_undisturbed.then(|| "no fault had an effect in any run".to_owned());
        let others = [ended_early, undisturbed, starvation_sentence(self.starved, self.runs)];
        self.omissions().into_iter().chain(others.into_iter().flatten()).collect()
    }

    /// Returns the sentence on the runs that hold although a check left something out.
    pub fn omissions(&self) -> Option<String> {
        Some(format!("{} ({})", omissions_sentence(self.not_judged.runs, self.runs), self.not_judged.details()?))
    }
}

fn some_of_runs(some: u64, all: u64) -> String {
    if all == 1 { "the run".to_owned() } else { format!("{some} of {all} runs") }
}

/// Returns the sentence that `partial` of `all` runs hold although a check left something out.
pub fn omissions_sentence(partial: u64, all: u64) -> String {
    let runs = some_of_runs(partial, all);
    let hold = by_number(partial, "holds", "hold");
    format!("{runs} {hold}, but a check left out something that could have changed the verdict")
}

/// Returns a warning if most runs answered next to nothing during their generated faults.
pub fn starvation_sentence(starved: u64, all: u64) -> Option<String> {
    (starved * 2 > all).then(|| {
        format!(
            "{starved} of {} answered next to nothing in the midst of the random faults, and a system that does not answer cannot \
             answer wrongly",
            counted(all, "run")
        )
    })
}
