//! The field `without`, which removes safeguards.

use std::collections::BTreeSet;

use partita_kernel::Gather;

use crate::reader::input::{Fields, Shape, list, one_of};

/// The safeguards that are taken away. `doc` says what each does.
pub(super) fn without<S, const N: usize>(
    fields: &mut Fields<'_>,
    doc: &str,
    safeguards: [(&'static str, S); N],
) -> Option<BTreeSet<S>>
where
    S: Copy + Ord + Send + Sync + 'static,
{
    let shape: Shape<BTreeSet<S>> = list(one_of(safeguards)).map(|taken| taken.into_iter().gather());
    fields.optional("without", doc, shape, serde_json::json!([]))
}
