//! The commands at the end of the boot: one `first_` command of a template, and each test that has to pass after the faults.

use partita_host::End;
use partita_kernel::stable_hash;
use partita_store::BootRequest;
use partita_store::commands::{CommandKind, CommandRun, LONGEST_COMMAND};

use crate::boot::{PerfectNetwork, failed_start};
use crate::lock;
use crate::log::Source;
use crate::machine::Event;

pub(crate) fn rehearse(network: &mut PerfectNetwork<'_>, request: &BootRequest<'_>) -> Result<(), End> {
    let mut firsts = Vec::new();
    for (index, machine) in network.machines.iter().enumerate() {
        let names = machine.replica.service.program.commands.iter();
        firsts.extend(names.filter(|it| CommandKind::of(it) == CommandKind::First).map(|it| (index, it.clone())));
    }
    if !firsts.is_empty() {
        let (index, name) = &firsts[(stable_hash(&(request.seed, "first")) % firsts.len() as u64) as usize];
        demand_pass(network, *index, name, "")?;
    }

    for &(service, name) in &request.tests {
        let index = network.machines.iter().position(|machine| machine.replica.service_name == service);
        let index = index.expect("a service has a replica");
        demand_pass(network, index, name, "")?;

        let advice = " It had passed just before, so it probably meets its own data. Let it use fresh data, or clean up first.";
        demand_pass(network, index, name, advice)?;
    }
    Ok(())
}

fn demand_pass(network: &mut PerfectNetwork<'_>, index: usize, name: &str, advice: &str) -> Result<(), End> {
    let start = network.now;
    let run = run_command(network, index, name)?;
    if run.has_passed() {
        return Ok(());
    }

    let mut explanation =
        format!("ran tests/{name} before any fault, and that {}.{advice} {}", run.how(), run.output);
    for machine in network.machines.iter() {
        if let Some(line) = machine.log.error_within(start..=network.now) {
            explanation += &format!("\nMeanwhile {} logged:\n| {line}", machine.replica.name);
        }
    }
    Err(network.machines[index].trouble(Some("failed a test without any fault"), explanation))
}

fn run_command(network: &mut PerfectNetwork<'_>, index: usize, name: &str) -> Result<CommandRun, End> {
    network.machines[index].start_command(name, None);
    let mut deadline = network.now + LONGEST_COMMAND;

    loop {
        let mut has_ended = false;
        for (other, event) in network.run_until(deadline)? {
            match event {
                Event::Ended(Source::Test, _) => has_ended = true,
                event => return Err(failed_start(&network.machines[other], event)),
            }
        }

        let machine = &mut network.machines[index];
        if has_ended {
            return Ok(lock(&machine.shared.commands).ended.last().expect("a command has ended").clone());
        }
        machine.kill_commands(|_| true);
        deadline += LONGEST_COMMAND;
    }
}
