//! The sentences on lost, late and doubled writes.

use partita_check::finding::{Text, text};
use partita_host::WALL_EPOCH_NANOS;

use super::names::rounded;
use crate::explain::facts::writes::{
    ClockInversion, ClockReading, Compensation, CopySource, Duplication, Failover, LostLease, LostUpdate, Obstacle,
    Progress, ResentWrite, WriteCause, WriteFate, WriteLoss,
};

pub(super) fn sentences(cause: &WriteCause) -> Text {
    match cause {
        WriteCause::KilledAfterAcknowledgement { node, at, faults } => {
            text!("{} had acknowledged the write at {}, and was then killed by {}.", node, at, faults)
        }
        WriteCause::AcknowledgedWhileCutOff { node, at, peers, faults } => {
            text!("{} acknowledged the write at {}, while it was cut off from {} by {}.", node, at, peers, faults)
        }
        WriteCause::LostAlike { alike, lost } => {
            text!("That replica acknowledged {} of the {} lost writes while it was cut off.", alike, lost)
        }
        WriteCause::SagaKilled { node, faults } => {
            text!(
                "{} was killed by {} before it had finished the saga, and a crash forgets compensations.",
                node,
                faults
            )
        }
        WriteCause::Unsynced(_) => text!("The write had not been synced to a disk yet."),
        WriteCause::VolatileDisk(_) => text!("Its disk is not `persistent`, so it keeps nothing in a crash."),
        WriteCause::PrimaryRestarted(faults) => text!("The restart was due to {}.", faults),
        WriteCause::Queued => text!("The first of them was an unfinished message."),
        WriteCause::Late(writes, it) => obstacle(it, *writes),
        WriteCause::Repeated(write) => {
            text!("The write {} was repeated after it had reached its store.", Text::id(write))
        }
        WriteCause::Hedged(node) => text!("{} sent a hedge while its first attempt was still open.", node),
        WriteCause::KeyForgotten(service, after) => text!(
            "The repetition came {} later, when {} no longer knew its idempotency key.",
            rounded(*after),
            service
        ),
        WriteCause::AlreadyDone(worker, at) => text!("{} had done the work at {}.", worker, at),
        WriteCause::Doubled(it) => duplication(it),
        WriteCause::MissingAtReplica { replica, write, acknowledged_by, at } => text!(
            "The replica {} lacks the write {}, which {} acknowledged at {}.",
            Text::node(replica),
            Text::id(write),
            acknowledged_by,
            at
        ),
        WriteCause::MissingAtStore(store, write) => text!("{} lacks the write {}.", store, Text::id(write)),
        WriteCause::OutOfOrder { store, older, at, later } => {
            text!(
                "{} got the write {} only at {}, after the later write {}.",
                store,
                Text::id(older),
                at,
                Text::id(later)
            )
        }
        WriteCause::Fate(store, it) => fate(&store.0, *it),
        WriteCause::Unfinished => text!("Its work was still in a queue or under way at the end."),
    }
}

/// Names services: `"a" and "b"`.
pub(super) fn services(names: &[String], separator: &'static str) -> Text {
    Text::join(names.iter().map(Text::service), separator)
}

/// Describes the loss of a write, together with the sentences on the causes `behind` it.
pub(super) fn loss(loss: Option<&WriteLoss>, behind: Text) -> Text {
    let Some(loss) = loss else { return behind };
    let facts = match loss {
        WriteLoss::Compensated { store } => text!("A saga sent a compensation for it to {}.", Text::service(store)),
        WriteLoss::Discarded(it) => failover(it),
        WriteLoss::BlankReplicas => {
            text!("No live replica shows any object. A node that stores none must call `View::hides_objects`.")
        }
        WriteLoss::Overwritten(it) => lost_update(it),
        WriteLoss::ConcurrentInsert { store, other, is_last_writer_wins } => text!(
            "It ran at the same time as {}. Each read the set, added its element and wrote the set back, and {} kept only one of the two{}.",
            Text::operation(other),
            Text::service(store),
            if *is_last_writer_wins { " (`last_writer_wins`)" } else { "" }
        ),
        WriteLoss::Overtaken { sender, store } => {
            text!("{} sent the older value to {} after this write.", Text::service(sender), Text::service(store))
        }
        WriteLoss::Undelivered(progress, obstacles) => {
            let progress = match progress {
                Progress::StoreUnused(store) => text!("No write reached {}.", Text::service(store)),
                Progress::Sent(store) => {
                    text!("It was sent to {}, and never acknowledged there.", Text::service(store))
                }
                Progress::NotSent(store) => text!("It never reached {}.", Text::service(store)),
                Progress::NotCompleted => text!("Its processing was never completed."),
                Progress::NoStore => text!("No store acknowledged it."),
            };
            return progress.then(behind).then(Text::paragraph(obstacles.iter().map(|it| obstacle(it, 1))));
        }
    };
    facts.then(behind)
}

fn failover(Failover { old, new, promoted, is_addition }: &Failover) -> Text {
    let subject = if *is_addition { "such an addition" } else { "it" };
    if old == new {
        return text!(
            "The primary's disk lost {}: {} acknowledged it, restarted without it, and stayed the primary.",
            subject,
            Text::node(&old.0)
        );
    }
    text!(
        "A failover discarded {}: {} acknowledged it as the primary of epoch {}, and {} became the primary of epoch {}{} without it.",
        subject,
        Text::node(&old.0),
        old.1,
        Text::node(&new.0),
        new.1,
        promoted.map(|at| text!(" at {}", at))
    )
}

fn lost_update(LostUpdate { stored, writer, read, overwritten, lease }: &LostUpdate) -> Text {
    let lease = lease.as_ref().map(|LostLease { service, holder, successor, .. }| {
        text!(
            "{} got the lock at {}, but before its write was done, {} gave the lock to {}{} at {}.",
            Text::node(&holder.0),
            holder.1,
            Text::service(service),
            (successor.0 == holder.0).then_some("another request of "),
            Text::node(&successor.0),
            successor.1
        )
    });
    let writer = Text::node(writer);
    text!(
        "It was stored at {}, and overwritten at {} by {}, which had read the set at {}.",
        stored,
        overwritten,
        writer,
        read
    )
    .then(lease)
}

/// Describes the obstacle that blocks one write. `writes` is the total number of affected writes.
fn obstacle(obstacle: &Obstacle, writes: usize) -> Text {
    let name = Text::service;
    match obstacle {
        Obstacle::DeadLetters { queue, count, deliveries } => {
            let noun = |times: u32| if times == 1 { "delivery" } else { "deliveries" };
            let given_up =
                deliveries.map(|times| text!("gave it up after {} {}, and ", u64::from(times), noun(times)));
            text!("{} {}has {} at the end.", name(queue), given_up, Text::count(*count, "dead letter"))
        }
        Obstacle::DeadLetterMove { queue, is_acknowledged, has_workers } => {
            let (write, queue) = (if writes == 1 { "It" } else { "One of them" }, name(queue));
            match (is_acknowledged, has_workers) {
                (false, _) => text!("{} is a dead letter, and {} has not acknowledged it.", write, queue),
                (true, false) => {
                    text!("{} went to {} as a dead letter, and no handler consumes that queue.", write, queue)
                }
                (true, true) => text!("{} went to {} as a dead letter.", write, queue),
            }
        }
        Obstacle::EarlyCommit { consumer } => {
            text!("{} fetched it, and commits each batch before the work.", name(consumer))
        }
        Obstacle::Skipped { consumer, group, count } => text!(
            "{} fetched it for the group \"{}\", and skipped {} after a failure: see its `on_failure`.",
            name(consumer),
            group,
            Text::count(*count, "message")
        ),
        Obstacle::Expired { source, group, count } => text!(
            "{} deleted {} that the group \"{}\" had not committed: see its `keep_for`.",
            name(source),
            Text::count(*count, "message"),
            group
        ),
        Obstacle::NotPassedOn { service } => {
            text!("{} acknowledged it without passing it on, which its steps allow.", name(service))
        }
        Obstacle::NoConsumer { queue } => text!("No handler consumes {}.", name(queue)),
        Obstacle::ShortSettle => text!("A longer `settle` allows more time.").aside(),
    }
}

fn duplication(Duplication { store, source, .. }: &Duplication) -> Text {
    let name = Text::service;
    let copies = match source {
        CopySource::Store => return text!("It began in {}, which got this write once.", name(store)),
        CopySource::Subscription { source, service, times } => {
            text!("{} delivered this write {} times to {}", name(source), times, name(service))
        }
        CopySource::Callers { service, times } => {
            text!("{} got this write {} times from its callers", name(service), times)
        }
        CopySource::Queue { queue, receivers, times, .. } => {
            let receivers = services(receivers, " and ");
            text!("It began in {}, which delivered this write {} times to {}", name(queue), times, receivers)
        }
        CopySource::Program { sender, times } => {
            text!("{} sent this write {} times, without a common idempotency key", name(sender), times)
        }
        CopySource::Sender { sender, receivers, times } => match &receivers[..] {
            [only] => text!("It began in {}, which sent this write {} times to {}", name(sender), times, name(only)),
            _ => {
                text!("It began in {}, which passed this write on to {}", name(sender), services(receivers, " and "))
            }
        },
    };
    let late_acknowledgement = matches!(source, CopySource::Queue { acknowledges_first: true, .. }).then_some(
        "Acknowledging `before` the work does not prevent that, because a queue repeats a message whose acknowledgement is lost or late.",
    );
    text!("{}; {} applies every copy.", copies, name(store)).then(late_acknowledgement)
}

pub(super) fn resent(ResentWrite { write, service, store, times }: &ResentWrite) -> Text {
    let (service, store) = (Text::service(service), Text::service(store));
    text!(
        "{} got the write {} {} times from its callers; {} applies every copy.",
        service,
        Text::id(write),
        times,
        store
    )
}

fn fate(store: &str, fate: WriteFate) -> Text {
    let store = Text::service(store);
    match fate {
        WriteFate::Kept(Compensation::Early) => text!("{} applied the write after its compensation.", store),
        WriteFate::Kept(Compensation::Acknowledged) => {
            text!("{} has the write although it acknowledged a compensation.", store)
        }
        WriteFate::Kept(Compensation::Impossible) => Text::default(),
        WriteFate::Kept(Compensation::NotSent) => text!("No compensation was sent to {}.", store),
        WriteFate::Kept(Compensation::Withheld) => text!("The compensation for {} could not be sent.", store),
        WriteFate::Kept(Compensation::Unacknowledged) => {
            text!("No compensation sent to {} is known to have removed it.", store)
        }
        WriteFate::NeverSent(Compensation::Unacknowledged) => {
            text!("The write was never sent to {}, and its compensation there was not acknowledged.", store)
        }
        WriteFate::NeverSent(_) => text!("The write was never sent to {}.", store),
        WriteFate::Compensated => text!("It was compensated at {}.", store),
        WriteFate::PerhapsCompensated => text!("A compensation was sent to {}.", store),
        WriteFate::Discarded => text!("{} acknowledged it, and discarded it in a failover.", store),
        WriteFate::Lost => text!("{} acknowledged it, and no longer has it.", store),
        WriteFate::Unacknowledged => text!("It was sent to {}, and never acknowledged there.", store),
    }
}

pub(super) fn clock_inversion(ClockInversion { older, newer, .. }: &ClockInversion) -> Text {
    let reading = |it: &ClockReading| {
        text!("{} read {} for {}", Text::node(&it.node), since_start(it.nanos), Text::operation(&it.write))
    };
    text!(
        "The clock of {}, and that of {}: so the older write counts as the newer one.",
        reading(older),
        reading(newer)
    )
}

/// Prints a wall clock's reading in seconds since the start of the run, so that it is comparable with all other times.
fn since_start(reading: u64) -> String {
    let nanos = i128::from(reading) - i128::from(WALL_EPOCH_NANOS);
    let (sign, milliseconds) = (if nanos < 0 { "-" } else { "" }, nanos.unsigned_abs() / 1_000_000);
    format!("{sign}{}.{:03}s", milliseconds / 1_000, milliseconds % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readings_are_told_from_the_start_of_the_run() {
        let check = |nanos: i64, expected: &str| {
            assert_eq!(since_start(WALL_EPOCH_NANOS.saturating_add_signed(nanos)), expected);
        };
        check(0, "0.000s");
        check(17_142_999_999, "17.142s");
        check(-1_050_000_000, "-1.050s");
    }
}
