use crate::final_state::Replica;
use std::slice::from_ref;

use proptest::prelude::*;

use super::super::testing::{draws, history, kinds, perform_on, value, with_siblings};
use super::*;

fn end(values: &[i64]) -> LiveReplicas {
    end_with(&values.iter().map(|&held| value(held)).collect::<Vec<_>>())
}

fn end_with(values: &[Value]) -> LiveReplicas {
    let replica = |(index, held): (usize, &Value)| Replica {
        node: format!("store-{index}"),
        entries: if *held == Value::Nil { vec![] } else { vec![(Key(0), 1, held.clone())] },
        ..Replica::default()
    };
    LiveReplicas::from_reports(&values.iter().enumerate().map(replica).collect::<Vec<_>>())
}

#[test]
fn what_failed_or_was_replaced_does_not_come_back() {
    let check = |text: &str, values: &[Value], expected: &[u64]| {
        let history = history(text);
        let found = resurrected(&history, &end_with(values)).found;
        let numbers: Vec<u64> = found.iter().map(|found| history.operations[found.write].number).collect();
        assert_eq!(numbers, expected, "{text} then {values:?}");
    };
    let (one, two) = (value(1), value(2));
    let failed = "1 w1 ok 0 1\n1 w2 fail 2 3";
    check(failed, &[one.clone(), one.clone()], &[]);
    check(failed, &[one.clone(), two.clone()], &[1]);
    check(failed, &[], &[]);
    check("1 w2 info 0 1\n2 w2 fail 2 3", from_ref(&two), &[]);
    check("1 +1 ok 0 1\n1 +2 fail 2 3", &[Value::List(vec![1, 2])], &[1]);
    check("1 +1 ok 0 1\n1 +2 fail 2 3", &[Value::List(vec![1])], &[]);
    // A write that was read is gone and the older value is back. The write's outcome does not matter.
    let read = "1 w1 ok 0 1\n1 w2 info 2 3\n2 r ok2 4 5";
    check(read, &[one.clone(), one.clone()], &[1]);
    check(read, &[one.clone(), two.clone()], &[]);
    check("1 w1 ok 0 1\n1 w2 info 2 3\n2 r ok1 4 5", from_ref(&one), &[]);
    check("1 w1 ok 0 1\n1 w2 ok 2 3\n2 r ok2 4 5", from_ref(&one), &[1]);
    check("1 w1 ok 0 1\n3 w2 ok 0 3\n2 r ok2 4 5", &[one], &[]);
    check("1 +1 ok 0 1\n1 +2 info 2 3\n2 r ok[1,2] 4 5", &[Value::List(vec![1])], &[1]);
}

#[test]
fn a_write_is_lost_if_only_older_states_are_left() {
    let check = |text: &str, values: &[i64], expected: &[u64]| {
        let history = history(text);
        let lost = lost_writes(&history, &end(values)).found;
        let numbers: Vec<u64> = lost.iter().map(|lost| history.operations[lost.write].number).collect();
        assert_eq!(numbers, expected, "{text} then {values:?}");
    };
    let two = "1 w1 ok 0 1\n1 w2 ok 2 3";
    check(two, &[2], &[]);
    check(two, &[1], &[1]);
    check(two, &[0], &[0, 1]);
    check(two, &[1, 2], &[]);
    check(two, &[1, 0], &[1]);
    check(two, &[7], &[]);
    check(two, &[], &[]);
    // Concurrent writes may end in either order.
    check("1 w1 ok 0 5\n2 w2 ok 4 6", &[1], &[]);
    // An unknown write is never lost; its value may come late.
    check("1 w1 ok 0 1\n2 w2 info 2 3", &[1], &[]);
    check("2 w2 info 0 1\n1 w1 ok 2 3", &[2], &[]);
    check("1 w1 ok 0 1\n2 c1>2 ok 2 3", &[1], &[1]);
    check("1 w1 ok 0 1\n2 w2 fail 2 3", &[0], &[0]);
    // Back-to-back writes of one session are ordered.
    check("1 w1 ok 0 1\n1 w2 ok 1 2", &[1], &[1]);
    // Without a live replica, reads are the evidence.
    check("1 w1 ok 0 1\n2 r ok0 2 3", &[], &[0]);
    check("1 w1 ok 0 1\n2 r ok0 2 3\n2 r ok1 4 5", &[], &[]);
    check("1 w1 ok 0 1\n2 r ok0 2 6\n3 r ok1 1 4", &[], &[]);
    check("1 w1 ok 0 1\n2 r ok1 2 3\n3 r ok0 4 5", &[], &[0]);
    check("1 w1 ok 0 1\n2 c5>6 no0 2 3", &[], &[0]);
    // The final state outweighs reads.
    check("1 w1 ok 0 1\n2 r ok0 2 3", &[1], &[]);
}

#[test]
fn elements_and_siblings_are_looked_for() {
    let check = |text: &str, values: &[Value], expected: &[u64]| {
        let history = history(text);
        let answer = lost_writes(&history, &end_with(values));
        let number = |lost: &WriteAnomaly| history.operations[lost.write].number;
        assert_eq!(answer.found.iter().map(number).collect::<Vec<_>>(), expected, "{text} then {values:?}");
    };
    let list = |elements: &[i64]| Value::List(elements.to_vec());
    let both = |one: Value, other: Value| Value::Siblings(vec![one, other]);
    let log = "1 +1 ok 0 1\n2 +2 ok 0 3\n3 +3 info 0 3\n4 +4 fail 0 3";
    check(log, &[list(&[1, 2])], &[]);
    check(log, &[list(&[2]), list(&[1])], &[]);
    check(log, &[list(&[1]), Value::Nil], &[1]);
    check(log, &[Value::Nil], &[0, 1]);
    check(log, &[both(list(&[1]), list(&[2]))], &[]);
    check("1 i1 ok 0 1\n2 r ok0 2 3", &[], &[0]);
    check("1 i1 ok 0 1\n2 r ok0 2 6\n3 r ok[1] 1 4", &[], &[]);
    let register = "1 w1 ok 0 1\n1 w2 ok 2 3\n1 w3 ok 4 5";
    check(register, &[both(value(1), value(2))], &[2]);
    check(register, &[both(value(1), value(3))], &[]);
    check("1 w1 ok 0 1\n2 r ok0|1 2 3", &[], &[]);
    // The kind of this object is unknown.
    check("1 i1 ok 0 1\n1 w2 ok 2 3", &[Value::Nil], &[]);
}

#[test]
fn the_evidence_of_a_missing_element_is_a_sentence() {
    let history = history("1 +1 ok 0 1\n1 +2 ok 2 3");
    let lost = lost_writes(&history, &end_with(&[Value::List(vec![1])])).found.remove(0);
    let expected = "s-1 appends 2 (2s, acknowledged at 3s), but at the end store-0 holds [1] for k0.";
    assert_eq!(lost.evidence.to_string(), expected);
    let end = end_with(&[Value::List(vec![1])]);
    let edge = lost_writes_at(&history, &end, &|_| true, &|_| false, &|_| true).found[0].link(&history);
    assert_eq!((edge.from, edge.to, edge.kind, edge.key), (1, None, "lost", Some(Key(0))));
}

#[test]
fn the_evidence_is_a_sentence() {
    let history = history("1 w1 ok 0 1\n1 w2 ok 2 3");
    let lost = lost_writes(&history, &end(&[0, 1, 1])).found.remove(0);
    assert_eq!(
        lost.evidence.to_string(),
        "s-1 writes 2 (2s, acknowledged at 3s), but at the end store-0 holds nil, store-1 and store-2 hold 1 for k0, \
         and 1 is older: s-0 writes 1 (0s, acknowledged at 1s)."
    );
}

/// A naive oracle for lost writes, with reads as the only evidence.
fn naive(history: &History) -> Vec<usize> {
    let operations = &history.operations;
    let all: Vec<usize> = (0..operations.len()).collect();
    let object = ObjectWrites { history, writers: Writers::among(history, &all), operations: all.clone() };
    let shows = |read: usize, write: usize| object.seen(read).map(|value| object.is_older(value, write));
    let is_lost = |&write: &usize| {
        let acknowledged = is_acknowledged_write(&operations[write]);
        let newer = || all.iter().filter(|&&read| shows(read, write) == Some(false));
        let missed = |&read: &usize| {
            object.precedes(write, read)
                && shows(read, write) == Some(true)
                && newer().all(|&other| object.precedes(other, read))
        };
        acknowledged && all.iter().any(missed)
    };
    all.iter().copied().filter(|write| is_lost(write) || is_one_append_too_many(&object, *write)).collect()
}

/// Whether the last reads show the element of an append, but only as often as earlier appends account for.
fn is_one_append_too_many(object: &ObjectWrites, write: usize) -> bool {
    let operations = &object.history.operations;
    let partita_host::Request::Append { element, .. } = operations[write].request else { return false };
    let reads = (0..operations.len()).filter(|&read| object.seen(read).is_some());
    let Some(last) = reads.clone().max_by_key(|&read| operations[read].invoked) else { return false };

    let count = |value| siblings(value).iter().filter_map(elements).flatten().filter(|&&it| it == element).count();
    let copies = reads
        .filter(|&read| !object.precedes(read, last))
        .filter_map(|read| object.seen(read))
        .map(count)
        .max()
        .unwrap();

    let is_due = |other: usize| {
        operations[other].request == operations[write].request
            && is_acknowledged_write(&operations[other])
            && object.precedes(other, last)
    };
    let order = |other: usize| (operations[other].completed, other);
    let earlier = (0..operations.len()).filter(|&other| is_due(other) && order(other) < order(write)).count();
    is_due(write) && copies > 0 && earlier >= copies
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn lost_writes_are_those_of_the_definition(draws in draws(0..30, 1, 4), unique: bool, kind in kinds()) {
        let history = with_siblings(perform_on(&draws, unique, kind));
        let lost: Vec<usize> = lost_writes(&history, &LiveReplicas::default()).found.iter().map(|l| l.write).collect();
        prop_assert_eq!(lost, naive(&history));
    }
}
