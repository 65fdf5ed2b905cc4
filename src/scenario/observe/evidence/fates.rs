//! Fills in the [`Ledger`] of a service from the surveys of its stores and the records of discarded and dropped writes.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::Request;

use crate::model::faults::Heal;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::ledger::{Doubt, Fate, Ledger, LedgerEntry, Loss, Uncertainty};
use crate::observe::survey::{Presence, StoreEvidence, Survey};
use crate::run::ending::Moment;

/// The facts about one write at one store.
struct WriteFacts {
    write: usize,
    /// The fate that the log of the store or the calls of the consumers imply, whatever the replicas hold.
    recorded: Option<Fate>,
    doubt: Option<Doubt>,
    /// Whether the steps have finished with the write without storing it.
    is_skipped: bool,
    settled: Presence,
    continued: Presence,
    last: Presence,
}

impl ServiceEvidence<'_> {
    pub(crate) fn ledger(&self) -> &Ledger {
        self.ledger.get_or_init(|| {
            // The figure counts only lost writes, so it needs no doubts.
            let doubts = if self.has_check_of_losses { self.doubts() } else { BTreeMap::new() };

            let mut entries = Vec::new();
            for store in self.stores() {
                self.add_entries(store, &doubts, &mut entries);
            }

            let ledger = Ledger::new(entries);
            assert!(
                self.scope.has_other_stores || ledger.by_write().count() == self.acknowledged_writes().count(),
                "the fates add up to the acknowledged writes"
            );
            ledger
        })
    }

    /// Whether a survey lacks a write whose loss is not proven.
    pub(crate) fn has_unexplained_gap(&self, store: &StoreEvidence, survey: &Survey) -> bool {
        // Only another read could show a change.
        if survey.replicas.is_none() {
            return false;
        }
        let writes = self.writes_in(store, survey);
        let mut missing = writes.iter().filter(|(_, presence)| *presence == Presence::Missing).peekable();
        if missing.peek().is_none() {
            return !self.dropped_writes().is_empty() && survey.route.any_excuse().is_some();
        }

        let proven = self.proven_losses(store);
        missing.any(|(write, _)| !proven.contains(write))
    }

    /// Returns the writes that were discarded, destroyed or given up.
    pub(crate) fn proven_losses(&self, store: &StoreEvidence) -> BTreeSet<usize> {
        let lost = self.recorded_fates(store).into_iter().filter(|(_, fate)| matches!(fate, Fate::Lost(_)));
        lost.map(|(write, _)| write).collect()
    }

    fn recorded_fates(&self, store: &StoreEvidence) -> BTreeMap<usize, Fate> {
        let mut fates = BTreeMap::new();
        for dropped in self.dropped_writes().values() {
            // The consumers of a dropped message may have had a choice of stores. Then it was due at none of them.
            let own = self.stores().iter().find(|other| other.store == dropped.store);
            let is_due_there =
                own.is_some_and(|own| self.history_at(own).operations[dropped.write].outcome.is_answered());
            if dropped.store == store.store || !is_due_there {
                fates.insert(dropped.write, dropped.fate);
            }
        }

        if !self.scenario.is_probe() {
            fates.extend(self.unflushed_writes(store));
            fates.extend(self.reported_writes(store, Loss::Destroyed));
        }
        fates.extend(self.reported_writes(store, Loss::Discarded));
        fates
    }

    fn add_entries(&self, store: &StoreEvidence, doubts: &BTreeMap<usize, Doubt>, entries: &mut Vec<LedgerEntry>) {
        let mut recorded = self.recorded_fates(store);
        if self.has_check_of_losses {
            for write in self.masked_writes(store) {
                recorded.entry(write).or_insert(Fate::Unknown(Uncertainty::Masked));
            }
            for write in self.unreadable_writes(store) {
                recorded.entry(write).or_insert(Fate::Unknown(Uncertainty::Unreadable));
            }
            for (write, wait) in self.pending_overwrites(store) {
                recorded.entry(write).or_insert(Fate::Unknown(Uncertainty::RepeatPending(wait)));
            }
        }

        let [settled, continued, last] =
            Moment::JUDGED.map(|moment| self.writes_in(store, self.survey(store, moment)));
        assert!(settled.len() == last.len() && continued.len() == last.len(), "all surveys list the same writes");

        let may_skip = self.shows_skipped_writes();
        for (place, &(write, last)) in last.iter().enumerate() {
            let facts = WriteFacts {
                write,
                recorded: recorded.get(&write).copied(),
                doubt: doubts.get(&write).copied(),
                is_skipped: may_skip && self.is_skipped(write),
                settled: settled[place].1,
                continued: continued[place].1,
                last,
            };
            let fate = self.fate(store, &facts);
            let store =
                if fate == Fate::Lost(Loss::GivenUp) { self.dropped_writes()[&write].store } else { store.store };
            entries.push(LedgerEntry { write, store, fate });
        }
    }

    fn fate(&self, store: &StoreEvidence, facts: &WriteFacts) -> Fate {
        let eventual = self.eventual_fate(store, facts);
        let was_late = matches!(facts.settled, Presence::Missing | Presence::Down)
            && self.run.ended_early.is_none()
            && self.run.ending.may_be_late()
            && self.is_upstream(facts.write, self.survey(store, Moment::Settled));
        if !was_late {
            return eventual;
        }

        let last = self.survey(store, Moment::Last);
        let key = self.history().operations[facts.write].request.key();
        match eventual {
            // A read from before the epilogue cannot show a late write.
            Fate::Lost(loss) if loss != Loss::Missing || last.is_current_for(key) => eventual,
            Fate::Unserved(_) => eventual,
            _ if self.scenario.heal != Heal::Nothing => Fate::Late,
            // If nothing heals, a backlog is no violation. But the write must have arrived later, or still be queued.
            Fate::Unknown(Uncertainty::CutShort) => eventual,
            Fate::Unknown(_) if !self.is_upstream(facts.write, last) => eventual,
            _ => Fate::Doubtful(Doubt::StillQueued),
        }
    }

    fn is_upstream(&self, write: usize, survey: &Survey) -> bool {
        let key = self.history().operations[write].request.key();
        self.queue_of(write, survey).is_some() || key.is_some_and(|key| survey.route.is_cached_upstream(key))
    }

    fn has_arrived_in_epilogue(&self, store: &StoreEvidence, write: usize) -> bool {
        !self.run.ending.has_deadline
            && self.is_upstream(write, self.survey(store, Moment::Sealed))
            && !self.is_upstream(write, self.survey(store, Moment::Last))
    }

    /// Returns the fate of a write without regard to the deadline that `settle` sets.
    fn eventual_fate(&self, store: &StoreEvidence, facts: &WriteFacts) -> Fate {
        let request = &self.history().operations[facts.write].request;
        let survey = self.survey(store, Moment::Last);
        let queue = self.queue_of(facts.write, survey);

        match (facts.recorded, facts.last) {
            // The state is the clearer evidence of a dropped message or a crash.
            (Some(Fate::Lost(Loss::GivenUp)), Presence::Missing) if survey.replicas.is_some() => {
                return Fate::Lost(Loss::Missing);
            }
            (Some(Fate::Lost(Loss::Destroyed)), Presence::Missing) if queue.is_none() => {
                return Fate::Lost(Loss::Missing);
            }
            (Some(lost @ Fate::Lost(_)), _) if queue.is_none() => return lost,
            _ if self.run.ending.is_cut_short => return Fate::Unknown(Uncertainty::CutShort),
            _ if store.is_ambiguous && (facts.last == Presence::Missing || store.store.is_none()) => {
                return Fate::Unknown(Uncertainty::EqualRequests);
            }
            _ => {}
        }

        let by_state = match facts.last {
            // The sum of a counter in some store does not show an addition that may have gone anywhere.
            _ if store.store.is_none() && matches!(request, Request::Add { .. }) => {
                match self.was_sent_to_store(facts.write) {
                    true => Fate::Doubtful(Doubt::NoEvidence),
                    false => self.unless_excused(facts.write, survey, Loss::NeverSent),
                }
            }
            // A read from before the epilogue cannot show a write that came later.
            Presence::Missing
                if !survey.is_current_for(request.key()) && self.has_arrived_in_epilogue(store, facts.write) =>
            {
                Fate::Unknown(Uncertainty::Unread)
            }
            Presence::Missing => self.unless_excused(facts.write, survey, Loss::Missing),
            Presence::Down if queue.is_none() && survey.route.has_lost_all_holders(self.scenario, request) => {
                Fate::Lost(Loss::HoldersGone)
            }
            Presence::Down if survey.route.has_lost_machine() => {
                self.unless_excused(facts.write, survey, Loss::HoldersGone)
            }
            Presence::Down => survey.route.any_excuse().map_or(Fate::Unknown(Uncertainty::Unread), Fate::waiting),
            Presence::Unread => Fate::Unknown(Uncertainty::Unread),
            Presence::Undecidable if request.key().is_none() => Fate::Doubtful(Doubt::Transaction),
            Presence::Undecidable => Fate::Doubtful(Doubt::NoEvidence),
            // A later write does not undo the loss.
            Presence::Present if facts.is_skipped && facts.recorded.is_none() && queue.is_none() => {
                self.unless_excused(facts.write, survey, Loss::NeverSent)
            }
            Presence::Present if facts.continued == Presence::Present => {
                facts.doubt.map_or(Fate::Kept, Fate::Doubtful)
            }
            Presence::Present => Fate::Stranded { was_missed: facts.continued == Presence::Missing },
        };

        // A queue may deliver a discarded write again.
        let recorded = facts
            .recorded
            .map(|fate| if let Fate::Lost(_) = fate { Fate::Doubtful(Doubt::StillQueued) } else { fate });
        by_state.max(recorded.unwrap_or(Fate::Kept))
    }

    /// Returns the fate of a write that no replica shows at the end of the epilogue.
    fn unless_excused(&self, write: usize, survey: &Survey, loss: Loss) -> Fate {
        let request = &self.history().operations[write].request;
        let excuse = self.queue_of(write, survey).or_else(|| survey.route.excuse_for(self.scenario, request));
        excuse.map_or(Fate::Lost(loss), Fate::waiting)
    }

    /// Whether the run may have skipped writes, and its calls show which. A user's own code may pass a write on in another form.
    fn shows_skipped_writes(&self) -> bool {
        !self.ids.compares_content && !self.simulation.exchanges().is_empty() && self.scenario.may_skip_writes()
    }

    /// Whether a write to a register was sent neither to a store nor to a cache that passes on only the newest value.
    fn is_skipped(&self, write: usize) -> bool {
        let keeps_writes = |service: usize| {
            self.scenario.routes.is_store(service) || self.scenario.services[service].what.declaration().writes_behind
        };
        matches!(self.history().operations[write].request, Request::Write { .. })
            && !self.deliveries().of(self.write_id(write)).iter().any(|delivery| keeps_writes(delivery.to))
    }

    fn was_sent_to_store(&self, write: usize) -> bool {
        let deliveries = self.deliveries().of(self.write_id(write));
        deliveries.iter().any(|delivery| self.scope.stores.contains(&delivery.to) && delivery.may_count())
    }
}
