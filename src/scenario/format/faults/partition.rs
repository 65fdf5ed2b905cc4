//! Partitions.

use serde_json::{Value, json};

use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, partitions, template};
use crate::model::shards::WrittenGroup;
use crate::reader::input::{Kind, Role, count, kind, list, object, one_of};
use partita_fault::{Effect, PartitionShape, Pattern, family};
use partita_host::CutAt;

use super::entry::{FamilyEntry, FaultFields, Harm, Timed};
use super::names::{Unresolved, links, side};

pub(super) const ENTRIES: &[FamilyEntry] = &[FamilyEntry {
    family: family("partition"),
    harm: Harm::Cuts,
    read: partition,
    chaos: &[
        FaultTemplate {
            tolerated: |of| partitions(of) && of.replicas > 1,
            faults: [1, 4, 12],
            ..split("split", |of, _| json!({ "groups": [{ "minority": { "of": of.name } }, "rest"] }))
        },
        FaultTemplate {
            tolerated: |of| partitions(of) && of.replicas > 1,
            faults: [1, 4, 12],
            ..split("one-way", |of, _| json!({ "from": of.one(), "to": "rest" }))
        },
        split("halves", |of, _| json!({ "pattern": { "halves": { "of": of.name } } })),
        split("split-one", |of, _| json!({ "pattern": { "split_one": { "of": of.name } } })),
        split("groups", |of, _| json!({ "pattern": { "groups": { "of": of.name, "n": 3 } } })),
        split("bridge", |of, _| json!({ "pattern": { "bridge": { "of": of.name } } })),
        split("ring", |of, _| json!({ "pattern": { "majorities_ring": { "of": of.name } } })),
        FaultTemplate {
            tolerated: |of| partitions(of) && !of.clients.is_empty(),
            faults: [1, 4, 12],
            keeps: Keeps::Needless,
            ..split("cut-off", |of, _| json!({ "links": { "between": [of.clients, of.one()] } }))
        },
    ],
}];

/// Builds a template for a partition of a service with three or more replicas.
const fn split(name: &'static str, settings: fn(&ChaosTarget<'_>, u64) -> Value) -> FaultTemplate {
    let tolerated: fn(&ChaosTarget<'_>) -> bool = |of| partitions(of) && of.replicas > 2;
    FaultTemplate {
        lasts_ms: Some([200, 1_500, 4_000]),
        keeps: Keeps::UnlessHarsh,
        ..template(name, tolerated, settings)
    }
}

fn partition(fault: &mut FaultFields<'_, '_>) -> Option<Timed> {
    let groups = fault.maybe("groups", list(side()));
    let from = fault.maybe("from", side());
    let to = fault.maybe("to", side());
    let links = fault.maybe("links", links());
    let pattern = fault.maybe("pattern", object(|fields| fields.kind("pattern", patterns())));
    // This field is named "cut" rather than "at", because "at" means an instant everywhere else in the file.
    let cuts = one_of([("send_and_arrival", CutAt::SendAndArrival), ("send", CutAt::Send)]);
    let cut_at = fault.optional("cut", cuts, "send_and_arrival");
    let when = fault.when();
    let (groups, from, to, links, pattern, cut_at) = (groups?, from?, to?, links?, pattern?, cut_at?);
    let shape = match (groups, (from, to), links, pattern) {
        (Some(groups), (None, None), None, None) if groups.len() >= 2 => Unresolved::new(move |names| {
            PartitionShape::Groups(groups.iter().map(|side| side.resolve(names)).collect())
        }),
        (Some(_), (None, None), None, None) => {
            return fault.refuse("groups", "a partition needs two groups or more");
        }
        (None, (Some(from), Some(to)), None, None) => {
            Unresolved::new(move |names| PartitionShape::OneWay { from: from.resolve(names), to: to.resolve(names) })
        }
        (None, (None, None), Some(links), None) => {
            Unresolved::new(move |names| PartitionShape::Links(links.resolve(names)))
        }
        (None, (None, None), None, Some((of, pattern))) => {
            Unresolved::new(move |names| PartitionShape::Drawn { of: names.service(&of), pattern })
        }
        _ => {
            let says = "a partition needs \"groups\", or \"from\" and \"to\", or \"links\", or a \"pattern\"";
            return fault.refuse("groups", says);
        }
    };
    Some((Unresolved::new(move |names| Effect::Partition { shape: shape.resolve(names), cut_at }), when?))
}

/// The random splits of a service.
fn patterns() -> Vec<Kind<(WrittenGroup, Pattern)>> {
    let of = |pattern: Pattern| object(move |fields| Some((WrittenGroup::read(fields)?, pattern)));
    vec![
        kind("halves", "Two halves.", of(Pattern::Halves)),
        kind("split_one", "One replica against the rest.", of(Pattern::SplitOne)),
        kind("majority", "The smallest majority against the rest.", of(Pattern::Majority)),
        kind(
            "groups",
            "A number of groups of nearly equal size.",
            object(|fields| {
                let of = WrittenGroup::read(fields);
                let n = fields.required("n", "The number of groups.", count(2..=u32::MAX).role(Role::Other));
                Some((of?, Pattern::Groups(n?)))
            }),
        ),
        kind("bridge", "Two halves, and one replica that both can reach.", of(Pattern::Bridge)),
        kind(
            "majorities_ring",
            "Every replica reaches a majority, and no two reach the same one (from Jepsen).",
            of(Pattern::MajoritiesRing),
        ),
    ]
}
