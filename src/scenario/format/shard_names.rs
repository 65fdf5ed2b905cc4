//! The field `shard` of selectors, triggers and expectations.

use partita_host::shard_name;

use crate::reader::input::{Fields, Spanned, count, name};
use crate::reader::problem::{Problem, Problems, quoted};

pub(crate) const MOST_SHARDS: u32 = 1_000;

/// Reads the field `shard` beside `of`.
pub(crate) fn shard(fields: &mut Fields<'_>, doc: &str) -> Option<Option<Spanned<u32>>> {
    fields.maybe("shard", doc, count(0..=MOST_SHARDS - 1).spanned())
}

/// A service or one of its shards, as written.
#[derive(Clone, Debug)]
pub(crate) struct WrittenGroup {
    pub(crate) service: Spanned<String>,
    pub(crate) shard: Option<Spanned<u32>>,
}

impl WrittenGroup {
    /// Reads `of` and `shard`.
    pub(crate) fn read(fields: &mut Fields<'_>) -> Option<Self> {
        let service = fields.required("of", "The service.", name().spanned());
        let shard = shard(fields, "One of its shards, counted from 0; by default all.");
        Some(Self { service: service?, shard: shard? })
    }

    /// Returns the name by which a simulation knows it. A shard that is not among the `shards` of its service is a problem.
    pub(crate) fn resolve(&self, shards: Option<u32>, problems: &mut Problems) -> String {
        let service = &self.service.value;
        let Some(shard) = &self.shard else { return service.clone() };
        let (says, help) = match shards {
            Some(count) if shard.value < count => return shard_name(service, shard.value),
            Some(count) => {
                (format!("has no shard {}", shard.value), format!("its shards have the numbers 0 to {}", count - 1))
            }
            None => ("has no shards".to_owned(), "leave out \"shard\", or give the service \"shards\"".to_owned()),
        };
        problems.add(Problem::new(&shard.place, format!("{} {says}", quoted(service))).help(help));
        service.clone()
    }
}
