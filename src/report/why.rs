//! The report of `partita why`: the refuted checks with their causes, and the remedies, each with the command that tests it.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_advice::remedies::repair::KeptFile;
use partita_advice::remedies::{Edit, FailingFile, Judge, Label, Remedies, Row, RowHunt};
use partita_check::Verdict;
use partita_explore::needed_faults::{NeededFaults, RepeatOutcome};
use partita_explore::origin::FoundBy;
use partita_scenario::Run;

use super::audience::{Audience, shell_word, typed, verdict, wrap};
use super::brief::{failure_lines, note_lines};
use super::json::document;
use super::needed::needed_sentences;
use super::remedies::changes::changes_words;
use super::remedies::closing::{closing_words, pattern, seeds_words};
use super::remedies::evidence::{evidence_lines, row_price_words, short_hunt_words};
use super::remedies::harms::harm_words;
use super::remedies::json::{edits_document, id_to_accept, remedies_document};
use super::visible::Paint;

/// The part of the report that follows a search, in both formats.
pub struct SearchReport {
    pub text: String,
    pub document: Value,
}

impl SearchReport {
    /// Adds the trials that have panicked outside their nodes, given by their messages.
    pub fn with_panics(mut self, panics: &[String]) -> Self {
        self.document["panicked_runs"] = panics.len().into();
        if let Some(first) = panics.first() {
            self.document["first_panic"] = first.as_str().into();
            self.text += &format!(
                "\n  {} panicked outside the nodes and could not be judged, so a remedy may be missing.\n  \
                 This is a bug in Partita or in your own kind or check. The first panic: {}\n",
                partita_check::counted(panics.len(), "run"),
                super::visible(first),
            );
        }
        self
    }
}

/// The file that the user has named, if the search has worked on its design.
pub struct GivenFile<'a> {
    pub kept: KeptFile<'a>,
    pub audience: &'a Audience<'a>,
    pub seed: u64,
}

impl GivenFile<'_> {
    /// Lets `edits` and `command` of a row of JSON refer to this file.
    fn set_edits(&self, row: &mut Value, edits: &[Edit], options: &str) {
        row["edits"] = edits_document(edits).into();
        row["command"] = match edits {
            [] => typed(self.audience, "run", Some(self.seed)),
            _ => format!("{} --seed {}{options}", with_edits(self.audience, "compare", "--set-b", edits), self.seed),
        }
        .into();
    }
}

/// Returns a command with one `flag` for each edit.
pub(super) fn with_edits(audience: &Audience<'_>, command: &str, flag: &str, edits: &[Edit]) -> String {
    let mut command = typed(audience, command, None);
    for Edit { pointer, value } in edits {
        let _ = write!(command, " {flag} {}", shell_word(&format!("{pointer}={value}")));
    }
    command
}

/// Returns the command that compares the scenario with its edited form under one seed, or else under all seeds of the search.
fn compare_command(audience: &Audience<'_>, found: &Remedies, edits: &[Edit], seed: Option<u64>) -> String {
    let command = with_edits(audience, "compare", "--set-b", edits);
    match seed.or((found.seed_count() == 1).then_some(found.seeds.start)) {
        Some(seed) => format!("{command} --seed {seed}"),
        None => format!("{command} --seeds {}..{}", found.seeds.start, found.seeds.end),
    }
}

fn hunt_command(audience: &Audience<'_>, RowHunt { edits, result: hunt }: &RowHunt) -> String {
    format!("{} --seeds {}..{}", with_edits(audience, "hunt", "--set", edits), hunt.seeds.start, hunt.seeds.end)
}

/// Returns the part of the report that is known before the search for remedies. `remarks` say which file the search works on.
pub fn why_head(run: &Run, found_by: Option<&FoundBy>, remarks: &[String], audience: &Audience<'_>) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let mut text: String =
        failure_lines(run, (width, paint)).into_iter().flat_map(|part| part.forms.into_iter().next()).collect();
    text.extend(note_lines(run, width).forms.into_iter().next());

    let (headline, seed) = (verdict(run.verdict, paint), run.seed);
    match (run.verdict, found_by.filter(|&search| *search != FoundBy::Run)) {
        (Verdict::Refuted(_), _) => {}
        (Verdict::Holds, Some(search)) => {
            let _ =
                writeln!(text, "{headline}  Nothing fails in this file with seed {seed}. Its design may still fail:");
            let _ = writeln!(text, "  {} --design", typed(audience, search.name(), None));
        }
        (Verdict::Holds, None) => {
            let _ = writeln!(text, "{headline}  Nothing fails with seed {seed}. Other seeds may:");
            let _ = writeln!(text, "  {} --seeds 0..100", typed(audience, "sweep", None));
        }
        _ if run.ended_early.is_some() => {
            let _ = writeln!(text, "{headline}  The run did not reach its end, so no remedy was searched for.");
        }
        _ => {
            let _ = writeln!(text, "{headline}  Nothing is refuted with seed {seed}, so there is nothing to remedy.");
        }
    }
    remarks.iter().for_each(|remark| wrap(&mut text, remark, "  ", width));
    paint.finish(&text)
}

/// Returns the rest of the text for a refuted run of real processes.
pub fn why_without_search(run: &Run, needed: &[NeededFaults], width: usize) -> String {
    let mut text = String::new();
    needed_sentences(run, needed).iter().for_each(|sentence| wrap(&mut text, sentence, "  ", width));
    text + "\nNo remedy was searched for, because the settings of real processes are in their scripts.\n"
}

/// The result of a search, with all that its commands need.
pub struct SearchText<'a> {
    pub found: &'a Remedies,
    /// The scenario whose seeds the search has run.
    pub searched: &'a FailingFile<'a>,
    /// The commands for the scenario or the design that the rows change.
    pub audience: &'a Audience<'a>,
    pub given: Option<GivenFile<'a>>,
}

impl SearchText<'_> {
    pub fn report(&self) -> SearchReport {
        let Self { found, audience, .. } = *self;
        let mut text = String::new();
        let mut document = remedies_document(found);
        self.add_opening(&mut text, &mut document["muted"]);

        for (list, rows) in [("remedies", &found.remedies), ("closest", &found.closest)] {
            for (place, row) in rows.iter().enumerate() {
                self.add_row(&mut text, row);
                self.add_commands(&mut document[list][place], row);
            }
        }

        text.push('\n');
        wrap(&mut text, &closing_words(found).join(" "), "", audience.width);
        if let Some(name) = found.redesign.as_ref().and_then(pattern) {
            let _ = writeln!(text, "  {} run {name}", shell_word(audience.program));
        }
        if let Some(id) = id_to_accept(found) {
            let _ = writeln!(
                text,
                "To take the risk instead, accept it:\n  {} --accept {id}",
                typed(audience, "weaknesses", None)
            );
        }
        SearchReport { text: Paint(audience.colour).finish(&text), document }
    }

    /// After a review, the seeds are those of the given file, and not of its design.
    fn audience_of_seeds(&self) -> &Audience<'_> {
        match (&self.found.judge, &self.given) {
            (Judge::Review(_), Some(given)) => given.audience,
            _ => self.audience,
        }
    }

    fn add_opening(&self, text: &mut String, muted: &mut Value) {
        let Self { found, searched: FailingFile { run, needed, .. }, .. } = *self;
        let has_own_faults = matches!(found.judge, Judge::Seeds);

        // If all checks hold without one fault, the sentence on the seeds says that for all of them.
        let is_implied = !has_own_faults
            || found.control.as_ref().is_some_and(|control| control.faults.len() == 1)
                && needed
                    .iter()
                    .all(|it| it.with_only_others.is_some_and(|outcome| outcome != RepeatOutcome::Refuted));
        let sentences = if is_implied { Vec::new() } else { needed_sentences(run, needed) };
        for sentence in sentences.iter().chain([&seeds_words(found, !is_implied)]) {
            wrap(text, sentence, "  ", self.audience.width);
        }

        let Some(control) = &found.control else { return };
        let command = compare_command(self.audience_of_seeds(), found, &control.edits, None);
        muted["command"] = command.as_str().into();
        muted["design_command"] = command.as_str().into();
        if has_own_faults {
            let _ = writeln!(text, "    {command}");
            if let Some(given) = &self.given {
                given.set_edits(muted, &given.kept.edits_muting(&control.faults), "");
            }
        }
    }

    fn add_row(&self, text: &mut String, row: &Row) {
        let paint = Paint(self.audience.colour);
        let change = changes_words(&row.changes);
        let (mark, change) = match row.label() {
            Label::Remedy => (paint.green("remedy"), change),
            Label::TradeOff => (paint.yellow("trade-off"), format!("{change}  [{}]", harm_words(row))),
            Label::NotConfirmed => (paint.yellow("not confirmed"), change),
            Label::NotEnough => (paint.yellow("not enough"), change),
        };
        let _ = writeln!(text, "\n{mark}  {}", paint.bold(&change));

        let price = (!row.is_insufficient).then(|| format!("price: {}", row_price_words(row)));
        for line in evidence_lines(self.found, row).into_iter().chain(price) {
            wrap(text, &line, "  ", self.audience.width);
        }
        let _ = writeln!(text, "  {}", self.deciding_command(row));

        if let (Some(words), Some(hunt)) = (short_hunt_words(row), &row.hunt) {
            wrap(text, &words, "  ", self.audience.width);
            if hunt.result.found.is_some() {
                let _ = writeln!(text, "  {}", hunt_command(self.audience, hunt));
            }
        }
    }

    /// Returns the command that repeats the test by which a row was judged.
    fn deciding_command(&self, row: &Row) -> String {
        match (&self.found.judge, &row.hunt) {
            (Judge::Review(_), _) => with_edits(self.audience, "weaknesses", "--set", &self.found.design_edits(row)),
            (Judge::Hunt(_), Some(hunt)) => hunt_command(self.audience, hunt),
            _ => self.comparison(row),
        }
    }

    fn comparison(&self, row: &Row) -> String {
        compare_command(self.audience_of_seeds(), self.found, &row.edits, row.only_seed()) + price_option(row)
    }

    fn add_commands(&self, document: &mut Value, row: &Row) {
        document["design_command"] = self.deciding_command(row).into();
        if let Some(hunt) = &row.hunt {
            document["hunt"]["command"] = hunt_command(self.audience, hunt).into();
        }

        match (&self.found.judge, &self.given) {
            (Judge::Review(_), _) | (_, None) => document["command"] = self.comparison(row).into(),
            (_, Some(given)) => given.set_edits(document, &given.kept.edits_for(&row.changes), price_option(row)),
        }
    }
}

const fn price_option(row: &Row) -> &'static str {
    if row.is_insufficient { "" } else { " --price" }
}

/// Returns the report as JSON. `search` is `None` if the run is not refuted.
pub fn why_document(
    run: &Run,
    needed: &[NeededFaults],
    remarks: &[String],
    search: Option<&Value>,
    audience: &Audience<'_>,
) -> Value {
    let mut whole = document(audience.scenario, run);
    let [seed, verdict, class, checks] = ["seed", "verdict", "class", "checks"].map(|field| whole[field].take());
    json!({
        "version": 1, "scenario": audience.scenario, "seed": seed, "verdict": verdict, "class": class, "checks": checks,
        "needed_words": needed_sentences(run, needed), "notes": run.notes, "design_words": remarks, "search": search,
    })
}
