//! Natural clock drift, and NTP-like synchronisation by hosts.
//!
//! A host periodically polls a server that knows the true time, and measures the offset of its wall clock with some error. It steps
//! the wall clock if the offset is large. Otherwise it slews: both clocks run a little faster or slower until the offset is gone
//! (the step threshold and the slew limit of Mills, Martin, Burbank and Kasch, RFC 5905, 2010, section 11.3; `ntpd` has 128 ms and
//! 500 ppm). It does not discipline the frequency, so drift is corrected again at every poll. The bound that `wall_now` reports is
//! the measured offset, plus the error of the measurement, plus the possible drift since.
//!
//! Daemons differ in how soon they step the clock. By default one measurement is enough, as for `systemd-timesyncd`. `ntpd` treats
//! a large offset as a spike until it has lasted 300 s, its stepout threshold. Meanwhile the clock stays wrong, and its bound does
//! not show it.

use partita_kernel::{Draw, EventId, Span, Time};

use crate::clocks::clock_faults::ClockInfluence;
use crate::core::Core;
use crate::event::{Event, class};
use crate::telemetry::tally::Touch;
use crate::{Drift, FaultId, NodeId, Simulation, WallTime};

/// The settings of a host's clock synchronisation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClockSync {
    /// The polling interval on the monotonic clock; above zero. The first poll happens within one interval.
    pub poll: Span,
    /// The maximum measurement error; errors are uniformly distributed in both directions.
    pub error: Span,
    /// The slew rate at which an offset is corrected, in parts per billion; above zero.
    pub slew: Drift,
    /// An offset above this is corrected in one step.
    pub step_threshold: Span,
    /// How long such an offset has to last before the step. `ntpd` waits 300 s.
    pub stepout: Span,
}

/// The state of a host's time daemon.
#[derive(Clone, Debug, Default)]
pub(crate) struct Daemon {
    polls: u64,
    /// When it last corrected the clock, or found nothing to correct, by the monotonic clock.
    updated_at: Option<u64>,
    /// The slew under way, and the event of its end.
    slew: Option<(Drift, Option<EventId>)>,
    /// The faults that disconnect the daemon from its server.
    losses: Vec<FaultId>,
    /// The false error bounds that faults make the wall clock report.
    lies: Vec<(FaultId, Span)>,
}

/// Converts parts per billion to a drift, or to no drift if they are out of range.
fn drift(ppb: i64) -> Drift {
    Drift::from_ppb(ppb).unwrap_or_default()
}

impl Core {
    /// Gives each clock the drift of its oscillator, and starts the time daemons.
    pub(crate) fn start_clocks(&mut self) {
        for index in 0..self.parts.len() {
            let node = NodeId(u32::try_from(index).unwrap_or(u32::MAX));
            let key = self.draws.clocks.link(self.parts[index].name_hash, 0);
            let part = &mut self.parts[index];
            let most = part.clock_drift.ppb();
            if most != 0 {
                let natural = drift(key.draws(0).in_range(0..=2 * most.unsigned_abs()).cast_signed() - most);
                part.clock.add_drift(Time::ZERO, natural);
                part.clock.set_error_growth(drift(most));
            }
            if let Some(sync) = part.clock_sync {
                let first = Span::from_nanos(key.draws(1).below(sync.poll.as_nanos()));
                self.schedule(Time::ZERO + first, class::CLOCK, node, Event::ClockPoll { node });
            }
        }
    }

    /// Returns the reading of a node's wall clock, with the error bound that it reports.
    pub(crate) fn wall_at(&self, node: NodeId) -> WallTime {
        let part = &self.parts[node.0 as usize];
        let shown = part.clock.wall_at(self.now());
        part.daemon.lies.last().map_or(shown, |&(_, error)| WallTime { error, ..shown })
    }

    /// Counts a clock reading for each fault that falsifies the node's error bound.
    pub(crate) fn touch_bound(&mut self, node: NodeId) {
        let now = self.now();
        let Self { parts, touched, .. } = self;
        let part = &parts[node.0 as usize];
        let true_bound = part.clock.wall_at(now).error;
        // A fault that reports the true bound has no effect.
        for &(fault, _) in part.daemon.lies.iter().filter(|&&(_, claimed)| claimed != true_bound) {
            touched.entry(fault).or_default().add(Touch::ClockReadings, 1);
        }
    }
}

impl Simulation {
    /// Polls the time server for a node, and schedules the next poll.
    pub(crate) fn poll_clock(&mut self, node: NodeId) {
        let now = self.now();
        let Some(sync) = self.core.part(node).clock_sync else { return };
        self.core.part(node).daemon.polls += 1;
        let losses = self.core.part(node).daemon.losses.clone();
        if losses.is_empty() {
            self.correct_clock(node, sync);
        }
        losses.into_iter().for_each(|fault| self.core.touch(fault, Touch::ClockReadings, 1));
        let clock = &self.core.part(node).clock;
        let next = clock.when_monotonic(now, clock.monotonic_at(now).saturating_add(sync.poll.as_nanos()));
        // On a fast clock the interval may round to zero.
        let next = next.max(now + Span::from_nanos(1));
        self.core.schedule(next, class::CLOCK, node, Event::ClockPoll { node });
    }

    fn correct_clock(&mut self, node: NodeId, sync: ClockSync) {
        let now = self.now();
        self.end_slew(node);
        let key = self.core.draws.clocks;
        let part = self.core.part(node);
        let error = i64::try_from(sync.error.as_nanos()).unwrap_or(i64::MAX / 4).min(i64::MAX / 4);
        let mut draws = key.link(part.name_hash, 1).draws(part.daemon.polls);
        let mistake = draws.in_range(0..=2 * error.unsigned_abs()).cast_signed() - error;
        let behind = part.clock.wall_behind(now).saturating_add(mistake);
        let missing = Span::from_nanos(behind.unsigned_abs());
        let measured = part.clock_error_bound + sync.error;
        part.clock_faults.corrected();
        let shown = part.clock.monotonic_at(now);
        let is_far_off = missing > sync.step_threshold;
        let is_spike = |at: u64| shown.saturating_sub(at) < sync.stepout.as_nanos();
        if is_far_off && part.daemon.updated_at.is_some_and(is_spike) {
            return;
        }
        part.daemon.updated_at = Some(shown);
        if is_far_off {
            part.clock.step(behind);
            part.clock.set_error_bound_at(now, measured);
            self.correct(node, behind, 1);
            return;
        }
        part.clock.set_error_bound_at(now, measured + missing);
        let slew = drift(sync.slew.ppb() * behind.signum());
        let takes =
            u128::from(missing.as_nanos()) * 1_000_000_000 / u128::from(sync.slew.ppb().unsigned_abs().max(1));
        let takes = Span::from_nanos(u64::try_from(takes).unwrap_or(u64::MAX));
        if takes.is_zero() {
            return;
        }
        part.clock.add_drift(now, slew);
        self.correct(node, slew.ppb(), 0);
        let event = self.core.schedule(now + takes, class::CLOCK, node, Event::SlewEnd { node });
        self.core.part(node).daemon.slew = Some((slew, event));
    }

    /// Ends the slew that is under way, if there is one.
    pub(crate) fn end_slew(&mut self, node: NodeId) {
        let now = self.now();
        let Some((slew, event)) = self.core.part(node).daemon.slew.take() else { return };
        if let Some(event) = event {
            self.core.agenda.cancel(event);
        }
        self.core.part(node).clock.remove_drift(now, slew);
        self.correct(node, -slew.ppb(), 0);
    }

    /// Reschedules timers after the daemon has changed the clock. Moved timers count as effects of the faults that it corrects.
    fn correct(&mut self, node: NodeId, by: i64, kind: u64) {
        let moved = self.clock_changed(node, by, kind);
        self.core.touch_clocks(node, ClockInfluence::Rate, Touch::Timers, moved);
    }

    /// Disconnects a host from its time server until [`Self::end_sync_loss`]. It has no effect on a host without one.
    pub fn begin_sync_loss(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).daemon.losses.push(fault);
    }

    /// Ends what [`Self::begin_sync_loss`] did for this fault.
    pub fn end_sync_loss(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).daemon.losses.retain(|&other| other != fault);
    }

    /// Makes a node's wall clock report this error bound, whatever its true error, until [`Self::end_bound_lie`]. Of several
    /// faults the latest applies.
    pub fn begin_bound_lie(&mut self, fault: FaultId, node: NodeId, bound: Span) {
        self.core.part(node).daemon.lies.push((fault, bound));
    }

    /// Ends what [`Self::begin_bound_lie`] did for this fault.
    pub fn end_bound_lie(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).daemon.lies.retain(|&(other, _)| other != fault);
    }
}
