//! The coverage of a sweep, as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Map, Value, json};

use partita_explore::{Coverage, Sight};
use partita_scenario::Aspect;

use super::values::integer;

/// The number of uncovered items that are listed per aspect, unless all are requested.
const NAMED: usize = 3;

/// Returns the covered share of each aspect and some uncovered items as text. With `lists_all`, lists every item.
pub fn coverage_story(coverage: &Coverage, lists_all: bool) -> String {
    let mut text = String::new();
    for aspect in Aspect::ALL {
        let (seen, never): (Vec<_>, Vec<_>) = (coverage.seen(aspect).collect(), coverage.never(aspect).collect());
        if seen.is_empty() && never.is_empty() {
            continue;
        }
        let heading = if text.is_empty() { "coverage" } else { "" };
        let _ = write!(text, "{heading:<14}  {} of {} {aspect}", seen.len(), seen.len() + never.len());
        if lists_all {
            text.push('\n');
            for (name, Sight { runs, first_seed }) in seen {
                let runs = if runs == 1 { "1 run,".to_owned() } else { format!("{runs} runs, first") };
                let _ = writeln!(text, "                  {name}: {runs} seed {first_seed}");
            }
            for name in never {
                let _ = writeln!(text, "                  {name}: never");
            }
            continue;
        }
        let mut named = never.iter().take(NAMED).copied().collect::<Vec<_>>().join("; ");
        if never.len() > NAMED {
            let _ = write!(named, "; {} more (--coverage)", never.len() - NAMED);
        }
        text += &if never.is_empty() { "\n".to_owned() } else { format!("; never: {named}\n") };
    }
    text
}

/// Returns the covered and the uncovered items of each aspect as JSON.
pub(super) fn coverage_document(coverage: &Coverage) -> Value {
    let aspect = |aspect: Aspect| {
        let sight = |(name, Sight { runs, first_seed }): (&str, Sight)| {
            (name.to_owned(), json!({ "runs": integer(runs), "first_seed": integer(first_seed) }))
        };
        let seen: Map<_, _> = coverage.seen(aspect).map(sight).collect();
        let both = json!({ "seen": seen, "never": coverage.never(aspect).collect::<Vec<_>>() });
        (aspect.name().to_owned(), both)
    };
    Aspect::ALL.into_iter().map(aspect).collect::<Map<_, _>>().into()
}
