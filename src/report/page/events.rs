//! The events of a run as columns, and the selection shown when there are too many.
//!
//! Messages, lanes, roles and chains of causes are found from them in the browser. A message is the record of its end, whose
//! cause is the record of its sending.

use std::collections::BTreeSet;
use std::rc::Rc;

use serde_json::{Value, json};

use partita_host::{CallId, Tag};
use partita_kernel::{Fact, Gather, Record, Table, Trace};
use partita_load::Recording;

use super::super::json::integer;
use super::super::trace::clock_change;
use super::lazy_json::LazyJson;
use super::texts::TextPool;

/// With more events than this, some are left out.
pub(super) const MOST_EVENTS: usize = 400_000;

/// The node number of an event that concerns no node.
const NO_NODE: i64 = -1;

/// The columns of the events, one number per event and column:
///
/// | column | |
/// |---|---|
/// | `t` | nanoseconds since the event before |
/// | `tag` | the number of its [`Tag`] |
/// | `node`, `peer` | nodes by number; -1 where the tag has none |
/// | `cause` | how many events back its cause stands; 0 for none |
/// | `label` | its kind and content in the table of texts, with a tab between them; of a drop, after another tab, the fault's name; of a clock, the change's unit |
/// | `number` | a call (request, answer, call_timeout), a fault's place (cut, heal, disturb), why a message died (drop), an epoch (role), an incarnation (start), silent or not (crash), the change (clock), a class (token); else 0 |
///
/// `total` and `messages_total` count the events of the run and the messages of its trace. `dropped_calls` maps each dropped
/// request or answer to its call.
pub(super) fn events<'a>(
    trace: &'a Trace,
    faults: Vec<u64>,
    evidence: &BTreeSet<CallId>,
    texts: &mut TextPool,
) -> LazyJson<'a> {
    let records = trace.records();
    let kept = Rc::new(shown(trace, evidence, MOST_EVENTS));
    let (mut labels, mut dropped_calls) = (Vec::with_capacity(kept.len()), Vec::new());
    // Most labels recur, and a lookup by number is faster than one by text.
    let mut known = Table::<u32, u32>::new();
    for (index, &number) in kept.iter().enumerate() {
        let Record { fact, label, .. } = &records[number];
        if fact.tag == Tag::Clock as u8 {
            labels.push(texts.id(clock_change(fact).1));
        } else if let Some(&id) = known.get(label.number()) {
            labels.push(id);
        } else {
            let id = texts.id(trace.label(*label));
            known.insert(label.number(), id);
            labels.push(id);
        }

        if fact.tag == Tag::Drop as u8 {
            dropped_calls.extend(CallId::of_dropped(trace.label(*label)).map(|call| (index, integer(call.number()))));
        }
    }

    let messages = records.iter().filter(|record| is_message(record)).count();
    let total = if trace.is_keeping() { trace.digest().count() } else { 0 };
    let totals = json!({ "total": total, "messages_total": messages, "dropped_calls": dropped_calls });
    let time = |number: usize| records[number].fact.time.as_nanos();
    let fact = |kept: &[usize], index: usize| &records[kept[index]].fact;
    let columns = [
        (
            "t",
            column(&kept, move |kept, index| {
                integer(time(kept[index]) - kept[..index].last().map_or(0, |&it| time(it)))
            }),
        ),
        ("tag", column(&kept, move |kept, index| fact(kept, index).tag)),
        ("node", column(&kept, move |kept, index| nodes(fact(kept, index)).0)),
        ("peer", column(&kept, move |kept, index| nodes(fact(kept, index)).1)),
        ("cause", column(&kept, |kept, index| distance_of_cause(records, kept, index))),
        ("label", LazyJson::of_items(labels)),
        ("number", column(&kept, move |kept, index| meaning(fact(kept, index), &faults))),
    ];
    LazyJson::with(totals, columns)
}

/// Returns a column whose cells follow from the numbers of the shown events and a place among them.
fn column<'a, T: Into<Value>>(kept: &Rc<Vec<usize>>, cell: impl Fn(&[usize], usize) -> T + 'a) -> LazyJson<'a> {
    let kept = Rc::clone(kept);
    LazyJson::column(kept.len(), move |index| cell(&kept, index))
}

fn nodes(fact: &Fact) -> (i64, i64) {
    let is_about_nodes = Tag::from_number(fact.tag).is_some_and(Tag::is_about_nodes);
    if is_about_nodes { (fact.a.into(), fact.b.into()) } else { (NO_NODE, NO_NODE) }
}

/// Returns how many shown events back the nearest shown cause of one stands, or 0 if it has none.
fn distance_of_cause(records: &[Record], kept: &[usize], index: usize) -> usize {
    // The cause cannot stand further back among the shown events than it does in the trace.
    let place = |number: usize| {
        let first = index.saturating_sub(kept[index] - number);
        kept[first..index].binary_search(&number).ok().map(|place| first + place)
    };
    cause(records, kept[index], place).map_or(0, |cause| index - cause)
}

/// Returns the calls that these operations made.
pub(super) fn calls_of(recording: &Recording, operations: &BTreeSet<usize>) -> BTreeSet<CallId> {
    operations.iter().filter_map(|&operation| recording.calls.get(operation)).flatten().copied().gather()
}

/// Returns the indices of the events to show, ascending. If there are more than `most`, keeps the changes to nodes
/// and links, every n-th other event, the events of `evidence`, and their causes.
fn shown(trace: &Trace, evidence: &BTreeSet<CallId>, most: usize) -> Vec<usize> {
    let records = trace.records();
    if records.len() <= most {
        return (0..records.len()).collect();
    }
    let step = records.len().div_ceil(most / 2);
    let before = |&number: &usize| records[number].cause.and_then(|cause| usize::try_from(cause).ok());
    let mut is_kept = vec![false; records.len()];
    for (number, record) in records.iter().enumerate() {
        if number % step == 0 || is_structure(record) {
            std::iter::successors(Some(number), before).take(2).for_each(|number| is_kept[number] = true);
        } else if call(trace, record).is_some_and(|call| evidence.contains(&call)) {
            for number in std::iter::successors(Some(number), before) {
                if std::mem::replace(&mut is_kept[number], true) {
                    break;
                }
            }
        }
    }
    (0..records.len()).filter(|&number| is_kept[number]).collect()
}

/// The place of the nearest shown event that led to this one.
fn cause(records: &[Record], number: usize, place: impl Fn(usize) -> Option<usize>) -> Option<usize> {
    let before = |&number: &usize| records[number].cause.and_then(|cause| usize::try_from(cause).ok());
    std::iter::successors(before(&number), before).find_map(place)
}

fn meaning(fact: &Fact, faults: &[u64]) -> Value {
    let Some(tag) = Tag::from_number(fact.tag) else { return json!(0) };
    match tag {
        Tag::Cut | Tag::Heal | Tag::Disturb => json!(faults.iter().position(|&fault| fault == fact.c)),
        Tag::Drop => json!(fact.c % 16),
        Tag::Clock => json!(fact.c.cast_signed()),
        Tag::Token => json!(fact.a),
        Tag::Request | Tag::Answer | Tag::CallTimeout | Tag::Role | Tag::Start | Tag::Crash => integer(fact.c),
        _ => json!(0),
    }
}

/// The call that a record is about, if it is about one.
fn call(trace: &Trace, record: &Record) -> Option<CallId> {
    match Tag::from_number(record.fact.tag)? {
        Tag::Request | Tag::Answer | Tag::CallTimeout => Some(CallId::from_number(record.fact.c)),
        Tag::Drop => CallId::of_dropped(trace.label(record.label)),
        _ => None,
    }
}

/// Whether a record is the end of a message between two nodes.
fn is_message(record: &Record) -> bool {
    let tag = Tag::from_number(record.fact.tag);
    let is_end = matches!(tag, Some(Tag::Deliver | Tag::Drop | Tag::Request | Tag::Answer));
    is_end && record.fact.a != record.fact.b
}

/// Whether a record changes the state of a node or a link, as opposed to being traffic.
fn is_structure(record: &Record) -> bool {
    use Tag::{Clock, Crash, Cut, Disturb, Heal, Pause, Ready, Resume, Role, Start};
    let tag = Tag::from_number(record.fact.tag);
    matches!(tag, Some(Start | Crash | Pause | Resume | Cut | Heal | Disturb | Clock | Ready | Role))
}

#[cfg(test)]
mod tests {
    use super::*;
    use partita_kernel::Time;

    fn fact(at: u64, tag: Tag, a: u32, b: u32, c: u64) -> Fact {
        Fact { time: Time::from_nanos(at), tag: tag as u8, a, b, c, payload: 0 }
    }

    #[test]
    fn columns_say_when_who_why_and_what() {
        let mut trace = Trace::keeping();
        trace.enter(fact(5, Tag::Token, 8, 8, 0), None, "");
        trace.enter(fact(7, Tag::Drop, 0, 1, 3 * 16 + 1), Some(0), "request\tcall 6: read k1");
        trace.enter(fact(7, Tag::Cut, 0, 0, 77), None, "");
        trace.enter(fact(9, Tag::Request, 0, 1, 4), Some(0), "read\tread k1");
        let mut texts = TextPool::default();
        let columns = events(&trace, vec![70, 77], &BTreeSet::new(), &mut texts);
        let expected = json!({
            "total": 4, "messages_total": 2,
            "t": [5, 2, 0, 2], "tag": [21, 2, 13, 3], "node": [-1, 0, -1, 0], "peer": [-1, 1, -1, 1],
            "cause": [0, 1, 0, 3], "label": [0, 1, 0, 2], "number": [8, 1, 1, 4], "dropped_calls": [[1, 6]],
        });
        assert_eq!(json!(columns), expected);
    }

    #[test]
    fn of_too_many_events_a_share_is_shown_with_causes_and_evidence() {
        let mut trace = Trace::keeping();
        for number in 0..1000 {
            match number {
                300 => trace.enter(fact(number, Tag::Crash, 0, 0, 0), None, ""),
                301 => trace.enter(fact(number, Tag::Request, 0, 1, 9), Some(298), "read\tread k1"),
                _ => trace.enter(fact(number, Tag::Deliver, 0, 1, 0), number.checked_sub(1), "m"),
            };
        }
        let kept = shown(&trace, &BTreeSet::from([CallId::from_number(9)]), 900);
        assert!(kept.len() < 900, "{} are shown", kept.len());
        assert!([300, 301, 298, 297].iter().all(|number| kept.contains(number)), "{kept:?}");
        let without = shown(&trace, &BTreeSet::new(), 100);
        assert!(without.contains(&300) && !without.contains(&301));
        assert_eq!(cause(trace.records(), 301, |number| (number == 290).then_some(7)), Some(7));
    }
}
