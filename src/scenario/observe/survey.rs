//! The evidence on one store behind a service: the writes that had to reach it, and its surveys at the end of the run.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use partita_check::LiveReplicas;
use partita_host::Key;
use partita_kernel::Time;
use partita_load::History;

use crate::model::indices::{ServiceIndex, StoreIndex};
use crate::observe::route_state::{Destination, RouteState};
use crate::run::ending::Moment;

pub(crate) struct StoreEvidence {
    /// `None` stands for the writes that no particular store had to receive. They are searched for in all stores.
    pub(crate) store: Option<StoreIndex>,
    pub(crate) destination: Destination,
    /// The service's operations with their outcomes at this store, if the service has several stores. An operation that another
    /// store has answered has an unknown outcome here.
    pub(crate) projection: Option<History>,
    /// Whether equal requests took different routes through a user's service, so that it is unknown which of them had to get here.
    pub(crate) is_ambiguous: bool,
    /// The survey of each [`Moment`].
    pub(crate) surveys: [OnceCell<Survey>; Moment::COUNT],
}

/// A store and the routes to it, in one state of the system.
pub(crate) struct Survey {
    pub(crate) at: Time,
    /// `None` if the replicas hide their objects.
    pub(crate) replicas: Option<LiveReplicas>,
    /// The replicas without those that an undisputed leader overrules; `None` if there are no such replicas.
    pub(crate) of_leaders: Option<LiveReplicas>,
    /// The evidence in place of hidden objects, if the run has made final reads.
    pub(crate) reads: Option<LastReads>,
    pub(crate) route: RouteState,
    /// Each acknowledged write that had to reach the store, by its index in the service's history.
    pub(crate) writes: OnceCell<Vec<(usize, Presence)>>,
}

impl Survey {
    /// Returns the replicas on which a write has to be, so that clients can read it.
    pub(crate) fn readable(&self) -> Option<&LiveReplicas> {
        self.of_leaders.as_ref().or(self.replicas.as_ref())
    }

    /// Returns the readable replicas, or else the answers of the last reads.
    pub(crate) fn contents(&self) -> Option<&LiveReplicas> {
        self.readable().or(self.reads.as_ref().map(|reads| &reads.answers))
    }

    /// Whether it shows an object as that was at its time, and not only as some read has found it before the epilogue.
    pub(crate) fn is_current_for(&self, key: Option<Key>) -> bool {
        let object = self.reads.as_ref().zip(key).and_then(|(reads, key)| reads.objects.get(&key));
        self.replicas.is_some() || object.is_some_and(|object| object.is_repeated)
    }
}

/// The final reads of a store that hides its objects, or their latest repeats.
pub(crate) struct LastReads {
    /// The answers, as if each came from a replica.
    pub(crate) answers: LiveReplicas,
    pub(crate) objects: BTreeMap<Key, ReadObject>,
    /// The answers that have come from the store's own replicas, by those replicas.
    pub(crate) of_replicas: LiveReplicas,
    /// The objects that were asked of the store itself, and for which a replica gave no answer.
    pub(crate) incomplete: Vec<Key>,
}

impl LastReads {
    pub(crate) fn divergent_objects(&self, history: &History) -> Vec<Key> {
        self.of_replicas.diverged_as_asked(history).into_iter().map(|divergence| divergence.key).collect()
    }

    /// Whether an object was asked for in vain.
    pub(crate) fn has_no_answer_for(&self, key: Key) -> bool {
        self.objects.contains_key(&key) && !self.answers.shows(key)
    }
}

#[derive(Clone, Copy)]
pub(crate) struct ReadObject {
    /// The service that was asked.
    pub(crate) through: ServiceIndex,
    pub(crate) is_repeated: bool,
}

/// What a survey shows of a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Presence {
    /// A readable replica has the write or a rightful successor.
    Present,
    /// The live replicas of its object have an older state.
    Missing,
    /// No replica of its object is alive.
    Down,
    /// The replicas hide their objects, and nobody has read this one since the write, or its last reads were not answered.
    Unread,
    /// No state can show the write, as for a counter with additions of both signs.
    Undecidable,
}
