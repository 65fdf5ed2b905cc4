//! The settings of the kind `handler`.

use partita_call::{Bulkhead, Guard};
use partita_service::{Deadlines, Handler};

use super::dependencies::{dependencies, link};
use super::health::health;
use super::source::{MessageSource, source};
use super::steps::steps;
use crate::format::guards::{entry_guards, line};
use crate::lint::guard_remarks::of_line;
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Role, Tuning, count, one_of};
use crate::reader::problem::Problem;

pub(super) fn handler(fields: &mut Fields<'_>, policies: &Policies) -> Option<Handler> {
    let max_concurrent = fields.maybe(
        "max_concurrent",
        "The largest number of requests that a replica serves at once; by default unlimited. Others wait.",
        count(1..=1_000_000).role(Role::Limit),
    );
    let max_waiting = fields.maybe(
        "max_waiting",
        "The largest number of requests that wait at a replica; by default unlimited. Others are refused.",
        count(0..=1_000_000).role(Role::Limit).tuned(Tuning::Protection("max_waiting")),
    );
    let line = line(fields);
    let guards = fields.optional(
        "guards",
        "Further guards at the entry of each replica, the outermost first; the limits above are within them.",
        entry_guards(policies),
        serde_json::json!([]),
    );
    let deadlines = fields.optional(
        "deadlines",
        "Whether a replica respects its callers' deadlines, as gRPC can: it drops expired requests, and its own calls \
         inherit the deadline. Otherwise it keeps working for callers that have given up, because HTTP carries no deadline.",
        one_of([("propagate", Deadlines::Propagate), ("ignore", Deadlines::Ignore)]),
        "ignore",
    );
    let mut steps = fields.required("steps", "The work for each request, in order.", steps(policies));
    steps.iter().for_each(|steps| super::locked::check_fencing(fields, steps));
    let dependencies = dependencies(fields, policies);
    let source = fields.maybe("from", "The source of the messages that it processes, with the same steps.", source());
    let mut health = fields.maybe(
        "health",
        "The readiness and liveness probes of each replica; by default none.",
        policies.object(health).tuned(Tuning::Values(r#"[{"readiness": {"period": "1s"}}]"#)),
    );
    if let (Some(declared), Some(steps), Some(health)) = (&dependencies, &mut steps, &mut health) {
        fields.check(|_, problems| link(declared, steps, health.as_mut(), problems));
    }

    let is_worker = !matches!(source, Some(None));
    let with_guards = |guards| {
        let MessageSource { work, heartbeat, consumer } = source?.unwrap_or_default();
        Some(Handler { guards, deadlines: deadlines?, steps: steps?, work, health: health?, heartbeat, consumer })
    };
    let (max_concurrent, max_waiting, line) = (max_concurrent?, max_waiting?, line?);
    let Some(max_concurrent) = max_concurrent else {
        if max_waiting.is_some() || line != Bulkhead::default() {
            fields.refuse("max_waiting", "requests wait only if \"max_concurrent\" limits the concurrent requests");
            return None;
        }
        return with_guards(guards?);
    };
    // A worker needs no such warning, because `at_once` already limits the number of messages that it holds.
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
    with_guards(guards?.iter().cloned().chain([Guard::Bulkhead(bulkhead)]).collect())
}
