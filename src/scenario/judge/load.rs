//! Judges the expectations of load, and lists what their measured values leave out.

use std::ops::Range;

use partita_check::finding::{Finding, Omission, Reason, Text, text};
use partita_check::{Expectation, Strain, by_number};
use partita_kernel::{Span, Time};

use crate::judge::accounts;
use crate::judge::busy::judge_busy;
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
    if let Expectation::Busy { at_most } = *expectation {
        return judge_busy(&load, (at_most, clause), named);
    }

    let judge = |strain: &Strain| Finding::of_strain(expectation, clause.phase, Some(strain));
    let strain = load.strain(expectation, named);
    let finding = Finding::of_strain(expectation, clause.phase, strain.as_ref());
    let finding = match expectation {
        Expectation::Hits { .. } => with_absent_reads(finding, &load, named, judge),
        Expectation::Waited { .. } | Expectation::Waiting { .. } => {
            with_waits_of_messages(finding, (&load, expectation), named, judge)
        }
        _ => accounts::of_strain(finding, strain.as_ref(), &load, named),
    };
    let lead = match strain.and_then(|strain| load.place_of(&strain)) {
        Some((node, when)) => Some(Lead::Wait(node, when)),
        None => Some(Lead::Strain(expectation.clone(), named)),
    };
    (finding, lead)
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
    let cold = cold_misses(&finding, reads, &judge);
    Finding { explanation: finding.explanation.clone().then(unserved), ..finding }
        .judging(judged)
        .omitting([Omission { reason: Reason::OwnLimit, count: held_back, words, could_change_verdict }])
        .omitting(suppressed)
        .omitting(cold)
}

/// Returns the misses of a cache that was still filling, if only they refute a check.
fn cold_misses(finding: &Finding, reads: CacheReads, judge: impl Fn(&Strain) -> Finding) -> Option<Omission> {
    debug_assert!(reads.cold <= reads.misses);
    let when_warm = judge(&Strain::Hits { hits: reads.hits + reads.cold, reads: reads.hits + reads.misses });
    if !finding.is_refuted() || when_warm.is_refuted() {
        return None;
    }

    let words = text!("{} while the cache was still filling", Text::count(reads.cold, "first read"));
    Some(Omission { reason: Reason::ColdCache, count: reads.cold, words, could_change_verdict: true })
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
