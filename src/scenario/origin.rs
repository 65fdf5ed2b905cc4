//! The service in which a refutation began.

use std::collections::BTreeSet;

use partita_check::{Check, Verdict};
use partita_kernel::Gather;

use super::evidence::ServiceEvidence;
use super::model::Scenario;

/// Where a refutation of what a service's callers saw began: in itself, if the services behind it kept the same promise to it.
pub(super) fn origin(
    scenario: &Scenario,
    services: &[ServiceEvidence<'_>],
    service: &str,
    judge: &impl Fn(&ServiceEvidence<'_>) -> Check,
) -> Option<String> {
    begins_in(scenario, services, service, judge, &mut BTreeSet::new())
}

fn begins_in(
    scenario: &Scenario,
    services: &[ServiceEvidence<'_>],
    service: &str,
    judge: &impl Fn(&ServiceEvidence<'_>) -> Check,
    visited: &mut BTreeSet<String>,
) -> Option<String> {
    visited.insert(service.to_owned());
    let what = &scenario.services.iter().find(|known| known.name == service)?.what;
    let names: BTreeSet<_> =
        what.calls().into_iter().map(|call| call.service).filter(|name| !visited.contains(name)).gather();
    let behind = services.iter().filter(|evidence| names.contains(evidence.name()) && evidence.operations() > 0);
    let (mut kept, mut unknown) = (Vec::new(), Vec::new());
    for evidence in behind {
        let (name, check) = (evidence.name(), judge(evidence));
        match check.verdict {
            // A store that never promised to recognise repeated requests is not to blame for them.
            Verdict::Refuted(_) if check.name.starts_with("doubled") && evidence.is_asked_twice() => {
                let why = format!("which resent writes to \"{name}\"; that service applies every copy.");
                return Some(format!("It began in \"{service}\", {why}"));
            }
            Verdict::Refuted(_) => {
                let deeper = begins_in(scenario, services, name, judge, visited);
                let here = || {
                    format!("It began in \"{name}\", which broke the promise to its callers: {}", check.explanation)
                };
                return Some(deeper.unwrap_or_else(here));
            }
            Verdict::Holds => kept.push(format!("\"{name}\"")),
            _ => unknown.push(format!("\"{name}\"")),
        }
    }
    match (kept.is_empty(), unknown.is_empty()) {
        (true, true) => None,
        (_, true) => Some(format!("It began in \"{service}\": behind it, {} kept the promise.", kept.join(" and "))),
        (_, false) => {
            Some(format!("It is uncertain whether it began behind \"{service}\", in {}.", unknown.join(" or ")))
        }
    }
}
