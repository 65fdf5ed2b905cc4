//! The search for remedies of a scenario from the editor.

use std::cell::{Cell, RefCell};

use serde_json::{Value, json};

use partita_advice::remedies::{FailingFile, FollowedDesign, Inquirer, Inquiry, Redesign, Remedies, SearchBudget};
use partita_explore::Pool;
use partita_explore::needed_faults::NeededFaults;
use partita_explore::origin::Origin;
use partita_report::remedies_document;
use partita_scenario::{Document, Needs, Problems, Registry, Run, Scenario};

use super::request::EditorText;
use super::runs::simulate;

/// Searches for remedies, and tells the number of each trial and the result so far before it starts. For a kept failure it
/// searches the design. The result then has the text of that `design`, to which its edits refer.
///
/// WebAssembly cannot catch a panic. So the page repeats the request with the numbers of the trials that have `panicked`, and the
/// search, which is deterministic, passes over them.
pub(super) fn why(
    registry: &Registry,
    of: &EditorText,
    panicked: &[u64],
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let run = simulate(&document, &scenario, of.seed.unwrap_or(scenario.seed), Needs::CAUSES)?;
    if run.verdict.class().is_none() {
        return Ok(json!({ "verdict": run.verdict.name() }));
    }

    let design = Origin::of_unedited(&document).and_then(|origin| {
        let (document, scenario) = origin.read(&of.name, registry).ok()?;
        Some(FollowedDesign { origin, document, scenario })
    });
    let page = Page {
        design: design.as_ref().map(|it| &it.document),
        panicked,
        tell: RefCell::new(tell),
        trial: Cell::new(0),
    };
    let file = FailingFile { document: &document, scenario: &scenario, run, needed: Vec::new() };

    let pool = &Pool::new(1, [], || false);
    let inquiry =
        Inquiry { registry, pool, inquirer: &page, runs: None, events: SearchBudget::DEFAULT.events, avoided: &[] };
    let advice = inquiry.advice(&file, design.as_ref());
    Ok(json!({ "verdict": file.run.verdict.name(), "search": page.document(&advice.found, advice.is_of_design) }))
}

struct Page<'a> {
    design: Option<&'a Document>,
    panicked: &'a [u64],
    tell: RefCell<&'a mut dyn FnMut(Value)>,
    trial: Cell<u64>,
}

impl Page<'_> {
    fn document(&self, found: &Remedies, is_of_design: bool) -> Value {
        let mut search = remedies_document(found);
        search["panicked_runs"] = self.panicked.len().into();
        if is_of_design && let Some(design) = self.design {
            search["design"] = format!("{}\n", design.source().text).into();
        }
        if let Some(Redesign::ReplicatedKind(store)) = &found.redesign {
            search["unreplicated"] = json!(store);
        }
        search
    }
}

impl Inquirer for Page<'_> {
    fn examine(&self, scenario: &Scenario, seed: u64) -> Option<(Run, Vec<NeededFaults>)> {
        Some((simulate(self.design?, scenario, seed, Needs::CAUSES).ok()?, Vec::new()))
    }

    fn show_progress(&self, share: f64, runs: u64) {
        (self.tell.borrow_mut())(json!({ "spent": share, "runs": runs }));
    }

    fn approves_runs(&self) -> bool {
        true
    }

    fn approve(&self, share: f64, found: &Remedies, is_of_design: bool) -> bool {
        let trial = self.trial.replace(self.trial.get() + 1);
        (self.tell.borrow_mut())(
            json!({ "trial": trial, "spent": share, "search": self.document(found, is_of_design) }),
        );
        !self.panicked.contains(&trial)
    }
}
