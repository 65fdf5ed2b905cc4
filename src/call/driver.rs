//! A connection to a replicated service that behaves like a database driver.

use std::sync::Arc;

use partita_host::{CallError, NodeId, NotDone, Reply, Request, Value};
use partita_kernel::Span;

use super::Reason;

/// The retry settings of a driver.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Policy {
    /// How often one request is sent at most, the first time included. Zero counts as one.
    pub attempts: u32,
    /// How long one attempt waits for its answer; `None`: as long as the operation has.
    pub attempt_timeout: Option<Span>,
    /// The wait before a target is asked again by one operation.
    pub backoff: Span,
    /// Whether a request whose fate is unknown is sent again even if it changes something: safe where the service
    /// applies an operation once however often it arrives ([`IdempotencyKey`](partita_host::IdempotencyKey)).
    pub resends_writes: bool,
}

impl Default for Policy {
    /// 5 attempts without their own timeout, and 10 ms before a target is asked again. Writes that may have had an effect are not
    /// resent.
    fn default() -> Self {
        Self { attempts: 5, attempt_timeout: None, backoff: Span::from_millis(10), resends_writes: false }
    }
}

/// A request to be sent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attempt {
    /// The target.
    pub to: NodeId,
    /// How long to wait for the answer.
    pub timeout: Span,
}

/// How an operation ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Done {
    /// It took effect; carries what a read found.
    Ok(Value),
    /// Answered with a definite "no", without effect; carries what was found.
    No(Value),
    /// No attempt had an effect, and none was answered. Says why the last one was not.
    NotDone(String),
    /// Some attempt may have had an effect, or may still have one. Holds the outcome of the last one.
    Unknown(String),
}

impl Done {
    /// Adjusts the outcome for a fallback answer. For a read it is a definite answer that says nothing about the object; for any
    /// other request the effect is unknown.
    #[must_use]
    pub fn degraded(self, is_read: bool) -> Self {
        match self {
            Self::Ok(value) if is_read => Self::No(value),
            Self::Ok(_) => Self::Unknown(Reason::DegradedWrite.to_string()),
            other => other,
        }
    }
}

/// What follows from the result of an attempt.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Next {
    /// Try again.
    Try {
        /// The wait before the attempt.
        after: Span,
        /// What to send then.
        attempt: Attempt,
    },
    /// The operation is over.
    Done(Done),
}

/// A connection to a replicated service: a state machine that chooses the target of each attempt, one operation at a time.
///
/// - It stays with the target that answered last, across operations, until it is told to turn to another.
/// - It follows a redirect to one of its targets, and fails over to the next in the list when a target cannot serve.
///   Before it asks a target twice in one operation, it backs off.
/// - When the fate of an attempt is unknown (timeout, reset), a read is tried elsewhere, and so is anything else if the
///   policy resends writes. Otherwise it ends as unknown: sending it again could let it happen twice. The next operation
///   starts at another target.
#[derive(Clone, Debug)]
pub struct Driver {
    targets: Arc<[NodeId]>,
    policy: Policy,
    /// The target of the next attempt.
    current: NodeId,
    /// The target to return to after reads at any replica.
    home: Option<NodeId>,
    operation: OpenOperation,
}

/// The operation under way.
#[derive(Clone, Debug, Default)]
struct OpenOperation {
    is_read: bool,
    may_resend: bool,
    timeout: Span,
    attempts: u32,
    /// Whether an attempt may have had an effect.
    is_uncertain: bool,
    /// The targets that it has asked since it last backed off.
    asked: Vec<NodeId>,
}

/// Why an attempt has failed.
struct Setback {
    reason: String,
    /// Whether it certainly had no effect.
    is_certain: bool,
    /// Whether another target may do better.
    is_local: bool,
    /// The node to ask instead, if the target knew it.
    redirect: Option<NodeId>,
}

impl Driver {
    /// A connection that asks `first` first, and fails over within `targets` in their order.
    pub fn new(first: NodeId, targets: Arc<[NodeId]>, policy: Policy) -> Self {
        Self { targets, policy, current: first, home: None, operation: OpenOperation::default() }
    }

    /// Makes the next operation begin at `target`, whichever target answered last. From there it fails over as it always does.
    pub const fn turn_to(&mut self, target: NodeId) {
        (self.current, self.home) = (target, None);
    }

    /// Replaces the targets. If the next operation would begin at one that is gone, it begins at `instead`.
    pub fn retarget(&mut self, targets: &Arc<[NodeId]>, instead: NodeId) {
        if !Arc::ptr_eq(&self.targets, targets) {
            self.targets = Arc::clone(targets);
            if !targets.contains(&self.current) {
                self.current = instead;
            }
        }
    }

    /// Begins a read that any target can serve: at `first`, or else at the target whose `turn` it is. The next operation of
    /// [`Self::begin`] does not follow it there.
    pub fn begin_at_any(&mut self, request: &Request, timeout: Span, first: Option<NodeId>, turn: u64) -> Attempt {
        let home = self.home.unwrap_or(self.current);
        let first = first.filter(|first| self.targets.contains(first));
        self.turn_to(first.unwrap_or_else(|| self.targets[(turn % self.targets.len() as u64) as usize]));
        let attempt = self.begin(request, timeout);
        self.home = Some(home);
        attempt
    }

    /// Begins an operation that may take `timeout` in all. An operation that was under way is forgotten.
    pub fn begin(&mut self, request: &Request, timeout: Span) -> Attempt {
        self.current = self.home.take().filter(|home| self.targets.contains(home)).unwrap_or(self.current);
        let operation = &mut self.operation;
        operation.is_read = request.is_read();
        operation.may_resend = operation.is_read || self.policy.resends_writes;
        operation.timeout = timeout;
        operation.attempts = 0;
        operation.is_uncertain = false;
        operation.asked.clear();
        self.attempt(Span::ZERO)
    }

    /// Takes the result of the last attempt, `elapsed` after the operation began.
    pub fn next(&mut self, result: Result<Reply, CallError>, elapsed: Span) -> Next {
        let setback = match result {
            Ok(Reply::Ok(value)) => return Next::Done(Done::Ok(value)),
            Ok(Reply::No(value)) => return Next::Done(Done::No(value)),
            Ok(Reply::Message(_) | Reply::Group(_)) => return Next::Done(Done::Ok(Value::Nil)),
            Ok(Reply::Degraded(value)) => return Next::Done(Done::Ok(value).degraded(self.operation.is_read)),
            Ok(Reply::NotDone(why)) => Setback::not_done(&why),
            Ok(Reply::Unknown(reason)) => Setback::unknown(reason),
            Err(error) => Setback::failed(error, elapsed),
            #[cfg(not(clippy))]
            _ => unreachable!("clippy checks that each variant has an arm"),
        };
        self.operation.is_uncertain |= !setback.is_certain;
        let mut may_retry = setback.is_local && (setback.is_certain || self.operation.may_resend);
        let mut after = Span::ZERO;
        if setback.is_local {
            after = self.move_on(setback.redirect);
        }
        may_retry &= self.operation.attempts < self.policy.attempts && elapsed + after < self.operation.timeout;
        if may_retry {
            Next::Try { after, attempt: self.attempt(elapsed + after) }
        } else if self.operation.is_uncertain {
            Next::Done(Done::Unknown(setback.reason))
        } else {
            Next::Done(Done::NotDone(setback.reason))
        }
    }

    /// An attempt at the current target, `elapsed` after the operation began.
    fn attempt(&mut self, elapsed: Span) -> Attempt {
        self.operation.attempts += 1;
        self.operation.asked.push(self.current);
        let left = self.operation.timeout - elapsed;
        let timeout = self.policy.attempt_timeout.map_or(left, |limit| limit.min(left));
        Attempt { to: self.current, timeout }
    }

    /// Switches to the target of a redirect, or to the next one in the list that was not asked yet. Returns the wait before the
    /// attempt.
    fn move_on(&mut self, redirect: Option<NodeId>) -> Span {
        let Self { targets, current, operation, .. } = self;
        let redirect = redirect.filter(|node| targets.contains(node));
        let following = targets.iter().position(|node| node == current).map_or(0, |place| place + 1);
        let (before, behind) = targets.split_at(following);
        let mut candidates = redirect.into_iter().chain(behind.iter().chain(before).copied());
        let first = candidates.clone().next().unwrap_or(*current);
        if let Some(fresh) = candidates.find(|node| !operation.asked.contains(node)) {
            *current = fresh;
            return Span::ZERO;
        }
        *current = first;
        operation.asked.clear();
        self.policy.backoff
    }
}

impl Setback {
    fn not_done(why: &NotDone) -> Self {
        let (reason, redirect) = match why {
            NotDone::Redirect(to) => (Reason::Redirected, *to),
            NotDone::Unavailable => (Reason::Unavailable, None),
            NotDone::Overloaded => (Reason::Overloaded, None),
            NotDone::Unsupported => (Reason::Unsupported, None),
            NotDone::Compensated => (Reason::Compensated, None),
            NotDone::Fenced => (Reason::Fenced, None),
            NotDone::Failed => (Reason::FailedBehind, None),
            NotDone::ReportedByScript => (Reason::ReportedByScript, None),
            #[cfg(not(clippy))]
            _ => unreachable!("clippy checks that each variant has an arm"),
        };
        let is_local = !matches!(why, NotDone::Unsupported | NotDone::Compensated | NotDone::Fenced);
        Self { reason: reason.to_string(), is_certain: true, is_local, redirect }
    }

    const fn unknown(reason: String) -> Self {
        Self { reason, is_certain: false, is_local: true, redirect: None }
    }

    fn failed(error: CallError, elapsed: Span) -> Self {
        let reason = match error {
            CallError::Timeout => Reason::NoAnswerIn(elapsed.to_string()),
            _ => Reason::Connection(error),
        };
        Self { reason: reason.to_string(), is_certain: error.certainly_not_done(), is_local: true, redirect: None }
    }
}

#[cfg(test)]
mod tests;
