//! Turning points of a run as sentences.

use partita_check::{Quantity, by_number};
use partita_host::{FOR_CORE, MESSAGES, Request};
use partita_kernel::Span;
use partita_load::{Operation, Outcome};
use partita_scenario::{Run, Turn, TurnEvent};
use partita_service::CircuitState;

use super::super::fallback::shortened;
use super::super::prose::in_prose;
use super::super::value_names::{ValueNames, request_name};

/// Describes a turning point.
pub(super) fn sentence(run: &Run, names: ValueNames, turn: &Turn) -> String {
    let operation = |index: usize| run.history().operations.get(index);
    match &turn.change {
        TurnEvent::Beginning { answered, of, usually } => {
            let share = if answered == of { "every request is".to_owned() } else { share(*answered, *of) };
            let when = if *answered > 0 { format!(", usually after {}", duration(*usually)) } else { String::new() };
            format!("At first {share} answered{when}.")
        }
        TurnEvent::Herd { cache, behind, key, calls } => {
            let calls = count(*calls);
            format!("{cache} has no {key}: {calls} requests go to {behind} before the first answer arrives.")
        }
        TurnEvent::Single(index) => operation(*index).map_or_else(String::new, |it| about(run, names, it)),
        TurnEvent::Load { before, now } => {
            let verb = if now > before { "rises" } else { "falls" };
            format!("The load {verb} from {} to {} requests a second.", count(*before), count(*now))
        }
        TurnEvent::Circuit { node, state } => {
            let (node, does) = (
                run.name(*node),
                match state {
                    CircuitState::Open => "opens: calls fail at once, without waiting",
                    CircuitState::HalfOpen => "is half open: a few trial calls pass",
                    CircuitState::Closed => "closes: calls pass again",
                },
            );
            format!("The circuit breaker of {node} {does}.")
        }
        TurnEvent::Unready { of, count: 1 } => format!("One replica of {of} is unready."),
        TurnEvent::Unready { of, count } => format!("{count} replicas of {of} are unready, the peak of the run."),
        TurnEvent::Killed { of, times } => {
            let often = if *times == 1 { String::new() } else { format!(", the first of {} times", count(*times)) };
            format!("A failed liveness probe kills a process of {of}{often}.")
        }
        TurnEvent::Burst { caller, callee, calls, usually } => {
            let within = duration(turn.to.since(turn.from));
            format!("{caller} asks {callee} {} times within {within}, up from {}.", count(*calls), count(*usually))
        }
        TurnEvent::Unanswered(index) => operation(*index)
            .map_or_else(String::new, |it| format!("The first request without an answer: {}", about(run, names, it))),
        TurnEvent::Longest { queue, of, length } => match *queue {
            MESSAGES => format!("{} messages wait in {of}, the peak of the run.", count(*length)),
            FOR_CORE => format!("{} requests wait for a processor of {of}, the peak of the run.", count(*length)),
            _ => format!("{} requests wait for admission at {of}, the peak of the run.", count(*length)),
        },
        TurnEvent::Worst { answered, of } => {
            format!("The worst moment: {} answered.", share(*answered, *of))
        }
        TurnEvent::Lasting { healed, answered, of } => format!(
            "{} after the fault has ended, {} answered: the trigger is gone, but the failure persists.",
            duration(*healed),
            share(*answered, *of)
        ),
        TurnEvent::Recovered => "From here on everything is answered again.".to_owned(),
        TurnEvent::Again(index) => operation(*index).map_or_else(String::new, |it| {
            format!("{} is the first request to be retried.", request_name(&run.history().id(it)))
        }),
        TurnEvent::Started(node) => format!("{} starts.", run.name(*node)),
        TurnEvent::Slowest { operation: index, usually } => operation(*index).map_or_else(String::new, |it| {
            let (id, took) = (request_name(&run.history().id(it)), duration(it.completed.since(it.invoked)));
            format!(
                "The longest wait for an answer: {id} waits for {took}. The usual wait is {}.",
                duration(*usually)
            )
        }),
        TurnEvent::Tail { slow, of } => {
            format!(
                "In all, {} of {} answers {} three times as long as usual, or longer.",
                count(*slow),
                count(*of),
                by_number(*slow, "takes", "take")
            )
        }
        TurnEvent::Usual(index) => operation(*index).map_or_else(String::new, |it| {
            let took = duration(it.completed.since(it.invoked));
            format!("A typical request: {} is answered after {took}.", request_name(&run.history().id(it)))
        }),
        TurnEvent::Rare { node, path, times } => {
            let often = if *times == 1 { "once".to_owned() } else { format!("the first of {} times", count(*times)) };
            format!("{}: {}, {often}.", run.name(*node), rare(path))
        }
    }
}

/// Returns `1 of 20 requests is` or `2 of 20 requests are`.
fn share(part: u64, whole: u64) -> String {
    format!(
        "{} of {} {} {}",
        count(part),
        count(whole),
        by_number(whole, "request", "requests"),
        by_number(part, "is", "are")
    )
}

/// Describes a rare path. The paths of the stores have descriptions as their names.
fn rare(path: &str) -> &str {
    match path {
        "handler.answered_too_late" => "a request is answered after its caller has given up",
        "handler.expired_while_waiting" => "a request is dropped after waiting too long",
        "handler.refused" => "a request is refused at the entry",
        "queue.message_came_back" => "an unacknowledged message is delivered again",
        "queue.dead_letter" => "a message that failed too often becomes a dead letter",
        "queue.sent_twice" => "a message that arrives twice is recognised",
        words => words,
    }
}

/// Prints a number with commas between its thousands.
fn count(number: u64) -> String {
    let digits = number.to_string();
    let groups: Vec<&str> =
        digits.as_bytes().rchunks(3).rev().filter_map(|group| std::str::from_utf8(group).ok()).collect();
    groups.join(",")
}

/// Describes an operation and its outcome in a sentence.
pub(super) fn about(run: &Run, names: ValueNames, operation: &Operation) -> String {
    format!("{}.", clause(run, names, operation))
}

/// Describes an operation and its outcome, without a full stop.
pub(super) fn clause(run: &Run, names: ValueNames, operation: &Operation) -> String {
    let id = request_name(&run.history().id(operation));
    let asks = match &operation.request {
        Request::Read { key } => format!("{id} reads {key}"),
        Request::Write { key, value } => format!("{id} writes {key} = {value}"),
        other => format!("{id} asks for \"{other}\""),
    };
    let ends = match &operation.outcome {
        Outcome::Ok(value) if operation.request.is_read() => format!("and finds {}", value.in_brief()),
        Outcome::Ok(_) => "and is acknowledged".to_owned(),
        Outcome::No(_) => "and is answered with no".to_owned(),
        Outcome::Fail(why) => format!("and fails: {}", shortened(why)),
        Outcome::Info(why) => format!("and never learns the outcome: {}", shortened(why)),
    };
    names.print(&format!("{asks} {ends}"))
}

/// Prints a duration for a sentence.
pub(super) fn duration(span: Span) -> String {
    in_prose(Quantity::Time(span))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_stand_apart() {
        assert_eq!([7, 1000, 1_234_567].map(count), ["7", "1,000", "1,234,567"]);
    }
}
