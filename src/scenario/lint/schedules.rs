//! Schedules of rates that begin only after the load has ended, as those with Unix times do.

use partita_kernel::Time;

use crate::model::scenario::Scenario;
use crate::reader::problem::{Place, Problem, Problems, quoted};

/// Reports the late schedules of the clients that are written at these places. They are errors if the run has no other client, and
/// otherwise warnings: a shortened run may well end before its second client begins.
pub(crate) fn check_starts(scenario: &mut Scenario, places: &[&Place], problems: &mut Problems) {
    let duration = scenario.duration;
    let mut late = Vec::new();
    for (client, place) in scenario.clients.iter().zip(places) {
        let start = client.written.schedule.as_ref().and_then(|schedule| schedule.start());
        let Some(start) = start.filter(|&start| start >= Time::ZERO + duration) else { continue };

        let name = quoted(&client.name);
        let says = format!("{name} sends nothing: its schedule begins at {start}, but \"duration\" is {duration}");
        let help = "times count from the start of the run: subtract the first time from all, or raise \"duration\"";
        late.push(Problem::new(place, says).help(help));
    }

    let destination = if late.len() == scenario.clients.len() { problems } else { &mut scenario.warnings };
    late.into_iter().for_each(|problem| destination.add(problem));
}
