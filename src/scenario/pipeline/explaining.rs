//! The parts of a result that need the evidence of the services: the causes of findings, the notes and the figures.

use std::collections::BTreeSet;

use partita_check::finding::Finding;
use partita_check::{Figure, Phase};
use partita_kernel::Span;
use partita_load::History;

use crate::explain::cause::Explainer;
use crate::explain::findings::{Check, explain};
use crate::explain::mistakes::mistakes;
use crate::explain::notes::notes;
use crate::explain::process_notes::process_notes;
use crate::explain::words::time::note_on_slowest;
use crate::judge::exercises::Exercises;
use crate::judge::hypothesis::Judgement;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::pipeline::needs::Needs;

/// The fields have the meanings of those of a [`Run`](crate::Run).
#[derive(Default)]
pub(super) struct Explained {
    pub(super) checks: Vec<Check>,
    pub(super) expectations: Vec<(Phase, usize)>,
    pub(super) audit: Vec<Finding>,
    pub(super) exercises: Exercises,
    pub(super) notes: Vec<String>,
    pub(super) mistakes: Vec<String>,
    pub(super) latency_note: Option<String>,
    pub(super) judged_histories: Vec<(String, String, History)>,
    pub(super) waiting_times: Vec<Option<Span>>,
    /// `None` if the caller wants all figures, which the finished run then has.
    pub(super) requested_figures: Option<Vec<Figure>>,
}

pub(super) fn explain_run<'r>(
    run: &'r FinishedRun<'r>,
    services: &[ServiceEvidence<'r>],
    Judgement { judged, expectations, audit, exercises }: Judgement,
    needs: Needs<'_>,
) -> Explained {
    let explainer = Explainer::new(run, &BTreeSet::new());
    let checks = judged.into_iter().enumerate().map(|(check, judged)| {
        let own = run.scenario.context.cleared_faults.get(&check).and_then(|cleared| Explainer::new(run, cleared));
        explain(run, services, own.as_ref().or(explainer.as_ref()), judged)
    });
    let mut explained = Explained {
        checks: checks.collect(),
        expectations,
        audit,
        exercises,
        mistakes: mistakes(run),
        ..Explained::default()
    };

    if needs.explanations {
        let checks = &explained.checks;
        let slowest = explainer.as_ref().and_then(Explainer::slowest_answers);
        explained.latency_note = slowest.map(|(least, shares)| note_on_slowest(least, &shares));
        explained.notes =
            [explained.mistakes.clone(), process_notes(run, services, checks), notes(run, services, checks)].concat();
        explained.notes.extend(explained.latency_note.clone());
        explained.judged_histories = ServiceEvidence::exported(services, checks.iter().map(|check| &check.finding));
    }
    if needs.waiting_times
        && let Some(explainer) = &explainer
    {
        explained.waiting_times = explainer.waiting_times();
    }

    match needs.only_figures {
        Some(names) => explained.requested_figures = Some(run.figures_named(services, names)),
        None => _ = run.figures(services),
    }
    explained
}
