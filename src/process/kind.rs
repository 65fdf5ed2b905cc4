//! The settings of the kind `process`, and what it declares about itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_host::{Birth, EndpointId, Key, Request, Simulation};
use partita_scenario::input::{Fields, anything, boolean, list, one_of, service_name, text, titled};
use partita_store::commands::CommandKind;
use partita_store::{
    BootRequest, CallSelection, Crashes, Declaration, Dependency, ExternalRun, ExternalService, OnwardCalls,
    Protocol, RoutedRequest, Tolerance,
};
use serde_json::{Value, json};

use crate::cluster;
use crate::folder::ProgramsFolder;
use crate::node::ProcessNode;
use crate::replica::Service;

const LONGEST_SETTING: usize = 1_000;

#[derive(Clone, Debug)]
pub(crate) struct ProcessKind(Arc<Service>);

pub(crate) fn read(folder: &Arc<ProgramsFolder>, fields: &mut Fields<'_>) -> Option<ProcessKind> {
    let name = fields.required("program", "The name of a subfolder of the folder of programs.", text());
    let program = name.and_then(|name| folder.program(&name).map_err(|reason| fields.refuse("program", reason)).ok());

    let needs = fields.optional(
        "needs",
        "The services that it calls. It starts once they are ready.",
        list(service_name()),
        json!([]),
    );
    let needed_by = fields.optional(
        "needed_by",
        "For a service that it calls, the only endpoints that cannot do without it. A review expects the others to survive its failure.",
        titled(list(text())),
        json!({}),
    );
    let passes_on_to = fields.maybe(
        "passes_on_to",
        "The service at which the writes of its clients end up, if it has no data of its own.",
        service_name(),
    );
    let settings = fields.optional(
        "settings",
        "Values for its scripts, which get the setting `NAME` in the variable `SETTING_NAME`.",
        titled(anything().try_map(setting_value)),
        json!({}),
    );
    let crashes = fields.optional(
        "crashes",
        "The replicas that a hunt may crash at once, with or without a loss of power.",
        one_of([("all", Crashes::All), ("minority", Crashes::Minority), ("none", Crashes::None)]),
        json!("all"),
    );
    let wrong_clocks = fields.optional(
        "wrong_clocks",
        "Whether a hunt may set its wall clocks wrong, as NTP does when it steps them.",
        boolean(),
        json!(true),
    );

    let settings: Vec<_> = settings?.into_iter().map(|(name, value)| (name.value, value)).collect();
    let is_variable =
        |name: &str| name.len() <= LONGEST_SETTING && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    if let Some((name, _)) = settings.iter().find(|(name, _)| !is_variable(name)) {
        fields.refuse("settings", format!("the name {name:?} may have only letters, digits and `_`"));
        return None;
    }

    let passes_on_to = passes_on_to?;
    let mut needs = needs?;
    needs.extend(passes_on_to.clone().filter(|store| !needs.contains(store)));

    let needed_by: BTreeMap<_, _> = needed_by?.into_iter().map(|(name, endpoints)| (name.value, endpoints)).collect();
    if let Some(name) = needed_by.keys().find(|name| !needs.contains(name)) {
        fields.refuse("needed_by", format!("it does not call {name:?}; add that service to \"needs\""));
        return None;
    }

    let service = Service {
        folder: Arc::clone(folder),
        program: program?,
        needs,
        needed_by,
        passes_on_to,
        settings,
        tolerance: Tolerance { clocks: wrong_clocks?, drift_ppb: 0, ..Tolerance::asynchronous(crashes?) },
    };
    if let Err(flaw) = service.environment(0, &["replica-0"]) {
        fields.refuse("program", flaw);
        return None;
    }
    Some(ProcessKind(Arc::new(service)))
}

/// Accepts only values that mean nothing to a shell, so that a scenario file cannot smuggle a command into a careless script.
fn setting_value(value: Value) -> Result<String, String> {
    let text = match value {
        Value::String(text) => text,
        Value::Number(_) | Value::Bool(_) => value.to_string(),
        _ => return Err("a setting is a text, a number, true or false".to_owned()),
    };
    if text.len() > LONGEST_SETTING || !text.chars().all(|it| it.is_ascii_alphanumeric() || "_.:-".contains(it)) {
        return Err(format!(
            "a setting may have at most {LONGEST_SETTING} letters, digits and characters of `_.:-`; put anything else into the scripts"
        ));
    }
    Ok(text)
}

impl Protocol for ProcessKind {
    type Node = ProcessNode;

    fn node(&self, _: Birth) -> ProcessNode {
        ProcessNode::default()
    }

    fn declaration(&self) -> Declaration {
        let mut declaration = Declaration::of(self);
        declaration.properties.is_program = true;
        declaration.properties.external = Some(Arc::new(self.clone()));
        if self.0.passes_on_to.is_some() { declaration.router() } else { declaration }
    }

    fn tolerates(&self) -> Tolerance {
        self.0.tolerance
    }

    /// Only the code knows the attempts and the timeouts of its calls.
    fn calls(&self) -> Vec<Dependency> {
        let dependency =
            |service: &String| Dependency { service: service.clone(), attempts: 1, patience: None, attempt: None };
        self.0.needs.iter().map(dependency).collect()
    }

    fn onward(&self, asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls {
        let Service { needs, needed_by, passes_on_to, .. } = &*self.0;
        let is_asked = |name: &String| asked.endpoint.is_none_or(|endpoint| endpoint == EndpointId::new(name));
        let is_needed = |service: &String| needed_by.get(service).is_none_or(|names| names.iter().any(is_asked));

        let is_selected = |service: &&String| match selection {
            CallSelection::Possible => true,
            CallSelection::Answering => is_needed(service) && passes_on_to.as_ref() == Some(service),
            CallSelection::Needed | CallSelection::NeededAtFirst | CallSelection::Essential { .. } => {
                is_needed(service)
            }
        };
        let mut onward = OnwardCalls::unchanged(asked, needs.iter().filter(is_selected).cloned());

        // The other services, such as one for locks, get requests of the code's own making. A read stands for those, because no
        // write of a client has to arrive there.
        for call in onward.calls.iter_mut().filter(|call| passes_on_to.as_ref() != Some(&call.service)) {
            call.asked.request = Request::Read { key: asked.request.key().unwrap_or(Key(0)) };
            call.is_generated = true;
        }
        onward
    }

    fn passes_on_to(&self) -> Option<String> {
        self.0.passes_on_to.clone()
    }
}

impl ExternalService for ProcessKind {
    fn boot(&self, request: &BootRequest<'_>, simulation: &mut Simulation) -> Result<Arc<dyn ExternalRun>, String> {
        let mut services = Vec::new();
        for &(name, service) in &request.services {
            let kind: &dyn std::any::Any = service;
            let Self(service) = kind.downcast_ref().expect("there is one external kind");
            services.push((name, Arc::clone(service)));
        }
        Ok(Arc::new(cluster::start(&services, request, simulation).map_err(|error| error.to_string())?))
    }

    fn refuses_script(&self, name: &str) -> Option<String> {
        self.0.folder.find_check(&self.0.program.name, name).err()
    }

    fn refuses_request(&self, request: &Request) -> Option<String> {
        let Service { folder, program, .. } = &*self.0;
        if program.has_client || !program.commands_for(request).is_empty() {
            return None;
        }

        let client = folder.show(&program.name, "client");
        Some(match (request, program.commands.iter().find(|name| CommandKind::of(name).is_of_load())) {
            (Request::Custom { name, .. }, _) if program.commands.iter().any(|it| it.starts_with(name)) => {
                format!("the commands that begin with {name:?} run before or after the load, and not as operations")
            }
            (Request::Custom { name, .. }, _) => format!(
                "without the script {client}, the operation {name:?} needs a command, but {}",
                folder.lack_of_command(program, name)
            ),
            (_, Some(command)) => format!(
                "the operation `{}` needs the script {client}; to run a command, give the client \"operations\": \
                 {{ \"custom\": {{ {command:?}: {{}} }} }}",
                request.kind()
            ),
            (_, None) => format!("clients call this service, so it needs the script {client}"),
        })
    }

    fn commands_for(&self, request: &Request) -> Vec<&str> {
        self.0.program.commands_for(request)
    }

    fn commands(&self) -> &[String] {
        &self.0.program.commands
    }

    fn find_test(&self, name: &str) -> Result<&str, String> {
        let similar = Vec::from_iter(self.commands().iter().map(String::as_str).filter(|it| it.starts_with(name)));
        match similar[..] {
            [] => Err(self.0.folder.lack_of_command(&self.0.program, name)),
            [only] => Ok(only),
            // The whole name sorts before the longer ones.
            [first, ..] if first == name => Ok(first),
            _ => Err(format!("several commands begin with {name:?}; name one of them: {}", similar.join(", "))),
        }
    }
}
