//! The files that a scenario does not have in today's form: tables, and the scenarios of earlier releases.

use std::sync::atomic::{AtomicU64, Ordering};

use partita_scenario::Registry;
use serde_json::json;

use super::{JSON, fuzz, read_scenario};
use crate::support::{files_below, scratch};

#[test]
fn tables() {
    static FILES: AtomicU64 = AtomicU64::new(0);
    const WORDS: &[&str] =
        &[",", ";", "\t", "|", "\"", "# ", "\r\n", "\u{feff}", "ms", "/min", "-", "T", "+02:00", " PM", "Total", "é"];
    let corpus = [
        "a,b\n1,0.5\n2,20\n3,7\n",
        "Requests\n\na;b\n2023-11-30 23:59:59,5;1.024\n2023-12-01 00:00:01;7\n",
        "a,b\n30/Nov/2023:10:00:00 +0100,4\n30/Nov/2023:10:00:02 +0100,5\n",
        "| | a | b |\n|---|---|---|\n| a | 1 | 70 |\n| b | 72 | - |\n",
        "time,rate\n0,600/min\n5m,20\n",
    ];

    fuzz(corpus.map(|text| text.as_bytes().to_vec()).to_vec(), WORDS, 50, |bytes| {
        // The command line reads each path only once.
        let name = format!("fuzzed-table-{:x}", FILES.fetch_add(1, Ordering::Relaxed));
        let paths = ["csv", "json"].map(|ending| scratch(format!("{name}.{ending}")));
        let table = format!("{name}.csv");
        let mut file = json!({
            "version": 1, "title": "", "duration": "1s", "services": { "db": { "single": {} } },
            "hosts": { "zones": { "a": {}, "b": {} } },
            "clients": { "c": { "calls": "db", "arrivals": { "poisson": "1/s" }, "operations": { "read": 1 } } },
        });
        match bytes.len() % 4 {
            0 => file["clients"]["c"]["arrivals"] = json!({ "log": { "file": table, "time": "a", "size": "b" } }),
            1 => file["clients"]["c"]["arrivals"] = json!({ "schedule": { "file": table } }),
            2 => file["network"] = json!({ "round_trips": { "file": table, "unit": "ms" } }),
            _ => file["network"] = json!({ "latency": { "samples": { "file": table, "column": 2, "unit": "ms" } } }),
        }
        std::fs::write(&paths[0], bytes).unwrap();
        std::fs::write(&paths[1], file.to_string()).unwrap();

        let arguments = ["partita", "validate", paths[1].to_str().unwrap()].map(Into::into);
        let mut errors = Vec::new();
        partita::cli::run_with(&Registry::standard(), arguments, &mut Vec::new(), &mut errors, false);
        paths.iter().for_each(|path| std::fs::remove_file(path).unwrap());

        let says = String::from_utf8_lossy(&errors).replace(&name, "");
        assert!(!says.contains("bug in Partita"), "{says}");
        says
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn scenarios_of_earlier_releases() {
    let stored = files_below("tests/promises").into_iter().filter(|file| {
        let path = file.to_string_lossy();
        path.contains("stored-") && (path.ends_with("scenario.json") || path.ends_with("-shrunk.json"))
    });
    fuzz(stored.map(|file| std::fs::read(file).unwrap()).collect(), JSON, 100, read_scenario);
}
