//! `partita validate`: validation of scenario files without a run, and of courses.

use clap::Args;

use crate::course::CourseFile;
use partita_explore::quietly;
use partita_scenario::settings::summaries_of_data;
use partita_scenario::{Document, Problems, Registry, Scenario};

use super::output::{CommandError, CommandResult, Output};
use super::{courses, discovery, files};

/// Checks scenario files without running them, and courses against their runs.
///
/// Shows all errors with their locations and fixes, and warns of valid settings that are probably not intended. It sums up
/// measured samples and logs. To forecast the memory of a large run, it simulates the start. Exit code: 0 if all files are valid, else 2.
#[derive(Args)]
pub(super) struct ValidateArguments {
    /// Folders of scenarios, files, names of bundled scenarios, or - for standard input.
    #[arg(required = true, value_name = "DIR|FILE|NAME")]
    files: Vec<String>,
    /// Overrides a value in every scenario before the check, as for `run`.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    changes: Vec<String>,
}

pub(super) fn validate(registry: &Registry, arguments: &ValidateArguments, output: &mut Output<'_>) -> CommandResult {
    let mut code = 0;
    for name in &discovery::scenarios(&arguments.files, output)? {
        if let Some(course) = files::document(name).ok().filter(courses::is_course) {
            match check_course(&course, registry, output) {
                Ok(()) => output.say(&format!("{name}: ok\n")),
                Err(problems) => code = output.fail(&courses::refused(problems)),
            }
            continue;
        }

        match files::scenario(registry, name, &arguments.changes) {
            Ok(scenario) => {
                output.warn(&scenario.warnings);
                let memory =
                    quietly(|| scenario.folded(partita_scenario::Folding::SHORT_REPORT).forecast(scenario.seed))
                        .warning();
                memory.into_iter().for_each(|says| output.hint(&format!("warning: {name}: {says}")));
                remark(name, &scenario).into_iter().for_each(|says| output.hint(&says));
                output.say(&format!("{name}: ok\n"));
                summaries_of_data(&scenario).into_iter().for_each(|line| output.say(&format!("  {line}\n")));
            }
            Err(CommandError::Override(says)) => {
                code = output.fail(&CommandError::usage(format!("error: {name}: {says}")));
            }
            Err(failure) => code = output.fail(&failure),
        }
    }
    Ok(code)
}

fn check_course(document: &Document, registry: &Registry, output: &mut Output<'_>) -> Result<(), Problems> {
    let (mut errors, mut warnings) = (document.problems(), document.problems());
    CourseFile::read(document, registry)?.check_answers(&mut errors, &mut warnings);
    output.warn(&warnings);
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

/// Returns a warning if the scenario has a question without an answer, or an answer without a question.
fn remark(name: &str, scenario: &Scenario) -> Option<String> {
    let (is_asked, is_answered) = (!scenario.question.is_empty(), !scenario.answer.is_empty());
    let says = match (is_asked, is_answered) {
        (true, false) => {
            "there is a \"question\" and no \"answer\": add one, to be shown after the reader's prediction"
        }
        (false, true) => "there is an \"answer\" and no \"question\": add one, to be shown before the run",
        _ => return None,
    };
    Some(format!("warning: {name}: {says}"))
}
