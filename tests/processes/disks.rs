//! The faults of disks, and the crashes at system calls, as a process meets them. The expected errors are those of write(2) and
//! fsync(2).

use serde_json::{Value, json};

use crate::support::{Workspace, assert_has};

/// The script prints the result of each `show`. Its faults last from 1 s to 2 s, and `at(seconds)` waits for a time of the run.
fn outputs(body: &str, faults: Value) -> Vec<String> {
    let head = r#"
import errno, os, time
start = time.monotonic() + 1
def at(seconds): time.sleep(max(0, start + seconds - time.monotonic()))
def show(call, *arguments):
    try: print(call(*arguments))
    except OSError as error: print(errno.errorcode[error.errno])
def millis(call, *arguments):
    before = time.monotonic()
    call(*arguments)
    return round((time.monotonic() - before) * 1000)
if os.path.exists("log"):
    content = open("log", "rb").read()
    print(len(content), sorted(set(content.decode())))
    time.sleep(99)
log = os.open("log", os.O_RDWR | os.O_CREAT)
os.fsync(log)
"#;
    let workspace = Workspace::new();
    workspace.python_script("disk/run", &format!("{head}{body}\ntime.sleep(99)"));
    workspace.run_alone("disk", json!({ "duration": "4s", "faults": faults }), 0);
    workspace.lines("node-0")
}

fn fault(family: &str, mut settings: Value) -> Value {
    settings["where"] = json!(["node-0"]);
    settings["at"] = json!("1s");
    settings["for"] = json!("1s");
    json!({ family: settings })
}

fn power_loss(at: Value, keeps: &str) -> Value {
    json!({ "crash": { "where": ["node-0"], "at": at, "for": "10ms", "disk_keeps": keeps } })
}

#[test]
fn a_full_disk_cuts_a_write_short_and_refuses_further_growth() {
    let body = r#"
os.write(log, b"a" * 500)
at(1.5)
show(os.write, log, b"b" * 10)
show(os.writev, log, [b"", b"c" * 10])
show(os.write, log, b"d")
show(os.pwrite, log, b"e" * 100, 0)
show(os.posix_fallocate, log, 0, 9000)
show(os.mkdir, "folder")
show(os.write, os.open("new", os.O_WRONLY | os.O_CREAT), b"f")
show(os.write, os.open("/tmp/elsewhere", os.O_WRONLY | os.O_CREAT), b"f")
at(2.5)
show(os.write, log, b"g" * 10)
print(os.fstat(log).st_size)"#;
    let expected = ["10", "2", "ENOSPC", "100", "ENOSPC", "ENOSPC", "ENOSPC", "1", "10", "522"];
    assert_eq!(outputs(body, json!([fault("disk_full", json!({}))])), expected);
}

#[test]
fn a_slow_disk_and_a_stalled_one_hold_up_changes_but_no_reads() {
    let body = "at(1.5)\nprint(millis(os.pread, log, 1, 0), millis(os.fsync, log), millis(os.fsync, log))";
    assert_eq!(outputs(body, json!([fault("disk_slow", json!({ "factor": 40 }))])), ["0 40 40"]);
    assert_eq!(outputs(body, json!([fault("disk_stall", json!({}))])), ["0 501 1"]);

    let body =
        "at(1.1)\nprint(100 < sum(millis(os.write, log, b'a') for _ in range(20)) < 800, os.fstat(log).st_size)";
    assert_eq!(outputs(body, json!([fault("disk_slow", json!({ "factor": 40 }))])), ["True 20"]);
}

#[test]
fn errors_fail_the_chosen_calls_without_an_effect() {
    let body = "at(1.5)\nshow(os.write, log, b'a')\nshow(os.rename, 'log', 'other')\nshow(os.pread, log, 9, 0)";
    assert_eq!(outputs(body, json!([fault("disk_errors", json!({ "of": "writes" }))])), ["EIO", "EIO", "b''"]);
    assert_eq!(outputs(body, json!([fault("disk_errors", json!({ "of": "reads" }))])), ["1", "None", "EIO"]);
}

/// Rebello et al., Can Applications Recover from fsync Failures?, USENIX ATC 2020, describe this for ext4.
#[test]
fn the_writes_of_a_failed_sync_stay_readable_and_reach_the_disk_only_with_their_page() {
    let body = r#"
at(1.5)
os.write(log, b"a" * 4096 + b"b" * 100)
show(os.fsync, log)
at(2.5)
os.write(log, b"c")
show(os.fsync, log)
show(os.pread, log, 1, 0)"#;
    let run = |drops: bool| {
        outputs(body, json!([fault("failed_sync", json!({ "drops": drops })), power_loss(json!("3s"), "nothing")]))
    };
    assert_eq!(run(true), ["EIO", "None", "b'a'", r"4197 ['\x00', 'b', 'c']"]);
    assert_eq!(run(false), ["EIO", "None", "b'a'", "4197 ['a', 'b', 'c']"]);
}

#[test]
fn a_crash_can_come_between_any_two_changes() {
    let body = "at(1.5)\nos.write(log, b'a' * 600)\nos.write(log, b'b')\nos.ftruncate(log, 9)";
    let crash_at = |site: &str, keeps: &str| {
        outputs(body, json!([power_loss(json!({ "reached": { "of": "node", "path": site } }), keeps)]))
    };
    assert_eq!(crash_at("write log across sectors after sync log", "everything"), ["600 ['a']"]);
    assert_eq!(crash_at("write log after write log across sectors", "everything"), ["601 ['a', 'b']"]);
    assert_eq!(crash_at("write log after write log across sectors", "torn_prefix"), ["512 ['a']"]);
    assert_eq!(crash_at("resize log after write log", "everything"), ["9 ['a']"]);
}

#[test]
fn the_log_names_the_site_of_a_crash_and_an_abort_at_an_error_is_no_finding() {
    let workspace = Workspace::new();
    workspace.shell_script("moves/run", "sleep 1.5; [ -f wal ] || { echo a > wal.tmp; mv wal.tmp wal; }; sleep 99");
    let crash = power_loss(json!({ "reached": { "of": "node", "path": "rename wal.tmp" } }), "everything");
    workspace.run_alone("moves", json!({ "faults": [crash] }), 0);
    assert_has(
        &workspace.read("out/logs/node-0.log"),
        &["the crash comes after the rename of wal.tmp to wal, before any sync of its folder"],
    );

    let abort = "import os, time\ntime.sleep(2.5)\ntry: os.mkdir('a')\nexcept OSError: os.abort()\ntime.sleep(99)";
    workspace.python_script("aborts/run", abort);
    workspace.run_alone("aborts", json!({ "duration": "3s", "faults": [fault("disk_full", json!({}))] }), 0);
    assert_has(&workspace.read("out/logs/node-0.log"), &["after an error of the disk", "SIGABRT"]);
}
