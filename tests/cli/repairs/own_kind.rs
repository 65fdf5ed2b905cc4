//! The repair of a user's kind, which promises nothing and whose causes name no setting.

use partita::prelude::*;
use partita::scenario::input::boolean;
use serde_json::{Value as Json, json};

use super::first_remedy;
use crate::support::{Folder, Fragile, run_in_process};

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_panic_and_a_failure_of_liveness_take_one_change_each() {
    let registry = Registry::standard().with("fragile", "It fails after a restart.", 1..=1, |fields| {
        let survives = fields.optional("survives", "Whether it may crash.", boolean(), true);
        let checks = fields.optional("checks", "Whether it checks its log.", boolean(), false);
        let resumes = fields.optional("resumes", "Whether it answers again.", boolean(), false);
        Some(Fragile { checks: checks?, resumes: resumes?, survives: survives?, is_restarted: false })
    });
    let design = json!({
        "version": 1, "title": "Fragile", "duration": "1s", "services": { "db": { "fragile": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "liveness": { "within": "5s" } }] },
    });
    let folder = Folder::new("repairs-own-kind").with("a.json", design.to_string());
    let [design, kept] = ["a.json", "b.json"].map(|name| folder.path(name).display().to_string());

    let (_, story, _) = run_in_process(&registry, &["hunt", &design, "--out", &kept]);
    assert!(story.starts_with("REFUTED (crash)"), "{story}");
    let (_, report, _) = run_in_process(&registry, &["why", &kept, "--format", "json"]);
    let found = serde_json::from_str::<Json>(&report).expect("JSON")["search"].take();

    assert_eq!(first_remedy(&found), "/services/db/fragile/checks=true /services/db/fragile/resumes=true");
    assert_eq!(json!([found["remedies"][0]["guaranteed"], found["remedies"][0]["seeds"]]), json!([false, 1_000]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_trial_that_panics_outside_the_nodes_is_reported() {
    let registry = Registry::standard().with("fragile", "It cannot resume.", 1..=1, |fields| {
        let resumes = fields.optional("resumes", "Whether it answers again.", boolean(), false)?;
        Some(Unfinished(Fragile { checks: true, resumes, survives: true, is_restarted: false }))
    });
    let file = json!({
        "version": 1, "title": "Fragile", "duration": "5s", "services": { "db": { "fragile": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
        "faults": [{ "restart": { "where": ["db-0"], "at": "1s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "90%" } }] },
    });
    let folder = Folder::new("repairs-panicking-trial");
    let path = folder.write("a.json", file.to_string()).path("a.json").display().to_string();

    let (code, report, _) = run_in_process(&registry, &["why", &path]);
    assert_eq!(code, 1);
    assert!(report.contains("The first panic: resuming is not written yet"), "{report}");
}

/// A kind that panics while a run with `resumes` is set up.
#[derive(Clone)]
struct Unfinished(Fragile);

impl Protocol for Unfinished {
    type Node = Fragile;

    fn node(&self, birth: Birth) -> Fragile {
        self.0.node(birth)
    }

    fn order(&self) -> Option<Box<dyn partita::host::Watch<Fragile>>> {
        assert!(!self.0.resumes, "resuming is not written yet");
        None
    }
}
