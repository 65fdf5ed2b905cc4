//! Each command line of a release ends with its exit code, and the files that it writes have the fields and columns that they had.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use super::{ADDITIONS, RELEASES, copy, files, keep_assumptions, keep_old_defaults, promises};
use crate::support::{by_tier, in_parallel};

#[test]
fn commands_end_and_write_as_they_did() {
    let releases = by_tier(&RELEASES[..1], &RELEASES, &RELEASES);
    in_parallel(releases, |(stored, lists)| assert!(check(stored, lists) > 60));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn later_commands_end_and_write_as_they_did() {
    in_parallel(&ADDITIONS, |(stored, lists)| assert!(check(stored, lists) > 10));
}

/// Returns the number of files that it has compared.
fn check(stored: &str, lists: &[&str]) -> usize {
    let folder = copy(&format!("commands-{stored}"), "inputs");
    // The commands need this run to be inconclusive, but a read after the session's own write now tests the check.
    // So the read comes first, and overlaps the write only in some of the runs that `explore` tries.
    let read_first = folder.read("tiny.json").replace(r#""0s", "write""#, r#""6500us", "write""#);
    let read_first = read_first.replace(r#""10ms", "read""#, r#""0s", "read""#);
    // No read follows the faults then, so no run would hold unless the file accepts that.
    folder.write("tiny.json", read_first.replace(r#"{ "id":"#, r#"{ "may_miss": true, "id":"#));
    // The commands need these jobs to be late, so the file takes the upgrade step of 0.6.0.
    folder.write("jobs.json", folder.read("jobs.json").replace(r#""duration""#, r#""settle": "1s", "duration""#));
    // These files fail only under the old defaults, so they take the upgrade step of 0.7.0.
    for name in folder.files("").iter().filter(|name| name.starts_with("old-")) {
        keep_old_defaults(&folder, &[name]);
    }
    // The verdicts of these files depend on the defaults of 0.7.0.
    for name in folder.files("").iter().filter(|name| name.starts_with("assumed-")) {
        keep_assumptions(&folder, name);
    }
    folder.write("scratch/empty", "");
    let commands = lists.iter().map(|list| fs::read_to_string(promises(list)).expect("the commands"));
    let commands: String = commands.collect();
    for line in commands.lines() {
        let (code, command) = line.split_once(' ').expect("an exit code and a command");
        let (arguments, file) = command.split_once(" > ").unwrap_or((command, "scratch/printed"));
        let printed = folder.run(&without_removed_flags(arguments), code.parse().expect("an exit code"));
        folder.write(file, printed.stdout);
    }
    let mut compared = 0;
    let mut losses = Vec::new();
    for name in files(&promises(stored)) {
        // What a shrunk scenario still has is up to the search.
        let is_shrunk = name.contains("/shrunk/")
            || name.ends_with("-shrunk.json")
            || ["smaller.json", "hunted.json"].contains(&name.as_str());
        if name.starts_with("cut/") || name.starts_with("regressions/") || is_shrunk {
            continue;
        }
        let before = fs::read_to_string(promises(stored).join(&name)).unwrap_or_default();
        let Some(extension) = name.rsplit_once('.').map(|(_, extension)| extension) else { continue };
        match extension {
            "json" | "jsonl" => {
                let (before, now) = (fields(&before), fields(&folder.read(&name)));
                // The same goes for the scenarios within the results of a hunt, and for its failure, which need not have an anomaly.
                let is_found = |field: &str| {
                    let is_of_hunt = field.contains("/scenario/") || field.ends_with("/anomaly");
                    // A review chooses the fault of each finding.
                    name.starts_with("hunt") && is_of_hunt
                        || name.starts_with("review") && field.contains("/faults/*/")
                };
                // A tally lists only the verdicts that occur, and runs of one session are no longer inconclusive.
                let gone: Vec<_> = before
                    .difference(&now)
                    .filter(|field| !is_found(field) && !is_removed(field))
                    .filter(|field| !field.ends_with("/verdicts/inconclusive"))
                    // What a deep sweep covers, and whether a run holds, depends on the faults that its seeds draw.
                    .filter(|field| {
                        !(name.starts_with("deep/") && (field.contains("/cover") || field.contains("/verdicts/")))
                    })
                    // Overwritten losses are counted now, which leaves this list empty. 375d3784 has stored others.
                    .filter(|field| stored != "stored-cc420d80" || !field.contains("/not_judged/*/"))
                    .collect();
                losses.extend((!gone.is_empty()).then(|| format!("{name} has no {gone:?} any more")));
            }
            "xml" => {
                let (before, now) = (markup(&before), markup(&folder.read(&name)));
                assert!(before.is_subset(&now), "{name} had {before:?}, and has {now:?}");
            }
            // The columns of a deep sweep depend on the clients that its seeds draw.
            "csv" if name != "deep/results.csv" => {
                // TCP is the default now, and its column has its place among the others.
                let header = |text: &str| {
                    let columns = text.lines().next().unwrap_or_default().split(',');
                    Vec::from_iter(columns.filter(|column| !column.ends_with(".retransmissions"))).join(",")
                };
                let (before, now) = (header(&before), header(&folder.read(&name)));
                assert!(now.starts_with(&before), "{name}: columns are added at the end\n{before}\n{now}");
            }
            _ => assert!(folder.path(&name).exists(), "{name} is not written any more"),
        }
        compared += 1;
    }
    assert!(losses.is_empty(), "{}", losses.join("\n"));
    compared
}

/// Takes the upgrade steps of 0.7.0 in a command line.
fn without_removed_flags(arguments: &str) -> String {
    let flags = regex_lite::Regex::new(r" --edition \d| --strict").expect("a pattern");
    flags.replace_all(arguments, "").into_owned()
}

/// Whether the upgrade steps of 0.7.0 explain the absence of a field.
fn is_removed(field: &str) -> bool {
    const OF_SEARCHES: [&str; 3] = ["edition", "strict", "fails_if_strict"];
    const OLD_DEFAULTS: [&str; 5] = ["attempts", "backoff", "resend_writes", "final_reads", "settle_is_deadline"];
    // These objects list only what has occurred, and the runs are others now.
    const TALLIES: [&str; 3] = ["/messages/dropped/", "/reached/", "/touches/"];

    let name = field.rsplit('/').next().unwrap_or_default();
    OF_SEARCHES.contains(&name) || OLD_DEFAULTS.contains(&name) || TALLIES.iter().any(|tally| field.contains(tally))
}

/// The names of the elements and attributes of an XML document.
fn markup(text: &str) -> BTreeSet<String> {
    let names = regex_lite::Regex::new(r#"<\w+|\w+=""#).expect("a pattern");
    names.find_iter(text).map(|name| name.as_str().to_owned()).collect()
}

/// The fields of JSON documents, one or one a line, as paths; all entries of a list together.
fn fields(text: &str) -> BTreeSet<String> {
    let mut fields = BTreeSet::new();
    for document in serde_json::Deserializer::from_str(text).into_iter::<Value>() {
        add(&document.expect("JSON"), "", &mut fields);
    }
    fields
}

fn add(value: &Value, at: &str, fields: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => members.iter().for_each(|(key, value)| {
            let at = format!("{at}/{key}");
            add(value, &at, fields);
            fields.insert(at);
        }),
        Value::Array(entries) => entries.iter().for_each(|entry| add(entry, &format!("{at}/*"), fields)),
        _ => {}
    }
}
