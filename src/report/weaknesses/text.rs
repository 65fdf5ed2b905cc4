//! The review of a design for a terminal.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use crate::audience::{Audience, programs_folder, shell_word, typed, wrap};
use crate::visible::Paint;
use partita_advice::weaknesses::{Answer, Curve, Harm, Level, Obstacle, Review, Weakness, WeaknessId};
use partita_check::counted;

use super::words;

const BLOCKS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const COLUMNS: usize = 48;
const LABELS: usize = 14;
const OTHER_TRIGGERS: usize = 2;

/// Returns the name of a finding's scenario in the folder of `--out`. The name of a part has only letters, digits, `-` and `_`.
pub fn finding_file(id: &WeaknessId) -> String {
    format!("{}-{}-{}.json", id.question.name(), id.part, id.mechanism.name())
}

#[derive(Clone, Copy)]
pub struct ReviewText<'a> {
    pub review: &'a Review,
    pub audience: &'a Audience<'a>,
    /// The folder into which the scenarios were written.
    pub folder: Option<&'a Path>,
    pub elapsed: Duration,
}

impl ReviewText<'_> {
    pub fn render(&self) -> String {
        let review = self.review;
        let mut text = self.answers();

        let told = || review.findings.iter().filter(|finding| finding.merged_into.is_none());
        for finding in told().filter(|finding| finding.level != Level::Note) {
            text.push('\n');
            self.add_finding(&mut text, finding, true);
        }

        self.add_notes(&mut text);
        text.push('\n');
        self.add_remarks(&mut text);
        self.add_ending(&mut text);
        self.paint().finish(&text)
    }

    pub(crate) fn add_notes(&self, text: &mut String) {
        let mut notes = self.review.findings.iter().filter(|finding| finding.level == Level::Note).peekable();
        if notes.peek().is_some() {
            *text += "\nnotes\n";
            notes.for_each(|note| self.add_short_form(text, note));
        }
    }

    const fn paint(&self) -> Paint {
        Paint(self.audience.colour)
    }

    pub(crate) fn answers(&self) -> String {
        let paint = self.paint();
        let mut text = String::new();
        for (question, label) in words::asked_questions(self.review) {
            let answer = match self.review.answer(question) {
                Answer::Yes => paint.green("yes       "),
                Answer::No => paint.red("NO        "),
                Answer::Partly => paint.yellow("partly    "),
                Answer::Unclear => paint.yellow("unclear   "),
                Answer::NotTested => "not tested".to_owned(),
            };
            let _ = writeln!(text, "{:<12}{answer}  {}", label, words::summary(self.review, question));
        }
        text
    }

    pub(crate) fn add_finding(&self, text: &mut String, finding: &Weakness, lists_merged: bool) {
        let review = self.review;
        let standing = match (finding.level, finding.is_accepted) {
            (_, true) => " (accepted)",
            (Level::Unclear, false) => " (unclear)",
            _ => "",
        };
        let _ = writeln!(text, "{}{standing}", self.paint().bold(&finding.id.to_string()));

        let cause = words::cause(finding).filter(|_| !finding.is_accepted);
        let paragraphs = [Some(words::description(review, finding)), cause, finding.doubt.as_ref().map(words::doubt)];
        paragraphs.iter().flatten().for_each(|paragraph| wrap(text, paragraph, "  ", self.audience.width));

        if !finding.is_accepted {
            self.add_evidence(text, finding);
        }
        if lists_merged {
            review.merged_with(finding).for_each(|merged| self.add_short_form(text, merged));
        }

        if let Some(folder) = self.folder.filter(|_| !finding.is_accepted) {
            let command = match finding.harm {
                Harm::NoGuarantee { .. } => "hunt --design",
                _ if finding.level == Level::Weakness => "why",
                _ => "run",
            };
            let file = folder.join(finding_file(&finding.id)).display().to_string();
            let programs = programs_folder(self.audience).map(|it| format!(" --programs {}", shell_word(it)));
            let program = shell_word(self.audience.program);
            let _ = writeln!(text, "  {program} {command} {}{}", shell_word(&file), programs.unwrap_or_default());
        }
    }

    fn add_evidence(&self, text: &mut String, finding: &Weakness) {
        if matches!(finding.harm, Harm::Requests { .. }) {
            self.add_labelled(text, "good answers", &sparkline(&finding.curve));
        }
        if let Some(smallest) = &finding.smallest_trigger {
            self.add_labelled(text, "already if", &words::trigger(smallest, finding.fault_stays));
        }

        let others = finding.triggers.get(1..).unwrap_or_default();
        let named = others
            .iter()
            .take(OTHER_TRIGGERS)
            .map(|&index| words::trigger(&self.review.experiments[index].experiment, finding.fault_stays));
        let rest = others.len().checked_sub(OTHER_TRIGGERS).filter(|&rest| rest > 0);
        let clauses: Vec<_> =
            named.chain(rest.map(|rest| format!("and under {}", counted(rest, "more fault")))).collect();
        self.add_labelled(text, "also if", &clauses.join("; "));
    }

    fn add_labelled(&self, text: &mut String, label: &str, prose: &str) {
        let mut wrapped = String::new();
        wrap(&mut wrapped, prose, "", self.audience.width.saturating_sub(LABELS + 2));
        for (label, line) in [label].into_iter().chain(std::iter::repeat("")).zip(wrapped.lines()) {
            let _ = writeln!(text, "  {label:<LABELS$}{line}");
        }
    }

    /// Adds a note or a merged finding as an item of a list.
    fn add_short_form(&self, text: &mut String, finding: &Weakness) {
        let doubt =
            finding.doubt.as_ref().filter(|_| finding.level == Level::Note).map(words::doubt).unwrap_or_default();
        let prose = format!("{}: {} {doubt}", finding.id, words::description(self.review, finding));

        let mut wrapped = String::new();
        wrap(&mut wrapped, &prose, "", self.audience.width.saturating_sub(4));
        for (mark, line) in ["-"].into_iter().chain(std::iter::repeat(" ")).zip(wrapped.lines()) {
            let _ = writeln!(text, "  {mark} {line}");
        }
    }

    pub(crate) fn add_remarks(&self, text: &mut String) {
        let review = self.review;
        let mut sentences = Vec::from_iter(words::expected_outages(review));
        sentences.extend(review.remarks.iter().map(|remark| words::remark(review, remark)));

        let mut unaffordable = 0_usize;
        for report in &review.experiments {
            match &report.obstacle {
                None | Some(Obstacle::NoEffect | Obstacle::Needless | Obstacle::Interrupted) => {}
                Some(Obstacle::Budget) => unaffordable += 1,
                Some(it) => sentences.push(format!(
                    "Not tested: {}; {}.",
                    words::trigger(&report.experiment, false),
                    words::obstacle(it)
                )),
            }
        }
        if unaffordable > 0 {
            let left_out = counted(unaffordable, "experiment");
            sentences.push(format!("The budget left out {left_out}; --events {} makes all.", review.events_needed));
        }
        sentences.iter().for_each(|sentence| wrap(text, sentence, "", self.audience.width));
    }

    fn add_ending(&self, text: &mut String) {
        let review = self.review;
        let paint = self.paint();
        let open =
            review.findings.iter().filter(|finding| finding.is_open() && finding.merged_into.is_none()).count();
        let has_accepted =
            review.findings.iter().any(|finding| finding.is_accepted && finding.level == Level::Weakness);

        let none = if has_accepted { "No weakness but the accepted" } else { "No weakness" };
        let verdict = match open {
            0 if review.is_conclusive() => format!("{}  {none}", paint.green("HOLDS")),
            0 => format!("{}  {none} is confirmed", paint.yellow("INCONCLUSIVE")),
            _ => format!("{}  {}", paint.red("REFUTED"), words::weaknesses(open)),
        };
        let made = review.experiments.iter().filter(|report| report.was_made()).count();
        let _ = writeln!(
            text,
            "{verdict} in {}, after {:.1}s.",
            counted(made, "experiment"),
            self.elapsed.as_secs_f64(),
        );

        let has_processes = self.review.facts.services.iter().any(|it| it.declaration.external().is_some());
        if open > 0 && !has_processes {
            let _ = writeln!(text, "repair:   {} --repair repaired.json", typed(self.audience, "weaknesses", None));
        }
        if open > 0 && self.folder.is_none() {
            let _ = writeln!(text, "keep:     {} --out found", typed(self.audience, "weaknesses", None));
        }
    }
}

/// Draws a curve with the fault in brackets. A step without requests is a dot.
fn sparkline(curve: &Curve) -> String {
    let steps_per_column = curve.good.len().div_ceil(COLUMNS).max(1);
    let draw = |steps: &[Option<f64>]| String::from_iter(steps.chunks(steps_per_column).map(column));
    let Some(fault) = &curve.fault else { return draw(&curve.good) };

    let [start, end] =
        [fault.start, fault.end].map(|at| (at - curve.from).as_nanos().div_ceil(curve.step.as_nanos()) as usize);
    format!("{}[{}]{}", draw(&curve.good[..start]), draw(&curve.good[start..end]), draw(&curve.good[end..]))
}

fn column(steps: &[Option<f64>]) -> char {
    match steps.iter().flatten().count() {
        0 => '·',
        count => BLOCKS[(7.0 * steps.iter().flatten().sum::<f64>() / count as f64 + 0.1) as usize],
    }
}
