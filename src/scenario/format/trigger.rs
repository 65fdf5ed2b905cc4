//! The start of a fault as written: an instant or a trigger.

use partita_fault::{Start, Trigger};
use partita_host::Sign;
use partita_kernel::Time;

use crate::format::layout::Layout;
use crate::model::shards::WrittenGroup;
use crate::reader::input::{Fields, Kind, Role, Shape, count, duration, either, kind, named, object, text};
use crate::reader::problem::Problems;

/// The start of a fault as written, with its names not yet resolved.
#[derive(Clone, Debug)]
pub(crate) enum Begins {
    At(Time),
    When { sign: Sign, of: Option<WrittenGroup>, times: u64 },
}

/// An instant, or a trigger.
pub(crate) fn begins() -> Shape<Begins> {
    named("start", || {
        let instant = duration().role(Role::Start).map(|at| Begins::At(Time::ZERO + at));
        either(instant, object(|fields| fields.kind("trigger", triggers())))
    })
}

fn triggers() -> Vec<Kind<Begins>> {
    vec![
        kind(
            "leader",
            "A replica takes the role `leader`.",
            object(|fields| at_replica(fields, |_| Some(Sign::Role("leader".to_owned())))),
        ),
        kind(
            "role",
            "A replica takes a role.",
            object(|fields| {
                let role = |fields: &mut Fields<'_>| {
                    fields.required("role", "The name of the role.", text()).map(Sign::Role)
                };
                at_replica(fields, role)
            }),
        ),
        kind(
            "message",
            "A replica begins to handle a message of one kind.",
            object(|fields| {
                let kind = |fields: &mut Fields<'_>| {
                    fields.required("kind", "The kind, as the trace names it.", text()).map(Sign::Message)
                };
                at_replica(fields, kind)
            }),
        ),
        kind(
            "notes",
            "A replica writes a note to the trace.",
            object(|fields| {
                let note = |fields: &mut Fields<'_>| {
                    fields.required("text", "The exact text of the note.", text()).map(Sign::Note)
                };
                at_replica(fields, note)
            }),
        ),
        kind(
            "reached",
            "A replica reaches a named rare path (`Context::reached`), or a real process a crash site.",
            object(|fields| {
                let path = |fields: &mut Fields<'_>| {
                    fields.required("path", "The name of the path.", text()).map(Sign::Reached)
                };
                at_replica(fields, path)
            }),
        ),
        kind(
            "above",
            "A gauge of a replica rises above a value (`Context::gauge`). Replicas of `handler` have `requests`, \
             those in flight, and `waiting`, those that wait at the entry; a `queue` has `messages`, and a replica with \
             `max_connections` has `connections`.",
            object(|fields| {
                let above = |fields: &mut Fields<'_>| {
                    let gauge = fields.optional("gauge", "The name of the gauge.", text(), "requests");
                    let value = fields.required("value", "The value.", count(0..=u64::MAX).role(Role::Other));
                    Some(Sign::Above { gauge: gauge?, value: value? })
                };
                at_replica(fields, above)
            }),
        ),
        kind(
            "acknowledged",
            "Clients have received a number of answers: yes, or a definite no.",
            object(|fields| {
                let times =
                    fields.required("operations", "The number of answers.", count(1..=u64::MAX).role(Role::Other));
                Some(Begins::When { sign: Sign::Acknowledgement, of: None, times: times? })
            }),
        ),
    ]
}

fn at_replica(fields: &mut Fields<'_>, sign: impl FnOnce(&mut Fields<'_>) -> Option<Sign>) -> Option<Begins> {
    let of = WrittenGroup::read(fields);
    let sign = sign(fields);
    let nth = fields.optional(
        "nth",
        "Which occurrence starts the fault, counted from 1.",
        count(1..=u64::MAX).role(Role::Other),
        1,
    );
    Some(Begins::When { sign: sign?, of: Some(of?), times: nth? })
}

impl Begins {
    /// Resolves the trigger's service, and reports an unknown name as a problem. A trigger cannot fire after the load has ended.
    pub(crate) fn resolve(&self, layout: &Layout, problems: &mut Problems) -> Start {
        match self {
            Self::At(at) => Start::At(*at),
            Self::When { sign, of, times } => {
                let of = of.as_ref().map(|of| layout.group(of, problems));
                Start::When(Trigger { sign: sign.clone(), of, times: *times, until: Time::ZERO + layout.duration })
            }
        }
    }
}
