//! Transactions of clients: random ones, and the operations of scripted ones.

use partita_check::BILLION;
use partita_host::{Key, Request, Value};
use partita_load::{Objects, Transactions};

use crate::reader::input::{Fields, Kind, Role, Shape, count, either, integer, kind, object, one_of, ratio};

/// Reads the settings for randomly generated transactions.
pub(super) fn transactions(fields: &mut Fields<'_>) -> Option<Transactions> {
    let default = Transactions::default();
    let least = fields.optional(
        "at_least",
        "The smallest number of operations in a transaction.",
        count(1..=Transactions::MOST).role(Role::Load),
        default.least,
    );
    let most = fields.optional(
        "at_most",
        "The largest number; all between are equally likely.",
        count(1..=Transactions::MOST).role(Role::Load),
        default.most,
    );
    let reads = fields.optional("reads", "The share of the operations that only read.", ratio(), 0.5);
    let updates = fields.optional(
        "updates",
        "The share of the operations that read an object and then write it; the rest only write.",
        ratio(),
        0,
    );
    let objects = fields.optional(
        "objects",
        "The type of the objects: lists, to which writes append, so that reads show the order of all writes; or \
         registers, which writes set.",
        one_of([("lists", Objects::Lists), ("registers", Objects::Registers)]),
        "lists",
    );
    let (least, most, reads, updates) = (least?, most?, reads?, updates?);
    if least > most {
        fields.refuse(
            "at_most",
            format!("the maximum of {most} operations per transaction is below the minimum of {least}"),
        );
        return None;
    }
    if reads + updates > BILLION {
        fields.refuse("updates", "\"reads\" and \"updates\" add up to more than 100%");
        return None;
    }
    Some(Transactions { least, most, reads_ppb: reads, updates_ppb: updates, objects: objects? })
}

/// The operations of a transaction in a script.
pub(super) fn parts() -> Vec<Kind<Request>> {
    let key = |fields: &mut Fields<'_>| {
        Some(Key(fields.required("key", "The number of the object.", count(0..=u64::MAX >> 1).role(Role::Load))?))
    };
    vec![
        kind("read", "Reads an object.", object(move |fields| Some(Request::Read { key: key(fields)? }))),
        kind(
            "write",
            "Writes a register.",
            object(move |fields| {
                let key = key(fields);
                let value = fields.required("value", "The new value.", value());
                Some(Request::Write { key: key?, value: value? })
            }),
        ),
        kind(
            "append",
            "Appends an element to a log.",
            object(move |fields| {
                let (key, element) = (key(fields), element(fields));
                Some(Request::Append { key: key?, element: element? })
            }),
        ),
    ]
}

pub(super) fn element(fields: &mut Fields<'_>) -> Option<i64> {
    fields.required("element", "The element.", integer(i64::MIN..=i64::MAX))
}

pub(super) fn value() -> Shape<Value> {
    either(integer(i64::MIN..=i64::MAX).map(Value::Int), one_of([("nil", Value::Nil)]))
}
