//! The result of the search for weaknesses. It is typed, and `report` has its sentences.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use partita_check::finding::Finding;
use partita_kernel::Span;
use partita_scenario::Check;
use partita_scenario::settings::design::DesignFacts;
use serde_json::Value;

use super::experiment::{Experiment, Mode, WHOLE_DESIGN};
use super::goal::{Level, Purpose, ShareGoal};
use super::timeline::{Curve, Tally};

#[derive(Clone, Debug)]
pub struct Review {
    pub seed: u64,
    pub facts: DesignFacts,
    /// In the order of rank. Merged findings follow the one that they are merged into.
    pub findings: Vec<Weakness>,
    pub experiments: Vec<ExperimentReport>,
    pub remarks: Vec<Remark>,
    /// The budget under which all experiments are made.
    pub events_needed: u64,
    pub runs: u64,
    pub events: u64,
}

/// In the order of rank.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Question {
    /// Whether the file holds as it is: without a fault, which is the precondition of the other questions, and under its own faults.
    Health,
    Data,
    Recovery,
    Isolation,
    Redundancy,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    Yes,
    No,
    /// There is harm, but only of the level of a note.
    Partly,
    /// A finding is unclear, or experiments are missing.
    Unclear,
    NotTested,
}

/// The last part of an id. Within a question, findings rank in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mechanism {
    NoFault,
    OwnFaults,
    Panic,
    Lost,
    Doubled,
    Inconsistent,
    DeadLetters,
    Overload,
    Outage,
    Backlog,
    Stale,
    Down,
    Hang,
    Slow,
    Cut,
    Follower,
    Shard,
    Replica,
    Resets,
    Surge,
    Spike,
    Lag,
    Endpoint,
    Message,
    Zone,
    Growth,
    Single,
    BadReplica,
    FlakyReplica,
    Transition,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct WeaknessId {
    pub question: Question,
    pub part: String,
    pub mechanism: Mechanism,
}

/// A finding of any level.
#[derive(Clone, Debug)]
pub struct Weakness {
    pub id: WeaknessId,
    pub level: Level,
    pub is_accepted: bool,
    /// The finding of higher rank that has the same cause.
    pub merged_into: Option<WeaknessId>,
    /// The indices of the experiments that show it. The first is that of its scenario. Without a fault there is none.
    pub triggers: Vec<usize>,
    /// A shorter or weaker form of the first trigger that already suffices.
    pub smallest_trigger: Option<Experiment>,
    /// Whether the fault stays on while the harm is measured.
    pub fault_stays: bool,
    /// The time before the harm is measured: from the start of a fault that stays on, or else from its end.
    pub wait: Span,
    pub harm: Harm,
    /// The flows that suffer.
    pub harmed: Vec<usize>,
    /// For failures after a fault: for how long they were seen, and whether they had ended then.
    pub lasts: Option<(Span, bool)>,
    /// For harm that ends although the fault goes on: its start and its end, counted from the start of the fault.
    pub episode: Option<Range<Span>>,
    /// The refuted check of the scenario, with its causes. Merged findings and notes have none.
    pub explained: Option<Check>,
    pub doubt: Option<Doubt>,
    pub curve: Curve,
    pub scenario: Value,
    /// The scenarios of some other kinds of fault that seem to show it. They are not confirmed.
    pub(crate) other_scenarios: Vec<Value>,
}

#[derive(Clone, Debug)]
pub enum Harm {
    Requests {
        goal: ShareGoal,
        tally: Tally,
        window: Span,
    },
    Check {
        finding: Box<Finding>,
        purpose: Purpose,
    },
    DeadLetters {
        count: u64,
    },
    /// The settings of this store do not guarantee a stated check, although no run has refuted it.
    NoGuarantee {
        check: String,
        store: usize,
    },
    /// The design recovers while the fault lasts, after as many requests have failed as in a full outage of this length. `budget` is the outage that the
    /// stated availability allows in 30 days.
    Transition {
        outage: Span,
        budget: Option<Span>,
        timer: Option<SlowTimer>,
    },
}

/// The timer of the faulty service, or of the calls to it, that makes a transition long.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SlowTimer {
    Failover(Span),
    Probe(Span),
    /// Calls wait this long for a replica that is silent.
    Call(Span),
}

/// Why a finding is unclear.
#[derive(Clone, Debug)]
pub enum Doubt {
    /// The check could not decide.
    Undecided,
    /// Its scenario is not refuted.
    NotRefuted,
    /// Its scenario does not hold without the fault either, or has almost as many bad requests then.
    FailsWithoutFault,
    /// The file as it is written fails with its faults muted, although the settled design holds.
    FailsFromColdStart,
    /// Other seeds do not show it.
    OnlyThisSeed,
    Obstacle(Obstacle),
}

/// Why a run has no result.
#[derive(Clone, Debug)]
pub enum Obstacle {
    Budget,
    Interrupted,
    NoRequests,
    /// The fault touched nothing.
    NoEffect,
    /// Other experiments have already refuted all its checks.
    Needless,
    /// Its checks could not decide.
    Undecided,
    /// The run has reached a limit, as this finding says.
    Incomplete(Box<Finding>),
    Invalid(String),
}

#[derive(Clone, Debug)]
pub struct ExperimentReport {
    pub experiment: Experiment,
    pub grade: Grade,
    /// Why it was not tested.
    pub obstacle: Option<Obstacle>,
    /// Whether the review is conclusive without it.
    pub is_optional: bool,
    /// For the hunt: the number of its runs, and of the inconclusive ones among them.
    pub hunted: Option<(u64, u64)>,
    /// The violations of each refuted check of data.
    pub(crate) damage: BTreeMap<String, u64>,
    /// The findings that the design has only narrowly avoided, each with a scenario that demands a margin.
    pub(crate) narrow_passes: Vec<(WeaknessId, Value)>,
    /// The questions that it has tested.
    pub questions: BTreeSet<Question>,
    /// The flows that suffered while the fault lasted, after the design had reacted.
    pub harmed: Vec<usize>,
    pub curve: Curve,
    pub scenario: Value,
}

/// The result of an experiment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Grade {
    Masked,
    /// Requests suffered, but the design does not say that they should not.
    Expected,
    Finding(Level),
    NotTested,
}

/// Something that a reader has to know about how the design was judged.
#[derive(Clone, Debug)]
pub enum Remark {
    /// The control run has no result, so nothing was tested.
    NoControl(Obstacle),
    /// The file is a finding, is refuted on purpose or expects nothing, so its listed faults say nothing about the design.
    FaultsLeftOut,
    GeneratedFaultsLeftOut,
    /// These autoscaled services start with these numbers of replicas, and not as the file says.
    Settled(Vec<(String, usize)>),
    NoObjectives,
    /// For the recovery and for clear misses, objectives are judged as at most 99% and p95.
    Capped,
    /// These checks could not be judged in the control run.
    SetAside(Vec<String>),
    /// No request reaches these services.
    Idle(Vec<String>),
    /// These flows have too few requests to be judged by themselves.
    RareFlows(Vec<usize>),
    /// The timers that react to faults of these parts are longer than the longest wait.
    LongTimers(Vec<String>, Span),
    /// No fault waits for the default `max_poll` of these consumers.
    UsualMaxPoll(Vec<String>),
    /// No outage lasted for this `stabilize_down`, after which an idle service shrinks to this minimum.
    UnawaitedScaleIn {
        service: String,
        after: Span,
        min: u64,
    },
    /// A queue is full this long after its consumers have stopped, which is longer than any outage was.
    Buffer {
        queue: String,
        lasts: Span,
    },
    /// The faults of this many experiments touched nothing.
    NoEffect(usize),
    /// A schedule falls after its peak. It stays at the peak unless the design cannot carry that for long.
    Schedule {
        stays_at_peak: bool,
    },
    /// No client has an open loop, so the load cannot be raised.
    NoSurge,
    /// The design has real processes, so it gets neither more load nor a hunt.
    Processes,
    /// The calls of these programs belong to no request, so no flow has a fair share of the harm behind them.
    UntracedCalls(Vec<String>),
}

impl Question {
    /// The questions that every report answers.
    pub const ALL: [Self; 4] = [Self::Data, Self::Recovery, Self::Isolation, Self::Redundancy];

    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Health => "health",
            Self::Data => "data",
            Self::Recovery => "recovery",
            Self::Isolation => "isolation",
            Self::Redundancy => "redundancy",
        }
    }
}

impl Answer {
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Yes => "yes",
            Self::No => "no",
            Self::Partly => "partly",
            Self::Unclear => "unclear",
            Self::NotTested => "not_tested",
        }
    }
}

impl Grade {
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Masked => "masked",
            Self::Expected => "expected",
            Self::Finding(level) => level.name(),
            Self::NotTested => "not_tested",
        }
    }
}

impl Mechanism {
    const ALL: [Self; Self::Transition as usize + 1] = [
        Self::NoFault,
        Self::OwnFaults,
        Self::Panic,
        Self::Lost,
        Self::Doubled,
        Self::Inconsistent,
        Self::DeadLetters,
        Self::Overload,
        Self::Outage,
        Self::Backlog,
        Self::Stale,
        Self::Down,
        Self::Hang,
        Self::Slow,
        Self::Cut,
        Self::Follower,
        Self::Shard,
        Self::Replica,
        Self::Resets,
        Self::Surge,
        Self::Spike,
        Self::Lag,
        Self::Endpoint,
        Self::Message,
        Self::Zone,
        Self::Growth,
        Self::Single,
        Self::BadReplica,
        Self::FlakyReplica,
        Self::Transition,
    ];

    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoFault => "no_fault",
            Self::OwnFaults => "own_faults",
            Self::Panic => "panic",
            Self::Lost => "lost",
            Self::Doubled => "doubled",
            Self::Inconsistent => "inconsistent",
            Self::DeadLetters => "dead_letters",
            Self::Overload => "overload",
            Self::Outage => "outage",
            Self::Backlog => "backlog",
            Self::Stale => "stale",
            Self::Down => "down",
            Self::Hang => "hang",
            Self::Slow => "slow",
            Self::Cut => "cut",
            Self::Follower => "follower",
            Self::Shard => "shard",
            Self::Replica => "replica",
            Self::Resets => "resets",
            Self::Surge => "surge",
            Self::Spike => "spike",
            Self::Lag => "lag",
            Self::Endpoint => "slow_endpoint",
            Self::Message => "bad_message",
            Self::Zone => "zone",
            Self::Growth => "growth",
            Self::Single => "single",
            Self::BadReplica => "bad_replica",
            Self::FlakyReplica => "flaky_replica",
            Self::Transition => "transition",
        }
    }
}

impl WeaknessId {
    pub(crate) fn of_no_fault() -> Self {
        Self { question: Question::Health, part: WHOLE_DESIGN.to_owned(), mechanism: Mechanism::NoFault }
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (question, rest) = text.split_once(':')?;
        let (part, mechanism) = rest.rsplit_once('.')?;
        Some(Self {
            question: [Question::Health].into_iter().chain(Question::ALL).find(|it| it.name() == question)?,
            part: part.to_owned(),
            mechanism: Mechanism::ALL.into_iter().find(|it| it.name() == mechanism)?,
        })
    }

    pub(crate) fn is_of_hunt(&self) -> bool {
        self.question == Question::Data && self.part == WHOLE_DESIGN
    }

    /// Whether another finding means that this one is not repaired: the same part fails the same question, the hunt finds the same
    /// damage, or the design fails by itself.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        other.mechanism == Mechanism::NoFault
            || other.is_of_hunt() && other.mechanism == self.mechanism
            || (self.question, &self.part) == (other.question, &other.part) && self.mechanism != Mechanism::NoFault
    }
}

impl fmt::Display for WeaknessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}.{}", self.question.name(), self.part, self.mechanism.name())
    }
}

impl Weakness {
    /// Returns a finding without a trigger, evidence or a scenario.
    pub(super) fn new(id: WeaknessId, level: Level, harm: Harm) -> Self {
        Self {
            id,
            level,
            is_accepted: false,
            merged_into: None,
            triggers: Vec::new(),
            smallest_trigger: None,
            fault_stays: false,
            wait: Span::ZERO,
            harm,
            harmed: Vec::new(),
            lasts: None,
            episode: None,
            explained: None,
            doubt: None,
            curve: Curve::default(),
            scenario: Value::Null,
            other_scenarios: Vec::new(),
        }
    }

    /// Whether it fails the review.
    pub fn is_open(&self) -> bool {
        self.level == Level::Weakness && !self.is_accepted
    }
}

impl ExperimentReport {
    /// Whether the review is inconclusive for lack of it.
    pub const fn is_missing(&self) -> bool {
        match self.obstacle {
            None | Some(Obstacle::NoEffect | Obstacle::Needless) => false,
            Some(Obstacle::Interrupted) => true,
            Some(_) => !self.is_optional,
        }
    }

    pub const fn was_made(&self) -> bool {
        matches!(self.obstacle, None | Some(Obstacle::NoEffect))
    }
}

impl Review {
    pub fn open_findings(&self) -> impl Iterator<Item = &Weakness> {
        self.findings.iter().filter(|finding| finding.is_open())
    }

    /// Returns the experiment of a finding's scenario.
    pub fn trigger_of(&self, finding: &Weakness) -> Option<&Experiment> {
        finding.triggers.first().map(|&index| &self.experiments[index].experiment)
    }

    /// Returns the findings that are merged into this one.
    pub fn merged_with<'a>(&'a self, finding: &'a Weakness) -> impl Iterator<Item = &'a Weakness> {
        self.findings.iter().filter(|other| other.merged_into.as_ref() == Some(&finding.id))
    }

    pub fn answer(&self, question: Question) -> Answer {
        let findings = self.findings.iter().filter(|finding| finding.id.question == question);
        let gravest = findings.filter(|it| it.id.mechanism != Mechanism::Transition).map(|it| it.level).min();
        let is_relevant =
            |it: &&ExperimentReport| (it.experiment.mode == Mode::OwnFaults) == (question == Question::Health);

        match gravest {
            Some(Level::Weakness) => Answer::No,
            Some(Level::Unclear) => Answer::Unclear,
            _ if self.experiments.iter().all(|it| !it.questions.contains(&question)) => Answer::NotTested,
            _ if self.experiments.iter().filter(is_relevant).any(ExperimentReport::is_missing) => Answer::Unclear,
            Some(Level::Note) => Answer::Partly,
            None => Answer::Yes,
        }
    }

    /// Whether all experiments were made, and no finding is unclear unless it is accepted.
    pub fn is_conclusive(&self) -> bool {
        self.experiments.iter().any(|experiment| !experiment.questions.is_empty())
            && !self.experiments.iter().any(ExperimentReport::is_missing)
            && self.findings.iter().all(|finding| finding.level != Level::Unclear || finding.is_accepted)
    }

    /// Returns 1 for a weakness that is not accepted, else 3 if the review is inconclusive, and else 0.
    pub fn exit_code(&self) -> u8 {
        match self.findings.iter().any(Weakness::is_open) {
            true => 1,
            false if self.is_conclusive() => 0,
            false => 3,
        }
    }
}
