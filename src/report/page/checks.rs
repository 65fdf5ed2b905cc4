//! The checks of a run as values for the page. Its scripts decide by those values, and only display the sentences.

use serde_json::{Value, json};

use partita_check::finding::{Finding, Measure, Number, Piece, Text, Witness};
use partita_check::{Class, Verdict};
use partita_scenario::{Check, Run};

use super::super::fallback;
use super::super::findings::Printer;
use super::drawings::DrawnHistory;
use super::figures::{amount, measured_amount, percent};
use super::harm::{harm, sites};

/// The largest number of a check's operations that the page shows.
const MOST_OPERATIONS: usize = 100;

pub(super) fn verdict(verdict: Verdict) -> Value {
    json!({ "name": verdict.name(), "class": verdict.class().map(|class| class.name()) })
}

/// Returns the operations of a check's witness, and those at the ends of its edges.
pub(super) fn evidence(check: &Check) -> impl Iterator<Item = usize> {
    witness(check).chain(check.links().into_iter().flat_map(|link| [Some(link.from), link.to]).flatten())
}

fn witness(check: &Check) -> impl Iterator<Item = usize> {
    check.operations.iter().copied().take(if check.verdict == Verdict::Holds { 0 } else { MOST_OPERATIONS })
}

/// Converts a check to the type `Check` of `web/model.js`. Its operations are indices into `shown`.
pub(super) fn check(run: &Run, check: &Check, shown: &[usize]) -> Value {
    let finding = &check.finding;
    let printer = Printer::short(finding).with_values_of(run);
    let place = |operation: usize| shown.binary_search(&operation).ok();

    let is_anomaly = check.verdict == Verdict::Refuted(Class::Safety);
    let drawn =
        if is_anomaly { Witness { links: check.links(), ..finding.witness.clone() } } else { Witness::default() };
    let history = DrawnHistory {
        history: run.history(),
        print: &|text| printer.print(text),
        end: run.simulated,
        promotion: check.discarding_promotion(),
        is_timed: true,
        selectable: shown,
    };
    let outdated = drawn.outdated_read(run.history()).and_then(|it| place(it.read).zip(place(it.newer)));

    let (count, noun) = count_and_noun(finding).unzip();
    let cause = cause(check);
    let (seen, reasons) = observations_and_reasons(finding, &cause);
    let plain = || Printer::short(finding).with_values_of(run).plain();
    let brief = plain().without_asides();
    json!({
        "name": check.name,
        "kind": finding.check,
        "subject": finding.subject.name,
        "phase": check.phase.name(),
        "window": finding.window.as_ref().map(|words| printer.print(words)),
        "verdict": verdict(check.verdict),
        "measured": measured_amount(finding),
        "inTime": share_in_time(finding).map(amount),
        "undecided": printer.undecided(),
        "count": count,
        "noun": noun.flatten(),
        "limit": finding.limit.map(|limit| amount(limit.bound)),
        "percentile": finding.limit.and_then(|limit| limit.quantile).map(percent),
        // The page tells of lost writes before late ones.
        "lateWrites": if finding.verdict.class() == Some(Class::Liveness) { finding.witness.late_writes } else { 0 },
        "statesExpected": finding.states_expected || fallback::repeats_expected(finding),
        "observed": printer.observed(),
        "expected": printer.expected(),
        "explanation": explanation(run, check),
        "cause": sentences(&plain(), &cause),
        "leadWithIds": sentences(&printer, &cause).first(),
        "result": brief.observed(),
        "harm": if finding.is_refuted() { harm(run, finding, shown) } else { Vec::new() },
        "tolerated": if check.verdict == Verdict::Holds { harm(run, finding, shown) } else { Vec::new() },
        "sites": sites(run, check),
        "mainCause": sentences(&brief, &cause),
        "seen": sentences(&brief, &seen),
        "reasons": sentences(&brief, &reasons),
        "notJudged": printer.omissions(false),
        "decisiveNotJudged": printer.omissions(true),
        "operations": witness(check).filter_map(place).collect::<Vec<_>>(),
        "drawings": history.drawings(&drawn, finding.check == "linearizable"),
        "faults": named_faults(&cause),
        "lostWrite": drawn.links.first().filter(|link| link.kind == "lost" && !link.is_representative).and_then(|link| place(link.from)),
        "violatedAt": run.facts.first_violation.filter(|_| finding.check == "invariants" && is_anomaly).map(|at| at.as_nanos()),
        "outdatedRead": outdated.map(|(read, newer)| json!({ "read": read, "newer": newer })),
    })
}

fn sentences(printer: &Printer<'_>, text: &Text) -> Vec<String> {
    printer.sentences(text).iter().map(|sentence| sentence.trim_end().to_owned()).collect()
}

/// Divides an explanation into the parts that the checker has contributed, and those that say why it happened.
fn observations_and_reasons(finding: &Finding, explanation: &Text) -> (Text, Text) {
    let is_break = |piece: &Piece| *piece == Piece::Break;
    let of_checker = Text::paragraph(finding.explanations());
    let parts = explanation.pieces().split(is_break);
    let (seen, reasons) = parts.partition(|part| of_checker.pieces().split(is_break).any(|own| own == *part));

    let joined = |parts: Vec<&[Piece]>| Text::paragraph(parts.into_iter().map(|part| Text::join(part, "")));
    (joined(seen), joined(reasons))
}

fn named_faults(text: &Text) -> Vec<&str> {
    let named = text.pieces().iter().flat_map(|piece| match piece {
        Piece::Fault { id, .. } => vec![id.as_str()],
        Piece::Aside(aside) => named_faults(aside),
        _ => Vec::new(),
    });
    named.collect()
}

/// Prints the account of the requests, if there is one, and the explanation in the next line.
pub(super) fn explanation(run: &Run, check: &Check) -> String {
    let printer = Printer::short(&check.finding).with_values_of(run);
    let rest = printer.print(&check.explanation_text());
    check.account().map(|account| printer.print(&account) + "\n").unwrap_or_default() + &rest
}

/// Returns the reason for the verdict. For a refuted check, the account of its requests is enough.
fn cause(check: &Check) -> Text {
    match &check.account() {
        Some(account) if check.finding.is_refuted() => account.clone(),
        account => Text::from(account).then(check.explanation_text()),
    }
}

/// Returns the share of requests that were in time, if a check of latency has found that its quantile was never answered.
fn share_in_time(finding: &Finding) -> Option<Measure> {
    match (finding.measured?.value, finding.observed.pieces()) {
        (Measure::Never, [Piece::Number(share @ Number { value: Measure::Share(_), .. }), ..]) => {
            Some(Printer::short(finding).rounded(*share))
        }
        _ => None,
    }
}

/// Returns the measured value if it is a count. If the check observed nothing but that count and a noun, as in `3 lost writes`, it
/// also returns the noun.
fn count_and_noun(finding: &Finding) -> Option<(u64, Option<String>)> {
    if let Some(observed) = fallback::string_of(&finding.observed) {
        return fallback::count_and_noun(observed).map(|(count, noun)| (count, noun.map(str::to_owned)));
    }
    let Some(Number { value: Measure::Count(count), .. }) = finding.measured else { return None };
    let words = |piece: &Piece| if let Piece::Words(words) = piece { Some(words.to_string()) } else { None };
    let noun = match finding.observed.pieces() {
        [Piece::Number(_), rest @ ..] if !rest.is_empty() => rest.iter().map(words).collect::<Option<String>>(),
        _ => None,
    };
    Some((count, noun.map(|noun| noun.trim_start().to_owned())))
}
