//! A readable witness that an object has no linearization.
//!
//! This module relies on one fact. Remove operations from a history so that no remaining operation requires a state that a
//! removed one produces; call the rest *closed*. If the history has a linearization, so does the rest, because nothing changed
//! the state between an operation and the producer of the state that it requires. So a closed part without a linearization
//! refutes the whole.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use super::Refutation;
use super::object::{Action, INITIAL, Object, ObjectEntry};
use super::search::{SearchResult, search};
use super::zones::pattern;
use crate::anomaly::NO_ORDER;
use crate::budget::Budget;
use crate::finding::{Text, text};
use crate::model::{Contradiction, Model, TypedDecision};
use crate::sentence::clause;
use partita_host::Key;
use partita_kernel::{Arrange, Gather, Time};
use partita_load::{History, Operation, Outcome};

/// The maximum number of a core's operations that an explanation lists.
const TOLD: usize = 8;

/// Explains why the object is not linearizable. `known` is a contradiction that was found already, and
/// `is_decided` says whether the model found it without a search.
pub(super) fn explain<M: Model>(
    object: &mut Object<'_, M>,
    key: Key,
    (known, is_decided): (Option<Contradiction>, bool),
    budget: &mut Budget,
) -> Refutation
where
    M::State: Display,
{
    let prefix = longest_prefix(object, is_decided, budget);
    let stuck = prefix.stuck(object);
    let found = match known {
        Some(known) if is_decided => Some(known),
        known => pattern(object, &prefix.refuted).or(known),
    };
    let Contradiction { anomaly, core, sentence } =
        found.unwrap_or_else(|| smallest_core(object, &prefix.refuted, budget));
    let name = || object.model.anomaly(&of(object.history, &core));
    let anomaly = if anomaly == NO_ORDER { name().unwrap_or(anomaly) } else { anomaly };
    Refutation {
        key,
        anomaly,
        linearized: prefix.order,
        state_after: object.states.get(prefix.state).to_string(),
        stuck,
        core,
        explanation: sentence,
    }
}

/// The longest prefix that has a linearization, and the shortest that has none: they differ by one deadline.
struct PrefixBounds {
    order: Vec<usize>,
    state: u32,
    /// The entries up to the first deadline that cannot be met.
    refuted: Vec<ObjectEntry>,
    /// Whether the budget sufficed to find the order.
    is_known: bool,
}

/// The search of each prefix may use the remaining budget divided by this number.
const PREFIX_SHARE: u64 = 4;

/// Searches for a linearization of some of the operations, using a fraction of the budget.
fn search_part<M: Model>(object: &mut Object<'_, M>, part: &[ObjectEntry], budget: &mut Budget) -> SearchResult {
    let whole = *budget;
    *budget = Budget { steps: whole.steps / PREFIX_SHARE, entries: whole.entries / PREFIX_SHARE, ..whole };
    let share = *budget;
    let found = search(object, part, budget);
    budget.steps += whole.steps - share.steps;
    budget.entries += whole.entries - share.entries;
    found
}

/// Finds where the object stops being linearizable, by bisection over the deadlines: a prefix of a linearizable
/// history is linearizable (Herlihy and Wing 1990, section 3). A prefix on which the budget is spent counts as too long.
fn longest_prefix<M: Model>(object: &mut Object<'_, M>, is_decided: bool, budget: &mut Budget) -> PrefixBounds {
    let mut deadlines: Vec<Time> = object.entries.iter().filter_map(|entry| entry.end).collect();
    deadlines.sort_unstable();
    deadlines.dedup();
    let entries = object.entries.clone();
    let mut prefix = PrefixBounds { order: Vec::new(), state: INITIAL, refuted: entries.clone(), is_known: true };
    let (mut known_good, mut too_long) = (0, deadlines.len());
    // The number of deadlines that `prefix.order` covers.
    let mut ordered = 0;
    while known_good + 1 < too_long {
        if budget.is_spent() {
            prefix.is_known = false;
            break;
        }
        let middle = known_good.midpoint(too_long);
        let end = deadlines[middle - 1];
        let part = until(&entries, end);
        match if is_decided { decided(object, end) } else { None } {
            Some(true) => known_good = middle,
            Some(false) => (too_long, prefix.refuted, prefix.is_known) = (middle, part, true),
            None => match search_part(object, &part, budget) {
                SearchResult::Linearization { order, state } => {
                    (known_good, ordered, prefix.order, prefix.state) = (middle, middle, order, state);
                }
                SearchResult::Nothing => (too_long, prefix.refuted, prefix.is_known) = (middle, part, true),
                SearchResult::Unknown => (too_long, prefix.is_known) = (middle, false),
            },
        }
    }
    if ordered < known_good {
        let end = deadlines[known_good - 1];
        let order = order(object, end).or_else(|| match search(object, &until(&entries, end), budget) {
            SearchResult::Linearization { order, state } => Some((order, state)),
            _ => None,
        });
        prefix.is_known &= order.is_some();
        (prefix.order, prefix.state) = order.unwrap_or((Vec::new(), INITIAL));
    }
    prefix
}

/// The object's operations as they are known just after `end`.
fn known_by<M: Model>(object: &Object<'_, M>, end: Time) -> History {
    let was_known = |operation: &Operation| match operation.outcome.is_answered() && operation.completed > end {
        true => Operation { outcome: Outcome::Info("open".to_owned()), ..operation.clone() },
        false => operation.clone(),
    };
    let operations = object.operations.iter().map(|&index| &object.history.operations[index]);
    let operations = operations.take_while(|operation| operation.invoked <= end).map(was_known).collect();
    History { clients: object.history.clients.clone(), operations }
}

/// Returns a history that has only these operations.
fn of(history: &History, operations: &[usize]) -> History {
    let operations = operations.iter().map(|&index| history.operations[index].clone()).collect();
    History { clients: history.clients.clone(), operations }
}

fn all(history: &History) -> Vec<usize> {
    (0..history.operations.len()).collect()
}

/// Whether the history just after `end` has a linearization; `None` if the model cannot decide without a search.
fn decided<M: Model>(object: &Object<'_, M>, end: Time) -> Option<bool> {
    let history = known_by(object, end);
    match object.model.decide_typed(&history, &all(&history)) {
        TypedDecision::Linearizable => Some(true),
        TypedDecision::Refuted(_) => Some(false),
        TypedDecision::Search => None,
    }
}

/// Returns a linearization of the history just after `end` and the resulting state, if the model provides one.
fn order<M: Model>(object: &mut Object<'_, M>, end: Time) -> Option<(Vec<usize>, u32)> {
    let history = known_by(object, end);
    let (order, state) = object.model.linearization(&history, &all(&history))?;
    let order = order.into_iter().map(|place| object.operations[place]).collect();
    Some((order, object.number(state)))
}

/// Returns the entries as known just after `end`: operations not answered by then are open.
fn until(entries: &[ObjectEntry], end: Time) -> Vec<ObjectEntry> {
    let invoked = entries.iter().take_while(|entry| entry.call <= end);
    let known = invoked.map(|entry| ObjectEntry { end: entry.end.filter(|&deadline| deadline <= end), ..*entry });
    known.filter(|entry| !(entry.is_open() && (entry.action.is_pure() || entry.action == Action::Never))).collect()
}

impl PrefixBounds {
    /// Returns the operation at which the prefix ends, and the overlapping operations whose required state can no longer arise.
    /// They are sorted by deadline, each with the reason why it cannot come next.
    fn stuck<M: Model>(&self, object: &mut Object<'_, M>) -> Vec<(usize, String)>
    where
        M::State: Display,
    {
        if !self.is_known {
            return Vec::new();
        }
        let actions: BTreeMap<usize, Action> = object.entries.iter().map(|e| (e.operation, e.action)).gather();
        let led_here = self.order.iter().rev().find(|&operation| !actions[operation].is_pure());
        let origin = led_here.map_or("the initial value".into(), |&operation| clause(object.history, operation));
        let holds = format!("{} ({origin})", object.states.get(self.state));
        let end = self.refuted.iter().filter_map(|entry| entry.end).max();
        let placed: BTreeSet<usize> = self.order.iter().copied().gather();
        let is_missing = |entry: &&ObjectEntry| Some(entry.call) <= end && !placed.contains(&entry.operation);
        let mut missing: Vec<ObjectEntry> = object.entries.iter().filter(is_missing).copied().collect();
        missing.arrange_by_key(|entry| (entry.deadline(), entry.operation));
        let to_come = || object.entries.iter().filter(|entry| !placed.contains(&entry.operation));
        let led_to: BTreeSet<u32> = to_come().filter_map(|entry| entry.action.produced()).gather();
        let may_lead_anywhere = to_come().any(|entry| entry.action == Action::Step);
        let cannot_come = |from: u32| !(may_lead_anywhere || led_to.contains(&from));
        let is_lost = |entry: &ObjectEntry| entry.action.required().is_some_and(cannot_come);
        missing.retain(|entry| !entry.is_open() && (entry.end <= end || is_lost(entry)));
        // If several operations end at one instant, each may be legal by itself.
        if missing.iter().any(|entry| object.step(self.state, entry).is_none()) {
            missing.retain(|entry| object.step(self.state, entry).is_none());
        }
        let reason = |entry: ObjectEntry| {
            let why =
                format!("{}, but the preceding operations leave {holds}", clause(object.history, entry.operation));
            (entry.operation, why)
        };
        missing.into_iter().map(reason).collect()
    }
}

/// Shrinks `entries`, which have no linearization, as long as the rest is closed and still has none. Removes halves first, then
/// ever smaller pieces (Zeller and Hildebrandt 2002, "Simplifying and Isolating Failure-Inducing Input").
fn smallest_core<M: Model>(object: &mut Object<'_, M>, entries: &[ObjectEntry], budget: &mut Budget) -> Contradiction
where
    M::State: Display,
{
    let mut core = entries.to_vec();
    let mut size = core.len().div_ceil(2);
    while size > 0 && !budget.is_spent() {
        let mut start = 0;
        while start < core.len() && !budget.is_spent() {
            let rest = without(&core, start, size, object.states.len());
            budget.steps = budget.steps.saturating_sub(core.len() as u64);
            if rest.len() < core.len() && matches!(search(object, &rest, budget), SearchResult::Nothing) {
                core = rest;
            } else {
                start += size;
            }
        }
        size /= 2;
    }
    let mut operations: Vec<usize> = core.iter().map(|entry| entry.operation).collect();
    operations.sort_unstable();
    let told: Vec<Text> = operations.iter().map(|&operation| clause(object.history, operation)).collect();
    let sentence = match told.as_slice() {
        [only] => text!("{}: nothing explains this answer.", only),
        // The answer that does not fit is usually among the last ones.
        _ if told.len() > TOLD => {
            let last = Text::list(&told[told.len() - TOLD..], TOLD);
            text!("No order of {} explains them all; the last ones: {}.", Text::count(told.len(), "operation"), last)
        }
        _ => text!(
            "No order of {} explains them all: {}.",
            Text::count(told.len(), "operation"),
            Text::list(&told, TOLD)
        ),
    };
    Contradiction { anomaly: NO_ORDER, core: operations, sentence }
}

/// Returns `entries` without up to `size` entries from `start` on, and without the entries that require a state that a removed
/// one produces. An operation that only the model understands stays, unless it changes nothing.
fn without(entries: &[ObjectEntry], start: usize, size: usize, states: usize) -> Vec<ObjectEntry> {
    let closed_form = !entries.iter().any(|entry| matches!(entry.action, Action::Step | Action::Look));
    // The first entry that requires each state, and the next one that requires the same.
    let (mut first, mut next) = (vec![None; states], vec![None; entries.len()]);
    for (index, entry) in entries.iter().enumerate().rev() {
        if let Some(from) = entry.action.required() {
            next[index] = first[from as usize].replace(index);
        }
    }
    let mut removed = vec![false; entries.len()];
    let mut queue: Vec<usize> = (start..entries.len().min(start + size)).collect();
    while let Some(index) = queue.pop() {
        let action = entries[index].action;
        removed[index] = closed_form || action.is_pure();
        if let (true, Some(to)) = (removed[index], action.produced()) {
            let lost = std::iter::successors(first[to as usize].take(), |&index| next[index]);
            queue.extend(lost.filter(|&index| !removed[index]));
        }
    }
    let kept = entries.iter().zip(removed).filter(|(_, removed)| !removed);
    kept.map(|(entry, _)| *entry).collect()
}
