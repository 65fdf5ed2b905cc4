//! Scaling changes the number of replicas, and nothing else.

use partita::host::{CallError, Request};
use serde_json::json;

use super::{assert_alike, each_with, for_all, healthy, members, remove, run, shared, traced};

#[test]
fn scale_that_keeps_n_replicas_behaves_like_n_replicas() {
    for_all(|file| {
        // The largest number of replicas decides the faults of a swarm, and the names of spares, by which they draw their delays.
        let mut scaled = file.clone();
        remove(&mut scaled, &["swarm"]);
        each_with(&mut scaled, "max_surge", &mut |rollout| remove(rollout, &["max_surge"]));

        let mut fixed = scaled.clone();
        for (_, service) in members(&mut scaled["services"]).filter(|(_, service)| service.get("scale").is_some()) {
            service["scale"]["target"] = json!({ "requests": 1_000_000 });
            if service["scale"].get("initial").is_some() {
                service["scale"]["stabilize_down"] = json!("24h");
            }
            if service["handler"].get("health").is_none() {
                // The fixed service has no place for this setting, so callers learn of its drains after the default.
                service["scale"]["callers_learn_after"] = json!("1s");
            }
        }
        for (_, service) in members(&mut fixed["services"]).filter(|(_, service)| service.get("scale").is_some()) {
            service["handler"]["replicas"] =
                service["scale"].get("initial").unwrap_or(&service["scale"]["min"]).clone();
            let learn_after = service["scale"]["callers_learn_after"].clone();
            if !learn_after.is_null()
                && let Some(health) = service["handler"].get_mut("health")
            {
                health["callers_learn_after"] = learn_after;
            }
            remove(service, &["scale"]);
        }
        assert_alike(&run(&scaled), &run(&fixed), &["most_replicas", "replica_time"]);
        scaled != fixed
    });
}

#[test]
fn without_faults_scaling_breaks_no_call() {
    for_all(|file| {
        let mut file = healthy(file);
        each_with(&mut file, "liveness", &mut |health| health["liveness"] = json!({ "timeout": "1h" }));
        // With `drain`, the autoscaler may refuse and kill requests.
        each_with(&mut file, "drain", &mut |scale| remove(scale, &["drain"]));
        let run = traced(&file);
        let scales = |node: partita::host::NodeId| {
            let service = run.homes[node.0 as usize].service.as_ref();
            service.is_some_and(|service| file["services"][service].get("scale").is_some())
        };
        for call in run.records.exchanges.iter().filter(|call| scales(call.callee) || scales(call.caller)) {
            match &call.ended {
                // Stores refuse calls while they start.
                Some((_, Err(CallError::Refused | CallError::Reset))) => assert!(!scales(call.callee), "{call:?}"),
                // The caller was stopped while it waited.
                None if call.asked.0 != Request::Take => {
                    assert!(run.simulated.since(call.made) <= partita::kernel::Span::from_secs(60), "{call:?}");
                }
                _ => {}
            }
        }
        run.figures.iter().any(|figure| figure.name == "most_replicas")
    });
}

#[test]
fn a_script_of_the_run_replays_it() {
    for_all(|file| {
        let original = shared(file);

        // Only a closed loop shows that further operations were wanted while its last one was open.
        let has_closed_loop = file["clients"].to_string().contains("\"closed\"");
        let except: &[&str] = if has_closed_loop { &["recovered_after"] } else { &[] };
        assert_alike(&run(&partita_scenario::scripted(&original)), &original, except);
        true
    });
}
