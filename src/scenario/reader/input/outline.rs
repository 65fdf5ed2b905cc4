//! The outline of a shape: the values that it accepts and what it declares about them, without the type that it reads.

use std::ops::{Deref, RangeInclusive};
use std::sync::{Arc, LazyLock};

use serde_json::Value;

use super::role::{Part, Role};
use super::tuning::Tuning;

/// A value that is computed at its first use. So a shape may contain itself, and a plain run does not pay for outlines.
#[derive(Clone)]
pub struct Deferred<T>(Arc<LazyLock<T, Computation<T>>>);

type Computation<T> = Box<dyn FnOnce() -> T + Send>;

impl<T> Deferred<T> {
    pub(super) fn new(compute: Computation<T>) -> Self {
        Self(Arc::new(LazyLock::new(compute)))
    }
}

impl<T> Deref for Deferred<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// One way in which a setting may be written.
#[derive(Clone)]
pub enum Domain {
    Boolean,
    Choice(Deferred<Vec<String>>),
    Count(RangeInclusive<u64>),
    Integer(RangeInclusive<i64>),
    Number(RangeInclusive<f64>),
    Share,
    Rate,
    Duration,
    /// A duration or something else, such as a percentile.
    MaybeDuration,
    /// A name, a text, or a quantity with which no search computes.
    Opaque,
    List(Deferred<Outline>),
    /// An object with free names as keys.
    Map(Deferred<Outline>),
    Object(Deferred<Vec<FieldOutline>>),
}

/// A field that an object may have.
#[derive(Clone)]
pub struct FieldOutline {
    pub name: String,
    pub outline: Outline,
    pub default: Option<Value>,
    pub is_required: bool,
    /// Whether it is one of several fields of which the object has exactly one.
    pub is_kind: bool,
}

/// The values that a shape accepts, and its declarations.
#[derive(Clone)]
pub struct Outline {
    /// The ways of writing the setting that a remedy may change.
    pub domains: Vec<Domain>,
    pub(super) fixed_domains: Vec<Domain>,
    pub role: Option<Role>,
    pub part: Option<Part>,
    /// The word that switches the setting on, if it is no boolean.
    pub(crate) on_word: Option<&'static str>,
    /// The exceptions for the search for remedies, the outermost declaration first.
    pub tunings: Vec<Tuning>,
}

impl Outline {
    pub(crate) const EMPTY: Self = Self::new(Vec::new());

    pub(super) const fn new(domains: Vec<Domain>) -> Self {
        Self { domains, fixed_domains: Vec::new(), role: None, part: None, on_word: None, tunings: Vec::new() }
    }

    /// Returns the outline of a setting that is written in either way.
    pub(super) fn or(mut self, other: Self) -> Self {
        self.domains.extend(other.domains);
        self.fixed_domains.extend(other.fixed_domains);
        self.tunings.extend(other.tunings);
        self.role = self.role.or(other.role);
        self.part = self.part.or(other.part);
        self.on_word = self.on_word.or(other.on_word);
        self
    }

    pub fn all_domains(&self) -> impl Iterator<Item = &Domain> {
        self.domains.iter().chain(&self.fixed_domains)
    }

    /// Returns the fields that the setting may have if it is an object.
    pub fn fields(&self) -> &[FieldOutline] {
        let fields =
            self.all_domains().find_map(|it| if let Domain::Object(fields) = it { Some(&fields[..]) } else { None });
        fields.unwrap_or_default()
    }

    /// Whether the empty object is a value of the setting.
    pub fn may_be_empty(&self) -> bool {
        self.all_domains().any(|domain| match domain {
            Domain::Object(fields) => fields.iter().all(|field| !field.is_required && !field.is_kind),
            _ => matches!(domain, Domain::Map(_)),
        })
    }

    /// Returns the name of the neighbouring setting that no longer applies if this one is present.
    pub fn replaces(&self) -> Option<&'static str> {
        self.tunings.iter().find_map(|it| if let Tuning::Replaces(name) = *it { Some(name) } else { None })
    }
}
