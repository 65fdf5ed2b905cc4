//! The checks in the short report: those that do not hold, with their causes, and those that left something out.

use super::super::value_names::{ValueNames, request_name};
use crate::audience::{QUOTED_LINE, wrap};
use crate::fallback;
use crate::findings::{Printer, full_explanation};
use crate::screen::{Part, cut, height, line, more};
use crate::visible::Paint;
use partita_check::{Class, Phase, Verdict};
use partita_kernel::{Arrange, Time};
use partita_load::{Operation, Outcome};
use partita_scenario::{Check, Run};

/// The largest number of operations of a witness that are shown.
const OPERATIONS: usize = 4;
/// The largest number of checks, or of causes, in a list.
const LISTED: usize = 3;
/// The most lines of an explanation with its operations. Only a first sentence may exceed them.
const EXPLANATION_LINES: usize = 10;

/// Checks that do not hold and share their main cause.
struct Failure<'r> {
    /// The first check supplies the explanation and the witness.
    checks: Vec<&'r Check>,
    sentences: Vec<String>,
}

/// Describes the checks that do not hold: one part for the cause that decides the verdict, and one for all others.
pub(crate) fn failure_lines(run: &Run, layout: (usize, Paint)) -> Vec<Part> {
    let mut failed: Vec<&Check> = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).collect();
    // A refutation matters more than a check that was not tested.
    if let Some(deciding) = failed.iter().position(|check| check.verdict == run.verdict) {
        failed[..=deciding].rotate_right(1);
    }
    let mut failures: Vec<Failure<'_>> = Vec::new();
    for check in failed {
        let sentences = explanation(run, check);

        // The main cause is the weakness together with the first sentence on the requests.
        let length = Printer::short(&check.finding).sentences(&check.weakness()).len() + 1;
        let main_cause =
            |sentences: &[String]| sentences[..length.min(sentences.len())].concat().trim_end().to_owned();
        let is_shared =
            |it: &&mut Failure<'_>| !sentences.is_empty() && main_cause(&it.sentences) == main_cause(&sentences);
        // Later causes are only named, so they need no comparison.
        match failures.iter_mut().take(1 + LISTED).find(is_shared) {
            Some(failure) => failure.checks.push(check),
            None => failures.push(Failure { checks: vec![check], sentences }),
        }
    }
    let Some((first, others)) = failures.split_first() else { return Vec::new() };
    vec![first.part(run, layout), other_failures(run, others, layout)]
}

/// Returns the sentences that explain a check. If requests were unanswered or late, their cause replaces what the checker saw.
fn explanation(run: &Run, check: &Check) -> Vec<String> {
    let text = match (&check.account(), check.verdict.class()) {
        (Some(account), _) => account.clone(),
        (None, Some(Class::Availability | Class::Latency)) => fallback::first_paragraph(check.explanation_text()),
        (None, _) => check.explanation_text(),
    };
    Printer::short(&check.finding).with_values_of(run).without_times(run.history()).sentences(&text)
}

/// Returns the end of an explanation, from the sentence that first quotes a process. Those lines are often the only cause that it
/// has, so they are never cut.
fn quoted_output(run: &Run, check: &Check, width: usize) -> String {
    let explanation = full_explanation(check, run);
    let mut text = String::new();
    if let Some((before, _)) = explanation.split_once(QUOTED_LINE) {
        let start = before.rfind(". ").map_or(0, |end| end + 1);
        wrap(&mut text, &explanation[start..], "    ", width);
    }
    text
}

/// Returns the verdict of a check, with its measured value beside its limit.
fn headline(run: &Run, check: &Check, (width, paint): (usize, Paint)) -> String {
    let mark = match check.verdict {
        Verdict::Refuted(_) => paint.red("refuted"),
        _ => paint.yellow("inconclusive"),
    };
    let when = if check.phase == Phase::Always { String::new() } else { format!(" {}", check.phase) };
    let (finding, printer) =
        (&check.finding, Printer::short(&check.finding).with_values_of(run).without_times(run.history()));
    let (label, observed) = (format!("  {mark}{when}  "), format!("{}: {}", check.name, printer.observed()));
    let whole = line(&label, &format!("{observed}; expected {}", printer.expected()), width);
    // "Not linearizable; expected linearizable" would say it twice.
    let is_said = finding.is_refuted() && (finding.states_expected || fallback::repeats_expected(finding));
    // A guarantee without a limit is not worth a second line.
    let is_obvious = check.verdict == Verdict::Refuted(Class::Safety) && finding.limit.is_none();
    if is_said || is_obvious && whole.lines().count() > 1 { line(&label, &observed, width) } else { whole }
}

impl Failure<'_> {
    /// Returns the headlines of the checks, followed by their explanation and the operations of its witness.
    fn part(&self, run: &Run, (width, paint): (usize, Paint)) -> Part {
        let check = self.checks[0];
        let first_quotation = self.sentences.iter().position(|sentence| sentence.contains(QUOTED_LINE));
        let sentences = &self.sentences[..first_quotation.unwrap_or(self.sentences.len())];
        let headlines = |shown: usize| {
            let (shown, rest) = self.checks.split_at(shown.min(self.checks.len()));
            let lines = shown.iter().map(|check| headline(run, check, (width, paint)));
            let rest = (!rest.is_empty()).then(|| format!("  and {} with this cause\n", more(rest.len(), "check")));
            lines.chain(rest).collect::<String>()
        };
        let body = |told: usize, shown: usize| {
            let mut text = String::new();
            wrap(&mut text, &sentences[..told].concat(), "    ", width);
            text + &operations(run, &check.operations[..shown], width)
        };
        let is_of_safety = check.verdict == Verdict::Refuted(Class::Safety);
        let most = if is_of_safety { check.operations.len().min(OPERATIONS) } else { 0 };
        // Drop the last operations first, and keep the cause in preference to operations. A violation of
        // linearizability needs all its operations.
        let (all, least) = (sentences.len(), if check.finding.witness.prefix.is_some() { most } else { most.min(2) });
        let mut bodies: Vec<_> = (least..=most).rev().map(|shown| body(all, shown)).collect();
        let has_cause = check.has_cause();
        bodies.extend((has_cause && least > 0).then(|| body(all, 0)));
        let fits = |body: &String| height(body, width) <= EXPLANATION_LINES;
        bodies.retain(fits);
        let whole = bodies.len();
        bodies.extend((1..all).rev().map(|told| body(told, if has_cause { 0 } else { least })).filter(fits));
        let shortest = body(all.min(1), 0);
        let all_headlines = headlines(1 + LISTED);
        let mut forms: Vec<_> =
            bodies.iter().chain([&shortest]).map(|body| format!("{all_headlines}{body}")).collect();
        // A cause, or else the first two sentences, matter more than blank lines.
        let spare = if has_cause { whole.saturating_sub(1) } else { forms.len().saturating_sub(3) };
        forms.extend((self.checks.len() > 2).then(|| headlines(1) + &shortest));

        let output = quoted_output(run, check, width);
        forms.iter_mut().for_each(|form| *form += &output);
        Part { forms, spare, weight: 4 }
    }
}

/// Describes the failures with other causes than the first: explained, or by the names of their checks.
fn other_failures(run: &Run, failures: &[Failure<'_>], (width, paint): (usize, Paint)) -> Part {
    if failures.is_empty() {
        return Part::whole(String::new());
    }
    let mut forms = Vec::new();
    if failures.len() <= LISTED {
        let each: Vec<_> = failures.iter().map(|failure| failure.part(run, (width, paint))).collect();
        forms.push(each.iter().filter_map(|part| part.forms.first().cloned()).collect());
        forms.push(each.iter().filter_map(|part| part.forms.get(part.spare).cloned()).collect());
        forms.push(each.iter().filter_map(|part| part.forms.last().cloned()).collect());
    }
    let checks: Vec<&Check> = failures.iter().flat_map(|failure| failure.checks.iter().copied()).collect();
    if checks.len() <= LISTED {
        forms.push(checks.iter().map(|check| headline(run, check, (width, paint))).collect());
    }
    let mut names: Vec<_> = checks.iter().take(LISTED).map(|check| check.name.clone()).collect();
    names.extend((checks.len() > LISTED).then(|| format!("{} more", checks.len() - LISTED)));
    let mut named = String::new();
    wrap(&mut named, &format!("Also not met: {}", names.join(", ")), "  ", width);
    forms.extend([named, format!("  and {} not met\n", more(checks.len(), "expectation"))]);
    let has_cause = failures.len() <= LISTED && checks.iter().any(|check| check.has_cause());
    Part { spare: if has_cause { 1 } else { forms.len() }, forms, weight: 3 }
}

/// Says what checks left out, where that could have changed their verdicts. Returns the forms of that text, the longest first.
pub(super) fn omission_lines(run: &Run, (width, paint): (usize, Paint)) -> Vec<String> {
    let describe = |check: &Check| {
        let omissions = Printer::short(&check.finding).omissions(true)?;
        let when = if check.phase == Phase::Always { String::new() } else { format!(" {}", check.phase) };
        Some(line(
            &format!("  {}{when}  ", paint.yellow("not judged")),
            &format!("{}: {omissions}", check.name),
            width,
        ))
    };
    // An omission matters most if its check holds.
    let mut checks: Vec<_> = run.checks.iter().collect();
    checks.arrange_by_key(|check| check.verdict != Verdict::Holds);
    let lines: Vec<_> = checks.into_iter().filter_map(describe).collect();
    let form = |shown: usize| match lines.len() - shown {
        0 => lines.concat(),
        rest => format!("{}  and {} that left something out\n", lines[..shown].concat(), more(rest, "check")),
    };
    (1..=lines.len().min(LISTED)).rev().map(form).collect()
}

/// Operations in the order of their start, in milliseconds from the start of the run.
fn operations(run: &Run, places: &[usize], width: usize) -> String {
    let history = run.history();
    let names = ValueNames::of(run);
    let mut shown = places.to_vec();
    shown.arrange();
    shown.dedup();
    let shown: Vec<&Operation> = shown.into_iter().filter_map(|index| history.operations.get(index)).collect();
    let millis = |at: Time| format!("{:.1}", at.as_nanos() as f64 / 1e6);
    let digits = shown.iter().map(|operation| millis(operation.completed).len()).max().unwrap_or_default();
    let told = |operation: &&Operation| {
        let outcome = match &operation.outcome {
            Outcome::Ok(value) if operation.request.is_read() => value.in_brief().to_string(),
            Outcome::Ok(_) => "ok".to_owned(),
            Outcome::No(value) if operation.is_degraded() => format!("degraded: {value}"),
            Outcome::No(value) => format!("no: found {value}"),
            Outcome::Fail(reason) => format!("failed: {}", fallback::shortened(reason)),
            Outcome::Info(reason) => format!("unknown: {}", fallback::shortened(reason)),
        };
        let (from, to) = (millis(operation.invoked), millis(operation.completed));
        let id = request_name(&history.id(operation));
        let [request, outcome] = [operation.request.to_string(), outcome].map(|data| names.print(&data));
        cut(format!("    {from:>digits$} .. {to:>digits$} ms  {id:<13} {request} -> {outcome}"), width)
    };
    shown.iter().map(told).collect()
}
