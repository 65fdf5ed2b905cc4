//! Gathers the observations of a finished run for the judge of an expectation, and makes a check of its result.

use std::cell::OnceCell;

use partita_call::refusal_counts;
use partita_check::{Check, Figure, Subject, Windows};
use partita_host::Simulation;
use partita_load::History;

use crate::explaining::cause::Explainer;
use crate::fields::expectations::{Judge, Observations};
use crate::fields::hypothesis::Clause;
use crate::fields::model::Scenario;
use crate::running::load::Named;

/// The parts of a finished run that observations come from.
pub(crate) struct ObservedRun<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) history: &'a History,
    pub(crate) windows: &'a Windows,
    pub(crate) figures: &'a [Figure],
    pub(crate) simulation: &'a Simulation,
    pub(crate) explainer: Option<&'a Explainer<'a>>,
}

impl ObservedRun<'_> {
    pub(crate) fn check(&self, Clause { phase, subject, what }: &Clause, judge: &dyn Judge) -> Check {
        let Self { scenario, history: whole, windows, figures, simulation, explainer } = *self;
        let name = subject.as_ref().map(|subject| subject.value.as_str());
        let named = name.and_then(|name| Named::find(scenario, name));
        let subject = match (named, name) {
            (Some(Named::Service(_)), Some(name)) => Subject::Service(name.to_owned()),
            (Some(Named::Client(_)), Some(name)) => Subject::Client(name.to_owned()),
            _ => Subject::Run,
        };
        let own = OnceCell::new();
        let own = || named.map(|named| own.get_or_init(|| named.history(scenario, whole, simulation)));
        let history = || own().map_or(whole, |(history, _)| history);
        let counts = declared_counts(scenario);
        let observations =
            Observations { subject, phase: *phase, windows, history: &history, figures, counts: &counts };
        let assessment = judge.judge(&observations);
        let needs_all_operations = assessment.needs_all_operations;
        let mut check = assessment.into_check(&what.name, *phase, judge.expected());
        if !check.operations.is_empty() {
            check.operations.retain(|&operation| operation < history().operations.len());
            own().into_iter().for_each(|(_, places)| check.moved_to(places));
        }
        if let Some(name) = name {
            check.name = format!("{}:{name}", check.name);
            check.service = matches!(named, Some(Named::Service(_))).then(|| name.to_owned());
        }
        if let Some(explainer) = explainer.filter(|_| needs_all_operations) {
            explainer.note_cause(check.name.clone(), format!("too little of {} operations", whole.operations.len()));
        }
        check
    }
}

/// Returns the counts that clients and services may have, also with the settings that faults give them.
fn declared_counts(scenario: &Scenario) -> Vec<(Subject, &str)> {
    let mut counts = Vec::new();
    for service in &scenario.services {
        let names =
            std::iter::once(&service.what).chain(&service.others).flat_map(|what| what.declaration().counts());
        counts.extend(names.map(|name| (Subject::Service(service.name.clone()), name.as_str())));
    }
    for client in &scenario.clients {
        let names = client.written.guarded.iter().flat_map(|(guards, balance)| refusal_counts(guards, balance));
        counts.extend(names.map(|name| (Subject::Client(client.name.clone()), name)));
    }
    counts
}
