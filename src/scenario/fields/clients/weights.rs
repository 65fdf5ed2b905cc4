//! The weights of a client's operations.

use partita_load::{OperationKind, ScriptedOperation};

use crate::fields::distribution::weight_ppb;
use crate::reader::input::{Fields, Spanned, number};

/// An operation of a script, and the names of its first target and its endpoint.
pub(super) type Listed = (ScriptedOperation, Option<Spanned<String>>, Option<Spanned<String>>);

/// Weights, or a script.
pub(super) type Operations = (Vec<(OperationKind, u64)>, Option<Vec<Listed>>);

pub(super) fn weights(fields: &mut Fields<'_>) -> Option<Vec<(OperationKind, u64)>> {
    let weights: Vec<_> = OperationKind::ALL
        .into_iter()
        .map(|kind| {
            let doc = format!("The relative weight of `{}`.", kind.name());
            Some((kind, fields.maybe(kind.name(), &doc, number(0.0..=1e6))?))
        })
        .collect();
    let weights: Option<Vec<_>> = weights.into_iter().collect();
    Some(weights?.into_iter().filter_map(|(kind, weight)| Some((kind, weight_ppb(weight?)))).collect())
}
