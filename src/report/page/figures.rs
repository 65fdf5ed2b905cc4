//! The figures of a run as values for the page. An amount is `{ "number": 302, "unit": "ms" }`, `"never"`, or null if there is none.

use serde_json::{Value, json};

use partita_check::finding::{Finding, Measure};
use partita_check::{BILLION, Figure, FigureSpec, FigureUnit, Quantity, Subject};
use partita_scenario::{Run, Scenario};

use super::super::fallback;
use super::super::figures::{label, words_of};
use super::super::findings::Printer;
use super::super::json::with;
use super::super::prose::{NamedValue, asked, rounded_for_prose};

/// Returns all figures of a run, each with the label and the text of its row in a table.
pub(super) fn figures(run: &Run) -> Vec<Value> {
    let row = |figure: &Figure| {
        let texts = [("label", label(figure).into()), ("text", words_of(figure.name, figure.quantity).into())];
        with(figure_value(figure, |quantity| quantity), texts)
    };
    run.figures.iter().map(row).collect()
}

/// Returns the figures that the scenario's answer names, rounded as in that answer.
pub(super) fn asked_figures(scenario: &Scenario, run: &Run) -> Vec<Value> {
    let figure = |named: NamedValue<'_>| {
        let value = match named {
            NamedValue::Figure(figure) => figure_value(figure, rounded_for_prose),
            NamedValue::AvailabilityDuringFaults(share) => {
                value("availability", None, true, &quantity_amount(rounded_for_prose(Quantity::Share(share))))
            }
            NamedValue::Check(check) => {
                let finding = &check.finding;
                value(&finding.check, None, false, &measured_amount(finding))
            }
        };
        with(value, [("text", named.in_prose().into())])
    };
    asked(scenario, run).into_iter().map(figure).collect()
}

fn value(name: &str, subject: Option<&str>, is_during_faults: bool, amount: &Value) -> Value {
    json!({ "name": name, "subject": subject, "during": is_during_faults, "amount": amount })
}

fn figure_value(figure: &Figure, round: fn(Quantity) -> Quantity) -> Value {
    let amount = match figure.quantity {
        Quantity::Share(parts) if FigureSpec::unit_of(figure.name) == Some(FigureUnit::Number) => {
            amount(Measure::Ratio((parts / 1_000_000 * 1_000_000).into()))
        }
        quantity => quantity_amount(round(quantity)),
    };
    match &figure.subject {
        Subject::Run => value(figure.name, None, false, &amount),
        Subject::Client(name) | Subject::Service(name) => value(figure.name, Some(name), false, &amount),
        Subject::ClientDuringFaults(name) => value(figure.name, Some(name), true, &amount),
    }
}

fn quantity_amount(quantity: Quantity) -> Value {
    match quantity {
        Quantity::Count(count) => amount(Measure::Count(count)),
        Quantity::Share(parts) => amount(Measure::Share(parts)),
        Quantity::Time(span) => amount(Measure::Duration(span)),
        Quantity::Never => amount(Measure::Never),
        Quantity::Nothing => Value::Null,
    }
}

/// Returns the amount that a check has measured, rounded as in short reports.
pub(super) fn measured_amount(finding: &Finding) -> Value {
    let of_string = || {
        let quantity = fallback::quantity(&finding.check, fallback::string_of(&finding.observed)?);
        fallback::number_and_unit(quantity).map(|(number, unit)| json!({ "number": number, "unit": unit }))
    };
    Printer::short(finding).quantity().map(amount).or_else(of_string).unwrap_or_default()
}

/// Returns a measure in the unit in which reports print it.
pub(super) fn amount(measure: Measure) -> Value {
    let (number, unit) = match measure {
        Measure::Never => return json!("never"),
        Measure::Count(count) => (count as f64, ""),
        Measure::Share(parts) => (percent(parts), "%"),
        Measure::Ratio(billionths) => (billionths as f64 / BILLION as f64, ""),
        Measure::Duration(span) => match span.as_nanos() {
            nanoseconds @ 1..1_000 => (nanoseconds as f64, "ns"),
            nanoseconds @ 1_000..1_000_000 => (nanoseconds as f64 / 1e3, "us"),
            nanoseconds @ 1_000_000..1_000_000_000 => (nanoseconds as f64 / 1e6, "ms"),
            nanoseconds => (nanoseconds as f64 / 1e9, "s"),
        },
    };
    json!({ "number": number, "unit": unit })
}

pub(super) fn percent(parts_per_billion: u64) -> f64 {
    parts_per_billion as f64 / 1e7
}
