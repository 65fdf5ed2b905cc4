//! Errors for whatever a file asks of unmodified processes, but the tracer cannot do.

use partita_fault::Effect;
use partita_host::HostSettings;

use crate::model::descriptor::JudgedBy;
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::reader::input::Spanned;
use crate::reader::problem::{Place, Problem, Problems, quoted};

/// Checks the effects of faults or nemeses, each with the place at which it is written.
pub(crate) fn check_effects<'a>(
    scenario: &Scenario,
    effects: impl Iterator<Item = (&'a Effect, &'a Place)>,
    problems: &mut Problems,
) {
    for (effect, place) in effects {
        if let Some(reason) = scenario.refusal_of_effect(effect) {
            problems.add(Problem::new(place, reason));
        }
    }
}

pub(crate) fn check_services<'n>(
    scenario: &Scenario,
    names: impl Iterator<Item = &'n Spanned<String>>,
    problems: &mut Problems,
) {
    for (service, name) in scenario.services.iter().zip(names) {
        let Some(external) = service.what.declaration().external() else { continue };

        if let Some(setting) = modelled_setting(service) {
            let says = format!("{setting} cannot apply to the real processes of {}", quoted(&service.name));
            problems.add(Problem::new(&name.place, says).help("remove that setting"));
        }

        let callers = scenario.clients.iter().filter(|client| scenario.services[client.service].name == service.name);
        let mut operations = callers.flat_map(|client| client.examples());
        if let Some(reason) = operations.find_map(|operation| external.refuses_request(&operation.request)) {
            problems.add(Problem::new(&name.place, reason));
        }
    }
}

/// Names a setting of a service that only a model can follow.
fn modelled_setting(service: &ServiceSpec) -> Option<&'static str> {
    let host = &service.machine.host;
    let default = HostSettings::default();

    if service.what.shards().is_some() {
        Some("\"shards\"")
    } else if host.cpu != default.cpu || host.send_cpu != default.send_cpu || !service.machine.size.work.is_empty() {
        Some("a cost in processor time")
    } else if host.disk != default.disk || host.disk_capacity != default.disk_capacity {
        Some("a model of a disk")
    } else {
        None
    }
}

/// Checks that each expectation about processes names such a service, and that this has the script that it needs.
pub(crate) fn check_scripts(scenario: &Scenario, problems: &mut Problems) {
    for clause in scenario.hypothesis.clauses() {
        let service =
            scenario.services.iter().find(|it| clause.subject.as_ref().is_some_and(|of| of.value == it.name));
        let external = service.and_then(|service| service.what.declaration().external());

        let (place, refusal) = match (&clause.what.judged_by, external) {
            (JudgedBy::Script(script), Some(external)) => (&script.place, external.refuses_script(&script.value)),
            (JudgedBy::Script(script), None) => (&script.place, Some(lack_of_processes("a script"))),
            (JudgedBy::Test(name), Some(external)) => (&name.place, external.find_test(&name.value).err()),
            (JudgedBy::Test(name), None) => (&name.place, Some(lack_of_processes("\"test_passes\""))),
            (JudgedBy::Exits(limit), None) => (&limit.place, Some(lack_of_processes("\"exits\""))),
            _ => continue,
        };
        if let Some(reason) = refusal {
            problems.add(Problem::new(place, reason));
        }
    }
}

fn lack_of_processes(expectation: &str) -> String {
    format!("{expectation} needs \"of\", with the name of a service that runs real processes")
}
