//! The field `reads` of a client or a call.

use partita_host::ReadPreference;

use crate::reader::input::{Fields, one_of};

/// Reads the field. `whose` and `by_default` complete its description.
pub(crate) fn read_preference(
    fields: &mut Fields<'_>,
    whose: &str,
    by_default: &str,
) -> Option<Option<ReadPreference>> {
    let doc = format!(
        "Where a store with a primary answers {whose}: at the `primary`; at all `replicas` in turn, including the primary; or, \
         with `own_writes`, at those that have reached what the client's session has written or read. By default {by_default}."
    );
    let choices = [
        ("primary", ReadPreference::Primary),
        ("replicas", ReadPreference::Replicas),
        ("own_writes", ReadPreference::OwnWrites),
    ];
    fields.maybe("reads", &doc, one_of(choices))
}
