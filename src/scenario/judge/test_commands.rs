//! The finding on a test that has passed before the faults, and has to pass after them.

use partita_check::Class;
use partita_check::finding::decision::Doubt;
use partita_check::finding::{Direction, Finding, FindingSubject, Text, text};
use partita_host::NodeId;
use partita_store::commands::CommandRun;

use crate::judge::server_errors::logged_errors;
use crate::model::hypothesis::Clause;
use crate::observe::aftermath::RepeatedTest;
use crate::observe::finished::FinishedRun;

/// The largest number of servers in a sentence.
const LISTED: usize = 3;

/// The anomaly of an inconclusive finding whose command has failed, although perhaps by its own fault. No search may pass with it.
pub(crate) const UNEXPLAINED_FAILURE: &str = "unexplained failure";

pub(crate) fn judge_test(run: &FinishedRun<'_>, clause: &Clause) -> Finding {
    let (service, name) = run.scenario.test_of(clause).expect("the file names a test");
    let test = run.aftermath.tests.iter().find(|test| test.service == service && test.name == name);
    let quoted = Text::prose(format!("\"{name}\""));

    let finding = match test.and_then(|test| Some((test, test.tries.last()?))) {
        None => Finding::inconclusive(
            "it did not run",
            text!("The test {} did not run again, because {}.", &quoted, obstacle(run)),
        ),
        Some((test, last)) if last.has_passed() => passed(run, test, last, &quoted),
        Some((test, last)) => failed(run, test, last, &quoted),
    };

    let subject = FindingSubject { name: Some(service.to_owned()), service: Some(service.to_owned()) };
    finding.of_check(&clause.what.name, clause.phase, text!("{} passes after the faults", quoted)).about(subject)
}

/// Returns the doubt about all checks that count failed commands, if a test may have failed by its own fault.
pub(super) fn own_failure<'f>(
    run: &FinishedRun<'_>,
    mut findings: impl Iterator<Item = &'f Finding>,
) -> Option<Doubt> {
    let test = findings.find(|it| it.witness.anomaly.as_deref() == Some(UNEXPLAINED_FAILURE))?;
    if run.scenario.clients.iter().all(|client| run.scenario.commands_of(client).is_empty()) {
        return None;
    }

    let says = text!("The failed commands may be no fault of the system, because a test can meet its own old data.");
    Some(Doubt::new(Direction::Acquit, says.then(test.explanation.clone())))
}

/// Returns the reason why no command has run after the faults.
pub(super) fn obstacle(run: &FinishedRun<'_>) -> Text {
    if run.ended_early.is_some() || run.aftermath.ended_early.is_some() {
        text!("the run had ended early")
    } else if run.healed_at().is_none() {
        text!("a fault never healed")
    } else {
        text!("no replica of its service was running")
    }
}

/// Returns the commands that the load has run on the service of a test.
pub(crate) fn commands_of_load<'r>(run: &'r FinishedRun<'_>, test: &RepeatedTest) -> Vec<&'r CommandRun> {
    let is_own = |node: NodeId| run.homes[node.0 as usize].service.as_ref() == Some(&test.service);
    run.aftermath.commands.iter().filter(|it| !it.is_of_boot && is_own(it.node)).collect()
}

fn passed(run: &FinishedRun<'_>, test: &RepeatedTest, last: &CommandRun, name: &Text) -> Finding {
    if test.tries.len() == 1 {
        return Finding::holds(
            "it passed",
            text!("The test {} passed before the faults, and at once after them.", name),
        );
    }

    let waited = last.ended.since(run.ending.sealed.at).whole_seconds();
    let failures = Text::count(test.tries.len() - 1, "time");
    let says = text!("After the faults, the test {} failed {}, and passed {} after the run.", name, failures, waited);
    Finding::holds(text!("it passed {} after the run", waited), says)
}

fn failed(run: &FinishedRun<'_>, test: &RepeatedTest, last: &CommandRun, name: &Text) -> Finding {
    let of_load = commands_of_load(run, test);
    let mut failures = of_load.iter().copied().chain([last]).filter(|it| !it.has_passed());
    if let Some(unprovoked) = failures.find(|it| run.is_before_faults(it.ended)) {
        return without_fault(run, unprovoked);
    }

    let tries = Text::count(test.tries.len(), "time");
    let healed_at = run.healed_at().expect("a test is tried only after the faults");
    let summary = text!(
        "The test {} passed before the faults, and failed {} in the {} after them.",
        name,
        &tries,
        last.ended.since(healed_at).whole_seconds()
    );
    let evidence = text!("In the end it {}. {}", Text::prose(last.how()), Text::prose(&last.output));
    let evidence = text!("{}{}", evidence, logged_errors(run, &test.errors));
    if run.aftermath.ended_early.is_some() {
        let says = summary.then(text!("The wait for the system ended early.")).then(evidence);
        return Finding::inconclusive(text!("it failed {}", tries), says);
    }

    let servers = Text::list(test.restarted.iter().map(|&node| Text::node(run.simulation.name(node))), LISTED);
    let restart = match (test.restarted.is_empty(), test.passes_after_restart) {
        (true, _) => Text::default(),
        (false, true) => text!("It passed once Partita had restarted {}.", servers),
        (false, false) => text!("A restart of {} did not help.", servers),
    };
    if test.passes_after_restart || of_load.is_empty() {
        return Finding::refuted(Class::Liveness, "it never passes again", summary.then(restart).then(evidence));
    }

    let doubt = text!(
        "Either the system is broken for good, or the test meets data that it has left behind: as the load, it ran {} and failed {}. \
         Let it use fresh data in each run, or remove its client, so that it runs only before and after the faults.",
        Text::count(of_load.len(), "time"),
        Text::count(of_load.iter().filter(|it| !it.has_passed()).count(), "time")
    );
    let says = summary.then(restart).then(doubt).then(evidence);
    Finding::inconclusive("it never passes again, perhaps because of its own data", says)
        .with_anomaly(UNEXPLAINED_FAILURE)
}

/// Returns the finding on a command that has failed although no fault had begun.
pub(super) fn without_fault(run: &FinishedRun<'_>, command: &CommandRun) -> Finding {
    let says = text!("Before any fault had begun, {}", command_in_words(run, command));
    Finding::inconclusive("a test failed without any fault", says).with_anomaly(UNEXPLAINED_FAILURE)
}

/// Returns a sentence without its start, and the output of the command.
pub(super) fn command_in_words(run: &FinishedRun<'_>, command: &CommandRun) -> Text {
    text!(
        "tests/{} of {} {} at {}. {}",
        Text::prose(&command.name),
        Text::node(run.simulation.name(command.node)),
        Text::prose(command.how()),
        command.ended,
        Text::prose(&command.output)
    )
}
