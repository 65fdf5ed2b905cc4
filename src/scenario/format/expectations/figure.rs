//! The expectation `figure`: bounds on any figure of a run.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt;

use partita_check::{BILLION, Class, FigureSpec, FigureUnit, Quantity, Subject};
use partita_kernel::{Gather, Span};

use crate::model::descriptor::{Descriptor, PerEndpoint};
use crate::model::observations::{Assessment, Judge, Observations};
use crate::reader::input::{self, Amount, Fields, Kind, amount, object, text};
use crate::reader::problem::{closest, quoted};

const NAME: &str = "figure";

pub(super) fn kind() -> Kind<Descriptor> {
    input::kind(
        NAME,
        "Bounds on a figure of the whole run, so only for `always`: one of the client or service in `of`, or else of all \
         clients. Inconclusive if the run has no such figure.",
        object(read).map(|bounds| Descriptor {
            has_phases: false,
            per_endpoint: PerEndpoint::OfClient,
            ..Descriptor::new(NAME, bounds)
        }),
    )
}

fn read(fields: &mut Fields<'_>) -> Option<FigureBounds> {
    let name = fields.required("name", "Its name in `figures` of the JSON report, such as `dead_letters`.", text());
    let at_least = fields.maybe("at_least", "The smallest value allowed.", amount());
    let at_most = fields.maybe("at_most", "The largest value allowed.", amount());
    let (name, at_least, at_most) = (name?, at_least?, at_most?);
    let says = match (at_least, at_most) {
        (None, None) => "a figure needs a bound: add \"at_most\" or \"at_least\"".to_owned(),
        (Some(least), Some(most)) => match compare(least, most) {
            None => "the two bounds have different units".to_owned(),
            Some(Ordering::Greater) => format!("no value is at least {least} and at most {most}"),
            Some(_) => return Some(FigureBounds { name, at_least, at_most }),
        },
        _ => return Some(FigureBounds { name, at_least, at_most }),
    };
    fields.refuse("at_most", says);
    None
}

/// Compares two amounts, unless only one is a duration.
fn compare(one: Amount, other: Amount) -> Option<Ordering> {
    match (one, other) {
        (Amount::Duration(one), Amount::Duration(other)) => Some(one.cmp(&other)),
        _ => Some(one.billionths()?.cmp(&other.billionths()?)),
    }
}

struct FigureBounds {
    name: String,
    at_least: Option<Amount>,
    at_most: Option<Amount>,
}

/// A figure that has a value.
#[derive(Clone, Copy)]
enum FigureValue {
    Count(u64),
    /// A plain number in billionths.
    Ratio(u64),
    /// A part of a whole in parts per billion.
    Share(u64),
    /// `None` for a wait that never ended.
    Duration(Option<Span>),
}

impl FigureValue {
    fn of(name: &str, quantity: Quantity) -> Option<Self> {
        Some(match quantity {
            Quantity::Count(count) => Self::Count(count),
            Quantity::Share(ratio) if FigureSpec::unit_of(name) == Some(FigureUnit::Number) => Self::Ratio(ratio),
            Quantity::Share(share) => Self::Share(share),
            Quantity::Time(span) => Self::Duration(Some(span)),
            Quantity::Never => Self::Duration(None),
            Quantity::Nothing => return None,
        })
    }

    /// Compares it with a bound; `None` if the unit of the bound does not fit.
    fn compare(self, bound: Amount) -> Option<Ordering> {
        let fits = match (self, bound) {
            (Self::Count(_), Amount::Number(number)) => number.is_multiple_of(BILLION.into()),
            // A bound of 80 for 80% would always hold.
            (Self::Share(_), Amount::Number(number)) => number <= BILLION.into(),
            (Self::Ratio(_), Amount::Number(_))
            | (Self::Ratio(_) | Self::Share(_), Amount::Percentage(_))
            | (Self::Duration(_), Amount::Duration(_)) => true,
            _ => false,
        };
        fits.then(|| self.amount().map_or(Some(Ordering::Greater), |value| compare(value, bound)))?
    }

    fn amount(self) -> Option<Amount> {
        match self {
            Self::Count(count) => Some(Amount::Number(u128::from(count) * u128::from(BILLION))),
            Self::Ratio(ratio) => Some(Amount::Number(ratio.into())),
            Self::Share(share) => Some(Amount::Percentage(share)),
            Self::Duration(span) => span.map(Amount::Duration),
        }
    }

    /// Returns what it is, and how to write a bound for it.
    const fn unit(self) -> (&'static str, &'static str) {
        match self {
            Self::Count(_) => ("a count", "a whole number such as 3"),
            Self::Ratio(_) => ("a number", "a number such as 1.5"),
            Self::Share(_) => ("a share", "a percentage such as \"80%\""),
            Self::Duration(_) => ("a duration", "a duration such as \"2s\""),
        }
    }
}

impl fmt::Display for FigureValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.amount() {
            Some(amount) => amount.fmt(f),
            None => f.write_str("never"),
        }
    }
}

impl Judge for FigureBounds {
    fn expected(&self) -> String {
        let bounds = [("at least", self.at_least), ("at most", self.at_most)];
        let bounds: Vec<_> =
            bounds.iter().filter_map(|&(words, bound)| Some(format!("{words} {}", bound?))).collect();
        format!("{} {}", self.name, bounds.join(" and "))
    }

    fn judge(&self, observations: &Observations<'_>) -> Assessment {
        let name = &self.name;
        let Some(quantity) = observations.figure(name) else {
            return Assessment::inconclusive(format!("no figure {name}"), self.why_missing(observations));
        };
        let figure = format!("The figure `{name}` of {}", who(&observations.subject));
        let Some(value) = FigureValue::of(name, quantity) else {
            let says = format!("{figure} has no value, because there was nothing to measure.");
            return Assessment::inconclusive(format!("no value of {name}"), says);
        };
        let observed = format!("{name} is {value}");
        let is = match value {
            FigureValue::Duration(None) => "is infinite, because the wait never ended".to_owned(),
            _ => format!("is {value}"),
        };
        let bounds = [(self.at_least, Ordering::Less, "below"), (self.at_most, Ordering::Greater, "above")];
        let bounds = bounds.into_iter().filter_map(|(bound, wrong, side)| Some((bound?, wrong, side)));
        if let Some((bound, ..)) = bounds.clone().find(|&(bound, ..)| value.compare(bound).is_none()) {
            let (unit, example) = value.unit();
            let says = format!("{figure} is {unit}, so the bound {bound} does not fit. Write {example}.");
            return Assessment::inconclusive(observed, says);
        }
        match bounds.into_iter().find(|&(bound, wrong, _)| value.compare(bound) == Some(wrong)) {
            None => Assessment::holds(observed, format!("{figure} {is}.")),
            Some((bound, wrong, side)) => {
                let says = format!("{figure} {is}. That is {side} the bound of {bound}.");
                let mut assessment = Assessment::refuted(Class::Availability, observed, says).with_anomaly(name);
                assessment.needs_all_operations = wrong == Ordering::Less;
                assessment
            }
        }
    }
}

impl FigureBounds {
    /// Explains that the subject has no such figure, and what may be meant.
    fn why_missing(&self, observations: &Observations<'_>) -> String {
        let (name, subject) = (self.name.as_str(), &observations.subject);
        let all = || observations.all_figures().filter(|(of, ..)| !matches!(of, Subject::ClientDuringFaults(_)));
        let owners: BTreeSet<_> = all().filter(|&(_, known, _)| known == name).map(|(of, ..)| of).gather();
        let own: BTreeSet<_> = all().filter(|&(of, ..)| of == subject).map(|(_, known, _)| known).gather();
        let near = closest(name, own.iter().copied()).or_else(|| closest(name, all().map(|(_, known, _)| known)));
        let advice = if owners.contains(&Subject::Run) {
            "It is a figure of all clients: leave out \"of\".".to_owned()
        } else if !owners.is_empty() {
            let owners: Vec<_> = owners.into_iter().map(who).collect();
            format!("Set \"of\" to {}.", owners.join(" or "))
        } else if let Some(near) = near {
            format!("Did you mean `{near}`?")
        } else if own.is_empty() {
            "It has no figures at all.".to_owned()
        } else {
            let own: Vec<_> = own.iter().map(|name| format!("`{name}`")).collect();
            format!("There are {}.", own.join(", "))
        };
        format!("The run has no figure `{name}` of {}. {advice}", who(subject))
    }
}

fn who(subject: &Subject) -> String {
    match subject {
        Subject::Run => "all clients".to_owned(),
        Subject::Client(name) | Subject::ClientDuringFaults(name) | Subject::Service(name) => quoted(name),
    }
}
