//! The matrix of parts and faults. Each cell opens a dialog that says what its grade rests on.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::page::in_html;
use crate::weaknesses::cells::{outcome, row_of, sign_and_name};
use crate::weaknesses::words;
use partita_advice::weaknesses::{Experiment, ExperimentReport, Grade, Level, Mode, Place, Review};
use partita_check::counted;

use super::markup::{exhibit, level_badge, paragraph, prose, section};

const GRADES: [Grade; 6] = [
    Grade::Finding(Level::Weakness),
    Grade::Finding(Level::Unclear),
    Grade::Finding(Level::Note),
    Grade::Expected,
    Grade::Masked,
    Grade::NotTested,
];

/// Services, zones and loads fail in different ways, so each has its own table.
const fn table_of(experiment: &Experiment) -> &'static str {
    match experiment.place {
        Place::Service(_) => "service",
        Place::Zone => "zone",
        Place::Client(_) | Place::Load => "load",
        Place::Design => "design",
    }
}

pub(super) fn matrix(review: &Review) -> String {
    if review.experiments.is_empty() {
        return String::new();
    }

    let mut html = "<p class=\"lead\">Each sign is one experiment, and opens its evidence. An empty cell has none. If the design has long timers, a cell has a brief fault and a long one.</p>\n".to_owned();
    html += &tables(review);
    html.extend((0..review.experiments.len()).map(|index| dialog(review, index)));
    section("experiments", "Experiments", &html)
}

/// Returns the legend and the tables, which the playground shows too.
pub(crate) fn tables(review: &Review) -> String {
    let mut html = "<ul class=\"review-legend\">\n".to_owned();
    for grade in GRADES {
        let count = review.experiments.iter().filter(|report| report.grade == grade).count();
        let (sign, name) = sign_and_name(grade);
        if count > 0 {
            let _ = writeln!(
                html,
                "<li><span data-grade=\"{}\">{sign}</span> {name} ({})</li>",
                grade.name(),
                counted(count, "cell")
            );
        }
    }

    html += "</ul>\n<div class=\"review-matrix\">\n";
    html.extend(["service", "zone", "load", "design"].map(|name| table(review, name)));
    html + "</div>\n"
}

fn table(review: &Review, name: &str) -> String {
    let reports: Vec<_> =
        review.experiments.iter().enumerate().filter(|(_, it)| table_of(&it.experiment) == name).collect();
    if reports.is_empty() {
        return String::new();
    }
    let experiments = || reports.iter().map(|(_, report)| &report.experiment);

    // The order depends on nothing that a repair could change.
    let modes: BTreeSet<Mode> = experiments().map(|it| it.mode).collect();
    let heads: String =
        modes.iter().map(|&mode| format!("<th scope=\"col\"><span>{}</span></th>", words::mode(mode))).collect();
    let mut html = format!("<div><table>\n<thead><tr><th scope=\"col\">{name}</th>{heads}</tr></thead>\n");

    for row in experiments().map(row_of).collect::<BTreeSet<_>>() {
        let _ = write!(html, "<tr><th scope=\"row\">{}</th>", in_html(row));
        for &mode in &modes {
            let own = reports.iter().filter(|(_, it)| it.experiment.mode == mode && row_of(&it.experiment) == row);
            let _ =
                write!(html, "<td>{}</td>", own.map(|&(index, report)| button(index, report)).collect::<String>());
        }
        html += "</tr>\n";
    }
    html + "</table></div>\n"
}

fn title(report: &ExperimentReport) -> String {
    let (_, grade) = sign_and_name(report.grade);
    in_html(&format!("If {}: {grade}", words::trigger(&report.experiment, false)))
}

fn button(index: usize, report: &ExperimentReport) -> String {
    let (sign, _) = sign_and_name(report.grade);
    let title = title(report);
    format!(
        "<button data-grade=\"{}\" data-experiment=\"{index}\" aria-label=\"{title}\" \
         title=\"{title}\">{sign}</button>",
        report.grade.name(),
    )
}

fn dialog(review: &Review, index: usize) -> String {
    let report = &review.experiments[index];
    let title = title(report);
    let mut html = format!(
        "<dialog id=\"experiment-{index}\" aria-label=\"{title}\">\n\
         <form method=\"dialog\"><h3>{title}</h3><button class=\"tool\">Close</button></form>\n{}",
        paragraph(&outcome(review, report)),
    );

    for finding in review.findings.iter().filter(|finding| finding.triggers.contains(&index)) {
        // The figures of a description are those of its first trigger.
        let description = match finding.triggers.first() {
            Some(&first) if first == index => words::description(review, finding),
            _ => "This fault triggers it too.".to_owned(),
        };
        let id = in_html(&finding.id.to_string());
        let _ = writeln!(
            html,
            "<p><a href=\"#{id}\"><code>{id}</code></a> {} {}</p>",
            level_badge(finding),
            prose(&description)
        );
    }
    html + &exhibit("experiments", index) + "</dialog>\n"
}
