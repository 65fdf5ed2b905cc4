//! The end of a run: its records are sealed, and its system goes on until the work is done.

use partita_host::{End, Exchange, SpanTrees};

use crate::judge::open_questions::OpenQuestions;
use crate::observe::endpoints::CallEndpoints;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::pipeline::aftermath;
use crate::pipeline::folding::Folder;
use crate::run::active::ActiveRun;
use crate::run::ending::FollowedWork;
use crate::run::epilogue::ActiveEpilogue;
use crate::run::patience::event_budget;
use crate::run::repeated_reads::RepeatedReads;

/// What is known of a run when its trace ends, and the records that only the trace needs.
pub(super) struct Sealed {
    has_work: bool,
    /// Whether the record of requests goes on in the epilogue, for the explanations.
    pub(super) explains_work: bool,
    pub(super) has_skipped_epilogue: bool,
    pub(super) endpoints: CallEndpoints,
    pub(super) calls_of_trace: Option<Vec<Exchange>>,
    pub(super) spans_of_trace: Option<SpanTrees>,
}

impl Sealed {
    /// Whether work is open, or a check waits for more than the sealed state shows.
    pub(super) fn needs_epilogue<'r>(&self, run: &'r FinishedRun<'r>, services: &[ServiceEvidence<'r>]) -> bool {
        run.ended_early.is_none()
            && (self.has_work || !OpenQuestions::new(run, services).are_answered_in(&run.ending.sealed))
    }
}

/// Ends the history and the trace of a run. `explains_epilogue` says whether explanations will look at the requests that follow.
pub(super) fn seal<'a>(
    active: ActiveRun<'a>,
    ended_early: Option<End>,
    folder: Option<Folder>,
    explains_epilogue: bool,
) -> (FinishedRun<'a>, Sealed) {
    let scenario = active.scenario;
    let footprint = active.simulation.footprint();
    let ended_early = match ended_early {
        Some(End::Unsupported { .. } | End::Cancelled) => ended_early,
        _ => scenario.refusal_in_probe.clone().or(ended_early),
    };

    let is_draining = ended_early.is_none() && active.life_cycles.open_grace(&active.simulation).is_some();
    let mut finished = FinishedRun::new(active, ended_early, footprint);
    finished.folded_outages = folder.map(Folder::into_outages);
    let has_work = is_draining || !finished.ending.open_work.is_empty() && !scenario.is_probe();

    // The table of idempotency keys is large, and only an epilogue needs it.
    if !has_work && !scenario.follows_writes() {
        finished.simulation.forget_keys();
    }
    let (endpoints, calls_of_trace) = set_aside_calls_of_trace(&mut finished);

    let explains_work = has_work && explains_epilogue;
    let mut spans_of_trace = None;
    if !explains_work {
        finished.spans = finished.simulation.take_spans();
    } else if finished.has_trace() {
        spans_of_trace = finished.simulation.spans_so_far();
    }

    let sealed =
        Sealed { has_work, explains_work, has_skipped_epilogue: false, endpoints, calls_of_trace, spans_of_trace };
    (finished, sealed)
}

/// Runs the epilogue if it is wanted, and then the last checks of real processes.
pub(super) fn finish(run: &mut FinishedRun<'_>, has_epilogue: bool, sealed: &Sealed, is_simulating: fn(bool)) {
    if has_epilogue {
        assert!(sealed.has_work || run.scenario.follows_writes(), "an epilogue needs the table of keys");
        add_epilogue(run, is_simulating);
    } else {
        run.simulation.forget_keys();
        run.ending.is_cut_short |= sealed.has_skipped_epilogue;
    }

    if run.processes.is_some() {
        aftermath::follow_processes(run);
    }
}

/// Lets the system of a sealed run go on until its work is done and no check waits.
fn add_epilogue(run: &mut FinishedRun<'_>, is_simulating: fn(bool)) {
    let simulation = run.simulation.split_off_epilogue(event_budget(run.simulation.events()));
    let (epilogue, spans, is_cut_short) = {
        let services = ServiceEvidence::of_all(run);
        let questions = OpenQuestions::new(run, &services);
        let active = ActiveEpilogue {
            scenario: run.scenario,
            settle: run.settle,
            has_deadline: run.ending.has_deadline,
            simulation,
            injector: run.injector.clone(),
            life_cycles: run.life_cycles.clone(),
            frozen: &run.frozen,
            lost_machines: &run.lost_machines,
            awaited_services: &|state| questions.awaited_services(state),
            unconfirmed_objects: &|state| questions.unconfirmed_objects(state),
            repeated_reads: RepeatedReads::new(run.seed),
            processes: run.processes.as_deref(),
            is_simulating,
        };

        // A probe has to be short, so it follows no work that no check waits for.
        let (epilogue, spans) = active.run(if run.scenario.is_probe() { &[] } else { &run.ending.open_work });

        // Work that is still open matters to the final state only if it can reach a store that is judged.
        let is_cut_short = match (&epilogue.ended_early, &epilogue.work) {
            (None, _) => epilogue.cut_short_by.is_some(),
            (Some(_), Some(work @ FollowedWork { simulation: None, .. })) => {
                !questions.awaited_services(&work.state).is_empty()
            }
            (Some(_), _) => true,
        };
        (epilogue, spans, is_cut_short)
    };

    epilogue.simulation.forget_keys();
    if spans.is_some() {
        run.spans = spans;
        run.has_spans_of_epilogue = true;
    }
    run.ending.is_cut_short = is_cut_short;
    run.ending.epilogue = Some(epilogue);
}

/// Returns the endpoints for the trace, and takes the calls out if only the trace needs them. Checks then see the same run with and
/// without a trace.
fn set_aside_calls_of_trace(run: &mut FinishedRun<'_>) -> (CallEndpoints, Option<Vec<Exchange>>) {
    if !run.has_trace() {
        return (CallEndpoints::default(), None);
    }
    let endpoints = CallEndpoints::of(run.scenario, &run.simulation);
    (endpoints, (!run.scenario.needs_calls()).then(|| run.simulation.take_exchanges()))
}
