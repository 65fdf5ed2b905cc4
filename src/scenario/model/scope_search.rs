//! The search for the [`ObjectScopes`] of each service, along the paths of its requests.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::Gather;
use partita_load::OperationKind;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::descriptor::{JudgedBy, is_of_final_state};
use crate::model::hypothesis::Clause;
use crate::model::object_scopes::{ObjectScope, ObjectScopes};
use crate::model::paths::{FollowedSettings, Visit};
use crate::model::scenario::Scenario;

impl Scenario {
    /// Returns the scopes of each service.
    pub(crate) fn find_object_scopes(&self) -> Vec<ObjectScopes> {
        let visits = self.routes_by_request().then(|| self.possible_visits());
        let of_service = |service: usize| match &visits {
            Some(visits) if !self.routes.is_store(service) => self.scopes_by_request(service, visits),
            _ => {
                let (answering, stores) = (self.routes.answering_stores(service), self.routes.stores(service));
                let (answering, stores) = (answering.into_iter().gather(), stores.into_iter().gather());
                let whole = ObjectScope {
                    requests: None,
                    holder: self.holder(service),
                    answering,
                    stores,
                    ..ObjectScope::default()
                };
                ObjectScopes { whole, parts: Vec::new(), of_consumers: None }
            }
        };
        let mut scopes: Vec<_> = (0..self.services.len()).map(of_service).collect();
        for service in 0..scopes.len() {
            let Some(consumers) = self.consumers_with(service).filter(|_| self.only_source(service).is_none()) else {
                continue;
            };
            let mut shared = scopes[service].whole.clone();
            consumers.members.iter().for_each(|&member| shared.add(scopes[member].whole.clone()));
            shared.requests = shared.requests.filter(|_| visits.is_some());
            scopes[service].of_consumers = Some(shared);
        }
        scopes
    }

    /// Returns a note for each service whose data checks leave out writes of its clients.
    pub(crate) fn notes_on_unjudged_writes(&self) -> BTreeSet<String> {
        let is_of_data = |clause: &Clause| matches!(clause.what.judged_by, JudgedBy::EachService(_));
        let is_of_answers = |clause: &Clause| matches!(&clause.what.judged_by, JudgedBy::EachService(it) if !is_of_final_state(it) && !it.is_of_replicas());
        let clauses = self.hypothesis.clauses();

        let mut notes = BTreeSet::new();
        for client in &self.clients {
            let scope = &self.object_scopes[client.service].whole;
            let is_left_out = |it: &RoutedRequest| !it.request.is_read() && !scope.contains(it.endpoint, &it.request);
            for asked in client.examples().into_iter().filter(is_left_out) {
                let writes = self.writes_at_stores(client.service, &asked, CallSelection::Possible);
                let checks = match writes.iter().any(|visit| !visit.is_optional) {
                    true if clauses.iter().any(is_of_answers) => "checks of the answers",
                    false if clauses.iter().any(is_of_data) => "data checks",
                    _ => continue,
                };

                let service = &self.services[client.service].name;
                let at = asked.endpoint.map_or(String::new(), |it| format!(" at \"{}\"", self.endpoint_name(it)));
                notes.insert(format!(
                    "The {checks} of \"{service}\" leave out its writes{at}, because no store provides their answer."
                ));
            }
        }
        notes
    }

    fn scopes_by_request(&self, service: usize, visits: &[Visit]) -> ObjectScopes {
        let arriving = visits.iter().filter(|visit| visit.service == service);
        let endpoints: BTreeSet<_> = arriving.clone().map(|visit| visit.asked.endpoint).gather();
        // A service may receive final reads even if its clients only write.
        let final_read = (!self.has_unsafe_reads() && endpoints.contains(&None))
            .then(|| RoutedRequest { request: OperationKind::Read.example(), endpoint: None });

        let mut whole = ObjectScope { requests: Some(BTreeSet::new()), ..ObjectScope::default() };
        let mut by_endpoint = BTreeMap::<_, ObjectScope>::new();
        let mut seen = BTreeSet::new();
        for asked in arriving.map(|visit| &visit.asked).chain(&final_read) {
            if !seen.insert((asked.endpoint, asked.request.kind(), asked.request.is_read())) {
                continue;
            }

            let mut scope = self.scope_of(service, asked);
            for visit in self.writes_at_stores(service, asked, CallSelection::Possible) {
                let is_answering = scope.answering.contains(&visit.service);
                scope.has_other_stores |= !is_answering && visit.generated_by.is_none();
                if visit.generated_by.is_some() || visit.is_optional {
                    whole.has_side_writes = true;
                } else if !is_answering {
                    whole
                        .silent_store(visit.service)
                        .requests
                        .get_or_insert_default()
                        .insert((asked.endpoint, false));
                }
            }
            if !scope.answering.is_empty() {
                by_endpoint.entry(asked.endpoint).or_default().add(scope);
            }
        }

        let mut parts: Vec<ObjectScope> = Vec::new();
        for mut scope in by_endpoint.into_values() {
            let joined: Vec<_> = parts.extract_if(.., |part| !part.answering.is_disjoint(&scope.answering)).collect();
            joined.into_iter().for_each(|part| scope.add(part));
            parts.push(scope);
        }
        parts.sort_unstable_by_key(|part| part.answering.first().copied());

        parts.iter().for_each(|part| whole.add(part.clone()));
        for scope in parts.iter_mut().chain([&mut whole]) {
            scope.holder = scope
                .answering
                .first()
                .copied()
                .filter(|_| scope.answering.len() == 1)
                .unwrap_or(self.holder(service));
        }
        if parts.len() == 1 {
            parts.clear();
        }
        ObjectScopes { whole, parts, of_consumers: None }
    }

    /// Returns the scope of one request, with the stores that may answer it.
    fn scope_of(&self, service: usize, asked: &RoutedRequest) -> ObjectScope {
        let visits = self.visits(service, asked, CallSelection::Answering, FollowedSettings::All).into_iter();
        let unchanged = visits.filter(|visit| visit.generated_by.is_none()).map(|visit| visit.service);
        let answering: BTreeSet<_> = unchanged.filter(|&service| self.routes.is_store(service)).gather();

        ObjectScope {
            requests: Some(BTreeSet::from([(asked.endpoint, asked.request.is_read())])),
            holder: service,
            stores: answering.clone(),
            answering,
            ..ObjectScope::default()
        }
    }
}
