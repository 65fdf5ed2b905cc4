//! A handler's steps, compiled to a program with jumps, which needs no stack where steps run in parallel.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{EndpointId, SwitchId};
use partita_kernel::{Sampler, Span};

use super::super::circuits::has_breaker;
use super::sites::SitePlan;
use super::{CallStep, EndpointName, HandlerStep, HealthSpec, StepTime};

/// An instruction. Unless it says otherwise, the next one follows.
#[derive(Clone, Debug)]
pub(super) enum Instruction {
    Work(StepTime),
    Wait(StepTime, Span),
    /// Asks the cache of the call of this number. If that has the answer, the next two instructions are left out.
    Look(usize),
    /// Makes the call of this number.
    Call(usize),
    /// Tells the cache of the call of this number about its outcome.
    Tell(usize),
    /// Acquires a lock with the call of this number.
    Lock(usize),
    /// Releases the last lock of the strand.
    Unlock,
    /// Fails if the request is of a later version.
    Understands(u32),
    /// Starts a strand at each listed instruction; the first provides the answer. When all have joined, jumps to the second field.
    /// The flag is `required`.
    Fork(Vec<usize>, usize, bool),
    /// Makes the side call of this number, each repetition in a strand that begins at the next instruction. Then jumps to the
    /// second field.
    Side(usize, usize),
    /// Ends a strand.
    Join,
    /// Jumps if the request is not a read.
    IfWrite(usize),
    /// Jumps if a switch is off. The flag is the switch's default position.
    IfOff(SwitchId, bool, usize),
    /// Jumps unless an event with this probability occurs.
    UnlessChance(u64, usize),
    /// Goes to the place of the request's endpoint, or fails. The read of a probe that has no endpoint goes to the last place.
    ByEndpoint(Vec<(EndpointId, usize)>, usize),
    Fail,
    Jump(usize),
    Answer,
}

/// The instructions of a handler, and its calls.
#[derive(Clone, Debug, Default)]
pub(super) struct HandlerProgram {
    pub(super) instructions: Vec<Instruction>,
    /// The calls of the steps, followed by one for each cache with guards.
    pub(super) calls: Vec<CallStep>,
    /// By the number of a step's call: the site of the guards of its cache, if that has any.
    cache_sites: Vec<Option<usize>>,
    pub(super) sites: SitePlan,
    /// The first instruction of the compensation of each call that has one.
    pub(super) compensations: BTreeMap<usize, usize>,
    /// The first instruction of the readiness probe, and of the liveness probe.
    pub(super) probe_starts: [usize; 2],
    /// Whether each of the two probes passes the guards at the entry.
    pub(super) probes_through_entry: [bool; 2],
}

impl HandlerProgram {
    pub(super) fn new(steps: &[HandlerStep]) -> Self {
        let mut program = Self::default();
        program.add(steps);
        program.instructions.push(Instruction::Answer);
        program
    }

    /// Adds the instructions of health probes behind those of requests.
    pub(super) fn with_probes(mut self, health: Option<&HealthSpec>) -> Self {
        let Some(HealthSpec { checks, steps }) = health else { return self };
        self.probes_through_entry =
            [checks.readiness, checks.liveness].map(|it| it.is_some_and(|it| it.is_through_entry));

        for (probe, steps) in steps.iter().enumerate() {
            self.probe_starts[probe] = self.instructions.len();
            // Even a probe without work of its own needs its turn at a core.
            if !matches!(steps.first(), Some(HandlerStep::Work(_))) {
                self.instructions.push(Instruction::Work(Sampler::constant(Span::ZERO).into()));
            }
            self.add(steps);
            self.instructions.push(Instruction::Answer);
        }
        self
    }

    /// Assigns the calls to their sites, once all have been added.
    pub(super) fn with_sites(mut self) -> Self {
        for place in 0..self.calls.len() {
            let CallStep { cache, cache_guards, .. } = &self.calls[place];
            let guarded = cache.as_ref().filter(|_| !cache_guards.is_empty());
            let call =
                guarded.map(|cache| CallStep { guards: cache_guards.clone(), ..CallStep::to(cache.service.clone()) });

            self.cache_sites.push(call.is_some().then_some(self.calls.len()));
            self.calls.extend(call);
        }
        Self { sites: SitePlan::of(&self.calls), ..self }
    }

    /// Returns the site of the guards of the cache beside a call, if that has any.
    pub(super) fn cache_site(&self, place: usize) -> Option<usize> {
        self.cache_sites[place]
    }

    #[inline]
    pub(super) const fn is_cache_site(&self, site: usize) -> bool {
        site >= self.cache_sites.len()
    }

    /// Whether a circuit breaker guards one of its calls.
    pub(super) fn has_breaker(&self) -> bool {
        self.calls.iter().any(|call| has_breaker(&call.guards) || has_breaker(&call.cache_guards))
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
                HandlerStep::Call(call) => self.add_call(call),
                HandlerStep::Locked(call, steps) => {
                    self.instructions.push(Instruction::Lock(self.calls.len()));
                    self.calls.push((**call).clone());
                    self.add(steps);
                    self.instructions.push(Instruction::Unlock);
                }
                HandlerStep::Fail => self.instructions.push(Instruction::Fail),
                HandlerStep::Chance { share, then, otherwise } => {
                    self.add_choice(|there| Instruction::UnlessChance(*share, there), then, otherwise);
                }
                HandlerStep::ByEndpoint(branches, _) => self.add_endpoints(branches),
                HandlerStep::All { branches, is_required } => self.add_fork(branches, *is_required),
                HandlerStep::ByKind { reads, writes } => self.add_choice(Instruction::IfWrite, reads, writes),
                HandlerStep::If { switch, usual, then, otherwise } => {
                    self.add_choice(|there| Instruction::IfOff(*switch, *usual, there), then, otherwise);
                }
            }
        }
    }

    fn add_call(&mut self, call: &CallStep) {
        let (place, side) = (self.calls.len(), call.side.as_ref().map(|_| self.reserve()));
        self.instructions.extend(call.cache.iter().map(|_| Instruction::Look(place)));
        self.instructions.push(Instruction::Call(place));
        self.instructions.extend(call.cache.iter().map(|_| Instruction::Tell(place)));
        self.calls.push(call.clone());
        if let Some(side) = side {
            self.instructions.push(Instruction::Join);
            self.instructions[side] = Instruction::Side(place, self.instructions.len());
        }
        if let Some(undo) = &call.undo {
            let (jump, own) = (self.reserve(), self.calls.len());
            self.compensations.insert(place, self.instructions.len());
            self.instructions.push(Instruction::Call(own));
            self.instructions.extend(call.cache.iter().map(|_| Instruction::Tell(own)));
            self.instructions.push(Instruction::Join);
            self.instructions[jump] = Instruction::Jump(self.instructions.len());
            self.calls.push(CallStep { guards: undo.guards.clone(), side: None, undo: None, ..call.clone() });
        }
    }

    /// Returns the numbers of the calls that a request may make, in their order. All jumps go forward, so one pass finds them.
    pub(super) fn possible_calls(&self, is_read: bool, endpoint: Option<EndpointId>) -> Vec<usize> {
        let (mut open, mut calls) = (BTreeSet::from([0]), Vec::new());
        while let Some(at) = open.pop_first() {
            calls.extend(self.call_at(at));
            match &self.instructions[at] {
                Instruction::Join | Instruction::Fail | Instruction::Answer => {}
                Instruction::Fork(starts, after, _) => open.extend(starts.iter().chain([after])),
                Instruction::Side(_, there) | Instruction::IfOff(.., there) | Instruction::UnlessChance(_, there) => {
                    open.extend([at + 1, *there]);
                }
                Instruction::IfWrite(there) => open.extend([if is_read { at + 1 } else { *there }]),
                Instruction::ByEndpoint(starts, _) => {
                    open.extend(starts.iter().filter(|(id, _)| Some(*id) == endpoint).map(|(_, start)| start));
                }
                Instruction::Jump(there) => open.extend([*there]),
                _ => open.extend([at + 1]),
            }
        }
        calls
    }

    fn add_endpoints(&mut self, branches: &[(EndpointName, Vec<HandlerStep>)]) {
        let (choice, mut starts, mut ends) = (self.reserve(), Vec::new(), Vec::new());
        for (endpoint, steps) in branches {
            starts.push((endpoint.id, self.instructions.len()));
            self.add(steps);
            ends.push(self.reserve());
        }
        let after = self.instructions.len();
        self.instructions[choice] = Instruction::ByEndpoint(starts, after);
        ends.into_iter().for_each(|end| self.instructions[end] = Instruction::Jump(after));
    }

    fn add_fork(&mut self, branches: &[Vec<HandlerStep>], is_required: bool) {
        let fork = self.reserve();
        let mut starts = Vec::with_capacity(branches.len());
        for branch in branches {
            starts.push(self.instructions.len());
            self.add(branch);
            self.instructions.push(Instruction::Join);
        }
        self.instructions[fork] = Instruction::Fork(starts, self.instructions.len(), is_required);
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

    /// Reserves a slot for an instruction that is filled in later.
    fn reserve(&mut self) -> usize {
        self.instructions.push(Instruction::Answer);
        self.instructions.len() - 1
    }
}
