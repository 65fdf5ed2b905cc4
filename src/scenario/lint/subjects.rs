//! Checks that the clients, services and endpoints named by expectations exist and are valid subjects for these expectations.

use crate::model::descriptor::{PerEndpoint, Scope};
use crate::model::hypothesis::{Clause, Hypothesis};
use crate::reader::input::Spanned;
use crate::reader::problem::{Problem, Problems};

impl Hypothesis {
    /// Reports expectations that name a client or service that does not exist, or a subject that they cannot apply to.
    pub(crate) fn check_subjects(&self, services: &[&str], clients: &[&str], problems: &mut Problems) {
        for Clause { subject, endpoint, what, .. } in self.clauses() {
            let is_of_client = subject.as_ref().is_some_and(|name| clients.contains(&name.value.as_str()));
            match (endpoint, what.per_endpoint) {
                (Some(endpoint), PerEndpoint::Never) => {
                    let says = format!("\"{}\" cannot be judged for one endpoint", what.name);
                    let help = "`availability`, `latency`, `degraded`, `figure` and `agree` can";
                    problems.add(Problem::new(&endpoint.place, says).help(help));
                }
                (Some(endpoint), PerEndpoint::OfClient) if !is_of_client => {
                    let says = "the figures of an endpoint belong to a client: name it with \"of\"";
                    problems.add(Problem::new(&endpoint.place, says));
                }
                _ => {}
            }
            let Some(Spanned { value: name, place }) = subject else { continue };
            let (is_service, is_client) = (services.contains(&name.as_str()), clients.contains(&name.as_str()));
            if what.scope == Scope::AllClients {
                let says = format!("\"{}\" always applies to all clients: leave out \"of\"", what.name);
                problems.add(Problem::new(place, says));
            } else if !is_service && !is_client {
                let known = services.iter().chain(clients).copied();
                problems.add(Problem::unknown_name(place, "service or client", name, known));
            } else if !is_service && what.scope == Scope::Service {
                let says = format!("\"{}\" applies only to a service, but \"{name}\" is a client", what.name);
                problems.add(Problem::new(place, says));
            }
        }
    }

    /// Reports expectations that name an endpoint that is not in `known`.
    pub(crate) fn check_endpoints(&self, known: &[&str], problems: &mut Problems) {
        for Spanned { value, place } in self.clauses().iter().filter_map(|clause| clause.endpoint.as_ref()) {
            if known.is_empty() {
                let problem =
                    Problem::new(place, format!("no endpoint is named \"{value}\": this scenario has no endpoints"));
                problems.add(problem.help("give a client \"endpoints\" in place of \"operations\""));
            } else if !known.contains(&value.as_str()) {
                let known: std::collections::BTreeSet<_> = known.iter().copied().collect();
                problems.add(Problem::unknown_name(place, "endpoint", value, known));
            }
        }
    }
}
