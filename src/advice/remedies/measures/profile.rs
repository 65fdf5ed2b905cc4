//! The usual load of a healthy design, to which the values of measures are fitted.

use std::collections::BTreeMap;

use partita_check::BILLION;
use partita_host::{EndpointId, Key, NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Span, Time};
use partita_scenario::settings::design::Concern;
use partita_scenario::{Run, Scenario};

use crate::weaknesses::seconds;

use super::call_sites::CallSite;

/// With fewer calls, nothing is known of their tail.
const FEWEST_CALLS: usize = 20;

/// The utilisation that the other replicas may reach when one is lost.
pub(super) const HIGHEST_UTILISATION: f64 = 0.7;

/// The values that people choose, in tenths of a power of ten.
const ROUND_VALUES: [u64; 6] = [10, 15, 20, 30, 50, 80];

#[derive(Default)]
pub(crate) struct Profile {
    calls: BTreeMap<CallGroup, UsualCalls>,
    /// For each service, the number of its running replicas and the utilisation of the busiest.
    services: BTreeMap<String, (u64, f64)>,
    /// The strictest stated limit of latency.
    objective: Option<Span>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CallGroup {
    /// `None` stands for all callers, and below for all endpoints.
    caller: Option<String>,
    callee: String,
    endpoint: Option<EndpointId>,
}

#[derive(Clone, Copy)]
pub(super) struct UsualCalls {
    count: usize,
    pub(super) per_second: f64,
    pub(super) mean: Span,
    p99: Span,
    pub(super) p999: Span,
    /// The largest number at once in one replica: of the caller if there is only one, and otherwise of the callee.
    pub(super) peak: u64,
}

impl Profile {
    /// `run` has no faults, and has recorded its requests.
    pub(crate) fn of(scenario: &Scenario, run: &Run) -> Self {
        let facts = scenario.design_facts();
        let limits = facts.expectations.iter().filter_map(|expectation| match expectation.concern {
            Concern::Answers { within, .. } => within,
            _ => None,
        });
        let mut profile = Self { objective: limits.min(), ..Self::default() };

        for service in &facts.services {
            let loads = run.facts.replica_loads.iter().filter(|load| service.nodes.contains(&(load.node.0 as usize)));
            let busy = loads.filter_map(|load| load.busy_share()).max().unwrap_or(0) as f64 / BILLION as f64;
            profile.services.insert(service.name.clone(), (service.running as u64, busy));
        }

        let Some(trees) = &run.records.spans else { return profile };
        let name_of =
            |node: NodeId| run.homes[node.0 as usize].service.as_ref().unwrap_or(&run.names[node.0 as usize]);
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (index, span) in trees.all().iter().enumerate().filter(|(_, span)| span.kind == SpanKind::Call) {
            let summary = trees.summary(index);
            let has_ended = matches!(span.outcome, SpanOutcome::Done | SpanOutcome::TimedOut);
            if !has_ended || span.start < Time::ZERO + scenario.warm_up || summary.key == Some(Key::PROBE) {
                continue;
            }

            let caller = Some(name_of(span.node));
            let of_endpoint = summary.endpoint.map(|endpoint| (caller, Some(endpoint)));
            for (caller, endpoint) in [(None, None), (caller, None)].into_iter().chain(of_endpoint) {
                groups.entry((caller, name_of(span.peer), endpoint)).or_default().push(span);
            }
        }

        for ((caller, callee, endpoint), spans) in groups {
            let usual = UsualCalls::of(&spans, scenario.duration - scenario.warm_up, caller.is_some());
            profile.calls.insert(CallGroup { caller: caller.cloned(), callee: callee.clone(), endpoint }, usual);
        }
        profile
    }

    pub(super) fn of_site(&self, site: &CallSite) -> Option<UsualCalls> {
        let group =
            |endpoint| CallGroup { caller: Some(site.own.owner.clone()), callee: site.callee.clone(), endpoint };
        if let Some(&own) =
            site.sent_endpoint.as_ref().and_then(|name| self.calls.get(&group(Some(EndpointId::new(name)))))
        {
            return Some(own);
        }

        // A call that carries all endpoints has to suit the slowest, however rare that is.
        let mut all = *self.calls.get(&group(None))?;
        let groups = self.calls.range(group(None)..);
        for (_, part) in
            groups.take_while(|(it, _)| it.caller.as_ref() == Some(&site.own.owner) && it.callee == site.callee)
        {
            all.p99 = all.p99.max(part.p99);
            all.p999 = all.p999.max(part.p999);
        }
        Some(all)
    }

    pub(super) fn of_service(&self, service: &str) -> Option<UsualCalls> {
        self.calls.get(&CallGroup { caller: None, callee: service.to_owned(), endpoint: None }).copied()
    }

    pub(super) fn running(&self, service: &str) -> u64 {
        self.services.get(service).map_or(1, |&(running, _)| running)
    }

    pub(crate) fn busy(&self, service: &str) -> f64 {
        self.services.get(service).map_or(0.0, |&(_, busy)| busy)
    }

    /// Whether the other replicas of a service have the cores for the work of one that is lost.
    pub(crate) fn can_lose_replica(&self, service: &str) -> bool {
        let running = self.running(service) as f64;
        self.busy(service) * running < HIGHEST_UTILISATION * (running - 1.0)
    }

    /// Returns a fraction of the objective of latency, or of a second if there is none.
    pub(super) fn part_of_objective(&self, divisor: u64) -> Span {
        rounded_down(Span::from_nanos(self.objective.unwrap_or(Span::from_secs(1)).as_nanos() / divisor))
    }
}

impl UsualCalls {
    fn of(spans: &[&RequestSpan], time: Span, is_of_one_caller: bool) -> Self {
        let mut latencies: Vec<_> = spans.iter().map(|span| span.end.since(span.start)).collect();
        latencies.sort_unstable();

        let mut steps: Vec<(NodeId, Time, i64)> = Vec::new();
        for span in spans {
            let node = if is_of_one_caller { span.node } else { span.peer };
            steps.extend([(node, span.start, 1), (node, span.end, -1)]);
        }
        steps.sort_unstable();
        let levels = steps.iter().scan(0, |open, (.., step)| {
            *open += step;
            Some(*open)
        });

        let count = spans.len();
        Self {
            count,
            per_second: count as f64 / seconds(time),
            mean: Span::from_nanos(latencies.iter().map(|latency| latency.as_nanos() / count as u64).sum()),
            p99: latencies[count * 99 / 100],
            p999: latencies[count * 999 / 1_000],
            peak: levels.max().unwrap_or(0).unsigned_abs(),
        }
    }

    /// Returns a time that healthy calls hardly ever need.
    pub(super) fn tail(self) -> Option<Span> {
        (self.count >= FEWEST_CALLS).then(|| self.p999.times(2).max(self.p99.times(3)))
    }

    /// Returns the places that each of some replicas needs once one of them is lost: the mean by Little's law, and four standard deviations.
    pub(super) fn places(self, replicas: u64) -> u64 {
        let mean = self.per_second * seconds(self.mean) / (replicas.max(2) - 1) as f64;
        ((mean + 4.0 * mean.sqrt()).ceil() as u64).max(self.peak) + 1
    }
}

fn round_times() -> impl Iterator<Item = Span> {
    (5..14).flat_map(|power| ROUND_VALUES.map(|tenths| Span::from_nanos(tenths * 10_u64.pow(power))))
}

pub(super) fn rounded_up(time: Span) -> Span {
    round_times().find(|&round| round >= time).unwrap_or(time)
}

pub(super) fn rounded_down(time: Span) -> Span {
    round_times().take_while(|&round| round <= time).last().unwrap_or(time)
}
