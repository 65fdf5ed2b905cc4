//! The histories that an application exports. The clients' operations lack side writes and compensations, so external checkers
//! receive the same histories that the run's own data checks judge.

use partita_check::finding::Finding;
use partita_load::{History, Outcome};

use crate::judge::shared_objects::{joint_history, sharing_groups};
use crate::observe::evidence::ServiceEvidence;

impl ServiceEvidence<'_> {
    /// Returns the histories of the services that clients call or checks name, each with the names of its service and its
    /// stores. Services with the same stores also have a joint one. The result is empty unless the clients' history is partial.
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
        if !services.first().is_some_and(|it| it.scenario.has_partial_history()) {
            return Vec::new();
        }

        let parts = services.iter().filter(|it| it.is_called || is_named(it)).flat_map(Self::parts_or_whole);
        let alone = parts.map(|part| (vec![part], part.history().clone()));
        let together = sharing_groups(services).into_iter().map(|group| {
            let (history, _) = joint_history(&group);
            (group, history)
        });

        let export = |(group, mut history): (Vec<&Self>, History)| {
            let names: Vec<_> = group.iter().map(|part| part.name).collect();
            let Self { scope, scenario, .. } = group[0];
            let stores: Vec<_> =
                scope.answering.iter().map(|&store| scenario.services[store].name.as_str()).collect();

            // A read with an unknown outcome carries no information, and an unjudged read may sit in the middle of its session.
            history.operations.retain(|it| !(it.request.is_read() && matches!(it.outcome, Outcome::Info(_))));
            (names.join("+"), stores.join("+"), history)
        };
        let all = alone.chain(together).map(export);
        all.filter(|(_, stores, history)| !stores.is_empty() && !history.operations.is_empty()).collect()
    }
}
