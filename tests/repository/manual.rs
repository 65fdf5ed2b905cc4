//! What the pages quote is what the binaries print, and what they explain is all of the example.
//!
//! A quotation is a fenced block that begins with "```console", and then "$ " and the command. Its lines are lines of what the
//! command prints, in that order; a line "..." stands for those that are left out, and blank lines are free. A block that begins with
//! "```json " and a name is a file; the commands of its page run in a folder with these files, those of other pages in the root.

use std::path::{Path, PathBuf};
use std::process::Command;

use regex_lite::Regex;
use serde_json::Value;

use crate::support::{Folder, files_below, files_with_extension, relative_name, root, scratch, text_of};

/// Returns the paths of the README and of all pages of the manual.
fn pages() -> Vec<String> {
    let pages = files_with_extension("docs", "md");
    pages.iter().map(|path| relative_name(path, "")).chain(["README.md".to_owned()]).collect()
}

/// A quotation: the command, and the lines of its output.
#[derive(Debug, PartialEq, Eq)]
struct Quotation<'a> {
    command: &'a str,
    lines: Vec<&'a str>,
}

fn quotations(page: &str) -> Vec<Quotation<'_>> {
    let mut lines = page.lines();
    let mut found = Vec::new();
    while let Some(line) = lines.next() {
        if line == "```console" {
            let command = lines.next().and_then(|line| line.strip_prefix("$ ")).expect("a command after a prompt");
            found.push(Quotation { command, lines: lines.by_ref().take_while(|line| *line != "```").collect() });
        }
    }
    found
}

/// The files of a page: names and contents.
fn files(page: &str) -> Vec<(&str, String)> {
    let mut lines = page.lines();
    let mut found = Vec::new();
    while let Some(line) = lines.next() {
        if let Some(name) = line.strip_prefix("```json ") {
            let content: Vec<_> = lines.by_ref().take_while(|line| *line != "```").collect();
            found.push((name, content.join("\n")));
        }
    }
    found
}

/// Where the commands of a page run.
fn folder(page: &str, text: &str) -> PathBuf {
    let files = files(text);
    if files.is_empty() {
        return root().to_owned();
    }
    let folder = scratch(page);
    std::fs::create_dir_all(&folder).expect("a folder for the page");
    for (name, content) in files {
        let file = folder.join(name);
        std::fs::create_dir_all(file.parent().expect("in the folder")).expect("a folder for the file");
        std::fs::write(file, content).expect("a file of the page");
    }
    folder
}

/// The first quoted line that is not printed where it should be: after the lines before it, and next to them unless
/// something is left out there.
fn missing<'a>(quoted: &[&'a str], printed: &str) -> Option<&'a str> {
    let mut rest = printed.lines().filter(|line| !line.is_empty());
    let mut may_skip = true;
    for &line in quoted.iter().filter(|line| !line.is_empty()) {
        let is_next = match line {
            "..." => true,
            _ if may_skip => rest.any(|printed| printed == line),
            _ => rest.next() == Some(line),
        };
        if !is_next {
            return Some(line);
        }
        may_skip = line == "...";
    }
    None
}

/// What a command line of ours prints, both streams.
fn printed(command: &str, folder: &Path) -> String {
    // Quotes are for the shell.
    let mut words = command.split(' ').map(|word| word.trim_matches('\''));
    let program = match words.next() {
        Some("partita") => PathBuf::from(env!("CARGO_BIN_EXE_partita")),
        // Cargo builds examples before it runs tests, next to the binaries.
        Some("register") => Path::new(env!("CARGO_BIN_EXE_partita"))
            .with_file_name("examples")
            .join(format!("register{}", std::env::consts::EXE_SUFFIX)),
        program => panic!("no program {program:?} is known"),
    };
    let output = Command::new(&program).args(words).current_dir(folder).output();
    let output = output.unwrap_or_else(|error| {
        panic!("{}: {error} (cargo build --profile ci --example register)", program.display())
    });
    [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("UTF-8")).concat()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn what_the_pages_quote_is_printed() {
    let (mut quoted, mut wrong) = (0, String::new());
    for page in pages() {
        let text = text_of(&page);
        let folder = folder(&page, &text);
        for Quotation { command, lines } in quotations(&text) {
            let printed = printed(command, &folder);
            if let Some(line) = missing(&lines, &printed) {
                wrong += &format!(
                    "{page} quotes what `{command}` does not print there:\n{line}\n\nit prints:\n{printed}\n"
                );
            }
            quoted += 1;
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    assert!(quoted >= 30, "only {quoted} quotations were found");
}

#[test]
fn every_line_of_the_example_is_explained() {
    let (example, page) = (text_of("examples/register.rs"), text_of("docs/your-own-protocol.md"));
    let shown: Vec<_> = page.lines().filter(|line| line.starts_with("    ")).map(str::trim).collect();
    let code = example.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//"));
    let unexplained: Vec<_> = code.filter(|line| !shown.contains(line)).collect();
    assert!(unexplained.is_empty(), "not in docs/your-own-protocol.md:\n{}", unexplained.join("\n"));
}

#[test]
fn a_false_quotation_is_found() {
    let check =
        |quoted: &[&str], expected| assert_eq!(missing(quoted, "one\n\ntwo\nthree\nfour\n"), expected, "{quoted:?}");
    check(&["one", "two", "", "three"], None);
    check(&["two", "three"], None);
    check(&["two", "...", "four"], None);
    check(&["one", "three"], Some("three"));
    check(&["one", "...", "five"], Some("five"));
    check(&["...", "three", "two"], Some("two"));
    check(&["thre"], Some("thre"));

    let page = "text\n```console\n$ partita list\none\n\ntwo\n```\nmore\n```\nno quotation\n```\n";
    assert_eq!(quotations(page), [Quotation { command: "partita list", lines: vec!["one", "", "two"] }]);
}

#[test]
fn the_pages_on_libraries_and_async_code_show_the_tested_programs() {
    for (page, example) in [("testing-a-library", "consensus/examples/minimal"), ("async", "async/examples/wallet")] {
        let (page, source) = (text_of(format!("docs/{page}.md")), text_of(format!("examples/{example}.rs")));
        let (program, _) = source.split_once("\n#[test]").expect("a test at its end");
        assert!(page.contains(program) && page.contains(&text_of(format!("examples/{example}.json"))), "{example}");
    }
}

#[test]
fn the_readme_and_the_tutorial_show_the_shop_of_the_examples() {
    let tutorial = "docs/design-tutorial.md";
    for (page, example) in [("README.md", "shop"), (tutorial, "shop"), (tutorial, "shop-repaired")] {
        assert!(text_of(page).contains(&text_of(format!("examples/{example}.json"))), "{page}: {example}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_first_command_of_the_readme_succeeds() {
    let readme = text_of("README.md");
    let arguments = readme.lines().find_map(|line| line.strip_prefix("    cargo run -- ")).expect("a command");
    let output = Command::new(env!("CARGO_BIN_EXE_partita")).args(arguments.split(' ')).current_dir(root()).output();
    let output = output.expect("the program runs");
    assert_eq!(output.status.code(), Some(0));

    // The first fenced block quotes its output.
    let quoted: Vec<_> = readme.split("```").nth(1).expect("a fenced block").lines().skip(1).collect();
    assert_eq!(missing(&quoted, &String::from_utf8_lossy(&output.stdout)), None);
}

#[test]
fn every_field_of_the_json_of_a_run_is_described() {
    let printed = Folder::new("manual-json").run("run first/ten-requests --format json", 0).stdout;
    let run: Value = serde_json::from_str(&printed).expect("JSON");
    let page = text_of("docs/reference/command-line.md");

    for part in [&run, &run["messages"], &run["operations"], &run["checks"][0], &run["faults"][0]] {
        for field in part.as_object().expect("an object").keys() {
            assert!(page.contains(&format!("`{field}`")), "docs/reference/command-line.md lacks {field}");
        }
    }
}

/// This covers messages, the help of commands and comments. `.ci/book` checks the links between pages.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_sources_name_only_pages_that_exist() {
    let page = Regex::new(r"\bdocs/[\w/-]+\.md").expect("a pattern");
    let mut named = 0;
    for file in ["src", "scenarios", "examples", "benches", ".ci"].into_iter().flat_map(files_below) {
        let bytes = std::fs::read(&file).expect("a source");
        for line in String::from_utf8_lossy(&bytes).lines().filter(|line| line.contains("docs/")) {
            for name in page.find_iter(line).map(|found| found.as_str()) {
                assert!(root().join(name).is_file(), "{} names {name}, which does not exist", file.display());
                named += 1;
            }
        }
    }
    assert!(named > 20, "only {named} names of pages were found");
}
