//! The bundled scenarios by topic, for `partita list`. Everything but the descriptions of topics is derived from the files.

use std::fmt::Write as _;

use serde_json::Value;

use crate::course::bundled::{Bundled, SCENARIOS};
use crate::course::topics::TOPICS;
use partita_kernel::Gather;
use partita_scenario::{Registry, Scenario};

/// A bundled scenario in the catalogue.
pub(super) struct CatalogueEntry {
    pub(super) name: &'static str,
    file: Value,
}

impl CatalogueEntry {
    fn new(bundled: &Bundled) -> Self {
        Self { name: bundled.name, file: serde_json::from_str(bundled.text).unwrap_or_default() }
    }

    pub(super) fn topic(&self) -> &'static str {
        self.name.split_once('/').map_or(self.name, |(topic, _)| topic)
    }

    pub(super) fn title(&self) -> &str {
        self.text("title")
    }

    fn text(&self, field: &str) -> &str {
        self.file[field].as_str().unwrap_or_default()
    }

    /// Returns the kinds of its services.
    fn kinds(&self, registry: &Registry) -> Vec<&str> {
        let services = self.file["services"].as_object().into_iter().flat_map(|services| services.values());
        services.flat_map(tags).filter(|tag| registry.names().any(|(kind, _)| kind == *tag)).distinct()
    }

    fn guards(&self) -> Vec<&str> {
        let mut guards = Vec::new();
        add_guards(&self.file["clients"], &mut guards);
        add_guards(&self.file["services"], &mut guards);
        guards.into_iter().distinct()
    }

    /// Returns the families of its listed faults, and its generators of faults.
    fn faults(&self) -> Vec<&str> {
        let listed = self.file["faults"].as_array().into_iter().flatten().flat_map(tags);
        let generated = tags(&self.file).into_iter().filter(|tag| ["nemesis", "chaos", "swarm"].contains(tag));
        listed.chain(generated).distinct()
    }

    /// Returns the names of its expectations.
    fn expectations(&self) -> Vec<&str> {
        let lists = Scenario::EXPECTATION_LISTS.into_iter().filter_map(|list| self.file.pointer(list)?.as_array());
        lists.flatten().flat_map(tags).collect()
    }

    /// Whether the stem of every word occurs in its name, title, story, question, kinds, guards, faults or expectations.
    pub(super) fn matches(&self, words: &[String], registry: &Registry) -> bool {
        let prose = vec![self.name, self.title(), self.text("story"), self.text("question")];
        let text = normalised(
            &[prose, self.kinds(registry), self.guards(), self.faults(), self.expectations()].concat().join("\n"),
        );
        words.iter().all(|word| text.contains(stem(&normalised(word))))
    }
}

/// Makes `circuit_breaker`, `circuit-breaker` and `Circuit breaker` equal.
fn normalised(text: &str) -> String {
    text.to_lowercase().replace(['_', '-'], " ")
}

/// Removes an English ending, so that `retry` finds `retries`, and `autoscaling` finds `autoscaler`.
fn stem(word: &str) -> &str {
    const SHORTEST: usize = 4;
    let endings = ["ability", "able", "ies", "ied", "ing", "ers", "er", "ed", "es", "s", "y", "e"];
    endings.iter().filter_map(|ending| word.strip_suffix(ending)).find(|stem| stem.len() >= SHORTEST).unwrap_or(word)
}

/// Returns the names that may select a kind: a bare string, or the keys of an object.
fn tags(value: &Value) -> Vec<&str> {
    let keys = value.as_object().into_iter().flat_map(|object| object.keys()).map(String::as_str);
    value.as_str().into_iter().chain(keys).filter(|key| !["id", "note"].contains(key)).collect()
}

fn add_guards<'a>(value: &'a Value, guards: &mut Vec<&'a str>) {
    guards.extend(value["guards"].as_array().into_iter().flatten().flat_map(tags));
    let members = value.as_object().into_iter().flat_map(|object| object.values());
    members.chain(value.as_array().into_iter().flatten()).for_each(|inner| add_guards(inner, guards));
}

/// A topic with its scenarios.
pub(super) struct CatalogueTopic {
    pub(super) name: &'static str,
    pub(super) description: &'static str,
    pub(super) entries: Vec<CatalogueEntry>,
}

/// Returns all topics. Topics and scenarios are in the order of the bundled list.
pub(super) fn topics() -> Vec<CatalogueTopic> {
    let groups = SCENARIOS.iter().map(CatalogueEntry::new).groups(|one, other| one.topic() == other.topic());
    let topics = groups.into_iter().map(|entries| {
        let name = entries[0].topic();
        let description = TOPICS.iter().find(|(known, _)| *known == name).map_or("", |(_, text)| text);
        CatalogueTopic { name, description, entries }
    });
    topics.collect()
}

/// Returns the page `docs/reference/catalogue.md`.
pub(super) fn catalogue_page(registry: &Registry) -> String {
    let topics = topics();
    let mut page = format!(
        "# Catalogue\n\nThe {} bundled scenarios, printed by `partita list --markdown`. `partita run NAME` runs one, `partita list WORD` \
         searches them, and\n`partita new mine --from NAME` copies one to edit.\n\n| topic | scenarios | about |\n|---|---|---|\n",
        SCENARIOS.len()
    );
    for CatalogueTopic { name, description, entries } in &topics {
        let _ = writeln!(page, "| [{name}](#{name}) | {} | {description} |", entries.len());
    }
    for topic in &topics {
        let _ = writeln!(
            page,
            "\n## {}\n\n| scenario | title | services | guards | faults |\n|---|---|---|---|---|",
            topic.name
        );
        for entry in &topic.entries {
            let (name, title) = (entry.name, entry.title().replace('|', "\\|"));
            let uses =
                [entry.kinds(registry), entry.guards(), entry.faults()].map(|names| names.join(", ")).join(" | ");
            let _ = writeln!(page, "| [`{name}`](../../scenarios/{name}.json) | {title} | {uses} |");
        }
    }
    page
}
