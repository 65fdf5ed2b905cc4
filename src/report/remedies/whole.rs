//! The sentences on the repair of a whole design, which the command line and the playground share.

use std::collections::BTreeSet;

use crate::price::{cost_words, price_words};
use crate::weaknesses::words;
use partita_advice::remedies::design::{
    AppliedRepair, Choice, Decision, OpenFinding, Precaution, RepairedDesign, WholePrice,
};
use partita_advice::remedies::{Action, Edit, Price, Technique};
use partita_advice::weaknesses::Mechanism;
use partita_check::counted;
use partita_check::finding::Text;

use super::changes::{changes_words, note_lines};
use super::closing::redesign_words;
use super::harms::{regression_words, strain_words};
use super::techniques::{assumption, price_under_faults};

pub(crate) struct RepairWords<'a> {
    pub(crate) result: &'a RepairedDesign,
    pub(crate) is_interrupted: bool,
}

impl RepairWords<'_> {
    /// Returns the lines below the headline of a repair. `said` has the prices, assumptions and notes of earlier repairs.
    pub(crate) fn details(&self, repair: &AppliedRepair, said: &mut BTreeSet<String>) -> Vec<String> {
        let findings =
            repair.findings.iter().map(|id| match self.result.after.open_findings().any(|it| it.id == *id) {
                true => format!("a part of {id}"),
                false => id.to_string(),
            });

        let mut lines = vec![changes_words(&repair.changes)];

        // A note is repeated beside each changed value, which it may state.
        let changes_value = repair.changes.iter().any(|it| matches!(it.action, Action::Set { from: Some(_), .. }));
        lines.extend(
            note_lines(&repair.changes).into_iter().filter(|line| said.insert(line.clone()) || changes_value),
        );

        let findings = Text::list(findings, usize::MAX);
        lines.push(match precaution_words(repair) {
            Some(reason) => format!(
                "precaution against {findings}: under this seed, the review finds no further weakness without it, but {reason}"
            ),
            None => format!("repairs: {findings}"),
        });

        // Its figures are those of all repairs together, which have their own section.
        let mut price = repair.price.clone();
        price.costs.clear();
        let assumed = assumption(&repair.measure.technique).map(str::to_owned);
        for (label, words) in [("price", repair_price_words(&price, repair)), ("assumes", assumed)] {
            let Some(words) = words else { continue };
            let is_new = said.insert(words.clone());
            lines.push(format!("{label}: {}", if is_new { &words } else { "as for the same change above" }));
        }
        lines
    }

    pub(crate) fn decision_words(&self, decision: &Decision) -> String {
        let review = &self.result.after;
        let first = review.findings.iter().find(|finding| decision.findings.contains(&finding.id));
        let harm = first.map(|finding| words::description(review, finding)).unwrap_or_default();

        match &decision.choice {
            Choice::Redesign(redesign) => format!("{harm} {}", redesign_words(redesign)),
            Choice::Offer { technique, changes, regression, .. } => {
                let catch = match (regression, assumption(technique)) {
                    (Some(regression), _) => format!(" It was not made, because {}.", regression_words(regression)),
                    (None, Some(words)) => format!(" It assumes that {words}."),
                    (None, None) => String::new(),
                };
                format!("{harm} This change prevents that: {}.{catch}", changes_words(changes))
            }
        }
    }

    pub(crate) fn open_words(&self, open: &OpenFinding) -> String {
        let attempts = match (&open.obvious[..], open.tried) {
            _ if self.is_interrupted => "The search for its repair was interrupted.".to_owned(),
            (_, 0) => "No usual repair was tried for it.".to_owned(),
            ([], tried) => {
                format!("The search tried {}, and found none that removes it without harm.", counted(tried, "change"))
            }
            (obvious, tried) => format!(
                "Its scenario still fails after the first change that the search tried ({}). It tried {} in all.",
                changes_words(obvious),
                counted(tried, "change")
            ),
        };
        let is_new = self.result.before.findings.iter().all(|finding| finding.id != open.id);
        let novelty = if is_new { " The first review did not show this finding." } else { "" };
        format!("{attempts}{novelty} {}", next_step(open.id.mechanism))
    }

    pub(crate) fn contradiction_words(&self) -> Option<String> {
        let seed = self.result.second.as_ref()?.seed;
        let listed = Text::list(self.result.contradictions().iter().map(ToString::to_string), usize::MAX);
        if !listed.is_empty() {
            return Some(format!("With --seed {seed}, the review also finds {listed}."));
        }

        let is_unconfirmed = self.result.exit_code() != self.result.after.exit_code();
        is_unconfirmed.then(|| format!("With --seed {seed}, the review is inconclusive."))
    }
}

pub(crate) fn edits_of(decision: &Decision) -> &[Edit] {
    if let Choice::Offer { edits, .. } = &decision.choice { edits } else { &[] }
}

/// Says what a repair is good for, if the review does not need it.
pub(crate) fn precaution_words(repair: &AppliedRepair) -> Option<&'static str> {
    Some(match (repair.precaution?, &repair.measure.technique) {
        (Precaution::SoftensTransition, _) => "more requests then fail until the design has reacted",
        (Precaution::Margin, _) => "the design then passes so narrowly that another seed may refute it",
        (Precaution::OnlyGuard, _) => "it is the only new guard of this call against slow answers",
        (Precaution::Companion, Technique::RetryBudget) => "retries without a budget can cause the next overload",
        (Precaution::Companion, Technique::Timeout { .. }) => "a call that hangs then keeps its worker for longer",
        (Precaution::Companion, Technique::Bulkhead { .. }) => "more load may let hung calls hold all workers",
        (Precaution::Companion, Technique::OutlierDetection | Technique::LeastRequest) => {
            "callers may then go on using a replica that answers with errors"
        }
        (Precaution::Companion, _) => "it is a part of the usual repair",
    })
}

pub(crate) fn repair_price_words(price: &Price, repair: &AppliedRepair) -> Option<String> {
    let is_measured = !price.costs.is_empty() || !price.guarantees.is_empty();
    let mut parts = Vec::from_iter(is_measured.then(|| price_words(price)));
    parts.extend(price_under_faults(&repair.measure.technique).map(str::to_owned));
    (!parts.is_empty()).then(|| parts.join("; "))
}

pub(crate) fn whole_price_words(whole: &WholePrice) -> String {
    let figures: Vec<_> = whole.price.costs.iter().map(cost_words).collect();
    format!("{}: {}", strain_words(whole.strain.as_ref()), figures.join("; "))
}

/// Says what the author of a design can do about a finding that no change has removed.
const fn next_step(mechanism: Mechanism) -> &'static str {
    match mechanism {
        Mechanism::NoFault | Mechanism::OwnFaults => {
            "Check the load, the time that work takes and the objectives, which no repair changes."
        }
        Mechanism::Panic => "The code of that node needs a fix.",
        Mechanism::Lost | Mechanism::DeadLetters => {
            "Acknowledge the work only when it is stored, or keep a copy from which it can be sent again."
        }
        Mechanism::Doubled => "Give each write an idempotency key that its receiver checks.",
        Mechanism::Inconsistent => "Choose a store that guarantees this check, or state a weaker check.",
        Mechanism::Overload | Mechanism::Outage | Mechanism::Surge | Mechanism::Spike | Mechanism::Growth => {
            "Decide which requests may be refused under overload, and limit them where they enter, or add capacity."
        }
        Mechanism::Backlog | Mechanism::Stale => {
            "Let the workers catch up faster, or state the time that recovery may take as `after.within`."
        }
        Mechanism::Down | Mechanism::Hang | Mechanism::Slow | Mechanism::Cut | Mechanism::Resets | Mechanism::Lag => {
            "Make the calls to that service asynchronous, or optional with a timeout well within your objective of latency. Or give \
             the requests that need it their own deployment."
        }
        Mechanism::Shard | Mechanism::Endpoint | Mechanism::Message => {
            "Give the affected work its own service or queue, so that it shares no workers with the rest."
        }
        Mechanism::Follower | Mechanism::Zone | Mechanism::Single | Mechanism::Transition => {
            "Add a machine or a zone that can take over, or state the outage that you accept as `during.within`."
        }
        Mechanism::Replica | Mechanism::BadReplica | Mechanism::FlakyReplica => {
            "Let callers repeat a failed request at another replica, or state an objective that one bad replica may meet."
        }
    }
}
