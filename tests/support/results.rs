//! Looks up the results of a run by name.

use partita::scenario::Run;
use partita_check::{Quantity, Subject};
use partita_scenario::Check;

#[track_caller]
pub fn check<'r>(run: &'r Run, name: &str) -> &'r Check {
    let Some(check) = run.checks.iter().find(|check| check.name == name) else {
        panic!("there is no check {name} among {:?}", run.checks);
    };
    check
}

pub fn refuted_checks(run: &Run) -> Vec<&Check> {
    run.checks.iter().filter(|check| check.verdict.class().is_some()).collect()
}

/// Returns the explanation of the first refuted check.
#[track_caller]
pub fn refutation(run: &Run) -> String {
    refuted_checks(run).first().expect("a refuted check").explanation.clone()
}

/// Returns a figure of a client or service, if the run has it.
pub fn figure(run: &Run, name: &str, subject: &Subject) -> Option<Quantity> {
    run.figures.iter().find(|figure| figure.name == name && figure.subject == *subject).map(|figure| figure.quantity)
}

/// Returns a figure of a service that is a count.
pub fn count(run: &Run, name: &str, service: &str) -> u64 {
    match figure(run, name, &Subject::Service(service.to_owned())) {
        Some(Quantity::Count(count)) => count,
        other => panic!("{name}: {other:?}"),
    }
}
