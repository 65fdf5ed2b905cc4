//! The data that the page needs before the first run: scenarios, lessons, the schema.

use serde_json::{Value, json};

use crate::course::bundled::{Bundled, SCENARIOS};
use crate::course::lessons::{LESSONS, Lesson};
use crate::scenario::{Registry, Scenario};

pub(super) fn catalogue(registry: &Registry) -> Value {
    json!({
        "version": env!("CARGO_PKG_VERSION"),
        "scenarios": SCENARIOS.iter().map(scenario).collect::<Vec<_>>(),
        "lessons": LESSONS.iter().map(lesson).collect::<Vec<_>>(),
        "schema": Scenario::schema(registry),
    })
}

fn scenario(bundled: &Bundled) -> Value {
    let file: Value = serde_json::from_str(bundled.text).unwrap_or_default();
    json!({ "name": bundled.name, "title": file["title"], "text": bundled.text })
}

fn lesson(lesson: &Lesson) -> Value {
    let Lesson { title, minutes, about, scenario, tries, discuss, words } = lesson;
    let tries: Vec<_> =
        tries.iter().map(|change| json!({ "says": change.says, "command": change.command })).collect();
    json!({
        "title": title, "minutes": minutes, "about": about, "scenario": scenario,
        "tries": tries, "discuss": discuss, "words": words,
    })
}
