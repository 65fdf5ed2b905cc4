//! The JSON of a review, with the further words that the playground shows.

use serde_json::{Value, json};

use crate::explore::weaknesses::{Question, Review};

use super::json::review_document;
use super::{cells, words};

pub(crate) fn labelled_review_document(review: &Review, name: &str) -> Value {
    let mut document = review_document(review, name);
    for (place, question) in Question::ALL.into_iter().enumerate() {
        document["questions"][place]["asks"] = words::question(question).into();
    }

    for (place, report) in review.experiments.iter().enumerate() {
        let (sign, grade) = cells::sign_and_name(report.grade);
        document["experiments"][place]["cell"] = json!({
            "part": cells::row_of(&report.experiment),
            "fault": words::mode(report.experiment.mode),
            "sign": sign,
            "grade": grade,
            "outcome": cells::outcome(review, report),
        });
    }
    document
}
