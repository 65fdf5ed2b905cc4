//! The work of guards, as JSON and as lines of text.

use std::fmt::Write as _;

use serde_json::{Map, Value, json};

use crate::kernel::Span;
use crate::scenario::{GuardUse, Run};

use super::audience::wrap;
use super::figures::rounded;
use super::json::integer;

/// The guards of each process of a run.
pub(super) fn document(run: &Run) -> Vec<Value> {
    let guard = |guard: &GuardUse| {
        let did = &guard.did;
        let states = did.states.iter().map(|state| {
            let (times, time, refused) = (state.times, state.time.as_nanos(), state.refused);
            let told = json!({ "times": integer(times), "ns": integer(time), "refused": integer(refused) });
            (state.state.to_owned(), told)
        });
        let mut object = json!({
            "of": guard.of,
            "node": guard.node,
            "calls": guard.calls,
            "call": did.call,
            "place": did.place,
            "guard": did.guard,
            "requests": integer(did.requests),
            "failed": integer(did.failed),
            "states": states.collect::<Map<_, _>>(),
            "level": did.level.map(|(name, lowest, highest)| {
                json!({ "name": name, "lowest": integer(lowest), "highest": integer(highest) })
            }),
        });
        object[did.deeds.0] = integer(did.deeds.1);
        object
    };
    run.guards.iter().map(guard).collect()
}

/// What the guards of each service and client did, replicas together; guards without any work are left out.
pub(super) fn lines(text: &mut String, run: &Run, width: usize) {
    let mut groups: Vec<Vec<&GuardUse>> = Vec::new();
    for guard in &run.guards {
        fn place(one: &GuardUse) -> (&str, Option<&str>, u32, u32) {
            (&one.of, one.calls.as_deref(), one.did.call, one.did.place)
        }
        match groups.iter_mut().find(|group| place(group[0]) == place(guard)) {
            Some(group) => group.push(guard),
            None => groups.push(vec![guard]),
        }
    }
    let mut head = "guards";
    for group in groups {
        let Some(says) = summary(&group) else { continue };
        let GuardUse { of, calls, did, .. } = group[0];
        let place = calls.as_ref().map_or_else(|| format!("entry of {of}"), |calls| format!("{of} -> {calls}"));
        let mut line = String::new();
        wrap(&mut line, &format!("{place}: {} {says}", did.guard), "            ", width);
        let _ = write!(text, "{head:<9} {}", line.trim_start());
        head = "";
    }
}

/// What a guard did on all replicas; of times and levels, those of the replica where there was most of them.
fn summary(replicas: &[&GuardUse]) -> Option<String> {
    let first = &replicas[0].did;
    let sum = |of: fn(&GuardUse) -> u64| replicas.iter().map(|replica| of(replica)).sum::<u64>();
    let (requests, failed, deeds) =
        (sum(|one| one.did.requests), sum(|one| one.did.failed), sum(|one| one.did.deeds.1));
    let mut says = Vec::new();
    if deeds > 0 {
        says.push(format!("{} {deeds} of {requests} requests", first.deeds.0.replace('_', " ")));
    }
    if failed > 0 {
        says.push(format!("{failed} failed downstream"));
    }
    let up_to = if replicas.len() > 1 { "up to " } else { "" };
    let mut states: Vec<(&str, Span, u64)> = Vec::new();
    for state in replicas.iter().flat_map(|replica| &replica.did.states) {
        match states.iter_mut().find(|(known, ..)| *known == state.state) {
            Some((_, longest, times)) => (*longest, *times) = (state.time.max(*longest), *times + state.times),
            None => states.push((state.state, state.time, state.times)),
        }
    }
    says.extend(states.into_iter().map(|(state, time, times)| {
        let times = if times == 1 { "once".to_owned() } else { format!("{times} times") };
        format!("{} {times}, for {up_to}{}", state.replace('_', " "), rounded(time))
    }));
    if says.is_empty() {
        return None;
    }
    let levels = replicas.iter().filter_map(|replica| replica.did.level);
    let level = levels.reduce(|(name, low, high), (_, lower, higher)| (name, low.min(lower), high.max(higher)));
    says.extend(level.map(|(name, lowest, highest)| format!("{name}: {lowest} to {highest}")));
    Some(says.join("; "))
}
