//! The words for the evidence of a row.

use std::collections::BTreeSet;

use crate::findings::Printer;
use crate::price::price_words;
use crate::weaknesses::words;
use partita_advice::remedies::{
    HuntResult, Judge, LongerRun, LongerTest, Miss, NearMiss, Price, Remedies, ReplayEvidence, ReviewEvidence, Row,
    SeedEvidence, Validation,
};
use partita_advice::weaknesses::{Level, WeaknessId};
use partita_check::finding::{Finding, Text};
use partita_check::{Class, Phase, counted};

use super::changes::note_lines;
use super::harms::regression_words;
use super::techniques::assumption;

/// Returns one line for each kind of evidence that a row has, and for each reason why it fails the gate.
pub(crate) fn evidence_lines(found: &Remedies, row: &Row) -> Vec<String> {
    let mut lines = Vec::from_iter(row.seeds.as_ref().map(|runs| seed_words(found, row, runs)));
    lines.extend(row.miss.as_ref().map(misses_words));
    if let (Some(replays), Some(hunt)) = (&row.replays, &row.hunt) {
        lines.push(replay_words(row, replays, &hunt.result));
    }

    match (&found.judge, &row.review) {
        (Judge::Review(target), Some(review)) => lines.push(review_words(target, review)),
        (Judge::Review(_), None) if row.regressions.is_empty() && !row.is_insufficient => {
            lines.push("it passes the scenario of the finding, but the search ended before its review".to_owned());
        }
        _ => {}
    }
    lines.extend(row.regressions.iter().map(regression_words));
    lines.extend(note_lines(&row.changes));

    let of_changes = row.changes.iter().filter_map(|change| change.assumption);
    let assumptions: BTreeSet<_> = row.techniques.iter().filter_map(assumption).chain(of_changes).collect();
    lines.extend(assumptions.into_iter().map(|words| format!("assumes: {words}")));
    lines
}

/// Returns the result of the short hunt that follows the seeds of a row.
pub(crate) fn short_hunt_words(row: &Row) -> Option<String> {
    let (Some(hunt), None) = (&row.hunt, &row.replays) else { return None };
    Some(format!("with other faults, {}", hunt_words(&hunt.result)))
}

pub(crate) fn row_price_words(row: &Row) -> String {
    let further = match &row.replays {
        _ if row.seeds.is_none() && !row.is_confirmed => "figures were not measured".to_owned(),
        Some(replays) if !replays.price.costs.is_empty() => {
            format!("under the hunt's faults, {}", price_words(&replays.price))
        }
        _ => return price_words(&row.price),
    };
    if row.price == Price::default() { further } else { format!("{}; {further}", price_words(&row.price)) }
}

fn replay_words(row: &Row, replays: &ReplayEvidence, hunt: &HuntResult) -> String {
    let hunted = hunt_words(hunt);
    if row.is_insufficient {
        return match (row.relies_on_timing, replays.is_supported) {
            (true, _) => format!("avoids this failure by timing, which at best makes it rarer; {hunted}"),
            (false, true) => format!("repairs this failure, but {hunted}"),
            (false, false) => format!("avoids this failure, but {hunted}"),
        };
    }

    let caveat = match (row.is_confirmed, replays.is_supported) {
        (false, _) if !hunt.is_inconclusive => "; the search ended before it had finished its tests",
        (true, false) => "; no guarantee backs the change, so only these runs support it",
        _ => "",
    };
    format!("survives the replay of {}; {hunted}{caveat}", counted(replays.scenarios.len(), "whole failure"))
}

fn review_words(target: &WeaknessId, ReviewEvidence { review, remaining }: &ReviewEvidence) -> String {
    if let Some(finding) = remaining {
        let lead = if finding.level == Level::Unclear { "unclear:" } else { "it leaves" };
        return format!("{lead} {}: {}", finding.id, words::description(review, finding));
    }

    let made = review.experiments.iter().filter(|report| !report.is_missing()).count();
    let experiments = counted(review.experiments.len(), "experiment");
    let scope = if made == review.experiments.len() {
        format!("all {experiments}")
    } else {
        format!("{made} of {experiments}")
    };
    format!("in {scope}, \"{}\" has no weakness of {}", target.part, target.question.name())
}

/// Says under which seeds and faults a change holds, and where its limits are.
fn seed_words(found: &Remedies, remedy: &Row, runs: &SeedEvidence) -> String {
    let Validation { seeds, failing_seeds, longer } = &remedy.validation;
    let mut chosen = match (&runs.unproven, runs.only_seed) {
        (Some(check), _) => {
            format!("meets the limit, but {} has too few operations to hold: lengthen the run", check_words(check))
        }
        (None, Some(seed)) => format!("holds with seed {seed}, but the search ended before it had run the others"),
        (None, None) => format!("holds in {} of {}", runs.holding, counted(found.seed_count(), "seed")),
    };
    if !runs.missed.is_empty() {
        let faults = Text::list(runs.missed.iter().map(|id| format!("\"{id}\"")), usize::MAX);
        chosen = format!("{chosen}, if {faults} may have no effect (`may_miss`)");
    }

    let mut parts = vec![chosen];
    let fresh = counted(*seeds, "fresh seed");
    match failing_seeds.first() {
        Some(first) => parts.push(format!("fails in {} of {fresh}, first in seed {first}", failing_seeds.len())),
        None if *seeds > 0 => parts.push(format!("survives {fresh}")),
        None => {}
    }

    match longer {
        LongerTest::NotRun => {}
        LongerTest::Inconclusive => parts.push("inconclusive with longer faults".to_owned()),
        LongerTest::Decided(run) => parts.push(longer_words(run)),
    }
    if remedy.relies_on_timing && !remedy.validation.fails_longer_faults() {
        parts.push("works by timing alone".to_owned());
    }
    parts.extend(remedy.adds_capacity().then(|| "needs more capacity".to_owned()));
    parts.join("; ")
}

/// Says what the hunt of a design has found.
pub(crate) fn hunt_words(hunt: &HuntResult) -> String {
    let seeds = counted(hunt.count(), "seed");
    match &hunt.found {
        Some((seed, failure)) => format!("a hunt refutes {} ({}) under seed {seed}", failure.name(), failure.class),
        None if hunt.is_inconclusive => format!("a hunt of {seeds} is inconclusive"),
        None => format!("a hunt of {seeds} finds no failure"),
    }
}

fn longer_words(LongerRun { faults, holds, .. }: &LongerRun) -> String {
    let verb = if *holds { "holds" } else { "fails" };
    match &faults.lengths[..] {
        [(name, Some(length))] => {
            format!("{verb} if \"{name}\" lasts {} instead of {length}", length.times(faults.factor))
        }
        _ => format!("{verb} if the faults last {} times as long", faults.factor),
    }
}

fn check_words(finding: &Finding) -> String {
    if finding.phase == Phase::Always { finding.name() } else { format!("{} ({})", finding.name(), finding.phase) }
}

/// Says which checks still fail after a change, and by how much.
fn misses_words(near: &NearMiss) -> String {
    let describe = |Miss { before, after }: &Miss| {
        let (name, printer) = (check_words(after), Printer::short(after));
        let limit = after.limit.map(|limit| format!(", the limit is {}", limit.bound)).unwrap_or_default();
        let was = before.as_ref().and_then(|before| Printer::short(before).quantity());

        // The counts of lost and of late writes cannot be compared.
        let classes = before.as_ref().and_then(|before| before.verdict.class()).zip(after.verdict.class());
        if let Some((Class::Safety, class)) = classes.filter(|(old, new)| old != new) {
            return format!("{name} is no longer refuted for safety, but for {class}: {}", printer.observed());
        }

        match (after.is_refuted(), was, printer.quantity()) {
            (false, ..) if after.lacks_operations => format!("{name} has too few operations for a verdict"),
            (false, ..) => format!("{name} is inconclusive"),
            (_, Some(was), Some(is)) if was != is => format!("{name} {was} -> {is}{limit}"),
            (_, _, Some(is)) if before.is_none() => format!("breaks {name}: {is}{limit}"),
            _ if before.is_none() => format!("breaks {name}"),
            _ => format!("{name} is still refuted: {}", printer.observed()),
        }
    };
    let misses = near.misses.iter().map(describe).collect::<Vec<_>>().join("; ");

    // A hunt judges safety, but neither availability nor latency.
    let was_unsafe = |miss: &Miss| miss.before.as_ref().is_some_and(|it| it.verdict.class() == Some(Class::Safety));
    let advice = match (near.is_undecided(), near.misses.iter().any(was_unsafe)) {
        (true, true) => "; nothing is refuted, so test the change with `hunt`",
        (true, false) => "; nothing is refuted, so test the change in a longer run",
        (false, _) => "",
    };
    format!("with seed {}: {misses}{advice}", near.seed)
}
