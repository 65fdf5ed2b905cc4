//! The endpoints that a client asks for.

use std::collections::BTreeSet;

use partita_host::EndpointId;
use partita_kernel::Gather;
use partita_load::{Generated, Workload};

use super::weights::{Operations, Weights, weights};
use crate::model::client::ClientEndpoints;
use crate::reader::input::{Fields, Shape, Spanned, map, object};
use crate::reader::problem::listed;

/// The largest number of endpoints of a client, or of a `by_endpoint` step.
pub(crate) const MOST_ENDPOINTS: usize = 1_000;

type WeightsByEndpoint = Vec<(Spanned<String>, Weights)>;

pub(super) fn weights_by_endpoint() -> Shape<WeightsByEndpoint> {
    map(object(weights)).try_map(|endpoints| {
        if endpoints.len() > MOST_ENDPOINTS {
            return Err(format!("a client has at most {MOST_ENDPOINTS} endpoints"));
        }
        match endpoints.iter().flat_map(|(_, weights)| weights).any(|&(_, weight)| weight > 0) {
            true => Ok(endpoints),
            false => Err("at least one operation of an endpoint needs a weight above 0".to_owned()),
        }
    })
}

impl ClientEndpoints {
    /// Returns a client's operations, from either `operations` or `endpoints`, and the endpoints of those operations.
    pub(super) fn read(
        fields: &mut Fields<'_>,
        operations: Option<Operations>,
        by_endpoint: Option<WeightsByEndpoint>,
    ) -> Option<(Operations, Self)> {
        let mut endpoints = Self::default();
        match (operations, by_endpoint) {
            (Some(operations), None) => {
                for (operation, _, name) in operations.1.iter().flatten() {
                    let Some(name) = name else { continue };
                    endpoints.of_script.insert(operation.number, EndpointId::new(&name.value));
                    if endpoints.names.iter().all(|known| known.value != name.value) {
                        endpoints.names.push(name.clone());
                    }
                }
                return Some((operations, endpoints));
            }
            (None, Some(by_endpoint)) => {
                let mut all = Vec::new();
                for (name, weights) in by_endpoint {
                    endpoints.of_weights.extend(weights.iter().map(|_| EndpointId::new(&name.value)));
                    endpoints.names.push(name);
                    all.extend(weights);
                }
                return Some(((all, None), endpoints));
            }
            (None, None) => fields.refuse(
                "operations",
                "the field \"operations\" is missing: the weight of each kind of operation, such as { \"read\": 1 }",
            ),
            (Some(_), Some(_)) => {
                fields.refuse("endpoints", "\"endpoints\" stand in place of \"operations\": leave out one of them");
            }
        }
        None
    }

    /// Refuses a log with an endpoint for which the client has no operation.
    pub(super) fn check_logged(
        &self,
        fields: &mut Fields<'_>,
        logged: &BTreeSet<String>,
        weights: &Weights,
    ) -> Option<()> {
        const SHOWN: usize = 20;

        let with_weight = self.of_weights.iter().zip(weights).filter(|(_, (_, weight))| *weight > 0);
        let known: BTreeSet<_> = with_weight.map(|(&endpoint, _)| endpoint).gather();
        let missing: Vec<_> = logged.iter().filter(|name| !known.contains(&EndpointId::new(name))).collect();
        let Some(first) = missing.first() else { return Some(()) };

        let names = listed(missing.iter().take(SHOWN).map(|name| name.as_str()));
        let more = if missing.len() > SHOWN { format!(" and {} more", missing.len() - SHOWN) } else { String::new() };
        let example = format!("\"endpoints\": {{ \"{first}\": {{ \"read\": 1 }} }}");
        fields.refuse(
            "endpoints",
            format!("the log has endpoints without an operation: {names}{more}. Add them, as in {example}"),
        );
        None
    }

    /// Gives generated operations their endpoints.
    pub(super) fn applied_to(&self, workload: Workload) -> Workload {
        match workload {
            Workload::Generated(generated) => {
                let operations = generated.operations.with_endpoints(self.of_weights.clone());
                Workload::Generated(Generated { operations, ..generated })
            }
            script @ Workload::Scripted(_) => script,
        }
    }
}
