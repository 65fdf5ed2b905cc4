//! The sentences on the messages of queues and topics.

use partita_check::finding::{Text, text};

use super::names::{counted_rate, percent, rounded, rounded_instant};
use crate::explain::facts::messages::{ConsumerEvent, MessageCause, SilenceLimit};

pub(super) fn sentences(cause: &MessageCause) -> Text {
    match cause {
        MessageCause::Skipped(consumer) => text!("{} skips a message whose work fails (`on_failure`).", consumer),
        MessageCause::AcknowledgedEarly(worker) => {
            text!("{} acknowledges a message before its work (`acknowledge`).", worker)
        }
        MessageCause::GivenUp(queue) => text!("{} gives a message up after `max_receives` deliveries.", queue),
        MessageCause::Slowest { arrived, took: Some(took) } => {
            text!("The slowest message arrived at {}, and took {}.", rounded_instant(*arrived), rounded(*took))
        }
        // An earlier message that was never delivered either may look like one that the workers passed over.
        MessageCause::Slowest { arrived, took: None } => {
            text!("A message that arrived at {} was never delivered.", rounded_instant(*arrived))
        }
        MessageCause::SlowestExpired(arrived) => {
            text!(
                "The slowest message arrived at {}, and expired before it was processed.",
                rounded_instant(*arrived)
            )
        }
        MessageCause::Retention(topic, time) => {
            text!("{} deletes a message after its `keep_for` of {}.", topic, time)
        }
        MessageCause::FailedAlike(count) => {
            text!("{} were held up by failed deliveries.", Text::count(*count, "message"))
        }
        MessageCause::FailedRedelivery(wait, queue) => {
            text!(
                "The next delivery came {} later, because {} hides a failed message until its `visibility_timeout`.",
                rounded(*wait),
                queue
            )
        }
        MessageCause::AllPlacesTaken { worker, at_once } => {
            text!("{} could take no more, because its `at_once` is {}.", worker, u64::from(*at_once))
        }
        MessageCause::AlwaysOverdue { messages, shortest, timeout, .. } => text!(
            "Each delivery of {} took at least {}, and the `visibility_timeout` is {}.",
            Text::count(*messages, "message"),
            rounded(*shortest),
            timeout
        ),
        MessageCause::FirstWithoutNotice(at) => {
            text!("The first request without a notice was made at {}.", rounded_instant(*at))
        }
        MessageCause::NoticeLost(at) => text!("Its work was done at {}, and a notice is sent only once.", at),
        MessageCause::Deliveries(count) => text!("It was delivered {} times.", count),
        MessageCause::DeliveryLost(at, limit) => {
            text!("A delivery that the queue sent at {} reached no worker{}.", rounded_instant(*at), rule(*limit))
        }
        MessageCause::Growth { length, arriving, finished, member } => text!(
            "For {} before that, {} arrived per second{} finished {}.",
            rounded(*length),
            counted_rate(*arriving, "message"),
            member.as_ref().map_or(", and the workers".into(), |member| text!(" for {}, and it", member)),
            finished
        ),
        MessageCause::LateFirstDelivery(wait, limit) => {
            text!("It was first delivered {} later{}.", rounded(*wait), limit.map(rule))
        }
        MessageCause::LateRedelivery(wait, limit) => {
            text!("The next delivery came {} later{}.", rounded(*wait), limit.map(rule))
        }
        MessageCause::Stall(length, limit) => {
            text!("No worker took a message for the next {}{}.", rounded(*length), limit.map(rule))
        }
        MessageCause::OneAtATime(queue) => {
            text!("With the `order` `fifo`, {} delivers only one message at a time.", queue)
        }
        MessageCause::MemberKilled(member, faults) => {
            text!("Before that, the member {} was killed by {}.", member, faults)
        }
        MessageCause::HotPartition(member, share) => text!(
            "{} got {} of the messages, because one member alone reads each partition.",
            member,
            percent(*share)
        ),
        MessageCause::KilledBeforeAcknowledgement(worker, faults) => {
            text!("{} had processed it, and was killed by {} before that was acknowledged.", worker, faults)
        }
        MessageCause::QueueKilled(queue, faults) => {
            text!("{} was killed by {} during the first delivery, and so delivered the message again.", queue, faults)
        }
        MessageCause::Destroyed(queue, faults) => {
            text!("{} would have delivered it again, but lost it when it was killed by {}.", queue, faults)
        }
        MessageCause::Uncommitted(most) => text!(
            "At most {} of them had not been processed yet. A processed message counts until its offset is committed (`commit_every`).",
            most
        ),
        MessageCause::VisibilityExpired { took, timeout, .. } => {
            text!("The first delivery took {}, and the `visibility_timeout` is {}.", rounded(*took), timeout)
        }
        MessageCause::MaxPollExpired { member, took, timeout } => text!(
            "{} left its group, because a batch took longer than the `max_poll` of {}. This message took {}.",
            member,
            timeout,
            rounded(*took)
        ),
        MessageCause::Reordered(queue) => text!(
            "{} delivered the later one before the earlier one was finished: it does not keep the `order` of a key.",
            queue
        ),
        MessageCause::ConsumerEvents(service, counts) => {
            let events = counts.iter().map(|&(event, count)| Text::count(count, noun(event)));
            text!("In the whole run, {} had {}.", service, Text::list(events, counts.len()))
        }
    }
}

const fn rule(limit: SilenceLimit) -> &'static str {
    match limit {
        SilenceLimit::SessionTimeout => "; a group waits for a silent member until its `session_timeout`",
        SilenceLimit::VisibilityTimeout => "; a queue waits for a silent worker until its `visibility_timeout`",
    }
}

const fn noun(event: ConsumerEvent) -> &'static str {
    match event {
        ConsumerEvent::Rebalance => "rebalance",
        ConsumerEvent::SlowBatch => "`max_poll` timeout",
        ConsumerEvent::RefusedCommit => "refused commit",
    }
}
