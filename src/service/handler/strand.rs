//! Strands: the execution of a handler's program for one request, with a strand for each parallel branch.

use std::sync::Arc;

use partita_call::{FailureKind, Feedback, Reason};
use partita_host::{Activity, CallId, CausalContext, ComputationId, Context, NotDone, Reply, Value};
use partita_kernel::Purpose;

use super::Deadlines;
use super::aside::Lease;
use super::node::{ActiveRequest, HandlerNode, HandlerTimer};
use super::program::Instruction;

/// The random durations of computations and of waits.
const WORK: Purpose = Purpose::new("handler work");
const WAIT: Purpose = Purpose::new("handler wait");

/// Why a step failed, and the kind of failure if it was a call.
pub(super) type StepFailure<'a> = (&'a str, Option<FailureKind>);

/// What is done for a request at one time: a request has as many strands as it does things in parallel.
#[derive(Clone, Debug)]
pub(super) struct Strand {
    pub(super) job: u64,
    /// The strand that goes on when this and its siblings have ended, and whether it takes this one's answer.
    parent: Option<(u64, bool)>,
    /// The next instruction.
    pub(super) next: usize,
    /// How many strands it waits for.
    forked: usize,
    pub(super) awaits: Option<Awaited>,
    pub(super) answer: PartialAnswer,
    /// The leave to fill a cache.
    pub(super) lease: Option<Lease>,
}

/// What a strand waits for, besides timers and other strands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Awaited {
    Computation(ComputationId),
    /// A call, by the number of the place and of the call there.
    Call(usize, u64),
    /// The answer of a cache.
    Cache(CallId),
}

/// What a request was answered with so far.
#[derive(Clone, Debug, Default)]
pub(super) struct PartialAnswer {
    /// `No` instead of `Ok`: answered with a definite "no".
    pub(super) is_no: bool,
    /// Whether a part is missing, or took the place of one that failed.
    pub(super) is_degraded: bool,
    pub(super) value: Value,
    pub(super) seen: Option<CausalContext>,
}

impl HandlerNode {
    pub(super) fn begin(&mut self, job: u64, parent: Option<(u64, bool)>, next: usize) -> u64 {
        let strand =
            Strand { job, parent, next, forked: 0, awaits: None, answer: PartialAnswer::default(), lease: None };
        let number = self.number();
        self.jobs.get_mut(job).into_iter().for_each(|job| job.strands.push(number));
        self.strands.insert(number, strand);
        number
    }

    /// Runs a strand until it has to wait or ends.
    pub(super) fn go_on(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        let program = Arc::clone(&self.program);
        while let Some(strand) = self.strands.get_mut(number) {
            let Some(job) = self.jobs.get(strand.job) else { return };
            cx.resume(job.span);
            let place = strand.next;
            strand.next += 1;
            match &program.instructions[place] {
                Instruction::Work(span) => {
                    let span = span.sample(&mut cx.chance(WORK, job.terms.idempotency, place as u64));
                    let computation = match self.deadlines {
                        Deadlines::Propagate => cx.compute_until(span, job.expires),
                        Deadlines::Ignore => cx.compute(span),
                    };
                    strand.awaits = Some(Awaited::Computation(computation));
                    self.computing.insert(computation, number);
                    return;
                }
                Instruction::Wait(span, each) => {
                    let alone = span.sample(&mut cx.chance(WAIT, job.terms.idempotency, place as u64));
                    let span = alone + each.times((self.jobs.len() - self.probes.len()) as u64);
                    cx.record(job.span, Activity::Sleep(span));
                    cx.set_timer(HandlerTimer::Strand(number), span);
                    return;
                }
                Instruction::Call(site) => return self.call(number, *site, cx),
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
                Instruction::Fork(starts, after) => {
                    (strand.next, strand.forked) = (*after, starts.len());
                    let job = strand.job;
                    let forked = starts.iter().enumerate();
                    let forked: Vec<_> =
                        forked.map(|(place, &start)| self.begin(job, Some((number, place == 0)), start)).collect();
                    forked.into_iter().for_each(|strand| self.go_on(strand, cx));
                    // The last of them has gone on with this one.
                    return;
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

    /// Ends a strand beside others, perhaps because it has `failed`; the last one lets their parent go on. Without the strand that has
    /// the answer the parent fails, too; without another the answer is degraded.
    fn join(&mut self, number: u64, failed: Option<StepFailure<'_>>, cx: &mut Context<'_, Self>) {
        let Some(Strand { parent: Some((parent, has_answer)), answer, .. }) = self.strands.remove(number) else {
            return;
        };
        let Some(waiting) = self.strands.get_mut(parent) else { return };
        match failed {
            Some(failure) if has_answer => return self.fail(parent, failure, cx),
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

    /// Ends a strand that cannot go on. If no other takes its place, the request is answered with what is certain.
    pub(super) fn fail(&mut self, number: u64, failure: StepFailure<'_>, cx: &mut Context<'_, Self>) {
        self.give_lease_back(number, cx);
        let Some(strand) = self.strands.get(number) else { return };
        if strand.parent.is_some() {
            return self.join(number, Some(failure), cx);
        }
        let job = strand.job;
        let Some(ActiveRequest { request, has_effect, strands, .. }) = self.jobs.get(job) else { return };
        // Calls beside this one may still change something.
        let calls =
            |&strand: &u64| matches!(self.strands.get(strand), Some(Strand { awaits: Some(Awaited::Call(..)), .. }));
        let may_change = !request.is_read() && strands.iter().any(calls);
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
