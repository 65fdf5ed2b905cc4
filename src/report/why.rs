//! The report of `partita why`: the refuted checks with their causes, and the remedies, each with the command that tests it.

use std::fmt::Write as _;

use serde_json::{Value, json};

use crate::check::{Class, Verdict};
use crate::explore::needed_faults::{NeededFaults, RepeatOutcome};
use crate::explore::remedies::{Edit, Remedies, Remedy};
use crate::scenario::Run;

use super::audience::{Audience, shell_word, typed, verdict, wrap};
use super::brief::{failure_lines, note_lines};
use super::json::document;
use super::needed::needed_sentences;
use super::price::price_words;
use super::remedies::{
    changes_words, closing_words, evidence_words, harm_words, misses_words, remedies_document, seeds_words,
};
use super::visible::Paint;

/// Returns the command that compares the scenario with its edited form under one seed, or else under all seeds of the search.
fn command(audience: &Audience<'_>, found: &Remedies, edits: &[Edit], seed: Option<u64>) -> String {
    let mut command = typed(audience, "compare", None);
    for Edit { pointer, value } in edits {
        let _ = write!(command, " --set-b {}", shell_word(&format!("{pointer}={value}")));
    }
    match seed.or((found.seed_count() == 1).then_some(*found.seeds.start())) {
        Some(seed) => format!("{command} --seed {seed}"),
        None => format!("{command} --seeds {}..{}", found.seeds.start(), found.seeds.end() + 1),
    }
}

fn priced_command(audience: &Audience<'_>, found: &Remedies, remedy: &Remedy) -> String {
    format!("{} --price", command(audience, found, &remedy.edits, remedy.only_seed))
}

/// Returns the part of the report that is known before the search for remedies.
pub(crate) fn why_head(run: &Run, audience: &Audience<'_>) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let mut text: String =
        failure_lines(run, (width, paint)).into_iter().flat_map(|part| part.forms.into_iter().next()).collect();
    text.extend(note_lines(run, width).forms.into_iter().next());

    let (headline, seed) = (verdict(run.verdict, paint), run.seed);
    match run.verdict {
        Verdict::Refuted(_) => {}
        Verdict::Holds => {
            let _ = writeln!(text, "{headline}  Nothing fails with seed {seed}. Other seeds may:");
            let _ = writeln!(text, "  {} --seeds 0..100", typed(audience, "sweep", None));
        }
        _ => {
            let _ = writeln!(text, "{headline}  Nothing is refuted with seed {seed}, so there is nothing to remedy.");
        }
    }
    paint.finish(&text)
}

/// Returns the part of the report after the original run: the seeds, and the remedies that were tried.
pub(crate) fn why_remedies(run: &Run, needed: &[NeededFaults], found: &Remedies, audience: &Audience<'_>) -> String {
    let (mut text, paint, width) = (String::new(), Paint(audience.colour), audience.width);

    // If all checks hold without one fault, the sentence on the seeds says that for all of them.
    let is_implied = found.control.as_ref().is_some_and(|control| control.faults.len() == 1)
        && needed.iter().all(|it| it.with_only_others.is_some_and(|outcome| outcome != RepeatOutcome::Refuted));
    let sentences = if is_implied { Vec::new() } else { needed_sentences(run, needed) };
    for sentence in sentences.iter().chain([&seeds_words(found, !is_implied)]) {
        wrap(&mut text, sentence, "  ", width);
    }
    if let Some(control) = &found.control {
        let _ = writeln!(text, "    {}", command(audience, found, &control.edits, None));
    }
    let mut row = |mark: String, change: String, facts: &[String], command: String| {
        let _ = writeln!(text, "\n{mark}  {}", paint.bold(&change));
        facts.iter().for_each(|fact| wrap(&mut text, fact, "  ", width));
        let _ = writeln!(text, "  {command}");
    };
    for remedy in &found.remedies {
        let change = changes_words(&remedy.changes);
        let (mark, change) = match (remedy.harms.is_empty(), remedy.is_confirmed) {
            (true, true) => (paint.green("remedy"), change),
            (true, false) => (paint.yellow("not confirmed"), change),
            (false, _) => (paint.yellow("trade-off"), format!("{change}  [{}]", harm_words(remedy))),
        };
        let facts = [evidence_words(found, remedy), format!("price: {}", price_words(&remedy.price))];
        row(mark, change, &facts, priced_command(audience, found, remedy));
    }
    for near in &found.closest {
        let command = command(audience, found, &near.edits, Some(near.seed));
        let mark = if near.is_undecided() { "not confirmed" } else { "not enough" };
        row(paint.yellow(mark), changes_words(&near.changes), &[misses_words(near)], command);
    }
    text.push('\n');

    let mut closing = closing_words(found);
    if run.verdict.class() == Some(Class::Safety) && !found.remedies.is_empty() {
        closing.push("A change may only avoid these faults, so test it with `hunt` too.".to_owned());
    }
    wrap(&mut text, &closing.join(" "), "", width);
    paint.finish(&text)
}

/// Returns the report as JSON. `found` is `None` if the run is not refuted.
pub(crate) fn why_document(
    run: &Run,
    needed: &[NeededFaults],
    found: Option<&Remedies>,
    audience: &Audience<'_>,
) -> Value {
    let search = found.map(|found| {
        let mut search = remedies_document(found);
        for (place, remedy) in found.remedies.iter().enumerate() {
            search["remedies"][place]["command"] = priced_command(audience, found, remedy).into();
        }
        for (place, near) in found.closest.iter().enumerate() {
            search["closest"][place]["command"] = command(audience, found, &near.edits, Some(near.seed)).into();
        }
        if let Some(control) = &found.control {
            search["muted"]["command"] = command(audience, found, &control.edits, None).into();
        }
        search
    });
    let mut whole = document(audience.scenario, run);
    let [seed, verdict, class, checks] = ["seed", "verdict", "class", "checks"].map(|field| whole[field].take());
    json!({
        "version": 1, "scenario": audience.scenario, "seed": seed, "verdict": verdict, "class": class, "checks": checks,
        "needed_words": needed_sentences(run, needed), "notes": run.notes, "search": search,
    })
}
