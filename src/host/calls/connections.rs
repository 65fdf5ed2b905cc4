//! The connections to replicas that have a connection limit.
//!
//! A request holds a connection from its arrival until it is answered or its caller gives up. A host that keeps abandoned connections
//! does not notice the latter, except for the polls of workers. A pool keeps its connections while they are idle, until its process or
//! the callee ends. Opening and closing take no time, and send no message.
//!
//! A pool follows the leader: it closes its idle connections at a replica that redirects it, and at the peers of a leader that it needs.
//! Otherwise a pool that had first called a standby would keep nearly all its connections there, where they limit nothing.

use std::collections::BTreeMap;

use partita_kernel::Time;

use crate::calls::call_packet::CallPacket;
use crate::core::Core;
use crate::event::{Body, Packet};
use crate::internals::Internals;
use crate::{CallId, Context, Node, NodeId, NotDone, Reply, RequestId, Simulation};

/// The name of a gauge: how many connections to a replica are open, idle ones included.
pub const CONNECTIONS: &str = "connections";

/// The name of a count: requests that a replica refused because it had no free connection.
pub const REFUSED_CONNECTIONS: &str = "refused_connections";

/// The pool from which a call takes its connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CallPool {
    /// Its number in the caller's process.
    number: u32,
    size: u32,
}

/// A caller, and the number of one of its pools.
type PoolId = (NodeId, u32);

/// The connection that a call uses.
#[derive(Clone, Copy, Debug)]
struct HeldConnection {
    caller: NodeId,
    callee: NodeId,
    /// The number of the caller's pool.
    pool: Option<u32>,
    /// Whether it stays open at the callee when the caller has gone.
    outlasts_caller: bool,
}

/// The connections of one pool to one replica.
#[derive(Clone, Copy, Debug, Default)]
struct PoolShare {
    open: u32,
    /// It exceeds `open` while the caller has abandoned calls that have not timed out yet.
    in_use: u32,
}

/// The use of a replica's connections at an instant at which it refused one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ConnectionUse {
    pub limit: u32,
    /// The number of processes whose pools held some.
    pub callers: u32,
    /// The connections of these pools.
    pub pooled: u32,
    /// The pooled connections without a request.
    pub idle: u32,
}

/// The connections of all replicas that count them.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenConnections {
    /// The number of open connections at each replica.
    open: BTreeMap<NodeId, u32>,
    pools: BTreeMap<PoolId, BTreeMap<NodeId, PoolShare>>,
    calls: BTreeMap<CallId, HeldConnection>,
    /// The refused calls whose pools have only busy connections to the callee, each with its caller. `was_pool_short` removes them.
    short: BTreeMap<CallId, NodeId>,
    /// The caller whose requests need no connection.
    exempt: Option<NodeId>,
    /// The use of connections at each refusal, by replica and time; kept only with the record of requests.
    refusals: BTreeMap<(NodeId, Time), ConnectionUse>,
}

impl OpenConnections {
    fn at(&mut self, replica: NodeId) -> &mut u32 {
        self.open.entry(replica).or_default()
    }

    fn use_at(&self, replica: NodeId, limit: u32) -> ConnectionUse {
        let (mut found, mut last) = (ConnectionUse { limit, callers: 0, pooled: 0, idle: 0 }, None);
        for (&(caller, _), shares) in &self.pools {
            let Some(share) = shares.get(&replica).filter(|share| share.open > 0) else { continue };
            found.callers += u32::from(last.replace(caller) != Some(caller));
            found.pooled += share.open;
            found.idle += share.open.saturating_sub(share.in_use);
        }
        found
    }

    /// Finds a connection of a pool to a replica with `room` for further ones. The pool first fills up as far as it can. If its
    /// connections lead to other replicas, it closes one of them, and that replica is returned too.
    fn take_pooled(&mut self, (id, size): (PoolId, u32), callee: NodeId, room: u32) -> (bool, Option<NodeId>) {
        let shares = self.pools.entry(id).or_default();
        let missing = size.saturating_sub(shares.values().map(|share| share.open).sum());
        let mut here = shares.remove(&callee).unwrap_or_default();
        let (mut opened, mut closed_at) = (missing.min(room), None);
        if here.in_use >= here.open + opened && opened < room {
            let others = shares.iter_mut().filter(|(_, share)| share.open > 0);
            if let Some((&other, share)) = others.max_by_key(|(_, share)| share.open.saturating_sub(share.in_use)) {
                share.open -= 1;
                (opened, closed_at) = (opened + 1, Some(other));
            }
        }
        here.open += opened;
        // The caller makes at most `size` calls at once, so with all connections here, one belongs to an abandoned call.
        let is_found = here.in_use < here.open || closed_at.is_some() || here.open == size;
        here.in_use += u32::from(is_found);
        shares.insert(callee, here);
        *self.at(callee) += opened;
        closed_at.into_iter().for_each(|other| *self.at(other) -= 1);
        (is_found, closed_at)
    }
}

impl Core {
    /// Finds a connection for a request that arrives at a replica. Returns `false` if the replica has to refuse it.
    #[inline]
    pub(crate) fn connect(&mut self, call: CallId, packet: Packet) -> bool {
        self.part(packet.to).machine.max_connections.is_none_or(|limit| self.connect_within(limit, call, packet))
    }

    fn connect_within(&mut self, limit: u32, call: CallId, Packet { to: callee, body, .. }: Packet) -> bool {
        let room = limit.saturating_sub(*self.connections.at(callee));
        // A caller that has given up has closed its connection, and its request is still delivered.
        let Some(open) = self.calls.get_mut(call).filter(|open| !open.received) else { return true };
        let (caller, pool) = (open.caller, open.pool);
        if self.connections.exempt == Some(caller) {
            return true;
        }

        let pool = pool.filter(|pool| self.follow_leader((caller, pool.number), callee, body));
        let (is_found, closed_at) = match pool {
            Some(CallPool { number, size }) => self.connections.take_pooled(((caller, number), size), callee, room),
            None => {
                *self.connections.at(callee) += room.min(1);
                (room > 0, None)
            }
        };
        if is_found {
            let is_of_worker = |slot| matches!(self.posts.get(slot), CallPacket::Request { request, .. } if request.0.is_of_worker());
            let outlasts_caller = self.parts[callee.0 as usize].machine.keeps_abandoned_connections
                && !matches!(body, Body::Call(slot) if is_of_worker(slot));
            let pool = pool.map(|pool| pool.number);
            self.connections.calls.insert(call, HeldConnection { caller, callee, pool, outlasts_caller });
        } else {
            self.add(callee, REFUSED_CONNECTIONS, 1);
            let share = pool.and_then(|pool| self.connections.pools.get(&(caller, pool.number))?.get(&callee));
            if share.is_some_and(|share| share.open > 0) {
                self.connections.short.insert(call, caller);
            }
            if self.spans.is_some() {
                let found = self.connections.use_at(callee, limit);
                self.connections.refusals.insert((callee, self.agenda.now()), found);
            }
        }
        closed_at.into_iter().chain([callee]).for_each(|replica| self.show_connections(replica));
        is_found
    }

    /// Keeps a pool at the leader if a request needs one. Returns whether the request uses a connection of the pool.
    fn follow_leader(&mut self, pool: PoolId, callee: NodeId, body: Body) -> bool {
        let peers = self.connected_peers(pool, callee, body);
        if self.leads(callee) {
            peers.into_iter().for_each(|standby| self.close_idle_connections(pool, standby));
            return true;
        }

        // A detour to a standby gets a connection of its own. Moving one would free a place at a full leader for another pool.
        !peers.into_iter().any(|peer| self.leads(peer))
    }

    fn leads(&self, replica: NodeId) -> bool {
        matches!(self.parts[replica.0 as usize].role, Some(("leader", _)))
    }

    /// If a request needs the leader, returns the other replicas of its shard at which the pool has connections.
    fn connected_peers(&self, pool: PoolId, callee: NodeId, body: Body) -> Vec<NodeId> {
        let Body::Call(slot) = body else { return Vec::new() };
        let CallPacket::Request { request, headers, .. } = self.posts.get(slot) else { return Vec::new() };

        let request = &request.0;
        let directory = &self.directory;
        if !directory.needs_leader(callee, request) || directory.allows_any_replica(callee, request, headers.reads())
        {
            return Vec::new();
        }

        let shard = directory.shards(callee).map(|shards| shards.range(shards.shard_for(request)));
        let shares = self.connections.pools.get(&pool).into_iter().flatten();
        shares
            .filter(|&(&replica, share)| replica != callee && share.open > 0)
            .map(|(&replica, _)| replica)
            .filter(|replica| shard.as_ref().is_none_or(|shard| shard.contains(&replica.0)))
            .collect()
    }

    /// Closes the idle connections of a pool to a replica. The pool opens them again at the replica that it calls next.
    fn close_idle_connections(&mut self, pool: PoolId, replica: NodeId) {
        let shares = self.connections.pools.get_mut(&pool);
        let Some(share) = shares.and_then(|shares| shares.get_mut(&replica)) else { return };

        let idle = share.open.saturating_sub(share.in_use);
        share.open -= idle;
        *self.connections.at(replica) -= idle;
        self.show_connections(replica);
    }

    /// Frees the connection of a call that the callee has answered.
    #[inline]
    pub(crate) fn disconnect_after(&mut self, call: CallId, reply: &Reply) {
        let is_redirect = matches!(reply, Reply::NotDone(NotDone::Redirect(_)));
        let redirected = if is_redirect { self.connections.calls.get(&call).copied() } else { None };
        self.disconnect(call);

        if let Some(HeldConnection { caller, callee, pool: Some(number), .. }) = redirected {
            self.close_idle_connections((caller, number), callee);
        }
    }

    /// Closes the caller's end of the connection of a call that it no longer waits for.
    #[inline]
    pub(crate) fn hang_up(&mut self, call: CallId) {
        if !self.connections.calls.is_empty() {
            self.abandon_connection(call);
        }
    }

    #[inline(never)]
    fn abandon_connection(&mut self, call: CallId) {
        let Some(held) = self.connections.calls.get_mut(&call).filter(|held| held.outlasts_caller) else {
            return self.free_connection(call);
        };
        // The pool gives the connection up, and will open another.
        let shares = held.pool.take().and_then(|number| self.connections.pools.get_mut(&(held.caller, number)));
        let callee = held.callee;
        let Some(share) = shares.and_then(|shares| shares.get_mut(&callee)) else { return };
        share.in_use -= 1;
        match share.open.checked_sub(1) {
            Some(open) => share.open = open,
            None => drop(self.connections.calls.remove(&call)),
        }
    }

    /// Frees the connection of a call whose request the callee has ended.
    #[inline]
    pub(crate) fn disconnect(&mut self, call: CallId) {
        if !self.connections.calls.is_empty() {
            self.free_connection(call);
        }
    }

    #[inline(never)]
    fn free_connection(&mut self, call: CallId) {
        let Some(HeldConnection { caller, callee, pool, .. }) = self.connections.calls.remove(&call) else { return };
        match pool {
            Some(number) => {
                let shares = self.connections.pools.get_mut(&(caller, number));
                shares.and_then(|shares| shares.get_mut(&callee)).into_iter().for_each(|share| share.in_use -= 1);
            }
            None => {
                *self.connections.at(callee) -= 1;
                self.show_connections(callee);
            }
        }
    }

    /// Closes all connections from and to a process that has ended.
    pub(crate) fn close_connections(&mut self, node: NodeId) {
        let held = self.connections.calls.iter().filter(|(_, held)| held.caller == node || held.callee == node);
        for (call, is_callee) in held.map(|(&call, held)| (call, held.callee == node)).collect::<Vec<_>>() {
            if is_callee { self.disconnect(call) } else { self.hang_up(call) }
        }
        self.connections.short.retain(|_, caller| *caller != node);
        let mut closed = Vec::new();
        for (&(caller, _), shares) in &mut self.connections.pools {
            if caller == node {
                closed.extend(std::mem::take(shares));
            } else {
                closed.extend(shares.remove_entry(&node));
            }
        }
        for (callee, share) in closed {
            *self.connections.at(callee) -= share.open;
            self.show_connections(callee);
        }
    }

    /// Updates the gauge of a replica that counts its connections.
    pub(crate) fn show_connections(&mut self, replica: NodeId) {
        if self.part(replica).machine.max_connections.is_some() {
            let open = *self.connections.at(replica);
            self.set_gauge(replica, CONNECTIONS, open.into());
        }
    }
}

impl Simulation {
    /// Lets a caller pass every limit of connections from now on, like a database's administrator.
    pub const fn exempt_from_connection_limits(&mut self, caller: NodeId) {
        self.core.connections.exempt = Some(caller);
    }

    /// The use of a replica's connections at its first refusal from an instant on, if the run keeps the record of requests.
    pub fn connections_at_refusal(&self, replica: NodeId, from: Time) -> Option<ConnectionUse> {
        self.core.connections.refusals.range((replica, from)..=(replica, Time::MAX)).next().map(|(_, &found)| found)
    }
}

impl<N: Node> Context<'_, N> {
    /// Lets a call that this callback has made use a pool of `size` connections; `number` names the pool within this process. The
    /// pool keeps its connections open, which counts against the `max_connections` of the callee's host. It does not make calls wait:
    /// limit them to `size` at once, for example with a bulkhead.
    pub fn use_pool(&mut self, call: CallId, number: u32, size: u32) {
        self.core.calls.get_mut(call).into_iter().for_each(|open| open.pool = Some(CallPool { number, size }));
    }
}

impl Internals<'_> {
    /// Returns whether a call was refused a further connection although its pool has some to the callee. Ask once, when it has ended.
    pub fn was_pool_short(&mut self, call: CallId) -> bool {
        self.core.connections.short.remove(&call).is_some()
    }

    /// Frees the connection of a request that this node drops without a reply, if its caller has gone.
    pub fn drop_request(&mut self, id: RequestId) {
        match self.core.connections.calls.get_mut(&id.call) {
            Some(held) if self.core.calls.is_open(id.call) => held.outlasts_caller = false,
            _ => self.core.disconnect(id.call),
        }
    }
}
