//! Turns a node into a kind of service.

use partita::host::{Birth, Node};
use partita::store::Protocol;

/// A kind that declares nothing. Every start and restart of a replica gets a copy of this node.
pub struct CopiesOf<N>(pub N);

impl<N: Node + Clone + Send + Sync> Protocol for CopiesOf<N> {
    type Node = N;

    fn node(&self, _: Birth) -> N {
        self.0.clone()
    }
}

/// A node that answers nothing.
#[derive(Clone)]
pub struct Silent;

impl Node for Silent {
    type Message = std::convert::Infallible;
    type Timer = ();
}
