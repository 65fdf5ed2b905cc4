//! The index: the JSON of a scenario, joined with the outline of the shapes that read it.

use serde_json::Value;

use crate::settings::WholeNumber;
use partita_kernel::Span;

use crate::model::scenario::Scenario;
use crate::reader::input::outline::{Domain, FieldOutline, Outline};
use crate::reader::input::role::{Part, Role};
use crate::reader::tree::escaped;
use crate::reader::units;

/// The outline of a value that no shape reads.
static UNKNOWN: Outline = Outline::EMPTY;

/// The parts of a scenario within which a setting stands.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SettingOwner<'a> {
    /// The outermost part: a service, a client, a fault or a nemesis.
    pub part: Option<Part>,
    /// The name of that part. It is empty for a fault.
    pub name: &'a str,
    pub probe: Option<&'a str>,
    /// The called service, within a step that calls one, or within its declaration as a dependency.
    pub callee: Option<&'a str>,
    pub is_compensation: bool,
    pub guard: Option<&'static str>,
}

impl<'a> SettingOwner<'a> {
    fn entering(self, part: Option<Part>, name: &'a str, value: &'a Value) -> Self {
        match part {
            Some(Part::Service | Part::Client | Part::Fault | Part::Nemesis) => Self { part, name, ..self },
            Some(Part::Probe) => Self { probe: Some(name), ..self },
            Some(Part::Call(field)) => Self { callee: value[field].as_str(), ..self },
            Some(Part::Dependency) => Self { callee: Some(name), ..self },
            Some(Part::Compensation) => Self { is_compensation: true, ..self },
            Some(Part::Guard(kind)) => Self { guard: Some(kind), ..self },
            Some(Part::Operation | Part::Host | Part::Endpoint) | None => self,
        }
    }

    /// Whether the owner is a service or a client.
    pub const fn is_design(&self) -> bool {
        matches!(self.part, Some(Part::Service | Part::Client))
    }
}

/// A value of a scenario, with the values within it. The root is the whole index.
pub struct IndexedSetting<'a> {
    pub pointer: String,
    /// The key of the value. It is empty for an element of a list.
    pub name: &'a str,
    pub owner: SettingOwner<'a>,
    /// `None` if neither the setting nor one around it has a role.
    pub role: Option<Role>,
    /// Whether the role is that of a setting around it, as for the mean of a distribution.
    pub inherits_role: bool,
    pub value: &'a Value,
    /// The values that it may have. Its fields include those that are absent.
    pub outline: &'a Outline,
    /// The field of the enclosing object, which has the default.
    pub field: Option<&'a FieldOutline>,
    /// One for each member or element, in their order.
    pub children: Vec<Self>,
}

#[doc(hidden)]
impl Scenario {
    /// Returns the outline of all files with this scenario's kinds.
    pub const fn file_outline(&self) -> &Outline {
        &self.outline
    }

    /// Returns the index of the resolved scenario.
    pub fn indexed(&self) -> IndexedSetting<'_> {
        IndexedSetting::of(&self.resolved, &self.outline)
    }
}

impl<'a> IndexedSetting<'a> {
    /// Returns the index of a file without parameters. It has defaults only as far as the file is resolved.
    pub fn of(file: &'a Value, outline: &'a Outline) -> Self {
        let root = Self {
            pointer: String::new(),
            name: "",
            owner: SettingOwner::default(),
            role: None,
            inherits_role: false,
            value: file,
            outline,
            field: None,
            children: Vec::new(),
        };
        root.with_children()
    }

    fn with_children(mut self) -> Self {
        let of_elements = self.outline.all_domains().find_map(|domain| match (domain, self.value) {
            (Domain::List(outline), Value::Array(_)) | (Domain::Map(outline), Value::Object(_)) => Some(&**outline),
            _ => None,
        });
        let of_elements = of_elements.unwrap_or(&UNKNOWN);

        let mut children = Vec::new();
        for (place, value) in self.value.as_array().into_iter().flatten().enumerate() {
            children.push(self.child(&place.to_string(), "", value, of_elements));
        }
        for (name, value) in self.value.as_object().into_iter().flatten() {
            let field = self.outline.fields().iter().find(|field| field.name == *name);
            let outline = field.map_or(of_elements, |field| &field.outline);
            children.push(Self { field, ..self.child(&escaped(name), name, value, outline) });
        }

        // The fields of a driver mean nothing beside `guards`.
        let replaced: Vec<_> = children.iter().filter_map(|child| child.outline.replaces()).collect();
        for child in children.iter_mut().filter(|child| replaced.contains(&child.name)) {
            child.role = Some(Role::Other);
        }

        self.children = children;
        self
    }

    fn child(&self, token: &str, name: &'a str, value: &'a Value, outline: &'a Outline) -> Self {
        let mut child = Self {
            pointer: [&self.pointer, "/", token].concat(),
            name,
            owner: self.owner.entering(outline.part, name, value),
            role: outline.role.or(self.role),
            inherits_role: outline.role.is_none() && self.role.is_some(),
            value,
            outline,
            field: None,
            children: Vec::new(),
        };
        child.role = child.role.or_else(|| child.span().map(|_| Role::Timer));
        child.with_children()
    }

    /// Returns this setting and all within it, in the order of the file.
    pub fn all(&self) -> impl Iterator<Item = &Self> {
        let mut open = vec![self];
        std::iter::from_fn(move || {
            let next = open.pop()?;
            open.extend(next.children.iter().rev());
            Some(next)
        })
    }

    /// Whether the setting has this role, and has not just inherited it.
    pub fn is(&self, role: Role) -> bool {
        self.role == Some(role) && !self.inherits_role
    }

    pub fn with_role(&self, role: Role) -> impl Iterator<Item = &Self> {
        self.all().filter(move |setting| setting.is(role))
    }

    pub fn parts(&self, part: Part) -> impl Iterator<Item = &Self> {
        self.all().filter(move |setting| setting.outline.part == Some(part))
    }

    /// Returns the `call` steps within the setting, each with the service that it calls.
    pub fn call_steps(&self) -> impl Iterator<Item = (&'a str, &Self)> {
        self.parts(Part::Call("call")).filter_map(|step| Some((step.owner.callee?, step)))
    }

    /// Returns the settings of a service's kind, or of a fault's family.
    pub fn kind(&self) -> Option<&Self> {
        self.children.iter().find(|child| child.field.is_some_and(|field| field.is_kind))
    }

    /// Whether the kind or family has a field with this role, written or not.
    pub fn kind_takes(&self, role: Role) -> bool {
        self.kind().is_some_and(|kind| kind.outline.fields().iter().any(|field| field.outline.role == Some(role)))
    }

    /// Returns the value if it is a duration. A text is none, whatever it says.
    pub fn span(&self) -> Option<Span> {
        let is_duration = self.outline.all_domains().any(|it| matches!(it, Domain::Duration | Domain::MaybeDuration));
        units::duration(self.value.as_str().filter(|_| is_duration)?).ok()
    }

    /// Returns all durations within the setting.
    pub fn spans(&self) -> impl Iterator<Item = Span> {
        self.all().filter_map(Self::span)
    }

    /// Returns the first setting with this role if it is a plain duration, and no distribution or trigger.
    pub fn span_for(&self, role: Role) -> Option<Span> {
        self.with_role(role).next()?.span()
    }

    /// Returns the first count with this role.
    pub fn count_for(&self, role: Role) -> Option<u64> {
        self.with_role(role).next()?.value.as_count()
    }

    /// Returns the smallest value of a count.
    pub fn least(&self) -> Option<u64> {
        self.outline
            .all_domains()
            .find_map(|it| if let Domain::Count(range) = it { Some(*range.start()) } else { None })
    }

    /// Whether the value is `true`, the word that stands for it, or a share above zero.
    pub fn is_on(&self) -> bool {
        match self.value {
            Value::Bool(is_on) => *is_on,
            Value::Number(share) => share.as_f64() != Some(0.0),
            Value::String(word) => {
                self.outline.on_word == Some(word.as_str()) || units::percentage(word).is_ok_and(|share| share > 0)
            }
            _ => false,
        }
    }
}
