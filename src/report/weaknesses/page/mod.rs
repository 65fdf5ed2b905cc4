//! The page of a review: the answers, the ranked findings, and the matrix of all experiments.
//!
//! All text is finished HTML. The script in `page/web/review/` adds the drawings and the downloads, from the document of [`exhibits`].

mod exhibits;
mod findings;
pub(crate) mod markup;
pub(super) mod matrix;

use std::fmt::Write as _;

use crate::audience::{Audience, typed};
use crate::page::{in_html, review_frame};
use partita_advice::remedies::design::RepairedDesign;
use partita_advice::weaknesses::{Answer, Obstacle, Question, Review, Weakness};
use partita_check::counted;
use partita_scenario::Scenario;

use super::words;
use markup::{badge, prose, section};

/// What the page of a repaired design says about the way to it.
pub struct RepairHistory<'a> {
    pub original: &'a Scenario,
    pub result: &'a RepairedDesign,
    /// The sections on the repairs, their price, and what is left to decide.
    pub html: String,
}

/// Returns one HTML file. If repairs have led to this design, the page opens with the weaknesses of the original.
pub fn review_page(
    scenario: &Scenario,
    review: &Review,
    audience: &Audience<'_>,
    history: Option<&RepairHistory<'_>>,
) -> String {
    let command = typed(audience, "weaknesses", None);
    let mut document = exhibits::document(scenario, review);
    let repair_sections = history.map_or("", |history| &history.html);

    let opening = match history {
        Some(RepairHistory { original, result, .. }) if !result.repairs.is_empty() => {
            document["original"] = exhibits::document(original, &result.before);
            let state = format!(
                "<p class=\"byline\">{}</p>\n<p class=\"review-verdict\">{}</p>\n{}",
                in_html(&command),
                verdict(review),
                answers(review)
            );
            [
                head(scenario, review, "Review and repair", &repair_verdict(result)),
                findings::before_repairs(result),
                repair_sections.to_owned(),
                section("after", "After the repairs", &state),
            ]
            .concat()
        }
        _ => head(scenario, review, &command, &verdict(review)) + &answers(review) + repair_sections,
    };

    let parts = [opening, findings::ranked(review), findings::notes(review), matrix::matrix(review), limits(review)];
    review_frame(&format!("Review: {}", scenario.title), &parts.concat(), &document)
}

fn head(scenario: &Scenario, review: &Review, command: &str, verdict: &str) -> String {
    format!(
        "<div class=\"static-head\"><div>\n<p class=\"byline\">{} · seed&nbsp;{}</p>\n<h1>{}</h1>\n\
         <p class=\"review-verdict\">{verdict}</p>\n</div></div>\n",
        in_html(command),
        review.seed,
        in_html(&scenario.title),
    )
}

/// Counts the weaknesses that fail a review, one for each cause.
fn open_causes(review: &Review) -> usize {
    review.open_findings().filter(|finding| finding.merged_into.is_none()).count()
}

/// Says what was wrong with the original design, and what is left of it.
fn repair_verdict(result: &RepairedDesign) -> String {
    let counts =
        format!("{}, {}", words::weaknesses(open_causes(&result.before)), counted(result.repairs.len(), "repair"));
    let rest = match (result.exit_code(), open_causes(&result.after)) {
        (0, _) => "passes its review".to_owned(),
        (_, 0) => "has an inconclusive review".to_owned(),
        (_, open) => format!("still has {}", words::weaknesses(open)),
    };
    format!("{} The repaired design <a href=\"#after\">{rest}</a>.", badge("refuted", &counts))
}

fn verdict(review: &Review) -> String {
    let has_no = Question::ALL.into_iter().any(|question| review.answer(question) == Answer::No);
    let verdict = match review.findings.iter().any(Weakness::is_open) {
        true => badge("refuted", &words::weaknesses(open_causes(review))),
        false if !review.is_conclusive() => badge("inconclusive", "Inconclusive"),
        false if has_no => badge("holds", "No weakness but the accepted"),
        false => badge("holds", "No weakness"),
    };

    let planned =
        review.experiments.iter().filter(|report| !matches!(report.obstacle, Some(Obstacle::Needless))).count();
    let made = review.experiments.iter().filter(|report| report.was_made()).count();
    let extent = match counted(planned, "experiment") {
        _ if planned == 0 => "No experiment was made.".to_owned(),
        all if made < planned => format!("This rests on only {made} of {all}."),
        all => format!("This rests on {all}."),
    };

    format!("{verdict} {extent}")
}

pub(super) fn answers(review: &Review) -> String {
    let mut html = "<ul class=\"review-answers\" aria-label=\"The answers\">\n".to_owned();
    for (question, label) in words::asked_questions(review) {
        let (tone, answer) = match review.answer(question) {
            Answer::Yes => ("holds", "Yes"),
            Answer::No => ("refuted", "No"),
            Answer::Partly => ("inconclusive", "Partly"),
            Answer::Unclear => ("inconclusive", "Unclear"),
            Answer::NotTested => ("neutral", "Not tested"),
        };

        let summary = prose(&words::summary(review, question));
        let summary = match review.findings.iter().find(|finding| finding.id.question == question) {
            Some(first) => format!("<a href=\"#{}\">{summary}</a>", in_html(&first.id.to_string())),
            None => summary,
        };
        let _ = writeln!(
            html,
            "<li data-tone=\"{tone}\"><p class=\"byline\">{}</p><p>{}</p><strong>{answer}</strong><p>{summary}</p></li>",
            label,
            words::question(question),
        );
    }
    html + "</ul>\n"
}

/// Lists what the review has assumed or left out.
fn limits(review: &Review) -> String {
    let mut sentences: Vec<_> = review.remarks.iter().map(|remark| words::remark(review, remark)).collect();
    let obstacles = || review.experiments.iter().filter_map(|report| report.obstacle.as_ref());
    if obstacles().any(|obstacle| matches!(obstacle, Obstacle::Budget)) {
        sentences.push(format!("The budget left experiments out; `--events {}` makes all.", review.events_needed));
    }
    if obstacles().any(|obstacle| matches!(obstacle, Obstacle::Interrupted)) {
        sentences.push("The search was interrupted.".to_owned());
    }
    sentences.extend(words::expected_outages(review));
    sentences.push("The review combines faults only in its short hunt. For rare races, use `hunt`.".to_owned());

    let items: String = sentences.iter().map(|sentence| format!("<li>{}</li>\n", prose(sentence))).collect();
    section("scope", "Scope", &format!("<ul class=\"notes\">\n{items}</ul>\n"))
}
