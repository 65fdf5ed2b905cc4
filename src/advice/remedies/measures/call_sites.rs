//! The places in a design from which a service is called.

use partita_scenario::settings::{IndexedSetting, Part};

/// An object of a scenario, with the names by which a change of it is described.
#[derive(Clone, Default)]
pub(crate) struct Holder {
    pub(super) pointer: String,
    pub(crate) owner: String,
    pub(super) callee: Option<String>,
    pub(super) context: Option<String>,
    /// The endpoint in whose steps it stands.
    pub(crate) endpoint: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallForm {
    Client,
    Step,
    /// A cache in front of a store calls that store.
    Fill,
    /// A step asks the cache beside its store.
    Lookup,
    Acquisition,
}

#[derive(Clone)]
pub(crate) struct CallSite {
    pub(super) form: CallForm,
    pub(crate) callee: String,
    /// The object that has the guards of the call.
    pub(crate) own: Holder,
    /// The declared dependency, whose guards and balancer all steps share.
    pub(super) shared: Option<Holder>,
    /// The endpoint that the call names.
    pub(super) sent_endpoint: Option<String>,
    pub(super) is_under_lock: bool,
}

/// Returns the calls of requests and messages. Those of probes and compensations are left as they are.
pub(super) fn call_sites(index: &IndexedSetting<'_>) -> Vec<CallSite> {
    let mut sites = Vec::new();
    for client in index.parts(Part::Client) {
        let Some(callee) = client.value["calls"].as_str() else { continue };
        let mut site = CallSite::new(CallForm::Client, client, callee);
        site.own.callee = None;
        sites.push(site);
    }

    for kind in index.parts(Part::Service).filter_map(IndexedSetting::kind) {
        sites.extend(kind.value["of"].as_str().map(|callee| CallSite::new(CallForm::Fill, kind, callee)));
        for steps in kind.children.iter().filter(|child| child.name == "steps") {
            add_steps(kind, steps, None, false, &mut sites);
        }
    }
    sites
}

impl CallSite {
    fn new(form: CallForm, setting: &IndexedSetting<'_>, callee: &str) -> Self {
        let own = Holder {
            pointer: setting.pointer.clone(),
            owner: setting.owner.name.to_owned(),
            callee: Some(callee.to_owned()),
            ..Holder::default()
        };
        Self { form, callee: callee.to_owned(), own, shared: None, sent_endpoint: None, is_under_lock: false }
    }
}

fn add_steps(
    kind: &IndexedSetting<'_>,
    setting: &IndexedSetting<'_>,
    branch: Option<&str>,
    is_under_lock: bool,
    sites: &mut Vec<CallSite>,
) {
    let value = setting.value;
    let is_lock = setting.outline.part == Some(Part::Call("by"));
    let call = match setting.outline.part {
        Some(Part::Endpoint) => None,
        Some(Part::Call("call")) => value["call"].as_str().map(|callee| (CallForm::Step, callee)),
        _ if is_lock => value["by"].as_str().map(|callee| (CallForm::Acquisition, callee)),
        _ if setting.name == "cache" => {
            value.get("service").unwrap_or(value).as_str().map(|callee| (CallForm::Lookup, callee))
        }
        _ => None,
    };

    if let Some((form, callee)) = call {
        let mut site = CallSite::new(form, setting, callee);
        let declared = kind.parts(Part::Dependency).find(|it| it.name == callee && form == CallForm::Step);
        site.shared = declared.map(|it| Holder {
            pointer: it.pointer.clone(),
            context: Some("dependencies".to_owned()),
            ..site.own.clone()
        });
        site.own.endpoint = branch.map(str::to_owned);
        site.sent_endpoint = value["endpoint"].as_str().or(branch).map(str::to_owned);
        sites.push(CallSite { is_under_lock, ..site });
    }

    let branch = if setting.outline.part == Some(Part::Endpoint) { Some(setting.name) } else { branch };
    for child in &setting.children {
        add_steps(kind, child, branch, is_under_lock || is_lock, sites);
    }
}

pub(super) fn of_services(sites: &[CallSite]) -> impl Iterator<Item = &CallSite> {
    sites.iter().filter(|site| site.form != CallForm::Client)
}
