//! The expectation `busy`: the busiest replica, or the mean of a service's replicas, in the busiest stretch of its load.
//!
//! Among many stretches some exceed a limit by chance. So a miss counts only if the usual work of a request would miss it too at the
//! rate of the stretch, or if the excess is too large for chance in any case.

use std::cmp::Reverse;

use partita_check::finding::{Finding, Omission, Reason, Text, text};
use partita_check::{BILLION, Expectation, Interval, Strain, Verdict};
use partita_host::{NodeId, ReplicaLoad};
use partita_kernel::Span;

use crate::judge::lead::Lead;
use crate::model::hypothesis::Clause;
use crate::model::stretches::{FEWEST_REQUESTS, Stretch, seconds};
use crate::observe::load::{LoadWindow, Named, use_of_cores};

/// The variance of the work in a stretch, per request and relative to the usual work, if both arrivals and work are exponential.
const VARIANCE_OF_RANDOM_LOAD: f64 = 2.0;

/// The use of the cores of one replica, or of all replicas of a service.
#[derive(Clone)]
struct Use {
    nodes: Vec<NodeId>,
    busy: Span,
    core_time: Span,
    /// `None` for the whole window of the check.
    stretch: Option<Stretch>,
}

impl Use {
    fn share(&self) -> u128 {
        (u128::from(self.busy.as_nanos()) * u128::from(BILLION))
            .checked_div(self.core_time.as_nanos().into())
            .unwrap_or(0)
    }

    /// Orders uses from the idlest to the busiest. Among equal ones, the whole window and then the first replica come last.
    fn rank(&self) -> (u128, bool, Reverse<NodeId>) {
        (self.share(), self.stretch.is_none(), Reverse(self.nodes[0]))
    }
}

pub(super) fn judge_busy(
    load: &LoadWindow<'_>,
    (at_most, clause): (u64, &Clause),
    named: Option<Named>,
) -> (Finding, Option<Lead>) {
    let is_per_replica = clause.what.is_per_replica;
    let judge = |busy, core_time| {
        let strain = Strain::Busy { computed: busy, cores: core_time };
        Finding::of_strain(&Expectation::Busy { at_most }, clause.phase, Some(&strain))
    };

    // The idle cores of one service cannot do the work of another.
    let mut uses = Vec::new();
    let mut replicas = Vec::new();
    for (service, nodes) in load.loaded_services(named) {
        let mut loads = load.loads(&nodes);
        loads.retain(|replica| !replica.core_time.is_zero());
        let stretches = stretches_of(load, service);

        for unit in loads.chunks(if is_per_replica { 1 } else { loads.len().max(1) }) {
            let (busy, core_time) = use_of_cores(unit);
            let whole =
                Use { nodes: unit.iter().map(|replica| replica.node).collect(), busy, core_time, stretch: None };
            uses.extend(busiest_stretch(load, &whole.nodes, &stretches, at_most, loads.len() / unit.len()));
            uses.push(whole);
        }
        replicas.extend(loads);
    }

    let Some(busiest) = uses.into_iter().max_by_key(Use::rank) else { return (judge(Span::ZERO, Span::ZERO), None) };
    let mut finding = judge(busiest.busy, busiest.core_time);
    if is_per_replica && replicas.len() > 1 {
        let name = Text::node(load.run.simulation.name(busiest.nodes[0]));
        finding.explanation = finding.explanation.then(text!("That is the busiest replica, {}.", name));
        finding.expected = text!("{} at each replica", &finding.expected);
        finding.judged = Some(replicas.len() as u64);
    } else {
        finding = finding.omitting(hidden_replicas(load, replicas, judge));
    }

    let interval = busiest.stretch.map(|stretch| stretch.interval);
    if let Some(Interval { start, end }) = interval {
        finding.explanation =
            finding.explanation.then(text!("Its busiest stretch of load was from {} to {}.", start, end));
    }
    (finding, Some(Lead::Busy(busiest.nodes, interval)))
}

/// Returns the stretches of a service's load within the window, where small neighbours are joined. A steady load has none.
fn stretches_of(load: &LoadWindow<'_>, service: usize) -> Vec<Stretch> {
    let scenario = load.run.scenario;
    let all = load.run.planned_load.combined(&scenario.clients_reaching(&[service]), scenario.measured_time());
    if matches!(all[..], [only] if only.interval == scenario.measured_time()) {
        return Vec::new();
    }

    let mut stretches: Vec<Stretch> = Vec::new();
    for part in
        all.iter().flat_map(|it| it.interval.parts_in(load.intervals).map(|interval| Stretch { interval, ..*it }))
    {
        match stretches.last_mut() {
            Some(last) if last.interval.end == part.interval.start && is_small(last) && is_small(&part) => {
                *last = last.joined(&part);
            }
            _ => stretches.push(part),
        }
    }
    stretches
}

fn is_small(stretch: &Stretch) -> bool {
    stretch.requests().round() < FEWEST_REQUESTS || stretch.interval.length() < Span::from_secs(1)
}

/// Returns the use of some nodes in their busiest stretch, apart from those that exceed the limit by chance. The nodes get about one in
/// `parts` of the requests.
fn busiest_stretch(
    load: &LoadWindow<'_>,
    nodes: &[NodeId],
    stretches: &[Stretch],
    at_most: u64,
    parts: usize,
) -> Option<Use> {
    let simulation = load.simulation();
    let use_in = |&stretch: &Stretch| {
        let of_nodes =
            nodes.iter().map(|&node| simulation.use_of_cores(node, &[stretch.interval.start..stretch.interval.end]));
        let (busy, core_time) = of_nodes.fold((Span::ZERO, Span::ZERO), |sum, it| (sum.0 + it.0, sum.1 + it.1));
        Use { nodes: nodes.to_vec(), busy, core_time, stretch: Some(stretch) }
    };

    // A replica that has just started, or is about to stop, may have computed for all of its moment.
    let mut uses: Vec<_> = stretches.iter().map(use_in).collect();
    uses.retain(|it| it.stretch.is_some_and(|stretch| it.core_time.times(2) >= stretch.interval.length()));
    let requests = |uses: &[Use]| uses.iter().flat_map(|it| it.stretch).map(|it| it.requests()).sum::<f64>();
    let usual_work = uses.iter().map(|it| seconds(it.busy)).sum::<f64>() / requests(&uses);

    let tests = (uses.len() * parts).max(1);
    let critical = 3.0 + 0.2 * f64::from(tests.ilog2());
    let is_clear_miss = |uses: &[Use]| {
        let allowed = uses.iter().map(|it| seconds(it.core_time)).sum::<f64>() * at_most as f64 / BILLION as f64;
        let busy: f64 = uses.iter().map(|it| seconds(it.busy)).sum();
        let variance: f64 = uses.iter().flat_map(|it| it.stretch).map(|it| it.dispersion * it.requests()).sum();

        let by_rate = usual_work * (requests(uses) - 1.0 - critical * variance.sqrt());
        by_rate > allowed
            || busy > allowed * (1.0 + critical * (VARIANCE_OF_RANDOM_LOAD * parts as f64 / requests(uses)).sqrt())
    };

    // Several stretches in a row may show a miss that none of them shows alone.
    let is_above = |it: &Use| it.share() > at_most.into();
    let mut counted = Vec::new();
    for row in uses.chunk_by(|one, next| is_above(one) && is_above(next)) {
        let is_settled = !is_above(&row[0]) || is_clear_miss(row);
        let judged = row.iter().filter(|it| it.stretch.is_some_and(|stretch| !is_small(&stretch)));
        counted.extend(judged.filter(|&it| is_settled || is_clear_miss(std::slice::from_ref(it))));
    }
    counted.into_iter().max_by_key(|it| it.rank()).cloned()
}

/// Names the replicas above the limit, which a mean hides.
fn hidden_replicas(
    load: &LoadWindow<'_>,
    mut replicas: Vec<ReplicaLoad>,
    judge: impl Fn(Span, Span) -> Finding,
) -> Option<Omission> {
    if replicas.len() < 2 {
        return None;
    }
    replicas.sort_unstable_by_key(|replica| (Reverse(replica.busy_share()), replica.node));
    let above = replicas.iter().take_while(|it| judge(it.busy, it.core_time).verdict != Verdict::Holds).count();

    let name = Text::node(load.run.simulation.name(replicas[0].node));
    let share = judge(replicas[0].busy, replicas[0].core_time).observed;
    let subject = match above {
        1 => text!("1 replica above the limit, {} at {}", name, share),
        _ => text!("{} replicas above the limit, the busiest {} at {}", above, name, share),
    };
    let words = text!("{} (`\"each\": true` judges each replica instead of the mean)", subject);
    Some(Omission { reason: Reason::BusyReplica, count: above as u64, words, could_change_verdict: true })
}
