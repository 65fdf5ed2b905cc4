//! The time to react moves the window of `during`, and changes nothing else.

use partita::check::Phase;
use partita::kernel::{Span, Time};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{for_all, run};

fn expectations() -> Json {
    json!([
        { "availability": { "at_least": "90%" } }, { "latency": { "at_most": "200ms" } }, { "attempts": { "at_most": 1.5 } },
        { "busy": { "at_most": "50%" } }, { "waiting": { "at_most": 3 } }, { "waited": { "at_most": "100ms" } },
        { "wasted": { "at_most": "5%" } }, { "lag": { "at_most": 5 } }, "lost_writes", "stale_reads",
    ])
}

fn run_under(file: &Json, hypothesis: Json) -> Run {
    let mut file = file.clone();
    file["hypothesis"] = hypothesis;
    run(&file)
}

fn reaction_of(file: &Json) -> Span {
    Span::from_millis(1 + file["seed"].as_u64().expect("a seed") * 37 % 400)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_time_to_react_changes_no_digest_and_no_figure() {
    for_all(|file| {
        let at_once = run_under(file, json!({ "during": expectations() }));
        let delayed =
            run_under(file, json!({ "during": { "within": reaction_of(file).to_string(), "hold": expectations() } }));

        assert_eq!(at_once.digest().value(), delayed.digest().value());
        assert_eq!((&at_once.figures, &at_once.windows), (&delayed.figures, &delayed.windows));
        !at_once.windows.of(Phase::During).is_empty()
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fault_with_time_to_react_is_judged_like_one_that_starts_later() {
    for_all(|file| {
        let with_window_from = |start: Span, within: Span| {
            let service = file["services"].as_object().and_then(|all| all.keys().next()).expect("a service");
            let pause = json!({ "where": { "all": { "of": service } }, "at": (Time::ZERO + start).to_string() });
            let mut file = file.clone();
            file["faults"] = json!([{ "muted": true, "pause": pause }]);
            run_under(&file, json!({ "during": { "within": within.to_string(), "hold": expectations() } }))
        };
        let start = Span::from_millis(300);
        let delayed = with_window_from(start, reaction_of(file));
        let later = with_window_from(start + reaction_of(file), Span::ZERO);
        if later.faults.len() > 1 {
            return false;
        }

        for (one, other) in delayed.checks.iter().zip(&later.checks) {
            assert_eq!((&one.name, one.verdict, &one.observed), (&other.name, other.verdict, &other.observed));
        }
        true
    });
}
