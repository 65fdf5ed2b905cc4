//! An observer of the order in which writes took effect: the order of their tags.
//!
//! This is the order in the proof of Lynch and Shvartsman, in which a read follows the write whose tag it found.
//!
//! The tags are read from coordinators, because a replica acknowledges an outdated write without storing it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use partita_host::{Breach, Key, NodeId, Request, Value, Watch};

use super::MajorityRegisterNode;
use super::message::RegisterTag;

/// Every write that has taken a tag so far.
#[derive(Clone, Debug, Default)]
pub(super) struct RegisterOrder {
    writes: BTreeMap<(Key, RegisterTag), Value>,
    /// The last tagged write that was seen at each coordinator, by replica number.
    seen: Vec<Option<u64>>,
}

impl Watch<MajorityRegisterNode> for RegisterOrder {
    /// A handler tags at most one write, so `last_tagged` misses none.
    fn look(&mut self, _: NodeId, node: &MajorityRegisterNode) -> Vec<Breach> {
        let place = node.birth.replica as usize;
        if self.seen.len() <= place {
            self.seen.resize(place + 1, None);
        }
        if self.seen[place] != node.last_tagged {
            self.seen[place] = node.last_tagged;
            let write = node.last_tagged.and_then(|number| node.operations.get(&number)?.tagged());
            self.writes.extend(write.map(|(key, newer)| ((key, newer.tag), newer.value.clone())));
        }
        Vec::new()
    }

    fn applied(&self) -> Cow<'_, [Request]> {
        let write = |(&(key, _), value): (&(Key, RegisterTag), &Value)| Request::Write { key, value: value.clone() };
        self.writes.iter().map(write).collect()
    }

    fn boxed_clone(&self) -> Box<dyn Watch<MajorityRegisterNode>> {
        Box::new(self.clone())
    }
}
