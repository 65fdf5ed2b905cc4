//! The findings of a run: one for each expectation of the hypothesis and each service that it concerns.

use partita_check::finding::Finding;
use partita_check::{Expectation, Phase, Verdict, Windows};
use partita_load::History;

use crate::judge::age::judge_against_store;
use crate::judge::agreement::Comparison;
use crate::judge::assertions::judge_assertions;
use crate::judge::cuts::judge_in_parts;
use crate::judge::deadlines::with_silence_at_deadline;
use crate::judge::exercises::Exercises;
use crate::judge::lead::{Judged, Lead, ServiceFinding, Symptom};
use crate::judge::load::judge_load;
use crate::judge::scripts::judge_script;
use crate::judge::served::{Demand, demand_for, windows_of_calls};
use crate::judge::server_errors::with_server_errors;
use crate::judge::shared_objects::judge_together;
use crate::judge::test_commands::{judge_test, own_failure};
use crate::judge::verdicts::decided;
use crate::judge::{accounts, completeness, exits, observations};
use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::observe::endpoints::CallerFilter;
use crate::observe::evidence::{ServiceEvidence, history_evidence};
use crate::observe::finished::FinishedRun;
use crate::observe::load::LoadWindow;

#[derive(Default)]
pub(crate) struct Judgement {
    pub(crate) judged: Vec<Judged>,
    /// The phase of each expectation, and the number of its findings.
    pub(crate) expectations: Vec<(Phase, usize)>,
    /// The findings of an audit, which are not among the others.
    pub(crate) audit: Vec<Finding>,
    pub(crate) exercises: Exercises,
}

/// Judges every expectation, and then whether the run has tested them.
pub(crate) fn judge(run: &FinishedRun<'_>, services: &[ServiceEvidence<'_>]) -> Judgement {
    if let Some(finding) = completeness::interruption(run) {
        return Judgement { judged: vec![automatic(finding)], ..Judgement::default() };
    }
    let scenario = run.scenario;
    let clauses = scenario.hypothesis.clauses();
    let stated = clauses.len() - scenario.context.audit_checks;

    let mut measured = measure_all(run, services, stated);
    let mut exercises = Exercises::default();
    if !scenario.is_probe() {
        for (clause, own) in clauses.iter().zip(&mut measured).take(stated) {
            own.iter_mut().for_each(|it| exercises.account_for(run, services, clause, &mut it.finding));
        }
    }

    let own_failure = own_failure(run, measured.iter().flatten().map(|it| &it.finding));
    let expectations: Vec<_> =
        clauses.iter().zip(&measured).take(stated).map(|(it, own)| (it.phase, own.len())).collect();

    let mut judged = Vec::new();
    for (clause, own) in clauses.iter().zip(measured) {
        judged.extend(own.into_iter().map(|it| decided(run, services, clause, own_failure.as_ref(), it)));
    }
    let of_hypothesis = expectations.iter().map(|(_, count)| count).sum();
    let audit = judged.split_off(of_hypothesis).into_iter().map(|it| it.finding).collect();

    if let Some(finding) = completeness::panic_in_observe(run) {
        return Judgement { judged: vec![automatic(finding)], ..Judgement::default() };
    }
    judged.extend(exits::built_in_finding(run, services).map(automatic));
    judged.extend(completeness::gaps(run).into_iter().map(automatic));
    if judged.is_empty() {
        judged.push(automatic(completeness::without_hypothesis(scenario)));
    }
    if !judged.iter().any(|it| it.finding.is_refuted()) {
        judged.extend(completeness::lost_failure(run).map(automatic));
    }

    // A run that was stopped has not tested its hypothesis, whatever the checks have seen until then.
    assert!(run.ended_early.is_none() || judged.iter().any(|it| it.finding.verdict != Verdict::Holds));
    Judgement { judged, expectations, audit, exercises }
}

/// Decides the finding of an automatic check, which has no clause.
fn automatic(mut finding: Finding) -> Judged {
    finding.decide(&Vec::from_iter(finding.doubts()), None);
    finding.into()
}

/// Returns the findings on each clause, before they are decided. The clauses after the `stated` ones are those of an audit.
fn measure_all(run: &FinishedRun<'_>, services: &[ServiceEvidence<'_>], stated: usize) -> Vec<Vec<Judged>> {
    let mut all = Vec::new();
    let mut is_linearizable = false;
    for (place, clause) in run.scenario.hypothesis.clauses().iter().enumerate() {
        // An audit looks only for refutations. A linearizable history has no weaker anomaly, and that search takes quadratic time.
        if is_linearizable && matches!(clause.what.judged_by, JudgedBy::EachService(Expectation::Consistent(_))) {
            debug_assert!(measure(run, services, clause).iter().all(|it| !it.finding.is_refuted()));
            all.push(Vec::new());
            continue;
        }

        let measured = measure(run, services, clause);
        if place >= stated && matches!(clause.what.judged_by, JudgedBy::EachService(Expectation::Linearizable)) {
            let holds = |it: &Judged| it.finding.verdict == Verdict::Holds && it.finding.not_judged.is_empty();
            is_linearizable = measured.iter().all(holds);
        }
        all.push(measured);
    }
    all
}

fn measure(run: &FinishedRun<'_>, services: &[ServiceEvidence<'_>], clause: &Clause) -> Vec<Judged> {
    let phase = clause.phase;
    let subject = clause.subject();

    let only = match &clause.what.judged_by {
        JudgedBy::EachService(it) => {
            let mut judged = judge_services(services, (phase, it), subject);
            judged.extend(judge_followers(run, services, clause, it));
            return judged;
        }
        JudgedBy::AgainstStore(it, store) => {
            judge_against_store(run, services, (phase, it), subject, store.as_deref())
        }
        JudgedBy::Callers(it) => {
            judge_in_parts(run, clause, |load, windows| judge_callers(load, it, clause, windows))
        }
        JudgedBy::Stores(comparison) => Comparison::new(run, clause, comparison).judge(clause),
        JudgedBy::Script(name) => judge_script(run, clause, &name.value).into(),
        JudgedBy::Test(_) => judge_test(run, clause).into(),
        JudgedBy::Assertions { .. } => judge_assertions(run, clause).into(),
        JudgedBy::Exits(limit) => exits::judge_exits(run, clause, limit.value).into(),
        JudgedBy::Observations(judge) => judge_in_parts(run, clause, |load, windows| {
            observations::assess(load, windows, services, clause, &**judge)
        }),
    };
    vec![only]
}

/// Judges an expectation of data for each service that it concerns.
fn judge_services<'a>(
    services: &[ServiceEvidence<'a>],
    (phase, expectation): (Phase, &Expectation),
    subject: Option<&str>,
) -> Vec<Judged> {
    let concerned = match subject {
        Some(name) => services.iter().filter(|service| service.name() == name).collect(),
        None => concerned(expectation, services),
    };
    let judge = |service: &ServiceEvidence<'a>| {
        let ServiceFinding { finding, trail } = service.judge(phase, expectation);
        let lead = || Lead::Service { service: service.place(), expectation: expectation.clone(), trail };
        Judged { lead: finding.is_refuted().then(lead), finding }
    };
    let mut judged: Vec<_> = concerned.into_iter().map(judge).collect();

    if subject.is_none() {
        judge_together(services, (phase, expectation), &mut judged);
    }
    judged
}

/// Judges the copies behind change feeds. One that gets no write of the judged kind has no finding.
fn judge_followers(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    clause: &Clause,
    expectation: &Expectation,
) -> Vec<Judged> {
    let mut judged = Vec::new();
    for follower in run.scenario.followers_judged_by(clause) {
        let name = run.scenario.services[follower].name.as_str();
        judged.extend(judge_services(services, (clause.phase, expectation), Some(name)));
    }
    judged.retain(|it| it.finding.verdict != Verdict::Inconclusive || !it.finding.not_judged.is_empty());
    judged
}

/// Judges an expectation of how callers were served: all clients, or one client, or the callers of one service.
fn judge_callers(load: LoadWindow<'_>, expectation: &Expectation, clause: &Clause, windows: &Windows) -> Judged {
    let run = load.run;
    let FinishedRun { scenario, recording, recovery, .. } = run;
    let (phase, callers) = (clause.phase, CallerFilter::of(scenario, clause));

    let windows = &*windows_of_calls(load, callers, windows, phase);

    let (finding, lead) = if expectation.is_of_strain() {
        judge_load(load, (expectation, clause), callers.loaded())
    } else {
        let Demand { history, unserved } = demand_for(load, callers, expectation);
        let groups = recording.folded().groups.iter();
        let folded: Vec<_> = groups.filter(|group| callers.contains(scenario, recording, &group.example)).collect();

        let judge = |history: &History| {
            let evidence = history_evidence(scenario, history, windows, recovery.as_ref());
            let finding = Finding::of_demand(expectation, phase, &evidence, (&folded, unserved));
            match scenario.hypothesis.has_deadline(phase) {
                true => with_silence_at_deadline(finding, expectation, history, windows.of(phase)),
                false => finding,
            }
        };
        let finding = match history {
            None => judge(&recording.history),
            Some((history, places)) => judge(&history).renumbered(&places),
        };
        let finding = match (expectation, recovery) {
            (Expectation::Liveness { within }, Some(recovery)) => {
                accounts::of_liveness(finding, run, recovery, *within)
            }
            _ => finding,
        };
        let probes = matches!(expectation, Expectation::Liveness { .. }).then_some(Lead::StuckProbes);
        (finding, probes.or_else(|| symptom(expectation).map(|symptom| Lead::Requests(callers, symptom))))
    };
    let finding = with_server_errors(run, finding);

    Judged { finding: finding.about(observations::subject_of(clause, callers)), lead }
}

const fn symptom(expectation: &Expectation) -> Option<Symptom> {
    match expectation {
        Expectation::Availability { .. } => Some(Symptom::Unanswered),
        Expectation::Latency { at_most, .. } => Some(Symptom::Late(*at_most)),
        Expectation::Degraded { .. } => Some(Symptom::Degraded),
        _ => None,
    }
}

/// Returns the services that an expectation covers: the services that clients call, or all services if clients call none. An
/// expectation about replicas instead covers the services that expose the state it needs, if any do.
fn concerned<'s, 'a>(expectation: &Expectation, services: &'s [ServiceEvidence<'a>]) -> Vec<&'s ServiceEvidence<'a>> {
    let shows: Vec<_> =
        services.iter().filter(|service| expectation.is_of_replicas() && service.shows(expectation)).collect();
    if !shows.is_empty() {
        return shows;
    }
    let is_any_called = services.iter().any(ServiceEvidence::is_called);
    services.iter().filter(|service| service.is_called() == is_any_called).collect()
}
