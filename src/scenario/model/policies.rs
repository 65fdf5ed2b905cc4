//! The balancers and guards that a user has added to a registry.

use std::sync::Arc;

use partita_call::{Balance, Guard};

use crate::reader::input::{Fields, Kind, Shape, named, object};

/// Every shape that contains a call holds a copy, so the lists are shared.
#[derive(Clone, Default)]
pub(crate) struct Policies(pub(crate) Arc<PolicyKinds>);

#[derive(Clone, Default)]
pub(crate) struct PolicyKinds {
    pub(crate) balancers: Vec<Kind<Balance>>,
    pub(crate) gates: Vec<Kind<Guard>>,
    pub(crate) repeaters: Vec<Kind<Guard>>,
}

impl Policies {
    /// As [`object`], for a reader that needs the policies.
    pub(crate) fn object<T: 'static>(&self, read: fn(&mut Fields<'_>, &Self) -> Option<T>) -> Shape<T> {
        let policies = self.clone();
        object(move |fields| read(fields, &policies))
    }

    /// As [`named`], for a shape that needs the policies.
    pub(crate) fn named<T: 'static>(
        &self,
        name: &str,
        build: impl Fn(&Self) -> Shape<T> + Send + Sync + 'static,
    ) -> Shape<T> {
        let policies = self.clone();
        named(name, move || build(&policies))
    }
}
