//! What `lost_writes` and `doubled` leave out.

use std::collections::BTreeMap;

use partita_check::finding::{Finding, Measure, Omission, Text, text};
use partita_check::{Expectation, Phase, Verdict, Windows, by_number};
use partita_host::{Key, NodeSet, Request};
use partita_kernel::Time;
use partita_load::{Operation, Outcome};

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::dropped::Doubt;
use crate::observe::evidence::missing::MissingWrites;
use crate::observe::evidence::repeats::RemovedRepeats;

/// Why `lost_writes` does not judge an acknowledged write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Unjudged {
    Pending,
    UnknownEffect,
    PartlyApplied,
    NoEvidence,
    Transaction,
    NoStore,
}

impl Unjudged {
    fn omission(self, count: usize, could_change_verdict: bool) -> Omission {
        let (writes, was) = (Text::count(count, "acknowledged write"), by_number(count, "was", "were"));
        let (reason, words) = match self {
            Self::Pending => ("still_queued", text!("{} that {} still queued at the end", writes, was)),
            Self::UnknownEffect => {
                ("unknown_effect", text!("{} that {} given up after an attempt with an unknown outcome", writes, was))
            }
            Self::PartlyApplied => {
                ("partly_applied", text!("{} that {} given up, and reached only some stores", writes, was))
            }
            Self::NoEvidence => ("no_evidence", text!("{} that no final state or later read can confirm", writes)),
            Self::Transaction => {
                ("transaction", text!("{} with writes", Text::count(count, "committed transaction")))
            }
            Self::NoStore => ("no_store", text!("{} whose answer no store provides", writes)),
        };
        Omission { reason, count: count as u64, words, could_change_verdict }
    }
}

fn is_acknowledged_write(operation: &Operation) -> bool {
    let is_write = match operation.request {
        Request::Write { .. } | Request::CompareAndSet { .. } | Request::Append { .. } | Request::Insert { .. } => {
            true
        }
        Request::Add { delta, .. } => delta != 0,
        Request::Transaction(_) => !operation.request.is_read(),
        _ => false,
    };
    is_write && matches!(operation.outcome, Outcome::Ok(_))
}

impl ServiceEvidence<'_> {
    /// Accounts for the acknowledged writes that were due at a time that `counts`. `slack` is the number of further lost writes that
    /// the limit allows.
    pub(crate) fn account_for_writes(
        &self,
        finding: Finding,
        missing: &MissingWrites,
        counts: impl Fn(Time) -> bool,
        slack: u64,
    ) -> Finding {
        let (mut judged, mut unjudged) = (0, BTreeMap::<Unjudged, usize>::new());
        let operations = self.history().operations.iter().enumerate();
        for (index, write) in operations.filter(|(_, it)| is_acknowledged_write(it) && counts(it.intended)) {
            let reason = match self.dropped_writes().undecided.get(&index) {
                _ if missing.lost.contains(&index) || missing.late.contains_key(&index) => None,
                Some(Doubt::Pending) => Some(Unjudged::Pending),
                Some(Doubt::UnknownEffect) => Some(Unjudged::UnknownEffect),
                Some(Doubt::PartlyApplied) => Some(Unjudged::PartlyApplied),
                None if missing.compared.contains(&index) => None,
                None if matches!(write.request, Request::Transaction(_)) => Some(Unjudged::Transaction),
                None => Some(Unjudged::NoEvidence),
            };
            match reason {
                Some(reason) => *unjudged.entry(reason).or_default() += 1,
                None => judged += 1,
            }
        }
        let outdated =
            self.outdated_by_clocks(|index, write| counts(write.intended) && !missing.lost.contains(&index));
        let holds = finding.verdict == Verdict::Holds;
        let is_decisive = holds && unjudged.values().sum::<usize>() as u64 > slack;
        finding
            .judging(judged)
            .omitting(unjudged.into_iter().map(|(reason, count)| reason.omission(count, is_decisive)))
            .omitting([Omission { could_change_verdict: holds && outdated.count > slack, ..outdated }])
    }

    /// Counts the acknowledged writes whose timestamp is lower than that of a write stamped before they were sent.
    /// The last writer wins, so they had no effect, but a later write hides that from the final state.
    fn outdated_by_clocks(&self, is_counted: impl Fn(usize, &Operation) -> bool) -> Omission {
        let stores = self.scope.stores.iter().map(|&store| &self.scenario.services[store].name);
        let replicas: NodeSet = stores.flat_map(|name| self.simulation.replicas(name)).collect();
        let (mut highest, mut own) = (BTreeMap::<(Key, Time), u64>::new(), BTreeMap::new());
        let highest_before = |highest: &BTreeMap<(Key, Time), u64>, key, at| {
            highest.range((key, Time::ZERO)..(key, at)).next_back().map_or(0, |(_, &reading)| reading)
        };
        for stamp in self.simulation.stamps().iter().filter(|stamp| replicas.contains(stamp.node)) {
            let reading = highest_before(&highest, stamp.key, Time::MAX).max(stamp.reading);
            highest.insert((stamp.key, stamp.at), reading);
            let known: &mut u64 = own.entry((stamp.key, &stamp.value)).or_default();
            *known = stamp.reading.max(*known);
        }
        let is_outdated = |&(index, write): &(usize, &Operation)| {
            let Request::Write { key, value } = &write.request else { return false };
            own.get(&(*key, value)).is_some_and(|&reading| reading < highest_before(&highest, *key, write.invoked))
                && is_acknowledged_write(write)
                && is_counted(index, write)
        };
        let count = self.history().operations.iter().enumerate().filter(is_outdated).count();
        let words = text!(
            "{} that lost to an older write with a later timestamp, and {} overwritten since",
            Text::count(count, "acknowledged write"),
            by_number(count, "was", "were")
        );
        Omission { reason: "outdated_by_clock", count: count as u64, words, could_change_verdict: false }
    }

    /// Returns the acknowledged writes of the service's clients that are outside its scope. No store has to receive them, so they
    /// cannot change a verdict.
    pub(crate) fn writes_without_store(&self, counts: impl Fn(Time) -> bool) -> Omission {
        let called = self.scenario.services_of_clients();
        let clients =
            (0..).zip(called).filter(|&(_, called)| called == self.service || Some(called) == self.source());
        let operations = clients.flat_map(|(client, _)| self.recording.operations_of(client)).map(|(_, it)| it);
        let is_left_out = |it: &&Operation| {
            is_acknowledged_write(it)
                && counts(it.intended)
                && !self.scope.contains(self.recording.endpoint(it.client, it.number), &it.request)
        };
        Unjudged::NoStore.omission(operations.filter(is_left_out).count(), false)
    }

    /// Lists the repeats that topics removed. `slack` is the number of further doubled elements that the limit allows.
    pub(crate) fn account_for_repeats(&self, finding: Finding, slack: u64) -> Finding {
        let removed = self.removed_repeats();
        let hidden: usize = removed.iter().filter(|it| it.would_double).map(|it| it.appends).sum();
        let is_decisive = finding.verdict == Verdict::Holds && hidden as u64 > slack;
        let omission = |RemovedRepeats { topic, appends, would_double }| Omission {
            reason: "deduplicated",
            count: appends as u64,
            words: text!(
                "{} that {} got more than once, and whose repeats its `deduplicate_for` removed",
                Text::count(appends, "append"),
                self.quoted(topic)
            ),
            could_change_verdict: is_decisive && would_double,
        };
        finding.omitting(removed.into_iter().map(omission))
    }
}

/// Lists the writes that were lost or doubled in the stores that a service reaches only by side calls, which make requests of their own.
pub(crate) fn with_side_stores(
    finding: Finding,
    (service, all): (&ServiceEvidence<'_>, &[ServiceEvidence<'_>]),
    (phase, expectation): (Phase, &Expectation),
    windows: &Windows,
) -> Finding {
    let noun = match expectation {
        Expectation::LostWrites { .. } if !finding.is_refuted() => "lost write",
        Expectation::Doubled { .. } if !finding.is_refuted() => "doubled element",
        _ => return finding,
    };
    let service = service.for_expectation(expectation);
    let side_stores = &service.behind() - &service.scope.stores;
    let is_side_store = |it: &&ServiceEvidence<'_>| {
        it.place() != service.place() && side_stores.contains(&it.place()) && it.scenario.routes.is_store(it.place())
    };
    let omission = |store: &ServiceEvidence<'_>| {
        let own = Some(store.judge(phase, expectation, windows).finding).filter(Finding::is_refuted)?;
        let (count, name) = (measured_count(&own), Text::service(store.name()));
        let words =
            text!("{} of side calls to {} (`\"of\": {}` judges that store)", Text::count(count, noun), name, name);
        Some(Omission { reason: "side_store", count, words, could_change_verdict: true })
    };
    finding.omitting(all.iter().filter(is_side_store).filter_map(omission))
}

/// Lists the lost writes that a phase does not count because they were due before it. The phase's faults may still
/// have caused the loss.
pub(crate) fn with_earlier_losses(finding: Finding, count: u64, slack: u64) -> Finding {
    let words = text!("{} from before this phase", Text::count(count, "lost write"));
    let could_change_verdict = finding.verdict == Verdict::Holds && count > slack;
    finding.omitting([Omission { reason: "earlier", count, words, could_change_verdict }])
}

/// Returns the count that a finding has measured, or 0.
pub(crate) fn measured_count(finding: &Finding) -> u64 {
    match finding.measured.map(|number| number.value) {
        Some(Measure::Count(count)) => count,
        _ => 0,
    }
}
