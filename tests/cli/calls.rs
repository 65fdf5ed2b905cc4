//! The searches on designs with `tcp` and `dependencies`.

use serde_json::{Value as Json, json};

use crate::support::{Folder, assert_says, bundled_file, on_one_line};

/// Returns what a command prints, without line breaks.
fn printed(folder: &Folder, arguments: &str, code: i32) -> String {
    on_one_line(&folder.run(arguments, code).stdout)
}

fn store_behind_api(guards: Json) -> Json {
    json!({
        "version": 1, "title": "t", "duration": "3s",
        "network": { "tcp": { "multiplexed": true, "reconnect_backoff": {} } },
        "services": {
            "db": { "single": {} },
            "api": { "handler": {
                "dependencies": { "db": { "guards": guards, "pool": 8 } },
                "steps": [{ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "db" }] } }],
            } },
        },
        "clients": { "u": { "calls": "api", "arrivals": { "poisson": "30/s" }, "operations": { "read": 1, "append": 1 }, "guards": [] } },
        "hypothesis": { "always": ["linearizable"] },
    })
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_starved_pool_is_found_explained_and_repaired() {
    let folder = Folder::new("calls-pool");
    assert_says(
        &printed(&folder, "weaknesses patterns/starved-pool", 1),
        &["isolation:index.hang", "calls of \"search\" held"],
    );

    // The bulkhead protects the accounts from the search, but not the search from slow accounts.
    let repaired = printed(&folder, "weaknesses patterns/starved-pool-mended", 1);
    assert_says(&repaired, &["isolation partly", "isolation:db.slow_endpoint: If the endpoint \"account\""]);
    assert!(!repaired.contains("isolation:index"), "{repaired}");

    // Searches that are 250ms late need 13 connections, so a bulkhead within the 16 would refuse many that the pool serves.
    assert_says(
        &printed(&folder, "why patterns/starved-pool", 1),
        &["remedy shop, call to db in dependencies: pool 16 -> 32, and shop, call to db in search: add bulkhead"],
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_cuts_off_a_service_with_tcp_and_a_remedy_tunes_only_its_timers() {
    let mut file = bundled_file("products/grpc");
    file["network"]["tcp"] = file["services"]["api"].as_object_mut().unwrap().remove("tcp").unwrap();
    let folder = Folder::new("calls-cut").with("a.json", file.to_string());

    assert_says(
        &printed(&folder, "weaknesses a.json", 1),
        &["If no call reaches \"api\" for 14s", "TCP doubles its wait"],
    );
    assert_says(
        &printed(&folder, "why a.json", 1),
        &["remedy api: tcp.reconnect_after 900s -> ", "\"multiplexed\":true"],
    );
    folder.run("weaknesses a.json --set tcp_user_timeout=1s --set max_reconnect_backoff=1s", 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn one_declaration_guards_all_steps_to_a_service() {
    let mut file = store_behind_api(json!([]));
    file["duration"] = json!("10s");
    file["services"]["api"]["handler"] = json!({ "steps": vec![json!({ "call": "db" }); 5] });
    file["clients"]["u"]["operations"] = json!({ "read": 1 });
    file["faults"] = json!([{ "errors": { "where": ["db-0"], "share": "15%", "at": "0s" } }]);
    file["hypothesis"]["always"] = json!([{ "availability": { "at_least": "94%" } }]);

    let folder = Folder::new("calls-declaration").with("a.json", file.to_string());
    assert_says(&printed(&folder, "why a.json", 1), &["remedy api, call to db in dependencies: add retry"]);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_hunt_blames_only_the_shared_retry_that_resends_writes() {
    let folder = Folder::new("calls-hunt");
    for (name, resends) in [("sound.json", false), ("broken.json", true)] {
        folder.write(
            name,
            store_behind_api(json!([{ "retry": { "resend_writes": resends } }, { "timeout": "100ms" }])).to_string(),
        );
    }
    folder.run("hunt sound.json --seeds 0..100", 0);
    folder.run("hunt broken.json --seeds 0..100 --out small.json", 1);

    let small = folder.json("small.json");
    assert!(small["services"]["db"]["tcp"].is_object(), "shrinking keeps the transport");
    assert_says(&printed(&folder, "why small.json", 1), &["resend_writes true -> false"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn draining_until_the_load_ends_does_not_repair_an_upgrade_with_a_small_pool() {
    // Two connections serve 20 of the 50 requests a second, whenever the new version starts.
    let api =
        |pool: u32| json!({ "handler": { "steps": [{ "call": "db" }], "dependencies": { "db": { "pool": pool } } } });
    let file = json!({
        "version": 1, "title": "t", "duration": "10s",
        "services": { "db": { "handler": { "steps": [{ "wait": "100ms" }] } }, "api": api(10) },
        "clients": { "app": {
            "calls": "api", "arrivals": { "constant": "50/s" }, "guards": [], "timeout": "2s", "operations": { "read": 1 },
        } },
        "faults": [{ "rolling_upgrade": { "where": ["api-0"], "at": "2s", "down": "10ms", "to": api(2) } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "95%" } }] },
    });
    let folder = Folder::new("calls-upgrade").with("a.json", file.to_string());
    for command in ["why a.json", "why a.json --set /faults/0/may_miss=true"] {
        assert_says(&printed(&folder, command, 1), &["No remedy was found"]);
    }
}
