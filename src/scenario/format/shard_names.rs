//! The field `shard` of selectors, triggers and expectations.

use crate::model::shards::WrittenGroup;
use crate::reader::input::{Fields, Role, Spanned, count, name};

pub(crate) const MOST_SHARDS: u32 = 1_000;

/// Reads the field `shard` beside `of`.
pub(crate) fn shard(fields: &mut Fields<'_>, doc: &str) -> Option<Option<Spanned<u32>>> {
    fields.maybe("shard", doc, count(0..=MOST_SHARDS - 1).role(Role::Other).spanned())
}

impl WrittenGroup {
    /// Reads `of` and `shard`.
    pub(crate) fn read(fields: &mut Fields<'_>) -> Option<Self> {
        let service = fields.required("of", "The service.", name().spanned());
        let shard = shard(fields, "One of its shards, counted from 0; by default all.");
        Some(Self { service: service?, shard: shard? })
    }
}
