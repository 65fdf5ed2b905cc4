//! A loss of power drops what was not synced, and nothing else. The expected contents follow from POSIX and from the manual.

use std::collections::BTreeSet;

use serde_json::json;

use crate::support::{Workspace, assert_has};

/// Each case gets the descriptor `file` of its own file `path`, which has the synced content "old". The first three sync all files, and
/// only the last has no later sync for its names.
const CASES: [(&str, &str); 34] = [
    ("write(file, b'new'); sync()", "new"),
    ("write(file, b'new'); libc.syncfs(file)", "new"),
    ("write(file, b'new'); time.sleep(30.1); write(file, b'er')", "new"),
    ("write(file, b'new')", "old"),
    ("write(file, b'newer'); pwrite(file, b'x', 1); writev(file, [b'a', b'b'])", "old"),
    ("pwrite(open(path, O_WRONLY | O_APPEND), b'er', 0)", "old"),
    ("pwrite(file, b'far', 100_000)", "old"),
    ("write(file, b'new'); fsync(file); write(file, b'er')", "new"),
    ("write(file, b'new'); close(file); fdatasync(open(path, O_RDONLY))", "new"),
    ("write(file, b'new'); link(path, 'link'); system('sync link')", "new"),
    ("write(file, b'new'); fsync(open('.', O_RDONLY))", "old"),
    ("write(file, b'new'); libc.sync_file_range(file, c_long(0), c_long(0), 2)", "old"),
    ("threading.Timer(0.0005, write, [file, b'er']).start(); write(file, b'new'); fsync(file)", "new"),
    ("write(open(path, O_WRONLY | O_SYNC), b'new')", "new"),
    ("write(file, b'xxx'); write(open(path, O_WRONLY | O_DSYNC), b'new')", "new"),
    ("replace_file(); fsync(open('.', O_RDONLY))", ""),
    ("replace_file(fsync); fsync(open('.', O_RDONLY))", "new"),
    ("write(open(path, O_WRONLY | O_TRUNC), b'new')", "old"),
    ("write(file, b'newer'); ftruncate(file, 3)", "old"),
    ("write(file, b'newer'); truncate(path, 3)", "old"),
    ("write(file, b'newer'); truncate(path, 3); fsync(file)", "new"),
    ("write(file, b'new'); posix_fallocate(file, 0, 9)", "old"),
    ("sendfile(file, open('/etc/hostname', 0), 0, 4)", "old"),
    ("sendfile(file, open('/etc/hostname', 0), 0, 4); fsync(file)", "node"),
    ("write(file, b'new'); chmod(path, 0o400)", "old"),
    ("write(file, b'x'); memory = mmap.mmap(file, 3); write(file, b'x'); memory[:] = b'new'", "old"),
    ("memory = mmap.mmap(file, 3); memory[:] = b'new'; memory.flush(); memory[:] = b'xxx'", "new"),
    ("memory = mmap.mmap(file, 3); memory[:] = b'new'; memory.close(); fsync(file)", "new"),
    ("read_only_mapping(file); write(file, b'new')", "old"),
    ("memory = read_only_mapping(file); write(file, b'new'); libc.msync(memory, 4096, 4)", "new"),
    (
        "memory = read_only_mapping(file); write(file, b'x'); libc.mprotect(memory, 4096, 3); memmove(memory, b'new', 3)",
        "old",
    ),
    ("fcntl.flock(file, fcntl.LOCK_EX); write(file, b'new'); close(file); fcntl.flock(open(path, 0), 6)", "old"),
    ("write(file, b'#!/bin/sh\\n'); close(file); assert system('./' + path) == 0", "old"),
    ("replace_file(fsync); remove(path)", "old"),
];

const PRELUDE: &str = "
import fcntl, mmap, pathlib, threading, time
from ctypes import CDLL, c_long, c_void_p, memmove
from os import *
libc = CDLL(None)
libc.mmap.restype = c_void_p
def replace_file(sync=id): next = open('next', O_CREAT | O_WRONLY); write(next, b'new'); sync(next); rename('next', path)
def read_only_mapping(file): return c_void_p(libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_SHARED, file, c_long(0)))
";

#[test]
fn each_file_returns_to_its_last_sync() {
    let mut script = format!(
        "{PRELUDE}
if listdir('.'):
    for number in range({}): print(repr(pathlib.Path(str(number)).read_text()))
    time.sleep(99)
time.sleep(1.5)",
        CASES.len()
    );
    for (number, (code, _)) in CASES.iter().enumerate() {
        script += &format!(
            "\npath = '{number}'; file = open(path, O_CREAT | O_RDWR); pwrite(file, b'old', 0); fsync(file)\n{code}"
        );
    }

    let workspace = Workspace::new();
    let crash = json!({ "crash": { "where": ["node-0"], "at": "32s", "for": "100ms", "disk_keeps": "nothing" } });
    workspace.python_script("files/run", &(script + "\ntime.sleep(99)"));
    workspace.run_alone("files", json!({ "duration": "33s", "faults": [crash] }), 0);

    let lines = workspace.lines("node-0");
    assert_eq!(lines.len(), CASES.len(), "{lines:#?}");
    for ((code, expected), content) in CASES.iter().zip(lines) {
        assert_eq!(content, format!("'{expected}'"), "{code}");
    }
    assert_has(
        &workspace.read("out/logs/node-0.log"),
        &["undone unsynced writes to 2, 3, 4, 5 and", "undone the rename of next to 33, the removal of 33"],
    );
}

/// Returns the sizes of two files after each of many crashes. Before each, they get two unsynced writes of 1,024 bytes in turn.
fn sizes_after_crashes(disk_keeps: &str) -> BTreeSet<String> {
    let workspace = Workspace::new();
    workspace.shell_script("sizes/setup", "printf x > a; printf x > b");
    workspace.shell_script(
        "sizes/run",
        "echo $(stat -c %s a b); : > a; : > b; sync; sleep 1.2
        for file in a b a b; do head -c 1024 /dev/zero >> $file; done; exec sleep 99",
    );
    let crash = |number: u32| json!({ "crash": { "where": ["node-0"], "at": format!("{}s", 2 * number + 1), "for": "100ms", "disk_keeps": disk_keeps } });
    workspace.run_alone("sizes", json!({ "duration": "100s", "faults": Vec::from_iter((0..49).map(crash)) }), 0);
    workspace.lines("node-0").into_iter().skip(1).collect()
}

#[test]
fn disk_keeps_decides_which_unsynced_writes_survive() {
    let check = |disk_keeps: &str, expected: &[&str]| {
        assert_eq!(
            sizes_after_crashes(disk_keeps),
            expected.iter().map(ToString::to_string).collect(),
            "{disk_keeps}"
        );
    };
    let prefixes = ["0 0", "1024 0", "1024 1024", "2048 1024", "2048 2048"];
    check("everything", &["2048 2048"]);
    check("wiped", &["1 1"]);
    check("prefix", &prefixes);
    check("some", &[&prefixes[..], &["0 1024", "0 2048", "1024 2048", "2048 0"]].concat());
    check("torn_prefix", &["512 0", "1024 512", "1536 1024", "2048 1536"]);
}

#[test]
fn redis_loses_writes_only_if_it_syncs_once_a_second() {
    let workspace = Workspace::new();
    workspace.run("run fsync.json", 0);

    let everysec = r#"run fsync.json --set /services/store/process/settings/APPENDFSYNC="everysec""#;
    workspace.run(&format!(r#"{everysec} --set /faults/0/crash/disk_keeps="everything""#), 0);
    let [report, _] = workspace.run(everysec, 1);
    assert_has(&report, &["refuted  lost_writes", "store-0 notes: the loss of power has undone unsynced writes"]);
    assert!(!report.contains("cut off"), "{report}");
}

/// MariaDB would otherwise map its log into memory, where it survives any crash.
#[test]
fn the_data_folder_looks_like_a_disk() {
    let workspace = Workspace::new();
    workspace.shell_script("looks/run", "stat -c %d . /dev/shm; stat -f -c %T . /dev/shm; exec sleep 9");
    workspace.run_alone("looks", json!({}), 0);

    let lines = workspace.lines("node-0");
    assert!(lines[0] != lines[1] && lines[2..] == ["ext2/ext3", "tmpfs"], "{lines:?}");
}
