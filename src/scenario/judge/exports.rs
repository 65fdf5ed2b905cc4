//! The histories that an application exports. The clients' operations lack side writes and compensations, so external checkers
//! receive the same histories that the run's own data checks judge.

use partita_check::finding::Finding;
use partita_load::{History, Outcome};

use crate::observe::evidence::ServiceEvidence;

impl ServiceEvidence<'_> {
    /// Returns the histories of the services that clients call or checks name, each with the names of its service and its
    /// stores. The result is empty unless the clients' history is partial.
    ///
    /// Scripts check the whole folder of these histories, so a follower of a change feed that the file does not name is added only if its
    /// check is refuted.
    pub(crate) fn exported<'f>(
        services: &[Self],
        findings: impl Iterator<Item = &'f Finding> + Clone,
    ) -> Vec<(String, String, History)> {
        let is_named = |service: &Self| {
            let is_implied = service.scenario.is_judged_without_being_named(service.place());
            let mut own = findings.clone().filter(|finding| finding.subject.service.as_deref() == Some(service.name));
            own.any(|finding| !is_implied || finding.is_refuted())
        };
        let is_partial = services.first().is_some_and(|it| it.scenario.has_partial_history());
        let services = services.iter().filter(|it| is_partial && (it.is_called || is_named(it)));
        let parts = services.flat_map(Self::parts_or_whole);
        let export = |part: &Self| {
            let stores = part.scope.answering.iter().map(|&store| part.scenario.services[store].name.as_str());
            let mut history = part.history().clone();
            // A read with an unknown outcome carries no information, and an unjudged read may sit in the middle of its session.
            history.operations.retain(|it| !(it.request.is_read() && matches!(it.outcome, Outcome::Info(_))));
            (part.name.to_owned(), stores.collect::<Vec<_>>().join("+"), history)
        };
        parts
            .map(export)
            .filter(|(_, stores, history)| !stores.is_empty() && !history.operations.is_empty())
            .collect()
    }
}
