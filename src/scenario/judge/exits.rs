//! The findings on real processes that exit, or that never come back after a fault.

use partita_check::finding::{Finality, Finding, FindingSubject, Limit, Measure, Text, text};
use partita_check::{Class, Phase};
use partita_kernel::Time;
use partita_store::ProcessExit;

use crate::model::hypothesis::Clause;
use crate::observe::aftermath::CrashLoop;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::run::ending::Moment;

/// Returns a finding that needs no expectation: an error without a fault, or a server that never comes back.
pub(super) fn built_in_finding(run: &FinishedRun<'_>, services: &[ServiceEvidence<'_>]) -> Option<Finding> {
    if let Some(exit) = run.aftermath.exits.iter().find(|exit| run.is_unprovoked(exit)) {
        return Some(unprovoked_exit(run, exit));
    }

    let finding = match run.aftermath.crash_loops.first() {
        Some(crash_loop) => never_back(run, crash_loop),
        None if run.processes.is_some() => services.iter().find_map(|service| never_answers(run, service))?,
        None => return None,
    };
    Some(finding.of_check("comes_back", Phase::Always, "a service that comes back after the faults"))
}

/// Returns the finding on a service that has answered before the faults, and no read in the whole wait after them.
fn never_answers(run: &FinishedRun<'_>, service: &ServiceEvidence<'_>) -> Option<Finding> {
    let healed_at = run.healed_at().filter(|&at| at > Time::ZERO && !run.ending.is_cut_short)?;
    let last = service.stores().iter().map(|store| service.survey(store, Moment::Last)).find(|survey| {
        let reads = survey.reads.as_ref();
        reads.is_some_and(|it| it.answers.is_empty() && it.objects.values().any(|object| object.is_repeated))
    })?;

    // A `client` that cannot read at all gives the same picture, unless its other operations have stopped too.
    let operations = &service.history().operations;
    let answered = operations.iter().filter(|it| it.outcome.is_answered());
    let last_answer = answered.clone().map(|it| it.completed).max()?;
    let has_stopped =
        last_answer < healed_at && operations.iter().any(|it| !it.request.is_read() && it.invoked > healed_at);
    if !(has_stopped || answered.clone().any(|it| it.request.is_read())) || !run.wiped_nodes().is_empty() {
        return None;
    }

    let name = Text::service(service.name());
    let says = text!(
        "{} gave its last answer at {}. It answered none of the final reads, which were repeated until {} after the faults had healed.",
        &name,
        last_answer,
        last.at.since(healed_at).whole_seconds()
    );
    Some(Finding::refuted(Class::Liveness, text!("{} never answers again", name), says))
}

fn unprovoked_exit(run: &FinishedRun<'_>, exit: &ProcessExit) -> Finding {
    let node = Text::node(run.simulation.name(exit.node));
    let says = text!("Before any fault had begun, {}", exit_in_words(run, exit));
    let finding = Finding::refuted(Class::Crash, text!("{} {}", node, Text::prose(&exit.how)), says);
    Finding { traits: Finality::Irrevocable.into(), ..finding.with_anomaly("exit") }.of_check(
        "no_exit",
        Phase::Always,
        "no error without a fault",
    )
}

fn never_back(run: &FinishedRun<'_>, crash_loop: &CrashLoop) -> Finding {
    let own = run.aftermath.exits.iter().filter(|exit| exit.node == crash_loop.node);
    let last = own.clone().next_back().expect("a crash loop has exits");
    let node = Text::node(run.simulation.name(crash_loop.node));

    let says = text!(
        "In the {} after the faults had healed, {} never stayed up: it exited {}, and in the end {}",
        crash_loop.until.since(crash_loop.since).whole_seconds(),
        &node,
        Text::count(own.count(), "time"),
        exit_in_words(run, last)
    );
    Finding::refuted(Class::Liveness, text!("{} exits at every start", node), says)
}

pub(super) fn judge_exits(run: &FinishedRun<'_>, clause: &Clause, at_most: u64) -> Finding {
    let service = clause.subject_name().unwrap_or_default();
    let exits = run.counted_exits(&run.aftermath.exits, &service);

    let observed = Text::count(exits.len(), "exit");
    let finding = match exits.get(at_most as usize) {
        Some(exit) => {
            let says = text!("The limit was passed when {}", exit_in_words(run, exit));
            Finding::refuted(Class::Crash, observed, says)
        }
        None => Finding::holds(&observed, text!("The replicas of {} had {}.", Text::service(&service), &observed)),
    };

    let finding = Finding { limit: Some(Limit::at_most(Measure::Count(at_most))), ..finding.counting(exits.len()) };
    let subject = FindingSubject { name: Some(service.clone()), service: Some(service) };
    finding
        .of_check(&clause.what.name, clause.phase, text!("at most {}", Text::count(at_most, "exit")))
        .about(subject)
}

/// Returns a sentence without its start, and the last lines of the log.
fn exit_in_words(run: &FinishedRun<'_>, exit: &ProcessExit) -> Text {
    let node = Text::node(run.simulation.name(exit.node));
    let error = exit.last_error.as_ref().map(|line| text!(", with `{}`", Text::prose(line.trim())));
    text!(
        "{} {} at {}{}. {}",
        node,
        Text::prose(&exit.how),
        exit.at,
        Text::from(error),
        Text::prose(&exit.last_lines)
    )
}
