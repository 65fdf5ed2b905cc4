//! The registry of the kinds of service and the expectations that a scenario file can name.
//!
//! Each kind has one entry: its name, its description, the reader of its settings, and the [`Protocol`] built from these
//! settings. Some built-in kinds use private entry points that are not available to a user's kind, either to choose a protocol by
//! their settings or to have a default number of replicas above the minimum.
//!
//! It belongs to the model because a scenario whose seed draws values keeps it, to read its file again.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use partita_check::{AnyModel, Model, counted};
use partita_store::{Protocol, RarePoint};

use crate::model::deployable::{Deployable, deploy};
use crate::model::descriptor::Descriptor;
use crate::model::observations::Judge;
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Kind, Role, count, kind, name_flaw, object};

/// The expectations that were added to a registry.
pub(crate) type AddedExpectations = Arc<[Kind<Descriptor>]>;

/// The kinds of service, which are needed to read the new settings that a fault gives a service.
pub(crate) type Services = Arc<[Kind<Arc<dyn Deployable>>]>;

/// One of two protocols.
pub(crate) enum EitherProtocol<P, Q> {
    One(P),
    Other(Q),
}

/// The kinds of service, expectations, balancers and guards that scenario files can use. [`Registry::standard`] has the built-in
/// ones; add your own.
///
/// ```
/// # mod partita {
/// #     pub use partita_scenario as scenario;
/// #     pub mod prelude { pub use {partita_host::*, partita_scenario::Registry, partita_store::*}; }
/// # }
/// use partita::prelude::*;
/// use partita::scenario::Scenario;
/// use partita::scenario::input::count;
///
/// /// A protocol with one setting.
/// struct Memory {
///     capacity: u32,
/// }
/// # #[derive(Clone)]
/// # struct Replica;
/// # impl Node for Replica {
/// #     type Message = std::convert::Infallible;
/// #     type Timer = ();
/// # }
/// # impl Protocol for Memory {
/// #     type Node = Replica;
/// #     fn node(&self, _: Birth) -> Replica {
/// #         Replica
/// #     }
/// # }
///
/// let registry = Registry::standard().with("memory", "Keeps objects in memory.", 1..=1, |fields| {
///     let capacity = fields.optional("capacity", "The largest number of objects.", count(1..=1_000_u32), 100);
///     Some(Memory { capacity: capacity? })
/// });
/// let file = br#"{
///     "version": 1, "title": "A kind of my own", "duration": "1s",
///     "services": { "store": { "memory": { "capacity": 10 } } },
///     "clients": { "c": { "calls": "store", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } } },
///     "hypothesis": { "always": ["linearizable"] }
/// }"#;
/// assert!(Scenario::parse("own.json", file, &registry).is_ok());
/// assert!(Scenario::parse("own.json", file, &Registry::standard()).is_err());
/// ```
#[derive(Clone, Default)]
pub struct Registry {
    kinds: BTreeMap<String, Kind<Arc<dyn Deployable>>>,
    /// The kinds of [`Registry::standard`] that have not been replaced.
    built_in: BTreeSet<String>,
    points: BTreeMap<String, &'static [RarePoint]>,
    expectations: BTreeMap<String, Kind<Descriptor>>,
    pub(crate) policies: Policies,
}

impl Registry {
    /// Returns a registry with no kinds of service, and only the built-in expectations.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Marks all kinds so far as Partita's own.
    pub(crate) fn marked_as_built_in(self) -> Self {
        Self { built_in: self.kinds.keys().cloned().collect(), ..self }
    }

    /// Replaces each kind that is still the built-in one by that of another registry.
    pub(crate) fn renew_built_in(&mut self, newer: Self) {
        self.kinds.extend(newer.kinds.into_iter().filter(|(name, _)| self.built_in.contains(name)));
    }

    pub(crate) fn has_policies_or_judges(&self) -> bool {
        let policies = &self.policies.0;
        policies.balancers.len() + policies.gates.len() + policies.repeaters.len() + self.expectations.len() > 0
    }

    pub(crate) fn is_built_in(&self, kind: &str) -> bool {
        self.built_in.contains(kind)
    }

    /// Adds a kind of service, or replaces the one of that name. `name` is its key in scenario files and `doc` one sentence
    /// about it. `replicas` is the allowed range for the number of replicas, whose start is the default. `read` reads the kind's
    /// own settings and returns the protocol.
    #[must_use]
    pub fn with<P: Protocol>(
        self,
        name: &str,
        doc: &str,
        replicas: RangeInclusive<u32>,
        read: impl Fn(&mut Fields<'_>) -> Option<P> + Send + Sync + 'static,
    ) -> Self {
        self.add(name, doc, replicas, P::rare_points(), read, |protocol, replicas| deploy(protocol, replicas, None))
    }

    /// Like [`Registry::with`], for a kind whose settings select one of two protocols.
    #[must_use]
    pub(crate) fn with_either<P: Protocol, Q: Protocol>(
        self,
        name: &str,
        doc: &str,
        replicas: RangeInclusive<u32>,
        read: impl Fn(&mut Fields<'_>) -> Option<EitherProtocol<P, Q>> + Send + Sync + 'static,
    ) -> Self {
        self.add(name, doc, replicas, P::rare_points(), read, |protocol, replicas| match protocol {
            EitherProtocol::One(protocol) => deploy(protocol, replicas, None),
            EitherProtocol::Other(protocol) => deploy(protocol, replicas, None),
        })
    }

    /// Like [`Registry::with`], for a kind with its own type of objects. `model` is their sequential specification, against which
    /// `linearizable` checks histories. Implement [`Model::object`] so that custom requests can address them.
    #[must_use]
    pub fn with_model<P: Protocol>(
        self,
        name: &str,
        doc: &str,
        replicas: RangeInclusive<u32>,
        model: impl Model + Send + Sync + 'static,
        read: impl Fn(&mut Fields<'_>) -> Option<P> + Send + Sync + 'static,
    ) -> Self {
        let model = AnyModel::new(model);
        self.add(name, doc, replicas, P::rare_points(), read, move |protocol, replicas| {
            deploy(protocol, replicas, Some(model.clone()))
        })
    }

    /// Adds an expectation, or replaces the one of that name. `name` is its key in a `hypothesis` and `doc` one sentence about it.
    /// `read` reads its settings and returns its [`Judge`].
    ///
    /// ```
    /// # mod partita { pub use partita_check as check; pub use partita_scenario as scenario; }
    /// use partita::check::{Class, Verdict};
    /// use partita::scenario::input::count;
    /// use partita::scenario::{Assessment, Judge, Observations, Registry, RunOptions, Scenario};
    ///
    /// struct Answers(usize);
    ///
    /// impl Judge for Answers {
    ///     fn expected(&self) -> String {
    ///         format!("at least {} answers", self.0)
    ///     }
    ///
    ///     fn judge(&self, seen: &Observations<'_>) -> Assessment {
    ///         let answers = seen.operations().filter(|(_, operation)| operation.outcome.is_answered()).count();
    ///         let (observed, explanation) = (format!("{answers} answers"), format!("{answers} operations were answered."));
    ///         match answers >= self.0 {
    ///             true => Assessment::holds(observed, explanation),
    ///             false => Assessment::refuted(Class::Availability, observed, explanation),
    ///         }
    ///     }
    /// }
    ///
    /// let registry = Registry::standard().with_expectation("answers", "The number of answers.", |fields| {
    ///     Some(Answers(fields.required("at_least", "The smallest number.", count(0..=1_000_000_u32))? as usize))
    /// });
    /// let file = br#"{
    ///     "version": 1, "title": "Ten reads", "duration": "1s",
    ///     "services": { "store": { "single": {} } },
    ///     "clients": { "c": { "calls": "store", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } } },
    ///     "hypothesis": { "always": [{ "answers": { "at_least": 20 } }] }
    /// }"#;
    /// let run = Scenario::parse("a.json", file, &registry)?.run(RunOptions { seed: 1, keep_trace: false })?;
    /// assert_eq!(run.verdict, Verdict::Refuted(Class::Availability));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Panics
    /// If the name does not match `[a-z][a-z0-9_-]*`, or is `of` or `note`, which are fields of every expectation.
    #[must_use]
    pub fn with_expectation<J: Judge>(
        mut self,
        name: &str,
        doc: &str,
        read: impl Fn(&mut Fields<'_>) -> Option<J> + Send + Sync + 'static,
    ) -> Self {
        assert!(
            name_flaw(name).is_none() && !["of", "note"].contains(&name),
            "an expectation cannot be called {name:?}"
        );
        let own = name.to_owned();
        let settings = object(read).map(move |judge| {
            let mut descriptor = Descriptor { depends_on_load: false, ..Descriptor::new(&own, judge) };
            descriptor.needs.notes = true;
            descriptor
        });
        self.expectations.insert(name.to_owned(), kind(name, doc, settings));
        self
    }

    pub(crate) fn with_described(mut self, expectation: Kind<Descriptor>) -> Self {
        self.expectations.insert(expectation.name.clone(), expectation);
        self
    }

    pub(crate) fn add<S: 'static>(
        self,
        name: &str,
        doc: &str,
        replicas: RangeInclusive<u32>,
        points: &'static [RarePoint],
        read: impl Fn(&mut Fields<'_>) -> Option<S> + Send + Sync + 'static,
        deploy: impl Fn(S, u32) -> Result<Arc<dyn Deployable>, String> + Send + Sync + 'static,
    ) -> Self {
        self.add_with_default(name, doc, (*replicas.start(), replicas), points, read, deploy)
    }

    /// As [`Self::add`], for a kind whose default number of replicas is not the smallest.
    pub(crate) fn add_with_default<S: 'static>(
        mut self,
        name: &str,
        doc: &str,
        (default, replicas): (u32, RangeInclusive<u32>),
        points: &'static [RarePoint],
        read: impl Fn(&mut Fields<'_>) -> Option<S> + Send + Sync + 'static,
        deploy: impl Fn(S, u32) -> Result<Arc<dyn Deployable>, String> + Send + Sync + 'static,
    ) -> Self {
        self.built_in.remove(name);
        let settings = object(move |fields| {
            let replicas = fields.optional(
                "replicas",
                "The number of replicas.",
                count(replicas.clone()).role(Role::Replicas),
                default,
            );
            let protocol = read(fields);
            let (protocol, replicas) = (protocol?, replicas?);
            let refuse = |reason| {
                fields.refuse("replicas", format!("there cannot be {}: {reason}", counted(replicas, "replica")))
            };
            deploy(protocol, replicas).map_err(refuse).ok()
        });
        self.kinds.insert(name.to_owned(), kind(name, doc, settings));
        self.points.insert(name.to_owned(), points);
        self
    }

    /// The kinds in the order of their names.
    pub(crate) fn kinds(&self) -> Arc<[Kind<Arc<dyn Deployable>>]> {
        self.kinds.values().cloned().collect()
    }

    /// The added expectations in the order of their names.
    pub(crate) fn expectations(&self) -> AddedExpectations {
        self.expectations.values().cloned().collect()
    }

    /// Returns the name of each kind with the points that it declares, sorted by name. See [`Protocol::rare_points`].
    pub fn rare_points(&self) -> impl Iterator<Item = (&str, &'static [RarePoint])> {
        self.points.iter().map(|(name, &points)| (name.as_str(), points))
    }

    /// Returns the name and description of each kind, sorted by name.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.kinds.values().map(|kind| (kind.name.as_str(), kind.doc.as_str()))
    }
}
