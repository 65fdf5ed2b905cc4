//! Boots the unmodified processes of a run.

use std::sync::Arc;

use partita_host::Simulation;
use partita_store::{BootRequest, ExternalRun};

use crate::model::scenario::Scenario;
use crate::run::error::RunError;

impl Scenario {
    pub(crate) fn boot_processes(
        &self,
        seed: u64,
        simulation: &mut Simulation,
    ) -> Result<Option<Arc<dyn ExternalRun>>, RunError> {
        let Some((_, first)) = self.external_services().next() else { return Ok(None) };
        let request = BootRequest {
            seed,
            services: self.external_services().collect(),
            endpoints: self.endpoint_names().collect(),
            tests: self.tests(),
            reads_assertions: self.reads_assertions(),
            cancelled: self.context.cancelled,
        };
        first.boot(&request, simulation).map(Some).map_err(RunError::Processes)
    }
}
