//! Folds the history of a long run in steps, so that its memory does not grow with the answered operations.
//!
//! Phases are known only at the end. But whatever later faults do, they treat all operations alike that the faults so far have put
//! into the same phases. So each step groups the operations by those, and merges the groups that no longer differ.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use partita_check::{Interval, MeasuredTime, Phase, Windows};
use partita_host::EndpointId;
use partita_kernel::{Span, Time};
use partita_load::{FoldedGroup, LatencyCounter, Operation, Outcome, Recording};

use crate::model::scenario::Scenario;
use crate::observe::finished::windows;
use crate::observe::outage_scan::OutageScans;
use crate::observe::outages::{start_of_faults, too_slow};
use crate::run::active::{ActiveRun, RunStage};

pub(super) struct Folder {
    step_size: usize,
    /// The length of the history at which the next step is due.
    next_step: usize,
    outages: OutageScans,
    /// The time with load of each check, which that check judges by itself.
    times_with_load: Vec<Vec<Interval>>,
}

/// The properties that the operations of a group share.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey<'a> {
    /// Whether they are in each phase, as it is judged and as it is reported.
    phases: [[bool; 4]; 2],
    /// A bit for each check in whose time with load they are.
    under_load: u64,
    precedes_faults: bool,
    is_late: bool,
    counts_for_throughput: bool,
    is_declined: bool,
    client: u32,
    endpoint: Option<EndpointId>,
    shard: u32,
    kind: &'a str,
}

/// What one step knows about the run.
struct Step<'a> {
    scenario: &'a Scenario,
    windows: [Windows; 2],
    times_with_load: &'a [Vec<Interval>],
    first_fault: Time,
    /// All operations that were due before this time have ended.
    until: Time,
}

impl Folder {
    pub(super) fn begin(active: &mut ActiveRun<'_>) -> Option<Self> {
        let step_size = usize::try_from(active.scenario.context.folding?.least_operations).unwrap_or(usize::MAX);
        active.simulation.set_folded_operations(0);

        let scenario = active.scenario;
        let clauses = scenario.hypothesis.clauses().iter();
        let times_with_load = clauses.map(|clause| scenario.time_with_load(&active.planned_load, clause)).collect();
        Some(Self { step_size, next_step: step_size, outages: OutageScans::new(scenario), times_with_load })
    }

    /// Returns the outages among the operations that were due before the last step.
    pub(super) fn into_outages(self) -> OutageScans {
        self.outages
    }

    #[inline]
    pub(super) fn follow(&mut self, active: &mut ActiveRun<'_>) {
        if active.load.ended() >= self.next_step && matches!(active.stage, RunStage::Load) {
            self.fold(active);

            // Each step passes the operations that stay, so their number must not make the time quadratic.
            self.next_step = 2 * active.load.ended() + self.step_size;
        }
    }

    fn fold(&mut self, ActiveRun { scenario, simulation, injector, load, .. }: &mut ActiveRun<'_>) {
        let now = simulation.now();
        let mut faults = injector.report(simulation);
        faults.retain(|fault| fault.start.is_some_and(|start| start <= now));

        let (recording, until) = load.recording_to_fold(now);
        let first_fault = start_of_faults(&faults);
        let windows = windows(scenario, &faults).into();
        let step = Step { scenario, windows, times_with_load: &self.times_with_load, first_fault, until };
        Self::scan(&mut self.outages, &step, recording);

        let slowest_foldable = too_slow(&recording.history.operations, first_fault);
        let (groups, is_folded) = step.groups(recording, slowest_foldable);
        let count = groups.iter().map(|group| group.latencies.count()).sum();

        let folded = recording.folded_mut();
        folded.groups = groups;
        folded.steps.push((until, count));
        recording.remove_folded(&is_folded);
        simulation.set_folded_operations(count);
    }

    /// Passes the operations of a step to the measures that need them in the order of their due times.
    fn scan(outages: &mut OutageScans, step: &Step<'_>, recording: &mut Recording) {
        let due = recording.folded().until()..step.until;
        let mut series = std::mem::take(&mut recording.folded_mut().series);

        let mut operations: Vec<_> =
            recording.history.operations.iter().filter(|it| due.contains(&it.intended)).collect();
        operations.sort_by_key(|it| (it.intended, it.invoked, it.client, it.number));

        for operation in operations {
            outages.add_operation(operation);
            if step.windows[0].contains(Phase::Always, operation.intended) {
                series.push(operation.outcome.is_answered().then(|| operation.latency()));
            }
        }
        recording.folded_mut().series = series;
    }
}

impl Step<'_> {
    /// Returns all groups after this step, and for each operation of the history whether it has joined one.
    fn groups(&self, recording: &mut Recording, slowest_foldable: Span) -> (Vec<FoldedGroup>, Vec<bool>) {
        let earlier = std::mem::take(&mut recording.folded_mut().groups);
        let examples: Vec<_> = earlier.iter().map(|group| group.example.clone()).collect();
        let operations = &recording.history.operations;

        let mut groups = BTreeMap::new();
        for (example, group) in examples.iter().zip(earlier) {
            match groups.entry(self.key(recording, example)) {
                Entry::Vacant(place) => _ = place.insert(group),
                Entry::Occupied(mut equal) => merge(equal.get_mut(), &group),
            }
        }

        let mut candidates = BTreeMap::<_, Vec<usize>>::new();
        for (index, operation) in operations.iter().enumerate() {
            if self.is_foldable(operation) && operation.latency() <= slowest_foldable {
                candidates.entry(self.key(recording, operation)).or_default().push(index);
            }
        }

        let warm_up = Time::ZERO + self.scenario.warm_up;
        let mut is_folded = vec![false; operations.len()];
        for (key, mut members) in candidates {
            let kept = extremes(operations, &members);
            members.retain(|index| !kept.contains(&Some(*index)));
            let Some(&first) = members.first() else { continue };

            let group = groups.entry(key).or_insert_with(|| empty_group(&operations[first]));
            for index in members {
                let operation = &operations[index];
                group.latencies.push(operation.latency());
                group.attempts += u64::from(recording.attempts()[index]);
                group.open_time = group.open_time + operation.completed.since(operation.invoked.max(warm_up));
                is_folded[index] = true;
            }
        }
        (groups.into_values().collect(), is_folded)
    }

    fn is_foldable(&self, operation: &Operation) -> bool {
        operation.intended < self.until
            && operation.outcome.is_answered()
            && !operation.is_degraded()
            && self.scenario.clients[operation.client as usize].is_foldable()
    }

    fn key<'o>(&self, recording: &Recording, operation: &'o Operation) -> GroupKey<'o> {
        const PHASES: [Phase; 4] = [Phase::Before, Phase::During, Phase::After, Phase::Always];

        let Operation { client, number, request, intended, outcome, .. } = operation;
        let service = &self.scenario.services[self.scenario.clients[*client as usize].service];
        let measured = MeasuredTime::of(&self.windows[0]);
        let is_within = |time: &[Interval]| {
            time.get(time.partition_point(|it| it.end <= *intended)).is_some_and(|next| next.contains(*intended))
        };
        GroupKey {
            under_load: self.times_with_load.iter().fold(0, |bits, time| bits << 1 | u64::from(is_within(time))),
            phases: self.windows.each_ref().map(|windows| PHASES.map(|phase| windows.contains(phase, *intended))),
            precedes_faults: operation.completed < self.first_fault,
            is_late: measured.is_some_and(|time| time.is_late(operation)),
            counts_for_throughput: measured.is_some_and(|time| time.has_answer(operation)),
            is_declined: matches!(outcome, Outcome::No(_)),
            client: *client,
            endpoint: recording.endpoint(*client, *number),
            shard: service.shard_for(request),
            kind: request.kind(),
        }
    }
}

/// Returns the members of a group that stay in the history, so that a search for the first, the last or the slowest operation needs no
/// folded one. A later step folds them if others take their place.
fn extremes(operations: &[Operation], members: &[usize]) -> [Option<usize>; 5] {
    let members = || members.iter().copied();
    [
        members().min_by_key(|&it| operations[it].completed),
        members().max_by_key(|&it| operations[it].completed),
        members().max_by_key(|&it| operations[it].intended),
        members().max_by_key(|&it| operations[it].invoked),
        members()
            .max_by_key(|&it| (operations[it].latency(), Reverse((operations[it].invoked, operations[it].number)))),
    ]
}

fn empty_group(example: &Operation) -> FoldedGroup {
    FoldedGroup { example: example.clone(), latencies: LatencyCounter::default(), attempts: 0, open_time: Span::ZERO }
}

fn merge(group: &mut FoldedGroup, other: &FoldedGroup) {
    group.latencies.add(&other.latencies);
    group.attempts += other.attempts;
    group.open_time = group.open_time + other.open_time;
}
