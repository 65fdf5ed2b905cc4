//! The calls between services that have no timeout, and that will never get an answer.

use std::collections::BTreeMap;

use partita_host::{EndlessCall, NodeId, NodeSet, Simulation};
use partita_kernel::Time;

use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::open_work::{OpenWork, WorkKind};

/// The stuck calls from one service to another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct StuckCalls {
    pub(crate) caller: ServiceIndex,
    pub(crate) callee: ServiceIndex,
    pub(crate) count: usize,
}

impl StuckCalls {
    /// Lists the calls that hold some unfinished work, beginning with those that nothing can answer any more. A call from before
    /// `overdue_before` has waited for longer than any timer could explain, so it is stuck even if its callee is alive.
    pub(crate) fn all(
        scenario: &Scenario,
        simulation: &Simulation,
        work: &[OpenWork],
        overdue_before: Option<Time>,
    ) -> Vec<Self> {
        let calls = simulation.endless_calls();
        let callers = callers_of(&calls);

        let mut counts = BTreeMap::<_, usize>::new();
        for call in &calls {
            let (Some(caller), Some(callee)) =
                (service_of(scenario, simulation, call.caller), service_of(scenario, simulation, call.callee))
            else {
                continue;
            };
            if call.is_lost || overdue_before.is_some_and(|time| call.made < time) {
                let waits_for_other_call = !call.is_lost && callers.contains(call.callee);
                *counts.entry((!call.is_lost, waits_for_other_call, caller, callee)).or_default() += 1;
            }
        }

        // A call stays open after its request has gone on without it, as when a hedge has won.
        let mut stuck = Vec::new();
        for ((.., caller, callee), count) in counts {
            let backlog = work.iter().filter(|it| it.service == caller && it.kind.is_backlog());
            let count = count.min(backlog.map(|it| it.count).sum());
            if count > 0 {
                stuck.push(Self { caller, callee, count });
            }
        }
        stuck
    }
}

/// Whether all of some work consists of requests that wait for lost calls, directly or through other calls. No wait can end it then.
pub(crate) fn is_hopeless(scenario: &Scenario, simulation: &mut Simulation, work: &[OpenWork]) -> bool {
    if work.iter().any(|item| item.kind != WorkKind::Requests) {
        return false;
    }

    let calls = simulation.endless_calls();
    let callers = callers_of(&calls);
    if !calls.iter().any(|call| call.is_lost) || !calls.iter().all(|it| it.is_lost || callers.contains(it.callee)) {
        return false;
    }

    // The lost calls may belong to other requests than one that sleeps or computes.
    let nodes: NodeSet = work.iter().flat_map(|it| simulation.replicas(&scenario.service(it.service).name)).collect();
    simulation.longest_pending_wait(&nodes).is_zero()
}

/// Whether a handler still works on a call from before `since`. Nothing else shows the progress of a job with many short steps.
pub(crate) fn has_long_call_in_progress(scenario: &Scenario, simulation: &mut Simulation, since: Time) -> bool {
    let mut calls = simulation.endless_calls();
    calls.retain(|call| call.made <= since);
    let callers = callers_of(&calls);
    let callees: NodeSet = calls.iter().filter(|call| !call.is_lost).map(|call| call.callee).collect();

    // A store has timers even if it has forgotten a request, and a handler may have some while its own call is lost.
    let is_store = |node| service_of(scenario, simulation, node).is_none_or(|it| scenario.routes.is_store(it.0));
    let callees: NodeSet = callees.iter().filter(|&node| !is_store(node) && !callers.contains(node)).collect();
    !callees.is_empty() && !simulation.longest_pending_wait(&callees).is_zero()
}

fn callers_of(calls: &[EndlessCall]) -> NodeSet {
    calls.iter().map(|call| call.caller).collect()
}

fn service_of(scenario: &Scenario, simulation: &Simulation, node: NodeId) -> Option<ServiceIndex> {
    scenario
        .service_indices()
        .find(|&service| simulation.replicas(&scenario.service(service).name).any(|it| it == node))
}
