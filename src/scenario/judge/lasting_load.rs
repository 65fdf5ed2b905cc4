//! The doubts about the load that would follow `duration`: a last rate that exceeds a capacity, and a heavier part that was never sent.

use partita_check::finding::{Finding, Limit, Measure, Number, Omission, Reason, Text, text};
use partita_check::{BILLION, Expectation, Verdict};
use partita_host::NodeId;
use partita_kernel::Span;

use crate::model::descriptor::LoadEffect;
use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;
use crate::observe::overloads::{Excess, Overload};
use crate::run::load_samples::Resource;

/// Returns the doubts about a check of load that holds.
pub(super) fn lasting_load(run: &FinishedRun<'_>, clause: &Clause, finding: &Finding) -> Vec<Omission> {
    if clause.what.load_effect == LoadEffect::None || finding.verdict != Verdict::Holds || run.ended_early.is_some() {
        return Vec::new();
    }

    let doubt = |reason, words| Omission { reason, count: 1, words, could_change_verdict: true };
    let overload =
        overload_on_path(run, clause, finding).map(|it| doubt(Reason::Overload, overload_in_words(run, &it)));
    overload.into_iter().chain(unsent_load(run, clause).map(|words| doubt(Reason::UnsentLoad, words))).collect()
}

fn overload_on_path(run: &FinishedRun<'_>, clause: &Clause, finding: &Finding) -> Option<Overload> {
    let scenario = run.scenario;
    let routes = &scenario.routes;
    let clients = scenario.clients_of(clause.subject());
    let subject = clause.subject().and_then(|name| routes.place(name));

    let is_on_path = |overload: &Overload| match subject {
        Some(subject) if !overload.services.is_empty() => {
            overload.services.iter().any(|&it| routes.leads_to(it, subject) || routes.leads_to(subject, it))
        }
        _ => overload.clients.iter().any(|client| clients.contains(client)),
    };
    let mut overloads = run.overloads_before(run.windows.of(clause.phase).last()?.end).into_iter();
    overloads.find(|it| is_on_path(it) && could_refute(it, clause, finding))
}

fn could_refute(overload: &Overload, clause: &Clause, finding: &Finding) -> bool {
    // No caller waits for a replay, unless its own requests pile up too.
    if matches!(overload.resources[0], Resource::Replay(_)) {
        return clause.what.load_effect == LoadEffect::ReplicaLag;
    }

    match overload.excess {
        Excess::Waits => true,
        Excess::IsAbandoned => clause.what.load_effect != LoadEffect::Average,
        Excess::IsShed => depends_on_backlog(clause, finding, overload.growth.0),
    }
}

/// Whether an availability holds only because a bounded backlog has taken up some of the excess, which it cannot do again.
fn depends_on_backlog(clause: &Clause, finding: &Finding, backlog: u64) -> bool {
    let Some(&Expectation::Availability { at_least }) = clause.expectation() else { return false };
    let (Some(Number { value: Measure::Share(share), .. }), Some(judged @ 1..)) = (finding.measured, finding.judged)
    else {
        return false;
    };

    let without_backlog = share.saturating_sub(backlog.min(judged).saturating_mul(BILLION) / judged);
    Limit::at_least(Measure::Share(at_least)).is_exceeded_by(Measure::Share(without_backlog))
}

fn overload_in_words(run: &FinishedRun<'_>, overload: &Overload) -> Text {
    let resource = resource_in_words(run, overload);
    let (gained, window) = overload.growth;
    let Some((rate, share)) = overload.demand else {
        let length = Span::from_millis(window.length().as_nanos() / 100_000_000 * 100);
        return text!(
            "a backlog that keeps growing: at {}, it gained {} in {}",
            resource,
            Text::count(gained, "request"),
            length
        );
    };

    let rate = Measure::Ratio((rate * 100.0).round() as u128 * u128::from(BILLION / 100));
    let needed = Measure::Share((share * 100.0).round() as u64 * (BILLION / 100));
    if share < 0.995 {
        let estimate = text!("{} requests a second need about {} of {}", rate, needed, resource);
        return text!("an overload that so few requests cannot rule out: {}", estimate);
    }
    text!("an overload that has not shown in full: {} requests a second need {} of {}", rate, needed, resource)
}

fn resource_in_words(run: &FinishedRun<'_>, overload: &Overload) -> Text {
    let scenario = run.scenario;
    let service_of = |node: NodeId| run.homes[node.0 as usize].service.as_deref();
    let owner = |node: NodeId| match service_of(node) {
        Some(service) if overload.resources.len() > 1 || run.simulation.replicas(service).count() == 1 => {
            Text::service(service)
        }
        Some(_) => Text::node(run.simulation.name(node)),
        None => Text::service(run.simulation.name(node)),
    };

    match overload.resources[0] {
        Resource::Cores(node) => text!("the cores of {}", owner(node)),
        Resource::Guard { node, to, name, .. } => {
            let callee = to.and_then(service_of).map(|callee| text!(" for {}", Text::service(callee)));
            // A handler's `max_concurrent` and a `pool` are bulkheads too.
            let limit = if name == "bulkhead" { "concurrency limit".to_owned() } else { name.replace('_', " ") };
            text!("the {} of {}{}", limit, owner(node), callee)
        }
        Resource::Replay(node) => text!("the time in which {} can `apply` its log", owner(node)),
        Resource::Consumers(first) => {
            let source = &scenario.services[overload.services[overload.services.len() - 1]].name;
            text!(
                "the capacity of {} for the messages of {}",
                Text::service(&scenario.service(first).name),
                Text::service(source)
            )
        }
        Resource::Sessions(client) => text!("the sessions of {}", Text::service(&scenario.clients[client].name)),
    }
}

/// Describes the heavier load that a client would have sent later to any service on the path of a check.
fn unsent_load(run: &FinishedRun<'_>, clause: &Clause) -> Option<Text> {
    let scenario = run.scenario;
    let called = scenario.clients_of(clause.subject()).into_iter().map(|client| scenario.clients[client].service);
    let path = Vec::from_iter(scenario.routes.reached_from(called));

    scenario.clients_reaching(&path).into_iter().find_map(|client| {
        let start = scenario.heavier_load_from(client)?;
        let name = Text::service(&scenario.clients[client].name);
        Some(text!("the load of {} from {} on, which is heavier than any that the run measured", name, start))
    })
}
