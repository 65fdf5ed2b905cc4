//! The graceful stop of a server, as a container gets it: SIGTERM for the first process, and SIGKILL for those that outlive it.

use partita_tracer::protocol::{Exit, Input};

use crate::log::Source;
use crate::machine::{Machine, describe_exit};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Shutdown {
    #[default]
    NotRequested,
    Signalled,
    Finished,
}

impl Machine {
    pub(crate) fn request_stop(&mut self) {
        if self.is_running() && self.shutdown == Shutdown::NotRequested {
            self.shutdown = Shutdown::Signalled;
            self.inputs.push(Input::Terminate { job: self.server_job });
            self.note(Source::Fault, "its `run` gets SIGTERM".to_owned());
        }
    }

    /// The `client` lives on until the restart, because it may still have to pass on the server's last answers.
    pub(crate) fn finish_stop(&mut self, exit: &Exit) {
        self.shutdown = Shutdown::Finished;
        self.has_exited = true;
        self.inputs.push(Input::Kill { job: self.server_job });
        self.note(Source::Fault, format!("its `run` {}", describe_exit(exit)));
    }
}
