//! An experiment: one part of a design fails in one way.

use partita_kernel::Span;
use partita_scenario::settings::design::DesignFacts;
use serde_json::{Value, json};

/// The share of the calls that [`Mode::Resets`] breaks, and that [`Mode::ReplicaFlaky`] fails.
pub(super) const PARTIAL_SHARE: f64 = 0.2;

/// A longer timer is no reaction to a fault. It gets a remark instead.
pub(super) const LONGEST_TIMER: Span = Span::from_secs(600);

/// The part in the id of a finding that no single service, zone or client has triggered.
pub(super) const WHOLE_DESIGN: &str = "design";

#[derive(Clone, PartialEq, Debug)]
pub struct Experiment {
    /// The name of the service, zone or client; `load` for all clients, and `design` for the whole.
    pub part: String,
    pub place: Place,
    pub mode: Mode,
    pub target: Target,
    pub strength: Strength,
    pub stage: Stage,
    /// How long the fault lasts, unless it stays on.
    pub length: Span,
    /// The time that the design's own timers need to react to the fault.
    pub reaction: Span,
    /// The longest time for which the fault holds a request. Harm may come in waves of this period.
    pub hold: Span,
    /// The time from the start of the fault after which the objectives have to hold.
    pub wait: Span,
    /// The time after the fault in which requests have to recover.
    pub deadline: Span,
    /// The time after the fault in which a backlog has to clear.
    pub backlog_deadline: Span,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Place {
    Service(usize),
    Client(usize),
    Zone,
    Load,
    Design,
}

/// If the timers of a design are long, a fault is tried twice. The long one does not replace the brief one: a breaker that stays open
/// for a minute is slow to recover only from a brief outage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stage {
    Only,
    /// It ends before the design has reacted, and so tests only data and recovery.
    Brief,
    /// It outlasts the timers.
    Long,
}

/// The ways to fail, in the order in which a small budget tries them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mode {
    Hang,
    Down,
    Blip,
    PowerLoss,
    Empty,
    ReplicaDown,
    Surge,
    Slow,
    Stall,
    Cut,
    Resets,
    HalfOpen,
    ZoneDown,
    ShardHang,
    ReplicaHang,
    ReplicaCut,
    ReplicaErrors,
    ReplicaSlow,
    ReplicaLag,
    FollowerDown,
    FollowerHang,
    FollowerCut,
    CrashLoop,
    Pauses,
    LongOutage,
    ZoneCut,
    Lag,
    Growth,
    Spike,
    Hunt,
    OwnFaults,
    SlowEndpoint,
    AimedSurge,
    BadMessage,
    ShardJobs,
    ReplicaFlaky,
}

/// The nodes of a part that an experiment hits.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Target {
    Whole,
    /// A replica, by its number in the service.
    Replica(usize),
    Leader {
        shard: Option<usize>,
    },
    Shard(usize),
    Endpoint(String),
    /// A zone without these machines, which are single points of failure.
    Except(Vec<String>),
    Clients(Vec<String>),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Strength {
    Full,
    /// The delay of each answer, or the length of each pause.
    Time(Span),
    Factor(f64),
}

impl Mode {
    /// Returns the name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Hang => "hang",
            Self::Down => "down",
            Self::Blip => "blip",
            Self::PowerLoss => "power_loss",
            Self::Empty => "empty",
            Self::ReplicaDown => "replica_down",
            Self::Surge => "surge",
            Self::Slow => "slow",
            Self::Stall => "stall",
            Self::Cut => "cut",
            Self::Resets => "resets",
            Self::HalfOpen => "half_open",
            Self::ZoneDown => "zone_down",
            Self::ShardHang => "shard_hang",
            Self::ReplicaHang => "replica_hang",
            Self::ReplicaCut => "replica_cut",
            Self::ReplicaErrors => "replica_errors",
            Self::ReplicaSlow => "replica_slow",
            Self::ReplicaLag => "replica_lag",
            Self::FollowerDown => "follower_down",
            Self::FollowerHang => "follower_hang",
            Self::FollowerCut => "follower_cut",
            Self::CrashLoop => "crash_loop",
            Self::Pauses => "pauses",
            Self::LongOutage => "long_outage",
            Self::ZoneCut => "zone_cut",
            Self::Lag => "lag",
            Self::Growth => "growth",
            Self::Spike => "spike",
            Self::Hunt => "hunt",
            Self::OwnFaults => "own_faults",
            Self::SlowEndpoint => "slow_endpoint",
            Self::AimedSurge => "aimed_surge",
            Self::BadMessage => "bad_message",
            Self::ShardJobs => "shard_jobs",
            Self::ReplicaFlaky => "replica_flaky",
        }
    }

    /// Returns the family of its fault; `None` if it has no single fault.
    pub(super) const fn family(self) -> Option<&'static str> {
        Some(match self {
            Self::Hunt | Self::OwnFaults => return None,
            Self::Hang | Self::ShardHang | Self::ReplicaHang | Self::FollowerHang | Self::ShardJobs => "pause",
            Self::Down
            | Self::Blip
            | Self::PowerLoss
            | Self::Empty
            | Self::LongOutage
            | Self::ReplicaDown
            | Self::FollowerDown
            | Self::ZoneDown => "crash",
            Self::Surge | Self::Growth | Self::Spike | Self::AimedSurge => "surge",
            Self::Slow | Self::Lag | Self::ReplicaLag | Self::SlowEndpoint => "latency",
            Self::Stall => "clog",
            Self::Resets | Self::HalfOpen => "connections",
            Self::Cut | Self::ReplicaCut | Self::FollowerCut | Self::ZoneCut => "partition",
            Self::ReplicaErrors | Self::ReplicaFlaky | Self::BadMessage => "errors",
            Self::ReplicaSlow => "slow",
            Self::CrashLoop => "crash_loop",
            Self::Pauses => "pauses",
        })
    }

    /// Whether it exists only to catch a write at a bad moment. No design is expected to mask it, or to recover quickly.
    pub(super) const fn only_tests_data(self) -> bool {
        matches!(self, Self::CrashLoop | Self::Pauses | Self::LongOutage)
    }

    /// Whether only some requests are bad, and the others must not suffer. Its fault stays on.
    #[must_use]
    pub const fn has_bad_requests(self) -> bool {
        matches!(self, Self::SlowEndpoint | Self::AimedSurge | Self::BadMessage | Self::ShardJobs)
    }

    /// Whether it can give only a note on redundancy, so that it never changes the exit code.
    pub(super) const fn only_gives_note(self) -> bool {
        matches!(self, Self::ReplicaFlaky)
    }

    /// Whether calls get neither an answer nor a refusal, and so wait for their timeouts.
    pub(super) const fn is_silent(self) -> bool {
        self.pauses_nodes()
            || matches!(
                self,
                Self::Stall
                    | Self::HalfOpen
                    | Self::PowerLoss
                    | Self::Cut
                    | Self::ReplicaCut
                    | Self::FollowerCut
                    | Self::ZoneCut
            )
    }

    pub(super) const fn adds_load(self) -> bool {
        matches!(self, Self::Surge | Self::Growth | Self::Spike)
    }

    pub(super) const fn pauses_nodes(self) -> bool {
        matches!(self, Self::Hang | Self::ShardHang | Self::ReplicaHang | Self::FollowerHang | Self::Pauses)
    }
}

impl Experiment {
    /// Returns an experiment whose times are not filled in yet.
    pub(super) fn untimed(part: &str, place: Place, mode: Mode, target: Target, strength: Strength) -> Self {
        Self {
            part: part.to_owned(),
            place,
            mode,
            target,
            strength,
            stage: Stage::Only,
            length: Span::ZERO,
            reaction: Span::ZERO,
            hold: Span::ZERO,
            wait: Span::ZERO,
            deadline: Span::ZERO,
            backlog_deadline: Span::ZERO,
        }
    }

    pub(super) fn of_design(mode: Mode) -> Self {
        Self::untimed(WHOLE_DESIGN, Place::Design, mode, Target::Whole, Strength::Full)
    }

    /// Whether the same part fails in the same way in another experiment, which may belong to a changed design.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        self.part == other.part && self.mode == other.mode && self.endpoint() == other.endpoint()
    }

    /// Whether it skips the questions that the other experiments have already decided, and so has to follow them.
    pub(crate) fn builds_on_others(&self) -> bool {
        self.stage == Stage::Long || self.mode == Mode::Hunt
    }

    pub fn endpoint(&self) -> Option<&str> {
        if let Target::Endpoint(name) = &self.target { Some(name) } else { None }
    }

    pub const fn service(&self) -> Option<usize> {
        if let Place::Service(service) = self.place { Some(service) } else { None }
    }

    /// Returns the settings of its fault, without the times.
    pub(super) fn fault_settings(&self, facts: &DesignFacts) -> Value {
        let nodes = self.selector();
        let strength = match self.strength {
            Strength::Full => Value::Null,
            Strength::Time(time) => json!(time.to_string()),
            Strength::Factor(factor) => json!(factor),
        };
        let running = json!({ "uniform": { "low": "100ms", "high": "900ms" } });

        match self.mode {
            Mode::Surge | Mode::Growth | Mode::Spike | Mode::AimedSurge => {
                json!({ "where": nodes, "factor": strength })
            }
            Mode::Slow | Mode::Lag => json!({ "links": self.links_to_callers(facts), "add": strength }),
            Mode::Stall => json!({ "links": self.links_to_callers(facts) }),
            Mode::Cut => json!({ "links": self.links_from_callers(facts) }),
            Mode::Resets => {
                json!({ "links": self.links_from_callers(facts), "how": "reset", "share": PARTIAL_SHARE })
            }
            Mode::HalfOpen => json!({ "links": self.links_from_callers(facts), "how": "half_open" }),
            Mode::ReplicaLag => {
                let callers = self.service().into_iter().flat_map(|service| caller_selectors(facts, service));
                let links = callers.map(|callers| json!({ "from": nodes, "to": callers }));
                json!({ "links": Value::from_iter(links), "add": strength })
            }
            Mode::ReplicaCut | Mode::FollowerCut => json!({ "groups": [nodes, "rest"] }),
            Mode::ZoneCut => {
                let others = facts.zones.iter().filter(|&zone| *zone != self.part && is_occupied(facts, zone));
                let others = others.map(|zone| json!({ "zone": zone }));
                let links =
                    others.flat_map(|it| [json!({ "from": nodes, "to": it }), json!({ "from": it, "to": nodes })]);
                json!({ "links": Value::from_iter(links) })
            }
            Mode::ReplicaSlow => json!({ "where": nodes, "cpu": strength }),
            Mode::CrashLoop => json!({ "where": nodes, "up": running, "down": "100ms", "disk_keeps": "nothing" }),
            Mode::Pauses => json!({ "where": nodes, "every": running, "length": strength }),
            Mode::SlowEndpoint => {
                json!({ "links": self.links_to_callers(facts), "endpoint": self.endpoint(), "add": strength })
            }
            Mode::BadMessage => json!({ "where": nodes, "of": "one_message" }),
            Mode::ReplicaFlaky => json!({ "where": nodes, "share": PARTIAL_SHARE }),
            Mode::PowerLoss => json!({ "where": nodes, "silent": true }),
            // By default a crash keeps a random part of the unsynced writes, which may be all of them.
            mode if mode.family() == Some("crash") => json!({ "where": nodes, "disk_keeps": "nothing" }),
            _ => json!({ "where": nodes }),
        }
    }

    fn links_to_callers(&self, facts: &DesignFacts) -> Value {
        let callers = self.service().into_iter().flat_map(|service| &facts.services[service].callers);
        callers
            .map(|&it| json!({ "from": self.selector(), "to": { "all": { "of": facts.services[it].name } } }))
            .collect()
    }

    fn links_from_callers(&self, facts: &DesignFacts) -> Value {
        let callers = self.service().into_iter().flat_map(|service| caller_selectors(facts, service));
        callers.map(|callers| json!({ "from": callers, "to": self.selector() })).collect()
    }

    fn selector(&self) -> Value {
        let part = &self.part;
        match &self.target {
            Target::Whole if self.place == Place::Zone => json!({ "zone": part }),
            Target::Whole | Target::Endpoint(_) => json!({ "all": { "of": part } }),
            Target::Replica(number) => json!([format!("{part}-{number}")]),
            Target::Leader { shard: None } => json!({ "leader": { "of": part } }),
            Target::Leader { shard: Some(shard) } => json!({ "leader": { "of": part, "shard": shard } }),
            Target::Shard(shard) => json!({ "all": { "of": part, "shard": shard } }),
            Target::Except(spared) => json!({ "zone": { "name": part, "except": spared } }),
            Target::Clients(names) => json!(names),
        }
    }
}

fn is_occupied(facts: &DesignFacts, zone: &String) -> bool {
    facts.services.iter().any(|it| it.zones.contains(zone)) || facts.clients.iter().any(|it| it.zone == *zone)
}

/// Returns the selectors of the services and the clients that call a service. The consumers of a queue are not among its callers.
pub(crate) fn caller_selectors(facts: &DesignFacts, service: usize) -> impl Iterator<Item = Value> {
    let callers = facts.services[service].callers.iter();
    let services = callers.map(|&caller| json!({ "all": { "of": facts.services[caller].name } }));
    let clients = facts.clients.iter().filter(move |client| client.service == service);
    services.chain(clients.map(|client| json!([client.name])))
}
