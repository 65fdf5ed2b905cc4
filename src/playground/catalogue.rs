//! The data that the page needs before the first run: scenarios, lessons, the schema, and the operations of each kind.

use serde_json::{Value, json};

use crate::course::bundled::{Bundled, SCENARIOS};
use crate::course::lessons::{Course, Lesson, LessonExperiment};
use partita_host::{Key, Request, Value as ObjectValue};
use partita_scenario::{Registry, Scenario};

pub(super) fn catalogue(registry: &Registry) -> Value {
    let course = Course::workshop();
    json!({
        "version": env!("CARGO_PKG_VERSION"),
        "scenarios": SCENARIOS.iter().map(scenario).collect::<Vec<_>>(),
        "lessons": course.lessons.iter().map(|it| lesson(&course, it)).collect::<Vec<_>>(),
        "schema": Scenario::plain_schema(registry),
        "answers": registry.names().filter_map(|(kind, _)| answers(registry, kind)).collect::<Value>(),
    })
}

/// Returns a kind with the operations that it answers, unless the kind needs settings.
fn answers<'k>(registry: &Registry, kind: &'k str) -> Option<(&'k str, Vec<&'static str>)> {
    let file = json!({ "version": 1, "title": kind, "duration": "1s", "services": { "any": { kind: {} } } });
    let scenario = Scenario::parse(kind, file.to_string().as_bytes(), registry).ok()?;
    let (_, service) = scenario.services().next()?;
    let (key, value) = (Key(0), || ObjectValue::Nil);
    let operations = [
        ("read", Request::Read { key }),
        ("write", Request::Write { key, value: value() }),
        ("compare_and_set", Request::CompareAndSet { key, expected: value(), new: value() }),
        ("append", Request::Append { key, element: 0 }),
        ("insert", Request::Insert { key, element: 0 }),
        ("add", Request::Add { key, delta: 1 }),
        ("transaction", Request::Transaction([Request::Read { key }, Request::Read { key }].into())),
    ];
    let known = operations.into_iter().filter(|(_, request)| service.understands(request));
    Some((kind, known.map(|(name, _)| name).collect()))
}

fn scenario(bundled: &Bundled) -> Value {
    let file: Value = serde_json::from_str(bundled.text).unwrap_or_default();
    json!({ "name": bundled.name, "title": file["title"], "text": bundled.text })
}

fn lesson(course: &Course, lesson: &Lesson) -> Value {
    let Lesson { number, title, minutes, experiments, discuss, words, .. } = lesson;
    let attempt =
        |it: &LessonExperiment| json!({ "says": course.question(it), "command": it.command(&str::to_owned) });
    json!({
        "number": number, "title": title, "minutes": minutes, "about": course.about(lesson), "scenario": lesson.scenario(),
        "tries": experiments.iter().skip(1).map(attempt).collect::<Vec<_>>(),
        "discuss": discuss, "words": words.iter().collect::<Vec<_>>(),
    })
}
