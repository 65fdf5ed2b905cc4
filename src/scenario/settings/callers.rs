//! The division of a service or a client into its calls, each with its own settings.

use super::index::IndexedSetting;
use crate::reader::input::role::Part;

/// A service, a client or one of their calls. It has no pointer, so that a call stays the same if other steps are added.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub struct Guarantor {
    /// The service or the client.
    pub name: String,
    /// The service that the call goes to; `None` for the service or the client as a whole.
    pub callee: Option<String>,
    pub probe: Option<String>,
    pub is_compensation: bool,
    /// The number of earlier calls that are alike in all of the above.
    ordinal: usize,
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
        let mut guarantor = Guarantor {
            name: root.owner.name.to_owned(),
            callee: root.owner.callee.map(str::to_owned),
            probe: root.owner.probe.map(str::to_owned),
            is_compensation: root.owner.is_compensation,
            ordinal: 0,
        };
        for earlier in &callers {
            guarantor.ordinal += usize::from(earlier.guarantor == guarantor);
        }

        let mut settings = Vec::new();
        add_own_settings(root, &mut settings);
        callers.push(Caller { guarantor, settings });
    }
    callers
}

const fn is_call(setting: &IndexedSetting<'_>) -> bool {
    matches!(setting.outline.part, Some(Part::Call(_) | Part::Compensation)) && setting.owner.callee.is_some()
}

fn add_own_settings<'a>(parent: &'a IndexedSetting<'a>, settings: &mut Vec<&'a IndexedSetting<'a>>) {
    for child in parent.children.iter().filter(|child| !is_call(child)) {
        settings.push(child);
        add_own_settings(child, settings);
    }
}
