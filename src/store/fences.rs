//! Fences: the greatest fencing token that a store has seen for each object (Kleppmann 2016, "How to do distributed locking").
//!
//! Reads raise a fence too. Otherwise the write of a former holder could land between the read and the write of the next one.

use std::collections::BTreeMap;

use partita_host::{Key, Request};

use crate::log::{RecordReader, put_number};

/// The name of the counter of requests that a fence has refused.
pub(crate) const REFUSED_BY_FENCE: &str = "refused_by_fence";

/// The parts of fencing that can be left out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FenceRules {
    /// Whether reads raise fences and are refused by them, and not only writes.
    pub covers_reads: bool,
    /// Whether fences are in the replicated log, and not only in the memory of the leader.
    pub is_durable: bool,
}

impl Default for FenceRules {
    fn default() -> Self {
        Self { covers_reads: true, is_durable: true }
    }
}

impl FenceRules {
    /// Returns the key and the token of a request, if a fence applies to it.
    pub(crate) fn fence_of(self, request: &Request, token: Option<u64>) -> Option<(Key, u64)> {
        let token = token.filter(|_| self.covers_reads || !request.is_read())?;
        // A compensation passes every fence, because it only undoes its own request's write.
        request.key().filter(|_| !matches!(request, Request::Undo { .. })).map(|key| (key, token))
    }
}

/// The fence of each object that has one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Fences(BTreeMap<Key, u64>);

impl Fences {
    /// Raises the fence of an object to a token. Returns `false` if the fence is higher already.
    pub(crate) fn raise(&mut self, key: Key, token: u64) -> bool {
        let fence = self.0.entry(key).or_default();
        *fence = token.max(*fence);
        *fence == token
    }

    /// Returns the fence of an object; 0 if it has none.
    pub(crate) fn of(&self, key: Key) -> u64 {
        self.0.get(&key).copied().unwrap_or(0)
    }

    /// Describes the first few fences for the page of a run; `None` if there is none.
    pub(crate) fn in_brief(&self) -> Option<String> {
        in_brief(self.0.iter().map(|(key, token)| format!("{key} at token {token}")))
    }

    /// Writes the fences at the end of a record, after a pair of zeros. Without any it writes nothing, because the length of a
    /// record can change a run.
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        let start = (!self.0.is_empty()).then_some([0, 0]);
        let pairs = start.into_iter().chain(self.0.iter().map(|(key, token)| [key.0, *token]));
        pairs.flatten().for_each(|number| put_number(number, bytes));
    }

    /// Reads the rest of a record, after the pair of zeros.
    pub(crate) fn decode(fields: &mut RecordReader<'_>) -> Self {
        let mut fences = Self::default();
        fences.0.extend(std::iter::from_fn(|| Some((Key(fields.number()?), fields.number()?))));
        fences
    }
}

/// Joins the first few of some descriptions; `None` if there is none.
pub(crate) fn in_brief(all: impl ExactSizeIterator<Item = String>) -> Option<String> {
    const SHOWN: usize = 4;
    let rest = all.len().checked_sub(SHOWN).filter(|&rest| rest > 0).map(|rest| format!("and {rest} more"));
    let parts: Vec<_> = all.take(SHOWN).chain(rest).collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}
