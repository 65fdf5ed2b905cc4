//! The expectation `lag`: consumer groups keep up with their messages.

use partita_check::{Class, Quantity, Subject, counted};
use partita_host::GROUP_LAG;

use crate::model::descriptor::{Descriptor, PerEndpoint, Scope};
use crate::model::observations::{Assessment, Judge, Observations};
use crate::reader::input::{self, Kind, count, object};
use crate::reader::problem::quoted;

/// The counts of a consumer that explain its lag, each with its noun.
const REASONS: [(&str, &str); 4] = [
    ("rebalances", "rebalance"),
    ("slow_batches", "`max_poll` timeout"),
    ("refused_commits", "refused commit"),
    ("failed_messages", "failed attempt"),
];

pub(super) fn kind() -> Kind<Descriptor> {
    let read = object(|fields| {
        fields.required("at_most", "The largest number of messages that are not committed.", count(0..=u64::MAX))
    });
    input::kind(
        GROUP_LAG,
        "A consumer group is never further behind: that of the handler in `of`, or else each group.",
        read.map(|limit| Descriptor {
            scope: Scope::Service,
            per_endpoint: PerEndpoint::Never,
            ..Descriptor::new(GROUP_LAG, LagLimit(limit))
        }),
    )
}

struct LagLimit(u64);

impl Judge for LagLimit {
    fn expected(&self) -> String {
        format!("a lag of at most {}", counted(self.0, "message"))
    }

    fn judge(&self, observations: &Observations<'_>) -> Assessment {
        let Some((lag, service)) = (observations.largest_lag)() else {
            let says =
                "There is no lag to judge. It takes a handler in a consumer group, and messages in this phase.";
            return Assessment::inconclusive("no lag", says);
        };
        let (observed, name) = (counted(lag, "message"), quoted(service));
        let says = format!("The group of {name} was up to {observed} behind.");
        if lag <= self.0 {
            return Assessment::holds(observed, says);
        }
        let subject = Subject::Service(service.to_owned());
        let count = |(figure, noun): (&str, &str)| match observations
            .all_figures()
            .find(|&(of, known, _)| known == figure && *of == subject)?
        {
            (.., Quantity::Count(count @ 1..)) => Some(counted(count, noun)),
            _ => None,
        };
        let says = match &REASONS.into_iter().filter_map(count).collect::<Vec<_>>()[..] {
            [] => says,
            [only] => format!("{says} In the whole run, {name} had {only}."),
            [others @ .., last] => format!("{says} In the whole run, {name} had {} and {last}.", others.join(", ")),
        };
        Assessment::refuted(Class::Latency, observed, says)
    }
}
