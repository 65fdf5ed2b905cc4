//! The sentences on failed requests, calls and probes.

use partita_check::finding::{Text, text};
use partita_host::{CallLoss, SpanOutcome};
use partita_kernel::Time;

use super::names::{fault_clause, guard_name, its, number_of, rounded, rounded_instant, was};
use super::time::{condition_clause, spent};
use crate::explain::facts::names::{Faults, Group};
use crate::explain::facts::requests::{
    Attempt, Failed, Failure, FailureCause, FailureMode, Gap, LeaderGap, ReplicaNeed, ReplicaShortage,
};

pub(super) fn sentences(cause: &FailureCause) -> Text {
    match cause {
        FailureCause::Largest { of, total, failure } => {
            text!("{} {}", subject(*of, failure.count, *total), predicate(failure))
        }
        FailureCause::Further(failure) if failure.count == 1 => text!("Another request {}", predicate(failure)),
        FailureCause::Further(failure) => text!("Another {} requests {}", failure.count, predicate(failure)),
        FailureCause::Unlisted(1) => "One request had another cause.".into(),
        FailureCause::Unlisted(count) => text!("The other {} requests had other causes.", count),
        FailureCause::Attempt(attempt, failure) => text!("{} {}", attempt_name(attempt), predicate(failure)),
        FailureCause::OneKind { are_reads, count, total } => {
            let part = if count == total { "All".into() } else { text!("{} of the {}", count, total) };
            text!("{} are {}.", part, if *are_reads { "reads" } else { "writes" })
        }
        FailureCause::NeverStarted(count) => {
            text!("{} never got a session.", Text::count(*count, "further operation"))
        }
        FailureCause::OutageBegan(at) => text!("The outage began at {}.", rounded_instant(*at)),
        FailureCause::ShortTimeout { caller, timeout } => {
            text!("The timeout of {} for such a call is {}.", caller, timeout)
        }
        FailureCause::BreakerStayedOpen { refusals, .. } => text!(
            "{} of the refusals came after the fault had ended, because the breaker stays open for `open_for`.",
            refusals
        ),
        FailureCause::PoolsHeldConnections { node, callers, pooled, idle, limit } => text!(
            "At the last of these refusals, the pools of {} held {} of the {} connections of {}, {} of them idle.",
            Text::count(*callers, "replica"),
            pooled,
            limit,
            node,
            idle,
        ),
        FailureCause::NoTcp => "TCP would resend such messages, but the file sets `\"tcp\": false`.".into(),
        FailureCause::HastyRollout(faults) => text!(
            "A rollout took a replica out of service while no other one was ready{}.",
            fault_clause(":", faults)
        ),
        FailureCause::RolloutLeft { faults, at, ready } => text!(
            "At {}, a rollout took a replica out of service, and left {}{}.",
            rounded_instant(*at),
            Text::count(*ready, "ready replica"),
            fault_clause(":", faults)
        ),
        FailureCause::ShortDrain { delay, notice } => text!(
            "Its `drain.delay` is {}, but callers learn only after {} that a replica is leaving.",
            delay,
            notice
        ),
        FailureCause::GraceExpired(grace) => text!("Its `grace` of {} had run out.", grace),
        FailureCause::KilledByAutoscaler(grace) => {
            text!("The autoscaler was scaling in, and its `drain.grace` of {} had run out.", grace)
        }
        FailureCause::LateDiscovery => "Callers see each change only after `callers_learn_after`.".into(),
        FailureCause::LivenessKills { kills, downtime, backoff } => text!(
            "The liveness probe had killed {} {}{}.",
            if *kills == 1 {
                text!("a process, which restarted after")
            } else {
                text!("{} processes, which restarted after up to", kills)
            },
            downtime,
            (!backoff.is_zero()).then(|| text!(", including a `backoff` of {}", backoff))
        ),
        FailureCause::Probes(probes) => {
            probes.timeout.map(|timeout| text!("The `timeout` of the probe is {}.", timeout)).into()
        }
        FailureCause::NotRecoveredAt(at) => text!("Requests still failed or waited after {}.", rounded_instant(*at)),
        FailureCause::Leaderless(group, gap) => text!("{} had no leader {}.", group, leader_gap(gap)),
        FailureCause::SlowVotes { round_trip, timeout, .. } => text!(
            "A round trip between its replicas takes about {}, and the `election_timeout` is at most {}.",
            rounded(*round_trip),
            timeout
        ),
    }
}

/// Names `count` of `total` failures.
fn subject(of: Failed, count: usize, total: usize) -> Text {
    let (noun, qualifier) = match of {
        Failed::UnansweredRequests => return requests("unanswered", count, total),
        Failed::DegradedRequests => return requests("degraded", count, total),
        Failed::CallsBeforeRefusals(refusals) => return calls_before_refusals(count, refusals),
        Failed::FinalReads => ("read", "that did not complete after the load"),
        Failed::Calls => ("call", "that failed"),
        Failed::CountedCalls => ("call", "in question"),
        Failed::CallsOfWorkers => ("call", "of workers that failed"),
        Failed::CallsBeforeRepeats => ("call", "before them"),
        Failed::AbandonedCalls => ("call", "that were served in vain"),
        Failed::CallsToCache => ("call", "without an answer"),
        Failed::Deliveries => ("attempt", "that failed"),
        Failed::OtherDeliveries => ("attempt", "that failed meanwhile"),
        Failed::CallsDuringRefusals => ("call", "that failed in that time"),
        Failed::CallsWithoutReply => ("call", "without a reply"),
        Failed::CallsBeforeBackoff => ("call", "before a backoff"),
        Failed::CallsBeforeRedelivery => ("call", "of workers that led to a redelivery"),
        Failed::Probes => ("probe", "that led to this"),
    };

    match total {
        1 => text!("The one {} {}", noun, qualifier),
        _ if count == total => text!("The {} {}s {}", total, noun, qualifier),
        _ => text!("{} of the {} {}s {}", count, total, noun, qualifier),
    }
}

fn requests(adjective: &'static str, count: usize, total: usize) -> Text {
    match total {
        _ if count < total => text!("{} of {} {} requests", count, total, adjective),
        1 => text!("The one {} request", adjective),
        2 => text!("Both {} requests", adjective),
        _ => text!("All {} {} requests", total, adjective),
    }
}

fn calls_before_refusals(count: usize, refusals: usize) -> Text {
    match count {
        _ if refusals == 1 => "The last failed call before it".into(),
        _ if count == refusals => "The last failed calls before these refusals".into(),
        1 => text!("The last failed call before 1 of these {} refusals", refusals),
        _ => text!("The last failed calls before {} of these {} refusals", count, refusals),
    }
}

fn attempt_name(attempt: &Attempt) -> Text {
    match attempt {
        Attempt::Last => "Its last attempt".into(),
        Attempt::LastOfLateWrite => "The last attempt for one of them".into(),
        Attempt::Compensation => "The last compensation".into(),
        Attempt::RepeatedBy(node) => text!("The attempt that {} repeated", node),
        Attempt::RepeatedDelivery => "The delivery before the repetition".into(),
        Attempt::Acknowledgement => "The acknowledgement of the first delivery".into(),
        Attempt::Refresh => "Its call for a fresh value".into(),
        Attempt::Invalidation => "The invalidation for that write".into(),
        Attempt::Write => "Its request".into(),
    }
}

/// Describes a failure from the verb to the end of the sentence.
fn predicate(failure @ Failure { count, nodes, mode, .. }: &Failure) -> Text {
    let were = was(*count);
    match mode {
        FailureMode::Lost(loss, faults) => lost_call(failure, *loss, faults),
        FailureMode::Died(faults) => {
            text!("{} being served by {} at the time of a crash{}.", were, nodes, fault_clause(":", faults))
        }
        FailureMode::TooFewReplicas(shortage) => replica_shortage(shortage, nodes.group()),
        FailureMode::NoFixedPrimary(primary, faults) => text!(
            "needed {}, the primary of {}, which was down or out of reach{}. Without `failover`, no replica takes its place.",
            Text::node(&primary.name),
            primary.group,
            fault_clause(", due to", faults)
        ),
        FailureMode::NoLeader(None) => "found no leader.".into(),
        FailureMode::NoLeader(Some(gap)) => text!("found no leader: {} had none {}.", nodes.group(), leader_gap(gap)),
        FailureMode::NoLeaderAgain => "found no leader in the same period.".into(),
        FailureMode::NoReadyReplica(gap) => {
            let period = gap.map(|gap| text!(" for {} from {}{}", gap.length, gap.start, shorter_gaps(gap)));
            text!("found no ready replica: {} had none{}.", nodes.group(), period)
        }
        FailureMode::KilledByProbe => text!("needed {} when a failed liveness probe had killed the process.", nodes),
        FailureMode::RejectedAtEntry { condition: Some(condition), .. } => {
            text!("{} rejected by {}{}.", were, nodes, condition_clause(Some(condition), nodes))
        }
        // `max_concurrent` is a bulkhead too.
        FailureMode::RejectedAtEntry { guard, .. } if guard == "bulkhead" => {
            text!("{} rejected by {}, which {} full.", were, nodes, was(number_of(nodes)))
        }
        FailureMode::RejectedAtEntry { guard, .. } => {
            text!("{} rejected at the entry of {}, by its {}.", were, nodes, guard_name(guard))
        }
        FailureMode::RefusedByGuard(guard) => text!("{} refused by the {} of {}.", were, guard_name(guard), nodes),
        FailureMode::TimedOut { activity, condition, is_of_call_only } => {
            let part = match (is_of_call_only, count) {
                (false, _) => text!("The longest part of {} time", its(*count)),
                (true, 1) => "In the call that timed out, the longest part of the time".into(),
                (true, _) => "In the calls that timed out, the longest part of the time".into(),
            };
            text!("timed out. {} was spent {}.", part, spent(activity, condition.as_ref()))
        }
        FailureMode::Ended { outcome, reason, faults, condition } => {
            let connective = if *outcome == SpanOutcome::LockLost { " during" } else { " due to" };
            let ending = ending(failure, *outcome, reason.as_deref());
            text!("{}{}{}.", ending, fault_clause(connective, faults), condition_clause(condition.as_ref(), nodes))
        }
    }
}

fn ending(Failure { count, nodes, .. }: &Failure, outcome: SpanOutcome, reason: Option<&str>) -> Text {
    let were = was(*count);
    match (outcome, reason) {
        (SpanOutcome::ConnectionReset, _) => text!("lost the connection to {}", nodes),
        (SpanOutcome::Redirected, _) => text!("ran out of attempts after a redirect by {}", nodes),
        (SpanOutcome::Unavailable, _) => text!("{} told by {} that it cannot serve", were, nodes),
        (SpanOutcome::Overloaded, _) => text!("{} rejected by {} for lack of room", were, nodes),
        (SpanOutcome::Unsupported, _) => text!("asked {} for an operation that it does not have", nodes),
        (SpanOutcome::NotUnderstood, _) => text!("had a newer version than {} can understand (`understands`)", nodes),
        (SpanOutcome::Compensated, _) => {
            text!("{} refused by {}, because an earlier attempt had been compensated", were, nodes)
        }
        (SpanOutcome::Fenced, _) => {
            text!("{} refused by {}, which had seen the fencing token of a later holder of the lock", were, nodes)
        }
        (SpanOutcome::LockHeld, _) => text!("gave up at {}, because a lock was still held after `max_wait`", nodes),
        (SpanOutcome::LockLost, _) => {
            text!("stopped at {}, because the lease of a lock was not renewed in time", nodes)
        }
        (SpanOutcome::InjectedError, _) => text!("got an error from {}", nodes),
        (SpanOutcome::FailedOnPurpose, _) => text!("reached a `fail` step of {}", nodes),
        (SpanOutcome::UnknownEndpoint, _) => text!("had an endpoint for which {} has no branch", nodes),
        (SpanOutcome::Unknown, Some(reason)) => {
            text!("got an unknown outcome from {}: \"{}\"", nodes, Text::prose(reason))
        }
        (SpanOutcome::Degraded, _) => text!("got a degraded answer from {}", nodes),
        (SpanOutcome::Crashed, _) => text!("{} open when the client {} crashed", were, nodes),
        (SpanOutcome::Open, _) => text!("{} still open when the run ended", were),
        (SpanOutcome::TimedOut, _) => text!("had no time left at {}", nodes),
        _ => text!("failed at {}", nodes),
    }
}

fn lost_call(Failure { count, nodes, .. }: &Failure, loss: CallLoss, faults: &Faults) -> Text {
    let were = was(*count);
    let nodes_which_were = text!("{}, which {}", nodes, was(number_of(nodes)));
    let fault = fault_clause(":", faults);
    let culprit =
        |setting: &str| if faults.0.is_empty() { text!("the network's `{}`", setting) } else { faults.into() };

    match loss {
        CallLoss::Down => text!("{} sent to {} down{}.", were, nodes_which_were, fault),
        CallLoss::Draining => text!("{} refused by {} draining{}.", were, nodes_which_were, fault),
        CallLoss::NotReady => text!("{} sent to {} still starting.", were, nodes_which_were),
        CallLoss::Forbidden => text!("{} refused by {}, whose `callers` do not include the sender.", were, nodes),
        CallLoss::NoConnection => {
            text!("{} refused by {} out of connections (`max_connections`).", were, nodes_which_were)
        }
        CallLoss::Reconnecting => {
            text!("failed because the caller had not yet reconnected to {}{}.", nodes, fault_clause(" after", faults))
        }
        CallLoss::SilentConnection => {
            text!(
                "lost the connection to {}, because no retransmission got through within `reconnect_after`{}.",
                nodes,
                fault
            )
        }
        CallLoss::UnansweredPing => {
            text!("lost the connection to {}, because a `keepalive` ping had no answer{}.", nodes, fault)
        }
        CallLoss::DeadConnection => text!(
            "waited for a retransmission{}, and {} then reset, because the process of {} had died.",
            fault_clause(" after", faults),
            were,
            nodes
        ),
        CallLoss::Broken => text!("could not connect to {}{}.", nodes, fault),
        CallLoss::Cut | CallLoss::StaleName => text!("waited for {}, out of reach{}.", nodes, fault),
        CallLoss::QueueFull => {
            text!("timed out because a full queue dropped a message to or from {}{}.", nodes, fault)
        }
        CallLoss::Lost => text!("timed out because {} lost a message to or from {}.", culprit("loss"), nodes),
        CallLoss::Corrupted => {
            text!("timed out because {} damaged a message to or from {}.", culprit("corruption"), nodes)
        }
    }
}

fn replica_shortage(
    ReplicaShortage { need, reached, replicas, witnesses, faults }: &ReplicaShortage,
    group: &Group,
) -> Text {
    let lack = match need {
        ReplicaNeed::Majority => "found no majority",
        ReplicaNeed::Confirmation => "could not get the confirmation of a replica (`wait_for`)",
        ReplicaNeed::Copies => "found too few of the needed replicas",
    };
    let witnesses = match witnesses {
        0 => Text::default(),
        1 => text!("One of the {} is a witness, which only votes.", replicas),
        _ => text!("{} of the {} are witnesses, which only vote.", witnesses, replicas),
    };

    let fault = fault_clause(", due to", faults);
    text!(
        "{}: only {} of the {} replicas of {} {} up and in reach{}.",
        lack,
        reached,
        replicas,
        group,
        was(*reached),
        fault
    )
    .then(witnesses)
}

fn leader_gap(LeaderGap { gap, faults, is_deposed }: &LeaderGap) -> Text {
    let start = if gap.start == Time::ZERO { "the start".into() } else { Text::from(gap.start) };
    let fault = fault_clause(if *is_deposed { ", due to" } else { ", during" }, faults);
    text!("for {} from {}{}{}", gap.length, start, fault, shorter_gaps(*gap))
}

fn shorter_gaps(gap: Gap) -> Text {
    match gap.shorter {
        0 => Text::default(),
        1 => ", and once more for less".into(),
        count => text!(", and {} more times for less", count),
    }
}
