//! A handler's steps for a request: nested as its author wrote them, and compiled to a program with jumps, which needs no
//! stack where steps run in parallel.

use std::sync::Arc;

use partita_call::{Balance, Guard};
use partita_host::SwitchId;
use partita_kernel::{Sampler, Span};

use super::super::circuits::has_breaker;
use super::Aside;

/// One of the things that a handler does with a request, one after the other.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum HandlerStep {
    /// A core of the machine computes.
    Work(Sampler),
    /// Time passes that takes no core: a span of its own, and another for each request that the replica serves then.
    Wait(Sampler, Span),
    /// Another service gets the request. Its answer is the handler's, unless a later call has another.
    Call {
        /// The service.
        service: String,
        /// The guards of the call, outermost first.
        guards: Arc<[Guard]>,
        /// The choice of a replica.
        balance: Balance,
        /// The version in which it is asked; `None`: that of the request.
        version: Option<u32>,
        /// The cache that is asked first, and filled.
        cache: Option<Aside>,
    },
    /// Requests of a later version than this fail here: old code does not know their form.
    Understands(u32),
    /// Lists of steps in parallel. The handler goes on when all have ended; the answer is that of the first list. If another one fails,
    /// the answer is degraded.
    All(Vec<Vec<Self>>),
    /// Steps that an operator can switch off, and others instead.
    If {
        /// The switch.
        switch: SwitchId,
        /// Its usual position.
        usual: bool,
        /// The steps while it is on.
        then: Vec<Self>,
        /// The steps while it is off.
        otherwise: Vec<Self>,
    },
    /// Steps for requests that change nothing, and others for those that change something.
    ByKind {
        /// For reads.
        reads: Vec<Self>,
        /// For all others.
        writes: Vec<Self>,
    },
}

/// An instruction. Unless it says otherwise, the next one follows.
#[derive(Clone, Debug)]
pub(super) enum Instruction {
    Work(Sampler),
    Wait(Sampler, Span),
    /// Asks the cache of the call of this number. If that has the answer, the next two instructions are left out.
    Look(usize),
    /// Makes the call of this number.
    Call(usize),
    /// Tells the cache of the call of this number about its outcome.
    Tell(usize),
    /// Fails if the request is of a later version.
    Understands(u32),
    /// Begins strands here, the first of which has the answer. When all have joined, the next instruction follows.
    Fork(Vec<usize>, usize),
    /// Ends a strand.
    Join,
    /// Goes there if the request changes something.
    IfWrite(usize),
    /// Goes there if a switch is off; its usual position.
    IfOff(SwitchId, bool, usize),
    Jump(usize),
    Answer,
}

/// The instructions of a handler, and its calls: the service, the guards, and the choice of a replica.
#[derive(Clone, Debug, Default)]
pub(super) struct HandlerProgram {
    pub(super) instructions: Vec<Instruction>,
    pub(super) calls: Vec<(String, Arc<[Guard]>, Balance)>,
    /// The version in which each asks, where it is not that of the request.
    pub(super) versions: Vec<Option<u32>>,
    /// The cache beside each.
    pub(super) caches: Vec<Option<Aside>>,
}

impl HandlerProgram {
    pub(super) fn new(steps: &[HandlerStep]) -> Self {
        let mut program = Self::default();
        program.add(steps);
        program.instructions.push(Instruction::Answer);
        program
    }

    /// Whether a circuit breaker guards one of its calls.
    pub(super) fn has_breaker(&self) -> bool {
        self.calls.iter().any(|(_, guards, _)| has_breaker(guards))
    }

    /// The number of the call that an instruction makes.
    pub(super) fn call_at(&self, instruction: usize) -> Option<usize> {
        if let Some(Instruction::Call(place)) = self.instructions.get(instruction) { Some(*place) } else { None }
    }

    fn add(&mut self, steps: &[HandlerStep]) {
        for step in steps {
            match step {
                HandlerStep::Work(span) => self.instructions.push(Instruction::Work(span.clone())),
                HandlerStep::Wait(span, each) => self.instructions.push(Instruction::Wait(span.clone(), *each)),
                HandlerStep::Understands(version) => self.instructions.push(Instruction::Understands(*version)),
                HandlerStep::Call { service, guards, balance, version, cache } => {
                    let place = self.calls.len();
                    self.instructions.extend(cache.iter().map(|_| Instruction::Look(place)));
                    self.instructions.push(Instruction::Call(place));
                    self.instructions.extend(cache.iter().map(|_| Instruction::Tell(place)));
                    self.calls.push((service.clone(), Arc::clone(guards), balance.clone()));
                    self.versions.push(*version);
                    self.caches.push(cache.clone());
                }
                HandlerStep::All(branches) => self.add_fork(branches),
                HandlerStep::ByKind { reads, writes } => self.add_choice(Instruction::IfWrite, reads, writes),
                HandlerStep::If { switch, usual, then, otherwise } => {
                    self.add_choice(|there| Instruction::IfOff(*switch, *usual, there), then, otherwise);
                }
            }
        }
    }

    fn add_fork(&mut self, branches: &[Vec<HandlerStep>]) {
        let fork = self.reserve();
        let mut starts = Vec::with_capacity(branches.len());
        for branch in branches {
            starts.push(self.instructions.len());
            self.add(branch);
            self.instructions.push(Instruction::Join);
        }
        self.instructions[fork] = Instruction::Fork(starts, self.instructions.len());
    }

    /// Adds two lists of steps, and before them the instruction that goes to the second one.
    fn add_choice(
        &mut self,
        choose: impl FnOnce(usize) -> Instruction,
        first: &[HandlerStep],
        second: &[HandlerStep],
    ) {
        let choice = self.reserve();
        self.add(first);
        let end_of_first = self.reserve();
        self.instructions[choice] = choose(self.instructions.len());
        self.add(second);
        self.instructions[end_of_first] = Instruction::Jump(self.instructions.len());
    }

    /// A place for an instruction that is known later.
    fn reserve(&mut self) -> usize {
        self.instructions.push(Instruction::Answer);
        self.instructions.len() - 1
    }
}
