//! The sentences on the epilogue that the checks of the final state share.

use partita_check::finding::{Text, text};
use partita_host::End;
use partita_kernel::Span;

use crate::judge::unfinished_work::work_in_words;
use crate::model::indices::ServiceIndex;
use crate::observe::finished::FinishedRun;
use crate::observe::route_state::{Destination, Wait};
use crate::run::ending::Moment;
use crate::run::patience::{LONGEST_WAIT, WaitLimit};
use crate::run::system_state::ProcessState;

/// The largest number of nodes or faults in a sentence.
const LISTED: usize = 3;

/// What the second part of the epilogue has changed for some stores.
pub(super) struct Healing {
    /// A clause such as `db-0 came back`.
    pub(super) event: Text,
    pub(super) advice: Text,
}

pub(super) fn healing(run: &FinishedRun<'_>, destination: &Destination) -> Healing {
    let state = run.ending.state(Moment::Continued);
    let upstream = state.unsettled.iter().copied().filter(|&service| destination.is_fed_by(run.scenario, service));
    let services = destination.stores.iter().map(|&store| store.into()).chain(upstream);

    let replicas = services.flat_map(|service| state.replicas(service));
    let mut down: Vec<_> =
        replicas.filter(|replica| replica.process == ProcessState::Down).map(|replica| replica.node).collect();
    down.sort_unstable();
    down.dedup();

    let active = run.unmuted_faults().filter(|fault| fault.started && fault.end.is_none() && fault.kind != "crash");
    let faults: Vec<_> = active.map(|fault| Text::fault(&fault.id, fault.kind)).collect();

    let nodes = Text::list(down.iter().map(|&node| Text::node(run.simulation.name(node))), LISTED);
    let event = match (down.is_empty(), faults.is_empty()) {
        (true, true) => text!("the faults ended"),
        (true, false) => text!("{} ended", Text::list(faults, LISTED)),
        (false, true) => text!("{} came back", nodes),
        (false, false) => text!("{} came back and {} ended", nodes, Text::list(faults, LISTED)),
    };
    let advice = match down.is_empty() {
        true => text!("`\"heal\": \"everything\"` ends the faults within the run"),
        false => text!("`\"permanent\": true` on a crash tests a machine that never returns"),
    };
    Healing { event, advice }
}

/// Returns a clause on what a replica was waiting for at a moment: `db-2 still waited for a leader in term 3`.
pub(super) fn waiting(run: &FinishedRun<'_>, wait: Wait, moment: Moment) -> Text {
    let name = Text::node(run.simulation.name(wait.node));
    let replicas = run.ending.state(moment).replicas(wait.service);
    let Some(replica) = replicas.iter().find(|replica| replica.node == wait.node) else { return Text::default() };

    match (replica.waits_for.first(), replica.process) {
        (_, ProcessState::Down) => text!("{} was still down", name),
        (Some(_), _) => {
            let reasons = replica.waits_for.iter().take(LISTED).map(Text::prose);
            text!("{} still waited for {}", name, Text::join(reasons, ", and for "))
        }
        (None, _) if !replica.in_progress.is_empty() => {
            text!("{} had yet to get or finish {}", name, Text::count(replica.in_progress.len(), "request"))
        }
        (None, ProcessState::NotReady) => text!("{} was not ready yet", name),
        (None, _) if !replica.held.is_empty() => text!("{} still held writes for other nodes", name),
        (None, _) => text!("{} still had no leader", name),
    }
}

/// Says that a replica waited until the end of the epilogue, and names the lost machines if it depends on them.
pub(super) fn waited_in_vain(run: &FinishedRun<'_>, wait: Wait) -> Text {
    let lost = run.lost_machines.iter().map(|node| Text::node(run.simulation.name(node)));
    let loss = wait.is_hopeless.then(|| text!("{} never came back.", Text::list(lost, LISTED)));
    text!("When the epilogue of the run ended, {}.", waiting(run, wait, Moment::Last)).then(loss)
}

/// Says that a write can still reach its store again.
pub(super) fn repeat_pending(run: &FinishedRun<'_>, wait: Wait) -> Text {
    let advice =
        redelivery_delay(run, wait.service).unwrap_or_else(|| text!("A longer `settle` may decide the check."));
    text!("A write can still arrive again.").then(waited_in_vain(run, wait)).then(advice)
}

/// Names the setting for which the first queue or topic with messages still waited when the epilogue ended.
fn awaited_redelivery(run: &FinishedRun<'_>) -> Option<Text> {
    let state = run.ending.state(Moment::Last);
    let mut holders =
        state.unsettled.iter().filter(|&&it| state.replicas(it).iter().any(|replica| !replica.held.is_empty()));
    holders.find_map(|&service| redelivery_delay(run, service))
}

/// Names the setting that delays the redeliveries of a queue or topic, if the epilogue was too short for it.
fn redelivery_delay(run: &FinishedRun<'_>, source: ServiceIndex) -> Option<Text> {
    let scenario = run.scenario;
    let consumers = scenario.routes.workers(source.0).iter().chain(scenario.routes.followers(source.0));
    let session = consumers.map(|&consumer| scenario.services[consumer].what.declaration().session_timeout).max()?;
    let (setting, delay) = match scenario.service(source).what.declaration().visibility_timeout {
        Some(timeout) => ("its `visibility_timeout`", timeout),
        None => ("the `session_timeout`", session),
    };

    let length = run.ending.state(Moment::Last).at.since(run.ending.sealed.at);
    (delay > length).then(|| {
        text!(
            "{} delivers an unfinished message again only after {} of {}. Shorten that, or set a `settle` that is longer.",
            Text::service(&scenario.service(source).name),
            setting,
            delay
        )
    })
}

/// Says why the last state is not final.
pub(super) fn cut_short(run: &FinishedRun<'_>) -> Text {
    let Some(limit) = reached_limit(run) else {
        return text!("The run was stopped before the system had come to rest, so its last state is not final.");
    };

    let open = run.ending.unfinished_work();
    let open = (!open.is_empty()).then(|| text!("This work was still open: {}.", work_in_words(run.scenario, open)));
    text!("The system had not come to rest when the epilogue of the run reached {}.", limit)
        .then(open)
        .then(awaited_redelivery(run).or_else(|| way_beyond_limit(run)))
}

/// Says how to follow work that the epilogue's limit of time has cut off.
pub(crate) fn way_beyond_limit(run: &FinishedRun<'_>) -> Option<Text> {
    let settle = match run.ending.reached_limit()? {
        WaitLimit::Hour => format!("{}h", 2 * (run.settle + LONGEST_WAIT).as_nanos() / LONGEST_WAIT.as_nanos()),
        WaitLimit::LastRound => {
            let waited = run.ending.state(Moment::Last).at.since(run.ending.sealed.at);
            format!("{}m", 2 * (run.settle + waited).as_nanos().div_ceil(Span::from_secs(60).as_nanos()))
        }
        WaitLimit::Events => return None,
    };
    Some(text!(
        "To follow it for longer, set `\"settle\": \"{}\"` and `\"settle_is_deadline\": false`.",
        Text::prose(&settle)
    ))
}

/// Names the limit that has ended the epilogue, if one has.
pub(crate) fn reached_limit(run: &FinishedRun<'_>) -> Option<&'static str> {
    let epilogue = run.ending.epilogue.as_ref()?;
    match epilogue.ended_early {
        Some(End::BudgetSpent) => Some("its limit of events"),
        Some(End::MemorySpent) => Some("the memory limit"),
        Some(_) => None,
        None => Some(match run.ending.reached_limit()? {
            WaitLimit::Hour => "its limit of an hour",
            WaitLimit::Events => "its limit of events",
            WaitLimit::LastRound => "its last round of reads",
        }),
    }
}

/// Names a `settle` after which the first part of the epilogue changed no object any more.
pub(super) fn sufficient_settle(run: &FinishedRun<'_>) -> Text {
    let longer = run.settle + run.ending.epilogue.as_ref().map_or(Span::ZERO, |epilogue| epilogue.stable_after);
    text!(
        "They agreed after the run: a `settle` of {} suffices.",
        Span::from_millis(longer.as_nanos().div_ceil(1_000_000))
    )
}

/// Says that a violation is not in the trace of the run.
pub(super) fn shown_in_epilogue() -> Text {
    text!("This showed only in the epilogue, after the run had ended.")
}

/// Says for how long the repeated reads have waited for a write. A store that hides its objects may still have it in a queue.
pub(super) fn never_read(waited: Span) -> Text {
    let advice = (waited < LONGEST_WAIT)
        .then(|| text!("If the system may need longer to apply a write, set a longer `settle`."));
    text!(
        "The final reads were repeated until {} after its acknowledgement, and none returned it.",
        waited.whole_seconds()
    )
    .then(advice)
}
