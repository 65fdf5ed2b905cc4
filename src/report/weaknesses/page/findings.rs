//! The findings of the page. Each cause has a card, in which the findings that are merged into it are folded.

use std::fmt::Write as _;

use crate::page::in_html;
use crate::remedies::techniques::headline;
use crate::weaknesses::words;
use partita_advice::remedies::design::{AppliedRepair, RepairedDesign};
use partita_advice::weaknesses::{Level, Review, Weakness};

use super::markup::{exhibit, level_badge, paragraph, prose, section, tone};

/// The design that some findings are about.
#[derive(Clone, Copy)]
enum Design<'a> {
    Present,
    /// The design before these repairs.
    Original(&'a [AppliedRepair]),
}

impl Design<'_> {
    /// Returns the id of a finding's element. Both designs may have the same finding.
    fn anchor(self, finding: &Weakness) -> String {
        let prefix = if matches!(self, Self::Present) { "" } else { "before-" };
        format!("{prefix}{}", in_html(&finding.id.to_string()))
    }

    /// Returns the name of the list that has the exhibits of its findings.
    const fn exhibits(self) -> &'static str {
        if matches!(self, Self::Present) { "findings" } else { "original" }
    }

    fn repairs_of(self, finding: &Weakness) -> String {
        let Self::Original(repairs) = self else { return String::new() };
        let own = repairs.iter().filter(|repair| repair.findings.contains(&finding.id));
        let links = own.map(|repair| format!("<a href=\"#repairs\">{}</a>", prose(&headline(&repair.measure))));

        match Vec::from_iter(links).join("; ") {
            links if links.is_empty() => links,
            links => format!("<p class=\"review-repairs\"><b>Repair:</b> {links}</p>\n"),
        }
    }
}

pub(super) fn ranked(review: &Review) -> String {
    let cards = cards(review, Design::Present);
    if cards.is_empty() { cards } else { section("findings", "Findings", &cards) }
}

pub(super) fn before_repairs(result: &RepairedDesign) -> String {
    section("before", "Before the repairs", &cards(&result.before, Design::Original(&result.repairs)))
}

fn cards(review: &Review, design: Design<'_>) -> String {
    let told =
        review.findings.iter().enumerate().filter(|(_, it)| it.merged_into.is_none() && it.level != Level::Note);
    told.zip(1..).map(|((index, _), rank)| card(review, design, index, rank)).collect()
}

pub(super) fn notes(review: &Review) -> String {
    let notes = folded(review, Design::Present, |finding| finding.level == Level::Note);
    if notes.is_empty() {
        return notes;
    }
    section("notes", "Notes", &format!("<p class=\"lead\">These do not fail the review.</p>\n{notes}"))
}

fn card(review: &Review, design: Design<'_>, index: usize, rank: usize) -> String {
    let finding = &review.findings[index];
    let id = in_html(&finding.id.to_string());
    let mut html = format!(
        "<article class=\"review-finding\" id=\"{}\" data-tone=\"{}\">\n<header><h3>{rank}. {id}</h3>{}</header>\n\
         <p class=\"review-claim\">{}</p>\n{}{}",
        design.anchor(finding),
        tone(finding),
        level_badge(finding),
        prose(&words::description(review, finding)),
        design.repairs_of(finding),
        evidence(review, design, index),
    );

    let merged =
        folded(review, design, |other| other.level != Level::Note && other.merged_into.as_ref() == Some(&finding.id));
    if !merged.is_empty() {
        let _ = write!(html, "<h4>Related findings</h4>\n{merged}");
    }
    html + "</article>\n"
}

/// Lists some findings, each with its evidence folded away.
fn folded(review: &Review, design: Design<'_>, is_listed: impl Fn(&Weakness) -> bool) -> String {
    let mut html = String::new();
    for (index, finding) in review.findings.iter().enumerate().filter(|(_, finding)| is_listed(finding)) {
        let id = in_html(&finding.id.to_string());
        let _ = writeln!(
            html,
            "<details class=\"review-folded\" id=\"{}\">\n<summary><code>{id}</code> {} {}</summary>\n{}</details>",
            design.anchor(finding),
            level_badge(finding),
            prose(&words::description(review, finding)),
            evidence(review, design, index),
        );
    }
    html
}

fn evidence(review: &Review, design: Design<'_>, index: usize) -> String {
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
    html + &exhibit(design.exhibits(), index)
}
