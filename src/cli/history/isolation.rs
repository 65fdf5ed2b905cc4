//! The report of `partita history` on the isolation of transactions.

use std::fmt::Write;

use serde_json::{Value as Json, json};

use partita_check::Budget;
use partita_check::finding::{Link, Text, Witness};
use partita_check::transactions::{
    self, Anomaly, AnomalyKind, Answer, Criterion, IsolationReport, TransactionError, TransactionHistory,
};
use partita_load::History;

/// The isolation found in a history, and the criterion that was requested.
pub(super) struct Judgement {
    criterion: Criterion,
    history: TransactionHistory,
    isolation: IsolationReport,
}

/// The criterion of this name, as in strong-session-snapshot-isolation.
pub(super) fn criterion(name: &str) -> Option<Criterion> {
    Criterion::all().find(|criterion| criterion.to_string().replace(' ', "-") == name)
}

impl Judgement {
    /// Judges transactions by a criterion.
    pub(super) fn of(history: &History, criterion: Criterion, budget: Budget) -> Result<Self, TransactionError> {
        let history = TransactionHistory::from_history(history)?;
        let isolation = transactions::check(&history, budget);
        Ok(Self { criterion, history, isolation })
    }

    pub(super) fn word(&self) -> &'static str {
        match self.isolation.answer(self.criterion) {
            Answer::Holds => "holds",
            Answer::Refuted => "refuted",
            Answer::Unknown => "unknown",
        }
    }

    /// Whether a read returned a value that was never written.
    pub(super) fn has_garbage(&self) -> bool {
        self.isolation.anomalies.iter().any(|anomaly| anomaly.kind == AnomalyKind::GarbageRead)
    }

    /// Returns the verdict in words, with the strongest level that the history satisfies.
    pub(super) fn summary(&self) -> String {
        let criterion = self.criterion;
        let asked = match self.isolation.answer(criterion) {
            Answer::Holds => format!("{criterion}"),
            Answer::Refuted => format!("not {criterion}"),
            Answer::Unknown => format!("undecided whether it is {criterion}: the budget was spent"),
        };
        format!("{asked}; {}.", self.isolation.strongest_in_words())
    }

    /// Describes each anomaly, one sentence per line.
    pub(super) fn anomalies(&self) -> String {
        let mut text = String::new();
        for anomaly in &self.isolation.anomalies {
            // Writing to a `String` cannot fail.
            let ruled_out: Vec<_> = self.isolation.ruled_out_by(anomaly).iter().map(ToString::to_string).collect();
            let _ = writeln!(text, "  {anomaly}, which rules out {}:", ruled_out.join(" and "));
            for sentence in &anomaly.story {
                let _ = writeln!(text, "    {sentence}");
            }
        }
        text
    }

    /// Returns the anomalies that rule out the criterion, each with its story unless its edges tell that.
    pub(super) fn witnesses(&self) -> Vec<(Witness, String)> {
        let mut witnesses = Vec::new();
        for anomaly @ Anomaly { transactions, story, edges, .. } in self.isolation.reasons_against(self.criterion) {
            let links = edges
                .iter()
                .map(|edge| Link { words: Text::prose(edge.words.to_string()), ..edge.clone() })
                .collect();
            let witness = Witness {
                anomaly: Some(anomaly.to_string()),
                operations: transactions.clone(),
                links,
                ..Witness::default()
            };
            witnesses.push((witness, if story.len() == edges.len() { String::new() } else { story.join(" ") }));
        }
        witnesses
    }

    pub(super) fn add_to(&self, document: &mut Json) {
        let names = |anomaly: &Anomaly| -> Vec<&str> {
            anomaly.transactions.iter().map(|&index| self.history.transactions()[index].name.as_str()).collect()
        };
        let anomaly = |anomaly: &Anomaly| {
            let level = anomaly.weakest_ruled_out();
            let others = self.isolation.ruled_out_by(anomaly).into_iter().filter(|&other| other != level.into());
            json!({
                "anomaly": anomaly.to_string(),
                "rules_out": level.to_string(),
                "also_rules_out": others.map(|other| other.to_string()).collect::<Vec<_>>(),
                "transactions": names(anomaly),
                "story": anomaly.story,
            })
        };
        let gravest = self.isolation.reasons_against(self.criterion).next();
        document["explanation"] = json!(self.summary());
        document["shown_by"] = json!(gravest.map(names).unwrap_or_default());
        document["anomalies"] = self.isolation.anomalies.iter().map(anomaly).collect();
        document["strongest"] = self.isolation.strongest_criteria().iter().map(ToString::to_string).collect();
        let answer = |criterion: Criterion| match self.isolation.answer(criterion) {
            Answer::Holds => json!("holds"),
            Answer::Refuted => json!("refuted"),
            Answer::Unknown => json!("unknown"),
        };
        document["levels"] = Criterion::all().map(|criterion| (criterion.to_string(), answer(criterion))).collect();
    }
}
