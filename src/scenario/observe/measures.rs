//! The figures of each client and service, from the host's measurements. Only the counts of abandoned work include the
//! warm-up, and no figure depends on which records a run keeps.

use std::collections::BTreeMap;
use std::ops::Range;

use partita_check::{BILLION, CountedBy, Figure, FigureExtent, FigureSpec, Population, Quantity, Strain, Subject};
use partita_host::{
    CACHE_HITS, CACHE_MISSES, CONNECTIONS, CallCounts, GROUP_LAG, MESSAGES, NodeId, REQUESTS, ReplicaLoad, Request,
    WAITED, WAITING_SHARE, shard_name,
};
use partita_kernel::{Arrange, Span, Time};
use partita_load::Counted;

use crate::observe::demand;
use crate::observe::finished::FinishedRun;
use crate::observe::guard_uses::GuardUse;
use crate::observe::load::{LoadWindow, Named, use_of_cores};
use crate::observe::outages::LAST_STRETCH;

/// The name of the figure for a shard's share of the requests to its service.
pub(crate) const SHARE_OF_REQUESTS: &str = "share_of_requests";

type NamedQuantities = Vec<(&'static str, Quantity)>;

/// The figures of all clients and services. `load` has the window of the phase `always`. `populations` gets the waits for notices.
pub(crate) fn figures(load: &LoadWindow<'_>, guards: &[GuardUse], populations: &mut Vec<Population>) -> Vec<Figure> {
    let (mut figures, mut counts, has_load) = (Vec::new(), Vec::new(), has_load_figures(load));
    let of = |subject: &Subject, quantities: NamedQuantities| -> Vec<Figure> {
        quantities.into_iter().map(|(name, quantity)| Figure { name, subject: subject.clone(), quantity }).collect()
    };
    for (place, client) in (0..).zip(&load.run.scenario.clients) {
        let subject = Subject::Client(client.name.clone());
        counts.extend(of(&subject, node_counts(load, Named::Client(place), &client.name, &[client.node], guards)));
        if has_load {
            figures.extend(of(&subject, of_client(load, place)));
        }
    }
    for (place, service) in load.run.scenario.services.iter().enumerate() {
        let (subject, replicas) = (Subject::Service(service.name.clone()), load.nodes(Some(Named::Service(place))));
        counts.extend(of(&subject, node_counts(load, Named::Service(place), &service.name, &replicas, guards)));
        if has_load {
            let loads = load.loads(&replicas);
            let direct = direct_operations(load, place, 1, |_| 0)[0];
            figures.extend(of(
                &subject,
                [
                    of_callers(load, (place, None), direct),
                    of_notices(load, place, populations),
                    of_load(&loads, load.run.scenario.duration),
                ]
                .concat(),
            ));
            counts.extend(of(&subject, of_waits(&loads)));
            let lag = load.largest_lag(place).map(|lag| (GROUP_LAG, Quantity::Count(lag)));
            counts.extend(of(&subject, lag.into_iter().collect()));
            let most = load.most_connections(&replicas).map(|most| ("most_connections", Quantity::Count(most)));
            counts.extend(of(&subject, most.into_iter().collect()));
        }
    }
    // Table columns follow this order, which must stay stable.
    counts
        .arrange_by_key(|figure| (matches!(figure.quantity, Quantity::Time(_)), figure.subject.clone(), figure.name));
    for (place, service) in load.run.scenario.services.iter().enumerate() {
        let Some(shards) = service.what.shards() else { continue };
        let all = load.received(&load.nodes(Some(Named::Service(place)))).operations;
        let direct = direct_operations(load, place, shards, |request| service.shard_for(request));
        for (shard, direct) in (0..).zip(direct) {
            let subject = Subject::Service(shard_name(&service.name, shard));
            counts.extend(of(&subject, of_shard(load, (place, shard), direct, all)));
        }
    }
    [figures, counts].concat()
}

/// Returns the figures of one shard. `all` is the number of requests that the whole service received.
fn of_shard(load: &LoadWindow<'_>, (service, shard): (usize, u32), direct: Served, all: u64) -> NamedQuantities {
    let replicas = load.nodes(Some(Named::Shard(service, shard)));
    let (requests, loads) = (load.received(&replicas).operations, load.loads(&replicas));
    let traffic = vec![("requests", Quantity::Count(requests)), (SHARE_OF_REQUESTS, ratio(requests, all))];
    [
        traffic,
        of_callers(load, (service, Some(shard)), direct),
        of_load(&loads, load.run.scenario.duration),
        of_waits(&loads),
    ]
    .concat()
}

/// Whether a run has load figures. They are omitted if clients call only stores that take no processing time, which keeps the
/// tables of such runs narrow.
fn has_load_figures(load: &LoadWindow<'_>) -> bool {
    let simulation = load.simulation();
    let can_be_loaded = |node: NodeId| {
        simulation.busy_time(node) > 0
            || [REQUESTS, MESSAGES, CONNECTIONS].iter().any(|gauge| simulation.gauge_level(node, gauge).is_some())
    };
    load.run.scenario.is_about_calls() || load.nodes(None).into_iter().any(can_be_loaded)
}

fn of_client(load: &LoadWindow<'_>, client: u32) -> NamedQuantities {
    let (sent, operations) = load.attempts_of(Some(Named::Client(client)));
    let all = load.run.recording.counted_of(client);
    let reads = all.filter(|operation| operation.request.is_read() && load.counts(operation.intended));
    let answered = reads.clone().filter(|read| read.outcome.is_answered()).map(Counted::count).sum();
    let degraded = reads.filter(|read| read.is_degraded()).map(Counted::count).sum();
    vec![("attempts_per_operation", ratio(sent, operations)), ("degraded", ratio(degraded, answered))]
}

/// The numbers of requested and of answered operations.
#[derive(Clone, Copy, Default)]
struct Served {
    asked: u64,
    answered: u64,
}

/// Counts the operations of the clients that call a service directly, in one pass for all `parts` of the service.
fn direct_operations(
    load: &LoadWindow<'_>,
    service: usize,
    parts: u32,
    part_of: impl Fn(&Request) -> u32,
) -> Vec<Served> {
    let FinishedRun { scenario, recording, .. } = load.run;
    let mut served = vec![Served::default(); parts as usize];
    // Final reads come after the window.
    let clients = (0..).zip(&scenario.clients).filter(|(_, client)| client.service == service);
    for (client, _) in clients {
        let sent =
            recording.operations_of(client).filter(|&(index, _)| demand::own_limit_of(recording, index).is_none());
        let all =
            sent.map(|(_, operation)| Counted::One(operation)).chain(recording.folded_of(client).map(Counted::Group));

        for operation in all.filter(|operation| load.counts(operation.intended)) {
            let part = &mut served[part_of(&operation.request) as usize];
            part.asked += operation.count();
            part.answered += operation.count() * u64::from(operation.outcome.is_answered());
        }
    }
    served
}

/// Returns the availability and the share of wasted work for the callers of a service, or of one of its shards. `direct` counts the
/// operations of its clients.
fn of_callers(load: &LoadWindow<'_>, (service, shard): (usize, Option<u32>), direct: Served) -> NamedQuantities {
    let scenario = load.run.scenario;
    let named = Some(shard.map_or(Named::Service(service), |shard| Named::Shard(service, shard)));
    let calls = load.received(&load.nodes(named));
    let (asked, answered) = match scenario.services[service].what.declaration().applies_once {
        true => (calls.inner_operations, calls.inner_operations_answered),
        false => (calls.inner_calls, calls.inner_calls_answered),
    };
    let mut quantities = vec![("availability", ratio(answered + direct.answered, asked + direct.asked))];
    if let Strain::Wasted { too_late, twice, unanswered, answers } = load.wasted(named) {
        quantities.push(("wasted", ratio(too_late + twice + unanswered, answers + unanswered)));
    }
    quantities
}

fn of_notices(load: &LoadWindow<'_>, service: usize, populations: &mut Vec<Population>) -> NamedQuantities {
    if !load.run.scenario.notifies(service) {
        return Vec::new();
    }
    let mut notices = load.notices(Some(Named::Service(service)));
    notices.sort_unstable_by_key(|wait| wait.unwrap_or(Span::MAX));
    let quantile = |percent: usize| {
        let rank = (notices.len() * percent).div_ceil(100).checked_sub(1);
        rank.map_or(Quantity::Nothing, |rank| notices[rank].map_or(Quantity::Never, Quantity::Time))
    };
    let never = notices.iter().filter(|wait| wait.is_none()).count() as u64;

    let subject = Subject::Service(load.run.scenario.services[service].name.clone());
    let answered = notices.iter().flatten().copied().collect();
    populations.push(Population { figure: "notified_p50", subject, answered, unanswered: never });
    vec![("notified_p50", quantile(50)), ("notified_p99", quantile(99)), ("never_notified", Quantity::Count(never))]
}

/// Returns the time from the peak of a backlog to its end. Even an overloaded service catches up without load, so that time proves nothing.
fn backlog_gone_after(replica: &ReplicaLoad, end_of_load: Time) -> Quantity {
    let Some(time) = replica.backlog_gone_after else { return Quantity::Never };
    match replica.most_waiting {
        Some((_, peak)) if peak + time > end_of_load && time < LAST_STRETCH => Quantity::Nothing,
        Some((_, peak)) if peak + time > end_of_load => Quantity::Never,
        _ => Quantity::Time(time),
    }
}

fn of_load(replicas: &[ReplicaLoad], duration: Span) -> NamedQuantities {
    let (busy, core_time) = use_of_cores(replicas);
    let backlog = |load: &ReplicaLoad| {
        (load.most_waiting.map_or(0, |(most, _)| most), load.backlog_gone_after.unwrap_or(Span::MAX))
    };
    let worst = replicas.iter().max_by_key(|load| backlog(load));
    vec![
        ("most_waiting", Quantity::Count(worst.map_or(0, |load| backlog(load).0))),
        (
            "backlog_gone_after",
            worst.map_or(Quantity::Time(Span::ZERO), |load| backlog_gone_after(load, Time::ZERO + duration)),
        ),
        ("busy", ratio(busy.as_nanos(), core_time.as_nanos())),
    ]
}

fn of_waits(replicas: &[ReplicaLoad]) -> NamedQuantities {
    let waited = replicas.iter().filter_map(|load| load.waited).max().map_or(Span::ZERO, |(longest, _)| longest);
    let total = replicas.iter().fold(Span::ZERO, |sum, load| sum + load.time_in_line);
    vec![(WAITED, Quantity::Time(waited)), ("total_waiting_time", Quantity::Time(total))]
}

/// The counts and the longest durations that the nodes of a client or service have recorded.
fn node_counts(
    load: &LoadWindow<'_>,
    named: Named,
    name: &str,
    nodes: &[NodeId],
    guards: &[GuardUse],
) -> NamedQuantities {
    let simulation = load.simulation();
    let end_of_warm_up = Time::ZERO + load.run.scenario.warm_up;
    let until_worked = [Range { start: end_of_warm_up, end: load.run.end_of_work }];
    let with_warm_up = [Range { start: Time::ZERO, end: load.run.end_of_work }];

    let mut sums = BTreeMap::<&str, u64>::new();
    let mut longest = BTreeMap::<&str, Span>::new();
    for &node in nodes {
        for (name, of_work) in simulation.counts_in(node, &until_worked) {
            let count = match FigureSpec::extent_of(name) {
                FigureExtent::Work => Some(of_work),
                FigureExtent::Load | FigureExtent::Settle => {
                    simulation.counts_in(node, &load.window(node)).remove(name)
                }
                FigureExtent::Abandoned | FigureExtent::GivenUp => {
                    simulation.counts_in(node, &with_warm_up).remove(name)
                }
            };
            let sum = sums.entry(name).or_default();
            *sum = sum.saturating_add(count.unwrap_or(0));
        }
        for (name, span) in simulation.longest_in(node, &until_worked).into_iter().filter(|(name, _)| *name != WAITED)
        {
            let known = longest.entry(name).or_default();
            *known = span.max(*known);
        }
    }

    let reads = load.cache_reads(Some(named));
    if reads.hits + reads.misses > 0 || sums.contains_key(CACHE_HITS) || sums.contains_key(CACHE_MISSES) {
        sums.extend([(CACHE_HITS, reads.hits), (CACHE_MISSES, reads.misses)]);
    }
    let is_cache = sums.contains_key(CACHE_HITS);
    let own = || guards.iter().filter(|guard| guard.of == name);
    let services = &load.run.scenario.services;
    let declares = |count: &str| matches!(named, Named::Service(place) if services[place].what.declaration().counts.iter().any(|it| it == count));
    let can_count = |count: &str, by: CountedBy| match by {
        CountedBy::Declaration => declares(count),
        CountedBy::Fence => {
            declares(count) && services.iter().any(|it| !it.what.declaration().fenced_calls.is_empty())
        }
        CountedBy::Gauge(gauge) => nodes.iter().any(|&node| simulation.gauge_level(node, gauge).is_some()),
        CountedBy::Cache => is_cache,
        CountedBy::EntryGuard => own().any(|guard| guard.calls.is_none()),
        CountedBy::Guard(name) => own().any(|guard| guard.calls.is_some() && guard.did.guard == name),
    };
    for row in FigureSpec::all().filter(|row| row.counted_by.is_some_and(|by| can_count(row.name, by))) {
        sums.entry(row.name).or_default();
    }
    let is_share_of_time = FigureSpec::is_share_of_time;
    let waits = sums.iter().filter(|(name, _)| is_share_of_time(name)).map(|(_, &time)| time);
    let whole = waits.reduce(u64::saturating_add).map_or(0, |waits| total_time(load, (named, nodes), waits));
    let counts = sums.into_iter().map(|(name, sum)| match name {
        // A request that has arrived in the warm-up may begin to wait after it.
        WAITING_SHARE => {
            let requests = load.received(nodes).calls;
            (name, ratio(sum.min(requests), requests))
        }
        _ if is_share_of_time(name) => (name, ratio(sum, whole)),
        _ => (name, Quantity::Count(sum)),
    });
    counts.chain(longest.into_iter().map(|(name, span)| (name, Quantity::Time(span)))).collect()
}

/// Returns the denominator for shares of time, in nanoseconds: the total time of all requests. A service that also makes
/// background or parallel calls may spend more time in its calls, including their `waits` for guards. In that case the larger
/// total is used.
fn total_time(load: &LoadWindow<'_>, (named, nodes): (Named, &[NodeId]), waits: u64) -> u64 {
    let simulation = load.simulation();
    match named {
        Named::Service(_) | Named::Shard(..) => {
            let sent: CallCounts = nodes.iter().map(|&node| simulation.calls_sent(node, &load.window(node))).sum();
            load.received(nodes).time.as_nanos().max(sent.time.as_nanos().saturating_add(waits))
        }
        Named::Client(client) => {
            let operations = load.run.recording.operations_of(client).map(|(_, operation)| operation);
            let start = Time::ZERO + load.run.scenario.warm_up;
            let times = operations.map(|operation| operation.completed.since(operation.invoked.max(start)));
            let folded = load.run.recording.folded_of(client).map(|group| group.open_time);
            times.chain(folded).fold(Span::ZERO, |sum, span| sum + span).as_nanos().max(waits)
        }
    }
}

fn ratio(part: u64, whole: u64) -> Quantity {
    let ratio = (u128::from(part) * u128::from(BILLION)).checked_div(u128::from(whole));
    ratio.and_then(|ratio| u64::try_from(ratio).ok()).map_or(Quantity::Nothing, Quantity::Share)
}
