//! The expectation `completion_time`: a batch job has finished all its items in time.

use partita_check::{Class, Subject, Verdict, counted};
use partita_kernel::{Span, Time};

use crate::model::descriptor::{Descriptor, PerEndpoint};
use crate::model::observations::COMPLETION_TIME;
use crate::model::observations::{Assessment, BatchProgress, Judge, Observations};
use crate::reader::input::{self, Kind, object, positive_duration};
use crate::reader::problem::quoted;

pub(super) fn kind() -> Kind<Descriptor> {
    let read = object(|fields| {
        fields.required(
            "at_most",
            "The longest time from the start of a job to its last answer.",
            positive_duration(),
        )
    });
    input::kind(
        COMPLETION_TIME,
        "Every item of a `batch` job is answered in time: of the client in `of`, or else of each such job. Only for `always`.",
        read.map(|limit| Descriptor {
            has_phases: false,
            per_endpoint: PerEndpoint::Never,
            ..Descriptor::new(COMPLETION_TIME, CompletionLimit(limit))
        }),
    )
}

struct CompletionLimit(Span);

impl Judge for CompletionLimit {
    fn expected(&self) -> String {
        format!("all items done within {}", self.0)
    }

    fn judge(&self, observations: &Observations<'_>) -> Assessment {
        let is_meant = |job: &&BatchProgress<'_>| match &observations.subject {
            Subject::Run => true,
            subject => *subject == Subject::Client(job.client.to_owned()),
        };
        let gravity = |verdict| match verdict {
            Verdict::Holds => 0,
            Verdict::Inconclusive => 1,
            _ => 2,
        };
        let judged = observations.batches.iter().filter(is_meant).map(|job| (self.judge_job(job, observations), job));
        let worst = judged.max_by_key(|(it, job)| (gravity(it.verdict()), job.last_end.since(job.start)));
        worst.map(|(assessment, _)| assessment).unwrap_or_else(|| {
            let says = "There is no batch job to judge. Name a client in \"of\" whose \"arrivals\" are a `batch`.";
            Assessment::inconclusive("no batch job", says)
        })
    }
}

impl CompletionLimit {
    fn judge_job(&self, job: &BatchProgress<'_>, observations: &Observations<'_>) -> Assessment {
        let &BatchProgress { client, items, start, answered, failed, lost, last_end, stop } = job;
        let (name, all) = (quoted(client), counted(items, "item"));
        let with_cause = |says: String| match (observations.explain_batch)(job) {
            Some(cause) => format!("{says} {cause}"),
            None => says,
        };
        if failed + lost > 0 {
            let lost_items =
                if lost > 0 { format!(" {lost} of them were due while the client was down.") } else { String::new() };
            let says = format!("The job {name} got no answer for {} of its {all}.{lost_items}", failed + lost);
            let observed = format!("{} of {all} failed", failed + lost);
            return Assessment::refuted(Class::Availability, observed, with_cause(says)).with_anomaly("failed items");
        }
        let deadline: Time = start + self.0;
        let (observed, says, is_late) = match job.completion_time() {
            Some(time) => {
                let says = format!("The job {name} took {time} for its {all}, from {start} to {last_end}.");
                (time.to_string(), says, time > self.0)
            }
            None => {
                let says = format!("The job {name} had done {answered} of its {all} when the load ended at {stop}.");
                (format!("{answered} of {all} done"), says, deadline <= stop.max(last_end))
            }
        };
        match (is_late, answered == items) {
            (true, _) => Assessment::refuted(Class::Latency, observed, with_cause(says)).with_anomaly("late"),
            (false, true) => Assessment::holds(observed, says),
            (false, false) => {
                Assessment::inconclusive(observed, format!("{says} It has time until {deadline}: raise `duration`."))
            }
        }
    }
}
