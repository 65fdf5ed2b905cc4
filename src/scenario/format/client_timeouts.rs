//! The default `timeout` of a client, which cuts nothing short that the design states.
//!
//! A client that left after its usual second would blame a service whose work takes two, or whose fallback comes after a timeout of
//! one.

use partita_host::{RequestSizes, SizeKind};
use partita_kernel::Span;
use partita_store::commands::LEAST_PATIENCE;

use crate::format::clients::USUAL_TIMEOUT;
use crate::format::guards::{LONGEST_DEFAULT_TIMEOUT, time_for_guards};
use crate::model::scenario::Scenario;

/// A service's own steps count this many times, to leave room for a queue.
const ROOM_FOR_STEPS: u64 = 2;

/// Raises the timeout of each client that states none, if its service may take a second or longer.
pub(super) fn raise_defaults(scenario: &mut Scenario) {
    let mut known = (RequestSizes::default(), vec![None; scenario.services.len()]);
    for index in 0..scenario.clients.len() {
        if scenario.clients[index].written.has_written_timeout {
            continue;
        }

        let sizes = scenario.clients[index].written.all_sizes().reduce(RequestSizes::largest).unwrap_or_default();
        if sizes != known.0 {
            known = (sizes, vec![None; scenario.services.len()]);
        }

        // A suite of tests takes longer than a request.
        let stated = if scenario.commands_of(&scenario.clients[index]).is_empty() {
            stated_time(scenario, scenario.clients[index].service, sizes, &mut known.1)
        } else {
            LEAST_PATIENCE - USUAL_TIMEOUT
        };
        if stated < USUAL_TIMEOUT {
            continue;
        }

        let client = &mut scenario.clients[index];
        let attempt = (stated + USUAL_TIMEOUT).min(LONGEST_DEFAULT_TIMEOUT);
        let with_guards =
            client.written.guarded.as_ref().map_or(attempt, |(guards, _)| time_for_guards(guards, attempt));
        client.written.timeout = client.written.timeout.max(with_guards);
        scenario.resolved["clients"][&client.name]["timeout"] = client.written.timeout.to_string().into();
    }
}

/// Returns the time in which a service answers a request of these sizes by its settings: its own steps, and its slowest call.
fn stated_time(scenario: &Scenario, service: usize, sizes: RequestSizes, known: &mut [Option<Span>]) -> Span {
    if let Some(time) = known[service] {
        return time;
    }
    // A circle of calls adds nothing the second time.
    known[service] = Some(Span::ZERO);

    let declaration = scenario.services[service].what.declaration();
    let mut slowest_call = Span::ZERO;
    for call in declaration.calls.iter().filter(|call| declaration.takes_from() != Some(&call.service)) {
        let Some(callee) = scenario.routes.place(&call.service) else { continue };
        slowest_call = slowest_call.max(call.patience.unwrap_or_else(|| stated_time(scenario, callee, sizes, known)));
    }

    // Some queues answer only when a worker has finished.
    if declaration.reports_completion() && !declaration.notifies() {
        for &worker in scenario.routes.workers(service) {
            slowest_call = slowest_call.max(stated_time(scenario, worker, sizes, known));
        }
    }

    let [for_request, for_reply] =
        SizeKind::ALL.map(|kind| sizes.time_for(kind, declaration.time_per_unit[kind as usize]));
    let time = (declaration.own_time + for_request + for_reply).times(ROOM_FOR_STEPS) + slowest_call;
    known[service] = Some(time);
    time
}
