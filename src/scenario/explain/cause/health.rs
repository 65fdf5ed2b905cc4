//! Failures that health probes have caused, and the causes of the failed probes behind them.

use std::collections::BTreeSet;

use partita_host::{CallLoss, Key, NodeId, Request};
use partita_kernel::{Gather, Time};

use super::explainer::Explainer;
use super::failure::{CauseKind, RequestCause};
use crate::run::health_log::{FailedProbe, HealthEvent, HealthLog};

static PROBE_READ: Request = Request::Read { key: Key::PROBE };

impl<'a> Explainer<'a> {
    /// Returns the periods without a ready replica that explain the failures of a group of requests.
    pub(crate) fn outages(&self, group: &[RequestCause<'a>]) -> Vec<(Time, Time)> {
        let Some(log) = self.health_of(group[0].node) else { return Vec::new() };
        let times: BTreeSet<_> = group.iter().map(|cause| cause.to).gather();
        let is_met = |&(from, to): &(Time, Time)| {
            times.range(from + log.callers_learn_after..=to + log.callers_learn_after).next().is_some()
        };
        log.outages(self.run.simulation.now()).into_iter().filter(is_met).collect()
    }

    /// Returns the causes of the failed probes that left a group of requests without a ready replica, or that killed the
    /// processes which the requests needed.
    pub(crate) fn probe_causes(&self, group: &[RequestCause<'a>]) -> Vec<RequestCause<'a>> {
        let Some(log @ HealthLog { events, .. }) = self.health_of(group[0].node) else { return Vec::new() };
        let behind: BTreeSet<usize> = if group[0].kind == CauseKind::Killed {
            group.iter().filter_map(|cause| log.kill_within(cause.node, (cause.from, cause.to))).gather()
        } else {
            let outages = self.outages(group);
            let is_behind = |it: &HealthEvent| outages.iter().any(|&(from, _)| it.at <= from && from <= it.ready);
            (0..events.len()).filter(|&event| is_behind(&events[event])).gather()
        };
        let of_event = |event: usize| {
            let HealthEvent { node, probes, .. } = &events[event];
            probes.iter().filter_map(|probe| self.cause_of_probe(*node, probe))
        };
        behind.into_iter().flat_map(of_event).collect()
    }

    fn cause_of_probe(&self, node: NodeId, probe: &'a FailedProbe) -> Option<RequestCause<'a>> {
        match probe {
            FailedProbe::Served(span) => Some(self.cause_of((*span)?, &PROBE_READ)),
            FailedProbe::Down(at, fault) => Some(RequestCause {
                kind: CauseKind::Lost(CallLoss::Down),
                node,
                behind: node,
                name: fault.as_deref(),
                from: *at,
                to: *at,
                request: &PROBE_READ,
                is_of_call_only: false,
                timeout: None,
            }),
        }
    }
}
