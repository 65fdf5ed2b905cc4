//! The notes on real processes: their exits and errors, and the waits that a pass has needed.

use std::collections::BTreeMap;

use partita_check::finding::Text;
use partita_check::{Expectation, Verdict, counted};
use partita_store::commands::Contact;

use crate::explain::findings::Check;
use crate::explain::words::names::rounded_instant;
use crate::judge::exercises::left_to_other_seeds;
use crate::judge::test_commands::commands_of_load;
use crate::observe::aftermath::RepeatedTest;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::run::ending::Moment;
use crate::run::patience::LONGEST_WAIT;

pub(crate) fn process_notes(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    checks: &[Check],
) -> Vec<String> {
    let mut notes = exit_notes(run);
    notes.extend(late_script_notes(run));
    notes.extend(run.aftermath.tests.iter().filter_map(|test| passed_test_note(run, test)));
    notes.extend(run.aftermath.tests.iter().filter_map(idle_test_note));
    notes.extend(unmet_assertions_note(run));
    notes.extend(other_commands_note(run));
    notes.extend(services.iter().filter_map(divergence_note));

    let has_no_duplicate = checks.iter().any(|it| it.finding.check == "doubled" && it.verdict == Verdict::Holds);
    let watched = run.ending.state(Moment::Last).at.since(run.ending.sealed.at).whole_seconds();
    if has_no_duplicate && run.scenario.waits_for_processes() && !watched.is_zero() && watched < LONGEST_WAIT {
        notes.push(format!(
            "`doubled` looked until {watched} after the run. If a job may run again later, set a `settle`."
        ));
    }
    notes
}

/// Returns a note for each service with exits that no finding quotes.
fn exit_notes(run: &FinishedRun<'_>) -> Vec<String> {
    let mut by_service: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for exit in &run.aftermath.exits {
        by_service.entry(&run.homes[exit.node.0 as usize].service).or_default().push(exit);
    }

    let mut notes = Vec::new();
    for exits in by_service.into_values() {
        let first = exits.iter().find(|exit| exit.is_error).unwrap_or(&exits[0]);
        let is_quoted = run.is_unprovoked(first) || run.aftermath.crash_loops.iter().any(|it| it.node == first.node);
        if is_quoted {
            continue;
        }

        let mut nodes: Vec<_> = exits.iter().map(|exit| exit.node).collect();
        nodes.sort_unstable();
        nodes.dedup();
        let nodes = Text::list(nodes.into_iter().map(|node| Text::node(run.simulation.name(node))), 3);
        let last_line =
            first.last_error.as_ref().map(|line| format!(", after the line: {line}")).unwrap_or(".".to_owned());
        notes.push(format!(
            "{nodes} exited {}. At {}, {} {}{last_line}",
            counted(exits.len(), "time"),
            rounded_instant(first.at),
            run.simulation.name(first.node),
            first.how
        ));
    }
    notes
}

fn late_script_notes(run: &FinishedRun<'_>) -> impl Iterator<Item = String> {
    let cleared = run.aftermath.scripts.iter().filter(|script| script.violations().next().is_none());
    cleared.filter_map(|script| {
        let first_line = script.first_violation.as_ref()?.1.lines().next()?.strip_prefix("| ")?;
        Some(format!(
            "The check \"{}\" was clean only {} after the run; a written `settle` would be its deadline. It first printed: {first_line}",
            script.name,
            script.waited.whole_seconds()
        ))
    })
}

/// Counts the failures that a test has had on its way to a pass.
fn passed_test_note(run: &FinishedRun<'_>, test: &RepeatedTest) -> Option<String> {
    let of_load = commands_of_load(run, test);
    let failures = of_load.iter().filter(|it| !it.has_passed()).count();
    if !test.has_passed() || failures == 0 {
        return None;
    }

    let unprovoked = of_load.iter().find(|it| !it.has_passed() && run.is_before_faults(it.ended));
    let verdict = match unprovoked {
        Some(first) => format!("One failed before any fault, at {}. {}", rounded_instant(first.ended), first.output),
        None => "`test_passes` allows that, because a test may fail under a fault.".to_owned(),
    };
    Some(format!(
        "As the load, {failures} of {} of \"{}\" failed. {verdict}",
        counted(of_load.len(), "command"),
        test.service
    ))
}

/// Quotes a test that has passed without using the system, because its output usually says why.
fn idle_test_note(test: &RepeatedTest) -> Option<String> {
    let last = test.tries.last().filter(|last| last.has_passed() && last.contact != Contact::Made)?;
    Some(format!("The test \"{}\" passed without using the system. {}", test.name, last.output))
}

fn unmet_assertions_note(run: &FinishedRun<'_>) -> Option<String> {
    let unmet = run.aftermath.assertions.iter().filter(|(_, it)| it.is_goal && !it.is_met);
    let messages = Vec::from_iter(unmet.map(|(message, _)| format!("\"{message}\"")));
    (!messages.is_empty()).then(|| {
        format!(
            "Not judged, because this run never reached them or never made them true: {}.",
            Text::list(messages, 3)
        )
    })
}

fn other_commands_note(run: &FinishedRun<'_>) -> Option<String> {
    if !run.scenario.reads_assertions() {
        return None;
    }

    let commands = left_to_other_seeds(run);
    (!commands.is_empty()).then(|| {
        format!(
            "Not judged, because this seed has chosen other commands: {}. A hunt runs all.",
            Text::list(commands, 3)
        )
    })
}

/// Says that the replicas of a store have answered differently, if no expectation compares them.
fn divergence_note(service: &ServiceEvidence<'_>) -> Option<String> {
    let clauses = service.scenario.hypothesis.clauses();
    if clauses.iter().any(|clause| clause.expectation() == Some(&Expectation::Convergence)) {
        return None;
    }

    let mut reads = service.stores().iter().filter_map(|store| service.survey(store, Moment::Last).reads.as_ref());
    let count =
        reads.find_map(|reads| Some(reads.divergent_objects(service.history()).len()).filter(|&it| it > 0))?;
    Some(format!(
        "The final reads of {} differed between the replicas of \"{}\". `lost_writes` accepts any one replica, and `convergence` \
         compares them.",
        counted(count, "object"),
        service.name()
    ))
}
