//! The expected contents come from the real folder: a loss of power has to return it to a state that it once had.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;

use nix::fcntl::{FallocateFlags, fallocate};
use partita_kernel::{Draw, SplitMix64};
use tempfile::TempDir;

use super::{Change, Disk, Entry, NameChange, WRITE_BACK_NANOS};
use crate::protocol::{DiskLoss, PowerLoss, Survivors};

type Snapshot = BTreeMap<String, Vec<u8>>;

/// Makes changes to a folder, and reports them as the system calls do.
struct Folder {
    root: TempDir,
    disk: Disk,
    /// Keeps the file system from giving the number of a removed file to a new one, which tmpfs never does.
    pinned: Vec<File>,
}

impl Folder {
    fn new() -> Self {
        let root = TempDir::new().unwrap();
        Self { disk: Disk::new(root.path().to_owned(), 1), root, pinned: Vec::new() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn inode(&self, name: &str) -> u64 {
        self.path(name).metadata().unwrap().ino()
    }

    fn open(&mut self, name: &str) -> File {
        let is_new = !self.path(name).exists();
        let file = File::options().create(true).truncate(false).write(true).open(self.path(name)).unwrap();
        self.disk.track(self.inode(name), &self.path(name)).unwrap();
        if is_new {
            self.pinned.push(file.try_clone().unwrap());
            self.disk.change_name(NameChange::Created(name.into()), vec![self.inode(""), self.inode(name)], 0);
        }
        file
    }

    fn change(&mut self, name: &str, change: Change) {
        let file = self.open(name);
        match &change {
            Change::Write { offset, bytes } => file.write_all_at(bytes, *offset).unwrap(),
            Change::Resize(size) => file.set_len(*size).unwrap(),
            Change::Erase(range) => {
                let hole = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
                fallocate(&file, hole, range.start as i64, (range.end - range.start) as i64).unwrap();
            }
        }
        self.disk.change_file(self.inode(name), change, 0);
    }

    fn write(&mut self, name: &str, text: &str) {
        self.change(name, Change::Write { offset: 0, bytes: text.into() });
    }

    fn entry(&self, name: &str) -> Option<Entry> {
        let file = self.path(name).metadata().ok()?;
        Some(Entry::File { inode: file.ino(), mode: file.mode(), was_last_name: file.nlink() == 1 })
    }

    fn rename(&mut self, from: &str, to: &str) {
        let replaced = self.entry(to);
        fs::rename(self.path(from), self.path(to)).unwrap();
        let change = NameChange::Renamed { from: from.into(), to: to.into(), replaced };
        self.disk.change_name(change, vec![self.inode(""), self.inode(to)], 0);
    }

    fn sync(&mut self, name: &str) {
        self.disk.sync(self.inode(name), 0..u64::MAX, 0, 1).unwrap();
    }

    fn lose_power(&mut self, survivors: Survivors, seed: u64, at: u64) -> DiskLoss {
        self.disk.lose_power(PowerLoss { survivors, seed, at }).unwrap().0
    }

    fn snapshot(&self) -> Snapshot {
        let entries = fs::read_dir(self.root.path()).unwrap().map(Result::unwrap);
        entries.map(|it| (it.file_name().into_string().unwrap(), fs::read(it.path()).unwrap())).collect()
    }

    /// Makes exactly one change.
    fn take_random_step(&mut self, draws: &mut SplitMix64) {
        let [name, other] = [0; 2].map(|_| ["a", "b", "c"][draws.below(3) as usize]);
        let [offset, length] = [draws.below(20_000), 1 + draws.below(10_000)];
        let Some(entry) = self.entry(name) else { return drop(self.open(name)) };
        let is_same = self.path(other).exists() && self.inode(other) == self.inode(name);

        match draws.below(8) {
            0 => self.change(name, Change::Resize(offset)),
            1 => self.change(name, Change::Erase(offset..offset + length)),
            2 if !is_same => self.rename(name, other),
            3 if !self.path(other).exists() => {
                fs::hard_link(self.path(name), self.path(other)).unwrap();
                self.disk.change_name(NameChange::Created(other.into()), vec![self.inode("")], 0);
            }
            4 => {
                fs::remove_file(self.path(name)).unwrap();
                self.disk.change_name(NameChange::Removed(name.into(), entry), vec![self.inode("")], 0);
            }
            _ => self.change(name, Change::Write { offset, bytes: vec![draws.below(3) as u8; length as usize] }),
        }
    }
}

fn snapshot_of(files: &[(&str, &str)]) -> Snapshot {
    files.iter().map(|&(name, text)| (name.to_owned(), text.into())).collect()
}

#[test]
fn a_prefix_of_all_changes_is_a_state_since_the_last_sync() {
    for seed in 0..300 {
        let mut draws = SplitMix64::new(seed);
        let mut folder = Folder::new();
        (0..10).for_each(|_| folder.take_random_step(&mut draws));
        folder.disk.sync_all(0, 0).unwrap();

        let mut states = vec![folder.snapshot()];
        for _ in 0..12 {
            folder.take_random_step(&mut draws);
            states.push(folder.snapshot());
        }

        let survivors = if seed % 3 == 0 { Survivors::None } else { Survivors::Prefix { is_torn: false } };
        assert_eq!(folder.lose_power(survivors, seed, 1).unexplained_file, None, "seed {seed}");
        let possible = if survivors == Survivors::None { &states[..1] } else { &states };
        assert!(possible.contains(&folder.snapshot()), "seed {seed}");
    }
}

#[test]
fn a_change_survives_from_the_end_of_its_sync_or_after_thirty_seconds() {
    for (is_synced, at, survives) in
        [(true, 0, false), (true, 1, true), (false, WRITE_BACK_NANOS - 1, false), (false, WRITE_BACK_NANOS, true)]
    {
        let mut folder = Folder::new();
        folder.write("log", "new");
        if is_synced {
            folder.sync("log");
        }
        folder.lose_power(Survivors::None, 0, at);
        assert_eq!(folder.snapshot(), snapshot_of(if survives { &[("log", "new")] } else { &[] }), "at {at}");
    }
}

#[test]
fn a_rename_needs_a_later_sync_of_its_folder_or_its_file() {
    for (synced, expected) in
        [("other", &[("log", "old"), ("next", "new")][..]), ("", &[("log", "new")]), ("log", &[("log", "new")])]
    {
        let mut folder = Folder::new();
        for (name, text) in [("other", ""), ("log", "old"), ("next", "new")] {
            folder.write(name, text);
            folder.sync(name);
        }
        folder.rename("next", "log");
        folder.sync(synced);

        let loss = folder.lose_power(Survivors::None, 0, 1);
        assert_eq!(folder.snapshot(), snapshot_of(&[expected, &[("other", "")]].concat()));
        assert_eq!(loss.names == ["the rename of next to log"], synced == "other");
    }
}

#[test]
fn a_store_into_a_mapping_survives_only_if_a_sync_covers_its_page() {
    let mut folder = Folder::new();
    folder.change("map", Change::Resize(8_192));
    folder.disk.map(folder.inode("map"), &folder.path("map")).unwrap();
    folder.disk.allow_stores(folder.inode("map"), 0);
    folder.open("map").write_all_at(b"xy", 4_095).unwrap();
    folder.disk.sync(folder.inode("map"), 0..1, 0, 1).unwrap();

    assert_eq!(folder.lose_power(Survivors::None, 0, 1).files[0].bytes, 4_096);
    assert_eq!(folder.snapshot()["map"][4_095..4_097], *b"x\0");
}

#[test]
fn any_sync_flushes_the_direct_writes() {
    let mut folder = Folder::new();
    folder.write("log", "");
    folder.write("data", "direct");
    folder.disk.note_direct_write(folder.inode("data"));
    folder.write("data", "cached");
    folder.sync("log");

    folder.lose_power(Survivors::None, 0, 1);
    assert_eq!(folder.snapshot(), snapshot_of(&[("data", "direct"), ("log", "")]));
}

#[test]
fn a_change_that_no_rule_knows_is_reported() {
    let mut folder = Folder::new();
    folder.write("log", "old");
    folder.open("log").write_all_at(b"new", 0).unwrap();
    assert_eq!(folder.lose_power(Survivors::None, 0, 1).unexplained_file.as_deref(), Some("log"));
}
