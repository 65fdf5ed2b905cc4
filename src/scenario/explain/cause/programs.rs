//! The causes of wrong data in a real program. It declares no roles and no leases, so a run shows only which replica answered, and
//! what the faults did to that replica.

use partita_check::finding::{Finding, HarmKind};
use partita_fault::{Effect, FaultReport, NodeEffect};
use partita_host::{NodeId, Request, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::Time;
use partita_load::{History, Operation};

use super::explainer::Explainer;
use super::faults::{fault_names, hits};
use crate::explain::facts::chain::Chain;
use crate::explain::facts::names::Nodes;
use crate::explain::facts::nodes::{Hindrance, Impairment, NodeCause};
use crate::explain::facts::writes::WriteCause;

impl<'a> Explainer<'a> {
    /// Returns the serve span in which a replica of a program answered an operation.
    fn answer_of_program(&self, history: &History, operation: &Operation, service: usize) -> Option<&'a RequestSpan> {
        if !self.run.scenario.services[service].what.declaration().is_program {
            return None;
        }

        let spans = self.trees.all();
        let tree = self.subtree(self.span_of_operation(history, operation)?);
        tree.into_iter().map(|(index, _)| &spans[index]).rfind(|span| {
            (span.kind, span.outcome) == (SpanKind::Serve, SpanOutcome::Done)
                && self.service(span.node) == Some(service)
        })
    }

    /// Returns the cuts between the replica of a serve span and each of its peers, at the instant of its answer.
    fn cuts_at_answer(&self, serve: &RequestSpan) -> Vec<Hindrance> {
        let peers = self.peers(serve.node).iter();
        let hindrances = peers.filter_map(|&peer| self.hindrance(serve.node, Some(peer), (serve.end, serve.end)));
        hindrances.filter(|it| it.impairment == Impairment::CutOff).collect()
    }

    /// Finds that a lost write was acknowledged by a replica that could reach no majority.
    pub(super) fn acknowledged_in_minority(
        &self,
        history: &History,
        (write, store): (&Operation, usize),
        finding: &Finding,
    ) -> Option<Chain> {
        // A lost addition only stands for one of several.
        if matches!(write.request, Request::Add { .. }) {
            return None;
        }

        let serve = self.answer_of_program(history, write, store)?;
        let is_in_minority = |it: &RequestSpan| 2 * self.cuts_at_answer(it).len() >= self.peers(it.node).len();
        if !is_in_minority(serve) {
            return None;
        }

        let cuts = self.cuts_at_answer(serve);
        let cut_off = WriteCause::AcknowledgedWhileCutOff {
            node: self.node_name(serve.node),
            at: serve.end,
            peers: Nodes(cuts.iter().filter_map(|cut| cut.partner.clone()).collect()),
            faults: cuts.first()?.faults.clone(),
        };

        let of_run = self.run.history();
        let lost: Vec<_> = finding.witness.harmed.iter().filter(|item| item.kind == HarmKind::Lost).collect();
        let answers =
            lost.iter().filter_map(|it| self.answer_of_program(of_run, &of_run.operations[it.operation?], store));
        let alike = answers.filter(|it| it.node == serve.node && is_in_minority(it)).count();
        Some(Chain::from(cut_off).then((alike > 1).then_some(WriteCause::LostAlike { alike, lost: lost.len() })))
    }

    /// Finds the replicas that granted a lock to two holders, and the jump of a clock or the crash between the grants.
    pub(super) fn second_grant(&self, history: &History, acquires: [&Operation; 2], locks: usize) -> Option<Chain> {
        let [first, second] = acquires.map(|acquire| self.answer_of_program(history, acquire, locks));
        let (first, second) = (first?, second?);
        let between = (first.end, second.end);

        let grants = NodeCause::GrantedTwice([first, second].map(|it| (self.node_name(it.node), it.end)));
        let jump = self.suspects.iter().find_map(|fault| self.clock_jump(fault, second.node, between));
        let kill = self.killers(first.node, between).map(|it| NodeCause::Restarted(self.node_name(first.node), it));
        Some(Chain::from(grants).then(jump).then(kill))
    }

    /// Finds that a fault has moved the wall clock of a node in an interval. The end of an offset moves the clock back.
    fn clock_jump(&self, fault: &FaultReport, node: NodeId, (from, to): (Time, Time)) -> Option<NodeCause> {
        let planned = self.run.scenario.plan.faults.iter().find(|it| it.id == fault.id)?;
        let jumps = match &planned.what {
            Effect::Nodes { what: NodeEffect::ClockOffset { nanos }, .. } => {
                vec![(fault.start, *nanos), (fault.end, -nanos)]
            }
            Effect::Nodes { what: NodeEffect::ClockStep { nanos }, .. } => vec![(fault.start, *nanos)],
            _ => return None,
        };
        if fault.is_muted || !hits(fault, node) {
            return None;
        }

        let (at, nanos) = jumps.into_iter().find(|(at, _)| at.is_some_and(|at| (from..=to).contains(&at)))?;
        Some(NodeCause::ClockJumped { node: self.node_name(node), at: at?, nanos, faults: fault_names(&[fault]) })
    }
}
