//! The things that a machine is given: the settings of its service, its identity, and the state that it shares with the others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use partita_host::NodeId;
use partita_store::Tolerance;

use crate::assertions::Assertions;
use crate::client::SetKeys;
use crate::commands::Commands;
use crate::environment::Variables;
use crate::folder::{Program, ProgramsFolder};

/// The settings of a service.
#[derive(Debug)]
pub(crate) struct Service {
    pub(crate) folder: Arc<ProgramsFolder>,
    pub(crate) program: Program,
    pub(crate) needs: Vec<String>,
    /// For some of those services, the only endpoints that need them.
    pub(crate) needed_by: BTreeMap<String, Vec<String>>,
    pub(crate) passes_on_to: Option<String>,
    pub(crate) settings: Vec<(String, String)>,
    pub(crate) tolerance: Tolerance,
}

impl Service {
    /// Returns the variables of the replica with an index among some names.
    pub(crate) fn environment(&self, index: usize, names: &[&str]) -> Result<Vec<String>, String> {
        let variables = Variables::of_replica(index, names, &self.settings).with_file(&self.program.env_file);
        let located = |flaw| format!("in {}, {flaw}", self.folder.show(&self.program.name, ".env"));
        variables.map(Variables::into_strings).map_err(located)
    }
}

/// The state that all machines of a run have in common.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    pub(crate) seed: u64,
    pub(crate) reads_assertions: bool,
    pub(crate) sets: SetKeys,
    pub(crate) commands: Mutex<Commands>,
    pub(crate) assertions: Mutex<Assertions>,
}

/// The identity of a replica, and all that its scripts are told.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    pub(crate) node: NodeId,
    pub(crate) name: String,
    pub(crate) service_name: String,
    pub(crate) service: Arc<Service>,
    pub(crate) environment: Vec<String>,
}
