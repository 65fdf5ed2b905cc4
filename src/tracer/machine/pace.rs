//! The time that system calls take on a machine that is never idle. Without it, a second of polling would take minutes.
//!
//! A long job, such as the start of a large program, keeps reaching new files or new parts of them, and is slowed only a little.

use std::collections::BTreeSet;

use nix::unistd::{self, Whence};
use partita_kernel::stable_hash;
use syscalls::Sysno;

use super::Machine;
use crate::calls::DescriptorKind;
use crate::calls::call::Call;

/// This many calls in a row take no time.
const FREE_CALLS: u64 = 10_000;
const BUSY_CALL_NANOS: u64 = 15_000;

/// A busy machine polls once this many calls have reached nothing new.
const CALLS_OF_POLLING: u64 = 2_000;
const POLLING_CALL_NANOS: u64 = 250_000;

/// The record of what calls have reached starts anew at this size.
const MOST_TARGETS: usize = 100_000;

/// The calls and the readings of clocks since a machine was last idle.
#[derive(Debug, Default)]
pub struct Pace {
    calls: u64,
    calls_without_news: u64,
    /// The hashes of the paths and the parts of files that they have reached.
    targets: BTreeSet<u64>,
    unpaid_nanos: u64,
}

impl Pace {
    pub fn count(&mut self, calls: u64) {
        for _ in 0..calls {
            self.calls += 1;
            if self.is_busy() {
                self.calls_without_news += 1;
                let is_polling = self.calls_without_news > CALLS_OF_POLLING;
                self.unpaid_nanos += if is_polling { POLLING_CALL_NANOS } else { BUSY_CALL_NANOS };
            }
        }
    }

    const fn is_busy(&self) -> bool {
        self.calls > FREE_CALLS
    }

    pub const fn note_news(&mut self) {
        self.calls_without_news = 0;
    }

    fn note_target(&mut self, target: u64) {
        if self.targets.len() == MOST_TARGETS {
            self.targets.clear();
        }
        if self.targets.insert(target) {
            self.note_news();
        }
    }

    /// Returns the time that the calls have taken since the last use of this function.
    pub fn take_time(&mut self) -> u64 {
        std::mem::take(&mut self.unpaid_nanos)
    }
}

impl Machine {
    pub(super) fn note_target_of(&mut self, call: &Call) {
        if self.pace.is_busy()
            && let Some(target) = self.target_of(call)
        {
            self.pace.note_target(target);
        }
    }

    fn target_of(&self, call: &Call) -> Option<u64> {
        use Sysno::*;
        let path = |index: usize| Some(stable_hash(&call.tracee.read_path(call.arguments[index]).ok()?));
        match call.number {
            open | stat | lstat | access | readlink | execve | unlink | mkdir | rename => path(0),
            openat | newfstatat | faccessat | faccessat2 | readlinkat | unlinkat | mkdirat | renameat | renameat2 => {
                path(1)
            }
            pread64 | preadv | pwrite64 | pwritev => Some(stable_hash(&(call.int(0), call.arguments[3]))),
            read | readv | write | writev => {
                let file = self.descriptor(call, call.int(0)).ok()?;
                let offset = unistd::lseek(&file.copy, 0, Whence::SeekCur).ok()?;
                (file.kind == DescriptorKind::File).then(|| stable_hash(&(call.int(0), offset)))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_calls_that_reach_nothing_new_count_as_polling() {
        let [job, polling] = [u64::MAX, 3].map(|targets| {
            let mut pace = Pace::default();
            pace.count(FREE_CALLS);
            assert_eq!(pace.take_time(), 0);

            for round in 0..2 * CALLS_OF_POLLING {
                pace.count(1);
                pace.note_target(round % targets);
            }
            pace.take_time();
            pace.count(10);
            pace.take_time()
        });
        assert_eq!([job, polling], [10 * BUSY_CALL_NANOS, 10 * POLLING_CALL_NANOS]);
    }
}
