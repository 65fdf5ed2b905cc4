//! The values of a scenario file that a seed draws.

use std::sync::Arc;

use serde_json::Value;

use partita_kernel::{Draw, Stream};

use crate::model::registry::Registry;
use crate::reader::document::Document;
use crate::reader::input::Spanned;
use crate::reader::range::Range;

/// The values from which a seed draws one.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum VariedValues {
    /// One of these, all equally likely.
    Choices(Vec<Value>),
    /// A number drawn from a range on a logarithmic scale.
    Range(Range),
}

/// The JSON Pointer of each drawn value, with its candidates.
pub(crate) type WrittenVariation = Vec<(Spanned<String>, VariedValues)>;

impl VariedValues {
    pub(crate) fn draw(&self, stream: &mut Stream) -> Value {
        match self {
            Self::Choices(choices) => stream.pick(choices).cloned().unwrap_or_default(),
            Self::Range(range) => range.written(stream.log_uniform(range.low, range.high)),
        }
    }

    /// Returns the values to validate the file with: every choice, or both ends of a range.
    pub(crate) fn samples(&self) -> Vec<Value> {
        match self {
            Self::Choices(choices) => choices.clone(),
            Self::Range(range) => vec![range.written(range.low), range.written(range.high)],
        }
    }
}

/// A scenario file in which some values are drawn from the seed.
#[derive(Clone)]
pub(crate) struct Varied(pub(crate) Arc<VariedFile>);

pub(crate) struct VariedFile {
    pub(crate) document: Document,
    pub(crate) registry: Registry,
    pub(crate) vary: WrittenVariation,
}
