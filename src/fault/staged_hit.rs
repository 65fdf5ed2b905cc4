//! The progress of a staged fault through its timetable.

use std::collections::BTreeSet;

use partita_host::{FaultId, NodeId, NodeSet, Simulation};
use partita_kernel::{Gather, Span, Time};

use super::budget::{Out, skips_turn};
use super::drain::Termination;
use super::found::{Found, note_states};
use super::ground::Ground;
use super::rollout::{READINESS_CHECK, SpareStage, Spares};
use super::staged::rolling_turns;
use super::{Keep, NodeEffect, Program, Rollout, Stage};

/// Returns the other replicas of an upgraded service, if the timetable has all that run. Otherwise the upgrade is a canary.
fn parked_replicas(stages: &[Stage], rollout: &Rollout, simulation: &Simulation) -> NodeSet {
    let Some(service) = stages.first().and_then(|first| simulation.service_of(first.node)) else {
        return NodeSet::default();
    };
    let planned: NodeSet = stages.iter().map(|stage| stage.node).collect();
    let others: NodeSet = simulation.replicas(&service).filter(|&node| !planned.contains(node)).collect();

    let is_whole = others.iter().all(|node| simulation.is_parked(node) || rollout.spares.contains(&node));
    if is_whole { others } else { NodeSet::default() }
}

fn steps_from(start: Time, turns: &[Stage]) -> BTreeSet<(Time, bool, NodeId)> {
    turns.iter().flat_map(|it| [(start + it.from, true, it.node), (start + it.until, false, it.node)]).gather()
}

/// A staged fault that has started.
#[derive(Clone, Debug)]
pub(super) struct StagedHit {
    /// The timetable, with every choice made explicit.
    pub(super) stages: Vec<Stage>,
    what: NodeEffect,
    /// How long a rolling fault keeps each process down, and how long it then waits.
    pace: (Span, Span),
    rollout: Rollout,
    spares: Spares,
    /// For an upgrade of a whole service, the replicas that have had no turn because they were parked.
    parked: NodeSet,
    /// Those of them that have got a turn after all, because an autoscaler has started them with the old settings.
    added: NodeSet,
    /// The steps to come: the time, whether a turn begins or ends then, and its node. At one instant turns end before others begin.
    steps: BTreeSet<(Time, bool, NodeId)>,
    /// The nodes with a turn now.
    hit: BTreeSet<NodeId>,
    /// The restarted nodes that are not ready yet, and when to look at them again. Meanwhile no turn begins.
    awaited: BTreeSet<NodeId>,
    next_check: Time,
    /// The first of them when the fault healed.
    last_awaited: Option<NodeId>,
    /// Whether a later rollout has taken over.
    pub(super) is_superseded: bool,
    /// With `drain`, the nodes whose turn has begun and whose processes still run. Their turns began together, because no turn
    /// begins while a replica drains.
    draining: Vec<Termination>,
    /// Whether the fault has healed, so that it only finishes the drains that have begun.
    is_healed: bool,
    /// The nodes whose turn the budget did not allow.
    pub(super) skipped: NodeSet,
    started: Time,
    /// The turns that have begun, with their drains. They may be later and longer than in the timetable. An open one lasts until
    /// [`Span::MAX`].
    pub(super) taken: Vec<Stage>,
}

impl StagedHit {
    /// Returns a fault that starts now, and has taken no step yet. All nodes of the timetable count against a budget while the
    /// fault is active; nodes that go one at a time count as one.
    pub(super) fn new(program: &Program, stages: Vec<Stage>, rollout: Rollout, simulation: &Simulation) -> Self {
        let now = simulation.now();
        let what = program.effect();
        let spares = rollout.spares.iter().copied().take(rollout.max_surge.min(stages.len()));
        let spares = Spares::new(spares.collect(), now);
        let parked = match what {
            NodeEffect::Upgrade { .. } => parked_replicas(&stages, &rollout, simulation),
            _ => NodeSet::default(),
        };

        Self {
            steps: if spares.nodes.is_empty() { steps_from(now, &stages) } else { BTreeSet::new() },
            stages,
            what,
            pace: program.pace(),
            rollout,
            spares,
            parked,
            added: NodeSet::default(),
            hit: BTreeSet::new(),
            awaited: BTreeSet::new(),
            next_check: now,
            last_awaited: None,
            is_superseded: false,
            draining: Vec::new(),
            is_healed: false,
            skipped: NodeSet::default(),
            started: now,
            taken: Vec::new(),
        }
    }

    /// The nodes with a present or future turn, and those that are not ready after their turn.
    pub(super) fn to_come(&self) -> NodeSet {
        self.steps.iter().map(|&(.., node)| node).chain(self.awaited.iter().copied()).collect()
    }

    /// The nodes of the timetable, except those that were skipped.
    pub(super) fn targets(&self) -> NodeSet {
        let nodes = self.stages.iter().map(|stage| stage.node).chain(self.added.iter());
        nodes.filter(|&node| !self.skipped.contains(node)).collect()
    }

    /// Returns a node that is not ready after its turn, or was not when the fault healed.
    pub(super) fn awaited_replica(&self) -> Option<NodeId> {
        self.awaited.first().copied().or(self.last_awaited)
    }

    /// When its next step is due.
    pub(super) fn next(&self) -> Option<Time> {
        let step = self.steps.first().map(|&(at, ..)| at);
        let readiness_check = (!self.awaited.is_empty()).then_some(self.next_check);
        [step, readiness_check, self.work_check(), self.spares.next()].into_iter().flatten().min()
    }

    /// Whether a replica or a spare is finishing its work.
    pub(super) fn is_draining(&self) -> bool {
        !self.draining.is_empty() || matches!(self.spares.stage, SpareStage::Leaving { .. })
    }

    /// Returns when the draining replicas are checked next, unless none drains.
    fn work_check(&self) -> Option<Time> {
        self.draining.first().map(Termination::next_check)
    }

    /// Takes the steps that are due, and notes the states of their nodes. `budget` is that of a rolling fault.
    pub(super) fn step(
        &mut self,
        fault: FaultId,
        budget: Option<&(Keep, Out)>,
        simulation: &mut Simulation,
        found: &mut Found,
    ) {
        if !self.awaited.is_empty() && self.next_check <= simulation.now() {
            // A pod that has started beside its predecessor has another address, so no caller waits to reconnect to it.
            let ready = self.awaited.iter().copied().filter(|&node| !simulation.is_unready(node));
            for node in NodeSet::from_iter(ready).iter() {
                self.awaited.remove(&node);
                if self.rollout.max_surge > 0 {
                    simulation.end_backoffs_towards(node);
                }
            }
            if !self.awaited.is_empty() {
                self.await_readiness(simulation.now());
            }
        }
        self.advance_spares(fault, simulation);

        while let Some(&(at, begins, node)) = self.steps.first().filter(|(at, ..)| *at <= simulation.now()) {
            if begins && self.await_lost_replacements(simulation) {
                break;
            }

            self.steps.remove(&(at, begins, node));
            if begins && budget.is_some_and(|budget| skips_turn(budget, node, simulation)) {
                self.skipped.insert(node);
            } else if begins {
                self.taken.push(Stage { node, from: simulation.now().since(self.started), until: Span::MAX });
                match self.rollout.drain {
                    Some(drain) => self.draining.push(Termination::begin(drain, node, fault, simulation)),
                    None => self.apply(node, fault, simulation, found),
                }
            } else if self.hit.remove(&node) {
                self.undo(node, fault, simulation);
                if self.rollout.waits_for_ready && self.awaited.insert(node) && self.awaited.len() == 1 {
                    self.await_readiness(simulation.now());
                }
            }
        }

        self.drain(fault, simulation, found);
        if self.next().is_none() && !self.is_healed {
            self.finish(fault, simulation);
        }
    }

    /// Postpones the next round of a rollout with `max_surge` if a new process is no longer ready. Returns whether it does.
    fn await_lost_replacements(&mut self, simulation: &Simulation) -> bool {
        if self.rollout.max_surge == 0 || !self.hit.is_empty() || !self.draining.is_empty() {
            return false;
        }

        self.awaited.extend(self.taken.iter().map(|turn| turn.node).filter(|&node| simulation.is_unready(node)));
        if !self.awaited.is_empty() {
            self.await_readiness(simulation.now());
        }
        !self.awaited.is_empty()
    }

    /// Lets the spares take their next step. The timetable begins when they are ready.
    fn advance_spares(&mut self, fault: FaultId, simulation: &mut Simulation) {
        let now = simulation.now();
        let (down, gap) = self.pace;

        if self.spares.advance(fault, self.what, down, simulation) {
            let until = now.since(self.started);
            self.taken.extend(self.spares.nodes.iter().map(|&node| Stage { node, from: until - down, until }));
            self.awaited.extend(&self.spares.nodes);
            self.await_readiness(now);
        } else if self.spares.stage == SpareStage::Unready && self.awaited.is_empty() {
            self.spares.stage = SpareStage::Serving;
            self.steps = steps_from(now + gap, &self.stages);
        }
    }

    /// Continues after the last turn. An upgrade of a whole service is finished only when no process has the old settings, and none will.
    fn finish(&mut self, fault: FaultId, simulation: &mut Simulation) {
        let is_old = |&node: &NodeId| !simulation.is_parked(node) && !self.rollout.spares.contains(&node);
        let old: NodeSet = self.parked.iter().filter(is_old).collect();
        if !old.is_empty() {
            let turns = rolling_turns(&old, self.pace, &self.rollout);
            self.steps = steps_from(simulation.now() + self.pace.1, &turns);
            self.parked = self.parked.iter().filter(|&node| !old.contains(node)).collect();
            self.added.extend(old.iter());
            return;
        }

        self.spares.dismiss(fault, simulation);
        let parked = std::mem::take(&mut self.parked);
        if let NodeEffect::Upgrade { settings, .. } = self.what
            && self.skipped.is_empty()
        {
            parked.iter().for_each(|node| simulation.change_settings(fault, node, settings));
        }
    }

    /// Gives way to a later rollout of the same service, which needs the spares.
    pub(super) fn yield_spares(&mut self, fault: FaultId, simulation: &mut Simulation) {
        self.is_superseded = true;
        self.spares.dismiss(fault, simulation);
    }

    /// Stops the processes that have drained, and lets the timetable wait for the others.
    fn drain(&mut self, fault: FaultId, simulation: &mut Simulation, found: &mut Found) {
        let now = simulation.now();
        if self.work_check() != Some(now) {
            return;
        }

        let drained: Vec<_> = self.draining.extract_if(.., |it| it.advance(simulation)).collect();
        drained.into_iter().for_each(|it| self.apply(it.node, fault, simulation, found));

        if self.is_healed {
            self.end(fault, simulation);
        } else if let Some(next_check) = self.work_check() {
            self.postpone(next_check.since(now));
        }
    }

    fn apply(&mut self, node: NodeId, fault: FaultId, simulation: &mut Simulation, found: &mut Found) {
        self.hit.insert(node);
        note_states(&[node].into_iter().collect(), simulation, found);
        self.what.begin(simulation, fault, node);
    }

    fn undo(&mut self, node: NodeId, fault: FaultId, simulation: &mut Simulation) {
        if let Some(turn) = self.taken.iter_mut().rfind(|turn| turn.node == node) {
            turn.until = simulation.now().since(self.started);
        }

        simulation.set_departure(fault, node, None);
        self.what.undo(simulation, fault, node);
    }

    fn await_readiness(&mut self, now: Time) {
        self.next_check = now + READINESS_CHECK;
        self.postpone(READINESS_CHECK);
    }

    /// Delays the turns whose effect has not begun.
    fn postpone(&mut self, by: Span) {
        let mut running = self.hit.clone();
        let moved = |(at, begins, node): (Time, bool, NodeId)| {
            let is_running = !begins && running.remove(&node);
            (if is_running { at } else { at + by }, begins, node)
        };
        self.steps = std::mem::take(&mut self.steps).into_iter().map(moved).gather();
    }

    /// Ends the present turns, and cancels the others. A replica that drains goes on, and restarts as soon as it has stopped.
    pub(super) fn end(&mut self, fault: FaultId, simulation: &mut Simulation) {
        self.steps.clear();
        self.spares.halt();
        self.last_awaited = self.awaited_replica();
        self.awaited.clear();
        self.is_healed = true;
        for node in std::mem::take(&mut self.hit) {
            self.undo(node, fault, simulation);
        }
    }
}
