//! Changes to a plan during the run: a different start of a fault, a further fault, or a delayed message.
//!
//! [`Injector::resolved`] has the changed plan, which replays to the same run.

use partita_host::{Delivery, FaultId, MessageDeed, MessageFault, NodeId, Sign, Simulation, class};
use partita_kernel::{Span, Streams, Time};

use super::injector::{CHOICES, Hit, Injector, Tracked};
use super::link_hit::LinkHit;
use super::{Effect, Fault, LinkEffect, Selector, Start, Which};

/// The prefix of the ids of faults that hold messages back.
const LATE: &str = "late";

impl Injector {
    /// The number of the fault of this id, whose start can be moved.
    ///
    /// # Errors
    /// If there is no such fault, or its start cannot be moved.
    pub fn movable(&self, id: &str) -> Result<usize, String> {
        let number = self.faults.iter().position(|tracked| tracked.fault.id == id).ok_or_else(|| {
            let ids: Vec<_> = self.faults.iter().map(|tracked| tracked.fault.id.as_str()).collect();
            let known =
                if ids.is_empty() { "there is none".to_owned() } else { format!("there are: {}", ids.join(", ")) };
            format!("no fault has the id \"{id}\"; {known}")
        })?;
        let Fault { start, what, .. } = &self.faults[number].fault;
        if what.is_one_message() {
            return Err(format!("\"{id}\" waits for its message from the start, so it cannot start at another time"));
        }
        if what.backup_taken().is_some() {
            return Err(format!("\"{id}\" depends on the time of its backup, so it cannot start at another time"));
        }
        match start {
            Start::At(_) => Ok(number),
            Start::When(_) => Err(format!("\"{id}\" has a trigger, so it cannot start at another time")),
        }
    }

    /// Postpones a fault that has not started until [`Self::start_at`].
    pub fn put_off(&mut self, simulation: &mut Simulation, number: usize) {
        let tracked = &self.faults[number];
        let (Start::At(at), class) = (&tracked.fault.start, tracked.class()) else { return };
        let entry = (*at, tracked.fault.id.clone(), number);
        self.due.get_mut(&class).map(|due| due.remove(&entry));
        simulation.do_not_tell(entry.0, class, 0);
    }

    /// The id of a fault.
    pub fn id(&self, number: usize) -> &str {
        &self.faults[number].fault.id
    }

    pub fn host_id(&self, number: usize) -> FaultId {
        self.faults[number].fault.host_id()
    }

    /// The start of a fault, if it has no trigger.
    pub fn start_of(&self, number: usize) -> Option<Time> {
        self.faults[number].fault.start.instant()
    }

    /// The targets to try for a fault that starts while these nodes are active: each active candidate, if the fault hits one random
    /// replica; otherwise its own choice (`None`), if that can include an active node.
    pub fn targets_among(&self, number: usize, active: &[NodeId], simulation: &Simulation) -> Vec<Option<NodeId>> {
        let targets = match &self.faults[number].fault.what {
            Effect::Nodes { whom: selector, .. } => selector.clone(),
            Effect::Staged { stages, .. } => stages.targets(),
            // It may touch the messages of any node.
            Effect::Partition { .. } | Effect::Links(_) => Selector::Nodes(simulation.nodes().collect()),
        };
        let candidates = targets.candidates(simulation);
        let hit = active.iter().filter(|node| candidates.contains(node));
        let is_any_one = matches!(self.faults[number].fault.what, Effect::Nodes { .. })
            && matches!(targets, Selector::Replicas { which: Which::One | Which::Count(1), .. });
        if is_any_one { hit.map(|&node| Some(node)).collect() } else { hit.take(1).map(|_| None).collect() }
    }

    /// Starts a postponed fault at an instant that has not passed, at the target if one is given. It may touch nothing
    /// there.
    pub fn start_at(&mut self, simulation: &mut Simulation, number: usize, at: Time, target: Option<NodeId>) {
        let tracked = &mut self.faults[number];
        tracked.fault.start = Start::At(at);
        tracked.fault.may_miss = true;
        if let (Effect::Nodes { whom: selector, .. }, Some(node)) = (&mut tracked.fault.what, target) {
            *selector = Selector::Nodes(vec![node]);
        }
        let class = tracked.class();
        self.request_token(simulation, class, at, number);
    }

    /// Lets a fault start just after an event at its target, instead of at its instant. The event may come earlier by `lead`, or later
    /// until `until`. Call it before [`Self::schedule`].
    pub fn aim(&mut self, id: &str, sign: Sign, lead: Span, until: Time) {
        if let Some(tracked) = self.faults.iter_mut().find(|tracked| tracked.fault.id == id)
            && let Some(planned) = tracked.fault.start.instant()
        {
            let from = Time::from_nanos(planned.as_nanos().saturating_sub(lead.as_nanos()));
            tracked.aim = Some((sign, from..until));
        }
    }

    /// Adds a fault with a new id, and with a start that has not passed. Returns its number.
    pub fn add(&mut self, simulation: &mut Simulation, fault: Fault) -> usize {
        let at = fault.start.instant().expect("an added fault has no trigger");
        assert!(at > simulation.now() && self.faults.iter().all(|tracked| tracked.fault.id != fault.id));
        simulation.name_fault(fault.host_id(), &fault.id);

        let stream =
            Streams::new(self.seed).open(CHOICES, &fault.id).expect("the first stream has none to clash with");
        let tracked = Tracked::new(fault, stream, None);
        let class = tracked.class();
        self.faults.push(tracked);
        self.request_token(simulation, class, at, self.faults.len() - 1);
        self.faults.len() - 1
    }

    /// Gives a fault its length, after it has started without one.
    pub fn end_at(&mut self, simulation: &mut Simulation, number: usize, end: Time) {
        let tracked = &mut self.faults[number];
        assert!(tracked.hit.is_some() && tracked.fault.lasts.is_none() && end > simulation.now());
        tracked.fault.lasts = tracked.fault.start.instant().map(|start| end.since(start));
        self.request_token(simulation, class::FAULT_END, end, number);
    }

    /// Delays the next message to arrive, by a fault of that message.
    pub fn hold_back(&mut self, simulation: &mut Simulation, delivery: &Delivery, by: Span) {
        let Delivery { from, to, kind, nth, .. } = *delivery;
        let (planned, added) = self.faults.split_at_mut(self.planned);
        for tracked in added.iter_mut() {
            if let (Effect::Links(LinkEffect::Message(what)), fault) = (&mut tracked.fault.what, &mut tracked.hit)
                && (what.from, what.to, what.kind.as_deref(), what.nth) == (from, to, Some(kind), nth)
                && let MessageDeed::Delay(span) = &mut what.deed
            {
                *span = *span + by;
                *fault = Some(Hit::Disturbed(LinkHit::met(what.clone())));
                let (id, name) = (tracked.fault.host_id(), &tracked.fault.id);
                return simulation.hold_back(id, name, delivery, by);
            }
        }
        let is_free = |id: &String| planned.iter().all(|tracked| tracked.fault.id != *id);
        let mut ids = (1..).map(|number| format!("{LATE}-{number}")).filter(is_free);
        let id = ids.nth(added.len()).unwrap_or_default();
        let what = MessageFault { from, to, kind: Some(kind.to_owned()), nth, deed: MessageDeed::Delay(by) };
        let hit = Some(Hit::Disturbed(LinkHit::met(what.clone())));
        let fault = Fault::new(id, Effect::Links(LinkEffect::Message(what)), Time::ZERO, None);
        simulation.hold_back(fault.host_id(), &fault.id, delivery, by);
        // This fault needs no random numbers, but `Tracked` needs a stream. A new `Streams` is used because one can open a name only once.
        if let Ok(stream) = Streams::new(self.seed).open(CHOICES, &fault.id) {
            self.faults.push(Tracked::new(fault, stream, hit));
        }
    }
}
