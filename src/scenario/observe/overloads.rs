//! The resources that cannot keep up with the last rate of the load, whether or not any request has suffered yet.

mod bursts;
mod estimate;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use partita_check::{FigureExtent, FigureSpec, Interval};
use partita_fault::FaultReport;
use partita_host::{NodeId, Occupancy, REQUESTS};
use partita_kernel::Time;
use partita_load::Operation;

use self::estimate::{Batch, Demand, Utilisation, clear_growth};
use crate::model::stretches::{FEWEST_REQUESTS, seconds};
use crate::observe::finished::{FinishedRun, start_of_recovery};
use crate::run::load_samples::{Resource, Sample, Series};

/// A system sheds its excess if it refuses or drops at least this share of its requests.
const LEAST_SHED: f64 = 0.002;

/// Fewer failures do not show whether they are spread evenly over a time.
const FEWEST_ABANDONED: f64 = 5.0;

/// A single replica is tested more strictly than its whole service, which has shown no overload in most cases.
const WEIGHT_OF_REPLICA: usize = 4;

/// The work of a job is cut off by the ends of a window that is shorter than this many jobs.
const JOBS_PER_WINDOW: f64 = 20.0;

/// A resource whose backlog would grow for as long as the load lasts.
#[derive(Clone, Debug)]
pub(crate) struct Overload {
    /// One resource, or the same one at all replicas of a service.
    pub(crate) resources: Vec<Resource>,
    /// The services that have it, with the source of consumers; none for a resource of a client.
    pub(crate) services: Vec<usize>,
    pub(crate) clients: Vec<usize>,
    /// The last rate of those clients and the share of the capacity that it needs; `None` if only the backlog shows the overload.
    pub(crate) demand: Option<(f64, f64)>,
    /// The requests that the backlog has gained, and the time of that.
    pub(crate) growth: (u64, Interval),
    pub(crate) excess: Excess,
}

/// The fate of the requests that exceed a capacity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Excess {
    /// All requests wait longer and longer.
    Waits,
    /// The backlog grows, but only by requests whose callers give up, as when the newest request goes first.
    IsAbandoned,
    /// The backlog has reached a bound, and further requests are refused or dropped.
    IsShed,
}

/// The load of the clients that reach a resource, as it is at the end of the run.
struct LastLoad {
    planned_rate: f64,
    /// The clients whose log or script goes on at the rate of the series.
    listed: Vec<usize>,
    /// Whether the rates of the series are still on.
    is_unchanged: bool,
    /// A closed loop slows down when a resource is full, so that is no overload.
    has_closed_loop: bool,
}

struct Candidate {
    overload: Overload,
    load: LastLoad,
    batches: Vec<Batch>,
    demand: Demand,
    utilisation: Option<Utilisation>,
}

impl FinishedRun<'_> {
    /// Returns the overloads that the last time without a passing fault before an instant shows. The largest one comes first.
    pub(crate) fn overloads_before(&self, end: Time) -> Vec<Overload> {
        let started = || self.load_samples.latest_first().filter(|series| series.since < end);
        let window =
            |series: &Series| Interval { start: series.since, end: series.samples[series.samples.len() - 1].at };
        let healthy = started().find(|it| self.faults_in(window(it)).next().is_none());

        // A service that is down altogether has a backlog but no utilisation, and its callers show whether that matters.
        let impaired = started().find(|it| self.faults_in(window(it)).all(|fault| self.sets_capacity_or_load(fault)));
        let impaired = impaired.filter(|it| healthy.is_none_or(|healthy| healthy.since != it.since));
        let mut overloads = impaired.map_or_else(Vec::new, |it| self.overloads_in(it));
        overloads.retain(|it| it.demand.is_some());

        overloads.extend(healthy.into_iter().flat_map(|it| self.overloads_in(it)));
        overloads.extend(self.overloads_of_bursts(end));

        // The cores behind a full line are busy too, but only the line shows the whole demand.
        overloads.sort_by_key(|it| {
            (Reverse(it.demand.map(|(_, share)| (100.0 * share).round() as u64)), it.services.is_empty())
        });
        overloads
    }

    /// Returns the faults that are active within a time. The system has to do without a machine that it has lost before.
    fn faults_in(&self, window: Interval) -> impl Iterator<Item = &FaultReport> {
        self.unmuted_faults().filter(move |fault| {
            fault.start.is_some_and(|start| start < window.end && start_of_recovery(fault) > window.start.max(start))
        })
    }

    /// Whether a fault is a crash or a surge without an end, which leaves a working system with other replicas or another load.
    fn sets_capacity_or_load(&self, fault: &FaultReport) -> bool {
        let mut planned = self.scenario.unmuted_faults().filter(|it| it.id == fault.id);
        matches!(fault.kind, "crash" | "surge") && planned.any(|it| it.lasts.is_none())
    }

    fn overloads_in(&self, series: &Series) -> Vec<Overload> {
        let groups = self.groups_of_resources(&series.samples[series.samples.len() - 1]);
        let mut overloads =
            self.overloads_among(series, groups.iter().filter_map(|it| self.candidate(series, it.clone())), 1);

        // One replica may be overloaded beside idle ones, such as a primary or a hot shard.
        let replicas = groups.iter().filter(|group| group.len() > 1).flatten();
        let replicas = replicas.filter_map(|&resource| self.candidate(series, vec![resource]));
        let arrivals = |it: &Candidate| it.batches.iter().map(|batch| batch.served + batch.growth).sum::<f64>();
        let replicas = replicas
            .map(|it| if arrivals(&it) < FEWEST_REQUESTS { Candidate { utilisation: None, ..it } } else { it });
        overloads.extend(self.overloads_among(series, replicas, WEIGHT_OF_REPLICA));
        overloads
    }

    /// Groups the resources that are the same at the replicas of one service.
    fn groups_of_resources(&self, sample: &Sample) -> Vec<Vec<Resource>> {
        let first_replica = |node: NodeId| {
            let service = self.homes[node.0 as usize].service.as_deref();
            service.and_then(|name| self.simulation.replicas(name).next()).unwrap_or(node)
        };

        let mut groups = BTreeMap::<Resource, Vec<Resource>>::new();
        for &resource in sample.readings.keys() {
            let group = match resource {
                Resource::Cores(node) => Resource::Cores(first_replica(node)),
                Resource::Replay(node) => Resource::Replay(first_replica(node)),
                Resource::Guard { node, to, call, place, name } => {
                    Resource::Guard { node: first_replica(node), to: to.map(first_replica), call, place, name }
                }
                Resource::Consumers(_) | Resource::Sessions(_) => resource,
            };
            groups.entry(group).or_default().push(resource);
        }
        groups.into_values().collect()
    }

    /// Tests some resources. Each counts as `weight` tests, which makes a chance finding that much rarer.
    fn overloads_among(
        &self,
        series: &Series,
        candidates: impl Iterator<Item = Candidate>,
        weight: usize,
    ) -> Vec<Overload> {
        let candidates: Vec<_> = candidates.collect();
        let tests = weight * candidates.iter().filter(|it| it.utilisation.is_some_and(|it| it.is_high())).count();

        let mut growing = Vec::new();
        let mut steady = Vec::new();
        for Candidate { mut overload, load, batches, demand, utilisation } in candidates {
            let full = utilisation.and_then(|it| it.overload(&batches, demand, tests));
            let is_growing = load.is_unchanged && clear_growth(&batches, tests).is_some();
            if full.is_some() || is_growing {
                overload.demand = full.map(|it| (it.rate, it.share));
                overload.excess = self.excess(series, &overload.clients, overload.growth.0 as f64, is_growing);
                if is_growing { growing.push(overload) } else { steady.push(overload) }
            }
        }

        // A resource behind a line is full without a backlog of its own. Its excess is that of the line.
        for overload in steady.iter_mut().filter(|it| it.excess == Excess::Waits) {
            if growing.iter().any(|line| line.clients == overload.clients && line.excess == Excess::IsAbandoned) {
                overload.excess = Excess::IsAbandoned;
            }
        }
        [growing, steady].concat()
    }

    fn candidate(&self, series: &Series, resources: Vec<Resource>) -> Option<Candidate> {
        let readings: Vec<_> = series.samples.iter().map(|sample| sample.total(&resources)).collect();
        let (first, last) = (&series.samples[0], &series.samples[readings.len() - 1]);
        let places = readings[readings.len() - 1].places;

        let (services, clients) = self.owners_and_clients(resources[0]);
        let load = self.last_load(series, &clients)?;
        let arrivals = |[earlier, later]: &[Sample; 2], clients: &[usize]| {
            clients.iter().map(|&client| later.arrivals[client] - earlier.arrivals[client]).sum::<u64>() as f64
        };
        let batch = |(samples, [earlier, later]): (&[Sample; 2], &[Occupancy; 2])| Batch {
            seconds: seconds(samples[1].at.since(samples[0].at)),
            requests: arrivals(samples, &clients),
            listed: arrivals(samples, &load.listed),
            work: later.work.saturating_sub(earlier.work) as f64 / 1e9,
            served: (later.served - earlier.served) as f64,
            growth: (later.backlog - earlier.backlog) as f64,
        };
        let batches: Vec<_> = series.samples.array_windows().zip(readings.array_windows()).map(batch).collect();

        let window = Interval { start: first.at, end: last.at };
        if window.is_empty() {
            return None;
        }
        let has_capacity = !load.has_closed_loop && !self.serves_other_work(resources[0]);
        let demand = Demand {
            planned_rate: load.planned_rate,
            places: if has_capacity { places as f64 } else { 0.0 },
            least_work: self.time_of_long_jobs(resources[0], window),
        };

        let gained = (readings[readings.len() - 1].backlog - readings[0].backlog).max(0).cast_unsigned();
        let overload =
            Overload { resources, services, clients, demand: None, growth: (gained, window), excess: Excess::Waits };
        Some(Candidate { overload, load, utilisation: Utilisation::of(&batches, demand), batches, demand })
    }

    /// Returns the services that a resource belongs to, and the clients whose requests can reach it.
    fn owners_and_clients(&self, resource: Resource) -> (Vec<usize>, Vec<usize>) {
        let scenario = self.scenario;
        let services = match resource {
            Resource::Sessions(client) => return (Vec::new(), vec![client]),
            Resource::Cores(node) | Resource::Replay(node) | Resource::Guard { node, .. } => match &self.homes
                [node.0 as usize]
                .service
            {
                Some(name) => Vec::from_iter(scenario.routes.place(name)),
                None => return (Vec::new(), Vec::from_iter(scenario.clients.iter().position(|it| it.node == node))),
            },
            Resource::Consumers(first) => {
                let consumers = scenario.consumers_with(first.0).expect("only consumers have such a resource");
                [consumers.members, vec![consumers.source]].concat()
            }
        };
        let clients = scenario.clients_reaching(&services);
        (services, clients)
    }

    /// Returns `None` if the load has ended, or if the series says nothing about it.
    fn last_load(&self, series: &Series, clients: &[usize]) -> Option<LastLoad> {
        let scenario = self.scenario;
        let last_instant = Time::from_nanos(scenario.duration.as_nanos().saturating_sub(1));
        let later_half = &series.samples[series.samples.len() / 2..];
        let mut load = LastLoad { planned_rate: 0.0, listed: Vec::new(), is_unchanged: true, has_closed_loop: false };

        for &client in clients {
            let spec = &scenario.clients[client];
            let is_sending = later_half[0].arrivals[client] < later_half[later_half.len() - 1].arrivals[client];
            let has_changed =
                self.rate_changes[client].iter().any(|&at| series.samples[0].at < at && at <= last_instant);
            load.is_unchanged &= !has_changed;
            let surge = later_half[0].surges[client];

            if spec.written.batch.is_some() {
                // A job is finite, however large a backlog it leaves.
                if is_sending {
                    return None;
                }
            } else if spec.is_closed_loop() {
                load.has_closed_loop = true;
            } else if let Some(log) = spec.written.log().filter(|log| log.repeats) {
                load.planned_rate += surge * log.mean_rate();
            } else if spec.lists_its_requests() && !has_changed {
                load.listed.push(client);
            } else {
                load.planned_rate += surge * self.planned_load.at(client, last_instant).map_or(0.0, |it| it.rate);
            }
        }

        // The work of a request depends on the mix of the clients.
        let is_on = load.planned_rate > 0.0 || !load.listed.is_empty() || load.has_closed_loop;
        (is_on && (load.is_unchanged || clients.len() == 1)).then_some(load)
    }

    /// Whether the requests of some workers include calls, which take none of their places.
    fn serves_other_work(&self, resource: Resource) -> bool {
        let Resource::Consumers(first) = resource else { return false };
        let members = self.scenario.consumers_with(first.0).into_iter().flat_map(|consumers| consumers.members);
        let mut nodes = members.flat_map(|member| self.simulation.replicas(&self.scenario.services[member].name));
        nodes.any(|node| {
            self.simulation.calls_received(node, &[Range { start: Time::ZERO, end: Time::MAX }]).calls > 0
        })
    }

    /// Returns the mean seconds of the jobs of some workers, if the jobs are so long that only the epilogue shows it, and otherwise zero.
    fn time_of_long_jobs(&self, resource: Resource, window: Interval) -> f64 {
        let Resource::Consumers(first) = resource else { return 0.0 };
        if self.unmuted_faults().any(|fault| fault.started) {
            return 0.0;
        }

        let simulation = self.worked_simulation();
        let members = self.scenario.consumers_with(first.0).into_iter().flat_map(|consumers| consumers.members);
        let nodes = members.flat_map(|member| simulation.replicas(&self.scenario.services[member].name));
        let (work, jobs) = nodes.fold((0, 0), |(work, jobs), node| {
            (work + simulation.gauge_integral(node, REQUESTS), jobs + simulation.occupancy_of_worker(node, 0).served)
        });

        let each = work as f64 / 1e9 / jobs.max(1) as f64;
        if JOBS_PER_WINDOW * each > seconds(window.length()) { each } else { 0.0 }
    }

    /// Returns the fate of the excess of some clients, at a resource whose backlog has gained this many requests.
    fn excess(&self, series: &Series, clients: &[usize], gained: f64, is_growing: bool) -> Excess {
        let [first, middle, last] =
            [0, series.samples.len() / 2, series.samples.len() - 1].map(|it| &series.samples[it]);
        let is_unserved = |it: &&Operation| !it.outcome.is_answered() || it.is_degraded();
        let operations =
            clients.iter().flat_map(|&client| self.recording.operations_of(client as u32)).map(|(_, it)| it);
        let due =
            operations.filter(is_unserved).map(|it| it.intended).filter(|due| (first.at..last.at).contains(due));
        let unserved = due.clone().count() as f64;
        let recent = due.filter(|&due| due >= middle.at).count() as f64;

        // Under first come, first served, no request fails at first, and all fail in the end.
        let is_steady = (recent / unserved - 0.5).abs() <= (0.15 + 1.0 / unserved.sqrt()).min(0.4);
        let equals_backlog = (unserved - gained).abs() <= 0.2 * gained + 2.0 * gained.sqrt();
        let is_abandoned = is_steady && equals_backlog && unserved >= FEWEST_ABANDONED.max(gained / 2.0);
        let unshed = if is_abandoned { Excess::IsAbandoned } else { Excess::Waits };
        if is_growing {
            return unshed;
        }

        let (failed_after_work, dropped) = self.failures_behind(clients, series.since);
        let refused = if recent > 0.0 { unserved - failed_after_work as f64 } else { 0.0 };
        let requests: u64 = clients.iter().map(|&client| last.arrivals[client] - first.arrivals[client]).sum();
        if refused.max(dropped as f64) > LEAST_SHED * requests as f64 { Excess::IsShed } else { unshed }
    }

    /// Counts two kinds of failures at the services behind some clients: the requests that have failed although their work was done,
    /// and the work that was dropped although no client noticed.
    fn failures_behind(&self, clients: &[usize], since: Time) -> (u64, u64) {
        let scenario = self.scenario;
        let simulation = self.worked_simulation();
        let window = [Range { start: since, end: Time::MAX }];
        let services = scenario.routes.reached_from(clients.iter().map(|&client| scenario.clients[client].service));

        let mut failed_after_work = 0;
        let mut dropped = 0;
        for node in services.into_iter().flat_map(|service| simulation.replicas(&scenario.services[service].name)) {
            failed_after_work += simulation.calls_received(node, &window).too_late;
            for (name, count) in simulation.counts_in(node, &window) {
                if name == "failed_by_step" {
                    failed_after_work += count;
                } else if name == "optional_calls_failed" || FigureSpec::extent_of(name) == FigureExtent::GivenUp {
                    dropped += count;
                }
            }
        }
        (failed_after_work, dropped)
    }
}
