//! Wrappers that fit the types of an existing library into [`Node`](crate::Node) and [`Message`].

use std::any::type_name;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut};
use std::sync::{PoisonError, RwLock};

use partita_kernel::stable_hash_str;

use crate::Message;

/// Lets a node hold state that does not implement `Clone`, such as the main type of a library.
///
/// Only exhaustive exploration clones nodes, so `explore` refuses a service with such state. Runs, sweeps, shrinking and property
/// tests work.
///
/// ```
/// # mod partita { pub use partita_host as host; }
/// use partita::host::NoClone;
///
/// struct Engine {
///     ticks: u64,
/// }
///
/// #[derive(Clone)]
/// struct Replica {
///     engine: NoClone<Engine>,
/// }
///
/// let mut replica = Replica { engine: NoClone::new(Engine { ticks: 0 }) };
/// replica.engine.ticks += 1;
/// ```
#[derive(Debug, Default)]
pub struct NoClone<T>(T);

impl<T> NoClone<T> {
    /// Wraps a value.
    pub const fn new(value: T) -> Self {
        Self(value)
    }
}

impl<T> Clone for NoClone<T> {
    /// Always panics, with the name of the wrapped type.
    fn clone(&self) -> Self {
        panic!("`{}` cannot be cloned", type_name::<T>())
    }
}

impl<T> Deref for NoClone<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> DerefMut for NoClone<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

/// Makes a [`Message`] of any type that is `Clone + Debug`.
///
/// The `Debug` output stands in for `Hash`, and its length for the size on the wire. So that output must be deterministic: no memory
/// addresses, and no `HashMap` with a random order.
///
/// ```
/// # mod partita { pub use partita_host as host; }
/// use partita::host::{DebugMessage, Message};
///
/// #[derive(Clone, Debug)]
/// enum Rpc {
///     RequestVote { term: u64 },
/// }
///
/// let message = DebugMessage::new("RequestVote", Rpc::RequestVote { term: 7 });
/// assert_eq!(message.kind(), "RequestVote");
/// let Rpc::RequestVote { term } = *message;
/// assert_eq!(term, 7);
/// ```
#[derive(Clone)]
pub struct DebugMessage<M> {
    message: M,
    kind: &'static str,
    hash: u64,
    size_bytes: u32,
}

impl<M: Debug> DebugMessage<M> {
    /// Wraps a message. `kind` names its type in reports, triggers and message faults, and may be computed at run time.
    ///
    /// # Panics
    /// If the program has used more than 4,096 different kinds, which happens if a kind includes the content of its message.
    pub fn new(kind: &str, message: M) -> Self {
        let debug = format!("{message:?}");
        let size_bytes = u32::try_from(debug.len()).unwrap_or(u32::MAX);
        Self { message, kind: intern(&KINDS, kind), hash: stable_hash_str(&debug), size_bytes }
    }
}

impl<M: Clone + Debug + 'static> Message for DebugMessage<M> {
    fn kind(&self) -> &'static str {
        self.kind
    }

    fn size_bytes(&self) -> u32 {
        self.size_bytes
    }
}

impl<M> Hash for DebugMessage<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.hash);
    }
}

impl<M: Debug> Debug for DebugMessage<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.message.fmt(f)
    }
}

impl<M> Deref for DebugMessage<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.message
    }
}

type Kinds = RwLock<BTreeSet<&'static str>>;

/// Every kind is allocated once and never freed, because [`Message::kind`] returns a `&'static str`.
static KINDS: Kinds = RwLock::new(BTreeSet::new());
const MOST_KINDS: usize = 4_096;

fn intern(kinds: &Kinds, kind: &str) -> &'static str {
    if let Some(known) = kinds.read().unwrap_or_else(PoisonError::into_inner).get(kind) {
        return known;
    }
    let mut kinds = kinds.write().unwrap_or_else(PoisonError::into_inner);
    // Another thread may have added it between the two locks.
    if let Some(known) = kinds.get(kind) {
        return known;
    }
    assert!(
        kinds.len() < MOST_KINDS,
        "more than {MOST_KINDS} kinds of message, the last one {kind:?}: a kind names the type of a message, not its content"
    );
    let kind: &'static str = String::from(kind).leak();
    kinds.insert(kind);
    kind
}

#[cfg(test)]
mod tests {
    use partita_kernel::stable_hash;

    use super::*;

    #[test]
    fn the_hash_and_the_size_follow_the_debug_output() {
        let message = |term: u64| DebugMessage::new("vote", Some(term));
        assert_eq!(stable_hash(&message(7)), stable_hash(&message(7)));
        assert_ne!(stable_hash(&message(7)), stable_hash(&message(8)));
        assert_eq!(format!("{:?}", message(70)), "Some(70)");
        assert_eq!(message(70).size_bytes(), 8);
    }

    #[test]
    fn a_kind_is_allocated_once() {
        let kinds = Kinds::default();
        assert!(std::ptr::eq(intern(&kinds, "vote"), intern(&kinds, &String::from("vote"))));
    }

    #[test]
    #[should_panic(expected = "the last one \"vote 4096\": a kind names the type")]
    fn kinds_with_content_are_refused() {
        let kinds = Kinds::default();
        (0..=MOST_KINDS).for_each(|term| _ = intern(&kinds, &format!("vote {term}")));
    }
}
