//! The results of repeats with muted faults, in words. Each clause states the outcome of a repeat, and none is inferred.

use partita_check::finding::{Finding, Text};
use partita_check::{Phase, Verdict, by_number, counted};
use partita_explore::needed_faults::{NeededFaults, RepeatOutcome, SufficientSet};
use partita_kernel::{Arrange, Gather};
use partita_scenario::{Check, Run};

use super::findings::Printer;

/// The largest number of faults in a list of names. More are counted.
const NAMED: usize = 6;

/// The fault families that are not failures, each with its noun in sentences.
const NOUNS: [(&str, &str); 2] = [("surge", "added load"), ("switch", "change")];

/// Returns a statement for each group of checks with the same result. That of the check which decides the verdict comes first.
pub fn needed_sentences(run: &Run, needed: &[NeededFaults]) -> Vec<String> {
    let mut ordered: Vec<_> = needed.iter().collect();
    ordered.arrange_by_key(|it| run.checks[it.check].verdict != run.verdict);
    let groups = ordered.into_iter().groups(|one, other| is_alike(one, other));
    let failed = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).count();
    let describe = |group: &Vec<&NeededFaults>| {
        let names = || Text::list(group.iter().map(|it| check_name(run, &run.checks[it.check])), usize::MAX);
        match group.len() {
            1 if failed == 1 => statement(run, group, "It"),
            all if all == failed => statement(run, group, "Each"),
            1 => format!("{}: {}", names(), statement(run, group, "It")),
            _ => format!("{}: {}", names(), statement(run, group, "Each")),
        }
    };
    groups.iter().map(describe).collect()
}

/// Whether one statement is true of two checks.
fn is_alike(one: &NeededFaults, other: &NeededFaults) -> bool {
    let outcomes = |it: &NeededFaults| (it.with_only_others, it.without_faults, it.stopped_after);
    (&one.smallest, &one.alternative, outcomes(one)) == (&other.smallest, &other.alternative, outcomes(other))
}

/// Names a check, with its phase and its limit if another check has the same name.
fn check_name(run: &Run, check: &Check) -> String {
    let namesakes = || run.checks.iter().filter(|other| other.name == check.name);
    let phase = (check.phase != Phase::Always || namesakes().any(|it| it.phase != check.phase))
        .then(|| check.phase.to_string());
    let limit = (namesakes().filter(|it| it.phase == check.phase).count() > 1).then(|| check.expected.clone());
    match phase.into_iter().chain(limit).collect::<Vec<_>>().join(", ") {
        details if details.is_empty() => check.name.clone(),
        details => format!("{} ({details})", check.name),
    }
}

/// Describes the result that the checks of a group share. `subject` is the pronoun for them.
fn statement(run: &Run, group: &[&NeededFaults], subject: &str) -> String {
    let result @ NeededFaults { smallest, alternative, others, with_only_others, .. } = group[0];
    let (first, it) = (names(run, &smallest.faults), subject.to_lowercase());
    let blamed: Vec<_> =
        smallest.faults.iter().chain(alternative.iter().flat_map(|set| &set.faults)).copied().collect();
    let not_needed = match others.len() {
        0 => String::new(),
        count => format!("; {} {} not needed", rest(run, others, &blamed), by_number(count, "is", "are")),
    };
    if let ([_], [], None, Some(RepeatOutcome::Inconclusive)) =
        (group, &others[..], alternative, result.without_faults)
        && smallest.faults.len() == 1
        && let Some(counts) = result.finding_without_faults.as_ref().and_then(missed_requests)
    {
        return format!("Without {first}, {counts}, but the check is undecided.");
    }

    let findings = match (&smallest.faults[..], smallest.with_one_less, alternative, with_only_others) {
        ([], ..) => {
            // The same verdict may come from much less harm.
            let finding =
                result.finding_without_faults.as_ref().filter(|it| group.len() == 1 && it.measured.is_some());
            let value = finding.map(|it| format!(": {}", Printer::short(it).observed())).unwrap_or_default();
            format!("{subject} is also refuted without {}{value}.", rest(run, others, &[]))
        }
        (_, None, ..) if !others.is_empty() => format!("{subject} is still refuted with only {first}."),
        (all, None, ..) => match result.without_faults {
            Some(outcome) => format!("{subject} {} without {}.", verb(outcome), rest(run, all, &[])),
            None => String::new(),
        },
        (_, _, Some(SufficientSet { faults, .. }), remaining) => {
            let both = format!("{subject} is refuted with only {first}, and also with only {}", names(run, faults));
            match remaining {
                Some(RepeatOutcome::Refuted) => format!("{both}, and also without them."),
                Some(outcome) => format!("{both}. {subject} {} without them.", verb(*outcome)),
                None => format!("{both}."),
            }
        }
        ([_], _, _, Some(outcome)) if *outcome != RepeatOutcome::Refuted => {
            format!("{subject} {} without {first}{not_needed}.", verb(*outcome))
        }
        (faults, Some(with_one_less), _, remaining) => {
            let fewer = match (faults.len(), with_one_less) {
                (1, _) => String::new(),
                (_, RepeatOutcome::Holds) => format!(", and {it} holds if any one of these is muted too"),
                _ => format!(", and a repeat with fewer {}", verb(with_one_less)),
            };
            match remaining {
                _ if others.is_empty() && with_one_less == RepeatOutcome::Holds => {
                    format!("{subject} needs {first} together.")
                }
                Some(RepeatOutcome::Refuted) => {
                    let them = if faults.len() == 1 { first.as_str() } else { "them" };
                    format!(
                        "{subject} is refuted with only {first}{fewer}. {subject} is also refuted without {them}."
                    )
                }
                _ => format!("{subject} is refuted with only {first}{fewer}{not_needed}."),
            }
        }
    };
    let stop = result.stopped_after.map(|repeats| match repeats {
        0 => "The search for the needed faults stopped before it had repeated the run.".to_owned(),
        _ => format!("The search for the needed faults stopped after {}.", counted(repeats, "repeat")),
    });
    Text::from(findings).then(stop).to_string()
}

/// Says how many requests have missed a target of availability or latency, if the check has counted them all.
fn missed_requests(finding: &Finding) -> Option<String> {
    let judged = finding.judged.filter(|&judged| judged > 0 && !finding.is_doubted)?;
    let missed = finding.witness.harmed.len() as u64 + finding.witness.never_started;
    let requests = counted(judged as usize, "request");

    match finding.check.as_str() {
        "availability" => Some(format!("{missed} of {requests} failed")),
        "latency" => Some(format!("{missed} of {requests} {} late", by_number(missed, "was", "were"))),
        _ => None,
    }
}

fn verb(outcome: RepeatOutcome) -> String {
    match outcome {
        RepeatOutcome::Refuted => "is refuted".to_owned(),
        RepeatOutcome::Holds => "holds".to_owned(),
        RepeatOutcome::OtherClass(class) => format!("is refuted for {class} instead"),
        RepeatOutcome::Inconclusive => "is inconclusive".to_owned(),
    }
}

fn special_noun(run: &Run, fault: usize) -> Option<&'static str> {
    NOUNS.iter().find(|(family, _)| *family == run.faults[fault].kind).map(|&(_, noun)| noun)
}

/// Lists faults by name, as in `"freeze" and the added load "rush"`, or counts them if they are many.
fn names(run: &Run, faults: &[usize]) -> String {
    if faults.len() > NAMED {
        return format!("{} of the {} faults", faults.len(), run.faults.len());
    }
    let name = |&fault: &usize| match special_noun(run, fault) {
        Some(noun) => format!("the {noun} \"{}\"", run.faults[fault].id),
        None => format!("\"{}\"", run.faults[fault].id),
    };
    Text::list(faults.iter().map(name), NAMED).to_string()
}

/// Describes all faults besides the `blamed` ones, as in `the other two faults and the change`. A single one is named.
fn rest(run: &Run, faults: &[usize], blamed: &[usize]) -> String {
    const NUMBERS: [&str; 8] = ["two", "three", "four", "five", "six", "seven", "eight", "nine"];
    if faults.len() == 1 {
        return names(run, faults);
    }
    let group = |special: Option<&'static str>| {
        let count = |faults: &[usize]| faults.iter().filter(|&&fault| special_noun(run, fault) == special).count();
        let (noun, other) = (special.unwrap_or("fault"), if count(blamed) > 0 { "other " } else { "" });
        match count(faults) {
            0 => None,
            1 => Some(format!("the {other}{noun}")),
            many => Some(format!(
                "the {other}{} {noun}s",
                NUMBERS.get(many - 2).map_or(many.to_string(), |it| (*it).to_owned())
            )),
        }
    };
    Text::list([None].into_iter().chain(NOUNS.map(|(_, noun)| Some(noun))).filter_map(group), usize::MAX).to_string()
}
