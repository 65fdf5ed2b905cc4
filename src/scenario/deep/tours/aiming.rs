//! Crashes and errors of the disk at chosen system calls.
//!
//! At each crash point the tour decides by lot whether to strike. The chance falls with each strike at the same site. So the common
//! sites soon let the writes through, which then reach the rare ones, such as those of a compaction. The sites of a recovery appear
//! by themselves, and give crashes during a recovery.

use std::ops::ControlFlow::Continue;
use std::sync::Arc;

use partita_check::counted;
use partita_fault::NodeEffect;
use partita_host::{DiskFault, NodeId};
use partita_kernel::Span;
use partita_store::CrashPoint;

use super::callers::PATIENCE;
use super::episodes::{KILL, REBOOT, on_nodes};
use super::guide::{Flow, Guide};
use super::state::{Aim, Armed, Series};

/// The load pauses at intervals, so that the timers of flushes, saves and compactions fire. A pause ends at a strike, or once the idle
/// system has used up its system calls.
const WRITES_BETWEEN_PAUSES: u32 = 25;
const CALLS_IN_PAUSE: u64 = 3_000;

/// A fault of the disk ends after this many writes, even if it has hit none. A file may first fill its last sector.
const MOST_WRITES_IN_FAULT: u32 = 80;

impl Series {
    const FIRST_LOOK: Self = Self { most_strikes: 8, most_writes: 40, reluctance: 2, errors: 0 };
    const DENSE: Self = Self { most_strikes: 50, most_writes: 300, reluctance: 2, errors: 10 };
    /// Hundreds of writes pass without a fault, as a compaction may need.
    const SPARSE: Self = Self { most_strikes: 40, most_writes: 1_200, reluctance: 8, errors: 10 };
    const ERRORS: Self = Self { most_strikes: 24, most_writes: 600, reluctance: 4, errors: 75 };
    pub(super) const ONE_FULL_DISK: Self = Self { most_strikes: 1, most_writes: 20, reluctance: 1, errors: 100 };

    pub(super) const fn of_turn(turn: u64) -> Self {
        match turn % 4 {
            _ if turn == 0 => Self::FIRST_LOOK,
            0 | 2 => Self::DENSE,
            1 => Self::ERRORS,
            _ => Self::SPARSE,
        }
    }
}

impl Aim {
    pub(super) const fn has_open_disk_fault(&self) -> bool {
        self.open_fault.is_some()
    }

    pub(super) fn description(&self) -> Option<String> {
        (self.all_strikes > 0).then(|| format!("{} at system calls", counted(self.all_strikes as usize, "fault")))
    }
}

impl Guide<'_, '_> {
    /// Returns the crash points that a replica has reached since the last look, and notes their sites.
    fn new_points(&mut self, service: usize, replica: NodeId) -> Vec<CrashPoint> {
        let Some(processes) = &self.run.processes else { return Vec::new() };
        let seen = self.aim.seen_points.entry(replica).or_default();
        let points = processes.crash_points(replica, *seen);
        *seen += points.len();

        for point in &points {
            self.aim.strikes.entry(service).or_default().entry(Arc::clone(&point.site)).or_default();
        }
        points
    }

    /// Whether a service has changed its data folder since the boot.
    pub(super) fn uses_disk(&mut self, service: usize) -> bool {
        for replica in self.replicas(service) {
            self.new_points(service, replica);
        }
        self.aim.strikes.contains_key(&service)
    }

    /// Strikes if the last event has reached a crash point, and the lot falls on it.
    pub(super) fn look_at_crash_points(&mut self) {
        let Some(armed) = &self.aim.armed else { return };
        let Armed { service, series, last_strike, .. } = *armed;
        if self.aim.has_open_disk_fault() || self.aim.all_strikes >= last_strike || self.now < self.healed_at {
            return;
        }

        for replica in armed.replicas.clone() {
            let mut points = self.new_points(service, replica);
            let Some(point) = points.pop().filter(|point| point.window.start == self.now) else { continue };

            // The more sites are untried, the less likely each is, so that the late ones of a long sequence get their turn.
            let sites = &self.aim.strikes[&service];
            let untried = sites.values().filter(|&&strikes| strikes == 0).count() as u64;
            let odds = series.reluctance.saturating_pow(sites[&point.site]).saturating_mul((untried / 2).max(2));
            if self.dice.one_in(odds) {
                return self.strike(service, replica, &point, series);
            }
        }
    }

    fn strike(&mut self, service: usize, replica: NodeId, point: &CrashPoint, series: Series) {
        self.aim.all_strikes += 1;
        *self.aim.strikes.entry(service).or_default().entry(Arc::clone(&point.site)).or_default() += 1;
        self.aim.armed.iter_mut().for_each(|armed| armed.replicas = vec![replica]);
        self.victim = Some(replica);

        let at = self.now + Span::from_nanos(1);
        if self.dice.percent(series.errors) {
            let target = self.plan.targets.iter().find(|target| target.service == service);
            let mut errors = Vec::from_iter(target.iter().flat_map(|it| &it.disk_errors).map(|&error| (error, 2)));
            errors.push((DiskFault::Full, 1));

            let effect = on_nodes(&[replica], NodeEffect::Disk(self.dice.weighted(&errors)));
            self.aim.open_fault = Some((self.add_fault(effect, at, None), replica));
        } else {
            let how = if self.dice.one_in(5) { KILL } else { self.power_loss(point.may_tear) };
            let crash = self.crash_of(service, &[replica], how);
            self.add_fault(crash, at, Some(REBOOT));
        }
    }

    /// Makes a series for each service with data. They share the system calls up to `last_call`.
    pub(super) fn aim_at_all_disks(&mut self, series: Series, last_call: u64) -> Flow {
        let mut services = Vec::from_iter(self.plan.targets.iter().map(|target| target.service));
        services.retain(|&service| self.scenario.services[service].may_lose_a_replica() && self.uses_disk(service));

        for (done, &service) in services.iter().enumerate() {
            let share = last_call.saturating_sub(self.system_calls()) / (services.len() - done) as u64;
            self.aim(service, series, self.system_calls() + share)?;
            self.recover()?;
        }
        Continue(())
    }

    /// Sends writes, and strikes at some of the crash points that a service reaches.
    pub(super) fn aim(&mut self, service: usize, series: Series, last_call: u64) -> Flow {
        let last_strike = self.aim.all_strikes + series.most_strikes;
        let mut recovered_strikes = self.aim.all_strikes;

        for write in 1..=series.most_writes {
            if self.aim.all_strikes >= last_strike || self.system_calls() >= last_call {
                break;
            }
            self.aim.armed = Some(Armed { service, series, replicas: self.replicas(service), last_strike });
            self.write()?;
            if write.is_multiple_of(WRITES_BETWEEN_PAUSES) && recovered_strikes == self.aim.all_strikes {
                self.pause()?;
            }

            while recovered_strikes < self.aim.all_strikes {
                recovered_strikes = self.aim.all_strikes;
                self.follow_disk_fault(service)?;
                if self.system_calls() >= last_call {
                    self.aim.armed = None;
                }
                self.recover()?;
            }
        }
        self.aim.armed = None;
        Continue(())
    }

    fn pause(&mut self) -> Flow {
        let strikes = self.aim.all_strikes;
        let last_call = self.system_calls() + CALLS_IN_PAUSE;
        let end = self.now + self.dice.share(PATIENCE, 10, 1_000);
        self.wait_for(end, |guide| guide.aim.all_strikes > strikes || guide.system_calls() > last_call)
            .map_continue(|_| ())
    }

    /// Lets the open error of the disk hit a few writes, and then restarts the server. A sound one may refuse writes until then.
    fn follow_disk_fault(&mut self, service: usize) -> Flow {
        let Some((fault, replica)) = self.aim.open_fault else { return Continue(()) };
        let id = self.run.injector.host_id(fault.0);
        for _ in 0..MOST_WRITES_IN_FAULT {
            if self.run.simulation.touched(id) > 0 {
                break;
            }
            self.write()?;
        }
        for _ in 0..self.dice.between(0, 3) {
            self.write()?;
        }
        self.end_fault(fault)?;

        // These writes may land behind half a record.
        for _ in 0..self.dice.weighted(&[(0, 1), (4, 2)]) {
            self.write()?;
        }
        let how = if self.dice.one_in(3) { KILL } else { self.power_loss(false) };
        self.reboot(service, replica, how)?;
        self.aim.open_fault = None;
        Continue(())
    }
}
