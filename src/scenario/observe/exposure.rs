//! How hard a run has tested its system. A store that answers nothing cannot answer wrongly.

use std::collections::BTreeMap;
use std::ops::AddAssign;

use partita_check::{LEADER, Phase};
use partita_kernel::{Span, Time};
use serde::Serialize;

use crate::observe::finished::FinishedRun;

/// A run is starved if it answers fewer than one in this many operations in the middle of its generated faults.
const STARVED_BELOW: usize = 20;

/// The counts of one run, or the sums of many.
#[derive(Clone, Copy, Default, Debug, PartialEq, Eq, Serialize)]
pub struct Exposure {
    /// The faults that had an effect.
    pub faults: u64,
    /// The operations that got their answer while a fault was active.
    pub answered_under_faults: u64,
    /// The times that a group of replicas got another leader.
    pub leader_changes: u64,
    /// The starts of replicas, besides the first of each.
    pub restarts: u64,
    /// The runs that answered next to nothing while generated faults were active.
    pub starved_runs: u64,
    /// The short runs before the run of each seed. The counts above leave them out.
    pub walks: u64,
    /// The events of those walks.
    pub walk_events: u64,
}

impl Exposure {
    pub(crate) fn of(run: &FinishedRun<'_>) -> Self {
        let is_starved = is_starved(run);
        let Some(deep) = run.scenario.deep_run else {
            return Self { starved_runs: is_starved.into(), ..Self::default() };
        };

        let answered = run.history().operations.iter().filter(|operation| operation.outcome.is_answered());
        Self {
            faults: run.faults.iter().filter(|fault| fault.touched > 0).count() as u64,
            answered_under_faults: answered
                .filter(|it| run.reported_windows.contains(Phase::During, it.completed))
                .count() as u64,
            leader_changes: leader_changes(run),
            restarts: run.simulation.restarted_processes(),
            walks: deep.walked.walks,
            walk_events: deep.walked.events,
            starved_runs: is_starved.into(),
        }
    }
}

impl AddAssign for Exposure {
    fn add_assign(&mut self, other: Self) {
        self.faults += other.faults;
        self.answered_under_faults += other.answered_under_faults;
        self.leader_changes += other.leader_changes;
        self.restarts += other.restarts;
        self.starved_runs += other.starved_runs;
        self.walks += other.walks;
        self.walk_events += other.walk_events;
    }
}

fn leader_changes(run: &FinishedRun<'_>) -> u64 {
    let groups = run.simulation.replica_groups();
    let mut leaders = BTreeMap::new();
    let mut changes = 0;
    for taken in run.simulation.roles().iter().filter(|taken| taken.role == LEADER) {
        let group = groups.iter().position(|replicas| replicas.contains(&taken.node));
        changes += u64::from(leaders.insert(group, taken.node).is_some_and(|earlier| earlier != taken.node));
    }
    changes
}

/// Judges the middle three fifths of the time of the generated faults. At its ends, few of them overlap.
fn is_starved(run: &FinishedRun<'_>) -> bool {
    let generated = || run.faults.iter().filter(|fault| fault.nemesis.is_some() && fault.started);
    let Some(first) = generated().filter_map(|fault| fault.start).min() else { return false };
    let last = generated().map(|fault| fault.end.unwrap_or(Time::MAX)).fold(first, Time::max);
    let fifth = Span::from_nanos(last.min(Time::ZERO + run.scenario.duration).since(first).as_nanos() / 5);
    let middle = first + fifth..first + fifth.times(4);

    let operations = &run.history().operations;
    let folded = run.recording.folded().due_in(&middle) as usize;
    let due = folded + operations.iter().filter(|it| middle.contains(&it.intended)).count();
    let answered =
        folded + operations.iter().filter(|it| middle.contains(&it.completed) && it.outcome.is_answered()).count();

    // Clients that are down have no operation due.
    answered * STARVED_BELOW < due
        || answered == 0 && operations.len() >= STARVED_BELOW && fifth.times(15) >= run.scenario.duration
}
