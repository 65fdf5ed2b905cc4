//! The sentences on where an outdated answer came from, and why that node lacked a write.

use partita_check::finding::{Text, text};
use partita_host::{Key, NodeId, Request};
use partita_load::Operation;

use crate::explain::cause::old_answers::OldEntry;
use crate::explain::words::sentences::Account;

impl Account<'_, '_> {
    /// Says why the read of this span missed an acknowledged write, whose tree has this root.
    pub(crate) fn old_answer(&self, read: usize, (write, root): (&Operation, usize)) -> Option<Text> {
        let (explainer, key) = (self.explainer, write.request.key()?);
        let answer = explainer.source_of_answer(read, key)?;
        let node = explainer.trees.all()[answer].node;
        if !explainer.run.scenario.services[explainer.service(node)?].what.declaration().is_cache() {
            return self.old_store_answer(answer, (write, root));
        }
        let who = explainer.who(&[node]);
        let reason = explainer.old_entry(answer, root, key).map(|entry| match entry {
            OldEntry::RefreshFailed(cause) => self.about("Its call for a fresh value", cause),
            OldEntry::InvalidationLost(cause) => self.about("The invalidation for that write", cause),
            OldEntry::NotInvalidated(Some(other)) => {
                text!("That write went to {}, and left this copy alone.", explainer.who(&[other]))
            }
            OldEntry::NotInvalidated(None) => text!("That write had sent no invalidation there.")
                .then(explainer.failure_of(root).map(|cause| self.about("Its request", cause))),
            OldEntry::Refilled { invalidated, filled, source } => {
                let span = source.map(|source| &explainer.trees.all()[source]);
                let read = span.map(|it| text!(", from a read of {} at {}", explainer.who(&[it.node]), it.end));
                text!("It was put back at {}, after the invalidation at {}{}.", filled, invalidated, read)
                    .then(source.and_then(|source| self.old_store_answer(source, (write, root))))
            }
        });
        Some(text!("The value came from the memory of {}.", who).then(reason))
    }

    /// Says why a store's replica did not show a write in this serve span.
    fn old_store_answer(&self, answer: usize, (write, root): (&Operation, usize)) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let (read, key) = (&spans[answer], write.request.key()?);
        let service = explainer.service(read.node).filter(|&it| explainer.run.scenario.routes.is_store(it))?;
        if read.start < write.completed {
            return None;
        }
        let who = explainer.who(&[read.node]);
        let Some(stored) =
            explainer.acknowledgement(root, service, key).map(|it| &spans[it]).filter(|it| it.end <= read.start)
        else {
            let missing = text!(
                "The value came from {}, which had not acknowledged that write by then.",
                explainer.group_name(read.node)
            );
            let reason =
                self.late_write(root, Some(service), read.start).or_else(|| self.other_stores(root, service, key));
            return Some(missing.then(reason));
        };
        let (writer, served) = (explainer.who(&[stored.node]), (stored.start, stored.end));
        let delay = || self.replica_delay(read.node, stored.node, served, read.end);
        // Without a leader, the copies are at the peers of the two replicas that were asked.
        let split = || [read, stored].into_iter().find_map(|it| self.cut_off_from_peers(it.node, (it.start, it.end)));
        let epochs = (explainer.leadership(read.node, read.end), explainer.leadership(stored.node, stored.end));
        Some(match epochs {
            (Some((own, _)), Some((later, _))) if own < later => {
                text!("The value came from {}, which still acted as the leader of epoch {}, while {} led epoch {}.", who, own, writer, later)
                    .then(delay()).then(self.wrong_clock(read.node, read.end))
            }
            (Some((own, since)), Some((earlier, _))) if own > earlier && read.node != stored.node => {
                text!("The value came from {}, which had become the leader at {}, and lacked that write of the former leader {}.", who, since, writer)
                    .then(self.hindrance(stored.node, Some(read.node), (stored.end, since)))
            }
            (None, Some(_)) if read.node != stored.node => {
                text!("The value came from the replica {}, which had not yet applied that write of the leader {}.", who, writer)
                    .then(delay())
            }
            _ if read.node == stored.node => {
                let reason = match explainer.run.scenario.services[service].what.declaration().has_quorums() {
                    true => Text::from(self.disjoint_quorums(read.node, write)).then(split()),
                    false => self.kills(read.node, (stored.end, read.start))?,
                };
                Some(reason).filter(|it| !it.is_empty()).map(|reason| text!("The value came from {}.", who).then(reason))?
            }
            _ => text!("The value came from {}, and {} had acknowledged that write.", who, writer)
                .then(self.disjoint_quorums(read.node, write))
                .then(delay().or_else(split)),
        })
    }

    /// Names the stores that got the write with this root, if the given store never did.
    fn other_stores(&self, root: usize, store: usize, key: Key) -> Option<Text> {
        let (explainer, scenario) = (self.explainer, self.explainer.run.scenario);
        let has_write =
            |&it: &usize| scenario.routes.is_store(it) && explainer.acknowledgement(root, it, key).is_some();
        let stores: Vec<_> = (0..scenario.services.len()).filter(has_write).collect();
        let names = stores.iter().map(|&it| Text::service(&scenario.services[it].name));
        (!stores.is_empty() && !stores.contains(&store))
            .then(|| text!("That write went to {} only.", Text::join(names, " and ")))
    }

    /// Returns a sentence on a service without leaders whose reads and writes need so few replicas that they may have none in common.
    fn disjoint_quorums(&self, node: NodeId, write: &Operation) -> Option<Text> {
        let (explainer, scenario, key) = (self.explainer, self.explainer.run.scenario, write.request.key()?);
        let service = explainer.service(node)?;
        let what = &scenario.services[service].what;
        let has_own_quorums = scenario.clients.iter().any(|it| it.written.has_own_quorums());
        if has_own_quorums || !scenario.services[service].others.is_empty() || !what.declaration().has_quorums() {
            return None;
        }
        let holders = what.holders(&[key], explainer.run.reach.replicas(service)).pop()?;
        let asked = explainer.peers(node).iter().copied().find(|&peer| holders.contains(peer))?;
        let [reads, writes] = [&Request::Read { key }, &write.request].map(|it| explainer.needed_replicas(asked, it));
        (reads + writes <= holders.len()).then(|| {
            text!(
                "A read waits for {} and a write for {} of the {} copies, so a read can miss a write.",
                reads,
                writes,
                holders.len()
            )
        })
    }
}
