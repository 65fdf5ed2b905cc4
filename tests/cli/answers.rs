//! The written answer of a scenario appears only for the run that it describes.

use serde_json::json;

use super::harness::Folder;

const ANSWER: &str = "Everything is answered.";

#[test]
fn a_changed_run_has_no_written_answer() {
    let file = json!({
        "version": 1, "title": "Asked", "seed": 7, "duration": "1s", "question": "What happens?", "answer": ANSWER,
        "services": { "a": { "single": {} } },
        "clients": { "c": { "calls": "a", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] },
    });
    let folder = Folder::new("written-answers");
    folder.write("asked.json", file.to_string());
    for (options, is_shown) in
        [("", true), ("--seed 7", true), ("--seed 8", false), ("--set /duration=\"2s\"", false)]
    {
        let printed = folder.run(&format!("run asked.json {options} --out o --report page.html"), 0).stdout;
        let stored = folder.run("run o", 0).stdout;
        let shown = [printed, stored, folder.read("o/scenario.json")].map(|text| text.contains(ANSWER));
        assert_eq!(shown, [is_shown; 3], "{options}");
        assert_eq!(folder.read("page.html").contains(&format!("\"answer\":\"{ANSWER}\"")), is_shown, "{options}");
    }
    for (options, is_kept) in [("", true), ("--set /duration=\"2s\"", false)] {
        folder.run(&format!("sweep asked.json --seeds 0..2 {options} --out swept-{is_kept}"), 0);
        assert_eq!(folder.read(&format!("swept-{is_kept}/scenario.json")).contains(ANSWER), is_kept);
    }
    folder.run("compare asked.json --set-b /duration=\"2s\" --report both.html", 0);
    assert_eq!(folder.read("both.html").matches(&format!("\"answer\":\"{ANSWER}\"")).count(), 1);
}
