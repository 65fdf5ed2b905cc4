//! The list of faults in the short report.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::audience::wrap;
use crate::fault_words::targets;
use crate::findings::brief;
use crate::screen::{Part, more};
use partita_check::Verdict;
use partita_explore::needed_faults::{NeededFaults, named_faults};
use partita_fault::FaultReport;
use partita_kernel::{Arrange, Gather};
use partita_scenario::Run;

/// The largest number of faults that are shown, unless more are needed for a refutation.
const FAULTS: usize = 4;

/// Returns a line for each fault. The needed faults come first and are always shown. A refuted run shows at least one
/// fault.
pub(super) fn fault_lines(run: &Run, needed: &[NeededFaults], width: usize) -> Part {
    let sets = || needed.iter().flat_map(|it| [&it.smallest].into_iter().chain(&it.alternative));
    let proven: BTreeSet<_> = sets().filter(|set| set.with_one_less.is_some()).flat_map(|set| &set.faults).gather();
    let narrowed: BTreeSet<_> = sets().flat_map(|set| &set.faults).gather();
    let failed = run.checks.iter().filter(|check| check.verdict != Verdict::Holds);
    let named: BTreeSet<_> = failed.flat_map(|check| named_faults(run, check)).gather();
    let mut by_importance: Vec<usize> = (0..run.faults.len()).collect();
    by_importance.arrange_by_key(|it| {
        (!proven.contains(it), !narrowed.contains(it), !named.contains(it), run.faults[*it].touched == 0)
    });
    let form = |shown: usize| {
        let (mut text, mut places) = (String::new(), by_importance[..shown].to_vec());
        places.arrange_by_key(|place| (!proven.contains(place), *place));
        places.into_iter().for_each(|place| wrap(&mut text, &describe(run, &run.faults[place]), "  ", width));
        if run.faults.len() > shown {
            let _ = writeln!(text, "  and {}", more(run.faults.len() - shown, "fault"));
        }
        text
    };
    let (least, all) = (proven.len().max(1), run.faults.len());
    // Leaving out one fault saves nothing, because a line says that it is missing.
    let most = if all <= FAULTS.max(least + 1) { all } else { FAULTS.max(least) };
    let fewer = (least..most.min(all.saturating_sub(1))).rev();
    let mut forms: Vec<_> = [most].into_iter().chain(fewer).map(form).collect();
    if !matches!(run.verdict, Verdict::Refuted(_)) {
        forms.push(String::new());
    }
    Part { spare: forms.len(), forms, weight: 1 }
}

fn describe(run: &Run, fault: &FaultReport) -> String {
    let when = match (fault.start, fault.end) {
        (None, _) => "never".to_owned(),
        (Some(start), None) if fault.is_permanent => format!("from {}, for good", brief(start)),
        (Some(start), None) => format!("from {}", brief(start)),
        (Some(start), Some(end)) if end == start => format!("at {}", brief(start)),
        (Some(start), Some(end)) => format!("{} to {}", brief(start), brief(end)),
    };
    let course = if fault.is_muted {
        "is muted".to_owned()
    } else if !fault.started && fault.start.is_some() && run.ended_early.is_some() {
        "was due, but the run ended first".to_owned()
    } else {
        let targets = targets(run, fault);
        let of = if fault.kind == "message" { format!("({targets})") } else { format!("of {targets}") };
        format!("{of}{}", if fault.touched == 0 { "; had no effect" } else { "" })
    };
    format!("{when}: {} \"{}\" {course}", fault.kind, fault.id)
}
