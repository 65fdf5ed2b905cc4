//! `partita why`: its remedies, and the changes that only look like remedies.

use partita::prelude::*;
use partita::scenario::input::{boolean, count};
use serde_json::{Value as Json, json};

use crate::support::{CopiesOf, Folder, REFUTED, SMALL, run_in_process};

/// Returns the search of a scenario that consists of these fields.
fn search(test: &str, mut file: Json, options: &str) -> Json {
    (file["version"], file["title"]) = (json!(1), json!(test));
    let folder = Folder::new(&format!("why-{test}"));
    folder.write("a.json", file.to_string()).document(&format!("why a.json {options}"), 1)["search"].take()
}

fn rows(list: &Json) -> &[Json] {
    list.as_array().expect("a list")
}

/// Returns all edits of the rows as `/pointer=JSON`.
fn edits(list: &Json) -> Vec<String> {
    let edits = rows(list).iter().flat_map(|row| rows(&row["edits"]));
    edits.map(|edit| format!("{}={}", edit["pointer"].as_str().expect("a pointer"), edit["value"])).collect()
}

fn reader(service: &str, rate: &str) -> Json {
    json!({ "calls": service, "arrivals": { "constant": rate }, "operations": { "read": 1 }, "timeout": "200ms", "guards": [] })
}

/// A shop whose only dependency is down for half of the run.
fn outage(hypothesis: Json) -> Json {
    json!({
        "duration": "2s",
        "services": { "advice": { "handler": { "steps": [] } }, "shop": { "handler": { "steps": [{ "call": "advice" }] } } },
        "clients": { "users": reader("shop", "10/s") },
        "faults": [{ "id": "down", "crash": { "where": { "all": { "of": "advice" } }, "at": "950ms" } }],
        "hypothesis": { "always": hypothesis },
    })
}

/// A store that never syncs, and crashes.
fn lost() -> Json {
    let mut file: Json = serde_json::from_str(REFUTED).expect("JSON");
    file["hypothesis"] = json!({ "always": ["lost_writes"] });
    // With few keys, later writes would replace all lost ones.
    file["clients"]["shoppers"]["keys"] = json!({ "sequential": { "count": 1000 } });
    file
}

/// One core gets 1.5 s of work per second.
fn overload() -> Json {
    json!({
        "duration": "1s",
        "services": { "api": { "handler": { "steps": [{ "work": "50ms" }] } } },
        "clients": { "users": reader("api", "30/s") },
        "hypothesis": { "always": [{ "availability": { "at_least": "90%" } }] },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_report_has_the_needed_fault_and_a_remedy_that_can_be_pasted() {
    let folder = Folder::new("why-report").with("lost.json", lost().to_string()).with("small.json", SMALL);
    let printed = folder.check("why lost.json", 1, "remedy  store: sync never -> always\n", "").stdout;
    assert!(printed.contains("and in none without it."), "{printed}");
    let line = printed.lines().find(|line| line.contains("/sync=")).expect("a command");
    let compared = folder.document(&line.trim().strip_prefix("partita ").expect("ours").replace('\'', ""), 1);
    assert_eq!(compared["holding"]["rates"][1]["value"], 1.0);
    assert_eq!(folder.run("why lost.json --jobs 1", 1).stdout, folder.run("why lost.json --jobs 5", 1).stdout);
    folder.check("why small.json", 0, "partita sweep small.json --seeds 0..100", "");
    assert_eq!(folder.document("why vacuous/idle-link", 3)["search"], Json::Null);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fallback_has_its_degraded_answers_as_its_price() {
    let found = search("fallback", outage(json!([{ "availability": { "at_least": "90%" } }])), "");
    let [remedy] = rows(&found["remedies"]) else { panic!("{found:#}") };
    assert_eq!(edits(&found["remedies"]), [r#"/services/shop/handler/steps/0/guards=["fallback"]"#]);
    // Ten of the twenty reads come during the outage.
    let cost = &remedy["price"][0];
    assert_eq!(
        json!([cost["name"], cost["before"], cost["after"]]),
        json!(["degraded", { "ratio": 0.0 }, { "ratio": 0.5 }])
    );
    assert_eq!(remedy["leaves_work_undone"], true);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_change_that_breaks_another_expectation_only_comes_close() {
    let hypothesis = json!([{ "availability": { "at_least": "90%" } }, { "degraded": { "at_most": "10%" } }]);
    let found = search("breaks", outage(hypothesis), "");
    assert_eq!(found["remedies"], json!([]));
    let closest = &found["closest"][0];
    assert_eq!(
        json!([closest["change"], closest["checks"][0]["name"]]),
        json!(["shop, call to advice: add fallback", "degraded"])
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn replicas_are_added_only_if_no_fault_names_some() {
    let mut file = overload();
    file["services"]["api"]["handler"] = json!({ "replicas": 2, "steps": [] });
    file["faults"] = json!([{ "pause": { "where": ["api-0", "api-1"], "at": "0s", "for": "2s" } }]);
    file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("10%");
    // Two more replicas would answer half of the requests, only because the fault does not know them.
    let found = search("named", file, "");
    assert_eq!((&found["remedies"], &found["replicas_kept"]), (&json!([]), &json!(["api"])));
    let found = search("unnamed", overload(), "");
    assert_eq!(edits(&found["remedies"]), [r#"/services/api/host={"cores":2}"#, "/services/api/handler/replicas=2"]);
    assert_eq!((&found["remedies"][0]["adds_capacity"], &found["replicas_kept"]), (&json!(true), &json!([])));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_change_is_a_remedy_only_if_the_faults_that_it_escapes_are_not_needed() {
    // The client has twenty operations, so only with retries is there a 25th request for the second fault to drop.
    let mut file = outage(json!([{ "attempts": { "at_most": 1 }, "of": "users" }]));
    file["services"]["shop"]["handler"]["deadlines"] = json!("propagate");
    file["clients"]["users"]["guards"] = json!([{ "retry": { "attempts": 2, "backoff": { "initial": "1ms" } } }]);
    let message = json!({ "from": "users", "to": "shop-0", "kind": "request", "nth": 25, "drop": true });
    file["faults"].as_array_mut().expect("faults").push(json!({ "message": message }));
    let (no_retries, may_miss) = ("/clients/users/guards=[]".to_owned(), "/faults/1/may_miss=true".to_owned());
    let found = edits(&search("harmless", file.clone(), "--runs 200")["remedies"]);
    assert!(found.contains(&no_retries) && found.contains(&may_miss), "{found:#?}");
    // The outage fails the first ten operations, and only the dropped request takes the availability below 50%.
    file["faults"][0]["crash"] = json!({ "where": ["advice-0"], "at": "0s", "for": "950ms" });
    file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "50%" } }] });
    let found = search("needed", file, "--runs 200");
    assert!(!edits(&found["remedies"]).contains(&no_retries), "{found:#}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn parameters_stay_and_a_removal_on_the_command_line_is_kept() {
    let mut file = overload();
    // The parameter also sets the load.
    file["parameters"] = json!({ "n": 1, "host": { "cores": 1 } });
    file["services"]["api"] =
        json!({ "handler": { "replicas": "$n", "steps": [{ "work": "50ms" }] }, "host": "$host" });
    file["clients"]["users"]["arrivals"]["constant"] = json!("${n}800/min");
    let found = search("parameters", file, "--set /services/api/host=null");
    let remedy = &found["remedies"][0];
    assert_eq!(edits(&found["remedies"]), [r#"/services/api/host={"cores":2}"#, "/services/api/handler/replicas=2"]);
    assert!(!remedy["command"].as_str().expect("a command").contains("null"), "{remedy}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn generated_faults_are_met_by_a_remedy_too() {
    let mut file = lost();
    let nemesis = json!({ "power": { "every": "1s", "for": "100ms", "crash": { "where": ["store-0"], "disk_keeps": "nothing" } } });
    let swarm = json!({ "vary": { "/clients/shoppers/arrivals/constant": ["20/s", "40/s"] } });
    (file["faults"], file["nemesis"], file["swarm"]) = (json!([]), nemesis, swarm);
    let found = search("nemesis", file, "");
    assert!(edits(&found["remedies"]).contains(&r#"/services/store/single/sync="always""#.to_owned()), "{found:#}");
    assert_eq!(found["muted"], Json::Null);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_change_that_fresh_seeds_refute_is_a_trade_off() {
    // A tenth of the calls are refused, and the client leaves no time for many retries. So some seed has a request that fails.
    let mut file = outage(json!([{ "availability": { "at_least": "100%" } }]));
    file["duration"] = json!("1s");
    file["clients"]["users"]["timeout"] = json!("60ms");
    let links = json!([{ "from": ["shop-0"], "to": ["advice-0"] }]);
    file["faults"] = json!([{ "connections": { "links": links, "how": "refuse", "share": 0.1, "at": "0s" } }]);

    let found = search("fresh", file, "");
    let is_refuted = |row: &&Json| row["fresh_seeds"]["failing"] != json!([]);
    let refuted: Vec<_> = rows(&found["remedies"]).iter().filter(is_refuted).collect();
    assert!(!refuted.is_empty(), "{found:#}");
    assert!(refuted.iter().all(|row| rows(&row["harms"]).contains(&json!("passes_by_chance"))), "{found:#}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_budget_ends_the_search_and_few_seeds_confirm_nothing() {
    let folder = Folder::new("why-budget").with("lost.json", REFUTED);
    let found = folder.document("why lost.json --runs 12", 1)["search"].take();
    // Three tenths of the budget go to seeds, of which the first is run twice.
    assert_eq!((&found["seeds"]["failing"], &found["remedies"][0]["confirmed"]), (&json!(3), &json!(false)));
    assert!(found["runs"].as_u64() <= Some(12));
    let found = folder.document("why lost.json --events 1", 1)["search"].take();
    assert_eq!((&found["end"], &found["runs"]), (&json!("events"), &json!(1)));
}

/// Two replicas serve a client that has neither guards nor a driver.
fn with_plain_client(faults: Json, at_least: &str) -> Json {
    json!({
        "duration": "6s",
        "services": { "api": { "handler": { "replicas": 2, "steps": [] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "50/s" }, "operations": { "read": 1 } } },
        "faults": faults,
        "hypothesis": { "always": [{ "availability": { "at_least": at_least } }] },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_plain_client_gets_a_guard_or_a_balancer_and_a_driver_gets_attempts() {
    let errors = json!([{ "errors": { "where": { "all": { "of": "api" } }, "share": "10%", "at": "1s" } }]);
    let mut file = with_plain_client(errors, "98%");
    let found = edits(&search("plain", file.clone(), "")["remedies"]);
    assert!(found[0].starts_with("/clients/app/guards=") && found[0].contains("retry"), "{found:?}");
    assert_eq!(found[1], r#"/clients/app/timeout="1s""#);

    file["clients"]["app"]["attempts"] = json!(1);
    assert_eq!(edits(&search("driver", file, "")["remedies"])[0], "/clients/app/attempts=2");

    let hanging = with_plain_client(json!([{ "pause": { "where": ["api-0"], "at": "1s" } }]), "85%");
    let found = edits(&search("balancer", hanging, "")["remedies"]);
    assert!(found[0].starts_with("/clients/app/balance"), "{found:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_retry_is_no_remedy_if_only_its_longer_default_timeout_helps() {
    // Half of the requests take 1.5s, and the client waits for 1s.
    let slow_link = json!({ "latency": { "links": { "of": ["api-0"] }, "add": "750ms", "at": "0s" } });
    let file = with_plain_client(json!([slow_link]), "90%");

    let found = search("patience", file, "--runs 150");
    let only_retries = |row: &&Json| {
        row["change"].to_string().contains("add retry") && !row["change"].to_string().contains("and timeout")
    };
    assert_eq!(rows(&found["remedies"]).iter().find(only_retries), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_stuck_call_gets_a_timeout_and_keeps_its_transport() {
    let file = json!({
        "duration": "4s", "network": { "tcp": false },
        "services": { "db": { "single": {} }, "api": { "handler": { "steps": [{ "call": "db" }] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } } },
        "faults": [{ "message": { "from": "db-0", "to": "api-0", "nth": 10, "drop": true } }],
        "hypothesis": { "always": [{ "liveness": { "within": "2s" } }] },
    });
    let found = edits(&search("stuck", file, "")["remedies"]);
    assert!(
        found.iter().any(|it| it.starts_with(r#"/services/api/handler/steps/0/guards=[{"timeout""#)),
        "{found:?}"
    );
    assert!(found.iter().all(|it| !it.contains("tcp")), "{found:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn tcp_is_not_switched_off_to_avoid_its_retransmissions() {
    // Without TCP, a lost request would fail, and the answered ones would all be fast.
    let mut file =
        with_plain_client(json!([{ "loss": { "links": { "to": ["app"] }, "share": "20%", "at": "1s" } }]), "1%");
    file["hypothesis"]["always"] = json!([{ "figure": { "name": "answered_latency_p99", "at_most": "100ms" } }]);

    let found = search("tcp", file, "--runs 100");
    let all = [edits(&found["remedies"]), edits(&found["closest"])].concat();
    assert!(all.iter().all(|it| !it.contains("tcp=false")), "{all:?}");
}

/// A kind that leaves a share of its requests unanswered, unless it is `careful` or has enough `slots`. Its `salt` changes which
/// requests those are, and nothing else.
#[derive(Clone)]
struct Flaky {
    is_careful: bool,
    slots: u32,
    salt: u32,
}

impl Node for Flaky {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        let draw = (0..=self.salt).map(|_| cx.random().below(5)).last();
        if self.is_careful || self.slots >= 8 || draw != Some(0) {
            cx.reply(id, Reply::Ok(Value::Nil));
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_own_kind_has_candidates_and_a_rare_failure_is_not_mended_by_luck() {
    let registry = Registry::standard().with("flaky", "It forgets requests.", 1..=1, |fields| {
        let is_careful = fields.optional("careful", "Whether it answers all.", boolean(), false);
        let slots = fields.optional("slots", "Its room.", count(1..=100), 1);
        let salt = fields.optional("salt", "It has no effect on the odds.", count(0..=100), 2);
        assert!(salt != Some(1), "a panic ends only its candidate");
        Some(CopiesOf(Flaky { is_careful: is_careful?, slots: slots?, salt: salt? }))
    });
    let folder = Folder::new("why-own-kind");
    // One request, which fails under a fifth of the seeds. Retries would hide that, so they break the other expectation.
    let file = json!({
        "version": 1, "title": "Flaky", "duration": "1s", "services": { "store": { "flaky": { "slots": 4, "salt": 2 } } },
        "clients": { "users": reader("store", "1/s") },
        "hypothesis": { "always": [{ "availability": { "at_least": 1 } }, { "attempts": { "at_most": 1 }, "of": "users" }] },
    });
    let path = folder.write("a.json", file.to_string()).path("a.json").display().to_string();
    let why = |seed: u64| run_in_process(&registry, &["why", &path, "--format", "json", "--seed", &seed.to_string()]);
    let (_, printed, _) = (0..100).map(why).find(|(code, ..)| *code == 1).expect("a failing seed");
    let found = serde_json::from_str::<Json>(&printed).expect("JSON")["search"].take();
    assert_eq!(edits(&found["remedies"]), ["/services/store/flaky/careful=true", "/services/store/flaky/slots=8"]);
    assert!(found["seeds"]["failing"] == 10 && found["seeds"]["count"].as_u64() > Some(20), "{found:#}");
    assert_eq!(found["remedies"][0]["holding"], found["seeds"]["count"]);
}

/// Three replicas serve 300 of 304 requests a second, which a run of 20 s does not show yet.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_capacity_just_below_the_load_is_no_remedy() {
    let file = json!({
        "duration": "20s", "services": { "api": { "handler": { "replicas": 2, "steps": [{ "work": "10ms" }] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "304/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    });
    let mut remedies = edits(&search("one-more-replica", file, "")["remedies"]);
    remedies.retain(|edit| edit.contains("replicas"));
    assert_eq!(remedies, ["/services/api/handler/replicas=4"]);
}
