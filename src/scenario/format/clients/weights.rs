//! The weights of a client's operations.

use partita_load::{CustomOperation, MixEntry, OperationKind, RequestBody, ScriptedOperation};

use crate::format::distribution::weight_ppb;
use crate::reader::input::{Fields, Spanned, map, number, object, text};

/// An operation of a script, and the names of its first target and its endpoint.
pub(super) type Listed = (ScriptedOperation, Option<Spanned<String>>, Option<Spanned<String>>);

pub(super) type Weights = Vec<(MixEntry, u64)>;

/// A client's operations: their weights, or a script.
pub(super) type Operations = (Weights, Option<Vec<Listed>>);

const LARGEST_WEIGHT: f64 = 1e6;
/// The maximum size of a custom request's body, in bytes. The estimate of a run's memory assumes small requests.
const LONGEST_BODY: usize = 256;

pub(super) fn weights(fields: &mut Fields<'_>) -> Option<Weights> {
    let weights: Vec<_> = OperationKind::ALL
        .into_iter()
        .map(|kind| {
            let doc = format!("The relative weight of `{}`.", kind.name());
            Some((kind, fields.maybe(kind.name(), &doc, number(0.0..=LARGEST_WEIGHT))?))
        })
        .collect();
    let custom = fields.maybe(
        "custom",
        "Requests that only one kind of service understands, by name.",
        map(object(custom)).try_map(named),
    );
    let weights: Option<Vec<_>> = weights.into_iter().collect();
    let built_in =
        weights?.into_iter().filter_map(|(kind, weight)| Some((MixEntry::BuiltIn(kind), weight_ppb(weight?))));
    Some(built_in.chain(custom?.into_iter().flatten()).collect())
}

fn custom(fields: &mut Fields<'_>) -> Option<(RequestBody, u64)> {
    let weight = fields.optional("weight", "Its relative weight.", number(0.0..=LARGEST_WEIGHT), 1.0);
    let body = fields.optional(
        "body",
        "The argument, of at most 256 bytes. `{key}` becomes the number of the object that `keys` chooses, `{value}` a number that no other operation \
         has, and `{0..5}` or `{0..=4}` a random number from 0 to 4.",
        text().try_map(|body| match body.len() {
            ..=LONGEST_BODY => RequestBody::parse(&body),
            bytes => Err(format!("this body has {bytes} bytes, but the limit is {LONGEST_BODY}: the history keeps a copy for each operation")),
        }),
        "",
    );
    Some((body?, weight_ppb(weight?)))
}

fn named(operations: Vec<(Spanned<String>, (RequestBody, u64))>) -> Result<Weights, String> {
    let entry = |(name, (body, weight)): (Spanned<String>, _)| {
        if OperationKind::ALL.iter().any(|kind| kind.name() == name.value) {
            return Err(format!("\"{}\" is a built-in operation: give the custom one another name", name.value));
        }
        Ok((MixEntry::Custom(CustomOperation::new(name.value, body)), weight))
    };
    operations.into_iter().map(entry).collect()
}
