//! The messages between replicas in the trace of a run, and the chains of causes through them.

use std::collections::{BTreeMap, BTreeSet};

use crate::fault_words::named_messages;
use crate::protocol_steps::climax;
use partita_host::{CallId, FutileSegment, NodeId, Segment, Tag};
use partita_kernel::{Span, Time};
use partita_scenario::Run;

/// A message that was delivered or lost.
pub(super) struct PeerMessage<'a> {
    /// The record of its delivery or loss, and that of the event at which it was sent.
    pub(super) record: usize,
    pub(super) cause: usize,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) at: Time,
    pub(super) age: Span,
    pub(super) kind: &'a str,
    /// Its `Debug` text.
    pub(super) content: &'a str,
    pub(super) is_lost: bool,
    pub(super) is_copy: bool,
    pub(super) is_named_by_fault: bool,
}

impl<'a> PeerMessage<'a> {
    pub(super) fn is_segment(&self) -> bool {
        Segment::is_kind(self.kind)
    }

    /// Whether the label of a segment quotes a word of its bytes. A longer word also counts between binary ones, as `COMMIT` does.
    pub(super) fn has_words(&self) -> bool {
        let quoted = self.content.split('`').nth(1).unwrap_or_default();
        quoted.split(' ').any(|word| word.len() > 2 && word.chars().all(char::is_alphabetic))
            || quoted.split(|character: char| !character.is_alphabetic()).any(|word| word.len() > 5)
    }

    /// Whether it is a part of a handshake that nothing has happened to, or an acknowledgement of TCP. The next one replaces that.
    fn is_routine_segment(&self) -> bool {
        let is_routine = Segment::ACKNOWLEDGEMENT_KINDS.contains(&self.kind)
            || Segment::HANDSHAKE_KINDS.contains(&self.kind) && !self.is_lost;
        is_routine && !self.is_named_by_fault
    }

    /// Returns a key that the copies of one broadcast share.
    pub(super) const fn sending(&self) -> (usize, &'a str) {
        (self.cause, self.content)
    }

    /// Returns its content without numbers. That tells an append with entries from a heartbeat, and a refusal from a grant.
    pub(super) fn form(&self) -> (&'a str, String) {
        let radix = if self.is_segment() { 16 } else { 10 };
        (self.kind, self.content.chars().filter(|character| !character.is_digit(radix)).collect())
    }
}

pub(super) struct Messages<'a> {
    pub(super) run: &'a Run,
    by_record: BTreeMap<usize, PeerMessage<'a>>,
    /// The services that clients have called, and those with an event at the instant of a broken invariant or a panic.
    judged_services: BTreeSet<&'a str>,
}

impl<'a> Messages<'a> {
    pub(super) fn of(run: &'a Run) -> Self {
        let named: BTreeSet<_> = named_messages(run).map(|sent| (sent.cause, sent.to, sent.kind)).collect();
        let mut by_record = BTreeMap::new();
        for mut message in (0..run.trace.records().len()).filter_map(|record| peer_message(run, record)) {
            message.is_named_by_fault = named.contains(&(Some(message.cause as u64), message.to, message.kind));
            let futility = run.records.futile_segments.get(&message.record);
            message.is_lost |= futility == Some(&FutileSegment::Ignored);

            // The host drops a SYN that it refuses, so that one has arrived.
            if message.is_segment() && by_record.get(&message.cause).is_some_and(|it: &PeerMessage<'_>| it.is_lost) {
                by_record.remove(&message.cause);
            }
            if !message.is_routine_segment() && futility != Some(&FutileSegment::Repeated) {
                by_record.insert(message.record, message);
            }
        }

        let violation = climax(run);
        let facts = run.trace.records().iter().map(|record| record.fact).filter(|fact| Some(fact.time) == violation);
        let violators =
            facts.filter(|it| Tag::from_number(it.tag).is_some_and(Tag::is_about_nodes)).map(|it| NodeId(it.a));
        let nodes = run.recording.contacts.iter().flatten().copied().chain(violators);
        Self { run, by_record, judged_services: nodes.filter_map(|node| service_of(run, node)).collect() }
    }

    /// Returns all messages in the order of their ends.
    pub(super) fn all(&self) -> impl Iterator<Item = &PeerMessage<'a>> {
        self.by_record.values()
    }

    pub(super) fn is_of_judged_service(&self, message: &PeerMessage<'_>) -> bool {
        let is_judged = |node| service_of(self.run, node).is_some_and(|name| self.judged_services.contains(name));
        self.judged_services.is_empty() || is_judged(message.from) || is_judged(message.to)
    }

    pub(super) fn is_within_service(&self, message: &PeerMessage<'_>) -> bool {
        service_of(self.run, message.from) == service_of(self.run, message.to)
    }

    /// Returns the last messages in the chain of causes of a record, each with the earlier replies of its quorum.
    pub(super) fn causes_of(&self, record: usize, most: usize) -> Vec<&PeerMessage<'a>> {
        let records = self.run.trace.records();
        let causes = std::iter::successors(Some(record), |&number| Some(records.get(number)?.cause? as usize));
        let chain: Vec<_> = causes.filter_map(|number| self.by_record.get(&number)).take(most).collect();

        // A replica that asks nobody answers from what it has heard last.
        if chain.is_empty() {
            let fact = records[record].fact;
            let node = NodeId(if Tag::from_number(fact.tag) == Some(Tag::Answer) { fact.b } else { fact.a });
            let before = records[record].cause.unwrap_or_default() as usize;
            let heard = self.delivered_to(node, 0, before).rfind(|it| it.from != node);
            return heard.filter(|_| Tag::from_number(fact.tag) != Some(Tag::Ready)).into_iter().collect();
        }

        let mut messages = chain.clone();
        for (reply, request) in chain.iter().zip(&chain[1..]).filter(|(reply, request)| request.from == reply.to) {
            let mut senders = BTreeSet::from([reply.from]);
            let earlier = self.delivered_to(reply.to, request.cause, reply.record).rev();
            messages.extend(earlier.filter(|it| it.kind == reply.kind && senders.insert(it.from)));
        }
        messages
    }

    fn delivered_to(
        &self,
        node: NodeId,
        first: usize,
        end: usize,
    ) -> impl DoubleEndedIterator<Item = &PeerMessage<'a>> {
        self.by_record.range(first..end).map(|it| it.1).filter(move |it| it.to == node && !it.is_lost)
    }
}

fn service_of(run: &Run, node: NodeId) -> Option<&str> {
    run.homes.get(node.0 as usize)?.service.as_deref()
}

fn peer_message(run: &Run, number: usize) -> Option<PeerMessage<'_>> {
    let record = &run.trace.records()[number];
    let fact = record.fact;
    let label = run.trace.label(record.label);
    let (is_lost, is_copy) = match Tag::from_number(fact.tag)? {
        Tag::Deliver => (false, fact.c % 2 == 1),
        // A lost copy changes nothing.
        Tag::Drop if CallId::of_dropped(label).is_none() && (fact.c / 16).is_multiple_of(2) => (true, false),
        _ => return None,
    };

    let [to, from] = [fact.a, fact.b].map(NodeId);
    service_of(run, from).zip(service_of(run, to))?;
    let cause = record.cause? as usize;
    let age = fact.time.since(run.trace.records().get(cause)?.fact.time);

    // The label of a loss ends with the id of its fault.
    let (kind, rest) = label.split_once('\t')?;
    let content = rest.rsplit_once('\t').filter(|_| is_lost).map_or(rest, |(content, _)| content);
    Some(PeerMessage {
        record: number,
        cause,
        from,
        to,
        at: fact.time,
        age,
        kind,
        content,
        is_lost,
        is_copy,
        is_named_by_fault: false,
    })
}
