//! What the picture shows of a check: the items that it counts, and the places that its cause names.
//! `web/picture/finding.js` has the types.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use partita_check::Class;
use partita_check::finding::{Finding, HarmKind, HarmedItem};
use partita_kernel::Time;
use partita_scenario::{Check, Run};

use super::super::json::integer;

/// A group with more items has the time of only every n-th one.
const MOST_TIMES: usize = 5_000;

/// More marks would hide which of them matters.
const MOST_SITES: usize = 3;

/// Returns the word beside a count, and the noun for all such items.
pub(crate) const fn harm_words(kind: HarmKind) -> (&'static str, &'static str) {
    match kind {
        HarmKind::Failed => ("failed", "failed requests"),
        HarmKind::LateAnswer => ("late", "late answers"),
        HarmKind::Degraded => ("degraded", "degraded answers"),
        HarmKind::Stale => ("stale", "stale reads"),
        HarmKind::Wrong => ("wrong", "wrong answers"),
        HarmKind::Lost => ("lost", "lost writes"),
        HarmKind::LateWrite => ("late", "late writes"),
        HarmKind::Doubled => ("doubled", "doubled writes"),
        HarmKind::Incomplete => ("incomplete", "operations missing in a store"),
    }
}

/// Groups the harmed items by their kind and their client. `shown` are the operations that the page has.
pub(super) fn harm(run: &Run, finding: &Finding, shown: &[usize]) -> Vec<Value> {
    let mut groups = BTreeMap::<_, Vec<&HarmedItem>>::new();
    for item in &finding.witness.harmed {
        let client = item.operation.and_then(|index| run.history().operations.get(index)).map(|it| it.client);
        groups.entry((item.kind, client)).or_default().push(item);
    }
    let mut all: Vec<_> = groups.iter().map(|(&(kind, client), items)| group(kind, client, items, shown)).collect();

    if let count @ 1.. = finding.witness.never_started {
        all.push(json!({
            "row": "failed", "word": "failed", "noun": "requests that never started", "client": null,
            "count": count, "step": count, "at": [integer(run.simulated.as_nanos())], "operations": [],
        }));
    }
    all
}

fn group(kind: HarmKind, client: Option<u32>, items: &[&HarmedItem], shown: &[usize]) -> Value {
    let mut times: Vec<_> = items.iter().map(|item| item.at).collect();
    times.sort_unstable();
    let step = times.len().div_ceil(MOST_TIMES);

    let (word, noun) = harm_words(kind);
    let row = match kind {
        HarmKind::Failed => "failed",
        HarmKind::LateAnswer | HarmKind::Degraded => "poor",
        _ => "wrong",
    };
    json!({
        "row": row,
        "word": word,
        "noun": noun,
        "client": client,
        "count": items.len(),
        "step": step,
        "at": nanoseconds(times.chunks(step).filter_map(<[Time]>::last)),
        "operations": Value::from_iter(items.iter().filter_map(|it| shown.binary_search(&it.operation?).ok())),
    })
}

fn nanoseconds<'a>(instants: impl IntoIterator<Item = &'a Time>) -> Value {
    instants.into_iter().map(|at| at.as_nanos()).collect()
}

/// Returns the first site of the cause in each service or client. Without any, it returns the service that was judged.
pub(super) fn sites(run: &Run, check: &Check) -> Vec<Value> {
    let finding = &check.finding;
    if !finding.is_refuted() {
        return Vec::new();
    }

    let mut marked = BTreeSet::new();
    let mut all = Vec::new();
    for site in check.sites() {
        let nodes: Vec<_> = site.names.iter().flat_map(|name| nodes_named(run, name)).collect();
        let Some(&first) = nodes.first() else { continue };
        if all.len() < MOST_SITES && marked.insert(run.homes[first].service.as_ref().unwrap_or(&run.names[first])) {
            let queue = site
                .queue
                .map(|it| json!({ "callee": it.callee, "step": it.step.as_nanos(), "lengths": it.lengths }));
            // Damaged data stays marked until the end of the run, when an outage that has led to it is long over.
            let is_outlived = site.is_transient && finding.verdict.class() == Some(Class::Safety);
            all.push(json!({
                "nodes": nodes, "label": format!("cause: {}", site.label), "at": nanoseconds(&site.instants),
                "labelAfterFaults": is_outlived.then(|| format!("earlier cause: {}", site.label)),
                "isSlow": site.is_slow, "waiting": queue,
            }));
        }
    }

    if all.is_empty()
        && let Some(judged) = finding.subject.service.as_ref().or(finding.subject.name.as_ref())
    {
        let nodes = nodes_named(run, judged);
        all.push(
            json!({ "nodes": nodes, "label": "the check fails here", "labelAfterFaults": null, "at": [], "isSlow": false, "waiting": null }),
        );
    }
    all
}

/// Returns the replicas of a service, or the one node of this name.
fn nodes_named(run: &Run, name: &str) -> Vec<usize> {
    (0..run.names.len())
        .filter(|&node| run.names[node] == name || run.homes[node].service.as_deref() == Some(name))
        .collect()
}
