//! Accounts of causes in words. Each sentence states what the spans of a group of requests show.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_fault::FaultReport;
use partita_host::{CallLoss, NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Gather, Span, Time};
use partita_load::Operation;

use super::super::strain::StrainJudge;
use super::critical_path::{PathSegment, TimeUse};
use super::explainer::Explainer;
use super::failure::{Cause, CauseKind};
use super::faults::{Whereabouts, active_at, named};
use crate::faults::Harm;

/// The number of groups of requests that get a sentence.
const GROUPS: usize = 3;

/// A group after the first gets a sentence if it has at least one in this many requests.
const SMALLEST: usize = 10;

/// From this share of the time on, in percent, cores have no time left.
const BUSY: u128 = 85;

/// The time before a fault that shows whether an overload began with it.
const RECENT: Span = Span::from_secs(2);

/// The effects of the faults that can keep the replicas of a service from each other.
const SEPARATING: [Harm; 3] = [Harm::Kills, Harm::Halts, Harm::Cuts];

/// The kind of the largest cause, which stays the same when a scenario is shrunk, and the sentences.
pub(super) type Explanation = (String, String);

/// The failures that an account is about.
#[derive(Clone, Copy)]
pub(super) enum FailureSubject {
    /// Operations of clients, with an adjective.
    Requests(&'static str),
    /// The failed calls that made a guard refuse or a caller back off.
    EarlierFailures,
}

/// The account of one check.
pub(super) struct Account<'e, 'a> {
    pub(super) explainer: &'e Explainer<'a>,
    /// The load in the check's phase.
    pub(super) load: StrainJudge<'a>,
    pub(super) phase: Phase,
}

fn nodes_of(causes: &[Cause<'_>]) -> Vec<NodeId> {
    causes.iter().map(|cause| cause.node).gather::<BTreeSet<_>>().into_iter().collect()
}

fn places_of(causes: &[Cause<'_>]) -> Vec<Whereabouts> {
    causes.iter().map(|cause| (cause.node, (cause.from, cause.to))).collect()
}

/// A clause with a fault, or nothing.
fn with_fault(faults: &[&FaultReport], clause: impl FnOnce(String) -> String) -> String {
    named(faults).map_or(String::new(), clause)
}

impl<'a> Account<'_, 'a> {
    /// The largest groups of failures with one cause, and the number of the others.
    pub(super) fn of_failures(&self, causes: Vec<Cause<'a>>, subject: FailureSubject) -> Option<Explanation> {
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
                FailureSubject::Requests(adjective) if count == total => format!("All {total} {adjective} requests"),
                FailureSubject::Requests(adjective) if count == told => {
                    format!("{count} of {total} {adjective} requests")
                }
                FailureSubject::Requests(_) => format!("Another {count}"),
                FailureSubject::EarlierFailures if total == 1 => "The one call that failed before that".to_owned(),
                FailureSubject::EarlierFailures if count == total => {
                    format!("The {total} calls that failed before that")
                }
                FailureSubject::EarlierFailures => format!("{count} of the {total} calls that failed before that"),
            };
            sentences.push(format!("{counted} {}", self.predicate(group, subject)));
        }
        match total - told {
            _ if matches!(subject, FailureSubject::EarlierFailures) => {}
            0 => {}
            1 => sentences.push("One had another cause.".to_owned()),
            others => sentences.push(format!("The other {others} had other causes.")),
        }
        Some((self.kind_of(&groups[0]), sentences.join(" ")))
    }

    /// The failures by their cause, and by service if that is wanted, the largest group first.
    fn groups(&self, causes: &[Cause<'a>], by_service: bool) -> Vec<Vec<Cause<'a>>> {
        let mut groups = BTreeMap::<_, Vec<Cause<'a>>>::new();
        for cause in causes {
            let is_of_service =
                by_service || matches!(cause.kind, CauseKind::TooFewReplicas(_) | CauseKind::NoLeader);
            let service = self.explainer.service(cause.node).filter(|_| is_of_service);
            // Losses by several faults are one group, and those without a fault another.
            let name = if let CauseKind::Lost(_) = cause.kind { cause.name.map(|_| "") } else { cause.name };
            groups.entry((cause.kind, service, name)).or_default().push(*cause);
        }
        let mut groups: Vec<_> = groups.into_values().collect();
        groups.arrange_by_key(|group| std::cmp::Reverse(group.len()));
        groups
    }

    /// The cause of a group, without what shrinking may change: numbers, nodes and the names of faults.
    fn kind_of(&self, group: &[Cause<'a>]) -> String {
        let Cause { kind, name, from, node, .. } = group[0];
        match kind {
            CauseKind::TooFewReplicas(_) => "too few replicas".to_owned(),
            CauseKind::NoLeader => {
                let first_gap =
                    self.explainer.service(node).and_then(|service| self.explainer.leaderless(service).first());
                if first_gap.is_some_and(|&(_, end)| from < end) { "no leader yet" } else { "no leader" }.to_owned()
            }
            CauseKind::Lost(_) | CauseKind::Ended(_) => format!("{kind:?}"),
            _ => format!("{kind:?} {}", name.unwrap_or_default()),
        }
    }

    /// What happened to a group of failures, from the verb on.
    fn predicate(&self, group: &[Cause<'a>], subject: FailureSubject) -> String {
        let (first, nodes) = (group[0], nodes_of(group));
        let (who, faults) = (self.explainer.who(&nodes), self.explainer.faults);
        let (were, their) = if group.len() == 1 { ("was", "its") } else { ("were", "their") };
        let guard = first.name.unwrap_or("guard").replace('_', " ");
        let is_detailed = matches!(subject, FailureSubject::Requests(_));
        let behind = || if is_detailed { self.behind_guard(group) } else { String::new() };
        match first.kind {
            CauseKind::Lost(loss) => self.loss(loss, group, &nodes),
            CauseKind::TooFewReplicas(reached) => self.too_few_replicas(reached, group),
            CauseKind::NoLeader => self.no_leader(group),
            CauseKind::RefusedAtEntry => match self.saturation(&nodes, &places_of(group)) {
                Some(saturation) => format!("{were} turned away by {who}{saturation}"),
                // `max_concurrent` is a bulkhead too.
                None if guard == "bulkhead" => format!("{were} turned away by {who}, which was full.{}", behind()),
                None => format!("{were} turned away at the entry of {who}, by its {guard}.{}", behind()),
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
                format!("timed out. The longest part of {their} time was spent {place}{condition}{behind}")
            }
            CauseKind::Ended(outcome) => match (outcome, first.name) {
                (SpanOutcome::ConnectionReset, _) => {
                    let active = active_at(faults, &places_of(group), &[Harm::Breaks]);
                    format!(
                        "lost the connection to {who}{}.",
                        with_fault(&active, |fault| format!(" due to {fault}"))
                    )
                }
                (SpanOutcome::Redirected, _) => format!("ran out of attempts after a redirect by {who}."),
                (SpanOutcome::Unavailable, _) => format!("{were} told by {who} that it cannot serve."),
                (SpanOutcome::Overloaded, _) => format!("{were} turned away by {who} for lack of room."),
                (SpanOutcome::Unsupported, _) => format!("asked {who} for an operation that it does not have."),
                (SpanOutcome::NotUnderstood, _) => {
                    format!("had a newer version than {who} can understand (`understands`).")
                }
                (SpanOutcome::Unknown, Some(words)) => format!("got an unknown outcome from {who}: \"{words}\"."),
                (SpanOutcome::Degraded, _) => format!("got a degraded answer from {who}."),
                (SpanOutcome::Crashed, _) => format!("{were} open when the client {who} crashed."),
                (SpanOutcome::Open, _) => format!("{were} still open when the run ended."),
                (SpanOutcome::TimedOut, _) => format!("had no time left at {who}."),
                _ => format!("failed at {who}."),
            },
        }
    }

    fn loss(&self, loss: CallLoss, group: &[Cause<'a>], nodes: &[NodeId]) -> String {
        let (who, were) = (self.explainer.who(nodes), if group.len() == 1 { "was" } else { "were" });
        let which = if nodes.len() == 1 || nodes.len() > 3 { "which was" } else { "which were" };
        let names: BTreeSet<_> = group.iter().filter_map(|cause| cause.name).gather();
        let faults: Vec<_> = self.explainer.faults.iter().filter(|fault| names.contains(fault.id.as_str())).collect();
        let fault = with_fault(&faults, |fault| format!(": {fault}"));
        let by = |setting: &str| named(&faults).unwrap_or_else(|| format!("the network's `{setting}`"));
        match loss {
            CallLoss::Down => format!("{were} sent to {who}, {which} down{fault}."),
            CallLoss::NotReady => format!("{were} sent to {who}, {which} still starting."),
            CallLoss::Forbidden => format!("{were} refused by {who}, whose `callers` do not include the sender."),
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

    /// The name of the service of a group, and all its replicas during the times of the group.
    fn service_of(&self, group: &[Cause<'a>]) -> (usize, &'a str, &'a [NodeId]) {
        let service = self.explainer.service(group[0].node).unwrap_or_default();
        (service, &self.explainer.scenario.services[service].name, self.explainer.reach.replicas(service))
    }

    /// The faults that kept some of these replicas from the others during an interval.
    fn separating(&self, replicas: &[NodeId], interval: (Time, Time)) -> Vec<&'a FaultReport> {
        let of_replica = |&replica: &NodeId| active_at(self.explainer.faults, &[(replica, interval)], &SEPARATING);
        let mut faults: Vec<_> = replicas.iter().flat_map(of_replica).collect();
        faults.arrange_by_key(|fault| &fault.id);
        faults.dedup_by_key(|fault| &fault.id);
        faults
    }

    fn too_few_replicas(&self, reached: usize, group: &[Cause<'a>]) -> String {
        let (_, name, replicas) = self.service_of(group);
        let during = group.iter().fold((Time::MAX, Time::ZERO), |(from, to), it| (from.min(it.from), to.max(it.to)));
        let due_to = with_fault(&self.separating(replicas, during), |fault| format!(", due to {fault}"));
        let (all, found) =
            (replicas.len(), if reached * 2 > replicas.len() { "too few replicas" } else { "no majority" });
        let were = if reached == 1 { "was" } else { "were" };
        format!("found {found}: only {reached} of the {all} replicas of \"{name}\" {were} up and in reach{due_to}.")
    }

    fn no_leader(&self, group: &[Cause<'a>]) -> String {
        let (service, name, replicas) = self.service_of(group);
        let is_met = |&&(start, end): &&(Time, Time)| group.iter().any(|cause| cause.from < end && start <= cause.to);
        let gaps: Vec<_> = self.explainer.leaderless(service).iter().filter(is_met).collect();
        let Some(&&(start, end)) = gaps.iter().max_by_key(|(start, end)| end.since(*start)) else {
            return "found no leader.".to_owned();
        };
        let others = match gaps.len() - 1 {
            0 => String::new(),
            1 => ", and once more for less".to_owned(),
            others => format!(", and {others} more times for less"),
        };
        // A leader that is cut off steps down some time after the fault has begun.
        let due_to = named(&self.separating(replicas, (start, end))).map(|fault| format!(", due to {fault}"));
        let due_to = due_to.unwrap_or_else(|| {
            let places: Vec<_> = replicas.iter().map(|&replica| (replica, (start, end))).collect();
            let active = active_at(self.explainer.faults, &places, &[Harm::Slows, Harm::Loses]);
            with_fault(&active, |fault| format!(", during {fault}"))
        });
        let since = if start == Time::ZERO { "the start".to_owned() } else { start.to_string() };
        format!("found no leader: \"{name}\" had none for {} from {since}{due_to}{others}.", end.since(start))
    }

    /// What made a use of time long, as far as the run shows it; it ends the sentence.
    fn condition(&self, used: TimeUse, nodes: &[NodeId], places: &[Whereabouts]) -> String {
        let harms: &[Harm] = match used {
            TimeUse::Network => &[Harm::Cuts, Harm::Slows],
            TimeUse::LostCall => &[Harm::Kills, Harm::Cuts, Harm::Loses, Harm::Breaks],
            TimeUse::Within(SpanKind::Work | SpanKind::CoreWait) => &[Harm::Slows],
            TimeUse::Within(SpanKind::HostWait) => &[Harm::Halts, Harm::Slows],
            TimeUse::Within(SpanKind::Serve) => &[Harm::Halts, Harm::Cuts, Harm::Loses, Harm::Slows],
            TimeUse::Within(_) => &[],
        };
        let is_line = matches!(used, TimeUse::Within(SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::HostWait));
        self.saturation(nodes, places).filter(|_| is_line).unwrap_or_else(|| {
            let active = active_at(self.explainer.faults, places, harms);
            let was = if active.len() == 1 { "was" } else { "were" };
            with_fault(&active, |fault| format!(", while {fault} {was} active there")) + "."
        })
    }

    /// That these nodes had no time left, and with which fault that began; it ends the sentence.
    fn saturation(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<String> {
        let (computed, cores) = self.load.busy_nodes(nodes)?;
        let busy = u128::from(computed.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
        let most = nodes.iter().filter_map(|&node| self.load.most_waiting(node)).map(|(most, _)| most).max();
        let waiting =
            most.filter(|&most| most > 1).map_or(String::new(), |most| format!(", and up to {most} requests waited"));
        let its = if nodes.len() == 1 || nodes.len() > 3 { "its" } else { "their" };
        let first = places.iter().map(|&(_, (_, to))| to).min();
        let began = |fault: &&FaultReport| fault.touched > 0 && fault.start.is_some_and(|start| Some(start) <= first);
        let last = self.explainer.faults.iter().filter(began).max_by_key(|fault| fault.start);
        let last = last.filter(|fault| fault.start.is_some_and(|start| self.was_calm(nodes, start)));
        let trigger = last.map_or(String::new(), |last| {
            with_fault(&[last], |fault| match last.end.filter(|_| self.phase == Phase::After) {
                Some(end) => format!(" The overload has outlived its trigger: {fault} ended at {end}."),
                None => format!(" It began with {fault}."),
            })
        });
        (busy >= BUSY).then(|| {
            format!(", which could not keep up: {its} cores were busy {busy}% of the time{waiting}.{trigger}")
        })
    }

    /// Whether these nodes kept up shortly before an instant. The share of the requests that wait is about that of the time in which a
    /// server is busy.
    fn was_calm(&self, nodes: &[NodeId], until: Time) -> bool {
        let (trees, spans) = (self.explainer.trees, self.explainer.trees.all());
        let is_recent = |span: &RequestSpan| span.start < until && until.since(span.start) <= RECENT;
        let is_request = |span: &RequestSpan| matches!(span.kind, SpanKind::Serve | SpanKind::Delivery);
        let requests =
            spans.iter().enumerate().filter(|(_, it)| is_request(it) && is_recent(it) && nodes.contains(&it.node));
        let is_delay = |child: usize| {
            matches!(
                spans[child].kind,
                SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::HostWait | SpanKind::Failure
            )
        };
        let (all, delayed) = requests.fold((0, 0), |(all, delayed), (index, _)| {
            (all + 1, delayed + u128::from(trees.children(index).any(is_delay)))
        });
        delayed * 100 <= all * BUSY
    }

    /// Why a guard refused or delayed a group of requests: the failures that it had seen, or what those did that it had admitted.
    /// Sentences with a space before them, or nothing.
    fn behind_guard(&self, group: &[Cause<'a>]) -> String {
        let explainer = self.explainer;
        let sites: BTreeSet<_> = group.iter().map(|cause| (cause.node, explainer.service(cause.behind))).gather();
        let is_entry = group[0].behind == group[0].node;
        let (first, last) =
            group.iter().fold((Time::MAX, Time::ZERO), |(from, to), it| (from.min(it.to), to.max(it.to)));
        let is_guarded = |span: &RequestSpan| {
            let (kind, service) = if is_entry { (SpanKind::Serve, span.node) } else { (SpanKind::Call, span.peer) };
            span.kind == kind && span.start <= last && sites.contains(&(span.node, explainer.service(service)))
        };
        let spans = explainer.trees.all();
        let guarded = (0..spans.len()).filter(|&index| is_guarded(&spans[index]));
        match group[0].name {
            Some("rate_limit") => String::new(),
            Some("circuit_breaker" | "throttle" | "outlier_detection") => {
                // A redirect is no failure to a guard, and neither is a refusal by the guard itself.
                let has_failed = |&index: &usize| {
                    let span = &spans[index];
                    span.has_failed()
                        && span.end <= last
                        && !matches!(span.outcome, SpanOutcome::Redirected | SpanOutcome::Degraded)
                };
                let causes = guarded.filter(has_failed).map(|index| explainer.cause_of(index, group[0].request));
                let is_own = |cause: &Cause<'_>| {
                    is_entry
                        && cause.kind == CauseKind::RefusedAtEntry
                        && sites.iter().any(|site| site.0 == cause.node)
                };
                let account = self
                    .of_failures(causes.filter(|cause| !is_own(cause)).collect(), FailureSubject::EarlierFailures);
                account.map_or(String::new(), |(_, sentences)| format!(" {sentences}"))
            }
            _ => {
                let admitted = guarded.filter(|&index| spans[index].end >= first);
                let is_inside = |it: &PathSegment| {
                    !(is_entry
                        && it.used == TimeUse::Within(SpanKind::EntryWait)
                        && explainer.service(it.node) == explainer.service(group[0].node))
                };
                let shares = explainer.time_shares(admitted, is_inside);
                let Some((largest, percent)) = shares.0.first().zip(shares.percentages().first().copied()) else {
                    return String::new();
                };
                let places: Vec<_> = largest.segments.iter().map(|it| (it.node, (it.from, it.to))).collect();
                let (nodes, used) = (largest.nodes(), largest.used);
                let (place, condition) =
                    (explainer.use_in_words(used, &nodes, largest.guard), self.condition(used, &nodes, &places));
                format!(" The requests that it had admitted spent {percent}% of their time {place}{condition}")
            }
        }
    }

    /// Where the late answers spent their time.
    pub(super) fn of_late_answers(&self, late: &[(&'a Operation, usize)]) -> Option<Explanation> {
        let explainer = self.explainer;
        let shares = explainer.time_shares(late.iter().map(|&(_, root)| root), |_| true);
        let (words, largest) = (shares.in_words(explainer)?, shares.0.first()?);
        let mean = shares.0.iter().map(|share| share.nanos).sum::<u128>() / late.len() as u128;
        let mean = Span::from_nanos(u64::try_from(mean / 1_000 * 1_000).unwrap_or(u64::MAX));
        let took = if late.len() == 1 {
            format!("The one late answer took {mean}")
        } else {
            format!("The {} late answers took {mean} on average", late.len())
        };
        let (nodes, used) = (largest.nodes(), largest.used);
        // Segments weigh by their length: the few long ones show the cause.
        let long = largest
            .segments
            .iter()
            .filter(|it| u128::from(it.length().as_nanos()) * largest.segments.len() as u128 >= largest.nanos);
        let places: Vec<_> = long.map(|it| (it.node, (it.from, it.to))).collect();
        let detail = match used {
            TimeUse::LostCall | TimeUse::Within(SpanKind::Backoff) => {
                self.failures_before(late, used).map(|(_, sentences)| format!(" {sentences}"))
            }
            _ => Some(self.condition(used, &nodes, &places)).filter(|condition| condition != ".").map(|condition| {
                format!(
                    " The largest part was spent {}{condition}",
                    explainer.use_in_words(used, &nodes, largest.guard)
                )
            }),
        };
        let kind = format!("{:?} {}", CauseKind::Slow(used), largest.guard.unwrap_or_default());
        Some((kind, format!("{took}: {words}.{}", detail.unwrap_or_default())))
    }

    /// The account of the calls that were lost, or after which callers backed off, on the critical paths of these operations.
    fn failures_before(&self, operations: &[(&'a Operation, usize)], used: TimeUse) -> Option<Explanation> {
        let (explainer, mut causes) = (self.explainer, Vec::new());
        for &(operation, root) in operations {
            let segments = explainer.critical_path(root).into_iter().filter(|segment| segment.used == used);
            let failed = segments.filter_map(|segment| explainer.failure_behind(&segment));
            causes.extend(failed.map(|span| explainer.cause_of(span, &operation.request)));
        }
        self.of_failures(causes, FailureSubject::EarlierFailures)
    }
}

/// A sentence that most of the `wrong` operations are reads, or writes, if their clients ask for the other kind about as often.
pub(super) fn one_kind<'a>(wrong: &[&Operation], all: impl Iterator<Item = &'a Operation>) -> Option<String> {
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
