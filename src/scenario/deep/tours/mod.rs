//! The search among real processes, whose boots cost seconds. So one boot has many short episodes of faults: a *tour*.
//!
//! A tour is not drawn in advance. It watches the run, and adds each operation and each fault when its moment has come: a crash at
//! a chosen system call, or the end of an outage once the failover is over. All of those have plain instants, so the resolved scenario
//! repeats the run without a tour.
//!
//! | file | job |
//! |---|---|
//! | `attacks` | the kinds of episode, and the services that each suits |
//! | `state` | the records that the files below share |
//! | `guide` | the passing of time, and the start and end of faults |
//! | `callers` | operations: bursts, the wait for an answer, and the reads after an episode |
//! | `commands` | the pace of operations that run commands |
//! | `episodes` | outages, and the other episodes that aim at no system call |
//! | `aiming` | crashes and errors of the disk at chosen system calls |

mod aiming;
mod attacks;
mod callers;
mod commands;
mod episodes;
mod guide;
mod state;

use std::ops::ControlFlow::{Break, Continue};

use partita_check::{Expectation, Phase};
use partita_fault::NodeEffect;
use partita_host::{DiskFault, End, Step};
use partita_kernel::Span;
use serde_json::json;

use crate::deep::dice::Dice;
use crate::deep::draft::{self, Draft};
use crate::deep::load;
use crate::model::deep::{LoadAfter, TourPlan, TourTarget};
use crate::model::hypothesis::Clause;
use crate::model::processes::effect_on_nodes;
use crate::model::scenario::Scenario;
use crate::run::active::ActiveRun;
use attacks::{Attack, Episode};
use guide::{Flow, Guide, Stop};
use state::Series;

const EPISODES: usize = 12;

/// The first seed is short, so that a common bug is cheap to find and to shrink. So are most seeds of a file with a check of its
/// own, which sees only the damage that no later episode has repaired.
const FEW_EPISODES: usize = 3;

/// A tour may make this many system calls, or as many as a few boots do. Its last episode comes on top.
const MOST_CALLS: u64 = 250_000;
const MOST_BOOTS: u64 = 4;

/// A seed that judges the recovery sends as many operations after its last outage as the file's own run has, up to the first number. It
/// sends more if the expected availability needs them, up to the second.
const USUAL_OPERATIONS_AFTER: u64 = 100;
const MOST_OPERATIONS_AFTER: u64 = 1_000;

/// A command makes many requests, and takes seconds.
const USUAL_COMMANDS_AFTER: u64 = 2;

/// If a hunt judges an expectation although it depends on the load, returns the number of operations that it needs for a verdict.
/// That is so for the availability of real processes after their recovery.
fn operations_to_judge(scenario: &Scenario, clause: &Clause) -> Option<u64> {
    const WHOLE_PPB: u64 = 1_000_000_000;
    let (Phase::After, Some(&Expectation::Availability { at_least })) = (clause.phase, clause.expectation()) else {
        return None;
    };

    let needed = if at_least < WHOLE_PPB { WHOLE_PPB.div_ceil(WHOLE_PPB - at_least) } else { 1 };
    let is_judged = scenario.has_processes() && scenario.clients.iter().any(|it| callers::is_driven(scenario, it));
    (is_judged && needed <= MOST_OPERATIONS_AFTER).then_some(needed)
}

pub(super) fn judges_as_recovery(scenario: &Scenario, clause: &Clause) -> bool {
    operations_to_judge(scenario, clause).is_some()
}

/// Prepares a draft for the tour of a seed.
pub(super) fn plan(draft: &mut Draft<'_>, seed: u64) -> TourPlan {
    let base = draft.base;
    let mut clients = base.resolved["clients"].clone();
    let mut rate = 0.0;
    for client in base.clients.iter().filter(|client| callers::is_driven(base, client)) {
        rate += load::own_rate(base, client);

        // The tour starts their operations, so the estimate of memory must not count those of the file.
        clients[&client.name]["arrivals"] = json!({ "poisson": "1/s" });
    }
    commands::choose_drivers(base, seed, &mut clients);
    draft.set_load(clients, base.duration);

    let expectations = base.written_expectations().into_iter();
    let after =
        Vec::from_iter(expectations.filter(|(_, it)| judges_as_recovery(base, it)).map(|(written, _)| written));
    let has_other_checks = draft.file["hypothesis"]["always"].as_array().is_some_and(|all| !all.is_empty());
    let mut load_after = None;
    if !after.is_empty() && (seed.is_multiple_of(2) || !has_other_checks) {
        draft.file["hypothesis"]["after"] = json!({ "within": base.hypothesis.within.to_string(), "hold": &after });
        let interval = Span::from_nanos((1e9 / rate.clamp(10.0, 1e3)) as u64);
        let usual = ((rate * base.duration.as_nanos() as f64 / 1e9) as u64).clamp(20, USUAL_OPERATIONS_AFTER);
        let runs_commands = base.clients.iter().any(|client| !base.commands_of(client).is_empty());
        let usual = if runs_commands { USUAL_COMMANDS_AFTER } else { usual };
        let needed = base.hypothesis.clauses().iter().filter_map(|clause| operations_to_judge(base, clause));
        let operations = needed.fold(usual, u64::max);
        load_after = Some(LoadAfter { operations, interval });
    }

    let mut targets = Vec::new();
    for target in draft::targets(base, draft.search) {
        let service = base.services.iter().position(|it| it.name == target.name).expect("a target is a service");
        targets.push(TourTarget { service, disk_errors: disk_errors_of(base, &target.name) });
    }
    let turn = if !after.is_empty() && has_other_checks { seed / 2 } else { seed };
    TourPlan { turn, targets, stretch: (draft.search.scope.time_factor * 1_000.0) as u64, load_after }
}

/// Returns the failing syncs, reads and writes that a file has for a service.
fn disk_errors_of(base: &Scenario, service: &str) -> Vec<DiskFault> {
    let effects = base.unmuted_faults().map(|it| &it.what).chain(base.nemeses.iter().map(|it| &it.nemesis.what));
    let mut errors = Vec::new();
    for (targets, effect) in effects.filter_map(effect_on_nodes) {
        if let NodeEffect::Disk(error @ (DiskFault::FailedSync { .. } | DiskFault::Errors { .. })) = effect
            && base.may_select(&targets, service)
            && !errors.contains(&error)
        {
            errors.push(error);
        }
    }
    errors
}

/// Leads a run through its tour, if it has one. Returns why the run has ended, if it has.
pub(crate) fn lead<'a>(
    run: &mut ActiveRun<'a>,
    next_step: &mut dyn FnMut(&mut ActiveRun<'a>) -> Step,
) -> Option<End> {
    let plan = run.scenario.tour.as_deref()?;
    let mut guide = Guide::new(run, plan, next_step);
    let stop = guide.make_tour().break_value();
    guide.finish();

    match stop {
        Some(Stop::RunEnded(end)) => Some(end),
        Some(Stop::Suspicious) | None => None,
    }
}

/// Returns the episodes of a seed. The seeds end with each of the possible ones in turn.
fn itinerary(scenario: &Scenario, plan: &TourPlan, seed: u64) -> Vec<Episode> {
    let mut possible = attacks::possible_episodes(scenario, plan);
    if plan.load_after.is_some() {
        let rank = |episode: &Episode| Attack::OUTAGES.iter().position(|&attack| attack == episode.attack);
        possible.retain(|episode| rank(episode).is_some());

        // The outage of a service that others need breaks the most connections.
        possible.sort_by_key(|episode| (scenario.services[episode.service].what.calls().len().min(1), rank(episode)));
    }
    if possible.is_empty() {
        return Vec::new();
    }

    if plan.load_after.is_some() {
        // Each of two outages comes once with load and once without.
        let first = (plan.turn % possible.len() as u64) as usize * 2;
        return [0, 0, 1, 1].map(|offset| possible[(first + offset) % possible.len()]).to_vec();
    }

    let has_script = scenario.hypothesis.clauses().iter().any(|it| it.what.judged_by.is_final_script());
    let count = if plan.turn == 0 || has_script && plan.turn % 4 != 3 { FEW_EPISODES } else { EPISODES };
    let last = possible[(plan.turn % possible.len() as u64) as usize];

    let mut dice = Dice::new(seed, "itinerary");
    let (overlaps, single): (Vec<_>, Vec<_>) = possible.into_iter().partition(|it| it.attack.is_overlap());
    let overlapping = if overlaps.is_empty() { 0 } else { (count - 1) / 3 };

    // Each seed goes on in the list where the one before has stopped, so that few seeds have all attacks.
    let taken = count - 1 - overlapping;
    let first = (plan.turn % single.len().max(1) as u64) as usize * taken;
    let mut episodes = Vec::from_iter(single.iter().cycle().skip(first).take(taken).copied());
    episodes.extend((0..overlapping).map(|_| dice.pick(&overlaps)));
    if plan.turn > 0 {
        dice.shuffle(&mut episodes);
    }
    episodes.push(last);
    episodes
}

impl Guide<'_, '_> {
    fn make_tour(&mut self) -> Flow {
        let episodes = itinerary(self.scenario, self.plan, self.run.seed);
        let budget = MOST_CALLS.max(MOST_BOOTS * self.system_calls());
        let last_call = self.system_calls() + budget;
        self.learn_what_is_answered()?;

        let Some((&last, earlier)) = episodes.split_last() else { return self.burst(20, self.scenario.duration) };
        if let Some(load) = self.plan.load_after {
            // The last recovery has to be conclusive by itself. The earlier ones only add the failures of their first requests.
            let brief = LoadAfter { operations: load.operations.div_ceil(10), ..load };
            for (place, &episode) in earlier.iter().enumerate() {
                self.test_recovery(episode, place.is_multiple_of(2), brief)?;
            }
            return self.test_recovery(last, false, load);
        }

        // Traffic after a fault may repair its damage, such as a stale cache, before the final checks see it.
        let ends_in_fault = self.replicas(last.service).len() == 1 || self.dice.one_in(2);
        let place_of_series = if self.plan.turn == 0 { earlier.len() } else { self.dice.between(0, 2) as usize };

        for place in 0..=earlier.len() {
            if place == place_of_series {
                self.aim_at_all_disks(Series::of_turn(self.plan.turn), self.system_calls() + budget * 2 / 3)?;
            }
            if let Some(&episode) = earlier.get(place)
                && self.system_calls() < last_call
            {
                self.attack(episode)?;
                self.recover()?;
            }
        }

        self.attack(last)?;
        if ends_in_fault { Continue(()) } else { self.recover() }
    }

    fn attack(&mut self, episode: Episode) -> Flow {
        let Episode { attack, service } = episode;
        let is_pointless = attack.needs_disk() && !self.uses_disk(service)
            || attack == Attack::LongKill && self.episodes.contains(&episode);
        if is_pointless {
            return Continue(());
        }
        if self.run.is_cancelled() {
            return Break(Stop::RunEnded(End::Cancelled));
        }

        self.episodes.push(episode);
        match attack {
            Attack::Cut | Attack::Pause | Attack::PowerLoss | Attack::Kill if self.may_fail_over(service) => {
                self.take_out_each_replica(episode)
            }
            Attack::FullDisk => self.aim(service, Series::ONE_FULL_DISK, u64::MAX),
            Attack::Deployment => self.deploy(service),
            Attack::WrongClock => self.step_clock(service),
            Attack::CallerDies => self.kill_caller_in_outage(service),
            Attack::SecondReplica => self.take_out_two_replicas(service),
            Attack::Cut
            | Attack::Pause
            | Attack::PowerLoss
            | Attack::Kill
            | Attack::LongKill
            | Attack::Resets
            | Attack::Delay
            | Attack::PowerLossOfAll
            | Attack::SlowDisk
            | Attack::StalledDisk => self.hold_fault(episode),
        }
    }
}
