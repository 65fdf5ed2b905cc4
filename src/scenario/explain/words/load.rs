//! The sentences on the load of a service.

use partita_check::finding::{Text, text};

use super::names::{LISTED, counted_rate, fault_clause, percent, rounded};
use crate::explain::facts::load::{
    LoadCause, MissReason, RepeatKind, ScalingDecision, ScalingSignal, SenderName, Sent, Workload,
};
use crate::explain::facts::names::{Faults, Owner};

pub(super) fn sentences(cause: &LoadCause) -> Text {
    match cause {
        LoadCause::BusiestService(service) => text!("The busiest service was {}.", service),
        LoadCause::Demand(demand) => workload(demand),
        LoadCause::FullEntry { admitted, answered } => {
            text!("It admitted {} per second, and answered {}.", counted_rate(*admitted, "request"), answered)
        }
        LoadCause::LargestSender { among, percent: share, sender } => {
            let requests = match among {
                Sent::WithinRateLimit => "the requests that it admitted in that time",
                Sent::Admitted => "the requests that it admitted",
                Sent::UnappliedWrites => "those",
            };
            text!("Of {}, {} were for {}.", requests, percent(*share), sender_name(sender))
        }
        LoadCause::Surge(faults) => text!("The load was raised by {}.", faults),
        LoadCause::SlowedWork(faults) => text!("The work was slowed by {}.", faults),
        LoadCause::Trigger(faults) => text!("It began after the start of {}.", faults),
        LoadCause::LongJobs { count, longest, usual, .. } => text!(
            "A core works in the order of arrival, and {} of up to {} held up requests that typically need {}.",
            Text::count(*count, "long job"),
            rounded(*longest),
            rounded(*usual)
        ),
        LoadCause::Scaling(_, decision) => scaling(*decision),
        LoadCause::Repeats(shares) => {
            let parts =
                shares.iter().map(|(share, kind, owner)| text!("{} for {}", percent(*share), repeats(*kind, owner)));
            text!("The repeated calls were {}.", Text::list(parts, LISTED))
        }
        LoadCause::Misses { shares, restarts } => {
            let parts = shares.iter().map(|&(share, reason)| text!("{} {}", percent(share), miss(reason, restarts)));
            text!("Of the misses, {}.", Text::list(parts, LISTED))
        }
        LoadCause::Stampede { cache, redundant, requests, keys } => text!(
            "That is a stampede on {}: {} of the {} requests in that time were misses of {} for a key that was already being fetched.",
            Text::count(*keys, "key"),
            redundant,
            requests,
            cache
        ),
    }
}

fn workload(load: &Workload) -> Text {
    let only_sender = match &load.senders[..] {
        [(100, sender)] if !matches!(sender, SenderName::Repeats(..)) => Some(sender),
        _ => None,
    };
    let mut sentences = text!(
        "The load was {} per second{}{}{}, and the capacity {}.",
        counted_rate(load.rate, "request"),
        only_sender.map(|sender| text!(" from {}", sender_name(sender))),
        load.rate_before.map(|before| text!(" ({} before)", before)),
        load.is_of_build_up.then_some(" up to the peak of the backlog"),
        load.capacity
    );

    if let Some(share) = load.redirected {
        sentences = sentences.then(text!(
            "Of these requests, {} reached a follower, which did their work and then sent them to the leader.",
            percent(share)
        ));
    }
    if only_sender.is_none() && !load.senders.is_empty() {
        let parts =
            load.senders.iter().map(|(share, sender)| text!("{} for {}", percent(*share), sender_name(sender)));
        sentences = sentences.then(text!("The work was {}.", Text::list(parts, LISTED)));
    }
    sentences.then(
        load.cost_before
            .map(|before| text!("A request took {} of work ({} before).", rounded(load.cost), rounded(before))),
    )
}

fn sender_name(sender: &SenderName) -> Text {
    match sender {
        SenderName::Client(client, surges) => text!("{}{}", client, fault_clause(" under", surges)),
        SenderName::BatchJob(client) => text!("the batch job {}", client),
        SenderName::Background(service) => text!("the background work of {}", service),
        SenderName::Repeats(kind, owner) => repeats(*kind, owner),
    }
}

pub(super) fn repeats(kind: RepeatKind, owner: &Owner) -> Text {
    let kind = match kind {
        RepeatKind::Retry => "retries by",
        RepeatKind::Hedge => "hedges by",
        RepeatKind::Redelivery => "redeliveries to",
        RepeatKind::Redirect => "redirected calls by",
        RepeatKind::Failover => "changes of replica by",
    };
    text!("{} {}", kind, owner)
}

fn scaling(decision: ScalingDecision) -> Text {
    match decision {
        ScalingDecision::Raised { at, ready_after } => text!(
            "The autoscaler asked for more replicas at {}, and a new one needs {} to start (`ready_after`).",
            at,
            ready_after
        ),
        ScalingDecision::AtMaximum(most) => {
            text!("The autoscaler was at its maximum of {}.", Text::count(most, "replica"))
        }
        ScalingDecision::Unchanged(signal) => {
            let signal = match signal {
                ScalingSignal::Busy => "how busy the cores are",
                ScalingSignal::Requests => "the requests in progress",
                ScalingSignal::Messages => "the messages that wait",
            };
            text!("The autoscaler, whose `target` is {}, asked for no further replica in that time.", signal)
        }
    }
}

fn miss(reason: MissReason, restarts: &Faults) -> Text {
    match reason {
        MissReason::Unanswered => "got no answer from the cache".into(),
        MissReason::FirstRead => "were for a key that the replica had never held".into(),
        MissReason::Invalidated => "followed a write of their key".into(),
        MissReason::Expired => "were for a value that had expired (`ttl`)".into(),
        MissReason::Evicted => "were for a value that had been evicted (`capacity`)".into(),
        MissReason::Dropped => "were for a value that had expired or been evicted (`ttl`, `capacity`)".into(),
        MissReason::Restart => {
            text!("were for a value that was lost in a restart{}", fault_clause(" due to", restarts))
        }
    }
}
