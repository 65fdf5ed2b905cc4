//! The sentences on lagging replicas, stopped workers and the holders of locks.

use partita_check::finding::{Text, text};
use partita_kernel::Span;

use super::names::{LISTED, fault_clause, percent, rounded, rounded_instant, was};
use crate::explain::facts::nodes::{Hindrance, Impairment, Moment, NodeCause, PeerDelay};

pub(super) fn sentences(cause: &NodeCause) -> Text {
    match cause {
        NodeCause::Hindered(moment, hindrance) => text!("{}, {}.", when(*moment), impairment(hindrance)),
        NodeCause::WrongClock(node, faults) => text!("The clock of {} was wrong due to {}.", node, faults),
        NodeCause::ClockJumped { node, at, nanos, faults } => text!(
            "In between, at {}, the wall clock of {} jumped {} {} due to {}.",
            at,
            node,
            Span::from_nanos(nanos.unsigned_abs()),
            if *nanos < 0 { "back" } else { "ahead" },
            faults
        ),
        NodeCause::GrantedTwice([(first, granted), (second, regranted)]) => {
            text!("The lock was granted by {} at {}, and again by {} at {}.", first, granted, second, regranted)
        }
        NodeCause::Restarted(node, faults) => text!("{} had been killed by {}.", node, faults),
        NodeCause::BusyReplica(replica, busy) => {
            text!("{} could not keep up: its cores were busy {} of the time.", replica, percent(*busy))
        }
        NodeCause::UnappliedWrites { replica, writes, length, cost } => text!(
            "{} could not keep up: {} had come in {}, and it needs about {} for each.",
            replica,
            Text::count(*writes, "write"),
            rounded(*length),
            rounded(*cost)
        ),
        NodeCause::WaitsForPeers { node, needed, replicas, has_witnesses, delay } => {
            let delay = match delay {
                PeerDelay::FaultAt(peers) => text!("the fault was at {}", peers),
                PeerDelay::FewInZone(1) => text!("no other is in the zone of {}", node),
                PeerDelay::FewInZone(near) => text!("only {} are in the zone of {}", near, node),
            };
            let part =
                if (*needed, *replicas) == (2, 2) { "both".into() } else { text!("{} of the {}", needed, replicas) };
            text!(
                "Such a request waits for {} replicas{}, and {}.",
                part,
                has_witnesses.then_some(" that hold data"),
                delay
            )
        }
        NodeCause::FellBackToAsync(primary) => {
            text!("In this run, {} gave up waiting for its replicas (`else_after`).", primary)
        }
        NodeCause::LeaseExpired(holder) => text!("The lease of {} ended before it released the lock.", holder),
        NodeCause::HolderKilled { holder, granted, faults } => text!(
            "{} had got a lock at {}, and was killed{} before it released it.",
            holder,
            rounded_instant(*granted),
            fault_clause(" by", faults)
        ),
        NodeCause::SharedLock(_, objects) => text!("The requests for {} objects shared one lock (`key`).", objects),
        NodeCause::RemovedSafeguards(service, safeguards) => {
            let safeguards = safeguards.iter().map(|name| text!("`{}`", Text::prose(name)));
            text!("{} runs without {}.", service, Text::list(safeguards, LISTED))
        }
    }
}

const fn when(moment: Moment) -> &'static str {
    match moment {
        Moment::Same => "At that time",
        Moment::DuringWrite => "At the time of that write",
        Moment::SinceWrite => "For most of the time since that write",
        Moment::UnderLock => "Under the lock",
        Moment::BeforeRedelivery => "Before the next delivery",
        Moment::BeforeTakeover => "Between that write and the takeover",
        Moment::BehindProgram => "Meanwhile, behind that program",
    }
}

fn impairment(Hindrance { node, partner, impairment, faults }: &Hindrance) -> Text {
    match impairment {
        Impairment::Killed => text!("{} was killed by {}", node, faults),
        Impairment::Down => text!("{} was down due to {}", node, faults),
        Impairment::Paused => text!("{} was paused by {}", node, faults),
        Impairment::CutOff => text!("{} was cut off from {} by {}", node, partner, faults),
        Impairment::BadLink => text!("{} {} active between {} and {}", faults, was(faults.0.len()), node, partner),
        Impairment::Degraded => text!("{} {} active at {}", faults, was(faults.0.len()), node),
    }
}
