//! Declarations of how the search for remedies may change a setting.
//!
//! The search derives its candidates from the schema: the other values of an enumeration or a boolean, and multiples of a number or a
//! duration. It never changes a name, a text or a distribution. A shape declares only its exceptions to these rules. The declarations
//! are keywords of an internal schema, and the published schema has none of them.

use serde_json::{Value, json};

use super::shape::{Definitions, Form, Input, Reading, Shape, TUNING, Types};

/// An exception to the rules by which candidates follow from a shape.
#[derive(Clone, Copy)]
pub(crate) enum Tuning {
    /// The setting describes the load or the environment, so it is never changed.
    Fixed,
    /// Only these fields of the object are changed.
    Only(&'static [&'static str]),
    /// Fields are added to the object only if it has this one.
    ExtendedIf(&'static str),
    /// The object is changed if the file has it, but never added.
    NeverAdded,
    /// A guard of this kind is added nowhere within the list.
    NeverAdds(&'static str),
    /// The amount of a resource, which is only raised.
    Capacity,
    /// A capacity that adds nodes. It stays if the file names nodes of the service.
    Replicas,
    /// A limit that may be lowered. Raising it counts as more capacity.
    Limit,
    /// A count that makes the system wait longer for a fault to end if it is raised, such as a number of attempts.
    Patience,
    /// Adding the setting makes a violation rarer, and a long enough pause still causes one.
    Timing,
    /// A number of the copies of an object at the service that a client calls. It never exceeds the number that there are.
    Copies,
    /// The only change is to leave the setting out.
    OnlyRemoved,
    /// The short form is the value of this field of the long form.
    ShortFor(&'static str),
    /// The elements of the list that have this field may be left out together.
    MayDrop(&'static str),
    /// If the setting is added, this other setting no longer applies.
    Replaces(&'static str),
    /// A setting of a fault that belongs to the design, such as the policy of a rollout. No other setting of a fault is changed.
    Policy,
    /// A list of safeguards that are left out; each can be put back.
    Safeguards,
    /// The setting stays if it has this value.
    Keeps(&'static str),
    /// The values to try if the file leaves the setting out, as a JSON list.
    Values(&'static str),
    /// The values to try in place of one of another kind, as a JSON list.
    OtherKinds(&'static str),
    /// A list of kinds that wrap each other, in which elements are added, removed and swapped. `order` has the kinds from the
    /// outermost to the innermost, and each of `additions` is a JSON list of elements to add. In them, `"timeout/4"` stands for a
    /// quarter of the shortest `timeout` of a client.
    Stack { order: &'static [&'static str], additions: &'static [&'static str] },
}

impl Tuning {
    fn keyword(self) -> (&'static str, Value) {
        let parsed = |text: &str| serde_json::from_str::<Value>(text).expect("a declared value is JSON");
        match self {
            Self::Fixed => ("fixed", json!(true)),
            Self::Only(fields) => ("only", json!(fields)),
            Self::ExtendedIf(field) => ("extended_if", json!(field)),
            Self::NeverAdded => ("values", json!([])),
            Self::NeverAdds(kind) => ("never_adds", json!(kind)),
            Self::Capacity => ("resource", json!("capacity")),
            Self::Replicas => ("resource", json!("replicas")),
            Self::Limit => ("resource", json!("limit")),
            Self::Patience => ("patience", json!(true)),
            Self::Timing => ("timing", json!(true)),
            Self::Copies => ("copies", json!(true)),
            Self::OnlyRemoved => ("only_removed", json!(true)),
            Self::ShortFor(field) => ("short_for", json!(field)),
            Self::MayDrop(field) => ("may_drop", json!(field)),
            Self::Replaces(field) => ("replaces", json!(field)),
            Self::Policy => ("policy", json!(true)),
            Self::Safeguards => ("safeguards", json!(true)),
            Self::Keeps(value) => ("keeps", json!(value)),
            Self::Values(values) => ("values", parsed(values)),
            Self::OtherKinds(values) => ("other_kinds", parsed(values)),
            Self::Stack { order, additions } => {
                let additions: Vec<_> = additions.iter().copied().map(parsed).collect();
                ("stack", json!({ "order": order, "additions": additions }))
            }
        }
    }
}

impl<T: 'static> Shape<T> {
    /// Declares how the search for remedies treats values of this shape. Reading is unaffected.
    pub(crate) fn tuned(self, tuning: Tuning) -> Self {
        Self::new(Tuned { shape: self, tuning })
    }
}

struct Tuned<T> {
    shape: Shape<T>,
    tuning: Tuning,
}

impl<T> Form<T> for Tuned<T> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        self.shape.0.read(input)
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        let (mut schema, (keyword, argument)) = (self.shape.0.describe(definitions), self.tuning.keyword());
        schema[TUNING][keyword] = argument;
        schema
    }

    fn types(&self) -> Types {
        self.shape.0.types()
    }

    fn expects(&self) -> String {
        self.shape.0.expects()
    }
}
