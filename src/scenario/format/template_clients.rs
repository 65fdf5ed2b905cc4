//! The clients that start the commands of a test template, unless a client of the file does. Antithesis starts all of them by itself.
//!
//! They are added to the file before it is assembled, so they are ordinary clients: a hunt drives them, and the shrinker edits them.

use serde_json::{Value, json};

use partita_host::Request;
use partita_store::ExternalService;
use partita_store::commands::CommandKind;

use crate::model::descriptor::JudgedBy;
use crate::model::hypothesis::Clause;
use crate::model::revision::REVISION;
use crate::model::scenario::Scenario;
use crate::reader::document::Document;
use crate::reader::input::name_flaw;
use crate::reader::tree::{Member, Tree, TreeValue};

/// Returns the file of a scenario with those clients, or `None` if it needs none.
pub(super) fn completed(document: &Document, scenario: &Scenario) -> Option<Document> {
    // A generated file stands for one run, and already has all clients of that.
    if !scenario.reads_assertions() || document.tree().get(REVISION).is_some() {
        return None;
    }

    let mut clients: Vec<(String, Value)> = Vec::new();
    for (index, service) in scenario.services.iter().enumerate() {
        let Some(external) = service.what.declaration().external() else { continue };
        if scenario.hypothesis.clauses().iter().any(|clause| would_be_distorted(scenario, clause, index)) {
            continue;
        }

        for operation in missing_operations(scenario, index, external) {
            let name = free_name(scenario, &clients, &operation);
            clients.push((name, client(scenario, index, &operation)));
        }
    }
    (!clients.is_empty()).then(|| document.with_tree(with_clients(document.tree(), clients)))
}

/// Whether a further client of a service could change the verdict on an expectation. For example, a serial driver makes the parallel
/// ones fail while it runs, and `availability` would blame the system for that.
fn would_be_distorted(scenario: &Scenario, clause: &Clause, service: usize) -> bool {
    let subject = clause.subject.as_ref().map(|subject| subject.value.as_str());
    match clause.what.judged_by {
        JudgedBy::Callers(_) | JudgedBy::Observations(_) => subject.is_none_or(|name| {
            let mut runners = scenario.clients.iter().filter(|client| !scenario.commands_of(client).is_empty());
            name == scenario.services[service].name || runners.any(|client| client.name == name)
        }),
        // Without a subject, these judge each service that a client calls.
        JudgedBy::EachService(_) | JudgedBy::AgainstStore(..) => {
            subject.is_none() && !scenario.called().contains(&service)
        }
        JudgedBy::Stores(_) | JudgedBy::Script(_) | JudgedBy::Exits(_) | JudgedBy::Test(_) => false,
        JudgedBy::Assertions { .. } => false,
    }
}

/// Returns the names of the operations that start the commands which no client of the file starts.
fn missing_operations(scenario: &Scenario, service: usize, external: &dyn ExternalService) -> Vec<String> {
    let callers = scenario.clients.iter().filter(|client| client.service == service);
    let requests: Vec<Request> = callers.flat_map(|client| client.examples()).map(|it| it.request).collect();
    let started: Vec<&str> = requests.iter().flat_map(|request| external.commands_for(request)).collect();

    let mut operations = Vec::new();
    for command in external.commands().iter().filter(|command| !started.contains(&command.as_str())) {
        let operation = match CommandKind::of(command) {
            CommandKind::Plain | CommandKind::First | CommandKind::Eventually | CommandKind::Finally => continue,
            // A run has only one of them, which the seed chooses.
            CommandKind::SingletonDriver => "singleton_driver",
            CommandKind::ParallelDriver | CommandKind::SerialDriver | CommandKind::Anytime => leading_name(command),
        };
        if !operations.iter().any(|known| known == operation) {
            operations.push(operation.to_owned());
        }
    }
    operations
}

/// Returns the longest start of a file's name that an operation may have as its name: `anytime_sum` of `anytime_sum.py`.
fn leading_name(command: &str) -> &str {
    let mut starts = (1..=command.len()).rev().filter_map(|end| command.get(..end));
    starts.find(|start| name_flaw(start).is_none()).expect("the prefix of a template is a name")
}

fn free_name(scenario: &Scenario, added: &[(String, Value)], operation: &str) -> String {
    let is_taken = |name: &str| {
        ["clients", "services"].iter().any(|part| scenario.resolved[part].get(name).is_some())
            || added.iter().any(|(other, _)| other == name)
    };

    let mut name = operation.to_owned();
    while is_taken(&name) {
        name.push('_');
    }
    name
}

/// Returns a client that runs one command again and again. Its pauses vary, so that no driver always finds its place taken.
fn client(scenario: &Scenario, service: usize, operation: &str) -> Value {
    let service = &scenario.services[service];
    let mut client = json!({
        "calls": service.name,
        "arrivals": { "closed": { "sessions": 1, "think": { "uniform": { "low": "100ms", "high": "1s" } } } },
        "operations": { "custom": { operation: {} } }
    });
    if scenario.zones.len() > 1 {
        client["zone"] = json!(scenario.zones[service.placement[0].0 as usize]);
    }
    client
}

/// Adds clients after the written ones, whose numbers and random choices therefore stay. Their problems point to the hypothesis.
fn with_clients(file: &Tree, clients: Vec<(String, Value)>) -> Tree {
    let span = file.get("hypothesis").map_or(0..0, |hypothesis| hypothesis.span.clone());
    let member =
        |key: String, value: &Value| Member { key, key_span: span.clone(), value: Tree::of_value(value, &span) };

    let mut file = file.clone();
    if let (None, TreeValue::Object(fields)) = (file.get("clients").cloned(), &mut file.node) {
        fields.push(member("clients".to_owned(), &json!({})));
    }
    if let Some(Tree { node: TreeValue::Object(written), .. }) = file.pointer_mut("/clients") {
        written.extend(clients.into_iter().map(|(name, client)| member(name, &client)));
    }
    file
}
