//! The names of nodes, faults and uses of time in sentences.

use partita_check::BILLION;
use partita_check::finding::{Text, text};
use partita_fault::FaultReport;
use partita_host::{NodeId, SpanKind};
use partita_kernel::{Span, Time};

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::explainer::Explainer;
use crate::explain::cause::time_shares::TimeShares;

/// The maximum number of nodes or activities that a sentence names.
const NAMED: usize = 3;
const NAMED_FAULTS: usize = 2;

pub(crate) fn percent(percent: u64) -> Text {
    Text::share(percent * (BILLION / 100))
}

/// Names the first faults, and counts the others; `None` if there is none.
pub(crate) fn named(faults: &[&FaultReport]) -> Option<Text> {
    let list = Text::list(faults.iter().map(|fault| Text::fault(&fault.id, fault.kind)), NAMED_FAULTS);
    faults.first().map(|_| text!("the {} {}", if faults.len() == 1 { "fault" } else { "faults" }, list))
}

/// Rounds a duration to three significant digits.
pub(crate) fn rounded(span: Span) -> Span {
    let step = 10u64.pow(span.as_nanos().checked_ilog10().unwrap_or_default().saturating_sub(2));
    Span::from_nanos(span.as_nanos().saturating_add(step / 2) / step * step)
}

/// Rounds an instant down to a millisecond.
pub(crate) const fn rounded_instant(at: Time) -> Time {
    Time::from_nanos(at.as_nanos() / 1_000_000 * 1_000_000)
}

impl TimeShares<'_> {
    /// Lists the largest time shares and the remainder. Returns `None` if no time has passed.
    pub(crate) fn in_words(&self, explainer: &Explainer<'_>) -> Option<Text> {
        let named = self.0.iter().zip(self.percentages()).take(NAMED).filter(|&(_, share)| share > 0);
        let (mut rest, mut parts) = (100, Vec::new());
        for (it, share) in named {
            rest -= share;
            parts.push(text!("{} {}", percent(share), explainer.use_in_words(it.used, &it.nodes(), it.guard)));
        }
        parts.first()?;
        parts.extend((rest > 0).then(|| text!("{} elsewhere", percent(rest))));
        Some(Text::join(parts, ", "))
    }
}

impl Explainer<'_> {
    /// Describes a use of time at these nodes, in words that follow "time was spent".
    pub(crate) fn use_in_words(&self, used: TimeUse, nodes: &[NodeId], guard: Option<&str>) -> Text {
        let who = self.who(nodes);
        let TimeUse::Within(kind) = used else {
            return match used {
                TimeUse::Network => text!("on the network to and from {}", who),
                _ => text!("waiting for lost calls to {}", who),
            };
        };
        match kind {
            SpanKind::Work => text!("computing at {}", who),
            SpanKind::Sleep => text!("in a `wait` of {}", who),
            SpanKind::SessionWait => text!("waiting for a free session of {}", who),
            SpanKind::EntryWait => text!("waiting at the entry of {}", who),
            SpanKind::CoreWait => text!("waiting for a core of {}", who),
            SpanKind::HostWait => text!("waiting for the process of {}", who),
            SpanKind::GuardWait => text!("waiting for the {} of {}", guard.unwrap_or("guard").replace('_', " "), who),
            SpanKind::Backoff => text!("in the backoff of {}", who),
            SpanKind::LockWait => text!("waiting at {} for a lock that was held", who),
            SpanKind::Queued => text!("waiting in the queue {}", who),
            _ => text!("inside {}", who),
        }
    }

    /// Names the nodes, or their service if there are many.
    pub(crate) fn who(&self, nodes: &[NodeId]) -> Text {
        let Some(&first) = nodes.first() else { return "no node".into() };
        let service = self.service(first).filter(|&it| nodes.iter().all(|&node| self.service(node) == Some(it)));
        let is_one_group = service.is_some() && nodes.iter().all(|node| self.peers(first).contains(node));
        match service {
            _ if nodes.len() <= NAMED => {
                let names = nodes.iter().map(|&node| Text::node(self.run.simulation.name(node)));
                let shard = self.shard(first).filter(|_| is_one_group).map(|shard| text!(" (shard {})", shard));
                text!("{}{}", Text::list(names, NAMED), shard)
            }
            Some(_) if is_one_group => self.group_name(first),
            Some(service) => Text::service(&self.run.scenario.services[service].name),
            None => text!("one of {} nodes", nodes.len()),
        }
    }

    /// Names the service of a replica, or a client.
    pub(crate) fn owner(&self, node: NodeId) -> Text {
        Text::service(self.service_name(node).unwrap_or_else(|| self.run.simulation.name(node).to_owned()))
    }

    /// Names a replica's shard, or else its service.
    pub(crate) fn group_name(&self, node: NodeId) -> Text {
        let service = Text::service(&self.run.scenario.services[self.service(node).unwrap_or_default()].name);
        self.shard(node).map_or_else(|| service.clone(), |shard| text!("shard {} of {}", shard, service))
    }
}
