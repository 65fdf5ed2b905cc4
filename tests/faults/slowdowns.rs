//! A change of speed applies to the rest of all running and queued work. Messages take 1 ms.

use partita::check::{Class, Verdict};
use partita::kernel::Span;
use partita::scenario::Run;
use partita_report::{TraceFile, TraceForm};
use serde_json::{Value as Json, json};

use crate::support::{run_file, run_file_traced};

/// Runs one operation that reaches its server at 1 s.
fn one_operation(host: &Json, (kind, request): (&str, Json), faults: &Json) -> Run {
    let file = json!({
        "version": 1, "title": "One operation", "duration": "2s",
        "services": { "db": { "single": {}, "host": host } },
        "clients": { "app": { "calls": "db", "operations": { "script": [{ "number": 0, "at": "999ms", kind: request }] } } },
        "faults": faults
    });
    run_file_traced(&file, 1)
}

fn time_at_server(run: &Run) -> Span {
    let operation = &run.history().operations[0];
    operation.completed.since(operation.invoked) - Span::from_millis(2)
}

fn slow(resource: &str, factor: u32, at: &str, length: &str) -> Json {
    json!({ "slow": { "where": ["db-0"], resource: factor, "at": at, "for": length } })
}

#[test]
fn work_advances_at_the_speed_of_each_instant() {
    let read = ("read", json!({ "key": 0 }));
    let write = ("write", json!({ "key": 0, "value": 1 }));
    let pieces_of_100_ms = [
        ("cpu", "pause", json!({ "work": { "read": "100ms" } }), &read),
        ("cpu", "pause", json!({ "cpu": "100ms" }), &read),
        ("disk", "disk_stall", json!({ "disk": { "write": "30ms", "sync": "70ms" } }), &write),
    ];

    for (resource, stop, host, request) in pieces_of_100_ms {
        let stop = json!({ stop: { "where": ["db-0"], "at": "1010ms", "for": "50ms" } });
        let cases = [
            // At a quarter of the speed, 40 ms do the work of 10 ms.
            (json!([slow(resource, 4, "1020ms", "40ms")]), 130),
            (json!([slow(resource, 4, "990ms", "50ms")]), 130),
            (json!([slow(resource, 4, "1020ms", "900ms")]), 20 + 4 * 80),
            (json!([slow(resource, 4, "1020ms", "40ms"), slow(resource, 2, "1020ms", "40ms")]), 135),
            (json!([stop, slow(resource, 1000, "1020ms", "20ms")]), 150),
            (json!([stop, slow(resource, 4, "1020ms", "80ms")]), 180),
        ];

        for (faults, milliseconds) in cases {
            let run = one_operation(&host, request.clone(), &faults);
            assert_eq!(time_at_server(&run), Span::from_millis(milliseconds), "{host} {faults}");
            assert!(run.faults.iter().all(|fault| fault.touched > 0), "{host} {faults}");
        }
    }
}

#[test]
fn busy_time_and_spans_follow_a_change_of_speed() {
    let faults = json!([slow("cpu", 4, "1020ms", "40ms")]);
    let run = one_operation(&json!({ "work": { "read": "100ms" } }), ("read", json!({ "key": 0 })), &faults);
    assert_eq!(run.facts.replica_loads[0].busy, Span::from_millis(130));

    let export = TraceForm::Otlp.write(&TraceFile::of("test", &run).expect("a trace"));
    let export: Json = serde_json::from_str(&export).expect("JSON");
    let resources = export["resourceSpans"].as_array().expect("resources").iter();
    let mut spans = resources.flat_map(|resource| resource["scopeSpans"][0]["spans"].as_array().expect("spans"));
    let work = spans.find(|span| span["name"] == "work").expect("a span of work");
    let [start, end] = ["startTimeUnixNano", "endTimeUnixNano"]
        .map(|field| work[field].as_str().and_then(|time| time.parse::<u64>().ok()).expect("a time"));
    assert_eq!(end - start, 130_000_000);
}

#[test]
fn a_disk_is_fast_again_when_its_fault_has_ended() {
    let goal = json!([{ "availability": { "at_least": "95%" } }]);
    let mut file = json!({
        "version": 1, "title": "A very slow disk", "duration": "4s",
        "services": { "db": { "single": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "100/s" }, "operations": { "write": 1 }, "timeout": "100ms" } },
        "faults": [{ "disk_slow": { "where": ["db-0"], "factor": 10_000, "at": "1s", "for": "500ms" } }],
        "hypothesis": { "after": { "within": "100ms", "hold": goal } }
    });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);

    file["hypothesis"] = json!({ "during": goal });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Refuted(Class::Availability));
}
