//! Readings of all resources at which requests can pile up, taken while the load arrives. The test for an overload reads them.
//!
//! A series of samples begins with the load, and anew after the warm-up, at each start or end of a fault, and when a rate changes. Its
//! samples are equally many arrivals apart. Whenever it is full, every other one is dropped, so it needs no knowledge of its length.

use std::collections::BTreeMap;

use partita_host::{GROUP_LAG, NodeId, Occupancy, Simulation};
use partita_kernel::{Arrange, Time};
use partita_load::Load;

use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::model::stretches::PlannedLoad;

/// A series has at most this many samples, and says nothing with fewer than that many.
const MOST_SAMPLES: usize = 33;
const FEWEST_SAMPLES: usize = 5;

/// The first series is kept for the phase `before`, and besides it only this many of the latest.
const LATEST_SERIES: usize = 7;

/// The first samples of a series are half a second of load apart, and at most this many arrivals.
const LONGEST_FIRST_STRIDE: f64 = 128.0;

/// This many of the last bursts of each client get a sample at their start.
const LAST_BURSTS: usize = 9;

/// Something with a limited capacity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Resource {
    Cores(NodeId),
    /// A guard of a replica or a client, identified as in its account.
    Guard {
        node: NodeId,
        to: Option<NodeId>,
        call: u32,
        place: u32,
        name: &'static str,
    },
    /// The thread in which a standby applies the log of its primary.
    Replay(NodeId),
    /// The workers of a queue or the members of a group, by the first of their services.
    Consumers(ServiceIndex),
    /// The sessions of the client with this index. All its open operations count as their backlog.
    Sessions(usize),
}

#[derive(Clone)]
pub(crate) struct Sample {
    pub(crate) at: Time,
    /// The operations that have arrived at each client.
    pub(crate) arrivals: Vec<u64>,
    /// The factor by which surges multiply the load of each client.
    pub(crate) surges: Vec<f64>,
    /// A resource that has not been used has no reading.
    pub(crate) readings: BTreeMap<Resource, Occupancy>,
}

#[derive(Clone, Default)]
pub(crate) struct Series {
    /// The start of a period of the host's measures, at or before the first sample.
    pub(crate) since: Time,
    pub(crate) samples: Vec<Sample>,
}

#[derive(Clone)]
pub(crate) struct LoadSamples {
    earlier: Vec<Series>,
    current: Series,
    /// The instants at which further series begin, the latest first.
    restarts: Vec<Time>,
    /// The starts of the bursts that have no sample yet, each with its client, the latest first.
    coming_bursts: Vec<(Time, usize)>,
    bursts: Vec<(usize, Sample)>,
    stride: u64,
    /// The arrivals until the next sample.
    countdown: u64,
}

impl LoadSamples {
    pub(crate) fn new(scenario: &Scenario, planned: &PlannedLoad) -> Self {
        let mut restarts: Vec<_> = (0..scenario.clients.len()).flat_map(|it| planned.changes(scenario, it)).collect();
        restarts.arrange();
        restarts.reverse();

        let mut coming_bursts = Vec::new();
        for client in 0..scenario.clients.len() {
            let starts = planned.starts_of_bursts(scenario, client);
            coming_bursts.extend(starts.into_iter().rev().take(LAST_BURSTS).map(|at| (at, client)));
        }
        coming_bursts.arrange();
        coming_bursts.reverse();

        let countdown = if planned.is_empty() { u64::MAX } else { 1 };
        Self {
            earlier: Vec::new(),
            current: Series::default(),
            restarts,
            coming_bursts,
            bursts: Vec::new(),
            stride: 0,
            countdown,
        }
    }

    /// Returns the series that have enough samples, the latest first.
    pub(crate) fn latest_first(&self) -> impl Iterator<Item = &Series> {
        let all = std::iter::once(&self.current).chain(self.earlier.iter().rev());
        all.filter(|series| series.samples.len() >= FEWEST_SAMPLES)
    }

    /// Returns the samples at the starts of a client's last bursts, in order.
    pub(crate) fn before_bursts(&self, client: usize) -> impl Iterator<Item = &Sample> {
        self.bursts.iter().filter(move |(own, _)| *own == client).map(|(_, sample)| sample)
    }

    /// Begins a new series. A period of the host's measures has to start at `since`.
    pub(super) fn restart(&mut self, since: Time) {
        if self.current.samples.is_empty() {
            self.current.since = since;
            return;
        }

        let ended = std::mem::replace(&mut self.current, Series { since, samples: Vec::new() });
        if ended.samples.len() >= FEWEST_SAMPLES {
            self.earlier.push(ended);
        }
        if self.earlier.len() > LATEST_SERIES {
            self.earlier.remove(1);
        }
        self.countdown = 1;
    }

    /// Takes a sample if one is due. Call it before each action of a client.
    #[inline]
    pub(super) fn follow(
        &mut self,
        scenario: &Scenario,
        planned: &PlannedLoad,
        load: &Load,
        simulation: &mut Simulation,
    ) {
        let now = simulation.now();
        let end_of_warm_up = Time::ZERO + scenario.warm_up;
        if self.restarts.last().is_some_and(|&at| at <= now)
            || self.current.since < end_of_warm_up && end_of_warm_up <= now
        {
            self.restarts.truncate(self.restarts.partition_point(|&at| at > now));
            simulation.start_period();
            self.restart(now);

            while let Some((_, client)) = self.coming_bursts.pop_if(|(at, _)| *at <= now) {
                self.bursts.push((client, Sample::of(scenario, load, simulation)));
            }
        }

        self.countdown -= 1;
        if self.countdown == 0 {
            self.add_sample(scenario, planned, load, simulation);
        }
    }

    #[cold]
    fn add_sample(&mut self, scenario: &Scenario, planned: &PlannedLoad, load: &Load, simulation: &Simulation) {
        let samples = &mut self.current.samples;
        if samples.is_empty() {
            let rates =
                (0..scenario.clients.len()).filter_map(|client| Some(planned.at(client, simulation.now())?.rate));
            self.stride = (rates.sum::<f64>() / 2.0).clamp(1.0, LONGEST_FIRST_STRIDE) as u64;
        }

        samples.push(Sample::of(scenario, load, simulation));
        if samples.len() == MOST_SAMPLES {
            *samples = std::mem::take(samples).into_iter().step_by(2).collect();
            self.stride *= 2;
        }
        self.countdown = self.stride;
    }
}

impl Sample {
    pub(crate) fn total(&self, resources: &[Resource]) -> Occupancy {
        resources.iter().filter_map(|it| self.readings.get(it)).fold(Occupancy::default(), |sum, &it| sum + it)
    }

    fn of(scenario: &Scenario, load: &Load, simulation: &Simulation) -> Self {
        let at = simulation.now();
        let mut readings = BTreeMap::new();

        for service in scenario.service_indices() {
            let replicas = simulation.replicas(&scenario.service(service).name);
            for node in replicas.filter(|&node| simulation.busy_time(node) > 0) {
                readings.insert(Resource::Cores(node), simulation.occupancy_of_cores(node));
                readings.extend(simulation.occupancy_of_replay(node).map(|it| (Resource::Replay(node), it)));
            }
            readings.extend(of_consumers(scenario, simulation, service).map(|it| (Resource::Consumers(service), it)));
        }

        // The account of a guard comes after those of the node's earlier processes.
        for (node, it) in simulation.guards().into_iter().chain(load.guards(at)) {
            let guard = Resource::Guard { node, to: it.to, call: it.call, place: it.place, name: it.guard };
            if it.occupancy != Occupancy::default() {
                let earlier = readings.get(&guard).copied().unwrap_or_default();
                let sum = Occupancy { places: 0, backlog: 0, ..earlier } + it.occupancy;
                let is_up = simulation.is_up(node);
                readings.insert(guard, if is_up { sum } else { Occupancy { places: 0, backlog: 0, ..sum } });
            }
        }

        readings
            .extend(load.occupancies(simulation).enumerate().map(|(client, it)| (Resource::Sessions(client), it)));
        let arrivals = scenario.clients.iter().map(|client| simulation.operations_of(client.node)).collect();
        let surges = scenario.clients.iter().map(|client| simulation.load_ppb(client.node) as f64 / 1e9).collect();
        Self { at, arrivals, surges, readings }
    }
}

/// Returns the occupancy of all consumers that share their messages with a service, if it is the first of them.
fn of_consumers(scenario: &Scenario, simulation: &Simulation, service: ServiceIndex) -> Option<Occupancy> {
    let consumers = scenario.consumers_with(service.0)?;
    if consumers.members.first() != Some(&service.0) {
        return None;
    }

    let mut all = Occupancy::default();
    for member in consumers.members.iter().map(|&member| &scenario.services[member]) {
        let at_once = member.what.declaration().messages_at_once.unwrap_or(0);
        all = simulation
            .replicas(&member.name)
            .fold(all, |sum, node| sum + simulation.occupancy_of_worker(node, at_once));
    }

    // A group works on one message of each partition at a time.
    let source = &scenario.services[consumers.source];
    if let Some(partita_store::GroupSource::Topic { partitions }) = source.what.declaration().group_source {
        all.places = all.places.min(partitions.into());
    }

    let own = scenario.service(service);
    let unfinished = match own.what.declaration().group() {
        Some(_) => simulation.gauge_level(simulation.replicas(&own.name).next()?, GROUP_LAG).unwrap_or(0),
        None => simulation.backlog(simulation.replicas(&source.name).next()?),
    };
    Some(Occupancy { backlog: all.backlog + unfinished.cast_signed(), ..all })
}
