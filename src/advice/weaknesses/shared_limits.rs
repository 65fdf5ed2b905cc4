//! The load at which one client exhausts a limit that it shares with others: cores, workers, a pool or a rate limit.

use partita_scenario::settings::design::{LimitFacts, LimitSize};

use super::contacts::{Occupation, Usage};
use super::control::Control;
use super::table::OVERLOAD;

/// Returns the factor on a client's load that overloads the first shared limit. Its own limits do not count, since they are the repair.
pub(super) fn factor_to_exhaust(control: &Control, client: usize) -> Option<f64> {
    let facts = control.facts();
    let of_limits = facts.limits.iter().map(|limit| utilisation_of_limit(control, limit));
    let of_cores = (0..facts.services.len()).map(|service| utilisation_of_cores(control, service));

    let factors = of_limits.chain(of_cores).filter_map(|by_flow| {
        let total: f64 = by_flow.iter().sum();
        let own: f64 =
            by_flow.iter().zip(&facts.flows).filter(|(_, flow)| flow.client == client).map(|(part, _)| part).sum();
        (0.0 < own && own < total && total < OVERLOAD).then(|| 1.0 + (OVERLOAD - total) / own)
    });
    factors.reduce(f64::min)
}

fn served(control: &Control, service: usize, flow: usize) -> Usage {
    control.contacts.usage_by_flow(service, Occupation::Requests, flow)
        + control.contacts.usage_by_flow(service, Occupation::Messages, flow)
}

/// Returns the part of a limit that each flow uses.
fn utilisation_of_limit(control: &Control, limit: &LimitFacts) -> Vec<f64> {
    let facts = control.facts();
    let owner = &facts.services[limit.owner];
    let replicas = control.contacts.busy_nodes(owner.nodes.clone()).count();
    let replicas = if owner.is_store { replicas.max(1) } else { owner.running * owner.shards } as f64;

    let parts = facts.flows.iter().enumerate().map(|(index, flow)| {
        if limit.endpoint.clone().is_some_and(|name| !flow.endpoints.contains(&(limit.owner, name))) {
            return 0.0;
        }

        let usage = match limit.callee {
            Some(callee) => control.contacts.usage_by_flow(limit.owner, Occupation::Calls { callee }, index),
            None => served(control, limit.owner, index),
        };
        match limit.size {
            LimitSize::Concurrent(size) => usage.concurrent / size / replicas,
            LimitSize::PerSecond(rate) => usage.per_second / rate / replicas,
        }
    });
    parts.collect()
}

/// Returns the part of the cores of a service that each flow uses. If no request records its work, all cost the same.
fn utilisation_of_cores(control: &Control, service: usize) -> Vec<f64> {
    let records_work = control.contacts.usage(service, Occupation::Computing).concurrent > 0.0;
    let weights = (0..control.facts().flows.len()).map(|flow| match records_work {
        true => control.contacts.usage_by_flow(service, Occupation::Computing, flow).concurrent,
        false => served(control, service, flow).per_second,
    });

    let busy_per_weight = control.busy(service) / weights.clone().sum::<f64>().max(f64::MIN_POSITIVE);
    weights.map(|weight| weight * busy_per_weight).collect()
}
