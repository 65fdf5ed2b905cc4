//! The contract of a counter whose replicas apply additions in any order. A sum must lie between the additions that certainly
//! preceded the request and those that may have preceded the answer (as in Jepsen's counter checker).

use crate::finding::{Text, text};
use crate::precedence::objects;
use crate::sentence::clause;
use partita_host::{Request, Value};
use partita_kernel::{Arrange, Time};
use partita_load::{History, Outcome};

pub(super) const IMPOSSIBLE_SUM: &str = "impossible sum";

/// The result of checking the counters of a history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CounterReport {
    /// The number of sums that were returned.
    pub sums: u64,
    /// The sums that no order of additions explains, or that lie outside the limits.
    pub out_of_bounds: Vec<OutOfBounds>,
}

/// A sum that is impossible or lies outside the limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OutOfBounds {
    /// The index of the operation that returned the sum.
    pub operation: usize,
    /// The sum.
    pub sum: i64,
    /// The smallest and the largest sum that the operation could have returned.
    pub possible: (i128, i128),
}

impl OutOfBounds {
    /// Returns the name of the anomaly: the sum is either impossible or only outside the limits.
    pub fn anomaly(&self) -> &'static str {
        if self.is_possible() { "sum beyond its limits" } else { IMPOSSIBLE_SUM }
    }

    fn is_possible(&self) -> bool {
        let (least, greatest) = self.possible;
        (least..=greatest).contains(&self.sum.into())
    }

    /// Describes the violation in a sentence.
    pub fn sentence(&self, history: &History) -> Text {
        let (least, greatest) = self.possible;
        let told = clause(history, self.operation);
        match self.is_possible() {
            true => text!("{}, which is outside the allowed range.", told),
            false if least == greatest => text!("{}, but the additions put the sum at {}.", told, Text::data(least)),
            false => text!(
                "{}, but the additions put the sum between {} and {}.",
                told,
                Text::data(least),
                Text::data(greatest)
            ),
        }
    }
}

/// Prefix sums of additions in time order, for a fast lookup of the total up to an instant.
#[derive(Default)]
struct Sums {
    at: Vec<(Time, i128)>,
}

impl Sums {
    fn add(&mut self, at: Time, delta: i128) {
        self.at.push((at, delta));
    }

    fn sum_up(&mut self) {
        self.at.sort_unstable();
        let mut sum = 0;
        for (_, delta) in &mut self.at {
            sum += *delta;
            *delta = sum;
        }
    }

    fn until(&self, is_before: impl Fn(Time) -> bool) -> i128 {
        let place = self.at.partition_point(|&(at, _)| is_before(at));
        place.checked_sub(1).map_or(0, |last| self.at[last].1)
    }
}

/// Whether all operations on an object are reads or additions.
pub(super) fn is_counter(history: &History, operations: &[usize]) -> bool {
    let request = |&index: &usize| &history.operations[index].request;
    operations.iter().map(request).all(|request| matches!(request, Request::Read { .. } | Request::Add { .. }))
}

/// Checks every sum that a counter returned against the additions and the given limits. Counters begin at `initial`.
pub fn counter_bounds(history: &History, initial: i64, limits: (Option<i64>, Option<i64>)) -> CounterReport {
    judged_sums(history, initial, limits).0
}

/// As [`counter_bounds`], and the indices of the operations that returned a sum.
pub(crate) fn judged_sums(
    history: &History,
    initial: i64,
    (at_least, at_most): (Option<i64>, Option<i64>),
) -> (CounterReport, Vec<usize>) {
    let (mut report, mut judged) = (CounterReport::default(), Vec::new());
    for operations in objects(history).into_values().filter(|operations| is_counter(history, operations)) {
        for found in sums_with_bounds(history, &operations, initial) {
            let is_allowed =
                at_least.is_none_or(|least| least <= found.sum) && at_most.is_none_or(|most| found.sum <= most);
            report.sums += 1;
            judged.push(found.operation);
            if !(found.is_possible() && is_allowed) {
                report.out_of_bounds.push(found);
            }
        }
    }
    report.out_of_bounds.arrange_by_key(|sum| sum.operation);
    (report, judged)
}

/// Returns the impossible sum of one counter that was answered first, if there is one.
pub(crate) fn first_impossible_sum(history: &History, operations: &[usize], initial: i64) -> Option<OutOfBounds> {
    let impossible = sums_with_bounds(history, operations, initial).into_iter().filter(|sum| !sum.is_possible());
    impossible.min_by_key(|sum| history.operations[sum.operation].completed)
}

/// Returns every sum that the operations on one counter returned, whether or not it lies within its bounds.
fn sums_with_bounds(history: &History, operations: &[usize], initial: i64) -> Vec<OutOfBounds> {
    // Certain additions are recorded at their completion time, possible additions at their invocation time.
    let [mut more, mut less, mut perhaps_more, mut perhaps_less] = [(); 4].map(|()| Sums::default());
    let mut sums: Vec<(usize, i64, i64)> = Vec::new();
    // Nil counts as 0, unless the object has only reads and so may be an unwritten register.
    let is_added_to = operations.iter().any(|&index| !history.operations[index].request.is_read());

    for &index in operations {
        let operation = &history.operations[index];
        match (&operation.request, &operation.outcome) {
            (Request::Read { .. }, Outcome::Ok(Value::Int(sum))) => sums.push((index, *sum, 0)),
            (Request::Read { .. }, Outcome::Ok(Value::Nil)) if is_added_to => sums.push((index, 0, 0)),
            (Request::Add { delta, .. }, outcome @ (Outcome::Ok(_) | Outcome::Info(_))) => {
                let (certainly, perhaps) =
                    if *delta > 0 { (&mut more, &mut perhaps_more) } else { (&mut less, &mut perhaps_less) };
                perhaps.add(operation.invoked, (*delta).into());
                if let Outcome::Ok(told) = outcome {
                    certainly.add(operation.completed, (*delta).into());
                    if let Value::Int(sum) = told {
                        sums.push((index, *sum, *delta));
                    }
                }
            }
            _ => {}
        }
    }
    [&mut more, &mut less, &mut perhaps_more, &mut perhaps_less].into_iter().for_each(Sums::sum_up);

    let mut bounded = Vec::with_capacity(sums.len());
    for (index, sum, own) in sums {
        let operation = &history.operations[index];
        let (asked, told) = (operation.invoked, operation.completed);
        // A sum that an addition returns certainly includes that addition.
        let (own_more, own_less) = (i128::from(own.max(0)), i128::from(own.min(0)));
        let least = more.until(|at| at < asked) + perhaps_less.until(|at| at <= told) + own_more;
        let greatest = perhaps_more.until(|at| at <= told) + less.until(|at| at < asked) + own_less;
        let possible = (least + i128::from(initial), greatest + i128::from(initial));
        bounded.push(OutOfBounds { operation: index, sum, possible });
    }
    bounded
}

/// Returns the operations on the objects that got additions and also other changes. [`counter_bounds`] skips these objects.
pub(crate) fn on_mixed_counters(history: &History) -> impl Iterator<Item = usize> {
    let is_addition = |&index: &usize| matches!(history.operations[index].request, Request::Add { .. });
    objects(history).into_values().filter(move |it| !is_counter(history, it) && it.iter().any(is_addition)).flatten()
}
