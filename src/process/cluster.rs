//! All machines of one run: their start, the questions about them, and their records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use partita_host::{End, NodeId, Simulation};
use partita_kernel::{Span, Time, stable_hash};
use partita_store::commands::{Assertion, CommandRun};
use partita_store::{BootRequest, CrashPoint, ExternalRecords, ExternalRun, ProcessExit, ScriptResult};
use partita_tcp::names::{KnownService, RECONNECT_AFTER, address_of};
use partita_tracer::TracerError;
use partita_tracer::protocol::Command;

use crate::boot::{Names, boot, start_machines};
use crate::checks::run_check;
use crate::folder::ProgramsFolder;
use crate::lock;
use crate::machine::Machine;
use crate::node::HostedMachine;
use crate::replica::{Replica, Service, Shared};
use crate::sockets::visible_ip;

const MOST_MACHINES: usize = 50;

pub(crate) struct Cluster {
    folder: Arc<ProgramsFolder>,
    machines: Vec<Arc<HostedMachine>>,
    shared: Arc<Shared>,
    /// The length of the boot, and of its part until the servers were ready.
    boot: Span,
    startup: Span,
}

/// Sets up and boots the machines, and gives them to the simulation.
pub(crate) fn start(
    services: &[(&str, Arc<Service>)],
    request: &BootRequest<'_>,
    simulation: &mut Simulation,
) -> Result<Cluster, TracerError> {
    let names = names_of(simulation);
    let mut replicas = Vec::new();
    for (name, service) in services {
        replicas.extend(replicas_of(name, service, simulation).map_err(TracerError::Failed)?);
    }
    if replicas.len() > MOST_MACHINES {
        return Err(TracerError::Failed(format!(
            "a run may have {MOST_MACHINES} replicas with real processes, but this one has {}",
            replicas.len()
        )));
    }

    let shared = Shared { seed: request.seed, reads_assertions: request.reads_assertions, ..Shared::default() };
    let shared = Arc::new(shared);
    let mut machines = start_machines(&replicas, &names, &shared, request.cancelled)?;
    let booted = match fill_data_folders(&mut machines, &names, request)? {
        None => boot(&mut machines, request),
        Some(end) => Err(end),
    };
    let startup = booted.unwrap_or_else(|end| {
        simulation.end_run(end);
        Span::ZERO
    });

    let folder = Arc::clone(&services[0].1.folder);
    let mut cluster = Cluster { folder, machines: Vec::new(), shared, boot: machines[0].boot, startup };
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

fn replicas_of(service_name: &str, service: &Arc<Service>, simulation: &Simulation) -> Result<Vec<Replica>, String> {
    let names: Vec<_> = simulation.replicas(service_name).map(|node| simulation.name(node)).collect();
    let mut replicas = Vec::new();
    for (index, node) in simulation.replicas(service_name).enumerate() {
        replicas.push(Replica {
            node,
            name: names[index].to_owned(),
            service_name: service_name.to_owned(),
            service: Arc::clone(service),
            environment: service.environment(index, &names)?,
        });
    }
    Ok(replicas)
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

impl Cluster {
    fn machine(&self, node: NodeId) -> Option<MutexGuard<'_, Machine>> {
        self.machines.iter().map(|hosted| lock(&hosted.machine)).find(|machine| machine.replica.node == node)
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

    fn start_command(&self, node: NodeId, name: &str, simulation: &mut Simulation) {
        let mut machine = self.machine(node).expect("only a machine has commands");
        machine.set_time(simulation.now());
        machine.start_command(name, None);
        drop(machine);
        simulation.wake_sockets(node);
    }

    fn running_commands(&self) -> Vec<(String, Time)> {
        let on_host = |at: Time| Time::ZERO + at.since(Time::ZERO + self.boot);
        lock(&self.shared.commands).running.iter().map(|it| (it.name.clone(), on_host(it.deadline))).collect()
    }

    fn kill_commands(&self, simulation: &mut Simulation) {
        for hosted in &self.machines {
            let mut machine = lock(&hosted.machine);
            let node = machine.replica.node;
            let has_victims = machine.kill_commands(|_| true);
            drop(machine);
            if has_victims {
                simulation.wake_sockets(node);
            }
        }
    }

    fn ended_commands(&self) -> Vec<CommandRun> {
        lock(&self.shared.commands).ended.clone()
    }

    fn assertions(&self) -> BTreeMap<String, Assertion> {
        lock(&self.shared.assertions).by_message.clone()
    }

    fn logged_errors(&self, from: Time, until: Time) -> Vec<(NodeId, String)> {
        let error_of = |hosted: &Arc<HostedMachine>| {
            let machine = lock(&hosted.machine);
            Some((machine.replica.node, machine.log.error_within(from + self.boot..=until + self.boot)?))
        };
        self.machines.iter().filter_map(error_of).collect()
    }

    fn exits(&self) -> Vec<ProcessExit> {
        let mut exits: Vec<_> = self.machines.iter().flat_map(|hosted| lock(&hosted.machine).exits.clone()).collect();
        exits.sort_by_key(|exit| exit.at);
        exits
    }

    fn running_since(&self, node: NodeId) -> Option<Time> {
        self.machine(node)?.running_since()
    }

    fn system_calls(&self) -> u64 {
        self.machines.iter().map(|hosted| lock(&hosted.machine).system_calls).sum()
    }

    fn boot_length(&self) -> Span {
        self.startup
    }

    fn crash_points(&self, node: NodeId, skipped: usize) -> Vec<CrashPoint> {
        let machine = self.machine(node);
        let points = machine.as_ref().and_then(|machine| machine.sites.as_ref()?.points.get(skipped..));
        points.unwrap_or_default().to_vec()
    }

    fn archive_data_folders(&self) -> Vec<(String, Vec<u8>)> {
        let machines = self.machines.iter().map(|hosted| lock(&hosted.machine));
        machines.filter_map(|it| Some((it.replica.name.clone(), it.archive_data_folder()?))).collect()
    }

    fn take_records(&self) -> ExternalRecords {
        let system_calls = self.system_calls();
        let mut logs = Vec::new();
        let mut lines = Vec::new();
        let mut names_by_address = BTreeMap::new();
        let mut executables = BTreeSet::new();
        let mut host_files = BTreeMap::new();
        for hosted in &self.machines {
            let mut machine = lock(&hosted.machine);
            machine.finish_lines();
            lines.extend(machine.log.news(machine.replica.node, machine.boot));
            let address = visible_ip(address_of(machine.replica.node));
            names_by_address.insert(address.to_string(), machine.replica.name.clone());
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
            names_by_address,
            host_files,
            system_calls,
            data_folders: Vec::new(),
            environment: self.folder.fingerprints.describe(&self.folder.absolute, &executables),
        }
    }
}
