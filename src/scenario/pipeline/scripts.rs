//! The last stage of a run with processes: the checks from the folders of their programs.

use crate::model::descriptor::JudgedBy;
use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;

/// Returns the service and the name of each check that the hypothesis needs.
pub(super) fn wanted_scripts(scenario: &Scenario) -> Vec<(String, String)> {
    if !scenario.has_processes() {
        return Vec::new();
    }

    let mut wanted = Vec::new();
    for clause in scenario.hypothesis.clauses() {
        if let (JudgedBy::Script(name), Some(service)) = (&clause.what.judged_by, &clause.subject) {
            wanted.push((service.value.clone(), name.value.clone()));
        }
    }
    wanted
}

/// Runs the checks in a continuation of the run, so that they change none of its figures.
pub(super) fn run_scripts(run: &mut FinishedRun<'_>, wanted: &[(String, String)]) {
    let Some(processes) = &run.processes else { return };
    let latest = match &mut run.ending.epilogue {
        Some(epilogue) if epilogue.ended_early.is_some() => return,
        Some(epilogue) => &mut epilogue.simulation,
        None => &mut run.simulation,
    };

    let mut continuation = latest.split_off_epilogue(u64::MAX);
    run.scripts =
        wanted.iter().map(|(service, name)| processes.run_script(service, name, &mut continuation)).collect();
}
