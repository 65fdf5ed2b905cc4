//! Files that are wrong: each is refused with its place and a way out, and nothing panics.

use crate::support::{Folder, SMALL, assert_says};

#[test]
fn a_misspelt_field_has_a_caret_and_a_suggestion() {
    let folder = Folder::new("misspelt").with("split.json", SMALL.replace("\"timeout\"", "\"timout\""));
    let expected = r#"error: unknown field "timout"
  --> split.json:13:7 (at /clients/shoppers/timout)
   |
13 |       "timout": "1s"
   |       ^^^^^^^^ did you mean "timeout"?
   |
   = help: known fields: calls, zone, prefer, arrivals, operations, endpoints, transactions, keys, size, reply_size, patience, answers and 10 more
"#;
    let printed = folder.run("validate split.json", 2);
    assert_eq!(printed.stderr, expected, "\n{}", printed.stderr);
}

#[test]
fn a_mistake_on_the_command_line_is_not_blamed_on_the_file() {
    let folder = Folder::new("flagged").with("a.json", SMALL);
    folder.check("run a.json --set /duration=true", 2, "", "found true (from --set /duration)\n");
    let says = "no kind of service is named \"rafft\" (from --set /services/store)\n";
    folder.check(r#"run a.json --set /services/store={"rafft":{}}"#, 2, "", says);
    folder.check("run a.json --seeds 0..9", 2, "", "for many seeds, use 'partita sweep'");
    folder.write("b.json", SMALL.replace("\"timeout\"", "\"timout\""));
    folder.check("run b.json --set /seed=3", 2, "", "unknown field \"timout\"\n");
}

/// Problems of form do not hide unknown names elsewhere, and make no name unknown that stands in a broken part.
#[test]
fn all_problems_are_reported_at_once() {
    let folder = Folder::new("at-once");
    let text = r#"{
        "version": 1, "title": "Wrong in many ways", "duration": "20 ticks",
        "services": { "store": { "majority_register": { "replicas": "three" } } },
        "clients": { "x": { "calls": "stoer", "arrivals": { "poisson": "9/s" }, "operations": { "read": 1 } } },
        "faults": [
            { "crash": { "where": ["store-9"], "at": "1s" } },
            { "crash": { "where": { "one": { "of": "sotre" } }, "at": "1s" } },
            { "pause": { "where": ["y"] } }
        ]
    }"#;
    folder.write("many.json", text);
    let printed = folder.run("validate many.json", 2);
    let said: Vec<_> = printed.stderr.lines().filter(|line| line.starts_with("error:")).collect();
    let expected = [
        "error: expected a duration above zero such as \"250ms\", found \"20 ticks\"",
        "error: expected a whole number from 3 to 1001, found \"three\"",
        "error: no service is named \"stoer\"",
        "error: no service is named \"sotre\"",
        "error: the field \"at\" is missing",
    ];
    assert_eq!(said, expected, "\n{}", printed.stderr);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn what_is_no_scenario_is_refused() {
    let folder = Folder::new("syntax");
    let check = |text: &[u8], says: &str| {
        folder.write("bad.json", text);
        for command in ["validate", "run"] {
            folder.check(&format!("{command} bad.json"), 2, "", says);
        }
    };
    check(b"", "error: the file is empty: a JSON value is expected\n --> bad.json:1:1\n");
    check(b" \n\n", "error: the file is empty");
    check(&SMALL.as_bytes()[..SMALL.len() / 2], "the end of the file");
    check(&SMALL.as_bytes()[..SMALL.len() - 3], "error: the file ends inside the object opened on line 1");
    check(b"\xef\xbb\xbf{}", "the field \"version\" is missing");
    check(&[b"Split brain\n\n", SMALL.as_bytes()].concat(), "remove everything above line 3");
    check(b"{ \"title\": \"\xff\" }", "error: the file is not UTF-8 text: byte 12 is 0xff");
    check(&[0; 64], "error: expected a value");
    check(&"[".repeat(10_000).into_bytes(), "error: nested too deeply: the limit is 128 levels");
    check(&"{\"a\":".repeat(10_000).into_bytes(), "error: nested too deeply: the limit is 128 levels");
    check(b"[]", "error: expected an object, found an empty list");
    check(b"null", "error: expected an object, found null");
    check(b"{}", "the field \"version\" is missing");
    check(b"{ // here\n }", "JSON has no comments");
}

#[test]
fn a_scenario_is_the_same_however_it_was_saved() {
    let folder = Folder::new("saved");
    let utf_16 = format!("\u{feff}{SMALL}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    folder.write("small.json", SMALL);
    let digest = folder.digest("run small.json");
    let marked = [b"\xef\xbb\xbf", SMALL.as_bytes()].concat();
    let typed = SMALL.replace("\"2ms\"", "\"2000 \u{b5}s\"").replace("\"1s\"", "\"1000\u{a0}ms\"").into_bytes();
    for saved in [marked, utf_16, typed] {
        folder.write("saved.json", saved);
        assert_eq!(folder.digest("run saved.json"), digest);
    }
}

/// The small scenario with one part of its text replaced; every file must be refused so.
fn check_changed(folder: &Folder, from: &str, to: &str, says: &str) {
    let text = SMALL.replacen(from, to, 1);
    assert_ne!(text, SMALL, "{from:?} is not in the scenario");
    folder.write("bad.json", text);
    folder.check("validate bad.json", 2, "", says);
    folder.check("run bad.json", 2, "", says);
}

#[test]
fn keys_that_occur_twice_are_refused() {
    let folder = Folder::new("duplicates");
    let check = |from: &str, to: &str, says: &str| check_changed(&folder, from, to, says);
    check("\"seed\": 5", "\"seed\": 5, \"seed\": 6", "error: the key \"seed\" was already given on line 4");
    check("\"store\": {", "\"store\": {}, \"store\": {", "error: the key \"store\" was already given on line 7");
    check("\"seed\": 5", "\"seed\": 5, \"s\\u0065ed\": 6", "error: the key \"seed\" was already given on line 4");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn absurd_numbers_are_refused() {
    let folder = Folder::new("numbers");
    let check = |from: &str, to: &str, says: &str| check_changed(&folder, from, to, says);
    check("\"seed\": 5", "\"seed\": 1e400", "the number 1e400 is too large");
    check("\"seed\": 5", "\"seed\": 18446744073709551616", "(at /seed)");
    check("\"seed\": 5", "\"seed\": -1", "(at /seed)");
    check("\"seed\": 5", "\"seed\": 0.5", "(at /seed)");
    check("\"version\": 1", "\"version\": 2", "expected the number 1, found the number 2");
    check("\"version\": 1", "\"version\": \"1\"", "expected the number 1, found \"1\"");
    let replicas = "\"replicas\": 3";
    for absurd in ["0", "-3", "2.5", "18446744073709551616", "1e9"] {
        check(replicas, &format!("\"replicas\": {absurd}"), "(at /services/store/majority_register/replicas)");
    }
    for absurd in ["-2s", "1e300h", "99999999999999999999h", "2 parsecs", "", "∞"] {
        check("\"2s\"", &format!("\"{absurd}\""), "bad.json:5:15 (at /duration)");
    }
    for absurd in ["0/s", "-1/s", "1e30/s", "1/fortnight", "NaN/s"] {
        check("100/s", absurd, "(at /clients/shoppers/arrivals/poisson)");
    }
    check("\"read\": 0.5", "\"read\": -0.5", "(at /clients/shoppers/operations/read)");
    check("\"read\": 0.5, \"write\": 0.5", "\"read\": 0", "needs a weight above 0");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_longest_times_do_no_harm() {
    let folder = Folder::new("long").with("small.json", SMALL);
    let budget = "--set /limits={\"events\":20000}";
    let check = |changes: &str, code| folder.run(&format!("run small.json {budget} {changes}"), code);
    check("--set /duration=\"18446744073s\"", 3);
    check("--set /settle=\"18446744073s\"", 0);
    check("--set /clients/shoppers/timeout=\"18446744073s\"", 0);
    check("--set /network/latency=\"18446744073s\"", 3);
    check("--set /clients/shoppers/backoff=\"18446744073s\"", 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn names_that_mean_nothing_are_refused() {
    let folder = Folder::new("names");
    let check = |from: &str, to: &str, says: &str| check_changed(&folder, from, to, says);
    check("\"calls\": \"store\"", "\"calls\": \"stoer\"", "no service is named \"stoer\"");
    check("\"calls\": \"store\"", "\"calls\": \"stoer\"", "did you mean \"store\"?");
    check("majority_register", "majority_registre", "did you mean \"majority_register\"?");
    check("[\"linearizable\"]", "[\"linearisable\"]", "did you mean \"linearizable\"?");
    check("\"shoppers\"", "\"store-1\"", "the name \"store-1\" is taken by a replica or a client");
    check("\"store\": {", "\"Store\": {", "a name must begin with a-z");
    let faults = |list: &str| format!("\"faults\": [{list}], \"seed\": 5");
    check(
        "\"seed\": 5",
        &faults(r#"{ "crash": { "where": ["stor-0"], "at": "1s" } }"#),
        "no node is named \"stor-0\"",
    );
    check("\"seed\": 5", &faults(r#"{ "crash": { "where": ["store-0"], "at": "9s" } }"#), "(at /faults/0)");
    check("\"seed\": 5", &faults(r#"{ "crush": { "where": ["store-0"], "at": "1s" } }"#), "did you mean \"crash\"?");
}

#[test]
fn what_cannot_be_read_is_refused() {
    let folder = Folder::new("unreadable");
    folder.check("run missing.json", 2, "", "there is no file and no bundled scenario missing.json");
    std::fs::create_dir(folder.path("folder")).expect("a folder");
    folder.check("run folder", 2, "", "error: the folder folder has no scenario.json");
    folder.check("validate folder", 2, "", "error: the folder folder has no scenario files");
}

#[test]
#[cfg(unix)]
fn a_file_that_one_may_not_read_is_refused() {
    use std::os::unix::fs::PermissionsExt;
    let folder = Folder::new("forbidden").with("small.json", SMALL);
    std::fs::set_permissions(folder.path("small.json"), std::fs::Permissions::from_mode(0o0)).expect("permissions");
    // Root reads it all the same.
    match std::fs::read(folder.path("small.json")) {
        Ok(_) => folder.run("run small.json", 0),
        Err(_) => folder.check("run small.json", 2, "", "error: cannot read small.json: "),
    };
}

/// Control characters make an SVG file malformed, and a terminal obeys them when it prints any other file.
#[test]
fn no_file_contains_the_control_characters_of_a_scenario() {
    let folder = Folder::new("control-characters");
    let text = r#"{
        "version": 1, "title": "red \u001b[31m", "story": "\u0007", "duration": "1s",
        "services": { "store": { "single": {} } },
        "clients": { "c": { "calls": "store", "arrivals": { "constant": "9/s" }, "operations": { "write": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] },
        "sweep": { "grid": { "/title": ["red \u001b[31m \uffff", "plain"] } }
    }"#;
    folder.write("a.json", text);
    folder.run("sweep a.json --seeds 0..2 --series 250ms --out swept", 0);
    folder.run("plot swept", 0);
    let traces = ["jsonl", "chrome", "otlp", "shiviz", "dot"].map(|form| format!("--trace {form}=run/trace.{form}"));
    folder.run(&format!("run a.json --out run --report run/run.html {}", traces.join(" ")), 0);
    let mut drawn = String::new();
    for inner in ["swept", "swept/plots", "run"] {
        let files = folder.files(inner).into_iter().map(|file| format!("{inner}/{file}"));
        for file in files.filter(|file| folder.path(file).is_file() && !file.ends_with(".bin")) {
            let text = folder.read(&file);
            assert!(!text.contains(['\u{1b}', '\u{7}']), "{file}");
            drawn += if file.ends_with(".svg") { &text } else { "" };
        }
    }
    assert!(drawn.contains(r"red \u001b[31m \uffff"), "{drawn}");
}

#[test]
fn whole_numbers_of_a_history_may_have_a_point() {
    let folder = Folder::new("whole-numbers");
    let check = |session: &str, code: i32, says: &str| {
        let line = format!(
            r#"{{"id":"a-0","session":{session},"intended_ns":1e3,"invoked_ns":1000.0,"completed_ns":"2000","operation":"write","key":0.0,"outcome":"ok","value":1}}
{{"id":"a-1","session":1,"intended_ns":3000,"invoked_ns":3000,"completed_ns":4000,"operation":"read","key":0,"outcome":"ok","found":1}}"#
        );
        assert_says(&folder.write("history.jsonl", line).run("history history.jsonl", code).stderr, &[says]);
    };
    check("1.0", 0, "");
    for wrong in ["1.5", "-1", "\"one\"", "1e300", "null"] {
        check(wrong, 2, "\"session\" must be a 64-bit integer that is not negative, found ");
    }
}
