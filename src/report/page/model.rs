//! The data of a page: one JSON document about one run, or two.
//!
//! `web/model.js` reads it. Times are nanoseconds since the start of the run. Large tables are stored by column, and recurring
//! texts once, in a [`TextPool`]. The layers below `report` have computed every figure.

use std::collections::BTreeSet;
use std::rc::Rc;

use serde_json::{Map, Value, json};

use partita_check::{Slice, greatest, histogram, series, traffic};
use partita_host::{Key, Tag};
use partita_kernel::{Arrange, Gather, Span, Time, stable_hash_str};
use partita_load::{Operation, Outcome};
use partita_scenario::{Home, Run, Scenario};

use super::super::audience::has_processes;
use super::super::fallback::lead_and_rest;
use super::super::json::{digest, integer, ratio};
use super::super::prose::answered;
use super::super::side_by_side::Side;
use super::super::trace::{Leg, TraceFile, traced_operations};
use super::super::value_names::ValueNames;
use super::checks::{check, evidence, verdict};
use super::differences::differences;
use super::events::{calls_of, events};
use super::figures::{asked_figures, figures};
use super::lazy_json::LazyJson;
use super::levels::ReplicaLevels;
use super::moments::moments;
use super::operation_words::written;
use super::sampled::sampled;
use super::story::story_with_messages;
use super::texts::TextPool;
use super::values::{shown_object, values};
use super::wrong;

/// The version of the document's format.
const VERSION: u32 = 2;

/// With more operations than this, some are left out.
const MOST_OPERATIONS: usize = 60_000;

/// The document of a page: `{ "version", "tags": [name by number - 1], "differences": [...], "runs": [...] }`.
pub(super) fn document<'a>(sides: &[Side<'a>]) -> LazyJson<'a> {
    let object = shown_object(sides);
    let runs = sides.iter().map(|side| run(side, object)).collect();
    let differences = match sides {
        [first, second] => differences(&first.scenario.resolved, &second.scenario.resolved),
        _ => Vec::new(),
    };
    let head = json!({ "version": VERSION, "tags": Tag::ALL.map(Tag::name), "differences": differences });
    LazyJson::with(head, [("runs", LazyJson::Array(runs))])
}

fn run<'a>(side: &Side<'a>, object: Option<Key>) -> LazyJson<'a> {
    let Side { name, scenario, run } = *side;

    // The seed may have drawn another length and other clients.
    let drawn = scenario.drawn(run.seed);
    let scenario = drawn.as_ref().unwrap_or(scenario);

    let mut texts = TextPool::new(ValueNames::of(run));
    let evidence: BTreeSet<usize> = run.checks.iter().flat_map(evidence).gather();
    let shown = shown(run, &evidence);
    let hosts: Vec<u64> = run.faults.iter().map(|fault| stable_hash_str(&fault.id)).collect();
    let events = events(&run.trace, hosts, &calls_of(&run.recording, &evidence), &mut texts);
    let mut levels = ReplicaLevels::new(scenario, run);
    let moments = moments(scenario, run, &shown, &mut levels);
    let (stale, lost) = (wrong::stale(run), wrong::lost(run, &levels.discarded));
    let operations = operations(run, &shown, [&stale, &lost], &mut texts);
    let sampled = sampled(run, scenario.warm_up.as_nanos(), &shown, &moments);
    let requests = requests(name, run, &shown, &sampled, &mut texts);
    let values = values(scenario, run, object, &mut texts);
    let census = &run.census;
    let mut small = json!({
        "name": name,
        "title": scenario.title,
        "story": scenario.story,
        "question": scenario.question,
        "hasProcesses": has_processes(run),
        "isVariant": scenario.is_changed(),
        "answer": answer_of(scenario, run),
        "asked": asked_figures(scenario, run),
        "seed": integer(run.seed),
        "digest": digest(run.digest().value()),
        "verdict": verdict(run.verdict),
        "warm_up": integer(scenario.warm_up.as_nanos()),
        "duration": integer(scenario.duration.as_nanos()),
        "end": integer(run.simulated.as_nanos()),
        "events_total": integer(run.events),
        "checks": run.checks.iter().map(|it| check(run, it, &shown)).collect::<Vec<_>>(),
        "notes": run.notes,
        "chaos": run.chaos,
        "reached": run.reached.iter().map(|&(name, count)| json!([name, integer(count)])).collect::<Vec<_>>(),
        "figures": figures(run),
        "census": {
            "sent": integer(census.sent), "duplicated": integer(census.duplicated),
            "delivered": integer(census.delivered), "in_flight": integer(census.in_flight),
            "dropped": census.dropped.iter().map(|(&cause, &n)| (cause.to_owned(), integer(n))).collect::<Map<_, _>>(),
        },
        "zones": keys(&scenario.resolved["hosts"]["zones"]),
        "services": services(scenario),
        "nodes": nodes(scenario, run),
        "clients": run.history().clients,
        "faults": faults(run),
        "series": slices(run, scenario, &stale),
        "moments": moments,
        "levels": levels.json(),
        "described": { "services": run.resolved["services"], "clients": run.resolved["clients"] },
    });
    if let Some(window) = run.records.trace_window {
        let [from, to] = [window.from, window.until.unwrap_or(run.simulated)].map(|at| integer(at.as_nanos()));
        small["excerpt"] = json!({ "from": from, "to": to });
    }
    LazyJson::with(
        small,
        [
            ("operations", operations),
            ("values", LazyJson::Value(values)),
            ("story_lines", LazyJson::Value(story_with_messages(run))),
            ("requests", LazyJson::Value(requests.into())),
            ("events", events),
            ("texts", texts.json()),
        ],
    )
}

/// Returns the scenario's answer as `{ "lead", "rest" }`, or null if it has none for this run.
fn answer_of(scenario: &Scenario, run: &Run) -> Value {
    let answer = answered(scenario, run);
    let (lead, rest) = lead_and_rest(&answer);
    if answer.is_empty() { Value::Null } else { json!({ "lead": lead, "rest": rest }) }
}

/// Returns the operations that the page shows, in ascending order: all of them, or in a long run every n-th and the evidence.
fn shown(run: &Run, evidence: &BTreeSet<usize>) -> Vec<usize> {
    let all = run.history().operations.len();
    let step = all.div_ceil(MOST_OPERATIONS).max(1);
    let valid = evidence.iter().copied().filter(|&operation| operation < all);
    (0..all).step_by(step).chain(valid).gather::<BTreeSet<_>>().into_iter().collect()
}

/// Returns the columns of the operations.
///
/// - `kind`, `request`, `answer` and `wrote` are in the table of texts. `key` and `wrote` may be null.
/// - `outcome` is 0 for ok, 1 for no, 2 for fail and 3 for info.
/// - `invoked` counts from the invocation of the previous operation; `waited` and `took` are durations.
/// - `calls` are the numbers of the operation's calls.
/// - `by_design` lists the operations that could not have been served, `degraded` those with a fallback's answer, `stale` the stale reads,
///   and `lost` the lost writes if all of them are known.
/// - `total` and `lost_total` count the operations and the lost writes of the whole run.
fn operations<'a>(
    run: &'a Run,
    shown: &[usize],
    [stale, lost]: [&BTreeSet<usize>; 2],
    texts: &mut TextPool,
) -> LazyJson<'a> {
    let history = run.history();
    let all = || shown.iter().map(|&index| &history.operations[index]);
    let indices = Rc::<[usize]>::from(shown);
    let column = |of: fn(&Operation) -> Value| {
        let indices = Rc::clone(&indices);
        LazyJson::column(shown.len(), move |place| of(&history.operations[indices[place]]))
    };
    // Operations are sorted by invocation, so these differences are never negative.
    let mut before = Time::ZERO;
    let gaps: Vec<_> = all().map(|it| it.invoked.since(std::mem::replace(&mut before, it.invoked))).collect();
    let calls = {
        let indices = Rc::clone(&indices);
        move |place: usize| -> Value {
            run.recording.calls.get(indices[place]).into_iter().flatten().map(|call| integer(call.number())).collect()
        }
    };

    let lost_total = wrong::total(run, "lost_writes");
    let numbers =
        json!({ "total": history.operations.len(), "final_reads": run.final_reads, "lost_total": lost_total });
    let by_design = |place: &usize| run.unavailable_by_design.get(shown[*place]) == Some(&true);
    let is_degraded = |place: &usize| history.operations[shown[*place]].is_degraded();
    let places = |some: &BTreeSet<usize>| some.iter().filter_map(|index| shown.binary_search(index).ok()).collect();
    let columns = [
        ("client", column(|o| json!(o.client))),
        ("number", column(|o| integer(o.number))),
        ("session", column(|o| integer(o.session))),
        ("kind", LazyJson::of_items(all().map(|o| texts.id(o.request.kind())).collect())),
        ("request", LazyJson::of_items(all().map(|o| texts.id(&o.request.to_string())).collect())),
        ("answer", LazyJson::of_items(all().map(|o| texts.id(&answer(o))).collect())),
        (
            "wrote",
            LazyJson::of_items(all().map(|o| written(&o.request).map(|it| texts.id(&it.to_string()))).collect()),
        ),
        ("key", column(|o| o.request.key().map_or(Value::Null, |key| integer(key.0)))),
        ("outcome", column(|o| json!(outcome(o)))),
        ("invoked", LazyJson::column(shown.len(), move |place| integer(gaps[place].as_nanos()))),
        ("waited", column(|o| integer(o.invoked.since(o.intended).as_nanos()))),
        ("took", column(|o| integer(o.completed.since(o.invoked).as_nanos()))),
        ("calls", LazyJson::column(shown.len(), calls)),
        ("by_design", LazyJson::of_items((0..shown.len()).filter(by_design).collect())),
        ("degraded", LazyJson::of_items((0..shown.len()).filter(is_degraded).collect())),
        ("stale", LazyJson::of_items(places(stale))),
        ("lost", LazyJson::of_items(places(lost))),
    ];
    LazyJson::with(numbers, columns)
}

const fn outcome(operation: &Operation) -> u8 {
    match operation.outcome {
        Outcome::Ok(_) => 0,
        Outcome::No(_) => 1,
        Outcome::Fail(_) => 2,
        Outcome::Info(_) => 3,
    }
}

/// Prints an operation's answer, or the reason why it has none.
fn answer(operation: &Operation) -> String {
    match &operation.outcome {
        Outcome::Ok(value) | Outcome::No(value) => value.in_brief(),
        Outcome::Fail(why) | Outcome::Info(why) => why.clone(),
    }
}

fn keys(object: &Value) -> Vec<&str> {
    object.as_object().into_iter().flatten().map(|(key, _)| key.as_str()).collect()
}

fn services(scenario: &Scenario) -> Vec<Value> {
    let service = |(name, what): (&str, &dyn partita_scenario::Deployable)| json!({ "name": name, "kind": scenario.kind_of(name), "replicas": what.replicas() });
    scenario.services().map(service).collect()
}

/// The nodes by number: replicas of the services, then clients; each with its zone, if zones have names, and its service
/// and shard or the service that it calls.
fn nodes(scenario: &Scenario, run: &Run) -> Vec<Value> {
    let shards = scenario.services().flat_map(|(_, what)| {
        (0..what.replicas()).map(|replica| what.shards().map(|count| replica / (what.replicas() / count)))
    });
    let node = |((name, home), shard): ((&String, &Home), Option<u32>)| {
        let zone = Some(&home.zone).filter(|zone| !zone.is_empty());
        let calls = &scenario.resolved["clients"][name.as_str()]["calls"];
        let calls = if home.service.is_none() { calls } else { &Value::Null };
        json!({ "name": name, "zone": zone, "service": home.service, "shard": shard, "calls": calls })
    };
    run.names.iter().zip(&run.homes).zip(shards.chain(std::iter::repeat(None))).map(node).collect()
}

/// The outcome of each fault; `settings` are those of the resolved scenario.
fn faults(run: &Run) -> Vec<Value> {
    let entries = run.resolved["faults"].as_array().map_or(&[][..], Vec::as_slice);
    let instant = |time: Option<Time>| time.map(|time| integer(time.as_nanos()));
    let fault = |(place, fault): (usize, &partita_fault::FaultReport)| {
        json!({
            "id": fault.id,
            "kind": fault.kind,
            "started": fault.started,
            "muted": fault.is_muted,
            "isPermanent": fault.is_permanent,
            "start": instant(fault.start),
            "end": instant(fault.end),
            "targets": fault.targets.iter().map(|node| node.0).collect::<Vec<_>>(),
            "touched": integer(fault.touched),
            "touches": fault.tally.to_string(),
            "settings": entries.get(place).map(|entry| &entry[fault.kind]),
        })
    };
    run.faults.iter().enumerate().map(fault).collect()
}

/// The number of slow operations that are shown with their legs, and also that of unanswered ones.
const MOST_REQUESTS: usize = 12;

/// Sampled requests are left out beyond this number of legs.
const MOST_LEGS: usize = 20_000;

/// The operations that are shown with their legs: the slowest, the first that were not answered, and the `sampled` ones. A leg is
/// `[kind, node, peer, start, end, parent, said, failure, error, death]`; `parent` is a place in the same list, and the last four are
/// in the table of texts.
fn requests(name: &str, run: &Run, shown: &[usize], sampled: &[usize], texts: &mut TextPool) -> Vec<Value> {
    let Some(trace) = TraceFile::of(name, run) else { return Vec::new() };
    let operations = &run.history().operations;
    let traced = traced_operations(run);
    let place_in_trace = |place: usize| traced.binary_search(&shown[place]).ok();
    let is_traced = |place: &usize| place_in_trace(*place).is_some();

    let (mut slow, mut unanswered): (Vec<_>, Vec<_>) =
        (0..shown.len()).filter(is_traced).partition(|&place| operations[shown[place]].outcome.is_answered());
    let took = |place: usize| operations[shown[place]].completed.since(operations[shown[place]].invoked);
    slow.arrange_by_key(|&place| (std::cmp::Reverse(took(place)), place));
    slow.truncate(MOST_REQUESTS);
    unanswered.truncate(MOST_REQUESTS);
    let all = slow.into_iter().map(|place| (place, "slow"));
    let all = all.chain(unanswered.into_iter().map(|place| (place, "unanswered")));
    let all = all.chain(sampled.iter().map(|&place| (place, "sampled")));
    let wanted = all.filter_map(|(place, why)| Some((place_in_trace(place)?, (place, why)))).collect();

    let (mut requests, mut sampled_legs) = (Vec::new(), 0);
    trace.visit_legs(wanted, |(place, why), legs| {
        sampled_legs += if why == "sampled" { legs.len() } else { 0 };
        if sampled_legs > MOST_LEGS && sampled.first() != Some(&place) {
            return;
        }

        let legs: Vec<_> = legs.iter().map(|leg| self::leg(leg, texts)).collect();
        let operation = &operations[shown[place]];
        let endpoint = run.recording.endpoint(operation.client, operation.number);
        let endpoint = endpoint.and_then(|id| run.records.endpoints.names.get(&id));
        requests.push(json!({ "operation": place, "why": why, "endpoint": endpoint, "legs": legs }));
    });
    requests
}

fn leg(leg: &Leg<'_>, texts: &mut TextPool) -> Value {
    json!([
        leg.kind,
        leg.node,
        leg.peer,
        integer(leg.start.as_nanos()),
        integer(leg.end.as_nanos()),
        leg.parent,
        texts.id(leg.said),
        leg.failure().map(|failure| texts.id(&failure)),
        leg.error.map(|error| texts.id(error)),
        leg.death.map(|death| texts.id(death)),
    ])
}

/// Returns the time series of a run. Each slice has the operations that were due in it, their outcomes, their
/// availability and their latencies. A quantile is null without operations, and `"never"` if that rank was
/// unanswered.
fn slices(run: &Run, scenario: &Scenario, stale: &BTreeSet<usize>) -> Value {
    let width = scenario.slice_width();
    let slices = series(run.history(), width);
    let mut stale_counts = vec![0_u64; slices.len()];
    for &read in stale {
        stale_counts[(run.history().operations[read].intended.as_nanos() / width.as_nanos()) as usize] += 1;
    }
    let traffic = match run.records.trace_window {
        None => traffic(&run.trace, width),
        Some(_) => run.records.traffic.clone().unwrap_or_default(),
    };
    let latencies = histogram(&run.metrics);
    let counts = |counts: &[u64]| counts.iter().map(|&count| integer(count)).collect::<Vec<_>>();
    let dropped = traffic.dropped.iter().map(|(&cause, ends)| (cause.to_owned(), json!(counts(ends))));
    let gauges = run.records.gauges.iter().map(|gauge| {
        json!({ "name": gauge.name, "of": gauge.of, "values": counts(&greatest(&gauge.steps, width, slices.len())) })
    });
    let count = |of: &dyn Fn(&Slice) -> u64| slices.iter().map(|slice| integer(of(slice))).collect::<Vec<_>>();
    let latency =
        |of: &dyn Fn(&Slice) -> Option<Span>| slices.iter().map(|slice| span(of(slice))).collect::<Vec<_>>();
    json!({
        "width": integer(width.as_nanos()),
        "invoked": count(&|slice| slice.metrics.invoked),
        "ok": count(&|slice| slice.metrics.ok),
        "no": count(&|slice| slice.metrics.no),
        "fail": count(&|slice| slice.metrics.fail),
        "info": count(&|slice| slice.metrics.info),
        "availability": slices.iter().map(|slice| slice.metrics.availability().map(ratio)).collect::<Vec<_>>(),
        "p50": latency(&|slice| slice.metrics.quantiles().p50),
        "p90": latency(&|slice| slice.metrics.quantiles().p90),
        "p99": latency(&|slice| slice.metrics.quantiles().p99),
        "max": latency(&|slice| slice.metrics.quantiles().max),
        "reads": count(&|slice| slice.reads),
        "stale": stale_counts,
        "delivered": counts(&traffic.delivered),
        "dropped": dropped.collect::<Map<_, _>>(),
        "gauges": gauges.collect::<Vec<_>>(),
        "histogram": {
            "bounds": latencies.bounds.iter().map(|bound| integer(bound.as_nanos())).collect::<Vec<_>>(),
            "counts": counts(&latencies.counts),
            "never": integer(latencies.never),
        },
    })
}

fn span(span: Option<Span>) -> Value {
    match span {
        None => Value::Null,
        Some(Span::MAX) => json!("never"),
        Some(span) => integer(span.as_nanos()),
    }
}
