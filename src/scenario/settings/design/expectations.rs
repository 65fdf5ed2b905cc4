//! The expectations of a design by their concerns.

use partita_check::{Expectation, Phase, Together};
use partita_kernel::Span;
use serde_json::Value;

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::observations::DEAD_LETTERS;
use crate::model::scenario::Scenario;
use crate::reader::units;

#[derive(Clone, Debug)]
pub struct StatedExpectation {
    pub name: String,
    pub written: Value,
    pub phase: Phase,
    pub concern: Concern,
    pub subject: Option<String>,
    pub endpoint: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Concern {
    /// A rule for data, or for the state after all faults have healed.
    Data,
    /// A limit on the replicas that have a role at one instant. A paused replica keeps its role, so any pause can break it.
    ConcurrentRoles,
    /// This share of the requests, in billionths, is answered: at all, or within a time.
    Answers { share: u64, within: Option<Span> },
    /// A limit on the work that waits.
    Backlog,
    /// A limit on the age or the completeness of answers.
    Quality,
    /// Any other limit that a phase can be judged by.
    Load,
    /// A limit on a figure of the whole run.
    Figure,
    /// The time in which a job has to end.
    Completion(Span),
}

pub(super) fn stated(scenario: &Scenario) -> Vec<StatedExpectation> {
    let clauses = scenario.written_expectations().into_iter();
    let stated = clauses.map(|(written, clause)| StatedExpectation {
        concern: concern(written, &clause),
        name: clause.what.name,
        written: written.clone(),
        phase: clause.phase,
        subject: clause.subject.map(|name| name.value),
        endpoint: clause.endpoint.map(|name| name.value),
    });
    stated.collect()
}

fn concern(written: &Value, clause: &Clause) -> Concern {
    let expectation = match &clause.what.judged_by {
        JudgedBy::EachService(it) | JudgedBy::AgainstStore(it, _) | JudgedBy::Callers(it) => it,
        JudgedBy::Stores(_) => return Concern::Data,
        JudgedBy::Observations(_) => return concern_of_observations(written, clause),
    };

    match *expectation {
        Expectation::Availability { at_least } => Concern::Answers { share: at_least, within: None },
        Expectation::Latency { quantile, at_most } => Concern::Answers { share: quantile, within: Some(at_most) },
        Expectation::Waiting { .. } | Expectation::Waited { .. } | Expectation::Notified { .. } => Concern::Backlog,
        Expectation::Age { .. } | Expectation::TVisibility { .. } | Expectation::Degraded { .. } => Concern::Quality,
        Expectation::InRole(ref limit) if limit.per == Together::Instant => Concern::ConcurrentRoles,
        _ if expectation.is_of_load() => Concern::Load,
        _ => Concern::Data,
    }
}

fn concern_of_observations(written: &Value, clause: &Clause) -> Concern {
    if let Some(Ok(limit)) = written["completion_time"]["at_most"].as_str().map(units::duration) {
        Concern::Completion(limit)
    } else if !clause.what.depends_on_load || written["figure"]["name"] == DEAD_LETTERS {
        Concern::Data
    } else if !clause.what.has_phases {
        Concern::Figure
    } else if written.get("lag").is_some() {
        Concern::Backlog
    } else {
        Concern::Load
    }
}
