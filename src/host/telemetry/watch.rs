//! Invariants that are checked during the run, not only at its end.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use partita_kernel::Time;

use crate::{IdempotencyKey, NodeId, Request, World};

/// Checks invariants across the replicas of one service.
///
/// It only observes: it draws no random numbers, sends nothing and changes nothing, so a watched run is the same run. It may
/// keep state across replicas, such as the leader of each term or all committed entries.
pub trait Watch<N>: Send {
    /// Inspects a replica after one of its handlers has run, and returns the new violations, each once.
    fn look(&mut self, node: NodeId, replica: &N) -> Vec<Breach>;

    /// Like [`Self::look`], with the true time and the true state of processes and links. A simulation calls only this method, which
    /// by default calls `look`.
    fn look_in_world(&mut self, node: NodeId, replica: &N, world: &World<'_>) -> Vec<Breach> {
        let _ = world;
        self.look(node, replica)
    }

    /// Returns the requests that the service has applied, in order, as far as that is known; by default none. Requests without
    /// effect may be left out. If this order explains the history, a checker that finds no linearization is wrong.
    fn applied(&self) -> Cow<'_, [Request]> {
        Cow::Borrowed(&[])
    }

    /// Returns the acknowledged writes that are missing from the log of the latest epoch; by default none. The expectation
    /// `lost_writes` counts them, if the kind declares that it discards writes.
    fn discarded(&self) -> Vec<DiscardedWrite> {
        Vec::new()
    }

    /// Returns a copy, for a clone of the simulation.
    fn boxed_clone(&self) -> Box<dyn Watch<N>>;
}

/// A write that a primary has acknowledged, and that a later primary lacks.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct DiscardedWrite {
    /// The write.
    pub request: Request,
    /// The primary, and its epoch.
    pub acknowledged_by: (NodeId, u64),
    /// The next primary in the latest log, and its epoch. They equal `acknowledged_by` if that primary restarted without the write.
    pub successor: (NodeId, u64),
    /// Whether the latest log has an equal request, such as a retry.
    pub has_copy: bool,
    /// The idempotency key of the write, and the keys of the equal requests in the latest log. With them, `lost_writes` can tell a
    /// retry from another write of the same value.
    pub keys: Option<(IdempotencyKey, Arc<[IdempotencyKey]>)>,
}

impl DiscardedWrite {
    /// Returns the record with these fields, and without keys.
    #[must_use]
    pub const fn new(
        request: Request,
        acknowledged_by: (NodeId, u64),
        successor: (NodeId, u64),
        has_copy: bool,
    ) -> Self {
        Self { request, acknowledged_by, successor, has_copy, keys: None }
    }
}

/// Invariants as closures.
///
/// ```
/// # mod partita { pub use partita_host as host; }
/// use partita::host::{Invariants, Watch};
///
/// struct Replica {
///     committed: u64,
///     stored: u64,
/// }
///
/// let invariants = Invariants::<Replica>::new().with("commits_what_it_stores", |_, replica| {
///     let (committed, stored) = (replica.committed, replica.stored);
///     (committed > stored).then(|| format!("committed up to {committed}, and stored up to {stored}"))
/// });
/// let watch: Option<Box<dyn Watch<Replica>>> = Some(Box::new(invariants)); // What `Protocol::invariants` returns.
/// ```
pub struct Invariants<N> {
    each: Vec<Box<dyn Watch<N>>>,
}

impl<N> Invariants<N> {
    /// Combines several watches into one; `None` if there is none.
    #[doc(hidden)]
    pub fn together(mut watches: Vec<Box<dyn Watch<N>>>) -> Option<Box<dyn Watch<N>>>
    where
        N: 'static,
    {
        if watches.len() > 1 { Some(Box::new(Self { each: watches })) } else { watches.pop() }
    }

    /// Returns an empty set of invariants.
    #[must_use]
    pub const fn new() -> Self {
        Self { each: Vec::new() }
    }

    /// Adds an invariant. `look` is called with a replica after each of its handlers, and returns a sentence that describes the
    /// violation, if there is one. A continuing violation is reported once. The closure may keep state in its captures; each run
    /// starts from their initial values.
    #[must_use]
    pub fn with(
        self,
        invariant: &'static str,
        mut look: impl FnMut(NodeId, &N) -> Option<String> + Clone + Send + 'static,
    ) -> Self {
        self.with_closure(invariant, move |node, replica, _| look(node, replica))
    }

    /// Like [`Self::with`], for an invariant that needs the true time, or has to know which nodes are up and reachable.
    ///
    /// ```
    /// # mod partita { pub use partita_host as host; pub use partita_kernel as kernel; }
    /// use partita::host::{Invariants, NodeId};
    /// use partita::kernel::Span;
    ///
    /// struct Member {
    ///     dead: Vec<NodeId>,
    /// }
    ///
    /// let invariants = Invariants::<Member>::new().with_world("no_false_death", |me, member, world| {
    ///     let alive = member.dead.iter().find(|&&other| world.was_reachable(me, other, Span::from_secs(10)))?;
    ///     Some(format!("it lists {} as dead, which was reachable for 10 s", world.name(*alive)))
    /// });
    /// ```
    ///
    /// # Panics
    /// During the run, if a [`Watch`] of your own wraps these invariants and calls `look` instead of `look_in_world`.
    #[must_use]
    pub fn with_world(
        self,
        invariant: &'static str,
        mut look: impl FnMut(NodeId, &N, &World<'_>) -> Option<String> + Clone + Send + 'static,
    ) -> Self {
        self.with_closure(invariant, move |node, replica, world| {
            look(node, replica, world.expect("this invariant needs the world: call `Watch::look_in_world`"))
        })
    }

    fn with_closure(
        mut self,
        invariant: &'static str,
        look: impl FnMut(NodeId, &N, Option<&World<'_>>) -> Option<String> + Clone + Send + 'static,
    ) -> Self {
        self.each.push(Box::new(Closure { invariant, look, broken: BTreeSet::new() }));
        self
    }
}

impl<N> Default for Invariants<N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<N: 'static> Watch<N> for Invariants<N> {
    fn look(&mut self, node: NodeId, replica: &N) -> Vec<Breach> {
        self.each.iter_mut().flat_map(|watch| watch.look(node, replica)).collect()
    }

    fn look_in_world(&mut self, node: NodeId, replica: &N, world: &World<'_>) -> Vec<Breach> {
        self.each.iter_mut().flat_map(|watch| watch.look_in_world(node, replica, world)).collect()
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        let known = self.each.iter().map(|watch| watch.applied()).find(|applied| !applied.is_empty());
        known.unwrap_or(Cow::Borrowed(&[]))
    }

    fn discarded(&self) -> Vec<DiscardedWrite> {
        self.each.iter().flat_map(|watch| watch.discarded()).collect()
    }

    fn boxed_clone(&self) -> Box<dyn Watch<N>> {
        Box::new(Self { each: self.each.iter().map(|watch| watch.boxed_clone()).collect() })
    }
}

/// One invariant, and the replicas that violate it.
#[derive(Clone)]
struct Closure<F> {
    invariant: &'static str,
    look: F,
    broken: BTreeSet<NodeId>,
}

impl<F> Closure<F> {
    /// Returns the violation that a closure has described, unless it continues an earlier one.
    fn new_breaches(&mut self, node: NodeId, explanation: Option<String>) -> Vec<Breach> {
        let Some(explanation) = explanation else {
            self.broken.remove(&node);
            return Vec::new();
        };
        let is_new = self.broken.insert(node);
        is_new.then_some(Breach { invariant: self.invariant, explanation }).into_iter().collect()
    }
}

impl<N, F> Watch<N> for Closure<F>
where
    F: FnMut(NodeId, &N, Option<&World<'_>>) -> Option<String> + Clone + Send + 'static,
{
    fn look(&mut self, node: NodeId, replica: &N) -> Vec<Breach> {
        let explanation = (self.look)(node, replica, None);
        self.new_breaches(node, explanation)
    }

    fn look_in_world(&mut self, node: NodeId, replica: &N, world: &World<'_>) -> Vec<Breach> {
        let explanation = (self.look)(node, replica, Some(world));
        self.new_breaches(node, explanation)
    }

    fn boxed_clone(&self) -> Box<dyn Watch<N>> {
        Box::new(self.clone())
    }
}

/// A violated invariant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Breach {
    /// The invariant's name: `election_safety`.
    pub invariant: &'static str,
    /// A sentence that describes the violation.
    pub explanation: String,
}

/// A [`Breach`] with its place in the run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// The time of the violation.
    pub at: Time,
    /// The replica that was inspected.
    pub node: NodeId,
    /// The violated invariant.
    pub breach: Breach,
}

/// A role that a node has declared ([`Context::role`](crate::Context::role)).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RoleTaken {
    /// The time of the declaration.
    pub at: Time,
    /// The node.
    pub node: NodeId,
    /// The role.
    pub role: &'static str,
    /// The epoch.
    pub epoch: u64,
    /// The time at which the node declared another role or its process ended; `None` if it still has this one.
    pub until: Option<Time>,
}

/// The invariants of one service: as they are at the start of a run, and as they are now.
pub(crate) struct Watcher<N> {
    pristine: Box<dyn Watch<N>>,
    current: Box<dyn Watch<N>>,
}

impl<N> Watcher<N> {
    pub(crate) fn new(pristine: Box<dyn Watch<N>>) -> Self {
        Self { current: pristine.boxed_clone(), pristine }
    }

    pub(crate) fn look(&mut self, node: NodeId, replica: &N, world: &World<'_>) -> Vec<Breach> {
        self.current.look_in_world(node, replica, world)
    }

    pub(crate) fn applied(&self) -> Cow<'_, [Request]> {
        self.current.applied()
    }

    pub(crate) fn discarded(&self) -> Vec<DiscardedWrite> {
        self.current.discarded()
    }

    pub(crate) fn reset(&mut self) {
        self.current = self.pristine.boxed_clone();
    }
}

impl<N> Clone for Watcher<N> {
    fn clone(&self) -> Self {
        Self { pristine: self.pristine.boxed_clone(), current: self.current.boxed_clone() }
    }
}
