//! Mutual exclusion: a lock has one holder at a time, and fencing tokens grow (Kleppmann 2016, "How to do
//! distributed locking").
//!
//! A client certainly holds a lock from the answer to its acquisition until it invokes the release. This is weaker than
//! linearizability: a lock may be refused although it is free.
//!
//! So a lease that ends and goes to another client breaks mutual exclusion, because the first client still acts on it. Fencing
//! tokens exist for that case.

use std::collections::BTreeMap;

use crate::finding::{Text, text};
use crate::precedence::{objects, precedes};
use crate::sentence::clause;
use partita_host::{Request, Value};
use partita_kernel::{Arrange, Time};
use partita_load::{History, Outcome};

/// The result of checking the locks of a history. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MutualExclusion {
    /// How often a lock was taken.
    pub acquisitions: u64,
    /// Whether two sessions took one lock.
    pub is_shared: bool,
    /// Pairs of an acquisition and an earlier acquisition that certainly still held the lock.
    pub together: Vec<(usize, usize)>,
    /// Pairs of acquisitions in which the first got a token no greater than that of the second, an earlier holder, or in which
    /// both got the same token.
    pub tokens: Vec<(usize, usize)>,
}

/// A holder of a lock.
struct LockHold {
    acquire: usize,
    token: Option<i64>,
    from: Time,
    /// The time at which the release was invoked, or `Time::MAX` if the lock was never released.
    until: Time,
}

/// Checks every lock. A holder that never releases a lock holds it forever. An acquisition of unknown outcome does not count as
/// a hold.
pub fn mutual_exclusion(history: &History) -> MutualExclusion {
    let mut found = MutualExclusion::default();
    for operations in objects(history).values() {
        let mut holds = holds(history, operations);
        let session = |hold: &LockHold| history.operations[hold.acquire].session;
        found.acquisitions += holds.len() as u64;
        found.is_shared |= holds.windows(2).any(|pair| session(&pair[0]) != session(&pair[1]));
        // Check the tokens: compare each with the greatest token returned before its acquisition began.
        let mut told: Vec<&LockHold> = holds.iter().filter(|hold| hold.token.is_some()).collect();
        told.arrange_by_key(|hold| (hold.from, hold.acquire));
        let mut greatest: Vec<&LockHold> = Vec::with_capacity(told.len());
        for &hold in &told {
            let last = greatest.last().copied().filter(|last| last.token >= hold.token);
            greatest.push(last.unwrap_or(hold));
        }
        let mut owners: BTreeMap<i64, usize> = BTreeMap::new();
        for hold in &holds {
            let Some(token) = hold.token else { continue };
            let invoked = history.operations[hold.acquire].invoked;
            let over = told.partition_point(|other| other.from < invoked);
            let before = over.checked_sub(1).map(|last| greatest[last]).filter(|other| other.token >= Some(token));
            let owner = *owners.entry(token).or_insert(hold.acquire);
            let other = before.map(|other| other.acquire).or((owner != hold.acquire).then_some(owner));
            found.tokens.extend(other.map(|other| (hold.acquire, other)));
        }
        // Check for overlaps: compare each hold with the earlier hold that ends last.
        holds.retain(|hold| hold.from < hold.until);
        holds.arrange_by_key(|hold| (hold.from, hold.acquire));
        let mut longest: Option<&LockHold> = None;
        for hold in &holds {
            match longest {
                Some(other) if hold.from < other.until => found.together.push((hold.acquire, other.acquire)),
                _ => {}
            }
            longest = longest.filter(|other| other.until >= hold.until).or(Some(hold));
        }
    }
    found.together.arrange();
    found.tokens.arrange();
    found
}

/// Returns the holds of one lock, in the invocation order of their acquisitions.
fn holds(history: &History, operations: &[usize]) -> Vec<LockHold> {
    // The time of each token's first release and, for locks without tokens, the releases of each session.
    let (mut of_token, mut of_session) = (BTreeMap::new(), BTreeMap::new());
    // A release after the end of a lease is answered with "no", but its holder has stopped acting on the lock.
    let mut too_late: BTreeMap<i64, Vec<Time>> = BTreeMap::new();
    for &index in operations {
        let operation = &history.operations[index];
        if let (Request::Release { token, .. }, Outcome::Ok(_) | Outcome::Info(_)) =
            (&operation.request, &operation.outcome)
        {
            of_token.entry(*token).or_insert(operation.invoked);
            let releases: &mut Vec<usize> = of_session.entry(operation.session).or_default();
            releases.push(index);
        }
        if let (Request::Release { token, .. }, Outcome::No(_)) = (&operation.request, &operation.outcome) {
            too_late.entry(*token).or_default().push(operation.invoked);
        }
    }
    let hold = |&index: &usize| {
        let operation = &history.operations[index];
        let (Request::Acquire { .. }, Outcome::Ok(told)) = (&operation.request, &operation.outcome) else {
            return None;
        };
        let (token, until) = match told {
            Value::Int(token) => {
                let refused = too_late.get(token).map_or(&[][..], Vec::as_slice);
                let refused = refused.get(refused.partition_point(|&asked| asked < operation.completed));
                (Some(*token), of_token.get(token).into_iter().chain(refused).min().copied())
            }
            _ => {
                let own = of_session.get(&operation.session).map_or(&[][..], Vec::as_slice);
                let invoked = |release: usize| history.operations[release].invoked;
                let touching = own.partition_point(|&release| invoked(release) < operation.completed);
                let next = own[touching..].iter().find(|&&release| precedes(operation, &history.operations[release]));
                (None, next.map(|&release| invoked(release)))
            }
        };
        Some(LockHold { acquire: index, token, from: operation.completed, until: until.unwrap_or(Time::MAX) })
    };
    operations.iter().filter_map(hold).collect()
}

impl MutualExclusion {
    /// Returns the worst violation: its kind, a sentence that describes it, and its operations.
    pub fn worst(&self, history: &History) -> Option<(&'static str, Text, [usize; 2])> {
        let told = |operation: usize| clause(history, operation);
        if let Some(&(late, early)) = self.together.first() {
            let story = text!("Two holders at once: {}, and before its release, {}.", told(early), told(late));
            return Some(("two holders", story, [early, late]));
        }
        let &(late, early) = self.tokens.first()?;
        let story = text!("The fencing token did not increase: {}; {}.", told(early), told(late));
        Some(("token that does not grow", story, [early, late]))
    }
}
