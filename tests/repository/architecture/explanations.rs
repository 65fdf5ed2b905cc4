//! In `scenario/explain`, diagnosis and wording meet only in the types of `facts`.

use super::{Code, sources};

/// For each folder, the names that none of its paths may contain.
const BANNED: [(&str, &[&str]); 3] = [
    ("cause", &["words", "Text", "text"]),
    ("facts", &["words", "Text", "text", "cause", "model", "run", "observe", "judge", "Simulation", "SpanTrees"]),
    ("words", &["cause", "model", "run", "observe", "lead", "FaultReport", "Simulation", "SpanTrees", "History"]),
];

fn banned_names(folder: &str, code: &Code) -> Vec<String> {
    let banned = BANNED.iter().find(|(name, _)| *name == folder).map_or(&[][..], |(_, banned)| banned);
    // A single name is a variable.
    let parts = code.paths.iter().filter(|path| path.len() > 1).flatten();
    parts.filter(|part| banned.contains(&part.as_str())).cloned().collect()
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
    let found = |folder, code| banned_names(folder, &Code::of_statements(code));
    assert_eq!(found("words", "use crate::scenario::explain::{cause::Explainer, facts::A};"), ["cause"]);
    assert_eq!(found("cause", "use crate::check::finding::{Finding, Text};"), ["Text"]);
}
