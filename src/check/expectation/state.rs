//! Verdicts on the state of replicas: invariants, lost writes, convergence, and recovery after healing.

use super::{Evidence, Finding, NAMED, count_verdict};
use crate::convergence::Divergence;
use crate::durability::lost_writes_at;
use crate::final_state::LiveReplicas;
use crate::finding::{Measure, Omission, Reason, Text, Violations, text};
use crate::liveness::Liveness;
use crate::verdict::{Class, Verdict};
use crate::window::Phase;
use crate::writes::can_be_lost;
use partita_host::Value;
use partita_kernel::Span;

/// The largest number of replicas whose values an explanation shows.
const SHOWN_REPLICAS: usize = 5;

impl Evidence<'_> {
    pub(super) fn invariants(&self) -> Finding {
        let Some(violations) = self.violations else {
            let why = "This kind of service declares no invariants (`Protocol::invariants`).";
            return Finding::inconclusive("nothing", why);
        };
        match violations {
            [] => Finding::holds("no violation", "The invariants held after every event."),
            [(invariant, first), ..] => {
                let observed = text!("{}, the first of {}", Text::count(violations.len(), "violation"), invariant);
                Finding::refuted(Class::Safety, observed, Text::prose(first))
                    .counting(violations.len())
                    .with_anomaly(*invariant)
            }
        }
    }

    pub(super) fn lost_writes(&self, end: &LiveReplicas, phase: Phase, at_most: u64) -> Finding {
        let mut answer = lost_writes_at(self.history, end, &|_| true, &|_| false, &|_| false);
        answer.found.retain(|lost| self.counts(phase, lost.write));
        // Only the first ones are described, in a second pass over their objects.
        let named: Vec<_> = answer.found.iter().take(NAMED).map(|lost| lost.write).collect();
        if !named.is_empty() {
            let is_judged =
                |key| named.iter().any(|&write| self.history.operations[write].request.key() == Some(key));
            let is_named = |write| named.contains(&write);
            let described = lost_writes_at(self.history, end, &is_judged, &|_| false, &is_named).found;
            let described = described.into_iter().filter(|lost| is_named(lost.write));
            answer.found.iter_mut().zip(described).for_each(|(lost, described)| *lost = described);
        }
        let observed = Text::count(answer.found.len(), "lost write");
        let verdict = count_verdict(answer.found.len(), at_most);
        let is_write = |&index: &usize| can_be_lost(&self.history.operations[index]);
        let writes = (0..self.history.operations.len()).filter(is_write).filter(|&index| self.counts(phase, index));
        let writes = writes.count();
        if verdict == Verdict::Holds && writes == 0 {
            return Finding::inconclusive(observed, "No write was acknowledged, so none could be lost.")
                .counting(answer.found.len());
        }
        if verdict == Verdict::Holds && answer.examined.is_empty() {
            let why = "No replica of the written objects was alive at the end, and no later read counts: there was none, or it may have been stale.";
            return Finding::inconclusive(observed, why).counting(answer.found.len());
        }
        let explanation = match answer.found.first() {
            None => {
                text!(
                    "Each of {} was still there or had been overwritten.",
                    Text::count(writes, "acknowledged write")
                )
            }
            Some(lost) => {
                text!("Of {}, the first to be lost: {}", Text::count(writes, "acknowledged write"), lost.evidence)
            }
        };
        let named = answer.found.iter().flat_map(|lost| [Some(lost.write), lost.read]).flatten();
        Finding::new(verdict, observed, explanation)
            .counting(answer.found.len())
            .with_operations(named.take(NAMED))
            .with_links(answer.found.iter().take(NAMED).map(|lost| lost.link(self.history)))
    }

    pub(super) fn convergence(&self, end: &LiveReplicas) -> Finding {
        let (all, compared) = (end.keys().len(), end.replicated_objects());
        let single = Omission {
            reason: Reason::NoSecondReplica,
            count: (all - compared) as u64,
            words: text!("{} without a second live replica", Text::count(all - compared, "object")),
            could_change_verdict: false,
        };
        self.compare_replicas(end, compared, all).judging(compared as u64).omitting([single])
    }

    /// Compares the live replicas. They hold `all` objects, of which `compared` have more than one copy.
    fn compare_replicas(&self, end: &LiveReplicas, compared: usize, all: usize) -> Finding {
        let diverged = end.diverged_as_asked(self.history);
        if let Some(Divergence { key, held }) = diverged.first() {
            // The answers of reads have no versions.
            let has_versions = held.iter().any(|&(_, version, _)| version > 0);
            let says = |(node, version, value): &(String, u64, Value)| {
                let version = has_versions.then(|| text!("(version {})", version));
                text!("{} holds {}", Text::node(node), value).then(version)
            };
            // A replica that differs from the first one is always among those shown.
            let other = held.iter().position(|(.., value)| *value != held[0].2).unwrap_or_default();
            let difference = Text::first_difference(&held[0].2, &held[other].2);
            let mut held: Vec<Text> = held.iter().map(says).collect();
            held.swap(other, other.min(SHOWN_REPLICAS - 1));
            let observed = Violations::DivergentObjects.in_words(diverged.len());
            let explanation =
                text!("At the end the replicas differ on {}: {}.", key, Text::list(&held, SHOWN_REPLICAS))
                    .then(difference);
            return Finding::refuted(Class::Safety, observed, explanation).counting(diverged.len());
        }
        let objects = if end.len() < 2 { all } else { compared };
        if objects == 0 && all > 0 {
            return Finding::inconclusive(
                "nothing to compare",
                "No object has two live replicas: nothing could differ.",
            );
        }
        let replicas = Text::count(end.len(), "live replica");
        if end.len() < 2 || objects == 0 {
            let why = text!("{} and {}: nothing could differ.", replicas, Text::count(objects, "object"));
            return Finding::inconclusive("nothing to compare", why);
        }
        Finding::holds("all equal", text!("{} agree on {}.", replicas, Text::count(objects, "object")))
    }

    pub(super) fn liveness(&self, within: Span) -> Finding {
        let Some(recovery) = self.recovery else {
            return Finding::inconclusive("not tested", "The run ended before everything had healed.");
        };
        let has_faults = !self.windows.of(Phase::During).is_empty() || !self.windows.of(Phase::After).is_empty();
        match recovery.within(within, has_faults) {
            Liveness::Vacuous => {
                let why = match recovery.excused.is_empty() {
                    true => "No client had used an object that it could read again.",
                    false => {
                        "No object could be read again, either because too many nodes stayed down or because its service answers no reads."
                    }
                };
                Finding::inconclusive("not tested", why)
            }
            Liveness::Live { probes, slowest, longest_wait } => {
                let after = if has_faults { "everything had healed" } else { "the load" };
                let explanation = text!(
                    "After {}, each client completed an operation on each of its objects: {} in {}.",
                    after,
                    Text::count(probes, "operation"),
                    slowest
                );
                if slowest > within {
                    let pacing = text!("The reads took turns, and none needed more than {}.", longest_wait);
                    let finding = Finding::holds(text!("each within {}", longest_wait), explanation.then(pacing));
                    return finding.measuring(Measure::Duration(longest_wait));
                }
                Finding::holds(text!("all within {}", slowest), explanation).measuring(Measure::Duration(slowest))
            }
            Liveness::Stuck { stuck, probes, story } => {
                let observed = text!("{} of {} not completed", stuck, Text::count(probes, "operation"));
                Finding::refuted(Class::Liveness, observed, story).counting(stuck)
            }
        }
    }
}
