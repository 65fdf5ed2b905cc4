//! Consistency up to a bounded staleness, in versions or in time.
//!
//! A bound in time can hold for a history without times, because its order is known. A history that is linearizable
//! in that order satisfies every limit, and one that no delay explains satisfies none. All others are unknown.

use std::collections::VecDeque;
use std::fmt;

use super::Consistent;
use crate::budget::Budget;
use crate::finding::text;
use crate::linearizable::{Linearizability, is_linearizable, linearizable};
use crate::model::{Model, Register, StateEffect};
use partita_host::{Request, Value};
use partita_kernel::{Span, Time};
use partita_load::{History, Outcome};

/// A register whose reads may return any of its last `versions` values, 1 or more. Compare-and-set acts on the last.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KAtomic {
    /// The register's initial value.
    pub initial: Value,
    /// How many of the last values a read may return.
    pub versions: u32,
}

/// The last values of a register, the newest first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Recent(VecDeque<Value>);

impl fmt::Display for Recent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (age, value) in self.0.iter().enumerate() {
            write!(f, "{}{value}", if age == 0 { "" } else { " after " })?;
        }
        Ok(())
    }
}

impl Model for KAtomic {
    type State = Recent;

    fn initial(&self) -> Recent {
        Recent(VecDeque::from([self.initial.clone()]))
    }

    fn supports(&self, request: &Request) -> bool {
        self.register().supports(request)
    }

    fn step(&self, state: &Recent, request: &Request, answer: Option<&Outcome>) -> Option<Recent> {
        let newest = state.0.front()?;
        let to = match self.register().effect(request, answer) {
            StateEffect::Set(to) => to,
            StateEffect::Move { from, to } if from == *newest => to,
            StateEffect::Observe(found) if request.is_read() && state.0.contains(&found) => {
                return Some(state.clone());
            }
            StateEffect::Observe(found) if found == *newest => return Some(state.clone()),
            StateEffect::Nothing => return Some(state.clone()),
            _ => return None,
        };
        let mut next = state.clone();
        next.0.push_front(to);
        next.0.truncate(self.versions.max(1) as usize);
        Some(next)
    }

    fn size(&self, state: &Recent) -> u64 {
        state.0.len() as u64 * VALUE
    }
}

/// The size of a value, in words.
const VALUE: u64 = 4;

impl KAtomic {
    fn register(&self) -> Register {
        Register { initial: self.initial.clone() }
    }
}

/// Returns the smallest delay that makes the history linearizable if every read is invoked that much earlier. Returns
/// `Ok(None)` if no delay is enough.
///
/// # Errors
///
/// Returns the reason why the delay could not be determined.
pub fn least_delay<M: Model>(model: &M, history: &History, budget: Budget) -> Result<Option<Span>, String> {
    let is_within = |delay: Span| match is_linearizable(model, &begun_earlier(history, delay), budget) {
        _ if budget.is_cancelled() => Err("the budget was spent".to_owned()),
        Linearizability::Linearizable => Ok(true),
        Linearizability::Refuted { .. } => Ok(false),
        Linearizability::Unknown { why } => Err(why),
    };
    let latest = history.operations.iter().map(|operation| operation.invoked).max().unwrap_or(Time::ZERO);
    // Add 1ns: even at time zero, a read must be moved back to free it from the order of its session's operations at that
    // instant.
    let mut enough = latest.since(Time::ZERO) + Span::from_nanos(1);
    if is_within(Span::ZERO)? {
        return Ok(Some(Span::ZERO));
    }
    if !is_within(enough)? {
        return Ok(None);
    }
    // Binary search works because an earlier invocation only removes constraints: any larger delay is enough too.
    let mut too_little = Span::ZERO;
    while too_little.as_nanos() + 1 < enough.as_nanos() {
        let middle = Span::from_nanos(too_little.as_nanos().midpoint(enough.as_nanos()));
        *(if is_within(middle)? { &mut enough } else { &mut too_little }) = middle;
    }
    Ok(Some(enough))
}

/// Checks that the smallest delay that explains every read does not exceed `at_most`.
pub(super) fn within(register: &Register, history: &History, at_most: Span, budget: Budget) -> Consistent {
    let least = match least_delay(register, history, budget) {
        Ok(Some(least)) if least <= at_most => {
            return Consistent::Yes(Some(text!("the smallest delay that explains every read is {}", least)));
        }
        Ok(least) => least,
        Err(why) => return Consistent::Unknown { why },
    };
    let late = match least {
        Some(least) => text!("Explaining every read needs a delay of {}", least),
        None => "No delay explains every read".into(),
    };
    match Consistent::from(linearizable(register, &begun_earlier(history, at_most), budget)) {
        Consistent::No { anomaly, explanation, operations } => {
            // The explanation shows the shifted invocation times, so say that they are shifted.
            let explanation = match at_most.is_zero() {
                true => text!("{}. {}", late, explanation),
                false => text!("{}. With reads moved back by the allowed delay: {}", late, explanation),
            };
            Consistent::No { anomaly, explanation, operations }
        }
        answer => answer,
    }
}

/// Returns a copy of the history in which reads and operations answered with "no" are invoked `delay` earlier. Operations keep
/// their indices.
pub(super) fn begun_earlier(history: &History, delay: Span) -> History {
    let mut earlier = history.clone();
    if delay.is_zero() {
        return earlier;
    }
    for (index, operation) in earlier.operations.iter_mut().enumerate() {
        if operation.request.is_read() || matches!(operation.outcome, Outcome::No(_)) {
            if operation.invoked == operation.completed {
                // Use a separate session, or the operation would swap places with its session's other operations at that
                // instant.
                operation.session = u64::MAX - index as u64;
            }
            operation.invoked = operation.invoked - delay;
        }
    }
    earlier
}
