//! The rough runs with which candidates of real processes are tried.

use std::collections::BTreeMap;

use partita_kernel::Span;
use partita_scenario::{Run, Scenario};
use serde_json::{Value, json};

/// An aimed fault accepts a crash point that comes at most this much sooner than before.
const LONGEST_LEAD: Span = Span::from_millis(20);

/// The ways in which the run of a candidate differs from an ordinary one. The result has to be confirmed without them.
///
/// Any removal shifts the later system calls by microseconds. So a fault at a crash point waits for its site again, and gets the
/// instant that this has given. And a candidate waits only briefly for slow work.
pub(super) struct RoughRuns {
    pub(super) waits_briefly: bool,
    /// Whether each such fault takes the first point of its site in the whole run, instead of one near its instant.
    pub(super) aims_at_first_points: bool,
    /// The scenarios that were best before, from the original on.
    pub(super) earlier: Vec<Value>,
}

impl RoughRuns {
    pub(super) fn prepare(&self, candidate: Scenario, best: &Run) -> Scenario {
        let mut aims = BTreeMap::new();
        for (id, hit) in &best.facts.sites.of_faults {
            let near = Span::from_nanos(hit.interval.as_nanos() / 2).min(LONGEST_LEAD);
            aims.insert(
                id.clone(),
                (hit.site.name.clone(), if self.aims_at_first_points { Span::MAX } else { near }),
            );
        }

        let candidate = candidate.with_aims(aims);
        if self.waits_briefly { candidate.waiting_briefly() } else { candidate }
    }

    /// Gives the faults of a candidate the starts that they had in its run, and removes those whose site never came.
    pub(super) fn write_starts(candidate: &mut Value, run: &Run) {
        let Some(entries) = candidate["faults"].as_array_mut() else { return };
        entries.retain_mut(|entry| {
            let Some(report) = run.faults.iter().find(|report| entry["id"] == report.id) else { return true };
            if let (Some(start), true) = (report.start, run.facts.sites.of_faults.contains_key(&report.id)) {
                entry[report.kind]["at"] = json!(start.to_string());
            }
            report.started
        });
    }
}
