//! Everyday events, under which a guard against an outage must not turn slow requests into failed ones.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::duration;
use partita_scenario::settings::design::{DesignFacts, Pacing, ServiceFacts};

use crate::weaknesses::{caller_selectors, whole_seconds};

use super::change::Change;

const MILD_DELAYS: [Span; 3] = [Span::from_millis(100), Span::from_millis(250), Span::from_millis(300)];
const STRAINED_REQUESTS: f64 = 1_200.0;
const SHORTEST_RUN: Span = Span::from_secs(6);
const LONGEST_RUN: Span = Span::from_secs(4 * 60 * 60);

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Strain {
    Delay {
        service: String,
        delay: Span,
    },
    DoubleLoad,
    /// The service is down for [`Self::BLIP`].
    Blip(String),
}

impl Strain {
    pub const BLIP: Span = Span::from_secs(2);

    /// Returns the strains that the gate has for some changes: more load, and a delay of each service behind a new or tighter guard.
    pub(super) fn of_gate(changes: &[Change], facts: &DesignFacts) -> Vec<Self> {
        let delays = guarded_services(changes, facts)
            .flat_map(|service| MILD_DELAYS.map(|delay| Self::Delay { service: service.name.clone(), delay }));
        let has_rate = facts.clients.iter().any(|client| client.pacing == Pacing::Open);
        let load = has_rate && changes.iter().any(Change::limits_requests);
        delays.chain(load.then_some(Self::DoubleLoad)).collect()
    }

    /// Puts a resolved file without faults under this strain. It has `rate` requests per second, or 0 if that is unknown.
    pub(super) fn applied_to(&self, file: Value, facts: &DesignFacts, rate: f64) -> Value {
        let at = file["warm_up"].clone();
        let (fault, shortest) = match self {
            Self::Delay { service, delay } => {
                let links = links_to_callers(service, facts);
                (json!({ "latency": { "links": links, "add": delay.to_string(), "at": at } }), delay.times(3))
            }
            Self::DoubleLoad => {
                let open = facts.clients.iter().filter(|client| client.pacing == Pacing::Open);
                let names = Value::from_iter(open.map(|client| client.name.as_str()));
                (json!({ "surge": { "where": names, "factor": 2, "at": at } }), Span::ZERO)
            }
            Self::Blip(service) => {
                let nodes = json!({ "all": { "of": service } });
                (json!({ "crash": { "where": nodes, "at": at, "for": Self::BLIP.to_string() } }), Span::ZERO)
            }
        };

        let mut file = with_length(file, facts, (STRAINED_REQUESTS / rate, shortest));
        file["faults"] = json!([fault]);
        file
    }
}

/// Lets the endless load of a resolved file go on for about `seconds` after its warm-up, and at least for `shortest`.
pub(super) fn with_length(mut file: Value, facts: &DesignFacts, (seconds, shortest): (f64, Span)) -> Value {
    if seconds.is_finite() && facts.clients.iter().any(|client| client.pacing != Pacing::Finite) {
        let warm_up = file["warm_up"].as_str().and_then(|text| duration(text).ok()).unwrap_or_default();
        let last_start = facts.clients.iter().map(|client| client.last_instant).fold(warm_up, Span::max);
        let length = whole_seconds(seconds).max(shortest).clamp(SHORTEST_RUN, LONGEST_RUN);
        file["duration"] = (last_start + length).to_string().into();
    }
    file
}

/// Returns the services for which a request waits while it passes a guard or a limit that some changes have added or tightened.
pub(super) fn guarded_services<'f>(
    changes: &[Change],
    facts: &'f DesignFacts,
) -> impl Iterator<Item = &'f ServiceFacts> {
    let mut reached = Vec::new();
    for change in changes.iter().filter(|change| change.limits_requests()) {
        let of_client = facts.clients.iter().find(|client| client.name == change.owner).map(|client| client.service);
        let place = |name: &String| facts.services.iter().position(|service| service.name == *name);
        match of_client.or_else(|| place(change.callee.as_ref()?)) {
            Some(callee) => reached.push(callee),
            None => reached.extend(place(&change.owner).into_iter().flat_map(|owner| callees(owner, facts))),
        }
    }

    let mut is_guarded = vec![false; facts.services.len()];
    while let Some(service) = reached.pop() {
        if !std::mem::replace(&mut is_guarded[service], true) {
            reached.extend(callees(service, facts));
        }
    }
    facts.services.iter().zip(is_guarded).filter_map(|(service, is_guarded)| is_guarded.then_some(service))
}

fn callees(caller: usize, facts: &DesignFacts) -> impl Iterator<Item = usize> {
    (0..facts.services.len()).filter(move |&callee| facts.services[callee].callers.contains(&caller))
}

/// The links between the replicas of the service stay fast, so that it keeps its leader.
fn links_to_callers(name: &str, facts: &DesignFacts) -> Value {
    let service = facts.services.iter().position(|service| service.name == name);
    let receivers = service.into_iter().flat_map(|service| caller_selectors(facts, service));
    receivers.map(|to| json!({ "from": { "all": { "of": name } }, "to": to })).collect()
}
