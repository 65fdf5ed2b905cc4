//! All machines of one run: their start, their checks at the end, and their records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use partita_host::{End, NodeId, Simulation, Step};
use partita_kernel::{Span, Time, stable_hash};
use partita_store::{BootRequest, CrashPoint, ExternalRecords, ExternalRun, ProcessExit, ScriptResult};
use partita_tcp::names::{KnownService, RECONNECT_AFTER};
use partita_tracer::TracerError;
use partita_tracer::protocol::{Command, DATA_FOLDER, Exit, PROGRAMS_FOLDER};

use crate::boot::{Names, boot, start_machines};
use crate::folder::ProgramsFolder;
use crate::lock;
use crate::log::Source;
use crate::machine::{Machine, Replica, Service, describe_exit};
use crate::node::HostedMachine;

/// The path does not come from the user's shell, so that a run repeats in any terminal and in CI.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

const MOST_MACHINES: usize = 50;

const LONGEST_CHECK: Span = Span::from_secs(60);

/// The end of a check is noticed within this time.
const CHECK_STEP: Span = Span::from_millis(10);

pub(crate) struct Cluster {
    folder: Arc<ProgramsFolder>,
    machines: Vec<Arc<HostedMachine>>,
}

/// Sets up and boots the machines, and gives them to the simulation.
pub(crate) fn start(
    services: &[(&str, Arc<Service>)],
    request: &BootRequest<'_>,
    simulation: &mut Simulation,
) -> Result<Cluster, TracerError> {
    let names = names_of(simulation);
    let replicas: Vec<_> =
        services.iter().flat_map(|(name, service)| replicas_of(name, service, simulation)).collect();
    if replicas.len() > MOST_MACHINES {
        return Err(TracerError::Failed(format!(
            "a run may have {MOST_MACHINES} replicas with real processes, but this one has {}",
            replicas.len()
        )));
    }

    let mut machines = start_machines(&replicas, &names, request.seed, request.cancelled)?;
    let failure = match fill_data_folders(&mut machines, &names, request)? {
        None => boot(&mut machines, request.cancelled).err(),
        failure => failure,
    };
    if let Some(end) = failure {
        simulation.end_run(end);
    }

    let mut cluster = Cluster { folder: Arc::clone(&services[0].1.folder), machines: Vec::new() };
    for machine in machines {
        let node = machine.replica.node;
        let endpoints = request.endpoints.iter().map(ToString::to_string).collect();
        let hosted = Arc::new(HostedMachine { machine: Mutex::new(machine), endpoints });
        simulation.install_tcp_stack(node, hosted.clone());
        cluster.machines.push(hosted);
    }
    Ok(cluster)
}

fn names_of(simulation: &Simulation) -> Names {
    let mut services = Vec::new();
    for name in simulation.service_names() {
        let replicas: Vec<_> =
            simulation.replicas(name).map(|node| (node, simulation.name(node).to_owned())).collect();
        if let Some(&(first, _)) = replicas.first() {
            let reconnect_after = simulation.reconnect_after_of(first).unwrap_or(RECONNECT_AFTER);
            services.push(KnownService { name: name.to_owned(), replicas, reconnect_after });
        }
    }
    Names { services }
}

fn replicas_of(service_name: &str, service: &Arc<Service>, simulation: &Simulation) -> Vec<Replica> {
    let all_names: Vec<_> = simulation.replicas(service_name).map(|node| simulation.name(node)).collect();
    let mut replicas = Vec::new();
    for (index, node) in simulation.replicas(service_name).enumerate() {
        let name = all_names[index].to_owned();
        let mut environment = vec![
            format!("HOSTNAME={name}"),
            format!("REPLICA={index}"),
            format!("REPLICAS={}", all_names.join(" ")),
            format!("PROGRAMS={PROGRAMS_FOLDER}"),
            format!("PATH={PATH}"),
            format!("HOME={DATA_FOLDER}"),
        ];
        environment.extend(service.settings.iter().map(|(name, value)| format!("SETTING_{name}={value}")));
        replicas.push(Replica {
            node,
            name,
            service_name: service_name.to_owned(),
            service: Arc::clone(service),
            environment,
        });
    }
    replicas
}

/// Gives each machine the result of its setup. Returns the end of the run if a setup has failed.
fn fill_data_folders(
    machines: &mut [Machine],
    names: &Names,
    request: &BootRequest<'_>,
) -> Result<Option<End>, TracerError> {
    for machine in machines.iter_mut().filter(|machine| machine.replica.service.program.has_setup) {
        let setup = machine.replica.service.folder.setups.get(&machine.replica, names, request.cancelled)?;
        machine.log = setup.log.clone();
        machine.checksum = setup.checksum;
        machine.setup = Some(Arc::clone(&setup));
        machine.executables.extend(setup.executables.iter().cloned());
        match &setup.files {
            Ok(files) => {
                machine.tell_tracer(&Command::Unpack { machine: machine.replica.node.0, files: files.clone() })?
            }
            Err(end) => return Ok(Some(end.clone())),
        };
    }
    Ok(None)
}

/// The state of a check after a step of the simulation.
enum CheckState {
    /// The present step of time has further events.
    Running,
    /// The present step of time is over.
    Waiting,
    Succeeded,
    Failed(Exit),
    TimedOut,
    /// A machine has done something that cannot be simulated.
    Unsupported {
        node: NodeId,
        explanation: String,
    },
    /// Its machine or the run has ended.
    CutShort,
}

impl CheckState {
    fn after(step: Option<Step>, machine: &mut Machine, is_overdue: bool) -> Self {
        match (machine.check_exit.take(), step) {
            (Some(Exit::Code(0)), _) => Self::Succeeded,
            (Some(exit), _) => Self::Failed(exit),
            (None, None | Some(Step::Ended(End::Quiet))) if is_overdue => Self::TimedOut,
            (None, None | Some(Step::Ended(End::Quiet))) if machine.is_checking() => Self::Waiting,
            (None, Some(Step::Ended(End::Unsupported { node, explanation, .. }))) => {
                Self::Unsupported { node, explanation }
            }
            (None, None | Some(Step::Ended(_))) => Self::CutShort,
            (None, Some(_)) => Self::Running,
        }
    }
}

fn run_check(hosted: &HostedMachine, name: &str, simulation: &mut Simulation) -> ScriptResult {
    let node = lock(&hosted.machine).start_check(name);
    simulation.wake_sockets(node);

    let deadline = simulation.now() + LONGEST_CHECK;
    let mut until = simulation.now() + CHECK_STEP;
    loop {
        let step = simulation.run_until(until);
        let mut machine = lock(&hosted.machine);
        let failure = match CheckState::after(step, &mut machine, until >= deadline) {
            CheckState::Running => continue,
            CheckState::Waiting => {
                until += CHECK_STEP;
                continue;
            }
            CheckState::Succeeded => {
                let quoted: Vec<_> = machine.violations.iter().map(|line| format!("| {line}")).collect();
                return ScriptResult::Finished(quoted.join("\n"));
            }
            CheckState::Unsupported { node, explanation } => {
                return ScriptResult::Failed(format!("did not end, because {} {explanation}", simulation.name(node)));
            }
            CheckState::Failed(exit) => {
                format!("{}. A check prints violations and exits with 0", describe_exit(&exit))
            }
            CheckState::TimedOut => format!("did not end within {LONGEST_CHECK} of simulated time"),
            CheckState::CutShort => "was cut short, because its machine or the run has ended".to_owned(),
        };
        machine.finish_lines();
        return ScriptResult::Failed(format!("{failure}. {}", machine.log.quote(Source::Check)));
    }
}

impl ExternalRun for Cluster {
    fn run_script(&self, service: &str, name: &str, simulation: &mut Simulation) -> Vec<(NodeId, ScriptResult)> {
        let mut results = Vec::new();
        for hosted in &self.machines {
            let machine = lock(&hosted.machine);
            let node = machine.replica.node;
            let is_wanted = machine.replica.service_name == service && machine.is_running();
            drop(machine);
            if is_wanted {
                results.push((node, run_check(hosted, name, simulation)));
            }
        }
        results
    }

    fn exits(&self) -> Vec<ProcessExit> {
        let mut exits: Vec<_> = self.machines.iter().flat_map(|hosted| lock(&hosted.machine).exits.clone()).collect();
        exits.sort_by_key(|exit| exit.at);
        exits
    }

    fn running_since(&self, node: NodeId) -> Option<Time> {
        let mut machines = self.machines.iter().map(|hosted| lock(&hosted.machine));
        machines.find(|machine| machine.replica.node == node)?.running_since()
    }

    fn system_calls(&self) -> u64 {
        self.machines.iter().map(|hosted| lock(&hosted.machine).system_calls).sum()
    }

    fn boot_length(&self) -> Span {
        lock(&self.machines[0].machine).boot
    }

    fn crash_points(&self, node: NodeId, skipped: usize) -> Vec<CrashPoint> {
        let mut machines = self.machines.iter().map(|hosted| lock(&hosted.machine));
        let machine = machines.find(|machine| machine.replica.node == node);
        let points = machine.as_ref().and_then(|machine| machine.sites.as_ref()?.points.get(skipped..));
        points.unwrap_or_default().to_vec()
    }

    fn take_records(&self) -> ExternalRecords {
        let system_calls = self.system_calls();
        let mut logs = Vec::new();
        let mut lines = Vec::new();
        let mut executables = BTreeSet::new();
        let mut host_files = BTreeMap::new();
        for hosted in &self.machines {
            let mut machine = lock(&hosted.machine);
            machine.finish_lines();
            lines.extend(machine.log.news(machine.replica.node, machine.boot));
            logs.push((machine.replica.name.clone(), std::mem::take(&mut machine.log).to_text(machine.boot)));
            executables.append(&mut machine.executables);
            for (path, status) in std::mem::take(&mut machine.host_files) {
                let hash: &mut u64 = host_files.entry(path).or_default();
                *hash = stable_hash(&(*hash, status));
            }
        }
        ExternalRecords {
            logs,
            lines,
            host_files,
            system_calls,
            environment: self.folder.fingerprints.describe(&self.folder.absolute, &executables),
        }
    }
}
