//! A shrunk failure as text: the remaining parts, the irrelevant ones, and the story in steps.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::Value;

use super::audience::has_processes;
use super::deciding_messages::{MessageLine, message_lines};
use super::fault_words::{fate_of_message, settings, strength, targets, turns};
use super::findings::full_explanation;
use partita_check::finding::{Limit, Measure};
use partita_check::{Class, counted};
use partita_explore::Shrunk;
use partita_fault::FaultReport;
use partita_host::{NodeId, Tag, TaskPoint};
use partita_kernel::{Arrange, Span, Time};
use partita_load::{Operation, Outcome};
use partita_scenario::{Run, duration};

use super::history::is_custom_result;
use super::protocol_steps::{climax, protocol_steps};
use super::server_logs;
use super::value_names::{ValueNames, request_name};

/// The largest number of steps in a summary, and in the story of a run that was not shrunk.
const FEW_STEPS: usize = 14;

/// A story with more steps of faults, leaders and operations than this is replaced by a summary.
const MOST_STEPS: usize = 100;

/// The story of a shrunk failure.
#[must_use]
pub fn shrunk_story(shrunk: &Shrunk) -> String {
    let mut text = String::new();
    let failure = &shrunk.failure;
    let _ = writeln!(text, "{failure}, shrunk in {}{}", counted(shrunk.runs, "run"), budget(shrunk));
    let _ = writeln!(text, "before     {}", shrunk.before);
    let _ = writeln!(text, "after      {}", shrunk.after);
    if !shrunk.irrelevant.is_empty() {
        let parts: Vec<_> = shrunk.irrelevant.iter().map(ToString::to_string).collect();
        let _ = writeln!(text, "irrelevant {}", parts.join("; "));
    }
    text.push('\n');
    text += &shrunk_steps(&shrunk.run);
    if may_lack_repairing_traffic(shrunk) {
        text.push_str(
            "\nnote: Shrinking has removed operations. If your repair relies on traffic, as read repair does, test it on the \
             original scenario.\n",
        );
    }
    text
}

/// Returns the steps of a shrunk run, and the explanation of the check that decided its verdict.
pub fn shrunk_steps(run: &Run) -> String {
    let mut text = String::new();
    happened(&mut text, run);
    decided(&mut text, run);
    if is_only_example(run) {
        text.push_str(
            "\nnote: This is only an example: a smaller scenario can miss a share or a limit for a different reason. Test a \
             repair on the original scenario.\n",
        );
    }
    text
}

/// Returns a note if shrinking has moved on to another seed than the one that failed first.
pub fn other_run_note(shrunk: &Shrunk, original_seed: u64) -> Option<&'static str> {
    let note = "\nnote: The story is of another run that fails the same check. Test a repair on the original too.\n";
    (shrunk.run.seed != original_seed).then_some(note)
}

/// Whether a run is refuted by a share or a limit, and not by a single violation.
fn is_only_example(run: &Run) -> bool {
    let Some(check) = run.checks.iter().find(|check| check.verdict == run.verdict) else { return false };
    let finding = &check.finding;
    // The limit of `in_role` is an invariant, such as one leader.
    let allows_some = |limit: Limit| !matches!(limit.bound, Measure::Count(0) | Measure::Duration(Span::ZERO));
    match run.verdict.class() {
        Some(Class::Availability | Class::Latency) => true,
        Some(Class::Safety) => finding.check != "in_role" && finding.limit.is_some_and(allows_some),
        _ => false,
    }
}

/// Whether shrinking has removed operations that a repaired system may need to make its replicas agree.
fn may_lack_repairing_traffic(shrunk: &Shrunk) -> bool {
    ["convergence", "same_values"].contains(&shrunk.failure.check.as_str())
        && shrunk.after.operations < shrunk.before.operations
        && shrunk.run.resolved["final_reads"] != true
}

/// Returns the explanation of the check that decided the verdict of a run, after the steps of the run if there are few. A run
/// of real processes always has its faults, because it is costly to repeat.
pub fn failed_story(run: &Run) -> String {
    let mut text = String::new();
    if steps(run, Vec::new()).len() <= FEW_STEPS {
        happened(&mut text, run);
    } else if has_processes(run) {
        list_last_faults(&mut text, run);
    }
    decided(&mut text, run);
    text
}

/// Returns the lines of a run's story, and the number of the omitted steps inside nodes; `None` if it has too many steps.
pub(super) fn story_lines(run: &Run) -> Option<(Vec<StoryLine>, usize)> {
    let is_small = run.history().operations.len() <= MOST_STEPS;
    let outer = is_small.then(|| steps(run, Vec::new())).filter(|outer| outer.len() <= MOST_STEPS)?;

    let completions = run.history().operations.iter().map(|operation| operation.completed);
    let last = outer.iter().map(|step| step.at).chain(completions).max();
    let (mut inner, left_out) = protocol_steps(run, climax(run).or(last).unwrap_or(Time::MAX));
    inner.extend(server_logs::steps(run));
    let mut lines = steps(run, inner);

    let instants: Vec<_> = lines.iter().map(|step| step.at).collect();
    for MessageLine { at, order, record, says } in message_lines(run, &instants) {
        lines.push(StoryLine { order, message: Some(record), ..StoryLine::new(at, says) });
    }
    lines.arrange_by_key(|line| (line.at, line.order));
    Some((lines, left_out))
}

fn happened(text: &mut String, run: &Run) {
    let Some((lines, left_out)) = story_lines(run) else {
        return if has_processes(run) {
            list_last_faults(text, run)
        } else {
            summarise(text, run, &steps(run, Vec::new()))
        };
    };
    list(text, run, &lines, (0..lines.len()).collect());
    if lines.iter().any(|line| line.message.is_some()) {
        text.push_str("     The arrows are selected messages, each at the time of its first arrival or loss.\n");
    }

    let stopped: Vec<_> = run.facts.outside_the_core.iter().map(|&node| run.name(node)).collect();
    if !stopped.is_empty() {
        let _ = writeln!(text, "     When the load had ended, `\"heal\": \"core\"` stopped {}.", stopped.join(", "));
    }

    // The explanation of `liveness` lists the tasks itself.
    let has_hanging_request = run.verdict.class() == Some(Class::Availability)
        && run.history().operations.iter().any(|operation| {
            matches!(operation.outcome, Outcome::Info(_))
                || operation.request.is_read() && !operation.outcome.is_answered()
        });
    for (node, tasks) in run.records.waiting_tasks.iter().filter(|_| has_hanging_request) {
        let _ = writeln!(text, "     At the end, these tasks of {} still wait: {tasks}.", run.name(*node));
    }

    if left_out > 0 && run.records.remarks.is_empty() {
        let _ = writeln!(text, "     The story omits {left_out} of the notes and calls; the trace has all of them.");
    } else if left_out > 0 {
        let _ = writeln!(text, "     The story omits {left_out} of the steps inside nodes.");
    }
}

/// Returns the steps of a long run of real processes, and the places of those that tell it: the last faults, with their sites and
/// losses, and the lines of the servers. A compaction may need hundreds of writes.
pub(super) fn last_faults(run: &Run) -> (Vec<StoryLine>, Vec<usize>) {
    let steps = steps(run, server_logs::steps(run));
    let last = |is_meant: fn(&StoryLine) -> bool, count: usize| {
        Vec::from_iter((0..steps.len()).rev().filter(|&place| is_meant(&steps[place])).take(count))
    };

    let mut shown = [last(|step| !step.is_operation, 2 * FEW_STEPS), last(|step| step.is_named, 2)].concat();
    shown.extend(steps.iter().position(|step| step.is_named));
    shown.sort_unstable();
    shown.dedup();
    (steps, shown)
}

fn list_last_faults(text: &mut String, run: &Run) {
    let (steps, shown) = last_faults(run);
    let _ =
        writeln!(text, "The result has {} steps. These are its last faults, without most operations:", steps.len());
    list(text, run, &steps, shown);
}

/// Counts the faults of each family, and lists the last steps of the operations that the check names.
fn summarise(text: &mut String, run: &Run, steps: &[StoryLine]) {
    let mut families: BTreeMap<&str, usize> = BTreeMap::new();
    run.faults.iter().filter(|fault| fault.started).for_each(|fault| *families.entry(fault.kind).or_default() += 1);
    let families: Vec<_> = families.iter().map(|(family, count)| format!("{count} {family}")).collect();
    let _ = writeln!(
        text,
        "The result has {} steps, too many to list. Shrinking it again may make it smaller.",
        steps.len()
    );
    if !families.is_empty() {
        let _ = writeln!(text, "Faults: {}.", families.join(", "));
    }
    let mut named: Vec<usize> = (0..steps.len()).filter(|&place| steps[place].is_named).collect();
    if !named.is_empty() {
        text.push_str("The operations that the check names:\n");
        list(text, run, steps, named.split_off(named.len().saturating_sub(FEW_STEPS)));
    }
}

fn list(text: &mut String, run: &Run, steps: &[StoryLine], shown: Vec<usize>) {
    let names = ValueNames::of(run);
    let width = shown.iter().map(|&place| steps[place].at.to_string().len()).max().unwrap_or(0);
    let mut next = 0;
    let mut messages = 0;
    for place in shown {
        if place > next {
            let _ = writeln!(text, "     ... {} more", place - next);
        }
        let step = &steps[place];
        let at = step.at.to_string();
        let says = names.print(&step.says);
        if step.message.is_some() {
            messages += 1;
            let _ = writeln!(text, "     {at:<width$}    {says}");
        } else {
            let _ = writeln!(text, "{:>3}. {at:<width$}  {says}", place + 1 - messages);
        }
        next = place + 1;
    }
}

/// Adds the explanation of the check that decided the verdict.
fn decided(text: &mut String, run: &Run) {
    if let Some(check) = run.checks.iter().find(|check| check.verdict == run.verdict) {
        let _ = writeln!(text, "\n{}: {}", check.name, full_explanation(check, run));
    }
    for note in run.mistakes.iter().chain(&run.spared_by_chaos) {
        let _ = writeln!(text, "\nnote: {note}");
    }
}

const fn budget(shrunk: &Shrunk) -> &'static str {
    if shrunk.is_exhausted { " (the budget was spent: perhaps more can be removed)" } else { "" }
}

/// One line of a story.
pub(super) struct StoryLine {
    pub(super) at: Time,
    pub(super) says: String,
    /// Whether it is about an operation that the deciding check names.
    is_named: bool,
    is_operation: bool,
    /// Its place within an instant: faults come first, then messages and elections by their records, and then the rest.
    order: usize,
    /// The record of its message. Such a line is a detail between the numbered steps.
    pub(super) message: Option<usize>,
}

impl StoryLine {
    const fn new(at: Time, says: String) -> Self {
        Self { at, says, is_named: false, is_operation: false, order: usize::MAX, message: None }
    }
}

/// Returns the steps of faults, leaders and operations, merged with the `inner` ones in chronological order. An operation during which
/// nothing else happens is one step.
fn steps(run: &Run, inner: Vec<(Time, String)>) -> Vec<StoryLine> {
    let inner = inner.into_iter().map(|(at, says)| StoryLine::new(at, says));
    let mut steps: Vec<StoryLine> = faults(run).chain(points(run)).chain(leaders(run)).chain(inner).collect();
    let history = run.history();
    let mut instants: Vec<Time> = steps.iter().map(|step| step.at).collect();
    instants.extend(history.operations.iter().flat_map(|operation| [operation.invoked, operation.completed]));
    instants.arrange();
    let deciding = run.checks.iter().find(|check| check.verdict == run.verdict);
    let named = deciding.map(|check| check.operations.as_slice()).unwrap_or_default();
    for (place, operation) in history.operations.iter().enumerate() {
        let is_named = named.contains(&place);
        if has_processes(run) && place >= run.load_operations().len() && !is_named {
            // Each replica has a final read of each key, which would fill half of the story.
            continue;
        }

        let Operation { request, invoked, completed, .. } = operation;
        let (id, end) = (request_name(&history.id(operation)), end(operation));
        let asks = format!("{id} asks{}: {request}", contacts(run, place));
        // The operation's own invocation and completion are always among these instants.
        let before = instants.partition_point(|at| at < invoked);
        let is_alone = instants.partition_point(|at| at <= completed) - before <= 2;
        if is_alone {
            let says = format!("{asks}, and {end} after {}", completed.since(*invoked));
            steps.push(StoryLine { is_named, is_operation: true, ..StoryLine::new(*invoked, says) });
        } else {
            steps.push(StoryLine { is_named, is_operation: true, ..StoryLine::new(*invoked, asks) });
            steps.push(StoryLine {
                is_named,
                is_operation: true,
                ..StoryLine::new(*completed, format!("{id} {end}"))
            });
        }
    }
    steps.arrange_by_key(|step| step.at);
    steps
}

/// Returns the text after "asks": the first node that an operation contacted, and the last if it differs.
fn contacts(run: &Run, place: usize) -> String {
    match run.recording.contacts.get(place).map_or(&[][..], Vec::as_slice) {
        [] => String::new(),
        [first, .., last] if first != last => format!(" {}, finally {}", run.name(*first), run.name(*last)),
        [first, ..] => format!(" {}", run.name(*first)),
    }
}

/// Describes an operation's outcome as the predicate of a sentence, such as `is acknowledged`.
fn end(operation: &Operation) -> String {
    match &operation.outcome {
        Outcome::Ok(value) if operation.request.is_read() => format!("reads {}", value.in_brief()),
        Outcome::Ok(value) if is_custom_result(operation, value) => format!("gets {}", value.in_brief()),
        Outcome::Ok(_) => "is acknowledged".to_owned(),
        Outcome::No(value) if operation.is_degraded() => format!("gets the degraded answer {}", value.in_brief()),
        Outcome::No(value) => format!("is answered no: {}", value.in_brief()),
        Outcome::Fail(reason) => format!("fails: {reason}"),
        Outcome::Info(reason) => format!("ends without an answer: {reason}"),
    }
}

fn faults(run: &Run) -> impl Iterator<Item = StoryLine> {
    // A fault whose trigger never came did not start.
    run.faults.iter().filter_map(|fault| Some((fault, fault.start?))).flat_map(|(fault, start)| {
        let says = hit(run, fault);
        let over = fault.end.filter(|&end| end > start);
        let over = over.map(|at| {
            let span = |value: &Value| duration(value.as_str()?).ok();
            let is_short = span(&settings(run, fault)["for"]).is_some_and(|planned| at.since(start) < planned);
            let is_after_load = span(&run.resolved["duration"]).is_some_and(|load| at.since(Time::ZERO) >= load);
            let early = if is_short && is_after_load { " early: faults heal when the load has ended" } else { "" };
            StoryLine::new(at, format!("{} \"{}\" is over{early}", fault.kind, fault.id))
        });

        let turns = turns(run, fault).into_iter().map(|(at, node, length)| {
            StoryLine::new(at, format!("{} \"{}\" hits {node} for {length}", fault.kind, fault.id))
        });
        // The fault of a single message starts when that message is sent, which is after the arrival of its cause.
        let lines = [StoryLine::new(start, says)].into_iter().chain(turns).chain(over);
        lines.map(|line| StoryLine { order: if fault.kind == "message" { line.order } else { 0 }, ..line })
    })
}

/// Describes a fault's effect and its targets.
fn hit(run: &Run, fault: &FaultReport) -> String {
    if fault.is_muted {
        return format!("{} \"{}\" is muted", fault.kind, fault.id);
    }
    let settings = settings(run, fault);
    if let Some(fate) = fate_of_message(run, fault) {
        return fate;
    }
    format!("{} \"{}\" hits {}{}", fault.kind, fault.id, targets(run, fault), strength(settings))
}

/// Returns a step for the first use of each point, if the run kept its trace. The points for tasks have remarks instead.
fn points(run: &Run) -> impl Iterator<Item = StoryLine> {
    let of_kinds =
        run.points.iter().filter(|(name, _)| TaskPoint::ALL.iter().all(|point| point.name() != name.as_str()));
    of_kinds.filter_map(|(name, point)| {
        let mut uses =
            run.trace.records().iter().filter(|record| Tag::from_number(record.fact.tag) == Some(Tag::Maybe));
        let first = uses.find(|record| run.trace.label(record.label) == name)?.fact;
        let repeats = if point.taken > 1 { format!(" (the first of {} uses)", point.taken) } else { String::new() };
        Some(StoryLine::new(first.time, format!("{} takes the point {name}{repeats}", run.name(NodeId(first.a)))))
    })
}

/// Returns a step for each new leader, if the run kept its trace. Of a long series of elections after all else, only the first remain.
fn leaders(run: &Run) -> impl Iterator<Item = StoryLine> {
    const LATE_LEADERS: usize = 3;
    let operations = run.history().operations.iter().map(|operation| operation.completed);
    let last = operations
        .chain(run.faults.iter().filter_map(|fault| fault.end))
        .chain(climax(run))
        .max()
        .unwrap_or(Time::MAX);

    let roles =
        run.trace.records().iter().enumerate().filter(|(_, it)| Tag::from_number(it.fact.tag) == Some(Tag::Role));
    let leaders = roles.filter(|(_, record)| run.trace.label(record.label) == "leader");
    let shown = leaders.clone().filter(|(_, record)| record.fact.time <= last).count() + LATE_LEADERS;
    leaders.take(shown).map(|(order, record)| {
        let says = format!("{} becomes leader, epoch {}", run.name(NodeId(record.fact.a)), record.fact.c);
        StoryLine { order, ..StoryLine::new(record.fact.time, says) }
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use partita_scenario::{Registry, RunOptions, Scenario};

    /// Forty writes and a read, with a fault in their midst. The check names the read at the end.
    #[test]
    fn a_story_has_every_step() {
        let mut script: Vec<_> = (0..40)
            .map(|number| json!({ "number": number, "at": format!("{}ms", 10 * (number + 1)), "write": { "key": 0, "value": number } }))
            .collect();
        script.push(json!({ "number": 40, "at": "900ms", "read": { "key": 0 } }));
        let text = json!({
            "version": 1, "title": "Forgotten", "duration": "1s",
            "services": { "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } } },
            "clients": { "a": { "calls": "store", "operations": { "script": script } } },
            "faults": [{ "id": "power", "restart": { "where": ["store-0"], "at": "205ms", "after": "1ms", "disk_keeps": "nothing" } },
                { "id": "again", "restart": { "where": ["store-0"], "at": "800ms", "after": "1ms", "disk_keeps": "nothing" } }],
            "hypothesis": { "always": ["linearizable"] }
        });
        let scenario = Scenario::parse("story", text.to_string().as_bytes(), &Registry::standard())
            .unwrap_or_else(|problems| panic!("{problems}"));
        let run = scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run");
        let mut text = String::new();
        happened(&mut text, &run);
        let lines: Vec<_> = text.lines().collect();
        assert!(lines[0].contains("  1. ") && lines[0].contains("a-0 asks store-0: write"), "{text}");
        assert!(lines.iter().filter(|line| line.contains(" hits store-0")).count() == 2, "{text}");
        assert!((0..=40).all(|number| text.contains(&format!(" a-{number} asks"))), "{text}");
        assert_eq!(text.matches("store-0 notes: the crash lost ").count(), 2, "{text}");
        assert!(lines.last().is_some_and(|line| line.contains("a-40 asks store-0: read")), "{text}");
        let named = run.checks.iter().find(|check| check.verdict == run.verdict).expect("it decides");
        for &place in &named.operations {
            let id = run.history().id(&run.history().operations[place]);
            assert!(text.contains(&format!("{id} asks")), "{id} in {text}");
        }
    }

    #[test]
    fn a_story_of_many_faults_is_a_summary() {
        let pause = |number: u64| json!({ "pause": { "where": ["store-0"], "at": format!("{}ms", 100 + number * 5), "for": "1ms" } });
        let restart =
            json!({ "restart": { "where": ["store-0"], "at": "800ms", "after": "1ms", "disk_keeps": "nothing" } });
        let script = json!([
            { "number": 0, "at": "10ms", "write": { "key": 0, "value": 1 } },
            { "number": 1, "at": "900ms", "read": { "key": 0 } }
        ]);
        let text = json!({
            "version": 1, "title": "Forgotten", "duration": "1s",
            "services": { "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } } },
            "clients": { "a": { "calls": "store", "operations": { "script": script } } },
            "faults": (0..100).map(pause).chain([restart]).collect::<Vec<_>>(),
            "hypothesis": { "always": ["linearizable"] }
        });
        let scenario = Scenario::parse("story", text.to_string().as_bytes(), &Registry::standard())
            .unwrap_or_else(|problems| panic!("{problems}"));
        let mut text = String::new();
        happened(&mut text, &scenario.run(RunOptions { seed: 1, keep_trace: true }).expect("a run"));
        // 101 faults start and end, and each of two operations is one step.
        assert!(text.starts_with("The result has 204 steps"), "{text}");
        assert!(text.contains("Faults: 100 pause, 1 restart.") && text.contains("a-1 asks store-0: read"), "{text}");
        assert!(text.lines().count() <= 6, "{text}");
    }
}
