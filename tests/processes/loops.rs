//! A program that polls or spins lets time pass, and repeats whatever the host is doing.

use std::process::Stdio;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::support::{Workspace, alone, assert_has, is_full_tier, merged};

/// Each waits for a second in a loop, and then prints `done`.
const LOOPS: [&str; 7] = [
    "(sleep 1; : > made) & until [ -r made ]; do :; done",
    "(sleep 1; : > made) & until cat made 2> /dev/null; do :; done",
    "(sleep 1; echo > made) & : > made; python3 -Sc \"import os\nfile = os.open('made', 0)\nwhile not os.pread(file, 1, 0): pass\"",
    "(sleep 1; : > made) & python3 -Sc \"import os\nwhile not os.listdir(): os.sched_yield()\"",
    "python3 -Sc \"import time\nend = time.time() + 1\nwhile time.time() < end: pass\"",
    "python3 -Sc \"import threading\nflag = []\nthreading.Timer(1, flag.append, [1]).start()\nwhile not flag: pass\"",
    "python3 -Sc \"import ctypes, threading
libc, lock = ctypes.CDLL(None), ctypes.create_string_buffer(8)
libc.pthread_spin_init(lock, 0); libc.pthread_spin_lock(lock)
threading.Timer(1, libc.pthread_spin_unlock, [lock]).start(); libc.pthread_spin_lock(lock)\"",
];

#[test]
fn a_loop_ends_at_its_simulated_time_in_every_run() {
    let workspace = Workspace::new();
    for body in LOOPS {
        workspace.shell_script("loops/run", &format!("sleep 1; {body}\necho done; exec sleep 100"));
        for _ in 0..if is_full_tier() { 50 } else { 1 } {
            // The command makes its run twice, and compares the two.
            workspace.run_alone("loops", json!({ "duration": "2s" }), 0);
        }

        let lines = workspace.timed_lines("node-0");
        assert!(matches!(&lines[..], [(1.0..1.5, text)] if text == "done"), "{body}: {lines:?}");
    }
}

#[test]
fn a_computation_whose_registers_repeat_is_no_spin() {
    let workspace = Workspace::new();

    // The code counts down in memory: `dec dword [rdi]; jnz -4; ret`.
    workspace.python_script(
        "counts/run",
        "import ctypes, mmap, time
code = mmap.mmap(-1, 5, prot=7); code.write(bytes.fromhex('ff0f75fcc3'))
count_down = ctypes.CFUNCTYPE(None, ctypes.c_void_p)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
count_down(ctypes.byref(ctypes.c_int(1_000_000_000))); print('done'); time.sleep(100)",
    );
    workspace.run_alone("counts", json!({}), 0);
    assert_eq!(workspace.lines("node-0"), ["done"]);
}

#[test]
#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a user's signal comes at a real time")]
fn a_signal_ends_a_run_that_computes_and_keeps_its_log() {
    let workspace = Workspace::new();
    workspace.python_script(
        "busy/run",
        "import time\ntime.sleep(1.5); print('begins'); time.sleep(0.1)\nwhile True: sum(range(1000))",
    );
    workspace
        .shell_script("busy/checks/nothing", "true")
        .scenario(&merged(alone("busy"), json!({ "duration": "9s" })));

    for signal in ["INT", "TERM"] {
        let mut command = workspace.command(&format!("run test.json --out {signal}"));
        let mut partita = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        std::thread::sleep(Duration::from_secs(4));

        let sent = Instant::now();
        let kill = format!("kill -{signal} {}", partita.id());
        assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        assert_eq!(partita.wait().unwrap().code(), Some(130));

        // The watchdog would end the computation only after 20 seconds.
        assert!(sent.elapsed() < Duration::from_secs(10));
        assert_has(&workspace.read(&format!("{signal}/logs/node-0.log")), &["begins"]);
    }
}
