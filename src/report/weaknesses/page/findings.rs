//! The findings of the page. Each cause has a card, in which the findings that are merged into it are folded.

use std::fmt::Write as _;

use crate::explore::weaknesses::{Level, Review, Weakness};
use crate::report::page::in_html;
use crate::report::weaknesses::words;

use super::markup::{exhibit, level_badge, paragraph, prose, section, tone};

pub(super) fn ranked(review: &Review) -> String {
    let told =
        review.findings.iter().enumerate().filter(|(_, it)| it.merged_into.is_none() && it.level != Level::Note);
    let cards: String = told.zip(1..).map(|((index, _), rank)| card(review, index, rank)).collect();
    if cards.is_empty() { cards } else { section("findings", "Findings", &cards) }
}

pub(super) fn notes(review: &Review) -> String {
    let notes = folded(review, |finding| finding.level == Level::Note);
    if notes.is_empty() {
        return notes;
    }
    section("notes", "Notes", &format!("<p class=\"lead\">These do not fail the review.</p>\n{notes}"))
}

fn card(review: &Review, index: usize, rank: usize) -> String {
    let finding = &review.findings[index];
    let id = in_html(&finding.id.to_string());
    let mut html = format!(
        "<article class=\"review-finding\" id=\"{id}\" data-tone=\"{}\">\n<header><h3>{rank}. {id}</h3>{}</header>\n\
         <p class=\"review-claim\">{}</p>\n{}",
        tone(finding),
        level_badge(finding),
        prose(&words::description(review, finding)),
        evidence(review, index),
    );

    let merged =
        folded(review, |other| other.level != Level::Note && other.merged_into.as_ref() == Some(&finding.id));
    if !merged.is_empty() {
        let _ = write!(html, "<h4>Related findings</h4>\n{merged}");
    }
    html + "</article>\n"
}

/// Lists some findings, each with its evidence folded away.
fn folded(review: &Review, is_listed: impl Fn(&Weakness) -> bool) -> String {
    let mut html = String::new();
    for (index, finding) in review.findings.iter().enumerate().filter(|(_, finding)| is_listed(finding)) {
        let id = in_html(&finding.id.to_string());
        let _ = writeln!(
            html,
            "<details class=\"review-folded\" id=\"{id}\">\n<summary><code>{id}</code> {} {}</summary>\n{}</details>",
            level_badge(finding),
            prose(&words::description(review, finding)),
            evidence(review, index),
        );
    }
    html
}

fn evidence(review: &Review, index: usize) -> String {
    let finding = &review.findings[index];
    // A merged finding has the cause of its card.
    let cause = if finding.merged_into.is_some() && finding.level != Level::Note {
        None
    } else {
        words::plain_cause(finding)
    };
    let sentences = cause.into_iter().chain(finding.doubt.as_ref().map(words::doubt));
    let mut html: String = sentences.map(|sentence| paragraph(&sentence)).collect();

    let smallest = finding.smallest_trigger.as_ref().map(|it| words::trigger(it, finding.fault_stays));
    let others = finding
        .triggers
        .iter()
        .skip(1)
        .map(|&other| words::trigger(&review.experiments[other].experiment, finding.fault_stays));
    let triggers = [("Already if", smallest.unwrap_or_default()), ("Also if", Vec::from_iter(others).join("; "))];
    for (label, clauses) in triggers.iter().filter(|(_, clauses)| !clauses.is_empty()) {
        let _ = writeln!(html, "<p class=\"quiet\"><b>{label}</b> {}.</p>", in_html(clauses));
    }
    html + &exhibit("findings", index)
}
