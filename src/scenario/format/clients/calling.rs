//! The way in which a client calls its service: with one attempt, through guards, or with the driver of a database.

use std::sync::Arc;

use serde_json::json;

use partita_call::{Balance, Guard, Policy};
use partita_kernel::Span;

use crate::format::balance::balance;
use crate::format::guards::{LONGEST_DEFAULT_TIMEOUT, RESEND_WRITES, client_guards, time_for_guards};
use crate::model::client::Guarded;
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Role, Tuning, boolean, count, duration, positive_duration};
use crate::reader::problem::Problem;

/// The fields of which any one selects the driver.
pub const DRIVER_FIELDS: [&str; 4] = ["attempts", "attempt_timeout", "backoff", "resend_writes"];

/// A remedy tunes a driver, but it does not give one to a client in passing.
const OF_DRIVER: Tuning = Tuning::AddedOnlyWith("attempts");

pub(crate) const USUAL_TIMEOUT: Span = Span::from_secs(1);

pub(super) struct Calling {
    pub(super) timeout: Span,
    pub(super) policy: Policy,
    pub(super) guarded: Option<Guarded>,
}

/// Reads the fields of the calls. The resolved client has either `guards` or the fields of the driver, and never both.
pub(super) fn calling(fields: &mut Fields<'_>, policies: &Policies) -> Option<Calling> {
    let guards = fields.optional(
        "guards",
        "The guards of its calls, the outermost first. All sessions share them. Without guards and without a driver, an operation \
         has one attempt, which follows redirects and moves on if a replica refuses the connection.",
        client_guards(policies),
        json!([]),
    );
    let balance = fields.maybe(
        "balance",
        "The choice of a replica; by default in turn. A driver has none.",
        balance(policies).tuned(Tuning::AddedOnlyWith("guards")),
    );

    let has_guards = guards.as_ref().is_some_and(|guards| !guards.is_empty()) || fields.has("balance");
    let has_driver = !has_guards && DRIVER_FIELDS.iter().any(|name| fields.has(name));
    let policy = driver(fields, has_driver);

    let usual_timeout = match (&guards, policy) {
        (_, Some(policy)) if has_driver => time_for_driver(policy),
        (Some(guards), _) => time_for_guards(guards, USUAL_TIMEOUT),
        (None, _) => USUAL_TIMEOUT,
    };
    let timeout = fields.optional(
        "timeout",
        "The time after which the outcome of an operation is unknown. The default grows to the time that `guards` or the attempts \
         of a driver can take, and beyond the steps, waits and timeouts of the services behind it.",
        positive_duration().role(Role::Timeout),
        usual_timeout.to_string(),
    );

    let (timeout, policy) = (timeout?, policy?);
    if has_driver {
        fields.omit("guards");
        return Some(Calling { timeout, policy, guarded: None });
    }
    let guarded = guarded(fields, guards?, balance?.unwrap_or_default(), policy)?;
    Some(Calling { timeout, policy, guarded: Some(guarded) })
}

fn driver(fields: &mut Fields<'_>, has_driver: bool) -> Option<Policy> {
    let usual = Policy::default();
    let attempts = fields.optional_if(
        has_driver,
        "attempts",
        "The largest number of attempts of a driver. This field, `attempt_timeout`, `backoff` and `resend_writes` each give the \
         client the driver of a database, which retries errors, and stays with the replica that answered last.",
        count(1..=100).role(Role::Attempts).tuned(OF_DRIVER),
        usual.attempts,
    );
    let attempt_timeout = fields.maybe(
        "attempt_timeout",
        "The wait of a driver for the answer to one attempt; by default the whole `timeout`.",
        positive_duration().role(Role::AttemptTimeout).tuned(OF_DRIVER),
    );
    let backoff = fields.optional_if(
        has_driver,
        "backoff",
        "The wait of a driver before it asks the same replica again.",
        duration().role(Role::Timer).tuned(OF_DRIVER),
        usual.backoff.to_string(),
    );
    let resends_writes = fields.optional_if(
        has_driver,
        "resend_writes",
        RESEND_WRITES,
        boolean().role(Role::Resend).tuned(OF_DRIVER),
        usual.resends_writes,
    );

    Some(Policy {
        attempts: attempts?.unwrap_or(usual.attempts),
        attempt_timeout: attempt_timeout?,
        backoff: backoff?.unwrap_or(usual.backoff),
        resends_writes: resends_writes?.unwrap_or(usual.resends_writes),
    })
}

/// Returns a timeout that cuts no attempt of a driver short.
fn time_for_driver(policy: Policy) -> Span {
    let attempts = u64::from(policy.attempts);
    let Some(attempt) = policy.attempt_timeout else { return USUAL_TIMEOUT };
    (attempt.times(attempts) + policy.backoff.times(attempts - 1)).clamp(USUAL_TIMEOUT, LONGEST_DEFAULT_TIMEOUT)
}

/// Combines guards and load balancing, and refuses the settings of a driver beside them. A default of the driver only gets a warning,
/// because stored files have those.
fn guarded(fields: &mut Fields<'_>, guards: Arc<[Guard]>, balance: Balance, policy: Policy) -> Option<Guarded> {
    const ADVICE: &str = "write it as a guard, such as { \"retry\": { \"attempts\": 3 } }";
    let usual = Policy::default();
    let changes = [
        policy.attempts != usual.attempts,
        policy.attempt_timeout != usual.attempt_timeout,
        policy.backoff != usual.backoff,
        policy.resends_writes != usual.resends_writes,
    ];

    for (name, is_changed) in DRIVER_FIELDS.into_iter().zip(changes) {
        if is_changed {
            fields.refuse(
                name,
                format!("this is a field of the driver, which \"guards\" and \"balance\" replace: {ADVICE}"),
            );
            return None;
        }
        if fields.has(name)
            && let Some(place) = fields.place_of(name)
        {
            let says = format!("\"{name}\" has no effect beside \"guards\" or \"balance\"");
            fields.check(|_, problems| problems.remark(Problem::new(&place, says).help(ADVICE)));
            fields.omit(name);
        }
    }
    Some((guards, balance))
}
