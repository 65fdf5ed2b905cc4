//! Applies a plan to a simulation, and reports its effect.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use partita_host::{Cut, Lookout, MessageDeed, MessageFault, NodeId, NodeSet, Sign, Simulation, Tally, class};
use partita_kernel::{EventClass, Gather, Purpose, Span, Stream, Streams, Time};

use super::budget::{Keep, Out, cut_off, granted, within};
use super::found::{Found, hit_by_cut, note_states};
use super::link_hit::LinkHit;
use super::links::{LinkEffect, Swizzle};
use super::mistake::{PlanError, PlanMistake};
use super::nodes::NodeEffect;
use super::partition::{PartitionShape, nothing_of};
use super::plan::{Effect, Fault, Plan};
use super::profile::Targets;
use super::reaction::Reaction;
use super::selector::Selector;
use super::staged::{Stage, Stages};
use super::staged_hit::StagedHit;
use super::trigger::Start;
use super::validate::validate;

/// The course of a fault in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultReport {
    /// Its id in the plan.
    pub id: String,
    /// Its family: `"partition"`, `"crash"` ...
    pub kind: &'static str,
    /// The nodes that it hit, ascending; for a partition, all nodes on its sides.
    pub targets: Vec<NodeId>,
    /// When it started or is due to start; `None`: its trigger has not occurred.
    pub start: Option<Time>,
    /// When it ended; `None` if it has not started or is still active.
    pub end: Option<Time>,
    /// The nodes that it hit while they were up, each with its role then, or with [`RECOVERING`](super::RECOVERING),
    /// [`SERVING`](super::SERVING) or [`CLIENT`](super::CLIENT). For a cut, the nodes that it separated from most of their service;
    /// for other faults of links, the ends of these links.
    pub found: Vec<(NodeId, &'static str)>,
    /// How much it touched: messages dropped, delayed, copied or damaged, processes killed, work delayed, clocks
    /// read.
    pub touched: u64,
    /// The same number by kind.
    pub tally: Tally,
    /// The number of messages that it lost.
    pub dropped: u64,
    /// Whether it started.
    pub started: bool,
    /// Whether it may touch nothing.
    pub may_miss: bool,
    /// The nemesis that made it, if one did.
    pub nemesis: Option<String>,
    /// Whether it only kept its window, and had no effect.
    pub is_muted: bool,
    /// Whether it is a crash whose machines never come back.
    pub is_permanent: bool,
}

/// Applies one plan in one run. The host identifies a fault by the stable hash of its id.
#[derive(Clone, Debug)]
pub struct Injector {
    pub(super) faults: Vec<Tracked>,
    /// The pending starts, steps and ends by class, as time, id and index in the plan. A token only says that the first of its
    /// class is due, so the order at one instant does not depend on the order of the tokens.
    pub(super) due: BTreeMap<EventClass, BTreeSet<(Time, String, usize)>>,
    pub(super) seed: u64,
    /// The number of planned faults; behind them are those that were added during the run.
    pub(super) planned: usize,
    /// No timetable goes beyond this.
    horizon: Time,
    /// The name of a nemesis, and the nodes that its budgets count as available while they recover from a crash.
    exemption: Option<(String, NodeSet)>,
}

#[derive(Clone, Debug)]
pub(super) struct Tracked {
    pub(super) fault: Fault,
    /// The stream for the fault's random choices.
    pub(super) stream: Stream,
    /// The number of the host's lookout, if it has a trigger.
    pub(super) lookout: Option<usize>,
    /// The event that it waits for from its planned start, and the time at which it gives up.
    reaction: Option<(Reaction, Time)>,
    /// The event at its target that takes the place of its planned start, and the time in which that may come.
    pub(super) aim: Option<(Sign, Range<Time>)>,
    pub(super) hit: Option<Hit>,
    /// The states of its targets when it hit them.
    pub(super) found: Found,
    pub(super) ended: Option<Time>,
    /// Whether it ends when the next exclusive fault has started.
    is_exclusive: bool,
}

/// The targets of a fault that has started.
#[derive(Clone, Debug)]
pub(super) enum Hit {
    Links(Cut),
    Disturbed(LinkHit),
    Nodes(NodeSet),
    Staged(Box<StagedHit>),
    /// A muted fault has no targets.
    Muted,
}

pub(super) const CHOICES: Purpose = Purpose::new("fault");

impl Injector {
    /// Prepares a plan for a run of this simulation under `seed`.
    ///
    /// # Errors
    /// If the plan asks for something that cannot be: a node or service that is not there, one id twice ...
    pub fn new(plan: Plan, seed: u64, simulation: &Simulation) -> Result<Self, PlanError> {
        validate(&plan, simulation)?;
        let mut streams = Streams::new(seed);
        let track = |fault: Fault| match streams.open(CHOICES, &fault.id) {
            Ok(stream) => Ok(Tracked::new(fault, stream, None)),
            Err(clash) => Err(PlanError { fault: fault.id, mistake: PlanMistake::StreamClash(clash) }),
        };
        let faults = plan.faults.into_iter().map(track).collect::<Result<Vec<_>, _>>()?;
        let planned = faults.len();
        Ok(Self { faults, due: BTreeMap::new(), seed, planned, horizon: Time::MAX, exemption: None })
    }

    /// Draws no timetable beyond an instant at which the run is over.
    #[must_use]
    pub fn up_to(self, horizon: Time) -> Self {
        Self { horizon, ..self }
    }

    /// Lets the budgets of a nemesis count these nodes as available while they recover from a crash.
    #[must_use]
    pub fn exempting(self, nemesis: &str, nodes: NodeSet) -> Self {
        Self { exemption: Some((nemesis.to_owned(), nodes)), ..self }
    }

    /// Lets the faults at these places of the plan, which start in ascending order before `until`, each wait for an event.
    pub fn react(&mut self, faults: Range<usize>, reaction: &Reaction, mut until: Time) {
        for tracked in self.faults[faults].iter_mut().rev() {
            tracked.reaction = Some((reaction.clone(), until));
            until = tracked.fault.start.instant().unwrap_or(until);
            if reaction.is_exclusive {
                tracked.is_exclusive = true;
                tracked.fault.lasts = None;
            }

            // The factors of surges would multiply, so the one before has to end in time. All have the same length.
            if let (Effect::Nodes { what: NodeEffect::Surge { .. }, .. }, Some(lasts)) =
                (&tracked.fault.what, tracked.fault.lasts)
            {
                until = Time::from_nanos(until.as_nanos().saturating_sub(lasts.as_nanos()));
            }
        }
    }

    /// Asks the simulation for a token at the start or trigger of every fault. Call it once, before the run. Faults of single
    /// messages need no token: they wait for their message from the beginning.
    pub fn schedule(&mut self, simulation: &mut Simulation) {
        for number in 0..self.faults.len() {
            let tracked = &mut self.faults[number];
            let class = tracked.class();
            simulation.name_fault(tracked.fault.host_id(), &tracked.fault.id);
            if let (Some((reaction, until)), Start::At(from)) = (&tracked.reaction, &tracked.fault.start) {
                tracked.lookout = Some(simulation.look_out(reaction.lookout(*from..*until, simulation, class)));
                continue;
            }
            if let Some((sign, window)) = tracked.aim.take() {
                let at = tracked.fault.what.may_hit(simulation);
                tracked.lookout =
                    Some(simulation.look_out(Lookout { sign, at, times: 1, window, delay: Span::ZERO, class }));
                continue;
            }

            match &tracked.fault.start {
                _ if tracked.fault.what.is_one_message() => self.start(simulation, number),
                Start::At(Time::ZERO) if matches!(tracked.fault.what.on_nodes(), Some((NodeEffect::Pause, _))) => {
                    self.request_token(simulation, class::FIRST_PAUSE, Time::ZERO, number);
                }
                Start::At(at) => {
                    let at = *at;
                    if let Some(taken) = tracked.fault.what.backup_taken().filter(|_| !tracked.fault.is_muted) {
                        self.request_token(simulation, class, taken, number);
                    }
                    self.request_token(simulation, class, at, number);
                }
                Start::When(trigger) => {
                    let lookout = trigger.lookout(simulation, class);
                    tracked.lookout = Some(simulation.look_out(lookout));
                }
            }
        }
    }

    /// Sets the start of each fault whose trigger has occurred.
    fn collect_triggers(&mut self, simulation: &mut Simulation) {
        for (lookout, at) in simulation.signs() {
            let Some(number) = self.faults.iter().position(|tracked| tracked.lookout == Some(lookout)) else {
                continue;
            };
            let tracked = &mut self.faults[number];
            tracked.fault.start = Start::At(at);
            if let (Some((reaction, _)), Some(node)) = (tracked.reaction.take(), simulation.firing_node(lookout)) {
                reaction.aim(&mut tracked.fault.what, node, at, simulation);
            }

            let due = (at, tracked.fault.id.clone(), number);
            self.due.entry(tracked.class()).or_default().insert(due);
        }
    }

    pub(super) fn request_token(&mut self, simulation: &mut Simulation, class: EventClass, at: Time, number: usize) {
        let id = self.faults[number].fault.id.clone();
        self.due.entry(class).or_default().insert((at, id, number));
        simulation.schedule_token(at, class, 0);
    }

    /// Starts, continues or ends the next fault of a class, whose token has come: `FAULT_END`, `FAULT_START`, `FIRST_PAUSE` or `CLOCK`.
    /// Returns whether the token belonged to a muted fault, so that nothing should react to it.
    pub fn token(&mut self, simulation: &mut Simulation, class: EventClass) -> bool {
        self.collect_triggers(simulation);
        let Some(due) = self.due.get_mut(&class) else { return false };
        // Tokens of cancelled faults still come after `heal_all`.
        if due.first().is_none_or(|&(at, ..)| at > simulation.now()) {
            return false;
        }
        let Some((_, _, number)) = due.pop_first() else { return false };
        match &self.faults[number] {
            // It has taken its last step.
            Tracked { ended: Some(_), .. } => {}
            _ if class == class::FAULT_END => self.end(simulation, number),
            Tracked { hit: Some(_), .. } => self.step(simulation, number),
            Tracked { fault, .. } if fault.start.instant().is_some_and(|at| simulation.now() < at) => {
                self.back_up(simulation, number);
            }
            _ => self.start(simulation, number),
        }
        self.faults[number].fault.is_muted
    }

    /// Backs up all disks that a fault may restore.
    fn back_up(&self, simulation: &mut Simulation, number: usize) {
        let Some((_, selector)) = self.faults[number].fault.what.on_nodes() else { return };
        selector.candidates(simulation).into_iter().for_each(|node| simulation.back_up_disk(node));
    }

    /// Takes the next step of a fault that has started.
    fn step(&mut self, simulation: &mut Simulation, number: usize) {
        let is_rolling = self.faults[number].fault.what.ends_by_itself();
        let budget = if is_rolling { self.budget(simulation, number) } else { None };

        let Tracked { fault, hit: Some(hit), found, .. } = &mut self.faults[number] else { return };
        let id = fault.host_id();
        match hit {
            Hit::Disturbed(hit) => hit.step(id, simulation, found),
            Hit::Staged(hit) => hit.step(id, budget.as_ref(), simulation, found),
            Hit::Links(_) | Hit::Nodes(_) | Hit::Muted => {}
        }
        self.plan_next(simulation, number);
    }

    /// Asks for a token at a fault's next step. A rolling fault that has taken its last is over.
    fn plan_next(&mut self, simulation: &mut Simulation, number: usize) {
        let class = self.faults[number].class();
        let Tracked { fault, hit: Some(hit), ended, .. } = &mut self.faults[number] else { return };
        let next = match hit {
            Hit::Disturbed(hit) => hit.next(),
            Hit::Staged(hit) => hit.next(),
            Hit::Links(_) | Hit::Nodes(_) | Hit::Muted => None,
        };
        if let Some(next) = next {
            self.request_token(simulation, class, next, number);
        } else if matches!(hit, Hit::Staged(_)) && fault.what.ends_by_itself() {
            *ended = Some(simulation.now());
        }
    }

    /// Gives the active exclusive fault its length. The ends of this instant have passed, so it ends at the next one.
    fn end_exclusive_fault(&mut self, simulation: &mut Simulation) {
        let is_open = |it: &Tracked| it.is_exclusive && it.is_at_work() && it.fault.lasts.is_none();
        let Some(number) = self.faults.iter().position(is_open) else { return };

        self.end_at(simulation, number, simulation.now() + Span::from_nanos(1));
    }

    /// Ends the unfinished rollouts whose spares a starting one needs, as a new revision does in Kubernetes.
    fn supersede_rollouts(&mut self, simulation: &mut Simulation, number: usize) {
        let Some(&spare) = self.faults[number].spares().first() else { return };
        for earlier in 0..self.faults.len() {
            let tracked = &mut self.faults[earlier];
            if tracked.is_at_work()
                && tracked.spares().contains(&spare)
                && let Some(Hit::Staged(hit)) = &mut tracked.hit
            {
                hit.yield_spares(tracked.fault.host_id(), simulation);
                self.end(simulation, earlier);
            }
        }
    }

    fn start(&mut self, simulation: &mut Simulation, number: usize) {
        if self.faults[number].is_exclusive {
            self.end_exclusive_fault(simulation);
        }
        if !self.faults[number].fault.is_muted {
            self.supersede_rollouts(simulation, number);
        }

        let budget = self.budget(simulation, number);
        let tracked = &mut self.faults[number];
        let id = tracked.fault.host_id();
        let now = simulation.now();
        if tracked.fault.is_muted {
            if let Some(span) = tracked.start_muted(simulation, budget.as_ref()) {
                self.request_token(simulation, class::FAULT_END, now + span, number);
            }
            return;
        }
        match &tracked.fault.what {
            Effect::Partition { shape, cut_at } => {
                let mut cut = shape.resolve(simulation, &mut tracked.stream);
                if let Some((keep, out)) = &budget {
                    let wanted = cut_off(&cut, simulation);
                    // A part of a partition would be a different fault, so cut nothing.
                    if granted(*keep, &wanted, out, simulation, &mut tracked.stream).len() < wanted.len() {
                        cut = nothing_of(&cut);
                    }
                }
                note_states(&hit_by_cut(&cut, simulation), simulation, &mut tracked.found);
                simulation.cut(id, cut.clone(), *cut_at);
                tracked.hit = Some(Hit::Links(cut));
            }
            Effect::Links(effect) => {
                let lasts = tracked.fault.lasts;
                let whose = (id, budget.as_ref());
                let (stream, found) = (&mut tracked.stream, &mut tracked.found);
                let hit = LinkHit::begin(effect, lasts, whose, simulation, stream, found);
                tracked.hit = Some(Hit::Disturbed(hit));
            }
            Effect::Nodes { whom: selector, what } => {
                let nodes = what.targets(selector, simulation, &mut tracked.stream);
                let nodes = within(budget.as_ref(), nodes, simulation, &mut tracked.stream);
                note_states(&nodes, simulation, &mut tracked.found);
                nodes.iter().for_each(|node| what.begin(simulation, id, node));
                tracked.hit = Some(Hit::Nodes(nodes));
                if matches!(what, NodeEffect::ClockStep { .. }) {
                    tracked.ended = Some(now);
                    return;
                }
            }
            Effect::Staged { stages, program } => {
                let lasts = tracked.fault.lasts.map(|lasts| lasts.min(self.horizon.since(now)));
                let rollout = tracked.fault.rollout.clone().unwrap_or_default();
                let planned = (stages, &rollout);
                let turns = program.timetable(planned, lasts, budget.as_ref(), simulation, &mut tracked.stream);
                let mut hit = StagedHit::new(program, turns, rollout, simulation);
                hit.step(id, None, simulation, &mut tracked.found);
                tracked.hit = Some(Hit::Staged(Box::new(hit)));
            }
        }
        // A fault of a single message waits for it without a limit.
        let span =
            if matches!(tracked.fault.what, Effect::Links(_)) { tracked.fault.lasts } else { tracked.fault.span() };
        self.plan_next(simulation, number);
        if let Some(span) = span {
            self.request_token(simulation, class::FAULT_END, now + span, number);
        }
    }

    /// Returns the budget of a fault, with the nodes that active faults keep out.
    fn budget(&self, simulation: &Simulation, number: usize) -> Option<(Keep, Out)> {
        let own = &self.faults[number].fault;
        let keep = own.keep?;
        let exemption = self.exemption.as_ref().filter(|(nemesis, _)| own.nemesis.as_ref() == Some(nemesis));
        let exempt = exemption.map(|(_, nodes)| nodes.clone()).unwrap_or_default();

        // Harsh chaos has a budget only for crashes. If a pause of all replicas counted, it would leave them all free to crash.
        let is_ignored = |fault: &Fault| exemption.is_some() && fault.nemesis == own.nemesis && fault.keep.is_none();
        let at_work =
            self.faults.iter().filter(|it| it.is_at_work() && it.fault.what.takes_out() && !is_ignored(&it.fault));
        let (mut nodes, mut rolling) = (Vec::new(), Vec::new());
        for Tracked { fault, hit, .. } in at_work {
            match hit {
                Some(Hit::Nodes(hit)) => nodes.extend(hit.iter()),
                Some(Hit::Links(cut)) => nodes.extend(cut_off(cut, simulation).iter()),
                Some(Hit::Staged(hit)) if fault.what.ends_by_itself() => rolling.push(hit.to_come()),
                Some(Hit::Staged(hit)) => nodes.extend(hit.targets().iter()),
                Some(Hit::Disturbed(hit)) => nodes.extend(hit.out(simulation).iter()),
                Some(Hit::Muted) | None => {}
            }
        }
        Some((keep, Out { nodes: nodes.into_iter().collect(), rolling, exempt }))
    }

    fn end(&mut self, simulation: &mut Simulation, number: usize) {
        let tracked = &mut self.faults[number];
        let id = tracked.fault.host_id();
        match (&mut tracked.hit, &tracked.fault.what) {
            (Some(Hit::Nodes(nodes)), Effect::Nodes { what, .. }) => {
                nodes.iter().for_each(|node| what.undo(simulation, id, node));
            }
            (Some(Hit::Staged(hit)), _) => hit.end(id, simulation),
            (Some(Hit::Muted), what) if !what.is_one_message() => {}
            _ => simulation.heal(id),
        }

        if tracked.is_draining() {
            self.plan_next(simulation, number);
        } else {
            tracked.ended = Some(simulation.now());
        }
    }

    /// Whether a rollout is draining a replica.
    pub fn has_open_drain(&self) -> bool {
        self.faults.iter().any(Tracked::is_draining)
    }

    /// Ends all active faults in the order of their ids, and cancels the others. A rollout that is draining a replica ends when that
    /// process has stopped.
    pub fn heal_all(&mut self, simulation: &mut Simulation) {
        self.heal_all_except(simulation, &[]);
    }

    /// As [`Self::heal_all`], but lets the faults with these ids go on to their own ends.
    pub fn heal_all_except(&mut self, simulation: &mut Simulation, spared: &[String]) {
        self.collect_triggers(simulation);
        simulation.stop_looking_out();
        self.due.values_mut().for_each(|due| due.retain(|(_, id, _)| spared.contains(id)));

        let mut at_work = BTreeSet::new();
        for (number, tracked) in self.faults.iter().enumerate() {
            if tracked.is_at_work() && !tracked.fault.is_permanent && !spared.contains(&tracked.fault.id) {
                at_work.insert((tracked.fault.id.clone(), number));
            }
        }
        at_work.into_iter().for_each(|(_, number)| self.end(simulation, number));
    }

    /// Returns the turns of each fault of the report; none unless it hits nodes one after the other. Its end cuts them short.
    pub fn turns(&self) -> impl Iterator<Item = &[Stage]> {
        self.faults_of_run().map(|tracked| match &tracked.hit {
            Some(Hit::Staged(hit)) => hit.taken.as_slice(),
            Some(Hit::Disturbed(LinkHit { explicit: LinkEffect::SwizzleClog(Swizzle::Explicit(turns)), .. })) => {
                turns
            }
            _ => &[],
        })
    }

    /// Returns the replica for which a rollout waits until it is ready, or waited when it ended.
    pub fn awaited_replica(&self, id: &str) -> Option<NodeId> {
        match &self.faults.iter().find(|tracked| tracked.fault.id == id)?.hit {
            Some(Hit::Staged(hit)) => hit.awaited_replica(),
            _ => None,
        }
    }

    /// Whether a later rollout of the same service has cancelled this one.
    pub fn is_superseded(&self, id: &str) -> bool {
        let mut meant = self.faults.iter().filter(|tracked| tracked.fault.id == id);
        meant.any(|tracked| matches!(&tracked.hit, Some(Hit::Staged(hit)) if hit.is_superseded))
    }

    /// The report on each fault so far, in the order of the plan.
    pub fn report(&self, simulation: &Simulation) -> Vec<FaultReport> {
        let report = |tracked: &Tracked| {
            let id = tracked.fault.host_id();
            let (start, end, started) = if tracked.fault.what.is_one_message() {
                let met = simulation.met(id);
                (met, met, met.is_some())
            } else {
                (tracked.fault.start.instant(), tracked.ended, tracked.hit.is_some())
            };
            FaultReport {
                id: tracked.fault.id.clone(),
                kind: tracked.fault.what.kind(),
                targets: tracked.hit.as_ref().map_or_else(Vec::new, Hit::targets),
                start,
                end,
                found: tracked.found.iter().copied().collect(),
                touched: simulation.touched(id),
                tally: simulation.tally(id),
                dropped: simulation.killed(id),
                started,
                may_miss: tracked.fault.may_miss || tracked.fault.is_muted,
                nemesis: tracked.fault.nemesis.clone(),
                is_muted: tracked.fault.is_muted,
                is_permanent: tracked.fault.is_permanent,
            }
        };
        self.faults_of_run().map(report).collect()
    }

    /// Whether any fault waits for a single message.
    pub fn has_message_faults(&self) -> bool {
        self.faults_of_run().any(|tracked| tracked.fault.what.is_one_message())
    }

    /// The plan with every choice made explicit, which replays to the same run under any seed. Faults that are muted or
    /// have not started are unchanged.
    pub fn resolved(&self) -> Plan {
        let resolve = |tracked: &Tracked| {
            let mut fault = tracked.fault.clone();
            // A skipped turn has left a token in the trace, so a replay has to skip it again.
            let has_skipped = matches!(&tracked.hit, Some(Hit::Staged(hit)) if !hit.skipped.is_empty());
            if tracked.hit.is_some() && !tracked.fault.is_muted && !has_skipped {
                fault.keep = None;
            }
            match (&tracked.hit, &mut fault.what) {
                (Some(Hit::Links(cut)), Effect::Partition { shape, .. }) => *shape = PartitionShape::explicit(cut),
                (Some(Hit::Nodes(nodes)), Effect::Nodes { whom: selector, .. }) => {
                    *selector = Selector::listed(nodes)
                }
                (Some(Hit::Disturbed(hit)), Effect::Links(effect)) => *effect = hit.explicit.clone(),
                (Some(Hit::Staged(hit)), Effect::Staged { stages, .. }) => {
                    *stages = Stages::Explicit(hit.stages.clone())
                }
                _ => {}
            }
            fault
        };
        Plan { faults: self.faults_of_run().map(resolve).collect() }
    }

    /// A generated fault whose cue has not come is no part of the run.
    fn faults_of_run(&self) -> impl Iterator<Item = &Tracked> {
        self.faults.iter().filter(|tracked| tracked.reaction.is_none())
    }
}

impl Tracked {
    pub(super) fn new(fault: Fault, stream: Stream, hit: Option<Hit>) -> Self {
        Self {
            fault,
            stream,
            lookout: None,
            reaction: None,
            aim: None,
            hit,
            found: Found::new(),
            ended: None,
            is_exclusive: false,
        }
    }

    /// Opens the window of a muted fault, and returns its length if it has one.
    fn start_muted(&mut self, simulation: &mut Simulation, budget: Option<&(Keep, Out)>) -> Option<Span> {
        self.hit = Some(Hit::Muted);
        match &self.fault.what {
            // Its window is the instant at which its message is sent.
            Effect::Links(LinkEffect::Message(what)) => {
                let harmless = MessageFault { deed: MessageDeed::Delay(Span::ZERO), ..what.clone() };
                simulation.await_message(self.fault.host_id(), harmless);
                self.fault.lasts
            }
            // A rolling fault ends with its last turn.
            what @ Effect::Staged { stages, program } if what.ends_by_itself() => {
                let rollout = self.fault.rollout.clone().unwrap_or_default();
                let turns = program.timetable((stages, &rollout), None, budget, simulation, &mut self.stream);
                let starts: BTreeSet<_> = turns.iter().map(|turn| turn.from).gather();
                let (down, gap) = program.pace();
                let delay = rollout.shortest_delay(starts.len() as u64, down + gap);
                Some(turns.iter().map(|turn| turn.until).max().unwrap_or_default() + delay)
            }
            _ => self.fault.span(),
        }
    }

    /// The class of the tokens for its start and its steps: clocks change last.
    pub(super) const fn class(&self) -> EventClass {
        if matches!(self.fault.what.profile().targets, Targets::Clocks) { class::CLOCK } else { class::FAULT_START }
    }

    fn spares(&self) -> &[NodeId] {
        self.fault.rollout.as_ref().map_or(&[], |rollout| &rollout.spares)
    }

    fn is_draining(&self) -> bool {
        matches!(&self.hit, Some(Hit::Staged(hit)) if hit.is_draining())
    }

    const fn is_at_work(&self) -> bool {
        self.hit.is_some() && self.ended.is_none()
    }
}

impl Hit {
    fn targets(&self) -> Vec<NodeId> {
        let nodes = match self {
            Self::Nodes(nodes) => nodes.clone(),
            Self::Links(cut) => cut.ends(),
            Self::Disturbed(hit) => hit.targets.clone(),
            Self::Staged(hit) => hit.targets(),
            Self::Muted => NodeSet::default(),
        };
        nodes.iter().collect()
    }
}
