//! Course files on the command line.

use serde_json::{Value as Json, json};

use crate::support::{Folder, text_of};

/// Returns the example of the manual.
fn example() -> Json {
    let page = text_of("docs/courses.md");
    serde_json::from_str(page.split("```json").nth(1).unwrap().split("```").next().unwrap()).unwrap()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_course_is_validated_printed_and_run() {
    let folder = Folder::new("course").with("c.json", example().to_string());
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
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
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
#[ignore = "long searches: use .ci/run full"]
fn the_answers_of_the_workshop_are_right_and_none_hangs_on_one_seed() {
    let folder = Folder::new("course-workshop");
    assert_eq!(folder.write("w.json", text_of("src/course/workshop.json")).run("validate w.json", 0).stderr, "");
}

/// Returns the example of the manual, with the manual's task in the sandbox.
fn example_with_sandbox() -> Json {
    let page = text_of("docs/courses.md");
    let task = page.split("```json").nth(2).unwrap().split("```").next().unwrap();

    let mut course = example();
    course["lessons"][0]["sandboxes"] = json!([serde_json::from_str::<Json>(task).unwrap()]);
    course["lessons"][0].as_object_mut().unwrap().remove("task");
    course
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_task_in_the_sandbox_is_run_and_its_mistakes_are_reported() {
    let folder = Folder::new("course-sandbox");
    folder.write("c.json", example_with_sandbox().to_string()).check("validate c.json", 0, "c.json: ok", "");
    folder.check("learn c.json --markdown", 0, "the wall goes up, Bob writes", "");

    let goals_out_of_order =
        json!([{ "action": "bob_writes", "ends": "error" }, { "action": "alice_writes", "ends": "ok" }]);
    let cases = [
        // Without the wall, or with three replicas on his side, Bob has his quorum.
        ("/solution/actions", json!(["bob_writes"]), "the solution misses this goal"),
        ("/replicas_with_bob", json!(3), "the solution misses this goal"),
        ("/goals", goals_out_of_order, "sandboxes/0/goals/1"),
        ("/solution/actions", json!(vec!["bob_writes"; 21]), "at most 20 actions"),
        ("/solution/store", json!("W = 9"), "sandboxes/0/solution/store"),
        ("/stores/0/service", json!({ "single": {} }), "needs 3 to 5 replicas, but the store has 1"),
        ("/stores/0/service/quorum/w", json!("all"), "sandboxes/0/stores/0/service/quorum/w"),
    ];
    for (pointer, value, says) in cases {
        let mut course = example_with_sandbox();
        *course["lessons"][0]["sandboxes"][0].pointer_mut(pointer).unwrap() = value;
        folder.write("c.json", format!("{course:#}")).check("validate c.json", 2, "", says);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_filter_is_applied_or_refused() {
    // The first quarter of the writes is served, and none after the crash. So only the filter makes the choice right.
    let mut course = example_with_sandbox();
    course["scenarios"]["cart"]["faults"][0]["id"] = json!("outage");
    course["lessons"][0]["experiments"][0]["choices"][1]["range"] = json!([0, 0.1]);

    let cases = [
        (json!({ "of": "served", "faults": ["outage"] }), 0, ""),
        (json!({ "of": "served" }), 2, "in no range"),
        (json!({ "of": "served_total", "faults": ["outrage"] }), 2, "did you mean \"outage\""),
        (json!({ "of": "served_total", "kind": "writes" }), 2, "did you mean \"write\""),
        (json!({ "of": "messages", "during": true }), 2, "\"during\" does not apply"),
    ];
    let folder = Folder::new("course-filters");
    for (mut measure, code, says) in cases {
        measure["label"] = json!("measured");
        course["lessons"][0]["experiments"][0]["measures"] = json!([measure]);
        folder.write("c.json", course.to_string());
        folder.check("validate c.json", code, if code == 0 { "ok" } else { "" }, says);
    }
}
