//! Finds the longest outage in one pass over the operations, so that a folded run need not keep them.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use partita_kernel::Time;
use partita_load::Operation;

use crate::model::scenario::Scenario;

/// An operation of a client. One that never got a session ends when its wait ended.
#[derive(Clone, Copy)]
pub(super) struct Demand {
    pub(super) client: u32,
    pub(super) is_write: bool,
    pub(super) due: Time,
    pub(super) end: Time,
    pub(super) is_answered: bool,
}

impl Demand {
    pub(super) fn of(operation: &Operation) -> Self {
        Self {
            client: operation.client,
            is_write: !operation.request.is_read(),
            due: operation.intended,
            end: operation.completed,
            is_answered: operation.outcome.is_answered(),
        }
    }
}

/// The searches for the longest outages of a run.
#[derive(Clone)]
pub(crate) struct OutageScans {
    /// For all clients, and then for each if there are several: a scan of all operations, and one of the writes.
    pub(super) by_subject: Vec<[OutageScan; 2]>,
}

impl OutageScans {
    pub(crate) fn new(scenario: &Scenario) -> Self {
        let scan = OutageScan::new(Time::ZERO + scenario.warm_up);
        let subjects = if scenario.clients.len() > 1 { 1 + scenario.clients.len() } else { 1 };
        Self { by_subject: vec![[scan.clone(), scan]; subjects] }
    }

    /// Adds an operation that was due no sooner than the earlier ones.
    pub(crate) fn add_operation(&mut self, operation: &Operation) {
        self.add(Demand::of(operation));
    }

    pub(super) fn add(&mut self, demand: Demand) {
        for subject in [0, 1 + demand.client as usize] {
            let Some([of_all, of_writes]) = self.by_subject.get_mut(subject) else { continue };
            of_all.add(demand);
            if demand.is_write {
                of_writes.add(demand);
            }
        }
    }
}

/// Finds the longest interval from the due time of an operation to the next answer to anyone, from `start` on. If no answer follows,
/// it lasts until the last failure. The operations come in the order of their due times.
#[derive(Clone)]
pub(super) struct OutageScan {
    start: Time,
    /// The answers that the scan has not passed yet.
    answers: BinaryHeap<Reverse<Time>>,
    /// The first due time that no answer has followed yet.
    waiting_since: Option<Time>,
    last_end: Option<Time>,
    longest: (Time, Time),
}

impl OutageScan {
    pub(super) const fn new(start: Time) -> Self {
        Self { start, answers: BinaryHeap::new(), waiting_since: None, last_end: None, longest: (start, start) }
    }

    pub(super) fn add(&mut self, demand: Demand) {
        self.pass_answers(demand.due);

        // An answer in the warm-up ends a wait too, but an operation that ends there begins none.
        if demand.is_answered {
            self.answers.push(Reverse(demand.end));
        }
        if demand.end < self.start {
            return;
        }

        // A fallback may answer at the very instant at which its operation is due.
        if !demand.is_answered || demand.end > demand.due {
            self.waiting_since.get_or_insert(demand.due);
        }
        self.last_end = self.last_end.max(Some(demand.end));
    }

    fn pass_answers(&mut self, until: Time) {
        while let Some(&Reverse(answer)) = self.answers.peek()
            && answer <= until
        {
            self.answers.pop();
            self.end_wait(answer);
        }
    }

    fn end_wait(&mut self, end: Time) {
        if let Some(begin) = self.waiting_since.take_if(|begin| *begin < end).map(|begin| begin.max(self.start))
            && end.since(begin) > self.longest.1.since(self.longest.0)
        {
            self.longest = (begin, end);
        }
    }

    /// Returns the longest outage, or `None` if there was no operation.
    pub(super) fn finish(mut self) -> Option<(Time, Time)> {
        self.pass_answers(Time::MAX);
        self.end_wait(self.last_end?);
        Some(self.longest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_in_the_warm_up_ends_the_wait_of_a_slower_operation() {
        // The warm-up ends at 10. One operation takes from 7 to 15, and another is answered at 9 or only at 12.
        for (other_end, outage) in [(9, [10, 10]), (12, [10, 12])] {
            let mut scan = OutageScan::new(Time::from_nanos(10));
            for times in [[7, 15], [8, other_end]] {
                let [due, end] = times.map(Time::from_nanos);
                scan.add(Demand { client: 0, is_write: false, due, end, is_answered: true });
            }
            assert_eq!(scan.finish(), Some(outage.map(Time::from_nanos).into()));
        }
    }
}
