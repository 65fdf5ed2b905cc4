//! A check is inconclusive if work that never ended could have changed it.
//!
//! Such work is stuck, or has met a limit of the epilogue. Work that got through only because the end of the load healed its fault counts
//! too, if that fault had not run its course: a poison message, or a fault whose `for` outlasts the overtime.

use partita_check::Verdict;
use partita_check::finding::{Finding, Measure, Omission, Reason, Text, text};
use partita_fault::FaultReport;

use crate::judge::later_evidence::is_healed_by_end;
use crate::judge::tally::Tally;
use crate::model::descriptor::{JudgedBy, WorkEffect};
use crate::model::hypothesis::Clause;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;
use crate::run::open_work::{OpenWork, WorkKind};

/// The largest number of kinds of work in a sentence.
const LISTED: usize = 3;

/// Work that a finding lacks.
struct MissingWork {
    count: u64,
    /// Whether it also holds up an unknown number of other messages.
    blocks_others: bool,
    /// Whether the system would have gone on with it. Stuck work can harm a result, but cannot improve it.
    could_go_on: bool,
    words: Text,
}

/// Returns the work that a finding lacks. Under a refutation, that is only the work that could have saved the check.
pub(super) fn unfinished_work(run: &FinishedRun<'_>, clause: &Clause, finding: &Finding) -> Vec<Omission> {
    let effect = clause.what.work_effect;
    let reason = if effect == WorkEffect::DeadLetters { Reason::LaterDeadLetter } else { Reason::LaterAbandoned };
    let mut missing = missing_work(run, clause, finding);

    let could_change_verdict = if finding.is_refuted() {
        missing.retain(|work| work.could_go_on && could_acquit(finding, effect));
        true
    } else {
        could_refute(finding, effect, reason, &missing)
    };
    missing
        .into_iter()
        .map(|MissingWork { count, words, .. }| Omission { reason, count, words, could_change_verdict })
        .collect()
}

fn missing_work(run: &FinishedRun<'_>, clause: &Clause, finding: &Finding) -> Vec<MissingWork> {
    let effect = clause.what.work_effect;
    if effect == WorkEffect::None || finding.verdict == Verdict::Inconclusive {
        return Vec::new();
    }

    // A client does nothing after the load but receive its notices.
    let is_of_notices = matches!(effect, WorkEffect::Notices(_));
    let is_of_client = clause.subject.as_ref().is_some_and(|it| run.scenario.routes.place(&it.value).is_none());
    if is_of_client && !is_of_notices && !matches!(effect, WorkEffect::FinalState | WorkEffect::Repeats) {
        return Vec::new();
    }

    // A figure without `of` is that of all clients.
    let is_figure = matches!(clause.what.judged_by, JudgedBy::Observations(_));
    let is_of_all_clients = clause.subject.is_none() && (is_figure || !clause.what.needs.load);
    if effect == WorkEffect::Calls && is_of_all_clients {
        return Vec::new();
    }

    let subjects = judged_services(run.scenario, clause, finding);

    // Notices that were late although the poison healed would have been late without that too.
    let ignores_poison =
        is_of_notices && finding.is_refuted() || matches!(effect, WorkEffect::Calls | WorkEffect::Repeats);
    let poison = if ignores_poison { None } else { healed_poison(run, &subjects) };
    let escaped = poison.or_else(|| spared_work(run, &subjects));

    escaped.into_iter().chain(open_work(run, effect, finding, &subjects)).collect()
}

/// Returns the work that was stuck or at a limit when the epilogue ended, if it has this effect on a finding.
fn open_work(
    run: &FinishedRun<'_>,
    effect: WorkEffect,
    finding: &Finding,
    subjects: &[usize],
) -> Option<MissingWork> {
    let is_judged = |service: usize| subjects.is_empty() || subjects.contains(&service);
    let is_limited = run.ending.is_work_limited();
    let mut open = run.ending.unfinished_work().to_vec();
    open.retain(|work| is_limited || work.kind.is_backlog());
    open.retain(|work| {
        is_judged(work.service.0) || leads_to_any(run.scenario, &work.performers(run.scenario), subjects)
    });

    // The requests that a service has already got are among its calls.
    open.retain(|work| {
        effect != WorkEffect::Calls || work.kind != WorkKind::Requests || !subjects.contains(&work.service.0)
    });

    // The check itself knows which of the open requests are repeats.
    open.retain(|work| effect != WorkEffect::Repeats || work.kind == WorkKind::Messages);

    // A missing notice counts as such already, and more time can only bring it.
    let matters = match effect {
        WorkEffect::None | WorkEffect::FinalState => false,
        WorkEffect::Calls | WorkEffect::Repeats => is_limited,
        WorkEffect::Notices(within) => finding.is_refuted() && within > run.ending.length_of_work(),
        WorkEffect::DeadLetters | WorkEffect::OnePerItem | WorkEffect::Unbounded => true,
    };
    if !matters || open.is_empty() {
        return None;
    }

    let state = if is_limited { "was still open at the limit of the epilogue" } else { "made no more progress" };
    let words = text!("work that {}: {}", state, work_in_words(run.scenario, &open));

    // The jobs of a worker are among the messages of its source.
    let messages: usize = open.iter().filter(|it| it.kind == WorkKind::Messages).map(|it| it.count).sum();
    let others = open.iter().filter(|it| it.kind != WorkKind::Messages).map(|it| it.count).sum();
    Some(MissingWork { count: messages.max(others) as u64, blocks_others: false, could_go_on: is_limited, words })
}

/// Whether more work could bring a refuted check within its limit.
fn could_acquit(finding: &Finding, effect: WorkEffect) -> bool {
    match effect {
        WorkEffect::None | WorkEffect::FinalState | WorkEffect::Repeats | WorkEffect::Calls => false,
        WorkEffect::Notices(_) => true,
        WorkEffect::DeadLetters | WorkEffect::OnePerItem | WorkEffect::Unbounded => {
            finding.limit.is_some_and(|limit| !limit.is_upper)
        }
    }
}

/// Whether all the missing work together could take a check beyond its limit.
fn could_refute(finding: &Finding, effect: WorkEffect, reason: Reason, missing: &[MissingWork]) -> bool {
    let measured = finding.measured.map(|number| number.value);
    match (effect, finding.limit, measured) {
        (WorkEffect::Notices(_) | WorkEffect::Calls, ..) => true,
        (_, Some(limit), _) if !limit.is_upper => false,
        (WorkEffect::Unbounded | WorkEffect::Repeats, ..) => true,
        (_, Some(limit), Some(Measure::Count(count))) if missing.iter().all(|work| !work.blocks_others) => {
            let mut tally = Tally::of_violations(count);
            missing.iter().for_each(|work| tally.omit(reason, work.count, Text::default()));
            limit.is_exceeded_by(Measure::Count(tally.worst_case(true)))
        }
        _ => true,
    }
}

/// Returns the services that a finding is about. The list is empty if it is about all, or about clients.
pub(super) fn judged_services(scenario: &Scenario, clause: &Clause, finding: &Finding) -> Vec<usize> {
    let names: Vec<_> = match &clause.what.judged_by {
        JudgedBy::Stores(comparison) => comparison.stores.iter().map(|store| store.value.as_str()).collect(),
        _ => {
            Vec::from_iter(clause.subject.as_ref().map(|it| it.value.as_str()).or(finding.subject.service.as_deref()))
        }
    };
    let mut services: Vec<_> = names.into_iter().filter_map(|name| scenario.routes.place(name)).collect();

    // The writes of a service are judged wherever they go, and the notices for them come from a queue behind it.
    if matches!(clause.what.judged_by, JudgedBy::EachService(_))
        || matches!(clause.what.work_effect, WorkEffect::Notices(_))
    {
        services = services.into_iter().flat_map(|service| scenario.routes.behind(service)).collect();
    }
    services
}

fn leads_to_any(scenario: &Scenario, services: &[usize], targets: &[usize]) -> bool {
    services.iter().any(|&service| targets.iter().any(|&target| scenario.routes.leads_to(service, target)))
}

/// Returns the work for the judged services that would have met a fault, if a limit had not cut its `for` short.
fn spared_work(run: &FinishedRun<'_>, subjects: &[usize]) -> Option<MissingWork> {
    let is_judged = |service: &ServiceIndex| subjects.is_empty() || subjects.contains(&service.0);
    let work = run.spared_work.iter().find(|work| work.services.iter().any(is_judged))?;
    let words = text!(
        "the work that escaped the fault {}, which a limit of the run healed before {} (let `duration` last until then, and end the \
         arrivals with a `schedule`)",
        Text::fault(&work.fault.id, work.fault.kind),
        work.end_of_fault
    );
    Some(MissingWork { count: work.open.count as u64, blocks_others: true, could_go_on: false, words })
}

/// Returns the poison messages that reached the judged services only because the end of the load healed them.
fn healed_poison(run: &FinishedRun<'_>, subjects: &[usize]) -> Option<MissingWork> {
    let scenario = run.scenario;
    let mut faults: Vec<&FaultReport> = Vec::new();
    let mut blocks_others = false;

    for (name, node, at) in run.latest_simulation().escaped_poison_messages() {
        let Some(fault) = run.faults.iter().find(|fault| fault.id == name && fault.targets.contains(&node)) else {
            continue;
        };
        let worker = run.homes[node.0 as usize].service.as_deref().and_then(|name| scenario.routes.place(name));
        let Some(consumers) = worker.and_then(|worker| scenario.consumers_with(worker)) else { continue };

        let is_judged = subjects.is_empty()
            || subjects.contains(&consumers.source)
            || leads_to_any(scenario, &consumers.members, subjects);
        if is_judged && fault.end.is_none_or(|end| end <= at) && is_healed_by_end(run, fault) {
            let source = scenario.services[consumers.source].what.declaration();
            let mut members = consumers.members.iter().map(|&member| scenario.services[member].what.declaration());
            let blocks_partition = members.any(|member| member.group().is_some() && !member.skips_failures);
            blocks_others |= blocks_partition || source.order.is_some() && source.max_deliveries().is_none();
            faults.push(fault);
        }
    }

    let first = faults.first()?;
    let words = text!(
        "the poison message of the fault {}, which got through only because the load had ended (`\"heal\": \"nothing\"` keeps it poisonous)",
        Text::fault(&first.id, first.kind)
    );
    Some(MissingWork { count: faults.len() as u64, blocks_others, could_go_on: true, words })
}

/// Returns a phrase such as `442 messages in "jobs" and 2 requests at "worker"`.
pub(crate) fn work_in_words(scenario: &Scenario, work: &[OpenWork]) -> Text {
    let mut work: Vec<_> = work.iter().collect();
    work.sort_by_key(|item| item.kind as u8);
    Text::list(work.into_iter().map(|item| item_in_words(scenario, item)), LISTED)
}

fn item_in_words(scenario: &Scenario, work: &OpenWork) -> Text {
    let service = Text::service(&scenario.service(work.service).name);
    let count = |noun| Text::count(work.count, noun);
    match (work.kind, work.group.as_deref()) {
        (WorkKind::Messages, Some(group)) => {
            text!("{} in {} for the group {}", count("message"), service, Text::service(group))
        }
        (WorkKind::Messages, None) => text!("{} in {}", count("message"), service),
        (WorkKind::DelayedWrites, _) => text!("{} in {}", count("delayed write"), service),
        (WorkKind::Requests, _) => text!("{} at {}", count("request"), service),
        (WorkKind::Notices, _) => text!("{} from {}", count("notice"), service),
        (WorkKind::Hints, _) => text!("{} in {}", count("hint"), service),
        (WorkKind::Recovery, _) => text!("{} of {} still starting or waiting", count("replica"), service),
        (WorkKind::Leases, _) => text!("{} of {}", count("lease"), service),
        (WorkKind::Memberships, _) => text!("the rebalance of a group of {}", service),
        (WorkKind::Divergence, _) => text!("{} on which the replicas of {} differed", count("object"), service),
        (WorkKind::Awaited, _) => text!("the wait of a check for {}", service),
    }
}
