//! A finished run, as the checks and the explanations read it.

use std::cell::OnceCell;
use std::sync::Arc;

use partita_check::{Figure, Interval, Metrics, Phase, Population, Recovery, Windows};
use partita_fault::{FaultReport, Injector};
use partita_host::{End, Footprint, MisuseLog, NodeId, NodeSet, Simulation, SpanTrees};
use partita_kernel::{Span, Time};
use partita_load::{Counted, History, Recording};
use partita_store::ExternalRun;

use crate::model::hypothesis::Hypothesis;
use crate::model::memory::ExpectedLoad;
use crate::model::observations::BatchProgress;
use crate::model::revision::ForeignFailure;
use crate::model::scenario::{Home, Scenario};
use crate::model::stretches::PlannedLoad;
use crate::observe::aftermath::Aftermath;
use crate::observe::guard_uses::{GuardUse, guard_uses};
use crate::observe::outage_scan::OutageScans;
use crate::observe::{batches, demand};
use crate::run::active::{ActiveRun, RunStage};
use crate::run::draws::Draws;
use crate::run::ending::Ending;
use crate::run::life_cycles::LifeCycles;
use crate::run::load_ends::LoadEnds;
use crate::run::load_samples::LoadSamples;
use crate::run::open_work::OpenWork;
use crate::run::overtime::HinderedWork;
use crate::run::reach::Reach;
use crate::run::recovery::lost_machines;
use crate::run::settling::Settling;
use crate::run::stuck_calls::StuckCalls;
use crate::run::system_state::SystemState;

/// The final state, records and measurements of a run.
pub(crate) struct FinishedRun<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) seed: u64,
    pub(crate) draws: Draws,
    /// The scenario's `settle`, with the grace of a deep run.
    pub(crate) settle: Span,
    /// Why the run ended early, if it did.
    pub(crate) ended_early: Option<End>,
    /// The nodes in their final state, with the host's measures.
    pub(crate) simulation: Simulation,
    /// The service and zone of each node.
    pub(crate) homes: Vec<Home>,
    /// The operations of the clients, followed by the final reads.
    pub(crate) recording: Recording,
    /// The number of final reads.
    pub(crate) final_reads: usize,
    /// When the first of them was due, or [`Time::MAX`].
    pub(crate) final_reads_start: Time,
    /// The end of the window for figures of work. It leaves out the final reads, unless other work went on beside them.
    pub(crate) end_of_work: Time,
    pub(crate) load_ends: LoadEnds,
    /// The stretches of the load, with the true ends of batch jobs.
    pub(crate) planned_load: PlannedLoad,
    /// The instants at which the rate of each client changes substantially.
    pub(crate) rate_changes: Vec<Vec<Time>>,
    pub(crate) load_samples: LoadSamples,
    /// The work whose fault was cut short by a limit of the overtime.
    pub(crate) spared_work: Vec<HinderedWork>,
    /// The span trees of the requests, if the run kept them.
    pub(crate) spans: Option<SpanTrees>,
    /// Whether they go on until the end of the epilogue's first part.
    pub(crate) has_spans_of_epilogue: bool,
    /// The mistakes in the code of nodes, if the run looked for them.
    pub(crate) misuse: Option<MisuseLog>,
    /// The memory that the run needed at its end.
    pub(crate) footprint: Footprint,
    pub(crate) expected: ExpectedLoad,
    pub(crate) injector: Injector,
    pub(crate) faults: Vec<FaultReport>,
    /// The replicas that `heal` has stopped because they are outside the core.
    pub(crate) frozen: Vec<NodeId>,
    /// The targets of permanent crashes.
    pub(crate) lost_machines: NodeSet,
    pub(crate) ending: Ending,
    pub(crate) processes: Option<Arc<dyn ExternalRun>>,
    /// The system calls of the processes until the end of `settle`.
    pub(crate) system_calls: u64,
    pub(crate) aftermath: Aftermath,
    pub(crate) reach: Reach,
    pub(crate) life_cycles: LifeCycles,
    /// The results of the probes for liveness, if the hypothesis asked for them.
    pub(crate) recovery: Option<Recovery>,
    /// The comparisons of the replicas after the load; `None` if the run ended before it could settle.
    pub(crate) settling: Option<Box<Settling>>,
    /// The windows that expectations judge. `during` leaves out the time that the hypothesis allows for a reaction.
    pub(crate) windows: Windows,
    /// The windows of figures and reports, whose `during` has the faults from their start, and whose `after` follows the last one.
    pub(crate) reported_windows: Windows,
    pub(crate) metrics: Metrics,
    /// The outages among the operations that were due before the end of the folded ones.
    pub(crate) folded_outages: Option<OutageScans>,
    /// For each operation: whether the faults made an answer impossible. It is computed with the figures.
    pub(crate) unavailable_by_design: OnceCell<Vec<bool>>,
    /// The client and the due time of each operation after the warm-up that counts as unanswered because it never got a session.
    pub(crate) overdue: Vec<(u32, Time)>,
    pub(crate) guards: Vec<GuardUse>,
    pub(crate) batches: Vec<BatchProgress<'a>>,
    /// Empty until [`Self::figures`] is called.
    pub(crate) figures: OnceCell<(Vec<Figure>, Vec<Population>)>,
}

impl<'a> FinishedRun<'a> {
    /// Finalizes the records of a run that has ended.
    pub(crate) fn new(active: ActiveRun<'a>, ended_early: Option<End>, footprint: Footprint) -> Self {
        let ActiveRun { scenario, mut simulation, load, injector, reach, .. } = active;
        let misuse = simulation.take_misuse();
        let now = simulation.now();

        let homes = scenario.homes();
        let guards = guard_uses(&homes, &simulation, load.guards(now));
        let mut settling = if let RunStage::Settling(settling) = active.stage { Some(settling) } else { None };
        let mut recording = load.finish(now);
        let load_operations = recording.history.operations.len();
        if let Some(reads) = settling.as_mut().and_then(|settling| settling.finish(now)) {
            recording.append(reads);
        }

        let final_reads = &recording.history.operations[load_operations..];
        let faults = injector.report(&simulation);
        let (windows, reported_windows) = windows(scenario, &faults);
        let overdue = demand::overdue(scenario, &recording).map(|it| (it.client, it.planned.at));

        let lost_machines = lost_machines(&faults);
        let sealed = SystemState::of(scenario, &simulation, &lost_machines);
        let open_work =
            if ended_early.is_none() { OpenWork::all(scenario, &simulation, &sealed) } else { Vec::new() };
        let has_deadline = active.has_deadline;

        let mut planned_load = active.planned_load;
        let rate_changes = (0..scenario.clients.len()).map(|client| planned_load.changes(scenario, client)).collect();
        let batches = batches::progress(scenario, &recording, now);
        batches::end_loads(scenario, &batches, &mut planned_load);

        // Figures leave the final reads out by their times.
        let end_of_load = scenario.measured_time().end;
        debug_assert!(final_reads.iter().all(|read| read.intended > end_of_load));

        let final_reads_start = final_reads.iter().map(|read| read.intended).min().unwrap_or(Time::MAX);
        Self {
            ending: Ending { sealed, has_deadline, open_work, epilogue: None, is_cut_short: ended_early.is_some() },
            end_of_work: if active.has_work_at_final_reads { Time::MAX } else { final_reads_start },
            load_ends: active.load_ends,
            spared_work: active.spared_work,
            lost_machines,
            overdue: overdue.filter(|&(_, at)| windows.contains(Phase::Always, at)).collect(),
            final_reads: final_reads.len(),
            final_reads_start,
            metrics: Metrics::in_phase(
                Counted::all(&recording.history, &recording.folded().groups),
                &windows,
                Phase::Always,
            ),
            folded_outages: None,
            unavailable_by_design: OnceCell::new(),
            batches,
            planned_load,
            rate_changes,
            load_samples: active.load_samples,
            figures: OnceCell::new(),
            system_calls: active.processes.as_ref().map_or(0, |it| it.system_calls()),
            processes: active.processes,
            aftermath: Aftermath::default(),
            seed: active.seed,
            draws: active.draws,
            settle: active.settle,
            expected: active.expected,
            frozen: active.frozen,
            life_cycles: active.life_cycles,
            recovery: active.recovery,
            scenario,
            ended_early,
            simulation,
            homes,
            recording,
            spans: None,
            has_spans_of_epilogue: false,
            misuse,
            footprint,
            injector,
            faults,
            reach,
            settling,
            windows,
            reported_windows,
            guards,
        }
    }

    /// Returns the reports of the faults that are not muted.
    pub(crate) fn unmuted_faults(&self) -> impl Iterator<Item = &FaultReport> {
        self.faults.iter().filter(|fault| !fault.is_muted)
    }

    /// Returns the simulation at the end of the epilogue, or of the run if it had none.
    pub(crate) fn latest_simulation(&self) -> &Simulation {
        self.ending.epilogue.as_ref().map_or(&self.simulation, |epilogue| &epilogue.simulation)
    }

    /// Returns the simulation at the end of the open work, which has the calls and the measures of the services.
    pub(crate) fn worked_simulation(&self) -> &Simulation {
        match self.ending.followed_work() {
            Some(work) => work.simulation.as_ref().unwrap_or_else(|| self.latest_simulation()),
            None => &self.simulation,
        }
    }

    /// Returns the life cycles of the replicas at the end of the open work.
    pub(crate) fn worked_life_cycles(&self) -> &LifeCycles {
        self.ending.epilogue.as_ref().map_or(&self.life_cycles, |epilogue| &epilogue.life_cycles)
    }

    /// If this is the run of a kept failure of another revision, returns what is known about that failure.
    pub(crate) fn foreign_failure(&self) -> Option<ForeignFailure> {
        if self.seed == self.scenario.seed { self.scenario.foreign_failure } else { None }
    }

    /// Returns the calls that were stuck at the end of the open work.
    pub(crate) fn stuck_calls(&self) -> Vec<StuckCalls> {
        if self.ended_early.is_some() {
            return Vec::new();
        }
        let overdue_before = self.ending.followed_work().and_then(|work| work.overdue_before);
        StuckCalls::all(self.scenario, self.worked_simulation(), self.ending.unfinished_work(), overdue_before)
    }

    /// Returns the simulation with the work that was done in time.
    pub(crate) fn settled_simulation(&self) -> &Simulation {
        if self.ending.has_deadline { &self.simulation } else { self.worked_simulation() }
    }

    pub(crate) fn has_trace(&self) -> bool {
        !self.simulation.trace().records().is_empty()
    }

    pub(crate) const fn history(&self) -> &History {
        &self.recording.history
    }
}

/// Returns the time from which the system has to recover from a fault. A lost machine never returns, so that is the time of its loss.
pub(crate) fn start_of_recovery(fault: &FaultReport) -> Time {
    let end = if fault.is_permanent { fault.start } else { fault.end };
    end.unwrap_or(Time::MAX)
}

/// Returns the judged and the reported phases of a run, from the times at which its faults were active.
pub(crate) fn windows(scenario: &Scenario, faults: &[FaultReport]) -> (Windows, Windows) {
    let interval = |fault: &FaultReport| Some(Interval { start: fault.start?, end: start_of_recovery(fault) });
    let active: Vec<_> = faults.iter().filter_map(interval).collect();

    let [start, end] = [scenario.warm_up, scenario.duration].map(|time| Time::ZERO + time);
    let Hypothesis { within, within_faults, .. } = scenario.hypothesis;
    (Windows::with_deadlines(start, end, &active, within, within_faults), Windows::new(start, end, &active, within))
}
