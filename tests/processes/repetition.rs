//! One seed gives the same bytes, whatever else the computer does. `run` itself repeats each run of the other tests.

use std::collections::BTreeSet;
use std::fs;

use serde_json::{Value, json};

use crate::faults::{crash, store};
use crate::support::{Workspace, alone, assert_has};

/// Returns the digests of a sweep in the order of its seeds.
fn digests(workspace: &Workspace, arguments: &str, folder: &str) -> Vec<String> {
    let output = workspace
        .command(&format!("sweep {arguments} --out {folder}"))
        .env("TMPDIR", workspace.path("programs"))
        .output();
    assert!(matches!(output.as_ref().unwrap().status.code(), Some(0 | 1 | 3)), "{output:?}");

    let table = workspace.read(&format!("{folder}/results.csv"));
    let mut rows = table.lines().map(|line| line.split(',').map(str::to_owned).collect::<Vec<_>>());
    let column = rows.next().unwrap().iter().position(|name| name == "digest").unwrap();
    rows.map(|mut row| row.remove(column)).collect()
}

/// The second sweep has more jobs than the computer is likely to have idle cores, and another folder.
fn assert_repeats(prepare: impl Fn(&Workspace), file: &str, seeds: usize) {
    let [one, other] = [2, 6].map(|jobs| {
        let workspace = Workspace::new();
        prepare(&workspace);
        digests(&workspace, &format!("{file} --seeds 0..{seeds} --jobs {jobs}"), "out")
    });
    assert_eq!(one, other);
    assert_eq!(BTreeSet::from_iter(one).len(), seeds);
}

fn store_under_faults(workspace: &Workspace) {
    let loss =
        json!({ "loss": { "links": { "from": ["store-0", "app-0"] }, "share": "5%", "at": "0s", "for": "3s" } });
    let pause = json!({ "pause": { "where": ["app-0"], "at": "2s", "for": "300ms" } });
    workspace.scenario(&store("yes", json!([crash(true), loss, pause])));
}

#[test]
fn seeds_with_faults_repeat_under_other_jobs_and_in_another_folder() {
    assert_repeats(store_under_faults, "test.json", 6);
}

#[test]
#[ignore = "the full tier: it takes a quarter of an hour"]
fn a_hundred_seeds_of_the_examples_repeat() {
    for (file, seeds) in [("fsync.json", 55), ("shop.json", 20), ("etcd.json", 15), ("sentinel.json", 10)] {
        assert_repeats(|_| (), file, seeds);
    }
}

#[test]
fn the_seed_decides_all_that_a_process_can_see() {
    let workspace = Workspace::new();
    let script = "head -c 8 /dev/urandom | od -x; cat /proc/sys/kernel/random/uuid; mktemp -u; date +%s.%N; echo $$
        mkdir d; touch d/f; stat -c '%d %i %x %y %z' . d d/f /proc /etc/hosts /dev/null -; df . /usr; nproc
        cat /proc/self/stat /proc/self/status /proc/self/maps /proc/uptime /proc/meminfo; ls /proc/self/fd; env; exec sleep 9";
    workspace.shell_script("looks/run", script);

    let [first, again, other] = [1, 1, 2].map(|seed| {
        workspace.run_alone("looks", json!({ "seed": seed }), 0);
        workspace.lines("node-0")
    });
    assert_eq!(first, again);
    assert!(first.len() > 40 && first[0] != other[0] && first[2] != other[2], "{first:#?}");
}

#[test]
fn the_digest_covers_the_bytes_and_a_stored_run_names_what_has_changed() {
    let workspace = Workspace::new();
    let digest =
        || serde_json::from_str::<Value>(&workspace.read("out/manifest.json")).unwrap()["result"]["digest"].clone();
    workspace.shell_script("says/run", "echo a; exec sleep 9").run_alone("says", json!({}), 0);
    let before = digest();
    assert_eq!(workspace.run("run out", 0)[1], "");

    workspace.shell_script("says/run", "echo b; exec sleep 9");
    assert_has(
        &workspace.run("run out", 0)[1],
        &["a different digest", "these have changed: the folder of programs\n"],
    );
    workspace.explanations(0);
    assert_ne!(digest(), before);
}

#[test]
fn a_run_that_does_not_repeat_keeps_its_history_and_logs() {
    let workspace = Workspace::new();
    workspace
        .shell_script("reads/run", "cat $PROGRAMS/changing; exec sleep 9")
        .shell_script("reads/checks/nothing", "true");
    workspace.scenario(&alone("reads"));

    let mut partita =
        workspace.command("run test.json --out out").stdout(std::process::Stdio::piped()).spawn().unwrap();
    for count in 0.. {
        fs::write(workspace.path("programs/next"), format!("version {count}\n")).unwrap();
        fs::rename(workspace.path("programs/next"), workspace.path("programs/changing")).unwrap();
        if partita.try_wait().unwrap().is_some() {
            break;
        }
    }

    let output = partita.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(4));
    assert_has(
        &String::from_utf8_lossy(&output.stdout),
        &["NONDETERMINISTIC", "ProcessOutput", "differed between the runs:\n  /partita/programs/changing\n"],
    );
    assert!(workspace.path("out/history.jsonl").exists() && !workspace.lines("node-0").is_empty());
}

#[test]
fn a_folder_of_the_host_looks_the_same_after_a_change() {
    let workspace = Workspace::new();
    workspace.shell_script("looks/run", "stat -c '%h %s %b %x %y %z' $PROGRAMS; exec sleep 9");
    let [before, after] = ["programs/one", "programs/other"].map(|folder| {
        fs::create_dir(workspace.path(folder)).unwrap();
        workspace.run_alone("looks", json!({}), 0);
        workspace.lines("node-0")
    });
    assert_eq!((before.len(), &before), (1, &after));
}

#[test]
fn clocks_give_the_same_readings_with_and_without_a_stop() {
    let workspace = Workspace::new();
    store_under_faults(&workspace);
    for arguments in ["test.json", r#"etcd.json --set /duration="1s" --set /faults=[]"#] {
        let [lent, stopped] = [&[][..], &[("PARTITA_STOP_AT_CLOCKS", "1")]].map(|variables| {
            let mut sweep =
                workspace.command(&format!("sweep {arguments} --seeds 0..1 --recheck 0 --out {}", variables.len()));
            assert!(sweep.envs(variables.iter().copied()).output().unwrap().status.success());
            let results = workspace.read(&format!("{}/results.csv", variables.len()));
            fs::remove_dir_all(workspace.path(&variables.len().to_string())).unwrap();
            results
        });
        assert_eq!(lent, stopped);
    }
}

/// glibc falls back to system calls without a word if it dislikes a vDSO. This process dies only if it does use ours.
#[test]
fn glibc_reads_the_clock_from_the_shared_page() {
    let script = "import ctypes, time
time.sleep(1.5)
libc = ctypes.CDLL(None)
libc.getauxval.restype = ctypes.c_ulong
AT_SYSINFO_EHDR = 33
libc.mprotect(ctypes.c_void_p(libc.getauxval(AT_SYSINFO_EHDR) + 4096), 4096, 0)
print('protected')
time.monotonic()
print('survived')";
    let workspace = Workspace::new();
    assert_has(&workspace.python_script("blind/run", script).run_alone("blind", json!({}), 1), &["SIGSEGV"]);
    assert_eq!(workspace.lines("node-0"), ["protected"]);
}
