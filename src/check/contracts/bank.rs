//! The contract of a bank: transfers conserve money, so every read of all accounts shows the same total. This is
//! Jepsen's bank test, which snapshot isolation passes.

use std::collections::BTreeSet;

use crate::sentence::{clause, count};
use partita_host::{Key, Request, Value};
use partita_kernel::Gather;
use partita_load::{History, Outcome};

/// A way in which a read of all accounts is wrong. If several apply, the first is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum BankAnomaly {
    /// The read has an account that appears neither in the first read nor in a transfer.
    UnexpectedAccount,
    /// The read has an account without a balance.
    NilBalance,
    /// The balances do not add up to the expected total.
    WrongTotal,
    /// The total is right, but an account is overdrawn.
    NegativeBalance,
}

impl BankAnomaly {
    /// All kinds of anomaly.
    pub const ALL: [Self; 4] = [Self::UnexpectedAccount, Self::NilBalance, Self::WrongTotal, Self::NegativeBalance];

    /// Returns the anomaly's name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::UnexpectedAccount => "unexpected account",
            Self::NilBalance => "nil balance",
            Self::WrongTotal => "wrong total",
            Self::NegativeBalance => "negative balance",
        }
    }
}

/// The result of checking a bank's history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BankReport {
    /// How many reads of accounts were answered.
    pub reads: u64,
    /// The expected total: the given one, or else that of the first read.
    pub total: Option<i128>,
    /// The reads that are wrong, as indices into the history, each with the total that it shows.
    pub wrong: Vec<(BankAnomaly, usize, i128)>,
}

/// Checks every read of the accounts. A read is a [`Request::Transaction`] of reads, and a transfer is one of
/// additions.
pub fn bank(history: &History, total: Option<i64>) -> BankReport {
    let mut report = BankReport { total: total.map(i128::from), ..BankReport::default() };
    let mut accounts: Option<BTreeSet<Key>> = None;
    for (index, operation) in history.operations.iter().enumerate() {
        let (Request::Transaction(parts), Outcome::Ok(Value::Answers(balances))) =
            (&operation.request, &operation.outcome)
        else {
            continue;
        };
        if !parts.iter().all(Request::is_read) {
            continue;
        }
        let shown = || parts.iter().filter_map(Request::key);
        let accounts = accounts.get_or_insert_with(|| transferred(history).chain(shown()).gather());
        let balance = |value: &Value| if let Value::Int(balance) = value { Some(i128::from(*balance)) } else { None };
        let sum: i128 = balances.iter().filter_map(balance).sum();
        let expected = *report.total.get_or_insert(sum);
        report.reads += 1;
        let anomaly = if !shown().all(|account| accounts.contains(&account)) {
            BankAnomaly::UnexpectedAccount
        } else if balances.iter().any(|value| balance(value).is_none()) {
            BankAnomaly::NilBalance
        } else if sum != expected {
            BankAnomaly::WrongTotal
        } else if balances.iter().filter_map(balance).any(|balance| balance < 0) {
            BankAnomaly::NegativeBalance
        } else {
            continue;
        };
        report.wrong.push((anomaly, index, sum));
    }
    report
}

/// The accounts that transfers name.
fn transferred(history: &History) -> impl Iterator<Item = Key> + '_ {
    let parts = history.operations.iter().filter_map(|operation| match &operation.request {
        Request::Transaction(parts) => Some(parts),
        _ => None,
    });
    parts.flatten().filter(|part| !part.is_read()).filter_map(Request::key)
}

impl BankReport {
    /// Returns the most serious kind of anomaly that `counts` accepts, with a description and the reads that show it.
    pub fn worst(
        &self,
        history: &History,
        counts: impl Fn(BankAnomaly) -> bool,
    ) -> Option<(BankAnomaly, String, Vec<usize>)> {
        let wrong = |kind: BankAnomaly| self.wrong.iter().filter(move |&&(it, ..)| it == kind);
        let kind = BankAnomaly::ALL.into_iter().find(|&kind| counts(kind) && wrong(kind).next().is_some())?;
        let &(_, first, total) = wrong(kind).next()?;
        let reads: Vec<usize> = wrong(kind).map(|&(_, read, _)| read).collect();
        let told = clause(history, first);
        let story = match kind {
            BankAnomaly::UnexpectedAccount => {
                format!("{told}, with accounts that appear in no transfer and no earlier read")
            }
            BankAnomaly::NilBalance => format!("{told}, so an account has no balance"),
            BankAnomaly::WrongTotal => {
                let totals = || wrong(kind).map(|&(.., total)| total);
                let (least, most) = (totals().min().unwrap_or(total), totals().max().unwrap_or(total));
                let range = if least == most { String::new() } else { format!(" (totals from {least} to {most})") };
                format!("{told}, a total of {total} instead of {}{range}", self.total.unwrap_or(total))
            }
            BankAnomaly::NegativeBalance => format!("{told}, so an account is overdrawn"),
        };
        let reads_in_words = count(reads.len(), "read");
        Some((kind, format!("{reads_in_words} of {} with a {}; the first: {story}.", self.reads, kind.name()), reads))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::performed;

    /// Builds a history of consecutive reads from their accounts and balances. `None` is a missing balance.
    fn history(reads: &[&[(u64, Option<i64>)]]) -> History {
        let operation = |(number, read): (u64, &&[(u64, Option<i64>)])| {
            let request =
                Request::Transaction(read.iter().map(|&(key, _)| Request::Read { key: Key(key) }).collect());
            let found = read.iter().map(|(_, balance)| balance.map_or(Value::Nil, Value::Int)).collect();
            let outcome = Outcome::Ok(Value::Answers(found));
            performed(number, 0, request, [2 * number, 2 * number + 1], outcome)
        };
        History { clients: vec!["t".into()], operations: (0..).zip(reads).map(operation).collect() }
    }

    #[test]
    fn every_read_shows_the_same_total() {
        let check = |reads: &[&[(u64, Option<i64>)]], total: Option<i64>, expected: &[(BankAnomaly, usize, i128)]| {
            assert_eq!(bank(&history(reads), total).wrong, expected, "{reads:?}");
        };
        let first: &[(u64, Option<i64>)] = &[(0, Some(60)), (1, Some(40))];
        check(&[first, &[(0, Some(0)), (1, Some(100))]], None, &[]);
        check(&[first, &[(0, Some(100))]], None, &[]);
        check(&[first, &[(0, Some(60)), (1, Some(41))]], None, &[(BankAnomaly::WrongTotal, 1, 101)]);
        check(&[first], Some(90), &[(BankAnomaly::WrongTotal, 0, 100)]);
        check(&[first, &[(0, Some(101)), (1, Some(-1))]], None, &[(BankAnomaly::NegativeBalance, 1, 100)]);
        check(&[first, &[(0, Some(100)), (1, None)]], None, &[(BankAnomaly::NilBalance, 1, 100)]);
        check(&[first, &[(0, Some(70)), (2, Some(40))]], None, &[(BankAnomaly::UnexpectedAccount, 1, 110)]);
        let huge = i64::MAX;
        check(
            &[&[(0, Some(huge)), (1, Some(huge))], &[(0, Some(-2)), (1, Some(0))]],
            None,
            &[(BankAnomaly::WrongTotal, 1, -2)],
        );
    }

    #[test]
    fn what_is_allowed_is_left_out_of_the_story() {
        let history =
            history(&[&[(0, Some(5)), (1, Some(5))], &[(0, Some(11)), (1, Some(-1))], &[(0, Some(4)), (1, Some(5))]]);
        let report = bank(&history, None);
        let story = |counts: fn(BankAnomaly) -> bool| report.worst(&history, counts).map(|(_, story, _)| story);
        let total = "1 read of 3 with a wrong total; the first: t-2 reads k0 = 4, k1 = 5 (4ns to 5ns), a total of 9 instead of 10.";
        assert_eq!(story(|_| true).as_deref(), Some(total));
        let negative = "1 read of 3 with a negative balance; the first: t-1 reads k0 = 11, k1 = -1 (2ns to 3ns), so an account is overdrawn.";
        assert_eq!(story(|anomaly| anomaly == BankAnomaly::NegativeBalance).as_deref(), Some(negative));
        assert_eq!(story(|anomaly| anomaly == BankAnomaly::NilBalance), None);
    }
}
