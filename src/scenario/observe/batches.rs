//! The progress and the figures of batch jobs.

use partita_check::{Figure, Interval, Quantity, Subject, Windows};
use partita_kernel::{Span, Time};
use partita_load::Recording;

use crate::model::observations::{BatchProgress, COMPLETION_TIME};
use crate::model::scenario::{ClientSpec, Scenario};
use crate::model::stretches::PlannedLoad;

/// Returns the progress of each batch job in a run that ended at `end`.
pub(crate) fn progress<'a>(scenario: &'a Scenario, recording: &Recording, end: Time) -> Vec<BatchProgress<'a>> {
    let of_client = |(index, client): (u32, &'a ClientSpec)| {
        let job = client.written.batch?;
        let own = || recording.operations_of(index).map(|(_, operation)| operation);
        let (started, answered) = (own().count(), own().filter(|it| it.outcome.is_answered()).count());
        let unstarted = recording.unstarted().iter().filter(|it| it.client == index);
        let due = own().map(|operation| operation.intended).chain(unstarted.map(|it| it.planned.at));
        Some(BatchProgress {
            client: &client.name,
            items: job.items,
            start: job.start,
            stop: end.min(Time::ZERO + scenario.duration),
            answered: answered as u64,
            degraded: own().filter(|it| it.is_degraded()).count() as u64,
            failed: (started - answered) as u64,
            lost: due.filter(|&at| at < end).count().saturating_sub(started) as u64,
            last_end: own().map(|operation| operation.completed).max().unwrap_or(job.start),
        })
    };
    (0..).zip(&scenario.clients).filter_map(of_client).collect()
}

/// Ends the planned load of each job that has finished.
pub(crate) fn end_loads(scenario: &Scenario, batches: &[BatchProgress<'_>], planned: &mut PlannedLoad) {
    let clients = (0..scenario.clients.len()).filter(|&client| scenario.clients[client].written.batch.is_some());
    for (client, job) in clients.zip(batches).filter(|(_, job)| has_ended(job)) {
        planned.end_batch(client, Interval { start: job.start, end: job.last_end }, job.items);
    }
}

const fn has_ended(job: &BatchProgress<'_>) -> bool {
    job.answered + job.failed + job.lost >= job.items
}

/// Returns the windows from the first start to the last end of the jobs, if they are the whole load and have all ended early.
pub(crate) fn windows_of_load(scenario: &Scenario, batches: &[BatchProgress<'_>]) -> Option<Windows> {
    if batches.len() < scenario.clients.len() || !batches.iter().all(has_ended) {
        return None;
    }

    let start = batches.iter().map(|job| job.start).min()?.max(Time::ZERO + scenario.warm_up);
    let end = batches.iter().map(|job| job.last_end.min(job.stop)).max()?;
    (start < end).then(|| Windows::new(start, end, &[], Span::ZERO))
}

pub(crate) fn figures(batches: &[BatchProgress<'_>]) -> impl Iterator<Item = Figure> {
    batches.iter().flat_map(|job| {
        let time = job.completion_time().map_or(Quantity::Never, Quantity::Time);
        [(COMPLETION_TIME, time), ("items_done", Quantity::Count(job.answered))].map(|(name, quantity)| Figure {
            name,
            subject: Subject::Client(job.client.to_owned()),
            quantity,
        })
    })
}
