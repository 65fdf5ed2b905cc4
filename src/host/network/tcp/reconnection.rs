//! The backoff between attempts to connect, with the factor and the jitter of gRPC.
//!
//! A balancer avoids such a replica while it has another. If a call goes there anyway, a real caller fails it by itself. Here the callee's
//! host refuses it, so that failover works as for any other refusal, and a closed loop cannot spin without time passing.

use partita_kernel::{Draw, EventId, FateKey, Purpose, Span, Time};

use super::TcpSettings;
use crate::core::{Core, scale};
use crate::event::{Event, class};
use crate::internals::Internals;
use crate::network::names;
use crate::telemetry::tally::Touch;
use crate::{CallLoss, DropCause, FaultId, NodeId, NodeSet, Simulation};

const JITTER: Purpose = Purpose::new("reconnect jitter");
const FACTOR_PPB: u64 = 1_600_000_000;
const JITTER_PPB: std::ops::RangeInclusive<u64> = 800_000_000..=1_200_000_000;

/// gRPC gives each attempt at least this time.
const SHORTEST_ATTEMPT: Span = Span::from_secs(20);

/// The wait of a caller for its next attempt to connect to a replica.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reconnection {
    /// The last fault that made an attempt fail.
    fault: Option<FaultId>,
    /// The time of the next attempt.
    pub(super) next_attempt: Time,
    /// The length of the wait without jitter.
    wait: Span,
    /// After a dead connection, the start of the attempt that the callee's machine has not answered yet.
    unanswered_since: Option<Time>,
    event: Option<EventId>,
}

impl Core {
    /// Starts the backoff of a caller whose request is refused, if the callee was not listening.
    pub(crate) fn begin_reconnection(&mut self, caller: NodeId, callee: NodeId) {
        if !self.is_listening(callee) {
            self.begin_backoff(caller, callee, None);
        }
    }

    /// Gives up a connection that has been silent for too long. The first attempt to connect again is made at once.
    pub(super) fn replace_connection(&mut self, caller: NodeId, callee: NodeId, reason: CallLoss) {
        self.close_pinged_connection(caller, callee, reason);
        if !self.can_connect(caller, callee) {
            let unanswered_since = self.is_handshake_unanswered(caller, callee).then(|| self.now());
            self.begin_backoff(caller, callee, unanswered_since);
        }
    }

    fn begin_backoff(&mut self, caller: NodeId, callee: NodeId, unanswered_since: Option<Time>) {
        let Some((initial, _)) = self.tcp_of(callee).and_then(|tcp| tcp.reconnect_backoff) else { return };
        let is_waiting = self.tcp.reconnections.contains_key(&(caller, callee));
        if !is_waiting && self.state(caller).is_up {
            let fault = self.obstacle_between(caller, callee);
            self.wait_to_reconnect(
                caller,
                callee,
                Reconnection { fault, next_attempt: Time::MAX, wait: initial, unanswered_since, event: None },
            );
            self.directory.disconnect(caller, callee);
        }
    }

    /// If a caller has not reconnected to a replica yet, returns the cause for refusing its request.
    #[inline]
    pub(crate) fn awaited_reconnection(&self, caller: NodeId, callee: NodeId) -> Option<Option<FaultId>> {
        if self.tcp.reconnections.is_empty() {
            return None;
        }
        self.tcp.reconnections.get(&(caller, callee)).map(|reconnection| reconnection.fault)
    }

    /// Handles an attempt to connect. A caller makes it whether or not it has a request to send.
    pub(crate) fn reconnect(&mut self, caller: NodeId, callee: NodeId) {
        let Some(earlier) = self.tcp.reconnections.remove(&(caller, callee)) else { return };
        if self.can_connect(caller, callee) {
            self.directory.reconnect(caller, callee);
            return;
        }

        let fault = self.obstacle_between(caller, callee);
        if let Some(other) = fault.filter(|&fault| Some(fault) != earlier.fault) {
            self.touch(other, Touch::Requests, 1);
        }

        let Some((_, longest)) = self.tcp_of(callee).and_then(|tcp| tcp.reconnect_backoff) else { return };
        let now = self.now();
        let longer = scale(earlier.wait, FACTOR_PPB).min(longest);
        let (wait, unanswered_since) = match earlier.unanswered_since {
            Some(start) if self.is_handshake_unanswered(caller, callee) => {
                let has_timed_out = now.since(start) >= self.length_of_attempt(callee, earlier.wait);
                if has_timed_out { (longer, Some(now)) } else { (earlier.wait, Some(start)) }
            }
            _ => (longer, None),
        };

        let fault = fault.or(earlier.fault);
        self.wait_to_reconnect(caller, callee, Reconnection { fault, wait, unanswered_since, ..earlier });
    }

    /// Returns the time after which an unanswered attempt fails. `TCP_USER_TIMEOUT` limits a handshake too.
    fn length_of_attempt(&self, callee: NodeId, wait: Span) -> Span {
        wait.max(SHORTEST_ATTEMPT).min(self.tcp_of(callee).map_or(Span::MAX, |tcp| tcp.reconnect_after))
    }

    /// Schedules the next attempt, or the next SYN of an unanswered one. The backoff counts from the start of an attempt, so one that
    /// has timed out is often followed by the next at once.
    fn wait_to_reconnect(&mut self, caller: NodeId, callee: NodeId, mut reconnection: Reconnection) {
        let now = self.now();
        let start = reconnection.unanswered_since.unwrap_or(now);
        let (sender, receiver) = names(&self.nodes, caller, callee);
        let mut draws = FateKey::new(self.seed, JITTER).link(sender, receiver).draws(start.as_nanos());
        let mut at = start + scale(reconnection.wait, draws.in_range(JITTER_PPB));

        if reconnection.unanswered_since.is_some() {
            let timeout = start + self.length_of_attempt(callee, reconnection.wait);
            let mut resends =
                TcpSettings::SYN_RETRANSMISSIONS.into_iter().map(|seconds| start + Span::from_secs(seconds));
            at = resends.find(|&resend| now < resend && resend < timeout).unwrap_or(at.max(timeout));
        }

        reconnection.next_attempt = at;
        reconnection.event = self.schedule(at, class::TIMER, caller, Event::Reconnect { caller, callee });
        self.tcp.reconnections.insert((caller, callee), reconnection);
    }

    /// Whether an attempt to connect gets neither an acceptance nor a refusal.
    fn is_handshake_unanswered(&self, caller: NodeId, callee: NodeId) -> bool {
        self.is_silent(callee)
            || self.cut_between(caller, callee).or_else(|| self.pause_in_handshake(callee)).is_some()
    }

    /// Completes the handshakes that wait for a process which has just resumed. Its machine has accepted those connections long ago.
    pub(crate) fn complete_handshakes(&mut self, callee: NodeId) {
        if self.tcp_of(callee).is_none_or(|tcp| tcp.keepalive.is_none()) {
            return;
        }

        let waiting = self.tcp.reconnections.keys().filter(|&&(_, to)| to == callee).map(|&(caller, _)| caller);
        let connected: NodeSet = waiting.filter(|&caller| self.can_connect(caller, callee)).collect();
        self.end_reconnections(|caller, to| to == callee && connected.contains(caller));
    }

    /// Ends the backoffs that `is_meant` selects by their caller and callee.
    pub(super) fn end_reconnections(&mut self, is_meant: impl Fn(NodeId, NodeId) -> bool) {
        let Self { tcp, agenda, directory, .. } = self;
        tcp.reconnections.retain(|&(caller, callee), reconnection| {
            if !is_meant(caller, callee) {
                return true;
            }

            if let Some(event) = reconnection.event {
                agenda.cancel(event);
            }
            directory.reconnect(caller, callee);
            false
        });
    }

    pub(super) fn is_listening(&self, replica: NodeId) -> bool {
        let state = &self.nodes[replica.0 as usize];
        state.is_up && state.is_ready && self.closed_by(replica).is_none()
    }

    fn can_connect(&self, caller: NodeId, callee: NodeId) -> bool {
        self.is_listening(callee) && self.obstacle_between(caller, callee).is_none()
    }

    /// Returns the fault that keeps a caller from connecting to a replica.
    pub(super) fn obstacle_between(&self, caller: NodeId, callee: NodeId) -> Option<FaultId> {
        let at_callee = self.fault_behind(callee, DropCause::ReceiverDown).or_else(|| self.closed_by(callee));
        at_callee.or_else(|| self.cut_between(caller, callee)).or_else(|| self.pause_in_handshake(callee))
    }

    pub(super) fn cut_between(&self, one: NodeId, other: NodeId) -> Option<FaultId> {
        self.network.faults.severed(one, other).or_else(|| self.network.faults.severed(other, one))
    }

    /// Returns the fault that pauses a replica, if its callers speak a protocol in which the process has to answer the handshake.
    fn pause_in_handshake(&self, replica: NodeId) -> Option<FaultId> {
        self.tcp_of(replica)?.keepalive?;
        self.parts[replica.0 as usize].run.pauses.first().copied()
    }
}

impl Internals<'_> {
    /// Whether an attempt of this node to connect to a replica would get neither an acceptance nor a refusal.
    pub fn is_handshake_unanswered(&self, callee: NodeId) -> bool {
        self.core.is_handshake_unanswered(self.me, callee)
    }
}

impl Simulation {
    /// Whether an attempt of a client to connect to a replica would get neither an acceptance nor a refusal.
    pub fn is_handshake_of_client_unanswered(&self, client: NodeId, callee: NodeId) -> bool {
        self.core.is_handshake_unanswered(client, callee)
    }

    /// Ends the backoffs of a replica's callers, as if it had got a new address.
    pub fn end_backoffs_towards(&mut self, replica: NodeId) {
        self.core.end_reconnections(|_, callee| callee == replica);
    }
}
