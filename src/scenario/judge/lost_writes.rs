//! The check `lost_writes`, which counts the fates in the ledgers of a service.

use std::collections::BTreeMap;

use partita_check::finding::{Finding, HarmKind, HarmedItem, Measure, Reason, Text, Witness, text};
use partita_check::{Class, Expectation, Phase, Verdict, by_number};
use partita_host::Request;

use crate::judge::lead::{LateWrites, ServiceFinding, ServiceTrail};
use crate::judge::loss_witness::{LossStory, late_witness};
use crate::judge::tally::Tally;
use crate::judge::{endings, is_judged_in};
use crate::model::indices::StoreIndex;
use crate::model::object_scopes::is_acknowledged_write;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::ledger::{Doubt, Fate, LedgerEntry, Uncertainty};
use crate::observe::route_state::Destination;
use crate::run::ending::Moment;

/// The writes of a phase that share a fate. Replicas that wait are not told apart.
struct FateCount {
    count: u64,
    /// The group of endpoints that has the first of them, and its entry.
    part: usize,
    first: LedgerEntry,
}

struct LossCheck<'e, 'a> {
    service: &'e ServiceEvidence<'a>,
    phase: Phase,
    limit: u64,
    counts: BTreeMap<Fate, FateCount>,
    /// The lost writes that were due before the phase. Its faults may still have caused their loss.
    earlier_losses: u64,
    /// The lost and the late writes of the phase.
    harmed: Vec<HarmedItem>,
}

/// Judges the writes of all endpoints and stores of a service together. `tally` has the omissions that are not in its ledgers.
pub(super) fn judge_lost_writes(
    service: &ServiceEvidence<'_>,
    phase: Phase,
    limit: u64,
    mut tally: Tally,
) -> ServiceFinding {
    let check = LossCheck::new(service, phase, limit);
    check.add_to(&mut tally);

    let ServiceFinding { mut finding, trail } = match tally.verdict(limit) {
        Verdict::Refuted(Class::Liveness) => check.late(tally),
        refuted @ Verdict::Refuted(_) => check.decided(tally, refuted),
        Verdict::Inconclusive if check.has_unknown_fates() => check.undecided(tally).into(),
        _ if !check.has_evidence() => check.untested(tally).into(),
        // The remaining doubts need no explanation of their own, and are weighed like those of any other check.
        _ => check.decided(tally, Verdict::Holds),
    };
    if finding.is_refuted() {
        finding.witness.harmed = check.harmed;
    }
    ServiceFinding { finding: finding.of_expectation(&Expectation::LostWrites { at_most: limit }, phase), trail }
}

impl<'e, 'a> LossCheck<'e, 'a> {
    fn new(service: &'e ServiceEvidence<'a>, phase: Phase, limit: u64) -> Self {
        let windows = &service.run.windows;
        let end_of_phase = windows.of(phase).last().map(|interval| interval.end);
        let earlier_losses =
            service.count_losses(&|due| !is_judged_in(phase, windows, due) && Some(due) < end_of_phase);

        let mut counts = BTreeMap::new();
        let mut first_wait = None;
        let mut first_repeat = None;
        let mut harmed = Vec::new();
        service.for_each_write(&|due| is_judged_in(phase, windows, due), &mut |part, entry| {
            let fate = match entry.fate {
                Fate::Unknown(Uncertainty::Waiting(_)) => *first_wait.get_or_insert(entry.fate),
                Fate::Unknown(Uncertainty::RepeatPending(_)) => *first_repeat.get_or_insert(entry.fate),
                fate => fate,
            };
            counts.entry(fate).or_insert(FateCount { count: 0, part, first: entry }).count += 1;
            harmed.extend(harmed_item(service.part_at(part), entry));
        });
        Self { service, phase, limit, counts, earlier_losses, harmed }
    }

    fn add_to(&self, tally: &mut Tally) {
        tally.add_judged(0);
        for (&fate, &FateCount { count, .. }) in &self.counts {
            tally.add_judged(if fate.is_judged() { count } else { 0 });
            let writes = Text::count(count, "acknowledged write");

            match fate {
                Fate::Kept => {}
                Fate::Lost(_) => tally.violations += count,
                Fate::Late | Fate::Unserved(_) => tally.late += count,
                Fate::Doubtful(doubt) => {
                    let (reason, words) = doubt_in_words(doubt, count);
                    let may_be_lost = doubt != Doubt::Transaction || !self.service.knows_lost_transactions();
                    tally.list(reason, count, words, may_be_lost);
                }
                Fate::Unknown(uncertainty) => {
                    let (reason, words) = uncertainty_in_words(uncertainty, writes);
                    tally.omit(reason, count, words);
                }
                Fate::Stranded { was_missed: true } => {
                    tally.omit(Reason::Stranded, count, text!("{} that live replicas lacked at the end", writes));
                }
                Fate::Stranded { was_missed: false } => {
                    let healing = self.healing();
                    let words = text!(
                        "{} without a live replica until {} after the run ({})",
                        writes,
                        healing.event,
                        healing.advice
                    );
                    tally.omit(Reason::StrandedWhileDown, count, words);
                }
            }
        }

        let earlier = self.earlier_losses;
        tally.omit(Reason::Earlier, earlier, text!("{} from before this phase", Text::count(earlier, "lost write")));

        let outside = self.writes_without_store();
        let words = text!(
            "{} that no required call passes on to a store unchanged",
            Text::count(outside, "acknowledged write")
        );
        tally.list(Reason::NoStore, outside, words, false);
    }

    /// Counts the acknowledged writes of the service's clients that are outside its scope, so that no store has to receive them.
    fn writes_without_store(&self) -> u64 {
        let ServiceEvidence { scenario, recording, scope, run, .. } = self.service;
        let own = [Some(self.service.place()), self.service.source()];
        let clients = (0..).zip(scenario.services_of_clients()).filter(|&(_, called)| own.contains(&Some(called)));

        let operations =
            clients.flat_map(|(client, _)| recording.operations_of(client)).map(|(_, operation)| operation);
        let writes =
            operations.filter(|it| is_acknowledged_write(it) && is_judged_in(self.phase, &run.windows, it.intended));
        writes
            .filter(|write| !scope.is_stored(recording.endpoint(write.client, write.number), &write.request))
            .count() as u64
    }

    fn has_unknown_fates(&self) -> bool {
        self.counts.keys().any(|fate| matches!(fate, Fate::Unknown(_) | Fate::Stranded { was_missed: true }))
    }

    fn has_evidence(&self) -> bool {
        self.counts.keys().any(|fate| fate.is_judged() || matches!(fate, Fate::Stranded { .. }))
    }

    fn healing(&self) -> endings::Healing {
        let stores = self.service.parts_of_writes().flat_map(|part| &part.scope.stores);
        let destination = Destination { stores: stores.copied().map(StoreIndex).collect(), is_anywhere: false };
        endings::healing(self.service.run, &destination)
    }

    /// Returns the finding if the lost writes alone exceed the limit, or if nothing does.
    fn decided(&self, tally: Tally, verdict: Verdict) -> ServiceFinding {
        let LossStory { mut explanations, witness, trail } = LossStory::of(self.service, self.phase, verdict);
        let lost = tally.violations;
        let late_writes = if verdict.class().is_some() { tally.late } else { 0 };
        let queued = self.counts.get(&Fate::Late).map_or(0, |late| late.count);
        let late = (queued > 0).then(|| text!(" and {} late", queued));
        let unserved = (tally.late > queued).then(|| text!(" and {} out of reach", tally.late - queued));

        let observed = text!("{}{}{}", Text::count(lost, "lost write"), late, unserved);
        let account = tally.finding(verdict, self.limit, observed, explanations.remove(0));
        let finding = Finding {
            measured: Some(Measure::Count(lost).into()),
            witness: Witness { late_writes, ..witness },
            further_explanations: explanations,
            ..account
        };
        ServiceFinding { finding, trail }
    }

    /// Returns the finding if the limit is exceeded only together with the writes that have missed their deadline.
    fn late(&self, tally: Tally) -> ServiceFinding {
        let mut late_counts =
            self.counts.values().filter(|it| matches!(it.first.fate, Fate::Late | Fate::Unserved(_)));
        let &FateCount { part, first, .. } = late_counts.next_back().expect("a write is late");
        let evidence = self.service.part_at(part);
        let alike = evidence
            .entries_in(self.phase)
            .into_iter()
            .filter(|entry| entry.fate == first.fate && entry.store == first.store);
        let writes: Vec<_> = alike.map(|entry| entry.write).collect();

        let there = match first.store {
            _ if self.service.scope.stores.len() <= 1 && !self.service.scope.has_further_writes() => {
                "the store".into()
            }
            Some(store) if writes.len() as u64 == tally.late => evidence.quoted(store.0),
            _ => "their stores".into(),
        };
        let late = Text::count(tally.late, "acknowledged write");
        let lost =
            if tally.violations == 0 { "no lost write".into() } else { Text::count(tally.violations, "lost write") };
        let (observed, explanation) = match first.fate {
            Fate::Unserved(wait) => (
                text!("{}, but {} out of reach", lost, late),
                text!("No live replica of {} shows {}.", there, late)
                    .then(endings::waited_in_vain(evidence.run, wait)),
            ),
            _ => (text!("{}, but {} late", lost, late), text!("At the end, {} had not reached {} yet.", late, there)),
        };

        let finding = Finding {
            measured: (tally.violations > 0).then(|| Measure::Count(tally.violations).into()),
            states_expected: self.limit == 0,
            witness: Witness { late_writes: tally.late, ..late_witness(evidence, first.store, &writes) },
            ..tally.finding(Verdict::Refuted(Class::Liveness), self.limit, observed, explanation)
        };
        let late = (first.fate == Fate::Late).then_some(LateWrites { writes, store: first.store });
        ServiceFinding { finding, trail: ServiceTrail { part, late, ..ServiceTrail::default() } }
    }

    /// Returns the finding if the verdict depends on stranded writes, or on writes of unknown fate.
    fn undecided(&self, tally: Tally) -> Finding {
        let run = self.service.run;
        let mut undecided =
            self.counts.values().filter(|it| matches!(it.first.fate, Fate::Unknown(_) | Fate::Stranded { .. }));
        let &FateCount { count, part, first } = undecided.next_back().expect("a write is undecided");

        let explanation = match first.fate {
            Fate::Unknown(Uncertainty::CutShort) => endings::cut_short(run),
            Fate::Unknown(Uncertainty::Waiting(wait)) => endings::waited_in_vain(run, wait),
            Fate::Unknown(Uncertainty::RepeatPending(wait)) => endings::repeat_pending(run, wait),
            Fate::Unknown(Uncertainty::Unreadable) => {
                let history = self.service.part_at(part).history();
                let write = &history.operations[first.write];
                text!(
                    "A replica still shows {} ({}), but no final read returned it.",
                    Text::operation(history.id(write)),
                    write.request
                )
            }
            Fate::Unknown(Uncertainty::Unread) => self.unread(count, self.service.part_at(part), first.store),
            Fate::Unknown(Uncertainty::Interchangeable) => text!(
                "Some additions or equal appends are lost, but the final state does not show which: between {} and {} of the \
                 writes that this check covers. Use `insert` to tell the writes apart.",
                tally.violations,
                tally.violations + count
            ),
            Fate::Unknown(Uncertainty::Masked) => text!(
                "Some additions or equal appends never reached their store, or a crash may have lost them. Repeated or \
                 unacknowledged ones may have filled the gap. Use `insert` to tell the writes apart."
            ),
            Fate::Unknown(Uncertainty::EqualRequests) => {
                text!(
                    "Equal requests went different ways through a kind of your own, so it is unknown which of them took effect."
                )
            }
            Fate::Unknown(Uncertainty::UnreachedBranch) => text!(
                "A message was given up, and a switch or chance decides whether its remaining steps would have made a write."
            ),
            Fate::Unknown(Uncertainty::UnknownEffect) => text!(
                "A message was given up after a call with an unknown outcome, and the final state does not show whether the store \
                 applied that write. Use `insert` to tell the writes apart."
            ),
            _ => {
                let healing = self.healing();
                let writes = by_number(count, "The write", "The writes");
                text!("{} showed only when {}, after the run. {}.", writes, healing.event, healing.advice)
            }
        };

        let observed = if let Fate::Stranded { .. } = first.fate {
            Text::count(count, "stranded write")
        } else {
            "unknown".into()
        };
        tally.finding(Verdict::Inconclusive, self.limit, observed, self.without_store().unwrap_or(explanation))
    }

    fn unread(&self, count: u64, part: &ServiceEvidence<'_>, store: Option<StoreIndex>) -> Text {
        if let Some(store) = store.filter(|store| store.0 != part.scope.holder) {
            return text!(
                "The replicas of {} do not show their objects, and reads of {} are no evidence for one of several stores. \
                 Implement `Node::observe`.",
                part.quoted(store.0),
                part.quoted(part.place())
            );
        }

        let all: u64 = self.counts.values().map(|fate| fate.count).sum();
        if part.stores().iter().any(|it| it.store == store && part.survey(it, Moment::Last).reads.is_some()) {
            return text!(
                "The replicas do not show their objects, and no final read was answered for {} of {}.",
                count,
                Text::count(all, "acknowledged write")
            );
        }

        let is_program = store.is_some_and(|it| part.scenario.services[it.0].what.declaration().is_program);
        let advice = if is_program { "Set" } else { "Implement `Node::observe`, or set" };
        text!(
            "The replicas do not show their objects, and {} of {} {} not read later. {} \"final_reads\".",
            count,
            Text::count(all, "acknowledged write"),
            by_number(count, "was", "were"),
            advice
        )
    }

    fn untested(&self, tally: Tally) -> Finding {
        let mut requests = self.service.history().operations.iter().map(|operation| &operation.request);
        let is_process = self.service.scenario.services[self.service.place()].what.declaration().external().is_some();
        let is_called_over_tcp = is_process && self.service.history().operations.is_empty();
        let explanation = match self.counts.is_empty() {
            true if requests.any(|request| matches!(request, Request::Enqueue { .. })) => {
                text!("This check does not follow the elements of a queue. Expect `queue` instead.")
            }
            true if is_called_over_tcp => text!(
                "No client has asked this service, and Partita cannot see the requests within its connections. Expect this of the \
                 service that the clients call."
            ),
            true => text!("No write was acknowledged, so none could be lost."),
            false => text!("None of the acknowledged writes could be judged."),
        };
        let explanation = self.without_store().unwrap_or(explanation);
        tally.finding(Verdict::Inconclusive, self.limit, Text::count(0, "lost write"), explanation).counting(0)
    }

    fn without_store(&self) -> Option<Text> {
        let has_required_writes = self.service.further_parts().iter().any(|part| !part.is_optional());
        self.service.scenario.without_store(self.service.place()).filter(|_| !has_required_writes)
    }
}

fn harmed_item(part: &ServiceEvidence<'_>, entry: LedgerEntry) -> Option<HarmedItem> {
    let kind = match entry.fate {
        Fate::Lost(_) => HarmKind::Lost,
        Fate::Late | Fate::Unserved(_) => HarmKind::LateWrite,
        Fate::Kept | Fate::Doubtful(_) | Fate::Unknown(_) | Fate::Stranded { .. } => return None,
    };
    Some(HarmedItem {
        operation: part.place_in_run(entry.write),
        ..HarmedItem::new(kind, part.history(), entry.write)
    })
}

/// Returns the reason of the omission for a doubt, and its description.
fn doubt_in_words(doubt: Doubt, count: u64) -> (Reason, Text) {
    let writes = Text::count(count, "acknowledged write");
    let was = by_number(count, "was", "were");

    match doubt {
        Doubt::OverwrittenAfterCrash => (
            Reason::OverwrittenAfterCrash,
            text!(
                "{} that a crash may have lost, and that {} overwritten before a read confirmed {}",
                writes,
                was,
                by_number(count, "it", "them")
            ),
        ),
        Doubt::UnreadAfterCrash => (
            Reason::UnreadAfterCrash,
            text!(
                "{} that nobody read after a crash of replicas that do not show their objects (implement `Node::observe`, or set \
                 \"final_reads\")",
                writes
            ),
        ),
        Doubt::OutdatedByClock => (
            Reason::OutdatedByClock,
            text!("{} that lost to an older write with a later timestamp, and {} overwritten since", writes, was),
        ),
        Doubt::StillQueued => (Reason::StillQueued, text!("{} that {} still queued at the end", writes, was)),
        Doubt::UnknownEffect => (
            Reason::UnknownEffect,
            text!("{} that {} given up after an attempt with an unknown outcome", writes, was),
        ),
        Doubt::PartlyApplied => {
            (Reason::PartlyApplied, text!("{} that {} given up, and reached only some stores", writes, was))
        }
        Doubt::Compensated => (Reason::Compensated, text!("{} that {} compensated and given up", writes, was)),
        Doubt::NoEvidence => uncertainty_in_words(Uncertainty::Unread, writes),
        Doubt::Transaction => {
            (Reason::Transaction, text!("{} with writes", Text::count(count, "committed transaction")))
        }
    }
}

fn uncertainty_in_words(uncertainty: Uncertainty, writes: Text) -> (Reason, Text) {
    match uncertainty {
        Uncertainty::Unread => {
            (Reason::NoEvidence, text!("{} that no final state or later read can confirm", writes))
        }
        Uncertainty::EqualRequests => {
            (Reason::NoEvidence, text!("{} that cannot be told from equal requests", writes))
        }
        Uncertainty::Interchangeable => {
            (Reason::Interchangeable, text!("{} that could be among the lost ones", writes))
        }
        Uncertainty::Masked => (Reason::Interchangeable, text!("{} whose loss other writes could hide", writes)),
        Uncertainty::UnreachedBranch => {
            (Reason::UnreachedBranch, text!("{} given up without a write that a branch may make", writes))
        }
        Uncertainty::UnknownEffect => {
            (Reason::UnknownEffect, text!("{} given up after an attempt with an unknown outcome", writes))
        }
        Uncertainty::Unreadable => (Reason::Unreadable, text!("{} that no final read returned", writes)),
        Uncertainty::RepeatPending(_) => {
            (Reason::RedeliveryPending, text!("{} whose repeat may still replace a newer value", writes))
        }
        Uncertainty::Waiting(_) => (Reason::StillWaiting, text!("{} that no replica showed yet", writes)),
        Uncertainty::CutShort => (Reason::CutShort, text!("{} without a final state", writes)),
    }
}
