//! The overloads of bursts that recur: each rate ends in time, but every burst finds a longer backlog than the one before.

use partita_check::Interval;
use partita_kernel::Time;

use super::estimate::{Batch, grows_from_burst_to_burst};
use super::{Excess, Overload};
use crate::observe::finished::FinishedRun;
use crate::run::load_samples::{Resource, Sample};

/// Fewer bursts are no pattern.
const FEWEST_BURSTS: usize = 3;

/// Bursts have ended if the next one is overdue by more than this percentage of their longest period.
const OVERDUE_PERCENT: u64 = 25;

impl FinishedRun<'_> {
    pub(super) fn overloads_of_bursts(&self, end: Time) -> Vec<Overload> {
        let mut overloads = Vec::new();
        for client in 0..self.scenario.clients.len() {
            let samples = self.recurring_bursts(client, end);
            let Some(last) = samples.last() else { continue };

            let groups = self.groups_of_resources(last);
            let replicas = groups.iter().filter(|group| group.len() > 1).flatten().map(|&it| vec![it]);
            let all = groups.iter().cloned().chain(replicas);
            overloads.extend(all.filter_map(|resources| self.overload_of_bursts(client, &samples, resources)));
        }
        overloads
    }

    /// Returns the samples before a client's bursts since the last passing fault, if the bursts go on until `end` or the end of the load.
    fn recurring_bursts(&self, client: usize, end: Time) -> Vec<&Sample> {
        let end = end.min(self.scenario.measured_time().end);
        let mut samples: Vec<_> = self.load_samples.before_bursts(client).filter(|it| it.at < end).collect();
        let Some(last) = samples.last().map(|it| it.at) else { return Vec::new() };
        samples.retain(|it| {
            self.faults_in(Interval { start: it.at, end: last }).all(|fault| self.sets_capacity_or_load(fault))
        });

        let period = samples.array_windows().map(|[one, next]| next.at.since(one.at).as_nanos()).max().unwrap_or(0);
        let has_ended = end.since(last).as_nanos() > period + period / 100 * OVERDUE_PERCENT;
        if samples.len() < FEWEST_BURSTS || has_ended { Vec::new() } else { samples }
    }

    fn overload_of_bursts(&self, client: usize, samples: &[&Sample], resources: Vec<Resource>) -> Option<Overload> {
        let (services, clients) = self.owners_and_clients(resources[0]);
        if !clients.contains(&client) {
            return None;
        }

        let period = |[earlier, later]: &[&Sample; 2]| {
            let (earlier, later) = (earlier.total(&resources), later.total(&resources));
            let served = (later.served - earlier.served) as f64;
            Batch { served, growth: (later.backlog - earlier.backlog) as f64, ..Batch::default() }
        };
        let gained = grows_from_burst_to_burst(&Vec::from_iter(samples.array_windows().map(period)))?;

        let window = Interval { start: samples[0].at, end: samples[samples.len() - 1].at };
        let growth = (gained as u64, window);
        Some(Overload { resources, services, clients, demand: None, growth, excess: Excess::Waits })
    }
}
