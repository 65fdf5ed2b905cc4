//! Accounts of causes in words. Each sentence states what the spans of a group of requests show.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_check::finding::{Piece, Text, text};
use partita_fault::FaultReport;
use partita_host::{CallLoss, NodeId, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Gather, Time};
use partita_load::Operation;

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::explainer::Explainer;
use crate::explain::cause::failure::{CauseKind, RequestCause};
use crate::explain::cause::faults::{Whereabouts, active_at, prolongs, separates};
use crate::explain::cause::finding::RequestAccount;
use crate::explain::words::names::named;
use crate::format::faults::Harm;
use crate::observe::load::LoadWindow;

/// The maximum number of request groups that get their own sentence.
const GROUPS: usize = 3;

/// A group after the first gets a sentence only if it contains at least one in this many of the requests.
const SMALLEST: usize = 10;

/// The failures that an account is about.
#[derive(Clone, Copy)]
pub(crate) enum FailureSubject {
    /// Client operations, with the adjective that describes their failure.
    Requests(&'static str),
    /// The failures behind another cause, such as the calls that made a guard refuse. The fields are the noun for these
    /// failures and the words that follow the noun.
    Behind(&'static str, &'static str),
    /// The last failed call before each refusal. The field is the number of refusals.
    Refusals(usize),
    /// The failures behind a finding that is not about failed operations, with the same fields as [`Self::Behind`].
    Witnesses(&'static str, &'static str),
}

impl FailureSubject {
    /// Whether the account goes on to the causes behind a guard or a probe. Those causes do not, so that it ends.
    pub(crate) const fn is_detailed(self) -> bool {
        matches!(self, Self::Requests(_) | Self::Witnesses(..))
    }
}

/// Writes the account of the requests of one finding.
pub(crate) struct Account<'e, 'a> {
    pub(crate) explainer: &'e Explainer<'a>,
    /// The load in the check's phase.
    pub(crate) load: LoadWindow<'a>,
    pub(crate) phase: Phase,
    /// The conditions that an earlier sentence has described, each with the first replica of its group.
    described: RefCell<BTreeSet<(Condition, NodeId)>>,
}

/// A state of a service that may explain several groups of requests.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    Overload,
    HeldLock,
    /// The guard in front of this service was full.
    FullGuard(Option<usize>),
    /// The period without a leader that began at this time.
    Leaderless(Time),
}

pub(crate) fn nodes_of(causes: &[RequestCause<'_>]) -> Vec<NodeId> {
    causes.iter().map(|cause| cause.node).gather::<BTreeSet<_>>().into_iter().collect()
}

pub(crate) fn places_of(causes: &[RequestCause<'_>]) -> Vec<Whereabouts> {
    causes.iter().map(|cause| (cause.node, (cause.from, cause.to))).collect()
}

/// Returns the start of a relative clause about some nodes. More than three nodes are named as one service, which takes the
/// singular.
const fn which_was(nodes: &[NodeId]) -> &'static str {
    if nodes.len() == 1 || nodes.len() > 3 { "which was" } else { "which were" }
}

/// Returns a clause that names the faults, or nothing if there is none.
pub(crate) fn with_fault(faults: &[&FaultReport], clause: impl FnOnce(Text) -> Text) -> Text {
    named(faults).map(clause).into()
}

/// Formats an optional sentence for insertion after a full stop.
pub(crate) fn following(sentence: Option<Text>) -> Text {
    sentence.map(|sentence| text!("{}{}", Piece::Break, sentence)).into()
}

/// Formats the sentences of an optional account for insertion after a full stop.
pub(crate) fn followed_by(account: Option<RequestAccount>) -> Text {
    following(account.map(|account| account.sentences).filter(|sentences| !sentences.is_empty()))
}

/// Ends a sentence with its [condition](Account::condition), or else with a full stop.
pub(crate) fn ending(condition: Option<Text>) -> Text {
    condition.unwrap_or_else(|| ".".into())
}

impl<'e, 'a> Account<'e, 'a> {
    pub(crate) fn new(explainer: &'e Explainer<'a>, phase: Phase) -> Self {
        Self { explainer, load: explainer.run.load_in(phase), phase, described: RefCell::default() }
    }

    /// Whether no earlier sentence has described a condition of a node's group. The caller is about to do so.
    pub(crate) fn is_news(&self, condition: Condition, node: NodeId) -> bool {
        self.described.borrow_mut().insert((condition, self.explainer.first_peer(node)))
    }

    /// Describes the failure of one attempt, which `subject` names.
    pub(crate) fn about(&self, subject: impl Into<Text>, cause: RequestCause<'a>) -> Text {
        text!("{} {}", subject.into(), self.predicate(&[cause], FailureSubject::Witnesses("", "")))
    }

    /// Describes the largest groups of failures with one cause, and counts the others.
    pub(crate) fn of_failures(
        &self,
        causes: Vec<RequestCause<'a>>,
        subject: FailureSubject,
    ) -> Option<RequestAccount> {
        let total = causes.len();
        let mut groups = self.groups(&causes, true);
        if groups.first()?.len() * 2 < total {
            groups = self.groups(&causes, false);
        }
        let shown = if matches!(subject, FailureSubject::Requests(_)) { GROUPS } else { 1 };
        let mut covered = 0;
        let mut sentences = Vec::new();
        for group in groups.iter().take(shown) {
            if covered > 0 && group.len() * SMALLEST < total {
                break;
            }
            covered += group.len();
            let count = group.len();
            let counted = match subject {
                FailureSubject::Requests(adjective) if total == 1 => text!("The one {} request", adjective),
                FailureSubject::Requests(adjective) if (count, total) == (2, 2) => {
                    text!("Both {} requests", adjective)
                }
                FailureSubject::Requests(adjective) if count == total => {
                    text!("All {} {} requests", total, adjective)
                }
                FailureSubject::Requests(adjective) if count == covered => {
                    text!("{} of {} {} requests", count, total, adjective)
                }
                FailureSubject::Requests(_) if count == 1 => "Another request".into(),
                FailureSubject::Requests(_) => text!("Another {} requests", count),
                FailureSubject::Refusals(1) => "The last failed call before it".into(),
                FailureSubject::Refusals(all) if count == all => "The last failed calls before these refusals".into(),
                FailureSubject::Refusals(all) if count == 1 => {
                    text!("The last failed call before 1 of these {} refusals", all)
                }
                FailureSubject::Refusals(all) => {
                    text!("The last failed calls before {} of these {} refusals", count, all)
                }
                FailureSubject::Behind(noun, which) | FailureSubject::Witnesses(noun, which) => match total {
                    1 => text!("The one {} {}", noun, which),
                    _ if count == total => text!("The {} {}s {}", total, noun, which),
                    _ => text!("{} of the {} {}s {}", count, total, noun, which),
                },
            };
            sentences.push(text!("{} {}", counted, self.predicate(group, subject)));
        }
        let has_lesser_groups = sentences.len() > 1;
        match total - covered {
            _ if !matches!(subject, FailureSubject::Requests(_)) => {}
            0 => {}
            1 => sentences.push("One request had another cause.".into()),
            others => sentences.push(text!("The other {} requests had other causes.", others)),
        }
        if has_lesser_groups {
            let lesser = sentences.split_off(1);
            sentences.push(Text::paragraph(lesser).aside());
        }
        Some(RequestAccount { signature: self.signature(&groups[0], subject), sentences: Text::paragraph(sentences) })
    }

    /// Groups failures by their cause, and optionally by service. The largest group comes first.
    fn groups(&self, causes: &[RequestCause<'a>], by_service: bool) -> Vec<Vec<RequestCause<'a>>> {
        let mut groups = BTreeMap::<_, Vec<RequestCause<'a>>>::new();
        for cause in causes {
            let is_of_group = matches!(
                cause.kind,
                CauseKind::TooFewReplicas(_)
                    | CauseKind::Unconfirmed(_)
                    | CauseKind::NoFixedPrimary
                    | CauseKind::NoLeader
            );
            let is_of_service =
                by_service || is_of_group || matches!(cause.kind, CauseKind::NoReadyReplica | CauseKind::Killed);
            let service = self.explainer.service(cause.node).filter(|_| is_of_service);
            let shard = self.explainer.shard(cause.node).filter(|_| is_of_group);
            // Losses caused by any fault form one group, and losses without a fault form another.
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

    /// Returns the predicate of the sentence that describes a group of failures, starting with the verb.
    fn predicate(&self, group: &[RequestCause<'a>], subject: FailureSubject) -> Text {
        let (first, nodes) = (group[0], nodes_of(group));
        let (who, faults) = (self.explainer.who(&nodes), &self.explainer.suspects);
        let (were, their) = if group.len() == 1 { ("was", "its") } else { ("were", "their") };
        let guard = first.name.unwrap_or("guard").replace('_', " ");
        let behind = || followed_by(subject.is_detailed().then(|| self.behind_guard(group, "it".into())).flatten());
        let meanwhile = |kind| ending(self.condition(TimeUse::Within(kind), &nodes, &places_of(group)));
        match first.kind {
            CauseKind::Lost(loss) => self.loss(loss, group, &nodes),
            CauseKind::Died => {
                let fault = with_fault(&self.faults_named_by(group), |fault| text!(": {}", fault));
                text!("{} being served by {} at the time of a crash{}.", were, who, fault)
            }
            CauseKind::TooFewReplicas(reached) | CauseKind::Unconfirmed(reached) => {
                self.too_few_replicas(reached, group)
            }
            CauseKind::NoFixedPrimary => self.no_fixed_primary(group),
            CauseKind::NoLeader => self.no_leader(group),
            CauseKind::NoReadyReplica => {
                text!("{}{}", self.no_ready_replica(group), followed_by(self.failed_probes(group, subject)))
            }
            CauseKind::Killed => {
                let probes = followed_by(self.failed_probes(group, subject));
                text!("needed {} when a failed liveness probe had killed the process.{}", who, probes)
            }
            CauseKind::RefusedAtEntry => match self.saturation(&nodes, &places_of(group)) {
                Some(saturation) => text!("{} rejected by {}{}", were, who, saturation),
                // `max_concurrent` is a bulkhead too.
                None if guard == "bulkhead" => {
                    text!("{} rejected by {}, {} full.{}", were, who, which_was(&nodes), behind())
                }
                None => text!("{} rejected at the entry of {}, by its {}.{}", were, who, guard, behind()),
            },
            CauseKind::RefusedByGuard => text!("{} refused by the {} of {}.{}", were, guard, who, behind()),
            CauseKind::Slow(used) => {
                let (place, condition) = (
                    self.explainer.use_in_words(used, &nodes, first.name),
                    self.condition(used, &nodes, &places_of(group)),
                );
                let is_line =
                    matches!(used, TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait)) && condition.is_none();
                let behind = if is_line { behind() } else { following(self.wait_for_peers(used, group)) };
                let time = match (group.iter().any(|cause| cause.is_of_call_only), group.len()) {
                    (false, _) => text!("The longest part of {} time", their),
                    (true, 1) => "In the call that timed out, the longest part of the time".into(),
                    (true, _) => "In the calls that timed out, the longest part of the time".into(),
                };
                // Without a condition or a guard to explain the wait, the length of the timeout is the explanation.
                let is_alike = |it: &RequestCause<'_>| it.timeout.map(|it| it.1) == first.timeout.map(|it| it.1);
                let timeout =
                    first.timeout.filter(|_| condition.is_none() && behind.is_empty() && group.iter().all(is_alike));
                let timeout = timeout.map(|(caller, after)| {
                    text!("The timeout of {} for such a call is {}.", self.explainer.owner(caller), after)
                });
                text!("timed out. {} was spent {}{}{}{}", time, place, ending(condition), behind, following(timeout))
            }
            CauseKind::Ended(outcome) => match (outcome, first.name) {
                (SpanOutcome::ConnectionReset, _) => {
                    let active = active_at(faults, &places_of(group), |_, harm| harm == Harm::Breaks);
                    text!(
                        "lost the connection to {}{}.",
                        who,
                        with_fault(&active, |fault| text!(" due to {}", fault))
                    )
                }
                (SpanOutcome::Redirected, _) => text!("ran out of attempts after a redirect by {}.", who),
                (SpanOutcome::Unavailable, _) => text!("{} told by {} that it cannot serve.", were, who),
                (SpanOutcome::Overloaded, _) => {
                    text!("{} rejected by {} for lack of room{}", were, who, meanwhile(SpanKind::Queued))
                }
                (SpanOutcome::Unsupported, _) => text!("asked {} for an operation that it does not have.", who),
                (SpanOutcome::NotUnderstood, _) => {
                    text!("had a newer version than {} can understand (`understands`).", who)
                }
                (SpanOutcome::Compensated, _) => {
                    text!("{} refused by {}, because an earlier attempt had been compensated.", were, who)
                }
                (SpanOutcome::Fenced, _) => {
                    text!(
                        "{} refused by {}, which had seen the fencing token of a later holder of the lock.",
                        were,
                        who
                    )
                }
                (SpanOutcome::LockHeld, _) => {
                    text!(
                        "gave up at {}, because a lock was still held after `max_wait`{}",
                        who,
                        meanwhile(SpanKind::LockWait)
                    )
                }
                (SpanOutcome::LockLost, _) => {
                    let active = active_at(faults, &places_of(group), separates);
                    let during = with_fault(&active, |fault| text!(" during {}", fault));
                    text!("stopped at {}, because the lease of a lock was not renewed in time{}.", who, during)
                }
                (SpanOutcome::InjectedError, _) => {
                    let fault = with_fault(&self.faults_named_by(group), |fault| text!(" due to {}", fault));
                    text!("got an error from {}{}.", who, fault)
                }
                (SpanOutcome::FailedOnPurpose, _) => text!("reached a `fail` step of {}.", who),
                (SpanOutcome::UnknownEndpoint, _) => text!("had an endpoint for which {} has no branch.", who),
                (SpanOutcome::Unknown, Some(words)) => {
                    text!(
                        "got an unknown outcome from {}: \"{}\"{}",
                        who,
                        Text::prose(words),
                        meanwhile(SpanKind::Serve)
                    )
                }
                (SpanOutcome::Degraded, _) => text!("got a degraded answer from {}.", who),
                (SpanOutcome::Crashed, _) => text!("{} open when the client {} crashed.", were, who),
                (SpanOutcome::Open, _) => text!("{} still open when the run ended.", were),
                (SpanOutcome::TimedOut, _) => text!("had no time left at {}.", who),
                _ => text!("failed at {}.", who),
            },
        }
    }

    pub(crate) fn faults_named_by(&self, group: &[RequestCause<'a>]) -> Vec<&'a FaultReport> {
        let names: BTreeSet<_> = group.iter().filter_map(|cause| cause.name).gather();
        self.explainer.run.faults.iter().filter(|fault| names.contains(fault.id.as_str())).collect()
    }

    fn loss(&self, loss: CallLoss, group: &[RequestCause<'a>], nodes: &[NodeId]) -> Text {
        let (who, were) = (self.explainer.who(nodes), if group.len() == 1 { "was" } else { "were" });
        let which = which_was(nodes);
        let faults = self.faults_named_by(group);
        let fault = with_fault(&faults, |fault| text!(": {}", fault));
        let by = |setting: &str| named(&faults).unwrap_or_else(|| text!("the network's `{}`", setting));
        match loss {
            CallLoss::Down => text!("{} sent to {}, {} down{}.", were, who, which, fault),
            CallLoss::NotReady => text!("{} sent to {}, {} still starting.", were, who, which),
            CallLoss::Forbidden => text!("{} refused by {}, whose `callers` do not include the sender.", were, who),
            CallLoss::NoConnection => {
                text!(
                    "{} refused by {}, {} out of connections (`max_connections`).{}",
                    were,
                    who,
                    which,
                    following(self.pool_holders(group))
                )
            }
            CallLoss::Broken => text!("could not connect to {}{}.", who, fault),
            CallLoss::Cut | CallLoss::StaleName => text!("waited for {}, out of reach{}.", who, fault),
            CallLoss::QueueFull => {
                text!("timed out because a full queue dropped a message to or from {}{}.", who, fault)
            }
            CallLoss::Lost => text!("timed out because {} lost a message to or from {}.", by("loss"), who),
            CallLoss::Corrupted => {
                text!("timed out because {} damaged a message to or from {}.", by("corruption"), who)
            }
        }
    }

    /// Says which pools held connections at the last refusal of a group; `None` if none did.
    fn pool_holders(&self, group: &[RequestCause<'a>]) -> Option<Text> {
        let last = group.iter().max_by_key(|cause| cause.to).unwrap_or(&group[0]);
        let held = self.explainer.run.simulation.connections_at_refusal(last.node, last.from)?;
        (held.callers > 0).then(|| {
            text!(
                "At the last of these refusals, the pools of {} held {} of the {} connections of {}, {} of them idle.",
                Text::count(held.callers, "replica"),
                held.pooled,
                held.limit,
                self.explainer.who(&[last.node]),
                held.idle,
            )
        })
    }

    /// Returns the faults that match `is_wanted` and were active at one of these nodes during at least half of the intervals.
    pub(crate) fn active_at_any(
        &self,
        nodes: &[NodeId],
        intervals: &[(Time, Time)],
        is_wanted: impl Fn(&FaultReport, Harm) -> bool,
    ) -> Vec<&'a FaultReport> {
        let of_node = |&node: &NodeId| {
            let places: Vec<_> = intervals.iter().map(|&interval| (node, interval)).collect();
            active_at(&self.explainer.suspects, &places, &is_wanted)
        };
        let mut faults: Vec<_> = nodes.iter().flat_map(of_node).collect();
        faults.arrange_by_key(|fault| &fault.id);
        faults.dedup_by_key(|fault| &fault.id);
        faults
    }

    /// Explains the failed health probes that led to a group of failed requests.
    pub(crate) fn failed_probes(
        &self,
        group: &[RequestCause<'a>],
        subject: FailureSubject,
    ) -> Option<RequestAccount> {
        let causes = subject.is_detailed().then(|| self.explainer.probe_causes(group))?;
        self.of_failures(causes, FailureSubject::Behind("probe", "that led to this"))
    }

    /// Returns the end of a sentence that says why an activity took long, or `None` if the run shows no reason.
    pub(crate) fn condition(&self, used: TimeUse, nodes: &[NodeId], places: &[Whereabouts]) -> Option<Text> {
        let is_line = matches!(used, TimeUse::Within(SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::HostWait));
        if let Some(saturation) = is_line.then(|| self.saturation(nodes, places)).flatten() {
            return Some(saturation);
        }
        if used == TimeUse::Within(SpanKind::LockWait) {
            // The holders may have waited for another lock, so this check also ends the recursion.
            let holders = self.is_news(Condition::HeldLock, nodes[0]).then(|| self.lock_holders(nodes, places))?;
            return holders.map(|holders| ending(None).then(holders));
        }
        let (active, there) = self.prolonging(used, nodes, places);
        let was = if active.len() == 1 { "was" } else { "were" };
        named(&active).map(|fault| text!(", while {} {} active {}.", fault, was, there))
    }

    /// Returns the active faults that can prolong an activity, and a phrase that says where they were active.
    pub(crate) fn prolonging(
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
            _ => (active_at(&explainer.suspects, places, is_wanted), "there"),
        }
    }
}

/// Returns a sentence saying that most of the `wrong` operations are reads, or writes, provided that this kind does not also
/// dominate their clients' overall load.
pub(crate) fn one_kind<'a>(wrong: &[&Operation], all: impl Iterator<Item = &'a Operation>) -> Option<Text> {
    let reads = |operations: &[&Operation]| operations.iter().filter(|it| it.request.is_read()).count();
    let clients: BTreeSet<_> = wrong.iter().map(|operation| operation.client).gather();
    let all: Vec<_> = all.filter(|it| clients.contains(&it.client)).collect();
    let kinds =
        [("reads", reads(wrong), reads(&all)), ("writes", wrong.len() - reads(wrong), all.len() - reads(&all))];
    let (kind, part, usual) = kinds.into_iter().max_by_key(|&(_, part, _)| part)?;
    // A small number of operations may be of one kind by chance.
    let is_striking = wrong.len() >= SMALLEST && part * 4 >= wrong.len() * 3 && usual * 5 <= all.len() * 3;
    let part = if part == wrong.len() { "All".into() } else { text!("{} of the {}", part, wrong.len()) };
    is_striking.then(|| text!("{} are {}.", part, kind))
}
