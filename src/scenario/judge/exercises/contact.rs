//! Whether a test has used the system. One whose filter selects nothing passes after any fault.

use partita_check::finding::text;
use partita_store::commands::Contact;

use super::declared::{Coverage, Declared};
use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;

/// Judges the try that has passed after the faults. An earlier one may have done the work, and left a cached result.
pub(super) fn of_test(run: &FinishedRun<'_>, clause: &Clause) -> Option<(Declared, Coverage)> {
    let (service, name) = run.scenario.test_of(clause)?;
    let test = run.aftermath.tests.iter().find(|test| test.service == service && test.name == name)?;
    let last = test.tries.last()?;

    let coverage = match last.contact {
        Contact::Made => Coverage::Exercised,
        Contact::NoServer => Coverage::Missed(text!("which neither connected nor sent anything to a service")),
        Contact::NoFile => Coverage::Missed(text!("which used no server, and no file in the data folder")),
    };
    Some((Declared::Contact { service: service.to_owned(), test: name.to_owned() }, coverage))
}
