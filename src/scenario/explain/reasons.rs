//! Why a write is lost, late or doubled, as far as its deliveries show it.

use std::collections::BTreeSet;

use partita_check::{Replica, counted};
use partita_host::{Key, NotDone, Reply, Request, Value};
use partita_load::Operation;

use crate::model::faults::Heal;
use crate::model::routes::keeps_messages;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::deliveries::WriteDelivery;
use crate::observe::evidence::undos::UndoneWrites;
use crate::run::replicas::live_replicas;

/// The events that a worker and a queue count when a message gets no further.
const NOT_UNDERSTOOD: &str = "not_understood";
const DEAD_LETTERS: &str = "dead_letters";
const SKIPPED_MESSAGES: &str = "skipped_messages";
const EXPIRED_MESSAGES: &str = "expired_messages";

impl ServiceEvidence<'_> {
    pub(crate) fn quoted(&self, service: usize) -> String {
        format!("\"{}\"", self.scenario.services[service].name)
    }

    /// The deliveries of a write on its way from this service to a store, or to any store.
    fn way(&self, write: &Request, store: Option<usize>) -> Vec<WriteDelivery<'_>> {
        let (routes, behind) = (&self.scenario.routes, self.scenario.routes.behind(self.service));
        let is_on_the_way = |delivery: &&WriteDelivery<'_>| {
            behind.contains(&delivery.to) && store.is_none_or(|store| routes.behind(delivery.to).contains(&store))
        };
        self.deliveries().of(write).iter().filter(is_on_the_way).copied().collect()
    }

    /// The sentence on a service that has rejected a write for what it is, and will do so again.
    fn rejection(&self, way: &[WriteDelivery<'_>]) -> Option<String> {
        let is_unsupported =
            |it: &&WriteDelivery<'_>| matches!(it.call.ended, Some((_, Ok(Reply::NotDone(NotDone::Unsupported)))));
        if let Some(delivery) = way.iter().find(is_unsupported) {
            return Some(format!(
                "{} has no operation `{}`.",
                self.quoted(delivery.to),
                delivery.call.asked.0.kind()
            ));
        }
        let is_last = |service: &usize| way.iter().all(|delivery| delivery.from != Some(*service));
        way.iter().map(|delivery| delivery.to).filter(is_last).find_map(|service| {
            let rejected = self.deliveries().counted(service, NOT_UNDERSTOOD);
            let attempts = (rejected > 0).then(|| counted(rejected, "attempt"))?;
            Some(format!("{} rejected the version in {attempts}: see its `understands`.", self.quoted(service)))
        })
    }

    /// The sentence on a write that a queue has last tried to move to its queue for dead letters.
    fn dead_letter(&self, write: &Request, subject: &str) -> Option<String> {
        let (scenario, behind) = (self.scenario, self.scenario.routes.behind(self.service));
        let is_move = |it: &&WriteDelivery<'_>| {
            let from = it.from.filter(|from| behind.contains(from) && !it.is_from_queue());
            from.is_some_and(|from| scenario.services[from].what.declaration().dead_letters_to().is_some())
        };
        let moves = || self.deliveries().of(write).iter().filter(is_move);
        let to = moves().next_back()?.to;
        let name = self.quoted(to);
        Some(match moves().any(|it| it.to == to && it.is_acknowledged()) {
            false => format!("{subject} is a dead letter, and {name} has not acknowledged it."),
            true if scenario.routes.workers(to).is_empty() => {
                format!("{subject} went to {name} as a dead letter, and no handler consumes that queue.")
            }
            true => format!("{subject} went to {name} as a dead letter."),
        })
    }

    /// The sentences on the consumer groups in front of a store at which the way of a lost write ends.
    fn losses_of_groups(&self, way: &[WriteDelivery<'_>], store: Option<usize>) -> Vec<String> {
        let (scenario, mut sentences) = (self.scenario, Vec::new());
        for consumer in scenario.routes.behind(self.service) {
            let Some((source, group)) = scenario.subscription(consumer) else { continue };
            let is_passed_on = way.iter().any(|it| it.from == Some(consumer) && it.is_acknowledged());
            let is_published =
                consumer == self.service || way.iter().any(|it| it.to == source && it.is_acknowledged());
            if is_passed_on
                || !is_published
                || store.is_some_and(|it| !scenario.routes.stores(consumer).contains(&it))
            {
                continue;
            }
            let messages = |event| {
                let count = self.deliveries().counted(consumer, event);
                (count > 0).then(|| counted(count, "message"))
            };
            let (name, from) = (self.quoted(consumer), self.quoted(source));
            let is_fetched = way.iter().any(|it| it.to == consumer);
            if is_fetched && scenario.services[consumer].what.declaration().acknowledges_before_work() {
                sentences.push(format!("{name} fetched it, and commits each batch before the work."));
            } else if let Some(skipped) = messages(SKIPPED_MESSAGES).filter(|_| is_fetched) {
                sentences
                    .push(format!("{name} fetched it, and skipped {skipped} after a failure: see its `on_failure`."));
            } else if let Some(expired) = messages(EXPIRED_MESSAGES) {
                sentences.push(format!(
                    "{from} deleted {expired} that the group \"{group}\" had not committed: see its `keep_for`."
                ));
            }
        }
        sentences
    }

    /// The sentences on a lost write. `replicas` are those of its store.
    pub(crate) fn why_lost(
        &self,
        write: &Operation,
        store: Option<usize>,
        replicas: Option<&[Replica]>,
    ) -> Option<String> {
        let (scenario, way) = (self.scenario, self.way(&write.request, store));
        if let Some(store) =
            store.filter(|&it| UndoneWrites::at(scenario, self.simulation, [it]).contains(&write.request))
        {
            return Some(format!("A saga sent a compensation for it to {}.", self.quoted(store)));
        }
        if let Some(failover) = self.why_discarded(&write.request, store) {
            return Some(failover);
        }
        let is_stored = |it: &&WriteDelivery<'_>| scenario.routes.is_store(it.to) && it.is_acknowledged();
        let stored = way.iter().rfind(is_stored);
        // A caller may have stored an insertion as a write of the whole set.
        if let Some(failover) = stored.and_then(|it| self.why_discarded(&it.call.asked.0, store)) {
            return Some(failover);
        }
        if stored.is_some() || store == Some(self.service) {
            let is_blank =
                |replicas: &[Replica]| !replicas.is_empty() && replicas.iter().all(|it| it.entries.is_empty());
            // Without a fault, only a node that hides its objects without saying so can look like this.
            let has_faults =
                !scenario.plan.faults.is_empty() || !scenario.nemeses.is_empty() || scenario.chaos.is_some();
            if replicas.is_some_and(is_blank) && !has_faults {
                let hint =
                    "No live replica shows any object. A node that stores none must call `View::hides_objects`.";
                return Some(hint.to_owned());
            }
            return self.lost_update(&write.request, stored?).or_else(|| self.overtaken(write, stored?, replicas?));
        }
        let of_groups = self.losses_of_groups(&way, store);
        if way.is_empty() && of_groups.is_empty() {
            return None;
        }
        let mut sentences = vec![match store {
            Some(store) if self.deliveries().to(store).next().is_none() => {
                format!("No write reached {}.", self.quoted(store))
            }
            Some(store) if way.iter().any(|it| it.to == store) => {
                format!("It was sent to {}, and never acknowledged there.", self.quoted(store))
            }
            Some(store) => format!("It never reached {}.", self.quoted(store)),
            None => "No store acknowledged it.".to_owned(),
        }];
        let mut queues: Vec<usize> = way.iter().filter(|it| it.is_acknowledged()).map(|it| it.to).collect();
        queues.sort_unstable();
        queues.dedup();
        for queue in queues {
            let dead = self.deliveries().counted(queue, DEAD_LETTERS);
            sentences.extend(
                (dead > 0)
                    .then(|| format!("{} has {} at the end.", self.quoted(queue), counted(dead, "dead letter"))),
            );
        }
        sentences.extend(of_groups);
        sentences.extend(self.dead_letter(&write.request, "It"));
        sentences.extend(self.rejection(&way));
        sentences.extend(self.skipped(&write.request, &way));
        Some(sentences.join(" "))
    }

    /// The sentence on a service that acknowledged a write and made no call with it, as a branch of its steps allows.
    fn skipped(&self, write: &Request, way: &[WriteDelivery<'_>]) -> Option<String> {
        let (scenario, required) = (self.scenario, self.scenario.required_stores());
        let is_end = |service: &usize| {
            required[*service].is_empty()
                && !keeps_messages(&*scenario.services[*service].what)
                && self.deliveries().of(write).iter().all(|delivery| delivery.from != Some(*service))
        };
        let service = way.iter().filter(|it| it.is_acknowledged()).map(|it| it.to).find(is_end)?;
        Some(format!("{} acknowledged it without passing it on, which its steps allow.", self.quoted(service)))
    }

    /// The sentence on the write to one of these objects of which its callers sent the most copies, if the service applies each.
    pub(crate) fn resent(&self, keys: &BTreeSet<Key>) -> Option<String> {
        let what = |service: usize| self.scenario.services[service].what.declaration();
        let stores = self.scenario.routes.stores(self.service);
        let store = stores.into_iter().find(|&it| !what(it).applies_once() && !what(self.service).applies_once())?;
        let copies = |write: &Operation, to: usize| {
            self.deliveries().of(&write.request).iter().filter(|it| it.to == to && it.may_count()).count()
        };
        // Other requests may be equal without being copies.
        let is_unique = |it: &&Operation| matches!(it.request, Request::Write { .. } | Request::Append { .. });
        let writes = self.history().operations.iter().filter(is_unique);
        let writes =
            writes.filter(|it| it.request.key().is_some_and(|key| keys.contains(&key)) && copies(it, store) > 1);
        let (times, write) = writes.map(|it| (copies(it, self.service), it)).max_by_key(|(times, _)| *times)?;
        let (own, store, id) = (self.quoted(self.service), self.quoted(store), self.history().id(write));
        (times > 1)
            .then(|| format!("{own} got the write {id} {times} times from its callers; {store} applies every copy."))
    }

    /// The sentence on a write whose store holds the value of an older one, which another service sent there afterwards.
    fn overtaken(&self, write: &Operation, stored: &WriteDelivery<'_>, replicas: &[Replica]) -> Option<String> {
        let key = write.request.key()?;
        let held = replicas.iter().flat_map(|replica| &replica.entries).filter(|entry| entry.0 == key);
        let older = held.map(|(_, _, value): &(_, _, Value)| Request::Write { key, value: value.clone() });
        let deliveries = older.flat_map(|older| self.deliveries().of(&older));
        let mut later =
            deliveries.filter(|it| it.to == stored.to && it.may_count() && it.call.made >= stored.call.made);
        let sender = later.find_map(|delivery| delivery.from)?;
        Some(format!("{} sent the older value to {} after this write.", self.quoted(sender), self.quoted(stored.to)))
    }

    /// The sentence on writes that still wait in front of a store, with a leading space; empty if there is nothing to say.
    pub(crate) fn why_late(&self, writes: &[&Operation], store: Option<usize>) -> String {
        let ways: Vec<_> = writes.iter().map(|write| self.way(&write.request, store)).collect();
        if let Some(rejection) = ways.iter().find_map(|way| self.rejection(way)) {
            return format!(" {rejection}");
        }
        let subject = if writes.len() == 1 { "It" } else { "One of them" };
        if let Some(moved) = writes.iter().find_map(|write| self.dead_letter(&write.request, subject)) {
            return format!(" {moved}");
        }
        let is_unread = |it: &usize| {
            keeps_messages(&*self.scenario.services[*it].what) && self.scenario.routes.workers(*it).is_empty()
        };
        if let Some(queue) = ways.iter().flatten().map(|delivery| delivery.to).find(is_unread) {
            return format!(" No handler consumes {}.", self.quoted(queue));
        }
        let taken = |way: &Vec<WriteDelivery<'_>>| {
            let worker = way.iter().rfind(|it| it.is_from_queue())?.to;
            Some((way.iter().filter(|it| it.is_from_queue() && it.to == worker).count(), worker))
        };
        match ways.iter().filter_map(taken).max() {
            Some((times @ 2.., worker)) => {
                format!(" {} took one of them {times} times without completing it.", self.quoted(worker))
            }
            _ if matches!(self.scenario.heal, Heal::Nothing | Heal::Core) => String::new(),
            _ => " A longer `settle` allows more time.".to_owned(),
        }
    }

    /// The sentence on where a write that a store holds twice was first multiplied.
    pub(crate) fn why_doubled(&self, write: &Request) -> Option<String> {
        let (scenario, Request::Append { key, element }) = (self.scenario, write) else { return None };
        let is_doubled = |(held, _, value): &(_, _, Value)| {
            held == key && matches!(value, Value::List(list) if list.iter().filter(|it| *it == element).count() > 1)
        };
        let store = scenario.routes.stores(self.service).into_iter().find(|&store| {
            let replicas = live_replicas(scenario, store, self.simulation).unwrap_or_default();
            replicas.iter().flat_map(|replica| &replica.entries).any(is_doubled)
        })?;
        let mut way = self.way(write, Some(store));
        way.retain(WriteDelivery::may_count);
        let received = |service: usize| way.iter().filter(|it| it.to == service).count();
        let name = self.quoted(store);
        match received(store) {
            0 => return None,
            1 if store == self.service => return None,
            1 => return Some(format!("It began in {name}, which got this write once.")),
            // It should have recognised the copies, unless they came too late for that.
            _ if scenario.services[store].what.declaration().applies_once() => return None,
            _ => {}
        }
        let applies = format!("{name} applies every copy.");
        if let Some(source) = scenario.only_source(self.service).filter(|_| received(self.service) > 1) {
            let (from, own, times) = (self.quoted(source), self.quoted(self.service), received(self.service));
            return Some(format!("{from} delivered this write {times} times to {own}; {applies}"));
        }
        if received(self.service) > 1 && !scenario.services[self.service].what.declaration().applies_once()
            || store == self.service
        {
            let own = self.quoted(self.service);
            return Some(format!(
                "{own} got this write {} times from its callers; {applies}",
                received(self.service)
            ));
        }
        way.iter().filter_map(|delivery| delivery.from).find_map(|service| {
            let sent: Vec<_> = way.iter().filter(|it| it.from == Some(service)).collect();
            let mut to: Vec<_> = sent.iter().map(|it| it.to).collect();
            to.sort_unstable();
            to.dedup();
            let is_recognised =
                |to: &[usize]| matches!(to, [only] if scenario.services[*only].what.declaration().applies_once());
            if received(service) == 0 || sent.len() <= received(service) || is_recognised(&to) {
                return None;
            }
            let names = to.iter().map(|&to| self.quoted(to)).collect::<Vec<_>>().join(" and ");
            let deed = match to[..] {
                _ if sent[0].is_from_queue() => format!("delivered this write {} times to {names}", sent.len()),
                [_] => format!("sent this write {} times to {names}", sent.len()),
                _ => format!("passed this write on to {names}"),
            };
            Some(format!("It began in {}, which {deed}; {applies}", self.quoted(service)))
        })
    }
}
