//! The search for weaknesses, without the command line.

use partita::check::Verdict;
use partita::scenario::Registry;
use partita_advice::weaknesses::{DEFAULT_EVENTS, Level, Place, Review, Weakness, WeaknessSearch};
use partita_explore::Pool;
use serde_json::{Value as Json, json};

use super::{document, read_with, run};

/// Reviews a design, and asserts that the scenario of each weakness is refuted, and holds with its fault muted.
pub fn review_with(file: &Json, registry: &Registry) -> Review {
    let scenario = read_with(file, registry);
    let search = WeaknessSearch::new(&document(file), registry, &scenario, scenario.seed, DEFAULT_EVENTS);
    let review = search.run(&Pool::new(1, [], || false), &[], |_| ());

    for finding in review.findings.iter().filter(|finding| finding.level == Level::Weakness) {
        let mut kept = finding.scenario.clone();
        let seed = read_with(&kept, registry).seed;
        let verdict = |file: &Json| run(&read_with(file, registry), seed).verdict;
        assert!(matches!(verdict(&kept), Verdict::Refuted(_)), "{} is not refuted: {kept}", finding.id);

        let has_one_fault = review.trigger_of(finding).is_some_and(|trigger| trigger.place != Place::Design);
        if has_one_fault {
            kept["faults"][0]["muted"] = json!(true);
            assert_eq!(verdict(&kept), Verdict::Holds, "{} without its fault: {kept}", finding.id);
        }
    }
    review
}

pub fn review(file: &Json) -> Review {
    review_with(file, &Registry::standard())
}

/// Returns the ids of the findings of a level, in the order of rank.
pub fn ids(review: &Review, level: Level) -> Vec<String> {
    review.findings.iter().filter(|finding| finding.level == level).map(|finding| finding.id.to_string()).collect()
}

pub fn finding<'r>(review: &'r Review, id: &str) -> &'r Weakness {
    let all = || Vec::from_iter(review.findings.iter().map(|finding| finding.id.to_string()));
    review
        .findings
        .iter()
        .find(|finding| finding.id.to_string() == id)
        .unwrap_or_else(|| panic!("no {id} in {:?}", all()))
}
