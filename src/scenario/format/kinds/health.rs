//! The `health` of a handler. Names and defaults are those of Kubernetes.

use partita_kernel::Span;
use partita_service::{HandlerStep, HealthSpec};
use partita_store::{HealthChecks, ProbeTiming};

use super::steps::steps;
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Part, Role, Tuning, boolean, count, duration, one_of, positive_duration};

/// The maximum value of a probe's success or failure threshold.
const MOST_IN_A_ROW: u32 = 1_000;

/// The shortest period of a probe.
const SHORTEST_PERIOD: Span = Span::from_millis(1);

pub(super) fn health(fields: &mut Fields<'_>, policies: &Policies) -> Option<HealthSpec> {
    let readiness = fields.maybe(
        "readiness",
        "A probe whose failure takes a replica off its callers' list until it passes again.",
        policies.object(|fields, policies| {
            let probe = probe(fields, policies);
            let success_threshold = fields.optional(
                "success_threshold",
                "The number of successes in a row that make a replica ready.",
                count(1..=MOST_IN_A_ROW).role(Role::Other),
                1,
            );
            let survives_restart = fields.maybe(
                "after_restart",
                "The readiness of a replica with a new process: `unready` until it passes, as in Kubernetes and by default, or \
                 `unchanged`, as for a load balancer that sees only its own checks.",
                one_of([("unready", false), ("unchanged", true)]).tuned(Tuning::Fixed),
            );

            let (timing, steps) = probe?;
            let survives_restart = survives_restart?.unwrap_or(false);
            Some((ProbeTiming { success_threshold: success_threshold?, survives_restart, ..timing }, steps))
        }).part(Part::Probe),
    );
    let liveness = fields.maybe(
        "liveness",
        "A probe whose failure kills the process. It starts again after the host's `restart_after`.",
        policies.object(|fields, policies| {
            let probe = probe(fields, policies);
            let backoff = fields.optional(
                "backoff",
                "An additional wait before the second restart. It doubles with each further one, up to 5 minutes, until a \
                 process has run for 10 minutes.",
                duration().role(Role::Reaction),
                "10s",
            );
            Some((probe?, backoff?))
        }).part(Part::Probe),
    );
    let lists_all_if_none = fields.optional(
        "if_none",
        "What happens to a call if no replica is ready: it fails at once (`fail`), or it may go to any replica (`all`).",
        one_of([("fail", false), ("all", true)]),
        "fail",
    );
    let callers_learn_after = fields.maybe(
        "callers_learn_after",
        "The time until callers learn that a replica is ready or unready; by default 1s. A service with `scale` sets it there.",
        duration().role(Role::Reaction).tuned(Tuning::Fixed),
    );
    let ((readiness, ready_steps), (liveness, backoff)) = (readiness?.unzip(), liveness?.unzip());
    let (liveness, live_steps) = liveness.unzip();
    if readiness.is_none() && liveness.is_none() {
        fields.refuse("readiness", "health checks need a probe: add \"readiness\": {} or \"liveness\": {}");
        return None;
    }
    let checks = HealthChecks {
        readiness,
        liveness,
        backoff: backoff.unwrap_or_default(),
        callers_learn_after: callers_learn_after?,
        lists_all_if_none: lists_all_if_none?,
        calls: Vec::new(),
        reads: Vec::new(),
        needs: Vec::new(),
    };
    Some(HealthSpec { checks, steps: [ready_steps, live_steps].map(Option::unwrap_or_default) })
}

/// The settings that both probes have.
fn probe(fields: &mut Fields<'_>, policies: &Policies) -> Option<(ProbeTiming, Vec<HandlerStep>)> {
    // A long delay or a fallback would switch the probe off, which is no remedy.
    let initial_delay = fields.optional(
        "initial_delay",
        "The shortest time from the start of a process to its first probe.",
        duration().role(Role::Reaction).tuned(Tuning::Fixed),
        "0s",
    );
    let period = fields.optional(
        "period",
        "The interval between probes; at least 1ms.",
        positive_duration().role(Role::Reaction),
        "10s",
    );
    let counts_from_end = fields.maybe(
        "period_from",
        "Whether the period counts from the `start` of the previous probe, as in Kubernetes and by default, or from its `end`, as in HAProxy.",
        one_of([("start", false), ("end", true)]),
    );
    let has_random_phase = fields.optional(
        "phase",
        "When the first probe of each replica comes within the first period: at a `random` time, so that a fault meets the probes at \
         another phase under each seed, or spread `even`ly over the replicas, as in HAProxy.",
        one_of([("even", false), ("random", true)]).tuned(Tuning::Fixed),
        "random",
    );
    let timeout = fields.optional(
        "timeout",
        "The time after which a probe has failed.",
        positive_duration().role(Role::Timeout),
        "1s",
    );
    let failure_threshold = fields.optional(
        "failure_threshold",
        "The number of failures in a row after which the host acts.",
        count(1..=MOST_IN_A_ROW).role(Role::Threshold),
        3,
    );
    let is_through_entry = fields.maybe(
        "through_entry",
        "Whether the probe passes `max_concurrent` and the guards at the entry like a request, as in Gunicorn and Puma. By default it skips them.",
        boolean().tuned(Tuning::OnlyRemoved),
    );
    let steps = fields.optional(
        "steps",
        "The work of a probe; a `call` sends a read that is in no history. Without steps it only waits for a core.",
        steps(policies).tuned(Tuning::NeverAdds("fallback")).tuned(Tuning::MayDrop("call")),
        serde_json::json!([]),
    )?;
    if let Some(setting) = HandlerStep::flattened(&steps).into_iter().find_map(unfit_for_probe) {
        fields.refuse("steps", format!("a probe only works, waits and reads, so its steps cannot have `{setting}`"));
        return None;
    }
    if period? < SHORTEST_PERIOD {
        fields.refuse("period", format!("choose at least {SHORTEST_PERIOD}"));
        return None;
    }

    let timing = ProbeTiming {
        initial_delay: initial_delay?,
        period: period?,
        counts_from_end: counts_from_end?.unwrap_or(false),
        has_random_phase: has_random_phase?,
        timeout: timeout?,
        failure_threshold: failure_threshold?,
        success_threshold: 1,
        survives_restart: false,
        is_through_entry: is_through_entry?.unwrap_or(false),
    };
    Some((timing, steps))
}

/// If the step makes sense only for a request and not for a probe, returns the name of the offending step or setting.
fn unfit_for_probe(step: &HandlerStep) -> Option<&'static str> {
    match step {
        HandlerStep::Call(call) if call.cache.is_some() => Some("cache"),
        HandlerStep::Call(call) if call.side.as_ref().is_some_and(|side| side.kind.is_some()) => Some("as"),
        HandlerStep::Call(call) if call.side.as_ref().is_some_and(|side| side.key.is_some()) => Some("key"),
        HandlerStep::Call(call) if call.undo.is_some() => Some("undo"),
        HandlerStep::Call(call) if call.is_fenced => Some("fencing"),
        HandlerStep::Locked(..) => Some("locked"),
        HandlerStep::ByEndpoint(..) => Some("by_endpoint"),
        HandlerStep::ByKind { .. } => Some("by_request"),
        HandlerStep::Understands(_) => Some("understands"),
        _ => None,
    }
}
