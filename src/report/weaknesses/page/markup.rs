//! The pieces of HTML that the parts of the page share.

use crate::page::in_html;
use partita_advice::weaknesses::{Level, Weakness};

pub(crate) fn section(id: &str, title: &str, html: &str) -> String {
    format!("<section class=\"section\" id=\"{id}\">\n<h2>{title}</h2>\n{html}</section>\n")
}

/// Escapes a text. The script shows its words in backticks as code.
pub(crate) fn prose(text: &str) -> String {
    format!("<span data-prose>{}</span>", in_html(text))
}

pub(crate) fn paragraph(text: &str) -> String {
    format!("<p>{}</p>\n", prose(text))
}

pub(super) fn badge(tone: &str, text: &str) -> String {
    format!("<span class=\"badge {tone}\">{}</span>", in_html(text))
}

/// Returns the name of a finding's colour.
pub(super) const fn tone(finding: &Weakness) -> &'static str {
    match (finding.level, finding.is_accepted) {
        (Level::Note, _) | (_, true) => "neutral",
        (Level::Weakness, false) => "refuted",
        (Level::Unclear, false) => "inconclusive",
    }
}

pub(super) fn level_badge(finding: &Weakness) -> String {
    let accepted = if finding.is_accepted { ", accepted" } else { "" };
    badge(tone(finding), &format!("{}{accepted}", finding.level.name()))
}

/// Returns the place into which the script draws an item of the document's `findings` or `experiments`, or a finding of its `original`.
pub(super) fn exhibit(list: &str, index: usize) -> String {
    format!("<div class=\"exhibit\" data-list=\"{list}\" data-index=\"{index}\"></div>\n")
}
