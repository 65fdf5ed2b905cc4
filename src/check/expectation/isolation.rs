//! Verdicts on the isolation of transactions.

use std::cell::OnceCell;

use super::super::consistency::Consistency;
use super::super::finding::{Text, text};
use super::super::transactions::{self, Answer, Criterion, IsolationReport, Level, TransactionHistory, serializes};
use super::super::vacuity::transactions_met;
use super::super::verdict::Class;
use super::consistency::{checker_bug, undecided};
use super::{Evidence, Finding, NAMED};
use partita_host::Request;

impl Evidence<'_> {
    pub(super) fn isolation(&self, criterion: Criterion) -> Finding {
        let judged = || Ok(transactions::check(&TransactionHistory::from_history(self.history)?, self.budget));
        let own = OnceCell::new();
        let isolation = match self.isolation.unwrap_or(&own).get_or_init(judged) {
            Ok(isolation) => isolation,
            Err(error) => return undecided(error.to_string()).judging(self.committed() as u64),
        };
        self.isolated(criterion, isolation).judging(self.committed() as u64)
    }

    /// Turns the checker's answer into a finding.
    pub(super) fn isolated(&self, criterion: Criterion, isolation: &IsolationReport) -> Finding {
        // Choose the anomaly with the shortest explanation, and among those the most serious.
        let plainest = isolation.reasons_against(criterion).min_by_key(|anomaly| anomaly.story.len());
        let links = plainest.map(|anomaly| anomaly.edges.clone()).unwrap_or_default();
        let story = plainest.map(|anomaly| anomaly.explanation()).unwrap_or_default();
        let (level, strongest) = (criterion.to_string(), isolation.strongest_in_words());
        let finding = match (isolation.answer(criterion), plainest) {
            // A serialization satisfies every level.
            (Answer::Refuted, Some(_)) if serializes(self.history, self.applied) => {
                return checker_bug(text!("the history is not {}", level), story);
            }
            (Answer::Refuted, Some(anomaly)) => {
                let explanation = story.then(text!("Not {}; {}.", level, strongest));
                Finding::refuted(Class::Safety, anomaly.to_string(), explanation)
                    .with_operations(anomaly.transactions.iter().copied().take(NAMED))
                    .with_anomaly(anomaly.kind.to_string())
            }
            (Answer::Holds, _) => {
                let committed = Text::count(self.committed(), "committed transaction");
                self.unless_isolated_anyway(Finding::holds(level, text!("{}; {}.", committed, strongest)))
            }
            _ => {
                let why = "the budget was spent before an execution was found that explains the history";
                Finding::inconclusive("unknown", text!("Undecided: {}. So far, {}.", why, strongest))
            }
        };
        finding.with_links(links)
    }

    /// Returns the criterion that stands for a model of registers, if the history has transactions and the model is defined for them.
    pub(super) fn criterion(&self, consistency: Consistency) -> Option<Criterion> {
        let criterion = match consistency {
            Consistency::Causal => Criterion::Causal,
            Consistency::ReadAtomic => Criterion::ReadAtomic,
            Consistency::ReadCommitted => Criterion::Level(Level::READ_COMMITTED),
            _ => return None,
        };
        self.has_transactions().then_some(criterion)
    }

    /// Whether there are transactions, so that single operations are judged with them.
    fn has_transactions(&self) -> bool {
        self.history.operations.iter().any(|operation| matches!(operation.request, Request::Transaction(_)))
    }

    fn committed(&self) -> usize {
        self.history.operations.iter().filter(|o| matches!(o.outcome, partita_load::Outcome::Ok(_))).count()
    }

    /// Makes a finding inconclusive if no two transactions could have interfered.
    fn unless_isolated_anyway(&self, finding: Finding) -> Finding {
        let has_several = self.history.operations.iter().any(|operation| {
            let is_committed = matches!(operation.outcome, partita_load::Outcome::Ok(_));
            is_committed && matches!(&operation.request, Request::Transaction(parts) if parts.len() > 1)
        });
        let why = if !has_several {
            "No committed transaction has more than one operation."
        } else if !transactions_met(self.history) {
            "No two committed transactions of different sessions overlapped on an object that one of them wrote."
        } else {
            return finding;
        };
        finding.untested(why)
    }
}
