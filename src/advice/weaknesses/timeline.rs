//! The requests of a run over time, by flow.

use std::ops::Range;

use partita_host::Request;
use partita_kernel::{Span, Time};
use partita_scenario::Run;
use partita_scenario::settings::design::DesignFacts;

use super::goal::ShareGoal;

pub(crate) fn seconds(span: Span) -> f64 {
    span.as_nanos() as f64 / 1e9
}

/// Rounds up to whole seconds.
pub(crate) fn whole_seconds(seconds: f64) -> Span {
    Span::from_secs(seconds.ceil() as u64)
}

#[derive(Clone, Copy)]
struct Sample {
    due: Span,
    /// `None` if the request got no answer.
    latency: Option<Span>,
}

/// For each flow, its requests in the order in which they were due.
#[derive(Clone, Default)]
pub(crate) struct Timeline(Vec<Vec<Sample>>);

/// The requests that were due in a window.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    pub due: u64,
    pub failed: u64,
    /// Answered, but above the limit.
    pub late: u64,
}

impl Tally {
    #[must_use]
    pub const fn bad(self) -> u64 {
        self.failed + self.late
    }

    #[must_use]
    pub fn bad_share(self) -> f64 {
        self.bad() as f64 / self.due.max(1) as f64
    }
}

/// The share of good answers over time. All times count from the start of the run.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Curve {
    pub from: Span,
    pub step: Span,
    /// One share for each step; `None` if no request was due.
    pub good: Vec<Option<f64>>,
    /// The same steps without the fault; empty if that run was not made.
    pub control: Vec<Option<f64>>,
    /// A fault that stays on lasts to the end of the curve.
    pub fault: Option<Range<Span>>,
    pub judged: Option<Range<Span>>,
}

/// Returns the flow of an operation; `None` for a final read.
pub(super) fn flow_of(facts: &DesignFacts, run: &Run, client: u32, number: u64, request: &Request) -> Option<usize> {
    let endpoint = run.recording.endpoint(client, number);
    facts.flows.iter().position(|flow| flow.client == client as usize && flow.selector.selects(request, endpoint))
}

impl Timeline {
    pub(crate) fn of(facts: &DesignFacts, run: &Run) -> Self {
        let mut flows = vec![Vec::new(); facts.flows.len()];
        for operation in run.load_operations() {
            let Some(flow) = flow_of(facts, run, operation.client, operation.number, &operation.request) else {
                continue;
            };
            let latency = operation.outcome.is_answered().then(|| operation.completed.since(operation.intended));
            flows[flow].push(Sample { due: operation.intended.since(Time::ZERO), latency });
        }

        // As in the checks, an operation has failed if it waited for a session for longer than its timeout.
        for unstarted in run.recording.unstarted() {
            let planned = &unstarted.planned;
            let Some(flow) = flow_of(facts, run, unstarted.client, planned.number, &planned.request) else {
                continue;
            };
            if unstarted.waited > facts.clients[unstarted.client as usize].timeout {
                flows[flow].push(Sample { due: planned.at.since(Time::ZERO), latency: None });
            }
        }

        flows.iter_mut().for_each(|samples| samples.sort_unstable_by_key(|sample| sample.due));
        Self(flows)
    }

    fn samples<'a>(&'a self, flows: &'a [usize], window: &'a Range<Span>) -> impl Iterator<Item = &'a Sample> {
        flows.iter().flat_map(|&flow| {
            let all = &self.0[flow];
            let from_start = &all[all.partition_point(|sample| sample.due < window.start)..];
            &from_start[..from_start.partition_point(|sample| sample.due < window.end)]
        })
    }

    pub(crate) fn tally(&self, flows: &[usize], limit: Option<Span>, window: &Range<Span>) -> Tally {
        let mut tally = Tally::default();
        for sample in self.samples(flows, window) {
            tally.due += 1;
            tally.failed += u64::from(sample.latency.is_none());
            tally.late += u64::from(limit.is_some() && sample.latency > limit);
        }
        tally
    }

    pub(super) fn tally_for(&self, goal: &ShareGoal, window: &Range<Span>) -> Tally {
        self.tally(&goal.scope.flows, goal.latency, window)
    }

    /// Returns a quantile of the latencies of the answered requests.
    pub(crate) fn latency(&self, flows: &[usize], quantile: f64, window: &Range<Span>) -> Span {
        quantile_of(self.samples(flows, window).filter_map(|sample| sample.latency).collect(), quantile)
    }

    /// Returns the time by which this share of all requests was due.
    pub(super) fn due_by(&self, share: f64) -> Span {
        quantile_of(self.0.iter().flatten().map(|sample| sample.due).collect(), share)
    }

    /// Returns the share of good answers in each step of a window. Each flow has its own limit of latency.
    pub(super) fn good_shares(&self, limits: &[(usize, Span)], window: &Range<Span>, step: Span) -> Vec<Option<f64>> {
        let steps = (window.end - window.start).as_nanos().div_ceil(step.as_nanos());
        let shares = (0..steps).map(|index| {
            let part = window.start + step.times(index)..window.start + step.times(index + 1);
            let tallies = limits.iter().map(|&(flow, limit)| self.tally(&[flow], Some(limit), &part));
            let (due, bad) = tallies.fold((0, 0), |(due, bad), tally| (due + tally.due, bad + tally.bad()));
            (due > 0).then(|| (due - bad) as f64 / due as f64)
        });
        shares.collect()
    }
}

fn quantile_of(mut values: Vec<Span>, quantile: f64) -> Span {
    let Some(last) = values.len().checked_sub(1) else { return Span::ZERO };
    *values.select_nth_unstable((last as f64 * quantile) as usize).1
}
