//! Accounts of causes in words. Each sentence states what the spans of a group of requests show.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::{CallLoss, NodeId, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Gather, Time};
use partita_load::Operation;

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::explainer::Explainer;
use crate::explain::cause::failure::{Cause, CauseKind};
use crate::explain::cause::faults::{Whereabouts, active_at, named, prolongs, separates};
use crate::format::faults::Harm;
use crate::observe::load::LoadWindow;

/// The number of groups of requests that get a sentence.
const GROUPS: usize = 3;

/// A group after the first gets a sentence if it has at least one in this many requests.
const SMALLEST: usize = 10;

/// The kind of the largest cause, which stays the same when a scenario is shrunk, and the sentences.
pub(crate) type Explanation = (String, String);

/// The failures that an account is about.
#[derive(Clone, Copy)]
pub(crate) enum FailureSubject {
    /// Operations of clients, with an adjective.
    Requests(&'static str),
    /// The failures behind another cause, such as the calls that made a guard refuse: their noun, and the words that follow it.
    Behind(&'static str, &'static str),
    /// The last failed call before each of this number of refusals.
    Refusals(usize),
}

/// The account of one check.
pub(crate) struct Account<'e, 'a> {
    pub(crate) explainer: &'e Explainer<'a>,
    /// The load in the check's phase.
    pub(crate) load: LoadWindow<'a>,
    pub(crate) phase: Phase,
}

fn nodes_of(causes: &[Cause<'_>]) -> Vec<NodeId> {
    causes.iter().map(|cause| cause.node).gather::<BTreeSet<_>>().into_iter().collect()
}

fn places_of(causes: &[Cause<'_>]) -> Vec<Whereabouts> {
    causes.iter().map(|cause| (cause.node, (cause.from, cause.to))).collect()
}

/// The start of a clause about some nodes. More than three are named as one service.
const fn which_was(nodes: &[NodeId]) -> &'static str {
    if nodes.len() == 1 || nodes.len() > 3 { "which was" } else { "which were" }
}

/// A clause with a fault, or nothing.
fn with_fault(faults: &[&FaultReport], clause: impl FnOnce(String) -> String) -> String {
    named(faults).map_or(String::new(), clause)
}

/// The sentences of an explanation with a space before them, or nothing.
pub(crate) fn spaced(explanation: Option<Explanation>) -> String {
    explanation.map_or(String::new(), |(_, sentences)| format!(" {sentences}"))
}

/// The kind of the cause behind another cause, to be appended to the kind of that one.
pub(crate) fn kind_behind(explanation: Option<&Explanation>) -> String {
    explanation.map_or(String::new(), |(kind, _)| format!(" behind: {kind}"))
}

/// The clause on the periods besides the longest one.
fn shorter_gaps(count: usize) -> String {
    match count {
        0 => String::new(),
        1 => ", and once more for less".to_owned(),
        _ => format!(", and {count} more times for less"),
    }
}

impl<'a> Account<'_, 'a> {
    /// The largest groups of failures with one cause, and the number of the others.
    pub(crate) fn of_failures(&self, causes: Vec<Cause<'a>>, subject: FailureSubject) -> Option<Explanation> {
        let total = causes.len();
        let mut groups = self.groups(&causes, true);
        if groups.first()?.len() * 2 < total {
            groups = self.groups(&causes, false);
        }
        let shown = if matches!(subject, FailureSubject::Requests(_)) { GROUPS } else { 1 };
        let mut told = 0;
        let mut sentences = Vec::new();
        for group in groups.iter().take(shown) {
            if told > 0 && group.len() * SMALLEST < total {
                break;
            }
            told += group.len();
            let count = group.len();
            let counted = match subject {
                FailureSubject::Requests(adjective) if total == 1 => format!("The one {adjective} request"),
                FailureSubject::Requests(adjective) if (count, total) == (2, 2) => {
                    format!("Both {adjective} requests")
                }
                FailureSubject::Requests(adjective) if count == total => format!("All {total} {adjective} requests"),
                FailureSubject::Requests(adjective) if count == told => {
                    format!("{count} of {total} {adjective} requests")
                }
                FailureSubject::Requests(_) if count == 1 => "Another request".to_owned(),
                FailureSubject::Requests(_) => format!("Another {count} requests"),
                FailureSubject::Refusals(1) => "The last failed call before it".to_owned(),
                FailureSubject::Refusals(all) if count == all => {
                    "The last failed calls before these refusals".to_owned()
                }
                FailureSubject::Refusals(all) if count == 1 => {
                    format!("The last failed call before 1 of these {all} refusals")
                }
                FailureSubject::Refusals(all) => {
                    format!("The last failed calls before {count} of these {all} refusals")
                }
                FailureSubject::Behind(noun, which) if total == 1 => format!("The one {noun} {which}"),
                FailureSubject::Behind(noun, which) if count == total => format!("The {total} {noun}s {which}"),
                FailureSubject::Behind(noun, which) => format!("{count} of the {total} {noun}s {which}"),
            };
            sentences.push(format!("{counted} {}", self.predicate(group, subject)));
        }
        match total - told {
            _ if !matches!(subject, FailureSubject::Requests(_)) => {}
            0 => {}
            1 => sentences.push("One request had another cause.".to_owned()),
            others => sentences.push(format!("The other {others} requests had other causes.")),
        }
        Some((self.kind_of(&groups[0], subject), sentences.join(" ")))
    }

    /// The failures by their cause, and by service if that is wanted, the largest group first.
    fn groups(&self, causes: &[Cause<'a>], by_service: bool) -> Vec<Vec<Cause<'a>>> {
        let mut groups = BTreeMap::<_, Vec<Cause<'a>>>::new();
        for cause in causes {
            let is_of_service = by_service
                || matches!(
                    cause.kind,
                    CauseKind::TooFewReplicas(_)
                        | CauseKind::NoLeader
                        | CauseKind::NoReadyReplica
                        | CauseKind::Killed
                );
            let service = self.explainer.service(cause.node).filter(|_| is_of_service);
            let shard = self
                .explainer
                .shard(cause.node)
                .filter(|_| matches!(cause.kind, CauseKind::TooFewReplicas(_) | CauseKind::NoLeader));
            // Losses by several faults are one group, and those without a fault another.
            let name = if let CauseKind::Lost(_) | CauseKind::Died = cause.kind {
                cause.name.map(|_| "")
            } else {
                cause.name
            };
            groups.entry((cause.kind, service, shard, name)).or_default().push(*cause);
        }
        let mut groups: Vec<_> = groups.into_values().collect();
        groups.arrange_by_key(|group| std::cmp::Reverse(group.len()));
        groups
    }

    /// The cause of a group, without what shrinking may change: numbers, nodes and the names of faults.
    fn kind_of(&self, group: &[Cause<'a>], subject: FailureSubject) -> String {
        let Cause { kind, name, from, node, .. } = group[0];
        let is_detailed = matches!(subject, FailureSubject::Requests(_));
        let behind = || kind_behind(is_detailed.then(|| self.behind_guard(group, "it")).flatten().as_ref());
        match kind {
            CauseKind::TooFewReplicas(_) => "too few replicas".to_owned(),
            CauseKind::NoLeader => {
                let first_gap = self.explainer.leaderless(node).first();
                if first_gap.is_some_and(|&(_, end)| from < end) { "no leader yet" } else { "no leader" }.to_owned()
            }
            // Whether a crash meets a request on its way or at work is a matter of timing.
            CauseKind::Died => format!("{:?}", CauseKind::Lost(CallLoss::Down)),
            CauseKind::Lost(_) | CauseKind::Ended(_) => format!("{kind:?}"),
            CauseKind::Slow(used @ TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait)) => {
                self.kind_of_use(used, name, &nodes_of(group), &places_of(group)) + &behind()
            }
            CauseKind::Slow(used) => self.kind_of_use(used, name, &nodes_of(group), &places_of(group)),
            CauseKind::NoReadyReplica | CauseKind::Killed => {
                format!("{kind:?}{}", kind_behind(self.failed_probes(group, subject).as_ref()))
            }
            CauseKind::RefusedAtEntry | CauseKind::RefusedByGuard => {
                format!("{kind:?} {}{}", name.unwrap_or_default(), behind())
            }
        }
    }

    /// The same for a use of time: at which service, and whether a fault made it longer.
    pub(crate) fn kind_of_use(
        &self,
        used: TimeUse,
        guard: Option<&str>,
        nodes: &[NodeId],
        places: &[Whereabouts],
    ) -> String {
        let service = nodes.first().and_then(|&node| self.explainer.service(node));
        let service = service.map_or("", |service| &self.explainer.run.scenario.services[service].name);
        let fault = if self.prolonging(used, nodes, places).0.is_empty() { "" } else { " with a fault" };
        format!("{:?} {service} {}{fault}", CauseKind::Slow(used), guard.unwrap_or_default())
    }

    /// What happened to a group of failures, from the verb on.
    fn predicate(&self, group: &[Cause<'a>], subject: FailureSubject) -> String {
        let (first, nodes) = (group[0], nodes_of(group));
        let (who, faults) = (self.explainer.who(&nodes), &self.explainer.run.faults);
        let (were, their) = if group.len() == 1 { ("was", "its") } else { ("were", "their") };
        let guard = first.name.unwrap_or("guard").replace('_', " ");
        let is_detailed = matches!(subject, FailureSubject::Requests(_));
        let behind = || spaced(is_detailed.then(|| self.behind_guard(group, "it")).flatten());
        let meanwhile = |kind| self.condition(TimeUse::Within(kind), &nodes, &places_of(group));
        match first.kind {
            CauseKind::Lost(loss) => self.loss(loss, group, &nodes),
            CauseKind::Died => {
                let fault = with_fault(&self.faults_named_by(group), |fault| format!(": {fault}"));
                format!("{were} being served by {who} at the time of a crash{fault}.")
            }
            CauseKind::TooFewReplicas(reached) => self.too_few_replicas(reached, group),
            CauseKind::NoLeader => self.no_leader(group),
            CauseKind::NoReadyReplica => self.no_ready_replica(group) + &spaced(self.failed_probes(group, subject)),
            CauseKind::Killed => {
                let probes = spaced(self.failed_probes(group, subject));
                format!("needed {who} when a failed liveness probe had killed the process.{probes}")
            }
            CauseKind::RefusedAtEntry => match self.saturation(&nodes, &places_of(group)) {
                Some(saturation) => format!("{were} rejected by {who}{saturation}"),
                // `max_concurrent` is a bulkhead too.
                None if guard == "bulkhead" => {
                    format!("{were} rejected by {who}, {} full.{}", which_was(&nodes), behind())
                }
                None => format!("{were} rejected at the entry of {who}, by its {guard}.{}", behind()),
            },
            CauseKind::RefusedByGuard => format!("{were} refused by the {guard} of {who}.{}", behind()),
            CauseKind::Slow(used) => {
                let (place, condition) = (
                    self.explainer.use_in_words(used, &nodes, first.name),
                    self.condition(used, &nodes, &places_of(group)),
                );
                let is_line =
                    matches!(used, TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait)) && condition == ".";
                let behind = if is_line { behind() } else { String::new() };
                let time = match (group.iter().any(|cause| cause.is_of_call_only), group.len()) {
                    (false, _) => format!("The longest part of {their} time"),
                    (true, 1) => "In the call that timed out, the longest part of the time".to_owned(),
                    (true, _) => "In the calls that timed out, the longest part of the time".to_owned(),
                };
                format!("timed out. {time} was spent {place}{condition}{behind}")
            }
            CauseKind::Ended(outcome) => match (outcome, first.name) {
                (SpanOutcome::ConnectionReset, _) => {
                    let active = active_at(faults, &places_of(group), |_, harm| harm == Harm::Breaks);
                    format!(
                        "lost the connection to {who}{}.",
                        with_fault(&active, |fault| format!(" due to {fault}"))
                    )
                }
                (SpanOutcome::Redirected, _) => format!("ran out of attempts after a redirect by {who}."),
                (SpanOutcome::Unavailable, _) => format!("{were} told by {who} that it cannot serve."),
                (SpanOutcome::Overloaded, _) => {
                    format!("{were} rejected by {who} for lack of room{}", meanwhile(SpanKind::Queued))
                }
                (SpanOutcome::Unsupported, _) => format!("asked {who} for an operation that it does not have."),
                (SpanOutcome::NotUnderstood, _) => {
                    format!("had a newer version than {who} can understand (`understands`).")
                }
                (SpanOutcome::Compensated, _) => {
                    format!("{were} refused by {who}, because an earlier attempt had been compensated.")
                }
                (SpanOutcome::Fenced, _) => {
                    format!(
                        "{were} refused by {who}, which had seen the fencing token of a later holder of the lock."
                    )
                }
                (SpanOutcome::LockHeld, _) => {
                    format!("gave up at {who}, because a lock was still held after `max_wait`.")
                }
                (SpanOutcome::FailedOnPurpose, _) => format!("reached a `fail` step of {who}."),
                (SpanOutcome::UnknownEndpoint, _) => format!("had an endpoint for which {who} has no branch."),
                (SpanOutcome::Unknown, Some(words)) => {
                    format!("got an unknown outcome from {who}: \"{words}\"{}", meanwhile(SpanKind::Serve))
                }
                (SpanOutcome::Degraded, _) => format!("got a degraded answer from {who}."),
                (SpanOutcome::Crashed, _) => format!("{were} open when the client {who} crashed."),
                (SpanOutcome::Open, _) => format!("{were} still open when the run ended."),
                (SpanOutcome::TimedOut, _) => format!("had no time left at {who}."),
                _ => format!("failed at {who}."),
            },
        }
    }

    fn faults_named_by(&self, group: &[Cause<'a>]) -> Vec<&'a FaultReport> {
        let names: BTreeSet<_> = group.iter().filter_map(|cause| cause.name).gather();
        self.explainer.run.faults.iter().filter(|fault| names.contains(fault.id.as_str())).collect()
    }

    fn loss(&self, loss: CallLoss, group: &[Cause<'a>], nodes: &[NodeId]) -> String {
        let (who, were) = (self.explainer.who(nodes), if group.len() == 1 { "was" } else { "were" });
        let which = which_was(nodes);
        let faults = self.faults_named_by(group);
        let fault = with_fault(&faults, |fault| format!(": {fault}"));
        let by = |setting: &str| named(&faults).unwrap_or_else(|| format!("the network's `{setting}`"));
        match loss {
            CallLoss::Down => format!("{were} sent to {who}, {which} down{fault}."),
            CallLoss::NotReady => format!("{were} sent to {who}, {which} still starting."),
            CallLoss::Forbidden => format!("{were} refused by {who}, whose `callers` do not include the sender."),
            CallLoss::NoConnection => {
                format!(
                    "{were} refused by {who}, {which} out of connections (`max_connections`).{}",
                    self.pool_holders(group)
                )
            }
            CallLoss::Broken => format!("could not connect to {who}{fault}."),
            CallLoss::Cut | CallLoss::StaleName => format!("waited for {who}, out of reach{fault}."),
            CallLoss::QueueFull => {
                format!("timed out because a full queue dropped a message to or from {who}{fault}.")
            }
            CallLoss::Lost => format!("timed out because {} lost a message to or from {who}.", by("loss")),
            CallLoss::Corrupted => {
                format!("timed out because {} damaged a message to or from {who}.", by("corruption"))
            }
        }
    }

    /// A sentence on the pools that held connections at the last refusal of a group, with a space before it; nothing if none did.
    fn pool_holders(&self, group: &[Cause<'a>]) -> String {
        let last = group.iter().max_by_key(|cause| cause.to).unwrap_or(&group[0]);
        let Some(held) = self.explainer.run.simulation.connections_at_refusal(last.node, last.from) else {
            return String::new();
        };
        let (who, limit) = (self.explainer.who(&[last.node]), held.limit);
        match held.callers {
            0 => String::new(),
            callers => format!(
                " At the last of these refusals, the pools of {callers} {} held {} of the {limit} connections of {who}, {} of them idle.",
                if callers == 1 { "replica" } else { "replicas" },
                held.pooled,
                held.idle,
            ),
        }
    }

    /// A replica of the service or shard of a group, the name of that service or shard, and its replicas.
    fn service_of(&self, group: &[Cause<'a>]) -> (NodeId, String, &'a [NodeId]) {
        let node = group[0].node;
        (node, self.explainer.group_name(node), self.explainer.peers(node))
    }

    /// The wanted faults that were active at one of these nodes during most of the intervals.
    fn active_at_any(
        &self,
        nodes: &[NodeId],
        intervals: &[(Time, Time)],
        is_wanted: impl Fn(&FaultReport, Harm) -> bool,
    ) -> Vec<&'a FaultReport> {
        let of_node = |&node: &NodeId| {
            let places: Vec<_> = intervals.iter().map(|&interval| (node, interval)).collect();
            active_at(&self.explainer.run.faults, &places, &is_wanted)
        };
        let mut faults: Vec<_> = nodes.iter().flat_map(of_node).collect();
        faults.arrange_by_key(|fault| &fault.id);
        faults.dedup_by_key(|fault| &fault.id);
        faults
    }

    fn too_few_replicas(&self, reached: usize, group: &[Cause<'a>]) -> String {
        let (node, name, replicas) = self.service_of(group);
        let during = group.iter().fold((Time::MAX, Time::ZERO), |(from, to), it| (from.min(it.from), to.max(it.to)));
        let mut faults = self.active_at_any(replicas, &[during], separates);
        if faults.is_empty() {
            faults = self.active_at_any(replicas, &[during], |_, harm| harm == Harm::Loses);
        }
        let due_to = with_fault(&faults, |fault| format!(", due to {fault}"));
        let is_majority = self.explainer.needs_majority(node, group[0].request);
        let (all, found) =
            (replicas.len(), if is_majority { "no majority" } else { "too few of the needed replicas" });
        let were = if reached == 1 { "was" } else { "were" };
        let service =
            self.explainer.service(node).map(|place| self.explainer.run.scenario.services[place].what.declaration());
        let witnesses = match service.map_or(0, |it| (0..all).filter(|&number| it.is_witness(number)).count()) {
            0 => String::new(),
            1 => format!(" One of the {all} is a witness, which only votes."),
            several => format!(" {several} of the {all} are witnesses, which only vote."),
        };
        format!(
            "found {found}: only {reached} of the {all} replicas of {name} {were} up and in reach{due_to}.{witnesses}"
        )
    }

    fn no_leader(&self, group: &[Cause<'a>]) -> String {
        let (node, name, replicas) = self.service_of(group);
        let is_met = |&&(start, end): &&(Time, Time)| group.iter().any(|cause| cause.from < end && start <= cause.to);
        let gaps: Vec<_> = self.explainer.leaderless(node).iter().filter(is_met).collect();
        let Some(&&(start, end)) = gaps.iter().max_by_key(|(start, end)| end.since(*start)) else {
            return "found no leader.".to_owned();
        };
        let others = shorter_gaps(gaps.len() - 1);
        let leader = self.explainer.leader_until(node, start);
        let deposing = self.active_at_any(leader.as_slice(), &[(start, start)], separates);
        let due_to = named(&deposing).map(|fault| format!(", due to {fault}")).unwrap_or_else(|| {
            // The first election needs no fault.
            let is_wanted = |fault: &FaultReport, harm| {
                leader.is_some() && prolongs(TimeUse::Within(SpanKind::Serve), fault, harm)
            };
            with_fault(&self.active_at_any(replicas, &[(start, start)], is_wanted), |fault| {
                format!(", during {fault}")
            })
        });
        let since = if start == Time::ZERO { "the start".to_owned() } else { start.to_string() };
        format!("found no leader: {name} had none for {} from {since}{due_to}{others}.", end.since(start))
    }

    fn no_ready_replica(&self, group: &[Cause<'a>]) -> String {
        let ((_, name, _), outages) = (self.service_of(group), self.explainer.outages(group));
        let longest = outages.iter().max_by_key(|(start, end)| end.since(*start));
        let when = longest.map_or(String::new(), |&(start, end)| {
            format!(" for {} from {start}{}", end.since(start), shorter_gaps(outages.len() - 1))
        });
        let is_outside = |cause: &Cause<'a>| !outages.iter().any(|&(start, end)| (start..=end).contains(&cause.to));
        let is_late = longest.is_some() && group.iter().filter(|cause| is_outside(cause)).count() * 10 > group.len();
        let late = if is_late { " Callers see each change only after `callers_learn_after`." } else { "" };
        format!("found no ready replica: {name} had none{when}.{late}")
    }

    /// Why the probes failed that are behind a group of clients' requests.
    fn failed_probes(&self, group: &[Cause<'a>], subject: FailureSubject) -> Option<Explanation> {
        let causes = matches!(subject, FailureSubject::Requests(_)).then(|| self.explainer.probe_causes(group))?;
        self.of_failures(causes, FailureSubject::Behind("probe", "that led to this"))
    }

    /// What made a use of time long, as far as the run shows it; it ends the sentence.
    pub(crate) fn condition(&self, used: TimeUse, nodes: &[NodeId], places: &[Whereabouts]) -> String {
        let is_line = matches!(used, TimeUse::Within(SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::HostWait));
        if let Some(saturation) = is_line.then(|| self.saturation(nodes, places)).flatten() {
            return saturation;
        }
        let (active, there) = self.prolonging(used, nodes, places);
        let was = if active.len() == 1 { "was" } else { "were" };
        with_fault(&active, |fault| format!(", while {fault} {was} active {there}")) + "."
    }

    /// The faults that were active during a use of time and can make it longer, and where they were.
    fn prolonging(
        &self,
        used: TimeUse,
        nodes: &[NodeId],
        places: &[Whereabouts],
    ) -> (Vec<&'a FaultReport>, &'static str) {
        let explainer = self.explainer;
        let is_wanted = |fault: &FaultReport, harm| prolongs(used, fault, harm);
        let at_groups = |groups: Vec<&[NodeId]>| {
            let replicas = groups.concat();
            let intervals: Vec<_> = places.iter().map(|&(_, interval)| interval).collect();
            self.active_at_any(&replicas, &intervals, is_wanted)
        };
        // A replica waits for its peers, and a queue for its workers.
        match (used, nodes.first().and_then(|&node| explainer.service(node))) {
            (TimeUse::Within(SpanKind::Serve), Some(_)) => {
                let mut groups: Vec<_> = nodes.iter().map(|&node| explainer.peers(node)).collect();
                groups.retain(|group| {
                    group.first().is_some_and(|&it| explainer.service(it) == explainer.service(nodes[0]))
                });
                groups.dedup();
                (at_groups(groups), "at that service")
            }
            (TimeUse::Within(SpanKind::Queued), Some(queue)) => {
                let workers = explainer.run.scenario.routes.workers(queue).iter();
                (at_groups(workers.map(|&it| explainer.run.reach.replicas(it)).collect()), "at its workers")
            }
            _ => (active_at(&explainer.run.faults, places, is_wanted), "there"),
        }
    }

    fn saturation(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<String> {
        self.explainer.saturation((&self.load, self.phase), nodes, places)
    }
}

/// A sentence that most of the `wrong` operations are reads, or writes, if their clients ask for the other kind about as often.
pub(crate) fn one_kind<'a>(wrong: &[&Operation], all: impl Iterator<Item = &'a Operation>) -> Option<String> {
    let reads = |operations: &[&Operation]| operations.iter().filter(|it| it.request.is_read()).count();
    let clients: BTreeSet<_> = wrong.iter().map(|operation| operation.client).gather();
    let all: Vec<_> = all.filter(|it| clients.contains(&it.client)).collect();
    let kinds =
        [("reads", reads(wrong), reads(&all)), ("writes", wrong.len() - reads(wrong), all.len() - reads(&all))];
    let (kind, part, usual) = kinds.into_iter().max_by_key(|&(_, part, _)| part)?;
    // One or two may be of one kind by chance.
    let is_striking = wrong.len() >= SMALLEST && part * 4 >= wrong.len() * 3 && usual * 5 <= all.len() * 3;
    let part = if part == wrong.len() { "All".to_owned() } else { format!("{part} of the {}", wrong.len()) };
    is_striking.then(|| format!("{part} are {kind}."))
}
