//! The rows of `partita why` for a weakness, each with what the other experiments say of it.

use std::fmt::Write as _;

use serde_json::{Value, json};

use crate::check::counted;
use crate::check::finding::Text;
use crate::explore::remedies::{Edit, InsufficientChange, Remedy, ReviewedRemedies};
use crate::explore::weaknesses::{Level, Recheck, Weakness};
use crate::report::audience::{Audience, shell_word, typed, wrap};
use crate::report::price::price_words;
use crate::report::remedies::{
    changes_words, edits_document, effort_words, evidence_words, harm_words, remedies_document, seeds_words,
};
use crate::report::repairs::pattern;
use crate::report::values::integer;
use crate::report::visible::Paint;
use crate::report::why::{Label, Row, SearchReport, add_commands, compare_command, with_edits};

use super::words;

pub(crate) struct WeaknessRepairs<'a> {
    pub(crate) result: &'a ReviewedRemedies,
    /// The commands for the file of the finding.
    pub(crate) file: &'a Audience<'a>,
    /// The commands for its design.
    pub(crate) design: &'a Audience<'a>,
}

impl WeaknessRepairs<'_> {
    pub(crate) fn report(&self) -> SearchReport {
        let ReviewedRemedies { found, rechecks, insufficient, .. } = self.result;
        let mut text = String::new();
        let mut document = remedies_document(found);
        wrap(&mut text, &seeds_words(found, false), "  ", self.file.width);
        if let Some(control) = &found.control {
            add_commands(&mut document["muted"], &compare_command(self.file, found, &control.edits, None));
        }

        for (place, (remedy, recheck)) in found.remedies.iter().zip(rechecks).enumerate() {
            self.add_remedy(remedy, recheck, &mut text, &mut document["remedies"][place]);
        }
        document["closest"] = insufficient.iter().map(|change| self.add_insufficient(change, &mut text)).collect();

        self.add_closing(&mut text, &mut document);
        SearchReport { text: Paint(self.file.colour).finish(&text), document, is_interrupted: found.end.is_none() }
    }

    fn review_command(&self, edits: &[Edit]) -> String {
        with_edits(self.design, "weaknesses", "--set", edits)
    }

    fn add_remedy(&self, remedy: &Remedy, recheck: &Recheck, text: &mut String, document: &mut Value) {
        let found = &self.result.found;
        let opened = Text::list(recheck.opened().map(|finding| finding.id.to_string()), 3);
        let of_price = Some(harm_words(&remedy.harms, &remedy.price)).filter(|harms| !harms.is_empty());
        let harms =
            Vec::from_iter(of_price.into_iter().chain((!opened.is_empty()).then(|| format!("opens {opened}"))))
                .join("; ");

        // The other edits allow the fault of the finding to miss, and the design has no such fault.
        let design_edits =
            Vec::from_iter(remedy.edits.iter().filter(|edit| !edit.pointer.starts_with("/faults")).cloned());
        let row = Row {
            label: Label::of_passed(harms.clone(), remedy.is_confirmed),
            changes: &remedy.changes,
            facts: vec![
                evidence_words(found, remedy),
                self.review_words(recheck),
                format!("price: {}", price_words(&remedy.price)),
            ],
            command: self.review_command(&design_edits),
        };
        row.print(text, self.file);

        document["command"] =
            format!("{} --price", compare_command(self.file, found, &remedy.edits, remedy.only_seed)).into();
        document["design_edits"] = edits_document(&design_edits).into();
        document["design_command"] = row.command.into();
        document["review"] = review_document(recheck);
        document["harm_words"] = harms.into();
        if let Some(harms) = document["harms"].as_array_mut().filter(|_| !opened.is_empty()) {
            harms.push(json!("opens_weakness"));
        }
    }

    fn review_words(&self, recheck: &Recheck) -> String {
        let review = &recheck.review;
        let target = &self.result.target;
        if let Some(unclear) = review.findings.iter().find(|finding| finding.level == Level::Unclear) {
            return format!("unclear: {}", finding_words(recheck, unclear));
        }

        let made = review.experiments.iter().filter(|report| !report.is_missing()).count();
        let experiments = counted(review.experiments.len(), "experiment");
        let scope =
            if review.is_conclusive() { format!("all {experiments}") } else { format!("{made} of {experiments}") };
        let passed = format!("in {scope}, \"{}\" has no weakness of {}", target.part, target.question.name());
        match recheck.opened().next() {
            Some(opened) => format!("{passed}, but there is {}", finding_words(recheck, opened)),
            None => passed,
        }
    }

    fn add_insufficient(
        &self,
        InsufficientChange { changes, edits, recheck }: &InsufficientChange,
        text: &mut String,
    ) -> Value {
        let remaining = recheck.remaining().map(|finding| finding_words(recheck, finding)).unwrap_or_default();
        let evidence = format!("with the waits of the original design, it leaves {remaining}");
        let row = Row {
            label: Label::NotEnough,
            changes,
            facts: vec![evidence.clone()],
            command: self.review_command(edits),
        };
        row.print(text, self.file);

        let seed = recheck.review.seed;
        json!({
            "change": changes_words(changes),
            "edits": edits_document(edits),
            "seed": integer(seed),
            "checks": [],
            "undecided": false,
            "evidence_words": evidence,
            "review": review_document(recheck),
            "command": compare_command(self.file, &self.result.found, edits, Some(seed)),
            "design_edits": edits_document(edits),
            "design_command": row.command,
        })
    }

    fn add_closing(&self, text: &mut String, document: &mut Value) {
        let ReviewedRemedies { target, found, rechecks, needs_another_kind, redesign, .. } = self.result;
        let verdict = match found.remedies.first().zip(rechecks.first()) {
            None => "No remedy was found. ",
            Some((best, recheck)) if !best.harms.is_empty() || recheck.opened().next().is_some() => {
                "Only trade-offs were found. "
            }
            Some(_) => "",
        };
        let effort = format!("{verdict}{}", effort_words(found.tried, found.runs, found.end));

        let (closing, command) = match redesign.map(pattern) {
            _ if *needs_another_kind => {
                let advice = format!(
                    "No setting repairs this, because the kind of \"{}\" has no replicas. It needs a replicated store, such as \
                     `primary_replica` with `failover`, or `raft`. To take the risk instead, accept it:",
                    target.part
                );
                (advice, Some(format!("{} --accept {target}", typed(self.design, "weaknesses", None))))
            }
            Some((name, reason)) => {
                let command = format!("{} run {name}", shell_word(self.file.program));
                (format!("{effort} {reason} The bundled scenario {name} shows it."), Some(command))
            }
            None => (effort, None),
        };

        text.push('\n');
        wrap(text, &closing, "", self.file.width);
        command.iter().for_each(|command| _ = writeln!(text, "  {command}"));
        document["closing_words"] = closing.into();
        document["pattern"] = json!(redesign.map(|redesign| pattern(redesign).0));
        document["accept"] = json!(needs_another_kind.then(|| target.to_string()));
    }
}

fn finding_words(recheck: &Recheck, finding: &Weakness) -> String {
    format!("{}: {}", finding.id, words::description(&recheck.review, finding))
}

fn review_document(recheck: &Recheck) -> Value {
    json!({
        "experiments": recheck.review.experiments.len(),
        "remaining": recheck.remaining().map(|finding| finding.id.to_string()),
        "opened": Value::from_iter(recheck.opened().map(|finding| finding.id.to_string())),
    })
}
