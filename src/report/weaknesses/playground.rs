//! The JSON of a review, with the further words and the parts of its page that the playground shows.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::remedies::json::edits_document;
use crate::remedies::techniques::headline;
use crate::remedies::whole::{RepairWords, edits_of, whole_price_words};
use partita_advice::remedies::design::RepairedDesign;
use partita_advice::weaknesses::Review;

use super::json::review_document;
use super::{cells, page, words};

pub fn labelled_review_document(review: &Review, name: &str) -> Value {
    let mut document = review_document(review, name);
    document["answers_html"] = page::answers(review).into();
    document["matrix_html"] = page::matrix::tables(review).into();
    document["experiments_made"] = review.experiments.iter().filter(|report| report.was_made()).count().into();

    // Scenarios are texts here, because a seed may not fit into a number of JavaScript.
    for (place, finding) in review.findings.iter().enumerate() {
        document["findings"][place]["cause"] = words::plain_cause(finding).into();
        document["findings"][place]["scenario"] = finding.scenario.to_string().into();
    }
    for (place, report) in review.experiments.iter().enumerate() {
        let (_, grade) = cells::sign_and_name(report.grade);
        document["experiments"][place]["cell"] = json!({
            "grade": grade,
            "outcome": cells::outcome(review, report),
            "scenario": report.scenario.is_object().then(|| report.scenario.to_string()),
        });
    }
    document
}

/// `playground/web/review/changes.js` has the type.
pub fn labelled_repair_document(result: &RepairedDesign, name: &str) -> Value {
    let words = RepairWords { result, is_interrupted: false };
    let repairs = result.repairs.iter().map(|repair| {
        json!({
            "title": headline(&repair.measure),
            "details": words.details(repair, &mut BTreeSet::new()),
            "findings": Value::from_iter(repair.findings.iter().map(ToString::to_string)),
            "undo": edits_document(&repair.undo),
        })
    });
    let decisions = result.decisions.iter().map(|decision| {
        json!({
            "says": words.decision_words(decision),
            "edits": edits_document(edits_of(decision)),
            "findings": Value::from_iter(decision.findings.iter().map(ToString::to_string)),
        })
    });
    let prices = result.prices.iter().map(|it| format!("The price of all repairs, {}.", whole_price_words(it)));

    // The playground lists one finding for each cause, so it has no place for a merged one.
    let is_listed = |id| result.after.findings.iter().any(|it| it.id == id && it.merged_into.is_none());
    let open = result.open.iter().filter(|it| is_listed(it.id.clone()));
    let open = open.map(|it| format!("Still open: `{}`. {}", it.id, words.open_words(it)));

    let mut after = labelled_review_document(&result.after, name);
    if result.exit_code() != result.after.exit_code() {
        after["verdict"] = "inconclusive".into();
    }
    json!({
        "before": labelled_review_document(&result.before, name),
        "after": after,
        "repairs": Value::from_iter(repairs),
        "decisions": Value::from_iter(decisions),
        "remarks": Value::from_iter(prices.chain(open).chain(words.contradiction_words())),
    })
}
