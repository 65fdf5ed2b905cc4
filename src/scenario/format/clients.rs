//! The `clients` part of a scenario: the service that each client calls, its arrivals and its operations.

use std::num::{NonZeroU32, NonZeroU64};
use std::sync::Arc;

use partita_host::{Key, Request};
use partita_kernel::{Sampler, Span, Time};
use partita_load::{
    Answers, ArrivalSchedule, Arrivals, Generated, Inserts, Keys, Mix, MixEntry, OperationKind, Rate, RateSchedule,
    ScriptedOperation, Spacing, Transactions, Workload,
};
use serde_json::json;

use crate::format::distribution::distribution;
use crate::format::network::empty;
use crate::format::read_preference::read_preference;
use crate::model::client::{BatchJob, ClientEndpoints, WrittenClient};
use crate::model::policies::Policies;
use crate::reader::input::{
    Fields, Kind, Part, Role, Shape, Spanned, Tuning, bare, count, integer, kind, list, name, number, object, one_of,
    rate, tagged, text,
};
use crate::reader::units;

mod batch;
mod calling;
mod endpoints;
mod log;
mod schedule;
pub(crate) mod sizes;
mod transactions;
mod weights;

pub(crate) use batch::BATCH;
pub use calling::DRIVER_FIELDS;
pub(super) use calling::USUAL_TIMEOUT;
use calling::{Calling, calling};
pub(crate) use endpoints::MOST_ENDPOINTS;
use log::WrittenLog;
use sizes::sizes;
use transactions::{element, value};
use weights::{Listed, Operations, weights};

pub(crate) fn client(policies: &Policies) -> Shape<WrittenClient> {
    policies.object(|fields, policies| {
        let calls = fields.required("calls", "The service that it calls.", name().spanned());
        let zone = fields.maybe("zone", "Its zone; by default the first.", name().spanned());
        let prefer = fields.maybe(
            "prefer",
            "The replica that every session asks first; by default `balance` chooses. The sessions of a driver are assigned to the \
             replicas in turn, and a light load may use only the first replicas.",
            name().spanned(),
        );
        let arrivals = fields.maybe(
            "arrivals",
            "When operations start; required unless `operations` is a script.",
            tagged("arrival process", arrivals()),
        );
        let operations = fields.maybe(
            "operations",
            "The weight of each kind of operation, at least one above 0; or a script. Required unless there are `endpoints`.",
            object(operations),
        );
        let by_endpoint = fields.maybe(
            "endpoints",
            "Instead of `operations`: the weights of the operations of each endpoint, relative across all endpoints.",
            endpoints::weights_by_endpoint(),
        );
        fields.describe_as_alternatives(["operations", "endpoints"]);
        let transactions = fields.maybe(
            "transactions",
            "The contents of transactions; only where `operations` has some.",
            object(transactions::transactions),
        );

        // A search that replaces a log by another load keeps its objects and its mean sizes, through these defaults.
        let log = if let Some(Some(ArrivalProcess::Logged(log))) = &arrivals { Some(&**log) } else { None };
        let last_key = log.and_then(|written| written.log.keys.iter().max());
        let has_written_keys = fields.has("keys") || last_key.is_some();
        let keys = fields.optional(
            "keys",
            "The choice of objects, unless a log has them. Clients share them: key 3 of one is key 3 of another. Required if `hits` \
             judges its reads.",
            tagged("choice of keys", keys()),
            last_key.map_or(json!("single"), |last| json!({ "uniform": { "count": last.0 + 1 } })),
        );
        let mean_sizes = log.map(|written| written.mean_sizes).unwrap_or_default();
        let sizes = sizes(fields, "its requests, unless a log or a script has sizes", mean_sizes);

        let patience = fields.maybe(
            "patience",
            "The distribution of the time after which an operation is given up; `timeout` is its upper limit.",
            distribution().role(Role::Load),
        );
        let answers = fields.optional(
            "answers",
            "The number of replicas that have to answer, for services that accept such a request; by default the \
             service decides.",
            object(answers),
            empty(),
        );
        let inserts = fields.optional(
            "inserts",
            "Where an insertion into a set happens: in the service, or in the client, which reads the set, merges \
             the siblings, adds the element, and writes the result with the versions that it has seen.",
            one_of([("by_service", Inserts::ByService), ("by_client", Inserts::ByClient)]),
            "by_service",
        );
        let reads = read_preference(fields, "its reads, also behind other services", "`primary`");
        let sessions = fields.maybe(
            "sessions",
            "The largest number of concurrent operations, by default unlimited; others wait.",
            count(1..=1_000_000).role(Role::Load),
        );
        let calling = calling(fields, policies);
        let (operations, endpoints) = ClientEndpoints::read(fields, operations?, by_endpoint?)?;
        if let Some(log) = log {
            endpoints.check_logged(fields, &log.endpoint_names, &operations.0)?;
        }

        let (arrivals, sessions) = (arrivals?, sessions?);
        let batch = if let Some(ArrivalProcess::Batch(job)) = arrivals { Some(job) } else { None };
        let process = (arrivals.as_ref(), sessions.and_then(NonZeroU32::new));
        let (workload, asks) = workload(fields, process, operations, transactions?, keys?)?;
        let schedule = match arrivals {
            Some(ArrivalProcess::Scheduled(rates, _)) => Some(Arc::new(ArrivalSchedule::Rates(rates))),
            Some(ArrivalProcess::Logged(written)) => Some(Arc::new(ArrivalSchedule::Log(written.log))),
            _ => None,
        };
        let workload = endpoints.applied_to(workload);
        let Calling { timeout, policy, guarded } = calling?;
        Some(WrittenClient {
            calls: calls?,
            zone: zone?,
            prefer: prefer?,
            workload,
            batch,
            schedule,
            sizes: sizes?.unwrap_or_default(),
            patience: patience?,
            asks,
            endpoints,
            timeout,
            has_written_timeout: fields.has("timeout"),
            has_written_keys,
            answers: answers?,
            inserts: inserts?,
            reads: reads?.unwrap_or_default(),
            policy,
            guarded,
        })
    }).tuned(Tuning::Only(&["attempts", "attempt_timeout", "backoff", "resend_writes", "answers", "reads", "guards", "balance"]))
}

fn operations(fields: &mut Fields<'_>) -> Option<Operations> {
    let weights = weights(fields);
    let script = fields.maybe(
        "script",
        "Instead of weights: the list of all operations.",
        list(object(scripted).part(Part::Operation)),
    );
    Some((weights?, script?))
}

fn workload(
    fields: &mut Fields<'_>,
    (arrivals, sessions): (Option<&ArrivalProcess>, Option<NonZeroU32>),
    (weights, script): Operations,
    transactions: Option<Transactions>,
    keys: Keys,
) -> Option<(Workload, Vec<Option<Spanned<String>>>)> {
    let has_transactions =
        weights.iter().any(|(entry, weight)| *entry == MixEntry::BuiltIn(OperationKind::Transaction) && *weight > 0);
    if transactions.is_some() && !has_transactions {
        fields.refuse(
            "transactions",
            "this client has no transactions: \"operations\" has no weight for \"transaction\"",
        );
        return None;
    }
    let process = match (arrivals, script) {
        (None, Some(script)) if weights.is_empty() && sessions.is_none() => {
            let (script, asks) = script.into_iter().map(|(operation, asks, _)| (operation, asks)).unzip();
            return Some((Workload::Scripted(script), asks));
        }
        (_, Some(_)) => {
            let says =
                "a script lists the operations with their times: leave out weights, \"arrivals\" and \"sessions\"";
            fields.refuse("operations", says);
            return None;
        }
        (None, None) => {
            fields.refuse("arrivals", "the field \"arrivals\" is missing: the times at which operations start");
            return None;
        }
        (Some(process), None) => process,
    };
    let Some(operations) = Mix::of(weights) else {
        fields.refuse("operations", "at least one kind of operation needs a weight above 0");
        return None;
    };
    let start = if let ArrivalProcess::Batch(job) = process { job.start } else { Time::ZERO };
    let unchanged = Rate::new(NonZeroU64::MIN, Span::from_secs(1))?;
    let arrivals = match process {
        &ArrivalProcess::Open(rate, spacing) => Arrivals::Open { rate, spacing, sessions },
        &ArrivalProcess::Scheduled(_, spacing) => Arrivals::Open { rate: unchanged, spacing, sessions },
        ArrivalProcess::Logged(written) => {
            let spacing = if written.log.steady_rate.is_some() { Spacing::Poisson } else { Spacing::Constant };
            Arrivals::Open { rate: unchanged, spacing, sessions }
        }
        ArrivalProcess::Closed(..) if sessions.is_some() => {
            fields.refuse("sessions", "a closed loop sets its own number of sessions");
            return None;
        }
        ArrivalProcess::Batch(_) if sessions.is_some() => {
            fields.refuse("sessions", "a batch job sets its own number of sessions: move this field into \"batch\"");
            return None;
        }
        ArrivalProcess::Batch(job) => {
            Arrivals::ClosedLoop { think: Sampler::constant(Span::ZERO), sessions: job.sessions }
        }
        ArrivalProcess::Closed(think, sessions) => Arrivals::ClosedLoop { think: think.clone(), sessions: *sessions },
    };
    let transactions = transactions.unwrap_or_default();
    let generated = Generated { arrivals, operations, transactions, keys, start };
    Some((Workload::Generated(generated), Vec::new()))
}

/// An arrival process as written, before it is combined with the client's `sessions` field.
#[derive(Clone, Debug)]
enum ArrivalProcess {
    Open(Rate, Spacing),
    Scheduled(RateSchedule, Spacing),
    Logged(Box<WrittenLog>),
    Closed(Sampler, NonZeroU32),
    Batch(BatchJob),
}

fn arrivals() -> Vec<Kind<ArrivalProcess>> {
    let exact = |rate: units::Frequency| {
        NonZeroU64::new(rate.events).and_then(|events| Rate::new(events, rate.per)).ok_or("no rate".to_owned())
    };
    vec![
        kind(
            "constant",
            "An open loop at equal intervals: operation k is due k intervals after the start.",
            rate().try_map(exact).map(|rate| ArrivalProcess::Open(rate, Spacing::Constant)),
        ),
        kind(
            "poisson",
            "An open loop with independent random arrivals.",
            rate().try_map(exact).map(|rate| ArrivalProcess::Open(rate, Spacing::Poisson)),
        ),
        kind(
            "schedule",
            "An open loop whose rate changes over time.",
            object(schedule::schedule).map(|(rates, spacing)| ArrivalProcess::Scheduled(rates, spacing)),
        ),
        kind(
            "log",
            "An open loop that replays measured requests, each at its own time.",
            object(log::log).map(|log| ArrivalProcess::Logged(Box::new(log))),
        ),
        kind(
            "closed",
            "A closed loop: each session thinks, asks, waits for the end of the operation, and thinks again.",
            object(|fields| {
                let sessions =
                    fields.required("sessions", "The number of sessions.", count(1..=1_000_000).role(Role::Load));
                let think =
                    fields.optional("think", "The think time of a session.", distribution().role(Role::Load), "0s");
                let sessions = NonZeroU32::new(sessions?)?;
                Some(ArrivalProcess::Closed(think?, sessions))
            }),
        ),
        kind(
            BATCH,
            "A job of a fixed number of operations: each session starts the next one when its last one has ended.",
            object(batch::batch).map(ArrivalProcess::Batch),
        ),
    ]
}

pub(crate) fn keys() -> Vec<Kind<Keys>> {
    let most = 1..=1_000_000_000_000;
    let how_many = move |fields: &mut Fields<'_>| {
        fields.required("count", "The number of objects.", count(most.clone()).role(Role::Load))
    };
    let (uniform, zipf, sequential) = (how_many.clone(), how_many.clone(), how_many);
    vec![
        bare("single", "Always object 0.", Keys::Single),
        kind(
            "uniform",
            "All objects, equally likely.",
            object(move |fields| Some(Keys::Uniform { count: NonZeroU64::new(uniform(fields)?)? })),
        ),
        kind(
            "zipf",
            "A few objects much more often than the others.",
            object(move |fields| {
                let count = zipf(fields);
                let exponent = fields.optional("exponent", "The skew; 0 is uniform.", number(0.0..=10.0), 1.0);
                let zipf = partita_kernel::Zipf::new(count?, exponent?);
                zipf.map_err(|error| fields.refuse("exponent", error.to_string())).ok().map(Keys::Zipf)
            }),
        ),
        kind(
            "sequential",
            "One object after the other, then again from the first.",
            object(move |fields| Some(Keys::Sequential { count: NonZeroU64::new(sequential(fields)?)? })),
        ),
    ]
}

/// The upper limit for a requested number of answers. No service has more replicas.
const MOST_ANSWERS: u32 = 1_001;

/// Reads how many replicas must answer a read and a write.
fn answers(fields: &mut Fields<'_>) -> Option<Answers> {
    let read = fields.maybe(
        "read",
        "The number of replicas that have to answer a read.",
        count(1..=MOST_ANSWERS).role(Role::Quorum).tuned(Tuning::NeverAdded),
    );
    let write = fields.maybe(
        "write",
        "The number of replicas that have to answer a write.",
        count(1..=MOST_ANSWERS).role(Role::Quorum).tuned(Tuning::NeverAdded),
    );
    Some(Answers { read: read?, write: write? })
}

/// One operation of a script.
fn scripted(fields: &mut Fields<'_>) -> Option<Listed> {
    let number = fields.required(
        "number",
        "A number that is unique for the client; reports name the operation by the client and this number, as in \
         `shoppers-17`.",
        count(0..=u64::MAX >> 1).role(Role::Load),
    );
    let session = fields.maybe(
        "session",
        "The client's session that runs it, counted from 0; by default any free one.",
        count(0..=u32::MAX).role(Role::Load),
    );
    let at = fields.required(
        "at",
        "When it is due, before `duration`.",
        crate::reader::input::duration().role(Role::Start),
    );
    let request = fields.kind("request", requests());
    let answers = fields.maybe(
        "answers",
        "The number of replicas that have to answer, for services that accept such a request.",
        count(1..=MOST_ANSWERS).role(Role::Load),
    );
    let asks = fields.maybe(
        "asks",
        "The replica that it asks first; by default the client chooses as usual.",
        name().spanned(),
    );
    let endpoint = fields.maybe("endpoint", "The endpoint that it asks for; by default none.", name().spanned());
    let sizes = sizes(fields, "the request", [None; 2]);
    let (number, session, request, answers) = (number?, session?, request?, answers?);
    let operation =
        ScriptedOperation { number, session, at: Time::ZERO + at?, request, answers, asks: None, sizes: sizes? };
    Some((operation, asks?, endpoint?))
}

fn requests() -> Vec<Kind<Request>> {
    let key = |fields: &mut Fields<'_>| {
        Some(Key(fields.required("key", "The number of the object.", count(0..=u64::MAX >> 1).role(Role::Load))?))
    };
    let others = vec![
        kind(
            "compare_and_set",
            "Writes a register if it holds the expected value.",
            object(move |fields| {
                let key = key(fields);
                let expected = fields.required("expected", "The expected value.", value());
                let new = fields.required("new", "The new value.", value());
                Some(Request::CompareAndSet { key: key?, expected: expected?, new: new? })
            }),
        ),
        kind(
            "insert",
            "Inserts an element into a set.",
            object(move |fields| {
                let (key, element) = (key(fields), element(fields));
                Some(Request::Insert { key: key?, element: element? })
            }),
        ),
        kind(
            "add",
            "Adds to a counter.",
            object(move |fields| {
                let key = key(fields);
                let delta = fields.required(
                    "delta",
                    "The number to add, which may be negative.",
                    integer(i64::MIN..=i64::MAX),
                );
                Some(Request::Add { key: key?, delta: delta? })
            }),
        ),
        kind(
            "enqueue",
            "Puts an element at the end of a queue.",
            object(move |fields| {
                let (key, element) = (key(fields), element(fields));
                Some(Request::Enqueue { key: key?, element: element? })
            }),
        ),
        kind(
            "dequeue",
            "Takes the element at the head of a queue.",
            object(move |fields| Some(Request::Dequeue { key: key(fields)? })),
        ),
        kind("acquire", "Takes a lock.", object(move |fields| Some(Request::Acquire { key: key(fields)? }))),
        kind(
            "release",
            "Releases a lock.",
            object(move |fields| {
                let key = key(fields);
                let token = fields.required(
                    "token",
                    "The fencing token that its holder was given.",
                    integer(i64::MIN..=i64::MAX),
                );
                Some(Request::Release { key: key?, token: token? })
            }),
        ),
        kind(
            "transaction",
            "Several operations that take effect together or not at all.",
            list(tagged("operation of a transaction", transactions::parts())).map(Request::Transaction),
        ),
        kind(
            "custom",
            "A request that only one kind of service understands, such as `add_server` of `raft`.",
            object(|fields| {
                let name = fields.required("name", "The name of the request.", text());
                let body = fields.optional("body", "The argument.", text(), "");
                Some(Request::Custom { name: name?, body: body? })
            }),
        ),
    ];
    transactions::parts().into_iter().chain(others).collect()
}
