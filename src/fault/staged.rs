//! Faults that hit their nodes repeatedly or one after the other, by a timetable that is drawn when they start.

use std::collections::BTreeSet;

use partita_host::{CrashSettings, FaultId, NodeId, NodeSet, Simulation};
use partita_kernel::{Draw, Gather, Sampler, Span, Time};

use super::budget::{Out, skips_turn, within, within_by_turns};
use super::family::{DISK_KEEPS, Family, Parameter, SILENT, TO, WHERE, parameter};
use super::found::{Found, note_states};
use super::profile::{FaultEnd, Profile};
use super::{Keep, NodeEffect, Selector};

/// The effect of a staged fault, and the order of its turns.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Program {
    /// Each node pauses repeatedly and independently, as for garbage collection.
    Pauses {
        /// The running time before each pause.
        gap: Sampler,
        /// The length of a pause.
        length: Sampler,
    },
    /// Each node crashes repeatedly and independently, beginning at once.
    CrashLoop {
        /// How it dies.
        how: CrashSettings,
        /// How long it is up each time.
        up: Sampler,
        /// How long it is down.
        down: Sampler,
    },
    /// One node after the other is restarted.
    RollingRestart {
        /// How it dies.
        how: CrashSettings,
        /// How long each is down.
        down: Span,
        /// How long all are up before it is the next one's turn.
        gap: Span,
    },
    /// One node after the other is restarted with other settings of its service, which it keeps.
    RollingUpgrade {
        /// How it dies.
        how: CrashSettings,
        /// Which settings.
        settings: u32,
        /// How long each is down.
        down: Span,
        /// How long all are up before it is the next one's turn.
        gap: Span,
    },
    /// Nodes crash for one cause: some of them, one soon after the other.
    CorrelatedCrash {
        /// How they die.
        how: CrashSettings,
        /// How likely each of them is hit, in parts per billion.
        likelihood_ppb: u64,
        /// Each at a random instant up to this, from the start of the fault.
        within: Span,
    },
    /// The wall clock jumps ahead and back, all nodes at the same time.
    ClockStrobe {
        /// How far ahead, in nanoseconds; behind, if negative. Above `i64::MIN`.
        nanos: i64,
        /// How long it stays ahead, and then how long it is right. Above zero.
        period: Span,
    },
}

/// The targets of a staged fault, with their times.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Stages {
    /// These nodes, at times that the program draws when the fault starts.
    Drawn(Selector),
    /// These turns.
    Explicit(Vec<Stage>),
}

/// One node's turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Stage {
    /// The node.
    pub node: NodeId,
    /// How long after the fault's start it begins.
    pub from: Span,
    /// How long after the fault's start it ends; later than `from`.
    pub until: Span,
}

const DOWN: Parameter = parameter("down", "duration", "How long each process is down.");
const EVERY: Parameter =
    parameter("every", "duration", "The time between the return of one process and the stop of the next.");
const STEPS: Parameter = parameter(
    "steps",
    "list of `node`, `from`, `until`",
    "Instead of `where`: the timetable, as in resolved scenarios. Turns of one node start at least 100 us apart.",
);

/// The families of faults that hit nodes one after the other.
pub(super) const FAMILIES: &[Family] = &[
    Family {
        name: "crash_loop",
        does: "Kills processes repeatedly, each independently, starting immediately.",
        parameters: &[
            WHERE,
            parameter("up", "distribution", "The time that a process is up."),
            parameter("down", "distribution", "The time that a process is down."),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "Jepsen",
    },
    Family {
        name: "correlated_crash",
        does: "Kills several processes within a short time, as from a common cause; all restart when the fault ends.",
        parameters: &[
            WHERE,
            parameter("likelihood", "ratio", "The probability that a node is hit."),
            parameter("within", "duration", "The time within which they die, each at a random instant."),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "FoundationDB (machines, data halls)",
    },
    Family {
        name: "rolling_restart",
        does: "Restarts processes one after the other; the fault ends with the last restart.",
        parameters: &[WHERE, DOWN, EVERY, STEPS, SILENT, DISK_KEEPS],
        touches: "processes killed, messages lost at them",
        elsewhere: "FoundationDB",
    },
    Family {
        name: "rolling_upgrade",
        does: "Restarts processes one after the other with other settings of their service, which they keep; the \
         fault ends with the last restart.",
        parameters: &[
            WHERE,
            TO,
            DOWN,
            EVERY,
            parameter(
                "wait_for_ready",
                "boolean",
                "Whether it goes on only when the restarted process has started and passed its readiness probe, if it has one. It \
                 looks every 100 ms, and `every` counts from then. A process that never gets ready stalls it. By default it does not wait.",
            ),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them, starts with these settings",
        elsewhere: "FoundationDB, TigerBeetle",
    },
    Family {
        name: "pauses",
        does: "Stops processes repeatedly, each independently, as garbage collection does.",
        parameters: &[
            WHERE,
            parameter("every", "distribution", "The running time before each pause."),
            parameter("length", "distribution", "The length of each pause."),
            STEPS,
        ],
        touches: "work and messages delayed",
        elsewhere: "Antithesis",
    },
    Family {
        name: "clock_strobe",
        does: "Makes wall clocks jump ahead and back repeatedly.",
        parameters: &[
            WHERE,
            parameter("by", "signed duration", "The shift: ahead, or behind if negative."),
            parameter("period", "duration", "The time between two jumps."),
            STEPS,
        ],
        touches: "clock readings, timers moved",
        elsewhere: "Jepsen",
    },
];

impl Stages {
    /// The nodes that they are for.
    #[doc(hidden)]
    pub fn targets(&self) -> Selector {
        match self {
            Self::Drawn(selector) => selector.clone(),
            Self::Explicit(stages) => Selector::Nodes(stages.iter().map(|stage| stage.node).collect()),
        }
    }
}

/// The shortest time between two turns of one node, so that a timetable has an end.
const LEAST_CYCLE: Span = Span::from_micros(100);

/// The largest number of turns of one node in a fault. Cycles are lengthened where a distribution would give more turns.
pub const MOST_TURNS: u64 = 100_000;

/// The interval at which a rolling upgrade looks whether a replica is ready.
const READINESS_CHECK: Span = Span::from_millis(100);

/// The shortest turn.
const LEAST_TURN: Span = Span::from_nanos(1);

/// From the stop of one node to that of the next.
const fn turn(down: Span, gap: Span) -> Span {
    Span::from_nanos(down.as_nanos().saturating_add(gap.as_nanos()))
}

impl Program {
    /// For each program its family and its end. The rest is the profile of its effect on a node.
    pub(super) const fn profile(&self) -> Profile {
        let (family, ends) = match self {
            Self::Pauses { .. } => ("pauses", FaultEnd::Required),
            Self::CrashLoop { .. } => ("crash_loop", FaultEnd::Required),
            Self::RollingRestart { down, gap, .. } => ("rolling_restart", FaultEnd::Turns(turn(*down, *gap))),
            Self::RollingUpgrade { down, gap, .. } => ("rolling_upgrade", FaultEnd::Turns(turn(*down, *gap))),
            Self::CorrelatedCrash { .. } => ("correlated_crash", FaultEnd::Required),
            Self::ClockStrobe { .. } => ("clock_strobe", FaultEnd::Required),
        };
        Profile { family, ends, ..self.effect().profile() }
    }

    /// The effect on a node in its turn.
    #[must_use]
    pub const fn effect(&self) -> NodeEffect {
        match *self {
            Self::Pauses { .. } => NodeEffect::Pause,
            Self::CrashLoop { how, .. } | Self::RollingRestart { how, .. } | Self::CorrelatedCrash { how, .. } => {
                NodeEffect::Crash(how)
            }
            Self::RollingUpgrade { how, settings, .. } => NodeEffect::Upgrade { how, settings },
            Self::ClockStrobe { nanos, .. } => NodeEffect::ClockOffset { nanos },
        }
    }

    /// Returns the turns of a fault that starts now.
    pub(super) fn timetable(
        &self,
        stages: &Stages,
        lasts: Option<Span>,
        budget: Option<&(Keep, Out)>,
        simulation: &Simulation,
        draws: &mut impl Draw,
    ) -> Vec<Stage> {
        match stages {
            Stages::Explicit(stages) => {
                let listed = stages.iter().map(|stage| stage.node).collect();
                let nodes = self.within(budget, listed, simulation, draws);
                stages.iter().copied().filter(|stage| nodes.contains(stage.node)).collect()
            }
            Stages::Drawn(selector) => {
                let chosen = selector.resolve(simulation, draws);
                let nodes = super::nodes::affected(&chosen, self.effect(), simulation);
                let nodes = self.within(budget, nodes, simulation, draws);
                self.draw(&nodes, lasts.unwrap_or_default(), draws)
            }
        }
    }

    /// The nodes of `wanted` that the budget leaves.
    fn within(
        &self,
        budget: Option<&(Keep, Out)>,
        wanted: NodeSet,
        simulation: &Simulation,
        draws: &mut impl Draw,
    ) -> NodeSet {
        let allowed = if matches!(self.profile().ends, FaultEnd::Turns(_)) { within_by_turns } else { within };
        allowed(budget, wanted, simulation, draws)
    }

    /// The timetable for these nodes in a fault of this length. Nodes take their draws in ascending order.
    fn draw(&self, nodes: &NodeSet, lasts: Span, draws: &mut impl Draw) -> Vec<Stage> {
        let mut stages = Vec::new();
        match self {
            Self::Pauses { gap, length } => {
                for node in nodes.iter() {
                    let first = gap.sample(draws);
                    again_and_again(&mut stages, node, first, lasts, || (length.sample(draws), gap.sample(draws)));
                }
            }
            Self::CrashLoop { up, down, .. } => {
                for node in nodes.iter() {
                    again_and_again(&mut stages, node, Span::ZERO, lasts, || (down.sample(draws), up.sample(draws)));
                }
            }
            Self::ClockStrobe { period, .. } => {
                for node in nodes.iter() {
                    again_and_again(&mut stages, node, Span::ZERO, lasts, || (*period, *period));
                }
            }
            Self::RollingRestart { down, gap, .. } | Self::RollingUpgrade { down, gap, .. } => {
                let mut from = Span::ZERO;
                for node in nodes.iter() {
                    let until = from + (*down).max(LEAST_TURN);
                    stages.push(Stage { node, from, until });
                    from = until + *gap;
                }
            }
            Self::CorrelatedCrash { likelihood_ppb, within, .. } => {
                for node in nodes.iter() {
                    let is_hit = draws.chance(*likelihood_ppb);
                    let from = Span::from_nanos(draws.in_range(0..=within.as_nanos()));
                    if is_hit && from < lasts {
                        stages.push(Stage { node, from, until: lasts });
                    }
                }
            }
        }
        stages
    }
}

/// Adds a node's turns from `first` until the fault ends. `turn` draws the length of each, and the gap after it.
fn again_and_again(
    stages: &mut Vec<Stage>,
    node: NodeId,
    first: Span,
    lasts: Span,
    mut turn: impl FnMut() -> (Span, Span),
) {
    let least_cycle = LEAST_CYCLE.max(Span::from_nanos(lasts.as_nanos() / MOST_TURNS));
    let mut from = first;
    while from < lasts {
        let (length, gap) = turn();
        let until = (from + length.max(LEAST_TURN)).min(lasts);
        stages.push(Stage { node, from, until });
        from = (until + gap).max(from + least_cycle);
    }
}

/// Returns whether a node is unready after its turn; `None` if the fault does not wait for readiness.
fn holds_up(what: NodeEffect, node: NodeId, simulation: &Simulation) -> Option<bool> {
    let NodeEffect::Upgrade { settings, .. } = what else { return None };
    simulation.holds_up_upgrade(node, settings)
}

/// A staged fault that has started.
#[derive(Clone, Debug)]
pub(super) struct StagedHit {
    /// The timetable, with every choice made explicit.
    pub(super) stages: Vec<Stage>,
    what: NodeEffect,
    /// The steps to come: the time, whether a turn begins or ends then, and its node. At one instant turns end before others begin.
    steps: BTreeSet<(Time, bool, NodeId)>,
    /// The nodes with a turn now.
    hit: BTreeSet<NodeId>,
    /// The upgraded nodes that are not ready yet, and when to look at them again. Meanwhile no turn begins.
    awaited: BTreeSet<NodeId>,
    next_check: Time,
    /// The nodes whose turn the budget did not allow.
    pub(super) skipped: NodeSet,
}

impl StagedHit {
    /// Starts a program now; `lasts` is the length of the fault, if the program does not set it. All nodes of the timetable
    /// count against a budget while the fault is active; nodes that go one at a time count as one.
    pub(super) fn begin(
        program: &Program,
        stages: &Stages,
        lasts: Option<Span>,
        (fault, budget): (FaultId, Option<&(Keep, Out)>),
        simulation: &mut Simulation,
        draws: &mut impl Draw,
        found: &mut Found,
    ) -> Self {
        let what = program.effect();
        let stages = program.timetable(stages, lasts, budget, simulation, draws);
        let now = simulation.now();
        let both = |stage: &Stage| [(now + stage.from, true, stage.node), (now + stage.until, false, stage.node)];
        let steps = stages.iter().flat_map(both).gather();
        let mut started = Self {
            stages,
            what,
            steps,
            hit: BTreeSet::new(),
            awaited: BTreeSet::new(),
            next_check: now,
            skipped: NodeSet::default(),
        };
        started.step(fault, None, simulation, found);
        started
    }

    /// The nodes with a present or future turn, and those that are not ready after their turn.
    pub(super) fn to_come(&self) -> NodeSet {
        self.steps.iter().map(|&(.., node)| node).chain(self.awaited.iter().copied()).collect()
    }

    /// The nodes of the timetable, except those that were skipped.
    pub(super) fn targets(&self) -> NodeSet {
        self.stages.iter().map(|stage| stage.node).filter(|&node| !self.skipped.contains(node)).collect()
    }

    /// When its next step is due.
    pub(super) fn next(&self) -> Option<Time> {
        let step = self.steps.first().map(|&(at, ..)| at);
        step.into_iter().chain((!self.awaited.is_empty()).then_some(self.next_check)).min()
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
            let what = self.what;
            self.awaited.retain(|&node| holds_up(what, node, simulation) == Some(true));
            if !self.awaited.is_empty() {
                self.postpone(simulation.now());
            }
        }
        while let Some(&(at, begins, node)) = self.steps.first().filter(|(at, ..)| *at <= simulation.now()) {
            self.steps.remove(&(at, begins, node));
            if begins && budget.is_some_and(|budget| skips_turn(budget, node, simulation)) {
                self.skipped.insert(node);
            } else if begins {
                self.hit.insert(node);
                note_states(&[node].into_iter().collect(), simulation, found);
                self.what.begin(simulation, fault, node);
            } else if self.hit.remove(&node) {
                self.what.undo(simulation, fault, node);
                if holds_up(self.what, node, simulation).is_some()
                    && self.awaited.insert(node)
                    && self.awaited.len() == 1
                {
                    self.postpone(simulation.now());
                }
            }
        }
    }

    /// Delays the turns that have not begun by one interval between readiness checks.
    fn postpone(&mut self, now: Time) {
        self.next_check = now + READINESS_CHECK;
        let mut running = self.hit.clone();
        let moved = |(at, begins, node): (Time, bool, NodeId)| {
            let is_running = !begins && running.remove(&node);
            (if is_running { at } else { at + READINESS_CHECK }, begins, node)
        };
        self.steps = std::mem::take(&mut self.steps).into_iter().map(moved).gather();
    }

    /// Ends the present turns, and cancels the others.
    pub(super) fn end(&mut self, fault: FaultId, simulation: &mut Simulation) {
        self.steps.clear();
        self.awaited.clear();
        for node in std::mem::take(&mut self.hit) {
            self.what.undo(simulation, fault, node);
        }
    }
}
