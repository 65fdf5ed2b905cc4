//! The settings of the kind `handler`.

use std::sync::Arc;

use partita_call::{Balance, Bulkhead, Guard};
use partita_host::SwitchId;
use partita_kernel::Span;
use partita_service::{Aside, Deadlines, Handler, HandlerStep, Work};

use crate::analysis::guard_remarks::of_line;
use crate::fields::balance::balance;
use crate::fields::distribution::distribution;
use crate::fields::guards::{entry_guards, guards, line};
use crate::reader::input::{
    Fields, Kind, Shape, boolean, count, either, kind, list, name, named, non_empty_list, object, one_of,
    positive_duration, service_name,
};
use crate::reader::problem::Problem;

pub(super) fn handler(fields: &mut Fields<'_>) -> Option<Handler> {
    let max_concurrent = fields.maybe(
        "max_concurrent",
        "The largest number of requests that a replica serves at once; by default unlimited. Others wait.",
        count(1..=1_000_000),
    );
    let max_waiting = fields.maybe(
        "max_waiting",
        "The largest number of requests that wait at a replica; by default unlimited. Others are refused.",
        count(0..=1_000_000),
    );
    let line = line(fields);
    let guards = fields.optional(
        "guards",
        "Further guards at the entry of each replica, the outermost first; the limits above are within them.",
        entry_guards(),
        serde_json::json!([]),
    );
    let deadlines = fields.optional(
        "deadlines",
        "Whether a replica respects its callers' deadlines: it drops expired requests, and its own calls inherit \
         the deadline. Otherwise it keeps working for callers that have given up.",
        one_of([("propagate", Deadlines::Propagate), ("ignore", Deadlines::Ignore)]),
        "propagate",
    );
    let steps = fields.required("steps", "The work for each request, in order.", steps());
    let work = fields.maybe(
        "from",
        "The queue whose messages it processes, with the same steps.",
        either(
            service_name().map(|from| Work { from, at_once: 1, acknowledges_before: false, remembers_for: None }),
            object(work),
        ),
    );
    let (max_concurrent, max_waiting, line) = (max_concurrent?, max_waiting?, line?);
    let Some(max_concurrent) = max_concurrent else {
        if max_waiting.is_some() || line != Bulkhead::default() {
            fields.refuse("max_waiting", "requests wait only if \"max_concurrent\" limits the concurrent requests");
            return None;
        }
        return Some(Handler { guards: guards?, deadlines: deadlines?, steps: steps?, work: work? });
    };
    // What a worker has at once is limited already.
    let is_worker = !matches!(work, Some(None));
    if !is_worker && max_waiting.is_none() && line.max_wait.is_none() && line.codel.is_none() {
        fields.check(|place, problems| {
            let says = "requests wait at the entry without a limit, for as long as their callers do";
            problems.remark(Problem::new(place, says).help("add `max_waiting`, `max_wait` or `codel`"));
        });
    }
    let bulkhead = Bulkhead { max_concurrent, max_waiting: max_waiting.unwrap_or(u32::MAX), ..line };
    if let Some((says, help)) = of_line(&bulkhead) {
        fields.check(|place, problems| problems.remark(Problem::new(place, says).help(help)));
    }
    let guards = guards?.iter().cloned().chain([Guard::Bulkhead(bulkhead)]).collect();
    Some(Handler { guards, deadlines: deadlines?, steps: steps?, work: work? })
}

fn work(fields: &mut Fields<'_>) -> Option<Work> {
    let from = fields.required("queue", "The queue.", service_name());
    let at_once = fields.optional(
        "at_once",
        "The number of messages that a replica holds at once. Those beyond `max_concurrent` are prefetched: \
             they wait there while their `visibility_timeout` runs.",
        count(1..=10_000),
        1,
    );
    let acknowledges_before = fields.optional(
        "acknowledge",
        "When a message is acknowledged: `after` the work, so that it may be done twice, or `before`, so that it may be lost.",
        one_of([("after", false), ("before", true)]),
        "after",
    );
    let remembers_for = fields.maybe(
        "remember_for",
        "How long a replica remembers processed messages: a redelivered message is acknowledged at once. A crash \
         clears this memory.",
        positive_duration(),
    );
    Some(Work {
        from: from?,
        at_once: at_once?,
        acknowledges_before: acknowledges_before?,
        remembers_for: remembers_for?,
    })
}

/// How long a cache beside a service is waited for: the default of mcrouter.
const ASIDE: Span = Span::from_secs(1);

fn aside(fields: &mut Fields<'_>) -> Option<Aside> {
    let service = fields.required("service", "The cache.", service_name());
    let timeout = fields.optional(
        "timeout",
        "The time after which the call proceeds without the cache.",
        positive_duration(),
        ASIDE.to_string(),
    );
    Some(Aside { service: service?, timeout: timeout? })
}

fn steps() -> Shape<Vec<HandlerStep>> {
    list(named("step", || {
        object(|fields| {
            let step = fields.kind("step", kinds());
            let guards = fields.maybe("guards", "The guards of a `call`, the outermost first.", guards());
            let balance =
                fields.maybe("balance", "The choice of a replica for a `call`; by default in turn.", balance());
            let each = fields.maybe(
                "per_request",
                "An additional `wait` for each request that the replica serves at that time, such as for a shared \
                 lock.",
                positive_duration(),
            );
            let version = fields.maybe(
                "version",
                "The request format version that a `call` uses; by default that of the incoming request, initially \
                 0. See `understands`.",
                count(0..=1_000),
            );
            let cache = fields.maybe(
                "cache",
                "A `cache` beside the service of a `call`: it is asked first, then the service, whose answer is \
                 put into it; writes invalidate the object.",
                either(service_name().map(|service| Aside { service, timeout: ASIDE }), object(aside)),
            );
            let (step, guards, balance, version, cache) = (step?, guards?, balance?, version?, cache?);
            let step = match (step, each?) {
                (HandlerStep::Wait(span, _), Some(each)) => HandlerStep::Wait(span, each),
                (step, None) => step,
                (_, Some(_)) => {
                    fields.refuse("per_request", "this applies only to a \"wait\"");
                    return None;
                }
            };
            let given = [
                ("guards", guards.is_some()),
                ("balance", balance.is_some()),
                ("version", version.is_some()),
                ("cache", cache.is_some()),
            ];
            match (step, given.into_iter().find(|(_, is_given)| *is_given)) {
                (HandlerStep::Call { service, .. }, _) => {
                    let (guards, balance) = (guards.unwrap_or_default(), balance.unwrap_or_default());
                    Some(HandlerStep::Call { service, guards, balance, version, cache })
                }
                (_, Some((name, _))) => {
                    fields.refuse(name, "this applies only to a \"call\"");
                    None
                }
                (step, None) => Some(step),
            }
        })
    }))
}

fn kinds() -> Vec<Kind<HandlerStep>> {
    vec![
        kind("work", "A core of the machine is busy for this long.", distribution().map(HandlerStep::Work)),
        kind(
            "wait",
            "Time passes without using a core.",
            distribution().map(|span| HandlerStep::Wait(span, Span::ZERO)),
        ),
        kind(
            "call",
            "Another service gets the request. Its answer becomes the answer to the request, unless a later call replaces it.",
            service_name().map(|service| HandlerStep::Call {
                service,
                guards: Arc::default(),
                balance: Balance::default(),
                version: None,
                cache: None,
            }),
        ),
        kind(
            "understands",
            "The newest request version that this code understands; with a later one, such as during a rolling \
             upgrade, the request fails here.",
            count(0..=1_000).map(HandlerStep::Understands),
        ),
        kind(
            "all",
            "Lists of steps that run in parallel. The next step follows when all have ended; the first list \
             provides the answer.",
            non_empty_list(steps()).map(HandlerStep::All),
        ),
        kind(
            "if",
            "Steps that an operator can switch off (see the fault `switch`).",
            object(|fields| {
                let switch = fields.required("switch", "The name of the switch.", name());
                let usual = fields.optional("on", "Its usual position.", boolean(), true);
                let then = fields.optional("then", "The steps while it is on.", steps(), serde_json::json!([]));
                let otherwise = fields.optional("else", "The steps while it is off.", steps(), serde_json::json!([]));
                let switch = SwitchId::new(&switch?);
                Some(HandlerStep::If { switch, usual: usual?, then: then?, otherwise: otherwise? })
            }),
        ),
        kind(
            "by_request",
            "Different steps for reads and for requests that change state.",
            object(|fields| {
                let reads = fields.optional("reads", "The steps for reads.", steps(), serde_json::json!([]));
                let writes = fields.optional("writes", "The steps for all others.", steps(), serde_json::json!([]));
                Some(HandlerStep::ByKind { reads: reads?, writes: writes? })
            }),
        ),
    ]
}
