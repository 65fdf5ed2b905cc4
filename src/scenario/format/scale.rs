//! The settings of `scale`: how the number of a service's replicas follows its load.

use partita_kernel::Span;

use crate::format::faults::drain_times;
use crate::model::deployable::Deployable;
use crate::model::service::{MOST_HANDLERS, Machine, ScaleSpec, Target};
use crate::reader::input::{Fields, Role, Tuning, count, duration, kind, object, positive_duration, ratio, tagged};
use crate::reader::problem::{Place, Problem, Problems};

impl ScaleSpec {
    /// Reports scaling settings that are invalid for this service.
    pub(crate) fn check(&self, place: &Place, (name, what): (&str, &dyn Deployable), problems: &mut Problems) {
        let says = if !what.declaration().scales {
            format!(
                "the replicas of \"{name}\" hold data, so their number cannot follow the load: only a `handler` \
                 can scale"
            )
        } else if self.min > what.replicas() {
            format!("`min` is {}, but `replicas`, the maximum, is {}", self.min, what.replicas())
        } else if self.initial > what.replicas() {
            format!("`initial` is {}, but `replicas`, the maximum, is {}", self.initial, what.replicas())
        } else if what.declaration().health().is_some_and(|health| health.callers_learn_after.is_some()) {
            format!(
                "the callers of \"{name}\" have one list of its replicas: move `callers_learn_after` from `health` to `scale`"
            )
        } else if matches!(self.target, Target::Messages(_)) && what.declaration().takes_from().is_none() {
            format!("\"{name}\" does not take its work from a queue, so it has no `messages`")
        } else {
            return;
        };
        problems.add(Problem::new(place, says));
    }

    /// Warns of settings with which the number of replicas never changes.
    pub(crate) fn warn(
        &self,
        place: &Place,
        (name, what): (&str, &dyn Deployable),
        Machine { host, size, .. }: &Machine,
        warnings: &mut Problems,
    ) {
        if self.min == what.replicas() {
            let says =
                format!("the number of replicas of \"{name}\" cannot change: `min` equals `replicas`, the maximum");
            warnings.add(Problem::new(place, says).help("raise `replicas`"));
        } else if matches!(self.target, Target::Busy(_))
            && !what.declaration().may_compute()
            && size.work.is_empty()
            && host.cpu.is_zero()
            && host.send_cpu.is_zero()
        {
            let says = format!(
                "\"{name}\" has no `work` step and no `host.cpu`, so for the autoscaler its cores are never busy"
            );
            warnings.add(Problem::new(place, says).help("scale by another target, such as { \"requests\": 10 }"));
        }
    }
}

pub(crate) fn scale(fields: &mut Fields<'_>) -> Option<ScaleSpec> {
    let min = fields.optional(
        "min",
        "The smallest number of replicas; `replicas` is the largest.",
        count(1..=MOST_HANDLERS).role(Role::Nodes),
        1,
    );
    let initial = fields.maybe(
        "initial",
        "The number of replicas at the start, if it is above `min`. They stay for at least `stabilize_down`.",
        count(1..=MOST_HANDLERS).role(Role::Other).tuned(Tuning::Fixed),
    );
    let targets = vec![
        kind("busy", "The share of the time in which its cores are busy.", ratio().map(Target::Busy)),
        kind(
            "requests",
            "The number of requests that it serves at a time.",
            count(1..=1_000_000).role(Role::Other).map(Target::Requests),
        ),
        kind(
            "messages",
            "The number of messages in the queue from which it takes its work, or the lag of its consumer group.",
            count(1..=1_000_000_000).role(Role::Other).map(Target::Messages),
        ),
    ];
    let target = fields.optional(
        "target",
        "The target load per replica. One decision at most doubles the replicas, or adds four if that is more.",
        tagged("target", targets)
            .tuned(Tuning::OtherKinds(r#"[{"requests": 2}, {"requests": 10}, {"messages": 10}]"#)),
        serde_json::json!({ "busy": 0.7 }),
    );
    let every = fields.optional(
        "every",
        "The interval between measurements of the load; at least 1ms.",
        positive_duration().role(Role::Reaction),
        "15s",
    );
    let tolerance = fields.optional(
        "tolerance",
        "The deviation from the target that causes no scaling, as a share of the target.",
        ratio(),
        0.1,
    );
    let stabilize_down = fields.optional(
        "stabilize_down",
        "How long fewer replicas must suffice before some are stopped.",
        duration().role(Role::Reaction),
        "5m",
    );
    let ready_after = fields.optional(
        "ready_after",
        "The time from a decision until a new replica starts to serve.",
        duration().role(Role::Reaction).tuned(Tuning::Fixed),
        "30s",
    );
    let callers_learn_after = fields.optional(
        "callers_learn_after",
        "The time until callers learn that a replica was added or is being removed.",
        duration().role(Role::Reaction).tuned(Tuning::Fixed),
        "1s",
    );
    let drain = fields.maybe(
        "drain",
        "Shuts a removed replica down as a rollout with `drain` does: it serves for `delay`, and then it only finishes its work, at \
         most until `grace`. By default it is killed 30 s after its callers have learnt of the removal.",
        object(drain_times).tuned(Tuning::Values(r#"[{"grace": "10m"}, {"grace": "1h"}]"#)),
    );
    if every? < Span::from_millis(1) {
        fields.refuse("every", "choose at least 1ms");
    }
    Some(ScaleSpec {
        min: min?,
        initial: initial?.unwrap_or(0).max(min?),
        target: target?,
        every: every?,
        tolerance: tolerance?,
        stabilize_down: stabilize_down?,
        ready_after: ready_after?,
        callers_learn_after: callers_learn_after?,
        drain: drain?,
    })
}
