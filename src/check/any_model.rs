//! A type-erased model, for the objects of a user's own kind of service.

use std::fmt;
use std::sync::Arc;

use super::linearizable::{Linearizability, linearizable, linearizes_as};
use super::model::Model;
use super::vacuity::could_meet_another;
use crate::budget::Budget;
use partita_host::{Key, Request};
use partita_load::History;

/// Any [`Model`].
#[derive(Clone)]
pub struct AnyModel(Arc<dyn ErasedModel>);

/// The object-safe subset of a model's interface that the checkers use.
trait ErasedModel: Send + Sync {
    fn linearizable(&self, history: &History, budget: Budget) -> Linearizability;
    fn linearizes(&self, history: &History, key: Key, applied: &[Request]) -> bool;
    fn object_of(&self, request: &Request) -> Option<Key>;
    fn has_operation(&self, request: &Request) -> bool;
}

impl<M: Model + Send + Sync> ErasedModel for M {
    fn linearizable(&self, history: &History, budget: Budget) -> Linearizability {
        linearizable(self, history, budget)
    }

    fn linearizes(&self, history: &History, key: Key, applied: &[Request]) -> bool {
        linearizes_as(self, history, Some(key), applied)
    }

    fn object_of(&self, request: &Request) -> Option<Key> {
        self.object(request)
    }

    fn has_operation(&self, request: &Request) -> bool {
        self.supports(request)
    }
}

impl AnyModel {
    /// Wraps a model and erases its type.
    pub fn new(model: impl Model + Send + Sync + 'static) -> Self {
        Self(Arc::new(model))
    }

    /// Judges every object of the history, as [`linearizable`](super::linearizable()) does.
    pub fn linearizable(&self, history: &History, budget: Budget) -> Linearizability {
        self.0.linearizable(history, budget)
    }

    /// Returns the object that a request is about, as [`Model::object`] does.
    pub fn object(&self, request: &Request) -> Option<Key> {
        self.0.object_of(request)
    }

    /// Whether the model knows a request, as [`Model::supports`] says.
    pub fn supports(&self, request: &Request) -> bool {
        self.0.has_operation(request)
    }

    /// Whether the requests `applied`, in that order, linearize the operations on an object, as [`linearizes_as`] says.
    pub(super) fn linearizes(&self, history: &History, key: Key, applied: &[Request]) -> bool {
        self.0.linearizes(history, key, applied)
    }

    /// Whether some answered operation could have observed another operation's effect on its object.
    pub(super) fn could_see_another(&self, history: &History) -> bool {
        could_meet_another(history, |request| self.0.object_of(request))
    }
}

impl fmt::Debug for AnyModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AnyModel")
    }
}
