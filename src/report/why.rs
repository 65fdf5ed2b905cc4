//! The report of `partita why`: the refuted checks with their causes, and the remedies, each with the command that tests it.

use std::fmt::Write as _;

use serde_json::{Value, json};

use crate::check::Verdict;
use crate::explore::needed_faults::NeededFaults;
use crate::explore::remedies::{Edit, Remedies, Remedy};
use crate::scenario::Run;

use super::audience::{Audience, shell_word, typed, verdict, wrap};
use super::brief::failure_lines;
use super::json::document;
use super::needed::needed_sentences;
use super::remedies::{
    changes_words, closing_words, evidence_words, misses_words, price_words, remedies_document, seeds_words,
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

/// Returns the part of the report that is known before the search for remedies.
pub(crate) fn why_head(run: &Run, needed: &[NeededFaults], audience: &Audience<'_>) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let mut text: String =
        failure_lines(run, (width, paint)).into_iter().flat_map(|part| part.forms.into_iter().next()).collect();
    needed_sentences(run, needed).iter().for_each(|sentence| wrap(&mut text, sentence, "  ", width));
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
pub(crate) fn why_remedies(found: &Remedies, audience: &Audience<'_>) -> String {
    let (mut text, paint, width) = (String::new(), Paint(audience.colour), audience.width);
    wrap(&mut text, &seeds_words(found), "  ", width);
    if let Some(control) = &found.control {
        let _ = writeln!(text, "    {}", command(audience, found, &control.edits, None));
    }
    let mut row = |mark: String, change: String, facts: String, command: String| {
        let _ = writeln!(text, "\n{mark}  {}", paint.bold(&change));
        wrap(&mut text, &facts, "  ", width);
        let _ = writeln!(text, "  {command}");
    };
    for remedy @ Remedy { changes, edits, only_seed, .. } in &found.remedies {
        let mark = if remedy.is_confirmed { paint.green("remedy") } else { paint.yellow("not confirmed") };
        let facts = format!("{}; price: {}", evidence_words(found, remedy), price_words(remedy));
        row(mark, changes_words(changes), facts, command(audience, found, edits, *only_seed));
    }
    for near in &found.closest {
        let command = command(audience, found, &near.edits, Some(near.seed));
        row(paint.yellow("not enough"), changes_words(&near.changes), misses_words(near), command);
    }
    text.push('\n');
    wrap(&mut text, &closing_words(found).join(" "), "", width);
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
            search["remedies"][place]["command"] = command(audience, found, &remedy.edits, remedy.only_seed).into();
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
        "needed_words": needed_sentences(run, needed), "search": search,
    })
}
