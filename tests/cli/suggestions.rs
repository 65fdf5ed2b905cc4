//! Suggested commands work when they are pasted, and replace no file.

use std::fs::File;

use crate::support::{self, Folder, Printed, REFUTED, assert_says};

#[test]
fn suggested_files_are_new_and_distinct() {
    let folder = Folder::new("suggested-files");
    for name in ["small.json", "small-2.json", "run.html", "all/a.json", "all/b/a.json", "all/c.json"] {
        folder.write(name, REFUTED);
    }
    for (command, parts) in [
        ("run small.json", &["--out small-3.json\n", "--report run-2.html\n"][..]),
        ("suite all", &["--out small-a.1.json\n", "--out small-a.2.json\n", "--out small-c.json\n"]),
    ] {
        let printed = folder.run(command, 1).stdout;
        assert!(parts.iter().all(|part| printed.contains(part)), "{printed}");
    }
}

#[test]
fn odd_names_can_be_pasted() {
    let folder = Folder::new("suggested-names").with("-x.json", REFUTED);
    folder.check("run -- -x.json", 1, "partita shrink ./-x.json --out", "");
    folder.check("new -", 0, "-.json", "partita run ./-.json\n");
    folder.check("new a&b", 0, "a&b.json", "partita run 'a&b.json'\n");
    let explore = "explore schedules/late-store --deliveries 10ms --bound 1 --out a&b";
    folder.check(explore, 1, "partita run 'a&b/linearizable-safety.json'\n", "");
    let stdin = File::open(folder.path("-x.json")).expect("the input");
    let printed = Printed::of(&folder.command("run -").stdin(stdin).output().expect("the binary runs"), "run -", 1);
    assert!(printed.stderr.contains("pipe the scenario into them again"), "{}", printed.stderr);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_explorations_of_answers_and_of_the_help_find_a_failure() {
    let folder = Folder::new("suggested-explorations");
    let mut texts = vec![folder.run("help explore", 0).stdout];
    texts.extend(support::files_with_extension("scenarios", "json").iter().map(support::text_of));
    let parts = texts.iter().flat_map(|text| text.split(['`', '\n']));
    let commands: Vec<_> = parts.filter_map(|part| part.trim().strip_prefix("partita explore ")).collect();
    assert!(commands.len() >= 3, "{commands:?}");
    for arguments in commands {
        folder.run(&format!("explore {arguments}"), 1);
    }
}

#[test]
fn a_fault_without_an_effect_is_no_expectation() {
    assert_says(&Folder::new("suggested-idle").run("run vacuous/idle-link", 3).stdout, &[" 1 fault had no effect."]);
}
