//! The services that copy the changes of one store to another.
//!
//! A client's request ends at the first store, so no route leads from it to the copy. But a file that expects no lost or doubled write
//! means that copy too, as it means the store behind a queue.

use std::collections::BTreeSet;

use partita_check::Expectation;
use partita_store::{CallSelection, RoutedRequest};

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::object_scopes::is_write;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::Scenario;

impl Scenario {
    /// Returns the followers of change feeds that a clause judges although it does not name them. A clause of the same kind that names
    /// one of them takes its place.
    pub(crate) fn followers_judged_by(&self, clause: &Clause) -> Vec<usize> {
        let is_of_writes = matches!(
            clause.what.judged_by,
            JudgedBy::EachService(Expectation::LostWrites { .. } | Expectation::Doubled { .. })
        );
        if !is_of_writes || clause.subject.is_some() || self.clients.is_empty() {
            return Vec::new();
        }

        let clauses = self.hypothesis.clauses();
        let is_named = |follower: usize| {
            let mut alike = clauses.iter().filter(|other| other.what.name == clause.what.name);
            alike.any(|other| other.subject.as_ref().is_some_and(|it| it.value == self.services[follower].name))
        };

        let mut followers = self.copying_followers();
        followers.retain(|&follower| !is_named(follower));
        followers
    }

    /// Whether a service is a follower that some clause judges and none names.
    pub(crate) fn is_judged_without_being_named(&self, service: usize) -> bool {
        let clauses = self.hypothesis.clauses();
        let mut subjects = clauses.iter().filter_map(|clause| clause.subject.as_ref());
        !subjects.any(|subject| subject.value == self.services[service].name)
            && clauses.iter().any(|clause| self.followers_judged_by(clause).contains(&service))
    }

    /// Returns each follower that gets a change as a result of a request to a service, with the write that has made that change.
    pub(crate) fn changes_followed(&self, entry: usize, asked: &RoutedRequest) -> Vec<(usize, RoutedRequest)> {
        let mut reached = vec![(entry, asked.clone())];
        let mut seen = BTreeSet::new();

        let mut next = 0;
        while let Some((service, request)) = reached.get(next) {
            let visits = self.visits(*service, request, CallSelection::Possible, FollowedSettings::AtStart);
            for write in visits.into_iter().filter(|visit| is_write(&visit.asked.request)) {
                for &follower in self.routes.followers(write.service) {
                    if seen.insert((follower, write.asked.request.to_string())) {
                        reached.push((follower, write.asked.clone()));
                    }
                }
            }
            next += 1;
        }
        reached.split_off(1)
    }

    /// Returns the services that pass on the changes of a store which clients reach, directly or through other such services.
    fn copying_followers(&self) -> Vec<usize> {
        let mut entrances = self.called();
        let called = entrances.len();

        let mut next = 0;
        while let Some(&entrance) = entrances.get(next) {
            for store in self.routes.behind(entrance) {
                for &follower in self.routes.followers(store) {
                    if !entrances.contains(&follower) && !self.routes.stores(follower).is_empty() {
                        entrances.push(follower);
                    }
                }
            }
            next += 1;
        }
        entrances.split_off(called)
    }
}
