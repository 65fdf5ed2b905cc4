//! The progress of the shards of a plan.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};

use crate::cli::journal;
use crate::cli::layout::PARTIAL_ROWS;
use crate::cli::plan::SweepPlan;

/// Counts the rows of running shards, and reads each byte once.
#[derive(Default)]
pub(super) struct RowCounter {
    /// By shard: the bytes that were read, and the lines in them.
    seen: BTreeMap<u64, (u64, u64)>,
}

impl RowCounter {
    pub(super) fn count(&mut self, plan: &SweepPlan) -> u64 {
        let of_shard = |shard: u64| {
            let (folder, (position, lines)) = (plan.folder_of(shard), self.seen.entry(shard).or_default());
            if journal::is_finished(&folder) {
                return (plan.sweep.runs() - shard) / plan.shards + 1;
            }
            let mut bytes = Vec::new();
            let read =
                |mut file: File| file.seek(SeekFrom::Start(*position)).and_then(|_| file.read_to_end(&mut bytes));
            // A shard that has not started has no file.
            let _ = File::open(folder.join(PARTIAL_ROWS)).and_then(read);
            *position += bytes.len() as u64;
            *lines += bytes.iter().filter(|&&byte| byte == b'\n').count() as u64;
            lines.saturating_sub(1)
        };
        (1..=plan.shards).map(of_shard).sum()
    }
}
