//! Boots the unmodified processes of a run.

use std::sync::Arc;

use partita_fault::Fault;
use partita_host::Simulation;
use partita_store::{BootRequest, ExternalRun};

use crate::model::scenario::Scenario;
use crate::run::error::RunError;

impl Scenario {
    /// Refuses the faults that a seed has drawn, and that the reader of the file could not see.
    pub(crate) fn check_faults_on_processes(&self, faults: &[Fault]) -> Result<(), RunError> {
        if !self.has_processes() {
            return Ok(());
        }
        for fault in faults {
            if let Some(reason) = self.refusal_of_effect(&fault.what) {
                return Err(RunError::Processes(format!(
                    "the seed has drawn the fault {:?}, but {reason}",
                    fault.id
                )));
            }
        }
        Ok(())
    }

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
            cancelled: self.cancelled,
        };
        first.boot(&request, simulation).map(Some).map_err(RunError::Processes)
    }
}
