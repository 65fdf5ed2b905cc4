//! Runs a script from the folder `checks` while the simulation goes on.

use partita_host::{End, NodeId, Simulation, Step};
use partita_kernel::Span;
use partita_store::ScriptResult;
use partita_tracer::protocol::Exit;

use crate::lock;
use crate::log::Source;
use crate::machine::{Machine, describe_exit};
use crate::node::HostedMachine;

const LONGEST_CHECK: Span = Span::from_secs(60);

/// The end of a check is noticed within this time.
const CHECK_STEP: Span = Span::from_millis(10);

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

pub(crate) fn run_check(hosted: &HostedMachine, name: &str, simulation: &mut Simulation) -> ScriptResult {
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
