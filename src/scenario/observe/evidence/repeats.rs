//! The appends that were published several times, and of which a topic stored fewer copies because it recognised them.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{GroupReply, IdempotencyKey, Reply, Request};
use partita_kernel::{Gather, stable_hash};
use partita_store::GroupSource;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::hops;

/// The appends of which one topic removed a repeat.
pub(crate) struct RemovedRepeats {
    pub(crate) topic: usize,
    pub(crate) appends: usize,
    /// Whether a store behind the topic would have applied the repeats.
    pub(crate) would_double: bool,
}

/// The publications of one append.
#[derive(Default)]
struct Publications {
    /// The number of calls that the topic answered.
    calls: usize,
    keys: BTreeSet<Option<IdempotencyKey>>,
    /// The partition and the offset of each copy that a group fetched.
    copies: BTreeSet<(u32, u64)>,
}

impl ServiceEvidence<'_> {
    /// Returns the repeats that were removed by the topics behind the service, and by the topic that it reads.
    pub(crate) fn removed_repeats(&self) -> Vec<RemovedRepeats> {
        let scenario = self.scenario;
        let declaration = |service: usize| scenario.services[service].what.declaration();
        let deduplicates = |&service: &usize| {
            matches!(declaration(service).group_source(), Some(GroupSource::Topic { .. }))
                && declaration(service).applies_once()
        };
        let of_topic = |topic: usize| {
            let mut stores = scenario.routes.stores(topic).into_iter().filter(|it| self.scope.stores.contains(it));
            let would_double = stores.any(|store| !declaration(store).applies_once());
            RemovedRepeats { topic, appends: self.repeated_appends(topic), would_double }
        };
        let source = scenario.subscription(self.service).map(|(source, _)| source);
        self.behind()
            .into_iter()
            .chain(source)
            .gather::<BTreeSet<_>>()
            .into_iter()
            .filter(deduplicates)
            .map(of_topic)
            .collect()
    }

    fn repeated_appends(&self, topic: usize) -> usize {
        let appends = self.history().operations.iter().filter(|it| matches!(it.request, Request::Append { .. }));
        let mut all: BTreeMap<_, _> = appends.map(|it| (stable_hash(&it.request), Publications::default())).gather();
        for call in hops::received(self.simulation, &self.scenario.services[topic].name) {
            if let Some((_, Ok(Reply::Group(reply)))) = &call.ended
                && let GroupReply::Messages(messages) = &**reply
            {
                for (partition, message, _) in messages {
                    if let Some(append) = all.get_mut(&stable_hash(&message.request)) {
                        append.copies.insert((*partition, message.receipt));
                    }
                }
            } else if let Some(append) = call.answered.and_then(|_| all.get_mut(&stable_hash(&call.asked.0)))
                && !matches!(call.ended, Some((_, Ok(Reply::Unknown(_)))))
            {
                append.calls += 1;
                append.keys.insert(call.asked.1.idempotency);
            }
        }
        all.values().filter(|it| !it.keys.contains(&None) && it.calls > it.keys.len().max(it.copies.len())).count()
    }
}
