//! The built-in checks of whether a run tested its hypothesis: it reached its end, and its faults and points had an effect.

use std::collections::BTreeMap;

use partita_check::finding::decision::Doubt;
use partita_check::finding::{Direction, Finality, Finding, FindingSubject, Text, text};
use partita_check::{Class, Phase, Verdict};
use partita_fault::FaultReport;
use partita_host::{End, Point};
use partita_kernel::Gather;
use partita_load::{Arrivals, Generated, Workload};

use crate::format::chaos::CHAOS;
use crate::model::deep::DeepRun;
use crate::model::memory;
use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;
use crate::observe::rollouts::{UnfinishedRollout, unfinished_rollouts};
use crate::run::forecast::MemoryForecast;

const REACHES_END: &str = "a run that reaches its end";
const ROLLOUT_UNDER_LOAD: &str = "a rollout under load";

/// Returns the only finding of a run that was stopped before it could be judged.
pub(crate) fn interruption(run: &FinishedRun<'_>) -> Option<Finding> {
    let scenario = run.scenario;
    let simulation = run.latest_simulation();

    // A limit that only the epilogue reaches leaves the checks of the history valid.
    let in_epilogue = end_of_epilogue(run).filter(|end| **end != End::MemorySpent);
    let finding = match run.ended_early.as_ref().or(in_epilogue)? {
        End::MemorySpent => Finding::inconclusive("the memory limit was reached", lack_of_memory(run)),
        End::Cancelled => Finding::inconclusive(
            "the run was interrupted",
            text!("The run was interrupted at {} of {}.", simulation.now(), scenario.duration),
        ),
        End::Unsupported { node, explanation, summary, .. } => {
            let node = Text::node(simulation.name(*node));
            let says = text!("The run ended at {}, because {} {}", simulation.now(), node, Text::prose(explanation));
            match summary {
                Some(summary) => Finding::inconclusive(text!("{} {}", node, Text::prose(*summary)), says),
                None => Finding::inconclusive(text!("the code of {} cannot be simulated", node), says),
            }
        }
        _ => return None,
    };
    Some(of_early_end(finding, "completes"))
}

fn lack_of_memory(run: &FinishedRun<'_>) -> Text {
    let FinishedRun { scenario, simulation, expected, .. } = run;
    if !expected.exceeds_limit(scenario) {
        return memory::reached(scenario, simulation, run.footprint, expected);
    }

    let least = MemoryForecast::of_operations(scenario, expected.least());
    MemoryForecast::by_pilot(scenario, run.seed).unwrap_or(least).refusal().then(scenario.advice_on_folding())
}

fn end_of_epilogue<'r>(run: &'r FinishedRun<'_>) -> Option<&'r End> {
    let of_epilogue = run.ending.epilogue.as_ref().and_then(|epilogue| epilogue.ended_early.as_ref());
    of_epilogue.or(run.aftermath.ended_early.as_ref())
}

/// Returns the only finding of a run in which a node panicked while a check looked at it, unless the run had already ended early. The
/// other checks have missed that node's state.
pub(crate) fn panic_in_observe(run: &FinishedRun<'_>) -> Option<Finding> {
    let is_complete = run.ended_early.is_none() && end_of_epilogue(run).is_none();
    let (node, panic) = run.latest_simulation().panic_in_observe().filter(|_| is_complete)?;
    let node = Text::node(run.simulation.name(*node));
    let says = text!("{} panicked in `observe`: {}.", node, Text::prose(panic.to_string()));
    let finding = Finding::refuted(Class::Crash, text!("{} panicked", node), says);
    Some(of_early_end(finding.with_anomaly(kind_of_panic(&panic.message)), "no_panic"))
}

/// Returns the findings on an early end, on untested rollouts, and on the faults, nemeses and points that had no effect.
pub(crate) fn gaps(run: &FinishedRun<'_>) -> Vec<Finding> {
    let FinishedRun { scenario, simulation, faults, ended_early, .. } = run;
    let in_epilogue = end_of_epilogue(run)
        .filter(|end| matches!(end, End::Panic { .. } | End::FatalSignal { .. } | End::EndlessLoop { .. }));
    let mut findings: Vec<_> = ended_early.iter().chain(in_epilogue).map(|end| early_end(end, run)).collect();
    if let Some(deep) = scenario.deep_run {
        findings.extend(vacuous_search(scenario, deep));
    }

    let must_touch = |fault: &&FaultReport| !fault.may_miss && fault.nemesis.is_none();
    findings.extend(
        faults.iter().filter(must_touch).filter(|fault| fault.touched == 0).map(|fault| idle_fault(scenario, fault)),
    );
    findings.extend(unfinished_rollouts(run).filter(|it| it.is_gap).map(|it| untested_rollout(run, &it)));
    findings.extend(idle_nemeses(scenario, &run.unmuted_faults().collect::<Vec<_>>()));
    let has_to_be_taken =
        |name: &str| scenario.points.iter().any(|switch| switch.name == name && switch.has_to_be_taken());
    findings.extend(
        simulation.maybes().filter(|(name, point)| point.taken == 0 && has_to_be_taken(name)).map(idle_point),
    );
    findings
}

/// Returns the finding on a kept failure that passes only because the simulation has changed. Call it if nothing is refuted.
pub(crate) fn lost_failure(run: &FinishedRun<'_>) -> Option<Finding> {
    let failure = run.foreign_failure().filter(|failure| failure.depends_only_on_partita)?;
    let says = text!(
        "This failure {}. Partita has changed, and not the design, so the fault may still be there. Search the design again, as \
         `partita hunt FILE --design` does.",
        Text::prose(failure.to_string())
    );
    let finding = Finding::inconclusive("no longer fails", says);
    Some(finding.of_check("kept_failure", Phase::Always, "the failure that was kept"))
}

/// Says in a finding what its window leaves out, or why that window is empty.
pub(crate) fn describe_window(run: &FinishedRun<'_>, finding: &mut Finding) {
    let phase = finding.phase;
    if run.windows.starts_late(phase) {
        finding.window = Some(run.windows.words(phase));
    }
    if run.windows.reaction_in(phase).is_some() {
        finding.expected = text!("{}, {}", &finding.expected, run.windows.words(phase));
    }

    if finding.verdict == Verdict::Inconclusive
        && let Some(reason) = lack_of_faults(run, phase).or_else(|| lack_of_time_to_react(run, phase))
    {
        finding.explanation = reason;
    }
}

/// Returns the doubt about a window that the run has not reached. A limit on a maximum, such as `waiting`, holds in an empty window.
pub(crate) fn missing_window(run: &FinishedRun<'_>, phase: Phase) -> Option<Doubt> {
    // A recovery from the earlier faults says nothing about the last one.
    if run.reported_windows.of(phase).is_empty() && !run.windows.of(phase).is_empty() {
        let says = "The load ended before the deadline of the last fault. Lengthen the run.";
        return Some(Doubt::new(Direction::Refute, says));
    }

    let says = lack_of_time_to_react(run, phase)?;
    Some(Doubt::new(Direction::Refute, lack_of_faults(run, phase).unwrap_or(says)))
}

fn lack_of_faults(run: &FinishedRun<'_>, phase: Phase) -> Option<Text> {
    (matches!(phase, Phase::During | Phase::After) && !run.scenario.plans_faults()).then(|| {
        text!(
            "The scenario has no faults, so this goal was not tested. The command `weaknesses` tests it with faults of its own."
        )
    })
}

fn lack_of_time_to_react(run: &FinishedRun<'_>, phase: Phase) -> Option<Text> {
    let reaction = run.windows.reaction_in(phase)?;
    run.windows.of(phase).is_empty().then(|| {
        text!(
            "No fault lasted beyond the {} of \"within\" while the load was measured. Lengthen the fault, or the run.",
            reaction
        )
    })
}

/// Returns the finding of a deep run that had no fault to draw, or nothing to check.
fn vacuous_search(scenario: &Scenario, deep: DeepRun) -> Option<Finding> {
    if !deep.has_tolerated_fault {
        let says = "The deep search has no fault to draw, because the kinds of its services tolerate none. Declare the faults to \
                    test in `Protocol::tolerates`.";
        return Some(Finding::inconclusive("no tolerated fault", says).of_check(
            Finding::TOUCHED,
            Phase::Always,
            "a fault to draw",
        ));
    }

    let finding = || {
        Finding::inconclusive("nothing was judged", Scenario::NOTHING_TO_HUNT).of_check(
            "hypothesis",
            Phase::Always,
            "at least one expectation",
        )
    };
    scenario.hypothesis.clauses().is_empty().then(finding)
}

/// Returns the finding of a complete run that had nothing to judge.
pub(crate) fn without_hypothesis(scenario: &Scenario) -> Finding {
    let observed = "nothing was judged";
    if scenario.only_measures {
        let finding = Finding::holds(observed, "The scenario only measures.");
        return finding.of_check("hypothesis", Phase::Always, "a complete run");
    }
    let explanation = match scenario.clients.is_empty() {
        true => text!(
            "The scenario has no expectation about its clients, so nothing was tested. Add clients and a \"hypothesis\"."
        ),
        false => text!(
            "The scenario has no expectation, so nothing was tested. Add a \"hypothesis\", or \"only_measures\": true."
        ),
    };
    Finding::inconclusive(observed, explanation).of_check("hypothesis", Phase::Always, "at least one expectation")
}

fn early_end(end: &End, run: &FinishedRun<'_>) -> Finding {
    let simulation = run.latest_simulation();
    let (check, finding) = match end {
        End::Panic { node, record, message } => {
            let node = Text::node(simulation.name(*node));
            let panic = Text::prose(simulation.panic().map_or_else(|| message.clone(), ToString::to_string));
            let when = match run.ended_early {
                Some(_) => text!("while it handled event {}", record),
                None => text!("in the epilogue, after the run had ended"),
            };
            let says = text!("At {}, {} panicked {}: {}.", simulation.now(), node, when, panic);
            let finding = Finding::refuted(Class::Crash, text!("{} panicked", node), says);
            ("no_panic", finding.with_anomaly(kind_of_panic(message)))
        }
        End::FatalSignal { node, signal, log, .. } => {
            let node = Text::node(simulation.name(*node));
            let death = text!("a process of {} died of {}", node, Text::prose(signal));
            let says = text!("At {}, {}. {}", simulation.now(), &death, Text::prose(log));
            ("no_panic", Finding::refuted(Class::Crash, death, says).with_anomaly(signal))
        }
        End::EndlessLoop { at } => {
            let says = text!(
                "More events happened at {} than a run allows: nodes keep each other busy without time passing.",
                at
            );
            ("time_passes", Finding::refuted(Class::Liveness, text!("time stands still at {}", at), says))
        }
        End::BudgetSpent => {
            let says = "The run was stopped before its end: raise \"limits\", or shorten it.";
            ("completes", Finding::inconclusive("the budget of events was spent", says))
        }
        _ => {
            let says = "The run was stopped before its end: shorten it.";
            ("completes", Finding::inconclusive("the run had more events than can be numbered", says))
        }
    };
    of_early_end(finding, check)
}

/// Names the finding of a run that has not reached its end, which no later event can undo.
fn of_early_end(finding: Finding, check: &str) -> Finding {
    Finding { traits: Finality::Irrevocable.into(), ..finding }.of_check(check, Phase::Always, REACHES_END)
}

/// The number of leading characters of a panic message that identify the kind of panic.
const KIND_OF_PANIC: usize = 80;

/// Returns the part of a message that all panics from one source location share: the start of the first line, with every number
/// replaced by `N`.
fn kind_of_panic(message: &str) -> String {
    let mut kind = String::new();
    for c in message.lines().next().unwrap_or_default().chars().take(KIND_OF_PANIC) {
        match c.is_ascii_digit() {
            true if kind.ends_with('N') => {}
            true => kind.push('N'),
            false => kind.push(c),
        }
    }
    kind
}

fn named(name: &str) -> FindingSubject {
    FindingSubject { name: Some(name.to_owned()), service: None }
}

/// Returns the finding on a fault without an effect, under which a hypothesis would hold vacuously.
fn idle_fault(scenario: &Scenario, fault: &FaultReport) -> Finding {
    let name = Text::fault(&fault.id, fault.kind);
    let explanation = match fault.start {
        None => text!("The trigger of the fault {} never occurred.", name),
        Some(start) if fault.targets.is_empty() => text!(
            "The fault {} found no target at {}, so it tested nothing. A selector such as \
             `leader` needs a node in that role at that instant, and `keep` may leave none.",
            name,
            start
        ),
        Some(_) if fault.kind == "surge" && !hits_open_loop(scenario, fault) => text!(
            "The fault {} changed no load, because a surge needs a client with an open loop. Use the arrivals `constant`, `poisson` \
             or `schedule`.",
            name
        ),
        Some(_) if fault.kind.starts_with("clock_") => text!(
            "No node read a clock that the fault {} had changed, so it put nothing to the test. A design that ignores clocks, as \
             version vectors do, is safe from this fault. If that is your repair, write \"may_miss\": true beside \"{}\".",
            name,
            fault.kind
        ),
        Some(_) => text!(
            "The fault {} met no message, process, task, disk operation or clock reading, so it put nothing to the test. If the \
             design avoids it on purpose, write \"may_miss\": true beside \"{}\".",
            name,
            fault.kind
        ),
    };
    Finding::inconclusive("had no effect", explanation)
        .of_check(Finding::TOUCHED, Phase::Always, "every fault to have an effect")
        .about(named(&fault.id))
}

/// Returns the finding on a rollout whose harm could only have shown after the load.
fn untested_rollout(run: &FinishedRun<'_>, rollout: &UnfinishedRollout<'_>) -> Finding {
    let fault = rollout.report;
    if rollout.is_unasked {
        let explanation = text!(
            "No request reached a new process of the fault {}. Upgrade a replica that is in use, or let the callers spread their \
             requests, as a client without a driver does.",
            Text::fault(&fault.id, fault.kind)
        );
        let finding = Finding::inconclusive("the new version got no request", explanation);
        return finding.of_check(Finding::ROLLOUT, Phase::Always, ROLLOUT_UNDER_LOAD).about(named(&fault.id));
    }

    let explanation = text!(
        "When the load ended at {}, the fault {} had yet to put a new process of {} into service. Let the load last longer, with a \
         longer \"duration\", batch or schedule, or start the rollout earlier. Check that no other fault or autoscaler holds it up. To \
         accept a partial rollout, write \"may_miss\": true beside \"{}\".",
        rollout.load_end,
        Text::fault(&fault.id, fault.kind),
        Text::list(rollout.untested.iter().map(|&node| run.simulation.name(node).to_owned()), 3),
        fault.kind
    );

    let observed = text!("{} had no new process in service", Text::count(rollout.untested.len(), "replica"));
    let finding = Finding::inconclusive(observed, explanation);
    finding.of_check(Finding::ROLLOUT, Phase::Always, ROLLOUT_UNDER_LOAD).about(named(&fault.id))
}

/// Whether a target of a fault is a client whose operations arrive at a rate.
fn hits_open_loop(scenario: &Scenario, fault: &FaultReport) -> bool {
    let mut clients = scenario.clients.iter().filter(|client| fault.targets.contains(&client.node));
    clients.any(|client| {
        matches!(client.written.workload, Workload::Generated(Generated { arrivals: Arrivals::Open { .. }, .. }))
    })
}

/// Returns the findings on nemeses whose faults all had no effect. A single fault of a nemesis may miss.
fn idle_nemeses(scenario: &Scenario, faults: &[&FaultReport]) -> Vec<Finding> {
    let nemeses = scenario.nemeses.iter().filter(|it| !it.is_muted && scenario.deep_run.is_none());
    let nemeses = nemeses.map(|it| (it.nemesis.name.as_str(), 0));
    // A swarm may leave every family out, and the cues of a deep recipe may never come.
    let chaos = scenario.chaos.as_ref().filter(|chaos| !chaos.is_swarm).map(|_| (CHAOS, 0));
    let mut touched: BTreeMap<&str, u64> = nemeses.chain(chaos).gather();
    for fault in faults {
        if let Some(nemesis) = &fault.nemesis {
            *touched.entry(nemesis).or_default() += fault.touched;
        }
    }
    let idle = |(name, _): (&str, u64)| {
        let generated = faults.iter().filter(|fault| fault.nemesis.as_deref() == Some(name)).count();
        let explanation = match generated {
            0 if name == CHAOS => {
                text!("Chaos generated no fault: the services' kinds tolerate none, or it had too little time.")
            }
            0 => text!(
                "The nemesis \"{}\" generated no fault before its end: shorten \"every\", or give it more time.",
                name
            ),
            _ => text!(
                "No fault of the nemesis \"{}\" met a message, process, task, disk operation or clock reading, or \
                 its budget left no target, so it tested nothing.",
                name
            ),
        };
        Finding::inconclusive(text!("{} had no effect", Text::count(generated, "fault")), explanation)
            .counting(generated)
            .of_check(Finding::TOUCHED, Phase::Always, "some fault of every nemesis touches something")
            .about(named(name))
    };
    touched.into_iter().filter(|&(_, touched)| touched == 0).map(idle).collect()
}

/// Returns the finding on a point that was switched on and never taken.
fn idle_point((name, point): (&str, Point)) -> Finding {
    let explanation = match point.passed {
        0 => text!(
            "No node passed the point \"{}\" while it was switched on: check the settings of the \
             service, and whether the run reaches it.",
            name
        ),
        _ => text!("The nodes passed the point \"{}\" without using it: raise its ratio.", name),
    };
    Finding::inconclusive(text!("passed {}, never taken", Text::count(point.passed, "time")), explanation)
        .of_check("maybe", Phase::Always, "every point that is switched on is taken")
        .about(named(name))
}

#[cfg(test)]
mod tests {
    use super::kind_of_panic;

    #[test]
    fn a_panic_of_one_place_is_of_one_kind() {
        let check = |message: &str, expected: &str| assert_eq!(kind_of_panic(message), expected);
        check("", "");
        check(
            "index out of bounds: the len is 3 but the index is 127",
            "index out of bounds: the len is N but the index is N",
        );
        check(
            "assertion `left == right` failed: store-0\n  left: 1\n right: 2",
            "assertion `left == right` failed: store-N",
        );
        check(&"x".repeat(300), &"x".repeat(80));
    }
}
