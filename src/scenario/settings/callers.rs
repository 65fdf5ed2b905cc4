//! The division of a service or a client into its calls, each with its own settings.

use partita_load::OperationKind;

use super::index::IndexedSetting;
use crate::reader::input::role::{Part, Role};

/// A service, a client or one of their calls. It has no pointer, so that a call stays the same if other steps are added.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Guarantor {
    /// The service or the client.
    pub name: String,
    /// The service that the call goes to; `None` for the service or the client as a whole.
    pub callee: Option<String>,
    pub probe: Option<String>,
    pub is_compensation: bool,
    /// The names on the path to the call, such as that of its endpoint.
    branch: Vec<String>,
    /// The operation that the call generates.
    pub(super) operation: Option<OperationKind>,
}

impl Guarantor {
    /// Whether the other call makes the same operation, in a branch within this one's.
    pub fn encloses(&self, other: &Self) -> bool {
        self.operation == other.operation && other.branch.starts_with(&self.branch)
    }

    /// Whether the two differ at most in their branch and their operation.
    pub fn is_alike(&self, other: &Self) -> bool {
        self.name == other.name
            && self.callee == other.callee
            && self.probe == other.probe
            && self.is_compensation == other.is_compensation
    }
}

/// A guarantor with its settings, in the order of the file and without those of the calls within it.
pub(super) struct Caller<'a> {
    pub(super) guarantor: Guarantor,
    pub(super) settings: Vec<&'a IndexedSetting<'a>>,
}

/// Returns a service or a client, followed by its calls.
pub(super) fn callers<'a>(whole: &'a IndexedSetting<'a>) -> Vec<Caller<'a>> {
    let mut callers: Vec<Caller<'a>> = Vec::new();
    for root in std::iter::once(whole).chain(whole.all().filter(|setting| is_call(setting))) {
        let operation = root.children.iter().find(|setting| setting.is(Role::Operation));
        let guarantor = Guarantor {
            name: root.owner.name.to_owned(),
            callee: root.owner.callee.map(str::to_owned),
            probe: root.owner.probe.map(str::to_owned),
            is_compensation: root.owner.is_compensation,
            branch: root
                .pointer
                .split('/')
                .filter(|token| token.parse::<usize>().is_err())
                .map(str::to_owned)
                .collect(),
            operation: operation
                .and_then(|setting| OperationKind::ALL.into_iter().find(|kind| setting.value == kind.name())),
        };

        let mut settings = Vec::new();
        add_own_settings(root, &mut settings);
        callers.push(Caller { guarantor, settings });
    }
    callers
}

const fn is_call(setting: &IndexedSetting<'_>) -> bool {
    matches!(setting.outline.part, Some(Part::Call(_) | Part::Dependency | Part::Compensation))
        && setting.owner.callee.is_some()
}

fn add_own_settings<'a>(parent: &'a IndexedSetting<'a>, settings: &mut Vec<&'a IndexedSetting<'a>>) {
    for child in &parent.children {
        settings.push(child);
        if !is_call(child) {
            add_own_settings(child, settings);
        }
    }
}
