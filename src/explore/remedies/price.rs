//! The price of a remedy: the figures that it makes worse.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::{Figure, Quantity, Subject};
use partita_kernel::Span;
use partita_scenario::Run;

use crate::row::Measure;

/// A figure that is worse with a remedy. Both values are means over the tested seeds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cost {
    pub before: Figure,
    pub after: Quantity,
    /// Whether the figure counts work that is left undone, such as degraded answers or dead letters.
    pub is_undone_work: bool,
}

/// The way in which a figure gets worse.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Worse {
    /// A share falls.
    Lower,
    /// A latency rises.
    Slower,
    Higher,
    /// More work is left undone.
    Undone,
}

/// The figure for the number of replicas of all services. It is in no catalogue, because it follows from the file.
const REPLICAS: &str = "replicas";

/// The figures of a price, in the order in which they are shown.
const PRICED: [(&str, Worse); 13] = [
    ("degraded", Worse::Undone),
    ("optional_calls_failed", Worse::Undone),
    ("lost_writes", Worse::Undone),
    ("dead_letters", Worse::Undone),
    ("skipped_messages", Worse::Undone),
    ("expired_messages", Worse::Undone),
    ("availability", Worse::Lower),
    ("fallbacks_to_async", Worse::Higher),
    ("stale_reads", Worse::Higher),
    ("answered_latency_p50", Worse::Slower),
    ("answered_latency_p99", Worse::Slower),
    (REPLICAS, Worse::Higher),
    ("replica_time", Worse::Higher),
];

/// The smallest difference of two shares that counts.
const SHARE: f64 = 0.001;
/// The loss of availability from which a remedy sacrifices a client.
const SACRIFICE: f64 = 0.05;
/// The smallest factor between two times or counts that counts.
const FACTOR: f64 = 1.2;

/// The figures of one run that can be part of a price, by their place in [`PRICED`] and their subject.
#[derive(Clone, Debug)]
pub(super) struct PricedFigures(BTreeMap<(usize, Subject), Quantity>);

impl PricedFigures {
    pub(super) fn of(run: &Run) -> Self {
        let replicas = run.homes.iter().filter(|home| home.service.is_some()).count() as u64;
        let replicas = Figure { name: REPLICAS, subject: Subject::Run, quantity: Quantity::Count(replicas) };
        let priced = |figure: &Figure| {
            let place = PRICED.iter().position(|(name, _)| *name == figure.name)?;
            // Show availability per client only. The total follows from those values, and a service's availability
            // does not matter to users.
            let is_shown = figure.name != "availability" || matches!(figure.subject, Subject::Client(_));
            is_shown.then(|| ((place, figure.subject.clone()), figure.quantity))
        };
        Self(run.figures.iter().chain([&replicas]).filter_map(priced).collect())
    }
}

/// Returns the figures that are worse in the second runs of these pairs. Availability is the usual price of safety, but work left
/// undone if the goal `is_of_service`: a better availability or latency.
pub(super) fn price(pairs: &[[&PricedFigures; 2]], is_of_service: bool) -> Vec<Cost> {
    let keys: BTreeSet<_> = pairs.iter().flat_map(|[_, changed]| changed.0.keys()).collect();
    let cost = |key: &(usize, Subject)| {
        let (name, worse) = PRICED[key.0];
        // A run may lack the figure for something that never happened in it.
        let number = |run: &PricedFigures| {
            let number = run.0.get(key).and_then(|&quantity| Measure::from(quantity).number());
            number.map(|(number, _)| number).or((worse == Worse::Undone).then_some(0.0))
        };
        let numbers: Vec<_> = pairs.iter().filter_map(|pair| Some([number(pair[0])?, number(pair[1])?])).collect();
        let [before, after] =
            [0, 1].map(|side| numbers.iter().map(|pair| pair[side]).sum::<f64>() / numbers.len().max(1) as f64);
        let unit =
            pairs.iter().filter_map(|[_, it]| it.0.get(key)).find(|&&it| Measure::from(it).number().is_some())?;
        let quantity = |mean: f64| match unit {
            Quantity::Share(_) => Quantity::Share((mean * 1e9).round() as u64),
            Quantity::Time(_) => Quantity::Time(Span::from_nanos(mean.round() as u64)),
            _ => Quantity::Count(mean.ceil() as u64),
        };
        let is_worse = match (worse, unit) {
            (Worse::Lower, _) => before - after >= SHARE,
            (_, Quantity::Share(_)) => after - before >= SHARE,
            _ if name == REPLICAS => after > before,
            _ => after > before * FACTOR && quantity(before) != quantity(after),
        };
        let is_undone_work =
            worse == Worse::Undone || is_of_service && worse == Worse::Lower && before - after >= SACRIFICE;
        let before = Figure { name, subject: key.1.clone(), quantity: quantity(before) };
        is_worse.then(|| Cost { before, after: quantity(after), is_undone_work })
    };
    keys.into_iter().filter_map(cost).collect()
}
