//! The names of the nodes, services and faults in a cause.

/// The name of a service or a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Owner(pub(crate) String);

/// A service, one of its shards, or a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Group {
    pub(crate) owner: Owner,
    pub(crate) shard: Option<u32>,
}

#[derive(Clone, Debug)]
pub(crate) struct NodeName {
    pub(crate) name: String,
    pub(crate) group: Group,
}

/// One node or several.
#[derive(Clone, Debug)]
pub(crate) struct Nodes(pub(crate) Vec<NodeName>);

impl Nodes {
    /// Returns the group of the first node.
    pub(crate) fn group(&self) -> &Group {
        &self.0[0].group
    }
}

/// The id and the family of each of some faults.
#[derive(Clone, Debug, Default)]
pub(crate) struct Faults(pub(crate) Vec<(String, &'static str)>);

impl Faults {
    pub(crate) fn non_empty(self) -> Option<Self> {
        (!self.0.is_empty()).then_some(self)
    }
}
