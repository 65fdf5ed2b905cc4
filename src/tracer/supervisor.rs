//! The main loop of the tracer: it reads commands from standard input, and answers on standard output.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufReader};
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use crate::machine::Machine;
use crate::protocol::{self, Command, MachineId, Response};
use crate::sandbox::{self, archive, root::Root};
use crate::sys;

/// Runs the tracer, and returns its exit code.
pub fn main() -> i32 {
    let Ok(mut responses) = io::stdout().as_fd().try_clone_to_owned().map(File::from) else { return 1 };
    match serve(&mut responses) {
        Ok(()) => 0,
        Err(error) => {
            _ = protocol::send(&mut responses, &Response::Failed(error.to_string()));
            1
        }
    }
}

fn serve(responses: &mut File) -> io::Result<()> {
    sandbox::become_init()?;
    sys::start_watchdog()?;
    let mut commands = BufReader::new(File::from(io::stdin().as_fd().try_clone_to_owned()?));

    let Command::Prepare { programs, hosts } = protocol::receive(&mut commands)? else {
        return Err(io::Error::other("the tracer was not prepared"));
    };
    let root = Root::build(Path::new(OsStr::from_bytes(&programs)), &hosts)?;
    sandbox::self_test::run()?;
    sys::traps::install_handler()?;
    protocol::send(responses, &Response::Done)?;

    let mut machines = BTreeMap::new();
    while let Ok(command) = protocol::receive(&mut commands) {
        protocol::send(responses, &perform(command, &root, &mut machines)?)?;
    }

    // The end of the tracer would kill them too, but then nobody would account for their processor time.
    machines.into_values().try_for_each(|machine| machine.kill(true).map(drop))
}

fn perform(command: Command, root: &Root, machines: &mut BTreeMap<MachineId, Machine>) -> io::Result<Response> {
    let unknown = || io::Error::other("the tracer has no such machine");
    match command {
        Command::Prepare { .. } => return Err(io::Error::other("the tracer was prepared twice")),
        Command::AddMachine { machine, name, address, seed } => {
            machines.insert(machine, Machine::new(root.add_machine(&name)?, address, seed)?);
        }
        Command::Unpack { machine, files } => {
            machines.get_mut(&machine).ok_or_else(unknown)?.replace_files(&files)?
        }
        Command::LosePower { machine, loss } => {
            return machines.get_mut(&machine).ok_or_else(unknown)?.lose_power(loss).map(Response::Lost);
        }
        Command::Pack { machine } => {
            let machine = machines.get(&machine).ok_or_else(unknown)?;
            return archive::pack(&machine.sandbox.data_folder(), &machine.files).map(Response::Packed);
        }
        Command::Run { machine, clocks, inputs } => {
            return machines.get_mut(&machine).ok_or_else(unknown)?.run_slice(clocks, inputs).map(Response::Ran);
        }
        Command::Kill { machine, is_silent } => {
            let killed = machines.remove(&machine).ok_or_else(unknown)?.kill(is_silent)?;
            machines.insert(machine, killed);
        }
    }
    Ok(Response::Done)
}
