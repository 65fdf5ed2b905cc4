//! In `scenario/explain`, diagnosis and wording meet only in the types of `facts`.

use super::{source, sources};

/// For each folder, the names that none of its paths may contain.
const BANNED: [(&str, &[&str]); 3] = [
    ("cause", &["words", "Text", "text"]),
    ("facts", &["words", "Text", "text", "cause", "model", "run", "observe", "judge", "Simulation", "SpanTrees"]),
    ("words", &["cause", "model", "run", "observe", "lead", "FaultReport", "Simulation", "SpanTrees", "History"]),
];

fn banned_names(folder: &str, code: &str) -> Vec<String> {
    let banned = BANNED.iter().find(|(name, _)| *name == folder).map_or(&[][..], |(_, banned)| banned);
    // A single name is a variable.
    source::paths(code)
        .into_iter()
        .filter(|path| path.len() > 1)
        .flatten()
        .filter(|part| banned.contains(&part.as_str()))
        .collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn words_never_see_the_run_and_causes_build_no_sentence() {
    for (folder, _) in BANNED {
        let prefix = ["scenario", "explain", folder].map(str::to_owned);
        let files: Vec<_> = sources().iter().filter(|file| file.place.starts_with(&prefix)).collect();
        assert!(!files.is_empty(), "{folder}");
        for file in files {
            assert_eq!(banned_names(folder, &file.code), [""; 0], "{}", file.place.join("/"));
        }
    }
}

#[test]
fn a_look_at_the_run_and_a_sentence_are_found() {
    assert_eq!(banned_names("words", "use crate::scenario::explain::{cause::Explainer, facts::A};"), ["cause"]);
    assert_eq!(banned_names("cause", "use crate::check::finding::{Finding, Text};"), ["Text"]);
}
