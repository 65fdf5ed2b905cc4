//! A run in steps: the few moments that matter, each with a sentence and its part of the diagram.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use partita_check::{Class, Verdict, stale_reads};
use partita_fault::FaultReport;
use partita_host::{Key, NodeId, Request, Tag};
use partita_kernel::{Arrange, Span, Time};
use partita_scenario::{Check, Run, Scenario, Turn, TurnEvent};

use super::super::fallback::first_sentences;
use super::super::fault_words::targets;
use super::super::findings::{Printer, brief};
use super::super::json::integer;
use super::super::prose::answered;
use super::super::server_logs;
use super::super::value_names::{ValueNames, request_name};
use super::checks::explanation;
use super::levels::ReplicaLevels;
use super::replicas::replicas;
use super::turns::{about, clause, duration, sentence};

/// The limits on all steps but the lines of real servers, and on the steps about faults, about the operations of a witness, and about elections.
const MOST: usize = 8;
const FAULTS: usize = 2;
const OPERATIONS: usize = 5;
const ELECTIONS: usize = 6;

/// The limit on steps about lost writes, each of which has a long sentence.
const LOST: usize = 2;

/// With fewer steps than this, rare paths get steps too.
const FEW: usize = 5;

/// The approximate length of the last step, in letters.
const ENDING: usize = 180;

/// The least time that is shown before and after a moment.
const AROUND: Span = Span::from_millis(25);

/// A step: its interval, its sentence, and the selection in the diagram.
struct Scene {
    from: Time,
    to: Time,
    says: String,
    chosen: Value,
    /// The instant at which the state of the replicas is shown, and the key whose values are shown.
    at: Time,
    key: Option<Key>,
}

impl Scene {
    /// Returns a step that shows an interval with a margin.
    fn around((from, to): (Time, Time), says: String, chosen: Value) -> Self {
        let margin = Span::from_nanos(to.since(from).as_nanos() / 5).max(AROUND);
        Self {
            from: Time::from_nanos(from.as_nanos().saturating_sub(margin.as_nanos())),
            to: to + margin,
            says,
            chosen,
            at: to,
            key: None,
        }
    }

    fn is_same_operation(&self, other: &Self) -> bool {
        self.chosen["kind"] == "operation" && self.chosen == other.chosen
    }

    fn json(&self, replicas: Value) -> Value {
        json!({
            "from": integer(self.from.as_nanos()), "to": integer(self.to.as_nanos()), "at": integer(self.at.as_nanos()), "says": self.says, "chosen": self.chosen,
            "replicas": replicas,
        })
    }
}

/// The steps in the order of time. `shown` are the operations that the page has, ascending. The replay that finds the state
/// of the replicas also fills `levels`.
pub(super) fn moments(scenario: &Scenario, run: &Run, shown: &[usize], levels: &mut ReplicaLevels) -> Vec<Value> {
    let names = ValueNames::of(run);
    let refuted = run.checks.iter().find(|check| matches!(check.verdict, Verdict::Refuted(_)));
    let unsafe_check = refuted.filter(|check| check.verdict == Verdict::Refuted(Class::Safety));
    let mut moments: Vec<Scene> =
        unsafe_check.into_iter().flat_map(|check| anomaly(run, names, check, shown)).collect();
    // A safety violation that no operation shows is about the leaders.
    let is_about_leaders = unsafe_check.is_some() && moments.is_empty();
    if is_about_leaders {
        moments.extend(elections(run).take(ELECTIONS).map(|(at, node, term)| {
            Scene::around((at, at), format!("{node} is elected leader of term {term}."), Value::Null)
        }));
    }
    moments.extend(run.beginning().map(|turn| turning(run, names, &turn, shown)));
    moments.extend(faults(run, is_about_leaders));
    moments.truncate(MOST - 1);
    for turn in run.turns(scenario) {
        let room = match turn.change {
            TurnEvent::Single(_) => MOST,
            TurnEvent::Usual(_) | TurnEvent::Tail { .. } | TurnEvent::Rare { .. } => FEW,
            _ => {
                if unsafe_check.is_some() {
                    FEW
                } else {
                    MOST
                }
            }
        };
        let moment = turning(run, names, &turn, shown);
        let is_told = moments.iter().any(|known| known.says == moment.says || moment.is_same_operation(known));
        if moments.len() + 1 < room && !is_told {
            moments.push(moment);
        }
    }
    if refuted.is_some() {
        let logged = server_logs::telling_steps(run).into_iter();
        moments.extend(logged.map(|(at, says)| Scene::around((at, at), says, Value::Null)));
    }
    // Sorted by the state that they show, so that replicas never seem to go back in time.
    moments.arrange_by_key(|moment| moment.at);
    let answer = Some(first_sentences(&answered(scenario, run), ENDING)).filter(|answer| !answer.is_empty());
    let (says, end) = (answer.unwrap_or_else(|| conclusion(run, refuted)), run.simulated);
    // A panic may have ended the run, and would end it again.
    let last = Time::from_nanos(end.as_nanos().saturating_sub(1));
    moments.push(Scene { from: Time::ZERO, to: end, at: last, ..Scene::around((end, end), says, Value::Null) });
    let looked: Vec<_> = moments.iter().map(|moment| (moment.at, moment.key)).collect();
    let held = replicas(scenario, run, &looked, levels);
    moments.into_iter().zip(held).map(|(moment, replicas)| moment.json(replicas)).collect()
}

/// Returns a step for each of the first operations of a check's witness.
fn anomaly(run: &Run, names: ValueNames, check: &Check, shown: &[usize]) -> Vec<Scene> {
    let mut seen = BTreeSet::new();
    let stale = stale_reads(run.history());
    let links = check.links();
    let most = if links.iter().any(|link| link.kind == "lost") { LOST } else { OPERATIONS };
    // If several reads missed the same write, show only one.
    let missed = |index: usize| stale.iter().find(|stale| stale.read == index);
    let subject = |index: usize| missed(index).map_or((index, false), |stale| (stale.overwritten_by, true));
    let operations = check.operations.iter().copied().filter(|&index| seen.insert(subject(index))).take(most);
    let moment = |index: usize| {
        let operation = run.history().operations.get(index)?;
        let missed = missed(index);
        let overwritten = missed.and_then(|it| Some((run.history().operations.get(it.overwritten_by)?, it.by)));
        // A link to the final state says more than the operation's outcome: which write has won, and where.
        let says = match (links.iter().find(|link| link.from == index && link.to.is_none()), overwritten) {
            (Some(link), _) => Printer::short(&check.finding).with_values_of(run).print(&link.words),
            (None, Some((newer, by))) => {
                let (read, writer) = (clause(run, names, operation), request_name(&run.history().id(newer)));
                match newer.request {
                    Request::Append { element, .. } | Request::Insert { element, .. } => {
                        let element = names.print(&element.to_string());
                        format!("{read}. It lacks {element}, which {writer} had added {} earlier.", duration(by))
                    }
                    _ => format!("{read}, which {writer} had overwritten {} earlier.", duration(by)),
                }
            }
            (None, None) => about(run, names, operation),
        };
        let moment = Scene::around((operation.invoked, operation.completed), says, place(index, shown)?);
        Some(Scene { key: operation.request.key(), ..moment })
    };
    operations.filter_map(moment).collect()
}

/// Returns the steps for the start and end of the first faults, and for the election after each.
fn faults(run: &Run, is_about_leaders: bool) -> Vec<Scene> {
    let mut moments = Vec::new();
    // The end of a fault after the last operation makes no difference.
    let last = run.load_operations().last().map_or(run.simulated, |operation| operation.invoked);
    let acted = run.faults.iter().enumerate().filter(|(_, fault)| fault.started && !fault.is_muted);
    for (index, fault) in acted.take(FAULTS) {
        let Some(start) = fault.start else { continue };
        let begins = if start == Time::ZERO { "is active from the start" } else { "begins" };
        let says = format!("{} \"{}\" {begins}: {}.", capital(fault.kind), fault.id, targets(run, fault));
        moments.push(Scene::around((start, start), says, json!({ "kind": "fault", "index": index })));
        if let Some(end) = fault.end.filter(|&end| end > start && end < last) {
            let says = format!("\"{}\" ends, after {}.", fault.id, duration(end.since(start)));
            moments.push(Scene::around((end, end), says, json!({ "kind": "fault", "index": index })));
        }
        moments.extend(first_leader(run, fault, start).filter(|_| !is_about_leaders));
    }
    moments
}

fn turning(run: &Run, names: ValueNames, turn: &Turn, shown: &[usize]) -> Scene {
    let chosen = match turn.change {
        TurnEvent::Single(index)
        | TurnEvent::Usual(index)
        | TurnEvent::Unanswered(index)
        | TurnEvent::Again(index)
        | TurnEvent::Slowest { operation: index, .. } => place(index, shown),
        TurnEvent::Circuit { node, .. } | TurnEvent::Started(node) | TurnEvent::Rare { node, .. } => {
            Some(json!({ "kind": "node", "index": node.0 }))
        }
        _ => None,
    };
    Scene::around((turn.from, turn.to), sentence(run, names, turn), chosen.unwrap_or_default())
}

/// Returns the diagram's selection of an operation, if the page has that operation.
fn place(index: usize, shown: &[usize]) -> Option<Value> {
    shown.binary_search(&index).ok().map(|place| json!({ "kind": "operation", "index": place }))
}

/// Returns the step for the first election after a fault has begun, unless another fault began closer to it. Surges are only load.
fn first_leader(run: &Run, fault: &FaultReport, since: Time) -> Option<Scene> {
    let (at, node, _) = elections(run).find(|&(at, ..)| at > since)?;
    let earlier =
        run.faults.iter().filter(|it| it.started && it.kind != "surge" && !it.is_muted && it.start < Some(at));
    if earlier.max_by_key(|it| it.start)?.id != fault.id {
        return None;
    }

    let says = format!("{node} is elected leader, {} after \"{}\" began.", duration(at.since(since)), fault.id);
    Some(Scene::around((at, at), says, Value::Null))
}

/// Returns the time, the winner and the term of each election.
fn elections(run: &Run) -> impl Iterator<Item = (Time, &str, u64)> {
    let leads = |record: &&partita_kernel::Record| {
        Tag::from_number(record.fact.tag) == Some(Tag::Role) && run.trace.label(record.label) == partita_check::LEADER
    };
    let election =
        |record: &partita_kernel::Record| (record.fact.time, run.name(NodeId(record.fact.a)), record.fact.c);
    run.trace.records().iter().filter(leads).map(election)
}

fn conclusion(run: &Run, refuted: Option<&Check>) -> String {
    match refuted {
        Some(check) => {
            let observed = Printer::short(&check.finding).with_values_of(run).observed();
            format!("So \"{}\" is refuted: {observed}. {}", check.name, explanation(run, check))
        }
        None if run.verdict == Verdict::Holds => format!("At {} all expectations have held.", brief(run.simulated)),
        None => "Nothing was refuted, but not everything was tested.".to_owned(),
    }
}

fn capital(word: &str) -> String {
    let (first, rest) = word.split_at(word.chars().next().map_or(0, char::len_utf8));
    format!("{}{}", first.to_uppercase(), rest.replace('_', " "))
}
