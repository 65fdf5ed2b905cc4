//! The work of guards, as JSON and as lines of text.

use std::fmt::Write as _;

use serde_json::{Map, Value, json};

use partita_check::{Phase, by_number, counted};
use partita_kernel::{Gather, Span, Time};
use partita_scenario::{GuardUse, Run};

use super::audience::wrap;
use super::figures::rounded;
use super::json::integer;

/// The guards of each process of a run.
pub fn document(run: &Run) -> Vec<Value> {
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

/// Writes what the guards of each service and client did, summed over replicas. Idle guards are left out.
pub(super) fn lines(text: &mut String, run: &Run, width: usize) {
    fn place(one: &GuardUse) -> (&str, Option<&str>, u32, u32) {
        (&one.of, one.calls.as_deref(), one.did.call, one.did.place)
    }
    let groups = run.guards.iter().groups(|one, other| place(one) == place(other));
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
    let warms_up = run.windows.of(Phase::Always).first().is_some_and(|measured| measured.start > Time::ZERO);
    if head.is_empty() && (warms_up || run.final_reads > 0) {
        let _ = writeln!(text, "{head:<9} These totals include any warm-up and final reads.");
    }
}

/// What a guard did on all replicas together, and the range of its level on any of them.
fn summary(replicas: &[&GuardUse]) -> Option<String> {
    let first = &replicas[0].did;
    let sum = |of: fn(&GuardUse) -> u64| replicas.iter().map(|replica| of(replica)).sum::<u64>();
    let (requests, failed, deeds) =
        (sum(|one| one.did.requests), sum(|one| one.did.failed), sum(|one| one.did.deeds.1));
    let requests = counted(requests, "request");
    let mut says = Vec::new();
    let deed = first.deeds.0.replace('_', " ");
    match (deeds, first.deeds.0) {
        (0, _) => {}
        // One request may get several further attempts.
        (_, "repeated") => says.push(format!("made {} for {requests}", counted(deeds, "more attempt"))),
        _ => says.push(format!("{deed} {deeds} of {requests}")),
    }
    if failed > 0 {
        // The guard's name precedes the first clause.
        says.push(match says.is_empty() {
            true => format!("saw {failed} of {requests} fail or be given up"),
            false => format!("{failed} failed or {} given up", by_number(failed, "was", "were")),
        });
    }
    let mut states: Vec<(&str, Span, u64)> = Vec::new();
    for state in replicas.iter().flat_map(|replica| &replica.did.states) {
        match states.iter_mut().find(|(known, ..)| *known == state.state) {
            Some((_, time, times)) => (*time, *times) = (*time + state.time, *times + state.times),
            None => states.push((state.state, state.time, state.times)),
        }
    }
    says.extend(states.into_iter().map(|(state, time, times)| {
        let (state, time) = (state.replace('_', " "), rounded(time));
        match times {
            1 => format!("{state} once, for {time}"),
            _ => format!("{state} {times} times, for {time} in total"),
        }
    }));
    if says.is_empty() {
        return None;
    }
    let levels = replicas.iter().filter_map(|replica| replica.did.level);
    let level = levels.reduce(|(name, low, high), (_, lower, higher)| (name, low.min(lower), high.max(higher)));
    says.extend(level.map(|(name, lowest, highest)| format!("{name}: {lowest} to {highest}")));
    Some(says.join("; "))
}
