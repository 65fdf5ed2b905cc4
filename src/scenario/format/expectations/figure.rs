//! The expectation `figure`: bounds on any figure of a run.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use partita_check::finding::{CheckTraits, Finding, Limit, Measure, Number, Text, text};
use partita_check::{BILLION, Class, FigureSpec, FigureUnit, Quantity, Subject};
use partita_kernel::{Gather, Span};

use crate::model::descriptor::{Descriptor, LoadEffect, PerEndpoint, WorkEffect};
use crate::model::observations::{Assessment, Judge, Observations, Suspect};
use crate::reader::input::{self, Amount, Fields, Kind, amount, object};
use crate::reader::problem::closest;

const NAME: &str = "figure";

pub(super) fn kind() -> Kind<Descriptor> {
    input::kind(
        NAME,
        "Bounds on a figure of the whole run, so only for `always`: one of the client or service in `of`, or else of all \
         clients. Inconclusive if the run has no such figure.",
        object(read).map(|bounds| Descriptor {
            has_phases: false,
            per_endpoint: PerEndpoint::OfClient,
            traits: CheckTraits { is_measured_in_words: true, ..CheckTraits::default() },
            work_effect: WorkEffect::on_figure(&bounds.name),
            load_effect: LoadEffect::on_figure(&bounds.name, bounds.at_least.is_some(), bounds.at_most.is_some()),
            ..Descriptor::new(NAME, bounds)
        }),
    )
}

fn read(fields: &mut Fields<'_>) -> Option<FigureBounds> {
    let name =
        fields.required("name", "Its name in `figures` of the JSON report, such as `dead_letters`.", input::text());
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

/// Compares two amounts. Returns `None` if only one of them is a duration.
fn compare(one: Amount, other: Amount) -> Option<Ordering> {
    match (one, other) {
        (Amount::Duration(one), Amount::Duration(other)) => Some(one.cmp(&other)),
        _ => Some(one.billionths()?.cmp(&other.billionths()?)),
    }
}

const fn measure_of(bound: Amount) -> Measure {
    match bound {
        Amount::Number(number) => Measure::Ratio(number),
        Amount::Percentage(share) => Measure::Share(share),
        Amount::Duration(span) => Measure::Duration(span),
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

    /// Compares the figure with a bound. Returns `None` if the bound's unit does not fit the figure.
    fn compare(self, bound: Amount) -> Option<Ordering> {
        let fits = match (self, bound) {
            (Self::Count(_), Amount::Number(number)) => number.is_multiple_of(BILLION.into()),
            // Reject plain numbers above 1: a bound of 80, written for 80%, would always hold.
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

    const fn measure(self) -> Measure {
        match self {
            Self::Count(count) => Measure::Count(count),
            Self::Ratio(ratio) => Measure::Ratio(ratio as u128),
            Self::Share(share) => Measure::Share(share),
            Self::Duration(Some(span)) => Measure::Duration(span),
            Self::Duration(None) => Measure::Never,
        }
    }

    /// Returns a description of the figure's unit, and an example of a bound in that unit.
    const fn unit(self) -> (&'static str, &'static str) {
        match self {
            Self::Count(_) => ("a count", "a whole number such as 3"),
            Self::Ratio(_) => ("a number", "a number such as 1.5"),
            Self::Share(_) => ("a share", "a percentage such as \"80%\""),
            Self::Duration(_) => ("a duration", "a duration such as \"2s\""),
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
        let finding = self.finding(observations);
        let suspect = finding.is_refuted().then(|| Suspect::Figure(self.name.clone()));
        Assessment { finding, suspect }
    }
}

impl FigureBounds {
    fn finding(&self, observations: &Observations<'_>) -> Finding {
        let name = &self.name;
        let Some(quantity) = observations.figure(name) else {
            return Finding::inconclusive(text!("no figure {}", name), self.why_missing(observations));
        };
        let figure = text!("The figure `{}` of {}", name, who(&observations.subject));
        let Some(value) = FigureValue::of(name, quantity) else {
            let says = text!("{} has no value, because there was nothing to measure.", figure);
            return Finding::inconclusive(text!("no value of {}", name), says);
        };
        let measured = Number::exact(value.measure());
        let observed = text!("{} is {}", name, measured);
        let mut bounds = [self.at_least, self.at_most].into_iter().flatten();
        if let Some(bound) = bounds.find(|&bound| value.compare(bound).is_none()) {
            let ((unit, example), bound) = (value.unit(), bound.to_string());
            let says = text!("{} is {}, so the bound {} does not fit. Write {}.", figure, unit, bound, example);
            return Finding::inconclusive(observed, says).measuring(measured);
        }
        let says = match measured.value {
            Measure::Never => text!("{} is infinite, because the wait never ended.", figure),
            _ => text!("{} is {}.", figure, measured),
        };
        let lower = self.at_least.map(|bound| Limit::at_least(measure_of(bound)));
        let upper = self.at_most.map(|bound| Limit::at_most(measure_of(bound)));
        let finding = match [lower, upper].into_iter().flatten().find(|limit| limit.is_exceeded_by(measured.value)) {
            None => Finding { limit: upper.or(lower), ..Finding::holds(observed, says) },
            Some(limit) => {
                let side = if limit.is_upper { "above" } else { "below" };
                let says = says.then(text!("That is {} the bound of {}.", side, Number::exact(limit.bound)));
                Finding {
                    limit: Some(limit),
                    ..Finding::refuted(Class::Availability, observed, says).with_anomaly(name)
                }
            }
        };
        finding.measuring(measured)
    }

    /// Explains that the subject has no such figure, and suggests the figure or subject that the user may have meant.
    fn why_missing(&self, observations: &Observations<'_>) -> Text {
        let (name, subject) = (self.name.as_str(), &observations.subject);
        let all = || observations.all_figures().filter(|(of, ..)| !matches!(of, Subject::ClientDuringFaults(_)));
        let owners: BTreeSet<_> = all().filter(|&(_, known, _)| known == name).map(|(of, ..)| of).gather();
        let own: BTreeSet<_> = all().filter(|&(of, ..)| of == subject).map(|(_, known, _)| known).gather();
        let near = closest(name, own.iter().copied()).or_else(|| closest(name, all().map(|(_, known, _)| known)));
        let is_of_endpoint = matches!(subject, Subject::Client(name) if name.contains('/'));
        let advice = if is_of_endpoint && owners.iter().any(|it| matches!(it, Subject::Client(_))) {
            "It is a figure of whole clients: leave out \"endpoint\".".into()
        } else if owners.contains(&Subject::Run) && matches!(subject, Subject::Service(_)) {
            "It is a figure of all clients: leave out \"of\". Clients see nothing behind a queue, so for a service expect \
             `availability`, `latency` or `waited`."
                .into()
        } else if owners.contains(&Subject::Run) {
            "It is a figure of all clients: leave out \"of\".".into()
        } else if !owners.is_empty() {
            let owners: Vec<_> = owners.into_iter().map(who).collect();
            text!("Set \"of\" to {}.", Text::join(owners.iter(), " or "))
        } else if let Some(near) = near {
            text!("Did you mean `{}`?", near)
        } else if own.is_empty() {
            "It has no figures at all.".into()
        } else {
            let own: Vec<_> = own.iter().map(|name| text!("`{}`", name)).collect();
            text!("There are {}.", Text::join(own.iter(), ", "))
        };
        text!("The run has no figure `{}` of {}. {}", name, who(subject), advice)
    }
}

fn who(subject: &Subject) -> Text {
    match subject {
        Subject::Run => "all clients".into(),
        Subject::Client(name) | Subject::ClientDuringFaults(name) | Subject::Service(name) => Text::service(name),
    }
}
