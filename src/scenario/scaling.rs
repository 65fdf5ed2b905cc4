//! `scale`: services whose number of replicas follows their load.
//!
//! It decides as the horizontal autoscaler of Kubernetes does: the number of replicas at which each meets its target. There are three
//! delays, which decide whether it helps: until it looks, until a replica serves, and until callers know.

use std::collections::{BTreeMap, VecDeque};

use partita_check::{Figure, Quantity, Subject};
use partita_host::{MESSAGES, NodeId, REQUESTS, Simulation, class};
use partita_kernel::{Span, Time};

use super::model::Scenario;
use super::scale::{ScaleSpec, Target};

const BILLION: u128 = 1_000_000_000;

/// The token of what is to be done for services that scale.
pub(super) const SCALE: u64 = 16;

/// For how long a replica that is to stop still serves the requests that it has.
const GRACE: Span = Span::from_secs(30);

/// The number of changes that a note lists.
const LISTED: usize = 8;

/// The services of a run that scale.
#[derive(Clone, Default)]
pub(super) struct Scaling(Vec<Scaled>);

/// A service that scales.
#[derive(Clone)]
struct Scaled {
    service: usize,
    settings: ScaleSpec,
    nodes: Vec<NodeId>,
    /// How many replicas there are to be.
    wanted: u32,
    next_look: Time,
    /// When it last looked, and for how long cores had computed by then.
    looked: (Time, u64),
    /// How many replicas would have been enough, at each look.
    enough: VecDeque<(Time, u32)>,
    deeds: BTreeMap<(Time, u32), ScalingStep>,
    /// The numbers of replicas that were decided on, and when.
    decided: Vec<(Time, u32)>,
}

#[derive(Clone, Copy, Debug)]
enum ScalingStep {
    Start(NodeId),
    Stop(NodeId),
    /// The number of replicas known to callers.
    List(u32),
}

impl Scaling {
    /// Stops the replicas that are not needed at first.
    pub(super) fn begin(scenario: &Scenario, simulation: &mut Simulation) -> Self {
        let mut all = Vec::new();
        for (service, known) in scenario.services.iter().enumerate() {
            let Some(settings) = known.operated.scale.as_ref().map(|scale| scale.value.clone()) else { continue };
            let nodes: Vec<_> = simulation.replicas(&known.name).collect();
            let wanted = settings.min.min(nodes.len() as u32);
            nodes.iter().skip(wanted as usize).for_each(|&node| simulation.park(node));
            simulation.list(&known.name, wanted);
            let next_look = Time::ZERO + settings.every;
            simulation.schedule_token(next_look, class::CHECK, SCALE);
            all.push(Scaled {
                service,
                settings,
                nodes,
                wanted,
                next_look,
                looked: (Time::ZERO, 0),
                enough: VecDeque::new(),
                deeds: BTreeMap::new(),
                decided: vec![(Time::ZERO, wanted)],
            });
        }
        Self(all)
    }

    /// Does what is due. After the load nothing more is decided.
    pub(super) fn wake(&mut self, scenario: &Scenario, simulation: &mut Simulation, is_loaded: bool) {
        let now = simulation.now();
        for scaled in &mut self.0 {
            while let Some(due) = scaled.deeds.first_entry().filter(|due| due.key().0 <= now) {
                match due.remove() {
                    ScalingStep::Start(node) => simulation.unpark(node),
                    ScalingStep::Stop(node) if simulation.is_parked(node) => {}
                    ScalingStep::Stop(node) => simulation.park(node),
                    ScalingStep::List(count) => simulation.list(&scenario.services[scaled.service].name, count),
                }
            }
            if is_loaded && scaled.next_look <= now {
                scaled.look(scenario, simulation);
            }
        }
    }

    /// How many replicas there were at most, and for how long replicas were wanted, all together.
    pub(super) fn figures(&self, scenario: &Scenario, now: Time) -> Vec<Figure> {
        let figures = self.0.iter().flat_map(|scaled| {
            let subject = Subject::Service(scenario.services[scaled.service].name.clone());
            let most = scaled.decided.iter().map(|(_, count)| *count).max().unwrap_or_default();
            let ends = scaled.decided.iter().skip(1).map(|(at, _)| *at).chain([now]);
            let time = scaled.decided.iter().zip(ends).map(|(&(at, count), end)| end.since(at).times(count.into()));
            let time = time.fold(Span::ZERO, |sum, span| sum + span);
            [
                Figure { name: "most_replicas", subject: subject.clone(), quantity: Quantity::Count(most.into()) },
                Figure { name: "replica_time", subject, quantity: Quantity::Time(time) },
            ]
        });
        figures.collect()
    }

    /// What was decided, a sentence for each service.
    pub(super) fn notes(&self, scenario: &Scenario) -> Vec<String> {
        let note = |scaled: &Scaled| {
            let name = &scenario.services[scaled.service].name;
            let (first, later) = scaled.decided.split_first()?;
            let changes: Vec<_> = later.iter().take(LISTED).map(|(at, count)| format!("{count} from {at}")).collect();
            let more = match later.len().saturating_sub(LISTED) {
                0 => String::new(),
                more => format!(", and {more} more changes"),
            };
            let changes = if changes.is_empty() { "no change".to_owned() } else { changes.join(", ") };
            Some(format!("Desired replicas of {name}: {} at first, {changes}{more}.", first.1))
        };
        self.0.iter().filter_map(note).collect()
    }
}

impl Scaled {
    fn look(&mut self, scenario: &Scenario, simulation: &mut Simulation) {
        let now = simulation.now();
        self.next_look = now + self.settings.every;
        simulation.schedule_token(self.next_look, class::CHECK, SCALE);
        let enough = self.enough(scenario, simulation);
        self.enough.push_back((now, enough));
        self.enough.retain(|&(at, _)| now.since(at) <= self.settings.stabilize_down);
        let most = self.enough.iter().map(|&(_, count)| count).max().unwrap_or(enough);
        // Up at once, to twice as many or four more; down only if that was enough for a while.
        let limit = (self.wanted * 2).max(self.wanted + 4);
        let wanted = if enough > self.wanted { enough.min(limit) } else { most.min(self.wanted) };
        self.turn_to(wanted, simulation);
    }

    /// How many replicas would have their target.
    fn enough(&mut self, scenario: &Scenario, simulation: &Simulation) -> u32 {
        let now = simulation.now();
        let computed: u64 = self.nodes.iter().map(|&node| simulation.computed(node).as_nanos()).sum();
        let (since, before) = std::mem::replace(&mut self.looked, (now, computed));
        let time = u128::from(now.since(since).as_nanos().max(1));
        // What all have together in billionths, and what each is to have.
        let (all, each) = match self.settings.target {
            Target::Busy(share) => {
                let cores = self.nodes.first().map_or(1, |&node| simulation.cores(node));
                (u128::from(computed - before) * BILLION / time / u128::from(cores), share)
            }
            Target::Requests(each) => (mean(&self.nodes, simulation, since), each * 1_000_000_000),
            Target::Messages(each) => {
                let queue = scenario.services[self.service].what.takes_from().unwrap_or_default();
                let nodes: Vec<_> = simulation.replicas(&queue).collect();
                // Each replica of a queue has all messages.
                let last = nodes.iter().filter_map(|&node| simulation.readings(node, MESSAGES).last());
                let messages = last.map(|&(_, count)| count).max().unwrap_or_default();
                (u128::from(messages) * BILLION, each * 1_000_000_000)
            }
        };
        let (wanted, each) = (u128::from(self.wanted), u128::from(each.max(1)));
        let (have, target) = (all * BILLION, wanted * each * BILLION);
        let is_near = have.abs_diff(target) <= wanted * each * u128::from(self.settings.tolerance);
        let enough = if is_near { wanted } else { all.div_ceil(each) };
        u32::try_from(enough).unwrap_or(u32::MAX).clamp(self.settings.min, self.nodes.len() as u32)
    }

    fn turn_to(&mut self, wanted: u32, simulation: &mut Simulation) {
        let (now, before) = (simulation.now(), std::mem::replace(&mut self.wanted, wanted));
        if wanted == before {
            return;
        }
        self.decided.push((now, wanted));
        let node = |place: u32| self.nodes[place as usize];
        // What was decided before about these replicas does not count any more.
        let changed: Vec<_> = (wanted.min(before)..wanted.max(before)).map(node).collect();
        self.deeds.retain(|_, deed| match deed {
            ScalingStep::Start(node) | ScalingStep::Stop(node) => !changed.contains(node),
            ScalingStep::List(count) => *count < wanted,
        });
        let (there, learnt) = if wanted > before {
            (now + self.settings.ready_after, now + self.settings.ready_after + self.settings.callers_learn_after)
        } else {
            (now + self.settings.callers_learn_after + GRACE, now + self.settings.callers_learn_after)
        };
        for node in changed {
            let deed = if wanted > before { ScalingStep::Start(node) } else { ScalingStep::Stop(node) };
            self.deeds.insert((there, node.0), deed);
        }
        self.deeds.insert((learnt, u32::MAX), ScalingStep::List(wanted));
        simulation.schedule_token(there, class::CHECK, SCALE);
        simulation.schedule_token(learnt, class::CHECK, SCALE);
    }
}

/// How many requests were there since a time on average, at all nodes together, in billionths.
fn mean(nodes: &[NodeId], simulation: &Simulation, since: Time) -> u128 {
    let now = simulation.now();
    let of_node = |&node: &NodeId| {
        let readings = simulation.readings(node, REQUESTS);
        let first = readings.partition_point(|&(at, _)| at <= since);
        let (mut at, mut value) = (since, first.checked_sub(1).map_or(0, |place| readings[place].1));
        let mut sum = 0;
        for &(next, then) in readings[first..].iter().chain([&(now, 0)]) {
            sum += u128::from(next.since(at).as_nanos()) * u128::from(value);
            (at, value) = (next, then);
        }
        sum
    };
    nodes.iter().map(of_node).sum::<u128>() * BILLION / u128::from(now.since(since).as_nanos().max(1))
}
