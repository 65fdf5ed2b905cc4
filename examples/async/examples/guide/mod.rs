//! Runs the commands of docs/async.md.

use partita::scenario::Registry;

pub(crate) const TEXT: &str = include_str!("../../../../docs/async.md");

/// Runs the commands that begin with `program`, each of which has to refute its scenario. Returns what they print.
pub(crate) fn run_commands(program: &str, registry: &Registry) -> Vec<String> {
    let folder = std::env::temp_dir().join(format!("partita-guide-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();

    // The last section is about the package itself, whose tests run its command.
    let (sections, _) = TEXT.split_once("## tower").unwrap();

    let mut outputs = Vec::new();
    for command in sections.lines().filter_map(|line| line.trim_start().strip_prefix(program)) {
        let words = ["guide"].into_iter().chain(command.split(' ')).map(|word| match word {
            "wallet.json" => "examples/wallet.json".into(),
            "small.json" | "run.html" => folder.join(word).into_os_string(),
            _ => word.into(),
        });

        let mut output = Vec::new();
        assert_eq!(
            partita::cli::run_with(registry, words, &mut output, &mut std::io::stderr(), false),
            1,
            "{command}"
        );
        outputs.push(String::from_utf8(output).unwrap());
    }

    std::fs::remove_dir_all(folder).unwrap();
    outputs
}

/// The steps of a story are the second paragraph of a hunt's output.
pub(crate) fn assert_quotes_steps(output: &str) {
    assert!(TEXT.contains(output.split("\n\n").nth(1).unwrap()), "the guide quotes this story:\n{output}");
}
