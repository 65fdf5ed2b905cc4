//! What a design says about itself without a run: who needs what, how long it takes to react, and what it expects. The search for
//! weaknesses derives its experiments from these facts.
mod expectations;
mod flows;
mod limits;
mod services;
mod waits;

use partita_kernel::Span;
use serde_json::Value;

use crate::model::scenario::Scenario;

pub use crate::model::observations::DEAD_LETTERS;
pub use expectations::{Concern, StatedExpectation};
pub use flows::{ClientFacts, Flow, FlowSelector, Pacing};
pub use limits::{LimitFacts, LimitSize};
pub use services::{Replication, ScaleTarget, ServiceFacts};
pub use waits::CallerWaits;

/// Services, clients and flows refer to each other by their indices in these lists.
#[derive(Clone, Debug)]
pub struct DesignFacts {
    pub services: Vec<ServiceFacts>,
    pub clients: Vec<ClientFacts>,
    pub flows: Vec<Flow>,
    pub limits: Vec<LimitFacts>,
    pub zones: Vec<String>,
    pub expectations: Vec<StatedExpectation>,
    /// The checks of data that follow from the writes of the clients, and that the hypothesis lacks.
    pub implied_checks: Vec<Value>,
    /// The `within` of `during`, unless it is zero.
    pub time_to_mask: Option<Span>,
    /// The `within` of `after`, unless it is zero.
    pub time_to_recover: Option<Span>,
    pub has_listed_faults: bool,
    pub has_generated_faults: bool,
}

#[doc(hidden)]
impl Scenario {
    pub fn design_facts(&self) -> DesignFacts {
        let flows = flows::of(self);
        DesignFacts {
            services: services::of(self),
            clients: self.clients.iter().map(|client| flows::client_facts(self, client)).collect(),
            flows,
            limits: limits::of(self),
            zones: self.zones.clone(),
            expectations: expectations::stated(self),
            implied_checks: self.unstated_checks().iter().map(|check| check.written(self)).collect(),
            time_to_mask: Some(self.hypothesis.within_faults).filter(|within| !within.is_zero()),
            time_to_recover: Some(self.hypothesis.within).filter(|within| !within.is_zero()),
            has_listed_faults: !self.plan.faults.is_empty(),
            has_generated_faults: !self.nemeses.is_empty() || self.chaos.is_some() || !self.points.is_empty(),
        }
    }
}
