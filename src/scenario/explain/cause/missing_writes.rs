//! Why a write is lost or late, as far as its deliveries show it.

use partita_check::{LEADER, LiveReplicas};
use partita_host::{NodeId, Reply, Request, Value};
use partita_kernel::Time;
use partita_load::Operation;

use crate::explain::facts::writes::{Failover, Obstacle, Progress, WriteLoss};
use crate::model::faults::Heal;
use crate::model::indices::StoreIndex;
use crate::model::observations::{DEAD_LETTERS, EXPIRED_MESSAGES, SKIPPED_MESSAGES};
use crate::model::required_stores::RequiredStores;
use crate::model::routes::keeps_messages;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::deliveries::WriteDelivery;
use crate::observe::evidence::part_roles::PartRole;
use crate::observe::evidence::undos::UndoneWrites;
use crate::observe::ledger::{Fate, Loss};
use crate::observe::write_ids::WriteId;
use crate::run::ending::Moment;

impl ServiceEvidence<'_> {
    /// Returns the deliveries of a write on its way from this service to a store, or to any store.
    pub(crate) fn way(&self, write: WriteId, store: Option<usize>) -> Vec<WriteDelivery<'_>> {
        let (routes, behind) = (&self.scenario.routes, self.behind());
        let is_on_the_way = |delivery: &&WriteDelivery<'_>| {
            behind.contains(&delivery.to) && store.is_none_or(|store| routes.behind(delivery.to).contains(&store))
        };
        self.deliveries().of(write).iter().filter(is_on_the_way).copied().collect()
    }

    /// Finds why a write is lost. `replicas` are the replicas of the write's store.
    pub(crate) fn why_lost(
        &self,
        index: usize,
        store: Option<usize>,
        replicas: Option<&LiveReplicas>,
    ) -> Option<WriteLoss> {
        let scenario = self.scenario;
        let write = &self.history().operations[index];
        let id = self.write_id(index);
        let way = self.way(id, store);
        if self.role == PartRole::Messages {
            return self.why_undelivered(id, &way, store);
        }

        if let Some(store) =
            store.filter(|&it| UndoneWrites::at(scenario, self.simulation, &self.ids, [it]).contains(id))
        {
            return Some(WriteLoss::Compensated { store: self.name_of(store) });
        }
        let is_stored = |it: &&WriteDelivery<'_>| scenario.routes.is_store(it.to) && it.is_acknowledged();
        let stored = way.iter().rfind(is_stored);
        // A caller may have stored an insertion as a write of the whole set.
        let mut requests = std::iter::once(&write.request).chain(stored.map(|it| &it.call.asked.0));
        if let Some(failover) = requests.find_map(|request| self.discarding_failover(id, request, store)) {
            return Some(WriteLoss::Discarded(failover));
        }
        if stored.is_none() && store != Some(self.service) {
            // A write that a failover has discarded may never enter the change feed of its store.
            let at_source = || self.discarding_failover(id, &write.request, Some(self.source()?));
            return self.why_undelivered(id, &way, store).or_else(|| at_source().map(WriteLoss::Discarded));
        }

        // The value that the store holds now is a rightful successor, and not the cause.
        if self.ledger().entries().iter().any(|it| it.write == index && it.fate == Fate::Lost(Loss::Destroyed)) {
            return None;
        }

        let is_blank = |replicas: &LiveReplicas| !replicas.is_empty() && replicas.entries().next().is_none();
        let has_faults =
            scenario.unmuted_faults().next().is_some() || !scenario.nemeses.is_empty() || scenario.chaos.is_some();
        if replicas.is_some_and(is_blank) && !has_faults {
            return Some(WriteLoss::BlankReplicas);
        }
        if let Some(loss) =
            store.zip(replicas).and_then(|(store, it)| self.concurrent_insert(index, store, it, has_faults))
        {
            return Some(loss);
        }
        let overwritten = self.lost_update(&write.request, stored?).map(WriteLoss::Overwritten);

        // If both writes are delivered again and again, the last copy of this one may have come after the replicas were surveyed.
        let mut copies = [stored, way.iter().find(is_stored)].into_iter().flatten();
        overwritten.or_else(|| copies.find_map(|copy| self.overtaken(write, copy, replicas?)))
    }

    /// Finds why writes are still pending upstream of a store.
    pub(crate) fn why_late(&self, writes: &[usize], store: Option<usize>) -> Option<Obstacle> {
        let ways: Vec<_> = writes.iter().map(|&write| self.way(self.write_id(write), store)).collect();
        if let found @ Some(_) = writes
            .iter()
            .find_map(|&write| self.dead_letter_move(self.write_id(write), self.run.ending.state(Moment::Settled).at))
        {
            return found;
        }
        let is_unread = |it: &usize| {
            keeps_messages(&*self.scenario.services[*it].what) && self.scenario.routes.workers(*it).is_empty()
        };
        if let Some(queue) = ways.iter().flatten().map(|delivery| delivery.to).find(is_unread) {
            return Some(Obstacle::NoConsumer { queue: self.name_of(queue) });
        }

        // The epilogue has tried more time. After the loss of a machine, it may have changed nothing.
        let has_stalled = !self.run.lost_machines.is_empty()
            && self.run.ending.epilogue.as_ref().is_some_and(|epilogue| epilogue.stable_after.is_zero());
        (self.run.ending.has_deadline && self.scenario.heal == Heal::Everything && !has_stalled)
            .then_some(Obstacle::ShortSettle)
    }

    fn discarding_failover(&self, id: WriteId, request: &Request, store: Option<usize>) -> Option<Failover> {
        let write = self.reported_at(store.map(StoreIndex), Loss::Discarded).into_iter().find(|write| match self
            .id_of_discarded(write)
        {
            Some(discarded) => discarded == id,
            None => write.request == *request,
        })?;

        let mut roles = self.simulation.roles().iter();
        let promoted = roles.find(|taken| ((taken.node, taken.epoch), taken.role) == (write.successor, LEADER));
        let named = |(node, epoch): (NodeId, u64)| (self.simulation.name(node).to_owned(), epoch);
        Some(Failover {
            old: named(write.acknowledged_by),
            new: named(write.successor),
            promoted: promoted.map(|taken| taken.at),
            // Without ids, the addition that counts as lost only stands for the one that was discarded.
            is_addition: matches!(request, Request::Add { .. }) && self.id_of_discarded(&write).is_none(),
        })
    }

    /// Finds the service that sent the older value, which the store now holds, after this write.
    fn overtaken(&self, write: &Operation, stored: &WriteDelivery<'_>, replicas: &LiveReplicas) -> Option<WriteLoss> {
        let key = write.request.key()?;
        let held = replicas.entries().filter(|entry| entry.0 == key);
        let older: Vec<_> =
            held.map(|(_, value): (_, &Value)| Request::Write { key, value: value.clone() }).collect();
        let deliveries = self.deliveries().to(stored.to).filter(|delivery| older.contains(&delivery.call.asked.0));
        let mut later = deliveries.filter(|it| it.may_count() && it.call.made >= stored.call.made);
        let sender = later.find_map(|delivery| delivery.from)?;
        Some(WriteLoss::Overtaken { sender: self.name_of(sender), store: self.name_of(stored.to) })
    }

    fn why_undelivered(&self, write: WriteId, way: &[WriteDelivery<'_>], store: Option<usize>) -> Option<WriteLoss> {
        // A program may pass a write on in another form, such as an addition as a write of the sum.
        if way.iter().any(|it| self.scenario.services[it.to].what.declaration().is_program) {
            return None;
        }

        let of_groups = self.losses_of_groups(write, way, store);
        if way.is_empty() && of_groups.is_empty() {
            return None;
        }
        let progress = match store {
            _ if self.role == PartRole::Messages => Progress::NotCompleted,
            Some(store) if self.deliveries().to(store).next().is_none() => Progress::StoreUnused(self.name_of(store)),
            Some(store) if way.iter().any(|it| it.to == store) => Progress::Sent(self.name_of(store)),
            Some(store) => Progress::NotSent(self.name_of(store)),
            None => Progress::NoStore,
        };
        let mut queues: Vec<usize> = way.iter().filter(|it| it.is_acknowledged()).map(|it| it.to).collect();
        queues.extend(self.source().filter(|source| self.deliveries().acknowledged_by(write).contains(source)));
        queues.sort_unstable();
        queues.dedup();
        let dead_letters = queues.into_iter().filter_map(|queue| {
            let count = self.deliveries().counted(queue, DEAD_LETTERS);
            let deliveries = || self.deliveries_until_given_up(write, queue);
            (count > 0).then(|| Obstacle::DeadLetters { queue: self.name_of(queue), count, deliveries: deliveries() })
        });
        let not_passed_on = self.not_passed_on(write, way).filter(|_| self.role != PartRole::Messages);
        let others = [self.dead_letter_move(write, Time::MAX), not_passed_on];
        Some(WriteLoss::Undelivered(
            progress,
            dead_letters.chain(of_groups).chain(others.into_iter().flatten()).collect(),
        ))
    }

    /// Returns the limit on deliveries of a queue, if the queue delivered a write that often and no worker completed it.
    fn deliveries_until_given_up(&self, write: WriteId, queue: usize) -> Option<u32> {
        let declaration = |service: usize| self.scenario.services[service].what.declaration();
        // A queue without a disk may have lost the write during its last delivery.
        let limit = declaration(queue).max_deliveries().filter(|_| self.scenario.services[queue].what.recovers())?;
        let is_last = |it: &WriteDelivery<'_>| {
            it.from == Some(queue)
                && matches!(&it.call.ended, Some((_, Ok(Reply::Message(message)))) if message.deliveries == limit)
                && declaration(it.to).traces_writes
                && !declaration(it.to).acknowledges_before_work
        };
        let is_completed = self.completed_by(self.scenario.routes.workers(queue)).contains_key(&write);
        (!is_completed && self.deliveries().of(write).iter().any(is_last)).then_some(limit)
    }

    fn dead_letter_move(&self, write: WriteId, until: Time) -> Option<Obstacle> {
        let (scenario, behind) = (self.scenario, self.behind().into_iter().chain(self.source()).collect::<Vec<_>>());
        let is_move = |it: &&WriteDelivery<'_>| {
            let from = it.from.filter(|from| behind.contains(from) && !it.is_from_queue());
            from.is_some_and(|from| scenario.services[from].what.declaration().dead_letters_to().is_some())
        };
        let moves = || self.deliveries().of(write).iter().filter(is_move).filter(|it| it.call.made <= until);
        let to = moves().next_back()?.to;
        Some(Obstacle::DeadLetterMove {
            queue: self.name_of(to),
            is_acknowledged: moves().any(|it| it.to == to && it.is_acknowledged() && it.call.answered <= Some(until)),
            has_workers: !scenario.routes.workers(to).is_empty(),
        })
    }

    /// Finds the consumer groups upstream of a store at which a lost write stopped.
    fn losses_of_groups(&self, write: WriteId, way: &[WriteDelivery<'_>], store: Option<usize>) -> Vec<Obstacle> {
        let (scenario, acknowledging) = (self.scenario, self.deliveries().acknowledged_by(write));
        let loss = |place: usize| {
            let (source, group) = scenario.subscription(place)?;
            let is_passed_on = way.iter().any(|it| it.from == Some(place) && it.is_acknowledged());
            let is_published = acknowledging.contains(&source);
            if is_passed_on || !is_published || store.is_some_and(|it| !scenario.routes.stores(place).contains(&it)) {
                return None;
            }
            let counted = |event| Some(self.deliveries().counted(place, event)).filter(|&count| count > 0);
            let (consumer, is_fetched) = (self.name_of(place), way.iter().any(|it| it.to == place));
            if is_fetched && scenario.services[place].what.declaration().acknowledges_before_work {
                Some(Obstacle::EarlyCommit { consumer })
            } else if let Some(count) = counted(SKIPPED_MESSAGES).filter(|_| is_fetched) {
                Some(Obstacle::Skipped { consumer, group: group.to_owned(), count })
            } else {
                let count = counted(EXPIRED_MESSAGES)?;
                Some(Obstacle::Expired { source: self.name_of(source), group: group.to_owned(), count })
            }
        };
        self.behind().into_iter().filter_map(loss).collect()
    }

    fn not_passed_on(&self, write: WriteId, way: &[WriteDelivery<'_>]) -> Option<Obstacle> {
        let scenario = self.scenario;
        let is_end = |service: &usize| {
            RequiredStores::new(scenario).of(&[*service], None).is_empty()
                && !keeps_messages(&*scenario.services[*service].what)
                && self.deliveries().of(write).iter().all(|delivery| delivery.from != Some(*service))
        };
        let service = way.iter().filter(|it| it.is_acknowledged()).map(|it| it.to).find(is_end)?;
        Some(Obstacle::NotPassedOn { service: self.name_of(service) })
    }
}
