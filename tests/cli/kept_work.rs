//! No work and no file is lost: earlier results, the user's files among them, and the runs of a sweep.

use std::fs;

use crate::support::{Folder, REFUTED, SMALL};

pub fn folder_with_scenarios(test: &str) -> Folder {
    Folder::new(test).with("small.json", SMALL).with("lost.json", REFUTED)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn only_files_that_partita_wrote_are_removed() {
    let folder = folder_with_scenarios("kept-own-files");
    let check = |first: &str, own: &[&str], second: &str| {
        folder.run(first, 1);
        for name in own {
            folder.write(name, SMALL);
        }
        folder.run(second, 1);
        assert!(own.iter().all(|name| folder.read(name) == SMALL), "{second}");
    };
    let own =
        ["r/scenarios/point-of-sale.json", "r/scenarios/point-0.json", "r/figures.csv", "r/objects/me@home.edn"];
    check("run lost.json --out r", &own, "run lost.json --out r");
    let sweep = "sweep lost.json --vary /duration=[\"3s\",\"4s\"] --out s";
    let own = [
        "s/scenarios/point-2.json",
        "s/shrunk/point-of-view.json",
        "s/series.csv",
        "s/history.edn",
        "s/plan.json",
        "s/plots/latency.svg",
    ];
    check(&format!("{sweep} --seeds 0..1"), &own, &format!("{sweep} --seeds 0..2 --resume"));
    check("sweep lost.json --seeds 0..1 --out p", &["d/holding.svg"], "collect p --out c");
    folder.run("plot p --out d", 0);
    assert_eq!(
        folder.files("d"),
        ["holding.svg", "latency-cdf.svg", "latency-cdf.vl.json", "latency-tail.svg", "latency-tail.vl.json"]
    );

    folder.run("sweep small.json --seeds 0..1 --out planned --plan", 0);
    folder.run("shard planned 1", 0);
    folder.write("planned/shards/1/scheduler.out", "mine").run("collect planned", 0);
    assert_eq!(folder.files("planned/shards/1"), ["scheduler.out"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_sweep_that_grows_draws_its_plots_again_and_keeps_its_shrunk_failures() {
    let folder = folder_with_scenarios("kept-growth");
    let sweep = "sweep lost.json --set /hypothesis={\"always\":[\"lost_writes\"]} --set /duration=\"2.2s\"";
    folder.run(&format!("{sweep} --seeds 0..1 --out grown --plot --shrink"), 1);
    folder.run("plot grown --figure availability", 0);
    let shrunk = folder.files("grown/shrunk");
    assert!(!shrunk.is_empty());
    let printed = folder.run(&format!("{sweep} --seeds 0..4 --out grown --resume"), 1);
    assert!(printed.stderr.contains("shrunk are from the earlier runs"), "{}", printed.stderr);
    assert_eq!(folder.files("grown/shrunk"), shrunk);
    folder.run(&format!("{sweep} --seeds 0..4 --out whole"), 1);
    folder.run("plot whole --figure availability", 0);
    assert_eq!(folder.files("grown/plots"), folder.files("whole/plots"));
    for name in folder.files("whole/plots") {
        assert!(folder.read(&format!("grown/plots/{name}")) == folder.read(&format!("whole/plots/{name}")), "{name}");
    }
}

#[test]
fn a_folder_can_be_written_again_after_a_kill_between_its_files() {
    let folder = folder_with_scenarios("kept-killed");
    folder.run("run small.json --out r", 0);
    let files = folder.files("r");
    fs::remove_file(folder.path("r/manifest.json")).expect("the manifest");
    fs::create_dir(folder.path("r/.partita-manifest.json.moving")).expect("the marker");
    folder
        .write("r/.partita-manifest.json.partial/manifest.json", "{")
        .write("r/.partita-manifest.json.lock", "process 1");
    folder.run("run small.json --out r", 0);
    assert_eq!(folder.files("r"), files);
}

#[test]
fn parallel_commands_add_to_one_corpus() {
    let folder = folder_with_scenarios("kept-corpus");
    let add = |number: u64| format!("corpus add kept.jsonl small.json --set /duration=\"{}ms\"", 100 + number);
    std::thread::scope(|scope| {
        for number in 0..8 {
            let (folder, add) = (&folder, &add);
            scope.spawn(move || folder.run(&add(number), 0));
        }
    });
    assert_eq!(folder.read("kept.jsonl").lines().count(), 8);
}

#[cfg(unix)]
mod unix {
    use std::process::{Command, Stdio};

    use super::*;
    use crate::support::Printed;

    /// Runs a line of the shell, in which `$0` is the program.
    fn shell(folder: &Folder, line: &str, code: i32) -> Printed {
        let mut command = Command::new("sh");
        command.args(["-c", line, env!("CARGO_BIN_EXE_partita")]).current_dir(folder.path("."));
        Printed::of(&command.output().expect("a shell"), line, code)
    }

    fn contents(folder: &Folder, name: &str) -> Vec<(String, Vec<u8>)> {
        let read = |file: String| (file.clone(), folder.bytes(&format!("{name}/{file}")));
        folder.files(name).into_iter().map(read).collect()
    }

    /// With this limit, a write beyond a few kilobytes fails as it does on a full disk.
    const FULL_DISK: &str = "trap '' XFSZ; ulimit -f 8; exec \"$0\"";

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
    fn a_full_disk_leaves_the_earlier_results_and_costs_no_verdict() {
        let folder = folder_with_scenarios("kept-full-disk");
        folder.run("run small.json --out r --report page.html", 0);
        let before = (contents(&folder, "r"), folder.bytes("page.html"));
        let printed =
            shell(&folder, &format!("{FULL_DISK} run lost.json --out r --report page.html --trace dot=small.dot"), 2);
        assert!(printed.stdout.contains("REFUTED"), "{}", printed.stdout);
        assert_eq!(printed.stderr.matches("error: cannot write").count(), 2, "{}", printed.stderr);
        assert!((contents(&folder, "r"), folder.bytes("page.html")) == before);
        assert!(folder.read("small.dot").contains("store"), "an output that fits is written");
        shell(&folder, &format!("{FULL_DISK} run lost.json --out new"), 2);
        folder.run("run lost.json --out new", 1);
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
    fn an_export_that_fails_halfway_leaves_the_earlier_file() {
        let folder = folder_with_scenarios("kept-export");
        for kind in ["binary", "jsonl", "chrome", "otlp", "shiviz"] {
            folder.run(&format!("run small.json --trace {kind}=export"), 0);
            let before = contents(&folder, ".");

            let printed = shell(&folder, &format!("{FULL_DISK} run lost.json --no-why --trace {kind}=export"), 2);
            assert!(printed.stderr.contains("error: cannot write export"), "{}", printed.stderr);
            assert!(contents(&folder, ".") == before, "{kind}");
        }
    }

    #[test]
    fn a_folder_in_use_is_refused_until_its_command_ends_in_any_way() {
        let folder = folder_with_scenarios("kept-lock");
        folder.run("sweep small.json --seeds 0..1 --out o", 0);
        let tables = folder.read("o/results.csv");
        let sweep = "sweep small.json --seeds 0..2000000000 --out o --jobs 1";
        let mut running =
            folder.command(&format!("{sweep} --resume")).stdout(Stdio::null()).spawn().expect("it runs");
        while !folder.path("o/rows.partial.jsonl").exists() {
            assert_eq!(running.try_wait().expect("a child"), None);
            std::thread::yield_now();
        }
        let refused = folder.command(sweep).output();
        let plotted = folder.command("plot o").output();
        running.kill().and_then(|()| running.wait()).expect("it is killed");
        let printed = Printed::of(&refused.expect("it runs"), sweep, 2);
        let holder = format!("o is in use by another command (process {}", running.id());
        assert!(printed.stderr.contains(&holder), "{}", printed.stderr);
        Printed::of(&plotted.expect("it runs"), "plot o", 0);
        folder.check(sweep, 2, "", "o already holds a sweep");
        assert_eq!(folder.read("o/results.csv"), tables, "the tables stay while the sweep grows");
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
    fn a_pipe_is_read_once() {
        let folder = folder_with_scenarios("kept-pipe");
        for (arguments, code) in [
            ("sweep /dev/stdin --seeds 0..2 --vary '/duration=[\"3s\",\"4s\"]'", 1),
            ("compare /dev/stdin --set-b /seed=1", 1),
            ("tolerate /dev/stdin --vary /duration=3s..4s --steps 1", 1),
        ] {
            shell(&folder, &format!("cat lost.json | \"$0\" {arguments}"), code);
        }
        folder.check("run /dev/zero", 2, "", "/dev/zero has more than 268435456 bytes");
    }

    #[test]
    fn a_link_is_written_through_and_a_file_keeps_its_permissions() {
        use std::os::unix::fs::{PermissionsExt, symlink};
        let folder = folder_with_scenarios("kept-link");
        folder.write("real.dot", "old");
        fs::set_permissions(folder.path("real.dot"), fs::Permissions::from_mode(0o600)).expect("permissions");
        symlink("real.dot", folder.path("link.dot")).expect("a link");
        folder.check("run small.json --trace dot=link.dot --report real.dot", 2, "", "would both write");
        folder.run("run small.json --trace dot=link.dot", 0);
        assert!(folder.path("link.dot").is_symlink() && folder.read("real.dot").contains("store"));
        assert_eq!(folder.path("real.dot").metadata().expect("the file").permissions().mode() & 0o777, 0o600);
    }
}
