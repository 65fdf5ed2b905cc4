//! Warnings about faults that cannot test what their file expects.

use std::collections::BTreeSet;

use partita_check::Phase;
use partita_fault::{Effect, Fault, NodeEffect};
use serde_json::Value;

use crate::model::scenario::Scenario;
use crate::reader::problem::{Place, Problem, quoted};

/// Adds the warnings on the faults of a file, which are written at these places.
pub(crate) fn warn<'p>(scenario: &mut Scenario, places: impl Iterator<Item = &'p Place>) {
    let phases: BTreeSet<Phase> = scenario.hypothesis.clauses().iter().map(|clause| clause.phase).collect();

    let mut warnings = Vec::new();
    for (index, (fault, place)) in scenario.plan.faults.iter().zip(places).enumerate() {
        warnings.extend(empty_phase(scenario, &phases, fault, place));
        warnings.extend(unknown_endpoint(scenario, &scenario.resolved["faults"][index][fault.what.kind()], place));
    }
    warnings.into_iter().for_each(|warning| scenario.warnings.add(warning));
}

/// Warns about a crash that leaves no time for a phase with expectations.
fn empty_phase(scenario: &Scenario, phases: &BTreeSet<Phase>, fault: &Fault, place: &Place) -> Option<Problem> {
    if !matches!(fault.what, Effect::Nodes { what: NodeEffect::Crash(_), .. }) || fault.lasts.is_some() {
        return None;
    }
    let id = quoted(&fault.id);

    if !fault.is_permanent {
        let says = format!(
            "the crash {id} has neither \"for\" nor \"permanent\", so it lasts until the load ends, and \"after\" has no operations"
        );
        let help = "give it a \"for\", or \"permanent\": true to count \"within\" from the loss of the machine";
        return phases.contains(&Phase::After).then(|| Problem::new(place, says).help(help));
    }

    let has_other_faults = scenario.plan.faults.iter().any(|other| !other.is_permanent)
        || !scenario.nemeses.is_empty()
        || scenario.chaos.is_some();
    let says = format!("the permanent crash {id} ends when it starts, so \"during\" has no operations");
    (phases.contains(&Phase::During) && !has_other_faults).then(|| Problem::new(place, says).help("use \"after\""))
}

/// Warns about a fault whose settings name an endpoint that no request has.
fn unknown_endpoint(scenario: &Scenario, settings: &Value, place: &Place) -> Option<Problem> {
    let name = settings["endpoint"].as_str()?;
    let known: BTreeSet<&str> = scenario.endpoint_names().collect();
    (!known.contains(name)).then(|| Problem::unknown_name(place, "endpoint", name, known))
}
