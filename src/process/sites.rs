//! The crash points of a machine, the names of their sites, and the words for a crash at one.

use std::collections::BTreeSet;
use std::sync::Arc;

use partita_kernel::{Span, Time};
use partita_store::CrashPoint;
use partita_tracer::protocol::DiskCall;

use crate::log::printable;

/// A machine keeps no further points, so that the log of a chatty server cannot fill the memory. Triggers still see them.
const MOST_POINTS: usize = 1_000_000;

/// The time after an output in which a crash counts as following it at once.
const AFTER_OUTPUT: Span = Span::from_micros(1);

/// The ways in which a machine tells others something.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Outlet {
    Answer,
    Send,
}

#[derive(Debug, Default)]
pub(crate) struct Sites {
    pub(crate) points: Vec<CrashPoint>,
    names: BTreeSet<Arc<str>>,
    last_call: Option<DiskCall>,
    /// The outlets that have been used since that call.
    used_outlets: Vec<Outlet>,
    /// The end of the latest point, and its outlet unless it is that call itself.
    latest: Option<(Time, Option<Outlet>)>,
}

/// Replaces the numbers in a name, and the random parts of temporary names, by `*`.
fn pattern_of(name: &str) -> String {
    let mut pattern = String::new();
    for part in printable(name.as_bytes()).split_inclusive(|it: char| !it.is_ascii_alphanumeric()) {
        let word = part.trim_end_matches(|it: char| !it.is_ascii_alphanumeric());
        let stem = word.trim_end_matches(|it: char| it.is_ascii_digit());
        if stem.contains(|it: char| it.is_ascii_digit()) {
            pattern.push('*');
        } else {
            pattern.push_str(stem);
            pattern.extend((stem.len() < word.len()).then_some('*'));
        }
        pattern.push_str(&part[word.len()..]);
    }
    pattern
}

fn name_of(call: &DiskCall) -> String {
    match call {
        DiskCall::Write { file, spans_sectors: false } => format!("write {}", pattern_of(file)),
        DiskCall::Write { file, spans_sectors: true } => format!("write {} across sectors", pattern_of(file)),
        DiskCall::Resize { file } => format!("resize {}", pattern_of(file)),
        DiskCall::Create { name } => format!("create {}", pattern_of(name)),
        DiskCall::Remove { name } => format!("remove {}", pattern_of(name)),
        DiskCall::Rename { from, .. } => format!("rename {}", pattern_of(from)),
        DiskCall::Sync { name } => format!("sync {}", pattern_of(name)),
        DiskCall::SyncAll => "sync".to_owned(),
    }
}

/// Returns a phrase such as `the rename of wal.tmp to wal`.
fn noun_for(call: &DiskCall) -> String {
    let noun = match call {
        DiskCall::Write { file, .. } => format!("a write to {file}"),
        DiskCall::Resize { file } => format!("a change of the size of {file}"),
        DiskCall::Create { name } => format!("the creation of {name}"),
        DiskCall::Remove { name } => format!("the removal of {name}"),
        DiskCall::Rename { from, to } => format!("the rename of {from} to {to}"),
        DiskCall::Sync { name } if name == "." => "a sync of the data folder".to_owned(),
        DiskCall::Sync { name } => format!("a sync of {name}"),
        DiskCall::SyncAll => "a sync of all files".to_owned(),
    };
    printable(noun.as_bytes())
}

const fn spans_sectors(call: &DiskCall) -> bool {
    matches!(call, DiskCall::Write { spans_sectors: true, .. })
}

impl Sites {
    /// Adds the point of a call that takes until `end`, and returns its site.
    pub(crate) fn note_call(
        &mut self,
        call: DiskCall,
        previous: Option<&DiskCall>,
        now: Time,
        end: Time,
    ) -> Arc<str> {
        let site = match previous {
            Some(previous) => format!("{} after {}", name_of(&call), name_of(previous)),
            None => name_of(&call),
        };
        let may_tear = spans_sectors(&call) || previous.is_some_and(spans_sectors);

        self.last_call = Some(call);
        self.used_outlets.clear();
        self.latest = Some((end, None));
        self.add(&site, now, end, may_tear)
    }

    /// Adds a point for the first use of an outlet after a call, and returns its site.
    pub(crate) fn note_output(&mut self, outlet: Outlet, now: Time) -> Option<Arc<str>> {
        let call = self.last_call.as_ref()?;
        if self.used_outlets.contains(&outlet) {
            return None;
        }
        let verb = if outlet == Outlet::Answer { "answer" } else { "send" };
        let site = format!("{verb} after {}", name_of(call));
        let may_tear = spans_sectors(call);

        self.used_outlets.push(outlet);
        self.latest = Some((now + AFTER_OUTPUT, Some(outlet)));
        Some(self.add(&site, now, now + AFTER_OUTPUT, may_tear))
    }

    fn add(&mut self, name: &str, now: Time, end: Time, may_tear: bool) -> Arc<str> {
        let site = self.names.get(name).cloned().unwrap_or_else(|| name.into());
        if self.points.len() < MOST_POINTS {
            self.names.insert(Arc::clone(&site));
            self.points.push(CrashPoint { window: now..end, site: Arc::clone(&site), may_tear });
        }
        site
    }

    /// Forgets the processes that have been killed. If that has happened at a point, returns a phrase for its site.
    pub(crate) fn note_kill(&mut self, now: Time) -> Option<String> {
        let call = self.last_call.take()?;
        let (end, outlet) = self.latest.take()?;
        if now >= end {
            return None;
        }

        let noun = noun_for(&call);
        Some(match (outlet, call) {
            (Some(Outlet::Answer), _) => format!("just after the first answer that followed {noun}"),
            (Some(Outlet::Send), _) => format!("just after the first message that followed {noun}"),
            (None, DiskCall::Sync { .. } | DiskCall::SyncAll) => format!("during {noun}"),
            (None, DiskCall::Write { .. } | DiskCall::Resize { .. }) => {
                format!("after {noun}, before any sync of it")
            }
            (None, DiskCall::Create { .. } | DiskCall::Remove { .. } | DiskCall::Rename { .. }) => {
                format!("after {noun}, before any sync of its folder")
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_one_kind_share_a_pattern() {
        let cases = [
            ("wal.tmp", "wal.tmp"),
            ("000017.log", "*.log"),
            ("000000000000000a-00000000000003e8.wal", "*-*.wal"),
            ("segment12", "segment*"),
            ("appendonly.aof.3.incr.aof", "appendonly.aof.*.incr.aof"),
            ("tmpk3x9qa.new", "*.new"),
            ("é\n", "é\\n"),
        ];
        for (name, pattern) in cases {
            assert_eq!(pattern_of(name), pattern);
        }
    }
}
