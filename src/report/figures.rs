//! Figures in words and as JSON.

use serde_json::{Value, json};

use partita_check::{Figure, FigureSpec, FigureUnit, Phase, Quantity, Subject};
use partita_kernel::Span;
use partita_load::Operation;
use partita_scenario::Run;

use super::values::{integer, ratio};

/// Returns the quantity of a run's figure, or [`Quantity::Nothing`] if the run lacks that figure.
pub(super) fn quantity(run: &Run, name: &str, subject: &Subject) -> Quantity {
    let is_it = |figure: &&Figure| figure.name == name && figure.subject == *subject;
    run.figures.iter().find(is_it).map_or(Quantity::Nothing, |figure| figure.quantity)
}

/// How many operations were meant to start in the warm-up: the figures leave them out.
pub(super) fn early(run: &Run) -> u64 {
    let measured = run.windows.of(Phase::Always).first();
    let is_early = |operation: &&Operation| measured.is_none_or(|measured| operation.intended < measured.start);
    run.load_operations().iter().filter(is_early).count() as u64
}

/// A figure's name as prose: `latency p99 of shoppers during faults`.
pub fn label(figure: &Figure) -> String {
    let name = figure.name.replace('_', " ");
    match &figure.subject {
        Subject::Run => name,
        Subject::Client(who) | Subject::Service(who) => format!("{name} of {who}"),
        Subject::ClientDuringFaults(who) => format!("{name} of {who} during faults"),
    }
}

/// The quantity of the figure with this name as prose.
pub(super) fn words_of(name: &str, quantity: Quantity) -> String {
    match quantity {
        Quantity::Share(parts) if FigureSpec::unit_of(name) == Some(FigureUnit::Number) => {
            ((parts / 1_000_000) as f64 / 1e3).to_string()
        }
        other => words(other),
    }
}

/// A quantity as prose.
pub(super) fn words(quantity: Quantity) -> String {
    match quantity {
        Quantity::Count(count) => count.to_string(),
        Quantity::Share(parts) => percent(parts),
        Quantity::Time(span) => rounded(span).to_string(),
        Quantity::Never => "never".to_owned(),
        Quantity::Nothing => "-".to_owned(),
    }
}

/// Four significant digits are enough to read.
pub(super) fn rounded(span: Span) -> Span {
    let nanoseconds = span.as_nanos();
    let unit = 10u64.pow(nanoseconds.checked_ilog10().unwrap_or(0).saturating_sub(3));
    Span::from_nanos(nanoseconds / unit * unit)
}

fn percent(parts_per_billion: u64) -> String {
    let digits = format!("{}.{:07}", parts_per_billion / 10_000_000, parts_per_billion % 10_000_000);
    // Cut, never rounded up: 99.99999% must not read as 100%.
    let cut = digits.split_at(digits.len() - 4).0;
    format!("{}%", cut.trim_end_matches('0').trim_end_matches('.'))
}

/// Formats a share, or a difference of shares, as a percentage truncated to three decimals.
pub(super) fn share(value: f64) -> String {
    // Round first, or the binary representation would print 0.57 as 56.999%.
    let parts = libm::round(value.abs() * 1e9) as u64;
    let sign = if value < 0.0 && parts >= 10_000 { "-" } else { "" };
    format!("{sign}{}.{:03}%", parts / 10_000_000, parts % 10_000_000 / 10_000)
}

/// Formats a latency pooled over many runs with the three digits of its histogram, or as `never`.
pub(super) fn pooled(nanoseconds: u64) -> String {
    if nanoseconds == u64::MAX {
        return "never".to_owned();
    }
    let unit = 10u64.pow(nanoseconds.checked_ilog10().unwrap_or(0).saturating_sub(2));
    Span::from_nanos((nanoseconds + unit / 2) / unit * unit).to_string()
}

/// Returns a figure's name, subject and phase as JSON.
pub(super) fn heading(figure: &Figure) -> Value {
    let (client, service, phase) = match &figure.subject {
        Subject::Run => (None, None, "always"),
        Subject::Client(client) => (Some(client), None, "always"),
        Subject::ClientDuringFaults(client) => (Some(client), None, "during"),
        Subject::Service(service) => (None, Some(service), "always"),
    };
    json!({ "name": figure.name, "client": client, "service": service, "phase": phase })
}

/// A quantity as JSON: a number with its unit, `"never"`, or nothing.
pub(super) fn value(quantity: Quantity) -> Value {
    match quantity {
        Quantity::Count(count) => json!({ "count": integer(count) }),
        Quantity::Share(parts) => json!({ "ratio": ratio(parts) }),
        Quantity::Time(span) => json!({ "ns": integer(span.as_nanos()) }),
        Quantity::Never => json!("never"),
        Quantity::Nothing => Value::Null,
    }
}

/// All figures of a run.
pub(super) fn all(run: &Run) -> Vec<Value> {
    let whole = |figure: &Figure| {
        let mut object = heading(figure);
        object["value"] = value(figure.quantity);
        object
    };
    run.figures.iter().map(whole).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_cut_and_never_rounded_up() {
        let check = |parts, expected: &str| assert_eq!(words(Quantity::Share(parts)), expected);
        check(1_000_000_000, "100%");
        check(999_999_999, "99.999%");
        check(991_200_000, "99.12%");
        check(0, "0%");
        let check = |value, expected: &str| assert_eq!(share(value), expected);
        check(0.999_999_6, "99.999%");
        check(0.57, "57.000%");
        check(-0.25, "-25.000%");
        check(-1e-9, "0.000%");
    }

    #[test]
    fn latencies_of_many_runs_have_three_digits() {
        let check = |nanoseconds, expected: &str| assert_eq!(pooled(nanoseconds), expected);
        check(15_171_583, "15.2ms");
        check(999_600, "1ms");
        check(42, "42ns");
        check(0, "0s");
        check(u64::MAX, "never");
    }

    #[test]
    fn a_figure_is_named_and_said() {
        let subject = Subject::ClientDuringFaults("shoppers".into());
        let figure = Figure { name: "latency_p99", subject, quantity: Quantity::Time(Span::from_nanos(12_345_678)) };
        assert_eq!(
            (label(&figure).as_str(), words(figure.quantity).as_str()),
            ("latency p99 of shoppers during faults", "12.34ms")
        );
        let expected = json!({ "name": "latency_p99", "client": "shoppers", "service": null, "phase": "during" });
        assert_eq!(heading(&figure), expected);
        assert_eq!(value(figure.quantity), json!({ "ns": 12_345_678 }));
        assert_eq!(value(Quantity::Never), json!("never"));
        assert_eq!(value(Quantity::Nothing), Value::Null);
    }
}
