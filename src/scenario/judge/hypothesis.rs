//! The verdict of a run: checks of the hypothesis, and of whether it was put to the test.

use std::collections::BTreeMap;

use partita_check::{Check, Class, Evidence, Expectation, Phase, Recovery, Verdict, Windows, counted};
use partita_fault::FaultReport;
use partita_host::{End, Point, Simulation};
use partita_kernel::Gather;
use partita_load::{History, Operation};

use crate::explain::cause::{Explainer, Symptom};
use crate::explain::origin::origin;
use crate::format::chaos::CHAOS;
use crate::judge::agreement::FinalStates;
use crate::judge::observations;
use crate::model::descriptor::JudgedBy;
use crate::model::faults::Chaos;
use crate::model::hypothesis::Clause;
use crate::model::memory;
use crate::model::scenario::Scenario;
use crate::observe::endpoints::CallerFilter;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::hops;
use crate::observe::load::Named;

/// Judges a run: every expectation, then whether the run came to its end, then whether every fault touched
/// something.
pub(crate) fn judge(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    explainer: Option<&Explainer<'_>>,
) -> Vec<Check> {
    let FinishedRun { scenario, recording, windows, faults, ended_early, simulation, .. } = run;
    match ended_early {
        Some(End::MemorySpent) => {
            let explanation =
                run.excess.clone().unwrap_or_else(|| memory::reached(scenario, simulation, run.footprint));
            return vec![incomplete("the memory limit was reached", explanation)];
        }
        Some(End::Cancelled) => {
            let explanation = format!("The run was interrupted at {} of {}.", simulation.now(), scenario.duration);
            return vec![incomplete("the run was interrupted", explanation)];
        }
        _ => {}
    }
    let mut checks = Vec::new();
    for clause in scenario.hypothesis.clauses() {
        let (phase, subject) = (clause.phase, clause.subject.as_ref().map(|subject| subject.value.as_str()));
        match &clause.what.judged_by {
            JudgedBy::EachService(it) => checks.extend(of_services(run, services, (phase, it), subject)),
            JudgedBy::AgainstStore(it, store) => {
                checks.push(of_two(run, services, (phase, it), subject, store.as_deref()));
            }
            JudgedBy::Callers(it) => checks.push(of_callers(run, explainer, it, &clause)),
            JudgedBy::Stores(comparison) => {
                checks.push(FinalStates::new(scenario, simulation, comparison).check(&clause, recording, windows));
            }
            JudgedBy::Observations(judge) => checks.push(observations::check(run, explainer, &clause, &**judge)),
        }
    }
    checks.extend(ended_early.as_ref().map(|end| ended(end, simulation)));
    let must_touch = |fault: &&FaultReport| !fault.may_miss && fault.nemesis.is_none();
    checks.extend(faults.iter().filter(must_touch).filter(|fault| fault.touched == 0).map(idle));
    checks.extend(idle_nemeses(scenario, faults));
    let has_to_be_taken =
        |name: &str| scenario.points.iter().any(|switch| switch.name == name && switch.has_to_be_taken());
    checks.extend(
        simulation.maybes().filter(|(name, point)| point.taken == 0 && has_to_be_taken(name)).map(idle_point),
    );
    if checks.is_empty() {
        checks.push(without_hypothesis(scenario));
    }
    checks
}

/// The check of a complete run that had nothing to judge.
fn without_hypothesis(scenario: &Scenario) -> Check {
    let (verdict, expected, explanation) = match (scenario.only_measures, scenario.clients.is_empty()) {
        (true, _) => (Verdict::Holds, "a complete run", "The scenario only measures."),
        (false, true) => (
            Verdict::Inconclusive,
            "at least one expectation",
            "The scenario has no expectation about its clients, so nothing was tested. Add clients and a \"hypothesis\".",
        ),
        (false, false) => (
            Verdict::Inconclusive,
            "at least one expectation",
            "The scenario has no expectation, so nothing was tested. Add a \"hypothesis\", or \"only_measures\": true.",
        ),
    };
    let check = incomplete("nothing was judged", explanation.to_owned());
    Check { name: "hypothesis".to_owned(), verdict, expected: expected.to_owned(), ..check }
}

/// Judges an expectation of what the answers of a service say, of each service that it concerns.
fn of_services(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    (phase, expectation): (Phase, &Expectation),
    subject: Option<&str>,
) -> Vec<Check> {
    let FinishedRun { scenario, windows, .. } = run;
    let concerned = match subject {
        Some(name) => services.iter().filter(|service| service.name() == name).collect(),
        None => concerned(expectation, services),
    };
    let judge = |service: &ServiceEvidence<'_>| service.judge(phase, expectation, windows, scenario.budget());
    let judged = concerned.into_iter().map(|service| {
        let mut check = judge(service);
        if check.verdict == Verdict::Refuted(Class::Safety)
            && let Some(origin) = origin(scenario, services, service, (phase, expectation, windows), &check)
        {
            check.explanation = format!("{} {origin}", check.explanation);
        }
        check
    });
    judged.collect()
}

/// The evidence where only requests and answers count.
fn answers<'a>(
    scenario: &Scenario,
    history: &'a History,
    windows: &'a Windows,
    recovery: Option<&'a Recovery>,
) -> Evidence<'a> {
    Evidence {
        history,
        windows,
        replicas: &[],
        violations: None,
        roles: &[],
        applied: &[],
        model: None,
        recovery,
        isolation: None,
        budget: scenario.budget(),
    }
}

/// Judges the reads of a client or of a service's callers, or of all clients, by the writes that another service has got.
fn of_two(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    (phase, expectation): (Phase, &Expectation),
    subject: Option<&str>,
    truth: Option<&str>,
) -> Check {
    let FinishedRun { scenario, recording, windows, simulation, .. } = run;
    let named = subject.and_then(|name| Named::find(scenario, name));
    let all = || (recording.history.clone(), (0..recording.history.operations.len()).map(Some).collect());
    let (history, places) = CallerFilter { named, endpoint: None, shard: None }
        .history(scenario, recording, simulation)
        .unwrap_or_else(all);
    let asked = match named {
        Some(Named::Service(service) | Named::Shard(service, _)) => Some(service),
        Some(Named::Client(client)) => scenario.service_of(client),
        None => scenario.called().first().copied(),
    };
    let holder = asked.map(|service| scenario.services[scenario.holder(service)].name.as_str());
    let truth = services.iter().find(|service| Some(service.name()) == truth.or(holder));
    let is_read = |place: &usize| {
        let operation = &history.operations[*place];
        operation.request.is_read() && !operation.is_degraded()
    };
    let reads: Vec<usize> = (0..history.operations.len()).filter(is_read).collect();
    let operations = reads.iter().map(|&place| history.operations[place].clone()).collect();
    let reads_alone = History { clients: history.clients.clone(), operations };
    let (both, from) =
        hops::with_calls(reads_alone, &reads, truth.map_or_else(History::default, ServiceEvidence::writes));
    let mut check = expectation.judge(phase, &answers(scenario, &both, windows, None));
    let places: Vec<_> = from.into_iter().map(|place| places[place?]).collect();
    check.moved_to(&places);
    if let Some(subject) = subject {
        check.name = format!("{}:{subject}", check.name);
    }
    check
}

/// Judges an expectation of how callers were served: all clients, or one client, or the callers of one service.
fn of_callers(
    run: &FinishedRun<'_>,
    explainer: Option<&Explainer<'_>>,
    expectation: &Expectation,
    clause: &Clause,
) -> Check {
    let FinishedRun { scenario, recording, windows, recovery, simulation, .. } = run;
    let (phase, callers) = (clause.phase, CallerFilter::of(scenario, clause));
    let mut check = if expectation.is_of_strain() {
        let load = run.load_in(phase);
        let strain = load.strain(expectation, callers.loaded());
        let mut check = expectation.judge_strain(phase, strain.as_ref());
        let name = check.name.clone() + &clause.suffix();
        let place = strain.filter(|_| matches!(check.verdict, Verdict::Refuted(_))).and_then(|it| load.place_of(&it));
        if let Some(cause) = explainer.zip(place).and_then(|(it, place)| it.explain_wait(name, place)) {
            check.explanation = format!("{} {cause}", check.explanation);
        }
        check
    } else {
        let judge =
            |history: &History| expectation.judge(phase, &answers(scenario, history, windows, recovery.as_ref()));
        match callers.history(scenario, recording, simulation) {
            None => judge(&recording.history),
            Some((history, places)) => {
                let mut check = judge(&history);
                check.moved_to(&places);
                check
            }
        }
    };
    if let Some(cause) = cause(run, explainer, expectation, clause, check.verdict) {
        // A paragraph of its own: short reports have no more.
        check.explanation = format!("{cause}\n{}", check.explanation);
    }
    check.name += &clause.suffix();
    if let (Some(Named::Service(_)), Some(subject)) = (callers.named, &clause.subject) {
        check.service = Some(subject.value.clone());
    }
    check
}

/// Why requests were not answered, or late, where that refutes an expectation.
fn cause(
    run: &FinishedRun<'_>,
    explainer: Option<&Explainer<'_>>,
    expectation: &Expectation,
    clause: &Clause,
    verdict: Verdict,
) -> Option<String> {
    let symptom = match (verdict, expectation) {
        (Verdict::Refuted(_), Expectation::Availability { .. }) => Symptom::Unanswered,
        (Verdict::Refuted(_), Expectation::Latency { at_most, .. }) => Symptom::Late(*at_most),
        (Verdict::Refuted(_), Expectation::Degraded { .. }) => Symptom::Degraded,
        _ => return None,
    };
    let FinishedRun { scenario, recording, .. } = run;
    let (phase, callers) = (clause.phase, CallerFilter::of(scenario, clause));
    if let Some(Named::Service(service)) = callers.named {
        let name = &scenario.services[service].name;
        // The account is of the clients' operations, so it would not add up to a check that counts other calls too.
        if scenario.services().any(|(_, caller)| caller.calls().iter().any(|call| call.service == *name)) {
            return None;
        }
    }
    let is_meant = |operation: &Operation| callers.contains(scenario, recording, operation);
    let load = run.load_in(phase);
    explainer?.explain((format!("{}{}", expectation.name(), clause.suffix()), phase), symptom, load, is_meant)
}

/// The services that an expectation is about: those that clients call, or all if they call none. What speaks of replicas and not
/// of their clients is about whatever service shows it; where some do, the others have nothing to do with it.
fn concerned<'s, 'a>(expectation: &Expectation, services: &'s [ServiceEvidence<'a>]) -> Vec<&'s ServiceEvidence<'a>> {
    let shows: Vec<_> =
        services.iter().filter(|service| expectation.is_of_replicas() && service.shows(expectation)).collect();
    if !shows.is_empty() {
        return shows;
    }
    let is_any_called = services.iter().any(ServiceEvidence::is_called);
    services.iter().filter(|service| service.is_called() == is_any_called).collect()
}

/// A run that did not come to its end.
fn ended(end: &End, simulation: &Simulation) -> Check {
    let name = |node: &partita_host::NodeId| simulation.name(*node).to_owned();
    let (name, verdict, observed, explanation) = match end {
        End::Panic { node, record, message } => (
            "no_panic",
            Verdict::Refuted(Class::Crash),
            format!("{} panicked", name(node)),
            format!("{} panicked while it handled event {record}: {message}.", name(node)),
        ),
        End::EndlessLoop { at } => (
            "time_passes",
            Verdict::Refuted(Class::Liveness),
            format!("time stands still at {at}"),
            format!(
                "More events happened at {at} than a run allows: nodes keep each other busy without time passing."
            ),
        ),
        End::BudgetSpent => (
            "completes",
            Verdict::Inconclusive,
            "the budget of events was spent".to_owned(),
            "The run was stopped before its end: raise \"limits\", or shorten it.".to_owned(),
        ),
        _ => (
            "completes",
            Verdict::Inconclusive,
            "the run had more events than can be numbered".to_owned(),
            "The run was stopped before its end: shorten it.".to_owned(),
        ),
    };
    let anomaly = if let End::Panic { message, .. } = end { Some(kind_of_panic(message)) } else { None };
    Check { name: name.to_owned(), verdict, anomaly, ..incomplete(&observed, explanation) }
}

/// The check of a run that was stopped before its end.
fn incomplete(observed: &str, explanation: String) -> Check {
    Check {
        name: "completes".to_owned(),
        service: None,
        phase: Phase::Always,
        verdict: Verdict::Inconclusive,
        observed: observed.to_owned(),
        expected: "a run that reaches its end".to_owned(),
        explanation,
        anomaly: None,
        prefix: None,
        operations: Vec::new(),
        edges: Vec::new(),
    }
}

/// How much of a panic's message tells its kind, in characters.
const KIND_OF_PANIC: usize = 80;

/// What is the same of a panic's message whenever it comes from one place: the beginning of its first line, with every number as `N`.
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

/// A fault that touched nothing: what holds under it holds for no reason.
fn idle(fault: &FaultReport) -> Check {
    Check {
        name: format!("touched:{}", fault.id),
        service: None,
        phase: Phase::Always,
        verdict: Verdict::Inconclusive,
        observed: "had no effect".to_owned(),
        expected: "every fault to have an effect".to_owned(),
        explanation: match fault.start {
            None => format!("The trigger of the fault \"{}\" ({}) never occurred.", fault.id, fault.kind),
            Some(start) if fault.targets.is_empty() => format!(
                "The fault \"{}\" ({}) found no target at {start}, so it tested nothing. A selector such as \
                 `leader` needs a node in that role at that instant, and `keep` may leave none.",
                fault.id, fault.kind
            ),
            Some(_) => format!(
                "The fault \"{}\" ({}) met no message, process, task, disk operation or clock reading, so it put \
                 nothing to the test.",
                fault.id, fault.kind
            ),
        },
        anomaly: None,
        prefix: None,
        operations: Vec::new(),
        edges: Vec::new(),
    }
}

/// Nemeses of whose faults none touched anything. Each fault alone may miss.
fn idle_nemeses(scenario: &Scenario, faults: &[FaultReport]) -> Vec<Check> {
    let named = scenario.nemeses.iter().map(|generator| (generator.nemesis.name.as_str(), 0));
    // A swarm may leave every family out.
    let chaos = matches!(scenario.chaos, Some(Chaos::Preset(_))).then_some((CHAOS, 0));
    let mut touched: BTreeMap<&str, u64> = named.chain(chaos).gather();
    for fault in faults {
        if let Some(nemesis) = &fault.nemesis {
            *touched.entry(nemesis).or_default() += fault.touched;
        }
    }
    let made = |name: &str| faults.iter().filter(|fault| fault.nemesis.as_deref() == Some(name)).count();
    let idle = |(name, _): (&str, u64)| Check {
        name: format!("touched:{name}"),
        service: None,
        phase: Phase::Always,
        verdict: Verdict::Inconclusive,
        observed: format!("{} faults had no effect", made(name)),
        expected: "some fault of every nemesis touches something".to_owned(),
        explanation: match made(name) {
            0 if name == CHAOS => {
                "Chaos generated no fault: the services' kinds tolerate none, or it had too little time.".into()
            }
            0 => format!(
                "The nemesis \"{name}\" generated no fault before its end: shorten \"every\", or give it more time."
            ),
            _ => format!(
                "No fault of the nemesis \"{name}\" met a message, process, task, disk operation or clock reading, or \
                 its budget left no target, so it tested nothing."
            ),
        },
        anomaly: None,
        prefix: None,
        operations: Vec::new(),
        edges: Vec::new(),
    };
    touched.into_iter().filter(|&(_, touched)| touched == 0).map(idle).collect()
}

/// A point in the nodes' code that was switched on and changed nothing.
fn idle_point((name, point): (&str, Point)) -> Check {
    let passed = point.passed;
    Check {
        name: format!("maybe:{name}"),
        service: None,
        phase: Phase::Always,
        verdict: Verdict::Inconclusive,
        observed: format!("passed {}, never taken", counted(passed, "time")),
        expected: "every point that is switched on is taken".to_owned(),
        explanation: match passed {
            0 => format!(
                "No node passed the point \"{name}\" while it was switched on: check the settings of the \
                 service, and whether the run reaches it."
            ),
            _ => format!("The nodes passed the point \"{name}\" without using it: raise its ratio."),
        },
        anomaly: None,
        prefix: None,
        operations: Vec::new(),
        edges: Vec::new(),
    }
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
