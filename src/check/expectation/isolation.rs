//! Verdicts on the isolation of transactions.

use std::cell::OnceCell;

use super::super::consistency::Consistency;
use super::super::sentence::count;
use super::super::transactions::{self, Answer, Criterion, IsolationReport, Level, TransactionHistory, serializes};
use super::super::vacuity::transactions_met;
use super::super::verdict::{Class, Edge};
use super::{Evidence, Finding, NAMED};
use partita_host::Request;

impl Evidence<'_> {
    pub(super) fn isolation(&self, criterion: Criterion, edges: &mut Vec<Edge>) -> Finding {
        let judged = || Ok(transactions::check(&TransactionHistory::from_history(self.history)?, self.budget));
        let own = OnceCell::new();
        let isolation = match self.isolation.unwrap_or(&own).get_or_init(judged) {
            Ok(isolation) => isolation,
            Err(error) => return Finding::inconclusive("unknown", format!("Undecided: {error}.")),
        };
        self.isolated(criterion, isolation, edges)
    }

    /// What the checker's answer means.
    pub(super) fn isolated(
        &self,
        criterion: Criterion,
        isolation: &IsolationReport,
        edges: &mut Vec<Edge>,
    ) -> Finding {
        // Of two that are as short, the graver.
        let plainest = isolation.reasons_against(criterion).min_by_key(|anomaly| anomaly.story.len());
        edges.extend(plainest.into_iter().flat_map(|anomaly| &anomaly.edges).cloned());
        let strongest = isolation.strongest_in_words();
        match (isolation.answer_to(criterion), plainest) {
            // A serialization is an execution as every level has it.
            (Answer::Refuted, Some(anomaly)) if serializes(self.history, self.applied) => {
                edges.clear();
                self.our_own_bug(&format!("the history is not {criterion}"), &anomaly.story.join(" "))
            }
            (Answer::Refuted, Some(anomaly)) => {
                let explanation = format!("{} Not {criterion}; {strongest}.", anomaly.story.join(" "));
                let operations = anomaly.transactions.iter().copied().take(NAMED).collect();
                let kind = anomaly.kind.to_string();
                Finding::refuted(Class::Safety, anomaly.to_string(), explanation, operations).named(kind)
            }
            (Answer::Holds, _) => {
                let committed = count(self.committed(), "committed transaction");
                let story = format!("{committed}; {strongest}.");
                self.unless_isolated_anyway(Finding::holds(criterion.to_string(), story))
            }
            _ => {
                let why = "the budget was spent before an execution was found that explains the history";
                Finding::inconclusive("unknown", format!("Undecided: {why}. So far, {strongest}."))
            }
        }
    }

    /// What a model of registers asks of transactions, if there are some and it is defined for them.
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

    /// A finding that holds only if the transactions could have been seen in each other's way.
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
        Finding::inconclusive(finding.observed, why)
    }
}
