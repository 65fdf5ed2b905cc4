//! Some requests are bad, and the others must not suffer: one slow endpoint, one client that exhausts a shared limit, and the jobs of
//! a shard that hangs. The fault stays on, and only isolation is judged.

use std::collections::BTreeSet;
use std::ops::Range;

use partita_check::Phase;
use partita_host::EndpointId;
use partita_kernel::Span;
use partita_scenario::duration;
use partita_scenario::settings::design::{Concern, LimitSize, Pacing, ServiceFacts, StatedExpectation};
use serde_json::json;

use super::candidate::{Candidate, missed};
use super::claims::{FAIR_FACTOR, goals_of_flow, neighbours};
use super::contacts::Occupation;
use super::control::{Control, LONGEST_WINDOW};
use super::experiment::{Experiment, LONGEST_TIMER, Mode, Place, Stage, Strength, Target};
use super::goal::{Goal, Level, Purpose, Scope};
use super::objectives::DEFAULT_LIMIT;
use super::result::{ExperimentReport, Mechanism, Obstacle, Question, WeaknessId};
use super::setup::Setup;
use super::shared_limits::factor_to_exhaust;
use super::suspicion::{is_deteriorating, is_suspect};
use super::table::{OVERLOAD, factor, nodes_of_shard, slow_delay, within_timeout};
use super::timeline::{seconds, whole_seconds};
use super::timers::{Horizon, Timers, with_margin};

/// An aimed surge is left out if it needs more than this many times the load of all clients.
const LARGEST_TOTAL_LOAD: f64 = 10.0;
/// Outlier detection may by chance send the noisy client and the others to different replicas.
const SEEDS_OF_SURGE: u64 = 3;
/// Random arrivals fill a small limit now and then from this utilisation on.
const NEARLY_FULL: f64 = 0.25;

/// Returns the experiments, which follow from the `planned` ones on whole services and clients.
pub(super) fn experiments(control: &Control, planned: &[Experiment]) -> Vec<Experiment> {
    let mut experiments = Vec::new();
    for usual in planned.iter().filter(|experiment| experiment.stage != Stage::Brief) {
        match (usual.mode, usual.place) {
            (Mode::Slow, Place::Service(service)) => experiments.extend(slow_endpoints(control, usual, service)),
            (Mode::Surge, Place::Client(client)) => experiments.extend(aimed_surge(control, usual, client)),
            (Mode::Surge, Place::Load) => experiments.extend(surge_of_major_client(control, usual, planned)),
            (Mode::ShardHang, _) => experiments.push(Experiment { mode: Mode::ShardJobs, ..usual.clone() }),
            _ => {}
        }
    }

    experiments.retain_mut(|experiment| {
        let Some(window) = goals(control, experiment).iter().map(|goal| control.window_for(goal)).min() else {
            return false;
        };
        experiment.stage = Stage::Only;
        experiment.length = experiment.wait.max(experiment.reaction) + window.max(experiment.hold);
        true
    });
    experiments.sort_by_key(|experiment| experiment.mode);
    experiments
}

/// Returns an experiment for each endpoint of a service whose slow answers can fill a pool or the workers of a caller.
fn slow_endpoints(control: &Control, slow: &Experiment, index: usize) -> Vec<Experiment> {
    let facts = control.facts();
    let service = &facts.services[index];
    let reached = facts.flows.iter().flat_map(|flow| &flow.endpoints);
    let endpoints: BTreeSet<_> = reached.filter(|(of, _)| *of == index).collect();

    let is_on_path = |other: usize| other == index || service.upstream.contains(&other);
    let limits = facts.limits.iter().filter(|limit| is_on_path(limit.owner) && limit.callee.is_none_or(is_on_path));
    let sizes = limits.filter_map(|limit| match limit.size {
        LimitSize::Concurrent(size) => Some(size * facts.services[limit.owner].running as f64),
        LimitSize::PerSecond(_) => None,
    });
    let Some((smallest, largest)) = sizes.clone().reduce(f64::min).zip(sizes.reduce(f64::max)) else {
        return Vec::new();
    };

    let mut experiments = Vec::new();
    for endpoint @ (_, name) in endpoints {
        // The flows that never reach the service are already judged when all of it is slow.
        if !facts.flows.iter().any(|flow| flow.reaches.contains(&index) && !flow.endpoints.contains(endpoint)) {
            continue;
        }

        let rate = control.contacts.usage(index, Occupation::Endpoint(EndpointId::new(name))).per_second;
        for (delay, hold) in filling_delays(service, rate, smallest..largest) {
            let reaction = Timers { control, experiment: slow, horizon: Horizon::Brief }.reaction().max(hold);
            experiments.push(Experiment {
                mode: Mode::SlowEndpoint,
                target: Target::Endpoint(name.clone()),
                strength: Strength::Time(delay),
                reaction,
                hold,
                wait: facts.time_to_mask.unwrap_or(reaction),
                ..slow.clone()
            });
        }
    }
    experiments
}

/// Returns the delays with which calls at this rate can fill limits of these sizes, each with the time for which it holds a request.
fn filling_delays(service: &ServiceFacts, rate: f64, sizes: Range<f64>) -> Vec<(Span, Span)> {
    let timeout = service.waits.attempt.min(LONGEST_TIMER);
    let filling = whole_seconds((OVERLOAD * sizes.end / rate).min(seconds(timeout)));
    let answered = filling.min(within_timeout(timeout)).max(slow_delay(service));

    // Beyond the timeout a breaker may open, but each retry holds the request once more.
    let mut delays = vec![(answered, answered)];
    if rate * seconds(answered) < sizes.end {
        delays.push((with_margin(timeout), service.waits.hold.min(LONGEST_TIMER)));
    }

    delays.retain(|&(_, hold)| rate * seconds(hold) >= NEARLY_FULL * sizes.start);
    delays.into_iter().map(|(delay, hold)| (delay, whole_seconds(seconds(hold)))).collect()
}

/// Returns the aimed surge of the client that has most of the load, and so has no usual surge of its own.
fn surge_of_major_client(control: &Control, of_all: &Experiment, planned: &[Experiment]) -> Option<Experiment> {
    let mut clients = control.facts().clients.iter().enumerate();
    let (client, facts) = clients.find(|&(client, facts)| {
        let has_load = control.rate(&Scope::of_client(control.facts(), client).flows) > 0.0;
        facts.pacing == Pacing::Open && has_load && planned.iter().all(|it| it.place != Place::Client(client))
    })?;

    let usual = Experiment {
        part: facts.name.clone(),
        place: Place::Client(client),
        target: Target::Clients(vec![facts.name.clone()]),
        strength: Strength::Factor(1.0),
        ..of_all.clone()
    };
    aimed_surge(control, &usual, client)
}

/// Returns a surge of a client that exhausts the first limit that it shares, unless its usual surge already does.
fn aimed_surge(control: &Control, usual: &Experiment, client: usize) -> Option<Experiment> {
    let Strength::Factor(usual_factor) = usual.strength else { return None };
    let needed = factor_to_exhaust(control, client)?;
    let share = control.rate(&Scope::of_client(control.facts(), client).flows) / control.total_rate();

    let is_useful = needed.round() > usual_factor && 1.0 + (needed - 1.0) * share <= LARGEST_TOTAL_LOAD;
    is_useful.then(|| Experiment { mode: Mode::AimedSurge, strength: factor(needed.round()), ..usual.clone() })
}

fn goals(control: &Control, experiment: &Experiment) -> Vec<Goal> {
    let facts = control.facts();
    match (experiment.place, &experiment.target) {
        (Place::Client(client), _) => neighbours(control, client),
        (Place::Service(service), Target::Endpoint(name)) => {
            let slow = (service, name.clone());
            let bystanders = (0..facts.flows.len()).filter(|&flow| !facts.flows[flow].endpoints.contains(&slow));
            let goals = bystanders.flat_map(|flow| goals_of_flow(control, flow, |_| Level::Weakness));
            goals.map(|goal| if goal.is_stated() { goal } else { goal.at_most(Level::Note) }).collect()
        }
        (Place::Service(service), &Target::Shard(shard)) => fair_share_of_jobs(control, service, shard),
        _ => Vec::new(),
    }
}

/// Returns the stated limits on the time until a job is done, each with that time.
fn deadlines_of_jobs(control: &Control) -> impl Iterator<Item = (&StatedExpectation, Span)> {
    let stated = control.facts().expectations.iter().filter(|it| matches!(it.phase, Phase::Always | Phase::During));
    stated.filter_map(|it| Some((it, duration(it.written["notified"]["within"].as_str()?).ok()?)))
}

/// Returns the goals that a shard which hangs delays little more than its own jobs.
fn fair_share_of_jobs(control: &Control, service: usize, shard: usize) -> Vec<Goal> {
    let facts = control.facts();
    let nodes = nodes_of_shard(&facts.services[service], shard);
    let of_calls = control.contacts.rate(&nodes) / control.contacts.rate(&facts.services[service].nodes);
    let fair =
        (0..facts.flows.len()).map(|flow| control.contacts.share_hit(flow, &nodes, 1.0)).fold(of_calls, f64::max);

    let mut goals = Vec::new();
    for (stated, _) in deadlines_of_jobs(control) {
        let mut written = stated.written.clone();
        let limit = &mut written["notified"]["at_least"];
        let percent = limit.as_str().and_then(|text| text.trim_end_matches('%').parse::<f64>().ok());
        let usual = percent.map(|percent| percent / 100.0).or(limit.as_f64()).unwrap_or(1.0);

        let in_time = (100.0 * (usual - FAIR_FACTOR * fair - DEFAULT_LIMIT)).floor();
        if in_time >= 10.0 {
            *limit = json!(format!("{in_time}%"));
            goals.push(Goal::check(written, Concern::Backlog, Purpose::Stated));
        }
    }
    goals
}

pub(super) fn setup(control: &Control, experiment: &Experiment) -> Setup {
    let mut setup = Setup { stays: true, ..control.setup(experiment) };

    // The healing after the load would rescue the late jobs.
    if experiment.mode == Mode::ShardJobs {
        let longest = deadlines_of_jobs(control).map(|(_, time)| time).max().unwrap_or_default();
        let settle = json!((longest + Span::from_secs(1)).to_string());
        let edits = [("/heal", json!("nothing")), ("/settle", settle), ("/settle_is_deadline", json!(true))];
        setup.edits = edits.map(|(pointer, value)| (pointer.to_owned(), value)).into();
    }
    setup
}

pub(super) fn conduct(control: &Control, report: &mut ExperimentReport) -> Result<Option<Candidate>, Obstacle> {
    let experiment = &report.experiment;
    let goals = goals(control, experiment);
    let first = setup(control, experiment).checking(Phase::During, &goals);
    let (mechanism, seeds) = match experiment.mode {
        Mode::AimedSurge => (Mechanism::Surge, SEEDS_OF_SURGE),
        Mode::SlowEndpoint => (Mechanism::Endpoint, 1),
        _ => (Mechanism::Shard, 1),
    };

    for step in 0..seeds {
        let mut run = control.runner.measure(Setup { seed: first.seed.wrapping_add(step), ..first.clone() })?;
        if !run.had_effect {
            return Err(Obstacle::NoEffect);
        }

        // A rare flow fills a window of its own only if it has suffered, and a line that still grows gets time to reach the timeouts.
        let patience = control.facts().clients.iter().map(|client| client.timeout).max().unwrap_or_default();
        let mut window = Span::ZERO;
        for goal in &goals {
            if is_suspect(control, &run, Phase::During, goal) {
                window = window.max(control.window_for(goal));
            } else if is_deteriorating(control, &run, goal) {
                window = window.max(control.window_for(goal)).max(patience.times(4).min(LONGEST_WINDOW));
            }
        }
        let duration = first.window(Phase::During).start + window;
        if duration > run.setup.duration {
            run = control.runner.measure(Setup { duration, ..run.setup })?;
        }

        report.questions.insert(Question::Isolation);
        report.curve = control.curve(&run, None, None);
        report.harmed = control.harmed_flows(&run, &run.setup.window(Phase::During));
        if let Some(goal) = missed(&run, Phase::During, &goals).first() {
            let id = WeaknessId { question: Question::Isolation, part: experiment.part.clone(), mechanism };
            return Ok(Candidate::new(control, id, &run, Phase::During, goal));
        }
    }
    Ok(None)
}
