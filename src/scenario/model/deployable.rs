//! A configured service whose protocol is hidden behind a trait object, so that a scenario can hold services of any kind.

use partita_check::AnyModel;
use partita_host::{
    Birth, Builder, HostSettings, Invariants, Isolation, Key, NodeId, NodeSet, Request, ZoneId, shard_of_key,
};
use partita_store::{
    CallSelection, Dependency, OnwardCalls, Promise, Protocol, RarePoint, RoutedRequest, ServiceProperties, Tolerance,
};
use std::any::Any;
use std::ops::Range;
use std::sync::Arc;

/// The properties of a service that are monitored while it runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Watched {
    /// Whether the invariants of its replicas are checked. See [`Protocol::invariants`].
    pub invariants: bool,
    /// Whether the order in which requests take effect is recorded. See [`Protocol::order`].
    pub order: bool,
}

/// A configured service, ready to be deployed, whatever its protocol.
pub trait Deployable: Any + Send + Sync {
    /// Returns the total number of replicas in all shards, with the spares of rollouts that have `max_surge`.
    fn replicas(&self) -> u32;

    /// The number of its shards, if it has any.
    fn shards(&self) -> Option<u32>;

    /// Returns a copy of the service with `count` shards.
    fn in_shards(&self, count: u32) -> Option<Arc<dyn Deployable>>;

    /// Returns how many of its replicas are spares, which have the highest numbers and run only during a rollout.
    fn spares(&self) -> u32;

    /// Returns a copy of the service with `count` spares; `None` if it has as many already.
    fn with_spares(&self, count: u32) -> Option<Arc<dyn Deployable>>;

    /// Returns the key that chooses the shard of a request.
    fn routing_key(&self, request: &Request) -> Option<Key> {
        routing_key(self.model(), request)
    }

    /// Whether another service is of the same kind.
    fn is_like(&self, other: &dyn Deployable) -> bool;
    /// Adds its replicas to a simulation, one for each zone in `placement`, and returns their numbers. The `watched` properties are
    /// checked after every event. Faults may give the replicas the settings in `others`, which are of the same kind.
    fn deploy(
        &self,
        name: &str,
        placement: &[ZoneId],
        host: &HostSettings,
        watched: Watched,
        others: &[Arc<dyn Deployable>],
        builder: &mut Builder,
    ) -> Range<u32>;
    /// See [`Protocol::declaration`].
    fn declaration(&self) -> &ServiceProperties;
    /// Whether it has invariants. See [`Protocol::invariants`].
    fn has_invariants(&self) -> bool;
    /// Its rare paths. See [`Protocol::rare_paths`].
    fn rare_paths(&self) -> &'static [&'static str];
    /// Its points. See [`Protocol::rare_points`].
    fn rare_points(&self) -> &'static [RarePoint];
    /// Whether its nodes run async tasks.
    fn has_tasks(&self) -> bool;
    /// Returns the isolation that puts the standard library under the seed for those tasks.
    fn isolation(&self) -> Option<Isolation>;
    /// Its roles. See [`Protocol::roles`].
    fn roles(&self) -> &'static [&'static str];
    /// Whether it recovers. See [`Protocol::recovers`].
    fn recovers(&self) -> bool;
    /// Returns its consistency guarantees. See [`Protocol::promises`].
    fn promises(&self) -> Vec<Promise>;
    /// Returns the faults that it tolerates. See [`Protocol::tolerates`].
    fn tolerates(&self) -> Tolerance;
    /// Whether its replicas read the wall clock. See [`Protocol::reads_wall_clock`].
    fn reads_wall_clock(&self) -> bool;
    /// Returns the estimated memory of a replica. See [`Protocol::memory_bytes`].
    fn memory_bytes(&self, objects: u64) -> Option<u64>;
    /// Whether a replica is responsible for an object. See [`Protocol::holds`].
    fn holds(&self, key: Key, replica: NodeId, replicas: &[NodeId]) -> bool;
    /// Returns the replicas that are responsible for each of the keys. See [`Protocol::holders`].
    fn holders(&self, keys: &[Key], replicas: &[NodeId]) -> Vec<NodeSet>;
    /// Whether a request is about objects. See [`Protocol::is_about_objects`].
    fn is_about_objects(&self, request: &Request) -> bool;
    /// Whether it supports an operation. See [`Protocol::understands`].
    fn understands(&self, request: &Request) -> bool;
    /// Returns the model of its objects, if its kind has its own. See [`Registry::with_model`](crate::Registry::with_model).
    fn model(&self) -> Option<&AnyModel>;
    /// The services that it calls. See [`Protocol::calls`].
    fn calls(&self) -> Vec<Dependency>;
    /// Returns the services that a request depends on when the replicas have just started. See [`Protocol::needs_at_first`].
    fn needs_at_first(&self, request: &Request) -> Vec<Dependency>;
    /// Returns the service that stores its objects. See [`Protocol::passes_on_to`].
    fn passes_on_to(&self) -> Option<String>;
    /// Returns the selected calls that the service makes for a request.
    fn onward(&self, asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls;
    /// Whether the idempotency key of a read can affect the service.
    fn recognises_reads(&self) -> bool;
    /// Whether a request has to reach the leader. See [`Protocol::needs_leader`].
    fn needs_leader(&self, request: &Request) -> bool;
    /// Whether a request could be served by the shard of `contact`. See [`Protocol::can_serve`].
    fn can_serve(&self, request: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool;
}

/// Returns the key that chooses the shard of a request. The keys of a transaction are all in one shard.
fn routing_key(model: Option<&AnyModel>, request: &Request) -> Option<Key> {
    match request {
        Request::Transaction(parts) => parts.iter().find_map(Request::key),
        _ => model.and_then(|model| model.object(request)).or_else(|| request.key()),
    }
}

struct Deployment<P: Protocol> {
    protocol: Arc<P>,
    declaration: ServiceProperties,
    /// The number of replicas in each shard.
    replicas: u32,
    spares: u32,
    shards: Option<u32>,
    model: Option<AnyModel>,
}

impl<P: Protocol> Deployment<P> {
    fn copy(&self) -> Self {
        Self {
            protocol: Arc::clone(&self.protocol),
            declaration: self.declaration.clone(),
            model: self.model.clone(),
            ..*self
        }
    }

    /// Returns the members of `replicas` that are in the same shard as `replica`.
    fn shard_of<'r>(&self, replica: NodeId, replicas: &'r [NodeId]) -> &'r [NodeId] {
        let shard = |_| replicas.chunks(self.replicas as usize).find(|shard| shard.contains(&replica));
        self.shards.and_then(shard).unwrap_or(replicas)
    }
}

impl<P: Protocol> Deployable for Deployment<P> {
    fn replicas(&self) -> u32 {
        self.replicas * self.shards.unwrap_or(1) + self.spares
    }

    fn shards(&self) -> Option<u32> {
        self.shards
    }

    fn in_shards(&self, count: u32) -> Option<Arc<dyn Deployable>> {
        Some(Arc::new(Self { shards: Some(count), ..self.copy() }))
    }

    fn spares(&self) -> u32 {
        self.spares
    }

    fn with_spares(&self, count: u32) -> Option<Arc<dyn Deployable>> {
        if count == self.spares { None } else { Some(Arc::new(Self { spares: count, ..self.copy() })) }
    }

    fn is_like(&self, other: &dyn Deployable) -> bool {
        (other as &dyn Any).is::<Self>()
    }

    fn deploy(
        &self,
        name: &str,
        placement: &[ZoneId],
        host: &HostSettings,
        watched: Watched,
        others: &[Arc<dyn Deployable>],
        builder: &mut Builder,
    ) -> Range<u32> {
        let others = others.iter().filter_map(|other| (&**other as &dyn Any).downcast_ref::<Self>());
        let versions = [self].into_iter().chain(others);
        let protocols: Vec<_> = versions.map(|one| Arc::clone(&one.protocol)).collect();
        let order = if watched.order || self.declaration.discards_writes { self.protocol.order() } else { None };
        let invariants = if watched.invariants { self.protocol.invariants() } else { None };
        let watch = Invariants::together(order.into_iter().chain(invariants).collect());
        let factory = move |birth: Birth| protocols[birth.settings as usize].node(birth);
        let Some(count) = self.shards else { return builder.watched_service(name, placement, host, factory, watch) };
        let model = self.model.clone();
        let key = Arc::new(move |request: &Request| routing_key(model.as_ref(), request));
        builder.sharded_service((name, count, key), placement, host, factory, watch.as_deref())
    }

    fn declaration(&self) -> &ServiceProperties {
        &self.declaration
    }

    fn has_invariants(&self) -> bool {
        self.protocol.invariants().is_some()
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        self.protocol.rare_paths()
    }

    fn rare_points(&self) -> &'static [RarePoint] {
        P::rare_points()
    }

    fn has_tasks(&self) -> bool {
        <P::Node as partita_host::Node>::TASKS.is_some()
    }

    fn isolation(&self) -> Option<Isolation> {
        <P::Node as partita_host::Node>::TASKS?()
    }

    fn roles(&self) -> &'static [&'static str] {
        self.protocol.roles()
    }

    fn recovers(&self) -> bool {
        self.protocol.recovers()
    }

    fn promises(&self) -> Vec<Promise> {
        self.protocol.promises()
    }

    fn tolerates(&self) -> Tolerance {
        self.protocol.tolerates()
    }

    fn reads_wall_clock(&self) -> bool {
        self.protocol.reads_wall_clock()
    }

    fn memory_bytes(&self, objects: u64) -> Option<u64> {
        self.protocol.memory_bytes(objects)
    }

    fn holds(&self, key: Key, replica: NodeId, replicas: &[NodeId]) -> bool {
        match self.shards {
            None => self.protocol.holds(key, replica, replicas),
            Some(_) => self.holders(&[key], replicas)[0].contains(replica),
        }
    }

    fn holders(&self, keys: &[Key], replicas: &[NodeId]) -> Vec<NodeSet> {
        let Some(count) = self.shards else { return self.protocol.holders(keys, replicas) };
        let mut holders = vec![NodeSet::default(); keys.len()];
        let mut by_shard = vec![Vec::new(); count as usize];
        for (index, &key) in keys.iter().enumerate() {
            by_shard[shard_of_key(key, count) as usize].push(index);
        }
        let shards = by_shard.into_iter().zip(replicas.chunks(self.replicas as usize));
        for (indices, replicas) in shards.filter(|(indices, _)| !indices.is_empty()) {
            let keys: Vec<_> = indices.iter().map(|&index| keys[index]).collect();
            indices
                .into_iter()
                .zip(self.protocol.holders(&keys, replicas))
                .for_each(|(index, it)| holders[index] = it);
        }
        holders
    }

    fn is_about_objects(&self, request: &Request) -> bool {
        self.protocol.is_about_objects(request)
    }

    fn understands(&self, request: &Request) -> bool {
        self.protocol.understands(request)
    }

    fn model(&self) -> Option<&AnyModel> {
        self.model.as_ref()
    }

    fn calls(&self) -> Vec<Dependency> {
        self.declaration.calls.to_vec()
    }

    fn needs_at_first(&self, request: &Request) -> Vec<Dependency> {
        self.protocol.needs_at_first(request)
    }

    fn passes_on_to(&self) -> Option<String> {
        self.protocol.passes_on_to()
    }

    fn onward(&self, asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls {
        self.protocol.onward(asked, selection)
    }

    fn recognises_reads(&self) -> bool {
        self.protocol.recognises_reads()
    }

    fn needs_leader(&self, request: &Request) -> bool {
        self.protocol.needs_leader(request)
    }

    fn can_serve(&self, request: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        if self.shards.is_none() {
            return self.protocol.can_serve(request, contact, reachable, replicas);
        }
        let shard = self.shard_of(contact, replicas);
        let reachable = shard.iter().copied().filter(|&replica| reachable.contains(replica)).collect();
        self.protocol.can_serve(request, contact, &reachable, shard)
    }
}

/// Returns a service with this number of `replicas`, or the reason why the number is invalid.
pub(crate) fn deploy<P: Protocol>(
    protocol: P,
    replicas: u32,
    model: Option<AnyModel>,
) -> Result<Arc<dyn Deployable>, String> {
    if let Some(reason) = protocol.refuses(replicas) {
        return Err(reason);
    }

    let declaration = protocol.declaration().properties;
    Ok(Arc::new(Deployment { protocol: Arc::new(protocol), declaration, replicas, spares: 0, shards: None, model }))
}
