//! Requests with fencing tokens. The primary refuses an outdated token at once, and logs all others, even those of reads. So a
//! fence is as durable as a write, and a failover that discards writes also discards their fences.

use partita_host::{Key, Request};

use super::entry::{WalContent, WalEntry};
use super::settings::PrimaryReplicaSafeguard as Safeguard;
use super::{Cx, PrimaryReplicaNode};
use crate::fences::{FenceRules, REFUSED_BY_FENCE};

/// The fencing token of a logged write, if it has one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct LoggedToken(pub(super) Option<u64>);

impl WalEntry {
    /// Returns the key and the token of the fence that this entry raises.
    pub(super) fn fence(&self) -> Option<(Key, u64)> {
        match &self.content {
            WalContent::FencedRead(key, token) => Some((*key, *token)),
            WalContent::Write(write) => write.token.0.map(|token| (write.change.key, token)),
            WalContent::Promotion(_) | WalContent::Feed(_) => None,
        }
    }
}

impl PrimaryReplicaNode {
    /// Returns the token to log with a request, or `None` if a fence refuses the request.
    pub(super) fn pass_fence(&mut self, request: &Request, cx: &mut Cx<'_>) -> Option<LoggedToken> {
        let (covers_reads, is_durable) =
            (self.settings.has(Safeguard::FencedReads), self.settings.has(Safeguard::DurableFences));
        let Some((key, token)) =
            FenceRules { covers_reads, is_durable }.fence_of(request, cx.headers().fencing_token())
        else {
            return Some(LoggedToken(None));
        };
        let passes = if is_durable {
            let pending = self.wal.between(self.tables.applied, self.wal.last().index).iter();
            let pending = pending.filter_map(|entry| entry.fence()).filter(|&(of, _)| of == key);
            pending.map(|(_, fence)| fence).fold(self.tables.fences.of(key), u64::max) <= token
        } else {
            self.volatile_fences.raise(key, token)
        };
        if !passes {
            cx.count(REFUSED_BY_FENCE);
        }
        passes.then_some(LoggedToken(is_durable.then_some(token)))
    }
}
