//! How long the callers of each service wait for it. A fault has to last that long before all its consequences show.

use partita_kernel::Span;

use crate::model::scenario::Scenario;
use crate::model::topology::Connection;
use crate::reader::input::role::{Part, Role};
use crate::settings::index::IndexedSetting;

/// A call without a timeout waits for ever, but a fault has to end. It lasts this long, which fills most limits on open requests.
const ENDLESS_WAIT: Span = Span::from_secs(60);

#[derive(Clone, Copy, Default, Debug)]
pub struct CallerWaits {
    /// The longest wait for one attempt.
    pub attempt: Span,
    /// Whether no timeout ends that wait, so that `attempt` is only the time that a fault allows for it.
    pub is_endless: bool,
    /// Whether some service calls it without a timeout or a deadline, however long the others wait.
    pub has_unlimited_call: bool,
    /// The longest time for which a request waits anywhere upstream if the service is silent, with all attempts and backoffs.
    pub hold: Span,
    /// An upper bound on the backoffs of one call, which a caller also spends on a service that refuses at once.
    pub backoff: Span,
}

/// A call with the limits that apply within its inherited deadline.
struct TimedCall<'a> {
    written: &'a Connection,
    /// `None` for a client.
    caller: Option<usize>,
    callee: usize,
    patience: Span,
}

/// Returns the waits for each service. `calls` begins with the call of each client, and `is_call` tells calls from polls.
pub(super) fn caller_waits(
    scenario: &Scenario,
    index: &IndexedSetting<'_>,
    calls: &[Connection],
    is_call: impl Fn(usize, usize) -> bool,
) -> Vec<CallerWaits> {
    let mut timed = Vec::new();
    for (place, written) in calls.iter().enumerate() {
        let Some(callee) = scenario.routes.place(&written.to) else { continue };
        let caller = if place < scenario.clients.len() { None } else { scenario.routes.place(&written.from) };
        if caller.is_none_or(|caller| is_call(caller, callee)) {
            timed.push(TimedCall { written, caller, callee, patience: Span::ZERO });
        }
    }

    // The deadline of an attempt is passed down the calls until no wait gets longer.
    let mut waits = vec![CallerWaits::default(); scenario.services.len()];
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for call in &mut timed {
            call.patience = patience(scenario, call, &waits);
            let attempt = call.written.attempt.unwrap_or(Span::MAX).min(call.patience);
            has_changed |= raise(&mut waits[call.callee].attempt, attempt);
        }
    }

    for call in timed.iter().filter(|call| call.written.attempt.is_none() && call.written.longest.is_none()) {
        waits[call.callee].is_endless |= call.patience == ENDLESS_WAIT && waits[call.callee].attempt == ENDLESS_WAIT;
        waits[call.callee].has_unlimited_call |= call.caller.is_some() && call.patience >= ENDLESS_WAIT;
    }
    for (service, waits) in waits.iter_mut().enumerate() {
        waits.hold = hold_time(scenario, &timed, service);
    }

    for retry in index.parts(Part::Guard("retry")).filter(|retry| retry.owner.is_design()) {
        let Some(callee) = guarded_service(scenario, calls, retry) else { continue };
        let backoffs = retry.children.iter().filter(|it| it.name == "backoff").flat_map(IndexedSetting::spans);
        let retries = retry.count_for(Role::Attempts).unwrap_or(1) - 1;
        let backoff = backoffs.max().unwrap_or_default().times(retries).min(waits[callee].hold);
        raise(&mut waits[callee].backoff, backoff);
    }
    waits
}

/// Returns the service whose calls pass the guard that has this setting.
pub(super) fn guarded_service(
    scenario: &Scenario,
    calls: &[Connection],
    setting: &IndexedSetting<'_>,
) -> Option<usize> {
    // The guards of a client or a cache are not within a step, and belong to its only call.
    let only_callee = calls.iter().find(|call| call.from == setting.owner.name).map(|call| call.to.as_str());
    scenario.routes.place(setting.owner.callee.or(only_callee)?)
}

/// Raises a time to at least another one, and returns whether that has changed it.
fn raise(time: &mut Span, at_least: Span) -> bool {
    let is_shorter = *time < at_least;
    *time = at_least.max(*time);
    is_shorter
}

/// Returns the longest time of all attempts of a call.
fn patience(scenario: &Scenario, call: &TimedCall<'_>, waits: &[CallerWaits]) -> Span {
    let without_deadline = call.written.longest.unwrap_or(ENDLESS_WAIT);
    let Some(caller) = call.caller else { return without_deadline };
    let within_deadline = call.written.longest.unwrap_or(Span::MAX).min(waits[caller].attempt);

    let declaration = scenario.services[caller].what.declaration();
    if declaration.ignores_deadlines {
        without_deadline
    } else if declaration.takes_from().is_some() {
        without_deadline.max(within_deadline)
    } else {
        within_deadline
    }
}

/// Follows the silence of a service up its callers, whose retries repeat each wait.
fn hold_time(scenario: &Scenario, calls: &[TimedCall<'_>], silent: usize) -> Span {
    let mut times_to_answer = vec![Span::ZERO; scenario.services.len()];
    times_to_answer[silent] = Span::MAX;

    let mut hold = Span::ZERO;
    let mut open = vec![silent];
    while let Some(service) = open.pop() {
        for call in calls.iter().filter(|call| call.callee == service) {
            let attempt = times_to_answer[service].min(call.patience);
            let wait = attempt.times(call.written.attempts).min(call.patience);
            hold = hold.max(wait);
            open.extend(call.caller.filter(|&caller| raise(&mut times_to_answer[caller], wait)));
        }

        // Some queues answer only when a worker has finished.
        let source = scenario.services[service].what.declaration().takes_from();
        if let Some(queue) = source.and_then(|name| scenario.routes.place(name)) {
            let declaration = scenario.services[queue].what.declaration();
            if declaration.reports_completion()
                && !declaration.notifies()
                && raise(&mut times_to_answer[queue], Span::MAX)
            {
                open.push(queue);
            }
        }
    }
    hold
}
