//! Crash points: the calls that change the data folder, or begin a sync.
//!
//! Each ends the slice, and the whole machine rests for a moment. So every state of the folder has an instant of its own, and a
//! crash at a plain time can hit it.

use std::fs;
use std::os::fd::OwnedFd;
use std::path::Path;

use super::Machine;
use crate::protocol::{DiskCall, Output};
use crate::sys::path_of;
use crate::sys::tracee::Tracee;

const REST_NANOS: u64 = 1_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Rest {
    #[default]
    None,
    /// The present turn has reached a crash point.
    Due,
    /// No thread runs before this monotonic time.
    Until(u64),
}

/// Returns the last part of a path. The data folder itself is `.`.
pub fn name_in(path: &Path) -> String {
    path.file_name().map_or(".".into(), |name| name.to_string_lossy().into_owned())
}

pub fn name_of_open_file(file: &OwnedFd) -> String {
    let path = fs::read_link(path_of(file)).unwrap_or_default();
    name_in(path.strip_prefix(crate::protocol::DATA_FOLDER).unwrap_or(&path))
}

impl Machine {
    /// Reports a call whose thread waits for `nanos` before it goes on.
    pub fn reach_crash_point(&mut self, tracee: Tracee, call: DiskCall, nanos: u64) {
        let previous = self.thread(tracee).last_disk_call.replace(call.clone());
        self.outputs.push(Output::CrashPoint { call, previous, nanos: nanos.max(REST_NANOS) });
        self.rest = Rest::Due;
    }

    /// Begins or ends the rest after a crash point, and returns whether the machine is resting.
    pub(super) const fn update_rest(&mut self) -> bool {
        match self.rest {
            Rest::Due => self.rest = Rest::Until(self.clock.now + REST_NANOS),
            Rest::Until(end) if end <= self.clock.now => self.rest = Rest::None,
            Rest::Until(_) | Rest::None => {}
        }
        !matches!(self.rest, Rest::None)
    }
}
