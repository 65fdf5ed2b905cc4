//! The settings that a file may leave to their defaults: their part of the generator, the two spellings of a client without guards,
//! and the migration of stored files.

use partita::scenario::{Document, Registry, Scenario};
use partita_advice::weaknesses::Level;
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::fates::sound_system;
use super::{each_with, expecting, for_all, generator, members, remove, run, shared, weaknesses};
use crate::support::reviews::{ids, review};
use crate::support::{self, read};

/// The fields of which any one gives a client a driver.
pub const DRIVER_FIELDS: [&str; 4] = ["attempts", "attempt_timeout", "backoff", "resend_writes"];

/// The last revision whose files get other defaults when they are read.
const OLD_REVISION: u64 = 11;

/// Writes out some defaults of a generated scenario, contradicts some, and leaves some fields to theirs. It has draws of its own, so
/// the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let draws = &mut SplitMix64::new(case ^ 0x6465_6661);
    draw_transport(&mut file["network"], 2, draws);
    members(&mut file["services"]).for_each(|(_, service)| draw_transport(service, 6, draws));
    members(&mut file["clients"]).for_each(|(_, client)| draw_spelling(client, draws));

    for probe in ["readiness", "liveness"] {
        each_with(file, probe, &mut |health| {
            if health[probe].get("phase").is_none() && draws.below(2) == 0 {
                health[probe]["phase"] = json!("even");
            }
        });
    }

    if draws.below(6) == 0 {
        each_with(&mut file["services"], "guards", &mut |owner| {
            owner["guards"].as_array_mut().expect("a list").retain(|guard| guard.get("timeout").is_none());
        });
    }
}

/// Chooses between TCP and datagrams for one in so many networks or services that have no settings of TCP.
fn draw_transport(owner: &mut Json, one_in: u64, draws: &mut SplitMix64) {
    if owner.get("tcp").is_none() && draws.below(one_in) == 0 {
        owner["tcp"] = json!(draws.below(3) == 0);
    }
}

fn draw_spelling(client: &mut Json, draws: &mut SplitMix64) {
    let has_driver = DRIVER_FIELDS.iter().any(|name| client.get(name).is_some());
    if has_driver && draws.below(3) == 0 {
        client["backoff"] = json!(format!("{}ms", draws.log_uniform(5, 200)));
    }
    if has_driver && draws.below(2) == 0 {
        client["guards"] = json!([]);
    } else if client["guards"] == json!([]) && draws.below(2) == 0 {
        remove(client, &["guards"]);
    }

    if draws.below(8) == 0 {
        remove(client, &["timeout"]);
    }
}

#[test]
fn each_default_is_generated_with_its_alternative() {
    let mut files: Json = (0..300).map(generator::scenario).collect();
    let text = files.to_string();
    let mut missing = vec![
        r#""deadlines":"ignore""#,
        r#""deadlines":"propagate""#,
        r#""phase":"even""#,
        r#""phase":"random""#,
        r#""coalesce":false"#,
        r#""coalesce":true"#,
        r#""leases":false"#,
        r#""leases":true"#,
        r#""persistent":false"#,
        r#""persistent":true"#,
    ];
    missing.retain(|setting| !text.contains(setting));
    assert_eq!(missing, [""; 0]);

    let (mut networks, mut services, mut clients) = (Vec::new(), Vec::new(), Vec::new());
    for file in files.as_array_mut().expect("a list") {
        networks.push(file["network"].take());
        services.extend(members(&mut file["services"]).map(|(_, service)| service.take()));
        clients.extend(members(&mut file["clients"]).map(|(_, client)| client.take()));
    }

    for tcp in [Json::Null, json!(false), json!(true)] {
        assert!(networks.iter().any(|network| network["tcp"] == tcp), "{tcp}");
        assert!(services.iter().any(|service| service["tcp"] == tcp), "{tcp}");
    }

    let lacks = |client: &Json, names: &[&str]| names.iter().all(|name| client.get(name).is_none());
    assert!(clients.iter().any(|client| lacks(client, &["guards", "balance"]) && lacks(client, &DRIVER_FIELDS)));
    assert!(clients.iter().any(|client| client["guards"] == json!([]) && !lacks(client, &DRIVER_FIELDS)));
    assert!(clients.iter().any(|client| lacks(client, &["guards"]) && !lacks(client, &["balance"])));
    assert!(clients.iter().any(|client| lacks(client, &["timeout"])));
}

/// Returns a file without and with `"guards": []` on each client that has no other guards, or `None` if all clients have some.
fn both_spellings(file: &Json) -> Option<[Json; 2]> {
    let mut omitted = file.clone();
    let mut written = file.clone();
    for (name, client) in members(&mut omitted["clients"]) {
        if client["guards"].as_array().is_none_or(Vec::is_empty) {
            remove(client, &["guards"]);
            written["clients"][name]["guards"] = json!([]);
        }
    }
    (omitted != written).then_some([omitted, written])
}

#[test]
fn an_empty_list_of_guards_changes_no_run() {
    for_all(|file| {
        let file = expecting(file, json!(["lost_writes", { "availability": { "at_least": "90%" } }]));
        let Some(files) = both_spellings(&file) else { return false };

        let [omitted, written] = files.each_ref().map(run);
        assert_eq!(omitted.digest().value(), written.digest().value());
        assert_eq!(omitted.checks, written.checks);
        true
    });
}

/// Asserts that a hunt draws the same scenarios for both spellings, and returns those of a few seeds.
fn drawn_for_both_spellings(file: &Json) -> Vec<Json> {
    let mut file = file.clone();
    remove(&mut file, &["faults", "limits", "heal"]);
    file["swarm"] = json!("deep");
    let Some(files) = both_spellings(&file) else { return Vec::new() };

    let scenarios = files.each_ref().map(read);
    let mut drawn = Vec::new();
    for seed in 0..3 {
        let [omitted, written] = scenarios.each_ref().map(|it| support::run(it, seed).resolved);
        assert_eq!(omitted, written, "seed {seed}");
        drawn.push(omitted);
    }
    drawn
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_empty_list_of_guards_changes_no_scenario_of_a_hunt() {
    for_a_sample(32, generator::scenario, |file| !drawn_for_both_spellings(file).is_empty());

    // No client of a sound system has a driver. The premise is that the hunt has added one.
    for_a_sample(4, sound_system, |file| {
        drawn_for_both_spellings(file).iter().any(|drawn| drawn["clients"]["users"].get("attempts").is_some())
    });
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn an_empty_list_of_guards_changes_no_review() {
    for_a_sample(64, weaknesses::design, |file| {
        let Some(files) = both_spellings(file) else { return false };

        let [omitted, written] = files.each_ref().map(review);
        for level in [Level::Weakness, Level::Unclear, Level::Note] {
            assert_eq!(ids(&omitted, level), ids(&written, level), "{level:?}");
        }
        assert_eq!((omitted.runs, omitted.events), (written.runs, written.events));
        true
    });
}

/// Prints a file, and parses it as a command does, with its migration.
fn reopened(file: &Json) -> Document {
    Document::parse("stored.json", format!("{file:#}").as_bytes()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn with_old_revision(file: &Json) -> Json {
    let mut file = file.clone();
    file["revision"] = json!(OLD_REVISION);
    file
}

#[test]
fn an_old_file_is_valid_after_its_migration_and_a_second_one_changes_nothing() {
    for_all(|file| {
        let old = with_old_revision(file);
        let document = reopened(&old);
        if let Err(problems) = Scenario::read(&document, &Registry::standard()) {
            panic!("{problems}");
        }

        let migrated = document.tree().to_value();
        assert_ne!(migrated, old);
        assert_eq!(reopened(&migrated).tree().to_value(), migrated);

        // The new revision alone would make that so. The old defaults, too, are written only once.
        assert_eq!(reopened(&with_old_revision(&migrated)).tree().to_value(), migrated);
        true
    });
}

#[test]
fn a_new_resolved_scenario_is_not_migrated_and_repeats_its_run() {
    for_all(|file| {
        let first = shared(file);
        let document = reopened(&first.resolved);
        assert_eq!(document.tree().to_value(), first.resolved);

        let scenario = support::read_document(&document);
        assert_eq!(support::run(&scenario, first.seed).digest().value(), first.digest().value());
        true
    });
}
