//! The page of a recorded history. It has only the operations of the witnesses, so its size does not grow with the history.

use serde_json::{Value as Json, json};

use partita_check::Prefix;
use partita_check::finding::{Text, Witness};
use partita_import::Imported;
use partita_kernel::Time;

use super::super::prefix::story_of_prefix;
use super::super::visible;
use super::drawings::{DrawnHistory, Sketch};
use super::{in_html, static_page};

/// The largest numbers of anomalies on a page, and of operations that are drawn on each side of the end of a valid prefix.
const MOST_ANOMALIES: usize = 12;
const AROUND_PREFIX: usize = 6;

/// The largest number of characters of a text. An explanation may quote a whole set.
const LONGEST_TEXT: usize = 2_000;

/// A judged history.
pub struct RecordedPage<'a> {
    pub file: &'a str,
    pub imported: &'a Imported,
    /// The model and the consistency that were checked.
    pub property: &'a str,
    /// `holds`, `refuted` or `unknown`.
    pub verdict: &'a str,
    pub notes: Vec<String>,
    /// Each witness with its explanation, unless its links have that.
    pub anomalies: Vec<(Witness, String)>,
    pub is_about_real_time: bool,
}

impl RecordedPage<'_> {
    pub fn html(&self) -> String {
        let Imported { history, is_timed, .. } = self.imported;
        let print = |text: &Text| self.print(&text.to_string());
        let drawn = DrawnHistory {
            history,
            print: &print,
            end: Time::ZERO,
            promotion: None,
            is_timed: *is_timed,
            selectable: &[],
        };

        let mut figures = Vec::new();
        for (witness, explanation) in self.anomalies.iter().take(MOST_ANOMALIES) {
            let name = witness.anomaly.as_deref().unwrap_or("violation");
            figures.push(figure(name, &drawn.drawings(witness, self.is_about_real_time), &self.print(explanation)));
            figures.extend(witness.prefix.as_ref().and_then(|prefix| self.end_of_prefix(prefix, &drawn)));
        }

        let mut notes = self.notes.clone();
        notes.extend(
            (self.anomalies.len() > MOST_ANOMALIES)
                .then(|| format!("These are the first {MOST_ANOMALIES} of {} anomalies.", self.anomalies.len())),
        );
        notes.extend(
            (!is_timed && !figures.is_empty())
                .then(|| "The file has no usable times, so the bars show only the order of its events.".to_owned()),
        );
        let notes: String = notes.iter().map(|note| format!("<p>{}</p>\n", in_html(&self.print(note)))).collect();

        let head = format!(
            "<div class=\"static-head\"><div>\n<p class=\"byline\">{} · {}</p>\n<h1>{}</h1>\n<p><span class=\"badge {}\">{}</span></p>\n{notes}</div></div>\n\
             <section id=\"anomaly\"></section>\n",
            in_html(self.property),
            partita_check::counted(history.operations.len(), "operation"),
            in_html(self.file),
            if self.verdict == "unknown" { "inconclusive" } else { self.verdict },
            self.verdict,
        );
        static_page(self.file, &head, &figures.into())
    }

    /// Prints a text with the file's own words in place of the numbers that stand for them.
    fn print(&self, text: &str) -> String {
        let text = self.imported.words.tell_in_brief(text);
        let ellipsis = text.chars().nth(LONGEST_TEXT).map(|_| '…');
        visible(&text.chars().take(LONGEST_TEXT).chain(ellipsis).collect::<String>()).to_string()
    }

    /// Draws the last operations of the longest valid prefix in their order, and the operations that cannot follow them.
    fn end_of_prefix(&self, prefix: &Prefix, drawn: &DrawnHistory<'_>) -> Option<Json> {
        prefix.stuck.first()?;
        let steps = prefix.linearized.iter().enumerate().rev().take(AROUND_PREFIX);
        let steps = steps.map(|(place, &operation)| (operation, format!("step {}", place + 1)));
        let stuck =
            prefix.stuck.iter().take(AROUND_PREFIX).map(|&(operation, _)| (operation, "cannot follow".to_owned()));

        let story = story_of_prefix(prefix, drawn.history, |state| self.imported.words.tell_in_brief(state));
        let notes = story.iter().map(|line| self.print(line)).collect();
        let drawing =
            drawn.drawing(Sketch { operations: steps.chain(stuck).collect(), notes, ..Sketch::default() })?;
        Some(figure("the longest valid prefix", &[drawing], ""))
    }
}

/// Returns the type `Anomaly` of `web/figure.js`.
fn figure(name: &str, drawings: &[Json], explanation: &str) -> Json {
    json!({ "name": name, "observed": "", "drawings": drawings, "explanation": explanation })
}
