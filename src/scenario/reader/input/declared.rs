//! The declarations of a shape. They change its outline, and neither its reading nor its schema.

use std::mem::discriminant;

use serde_json::Value;

use super::outline::Outline;
use super::role::{Part, Role};
use super::shape::{Definitions, Form, Input, Reading, Shape, Types};
use super::tuning::Tuning;

#[derive(Clone, Copy)]
enum Declaration {
    Role(Role),
    Part(Part),
    OnWord(&'static str),
    Tuning(Tuning),
}

impl Declaration {
    fn added_to(self, mut outline: Outline) -> Outline {
        match self {
            Self::Role(role) => outline.role = Some(role),
            Self::Part(part) => outline.part = Some(part),
            Self::OnWord(word) => outline.on_word = Some(word),
            // The other alternative of an `either` may still be changed.
            Self::Tuning(Tuning::Fixed) => outline.fixed_domains.append(&mut outline.domains),
            Self::Tuning(tuning) => {
                // It replaces an earlier one of its sort, as the guards to add for a client replace those for any call.
                outline.tunings.retain(|earlier| discriminant(earlier) != discriminant(&tuning));
                outline.tunings.insert(0, tuning);
            }
        }
        outline
    }
}

#[doc(hidden)]
impl<T: 'static> Shape<T> {
    /// Declares what values of this shape mean.
    #[must_use]
    pub fn role(self, role: Role) -> Self {
        self.declaring(Declaration::Role(role))
    }

    /// Declares that a value of this shape owns the settings within it.
    pub(crate) fn part(self, part: Part) -> Self {
        self.declaring(Declaration::Part(part))
    }

    /// Declares which word of a choice switches its role on.
    pub(crate) fn on_if(self, word: &'static str) -> Self {
        self.declaring(Declaration::OnWord(word))
    }

    /// Declares how the search for remedies treats values of this shape.
    pub(crate) fn tuned(self, tuning: Tuning) -> Self {
        self.declaring(Declaration::Tuning(tuning))
    }

    fn declaring(self, declaration: Declaration) -> Self {
        Self::new(Declared { shape: self, declaration })
    }
}

struct Declared<T> {
    shape: Shape<T>,
    declaration: Declaration,
}

impl<T> Form<T> for Declared<T> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        self.shape.0.read(input)
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        self.shape.0.describe(definitions)
    }

    fn outline(&self) -> Outline {
        self.declaration.added_to(self.shape.0.outline())
    }

    fn types(&self) -> Types {
        self.shape.0.types()
    }

    fn expects(&self) -> String {
        self.shape.0.expects()
    }
}
