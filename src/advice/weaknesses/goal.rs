//! A goal: one expectation by which an experiment is judged.

use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, DesignFacts, FlowSelector};
use serde_json::{Value, json};

/// The endpoints that a scenario gives to a client without endpoints, so that a check can name its reads or its writes.
pub(super) const READS: &str = "reads";
pub(super) const WRITES: &str = "writes";

/// In the order of rank.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Level {
    Weakness,
    Unclear,
    Note,
}

impl Level {
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Weakness => "weakness",
            Self::Unclear => "unclear",
            Self::Note => "note",
        }
    }
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Goal {
    pub(super) kind: GoalKind,
    /// The level of the finding if the goal is missed.
    pub(super) level: Level,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) enum GoalKind {
    Share(ShareGoal),
    /// An expectation that only its own checker can judge.
    Check {
        written: Value,
        concern: Concern,
        purpose: Purpose,
    },
}

/// A limit on the share of the clients' requests that fail, or that fail or are late.
#[derive(Clone, PartialEq, Debug)]
pub struct ShareGoal {
    pub scope: Scope,
    pub latency: Option<Span>,
    pub allowed: f64,
    pub basis: Basis,
}

/// Where a limit comes from.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Basis {
    Stated,
    /// The file states no such objective for these requests.
    Default,
    /// This share of the requests meets the fault itself.
    FairShare(f64),
    /// More load must not give far fewer answers than this usual rate.
    Throughput(f64),
}

/// Why a check is made.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    Stated,
    /// It goes without saying, as `lost_writes` does.
    Implied,
    /// The messages of this service do not pile up.
    Backlog(usize),
    /// The liveness probe of this service kills no process.
    NoKills(usize),
    /// The readiness probe of this service leaves a replica in service.
    SomeReady(usize),
}

/// Some of the clients' requests, as a check can name them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scope {
    /// `None` stands for all clients.
    pub client: Option<String>,
    pub selector: FlowSelector,
    /// Indices into the flows of the design.
    pub flows: Vec<usize>,
}

impl Scope {
    pub(super) fn all(facts: &DesignFacts) -> Self {
        Self { client: None, selector: FlowSelector::All, flows: (0..facts.flows.len()).collect() }
    }

    pub(super) fn of_client(facts: &DesignFacts, client: usize) -> Self {
        let flows = (0..facts.flows.len()).filter(|&flow| facts.flows[flow].client == client).collect();
        Self { client: Some(facts.clients[client].name.clone()), selector: FlowSelector::All, flows }
    }

    pub fn of_flow(facts: &DesignFacts, index: usize) -> Self {
        let flow = &facts.flows[index];
        Self {
            client: Some(facts.clients[flow.client].name.clone()),
            selector: flow.selector.clone(),
            flows: vec![index],
        }
    }

    pub fn endpoint(&self) -> Option<&str> {
        match &self.selector {
            FlowSelector::All => None,
            FlowSelector::Endpoint(name, _) => Some(name),
            FlowSelector::Reads => Some(READS),
            FlowSelector::Writes => Some(WRITES),
        }
    }
}

impl Goal {
    pub(super) const fn check(written: Value, concern: Concern, purpose: Purpose) -> Self {
        Self { kind: GoalKind::Check { written, concern, purpose }, level: Level::Weakness }
    }

    /// Returns the goal with a level that is no graver than this one.
    pub(super) fn at_most(self, level: Level) -> Self {
        Self { level: self.level.max(level), ..self }
    }

    pub(super) const fn share(&self) -> Option<&ShareGoal> {
        if let GoalKind::Share(share) = &self.kind { Some(share) } else { None }
    }

    pub(super) const fn concern(&self) -> Option<Concern> {
        if let GoalKind::Check { concern, .. } = self.kind { Some(concern) } else { None }
    }

    pub(super) const fn is_stated(&self) -> bool {
        matches!(
            self.kind,
            GoalKind::Share(ShareGoal { basis: Basis::Stated, .. })
                | GoalKind::Check { purpose: Purpose::Stated, .. }
        )
    }

    pub(super) const fn is_of_data(&self) -> bool {
        matches!(self.concern(), Some(Concern::Data | Concern::ConcurrentRoles))
    }

    /// Whether it is the check `liveness`. That is judged with the checks of data, but says nothing about data.
    pub(super) fn is_liveness(&self) -> bool {
        matches!(&self.kind, GoalKind::Check { written, .. } if written == "liveness" || written.get("liveness").is_some())
    }

    /// Whether it is judged under `always`, whichever window the other goals have.
    pub(super) const fn is_of_whole_run(&self) -> bool {
        self.is_of_data() || matches!(self.concern(), Some(Concern::Figure | Concern::Completion(_)))
    }

    /// Returns the expectation as a scenario file has it.
    pub(super) fn written(&self) -> Value {
        let share = match &self.kind {
            GoalKind::Check { written, .. } => return written.clone(),
            GoalKind::Share(share) => share,
        };

        let mut written = json!({});
        if let Some(client) = &share.scope.client {
            written["of"] = json!(client);
        }
        if let Some(endpoint) = share.scope.endpoint() {
            written["endpoint"] = json!(endpoint);
        }
        write_limit(&mut written, share.latency, share.allowed);
        written
    }
}

/// Sets the `availability` or the `latency` of an expectation.
pub(super) fn write_limit(written: &mut Value, latency: Option<Span>, allowed: f64) {
    let good = format!("{}%", (1e9 * (1.0 - allowed)).round() / 1e7);
    match latency {
        Some(limit) => written["latency"] = json!({ "quantile": good, "at_most": limit.to_string() }),
        None => written["availability"] = json!({ "at_least": good }),
    }
}
