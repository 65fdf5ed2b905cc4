//! The report of `partita weaknesses --repair`, as text, as JSON and as a section of the page.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_advice::remedies::design::{AppliedRepair, Choice, RepairedDesign, WholePrice};
use partita_advice::weaknesses::{Level, Review, WeaknessId};
use partita_check::counted;

use super::audience::{Audience, typed, wrap};
use super::price::add_price;
use super::remedies::changes::changes_words;
use super::remedies::closing::pattern;
use super::remedies::harms::strain_words;
use super::remedies::json::edits_document;
use super::remedies::techniques::{assumption, headline};
use super::remedies::whole::{RepairWords, edits_of, precaution_words, repair_price_words, whole_price_words};
use super::values::integer;
use super::visible::Paint;
use super::weaknesses::page::markup::{paragraph, prose, section};
use super::weaknesses::{ReviewText, review_document, words};
use super::why::with_edits;

pub struct RepairReport<'a> {
    pub result: &'a RepairedDesign,
    /// The review of the repaired design. Its commands name the written file.
    pub review: ReviewText<'a>,
    pub is_written: bool,
    pub is_interrupted: bool,
}

impl RepairReport<'_> {
    const fn words(&self) -> RepairWords<'_> {
        RepairWords { result: self.result, is_interrupted: self.is_interrupted }
    }

    pub fn text(&self) -> String {
        let result = self.result;
        let audience = self.review.audience;
        let paint = Paint(audience.colour);

        let mut text = match (result.repairs.len(), self.is_written) {
            (0, true) => format!("No repair was made, so {} has the same design.\n", audience.scenario),
            (0, false) => "No repair was made.\n".to_owned(),
            (count, true) => format!("{}, written to {}\n", counted(count, "repair"), audience.scenario),
            (count, false) => format!("{}, NOT written\n", counted(count, "repair")),
        };

        let mut said = BTreeSet::new();
        for repair in &result.repairs {
            let _ = writeln!(text, "\n  {}", paint.bold(&headline(&repair.measure)));
            for line in self.words().details(repair, &mut said) {
                wrap(&mut text, &line, "    ", audience.width);
            }
            if repair.precaution.is_some() && self.is_written {
                let _ = writeln!(text, "    without it: {}", self.command_without(repair));
            }
        }

        self.add_prices(&mut text);
        self.add_decisions(&mut text);
        self.add_open(&mut text);
        self.add_warnings(&mut text);
        self.review.add_notes(&mut text);
        text.push('\n');
        text += &self.review.answers();
        text.push('\n');
        self.review.add_remarks(&mut text);
        self.add_ending(&mut text);
        paint.finish(&text)
    }

    /// Returns the command that reviews the repaired file without one of its repairs.
    fn command_without(&self, repair: &AppliedRepair) -> String {
        with_edits(self.review.audience, "weaknesses", "--set", &repair.undo)
    }

    fn add_prices(&self, text: &mut String) {
        if !self.result.prices.is_empty() {
            *text += "\nthe price of all repairs, from your file to the new one\n\n";
        }
        for price in &self.result.prices {
            wrap(text, &whole_price_words(price), "  ", self.review.audience.width);
            if self.is_written {
                let _ = writeln!(text, "    {}", self.price_command(price));
            }
        }
    }

    /// Returns the command that measures the repaired file for a price. With the name of the original, it measures that.
    fn price_command(&self, price: &WholePrice) -> String {
        let seed = self.result.before.seed.to_string();
        let options = ["--seed", &seed, "--details"];
        with_edits(&Audience { options: &options, ..*self.review.audience }, "run", "--set", &price.edits)
    }

    fn add_warnings(&self, text: &mut String) {
        if !self.result.warnings.is_empty() {
            *text += "\nleft alone, because no repair needed it\n";
        }
        for warning in &self.result.warnings {
            wrap(text, &warning_words(warning), "  ", self.review.audience.width);
        }
    }

    fn add_decisions(&self, text: &mut String) {
        let audience = self.review.audience;
        if !self.result.decisions.is_empty() {
            *text += "\nyours to decide\n";
        }

        for decision in &self.result.decisions {
            let _ = writeln!(text, "\n  {}", Paint(audience.colour).bold(&ids(&decision.findings).join(", ")));
            wrap(text, &self.words().decision_words(decision), "    ", audience.width);
            if !edits_of(decision).is_empty() {
                let _ =
                    writeln!(text, "    try:    {}", with_edits(audience, "weaknesses", "--set", edits_of(decision)));
            }
            let _ = writeln!(text, "    accept: --accept {}", ids(&decision.findings).join(" --accept "));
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
                wrap(text, &self.words().open_words(open), "  ", self.review.audience.width);
                let _ = writeln!(text, "  accept: --accept {}", open.id);
            }
        }
    }

    fn add_ending(&self, text: &mut String) {
        let result = self.result;
        let audience = self.review.audience;
        let paint = Paint(audience.colour);

        if let Some(words) = self.words().contradiction_words() {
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

    pub fn document(&self) -> Value {
        let result = self.result;
        let decisions = result.decisions.iter().map(|decision| {
            json!({
                "findings": ids(&decision.findings),
                "description": self.words().decision_words(decision),
                "edits": edits_document(edits_of(decision)),
                "pattern": if let Choice::Redesign(redesign) = &decision.choice { pattern(redesign) } else { None },
            })
        });
        let open = result
            .open
            .iter()
            .map(|it| json!({ "finding": it.id.to_string(), "description": self.words().open_words(it) }));

        let mut document = review_document(&result.after, self.review.audience.scenario);
        if result.exit_code() != result.after.exit_code() {
            document["verdict"] = "inconclusive".into();
        }
        document["written"] = self.is_written.into();
        document["edits"] = edits_document(&result.edits).into();
        document["repairs"] = result.repairs.iter().map(|repair| self.repair_document(repair)).collect();
        document["prices"] = result.prices.iter().map(|price| self.price_document(price)).collect();
        document["left_alone"] = result.warnings.iter().map(warning_words).collect();
        document["decisions"] = decisions.collect();
        document["open"] = open.collect();
        document["before"] = summary_document(&result.before);
        document["second_seed"] = result.second.as_deref().map(summary_document).into();
        document["effort"] =
            json!({ "reviews": result.reviews, "runs": result.spent.runs, "events": result.spent.events });
        document
    }

    fn repair_document(&self, repair: &AppliedRepair) -> Value {
        let precaution = precaution_words(repair).map(|reason| {
            json!({ "reason_words": reason, "command": self.is_written.then(|| self.command_without(repair)) })
        });

        let mut document = json!({
            "description": headline(&repair.measure),
            "change": changes_words(&repair.changes),
            "findings": ids(&repair.findings),
            "notes": Value::from_iter(BTreeSet::from_iter(repair.changes.iter().filter_map(|it| it.note.as_deref()))),
            "precaution": precaution,
            "assumes": assumption(&repair.measure.technique),
        });
        add_price(&mut document, &repair.price);
        if let Some(words) = repair_price_words(&repair.price, repair) {
            document["price_words"] = words.into();
        }
        document
    }

    fn price_document(&self, price: &WholePrice) -> Value {
        let mut document = json!({
            "condition_words": strain_words(price.strain.as_ref()),
            "edits": edits_document(&price.edits),
            "command": self.is_written.then(|| self.price_command(price)),
        });
        add_price(&mut document, &price.price);
        document
    }

    /// Returns the sections that the page of the review gets.
    pub fn html(&self) -> String {
        let RepairedDesign { repairs, prices, decisions, .. } = self.result;

        let mut html = self
            .words()
            .contradiction_words()
            .map(|it| section("second-seed", "Another seed disagrees", &paragraph(&it)))
            .unwrap_or_default();
        let mut said = BTreeSet::new();
        if !repairs.is_empty() {
            html += &section(
                "repairs",
                "Repairs",
                &list(repairs.iter().map(|it| item(&headline(&it.measure), &self.words().details(it, &mut said)))),
            );
            if !prices.is_empty() {
                let items = prices.iter().map(|it| format!("<li>{}</li>\n", prose(&whole_price_words(it))));
                html += &section("price", "The price of all repairs", &list(items));
            }
        }
        if !decisions.is_empty() {
            let items =
                decisions.iter().map(|it| item(&ids(&it.findings).join(", "), &[self.words().decision_words(it)]));
            html += &section("decisions", "Yours to decide", &list(items));
        }
        html
    }
}

fn ids(findings: &[WeaknessId]) -> Vec<String> {
    findings.iter().map(ToString::to_string).collect()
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

fn warning_words((says, help): &(String, Option<String>)) -> String {
    help.as_ref().map_or_else(|| says.clone(), |help| format!("{says}; {help}"))
}
