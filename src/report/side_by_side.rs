//! Two runs side by side: their subjects and their differences.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::finding::{Limit, Measure, Number};
use partita_check::{Figure, FigureSpec, Quantity, Subject, Verdict, counted};
use partita_scenario::{Check, Run, Scenario};

use super::audience::{shell_word, verdict, wrap};
use super::figures::{heading, label, quantity, value, words, words_of};
use super::findings::Printer;
use super::json::document;
use super::prose::story_of;
use super::screen::{columns, left_aligned, right_aligned};
use super::text::broke;
use super::visible::Paint;

/// A finished run with its scenario, as one side of a comparison.
#[derive(Clone, Copy)]
pub struct Side<'a> {
    /// The scenario's name.
    pub name: &'a str,
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The run.
    pub run: &'a Run,
}

/// The terminal and the command line of the user who reads a comparison.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Onlooker<'a> {
    /// The name of the program in suggested commands.
    pub program: &'a str,
    /// The width of the terminal, in columns.
    pub width: usize,
    /// Whether the terminal shows colours.
    pub colour: bool,
    /// The other arguments of the command line, which suggested commands repeat.
    pub options: &'a [&'a str],
}

/// The widest cell of the table.
const WIDEST: usize = 60;

/// Returns ` with a, b` for a scenario's changes, or nothing if there are none.
pub fn with(changes: &[String]) -> String {
    if changes.is_empty() { String::new() } else { format!(" with {}", changes.join(", ")) }
}

/// Returns the common changes that a scenario does not override, followed by its own.
pub(super) fn changes_in_effect(common: &[String], own: &[String]) -> Vec<String> {
    let overridden: Vec<_> = own.iter().filter_map(|change| Some(change.split_once('=')?.0)).collect();
    let kept =
        common.iter().filter(|it| it.split_once('=').is_none_or(|(pointer, _)| !overridden.contains(&pointer)));
    kept.chain(own).cloned().collect()
}

/// Returns both stories, a table of the figures that differ, and the verdicts. It names the changes (`/pointer=JSON`) of both scenarios
/// and those of the second only. Without `details` only the main figures are in the table.
pub fn changed_beside(
    sides: [Side<'_>; 2],
    [changes, changes_b]: [&[String]; 2],
    details: bool,
    onlooker: &Onlooker<'_>,
) -> String {
    let mut text = String::new();
    let paint = Paint(onlooker.colour);
    let own = [&[], changes_b];
    for ((letter, side), own) in ["A", "B"].into_iter().zip(&sides).zip(own) {
        let is_variant = !own.is_empty() && side.name == sides[0].name;
        if is_variant {
            let _ = writeln!(text, "{letter}  The same{}  (seed {})", with(own), side.run.seed);
        } else {
            let title = paint.bold(&side.scenario.title);
            let all = with(&changes_in_effect(changes, own));
            let _ = writeln!(text, "{letter}  {title}  ({}{all}, seed {})", side.name, side.run.seed);
            wrap(&mut text, &story_of(side.scenario), "   ", onlooker.width);
        }
        broke(&mut text, side.run);
        text.push('\n');
    }
    let runs = sides.map(|side| side.run);
    let mut figures = figures(runs);
    if runs.iter().all(|run| run.history().clients.len() == 1) {
        // Most figures of a single client repeat those of the whole run.
        let of_whole_run = figures.iter().filter(|row| row.figure.subject == Subject::Run);
        let repeated: Vec<_> = of_whole_run.map(|row| row.figure.name).collect();
        figures
            .retain(|row| !matches!(row.figure.subject, Subject::Client(_)) || !repeated.contains(&row.figure.name));
    }
    let differing: Vec<_> = figures.iter().filter(|row| row.differs()).collect();
    let mut table = vec![["".to_owned(), "A".to_owned(), "B".to_owned()]];
    // The harm of a permanent crash counts as after the faults, so the figures during them would hide it.
    let has_permanent_crash = runs.iter().any(|run| run.faults.iter().any(|fault| fault.is_permanent));
    let is_main = |figure: &Figure| {
        let misleads = has_permanent_crash && matches!(figure.subject, Subject::ClientDuringFaults(_));
        !misleads && FigureSpec::named(figure.name).is_some_and(|spec| spec.is_main)
    };
    let shown = differing.iter().filter(|row| details || is_main(row.figure));
    table.extend(shown.map(|row| row.cells()));
    let hidden = 1 + differing.len() - table.len();
    let checks = checks(runs);
    table.extend(checks.iter().filter(|row| row[1] != row[2]).cloned());
    write_table(&mut text, &table);
    if hidden > 0 {
        let _ = writeln!(text, "other figures that differ: {hidden} (--details)");
    }
    let same = figures.len() - differing.len();
    let agreed = checks.iter().filter(|row| row[1] == row[2]).count();
    let _ = writeln!(text, "unchanged: {}, {}", counted(same, "figure"), counted(agreed, "expectation"));
    text.push('\n');
    for (letter, side) in ["A", "B"].into_iter().zip(&sides) {
        let run = side.run;
        let _ = writeln!(text, "{letter}  {}  digest {:016x}", verdict(run.verdict, paint), run.digest().value());
        if let Some(reason) = why_inconclusive(run) {
            wrap(&mut text, &reason, "   ", onlooker.width);
        }
    }
    for ((letter, side), own) in ["A", "B"].into_iter().zip(&sides).zip(own) {
        let seed = side.run.seed.to_string();
        let options = onlooker.options.iter().copied().chain(own.iter().flat_map(|change| ["--set", change]));
        let words = [onlooker.program, "run", side.name, "--seed", &seed].into_iter().chain(options);
        let _ = writeln!(text, "{letter} alone:  {}", words.map(shell_word).collect::<Vec<_>>().join(" "));
    }
    paint.finish(&text)
}

/// Names the first undecided check of an inconclusive run, with its reason. The table leaves out a check on which both runs agree.
fn why_inconclusive(run: &Run) -> Option<String> {
    if run.verdict != Verdict::Inconclusive {
        return None;
    }

    let check = run.checks.iter().find(|check| check.verdict == Verdict::Inconclusive)?;
    let explanation = Printer::short(&check.finding).with_values_of(run).print(&check.explanation_text());
    Some(format!("{} is undecided. {explanation}", check.name))
}

/// One JSON document of both runs and the figures that differ.
pub fn side_by_side_document(sides: [Side<'_>; 2]) -> Value {
    let [one, other] = sides;
    let figures = figures([one.run, other.run]);
    let row = |row: &FigureRow<'_>| {
        let mut object = heading(row.figure);
        object["values"] = row.quantities.map(value).to_vec().into();
        object
    };
    json!({
        "version": 1,
        "verdict": one.run.verdict.and(other.run.verdict).name(),
        "runs": [document(one.name, one.run), document(other.name, other.run)],
        "differing": figures.iter().filter(|row| row.differs()).map(row).collect::<Vec<_>>(),
    })
}

/// A figure of two runs.
struct FigureRow<'a> {
    figure: &'a Figure,
    quantities: [Quantity; 2],
}

impl FigureRow<'_> {
    fn differs(&self) -> bool {
        self.quantities[0] != self.quantities[1]
    }

    fn cells(&self) -> [String; 3] {
        let [one, other] = self.quantities.map(|quantity| words_of(self.figure.name, quantity));
        [label(self.figure), one, other]
    }
}

/// All figures that one of the runs has.
fn figures(runs: [&Run; 2]) -> Vec<FigureRow<'_>> {
    let [one, other] = runs;
    let is_new = |figure: &&Figure| !one.figures.iter().any(|f| f.name == figure.name && f.subject == figure.subject);
    let all = one.figures.iter().chain(other.figures.iter().filter(is_new));
    let row = |figure: &'_ Figure| runs.map(|run| quantity(run, figure.name, &figure.subject));
    all.map(|figure| FigureRow { figure, quantities: row(figure) }).collect()
}

/// Returns a row with both verdicts for each check of either run.
fn checks(runs: [&Run; 2]) -> Vec<[String; 3]> {
    let is_same = |a: &Check, b: &Check| (&a.name, a.phase, &a.expected) == (&b.name, b.phase, &b.expected);
    let [one, other] = runs;
    let is_new = |check: &&Check| !one.checks.iter().any(|found| is_same(found, check));
    let verdict = |run: &Run, check: &Check| {
        let found = run.checks.iter().find(|found| is_same(found, check));
        found.map_or("-".to_owned(), verdict_in_table)
    };
    let row = |check: &Check| {
        let name = format!("{} {}: {}", check.phase, check.name, check.expected);
        [name, verdict(one, check), verdict(other, check)]
    };
    one.checks.iter().chain(other.checks.iter().filter(is_new)).map(row).collect()
}

/// Returns the verdict of a check. A refuted one comes with its value if the rounded figure in the table reads like the limit.
fn verdict_in_table(check: &Check) -> String {
    let finding = &check.finding;
    let as_figure = |measure| match measure {
        Measure::Share(share) => Some(words(Quantity::Share(share))),
        Measure::Duration(span) => Some(words(Quantity::Time(span))),
        _ => None,
    };
    let is_hidden = |(measured, limit): &(Number, Limit)| {
        as_figure(measured.value).is_some_and(|figure| Some(figure) == as_figure(limit.bound))
    };
    match finding.measured.zip(finding.limit).filter(is_hidden) {
        Some((measured, _)) if finding.is_refuted() => {
            format!("{} at {}", check.verdict, Printer::short(finding).rounded(measured))
        }
        _ => check.verdict.to_string(),
    }
}

/// Rows of cells, each column as wide as its widest cell.
fn write_table(text: &mut String, rows: &[[String; 3]]) {
    let width = |column: usize| rows.iter().map(|row| columns(&row[column])).max().unwrap_or(0).min(WIDEST);
    let (first, second) = (width(0), width(1));
    for [name, one, other] in rows {
        let _ = writeln!(text, "{}  {}  {other}", left_aligned(name, first), right_aligned(one, second));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_is_aligned() {
        let row = |cells: [&str; 3]| cells.map(str::to_owned);
        let mut text = String::new();
        write_table(
            &mut text,
            &[row(["", "A", "B"]), row(["availability", "99.12%", "5%"]), row(["p99", "-", "never"])],
        );
        assert_eq!(text, "                   A  B\navailability  99.12%  5%\np99                -  never\n");
    }
}
