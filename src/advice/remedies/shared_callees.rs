//! The services that several steps of one handler call. One change can guard all these steps, or keep them apart.

use std::collections::BTreeMap;

use partita_scenario::settings::{IndexedSetting, Part};

/// By the names of the caller and the callee.
pub(super) struct SharedCallees<'a>(BTreeMap<&'a str, BTreeMap<&'a str, SharedCallee>>);

pub(super) struct SharedCallee {
    /// Whether it is no declared dependency yet, and no step has a setting that a declaration forbids.
    pub(super) can_be_declared: bool,
    /// The kinds of the steps' own guards.
    pub(super) guards: Vec<&'static str>,
}

impl<'a> SharedCallees<'a> {
    pub(super) fn new(index: &'a IndexedSetting<'a>) -> Self {
        Self(index.parts(Part::Service).map(|service| (service.name, callees_of(service))).collect())
    }

    pub(super) fn of(&self, caller: &str) -> impl Iterator<Item = (&&'a str, &SharedCallee)> {
        self.0.get(caller).into_iter().flatten()
    }

    pub(super) fn get(&self, caller: &str, callee: Option<&str>) -> Option<&SharedCallee> {
        self.0.get(caller)?.get(callee?)
    }
}

fn callees_of<'a>(service: &'a IndexedSetting<'a>) -> BTreeMap<&'a str, SharedCallee> {
    let mut steps = BTreeMap::<_, Vec<_>>::new();
    for (callee, step) in service.call_steps() {
        steps.entry(callee).or_default().push(step);
    }
    steps.retain(|_, steps| steps.iter().filter(|step| step.owner.probe.is_none()).count() > 1);

    let mut callees = BTreeMap::new();
    for (name, steps) in steps {
        let declaration = service.parts(Part::Dependency).find(|dependency| dependency.name == name);
        let is_apart = steps.iter().any(|step| step.value.get("pool").or(step.value.get("balance")).is_some());
        let callee = SharedCallee {
            can_be_declared: declaration.is_none() && !is_apart,
            guards: steps.iter().flat_map(|step| step.all()).filter_map(|setting| setting.owner.guard).collect(),
        };
        callees.insert(name, callee);
    }
    callees
}
