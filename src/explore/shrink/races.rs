//! Shrinking of races, on which the other passes make little progress.
//!
//! The fate of a message depends on its number on its link, so the removal of one operation redraws all later fates, and delta
//! debugging becomes a lottery. These passes buy cheaper tickets: they search again in shorter runs, and try large random cuts
//! under fresh seeds. Both may end at another run that fails in the same way.

use std::collections::BTreeSet;
use std::ops::ControlFlow::{self, Break, Continue};

use partita_kernel::{Draw, Span, SplitMix64};
use partita_scenario::settings::{IndexedSetting, Role, WholeNumber};
use partita_scenario::{Needs, Scenario, scripted};
use serde_json::{Value, json};

use super::edit::{faults, scripts, span_at, with, with_scripts};
use super::parts::idle_faults;
use super::search::Shrinker;
use super::times::end;

/// The cuts may spend this many events for each run of the budget, so 1.5 million by default, and the search half as many.
const EVENTS_PER_RUN: u64 = 750;
const MOST_EVENTS: u64 = 50_000_000;

/// Reading, judging and explaining a candidate take about as long as this many events.
const OVERHEAD: u64 = 400;

/// A scenario with at most this many faults and operations is left to the other passes.
const FEW_PARTS: usize = 8;

/// With more faults and operations than this, the passes try harder.
const UNREADABLE: usize = 30;

/// The lengths of the shorter runs, in thousandths of the original.
const SHORTER: [u64; 2] = [125, 250];

/// The search at one length ends after this many failures.
const ENOUGH_FAILURES: u64 = 4;

/// New seeds are below this number, so that people can type them.
const SEEDS: u64 = 1_000_000;

pub(super) fn is_large(shrinker: &Shrinker<'_>) -> bool {
    shrinker.size().parts() > FEW_PARTS
}

/// `generators` is the original before its load and faults were drawn.
pub(super) fn shrink(shrinker: &mut Shrinker<'_>, generators: Option<&Scenario>) -> ControlFlow<()> {
    idle_faults(shrinker)?;
    search_and_cut(shrinker, generators, 1)?;

    // A story of another anomaly of the same history is better than none. The anomaly of an invariant or a panic names its bug.
    for effort in [2, 4] {
        if shrinker.size().parts() <= UNREADABLE {
            break;
        }
        if !shrinker.named().is_empty() {
            shrinker.accept_any_anomaly();
        }
        search_and_cut(shrinker, generators, effort)?;
    }
    Continue(())
}

fn search_and_cut(shrinker: &mut Shrinker<'_>, generators: Option<&Scenario>, effort: u64) -> ControlFlow<()> {
    let events = shrinker.budget().saturating_mul(EVENTS_PER_RUN).min(MOST_EVENTS) * effort;
    if let Some(generators) = generators {
        search_again(shrinker, generators, events / 4, effort)?;
    }
    shrinker.within(4, |shrinker| cut_at_random(shrinker, events))?;
    Continue(())
}

/// Runs the generators of the original at a fraction of its length under new seeds, and keeps the smallest failure.
fn search_again(shrinker: &mut Shrinker<'_>, original: &Scenario, events: u64, round: u64) -> ControlFlow<()> {
    let mut seeds = SplitMix64::new(shrinker.run.seed ^ round);

    for permille in SHORTER {
        let settle = span_at(&shrinker.best, "/settle").unwrap_or(original.settle);
        let short = original.shortened(permille).with_settle(settle);
        if short.duration >= last_start(&shrinker.index()) {
            break;
        }

        let mut spent = 0;
        let mut failures = 0;
        while spent < events && failures < ENOUGH_FAILURES && is_large(shrinker) {
            if shrinker.is_over() {
                return Break(());
            }
            let needs = Needs { only_checks: Some(&[shrinker.target().check.as_str()]), ..Needs::CAUSES };
            let Ok(run) = short.run_with(seeds.below(SEEDS), needs) else { break };
            spent += run.events + run.facts.epilogue_events + OVERHEAD;

            if shrinker.is_alike(&run) {
                failures += 1;
                let mut candidate = with(&scripted(&run), "/hypothesis", shrinker.best["hypothesis"].clone());
                keep_time_to_recover(shrinker, &mut candidate);
                shrinker.keep(|_| candidate.clone())?;
            }
        }
        end(shrinker)?;
    }
    Continue(())
}

/// Returns the start of the last operation or fault.
fn last_start(index: &IndexedSetting<'_>) -> Span {
    index.with_role(Role::Start).filter_map(IndexedSetting::span).max().unwrap_or_default()
}

fn keep_time_to_recover(shrinker: &Shrinker<'_>, candidate: &mut Value) {
    let duration = span_at(candidate, "/duration").unwrap_or_default();
    candidate["duration"] = json!(duration.max(shrinker.preserved.shortest).to_string());
}

#[derive(Clone, Copy)]
enum Move {
    RemovePrefix,
    RemoveInterval,
    DropOperations,
    DropFaults,
}

/// Tries random cuts, with an equal share of the events for each kind. Only the successful ones count as runs of the budget.
fn cut_at_random(shrinker: &mut Shrinker<'_>, events: u64) -> ControlFlow<()> {
    let mut spent =
        [Move::RemovePrefix, Move::RemoveInterval, Move::DropOperations, Move::DropFaults].map(|it| (it, 0));
    let share = events / spent.len() as u64;
    let mut draws = SplitMix64::new(shrinker.run.seed ^ events);

    while let Some((next, events)) =
        spent.iter_mut().filter(|(_, events)| *events < share).min_by_key(|(_, events)| *events)
    {
        if !is_large(shrinker) {
            break;
        }
        let mut candidate = next.applied(shrinker, &mut draws);
        keep_time_to_recover(shrinker, &mut candidate);
        if draws.below(2) == 0 {
            candidate["seed"] = json!(draws.below(SEEDS));
        }

        let (cost, fails) = shrinker.glance(&candidate)?;
        *events += cost + OVERHEAD;
        if fails && shrinker.fails(candidate)? {
            end(shrinker)?;
            idle_faults(shrinker)?;
        }
    }
    Continue(())
}

impl Move {
    fn applied(self, shrinker: &Shrinker<'_>, draws: &mut SplitMix64) -> Value {
        let best = &shrinker.best;
        let index = shrinker.index();
        let duration = last_start(&index).as_nanos().max(20);
        let percent = draws.log_uniform(8, 100);

        match self {
            Self::RemovePrefix => without_interval(&index, Span::ZERO, Span::from_nanos(draws.below(duration))),
            Self::RemoveInterval => {
                let length = draws.log_uniform(duration / 20, duration * 3 / 4);
                without_interval(&index, Span::from_nanos(draws.below(duration - length)), Span::from_nanos(length))
            }
            Self::DropFaults => {
                with(best, "/faults", faults(best).filter(|_| draws.below(150) >= percent).cloned().collect())
            }
            Self::DropOperations => {
                let history = shrinker.run.history();
                let named = shrinker.named().into_iter().map(|index| &history.operations[index]);
                let named: BTreeSet<_> =
                    named.map(|it| (history.clients[it.client as usize].as_str(), Some(it.number))).collect();

                let mut operations = scripts(best);
                operations.retain(|(client, it)| {
                    named.contains(&(client.as_str(), it["number"].as_count())) || draws.below(100) >= percent
                });
                with_scripts(best, &operations)
            }
        }
    }
}

/// Removes an interval of time and closes the gap. A fault that reaches into the interval gets shorter.
fn without_interval(index: &IndexedSetting<'_>, from: Span, length: Span) -> Value {
    let until = from + length;
    let moved = |time: Span| if time < until { time.min(from) } else { time - length };
    let mut cut = index.retime(&|event, setting, time| {
        let Some(start) = event.span_for(Role::Start) else { return Some(time) };
        let has_length = event.span_for(Role::FaultLength) > Some(Span::ZERO);
        match setting.role {
            Some(Role::Start) => (has_length || !(from..until).contains(&start)).then(|| moved(start)),
            Some(Role::FaultLength) if has_length => {
                Some(moved(start + time) - moved(start)).filter(|left| !left.is_zero())
            }
            Some(Role::Instant) => Some(moved(time)),
            _ => Some(time),
        }
    });

    let duration = moved(span_at(index.value, "/duration").unwrap_or_default());
    cut["duration"] = json!(duration.to_string());
    cut
}

#[cfg(test)]
mod tests {
    use super::super::tests::standard_outline;
    use super::*;

    #[test]
    fn a_cut_closes_its_gap() {
        let scenario = |duration: &str, operations: &[&str], faults: &[(&str, &str)]| {
            let script: Vec<_> = operations.iter().map(|at| json!({ "at": at })).collect();
            let faults: Vec<_> =
                faults.iter().map(|(at, lasts)| json!({ "id": "x", "pause": { "at": at, "for": lasts } })).collect();
            json!({ "duration": duration, "clients": { "a": { "operations": { "script": script } } }, "faults": faults })
        };
        let long = scenario("10s", &["1s", "3s", "7s"], &[("0s", "9s"), ("3s", "1s"), ("4s", "3s"), ("8s", "1s")]);

        let cut =
            without_interval(&IndexedSetting::of(&long, &standard_outline()), Span::from_secs(2), Span::from_secs(3));
        assert_eq!(cut, scenario("7s", &["1s", "4s"], &[("0s", "6s"), ("2s", "2s"), ("5s", "1s")]));
    }
}
