//! The conversion of the public [`Expectation`] into the internal form.

use partita_check::Expectation;

use super::descriptor::{Descriptor, JudgedBy, Needs, PerEndpoint, Scope};

impl From<&Expectation> for Descriptor {
    fn from(expectation: &Expectation) -> Self {
        let it = expectation.clone();
        let (scope, judged_by) = match expectation {
            Expectation::Liveness { .. } => (Scope::AllClients, JudgedBy::Callers(it)),
            Expectation::Age { against, .. } => (Scope::ServiceOrClient, JudgedBy::AgainstStore(it, against.clone())),
            Expectation::Busy { .. }
            | Expectation::Waiting { .. }
            | Expectation::Waited { .. }
            | Expectation::Hits { .. } => (Scope::Service, JudgedBy::Callers(it)),
            _ if expectation.is_of_load() => (Scope::ServiceOrClient, JudgedBy::Callers(it)),
            _ => (Scope::Service, JudgedBy::EachService(it)),
        };
        let needs = Needs {
            load: expectation.is_of_strain(),
            invariants: *expectation == Expectation::Invariants,
            order: expectation.may_be_belied(),
            healing: expectation.needs_healing(),
            probes: if let Expectation::Liveness { within } = expectation { Some(*within) } else { None },
        };
        let is_of_operations = expectation.is_of_load() && !expectation.is_of_strain();
        let per_endpoint = if is_of_operations { PerEndpoint::Always } else { PerEndpoint::Never };
        Self { name: expectation.name().to_owned(), scope, has_phases: true, per_endpoint, needs, judged_by }
    }
}
