//! The fields of the expectations that are variants of [`Expectation`].

use partita_check::transactions::{Criterion, IsolationLevel, Level, Order};
use partita_check::{Consistency, Expectation, Guarantees, QueueAnomaly, QueueLimits, RoleLimit, Together};

use crate::format::distribution::weight_ppb;
use crate::reader::input::{
    Fields, Kind, Spanned, bare, boolean, count, duration, integer, kind, non_empty_list, number, object, one_of,
    positive_duration, ratio, service_name, text,
};

/// The expectation that limits how many replicas share a role. The role's name is returned with its source location, so
/// that it can be checked later.
pub(crate) fn in_role() -> Kind<(Expectation, Spanned<String>)> {
    kind(
        "in_role",
        "A limit on the replicas that are in one role together, as they declare it (`Context::role`), whatever \
         their kind. Inconclusive if no replica takes the role.",
        object(|fields| {
            let role = fields.required(
                "role",
                "The role; it is an error if kinds in the file declare roles, but not this one.",
                text().spanned(),
            );
            let at_most =
                fields.required("at_most", "The largest number of replicas.", count(1..=u64::from(u32::MAX)));
            let per = fields.optional(
                "per",
                "Which replicas count together: those in the role at one instant, or those of one epoch (term, \
                 view, ballot).",
                one_of([("instant", Together::Instant), ("epoch", Together::Epoch)]),
                "instant",
            );
            let (role, at_most, per) = (role?, at_most?, per?);
            let limit = RoleLimit { role: role.value.clone(), at_most, per };
            Some((Expectation::InRole(limit), role))
        }),
    )
}

/// The expectation that limits the use of cores, and whether it applies to each replica.
pub(crate) fn busy() -> Kind<(Expectation, bool)> {
    kind(
        "busy",
        "The share of the time in which the cores of a replica are busy with `work` steps, `host.work` or events (`host.cpu`), in the \
         busiest stretch of its load.",
        object(|fields| {
            let at_most = fields.required("at_most", "The largest share.", ratio());
            let each = fields.optional(
                "each",
                "Whether the limit applies to each replica, and not to their mean.",
                boolean(),
                true,
            );
            Some((Expectation::Busy { at_most: at_most? }, each?))
        }),
    )
}

/// All standard expectations except [`in_role`] and [`busy`].
pub(crate) fn standard() -> Vec<Kind<Expectation>> {
    vec![
        kind(
            "availability",
            "The share of the operations that are answered, a definite \"no\" included.",
            object(|fields| {
                let at_least = fields.required("at_least", "The smallest share.", ratio());
                Some(Expectation::Availability { at_least: at_least? })
            }),
        ),
        kind(
            "latency",
            "A quantile of the latency, measured from the time at which an operation is due; an unanswered \
             operation has infinite latency.",
            object(|fields| {
                let quantile = fields.optional(
                    "quantile",
                    "The share of the operations that have to be in time.",
                    ratio(),
                    0.99,
                );
                let at_most =
                    fields.required("at_most", "The largest latency at this quantile.", positive_duration());
                Some(Expectation::Latency { quantile: quantile?, at_most: at_most? })
            }),
        ),
        kind(
            "degraded",
            "The share of degraded answers among the answers to reads: those of a `fallback`, and partial answers.",
            object(|fields| {
                let at_most = fields.required("at_most", "The largest share.", ratio());
                Some(Expectation::Degraded { at_most: at_most? })
            }),
        ),
        kind(
            "attempts",
            "The number of requests that are sent for each operation, on average.",
            object(|fields| {
                let at_most = fields.required("at_most", "The largest number, such as 1.1.", number(0.0..=1e6));
                Some(Expectation::Attempts { at_most: weight_ppb(at_most?) })
            }),
        ),
        kind(
            "wasted",
            "The share of the answers that came after the caller had given up, or after another attempt had been answered: wasted work.",
            object(|fields| {
                let at_most = fields.required("at_most", "The largest share.", ratio());
                Some(Expectation::Wasted { at_most: at_most? })
            }),
        ),
        kind(
            "hits",
            "The share of the reads that a cache answers from memory. A read that finds it down or out of reach is a miss.",
            object(|fields| {
                let at_least = fields.required("at_least", "The smallest share.", ratio());
                Some(Expectation::Hits { at_least: at_least? })
            }),
        ),
        kind(
            "waiting",
            "The number of requests that wait at one replica, at its entry, for a core, or for a pool, a bulkhead \
             or a lock; for a queue, the number of its messages. With `\"at_most\": 0` in `after`: whether a backlog is gone in time.",
            object(|fields| {
                let at_most = fields.required("at_most", "The largest number.", count(0..=u64::MAX));
                Some(Expectation::Waiting { at_most: at_most? })
            }),
        ),
        kind(
            "waited",
            "The longest single wait: of a request at an entry, for a core, or for a pool, a bulkhead or a lock; or of a \
             message in a queue, also while a dead worker holds it.",
            object(|fields| {
                let at_most = fields.required("at_most", "The longest time.", duration());
                Some(Expectation::Waited { at_most: at_most? })
            }),
        ),
        kind(
            "notified",
            "The share of the captured requests whose callers are notified of completion. Applies to queues with \
             `\"replies\": \"notified\"`.",
            object(|fields| {
                let within = fields.maybe(
                    "within",
                    "The longest time from the early answer to the notice; by default any.",
                    positive_duration(),
                );
                let at_least = fields.optional("at_least", "The smallest share.", ratio(), 1);
                Some(Expectation::Notified { within: within?, at_least: at_least? })
            }),
        ),
        bare(
            "linearizable",
            "Every object behaves as if operations took effect one after the other, each between its start and its \
             answer. The object is a register, or the log, set, counter, queue or lock that operations treat it as.",
            Expectation::Linearizable,
        ),
        kind(
            "lost_writes",
            "Acknowledged writes that are lost.",
            object(|fields| Some(Expectation::LostWrites { at_most: at_most(fields)? })),
        ),
        kind(
            "doubled",
            "Elements that are in a log more than once at the end, although one operation appended each.",
            object(|fields| Some(Expectation::Doubled { at_most: at_most(fields)? })),
        ),
        kind(
            "stale_reads",
            "Reads that return a value that had been overwritten before they began.",
            object(|fields| Some(Expectation::StaleReads { at_most: at_most(fields)? })),
        ),
        kind(
            "versions_behind",
            "The number of versions, newer than the one returned, that had been acknowledged before the read began.",
            object(|fields| Some(Expectation::VersionsBehind { at_most: at_most(fields)? })),
        ),
        kind(
            "age",
            "The age of answers from caches, views and queues: how long the value that a read returned had been \
             overwritten at its store when the read began.",
            object(|fields| {
                let at_most = fields.required("at_most", "The largest age.", duration());
                let against = fields.maybe(
                    "against",
                    "The source of truth: the service whose callers' writes count. By default the store behind the \
                     called service.",
                    service_name(),
                );
                Some(Expectation::Age { at_most: at_most?, against: against? })
            }),
        ),
        kind(
            "resurrected",
            "Values present at the end although their write failed, or although a read had returned a newer one.",
            object(|fields| Some(Expectation::Resurrected { at_most: at_most(fields)? })),
        ),
        kind(
            "conflicting_reads",
            "Reads that return several values at once, because the store could not order their writes.",
            object(|fields| Some(Expectation::ConflictingReads { at_most: at_most(fields)? })),
        ),
        kind(
            "t_visibility",
            "The share of fresh reads among those that begin some time after a write of their object was \
             acknowledged: they return that write or a newer one.",
            object(|fields| {
                let after =
                    fields.required("after", "The time between the acknowledgement and the read.", duration());
                let at_least = fields.required("at_least", "The smallest share.", ratio());
                Some(Expectation::TVisibility { after: after?, at_least: at_least? })
            }),
        ),
        bare(
            "invariants",
            "The internal invariants that a kind of service declares, checked after every event; inconclusive if \
             it declares none.",
            Expectation::Invariants,
        ),
        kind(
            "liveness",
            "After faults have healed, every client can read the objects that it uses, except those that are unavailable by design.",
            object(|fields| {
                let within = fields.required("within", "The time allowed for that.", positive_duration());
                Some(Expectation::Liveness { within: within? })
            }),
        ),
        bare("convergence", "All live replicas hold the same values at the end.", Expectation::Convergence),
    ]
    .into_iter()
    .chain(consistency_kinds())
    .chain(contract_kinds())
    .chain(isolation_kinds())
    .collect()
}

/// Consistency models weaker than linearizability, for registers.
fn consistency_kinds() -> Vec<Kind<Expectation>> {
    let model = |name: &str, doc: &str, model: Consistency| bare(name, doc, Expectation::Consistent(model));
    let guarantees = Guarantees::EACH.map(|guarantee| (guarantee.to_string().replace(' ', "_"), guarantee));
    vec![
        model(
            "sequential",
            "One order of all operations explains every answer and keeps the order of each session.",
            Consistency::Sequential,
        ),
        model(
            "causal",
            "A session that sees a write sees everything that happened before it: all four session guarantees \
             together. Also applies to transactions.",
            Consistency::Causal,
        ),
        model(
            "read_atomic",
            "Sessions see their own writes, in one order of all writes; they see all or none of a transaction's \
             writes.",
            Consistency::ReadAtomic,
        ),
        model(
            "read_committed",
            "Reads return values that were written and not rolled back, and never a value from their own future. \
             With transactions: the isolation level.",
            Consistency::ReadCommitted,
        ),
        kind(
            "session_guarantees",
            "A list of guarantees that hold together.",
            non_empty_list(one_of(guarantees)).map(|chosen| {
                let together = chosen.into_iter().fold(Guarantees::NONE, Guarantees::and);
                Expectation::Consistent(Consistency::Session(together))
            }),
        ),
        kind(
            "k_atomic",
            "A read returns one of the last values of its object.",
            object(|fields| {
                let versions = fields.required("versions", "The number of these values.", count(1..=1_000));
                Some(Expectation::Consistent(Consistency::KAtomic(versions?)))
            }),
        ),
        kind(
            "delta_atomic",
            "Every object would be linearizable if each read had begun earlier.",
            object(|fields| {
                let at_most =
                    fields.required("at_most", "The longest time by which a read may be moved earlier.", duration());
                Some(Expectation::Consistent(Consistency::DeltaAtomic(at_most?)))
            }),
        ),
    ]
}

/// The expectations for objects that need not be linearizable (queues, counters, locks, ids), and for leadership.
fn contract_kinds() -> Vec<Kind<Expectation>> {
    vec![
        kind(
            "queue",
            "Every element of a queue comes out once and in order, up to a number of anomalies.",
            object(|fields| {
                let limit = |fields: &mut Fields<'_>, anomaly: QueueAnomaly, doc: &str| {
                    fields.optional(anomaly.name(), doc, count(0..=u64::MAX), 0)
                };
                let limits = [
                    (QueueAnomaly::Lost, "Acknowledged elements that never come out."),
                    (QueueAnomaly::Duplicated, "Deliveries of one element to two consumers at once."),
                    (QueueAnomaly::Reordered, "Elements that come out after later ones."),
                    (QueueAnomaly::Redelivered, "Deliveries of an element after it was delivered."),
                    (QueueAnomaly::Unexpected, "Deliveries of something that is not in the queue."),
                ]
                .map(|(anomaly, doc)| Some((anomaly, limit(fields, anomaly, doc)?)));
                let limits = limits.into_iter().collect::<Option<Vec<_>>>()?;
                let none = QueueLimits::default();
                Some(Expectation::Queue(
                    limits.into_iter().fold(none, |all, (anomaly, limit)| all.with(anomaly, limit)),
                ))
            }),
        ),
        kind(
            "counter_bounds",
            "Each reading of a counter lies within the bounds that follow from the additions acknowledged before it and those that \
             may have taken effect by its answer.",
            object(|fields| {
                let any = || integer(i64::MIN..=i64::MAX);
                let at_least = fields.maybe("at_least", "The smallest reading allowed.", any());
                let at_most = fields.maybe("at_most", "The largest reading allowed.", any());
                Some(Expectation::CounterBounds { at_least: at_least?, at_most: at_most? })
            }),
        ),
        bare(
            "mutual_exclusion",
            "No lock has two holders at once, and its fencing tokens grow; inconclusive if no two sessions took \
             one lock.",
            Expectation::MutualExclusion,
        ),
        bare("unique_ids", "Every answer to the custom request `generate` is unique.", Expectation::UniqueIds),
        bare(
            "one_leader_per_epoch",
            "No epoch (term, view, ballot) has two leaders: `in_role` with the role `leader`, at most 1 `per` \
             epoch.",
            Expectation::OneLeaderPerEpoch,
        ),
    ]
}

/// The isolation levels of transactions. The common levels are also expectations under their own names.
fn isolation_kinds() -> Vec<Kind<Expectation>> {
    let usual = |name: &str, doc: &str, isolation, order| {
        bare(name, doc, Expectation::Isolation { at_least: Level { isolation, order } })
    };
    vec![
        kind(
            "isolation",
            "The isolation of transactions is this level or a stronger one; a single operation counts as a \
             transaction of its own.",
            object(|fields| fields.required("at_least", "The weakest level allowed.", one_of(isolation_levels()))),
        ),
        usual(
            "strict_serializable",
            "Transactions take effect one after the other, each between its start and its answer.",
            IsolationLevel::Serializable,
            Order::Realtime,
        ),
        usual(
            "serializable",
            "Transactions take effect as if one after the other.",
            IsolationLevel::Serializable,
            Order::Any,
        ),
        usual(
            "snapshot_isolation",
            "Each transaction reads one state, and none overwrites what it has not seen.",
            IsolationLevel::SnapshotIsolation,
            Order::Any,
        ),
    ]
}

/// The isolation levels that can be required of transactions. A level that is also a consistency model for registers maps
/// to the same expectation, with or without transactions.
fn isolation_levels() -> impl Iterator<Item = (String, Expectation)> {
    Criterion::all().map(|criterion| {
        let expectation = match criterion {
            Criterion::Level(at_least) => Expectation::Isolation { at_least },
            Criterion::ReadAtomic => Expectation::Consistent(Consistency::ReadAtomic),
            Criterion::Causal => Expectation::Consistent(Consistency::Causal),
        };
        (criterion.to_string().replace(' ', "_"), expectation)
    })
}

fn at_most(fields: &mut Fields<'_>) -> Option<u64> {
    fields.optional("at_most", "The largest number allowed.", count(0..=u64::MAX), 0)
}
