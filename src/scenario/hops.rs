//! The history of a service that other services call: what all its callers asked, as the host saw it.

use std::collections::{BTreeMap, BTreeSet};

use crate::host::{CallError, Exchange, IdempotencyKey, NodeId, Reply, Request, Simulation, Value};
use crate::kernel::{Arrange, Gather, Time};
use crate::load::{History, Operation, Outcome};

use super::model::Scenario;

/// What other services asked of a service, as far as it `is_meant`. Calls with one idempotency key are one operation if the service recognises keys,
/// from the first one on up to the first definite answer; otherwise each may have an effect of its own. Every operation is a session
/// of its own: callers serve many requests at a time.
pub(super) fn history(
    scenario: &Scenario,
    service: usize,
    simulation: &Simulation,
    is_meant: impl Fn(&Request) -> bool,
) -> History {
    let known = &scenario.services[service];
    let (received, applies_once) = (received(simulation, &known.name), known.what.applies_once());
    let mut callers: BTreeMap<NodeId, u32> = BTreeMap::new();
    let mut known: BTreeMap<IdempotencyKey, usize> = BTreeMap::new();
    let mut history = History::default();
    let clients: BTreeSet<_> = scenario.clients.iter().map(|client| client.node).gather();
    let by_services = received.filter(|exchange| !clients.contains(&exchange.caller) && is_meant(&exchange.asked.0));
    for exchange in by_services {
        let (request, terms) = &*exchange.asked;
        let key = terms.idempotency.filter(|_| applies_once);
        if let Some(&first) = key.and_then(|key| known.get(&key)) {
            again(&mut history.operations[first], exchange, simulation.now());
            continue;
        }
        let index = history.operations.len();
        known.extend(key.map(|key| (key, index)));
        let unused = u32::try_from(callers.len()).unwrap_or(u32::MAX);
        let client = *callers.entry(exchange.caller).or_insert_with(|| {
            history.clients.push(simulation.name(exchange.caller).to_owned());
            unused
        });
        history.operations.push(operation((client, index as u64), request, exchange, simulation.now()));
    }
    history
}

/// The calls to the replicas of a service, by any caller.
pub(super) fn received<'s>(simulation: &'s Simulation, service: &str) -> impl Iterator<Item = &'s Exchange> + Clone {
    // The numbers of replicas follow each other.
    let (first, last) = (simulation.replicas(service).next(), simulation.replicas(service).last());
    simulation.exchanges().iter().filter(move |exchange| (first..=last).contains(&Some(exchange.callee)))
}

/// A history of clients together with the `calls` of services, and where the operations of the former stand in the history of the
/// run: `places` says where they came from.
pub(super) fn with_calls(history: History, places: &[usize], calls: History) -> (History, Vec<Option<usize>>) {
    let History { mut clients, operations } = history;
    let first_client = u32::try_from(clients.len()).unwrap_or(u32::MAX);
    let first_session = operations.iter().map(|operation| operation.session + 1).max().unwrap_or(0);
    clients.extend(calls.clients);
    let known = operations.into_iter().zip(places.iter().copied().map(Some));
    let added = calls.operations.into_iter().map(|operation| Operation {
        client: first_client + operation.client,
        session: first_session + operation.session,
        ..operation
    });
    let mut all: Vec<_> = known.chain(added.map(|operation| (operation, None))).collect();
    all.arrange_by_key(|(operation, _)| (operation.invoked, operation.client, operation.number));
    let (operations, places) = all.into_iter().unzip();
    (History { clients, operations }, places)
}

fn operation((client, number): (u32, u64), request: &Request, exchange: &Exchange, now: Time) -> Operation {
    let (completed, outcome) = outcome(exchange, now);
    let request = request.clone();
    let made = exchange.made;
    Operation { client, number, session: number, request, intended: made, invoked: made, completed, outcome }
}

/// Another attempt at an operation: only a definite answer to it ends the matter.
fn again(operation: &mut Operation, exchange: &Exchange, now: Time) {
    if operation.outcome.is_answered() {
        return;
    }
    let (completed, outcome) = outcome(exchange, now);
    operation.completed = operation.completed.max(completed);
    // What may have taken effect once may still do so, whatever became of a later attempt.
    if outcome.is_answered() || !matches!(operation.outcome, Outcome::Info(_)) {
        operation.outcome = outcome;
        operation.completed = completed;
    }
}

/// How an exchange ended, as the caller knows it.
fn outcome(exchange: &Exchange, now: Time) -> (Time, Outcome) {
    let Some((at, result)) = &exchange.ended else {
        return (now, Outcome::Info("its caller never learned more".to_owned()));
    };
    let outcome = match result {
        Ok(Reply::Ok(value)) => Outcome::Ok(value.clone()),
        Ok(Reply::No(value)) => Outcome::No(value.clone()),
        Ok(Reply::NotDone(_)) | Err(CallError::Refused) => Outcome::Fail("refused".to_owned()),
        Ok(Reply::Unknown(reason)) => Outcome::Info(reason.clone()),
        Ok(Reply::Message(_)) => Outcome::Ok(Value::Nil),
        // It says nothing about the object.
        Ok(Reply::Degraded(value)) if exchange.asked.0.is_read() => Outcome::No(value.clone()),
        Ok(Reply::Degraded(_)) => Outcome::Info("a degraded answer does not tell its effect".to_owned()),
        Err(error) => Outcome::Info(error.to_string()),
    };
    (*at, outcome)
}
