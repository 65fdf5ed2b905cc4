//! The fields that make a `call` a side call.

use std::ops::RangeInclusive;

use partita_load::Keys;
use partita_service::{GeneratedKind, KeyChoice, SideCall};

use crate::format::clients::keys;
use crate::reader::input::{Fields, Role, Shape, boolean, count, either, object, one_of, tagged};
use crate::reader::problem::Problem;

/// The largest number of requests for one side call.
const MOST_TIMES: u32 = 1_000;

/// A step's side call, if the step is one, and the name of the first field that makes it a side call.
pub(super) struct WrittenSideCall {
    pub(super) call: Option<SideCall>,
    pub(super) field: &'static str,
}

pub(super) fn side_call(fields: &mut Fields<'_>) -> Option<WrittenSideCall> {
    let kind = fields.maybe(
        "as",
        "The operation of the requests that a `call` generates; by default that of the incoming request.",
        one_of([
            ("read", GeneratedKind::Read),
            ("write", GeneratedKind::Write),
            ("append", GeneratedKind::Append),
            ("insert", GeneratedKind::Insert),
            ("add", GeneratedKind::Add),
        ])
        .role(Role::Operation),
    );
    let key = fields.maybe(
        "key",
        "The choice of objects for the requests that a `call` generates; by default the object of the incoming request.",
        tagged("choice of keys", keys()).map(key_choice),
    );
    let times = fields.maybe("times", "The number of requests that a `call` generates, or a range for it.", times());
    let at_once = fields.maybe(
        "at_once",
        "How many of the `times` of a `call` run in parallel; by default one.",
        count(1..=MOST_TIMES).role(Role::Other),
    );
    let is_optional = fields.maybe(
        "optional",
        "Whether the request goes on, and gets a full answer, if this `call` fails.",
        boolean(),
    );
    let (kind, key, times, at_once, is_optional) = (kind?, key?, times?, at_once?, is_optional? == Some(true));
    match (at_once, &times) {
        (Some(_), None) => {
            fields.refuse("at_once", "this applies only to a \"call\" with \"times\"");
            return None;
        }
        (Some(at_once), Some(times)) if at_once > *times.end() => fields.check(|place, problems| {
            let says = format!("`at_once` is {at_once}, but `times` is at most {}", times.end());
            problems.remark(Problem::new(place, says).help("lower `at_once`"));
        }),
        _ => {}
    }
    let given =
        [("as", kind.is_some()), ("key", key.is_some()), ("times", times.is_some()), ("optional", is_optional)];
    let field = given.into_iter().find(|(_, is_given)| *is_given).map(|(name, _)| name);
    let call = field.map(|_| SideCall { kind, key, times, at_once: at_once.unwrap_or(1), is_optional });
    Some(WrittenSideCall { call, field: field.unwrap_or_default() })
}

fn key_choice(keys: Keys) -> KeyChoice {
    match keys {
        Keys::Single | Keys::Uniform { .. } => KeyChoice::Uniform(keys.count()),
        Keys::Sequential { count } => KeyChoice::Sequential(count.get()),
        Keys::Zipf(zipf) => KeyChoice::Zipf(zipf),
    }
}

fn times() -> Shape<RangeInclusive<u32>> {
    let range = object(|fields| {
        let from = fields.required("from", "The smallest number.", count(0..=MOST_TIMES).role(Role::Load));
        let to = fields.required(
            "to",
            "The largest number; all are equally likely.",
            count(1..=MOST_TIMES).role(Role::Load),
        );
        let (from, to) = (from?, to?);
        if from > to {
            fields.refuse("to", format!("the range is empty: \"to\" must be at least {from}"));
            return None;
        }
        Some(from..=to)
    });
    either(count(1..=MOST_TIMES).role(Role::Load).map(|times| times..=times), range)
}
