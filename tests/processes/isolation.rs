//! Nothing is harmed, and nothing is left behind. The files and listeners of the host in these tests are the tests' own.

use std::fs;
use std::io::ErrorKind;
use std::net::{TcpListener, UdpSocket};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::json;

use crate::support::{Workspace, alone, assert_has, merged};

#[test]
fn a_process_reaches_no_file_and_no_socket_of_the_host() {
    let workspace = Workspace::new();
    let tcp = TcpListener::bind("127.0.0.1:0").unwrap();
    let udp = UdpSocket::bind("127.0.0.1:0").unwrap();
    let unix = UnixListener::bind(workspace.path("programs/socket")).unwrap();
    fs::write(workspace.path("programs/file"), "intact").unwrap();
    assert!(Command::new("mkfifo").arg(workspace.path("programs/fifo")).status().unwrap().success());
    for name in ["socket", "file", "fifo"] {
        fs::set_permissions(workspace.path("programs").join(name), fs::Permissions::from_mode(0o777)).unwrap();
    }

    let attempts = [
        ("open('/partita/programs/file', 'w')", "EROFS"),
        ("os.unlink('/partita/programs/file')", "EROFS"),
        ("open('/partita/programs/fifo', 'r+b', 0)", "EACCES"),
        ("socket.socket(socket.AF_UNIX).connect('/partita/programs/socket')", "EACCES"),
        ("os.symlink('/partita/programs/socket', 'link'); socket.socket(socket.AF_UNIX).connect('link')", "EACCES"),
        (&format!("socket.create_connection(('127.0.0.1', {}))", tcp.local_addr().unwrap().port()), "ECONNREFUSED"),
        (
            &format!("udp.connect(('127.0.0.1', {})); udp.send(b'x'); udp.recv(1)", udp.local_addr().unwrap().port()),
            "ECONNREFUSED",
        ),
        (&format!("os.stat('{}')", workspace.path("partita").display()), "ENOENT"),
        ("open('/proc/self/sched')", "ENOENT"),
    ];
    let mut script = "import errno, os, socket, time\nudp = socket.socket(type=socket.SOCK_DGRAM)\n".to_owned();
    for (attempt, _) in &attempts {
        script +=
            &format!("try:\n    {attempt}\nexcept OSError as error:\n    print(errno.errorcode[error.errno])\n");
    }
    workspace.python_script("curious/run", &(script + "time.sleep(9)")).run_alone("curious", json!({}), 0);
    assert_eq!(workspace.lines("node-0"), attempts.map(|(_, error)| error));

    tcp.set_nonblocking(true).unwrap();
    udp.set_nonblocking(true).unwrap();
    unix.set_nonblocking(true).unwrap();
    let errors = [tcp.accept().unwrap_err(), udp.recv(&mut [0]).unwrap_err(), unix.accept().unwrap_err()];
    assert_eq!(errors.map(|error| error.kind()), [ErrorKind::WouldBlock; 3]);
    assert_eq!(workspace.read("programs/file"), "intact");
}

#[test]
fn a_machine_reaches_its_own_unix_sockets_in_every_folder() {
    let script = "import socket, time
for folder in '.', '/tmp', '/var/tmp', '/run', '/dev/shm':
    listener = socket.create_server(folder + '/socket', family=socket.AF_UNIX)
    print(socket.socket(socket.AF_UNIX).connect_ex(folder + '/socket'))
time.sleep(9)";
    let workspace = Workspace::new();
    workspace.python_script("local/run", script).run_alone("local", json!({}), 0);
    assert_eq!(workspace.lines("node-0"), ["0"; 5]);
}

#[test]
fn machines_share_neither_files_nor_processes() {
    let workspace = Workspace::new();
    let script = "touch own-$REPLICA /tmp/own-$REPLICA; sleep 0.5; echo $(ls . /tmp | grep own)
        for pid in $(seq 2 50); do kill -0 $pid 2>/dev/null && echo $pid; done > alive; echo $(cat alive) = $$; exec sleep 9";
    workspace.shell_script("pair/run", script).run_alone(
        "pair",
        json!({ "services": { "node": { "process": { "replicas": 2 } } } }),
        0,
    );

    for replica in 0..2 {
        let lines = workspace.lines(&format!("node-{replica}"));
        assert_eq!(lines[0], format!("own-{replica} own-{replica}"));
        let (alive, own) = lines[1].split_once(" = ").unwrap();
        assert_eq!(alive, own);
    }
}

/// Returns the processes of the host that have this word in their command or in the path of their executable.
fn processes_with(word: &str) -> Vec<String> {
    let has_word = |entry: &fs::DirEntry| {
        let executable = fs::read_link(entry.path().join("exe")).unwrap_or_default();
        let command = fs::read(entry.path().join("cmdline")).unwrap_or_default();
        executable.to_string_lossy().contains(word) || String::from_utf8_lossy(&command).contains(word)
    };
    fs::read_dir("/proc")
        .unwrap()
        .flatten()
        .filter(has_word)
        .map(|entry| entry.path().display().to_string())
        .collect()
}

#[expect(clippy::disallowed_methods, reason = "it waits for real processes")]
fn eventually(condition: impl Fn() -> bool) -> bool {
    (0..1_200).any(|_| {
        std::thread::sleep(Duration::from_millis(50));
        condition()
    })
}

#[test]
fn no_process_outlives_an_interrupt_or_a_kill_of_partita() {
    for (signal, body) in [("INT", "sleep 0.01"), ("KILL", "sleep 0.01"), ("KILL", ":")] {
        let workspace = Workspace::new();
        let word = workspace.path("").file_name().unwrap().to_string_lossy().into_owned();
        let script = format!("sleep 1.5; setsid sh -c 'while :; do {body}; done' {word}-daemon & exec sleep 1000000");
        workspace.shell_script("endless/run", &script).shell_script("endless/checks/nothing", "true");
        workspace.scenario(&merged(alone("endless"), json!({ "duration": "24h" })));
        fs::create_dir(workspace.path("temporary")).unwrap();
        fs::set_permissions(workspace.path("temporary"), fs::Permissions::from_mode(0o777)).unwrap();

        let mut command = workspace.command("run test.json");
        let mut partita =
            command.env("TMPDIR", "temporary").stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        assert!(eventually(|| !processes_with(&format!("{word}-daemon")).is_empty()));
        assert!(
            Command::new("sh").args(["-c", &format!("kill -{signal} {}", partita.id())]).status().unwrap().success()
        );

        assert_eq!(partita.wait().unwrap().code(), (signal == "INT").then_some(130));
        assert!(eventually(|| processes_with(&word).is_empty()), "{:?}", processes_with(&word));
        assert!(!fs::read_to_string("/proc/self/mountinfo").unwrap().contains(&word));
        assert_eq!(fs::read_dir(workspace.path("temporary")).unwrap().count(), 0);
    }
}

#[test]
fn each_limit_ends_the_run_or_the_log() {
    let workspace = Workspace::new();
    workspace.python_script(
        "greedy/run",
        "import threading, time\nwhile True: threading.Thread(target=time.sleep, args=[99]).start()",
    );
    assert_has(&workspace.run_alone("greedy", json!({ "duration": "60s" }), 3), &["the limit of 1024 threads"]);

    workspace.shell_script("greedy/run", "fallocate -l 2G large; sleep 9");
    assert_has(&workspace.run_alone("greedy", json!({}), 3), &["filled its machine's disk of 1024 MiB"]);

    workspace
        .python_script("greedy/run", "import time\nfor n in range(2_000): print(n, 'x' * 10_000)\ntime.sleep(9)");
    workspace.run_alone("greedy", json!({}), 0);
    let log = workspace.read("out/logs/node-0.log");
    assert!(log.len() < 17 << 20 && log.starts_with("The first ") && log.contains(" 1999 x"));
}

#[test]
#[ignore = "the full tier: it takes 4 GiB and 20 processor seconds"]
fn a_process_that_takes_all_memory_or_never_yields_ends_the_run() {
    let workspace = Workspace::new();
    workspace.python_script("greedy/run", "import time\nkept = [b'x' * (1 << 28) for _ in range(20)]\ntime.sleep(9)");
    assert_has(&workspace.run_alone("greedy", json!({}), 3), &["the limit of 4 GiB"]);

    workspace.python_script("greedy/run", "count = 0\nwhile True: count += 1");
    assert_has(&workspace.run_alone("greedy", json!({}), 3), &["20 processor seconds"]);
}
