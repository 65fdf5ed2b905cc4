//! The stores behind the services of a scenario, and the properties that checks and exports derive from them.

use std::collections::BTreeSet;

use partita_check::Expectation;
use partita_check::finding::{Text, text};
use partita_host::Request;
use partita_kernel::Gather;
use partita_store::SideCalls;

use crate::model::consumers::Consumers;
use crate::model::required_stores::RequiredStores;
use crate::model::routes::keeps_messages;
use crate::model::scenario::{ClientSpec, Scenario, ServiceSpec};

#[doc(hidden)]
impl Scenario {
    /// Returns the service that a service reads as a member of a consumer group, and the name of that group.
    pub(crate) fn subscription(&self, service: usize) -> Option<(usize, &str)> {
        let declaration = self.services[service].what.declaration();
        Some((self.routes.place(declaration.takes_from()?)?, declaration.group()?))
    }

    /// Returns the services of a service's consumer group, including itself. The result is empty if it belongs to no group.
    pub(crate) fn group_members(&self, service: usize) -> Vec<usize> {
        let Some(subscription) = self.subscription(service) else { return Vec::new() };
        (0..self.services.len()).filter(|&it| self.subscription(it) == Some(subscription)).collect()
    }

    /// Returns the source of a service that is the only member of its consumer group and receives no requests. Such a service is
    /// judged by the messages from its source.
    pub(crate) fn only_source(&self, service: usize) -> Option<usize> {
        let subscription = self.subscription(service)?;
        let name = &self.services[service].name;
        let interferes = |other: usize| {
            other != service && self.subscription(other) == Some(subscription)
                || self.services[other].what.declaration().calls.iter().any(|call| call.service == *name)
        };
        (!self.called().contains(&service) && !(0..self.services.len()).any(interferes)).then_some(subscription.0)
    }

    /// Returns the advice for a service whose requests reach no store.
    pub(crate) fn without_store(&self, service: usize) -> Option<Text> {
        let ServiceSpec { name, what, .. } = &self.services[self.holder(service)];
        let who = if keeps_messages(&**what) { "workers" } else { "steps" };
        if self.routes.stores(service).is_empty() {
            return Some(text!("No store is behind {}: let its {} call one.", Text::service(name), who));
        }
        let advice = text!("side calls never provide the answer. Name the store with \"of\"");
        (self.side_calls() != SideCalls::None && self.object_scopes[service].whole.stores.is_empty())
            .then(|| text!("No store answers for {}: {}.", Text::service(name), advice))
    }

    /// Returns a test for the requests to a service that may read or change objects.
    pub(crate) fn about_objects(&self, service: usize) -> impl Fn(&Request) -> bool {
        let (mut stores, mut answering) = (self.routes.stores(service), self.routes.answering_stores(service));
        if stores.is_empty() {
            (stores, answering) = (vec![self.holder(service)], vec![self.holder(service)]);
        }
        let is_polled = keeps_messages(&*self.services[service].what);
        move |request| {
            let stores = if request.is_read() { &answering } else { &stores };
            !matches!(request, Request::Undo { .. } | Request::Group { .. })
                && (!is_polled || self.services[service].what.is_about_objects(request))
                && stores.iter().any(|&store| self.services[store].what.is_about_objects(request))
        }
    }

    /// Whether requests that bypass a service may reach a store that provides its answers. Side calls and other endpoints count
    /// as such requests.
    pub(crate) fn shares_stores(&self, service: usize) -> bool {
        if self.routes.is_store(service) {
            return false;
        }
        let reached = self.routes.bypassing(service, &self.called());
        let is_shared = |store: &usize| reached.contains(store) || self.routes_by_request();
        self.routes.answering_stores(service).iter().any(is_shared)
    }

    /// Whether the clients' history may omit requests that their stores received. This is the case if the scenario has side calls
    /// or endpoints, or if a handler that follows a change feed writes to one of these stores.
    pub fn has_partial_history(&self) -> bool {
        let of_clients: BTreeSet<usize> = self.called().iter().flat_map(|&it| self.routes.stores(it)).gather();
        let writes_there = |service: usize| {
            self.services[service].what.declaration().follows_changes
                && self.routes.stores(service).iter().any(|store| of_clients.contains(store))
        };
        self.routes_by_request() || (0..self.services.len()).any(writes_there)
    }

    /// Whether verdicts or the figures of objects depend on the calls between services. If not, a run needs those calls only to
    /// explain a refutation.
    pub fn needs_inner_histories(&self) -> bool {
        let is_entangled = |service: usize| {
            self.routes.is_inner(service)
                || self.routes.stores(service).len() > 1
                || self.shares_stores(service)
                || self.object_scopes[service].whole.has_further_writes()
        };
        let looks_behind =
            |expectation: &Expectation| matches!(expectation, Expectation::Age { .. } | Expectation::Convergence);
        // Only the calls show that a message was dropped, once its register has been overwritten.
        let queues_writes = |client: &ClientSpec| {
            !self.consumers_of(&self.routes.behind(client.service)).is_empty()
                && client.examples().iter().any(|it| matches!(it.request, Request::Write { .. }))
        };
        // Nor does any store show a lost job that calls another company's API, which the figure `lost_writes` has to count.
        let queues_unseen_jobs = |service: usize| {
            let behind = self.routes.behind(service);
            let writes_behind = |&it: &usize| self.services[it].what.declaration().writes_behind;
            let caches =
                behind.iter().copied().filter(writes_behind).map(|it| Consumers { source: it, members: vec![it] });
            !self.routes.stores(service).is_empty()
                && self.consumers_of(&behind).into_iter().chain(caches).any(|it| self.has_unseen_work(&it))
        };
        self.has_calls_between_services()
            && (self.called().into_iter().chain(self.services_judged_by_history()).any(is_entangled)
                || self.clients.iter().any(queues_writes)
                || self.may_skip_writes()
                || self.called().into_iter().any(queues_unseen_jobs)
                || self.services.iter().any(|service| self.may_lose_buffer(service))
                || self.hypothesis.clauses().iter().filter_map(|it| it.expectation()).any(looks_behind))
    }

    /// Whether the steps may acknowledge a client's write to a register without sending it to any store. Once the register is
    /// overwritten, only the calls show that.
    pub(crate) fn may_skip_writes(&self) -> bool {
        let mut required = RequiredStores::new(self);
        let mut with_stores = self.clients.iter().filter(|client| !self.routes.stores(client.service).is_empty());
        with_stores.any(|client| {
            client.examples().iter().any(|asked| {
                matches!(asked.request, Request::Write { .. })
                    && required.writes_of(&[client.service], asked).unchanged.is_empty()
            })
        })
    }

    /// Returns, for each client in a run's history, the names of the service that it calls and of the store that holds its
    /// objects. Stores behind the same service share one name, such as `a+b`. A service without a store counts as its own store.
    pub fn stores_of_clients(&self) -> Vec<(&str, String)> {
        let called = self.called();
        let mut groups: Vec<BTreeSet<usize>> = Vec::new();
        let stores = |service: usize| -> BTreeSet<usize> {
            let stores = self.routes.stores(service);
            if stores.is_empty() { BTreeSet::from([service]) } else { stores.into_iter().gather() }
        };
        for mut group in called.iter().map(|&service| stores(service)) {
            let (apart, joined): (Vec<_>, Vec<_>) = groups.into_iter().partition(|other| other.is_disjoint(&group));
            group.extend(joined.into_iter().flatten());
            groups = apart;
            groups.push(group);
        }
        let name = |service: &usize| self.services[*service].name.as_str();
        let named = |service: usize| {
            let own = stores(service);
            let group = groups.iter().filter(|group| !group.is_disjoint(&own)).flatten();
            (name(&service), group.map(name).collect::<Vec<_>>().join("+"))
        };
        (0..).map_while(|client| self.service_of(client)).map(named).collect()
    }
}
