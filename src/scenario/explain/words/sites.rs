//! The places that a cause names, each with a label of a few words, for the picture of a run.

use partita_host::{CallLoss, SpanKind};
use partita_kernel::Time;

use super::names::guard_name;
use crate::explain::facts::chain::{Cause, Chain, Origin};
use crate::explain::facts::load::{LoadCause, RepeatKind};
use crate::explain::facts::messages::MessageCause;
use crate::explain::facts::names::{NodeName, Nodes, Owner};
use crate::explain::facts::nodes::{Impairment, NodeCause};
use crate::explain::facts::reads::{ReadCause, SourceRole};
use crate::explain::facts::requests::{Attempt, Failure, FailureCause, FailureMode, ReplicaNeed};
use crate::explain::facts::time::{Activity, Condition, FaultSite, GuardQueue, TimeCause, TimeUse};
use crate::explain::facts::weaknesses::{CacheLoss, Weakness};
use crate::explain::facts::writes::{CopySource, LostUpdate, Obstacle, Progress, WriteCause, WriteFate, WriteLoss};

/// A place in the system that the main cause of a finding names.
#[derive(Clone, Debug, Default)]
pub struct CauseSite {
    /// The names of nodes, or that of a whole service or client.
    pub names: Vec<String>,
    /// What went wrong there.
    pub label: String,
    /// Some instants at which that was so, in ascending order. It is empty if the cause has no times.
    pub instants: Vec<Time>,
    /// Whether the label names a state that ends with the faults, such as an outage, and not a property of the design.
    pub is_transient: bool,
    /// Whether requests spent their time there.
    pub is_slow: bool,
    /// The queue at the guard that the label names.
    pub queue: Option<Box<GuardQueue>>,
}

/// Returns the sites of the main cause, from the symptom towards the root. A place may occur several times.
pub(crate) fn sites(Chain(causes): &Chain) -> Vec<CauseSite> {
    let mut found = Vec::new();
    let mut of_weaknesses = Vec::new();

    for cause in causes {
        match cause {
            Cause::Weaknesses(weaknesses) => {
                for weakness in weaknesses {
                    // The timer that makes a crash last says more than the crash.
                    let list = if matches!(weakness, Weakness::AwaitedSession { .. }) {
                        &mut found
                    } else {
                        &mut of_weaknesses
                    };
                    list.extend(of_weakness(weakness));
                }
            }
            Cause::Failure(cause) => found.extend(of_requests(cause)),
            Cause::Time(cause) => found.extend(of_time(cause)),
            Cause::Load(cause) => found.extend(of_load(cause)),
            Cause::Message(cause) => found.extend(of_message(cause)),
            Cause::Node(cause) => found.extend(of_node(cause)),
            Cause::Read(cause) => found.extend(of_read(cause)),
            Cause::Write(cause) => found.extend(of_write(cause)),
            Cause::Requests(inner) | Cause::Check(_, inner) => found.extend(sites(inner)),
            Cause::StuckCalls(hop) => found.push(at(&hop.caller.0, "no timeout")),
            Cause::FirstElection(service, _) => found.push(at(&service.0, "first election")),
            Cause::LostWrite { loss, behind, .. } => {
                found.extend(loss.iter().filter_map(of_loss).chain(sites(behind)))
            }
            Cause::ClockOrder(all) => found.extend(all.first().map(|it| at(&it.newer.node, "clocks reorder writes"))),
            Cause::Origin(origin) => found.extend(of_origin(origin)),
            Cause::Lesser(_) => {}
        }
    }

    found.extend(of_weaknesses);
    found
}

fn at(name: &str, label: impl Into<String>) -> CauseSite {
    CauseSite { names: vec![name.to_owned()], label: label.into(), ..CauseSite::default() }
}

fn at_nodes(nodes: &Nodes, label: impl Into<String>) -> CauseSite {
    CauseSite {
        names: nodes.0.iter().map(|it| it.name.clone()).collect(),
        label: label.into(),
        ..CauseSite::default()
    }
}

/// Only the weaknesses that lie elsewhere than their harm need a site of their own.
fn of_weakness(weakness: &Weakness) -> Option<CauseSite> {
    Some(match weakness {
        Weakness::LostCache { cache, loss: CacheLoss::Unanswered, .. } => at(&cache.0, "no answers"),
        Weakness::EjectedHealthyReplica { replica, .. } => at(&replica.group.owner.0, "healthy replica ejected"),
        Weakness::LostCache { cache, .. } | Weakness::ColdCache(cache) => at(&cache.0, "cold cache"),
        Weakness::Repeats { sender, kind: RepeatKind::Retry, .. } => at(&sender.0, "retries add load"),
        Weakness::Repeats { sender, .. } => at(&sender.0, "repeats add load"),
        Weakness::SerialCalls { caller, calls } => at(&caller.0, format!("{calls} calls in a row")),
        Weakness::HangingTrial { call, .. } => at(&call.hop.caller.0, "trial call hangs"),
        Weakness::NoTimeout(call) | Weakness::StuckCalls { call, .. } => at(&call.hop.caller.0, "no timeout"),
        Weakness::AwaitedSession { consumer, .. } => at(&consumer.0, "waits for a silent member"),
        Weakness::AwaitedLease { service, .. } => at(&service.0, "lease of a dead holder"),
        _ => return None,
    })
}

fn of_requests(cause: &FailureCause) -> Vec<CauseSite> {
    match cause {
        FailureCause::Attempt(Attempt::RepeatedBy(node), failure) => {
            vec![at(&node.name, "resends writes"), of_failure(failure)]
        }
        FailureCause::Attempt(_, failure) => vec![of_failure(failure)],
        // One attempt is only an example, so only a whole group says when the cause held.
        FailureCause::Largest { failure, .. } => {
            vec![CauseSite { instants: failure.sightings.0.clone(), ..of_failure(failure) }]
        }
        FailureCause::ShortTimeout { caller, .. } => vec![at(&caller.0, "timeout too short")],
        FailureCause::Leaderless(group, _) => {
            vec![CauseSite { is_transient: true, ..at(&group.owner.0, "no leader") }]
        }
        FailureCause::Probes(probes) => vec![at(&probes.service.0, "failing probes")],
        _ => Vec::new(),
    }
}

fn of_failure(Failure { nodes, mode, .. }: &Failure) -> CauseSite {
    let service = &nodes.group().owner.0;
    let site = match mode {
        FailureMode::Lost(loss, _) => at_nodes(nodes, loss_label(*loss)),
        FailureMode::Died(_) => at_nodes(nodes, "killed during requests"),
        FailureMode::TooFewReplicas(shortage) => match shortage.need {
            ReplicaNeed::Majority => at(service, "no majority"),
            ReplicaNeed::Confirmation | ReplicaNeed::Copies => at(service, "too few replicas"),
        },
        FailureMode::NoFixedPrimary(primary, _) => at(&primary.name, "no primary"),
        FailureMode::NoLeader(_) | FailureMode::NoLeaderAgain => at(service, "no leader"),
        FailureMode::NoReadyReplica(_) => at(service, "no ready replica"),
        FailureMode::KilledByProbe => at_nodes(nodes, "killed by its probe"),
        FailureMode::RejectedAtEntry { condition: Some(Condition::Overloaded(_)), .. } => at_nodes(nodes, "overload"),
        FailureMode::RejectedAtEntry { .. } => at_nodes(nodes, "rejects requests"),
        FailureMode::RefusedByGuard(guard) => at_nodes(nodes, format!("{} refuses", guard_name(guard))),
        FailureMode::TimedOut { activity, condition, .. } => of_prolonged(activity, condition.as_ref()),
        FailureMode::Ended { .. } => at_nodes(nodes, "returns errors"),
    };
    CauseSite { instants: Vec::new(), is_transient: true, ..site }
}

const fn loss_label(loss: CallLoss) -> &'static str {
    match loss {
        CallLoss::Down => "outage",
        CallLoss::Cut => "cut off",
        CallLoss::NotReady => "not ready",
        CallLoss::Draining => "shutting down",
        CallLoss::QueueFull => "full queue",
        CallLoss::NoConnection => "no free connection",
        CallLoss::StaleName => "outdated address",
        _ => "messages get lost",
    }
}

fn of_time(cause: &TimeCause) -> Option<CauseSite> {
    match cause {
        TimeCause::LateAnswers { shares, .. } | TimeCause::BatchItems(shares) => {
            let (percent, activity) = shares.0.first()?;
            let site = of_activity(activity);
            Some(CauseSite { label: format!("{}, {percent}% of the delay", site.label), ..site })
        }
        TimeCause::LargestPart(activity, condition) => Some(of_prolonged(activity, Some(condition))),
        TimeCause::LargestShare { activity, condition, .. } | TimeCause::LongestWait(activity, condition) => {
            Some(of_prolonged(activity, condition.as_ref()))
        }
        TimeCause::Halted(_) => None,
    }
}

/// A fault at the place of an activity says more than the activity.
fn of_prolonged(activity: &Activity, condition: Option<&Condition>) -> CauseSite {
    let mut site = of_activity(activity);
    if let Some(Condition::FaultActive(faults, FaultSite::SameNodes | FaultSite::Peers)) = condition
        && let [(_, family)] = faults.0[..]
    {
        site.label = format!("slowed by a fault ({})", family.replace('_', " "));
    }
    site
}

fn of_activity(Activity { used, nodes, guard, sightings, queue, .. }: &Activity) -> CauseSite {
    let label = match used {
        TimeUse::Network => "network delay",
        TimeUse::LostCall => "messages get lost",
        TimeUse::Retransmission => "retransmissions",
        TimeUse::Within(SpanKind::Work) => "computation",
        TimeUse::Within(SpanKind::SessionWait) => "no free session",
        TimeUse::Within(SpanKind::EntryWait) => "no free worker",
        TimeUse::Within(SpanKind::CoreWait) => "no free core",
        TimeUse::Within(SpanKind::HostWait) => "wait for the process",
        TimeUse::Within(SpanKind::GuardWait) => {
            &format!("wait for its {}", guard_name(guard.as_deref().unwrap_or("guard")))
        }
        TimeUse::Within(SpanKind::Backoff) => "backoff",
        TimeUse::Within(SpanKind::LockWait) => "wait for a lock",
        TimeUse::Within(SpanKind::Queued) => "backlog",
        TimeUse::Within(_) => "response time",
    };
    CauseSite { instants: sightings.0.clone(), is_slow: true, queue: queue.clone(), ..at_nodes(nodes, label) }
}

fn of_load(cause: &LoadCause) -> Option<CauseSite> {
    Some(match cause {
        LoadCause::BusiestService(service) => at(&service.0, "busiest service"),
        LoadCause::Demand(workload) => at(&workload.service.0, "load"),
        LoadCause::Repeats(shares) => at(&shares.first()?.2.0, "repeats calls"),
        LoadCause::Stampede { cache, .. } => at(&cache.0, "stampede of misses"),
        _ => return None,
    })
}

fn of_message(cause: &MessageCause) -> Option<CauseSite> {
    Some(match cause {
        MessageCause::Skipped(Owner(name)) => at(name, "skips failed messages"),
        MessageCause::AcknowledgedEarly(Owner(name)) => at(name, "acknowledges too early"),
        MessageCause::GivenUp(Owner(name)) => at(name, "gives messages up"),
        MessageCause::OneAtATime(Owner(name)) => at(name, "one message at a time"),
        MessageCause::Reordered(Owner(name)) => at(name, "reorders writes"),
        MessageCause::AllPlacesTaken { worker, .. } => at(&worker.0, "takes too few messages"),
        MessageCause::VisibilityExpired { queue, .. } | MessageCause::AlwaysOverdue { queue, .. } => {
            at(&queue.0, "redelivers too soon")
        }
        MessageCause::MaxPollExpired { member, .. } => at(&member.name, "polls too late"),
        MessageCause::HotPartition(member, _) => at(&member.name, "hot partition"),
        MessageCause::MemberKilled(node, _)
        | MessageCause::QueueKilled(node, _)
        | MessageCause::KilledBeforeAcknowledgement(node, _) => at(&node.name, "crash"),
        MessageCause::Destroyed(node, _) => at(&node.name, "crash loses messages"),
        _ => return None,
    })
}

fn of_node(cause: &NodeCause) -> Option<CauseSite> {
    let (NodeName { name, .. }, label) = match cause {
        NodeCause::Hindered(_, hindrance) => (
            &hindrance.node,
            match hindrance.impairment {
                Impairment::Killed | Impairment::Down => "crash",
                Impairment::Paused => "pause",
                Impairment::CutOff => "cut off",
                Impairment::BadLink => "bad link",
                Impairment::Degraded => "degraded",
            },
        ),
        NodeCause::WrongClock(node, _) => (node, "wrong clock"),
        NodeCause::ClockJumped { node, .. } => (node, "clock jumped"),
        NodeCause::Restarted(node, _) => (node, "restart"),
        NodeCause::BusyReplica(node, _) | NodeCause::UnappliedWrites { replica: node, .. } => (node, "falls behind"),
        NodeCause::WaitsForPeers { node, .. } => (node, "waits for its peers"),
        NodeCause::FellBackToAsync(node) => (node, "confirms alone"),
        NodeCause::LeaseExpired(node) => (node, "lease runs out"),
        NodeCause::HolderKilled { holder, .. } => (holder, "dies with the lock"),
        NodeCause::SharedLock(service, _) => return Some(at(&service.0, "one lock for all")),
        NodeCause::GrantedTwice(_) | NodeCause::RemovedSafeguards(..) => return None,
    };

    let is_transient =
        matches!(cause, NodeCause::Hindered(..) | NodeCause::BusyReplica(..) | NodeCause::WaitsForPeers { .. });
    Some(CauseSite { is_transient, ..at(name, label) })
}

/// These labels are in the past tense, because the replica may have the newest value at the next instant.
fn of_read(cause: &ReadCause) -> Option<CauseSite> {
    Some(match cause {
        ReadCause::Source(node, SourceRole::DeposedLeader { .. }) => at(&node.name, "old leader answered"),
        ReadCause::Source(node, SourceRole::Follower(_)) => at(&node.name, "lagging replica answered"),
        ReadCause::Source(node, _) => at(&node.name, "returned an old value"),
        ReadCause::Bypassed { writer, .. } => at(&writer.0, "writes past the cache"),
        _ => return None,
    })
}

fn of_write(cause: &WriteCause) -> Option<CauseSite> {
    Some(match cause {
        WriteCause::KilledAfterAcknowledgement { node, .. } => at(&node.name, "crash loses writes"),
        WriteCause::AcknowledgedWhileCutOff { node, .. } => at(&node.name, "acknowledged while cut off"),
        WriteCause::SagaKilled { node, .. } => at(&node.name, "crash forgets compensations"),
        WriteCause::Late(_, obstacle) => return of_obstacle(obstacle),
        WriteCause::Hedged(node) => at(&node.name, "hedges writes"),
        WriteCause::KeyForgotten(service, _) => at(&service.0, "forgets idempotency keys"),
        WriteCause::Doubled(duplication) => match &duplication.source {
            CopySource::Store => at(&duplication.store, "applies writes twice"),
            CopySource::Subscription { source: queue, .. } | CopySource::Queue { queue, .. } => {
                at(queue, "delivers again")
            }
            CopySource::Callers { service, .. } => at(service, "gets writes again"),
            CopySource::Sender { sender, .. } | CopySource::Program { sender, .. } => at(sender, "resends writes"),
        },
        WriteCause::MissingAtReplica { replica, .. } => at(replica, "misses writes"),
        WriteCause::OutOfOrder { store, .. } => at(&store.0, "writes out of order"),
        WriteCause::Fate(store, WriteFate::Kept(_)) => at(&store.0, "keeps what others lack"),
        WriteCause::MissingAtStore(store, _) | WriteCause::Fate(store, _) => at(&store.0, "misses writes"),
        _ => return None,
    })
}

fn of_loss(loss: &WriteLoss) -> Option<CauseSite> {
    Some(match loss {
        WriteLoss::Compensated { store } => at(store, "compensated writes"),
        WriteLoss::Discarded(failover) if failover.old.0 == failover.new.0 => {
            at(&failover.old.0, "restart drops writes")
        }
        WriteLoss::Discarded(failover) => {
            CauseSite { instants: Vec::from_iter(failover.promoted), ..at(&failover.old.0, "failover drops writes") }
        }
        WriteLoss::Overwritten(LostUpdate { lease: Some(lease), .. }) => {
            CauseSite { instants: vec![lease.successor.1], ..at(&lease.holder.0, "works on without its lock") }
        }
        WriteLoss::Overwritten(update) => at(&update.writer, "overwrites updates"),
        WriteLoss::Overtaken { sender, .. } => at(sender, "sends an older value"),
        WriteLoss::Undelivered(_, obstacles) if !obstacles.is_empty() => {
            return obstacles.iter().find_map(of_obstacle);
        }
        WriteLoss::Undelivered(Progress::StoreUnused(store), _) => at(store, "gets no writes"),
        WriteLoss::ConcurrentInsert { store, .. } => at(store, "concurrent updates"),
        WriteLoss::Undelivered(..) | WriteLoss::BlankReplicas => return None,
    })
}

fn of_obstacle(obstacle: &Obstacle) -> Option<CauseSite> {
    Some(match obstacle {
        Obstacle::DeadLetters { queue, .. } | Obstacle::DeadLetterMove { queue, .. } => at(queue, "dead letters"),
        Obstacle::EarlyCommit { consumer } => at(consumer, "commits too early"),
        Obstacle::Skipped { consumer, .. } => at(consumer, "skips failed messages"),
        Obstacle::Expired { source, .. } => at(source, "messages expire"),
        Obstacle::NotPassedOn { service } => at(service, "drops writes"),
        Obstacle::NoConsumer { queue } => at(queue, "no consumer"),
        Obstacle::ShortSettle => return None,
    })
}

fn of_origin(origin: &Origin) -> Vec<CauseSite> {
    match origin {
        Origin::InFrontOf { resent: Some(resent), .. } => vec![at(&resent.service, "gets writes again")],
        Origin::InFrontOf { suspects, .. } => suspects.iter().map(|it| at(it, "perhaps here")).collect(),
        Origin::SameAnswers { store } => vec![at(store, "wrong answers")],
        Origin::Store { store, causes } => sites(causes).into_iter().chain([at(store, "begins here")]).collect(),
    }
}
