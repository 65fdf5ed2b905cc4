//! The report of `partita weaknesses --repair`, as text, as JSON and as a section of the page.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::{Value, json};

use crate::check::counted;
use crate::check::finding::Text;
use crate::explore::remedies::Edit;
use crate::explore::remedies::design::{AppliedRepair, Choice, Decision, OpenFinding, RepairedDesign};
use crate::explore::weaknesses::{Level, Review, WeaknessId};

use super::audience::{typed, wrap};
use super::price::{add_price, price_words};
use super::remedies::changes::changes_words;
use super::remedies::closing::{pattern, redesign_words};
use super::remedies::harms::regression_words;
use super::remedies::json::edits_document;
use super::remedies::techniques::{assumption, headline, price_under_faults};
use super::values::integer;
use super::visible::Paint;
use super::weaknesses::page::markup::{paragraph, prose, section};
use super::weaknesses::{ReviewText, review_document, words};
use super::why::with_edits;

pub(crate) struct RepairReport<'a> {
    pub(crate) result: &'a RepairedDesign,
    /// The review of the repaired design. Its commands name the written file.
    pub(crate) review: ReviewText<'a>,
    pub(crate) is_written: bool,
    pub(crate) is_interrupted: bool,
}

impl RepairReport<'_> {
    pub(crate) fn text(&self) -> String {
        let result = self.result;
        let audience = self.review.audience;
        let paint = Paint(audience.colour);

        let mut text = match (result.repairs.len(), self.is_written) {
            (0, true) => format!("No repair was made, so {} has the same design.\n", audience.scenario),
            (0, false) => "No repair was made.\n".to_owned(),
            (count, true) => format!("{}, written to {}\n", counted(count, "repair"), audience.scenario),
            (count, false) => format!("{}, NOT written\n", counted(count, "repair")),
        };

        let mut assumed = BTreeSet::new();
        for repair in &result.repairs {
            let _ = writeln!(text, "\n  {}", paint.bold(&headline(&repair.measure)));
            for line in self.details(repair, &mut assumed) {
                wrap(&mut text, &line, "    ", audience.width);
            }
        }

        self.add_decisions(&mut text);
        self.add_open(&mut text);
        self.review.add_notes(&mut text);
        text.push('\n');
        text += &self.review.answers();
        text.push('\n');
        self.review.add_remarks(&mut text);
        self.add_ending(&mut text);
        paint.finish(&text)
    }

    /// Returns the lines below the headline of a repair. An assumption is stated only once.
    fn details(&self, repair: &AppliedRepair, assumed: &mut BTreeSet<&'static str>) -> Vec<String> {
        let findings =
            repair.findings.iter().map(|id| match self.result.after.open_findings().any(|it| it.id == *id) {
                true => format!("a part of {id}"),
                false => id.to_string(),
            });

        let mut lines =
            vec![changes_words(&repair.changes), format!("repairs: {}", Text::list(findings, usize::MAX))];
        lines.extend(whole_price(repair).map(|words| format!("price: {words}")));
        if let Some(words) = assumption(&repair.measure.technique)
            && assumed.insert(words)
        {
            lines.push(format!("assumes: {words}"));
        }
        lines
    }

    fn add_decisions(&self, text: &mut String) {
        let audience = self.review.audience;
        if !self.result.decisions.is_empty() {
            *text += "\nyours to decide\n";
        }

        for decision in &self.result.decisions {
            let _ = writeln!(text, "\n  {}", Paint(audience.colour).bold(&ids(&decision.findings).join(", ")));
            wrap(text, &self.decision_words(decision), "    ", audience.width);
            if !edits_of(decision).is_empty() {
                let _ =
                    writeln!(text, "    try:    {}", with_edits(audience, "weaknesses", "--set", edits_of(decision)));
            }
            let _ = writeln!(text, "    accept: --accept {}", ids(&decision.findings).join(" --accept "));
        }
    }

    fn decision_words(&self, decision: &Decision) -> String {
        let review = &self.result.after;
        let first = review.findings.iter().find(|finding| decision.findings.contains(&finding.id));
        let harm = first.map(|finding| words::description(review, finding)).unwrap_or_default();

        match &decision.choice {
            Choice::Redesign(redesign) => format!("{harm} {}", redesign_words(redesign)),
            Choice::Offer { technique, changes, regression, .. } => {
                let catch = match (regression, assumption(technique)) {
                    (Some(regression), _) => format!(" It was not made, because {}.", regression_words(regression)),
                    (None, Some(words)) => format!(" It assumes that {words}."),
                    (None, None) => String::new(),
                };
                format!("{harm} This change prevents that: {}.{catch}", changes_words(changes))
            }
        }
    }

    fn add_open(&self, text: &mut String) {
        let RepairedDesign { after, open, .. } = self.result;
        let mut heading = "\nstill open\n";
        for finding in &after.findings {
            let open = open.iter().find(|open| open.id == finding.id);
            if open.is_none() && (finding.level != Level::Unclear || finding.is_accepted || self.is_interrupted) {
                continue;
            }

            let _ = writeln!(text, "{}", std::mem::take(&mut heading));
            self.review.add_finding(text, finding, false);
            if let Some(open) = open {
                wrap(text, &self.open_words(open), "  ", self.review.audience.width);
            }
        }
    }

    fn open_words(&self, open: &OpenFinding) -> String {
        let attempts = match (&open.obvious[..], open.tried) {
            _ if self.is_interrupted => "The search for its repair was interrupted.".to_owned(),
            (_, 0) => "No usual repair was tried for it.".to_owned(),
            ([], tried) => {
                format!("The search tried {}, and found none that removes it without harm.", counted(tried, "change"))
            }
            (obvious, tried) => format!(
                "Its scenario still fails after the first change that the search tried ({}). It tried {} in all.",
                changes_words(obvious),
                counted(tried, "change")
            ),
        };
        let is_new = self.result.before.findings.iter().all(|finding| finding.id != open.id);
        if is_new { format!("{attempts} The first review did not show this finding.") } else { attempts }
    }

    fn contradiction_words(&self) -> Option<String> {
        let seed = self.result.second.as_ref()?.seed;
        let listed = Text::list(self.result.contradictions().iter().map(ToString::to_string), usize::MAX);
        (!listed.is_empty()).then(|| format!("With --seed {seed}, the review also finds {listed}."))
    }

    fn add_ending(&self, text: &mut String) {
        let result = self.result;
        let audience = self.review.audience;
        let paint = Paint(audience.colour);

        if let Some(words) = self.contradiction_words() {
            wrap(text, &words, "", audience.width);
        }

        let verdict = match result.exit_code() {
            0 => paint.green("HOLDS"),
            1 => paint.red("REFUTED"),
            _ => paint.yellow("INCONCLUSIVE"),
        };
        let [before, after] = [&result.before, &result.after]
            .map(|review| review.open_findings().filter(|it| it.merged_into.is_none()).count());
        let _ = writeln!(
            text,
            "{verdict}  {} before and {after} now, after {} and {:.1}s.",
            words::weaknesses(before),
            counted(result.reviews, "review"),
            self.review.elapsed.as_secs_f64()
        );
        if self.is_written {
            let _ = writeln!(text, "review:   {}", typed(audience, "weaknesses", None));
        }
    }

    pub(crate) fn document(&self) -> Value {
        let result = self.result;
        let decisions = result.decisions.iter().map(|decision| {
            json!({
                "findings": ids(&decision.findings),
                "description": self.decision_words(decision),
                "edits": edits_document(edits_of(decision)),
                "pattern": if let Choice::Redesign(redesign) = &decision.choice { pattern(redesign) } else { None },
            })
        });
        let open =
            result.open.iter().map(|it| json!({ "finding": it.id.to_string(), "description": self.open_words(it) }));

        let mut document = review_document(&result.after, self.review.audience.scenario);
        if result.exit_code() != result.after.exit_code() {
            document["verdict"] = "inconclusive".into();
        }
        document["written"] = self.is_written.into();
        document["edits"] = edits_document(&result.edits).into();
        document["repairs"] = result.repairs.iter().map(repair_document).collect();
        document["decisions"] = decisions.collect();
        document["open"] = open.collect();
        document["before"] = summary_document(&result.before);
        document["second_seed"] = result.second.as_deref().map(summary_document).into();
        document["effort"] =
            json!({ "reviews": result.reviews, "runs": result.spent.runs, "events": result.spent.events });
        document
    }

    /// Returns the sections that the page of the review gets.
    pub(crate) fn html(&self) -> String {
        let RepairedDesign { before, repairs, decisions, .. } = self.result;
        let answers = words::asked_questions(before)
            .map(|(question, label)| format!("{label}: {}", before.answer(question).name().replace('_', " ")));
        let findings = before.open_findings().map(|it| item(&it.id.to_string(), &[words::description(before, it)]));
        let state = paragraph(&format!("The answers were {}.", Vec::from_iter(answers).join("; "))) + &list(findings);

        let mut html = self
            .contradiction_words()
            .map(|it| section("second-seed", "Another seed disagrees", &paragraph(&it)))
            .unwrap_or_default();
        let mut assumed = BTreeSet::new();
        if !repairs.is_empty() {
            html += &section(
                "repairs",
                "Repairs",
                &list(repairs.iter().map(|it| item(&headline(&it.measure), &self.details(it, &mut assumed)))),
            );
            html += &section("before", "Before the repairs", &state);
        }
        if !decisions.is_empty() {
            let items = decisions.iter().map(|it| item(&ids(&it.findings).join(", "), &[self.decision_words(it)]));
            html += &section("decisions", "Yours to decide", &list(items));
        }
        html
    }
}

fn ids(findings: &[WeaknessId]) -> Vec<String> {
    findings.iter().map(ToString::to_string).collect()
}

fn edits_of(decision: &Decision) -> &[Edit] {
    if let Choice::Offer { edits, .. } = &decision.choice { edits } else { &[] }
}

fn whole_price(repair: &AppliedRepair) -> Option<String> {
    let is_measured = !repair.price.costs.is_empty() || !repair.price.guarantees.is_empty();
    let mut parts = Vec::from_iter(is_measured.then(|| price_words(&repair.price)));
    parts.extend(price_under_faults(&repair.measure.technique).map(str::to_owned));
    parts.extend(repair.price_of_delay.as_ref().map(regression_words));
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn repair_document(repair: &AppliedRepair) -> Value {
    let mut document = json!({
        "description": headline(&repair.measure),
        "change": changes_words(&repair.changes),
        "findings": ids(&repair.findings),
        "assumes": assumption(&repair.measure.technique),
    });
    add_price(&mut document, &repair.price);
    if let Some(words) = whole_price(repair) {
        document["price_words"] = words.into();
    }
    document
}

fn summary_document(review: &Review) -> Value {
    let open = review.open_findings().map(|finding| finding.id.to_string());
    json!({ "seed": integer(review.seed), "weaknesses": Value::from_iter(open), "events": review.events })
}

fn item(title: &str, lines: &[String]) -> String {
    let lines: Vec<_> = lines.iter().map(|line| prose(line)).collect();
    format!("<li><strong>{}</strong><br>{}</li>\n", prose(title), lines.join("<br>"))
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("<ul class=\"notes\">\n{}</ul>\n", String::from_iter(items))
}
