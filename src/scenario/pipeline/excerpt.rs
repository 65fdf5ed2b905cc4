//! The excerpt of a trace that was too large to keep. It comes from a replay, so it cannot affect the result of the run.

use partita_check::{Class, Traffic, Verdict};
use partita_host::{Excerpt, Footprint};
use partita_kernel::{Span, Time};

use crate::explain::outcome::{Run, TraceWindow};
use crate::model::memory::size;
use crate::model::scenario::Scenario;
use crate::observe::endpoints::CallEndpoints;
use crate::observe::gauges::{Gauge, GaugePeaks};
use crate::pipeline::needs::Needs;
use crate::run::active::ActiveRun;

/// A window has this many records even if the run leaves no memory for them.
const FEWEST_RECORDS: u64 = 1_000;

/// The records in the window of a page. A page shows all its events up to 400,000, and those outside the window count too.
const RECORDS_OF_PAGE: u64 = 300_000;

/// The bytes of readings from which a replay reduces them to their peaks.
const MOST_READINGS: u64 = 4_000_000;

/// The approximate number of slices in a chart.
const SLICES: u64 = 120;

/// The window that a replay is to record.
#[derive(Clone, Copy)]
pub(super) struct PlannedWindow {
    from: Time,
    /// The instant that the window has to contain.
    focus: Time,
    room: u64,
    has_overview: bool,
    length_of_run: u64,
}

/// The result of a replay.
pub(super) struct RecordedWindow {
    plan: PlannedWindow,
    excerpt: Excerpt,
    endpoints: CallEndpoints,
    /// The gauges of the whole run, if an overview was planned and the replay has reached the end.
    gauges: Option<Vec<Gauge>>,
    slice_width: Span,
}

impl PlannedWindow {
    pub(super) fn new(scenario: &Scenario, run: &Run, needs: Needs<'_>) -> Self {
        // The other half is for the replay itself, and for the rest of the page.
        let spare = scenario.most_memory().saturating_sub(run.needed_memory) / 2;
        let most = if needs.export { u64::MAX } else { RECORDS_OF_PAGE };
        let room = Footprint::records_in(spare).clamp(FEWEST_RECORDS, most);

        // At the mean rate of the run, a quarter of the window lies before the focus.
        let length_of_run = run.digest().count();
        let lead = run.simulated.as_nanos() as f64 * room as f64 / length_of_run.max(1) as f64 / 4.0;
        let focus = needs.from.or_else(|| first_violation(run)).or_else(|| first_fault(run)).unwrap_or(Time::ZERO);
        let start = Time::ZERO + Span::from_micros(focus.as_nanos().saturating_sub(lead as u64) / 1_000);

        Self { from: needs.from.unwrap_or(start), focus, room, has_overview: needs.page, length_of_run }
    }

    /// Replays a run that was started with its trace.
    pub(super) fn record(self, mut active: ActiveRun<'_>, watch: &(dyn Fn(Time) + Sync)) -> RecordedWindow {
        let scenario = active.scenario;
        let slice_width = scenario.slice_width();
        let slice = self.has_overview.then_some(slice_width);
        active.become_replay();
        active.simulation.record_excerpt(Excerpt::new(self.from, self.room, slice, self.length_of_run));

        let mut peaks = GaugePeaks::new(slice_width);
        super::driving::drive(&mut active, |active| {
            let step = active.next_step();
            watch(active.simulation.now());
            if active.simulation.footprint().trace > MOST_READINGS {
                peaks.take_readings(scenario, &mut active.simulation);
            }
            step
        });

        let ActiveRun { mut simulation, life_cycles, .. } = active;
        let mut excerpt = simulation.take_excerpt().expect("the replay records an excerpt");
        let is_complete = simulation.trace().digest().count() >= self.length_of_run;
        if !is_complete {
            // The replay may have been interrupted.
            excerpt.until.get_or_insert(simulation.now().max(self.from));
        }

        let gauges = (self.has_overview && is_complete)
            .then(|| [peaks.finish(scenario, &simulation), life_cycles.gauges(scenario)].concat());
        RecordedWindow {
            plan: self,
            excerpt,
            endpoints: CallEndpoints::of(scenario, &simulation),
            gauges,
            slice_width,
        }
    }
}

impl RecordedWindow {
    /// Returns a plan that starts at the focus, if a burst of events has filled this window before it.
    pub(super) fn better_plan(&self) -> Option<PlannedWindow> {
        let PlannedWindow { from, focus, .. } = self.plan;
        let misses_focus = from < focus && self.excerpt.until.is_some_and(|until| until <= focus);
        misses_focus.then_some(PlannedWindow { from: focus, ..self.plan })
    }

    pub(super) fn attach_to(self, run: &mut Run, scenario: &Scenario) {
        let Self { plan, excerpt: Excerpt { trace, spans, until, mut traffic, .. }, endpoints, gauges, slice_width } =
            self;
        let window = TraceWindow { from: plan.from, until };
        let note = note_on_window(window, plan, scenario);

        let slices = (run.simulated.as_nanos() / slice_width.as_nanos()) as usize + 1;
        traffic.values_mut().for_each(|counts| counts.resize(slices, 0));
        let delivered = traffic.remove(&None).unwrap_or_else(|| vec![0; slices]);
        let dropped = traffic.into_iter().filter_map(|(cause, counts)| Some((cause?, counts))).collect();

        run.records.trace_window = Some(window);
        run.records.spans = spans;
        run.records.endpoints = endpoints;
        run.records.traffic = gauges.is_some().then_some(Traffic { delivered, dropped });

        run.trace.replace_records(trace);
        run.records.payloads.clear();
        run.records.gauges = gauges.unwrap_or_default();
        run.note_missing_record(note);
    }
}

fn note_on_window(window: TraceWindow, plan: PlannedWindow, scenario: &Scenario) -> String {
    let reason = match plan.room {
        _ if scenario.is_cancelled() => "the recording was interrupted".to_owned(),
        RECORDS_OF_PAGE => format!("a page cannot show all {} events", plan.length_of_run),
        _ => format!(
            "all {} events would exceed the memory limit of {}",
            plan.length_of_run,
            size(scenario.most_memory())
        ),
    };
    format!(
        "Events and single requests are recorded only {window}, because {reason}. The verdict and the figures do not depend on that."
    )
}

/// Returns the earliest instant at which a refuted check shows its violation.
fn first_violation(run: &Run) -> Option<Time> {
    let of_checks = run.checks.iter().filter(|check| check.verdict.class().is_some()).filter_map(|check| {
        let first_failure = check.finding.witness.failures_due.map(|(first, _)| first).or(check.shown_at);
        first_failure.or_else(|| Some(run.history().operations.get(*check.operations.first()?)?.invoked))
    });

    let panic = (run.verdict == Verdict::Refuted(Class::Crash)).then_some(run.simulated);
    panic.or_else(|| of_checks.chain(run.facts.first_violation).min())
}

fn first_fault(run: &Run) -> Option<Time> {
    run.faults.iter().filter(|fault| !fault.is_muted).filter_map(|fault| fault.start).min()
}

#[doc(hidden)]
impl Scenario {
    /// Returns the width of a slice in the charts of a run.
    pub fn slice_width(&self) -> Span {
        rounded(self.duration.as_nanos() / SLICES)
    }
}

/// Rounds a duration up to 1, 2 or 5 times a power of ten nanoseconds.
fn rounded(nanoseconds: u64) -> Span {
    let power = 10u64.pow(nanoseconds.max(1).ilog10());
    let step = [1, 2, 5, 10].into_iter().find(|step| step * power >= nanoseconds).unwrap_or(10);
    Span::from_nanos(step * power)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slices_have_round_widths() {
        let check = |nanoseconds, expected| assert_eq!(rounded(nanoseconds), Span::from_nanos(expected));
        check(0, 1);
        check(1, 1);
        check(3, 5);
        check(5, 5);
        check(51, 100);
        check(1_200_000_000, 2_000_000_000);
    }
}
