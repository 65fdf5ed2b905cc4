//! Causes of unanswered or late requests: nodes that were down, cut off, halted or overloaded; refusals; periods without a leader.
//!
//! Everything said here was observed: the last stop of each request, the faults at work there, and the load. Where that leaves the cause open,
//! the sentence says only what is known.

mod faults;
mod leader;
mod overload;
mod trail;

use std::collections::{BTreeMap, BTreeSet};

use crate::faults::Harm;
use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::NodeId;
use partita_kernel::{Arrange, Gather};
use partita_load::Operation;

use super::strain::StrainJudge;
use trail::{How, Stop, Trails};

/// How many groups of requests are told of.
const GROUPS: usize = 2;

/// The smallest part of the requests that is told of, one in ten: a few exceptions explain nothing.
const SMALLEST: usize = 10;

/// What the causes are looked for in.
pub(super) struct Causes<'a> {
    load: StrainJudge<'a>,
    faults: &'a [FaultReport],
    phase: Phase,
    trails: Trails<'a>,
}

/// What the requests of a group are called.
#[derive(Clone, Copy)]
enum Requests<'a> {
    /// Those of clients that went wrong in this way.
    Of(&'a str),
    /// Calls that a guard has seen fail.
    BehindGuard,
}

impl Requests<'_> {
    /// The subject of a sentence, and its verb.
    fn counted(self, part: usize, total: usize) -> (String, &'static str) {
        let verb = if part == 1 { "was" } else { "were" };
        let subject = match (self, part == total) {
            (Self::Of(what), true) if total == 1 => format!("The one {what} request"),
            (Self::Of(what), true) => format!("All {total} {what} requests"),
            (Self::Of(what), false) => format!("{part} of {total} {what} requests"),
            (Self::BehindGuard, true) => format!("The {total} failed calls behind it"),
            (Self::BehindGuard, false) => format!("{part} of {total} failed calls behind it"),
        };
        (subject, verb)
    }
}

/// A service, if the requests are told apart by it, and how they ended there.
type Ending = (Option<usize>, How);

impl<'a> Causes<'a> {
    pub(super) fn new(load: StrainJudge<'a>, faults: &'a [FaultReport], phase: Phase) -> Self {
        Self { load, faults, phase, trails: Trails::new(load.scenario, load.simulation, load.recording) }
    }

    /// The causes, in sentences, of what happened to the operations of the phase that went wrong. `what` says how: "unanswered".
    pub(super) fn why(&self, is_wrong: impl Fn(&Operation) -> bool, what: &str) -> Option<String> {
        let counts = |operation: &&Operation| self.load.counts(operation.intended);
        let operations = self.load.recording.history.operations.iter();
        let wrong = operations.clone().enumerate().filter(|(_, it)| counts(it) && is_wrong(it));
        let (places, wrong): (Vec<_>, Vec<_>) = wrong.unzip();
        let stops = places.into_iter().filter_map(|place| self.trails.of_operation(place)).collect();
        let told = self.explain_stops(stops, Requests::Of(what))?;
        let kind = one_kind(&wrong, operations.filter(counts)).unwrap_or_default();
        Some(told + &kind)
    }

    /// The largest groups of requests with one fate, each with its cause.
    fn explain_stops(&self, stops: Vec<Stop>, requests: Requests<'_>) -> Option<String> {
        let total = stops.len();
        let mut groups = self.groups(&stops, true);
        if groups.first()?.1.len() * 2 < total {
            groups = self.groups(&stops, false);
        }
        let shown = if matches!(requests, Requests::Of(_)) { GROUPS } else { 1 };
        let mut told = Vec::new();
        for ((service, how), stops) in groups.into_iter().take(shown) {
            if stops.len() * SMALLEST < total {
                break;
            }
            told.push(self.group(&requests.counted(stops.len(), total), (service, how), &stops));
            // What lies behind a guard has been told with it.
            if how == How::Guarded {
                break;
            }
        }
        Some(told.join(" "))
    }

    /// The requests by service and fate, the largest group first.
    fn groups(&self, stops: &[Stop], by_service: bool) -> Vec<(Ending, Vec<Stop>)> {
        let mut groups: BTreeMap<_, Vec<Stop>> = BTreeMap::new();
        for stop in stops {
            let service = if by_service { self.trails.service(stop.callee) } else { None };
            groups.entry((service, stop.how)).or_default().push(*stop);
        }
        let mut groups: Vec<_> = groups.into_iter().collect();
        groups.arrange_by_key(|(_, stops)| std::cmp::Reverse(stops.len()));
        groups
    }

    fn group(&self, (subject, verb): &(String, &str), (service, how): Ending, stops: &[Stop]) -> String {
        let nodes: Vec<NodeId> = stops.iter().map(|stop| stop.callee).gather::<BTreeSet<_>>().into_iter().collect();
        let (who, was) = (self.who(service, &nodes), if nodes.len() == 1 { "was" } else { "were" });
        let fault = |deed| faults::at_work(self.faults, stops, deed);
        if let (Some(down), How::Refused | How::Silent) = (fault(Harm::Kills), how) {
            return format!("{subject} {verb} sent to {who}, which {was} down: {}.", down.named());
        }
        if let Some(gap) = service.and_then(|service| self.without_leader(service, stops)) {
            return format!("{subject} found no leader: {gap}");
        }
        match how {
            How::Refused => match fault(Harm::Breaks) {
                Some(breaks) => format!("{subject} lost the connection to {who} due to {}.", breaks.named()),
                None => format!("{subject} could not connect to {who}."),
            },
            How::Unable => format!("{subject} {verb} told by {who} that it cannot serve."),
            How::Full => {
                let reason = self.busy(&nodes, stops).or_else(|| self.behind(&nodes));
                let reason = reason.unwrap_or_else(|| self.entry(service));
                format!("{subject} {verb} turned away by {who}{reason}")
            }
            How::Guarded => {
                let failed = self.trails.failures(&nodes, |at| self.load.counts(at));
                let failed = failed.into_iter().filter(|stop| stop.how != How::Guarded).collect();
                let why = self.explain_stops(failed, Requests::BehindGuard);
                let why = why.unwrap_or_else(|| "No call behind it had failed.".to_owned());
                format!("{subject} {verb} refused by {} of {who}. {why}", self.guards(&nodes))
            }
            How::Silent => {
                let is_late = stops.iter().filter(|stop| stop.is_answered_late).count() * 2 > stops.len();
                let waited = if is_late { "were abandoned before an answer came from" } else { "waited for" };
                format!("{subject} {waited} {who}{}", self.silence(&nodes, stops))
            }
        }
    }

    /// Why nodes did not answer in time, to end a sentence.
    fn silence(&self, nodes: &[NodeId], stops: &[Stop]) -> String {
        let fault = |deed| faults::at_work(self.faults, stops, deed);
        if let Some(halts) = fault(Harm::Halts) {
            return format!(", which stalled: {}.", halts.named());
        }
        if let Some(cuts) = fault(Harm::Cuts) {
            return format!(", out of reach: {}.", cuts.named());
        }
        if let Some(busy) = self.busy(nodes, stops) {
            return busy;
        }
        if let Some(slows) = fault(Harm::Slows) {
            return format!(" while {} was active there.", slows.named());
        }
        if let Some(loses) = fault(Harm::Loses) {
            return format!(" while {} lost {} messages.", loses.named(), loses.dropped());
        }
        self.crowd(nodes, stops).unwrap_or_else(|| ", where no fault was active.".to_owned())
    }

    /// The nodes, or their service if they are many.
    fn who(&self, service: Option<usize>, nodes: &[NodeId]) -> String {
        const NAMED: usize = 3;
        let names: Vec<_> = nodes.iter().map(|&node| self.load.simulation.name(node)).collect();
        match (service, names.split_last()) {
            (Some(service), _) if names.len() > NAMED => format!("\"{}\"", self.load.scenario.services[service].name),
            (_, Some(_)) if names.len() > NAMED => format!("one of {} nodes", names.len()),
            (_, Some((last, []))) if self.leads(nodes[0]) => format!("the leader {last}"),
            (_, Some((last, []))) => (*last).to_owned(),
            (_, Some((last, others))) => format!("{} and {last}", others.join(", ")),
            (_, None) => "no node".to_owned(),
        }
    }

    /// What limits the entry of a service, to end a sentence.
    fn entry(&self, service: Option<usize>) -> String {
        let service = service.map_or("", |service| &self.load.scenario.services[service].name);
        let written = self.load.scenario.resolved["services"][service].as_object().into_iter().flatten();
        let guards = written.filter_map(|(_, settings)| settings["guards"].as_array()).flatten();
        let names: Vec<_> = guards.filter_map(|guard| guard.as_object()?.keys().next().map(String::as_str)).collect();
        match names.is_empty() {
            true => ", which had no room for them.".to_owned(),
            false => format!(" at its entry, by {}.", names.join(" and ")),
        }
    }

    /// The guards of these nodes that let nothing through.
    fn guards(&self, nodes: &[NodeId]) -> String {
        let counts = self.load.simulation.counts().filter(|(node, _, count)| nodes.contains(node) && *count > 0);
        let names: BTreeSet<_> = counts.filter_map(|(_, name, _)| name.strip_prefix("refused_by_")).gather();
        match names.is_empty() {
            true => "a guard".to_owned(),
            false => format!("the {}", names.into_iter().collect::<Vec<_>>().join(" or the ").replace('_', " ")),
        }
    }
}

/// How many of these are reads or writes, in a sentence, if most are of one kind although their clients ask for the other one as often.
fn one_kind<'a>(wrong: &[&Operation], all: impl Iterator<Item = &'a Operation>) -> Option<String> {
    let reads = |operations: &[&Operation]| operations.iter().filter(|it| it.request.is_read()).count();
    let clients: BTreeSet<_> = wrong.iter().map(|operation| operation.client).gather();
    let all: Vec<_> = all.filter(|it| clients.contains(&it.client)).collect();
    let kinds =
        [("reads", reads(wrong), reads(&all)), ("writes", wrong.len() - reads(wrong), all.len() - reads(&all))];
    let (kind, part, usual) = kinds.into_iter().max_by_key(|&(_, part, _)| part)?;
    // One or two may be of one kind by chance.
    let is_striking = wrong.len() >= SMALLEST && part * 4 >= wrong.len() * 3 && usual * 5 <= all.len() * 3;
    let part = if part == wrong.len() { "All".to_owned() } else { part.to_string() };
    is_striking.then(|| format!(" {part} are {kind}."))
}
