//! The guides for contributors and the workflows agree with the repository.

use crate::support::{files_below, root, text_of};

/// Returns the words between backticks, outside fenced blocks.
fn code_words(page: &str) -> impl Iterator<Item = &str> {
    page.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2)).flat_map(str::split_whitespace)
}

/// Whether a word is the name of a source file, or a path from the top of the repository.
fn is_path(word: &str) -> bool {
    let extensions = [".rs", ".js", ".mjs", ".css", ".md", ".toml", ".yml"];
    extensions.iter().any(|extension| word.ends_with(extension))
        || word.split_once('/').is_some_and(|(top, _)| top != "target" && root().join(top).is_dir())
}

/// A guide may shorten a path to its last components, such as `picture/signs.js`.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_guides_name_only_files_that_exist() {
    // These names stand for the tests of any module, and for the files of any release.
    let is_placeholder = |word: &str| word == "x/tests.rs" || word.contains("COMMIT");
    let files = files_below(root());
    let exists = |word: &str| files.iter().flat_map(|file| file.ancestors()).any(|path| path.ends_with(word));
    for guide in ["docs/CONTRIBUTING.md", "docs/internals/architecture.md"] {
        let page = text_of(guide);
        let paths: Vec<_> = code_words(&page).filter(|word| is_path(word) && !is_placeholder(word)).collect();
        assert!(!paths.is_empty(), "no paths were recognised in {guide}");
        let missing: Vec<_> = paths.into_iter().filter(|word| !exists(word)).collect();
        assert!(missing.is_empty(), "{guide} names files that do not exist: {missing:?}");
    }
}

/// The registry refuses a package whose dependencies it does not have yet.
#[test]
fn the_first_release_publishes_every_package_after_its_dependencies() {
    let guide = text_of("docs/CONTRIBUTING.md");
    let (_, section) = guide.split_once("## Publishing").expect("a section on publishing");
    let commands = section.lines().take_while(|line| !line.starts_with('#')).filter(|line| line.starts_with("    "));
    let order: Vec<_> =
        commands.flat_map(|line| line.split([' ', ';'])).filter(|word| word.starts_with("partita")).collect();

    let manifests = files_below("src").into_iter().filter(|file| file.ends_with("Cargo.toml"));
    let manifests = manifests.chain([root().join("Cargo.toml")]).map(text_of);
    let manifests: Vec<_> = manifests.filter(|manifest| !manifest.contains("publish = false")).collect();
    assert_eq!(order.len(), manifests.len(), "the guide publishes {order:?}");
    for manifest in &manifests {
        let name = manifest.lines().find_map(|line| line.strip_prefix("name = ")).expect("a name").trim_matches('"');
        let position = order.iter().position(|it| *it == name).unwrap_or_else(|| panic!("{name} is not published"));
        // Cargo does not publish a development dependency that has only a path.
        let published = manifest.lines().filter(|line| !line.contains("{ path =") || line.contains("version"));
        let keys = published.filter_map(|line| line.split([' ', '.']).next());
        for dependency in keys.filter(|key| key.starts_with("partita-")) {
            assert!(order[..position].contains(&dependency), "{name} is published before {dependency}");
        }
    }
}

/// GitHub removes the runners of Ubuntu 22.04 in April 2027 (actions/runner-images issue 14254), and has removed earlier ones.
#[test]
fn no_workflow_uses_a_retired_runner() {
    for workflow in files_below(".github/workflows") {
        for label in text_of(&workflow).split("ubuntu-").skip(1) {
            let year = label.split('.').next().and_then(|year| year.parse::<u32>().ok());
            assert!(year.is_none_or(|year| year >= 24), "{} uses a runner before Ubuntu 24.04", workflow.display());
        }
    }
}
