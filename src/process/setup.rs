//! The script `setup`, which prepares the data folder of a replica once for all runs.
//!
//! It runs in a tracer of its own, under a fixed seed. So a run is the same whether or not it finds the result in the cache.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use partita_host::{End, WALL_EPOCH_NANOS};
use partita_kernel::{Span, Time};
use partita_tracer::TracerError;
use partita_tracer::protocol::{Command, Exit, PackedContent, PackedFile, Response};

use crate::boot::{LONGEST_BOOT, Names, PerfectNetwork, start_machines};
use crate::lock;
use crate::log::{Log, Source};
use crate::machine::{Event, Machine, describe_exit};
use crate::replica::Replica;

/// The cache starts afresh beyond this size, which only a sweep over many settings reaches.
const MOST_CACHED_BYTES: usize = 1 << 30;

/// The wall clock of a setup is this far before that of the boot.
const LEAD: Span = Span::from_secs(3_600);

#[derive(Debug)]
pub(crate) struct Setup {
    pub(crate) files: Result<Vec<PackedFile>, End>,
    pub(crate) log: Log,
    pub(crate) executables: Vec<String>,
    /// The hash of its outputs.
    pub(crate) checksum: u64,
}

impl Setup {
    fn bytes(&self) -> usize {
        let size = |file: &PackedFile| if let PackedContent::File(bytes) = &file.content { bytes.len() } else { 0 };
        self.files.iter().flatten().map(size).sum()
    }
}

/// All that a setup can see of a scenario.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
struct SetupKey {
    program: String,
    environment: Vec<String>,
    hosts: String,
}

#[derive(Debug, Default)]
pub(crate) struct SetupCache(Mutex<BTreeMap<SetupKey, Arc<Setup>>>);

impl SetupCache {
    /// Returns the result of the setup of a replica. Parallel runs wait for the first one that needs it.
    pub(crate) fn get(
        &self,
        replica: &Replica,
        names: &Names,
        cancelled: Option<&'static AtomicBool>,
    ) -> Result<Arc<Setup>, TracerError> {
        let program = replica.service.program.name.clone();
        let key = SetupKey { program, environment: replica.environment.clone(), hosts: names.hosts() };
        let mut cache = lock(&self.0);
        if let Some(setup) = cache.get(&key) {
            return Ok(Arc::clone(setup));
        }

        let setup = Arc::new(run_setup(replica, names, cancelled)?);
        if cache.values().map(|setup| setup.bytes()).sum::<usize>() > MOST_CACHED_BYTES {
            cache.clear();
        }
        if !matches!(setup.files, Err(End::Cancelled)) {
            cache.insert(key, Arc::clone(&setup));
        }
        Ok(setup)
    }
}

fn run_setup(replica: &Replica, names: &Names, cancelled: Option<&'static AtomicBool>) -> Result<Setup, TracerError> {
    let mut machines = start_machines(std::slice::from_ref(replica), names, &Arc::default(), cancelled)?;
    machines[0].start_script(Source::Setup, "setup");
    let result = await_setup(&mut machines, cancelled);

    let mut machine = machines.pop().expect("there is one machine");
    machine.kill(true);
    let files = match result {
        Ok(()) => match machine.tell_tracer(&Command::Pack { machine: replica.node.0 })? {
            Response::Packed(files) => Ok(files),
            other => unreachable!("the response has the files, and is not {other:?}"),
        },
        Err(end) => Err(end),
    };
    let executables = machine.executables.into_iter().collect();
    Ok(Setup { files, log: machine.log.into_prelude(), executables, checksum: machine.checksum })
}

fn await_setup(machines: &mut [Machine], cancelled: Option<&'static AtomicBool>) -> Result<(), End> {
    let mut network =
        PerfectNetwork { machines, now: Time::ZERO, wall_start: WALL_EPOCH_NANOS - LEAD.as_nanos(), cancelled };
    let cause = match network.run_until(Time::ZERO + LONGEST_BOOT)?.pop() {
        Some((_, Event::Ended(_, Exit::Code(0)))) => return Ok(()),
        Some((_, Event::Ended(_, exit))) => describe_exit(&exit),
        _ => format!("did not end within {LONGEST_BOOT} of simulated time. It cannot reach other machines"),
    };

    let machine = &mut machines[0];
    machine.finish_lines();
    let explanation = format!("did not start: its `setup` {cause}. {}", machine.log.quote(Source::Setup));
    Err(machine.trouble(Some("did not start"), explanation))
}
