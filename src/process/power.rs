//! The effects of a crash and of the faults of a disk on the data folder of a machine.

use partita_host::{CrashKeeps, CrashLoss, DiskAccess, DiskFault, FaultId};
use partita_tracer::protocol::{
    self, Command, DiskError, DiskLoss, Input, PackedContent, PowerLoss, Response, Survivors,
};

use crate::log::{Source, printable};
use crate::machine::Machine;

/// A note names this many files.
const NAMED_FILES: usize = 4;

fn listed<'n>(names: impl ExactSizeIterator<Item = &'n String>) -> String {
    let others = names.len().saturating_sub(NAMED_FILES);
    let named = Vec::from_iter(names.take(NAMED_FILES).map(|name| printable(name.as_bytes()))).join(", ");
    if others == 0 { named } else { format!("{named} and {others} more") }
}

fn for_tracer(fault: DiskFault) -> protocol::DiskFault {
    match fault {
        DiskFault::Full => protocol::DiskFault::Full,
        DiskFault::Stall => protocol::DiskFault::Stall,
        DiskFault::Slow { factor_ppb } => protocol::DiskFault::Slow { factor_ppb },
        DiskFault::FailedSync { ppb, drops } => protocol::DiskFault::FailedSync { ppb, drops_writes: drops },
        DiskFault::Errors { of, ppb } => protocol::DiskFault::Errors {
            fails_reads: of != DiskAccess::Writes,
            fails_writes: of != DiskAccess::Reads,
            ppb,
        },
        DiskFault::BitRot { .. } | DiskFault::Misdirection { .. } => {
            unreachable!("a scenario with processes damages no sectors")
        }
    }
}

impl Machine {
    pub(crate) fn set_disk_faults(&mut self, faults: &[(FaultId, DiskFault)]) {
        self.inputs.push(Input::DiskFaults(faults.iter().map(|&(id, fault)| (id.0, for_tracer(fault))).collect()));
    }

    /// Logs the first error of each kind that the present processes get.
    pub(crate) fn note_disk_error(&mut self, error: DiskError) {
        let text = match error {
            DiskError::ShortWrite => "the full disk cuts a write short",
            DiskError::NoSpace => "the full disk fails a call with ENOSPC",
            DiskError::FailedCall => "the disk fails a call with EIO",
            DiskError::FailedSync { drops_writes: false } => "a sync fails with EIO",
            DiskError::FailedSync { drops_writes: true } => {
                "a sync fails with EIO; its writes stay readable, but later syncs skip their pages"
            }
        };
        if self.disk_errors.insert(error) {
            self.note(Source::Fault, text.to_owned());
        }
    }

    /// Drops whatever does not survive, after the processes were killed. A tracer that has failed says so at the next slice.
    pub(crate) fn crash_files(&mut self, keeps: CrashKeeps, seed: u64) -> CrashLoss {
        let survivors = match keeps {
            CrashKeeps::Everything => return CrashLoss::default(),
            CrashKeeps::Wiped => return self.replace_data_folder(),
            CrashKeeps::Nothing => Survivors::None,
            CrashKeeps::Independent => Survivors::PrefixOfEachFile,
            CrashKeeps::Prefix { torn } => Survivors::Prefix { is_torn: torn },
            CrashKeeps::Backup { .. } => unreachable!("a scenario with processes has no backups"),
        };

        let loss = PowerLoss { survivors, seed, at: self.uptime() };
        let command = Command::LosePower { machine: self.replica.node.0, loss };
        let Ok(Response::Lost(DiskLoss { files, names, unexplained_file })) = self.tell_tracer(&command) else {
            return CrashLoss::default();
        };

        if let Some(file) = unexplained_file {
            let file = printable(file.as_bytes());
            self.refuse(format!(
                "its file {file} has changed in a way that Partita cannot follow through a loss of power"
            ));
        }
        for torn in files.iter().filter(|file| file.is_torn) {
            let name = printable(torn.name.as_bytes());
            self.note(
                Source::Fault,
                format!("the loss of power has torn a write to {name}, and kept its first part"),
            );
        }
        let undone = Vec::from_iter(files.iter().filter(|file| file.writes > u64::from(file.is_torn)));
        if !undone.is_empty() {
            let names = listed(undone.iter().map(|file| &file.name));
            self.note(Source::Fault, format!("the loss of power has undone unsynced writes to {names}"));
        }
        if !names.is_empty() {
            self.note(
                Source::Fault,
                format!(
                    "the loss of power has undone {}, for lack of a finished sync of the folder",
                    listed(names.iter())
                ),
            );
        }
        CrashLoss {
            changes_lost: files.iter().map(|file| file.writes).sum::<u64>() + names.len() as u64,
            bytes_lost: files.iter().map(|file| file.bytes).sum(),
            ..CrashLoss::default()
        }
    }

    /// A new machine has only the files of its setup.
    fn replace_data_folder(&self) -> CrashLoss {
        let machine = self.replica.node.0;
        let Ok(Response::Packed(old)) = self.tell_tracer(&Command::Pack { machine }) else {
            return CrashLoss::default();
        };

        let files = self.setup.iter().flat_map(|setup| setup.files.iter().flatten()).cloned().collect();
        _ = self.tell_tracer(&Command::Unpack { machine, files });
        let files_replaced = old.iter().filter(|file| matches!(file.content, PackedContent::File(_))).count() as u64;
        CrashLoss { files_replaced, ..CrashLoss::default() }
    }
}
