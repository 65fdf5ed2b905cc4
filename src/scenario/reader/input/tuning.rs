//! Declarations of how the search for remedies may change a setting.
//!
//! The search derives its candidates from a setting's outline and role: the other values of an enumeration or a boolean, and multiples
//! of a number or a duration. It never changes a name, a text or a distribution. A shape declares only its exceptions to these rules.

/// An exception to the rules by which candidates follow from a shape.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tuning {
    /// The setting describes the load or the environment, so it is never changed.
    Fixed,
    /// Only these fields of the object are changed.
    Only(&'static [&'static str]),
    /// Fields are added to the object only if it has this one.
    ExtendedIf(&'static str),
    /// The object is changed if the file has it, but never added.
    NeverAdded,
    /// The setting is added only to an object that has this other field.
    AddedOnlyWith(&'static str),
    /// Only the fields of the object are changed. It is never replaced by a value of another type, or the reverse.
    KeepsForm,
    /// A guard of this kind is added nowhere within the list.
    NeverAdds(&'static str),
    /// The limit is a resource, so it is only raised.
    OnlyRaised,
    /// Adding or raising the setting makes a violation rarer, and a long enough pause still causes one.
    Timing,
    /// Leaving the setting out gives up the protection of this name, which is part of a price.
    Protection(&'static str),
    /// A change of the setting or of its fields works in a real system only under this condition, which the model does not test.
    Assumes(&'static str),
    /// The setting chooses among replicas, so it is not added to a call of a service with one.
    AmongReplicas,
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
    /// The setting changes only from one of these words to another.
    Among(&'static [&'static str]),
    /// The values to try if the file leaves the setting out, as a JSON list.
    Values(&'static str),
    /// The values to try in place of one of another kind, as a JSON list.
    OtherKinds(&'static str),
    /// The only values to try, as a JSON list.
    OnlyValues(&'static str),
    /// A list of kinds that wrap each other, in which elements are added, removed and swapped. `order` has the kinds from the
    /// outermost to the innermost, and no other kind is touched. Each of `additions` is a JSON list of elements to add.
    Stack { order: &'static [&'static str], additions: &'static [&'static str] },
}
