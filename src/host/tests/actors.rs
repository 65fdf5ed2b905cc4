//! Nodes whose behaviour is a function. The tests of `fault` include this file too.

use partita_host::{
    Builder, CallError, CallId, Context, DiskId, DiskResult, HostSettings, Message, Node, NodeId, Reply, Request,
    RequestId, View, ZoneId,
};
use partita_kernel::Span;

/// A message: a number, which is also its size in bytes.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Word(pub(crate) u32);

impl Message for Word {
    fn kind(&self) -> &'static str {
        "word"
    }

    fn size_bytes(&self) -> u32 {
        self.0
    }

    fn corrupt(&mut self, draw: u64) -> bool {
        self.0 ^= 1 << (draw % 32);
        true
    }
}

/// An event that a node handles.
pub(crate) enum Heard<'a> {
    Start,
    Word(NodeId, u32),
    Request(RequestId),
    Answer(Result<&'a Reply, CallError>),
    Disk(&'a DiskResult),
    Timer(u8),
}

/// The behaviour of a node. The list is its state.
pub(crate) type Play = fn(&mut Vec<u32>, Heard<'_>, &mut Context<'_, Actor>);

#[derive(Clone)]
pub(crate) struct Actor {
    pub(crate) play: Play,
    pub(crate) memory: Vec<u32>,
}

impl Node for Actor {
    type Message = Word;
    type Timer = u8;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Start, cx);
    }

    fn receive(&mut self, from: NodeId, message: &Word, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Word(from, message.0), cx);
    }

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Request(id), cx);
    }

    fn answer(&mut self, _: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Answer(result), cx);
    }

    fn disk(&mut self, _: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Disk(result), cx);
    }

    fn timer(&mut self, timer: u8, cx: &mut Context<'_, Self>) {
        (self.play)(&mut self.memory, Heard::Timer(timer), cx);
    }

    fn observe(&self, view: &mut View) {
        view.applied(self.memory.iter().map(|&word| u64::from(word)).sum());
    }
}

/// Adds a service of actors in zone 0 to a builder.
pub(crate) fn actors(builder: &mut Builder, name: &str, count: usize, settings: &HostSettings, play: Play) {
    builder.service(name, &vec![ZoneId(0); count], settings, move |_| Actor { play, memory: Vec::new() });
}

pub(crate) const fn ms(milliseconds: u64) -> Span {
    Span::from_millis(milliseconds)
}
