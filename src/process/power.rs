//! The effect of a crash on the data folder of a machine.

use partita_host::{CrashKeeps, CrashLoss};
use partita_tracer::protocol::{Command, DiskLoss, PackedContent, PowerLoss, Response, Survivors};

use crate::log::{Source, printable};
use crate::machine::Machine;

/// A note names this many files.
const NAMED_FILES: usize = 4;

fn listed<'n>(names: impl ExactSizeIterator<Item = &'n String>) -> String {
    let others = names.len().saturating_sub(NAMED_FILES);
    let named = Vec::from_iter(names.take(NAMED_FILES).map(|name| printable(name.as_bytes()))).join(", ");
    if others == 0 { named } else { format!("{named} and {others} more") }
}

impl Machine {
    /// Drops whatever does not survive, after the processes were killed. A tracer that has failed says so at the next slice.
    pub(crate) fn crash_files(&mut self, keeps: CrashKeeps, seed: u64) -> CrashLoss {
        let survivors = match keeps {
            CrashKeeps::Everything => return CrashLoss::default(),
            CrashKeeps::Nothing | CrashKeeps::Wiped => Survivors::None,
            CrashKeeps::Independent => Survivors::PrefixOfEachFile,
            CrashKeeps::Prefix { torn } => Survivors::Prefix { is_torn: torn },
            CrashKeeps::Backup { .. } => unreachable!("a scenario with processes has no backups"),
        };

        let loss = PowerLoss { survivors, seed, at: self.uptime() };
        let command = Command::LosePower { machine: self.replica.node.0, loss };
        let Ok(Response::Lost(DiskLoss { files, mapped_files })) = self.tell_tracer(&command) else {
            return CrashLoss::default();
        };
        if keeps == CrashKeeps::Wiped {
            return self.replace_data_folder();
        }

        if !files.is_empty() {
            let names = listed(files.iter().map(|file| &file.name));
            self.note(Source::Disk, format!("the unsynced writes were in {names}"));
        }
        if !mapped_files.is_empty() {
            let names = listed(mapped_files.iter());
            self.note(Source::Disk, format!("files that are mapped into memory have kept all writes: {names}"));
        }
        CrashLoss {
            changes_lost: files.iter().map(|file| file.writes).sum(),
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
