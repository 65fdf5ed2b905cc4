//! The harms of the candidates that hold, and their ranking.

use partita_check::{Concern, Quantity, Verdict};
use partita_scenario::Guarantee;

use super::change::{Change, Relevance};
use super::plan::{Candidate, is_of_figure};
use super::price::{Cost, Price};
use super::trial::Outcome;
use super::validation::Validation;

/// The loss of availability from which a change sacrifices a client, in parts per billion.
const SACRIFICE: u64 = 50_000_000;

/// A reason why a change that holds is a trade-off and not a remedy, the mildest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Harm {
    DegradesAnswers,
    /// A raised threshold or another timing fails under other seeds.
    PassesByChance,
    /// A raised threshold or another timing fails under longer faults.
    OutlastsFault,
    GivesUpPromise,
    /// One client is served worse, so that others are served better.
    SacrificesClient,
    WithdrawsAcknowledgement,
    LeavesWorkUndone,
    DamagesData,
}

/// The classes of rows, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Merit {
    Design,
    Capacity,
    TradeOff,
}

impl Merit {
    /// The number of rows of this class that the search reports.
    pub(super) const fn wanted(self) -> usize {
        if matches!(self, Self::Capacity) { 2 } else { 3 }
    }
}

/// A candidate that holds under the seeds that it was run with.
pub(super) struct Passed {
    pub(super) candidate: Candidate,
    /// Its audited runs, each with the place of its seed. There are none after the screening.
    pub(super) runs: Vec<(usize, Outcome)>,
    pub(super) screening: Outcome,
    pub(super) price: Price,
    pub(super) relies_on_timing: bool,
    pub(super) validation: Validation,
    /// The verdict of the unchanged scenario.
    pub(super) verdict: Verdict,
}

impl Passed {
    /// Returns the harms, the worst first.
    pub(super) fn harms(&self) -> Vec<Harm> {
        let mut harms: Vec<_> = self.price.costs.iter().filter_map(|cost| self.harm_of(cost)).collect();
        harms.extend(self.price.checks.first().map(|_| Harm::DamagesData));
        harms.extend(self.price.guarantees.iter().filter_map(|(_, guarantee)| match guarantee {
            Guarantee::EarlyAcknowledgement => Some(Harm::WithdrawsAcknowledgement),
            _ => (!guarantee.is_matter_of_degree()).then_some(Harm::GivesUpPromise),
        }));

        if self.relies_on_timing || self.candidate.changes.iter().any(Change::raises_patience) {
            harms.extend(self.validation.fails_longer_faults().then_some(Harm::OutlastsFault));
            harms.extend(self.validation.failing_seeds.first().map(|_| Harm::PassesByChance));
        }

        // A new retry is the right answer to random loss even if a rare seed fails, but it can only wait out an outage. The same
        // goes for a new hedge and a removed timeout.
        if self.candidate.changes.iter().any(|change| change.keeps_trying) {
            harms.extend(self.validation.fails_longer_faults().then_some(Harm::OutlastsFault));
        }

        harms.sort_unstable_by(|one, other| other.cmp(one));
        harms.dedup();
        harms
    }

    fn harm_of(&self, cost: &Cost) -> Option<Harm> {
        match (cost.concern, cost.before.quantity, cost.after) {
            (Concern::Data, ..) => Some(Harm::DamagesData),
            (Concern::Work, ..) => Some(Harm::LeavesWorkUndone),
            (Concern::Answers, ..) => (!self.only_reaches_fallback()).then_some(Harm::DegradesAnswers),
            // Availability is the usual price of safety, unless the change merely admits less work.
            (Concern::Clients, Quantity::Share(before), Quantity::Share(after))
                if is_of_figure(self.verdict) || self.candidate.changes.iter().any(|it| it.lowers_limit) =>
            {
                (before >= after + SACRIFICE).then_some(Harm::SacrificesClient)
            }
            _ => None,
        }
    }

    /// Whether it guards a call as the cause suggests, so that requests which used to fail now reach a fallback that the design has.
    fn only_reaches_fallback(&self) -> bool {
        let guards_call = |change: &Change| change.callee.is_some() && !change.concerns("fallback");
        !self.price.loses_full_answers
            && self.relevance() != Relevance::Unnamed
            && self.candidate.changes.iter().all(guards_call)
    }

    /// Whether it limits the requests that wait for one dependency, so that others meet their objective.
    pub(super) fn isolates(&self) -> bool {
        is_of_figure(self.verdict) && self.candidate.changes.iter().all(|it| it.isolates && it.callee.is_some())
    }

    pub(super) fn merit(&self) -> Merit {
        if !self.harms().is_empty() {
            Merit::TradeOff
        } else if self.adds_capacity() {
            Merit::Capacity
        } else {
            Merit::Design
        }
    }

    /// Whether it adds a resource or raises a limit, or makes an autoscaler use more replicas.
    pub(super) fn adds_capacity(&self) -> bool {
        self.candidate.changes.iter().any(|change| change.is_capacity) || self.price.has("replica_time")
    }

    pub(super) fn relevance(&self) -> Relevance {
        self.candidate.changes.iter().map(|change| change.relevance).max().unwrap_or(Relevance::Unnamed)
    }

    /// Whether a cause names one of its changes.
    pub(super) fn follows_cause(&self) -> bool {
        self.candidate.changes.iter().any(|change| change.relevance != Relevance::Unnamed)
    }

    /// Whether it holds under all fresh seeds that it was run with.
    pub(super) const fn is_reliable(&self) -> bool {
        self.validation.failing_seeds.is_empty()
    }

    /// Whether this row makes another candidate redundant: that one has another value of the same setting, or is a pair with these
    /// changes in it, and is no better.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let mut changes = self.candidate.changes.iter();
        let is_repaired = other.candidate.is_repair && !self.candidate.is_repair && self.merit() == Merit::TradeOff;
        let is_less_available =
            other.candidate.changes.len() > 1 && self.price.has("availability") && !other.price.has("availability");
        let is_less_safe = other.candidate.changes.len() > 1 && self.relies_on_timing && !other.relies_on_timing;
        !is_repaired
            && !is_less_available
            && !is_less_safe
            && self.merit() <= other.merit()
            && changes.all(|own| other.candidate.changes.iter().any(|it| own.is_like(it)))
    }

    /// Orders rows by their distance from the cause. Capacity only moves the load at which a design fails, so it comes after
    /// isolation and after the other changes that the cause names.
    fn closeness(&self) -> impl Ord + use<> {
        let is_guess = self.relevance() == Relevance::Unnamed && !self.isolates();
        (is_guess, is_of_figure(self.verdict) && self.merit() == Merit::Capacity, self.relevance())
    }

    pub(super) fn rank(&self) -> impl Ord + use<> {
        let changes = &self.candidate.changes;
        let worst_harm = self.harms().first().copied();
        let class = (
            worst_harm.is_some(),
            !self.is_reliable(),
            self.relies_on_timing && worst_harm.is_none(),
            self.closeness(),
            worst_harm.map(|harm| (harm, !self.candidate.is_repair)),
        );
        let caveats = (
            self.adds_capacity(),
            changes.iter().any(Change::is_removal),
            self.price.has("availability"),
            self.relies_on_timing || self.validation.fails_longer_faults(),
        );
        let costs = self.price.costs.iter().filter(|cost| cost.concern != Concern::Detail).count();
        (class, caveats, changes.len(), costs + self.price.guarantees.len(), changes[0].tier)
    }
}
