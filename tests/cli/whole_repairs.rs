//! `partita weaknesses --repair`, and the gate and the usual repairs that it shares with `partita why`.

use serde_json::{Value, json};

use crate::support::{Folder, assert_says, by_tier, text_of};

/// Round robin keeps sending half of the requests to a bad replica.
const TINY: &str = r#"{
  "version": 1, "title": "Zoë's API", "duration": "10s",
  "services": { "api": { "handler": { "replicas": 2, "steps": [] } } },
  "clients": { "app": { "calls": "api", "arrivals": { "constant": "60/s" }, "operations": { "read": 1 }, "guards": [] } },
  "hypothesis": { "always": [{ "availability": { "at_least": "95%" } }] }
}
"#;
const BALANCED: &str = r#""guards": [], "balance": { "by": "least_request", "outlier_detection": {} }"#;

fn folder_with(test: &str, names: &[&str]) -> Folder {
    let folder = Folder::new(&format!("whole-{test}"));
    for name in names {
        folder.write(&format!("{name}.json"), text_of(format!("tests/cli/whole_repairs/{name}.json")));
    }
    folder
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

fn rows(folder: &Folder, arguments: &str) -> Vec<Value> {
    folder.document(&format!("why {arguments}"), 1)["search"]["remedies"].as_array().expect("rows").clone()
}

#[test]
fn a_bad_target_is_refused_before_the_work() {
    let folder = folder_with("refusals", &["draft", "derived"]);
    folder.check("weaknesses derived.json --repair draft.json", 2, "", "is an input of this command");
    folder.check("weaknesses draft.json --repair missing/out.json", 2, "", "cannot write");
    folder.check("weaknesses draft.json --repair -", 2, "", "cannot write to standard output");
    folder.check("weaknesses draft.json --repair out --report out", 2, "", "would both write");
    assert_eq!(folder.files("."), ["derived.json", "draft.json"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_file_is_repaired_in_place_in_utf_8_and_keeps_its_line_ends() {
    let for_windows = TINY.replace('\n', "\r\n");
    let utf_16 = format!("\u{feff}{TINY}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (text, saved) in [(for_windows.as_str(), format!("\u{feff}{for_windows}").into_bytes()), (TINY, utf_16)] {
        let folder = Folder::new("whole-in-place");
        folder.write("a.json", &saved).check("weaknesses a.json", 1, "--repair repaired.json", "");

        for says in ["1 repair, written to a.json", "No repair was made"] {
            assert!(folder.run("weaknesses a.json --repair a.json", 0).stdout.starts_with(says));
            assert_eq!(folder.bytes("a.json"), text.replace(r#""guards": []"#, BALANCED).as_bytes());
            assert_eq!(folder.bytes("a.json.bak"), saved);
            assert_eq!(folder.files("."), ["a.json", "a.json.bak"]);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn accepted_weaknesses_stay_and_paths_follow_the_file() {
    let folder = Folder::new("whole-paths");
    let design = TINY.replace(r#""constant": "60/s""#, r#""schedule": { "file": "load.csv" }"#);
    folder.write("in/a.json", &design).write("in/load.csv", "at,rate\n0s,60/s\n");

    folder.run(r#"weaknesses in/a.json --set /duration="9s" --accept redundancy:api.bad_replica --repair b.json"#, 0);
    assert_eq!(folder.read("b.json"), design.replace("load.csv", "in/load.csv").replace("10s", "9s"));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_draft_keeps_its_base_its_notes_and_its_parameters() {
    let folder = folder_with("draft", &["draft", "derived"]);
    folder.write("sub/keep", "").run("weaknesses derived.json --repair sub/out.json --report page.html", 0);
    let out = folder.json("sub/out.json");

    assert_eq!(out["extends"], "../draft.json");
    assert_eq!(out["set"]["/services/db/primary_replica/replicas"], 3);
    assert_eq!(
        out["set"]["/services/web/handler/steps/0/by_endpoint/print/0/guards"][1],
        json!({ "note": "Long reports are normal.", "timeout": "$patience" })
    );
    assert_eq!(folder.run("validate sub/out.json", 0).stderr, "");
    assert!(folder.read("page.html").contains("Before the repairs"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn only_a_change_that_the_review_does_not_need_is_a_precaution() {
    let folder = folder_with("precautions", &["fallback-inside", "lone-restart"]);

    // The file limits only the median of the latency, which one bad replica of two does not raise. The other precaution is a bulkhead.
    let text = folder.run("weaknesses fallback-inside.json --repair out.json", 0).stdout;
    assert_eq!(text.matches("precaution against").count(), 2, "{text}");
    let command = "weaknesses out.json --set /clients/app/balance=null";
    assert!(text.contains(&format!("without it: partita {command}\n")), "{text}");
    folder.run(command, 0);

    // The loss of one machine needs no ejection, but the second replica can be a bad one.
    let result = folder.document("weaknesses lone-restart.json --repair two.json", 0);
    let balancing = &result["repairs"][1];
    assert_eq!(balancing["precaution"], Value::Null);
    assert_eq!(balancing["findings"], json!(["redundancy:api.single", "redundancy:api.bad_replica"]));
    folder.check("weaknesses two.json --set /clients/app/balance=null", 1, "redundancy:api.bad_replica", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_parameter_with_one_use_changes_and_a_sweep_follows_its_guard() {
    let mut file = parsed(TINY);
    let call = "/services/api/handler/steps/0/by_endpoint/pay/0";
    file["parameters"] = json!({ "size": 1 });
    file["sweep"] = json!({ "grid": { format!("{call}/guards/0/timeout"): ["800ms", "900ms"] } });
    file["services"] = json!({
        "bank": { "external": true, "handler": { "steps": [] } },
        "api": { "handler": { "replicas": "$size", "max_concurrent": 6, "max_waiting": 2, "steps": [{ "by_endpoint": {
            "look": [], "pay": [{ "call": "bank", "guards": [{ "timeout": "900ms" }] }]
        } }] } }
    });
    file["clients"]["app"] = json!({
        "calls": "api", "arrivals": { "constant": "60/s" }, "guards": [], "endpoints": { "look": { "read": 1 }, "pay": { "read": 1 } }
    });

    let folder = Folder::new("whole-references");
    folder.write("a.json", file.to_string()).run("weaknesses a.json --repair b.json", 0);
    let out = folder.json("b.json");
    assert_eq!(
        json!([out["parameters"]["size"], out["services"]["api"]["handler"]["replicas"]]),
        json!([2, "$size"])
    );
    assert!(out["sweep"]["grid"][format!("{call}/guards/1/timeout")].is_array(), "{out}");
    assert_eq!(out["services"]["bank"], file["services"]["bank"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lone_primary_gets_a_failover_that_loses_no_write() {
    let mut file = parsed(TINY);
    file["hosts"] = json!({ "zones": { "a": {}, "b": {}, "c": {} }, "placement": { "api": ["a"] } });
    file["services"]["api"] = json!({ "primary_replica": { "replicas": 1 } });
    file["clients"]["app"] =
        json!({ "calls": "api", "zone": "a", "arrivals": { "constant": "20/s" }, "operations": { "write": 1 } });

    let folder = Folder::new("whole-primary");
    folder.write("a.json", file.to_string()).run("weaknesses a.json --repair b.json", 0);
    let out = folder.json("b.json");
    let store = &out["services"]["api"]["primary_replica"];
    assert_eq!(
        json!([store["replicas"], store["wait_for"]["replicas"], store["failover"]["fence"]]),
        json!([3, 1, true])
    );
    assert_eq!(out["hosts"]["placement"]["api"], json!(["a", "b", "c"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_change_that_harms_or_refuses_users_is_only_offered() {
    for (name, change, reason) in
        [("one-cache", "/replicas", "stale_reads"), ("shared-limit", "rate_limit", "may be refused")]
    {
        let folder = folder_with(name, &[name]);
        let result = folder.document(&format!("weaknesses {name}.json --repair out.json"), 1);
        assert_eq!(folder.bytes("out.json"), folder.bytes(&format!("{name}.json")));

        let decision = &result["decisions"][0];
        assert_says(&decision["edits"].to_string(), &[change]);
        assert_says(&decision["description"].to_string(), &[reason]);
    }
}

/// A payment that is given up is still made, but gets no order. The original has such payments too, under other faults.
#[test]
#[ignore = "long searches: use .ci/run full"]
fn no_repair_leaves_more_payments_without_an_order() {
    let name = "timeout-charges-without-order";
    let folder = folder_with("payments", &[name]);
    let result = folder.document(&format!("weaknesses {name}.json --repair out.json"), 1);
    assert!(result["decisions"].to_string().contains("dual-write-outbox"));

    let agree = r#"--set /hypothesis={"always":[{"agree":{"stores":["pay","db"],"endpoint":"checkout"}}]}"#;
    let hasty = r#"--set /services/app/handler/steps/1/by_endpoint/checkout/0/guards=[{"timeout":"1s"}]"#;
    assert!(folder.read("out.json").contains("bulkhead"));
    let checkout =
        folder.json("out.json")["services"]["app"]["handler"]["steps"][1]["by_endpoint"]["checkout"].take();
    assert!(checkout[1]["call"] == "db" && !checkout[1].to_string().contains("bulkhead"), "{checkout}");
    folder.run(&format!("run out.json {agree}"), 0);
    folder.run(&format!("run out.json {agree} {hasty}"), 1);
}

/// An export has a median of 2s and a p99 of 8s, so 2.1% of them exceed 3.75s in both attempts.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_timeout_that_cuts_off_healthy_requests_is_no_remedy() {
    let folder = folder_with("timeout", &["short-timeout"]);
    let mut finding = folder.document("weaknesses short-timeout.json", 1)["findings"][0]["scenario"].take();
    let kept = rows(folder.write("kept.json", finding.to_string()), "kept.json");
    assert!(kept[0]["change"].to_string().contains("bulkhead") && kept[0]["harms"] == json!([]), "{kept:?}");

    finding.as_object_mut().expect("a file").remove("found_in");
    let mut written = rows(folder.write("written.json", finding.to_string()), "written.json");
    written.retain(|row| row["change"].to_string().contains("timeout 15s ->"));
    assert!(
        !written.is_empty() && written.iter().all(|row| row["harms"].to_string().contains("harms_healthy_system")),
        "{written:?}"
    );
}

/// R + W has to exceed N, and no stand-in may count.
#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_run_a_hunt_and_a_review_lead_to_the_same_first_change() {
    let cases = [("quorum", "db", &["r=2", "sloppy=false", "w=2"][..]), ("five-copies", "store", &["r=3", "w=3"])];
    for (name, store, expected) in cases.into_iter().take(by_tier(1, 1, 2)) {
        let folder = folder_with(name, &[name]);
        folder.run(&format!("hunt {name}.json --out hunted.json"), 1);
        let mut finding = folder.document(&format!("weaknesses {name}.json"), 1)["findings"][0]["scenario"].take();
        folder.write("reviewed.json", finding.to_string());
        finding.as_object_mut().expect("a file").remove("found_in");
        folder.write("written.json", finding.to_string());

        for file in ["hunted.json", "reviewed.json", "written.json"] {
            let row = rows(&folder, file).remove(0);
            let edits = row["design_edits"].as_array().expect("edits").iter();
            let mut edits: Vec<_> =
                edits.map(|it| format!("{}={}", it["pointer"].as_str().expect("a pointer"), it["value"])).collect();
            edits.sort();
            assert_eq!(
                edits,
                Vec::from_iter(expected.iter().map(|it| format!("/services/{store}/quorum/{it}"))),
                "{file}"
            );
            assert_eq!(json!([row["confirmed"], row["harms"]]), json!([true, []]), "{file}");
        }
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_first_row_for_written_faults_is_the_usual_repair() {
    let cases = [
        ("lone-restart", "replicas 1 -> 2"),
        ("short-prestop", "drain.delay 5s -> 45s"),
        ("shared-breaker", "in home: add circuit_breaker"),
        ("fallback-inside", "move fallback outside circuit_breaker"),
    ];
    for (name, change) in cases {
        let row = rows(&folder_with(name, &[name]), &format!("{name}.json")).remove(0);
        assert!(row["change"].to_string().contains(change) && row["gives_up"] == json!([]), "{row:#}");
    }
}

#[test]
fn a_short_drain_and_a_blind_breaker_are_named() {
    let folder = folder_with("causes", &["short-prestop", "fallback-inside"]);
    let explanation = |arguments| folder.document(arguments, 1)["checks"][0]["explanation"].to_string();

    assert!(explanation("run short-prestop.json").contains("`drain.delay` is 5s, but callers learn only after 30s"));
    assert!(explanation("run fallback-inside.json").contains("the fallback within it"));
    folder.check("validate fallback-inside.json", 0, "ok", "the fallback is within the circuit breaker");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn waiting_for_the_only_standby_is_a_trade_off() {
    let rows = rows(&folder_with("standby", &["one-standby"]), "one-standby.json");
    assert!(
        rows[0]["change"].to_string().contains("replicas 2 -> 3") && rows[0]["harms"] == json!([]),
        "{:#}",
        rows[0]
    );

    let only_waits = json!([{ "pointer": "/services/db/primary_replica/wait_for", "value": { "replicas": 1 } }]);
    assert_eq!(
        rows.iter().find(|row| row["edits"] == only_waits).expect("a row")["harms"],
        json!(["opens_weakness"])
    );
}

#[test]
#[ignore = "the search makes hundreds of long runs"]
fn refusing_writes_is_no_remedy_for_late_convergence() {
    let folder = folder_with("handoff", &["slow-handoff"]);
    folder.run("hunt slow-handoff.json --out bug.json", 1);

    // A strict quorum refuses most of these writes, but one that has reached a single replica still arrives late at the others.
    folder.run("hunt slow-handoff.json --set /services/db/quorum/sloppy=false --no-shrink", 1);
    let rows = rows(&folder, "bug.json");
    assert!(rows.iter().all(|row| !row["change"].to_string().contains("sloppy true -> false")), "{rows:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn proposed_pings_need_the_consent_of_the_server() {
    folder_with("pings", &["no-pings"]).check(
        "why no-pings.json",
        1,
        "assumes: the server permits pings this often",
        "",
    );
}
