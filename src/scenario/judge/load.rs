//! Judges the expectations of load, and lists what their measured values leave out.

use std::cmp::Reverse;
use std::ops::Range;

use partita_check::finding::{Finding, Omission, Reason, Text, text};
use partita_check::{Expectation, Interval, Strain, Verdict, by_number};
use partita_host::ReplicaLoad;
use partita_kernel::{Span, Time};

use crate::judge::accounts;
use crate::judge::lead::Lead;
use crate::judge::message_waits::with_waits_of_messages;
use crate::judge::stalls::{shortfall, suppressed};
use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;
use crate::observe::load::{CacheReads, LoadWindow, Named};

/// Judges an expectation of load for the named client, service or shard, or else for all.
pub(crate) fn judge_load(
    load: LoadWindow<'_>,
    (expectation, clause): (&Expectation, &Clause),
    named: Option<Named>,
) -> (Finding, Option<Lead>) {
    let judge = |strain: &Strain| Finding::of_strain(expectation, clause.phase, Some(strain));
    let strain = load.strain(expectation, named);
    let finding = Finding::of_strain(expectation, clause.phase, strain.as_ref());
    let finding = match expectation {
        Expectation::Busy { .. } => {
            let by_replica = if clause.what.is_per_replica { busiest_replica } else { with_busy_replicas };
            let judge_window = |load: &LoadWindow<'_>| {
                let mean = Finding::of_strain(expectation, clause.phase, load.strain(expectation, named).as_ref());
                by_replica(mean, load, named, judge)
            };
            by_replica(finding, &load, named, judge).omitting(idle_end(load, named, judge_window))
        }
        Expectation::Hits { .. } => with_absent_reads(finding, &load, named, judge),
        Expectation::Waited { .. } | Expectation::Waiting { .. } => {
            with_waits_of_messages(finding, (&load, expectation), named, judge)
        }
        _ => accounts::of_strain(finding, strain.as_ref(), &load, named),
    };
    let lead = match strain.and_then(|strain| load.place_of(&strain)) {
        Some((node, when)) => Some(Lead::Wait(node, when)),
        None if clause.what.is_per_replica => {
            by_busy_share(&load, named).first().map(|it| Lead::BusyReplica(it.node))
        }
        None => Some(Lead::Strain(expectation.clone(), named)),
    };
    (finding, lead)
}

/// Returns a doubt if `busy` is refuted until a client stops sending, as when a log of ten minutes runs for an hour.
fn idle_end(
    load: LoadWindow<'_>,
    named: Option<Named>,
    judge: impl Fn(&LoadWindow<'_>) -> Finding,
) -> Option<Omission> {
    let scenario = load.run.scenario;
    for (client, end) in scenario.early_ends() {
        if !load.services(named).any(|service| scenario.routes.leads_to(client.service, service)) {
            continue;
        }

        let begun = load.intervals.iter().filter(|interval| interval.start < end);
        let intervals: Vec<_> = begun.map(|it| Interval { start: it.start, end: it.end.min(end) }).collect();
        let mut under_load = load.until_end_of_load();
        under_load.intervals = &intervals;

        let finding = judge(&under_load);
        if finding.is_refuted() {
            let (name, share) = (client.name.as_str(), finding.observed);
            let words = text!("the time after \"{}\" stops sending at {}; until then it is {}", name, end, share);
            return Some(Omission { reason: Reason::IdleEnd, count: 1, words, could_change_verdict: true });
        }
    }
    None
}

/// Returns the loads of the replicas that ran, the busiest first.
fn by_busy_share(load: &LoadWindow<'_>, named: Option<Named>) -> Vec<ReplicaLoad> {
    let mut replicas = load.loads(&load.loaded_nodes(named));
    replicas.retain(|replica| !replica.core_time.is_zero());
    replicas.sort_unstable_by_key(|replica| (Reverse(replica.busy_share()), replica.node));
    replicas
}

const fn busy_time(replica: &ReplicaLoad) -> Strain {
    Strain::Busy { computed: replica.busy, cores: replica.core_time }
}

/// Replaces the finding on the mean of `busy` by that on the busiest replica.
fn busiest_replica(
    mean: Finding,
    load: &LoadWindow<'_>,
    named: Option<Named>,
    judge: impl Fn(&Strain) -> Finding,
) -> Finding {
    let (replicas, expected) = (by_busy_share(load, named), text!("{} at each replica", mean.expected));
    let Some(busiest) = replicas.first() else { return Finding { expected, ..mean } };
    let (finding, name) = (judge(&busy_time(busiest)), Text::node(load.run.simulation.name(busiest.node)));
    let explanation = finding.explanation.clone().then(Some(text!("That is the busiest replica, {}.", name)));
    Finding { expected, explanation, ..finding }.judging(replicas.len() as u64)
}

/// Names the replicas above the limit, which the mean of `busy` hides.
fn with_busy_replicas(
    mean: Finding,
    load: &LoadWindow<'_>,
    named: Option<Named>,
    judge: impl Fn(&Strain) -> Finding,
) -> Finding {
    let replicas = by_busy_share(load, named);
    let above = replicas.iter().take_while(|replica| judge(&busy_time(replica)).verdict != Verdict::Holds).count();
    let Some(busiest) = replicas.first().filter(|_| replicas.len() > 1) else { return mean };
    let (name, share) = (Text::node(load.run.simulation.name(busiest.node)), judge(&busy_time(busiest)).observed);
    let subject = match above {
        1 => text!("1 replica above the limit, {} at {}", name, share),
        _ => text!("{} replicas above the limit, the busiest {} at {}", above, name, share),
    };
    let words = text!("{} (`\"each\": true` judges each replica instead of the mean)", subject);
    mean.omitting([Omission { reason: Reason::BusyReplica, count: above as u64, words, could_change_verdict: true }])
}

/// Adds the reads that the cache did not serve, and lists those that their callers held back.
fn with_absent_reads(
    finding: Finding,
    load: &LoadWindow<'_>,
    named: Option<Named>,
    judge: impl Fn(&Strain) -> Finding,
) -> Finding {
    let reads = load.cache_reads(named);
    let (judged, held_back) = (reads.hits + reads.misses, reads.held_back);
    let could_change_verdict = [reads.hits, reads.hits + held_back]
        .into_iter()
        .any(|hits| judge(&Strain::Hits { hits, reads: judged + held_back }).verdict != finding.verdict);
    let words = text!(
        "{} that {} never sent because of the caller's own bulkhead, pool or limit",
        Text::count(held_back, "read"),
        by_number(held_back, "was", "were")
    );
    let unserved = (reads.unserved > 0).then(|| {
        text!(
            "{} found the cache down, out of reach or too slow, or {} refused because of its failures.",
            Text::count(reads.unserved, "read"),
            by_number(reads.unserved, "was", "were")
        )
    });
    let suppressed = suppressed_reads(load, named, reads).map(|omission| {
        let with_them = judge(&Strain::Hits { hits: reads.hits, reads: judged + omission.count });
        Omission { could_change_verdict: with_them.verdict != finding.verdict, ..omission }
    });
    Finding { explanation: finding.explanation.clone().then(unserved), ..finding }
        .judging(judged)
        .omitting([Omission { reason: Reason::OwnLimit, count: held_back, words, could_change_verdict }])
        .omitting(suppressed)
}

/// Estimates the reads that were not sent while no caller could reach the named cache.
fn suppressed_reads(load: &LoadWindow<'_>, named: Option<Named>, reads: CacheReads) -> Option<Omission> {
    let (Some(Named::Service(cache) | Named::Shard(cache, _)), FinishedRun { scenario, reach, .. }) =
        (named, load.run)
    else {
        return None;
    };
    let calls_it = |&service: &usize| {
        let calls = &scenario.services[service].what.declaration().calls;
        calls.iter().any(|call| call.service == scenario.services[cache].name)
    };
    let services = (0..scenario.services.len()).filter(calls_it).flat_map(|it| reach.replicas(it).iter().copied());
    let callers: Vec<_> =
        scenario.clients.iter().filter(|it| it.service == cache).map(|it| it.node).chain(services).collect();
    let (window, replicas) = (load.time_of_arrivals(), load.nodes(named));
    let sum = |time: &dyn Fn(&Range<Time>) -> Span| window.iter().fold(Span::ZERO, |sum, part| sum + time(part));
    let good_time = sum(&|part| reach.time_in_reach((&replicas, &callers), part));
    let bad_time = sum(&|part| part.end.since(part.start)) - good_time;
    let served = (reads.hits + reads.misses).saturating_sub(reads.unserved);
    let missing = shortfall((served, good_time.as_nanos()), (reads.unserved + reads.held_back, bad_time.as_nanos()))?;
    Some(suppressed(missing, "read", bad_time))
}
