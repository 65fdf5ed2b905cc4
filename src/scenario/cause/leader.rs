//! Services that were without a leader.

use partita_check::LEADER;
use partita_host::NodeId;
use partita_kernel::{Arrange, Time};

use super::Causes;
use super::faults::{self, named};
use super::trail::Stop;

/// How many times without a leader are told of.
const SHOWN: usize = 2;

impl Causes<'_> {
    /// Whether this node was ever the leader of its service in the time that counts.
    pub(super) fn leads(&self, node: NodeId) -> bool {
        let is_within = |from: Time, until: Option<Time>| {
            self.load
                .intervals
                .iter()
                .any(|interval| from < interval.end && until.is_none_or(|until| until > interval.start))
        };
        let roles = self.load.simulation.roles().iter();
        roles.filter(|taken| taken.node == node && taken.role == LEADER).any(|taken| is_within(taken.at, taken.until))
    }

    /// When the service was without a leader, if it has leaders and most of these requests met none.
    pub(super) fn without_leader(&self, service: usize, stops: &[Stop]) -> Option<String> {
        let (scenario, simulation) = (self.load.scenario, self.load.simulation);
        let name = &scenario.services[scenario.holder(service)].name;
        let replicas: Vec<_> = simulation.replicas(name).collect();
        let led = simulation.roles().iter().filter(|taken| taken.role == LEADER && replicas.contains(&taken.node));
        let mut led: Vec<(Time, Time)> = led.map(|taken| (taken.at, taken.until.unwrap_or(Time::MAX))).collect();
        led.arrange();
        let (mut until, mut gaps) = (led.first()?.0, Vec::new());
        for (from, to) in led.into_iter().chain([(simulation.now(), Time::MAX)]) {
            for interval in self.load.intervals {
                let (start, end) = (until.max(interval.start), from.min(interval.end));
                if end > start {
                    gaps.push((end.since(start), start));
                }
            }
            until = until.max(to);
        }
        let met = |stop: &&Stop| gaps.iter().any(|&(length, start)| stop.from < start + length && start <= stop.to);
        if stops.iter().filter(met).count() * 2 < stops.len() {
            return None;
        }
        gaps.arrange_by(|one, other| other.cmp(one));
        let longest = gaps.first().map(|&(length, start)| (start, start + length));
        let fault = longest.and_then(|gap| faults::around(self.faults, &replicas, gap));
        let why = fault.map_or(String::new(), |fault| format!(", due to {}", named(fault)));
        let told: Vec<_> =
            gaps.iter().take(SHOWN).map(|(length, start)| format!("for {length} from {start}")).collect();
        Some(format!("\"{name}\" had none {}{why}.", told.join(" and ")))
    }
}
