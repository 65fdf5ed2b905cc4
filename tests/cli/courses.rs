//! Course files on the command line.

use serde_json::{Value as Json, json};

use crate::support::program::Folder;
use crate::support::text_of;

/// Returns the example of the manual.
fn example() -> Json {
    let page = text_of("docs/courses.md");
    serde_json::from_str(page.split("```json").nth(1).unwrap().split("```").next().unwrap()).unwrap()
}

#[test]
fn a_course_is_validated_printed_and_run() {
    let folder = Folder::new("course");
    folder.write("c.json", example().to_string());
    folder.check("validate c.json", 0, "c.json: ok", "");
    folder.check("learn c.json", 0, "The short tour takes 10 minutes", "learn c.json 1");
    folder.check("learn c.json 1", 0, "c.json#cart", "");
    folder.check("learn c.json 1", 0, "Hardly any)", "");
    folder.check("learn c.json 1", 0, "Task, in the playground: Keep the cart writable.", "");
    folder.check("learn c.json", 0, "Open a course file", "learn c.json 1");
    folder.check("learn c.json --markdown", 0, "(Most / **Hardly any**)", "");
    folder.check("run c.json#cart", 0, "HOLDS", "");
    folder.check("run c.json#cat", 2, "", "has no scenario");
    folder.check("run c.json", 2, "", "is a course");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn each_mistake_is_reported_at_its_place() {
    let cases = [
        ("/version", json!(2), "/version"),
        ("/scenarios/cart/duration", json!("4"), "at /scenarios/cart/duration"),
        ("/routes/0/lessons/0", json!(2), "there is no lesson 2"),
        ("/lessons/0/about", json!("{/nothing}"), "at /lessons/0/about"),
        ("/lessons/0/experiments/0/run/scenario", json!("cat"), "did you mean \"cart\""),
        ("/lessons/0/experiments/0/run", json!({ "scenario": "cart", "set": { "/seed": "x" } }), "/run/set/~1seed"),
        ("/lessons/0/experiments/0/choices/0/range", json!([0, 1]), "which is \"Most\""),
        (
            "/lessons/0/task/measures/0",
            json!({ "of": "figure", "label": "x", "name": "x" }),
            "nothing for this measure",
        ),
        ("/lessons/0/task/solution/W", json!("7"), "at /lessons/0/task/solution/W"),
        ("/lessons/0/task/solution/W", json!("3"), "misses the goal \"serve 95%\" under seed 1"),
        ("/lessons/0/task/solution/W", json!("3"), "expected at least 95%"),
        ("/lessons/0/experiments/0/choices/0/range", json!([50, 100]), "at /lessons/0/experiments/0/choices/0/range"),
        ("/lessons/0/experiments/0/choices/1/range", json!([0, 30]), "write 0.5 for 50%"),
        ("/lessons/0/task/goals/0/expect/availability/at_least", json!("10%"), "solved before any control"),
        (
            "/lessons/0/task/goals/0/expect/availability/at_least",
            json!("most"),
            "goals/0/expect/availability/at_least",
        ),
    ];
    let folder = Folder::new("course-mistakes");
    for (pointer, value, says) in cases {
        let mut course = example();
        *course.pointer_mut(pointer).unwrap() = value;
        folder.write("c.json", format!("{course:#}")).check("validate c.json", 2, "", says);
    }
}

#[test]
fn goals_of_one_kind_are_judged_apart() {
    // The solution serves all writes, but no write is answered without a round trip.
    let latency = |says: &str, phase: &str, at_most: &str| json!({ "says": says, "phase": phase, "expect": { "latency": { "quantile": 0.5, "at_most": at_most } } });
    let mut course = example();
    course["lessons"][0]["task"]["goals"] = json!([
        latency("fast", "always", "500ms"),
        latency("instant", "always", "1us"),
        latency("early", "before", "500ms")
    ]);

    let folder = Folder::new("course-goals");
    folder.write("c.json", course.to_string()).check(
        "validate c.json",
        2,
        "",
        "misses the goal \"instant\" under seed 1",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_answers_of_the_workshop_are_right_and_none_hangs_on_one_seed() {
    let folder = Folder::new("course-workshop");
    assert_eq!(folder.write("w.json", text_of("src/course/workshop.json")).run("validate w.json", 0).stderr, "");
}
