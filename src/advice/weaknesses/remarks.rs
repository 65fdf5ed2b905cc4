//! What a reader has to know about how a design was judged, and what was left out.

use partita_check::{Phase, Verdict};
use partita_kernel::Span;
use partita_scenario::duration;
use partita_scenario::settings::WholeNumber;
use partita_scenario::settings::design::{Concern, DesignFacts, Pacing};

use super::contacts::Occupation;
use super::control::Control;
use super::experiment::{LONGEST_TIMER, Mode};
use super::goal::Level;
use super::objectives;
use super::result::{ExperimentReport, Obstacle, Remark};
use super::setup::Peaks;
use super::table::has_processes;
use super::timeline::{seconds, whole_seconds};
use super::timers::{SHORTEST_FAULT, USUAL_MAX_POLL, time_to_grow};

/// A queue that holds the messages of this time needs no remark.
const LONGEST_BUFFER: Span = Span::from_secs(24 * 60 * 60);

/// `written` has the facts of the file, before its autoscalers have settled.
pub(super) fn remarks(control: &Control, written: &DesignFacts, experiments: &[ExperimentReport]) -> Vec<Remark> {
    let facts = control.facts();
    let has_own_faults = experiments.iter().any(|report| report.experiment.mode == Mode::OwnFaults);
    let mut remarks = Vec::from_iter((facts.has_listed_faults && !has_own_faults).then_some(Remark::FaultsLeftOut));
    remarks.extend(facts.has_generated_faults.then_some(Remark::GeneratedFaultsLeftOut));

    let resized =
        facts.services.iter().zip(&written.services).filter(|(settled, written)| settled.running != written.running);
    let resized: Vec<_> = resized.map(|(service, _)| (service.name.clone(), service.running)).collect();
    if !resized.is_empty() {
        remarks.push(Remark::Settled(resized));
    }
    if experiments.is_empty() {
        return remarks;
    }

    if !objectives::strict(facts).is_empty() {
        remarks.push(Remark::Capped);
    }

    let mut goals = control.goals_in(Phase::During);
    if !goals.any(|goal| matches!(goal.concern(), None | Some(Concern::Answers { .. }))) {
        remarks.push(Remark::NoObjectives);
    }

    let goals = objectives::of_file(facts);
    let checks = goals.iter().filter_map(|(_, goal)| control.run.finding(Phase::Always, goal));
    let mut set_aside: Vec<_> =
        checks.filter(|it| it.verdict != Verdict::Holds && !it.is_doubted).map(|it| it.check.clone()).collect();
    set_aside.dedup();
    if !set_aside.is_empty() {
        remarks.push(Remark::SetAside(set_aside));
    }

    let ineffective = experiments.iter().filter(|report| matches!(report.obstacle, Some(Obstacle::NoEffect))).count();
    remarks.extend((ineffective > 0).then_some(Remark::NoEffect(ineffective)));
    remarks.extend(control.runner.design.peaks.map(|peaks| Remark::Schedule { stays_at_peak: peaks == Peaks::Held }));

    let idle: Vec<_> = facts.services.iter().filter(|it| !it.is_used).map(|it| it.name.clone()).collect();
    if !idle.is_empty() {
        remarks.push(Remark::Idle(idle));
    }

    let rare: Vec<_> = (0..facts.flows.len()).filter(|&flow| is_untested(control, flow)).collect();
    if !rare.is_empty() {
        remarks.push(Remark::RareFlows(rare));
    }

    let programs = facts.services.iter().filter(|it| it.declaration.is_program && !it.declaration.calls.is_empty());
    let programs: Vec<_> = programs.map(|it| it.name.clone()).collect();
    if !programs.is_empty() {
        remarks.push(Remark::UntracedCalls(programs));
    }

    remarks.extend(unawaited_timers(facts));
    remarks.extend(limits_beyond_outages(control, experiments));
    if has_processes(facts) {
        remarks.push(Remark::Processes);
    } else if facts.clients.iter().all(|client| client.pacing != Pacing::Open) {
        remarks.push(Remark::NoSurge);
    }
    remarks
}

fn unawaited_timers(facts: &DesignFacts) -> Vec<Remark> {
    let mut slow = Vec::new();
    let mut polling = Vec::new();
    for service in facts.services.iter().filter(|service| service.is_used) {
        let max_poll = service.declaration.max_poll.unwrap_or_default();
        let timers = [
            service.probe_time,
            service.failover_time,
            service.lease,
            service.redelivery,
            service.waits.hold,
            service.counted_time,
            service.declaration.session_timeout,
            max_poll,
            time_to_grow(service),
        ];

        if timers.into_iter().any(|timer| timer > LONGEST_TIMER) {
            slow.push(service.name.clone());
        }
        if max_poll == USUAL_MAX_POLL {
            polling.push(service.name.clone());
        }
    }

    let mut remarks = Vec::from_iter((!slow.is_empty()).then_some(Remark::LongTimers(slow, LONGEST_TIMER)));
    remarks.extend((!polling.is_empty()).then_some(Remark::UsualMaxPoll(polling)));
    remarks
}

/// Returns the queues that would have filled, and the autoscalers that would have shrunk, if an outage behind them had been longer.
fn limits_beyond_outages(control: &Control, experiments: &[ExperimentReport]) -> Vec<Remark> {
    let services = &control.facts().services;
    let mut remarks = Vec::new();
    for (index, service) in services.iter().enumerate() {
        let outages = experiments.iter().map(|report| &report.experiment).filter(|experiment| {
            experiment.mode == Mode::Down
                && experiment.service().is_some_and(|it| services[it].upstream.contains(&index))
        });
        let Some(longest) = outages.map(|experiment| experiment.length).max() else { continue };
        let settings = &control.runner.design.resolved["services"][&service.name];

        let mut parts = settings.as_object().into_iter().flat_map(|it| it.values());
        if service.declaration.is_queue()
            && let Some(capacity) = parts.find_map(|part| part["capacity"].as_count())
        {
            let rate: f64 =
                service.consumers.iter().map(|&it| control.contacts.usage(it, Occupation::Messages).per_second).sum();
            let lasts = whole_seconds((capacity as f64 / rate).min(seconds(LONGEST_BUFFER)));
            if longest < lasts && lasts < LONGEST_BUFFER {
                remarks.push(Remark::Buffer { queue: service.name.clone(), lasts });
            }
        }

        let scale = &settings["scale"];
        if let Some(after) = scale["stabilize_down"].as_str().and_then(|text| duration(text).ok())
            && let Some(min) = scale["min"].as_count()
            && min < service.running as u64
            && longest < after
        {
            remarks.push(Remark::UnawaitedScaleIn { service: service.name.clone(), after, min });
        }
    }
    remarks
}

/// Whether a flow is too rare for a window, or belongs to a job or a script that sends nothing while the faults last.
fn is_untested(control: &Control, flow: usize) -> bool {
    let facts = control.facts();
    let is_finite = facts.clients[facts.flows[flow].client].pacing == Pacing::Finite;
    let exposed = control.run.timeline.tally(&[flow], None, &(control.start..control.start + SHORTEST_FAULT)).due;
    is_finite && exposed == 0 || control.default_goals(Phase::During, flow, Level::Note).is_empty()
}
