//! A topic as the replicated state. The leader coordinates its groups once it has applied an entry of its own term.

use partita_host::{Breach, NodeId, NotDone, Reply, Request, RequestId, Watch};
use partita_kernel::Time;

use super::entry::RaftCommand;
use super::invariants::RaftInvariants;
use super::{Cx, RaftNode, Role};
use crate::queue::message::QueueItem;
use crate::topic::TopicSpec;
use crate::topic::coordinator::GroupCoordinator;
use crate::topic::state::TopicState;
use crate::topic::step::TopicStep;

/// What the leader of a topic keeps in memory.
#[derive(Clone, Debug)]
pub(super) struct TopicLeadership {
    coordinator: GroupCoordinator,
    /// The index of the last entry that deletes old messages.
    expiry: u64,
}

impl RaftNode {
    pub(crate) fn with_topic(mut self, settings: &TopicSpec) -> Self {
        self.machine.topic = Some(Box::new(TopicState::new(settings, Vec::new())));
        self
    }

    /// Reads the topic's groups from the configuration, before the log is recovered.
    pub(super) fn declare_groups(&mut self, cx: &Cx<'_>) {
        if let Some(state) = &mut self.machine.topic {
            **state = TopicState::new(state.settings(), cx.consumer_groups());
        }
    }

    /// Handles a request to the topic at the leader.
    pub(super) fn serve_topic(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        let step = match (request, &mut self.topic, &self.machine.topic) {
            (Request::Group { .. }, Some(leadership), Some(state)) => {
                leadership.coordinator.request((id, request), state, cx)
            }
            (Request::Group { .. }, ..) => return cx.reply(id, Reply::NotDone(NotDone::Unavailable)),
            _ => match QueueItem::of(request, (cx.terms(), cx.headers()), cx.version(id), None) {
                Some(item) => Some(TopicStep::Publish(item)),
                None => return cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
            },
        };
        let Some(step) = step else { return self.coordinate(cx) };
        self.asked.insert((self.log.last_index() + 1, self.term), id);
        self.append_step(step, cx);
    }

    fn append_step(&mut self, step: TopicStep, cx: &mut Cx<'_>) {
        let at = cx.monotonic_now();
        self.append(RaftCommand::Topic(at, Box::new(step)), cx);
    }

    /// Does the work that is due at the leader of a topic. Call it after each commit and at each heartbeat.
    pub(super) fn coordinate(&mut self, cx: &mut Cx<'_>) {
        let (Some(state), Role::Leader(leader)) = (&self.machine.topic, &self.role) else { return };
        if self.machine.applied() < leader.first {
            return;
        }
        let now = Time::from_nanos(cx.monotonic_now());
        let new = || Box::new(TopicLeadership { coordinator: GroupCoordinator::new(state, now), expiry: 0 });
        let steps = self.topic.get_or_insert_with(new).coordinator.advance(state, cx);
        steps.into_iter().for_each(|step| self.append_step(step, cx));
    }

    /// Proposes to delete the expired messages, unless such an entry is already pending.
    pub(super) fn enforce_retention(&mut self, cx: &mut Cx<'_>) {
        if let (Some(state), Some(leadership)) = (&self.machine.topic, &mut self.topic)
            && leadership.expiry <= self.machine.applied()
            && state.has_expired(Time::from_nanos(cx.monotonic_now()))
        {
            leadership.expiry = self.log.last_index() + 1;
            self.append_step(TopicStep::Expire, cx);
        }
    }

    /// Redirects the waiting members of groups to the new leader.
    pub(super) fn stop_coordinating(&mut self, cx: &mut Cx<'_>) {
        if let Some(leadership) = self.topic.take() {
            leadership.coordinator.resign(&Reply::NotDone(NotDone::Redirect(self.leader)), cx);
        }
    }

    pub(crate) fn topic_invariants() -> Box<dyn Watch<Self>> {
        Box::<TopicInvariants>::default()
    }
}

/// The invariants of Raft, and that no committed offset goes back.
#[derive(Clone, Debug, Default)]
struct TopicInvariants {
    raft: RaftInvariants,
    /// The highest index that a replica has applied, and the offsets of each group there.
    applied: u64,
    offsets: Vec<Vec<u64>>,
}

impl Watch<RaftNode> for TopicInvariants {
    fn look(&mut self, node: NodeId, replica: &RaftNode) -> Vec<Breach> {
        let mut breaches = self.raft.look(node, replica);
        let machine = &replica.machine;
        let Some(state) = machine.topic.as_ref().filter(|_| machine.applied() > self.applied) else {
            return breaches;
        };
        self.applied = machine.applied();
        self.offsets.resize(state.groups().len(), Vec::new());
        for (group, known) in state.groups().iter().zip(&mut self.offsets) {
            let mut changes = known.iter().zip(&group.offsets).enumerate();
            breaches.extend(changes.find(|(_, (old, new))| new < old).map(|(partition, (old, new))| Breach {
                invariant: "offsets_never_go_back",
                explanation: format!(
                    "the offset of the group {} in partition {partition} went back from {old} to {new}",
                    group.name
                ),
            }));
            known.clone_from(&group.offsets);
        }
        breaches
    }

    fn boxed_clone(&self) -> Box<dyn Watch<RaftNode>> {
        Box::new(self.clone())
    }
}
