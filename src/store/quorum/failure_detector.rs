//! The failure detector: the replicas that a node suspects to be unreachable.
//!
//! `DeCandia` et al., Dynamo, SOSP 2007, section 4.8.3: local failure detection is enough. A node suspects another that does not
//! answer it, even if that one answers others, and notices its return by asking again. Under steady load this needs no extra
//! messages.

use std::collections::BTreeMap;

use partita_host::NodeId;
use partita_kernel::Span;

/// The number of unanswered messages that makes a node suspect. One or two may simply be lost.
const SUSPICIOUS: u32 = 3;

/// One node's record of unanswered messages. Initially it suspects no node.
#[derive(Clone, Debug, Default)]
pub(super) struct FailureDetector {
    /// For each silent node: the monotonic time of the first unanswered message, and the number of such messages.
    silent: BTreeMap<NodeId, (u64, u32)>,
}

impl FailureDetector {
    /// Records that a request was sent to a node.
    pub(super) fn asked(&mut self, node: NodeId, now: u64) {
        self.silent.entry(node).or_insert((now, 0)).1 += 1;
    }

    /// Records a message from a node, which clears any suspicion.
    pub(super) fn heard(&mut self, node: NodeId) {
        self.silent.remove(&node);
    }

    /// Whether a node has left enough messages unanswered, and for longer than `patience`.
    pub(super) fn suspects(&self, node: NodeId, now: u64, patience: Span) -> bool {
        let is_late =
            |&(since, times): &(u64, u32)| times >= SUSPICIOUS && now.saturating_sub(since) > patience.as_nanos();
        self.silent.get(&node).is_some_and(is_late)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_is_asked_in_vain_is_suspected_until_heard() {
        let (node, patience) = (NodeId(4), Span::from_nanos(10));
        let mut detector = FailureDetector::default();
        let check = |detector: &FailureDetector, now, expected| {
            assert_eq!(detector.suspects(node, now, patience), expected, "at {now}");
        };
        check(&detector, 1_000, false);
        detector.asked(node, 1_000);
        detector.asked(node, 1_001);
        check(&detector, 2_000, false);
        detector.asked(node, 1_002);
        check(&detector, 1_010, false);
        check(&detector, 1_011, true);
        assert!(!detector.suspects(NodeId(5), 1_011, patience));
        detector.heard(node);
        check(&detector, 1_012, false);
        (0..3).for_each(|_| detector.asked(node, 1_020));
        check(&detector, 1_030, false);
        check(&detector, 1_031, true);
    }
}
