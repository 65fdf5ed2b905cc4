//! The fate of each element of a set that is read repeatedly, as in Jepsen's checker `set-full`.
//!
//! An element is *known* once its insertion is acknowledged or a read returns it. The reads that began last decide its fate. If
//! the last read contains the element, it *lasts*. If the last reads lack it and began after it was known, it is *lost*.
//! Otherwise it was *never read*. A lasting element is *stale* if it was missing from a read that began after it was known.

use std::collections::{BTreeMap, BTreeSet};

use crate::precedence::objects;
use crate::sentence::{clause, count};
use partita_host::{Key, Request, Value};
use partita_kernel::{Arrange, Gather, Span, Time};
use partita_load::{History, Operation, Outcome};

/// The fate of an element.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ElementFate {
    /// The read that began last contains the element.
    Lasting,
    /// The element was known, but the last reads lack it.
    Lost,
    /// No read began after the element was known.
    NeverRead,
}

/// An element, and what reads show of it. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SetElement {
    /// The element.
    pub element: i64,
    /// The element's first insertion.
    pub inserted: usize,
    /// The element's fate.
    pub fate: ElementFate,
    /// The time at which the element became known.
    pub known: Option<Time>,
    /// The last read, in invocation order, that contains the element.
    pub last_present: Option<usize>,
    /// The last read, in invocation order, that lacks the element and began after its insertion began.
    pub last_absent: Option<usize>,
    /// For a lasting element, the time from when it became known to the start of the last read that lacked it.
    pub stale: Option<Span>,
}

/// The result of checking the sets of a history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct SetReport {
    /// Every element whose insertion was attempted.
    pub elements: Vec<SetElement>,
    /// The elements that a read returned more than once: the set, the element, the number of copies and the read.
    pub duplicated: Vec<(Key, i64, usize, usize)>,
}

/// Follows each element of each set through the reads.
pub fn set_full(history: &History) -> SetReport {
    let mut report = SetReport::default();
    for (key, operations) in objects(history) {
        let mut life = Life::new(history, key, &operations);
        life.follow();
        report.elements.extend(life.elements);
        report.duplicated.extend(life.duplicated);
    }
    report
}

/// The elements of one set, followed through its reads.
struct Life<'h> {
    history: &'h History,
    key: Key,
    /// The elements, sorted by value.
    elements: Vec<SetElement>,
    /// The answered reads with what they found, in the order of invocation.
    reads: Vec<(usize, &'h [i64])>,
    duplicated: Vec<(Key, i64, usize, usize)>,
}

impl<'h> Life<'h> {
    fn new(history: &'h History, key: Key, operations: &[usize]) -> Self {
        let mut elements: BTreeMap<i64, SetElement> = BTreeMap::new();
        let mut reads = Vec::new();
        for &index in operations {
            let Operation { request, outcome, completed, .. } = &history.operations[index];
            match (request, outcome) {
                (Request::Read { .. }, Outcome::Ok(Value::List(found))) => reads.push((index, found.as_slice())),
                (Request::Read { .. }, Outcome::Ok(Value::Nil)) => reads.push((index, &[][..])),
                (&Request::Insert { element, .. }, outcome) => {
                    let inserted = elements.entry(element).or_insert(SetElement {
                        element,
                        inserted: index,
                        fate: ElementFate::NeverRead,
                        known: None,
                        last_present: None,
                        last_absent: None,
                        stale: None,
                    });
                    if matches!(outcome, Outcome::Ok(_)) {
                        inserted.known = earlier(inserted.known, *completed);
                    }
                }
                _ => {}
            }
        }
        Self { history, key, elements: elements.into_values().collect(), reads, duplicated: Vec::new() }
    }

    fn invoked(&self, operation: usize) -> Time {
        self.history.operations[operation].invoked
    }

    /// Scans the reads from last to first. An element stays in `waiting` until a read lacks it or began before its insertion.
    fn follow(&mut self) {
        let mut waiting: BTreeSet<usize> = (0..self.elements.len()).gather();
        let mut by_insertion: Vec<usize> = (0..self.elements.len()).collect();
        by_insertion.arrange_by_key(|&place| self.invoked(self.elements[place].inserted));
        for (read, found) in std::mem::take(&mut self.reads).into_iter().rev() {
            let (invoked, completed) = (self.invoked(read), self.history.operations[read].completed);
            while let Some(&last) = by_insertion.last()
                && self.invoked(self.elements[last].inserted) > invoked
            {
                by_insertion.pop();
                waiting.remove(&last);
            }
            let mut present = BTreeSet::new();
            for same in found.chunk_by(|one, other| one == other) {
                let Ok(place) = self.elements.binary_search_by_key(&same[0], |element| element.element) else {
                    continue;
                };
                if same.len() > 1 {
                    self.duplicated.push((self.key, same[0], same.len(), read));
                }
                // A read that completed before the insertion began cannot have seen the element.
                if completed < self.invoked(self.elements[place].inserted) {
                    continue;
                }
                let element = &mut self.elements[place];
                element.known = earlier(element.known, completed);
                element.last_present.get_or_insert(read);
                if waiting.contains(&place) {
                    present.insert(place);
                }
            }
            if present.len() < waiting.len() {
                for place in std::mem::replace(&mut waiting, present) {
                    if !waiting.contains(&place) {
                        self.elements[place].last_absent = Some(read);
                    }
                }
            }
        }
        self.duplicated.reverse();
        for place in 0..self.elements.len() {
            let SetElement { known, last_present, last_absent, .. } = self.elements[place];
            let began = |read: Option<usize>| read.map(|read| (self.invoked(read), read));
            let (present, absent) = (began(last_present), began(last_absent));
            let fate = if present > absent {
                ElementFate::Lasting
            } else if absent.is_some_and(|(absent, _)| known.is_some_and(|known| known < absent)) {
                ElementFate::Lost
            } else {
                ElementFate::NeverRead
            };
            let missing = known.zip(absent).filter(|&(known, (absent, _))| known < absent);
            let stale = missing.map(|(known, (absent, _))| absent.since(known));
            let element = &mut self.elements[place];
            element.fate = fate;
            element.stale = stale.filter(|_| fate == ElementFate::Lasting);
        }
    }
}

fn earlier(known: Option<Time>, at: Time) -> Option<Time> {
    Some(known.map_or(at, |known| known.min(at)))
}

impl SetReport {
    /// How many elements have this fate.
    pub fn count(&self, fate: ElementFate) -> usize {
        self.elements.iter().filter(|element| element.fate == fate).count()
    }

    /// Returns the worst anomaly: its name, a sentence that describes it, and its operations. Stale elements count only if
    /// `is_strict`.
    pub fn worst(&self, history: &History, is_strict: bool) -> Option<(&'static str, String, Vec<usize>)> {
        let told = |operation: usize| clause(history, operation).to_string();
        let shown_by = |element: &SetElement| {
            let reads = element.last_present.into_iter().chain(element.last_absent);
            let mut operations: Vec<usize> = reads.chain([element.inserted]).collect();
            operations.sort_unstable();
            operations
        };
        let lost: Vec<&SetElement> =
            self.elements.iter().filter(|element| element.fate == ElementFate::Lost).collect();
        if let Some(first) = lost.first() {
            let seen =
                first.last_present.map_or("never read".to_owned(), |read| format!("last seen when {}", told(read)));
            let missing = first.last_absent.map_or_else(String::new, told);
            let story = format!(
                "{} lost; the first: {}; {seen}; missing since then: {missing}.",
                count(lost.len(), "element"),
                told(first.inserted)
            );
            return Some(("lost", story, shown_by(first)));
        }
        if let Some(&(_, element, times, read)) = self.duplicated.first() {
            let story = format!(
                "{} duplicated; the first: {element} appears {times} times: {}.",
                count(self.duplicated.len(), "element"),
                told(read)
            );
            return Some(("duplicated", story, vec![read]));
        }
        let stale = || self.elements.iter().filter(|element| element.stale.is_some());
        let first = stale().max_by_key(|element| element.stale).filter(|_| is_strict)?;
        let (span, missing) = (first.stale.unwrap_or_default(), first.last_absent.map_or_else(String::new, told));
        let story = format!(
            "{} stale; the stalest was missing for {span}: {}, but {missing}.",
            count(stale().count(), "element"),
            told(first.inserted)
        );
        Some(("stale", story, shown_by(first)))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::GrowOnly;
    use crate::models::tests::{draws, perform};
    use crate::testing::{cases, history};

    /// The fate of each element, and whether it is stale.
    fn fates(text: &str) -> Vec<(i64, ElementFate, bool)> {
        let found = set_full(&history(text));
        found.elements.iter().map(|element| (element.element, element.fate, element.stale.is_some())).collect()
    }

    #[test]
    fn what_reads_show_last_decides() {
        use ElementFate::{Lasting, Lost, NeverRead};
        let check = |text: &str, expected: &[(i64, ElementFate, bool)]| assert_eq!(fates(text), expected, "{text}");
        check("1 i7 ok 0 1", &[(7, NeverRead, false)]);
        check("1 i7 info 0 1\n2 r ok[] 2 3", &[(7, NeverRead, false)]);
        check("1 i7 ok 0 1\n2 r ok[7] 2 3", &[(7, Lasting, false)]);
        check("1 i7 ok 0 1\n2 r ok[] 2 3", &[(7, Lost, false)]);
        // A read concurrent with the insertion can prove the element present, but not absent.
        check("1 i7 ok 2 5\n2 r ok[7] 1 3", &[(7, Lasting, false)]);
        check("1 i7 ok 2 5\n2 r ok[] 3 6", &[(7, NeverRead, false)]);
        check("1 i7 info 2 5\n2 r ok[7] 3 4\n2 r ok[] 6 7", &[(7, Lost, false)]);
        // An element that is missing for a while is stale.
        check("1 i7 ok 0 1\n2 r ok[] 2 3\n2 r ok[7] 4 5", &[(7, Lasting, true)]);
        // Of two concurrent reads, the one that began last decides.
        check("1 i7 ok 0 1\n2 r ok[] 2 9\n3 r ok[7] 3 4", &[(7, Lasting, true)]);
        check("1 i7 ok 0 1\n1 i8 ok 2 3\n2 r ok[7,8] 4 5\n2 r ok[8] 6 7", &[(7, Lost, false), (8, Lasting, false)]);
        check("2 r ok[] 0 1\n1 i7 ok 2 3\n2 r ok[7] 4 5", &[(7, Lasting, false)]);
    }

    #[test]
    fn the_worst_is_told_first() {
        let check = |text: &str, is_strict: bool, expected: Option<&str>| {
            let history = history(text);
            let worst = set_full(&history).worst(&history, is_strict);
            assert_eq!(worst.map(|(_, story, _)| story).as_deref(), expected);
        };
        let stale = "1 i7 ok 0 1\n2 r ok[] 3 4\n2 r ok[7] 5 6";
        check(stale, false, None);
        check(
            stale,
            true,
            Some(
                "1 element stale; the stalest was missing for 2s: s-0 inserts 7 (0s, acknowledged at 1s), but s-1 reads [] (3s to 4s).",
            ),
        );
        check(
            "1 i7 ok 0 1\n2 r ok[7,7] 2 3",
            false,
            Some("1 element duplicated; the first: 7 appears 2 times: s-1 reads [7, 7] (2s to 3s)."),
        );
        check(
            "1 i7 ok 0 1\n2 r ok[7] 2 3\n2 r ok[] 4 5",
            false,
            Some(
                "1 element lost; the first: s-0 inserts 7 (0s, acknowledged at 1s); last seen when s-1 reads [7] (2s to 3s); missing since \
                 then: s-2 reads [] (4s to 5s).",
            ),
        );
    }

    /// A naive oracle that scans all reads for each element.
    fn literal(history: &History) -> Vec<(i64, ElementFate, bool)> {
        let reads: Vec<(&Operation, &[i64])> = history
            .operations
            .iter()
            .filter_map(|operation| match (&operation.request, &operation.outcome) {
                (Request::Read { .. }, Outcome::Ok(Value::List(found))) => Some((operation, found.as_slice())),
                (Request::Read { .. }, Outcome::Ok(_)) => Some((operation, &[][..])),
                _ => None,
            })
            .collect();
        let of_element = |element: i64| {
            let is_it =
                |o: &&Operation| matches!(o.request, Request::Insert { element: other, .. } if other == element);
            let inserts: Vec<&Operation> = history.operations.iter().filter(is_it).collect();
            let first = inserts.iter().map(|insert| insert.invoked).min()?;
            let has = |&&(read, found): &&(&Operation, &[i64])| found.contains(&element) && read.completed >= first;
            let lacks = |&&(read, found): &&(&Operation, &[i64])| !found.contains(&element) && read.invoked >= first;
            let acknowledged = inserts.iter().filter(|o| matches!(o.outcome, Outcome::Ok(_))).map(|o| o.completed);
            let known = acknowledged.chain(reads.iter().filter(has).map(|(read, _)| read.completed)).min();
            let began = |(read, _): &(&Operation, &[i64])| (read.invoked, read.number);
            let (present, absent) =
                (reads.iter().filter(has).map(began).max(), reads.iter().filter(lacks).map(began).max());
            let is_missing = absent.is_some_and(|(absent, _)| known.is_some_and(|known| known < absent));
            let fate = match (present > absent, is_missing) {
                (true, _) => ElementFate::Lasting,
                (false, true) => ElementFate::Lost,
                (false, false) => ElementFate::NeverRead,
            };
            Some((element, fate, fate == ElementFate::Lasting && is_missing))
        };
        (1..4).filter_map(of_element).collect()
    }

    fn request(kind: u8, element: i64) -> Request {
        let key = Key(0);
        if kind < 2 { Request::Read { key } } else { Request::Insert { key, element } }
    }

    fn answers(request: &Request) -> Vec<Outcome> {
        let subset = |bits: i64| Value::List((1..4).filter(|element| bits >> element & 1 == 1).collect());
        match request {
            Request::Read { .. } => (0..8).map(|bits| Outcome::Ok(subset(2 * bits))).collect(),
            _ => vec![Outcome::Ok(Value::Nil)],
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(1_000), ..ProptestConfig::default() })]

        #[test]
        fn each_element_is_followed_as_the_definition_has_it(draws in draws()) {
            let history = perform(&GrowOnly::Set, &draws, request, answers);
            let found = set_full(&history);
            let found: Vec<_> = found.elements.iter().map(|it| (it.element, it.fate, it.stale.is_some())).collect();
            prop_assert_eq!(found, literal(&history), "{:?}", history.operations);
        }
    }
}
