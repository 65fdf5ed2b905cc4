//! Strands: the execution of a handler's program for one request, with a strand for each parallel branch.
//!
//! A `required` step fails before its other branches have ended, or a hanging dependency would hide a known failure
//! until the deadline. The same goes for the first branch of an `all`, and any branch of a saga. The price is more
//! unknown outcomes, because a cancelled write may still arrive.

use partita_call::{FailureKind, Feedback, Reason};
use partita_host::{Activity, CausalContext, ComputationId, MergedInsert, NotDone, Reply, Request, Terms, Value};
use partita_kernel::{Draw, Purpose, Time};

use super::aside::Lease;
use super::locked::LockClaim;
use super::node::{ActiveRequest, HandlerNode, HandlerTimer};
use super::program::Instruction;
use super::side_call::{CallSeries, OutgoingRequest};
use super::{Cx, Deadlines};

/// The random durations of computations and of waits, and the choices of `chance` steps.
const WORK: Purpose = Purpose::new("handler work");
const WAIT: Purpose = Purpose::new("handler wait");
const CHANCE: Purpose = Purpose::new("handler chance");

/// The name of the count of requests that have reached a `fail` step.
pub(super) const FAIL_STEPS: &str = "failed_by_step";

/// Why a step failed, and the kind of failure if it was a call.
pub(super) type StepFailure<'a> = (&'a str, Option<FailureKind>);

/// One thread of execution of a request. Each parallel branch has a strand of its own.
#[derive(Clone, Debug, Default)]
pub(super) struct Strand {
    pub(super) job: u64,
    pub(super) parent: Option<Parent>,
    /// The next instruction.
    pub(super) next: usize,
    /// How many strands it waits for.
    pub(super) forked: usize,
    /// Whether its last `all` is `required`.
    needs_all_branches: bool,
    /// The last side call that it has begun.
    pub(super) series: Option<CallSeries>,
    /// What it sends, if it is a repetition of a side call.
    pub(super) outgoing: Option<Box<OutgoingRequest>>,
    /// A request that it sends instead: one for a lock, or a part of an insertion by the caller. A write carries the insertion that
    /// it implements.
    pub(super) detour: Option<Box<(OutgoingRequest, Option<MergedInsert>)>>,
    /// The insertion for which it reads the set.
    pub(super) inserts: Option<Box<Request>>,
    /// The locks that it holds, and perhaps one that it waits for; the innermost last.
    pub(super) locks: Vec<LockClaim>,
    pub(super) awaits: Option<Awaited>,
    pub(super) answer: PartialAnswer,
    /// Its lease to fill a cache.
    pub(super) lease: Option<Lease>,
}

impl Strand {
    /// Returns which repetition of its call it is.
    pub(super) fn repetition(&self) -> u32 {
        self.outgoing.as_ref().map_or(0, |own| own.repetition)
    }

    /// Returns what its next call sends, unless that derives from the request of its job.
    pub(super) fn sends(&self) -> Option<&OutgoingRequest> {
        self.detour.as_ref().map(|detour| &detour.0).or(self.outgoing.as_deref())
    }

    /// Returns the request that its calls are about, and the terms from which theirs derive.
    pub(super) fn asks<'s>(&'s self, job: &'s ActiveRequest) -> (&'s Request, &'s Terms) {
        self.sends().map_or((&job.request, &job.terms), |own| (&own.request, &own.terms))
    }
}

/// The strands of a request, in the order in which they began. Most requests have only one, which needs no allocation.
#[derive(Clone, Debug, Default)]
pub(super) struct StrandNumbers {
    first: Option<u64>,
    later: Vec<u64>,
}

impl StrandNumbers {
    fn push(&mut self, number: u64) {
        match self.first {
            None => self.first = Some(number),
            Some(_) => self.later.push(number),
        }
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = u64> {
        self.first.into_iter().chain(self.later.iter().copied())
    }

    /// Returns the strand, if there is exactly one.
    pub(super) fn only(&self) -> Option<u64> {
        self.first.filter(|_| self.later.is_empty())
    }
}

/// The strand that goes on when a strand and its siblings have ended.
#[derive(Clone, Copy, Debug)]
pub(super) enum Parent {
    /// It has forked parallel branches; whether it takes the answer of this one.
    Fork(u64, bool),
    /// It makes a side call.
    Series(u64),
    /// No strand: this job goes on with its next compensation.
    Compensation { job: u64, is_pivot: bool },
}

impl Parent {
    /// Whether the child is a parallel branch of another strand.
    pub(super) const fn is_strand(self) -> bool {
        matches!(self, Self::Fork(..) | Self::Series(_))
    }
}

/// What a strand waits for, besides timers and other strands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Awaited {
    Computation(ComputationId),
    /// A call, by the number of the place and of the call there.
    Call(usize, u64),
    /// The answer of a cache, to a call that goes on without the strand.
    Cache,
    /// A lookup in a cache with guards, by the number of the site and of the call there.
    Lookup(usize, u64),
}

/// The answer to a request so far.
#[derive(Clone, Debug, Default)]
pub(super) struct PartialAnswer {
    /// Whether the reply is `No` instead of `Ok`.
    pub(super) is_no: bool,
    /// Whether a part of the answer is missing or comes from a fallback.
    pub(super) is_degraded: bool,
    pub(super) value: Value,
    pub(super) seen: Option<CausalContext>,
}

impl HandlerNode {
    pub(super) fn begin(&mut self, job: u64, parent: Option<Parent>, next: usize) -> u64 {
        let strand = self.spare_strands.boxed(Strand { job, parent, next, ..Strand::default() });
        let number = self.number();
        self.jobs.get_mut(job).into_iter().for_each(|job| job.strands.push(number));
        self.strands.insert(number, strand);
        number
    }

    /// Runs a strand until it has to wait or ends.
    pub(super) fn go_on(&mut self, number: u64, cx: &mut Cx<'_>) {
        while let Some(strand) = self.strands.get_mut(number) {
            let Some(job) = self.jobs.get(strand.job) else { return };
            cx.resume(job.span);
            let place = strand.next;
            strand.next += 1;
            match &self.program.instructions[place] {
                Instruction::Work(span) => {
                    let span =
                        span.sample(job.headers.sizes(), &mut cx.chance(WORK, job.terms.idempotency, place as u64));
                    let computation = match self.deadlines {
                        Deadlines::Propagate => cx.compute_until(span, job.expires),
                        Deadlines::Ignore => cx.compute(span),
                    };
                    strand.awaits = Some(Awaited::Computation(computation));
                    self.computing.insert(computation, number);
                    if cx.internals().lacks_core() {
                        let job = strand.job;
                        self.count_wait(job, cx);
                    }
                    return;
                }
                Instruction::Wait(span, each) => {
                    let alone =
                        span.sample(job.headers.sizes(), &mut cx.chance(WAIT, job.terms.idempotency, place as u64));
                    let span = alone + each.times((self.jobs.len() - self.probes.len()) as u64);
                    cx.record(job.span, Activity::Sleep(span));
                    cx.set_timer(HandlerTimer::Strand(number), span);
                    return;
                }
                Instruction::Call(site) => return self.call_or_read(number, *site, cx),
                Instruction::Lock(site) => return self.acquire(number, *site, cx),
                Instruction::Unlock => self.unlock((number, job.span), 1, cx),
                Instruction::Look(site) => {
                    if self.look(number, *site, cx) {
                        return;
                    }
                }
                Instruction::Tell(site) => {
                    if self.update_cache(number, *site, cx) {
                        return;
                    }
                }
                Instruction::Understands(version) => {
                    if job.version > *version {
                        cx.count("not_understood");
                        cx.record(job.span, Activity::NotUnderstood);
                        return self.fail(number, (&Reason::NotUnderstood.to_string(), None), cx);
                    }
                }
                Instruction::Fork(starts, after, is_required) => {
                    if !cx.internals().begin_branches(starts.len()) {
                        return;
                    }
                    (strand.next, strand.forked, strand.needs_all_branches) = (*after, starts.len(), *is_required);
                    let (job, answer) = (strand.job, strand.answer.clone());
                    let forked = starts.clone().into_iter().enumerate();
                    let forked: Vec<_> = forked
                        .map(|(place, start)| self.begin(job, Some(Parent::Fork(number, place == 0)), start))
                        .collect();
                    // The answer so far stands unless the first branch replaces it.
                    if let Some(first) = forked.first().and_then(|&first| self.strands.get_mut(first)) {
                        first.answer = answer;
                    }
                    forked.into_iter().for_each(|strand| self.go_on(strand, cx));
                    // The last branch to end resumes this strand.
                    return;
                }
                Instruction::Side(site, after) => {
                    strand.next = *after;
                    if self.begin_series(number, (*site, place + 1), cx) {
                        return;
                    }
                }
                Instruction::UnlessChance(share, there) => {
                    if !cx.chance(CHANCE, job.terms.idempotency, place as u64).chance(*share) {
                        strand.next = *there;
                    }
                }
                Instruction::ByEndpoint(_, after) if job.is_for_probe() && job.headers.endpoint().is_none() => {
                    strand.next = *after
                }
                Instruction::ByEndpoint(starts, _) => {
                    let Some(&(_, start)) = starts.iter().find(|(id, _)| Some(*id) == job.headers.endpoint()) else {
                        cx.record(job.span, Activity::UnknownEndpoint);
                        return self.fail(number, (&Reason::UnknownEndpoint.to_string(), None), cx);
                    };
                    strand.next = start;
                }
                Instruction::Fail => {
                    cx.count(FAIL_STEPS);
                    cx.record(job.span, Activity::FailedOnPurpose);
                    return self.fail(number, (&Reason::FailStep.to_string(), None), cx);
                }
                Instruction::Join => return self.join(number, None, cx),
                Instruction::IfWrite(there) => {
                    if !job.request.is_read() {
                        strand.next = *there;
                    }
                }
                Instruction::IfOff(switch, usual, there) => {
                    if !cx.is_on(*switch, *usual) {
                        strand.next = *there;
                    }
                }
                Instruction::Jump(there) => strand.next = *there,
                Instruction::Answer => {
                    let (job, PartialAnswer { is_no, is_degraded, value, seen }) =
                        (strand.job, std::mem::take(&mut strand.answer));
                    let reply = match (is_degraded, is_no) {
                        (true, _) => (Reply::Degraded(value), Feedback::Success),
                        (false, true) => (Reply::No(value), Feedback::Nothing),
                        (false, false) => (Reply::Ok(value), Feedback::Success),
                    };
                    return self.end(job, reply, seen, cx);
                }
            }
        }
    }

    /// Ends a parallel strand; the last one lets the parent go on. If the strand has `failed`, so does the parent if it needs that
    /// strand, and otherwise the answer is degraded.
    fn join(&mut self, number: u64, failed: Option<StepFailure<'_>>, cx: &mut Cx<'_>) {
        let Some(Strand { parent: Some(parent), answer, .. }) = self.strands.remove(number).map(|strand| *strand)
        else {
            return;
        };
        cx.internals().end_branches(usize::from(parent.is_strand()));
        let (parent, has_answer) = match parent {
            Parent::Fork(parent, has_answer) => (parent, has_answer),
            Parent::Series(parent) => return self.end_repetition(parent, (failed, answer.is_degraded), cx),
            Parent::Compensation { job, is_pivot } => {
                return self.end_compensation(
                    (job, is_pivot),
                    (failed.is_some() || answer.is_degraded, answer.is_no),
                    cx,
                );
            }
        };
        let Some(waiting) = self.strands.get_mut(parent) else { return };
        // A saga cannot do without a branch.
        let is_saga = self.jobs.get(waiting.job).is_some_and(|job| job.saga.has_begun);
        match failed {
            Some(failure) if waiting.needs_all_branches => {
                self.cancel_branches(parent, cx);
                return self.fail(parent, failure, cx);
            }
            Some(failure) if has_answer || is_saga => return self.fail(parent, failure, cx),
            Some(_) => waiting.answer.is_degraded = true,
            None if has_answer => {
                let is_degraded = waiting.answer.is_degraded || answer.is_degraded;
                waiting.answer = PartialAnswer { is_degraded, ..answer };
            }
            None => waiting.answer.is_degraded |= answer.is_degraded,
        }
        waiting.forked -= 1;
        if waiting.forked == 0 {
            self.go_on(parent, cx);
        }
    }

    /// Returns the place of the call that a strand waits for, if that call may change something.
    fn changing_call(&self, number: u64, job: &ActiveRequest) -> Option<usize> {
        let strand = self.strands.get(number)?;
        let Awaited::Call(place, _) = strand.awaits? else { return None };
        let may_change = !strand.asks(job).0.is_read() || self.has_side_writes(place);
        (may_change && self.program.calls[place].lock.is_none()).then_some(place)
    }

    /// Ends all strands below a strand. The request may go on, if an outer `all` can do without that strand.
    fn cancel_branches(&mut self, parent: u64, cx: &mut Cx<'_>) {
        let Some(number) = self.strands.get(parent).map(|strand| strand.job) else { return };
        let Some(job) = self.jobs.get(number) else { return };
        let (span, key) = (job.span, job.terms.idempotency);
        // A strand has a higher number than its parent, so the list stays sorted.
        let mut below = vec![parent];
        for strand in job.strands.iter() {
            if let Some(Parent::Fork(above, _) | Parent::Series(above)) =
                self.strands.get(strand).and_then(|it| it.parent)
                && below.binary_search(&above).is_ok()
            {
                below.push(strand);
            }
        }
        let below = &below[1..];
        let mut may_change = false;
        cx.resume(span);
        for &strand in below {
            let Some(job) = self.jobs.get(number) else { break };
            let Some(place) = self.changing_call(strand, job) else { continue };
            may_change = true;
            if self.strands.get(strand).is_some_and(|strand| !strand.asks(job).0.is_read()) {
                self.let_forget(strand, place, cx);
            }
        }
        self.jobs.get_mut(number).into_iter().for_each(|job| job.has_effect |= may_change);
        below.iter().for_each(|&strand| self.give_lease_back(strand, cx));
        below.iter().rev().for_each(|&strand| self.unlock((strand, span), usize::MAX, cx));
        let left: Vec<_> = below.iter().filter_map(|&strand| Some((strand, self.strands.remove(strand)?))).collect();
        cx.internals().end_branches(left.len());
        self.give_up(left, (key, Time::from_nanos(cx.monotonic_now())), cx);
        cx.resume(span);
    }

    /// Ends whatever a strand waits for, so that it can fail.
    pub(super) fn interrupt(&mut self, number: u64, cx: &mut Cx<'_>) {
        self.cancel_branches(number, cx);
        let Some(strand) = self.strands.get(number).cloned() else { return };
        let Some(job) = self.jobs.get(strand.job) else { return };
        let (key, is_read) = (job.terms.idempotency, strand.asks(job).0.is_read());
        if let Some(place) = self.changing_call(number, job) {
            self.jobs.get_mut(strand.job).into_iter().for_each(|job| job.has_effect = true);
            if !is_read {
                self.let_forget(number, place, cx);
            }
        }
        self.strands.get_mut(number).into_iter().for_each(|strand| strand.awaits = None);
        self.give_up(vec![(number, strand)], (key, Time::from_nanos(cx.monotonic_now())), cx);
    }

    /// Fails a strand. A branch reports to its parent; the main strand answers the request with "not done" or "unknown".
    pub(super) fn fail(&mut self, number: u64, failure: StepFailure<'_>, cx: &mut Cx<'_>) {
        self.give_lease_back(number, cx);
        let Some(strand) = self.strands.get(number) else { return };
        if strand.parent.is_some() {
            if let Some(job) = self.jobs.get(strand.job).filter(|_| !strand.locks.is_empty()) {
                self.unlock((number, job.span), usize::MAX, cx);
            }
            return self.join(number, Some(failure), cx);
        }
        let job = strand.job;
        let Some(active @ ActiveRequest { has_effect, strands, .. }) = self.jobs.get(job).map(Box::as_ref) else {
            return;
        };
        // Parallel calls may still have an effect.
        let may_change = strands.iter().any(|strand| self.changing_call(strand, active).is_some());
        let (reason, kind) = failure;
        let (reply, usual) = match *has_effect || may_change {
            true => (Reply::Unknown(reason.to_owned()), FailureKind::Lost),
            false => (Reply::NotDone(NotDone::Failed), FailureKind::Unavailable),
        };
        // For the guards at the entry, `rejected` means that a guard at the entry has refused the request.
        let kind = kind.filter(|&kind| kind != FailureKind::Rejected).unwrap_or(usual);
        self.end(job, (reply, Feedback::Failure(kind)), None, cx);
    }
}
