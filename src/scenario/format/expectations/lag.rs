//! The expectation `lag`: consumer groups keep up with their messages.

use partita_check::finding::{Finding, Limit, Measure, Omission, Reason, Text, text};
use partita_check::{Class, Quantity, Subject, Verdict, counted};
use partita_host::GROUP_LAG;

use crate::model::descriptor::{Descriptor, LoadEffect, PerEndpoint, Scope, WorkEffect};
use crate::model::observations::{Assessment, EXPIRED_MESSAGES, Judge, Observations, Suspect};
use crate::reader::input::{self, Kind, count, object};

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
            work_effect: WorkEffect::OnePerItem,
            load_effect: LoadEffect::Extreme,
            ..Descriptor::new(GROUP_LAG, LagLimit(limit))
        }),
    )
}

/// Returns the largest number of messages that expired in the whole run before one of the subject's groups had committed them.
fn most_expired(observations: &Observations<'_>) -> u64 {
    let is_meant = |of: &Subject| observations.subject == Subject::Run || observations.subject == *of;
    let figures = observations.all_figures().filter(|&(of, name, _)| name == EXPIRED_MESSAGES && is_meant(of));
    figures.map(|(.., quantity)| if let Quantity::Count(count) = quantity { count } else { 0 }).max().unwrap_or(0)
}

struct LagLimit(u64);

impl Judge for LagLimit {
    fn expected(&self) -> String {
        format!("a lag of at most {}", counted(self.0, "message"))
    }

    fn judge(&self, observations: &Observations<'_>) -> Assessment {
        let Some((lag, service)) = (observations.largest_lag)() else {
            let says = text!(
                "There is no lag to judge. It takes a handler in a consumer group, and messages in this phase."
            );
            return Assessment::of(Finding::inconclusive("no lag", says));
        };
        let observed = Text::count(lag, "message");
        let says = text!("The group of {} was up to {} behind.", Text::service(service), observed);
        let verdict = if lag > self.0 { Verdict::Refuted(Class::Latency) } else { Verdict::Holds };
        let finding = Finding::new(verdict, observed, says).measuring(Measure::Count(lag));
        let expired = most_expired(observations);
        let finding = finding.omitting([Omission {
            reason: Reason::Expired,
            count: expired,
            words: text!("{} that left the lag by expiring before their commit", Text::count(expired, "message")),
            could_change_verdict: lag + expired > self.0,
        }]);
        Assessment {
            suspect: finding.is_refuted().then(|| Suspect::ConsumerGroup(service.to_owned())),
            finding: Finding { limit: Some(Limit::at_most(Measure::Count(self.0))), ..finding },
        }
    }
}
