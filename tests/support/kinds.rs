//! Small kinds of service for tests.

use partita::prelude::*;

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

/// A node with two bugs after a restart: it panics unless it `checks`, and answers nothing unless it `resumes`.
#[derive(Clone)]
pub struct Fragile {
    pub checks: bool,
    pub resumes: bool,
    /// Switching this off would spare it all restarts.
    pub survives: bool,
    pub is_restarted: bool,
}

impl Node for Fragile {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        assert!(self.checks || !self.is_restarted, "an unchecked log");
        cx.ready();
    }

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        if self.resumes || !self.is_restarted {
            cx.reply(id, Reply::Ok(Value::Nil));
        }
    }
}

impl Protocol for Fragile {
    type Node = Self;

    fn node(&self, birth: Birth) -> Self {
        Self { is_restarted: birth.incarnation > 0, ..*self }
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(if self.survives { Crashes::All } else { Crashes::None })
    }
}
