//! The steps of a handler.

use std::sync::Arc;

use partita_call::Guard;
use partita_host::SwitchId;
use partita_kernel::Span;
use partita_service::{Aside, CallStep, EndpointName, HandlerStep, StepTime};

use super::locked::{critical_section, locked};
use super::side_call::side_call;
use super::undo::{undo, with_pivot_last};
use crate::format::balance::balance;
use crate::format::clients::MOST_ENDPOINTS;
use crate::format::distribution::distribution;
use crate::format::guards::{cache_guards, guards, time_for_guards};
use crate::format::read_preference::read_preference;
use crate::model::client::SIZES;
use crate::model::policies::Policies;
use crate::reader::input::{
    Fields, Kind, Part, Role, Shape, Spanned, Tuning, bare, boolean, count, either, kind, list, map, name,
    non_empty_list, one_of, positive_duration, ratio, service_name, untagged,
};

/// The default timeout for a look-aside cache, which is the same as mcrouter's.
const ASIDE: Span = Span::from_secs(1);

/// The fields of a step that a remedy may change, and those that hold further steps. The others define the work of a request.
const TUNED: &[&str] = &[
    "guards",
    "balance",
    "cache",
    "pool",
    "reads",
    "at_once",
    "undo",
    "fencing",
    "all",
    "if",
    "by_request",
    "by_endpoint",
    "chance",
    "locked",
];

fn aside(fields: &mut Fields<'_>, policies: &Policies) -> Option<(Aside, Arc<[Guard]>)> {
    let service = fields.required("service", "The cache.", service_name());
    let guards = fields.maybe(
        "guards",
        "The guards of the lookups, fills and invalidations, the outermost first. Every attempt goes to the replica of its object.",
        cache_guards(policies),
    );
    let timeout = fields.optional(
        "timeout",
        "The time for all attempts together, after which the call proceeds without the cache. The default grows to the time that \
         `guards` can take.",
        positive_duration().role(Role::Timeout),
        time_for_guards(guards.as_ref().and_then(Option::as_deref).unwrap_or_default(), ASIDE).to_string(),
    );
    Some((Aside { service: service?, timeout: timeout? }, guards?.unwrap_or_default()))
}

pub(super) fn pool() -> Shape<Guard> {
    count(1..=100_000).role(Role::Limit).map(Guard::Pool)
}

pub(super) fn steps(policies: &Policies) -> Shape<Vec<HandlerStep>> {
    let step = policies.named("step", |policies| {
        let in_full = policies.object(step).part(Part::Call("call"));
        either(
            untagged("step", kinds(policies)),
            in_full.tuned(Tuning::Only(TUNED)).tuned(Tuning::ExtendedIf("call")),
        )
    });
    list(step).try_map(with_pivot_last)
}

fn step(fields: &mut Fields<'_>, policies: &Policies) -> Option<HandlerStep> {
    let step = fields.kind("step", kinds(policies));
    let guards = fields.maybe("guards", "The guards of a `call`, the outermost first.", guards(policies));
    let balance = fields.maybe(
        "balance",
        "The choice of a replica for a `call`; by default in turn.",
        balance(policies).spanned(),
    );
    let each = fields.maybe(
        "per_request",
        "An additional `wait` for each request that the replica serves at that time, such as for a shared lock.",
        positive_duration().role(Role::Load),
    );
    let per = fields.maybe(
        "per",
        "The size by which the time of a `work` or a `wait` is multiplied. A request has the sizes that its client gave it.",
        one_of(SIZES),
    );
    let is_required = fields.maybe(
        "required",
        "Whether an `all` fails as soon as any of its lists fails. By default only the first list is needed, and if another fails, \
         a read is degraded and a write has an unknown outcome.",
        boolean(),
    );
    let version = fields.maybe(
        "version",
        "The request format version that a `call` uses; by default that of the incoming request, initially 0. See \
         `understands`.",
        count(0..=1_000).role(Role::Other),
    );
    let cache = fields.maybe(
        "cache",
        "A `cache` beside the service of a `call`: it is asked first, then the service, whose answer is put into it; \
         writes invalidate the object.",
        either(
            service_name().map(|service| (Aside { service, timeout: ASIDE }, Arc::default())),
            policies.object(aside).part(Part::Call("service")),
        )
        .tuned(Tuning::NeverAdded)
        .tuned(Tuning::ShortFor("service")),
    );
    let endpoint = fields.maybe(
        "endpoint",
        "The endpoint that a `call` asks for; by default that of the incoming request.",
        name().map(EndpointName::new),
    );
    let pool = fields.maybe(
        "pool",
        "The size of a pool of connections for a `call`. Each replica opens them with its first call and keeps them, \
         which counts against the callee's `max_connections`; an attempt waits until one is free. Only this step uses \
         the pool; see `dependencies` for a shared one.",
        pool().spanned(),
    );
    let reads = read_preference(fields, "the reads of a `call`", "as the incoming request says");
    let side = side_call(fields);
    let undo = undo(fields, policies);
    let critical = critical_section(fields);
    let (step, guards, balance, version, cache) = (step?, guards?, balance?, version?, cache?);
    let (endpoint, pool, side, undo) = (endpoint?, pool?, side?, undo?);
    let reads = reads?;
    if undo.is_some()
        && side.call.as_ref().is_some_and(|side| side.kind == Some(partita_service::GeneratedKind::Read))
    {
        fields.refuse("undo", "a read changes nothing, so there is nothing to undo");
        return None;
    }
    let (inserts_by_caller, is_fenced) = critical?;
    if undo.is_some() && inserts_by_caller == Some(true) {
        fields.refuse("undo", "the write of a whole set cannot be undone: leave out \"inserts\"");
        return None;
    }
    let step = match (step, per?) {
        (HandlerStep::Work(time), per) => HandlerStep::Work(StepTime { per, ..time }),
        (HandlerStep::Wait(time, each), per) => HandlerStep::Wait(StepTime { per, ..time }, each),
        (step, None) => step,
        (_, Some(_)) => {
            fields.refuse("per", "this applies only to a \"work\" or a \"wait\"");
            return None;
        }
    };
    let step = match (step, each?) {
        (HandlerStep::Wait(span, _), Some(each)) => HandlerStep::Wait(span, each),
        (step, None) => step,
        (_, Some(_)) => {
            fields.refuse("per_request", "this applies only to a \"wait\"");
            return None;
        }
    };
    let step = match (step, is_required?) {
        (HandlerStep::All { branches, .. }, Some(is_required)) => HandlerStep::All { branches, is_required },
        (step, None) => step,
        (_, Some(_)) => {
            fields.refuse(
                "required",
                "this applies only to an \"all\"; a \"call\" is required unless it is \"optional\"",
            );
            return None;
        }
    };
    let given = [
        ("guards", guards.is_some()),
        ("balance", balance.is_some()),
        ("version", version.is_some()),
        ("cache", cache.is_some()),
        ("endpoint", endpoint.is_some()),
        ("reads", reads.is_some()),
        ("pool", pool.is_some()),
        ("undo", undo.is_some()),
        ("inserts", inserts_by_caller.is_some()),
        ("fencing", is_fenced.is_some()),
        (side.field, side.call.is_some()),
    ];
    match (step, given.into_iter().find(|(_, is_given)| *is_given)) {
        (HandlerStep::Call(mut call), _) => {
            if let Some(place) = pool.as_ref().map(|it| &it.place).or(balance.as_ref().map(|it| &it.place)) {
                call.own_connections_at = Some(Arc::new(place.clone()));
            }
            call.guards = guards.unwrap_or_default().iter().cloned().chain(pool.map(|it| it.value)).collect();
            call.reads = reads;
            call.balance = balance.map(|it| it.value).unwrap_or_default();
            (call.inserts_by_caller, call.is_fenced) = (inserts_by_caller == Some(true), is_fenced == Some(true));
            call.version = version;
            if let Some((cache, guards)) = cache {
                (call.cache, call.cache_guards) = (Some(cache), guards);
            }
            (call.endpoint, call.side, call.undo) = (endpoint, side.call, undo);
            fields.check(|place, _| call.written_at = Some(Arc::new(place.clone())));
            Some(HandlerStep::Call(call))
        }
        (_, Some((name, _))) => {
            fields.refuse(name, "this applies only to a \"call\"");
            None
        }
        (step, None) => Some(step),
    }
}

fn by_endpoint(
    Spanned { value, place }: Spanned<Vec<(Spanned<String>, Vec<HandlerStep>)>>,
) -> Result<HandlerStep, String> {
    if !(1..=MOST_ENDPOINTS).contains(&value.len()) {
        return Err(format!("list from 1 to {MOST_ENDPOINTS} endpoints, each with its steps"));
    }
    let branches = value.into_iter().map(|(name, steps)| (EndpointName::new(name.value), steps));
    Ok(HandlerStep::ByEndpoint(branches.collect(), Some(Arc::new(place))))
}

fn kinds(policies: &Policies) -> Vec<Kind<HandlerStep>> {
    vec![
        kind(
            "work",
            "A core of the machine is busy for this long.",
            distribution().role(Role::Load).map(|time| HandlerStep::Work(time.into())),
        ),
        kind(
            "wait",
            "Time passes without using a core.",
            distribution().role(Role::Load).map(|time| HandlerStep::Wait(time.into(), Span::ZERO)),
        ),
        kind(
            "call",
            "Another service gets the request. Its answer becomes the answer to the request, unless a later call replaces it. With `as`, `key`, `times` or `optional` it is a side call, which never provides the answer.",
            service_name().map(|service| HandlerStep::Call(Box::new(CallStep::to(service)))),
        ),
        kind(
            "understands",
            "The newest request version that this code understands; with a later one, such as during a rolling \
             upgrade, the request fails here.",
            count(0..=1_000).role(Role::Other).map(HandlerStep::Understands),
        ),
        kind(
            "all",
            "Lists of steps that run in parallel. The next step follows when all have ended; the first list \
             provides the answer. See also `required`.",
            non_empty_list(steps(policies)).map(|branches| HandlerStep::All { branches, is_required: false }),
        ),
        kind(
            "if",
            "Steps that an operator can switch off (see the fault `switch`).",
            policies.object(|fields, policies| {
                let switch = fields.required("switch", "The name of the switch.", name());
                let usual = fields.optional("on", "Its usual position.", boolean().tuned(Tuning::Fixed), true);
                let then =
                    fields.optional("then", "The steps while it is on.", steps(policies), serde_json::json!([]));
                let otherwise =
                    fields.optional("else", "The steps while it is off.", steps(policies), serde_json::json!([]));
                let switch = SwitchId::new(&switch?);
                Some(HandlerStep::If { switch, usual: usual?, then: then?, otherwise: otherwise? })
            }),
        ),
        kind(
            "by_request",
            "Different steps for reads and for requests that change state.",
            policies.object(|fields, policies| {
                let reads = fields.optional("reads", "The steps for reads.", steps(policies), serde_json::json!([]));
                let writes =
                    fields.optional("writes", "The steps for all others.", steps(policies), serde_json::json!([]));
                Some(HandlerStep::ByKind { reads: reads?, writes: writes? })
            }),
        ),
        kind(
            "by_endpoint",
            "An object with a list of steps for each endpoint, by its name. Every endpoint that gets here needs a branch.",
            map(steps(policies).part(Part::Endpoint)).spanned().try_map(by_endpoint),
        ),
        kind(
            "chance",
            "Steps for a share of the requests, drawn anew for each attempt.",
            policies.object(|fields, policies| {
                let share = fields.required("share", "The probability of `then`.", ratio().tuned(Tuning::Fixed));
                let then = fields.optional(
                    "then",
                    "The steps with that probability.",
                    steps(policies),
                    serde_json::json!([]),
                );
                let otherwise =
                    fields.optional("else", "The steps otherwise.", steps(policies), serde_json::json!([]));
                Some(HandlerStep::Chance { share: share?, then: then?, otherwise: otherwise? })
            }),
        ),
        kind(
            "locked",
            "Steps that run under a lock, which is released when they have ended or failed.",
            policies.object(|fields, policies| locked(fields, policies, steps(policies))).part(Part::Call("by")),
        ),
        bare("fail", "The request fails here.", HandlerStep::Fail),
    ]
}
