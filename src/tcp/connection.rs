//! One end of a TCP connection, as a state machine. It has Linux's errors and timers, but no congestion control and no delayed
//! acknowledgements.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;

use libc::{
    EAGAIN, ECONNREFUSED, ECONNRESET, ENOTCONN, EPIPE, EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, ETIMEDOUT,
};
use partita_host::{FirstWindow, FutileSegment, Payload, Receipt, ResendTimer, SegmentContent, TcpSettings};
use partita_kernel::{Span, Time};

use crate::Errno;

/// The bytes that a machine keeps for a process that does not read, and for a peer that does not acknowledge, unless the process
/// sets other sizes.
const WINDOW: u64 = 256 << 10;
const SEND_BUFFER: usize = 1 << 20;

const LARGEST_SEGMENT: usize = 64 << 10;

/// Linux gives up a handshake this many seconds after its first SYN.
const HANDSHAKE_SECONDS: u64 = 131;

/// The time for which a machine remembers a connection that its process has closed, as in FIN-WAIT-2 and TIME-WAIT.
const ORPHAN_LIFE: Span = Span::from_secs(60);

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum State {
    #[default]
    Connecting,
    Accepting,
    Open,
    Failed,
}

/// The timers and sizes that a program can set with socket options.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    pub unacknowledged: Option<Span>,
    pub keepalive: Option<Keepalive>,
    pub window: Option<u64>,
    pub send_buffer: Option<usize>,
}

#[derive(Clone, Copy, Debug)]
pub struct Keepalive {
    pub idle: Span,
    pub interval: Span,
    pub probes: u64,
}

#[derive(Debug, Default)]
struct Handshake {
    is_sent: bool,
    resends: usize,
    sent_at: Time,
}

/// The wait for an acknowledgement, or for a closed window to open.
#[derive(Clone, Copy, Debug)]
struct Outstanding {
    timer: ResendTimer,
    since: Time,
    /// After a timeout, Linux sends nothing new until the oldest bytes are acknowledged.
    has_timed_out: bool,
    has_resent_early: bool,
}

#[derive(Debug, Default)]
struct Sender {
    /// The bytes from the position `acknowledged` on.
    buffer: VecDeque<u8>,
    written: u64,
    acknowledged: u64,
    sent: u64,
    limit: u64,
    is_shut: bool,
    is_blocked: bool,
    outstanding: Option<Outstanding>,
}

impl Sender {
    const fn end(&self) -> u64 {
        self.written + self.is_shut as u64
    }
}

#[derive(Debug, Default)]
struct Receiver {
    unread: VecDeque<u8>,
    received: u64,
    window: u64,
    /// The segments behind a gap, by their start and end.
    early: BTreeMap<(u64, u64), (Payload, bool)>,
    advertised_limit: u64,
    has_ended: bool,
    is_shut: bool,
    owes_receipt: bool,
    echo: Option<Time>,
}

impl Receiver {
    /// A smaller buffer takes back nothing that was announced.
    fn limit(&self) -> u64 {
        let consumed = self.received - u64::from(self.has_ended) - self.unread.len() as u64;
        self.advertised_limit.max(consumed + self.window)
    }

    fn receipt(&mut self, now: Time) -> Receipt {
        self.owes_receipt = false;
        self.advertised_limit = self.limit();
        Receipt {
            received: self.received,
            limit: self.limit(),
            has_gap: !self.early.is_empty(),
            sent_at: now,
            echo: self.echo.take(),
        }
    }
}

#[derive(Debug, Default)]
pub struct Connection {
    pub state: State,
    settings: Settings,
    /// The error that the next call reports.
    pub error: Option<Errno>,
    /// Whether epoll has an edge to report.
    pub has_edge: bool,
    /// Whether its process has closed it.
    pub is_orphan: bool,
    /// The default for `settings.unacknowledged`.
    reconnect_after: Span,
    handshake: Handshake,
    sender: Sender,
    receiver: Receiver,
    round_trip: Span,
    last_heard: Time,
    keepalives: u64,
    last_keepalive: Time,
    has_opened: bool,
    is_deaf: bool,
    owes_resend: bool,
    owed_reset: Option<SegmentContent>,
}

/// The calls of the process.
impl Connection {
    pub fn new(state: State, settings: Settings, reconnect_after: Span) -> Self {
        let window = settings.window.unwrap_or(WINDOW);
        let receiver = Receiver { window, advertised_limit: window, ..Receiver::default() };
        Self { state, settings, reconnect_after, receiver, ..Self::default() }
    }

    pub fn change_settings(&mut self, settings: Settings) {
        let window = settings.window.unwrap_or(WINDOW);
        self.receiver.owes_receipt |= window > self.receiver.window && self.state == State::Open;
        self.receiver.window = window;
        self.has_edge |= self.sender.is_blocked && settings.send_buffer != self.settings.send_buffer;
        self.settings = settings;
    }

    pub fn first_window(&self) -> FirstWindow {
        FirstWindow(self.settings.window.map(|_| self.receiver.advertised_limit))
    }

    /// Whether its handshake has ever succeeded.
    pub const fn has_opened(&self) -> bool {
        self.has_opened
    }

    pub fn unread(&self) -> usize {
        self.receiver.unread.len()
    }

    /// Returns the number of bytes that a write can take.
    pub fn room(&self) -> usize {
        self.settings.send_buffer.unwrap_or(SEND_BUFFER).saturating_sub(self.sender.buffer.len())
    }

    /// Whether it has failed, or both directions have ended.
    pub fn is_closed(&self) -> bool {
        self.state == State::Failed || self.receiver.has_ended && self.sender.acknowledged > self.sender.written
    }

    pub fn read(&mut self, most: usize, peeks: bool) -> Result<Vec<u8>, Errno> {
        let receiver = &mut self.receiver;
        if receiver.unread.is_empty() && !receiver.has_ended {
            self.error.take().map_or(Ok(()), Err)?;
            if self.state != State::Failed && !receiver.is_shut {
                return Err(EAGAIN);
            }
        }

        let length = most.min(receiver.unread.len());
        let bytes = receiver.unread.make_contiguous()[..length].to_vec();
        if !peeks {
            receiver.unread.drain(..length);
            receiver.owes_receipt |= receiver.limit() >= receiver.advertised_limit + receiver.window / 4;
        }
        Ok(bytes)
    }

    pub fn write(&mut self, bytes: &[u8]) -> Result<usize, Errno> {
        if self.state == State::Failed || self.sender.is_shut {
            return Err(self.error.take().unwrap_or(EPIPE));
        }

        let length = bytes.len().min(self.room());
        self.sender.is_blocked |= length == self.room();
        if self.state != State::Open || length == 0 && !bytes.is_empty() {
            return Err(EAGAIN);
        }

        self.sender.buffer.extend(&bytes[..length]);
        self.sender.written += length as u64;
        Ok(length)
    }

    pub fn shut_down(&mut self, reads: bool, writes: bool) -> Result<(), Errno> {
        if self.is_closed() {
            return Err(ENOTCONN);
        }
        self.receiver.is_shut |= reads;
        self.sender.is_shut |= writes;
        self.has_edge = true;
        Ok(())
    }

    /// Returns whether no written byte waits for the peer any more. Otherwise the next acknowledgement is an edge.
    pub fn await_delivery(&mut self) -> bool {
        self.sender.is_blocked = true;
        self.sender.buffer.is_empty()
    }

    pub fn close(&mut self, aborts: bool) {
        self.is_orphan = true;
        if self.state != State::Open {
            self.state = State::Failed;
        } else if self.shut_down(true, true).is_ok() && (aborts || self.unread() > 0) {
            self.abort();
        }
    }

    /// Returns the flags of epoll.
    pub fn readiness(&self) -> c_int {
        let has_failed = self.state == State::Failed;
        let reads_ended = has_failed || self.receiver.has_ended || self.receiver.is_shut;
        let writes_ended = has_failed || self.sender.is_shut;
        let flags = [
            (self.unread() > 0, EPOLLIN),
            (reads_ended, EPOLLIN | EPOLLRDHUP),
            (writes_ended || self.state == State::Open && self.room() > 0, EPOLLOUT),
            (reads_ended && writes_ended, EPOLLHUP),
            (self.error.is_some(), EPOLLERR),
        ];
        flags.into_iter().filter(|(applies, _)| *applies).fold(0, |all, (_, flag)| all | flag)
    }
}

/// The segments of the peer.
impl Connection {
    pub fn receive(&mut self, content: SegmentContent, now: Time) {
        if self.is_deaf {
            return;
        }
        self.last_heard = now;
        self.keepalives = 0;

        match (content, self.state) {
            (SegmentContent::Refuse, State::Connecting) => self.fail(ECONNREFUSED),
            // A reset that has overtaken bytes is only acknowledged, as in RFC 5961. The peer's machine then sends another.
            (SegmentContent::Abort(end), State::Open) if end > self.receiver.received => {
                self.receiver.owes_receipt = true
            }
            (SegmentContent::Reset | SegmentContent::Abort(_), _) if !self.is_closed() => {
                self.fail(if self.receiver.has_ended { EPIPE } else { ECONNRESET });
            }
            (
                SegmentContent::Refuse
                | SegmentContent::Reset
                | SegmentContent::Abort(_)
                | SegmentContent::Hangup(_)
                | SegmentContent::Datagram { .. }
                | SegmentContent::ClosedPort { .. },
                _,
            ) => {}
            (SegmentContent::Silence, _) => self.is_deaf = true,
            (_, State::Failed) => self.owed_reset = Some(SegmentContent::Reset),
            (SegmentContent::Connect { .. }, _) => self.repeat_handshake(),
            (SegmentContent::Accept(FirstWindow(window)), _) => {
                self.sender.limit = self.sender.limit.max(window.unwrap_or(WINDOW));
                self.open(now);
                self.receiver.owes_receipt = true;
            }
            (SegmentContent::Acknowledge(receipt), _) => self.take_receipt(receipt, now),
            (SegmentContent::Probe(receipt), _) => {
                self.take_receipt(receipt, now);
                self.receiver.owes_receipt = true;
            }
            (SegmentContent::Bytes { position, payload, is_last, receipt }, _) => {
                self.take_receipt(receipt, now);
                self.receiver.echo = Some(receipt.sent_at);
                self.take_bytes(position, payload, is_last);
            }
        }
    }

    pub fn futility_of(&self, content: &SegmentContent) -> Option<FutileSegment> {
        match content {
            _ if self.is_deaf => Some(FutileSegment::Ignored),
            SegmentContent::Bytes { position, payload, is_last, .. } => {
                let end = position + payload.0.len() as u64 + u64::from(*is_last);
                (end <= self.receiver.received).then_some(FutileSegment::Repeated)
            }
            _ => None,
        }
    }

    pub const fn repeat_handshake(&mut self) {
        self.handshake.is_sent = false;
    }

    fn open(&mut self, now: Time) {
        if self.state != State::Open {
            self.state = State::Open;
            self.has_opened = true;
            self.round_trip = now.since(self.handshake.sent_at);
            self.has_edge = true;
        }
    }

    fn fail(&mut self, error: Errno) {
        self.state = State::Failed;
        self.error = Some(error);
        self.sender.buffer = VecDeque::new();
        self.has_edge = true;
    }

    fn abort(&mut self) {
        self.fail(ECONNRESET);
        self.owed_reset = Some(SegmentContent::Abort(self.sender.sent));
    }

    fn take_receipt(&mut self, receipt: Receipt, now: Time) {
        self.open(now);
        let sender = &mut self.sender;
        let opens_window = sender.acknowledged == sender.limit && receipt.limit > sender.limit;
        sender.limit = sender.limit.max(receipt.limit);
        debug_assert!(receipt.received <= sender.end());

        if receipt.received > sender.acknowledged {
            let count = (receipt.received - sender.acknowledged) as usize;
            sender.buffer.drain(..count.min(sender.buffer.len()));
            sender.acknowledged = receipt.received;
            let has_timed_out = sender.outstanding.take().is_some_and(|it| it.has_timed_out);
            sender.sent = if has_timed_out { receipt.received } else { sender.sent.max(receipt.received) };
            self.has_edge |= std::mem::take(&mut sender.is_blocked);
            if let Some(sent_at) = receipt.echo {
                self.round_trip = now.since(sent_at);
            }
        } else if opens_window {
            sender.outstanding = None;
        } else if let Some(outstanding) = &mut sender.outstanding {
            if receipt.has_gap && !outstanding.has_timed_out && !outstanding.has_resent_early {
                outstanding.has_resent_early = true;
                self.owes_resend = true;
            }

            // A peer that answers the probes of its closed window may block its writer for ever.
            if sender.acknowledged == sender.limit && self.settings.unacknowledged.is_none() {
                outstanding.since = outstanding.timer.next_event();
            }
        }
    }

    fn take_bytes(&mut self, position: u64, payload: Payload, is_last: bool) {
        let receiver = &mut self.receiver;
        let end = position + payload.0.len() as u64;
        if receiver.is_shut && self.sender.is_shut && end > receiver.received {
            return self.abort();
        }

        receiver.owes_receipt = true;
        receiver.early.insert((position, end + u64::from(is_last)), (payload, is_last));
        while let Some(next) = receiver.early.first_entry()
            && next.key().0 <= receiver.received
        {
            let ((start, end), (payload, is_last)) = next.remove_entry();
            if end > receiver.received {
                receiver.unread.extend(&payload.0[(receiver.received - start) as usize..]);
                receiver.received = end;
                receiver.has_ended = is_last;
                self.has_edge = true;
            }
        }
    }
}

/// Its own segments and timers.
impl Connection {
    /// Returns whether a SYN or its answer is due, and notes that it is sent.
    pub fn take_handshake(&mut self, now: Time) -> bool {
        let is_due = matches!(self.state, State::Connecting | State::Accepting) && !self.handshake.is_sent;
        if is_due {
            self.handshake.is_sent = true;
            self.handshake.sent_at = now;
        }
        is_due
    }

    /// Returns the next segment to send. `split` may shorten it.
    pub fn next_segment(&mut self, now: Time, split: impl FnOnce(usize) -> usize) -> Option<SegmentContent> {
        if self.state != State::Open {
            return self.owed_reset.take();
        }

        let sender = &mut self.sender;
        if sender.acknowledged < sender.end() && sender.outstanding.is_none() {
            let timer = ResendTimer::new(self.round_trip, Span::MAX, now);
            sender.outstanding =
                Some(Outstanding { timer, since: now, has_timed_out: false, has_resent_early: false });
        }

        let is_resend = std::mem::take(&mut self.owes_resend);
        let position = if is_resend { sender.acknowledged } else { sender.sent };
        let room = sender.written.min(sender.limit).saturating_sub(position) as usize;
        let has_more = room > 0 || sender.is_shut && position == sender.written;
        let is_held = !is_resend && sender.outstanding.is_some_and(|it| it.has_timed_out);
        if has_more && !is_held {
            let length = split(room.min(LARGEST_SEGMENT));
            let start = (position - sender.acknowledged) as usize;
            let payload = Payload(sender.buffer.make_contiguous()[start..start + length].into());
            let is_last = sender.is_shut && position + length as u64 == sender.written;
            sender.sent = sender.sent.max(position + length as u64 + u64::from(is_last));
            return Some(SegmentContent::Bytes { position, payload, is_last, receipt: self.receiver.receipt(now) });
        }

        if is_resend {
            return Some(SegmentContent::Probe(self.receiver.receipt(now)));
        }
        self.receiver.owes_receipt.then(|| SegmentContent::Acknowledge(self.receiver.receipt(now)))
    }

    /// Returns the times of the next retransmission or probe, and of giving up.
    fn deadlines(&self) -> [Time; 2] {
        let Settings { unacknowledged, keepalive, .. } = self.settings;
        match (self.state, self.sender.outstanding, keepalive) {
            (State::Failed, ..) => [Time::MAX; 2],
            (State::Connecting | State::Accepting, ..) => {
                let mut seconds =
                    [0].into_iter().chain(TcpSettings::SYN_RETRANSMISSIONS).skip(self.handshake.resends);
                let [last, next] = [(); 2].map(|()| Span::from_secs(seconds.next().unwrap_or(HANDSHAKE_SECONDS)));
                let limit = unacknowledged.unwrap_or(Span::MAX).min(Span::from_secs(HANDSHAKE_SECONDS));
                [next, limit].map(|span| self.handshake.sent_at + (span.max(last) - last))
            }
            (State::Open, Some(outstanding), _) => {
                [outstanding.timer.next_event(), outstanding.since + unacknowledged.unwrap_or(self.reconnect_after)]
            }
            (State::Open, None, _) if self.is_orphan => [Time::MAX, self.last_heard + ORPHAN_LIFE],
            (State::Open, None, Some(Keepalive { idle, interval, probes })) if !self.is_closed() => {
                let due = if self.keepalives == 0 { self.last_heard + idle } else { self.last_keepalive + interval };
                let silence = due.since(self.last_heard);
                let is_spent =
                    unacknowledged.map_or(self.keepalives >= probes, |limit| self.keepalives > 0 && silence >= limit);
                [due, if is_spent { due } else { Time::MAX }]
            }
            (State::Open, None, _) => [Time::MAX; 2],
        }
    }

    pub fn next_deadline(&self) -> Time {
        let [resend, give_up] = self.deadlines();
        resend.min(give_up)
    }

    /// Handles the [next deadline](Self::next_deadline).
    pub fn expire(&mut self, now: Time) {
        let [_, give_up] = self.deadlines();
        if give_up <= now {
            self.fail(ETIMEDOUT);
        } else if self.state != State::Open {
            self.handshake.resends += 1;
            self.repeat_handshake();
        } else if let Some(outstanding) = &mut self.sender.outstanding {
            outstanding.timer.note_failed_resend(now);
            outstanding.has_timed_out = true;
            self.owes_resend = true;
        } else {
            self.keepalives += 1;
            self.last_keepalive = now;
            self.owes_resend = true;
        }
    }

    /// Returns the time of the next retransmission, if an earlier one has got no answer.
    pub fn end_of_backoff(&self) -> Option<Time> {
        let is_backing_off = match self.state {
            State::Connecting | State::Accepting => self.handshake.resends > 0,
            State::Open => self.sender.outstanding.is_some_and(|outstanding| outstanding.has_timed_out),
            State::Failed => false,
        };
        is_backing_off.then(|| self.next_deadline())
    }
}
