//! No test is left out by accident.

use std::path::{Path, PathBuf};

use crate::support::{files_with_extension, relative_name, root, text_of};

/// The files whose assertions need all of their many runs.
const ONLY_SLOW: [&str; 44] = [
    "tests/checks/isolation.rs",
    "tests/cli/calls.rs",
    "tests/cli/courses.rs",
    "tests/cli/hunt_without_faults.rs",
    "tests/cli/long_runs.rs",
    "tests/cli/repairs/origins.rs",
    "tests/cli/repairs/own_kind.rs",
    "tests/cli/repairs.rs",
    "tests/cli/reviewed_repairs.rs",
    "tests/cli/why.rs",
    "tests/explore/drivers.rs",
    "tests/explore/repairs.rs",
    "tests/explore/walks.rs",
    "tests/explore/weaknesses/bad_requests.rs",
    "tests/explore/weaknesses/data.rs",
    "tests/explore/weaknesses/isolation.rs",
    "tests/explore/weaknesses/pairs.rs",
    "tests/explore/weaknesses/reach.rs",
    "tests/explore/weaknesses/recovery.rs",
    "tests/explore/weaknesses/redundancy.rs",
    "tests/laws/blame.rs",
    "tests/laws/bounds.rs",
    "tests/laws/dilution.rs",
    "tests/laws/expectations.rs",
    "tests/laws/guards.rs",
    "tests/laws/hunting.rs",
    "tests/laws/locks.rs",
    "tests/laws/memory.rs",
    "tests/laws/reaction.rs",
    "tests/laws/remedies.rs",
    "tests/laws/repairs.rs",
    "tests/laws/weaknesses.rs",
    "tests/processes/templates.rs",
    "tests/real/calls.rs",
    "tests/real/channels.rs",
    "tests/real/shop.rs",
    "tests/repository/kinds.rs",
    "tests/scenarios/papers.rs",
    "tests/services/notices.rs",
    "tests/services/overload.rs",
    "tests/services/strategies.rs",
    "tests/services/swarm.rs",
    "tests/stores/orders.rs",
    "tests/stores/raft.rs",
];

/// Returns the file that has to declare the modules in a folder.
fn parent_module(folder: &Path) -> PathBuf {
    let candidates = [folder.join("main.rs"), folder.with_extension("rs")];
    candidates.into_iter().find(|file| file.exists()).unwrap_or_else(|| folder.join("mod.rs"))
}

#[test]
fn every_file_of_tests_is_compiled() {
    let manifest = text_of("Cargo.toml");

    for file in files_with_extension("tests", "rs") {
        if manifest.contains(&format!("path = \"{}\"", relative_name(&file, root()))) {
            continue;
        }

        let module = if file.ends_with("mod.rs") { file.parent().expect("a folder") } else { &file };
        let declaration = format!("mod {};", module.file_stem().expect("a name").display());
        let parent = parent_module(module.parent().expect("a folder"));
        assert!(text_of(&parent).contains(&declaration), "add `{declaration}` to {}", parent.display());
    }
}

#[test]
fn the_quick_tier_omits_no_file_unnoticed() {
    let mut skipped = Vec::new();

    for file in files_with_extension("tests", "rs") {
        let text = text_of(&file);
        let attributes: Vec<_> = text.lines().map(str::trim).filter(|line| line.starts_with("#[")).collect();
        let tests = attributes.iter().filter(|line| **line == "#[test]").count();
        let ignored = attributes.iter().filter(|line| line.contains("ignore")).count();

        if tests > 0 && tests == ignored {
            skipped.push(relative_name(&file, root()));
        }
    }

    assert_eq!(
        skipped, ONLY_SLOW,
        "`cargo test` should run something of each file; use `by_tier`, or add the file to ONLY_SLOW"
    );
}
