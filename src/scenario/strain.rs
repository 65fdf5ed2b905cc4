//! Load measurements for one client or service: the quality of service that callers got, and the work that it cost.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use partita_check::{BILLION, Expectation, Figure, Interval, Quantity, Strain, Subject};
use partita_host::{
    COMPUTED, EXPIRED_AT_WORK, Exchange, FOR_CORE, IdempotencyKey, MESSAGES, NodeId, Reply, ReplyTo, Request,
    Simulation, WAITED, WAITING,
};
use partita_kernel::{Arrange, Span, Table, Time, stable_hash};
use partita_load::{History, Recording};

use super::hops;
use super::model::Scenario;

/// A client or service that an expectation names.
#[derive(Clone, Copy)]
pub(super) enum Named {
    Client(u32),
    Service(usize),
}

impl Named {
    pub(super) fn find(scenario: &Scenario, name: &str) -> Option<Self> {
        let service = scenario.services.iter().position(|service| service.name == name).map(Self::Service);
        let mut clients = (0..).zip(&scenario.clients);
        service.or_else(|| clients.find(|(_, client)| client.name == name).map(|(place, _)| Self::Client(place)))
    }

    /// What a client asked for; or what all callers asked of a service, with the places of the operations in the history of the run.
    pub(super) fn history(
        self,
        scenario: &Scenario,
        history: &History,
        simulation: &Simulation,
    ) -> (History, Vec<Option<usize>>) {
        let is_meant = |client: u32| match self {
            Self::Client(meant) => client == meant,
            Self::Service(service) => scenario.service_of(client) == Some(service),
        };
        let places: Vec<usize> =
            (0..history.operations.len()).filter(|&index| is_meant(history.operations[index].client)).collect();
        let operations = places.iter().map(|&index| history.operations[index].clone()).collect();
        let own = History { clients: history.clients.clone(), operations };
        match self {
            Self::Client(_) => (own, places.into_iter().map(Some).collect()),
            Self::Service(service) => {
                hops::with_calls(own, &places, hops::history(scenario, service, simulation, is_operation))
            }
        }
    }
}

/// Whether a request counts for the load of a service. Workers wait at a queue for as long as it is empty, which is no fault of the queue.
const fn is_operation(request: &Request) -> bool {
    !matches!(request, Request::Take | Request::Acknowledge { .. })
}

/// Where a run is judged by what its services have measured.
#[derive(Clone, Copy)]
pub(super) struct StrainJudge<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) recording: &'a Recording,
    pub(super) simulation: &'a Simulation,
    /// The intervals that count.
    pub(super) intervals: &'a [Interval],
}

impl<'a> StrainJudge<'a> {
    /// What an expectation of load asks for: of one client or service, or of all clients or services. `None` if that has no such load.
    pub(super) fn strain(&self, expectation: &Expectation, named: Option<Named>) -> Option<Strain> {
        let services = self.services(named);
        Some(match (expectation, named) {
            (Expectation::Attempts { .. }, Some(Named::Service(service))) => self.attempts_at(service),
            (Expectation::Attempts { .. }, _) => self.attempts_of(named),
            (Expectation::Busy { .. }, _) => {
                let is_loaded = |service: &usize| self.received(*service).next().is_some();
                let busy = services.filter_map(|service| {
                    self.busy(service).filter(|(computed, _)| !computed.is_zero() || is_loaded(&service))
                });
                let (computed, cores) = busy.reduce(|one, other| (one.0 + other.0, one.1 + other.1))?;
                Strain::Busy { computed, cores }
            }
            (Expectation::Wasted { .. }, _) => self.wasted(named),
            (Expectation::Hits { .. }, _) => {
                let nodes: Vec<_> = services.flat_map(|service| self.replicas(service)).collect();
                let count = |name| {
                    let times = nodes.iter().flat_map(|&node| self.simulation.readings(node, name));
                    times.filter(|(at, _)| self.counts(*at)).count() as u64
                };
                let hits = count("cache_hits");
                Strain::Hits { hits, reads: hits + count("cache_misses") }
            }
            (Expectation::Waiting { .. }, _) => {
                let nodes = services.clone().flat_map(|service| self.replicas(service));
                let lines =
                    nodes.filter_map(|node| self.most_waiting(node).map(|(most, at)| (most, Reverse(at), node)));
                let Some((most, Reverse(at), node)) = lines.max() else {
                    // Where nothing ever waits, nothing is noted.
                    let is_loaded = services.into_iter().any(|service| self.received(service).next().is_some());
                    return is_loaded.then_some(Strain::Waiting(0, None));
                };
                Strain::Waiting(most, (most > 0).then(|| (self.simulation.name(node).to_owned(), at)))
            }
            (Expectation::Waited { .. }, _) => {
                let nodes = services.flat_map(|service| self.replicas(service));
                let waits = nodes.flat_map(|node| {
                    let ended = self.simulation.readings(node, WAITED).iter().map(|&(end, nanos)| {
                        (Span::from_nanos(nanos), Time::from_nanos(end.as_nanos().saturating_sub(nanos)))
                    });
                    let waits = ended.chain(self.still_waiting(node)).filter(|&(_, start)| self.counts(start));
                    waits.map(move |(waited, start)| (waited, Reverse(start), node))
                });
                match waits.max() {
                    Some((longest, Reverse(at), node)) => {
                        Strain::Waited(longest, Some((self.simulation.name(node).to_owned(), at)))
                    }
                    None => Strain::Waited(Span::ZERO, None),
                }
            }
            (Expectation::Notified { within, .. }, _) => {
                let waits = self.notices(named);
                let is_in_time =
                    |wait: &&Option<Span>| wait.is_some_and(|wait| within.is_none_or(|within| wait <= within));
                Strain::Notified {
                    captured: waits.len() as u64,
                    in_time: waits.iter().filter(is_in_time).count() as u64,
                    never: waits.iter().filter(|wait| wait.is_none()).count() as u64,
                }
            }
            _ => return None,
        })
    }

    /// How long each caller waited from an early answer to the notice that the work is done; `None`: for ever.
    fn notices(&self, named: Option<Named>) -> Vec<Option<Span>> {
        let queues = match named {
            Some(Named::Service(service)) => service..service + 1,
            _ => 0..self.scenario.services.len(),
        };
        let client = if let Some(Named::Client(place)) = named {
            Some(self.scenario.clients[place as usize].node)
        } else {
            None
        };
        let notifies = |&service: &usize| self.scenario.services[service].what.declaration().notifies();
        let mut captured: BTreeMap<ReplyTo, Time> = BTreeMap::new();
        for exchange in queues.filter(notifies).flat_map(|service| self.received(service)) {
            let caller = || exchange.asked.1.idempotency.map(|key| ReplyTo { client: exchange.caller, key });
            if let Some((at, Ok(Reply::Ok(_)))) = &exchange.ended
                && let Some(sender) = exchange.reply_to.or_else(caller)
                && client.is_none_or(|client| sender.client == client)
            {
                captured.entry(sender).or_insert(*at);
            }
        }
        let mut told: BTreeMap<ReplyTo, Time> = BTreeMap::new();
        for notice in self.simulation.notices() {
            told.entry(notice.to).or_insert(notice.at);
        }
        captured.into_iter().map(|(sender, at)| told.get(&sender).map(|told| told.since(at))).collect()
    }

    /// The services whose own work is meant.
    fn services(&self, named: Option<Named>) -> Range<usize> {
        match named {
            None => 0..self.scenario.services.len(),
            Some(Named::Service(service)) => service..service + 1,
            Some(Named::Client(_)) => 0..0,
        }
    }

    pub(super) fn counts(&self, at: Time) -> bool {
        self.intervals.iter().any(|interval| interval.contains(at))
    }

    fn replicas(&self, service: usize) -> impl Iterator<Item = NodeId> + use<'a> {
        self.simulation.replicas(&self.scenario.services[service].name)
    }

    /// The calls to a service that count, by any caller.
    fn received(&self, service: usize) -> impl Iterator<Item = &'a Exchange> + Clone {
        let received = hops::received(self.simulation, &self.scenario.services[service].name);
        received.filter(|exchange| is_operation(&exchange.asked.0) && self.counts(exchange.made))
    }

    /// Attempts at one operation have one key; what has none is an operation of its own. All attempts count at the time of the first.
    fn attempts_at(&self, service: usize) -> Strain {
        let received = hops::received(self.simulation, &self.scenario.services[service].name);
        let mut firsts: BTreeMap<IdempotencyKey, (Time, u64)> = BTreeMap::new();
        let (mut sent, mut operations) = (0, 0);
        // Probes and final reads may reuse the keys of the load.
        let of_load = self.recording.history.operations.iter().zip(&self.recording.calls);
        let of_load = of_load.filter(|(operation, _)| (operation.client as usize) < self.scenario.clients.len());
        let last = of_load.filter_map(|(_, calls)| calls.last()).max();
        let end = last.and_then(|call| self.simulation.exchanges().get(call.number() as usize)).map(|call| call.made);
        let is_of_client = |call: &Exchange| self.scenario.clients.iter().any(|client| client.node == call.caller);
        let is_later_read = |call: &Exchange| Some(call.made) > end && is_of_client(call);
        for exchange in received.filter(|exchange| is_operation(&exchange.asked.0) && !is_later_read(exchange)) {
            match exchange.asked.1.idempotency {
                Some(key) => firsts.entry(key).or_insert((exchange.made, 0)).1 += 1,
                None if self.counts(exchange.made) => (sent, operations) = (sent + 1, operations + 1),
                None => {}
            }
        }
        for (_, attempts) in firsts.into_values().filter(|&(first, _)| self.counts(first)) {
            (sent, operations) = (sent + attempts, operations + 1);
        }
        Strain::Attempts { sent, operations }
    }

    /// How long the oldest request or message has waited that still waits at the end, and since when: as many have come since as wait.
    fn still_waiting(&self, node: NodeId) -> Option<(Span, Time)> {
        let levels = self.waiting(node);
        let mut missing = levels.last()?.1;
        let before = |place: usize| place.checked_sub(1).map_or(0, |place| levels[place].1);
        for (place, &(at, level)) in levels.iter().enumerate().rev() {
            let came = level.saturating_sub(before(place));
            if came > 0 && came >= missing {
                return (missing > 0).then(|| (self.simulation.now().since(at), at));
            }
            missing -= came;
        }
        None
    }

    /// The requests that a client has sent, or all of them.
    fn attempts_of(&self, client: Option<Named>) -> Strain {
        let is_meant = |of: u32| if let Some(Named::Client(client)) = client { of == client } else { true };
        let operations = self.recording.history.operations.iter().zip(&self.recording.contacts);
        let mine = operations.filter(|(operation, _)| is_meant(operation.client) && self.counts(operation.intended));
        let (sent, operations) =
            mine.fold((0, 0), |(sent, operations), (_, contacts)| (sent + contacts.len() as u64, operations + 1));
        Strain::Attempts { sent, operations }
    }

    /// The time in which the cores of a service have computed, and all their time while their replicas were up.
    fn busy(&self, service: usize) -> Option<(Span, Span)> {
        self.busy_nodes(&self.replicas(service).collect::<Vec<_>>())
    }

    /// The same for some nodes.
    pub(super) fn busy_nodes(&self, nodes: &[NodeId]) -> Option<(Span, Span)> {
        let core_time = |&node: &NodeId| {
            let up =
                self.intervals.iter().map(|interval| self.simulation.time_up(node, interval.start, interval.end));
            up.fold(Span::ZERO, |sum, span| sum + span).times(self.simulation.cores(node).into())
        };
        let computations = nodes.iter().flat_map(|&node| self.simulation.readings(node, COMPUTED));
        let computed = computations.map(|&(end, cost)| {
            let start = Time::from_nanos(end.as_nanos().saturating_sub(cost));
            let within = |interval: &Interval| interval.end.min(end).since(interval.start.max(start)).as_nanos();
            self.intervals.iter().map(within).sum::<u64>()
        });
        let cores = nodes.iter().map(core_time).reduce(|sum, span| sum + span)?;
        Some((Span::from_nanos(computed.sum()), cores))
    }

    /// The answers that came too late to be of use.
    fn wasted(&self, named: Option<Named>) -> Strain {
        let exchanges: Vec<&Exchange> = match named {
            Some(Named::Service(service)) => self.received(service).collect(),
            _ => {
                let client = if let Some(Named::Client(place)) = named { Some(place) } else { None };
                let node = client.map(|place| self.scenario.clients[place as usize].node);
                let is_meant = |exchange: &&Exchange| {
                    node.is_none_or(|node| exchange.caller == node)
                        && is_operation(&exchange.asked.0)
                        && self.counts(exchange.made)
                };
                self.simulation.exchanges().iter().filter(is_meant).collect()
            }
        };
        let expired = self
            .services(named)
            .flat_map(|service| self.replicas(service))
            .flat_map(|node| self.simulation.readings(node, EXPIRED_AT_WORK));
        let unanswered = expired.filter(|(at, _)| self.counts(*at)).count() as u64;
        let (mut too_late, mut answers) = (0, 0);
        let mut answered = Vec::new();
        for exchange in exchanges.into_iter().filter(|exchange| exchange.answered.is_some()) {
            answers += 1;
            match &exchange.ended {
                Some((_, Err(_))) => too_late += 1,
                Some((_, Ok(Reply::Ok(_) | Reply::No(_) | Reply::Degraded(_)))) => {
                    answered.extend(exchange.asked.1.idempotency.map(|key| (exchange.caller, key)));
                }
                _ => {}
            }
        }
        Strain::Wasted { too_late, twice: repeated(answered), unanswered, answers }
    }

    /// How many requests and messages wait at a node, change by change.
    fn waiting(&self, node: NodeId) -> Vec<(Time, u64)> {
        let lines = [WAITING, FOR_CORE, MESSAGES];
        let readings = (0..).zip(lines).flat_map(|(line, name)| {
            self.simulation.readings(node, name).iter().map(move |&(at, length)| (at, line, length))
        });
        let mut changes: Vec<(Time, usize, u64)> = readings.collect();
        // Within an instant, the last reading of a line counts.
        changes.arrange_by_key(|&(at, ..)| at);
        let (mut lengths, mut levels) = ([0; 3], Vec::<(Time, u64)>::new());
        for (at, line, length) in changes {
            lengths[line] = length;
            if levels.last().is_some_and(|&(last, _)| last == at) {
                levels.pop();
            }
            levels.push((at, lengths.iter().sum()));
        }
        levels
    }

    /// The largest number that waited at a node, and when it was first reached; `None` if the node shows no such number.
    pub(super) fn most_waiting(&self, node: NodeId) -> Option<(u64, Time)> {
        let levels = self.waiting(node);
        levels.first()?;
        let most = self.intervals.iter().flat_map(|interval| {
            let first = levels.partition_point(|&(at, _)| at <= interval.start);
            let before = first.checked_sub(1).map_or((interval.start, 0), |place| (interval.start, levels[place].1));
            let within = levels[first..].iter().copied().take_while(|&(at, _)| at < interval.end);
            std::iter::once(before).chain(within)
        });
        most.map(|(at, level)| (level, Reverse(at))).max().map(|(most, Reverse(at))| (most, at))
    }

    /// How long it took from the largest number of waiting requests and messages until none waited.
    fn backlog(&self, service: usize) -> Option<(u64, Quantity)> {
        let gone = self.replicas(service).filter_map(|node| {
            let (most, since) = self.most_waiting(node)?;
            let end = self.waiting(node).into_iter().find(|&(at, level)| at > since && level == 0);
            Some((most, end.map_or(Span::MAX, |(at, _)| at.since(since))))
        });
        let (most, longest) = gone.filter(|&(most, _)| most > 0).max()?;
        Some((most, if longest == Span::MAX { Quantity::Never } else { Quantity::Time(longest) }))
    }
}

/// How many of these have come before. Mostly none has, which their hashes say in less time than it takes to sort them.
fn repeated(mut keys: Vec<(NodeId, IdempotencyKey)>) -> u64 {
    let mut seen = Table::new();
    if !keys.iter().any(|key| seen.insert(stable_hash(key), ()).is_some()) {
        return 0;
    }
    let all = keys.len();
    keys.sort_unstable();
    keys.dedup();
    (all - keys.len()) as u64
}

/// The figures of load, where a scenario has something that causes it: services that call others, or guards.
pub(super) fn figures(scenario: &Scenario, recording: &Recording, simulation: &Simulation) -> Vec<Figure> {
    let mut figures = Vec::new();
    let mut add = |name, subject, quantity| figures.push(Figure { name, subject, quantity });
    let whole_run = [Interval { start: Time::ZERO, end: Time::MAX }];
    let load = StrainJudge { scenario, recording, simulation, intervals: &whole_run };
    let loaded = [Interval { start: Time::ZERO + scenario.warm_up, end: Time::ZERO + scenario.duration }];
    let has_services = scenario.has_calls_between_services() || !simulation.exchanges().is_empty();
    for (place, client) in (0..).zip(&scenario.clients) {
        if !has_services && client.written.guarded.is_none() {
            continue;
        }
        let subject = Subject::Client(client.name.clone());
        if let Strain::Attempts { sent, operations } = load.attempts_of(Some(Named::Client(place))) {
            add("attempts_per_operation", subject.clone(), share(sent, operations));
        }
        let reads = recording.history.operations.iter();
        let reads = reads.filter(|operation| operation.client == place && operation.request.is_read());
        let answered = reads.clone().filter(|read| read.outcome.is_answered()).count() as u64;
        let degraded = reads.filter(|read| read.is_degraded()).count() as u64;
        add("degraded", subject, share(degraded, answered));
    }
    for (place, service) in scenario.services.iter().enumerate() {
        if has_services {
            let by_clients = recording.history.operations.iter();
            let by_clients = by_clients.filter(|operation| scenario.service_of(operation.client) == Some(place));
            let by_services = hops::answered(scenario, place, simulation, is_operation);
            let (mut asked, mut answered) = (0, 0);
            for is_answered in by_clients.map(|operation| operation.outcome.is_answered()).chain(by_services) {
                asked += 1;
                answered += u64::from(is_answered);
            }
            let subject = Subject::Service(service.name.clone());
            add("availability", subject.clone(), share(answered, asked));
            if let Strain::Wasted { too_late, twice, unanswered, answers } = load.wasted(Some(Named::Service(place)))
                && too_late + twice + unanswered > 0
            {
                add("wasted", subject.clone(), share(too_late + twice + unanswered, answers + unanswered));
            }
            let mut notices = load.notices(Some(Named::Service(place)));
            if !notices.is_empty() {
                notices.sort_unstable_by_key(|wait| wait.unwrap_or(Span::MAX));
                let quantile = |percent: usize| {
                    let wait = notices[(notices.len() * percent).div_ceil(100) - 1];
                    wait.map_or(Quantity::Never, Quantity::Time)
                };
                add("notified_p50", subject.clone(), quantile(50));
                add("notified_p99", subject.clone(), quantile(99));
                let never = notices.iter().filter(|wait| wait.is_none()).count() as u64;
                add("never_notified", subject.clone(), Quantity::Count(never));
            }
            if let Some((most, gone)) = load.backlog(place) {
                add("most_waiting", subject.clone(), Quantity::Count(most));
                add("backlog_gone_after", subject, gone);
            }
        }
        let under_load = StrainJudge { intervals: &loaded, ..load };
        // Where the single computations are not kept, the sum has to do: what ended after the load is in it.
        let whole = || {
            let computed: u64 = load.replicas(place).map(|node| simulation.computed(node).as_nanos()).sum();
            let end = Time::ZERO + scenario.duration;
            let of_node = |node| simulation.time_up(node, Time::ZERO, end).times(simulation.cores(node).into());
            let time = load.replicas(place).fold(Span::ZERO, |sum, node| sum + of_node(node)).as_nanos();
            (Span::from_nanos(computed.min(time)), Span::from_nanos(time))
        };
        let busy = under_load.busy(place).filter(|(computed, _)| !computed.is_zero());
        let (computed, cores) = busy.unwrap_or_else(whole);
        if !computed.is_zero() {
            add("busy", Subject::Service(service.name.clone()), share(computed.as_nanos(), cores.as_nanos()));
        }
    }
    figures.extend(counted(scenario, recording, simulation));
    figures
}

fn share(part: u64, whole: u64) -> Quantity {
    let share = (u128::from(part) * u128::from(BILLION)).checked_div(u128::from(whole));
    share.and_then(|share| u64::try_from(share).ok()).map_or(Quantity::Nothing, Quantity::Share)
}

/// How long all requests of a client took together, or all to a service, in nanoseconds.
fn time_of_requests(subject: &Subject, scenario: &Scenario, recording: &Recording, simulation: &Simulation) -> u64 {
    match subject {
        Subject::Service(service) => {
            let ended =
                hops::received(simulation, service).filter_map(|call| Some((call.made, call.ended.as_ref()?.0)));
            ended.map(|(made, ended)| ended.since(made).as_nanos()).sum()
        }
        Subject::Client(name) => {
            let client = scenario.clients.iter().position(|client| client.name == *name);
            let operations = recording.history.operations.iter();
            let mine = operations.filter(|operation| Some(operation.client as usize) == client);
            mine.map(|operation| operation.completed.since(operation.invoked).as_nanos()).sum()
        }
        _ => 0,
    }
}

/// What services and clients have counted and measured of themselves.
fn counted(scenario: &Scenario, recording: &Recording, simulation: &Simulation) -> Vec<Figure> {
    let subject = |node: NodeId| {
        let service =
            scenario.services.iter().find(|it| simulation.replicas(&it.name).any(|replica| replica == node));
        service.map_or_else(
            || Subject::Client(simulation.name(node).to_owned()),
            |service| Subject::Service(service.name.clone()),
        )
    };
    let mut sums: BTreeMap<(Subject, &'static str), u64> = BTreeMap::new();
    for (node, name, count) in simulation.counts() {
        *sums.entry((subject(node), name)).or_default() += count;
    }
    let mut longest: BTreeMap<(Subject, &'static str), Span> = BTreeMap::new();
    for (node, name, span) in simulation.measures() {
        let known = longest.entry((subject(node), name)).or_default();
        *known = span.max(*known);
    }
    let counts = sums.into_iter().map(|((subject, name), sum)| {
        let is_time = name.starts_with("share_in_");
        let quantity = if is_time {
            share(sum, time_of_requests(&subject, scenario, recording, simulation))
        } else {
            Quantity::Count(sum)
        };
        ((subject, name), quantity)
    });
    let times = longest.into_iter().map(|(what, span)| (what, Quantity::Time(span)));
    counts.chain(times).map(|((subject, name), quantity)| Figure { name, subject, quantity }).collect()
}
