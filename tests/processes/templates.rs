//! The templates of `scenarios/products` and the real servers go through the same partition and the same crash.
//!
//! With `--nocapture`, these tests print the refuted seeds, the outages and the lost writes of each side.

use std::path::Path;

use serde_json::{Value, json};

use crate::support::{Workspace, merged};

const SEEDS: usize = 20;

struct Pair {
    template: &'static str,
    parameters: Value,
    process: Value,
    operation: &'static str,
    duration: &'static str,
    /// The replicas with the client `near`, which the fault hits, and those with `far`. The template of Redis has its Sentinels on
    /// machines of their own.
    modelled_sites: Sites,
    real_sites: Sites,
    /// The writes that only the template's client sends to a deposed primary after a partition, because it keeps its connection.
    lost_after_partition: f64,
}

type Sites = [&'static [&'static str]; 2];

/// The results of one side under all seeds.
#[derive(Default)]
struct Results {
    refuted: usize,
    outages: Vec<f64>,
    lost_writes: Vec<f64>,
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn mean_and_range(values: &[f64], digits: usize) -> String {
    let [low, high] = [f64::min, f64::max].map(|pick| values.iter().copied().reduce(pick).unwrap());
    format!("{:.digits$} ({low:.digits$} to {high:.digits$})", mean(values))
}

impl Pair {
    fn scenario(&self, services: Value, [near, far]: Sites, family: &str) -> Value {
        let client = |replica: &str| {
            json!({
                "calls": "db", "prefer": replica, "timeout": "500ms", "arrivals": { "constant": "5/s" },
                "attempts": 2, "operations": { self.operation: 1 }
            })
        };
        let target = match family {
            "partition" => json!({ "groups": [([near, &["near"]].concat()), ([far, &["far"]].concat())] }),
            _ => json!({ "where": near }),
        };
        json!({
            "version": 1, "title": self.template, "duration": self.duration, "warm_up": "3s", "settle": "12s",
            "final_reads": true, "network": { "latency": "1ms" }, "services": services,
            "clients": { "near": client(near[0]), "far": client(far[0]) },
            "faults": [{ family: merged(target, json!({ "at": "4s", "for": "8s" })) }],
            "hypothesis": { "always": ["lost_writes"] }
        })
    }

    fn modelled(&self, family: &str) -> Results {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("scenarios/products/{}.json", self.template));
        let template: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
        let mut scenario = self.scenario(template["services"].clone(), self.modelled_sites, family);
        scenario["parameters"] = merged(template["parameters"].clone(), self.parameters.clone());
        results(&scenario)
    }

    fn real(&self, family: &str) -> Results {
        results(&self.scenario(json!({ "db": { "process": self.process } }), self.real_sites, family))
    }

    /// Demands equal verdicts but for one seed, and means that differ by at most a quarter, one second or three writes.
    fn assert_agreement(&self, family: &str) {
        let [model, real] = [self.modelled(family), self.real(family)];
        for (side, it) in [("template", &model), ("real", &real)] {
            let figures = [mean_and_range(&it.outages, 1), mean_and_range(&it.lost_writes, 0)].join(" | ");
            println!("| `{}` | {family} | {side} | {} | {figures} |", self.template, it.refuted);
        }

        let is_close = |model: &[f64], real: &[f64], margin: f64| {
            (mean(model) - mean(real)).abs() <= margin.max(mean(real) / 4.0)
        };

        // A rare failure may show on one side only. In one seed, the real Sentinels split their vote, and the crashed primary returns and
        // takes writes just before they replace it.
        assert!((model.refuted > 0) == (real.refuted > 0) || model.refuted.abs_diff(real.refuted) == 1);
        assert!(is_close(&model.outages, &real.outages, 1.0));

        let further = if family == "partition" { self.lost_after_partition } else { 0.0 };
        let expected: Vec<_> = real.lost_writes.iter().map(|lost| lost + further).collect();
        assert!(is_close(&model.lost_writes, &expected, 3.0));
    }
}

fn results(scenario: &Value) -> Results {
    let workspace = Workspace::new();
    workspace.scenario(scenario);

    // The example's client looks for a promoted standby first, which delays its writes during a cut. The template's client does not.
    workspace.script("standby/client", &workspace.read("programs/standby/client").replace("in reversed(", "in ("));

    let output =
        workspace.command(&format!("sweep test.json --seeds 0..{SEEDS} --recheck 0 --out out")).output().unwrap();
    assert!(workspace.path("out/results.csv").exists(), "{output:?}");

    let table = workspace.read("out/results.csv");
    let mut rows = table.lines().map(|line| Vec::from_iter(line.split(',')));
    let names = rows.next().unwrap();
    let mut results = Results::default();
    for row in rows {
        let field = |name: &str| row[names.iter().position(|it| *it == name).unwrap()];
        assert_ne!(field("verdict"), "inconclusive", "{row:?}");
        results.refuted += usize::from(field("verdict") == "refuted");
        results.outages.push(field("far.longest_write_outage_ns").parse::<f64>().unwrap() / 1e9);
        results.lost_writes.push(field("db.lost_writes").parse().unwrap());
    }
    assert_eq!(results.outages.len(), SEEDS);
    results
}

fn etcd() -> Pair {
    Pair {
        template: "etcd",
        parameters: json!({}),
        process: json!({ "program": "etcd", "replicas": 3, "settings": { "READS": "linearizable" } }),
        operation: "append",
        duration: "16s",
        modelled_sites: [&["db-0"], &["db-1", "db-2"]],
        real_sites: [&["db-0"], &["db-1", "db-2"]],
        lost_after_partition: 0.0,
    }
}

fn redis() -> Pair {
    Pair {
        template: "redis-sentinel",
        parameters: json!({ "down_after_milliseconds": 3000, "appendonly": true }),
        process: json!({ "program": "redis", "replicas": 3, "settings": { "DOWN_AFTER_MS": 3000 } }),
        operation: "append",
        duration: "24s",
        modelled_sites: [&["db-0", "db-3"], &["db-1", "db-2", "db-4", "db-5"]],
        real_sites: [&["db-0"], &["db-1", "db-2"]],
        // The old primary is demoted 10s after the cut, and the client sends 5 writes a second.
        lost_after_partition: 50.0,
    }
}

fn postgresql() -> Pair {
    Pair {
        template: "postgresql-sync",
        parameters: json!({}),
        process: json!({ "program": "standby", "replicas": 2, "settings": { "REPLICATION": "sync", "MISSES": 1000 } }),
        operation: "insert",
        duration: "19s",
        modelled_sites: [&["db-1"], &["db-0"]],
        real_sites: [&["db-1"], &["db-0"]],
        lost_after_partition: 0.0,
    }
}

#[test]
#[ignore = "the full tier: it takes a quarter of a processor hour"]
fn the_templates_agree_with_the_servers_under_a_partition() {
    for pair in [redis(), etcd(), postgresql()] {
        pair.assert_agreement("partition");
    }
}

#[test]
#[ignore = "the full tier: it takes a quarter of a processor hour"]
fn the_templates_agree_with_the_servers_under_a_crash() {
    for pair in [redis(), etcd(), postgresql()] {
        pair.assert_agreement("crash");
    }
}
