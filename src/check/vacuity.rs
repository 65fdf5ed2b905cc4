//! Vacuity: histories in which a consistency check could not have found an anomaly.

use std::collections::{BTreeMap, BTreeSet};

use super::writes::is_acknowledged_change;
use partita_host::{Key, Request, Value};
use partita_kernel::Time;
use partita_load::{History, Operation, Outcome};

/// Whether some answered operation could have seen another session's write: it observes an object, and had not ended
/// when another session invoked an acknowledged change to it.
pub(super) fn could_see_a_foreign_write(history: &History) -> bool {
    some_read_follows(history, |firsts, session| firsts.not_by(session))
}

/// Whether some answered operation could have seen a write of any session, including its own. Without such an
/// operation, a store that forgets every write would pass.
pub(super) fn could_see_a_write(history: &History) -> bool {
    let mut written_keys = BTreeSet::new();
    for operation in &history.operations {
        // A compare-and-set observes its object before it writes, so it does not test its own write.
        if seen(operation).iter().any(|key| written_keys.contains(key)) {
            return true;
        }
        written_keys.extend(written(operation));
    }

    // A read can also see a write that was invoked after it.
    could_see_a_foreign_write(history)
}

/// Whether a read [could have seen a write](could_see_a_write) if all operations had been answered.
pub(super) fn tried_to_see_a_write(history: &History) -> bool {
    let mut answered = history.clone();
    for operation in answered.operations.iter_mut().filter(|it| !it.outcome.is_answered()) {
        operation.outcome = Outcome::Ok(Value::Nil);
    }
    could_see_a_write(&answered)
}

/// Like [`could_see_a_write`], for models where any request may be a write: whether some object has two answered
/// operations.
pub(super) fn could_meet_another(history: &History, object: impl Fn(&Request) -> Option<Key>) -> bool {
    let mut used = BTreeSet::new();
    let answered = history.operations.iter().filter(|operation| operation.outcome.is_answered());
    answered.filter_map(|operation| object(&operation.request)).any(|key| !used.insert(key))
}

/// Whether some answered operation could have seen writes of two sessions at once, as [`could_see_a_foreign_write`]
/// could have seen one.
pub(super) fn could_see_a_conflict(history: &History) -> bool {
    some_read_follows(history, |firsts, _| firsts.other)
}

/// Whether some answered operation observed an object and ended no earlier than the time that `since` picks, given
/// the object's first writes and the operation's session.
fn some_read_follows(history: &History, since: impl Fn(&FirstWrites, u64) -> Option<Time>) -> bool {
    let mut firsts: BTreeMap<Key, FirstWrites> = BTreeMap::new();
    for operation in &history.operations {
        for key in written(operation) {
            firsts.entry(key).or_default().add(operation.invoked, operation.session);
        }
    }
    history.operations.iter().any(|operation| {
        let first = |key| since(firsts.get(&key)?, operation.session);
        seen(operation).into_iter().filter_map(first).any(|invoked| invoked <= operation.completed)
    })
}

/// The objects that an operation wrote, if it was acknowledged.
fn written(operation: &Operation) -> impl Iterator<Item = Key> {
    let (parts, whole): (&[Request], _) = match (&operation.request, &operation.outcome) {
        (Request::Transaction(parts), Outcome::Ok(_)) => (parts, None),
        (request, _) if is_acknowledged_change(operation) => (&[], request.key()),
        _ => (&[], None),
    };
    parts.iter().filter(|part| !part.is_read()).filter_map(Request::key).chain(whole)
}

/// Returns the objects whose state an operation observed.
fn seen(operation: &Operation) -> Vec<Key> {
    match (&operation.request, &operation.outcome) {
        (_, Outcome::Fail(_) | Outcome::Info(_)) => Vec::new(),
        (Request::Transaction(parts), Outcome::Ok(_)) => {
            parts.iter().filter(|part| part.is_read()).filter_map(Request::key).collect()
        }
        (
            request @ (Request::Read { .. }
            | Request::CompareAndSet { .. }
            | Request::Dequeue { .. }
            | Request::Acquire { .. }
            | Request::Release { .. }),
            _,
        )
        | (request, Outcome::No(_)) => request.key().into_iter().collect(),
        _ => Vec::new(),
    }
}

/// Whether two committed transactions of different sessions overlapped on an object that one of them wrote. If none
/// did, the execution was effectively serial, and any store would pass.
pub(super) fn transactions_met(history: &History) -> bool {
    let mut ends: BTreeMap<Key, SessionEnds> = BTreeMap::new();
    history.operations.iter().filter(|operation| matches!(operation.outcome, Outcome::Ok(_))).any(|operation| {
        let (writes, reads) = (written(operation), seen(operation));
        let mut use_of = |key: &Key, is_write: bool| {
            let ends = ends.entry(*key).or_default();
            let others = [Some(&ends.of_writes), is_write.then_some(&ends.of_reads)];
            let has_met = others.into_iter().flatten().any(|uses| uses.overlap(operation));
            if is_write { &mut ends.of_writes } else { &mut ends.of_reads }.add(operation);
            has_met
        };
        let has_met = writes.filter(|key| use_of(key, true)).count();
        has_met + reads.iter().filter(|key| use_of(key, false)).count() > 0
    })
}

/// The latest end times of the writes and of the reads of an object so far.
#[derive(Default)]
struct SessionEnds {
    of_writes: LastTwo,
    of_reads: LastTwo,
}

/// The latest end time with its session, and the latest end time of any other session.
#[derive(Default)]
struct LastTwo {
    last: Option<(Time, u64)>,
    other: Option<Time>,
}

impl LastTwo {
    fn add(&mut self, operation: &Operation) {
        let (completed, session) = (operation.completed, operation.session);
        match self.last {
            Some((last, by)) if by == session => self.last = Some((last.max(completed), session)),
            Some((last, _)) if completed > last => {
                self.other = Some(last);
                self.last = Some((completed, session));
            }
            Some(_) => self.other = self.other.max(Some(completed)),
            None => self.last = Some((completed, session)),
        }
    }

    /// Whether an operation of another session is still running when this one begins.
    fn overlap(&self, operation: &Operation) -> bool {
        let other = match self.last {
            Some((last, by)) if by != operation.session => Some(last),
            _ => self.other,
        };
        other.is_some_and(|end| end >= operation.invoked)
    }
}

/// The earliest invocation of an acknowledged write, and the earliest by any other session.
#[derive(Default)]
struct FirstWrites {
    first: Option<(Time, u64)>,
    other: Option<Time>,
}

impl FirstWrites {
    fn add(&mut self, invoked: Time, session: u64) {
        match self.first {
            Some((first, by)) if invoked < first => {
                if by != session {
                    self.other = Some(first);
                }
                self.first = Some((invoked, session));
            }
            Some((_, by)) if by == session => {}
            Some(_) => self.other = Some(self.other.map_or(invoked, |other| other.min(invoked))),
            None => self.first = Some((invoked, session)),
        }
    }

    /// The earliest invocation by another session than this one.
    fn not_by(&self, session: u64) -> Option<Time> {
        match self.first {
            Some((first, by)) if by != session => Some(first),
            _ => self.other,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::testing::{draws, history, perform};
    use super::*;

    #[test]
    fn a_session_can_miss_its_own_earlier_write() {
        let check = |text: &str, expected: bool| assert_eq!(could_see_a_write(&history(text)), expected, "{text}");
        check("1 w1 ok 0 1\n1 r ok1 2 3", true);
        check("1 r ok1 0 3\n2 w1 ok 1 2", true);
        check("1 r ok0 0 1\n1 w1 ok 1 2", false);
        check("1 c0>1 ok 0 1", false);
        check("1 w1@1 ok 0 1\n1 r@2 ok0 2 3", false);
        check("1 w1 ok 0 1\n1 r info 2 3", false);
    }

    #[test]
    fn a_foreign_write_is_of_another_session() {
        let check =
            |text: &str, expected: bool| assert_eq!(could_see_a_foreign_write(&history(text)), expected, "{text}");
        check("", false);
        check("1 w1 ok 0 1\n1 r ok1 2 3", false);
        check("1 w1 ok 0 1\n2 r ok1 2 3", true);
        check("1 w1 ok 0 1\n2 r ok0 0 1", true);
        check("1 w1@1 ok 0 1\n2 r@2 ok0 2 3", false);
        check("2 r ok0 0 1\n1 w1 ok 2 3", false);
        check("1 w1 info 0 1\n2 r ok1 2 3", false);
        check("1 w1 ok 0 1\n2 r info 2 3", false);
        check("1 w1 ok 0 1\n2 c4>5 no1 2 3", true);
        check("1 w1 ok 0 1\n2 w2 ok 2 3", false);
        check("1 +1 ok 0 1\n2 r ok[1] 2 3", true);
        check("1 i1 ok 0 1\n1 r ok[1] 2 3", false);
        check("1 a1 ok 0 1\n2 r ok1 2 3", true);
        check("1 a1 ok 0 1\n1 r ok1 2 3", false);
        check("1 e1 ok 0 1\n2 d ok1 2 3", true);
        check("1 e1 ok 0 1\n2 e2 ok 2 3", false);
        check("1 l ok1 0 1\n2 l no0 2 3", true);
    }

    #[test]
    fn only_writes_of_two_sessions_can_be_in_conflict() {
        let check = |text: &str, expected: bool| assert_eq!(could_see_a_conflict(&history(text)), expected, "{text}");
        check("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok2 4 5", false);
        check("1 w1 ok 0 1\n2 w2 ok 2 3\n1 r ok2 4 5", true);
        check("1 w1 ok 0 1\n3 r ok1 2 3\n2 w2 ok 4 5", false);
        check("1 w1@1 ok 0 1\n2 w2@2 ok 2 3\n3 r@1 ok1 4 5", false);
        check("1 w1 ok 0 1\n2 w2 info 2 3\n3 r ok1 4 5", false);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_three_are_found_if_there_are_any(draws in draws(0..12, 2, 3)) {
            let history = perform(&draws, false);
            let writes = || history.operations.iter().filter(|operation| is_acknowledged_change(operation));
            let expected = history.operations.iter().any(|read| {
                let seen = |o: &&partita_load::Operation| o.request.key() == read.request.key() && read.completed >= o.invoked;
                let sessions: std::collections::BTreeSet<u64> = writes().filter(seen).map(|o| o.session).collect();
                read.outcome.is_answered() && read.request.kind() != "write" && sessions.len() > 1
            });
            prop_assert_eq!(could_see_a_conflict(&history), expected);
        }

        #[test]
        fn the_pair_is_found_if_there_is_one(draws in draws(0..12, 2, 3)) {
            let history = perform(&draws, false);
            let answered = || history.operations.iter().filter(|operation| operation.outcome.is_answered());
            let reads = |o: &&partita_load::Operation| o.request.kind() != "write";
            let expected = answered().filter(|o| is_acknowledged_change(o)).any(|write| {
                let foreign = |r: &partita_load::Operation| r.session != write.session && r.request.key() == write.request.key();
                answered().filter(reads).any(|read| foreign(read) && read.completed >= write.invoked)
            });
            prop_assert_eq!(could_see_a_foreign_write(&history), expected);
        }
    }
}
