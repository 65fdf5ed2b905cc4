//! The expectations about real processes, which only a registry with processes knows.

use partita_check::finding::Finality;

use crate::model::descriptor::{
    Descriptor, JudgedBy, LoadEffect, NeededEvidence, PerEndpoint, RestsOn, Scope, WorkEffect,
};
use crate::model::registry::Registry;
use crate::reader::input::{self, count, list, object, text};

const SCRIPT: &str = "script";
const EXITS: &str = "exits";
const TEST_PASSES: &str = "test_passes";
const ASSERTIONS: &str = "assertions";

fn of_processes(name: &str, judged_by: JudgedBy) -> Descriptor {
    Descriptor {
        name: name.to_owned(),
        scope: Scope::Service,
        has_phases: false,
        per_endpoint: PerEndpoint::Never,
        is_per_replica: false,
        depends_on_load: false,
        rests_on: RestsOn::State,
        work_effect: WorkEffect::None,
        load_effect: LoadEffect::None,
        traits: Default::default(),
        needs: NeededEvidence::default(),
        judged_by,
    }
}

fn message(text: String) -> Result<String, String> {
    if text.trim().is_empty() {
        return Err("write the whole message of an assertion, such as \"the books balance\"".to_owned());
    }
    Ok(text)
}

#[doc(hidden)]
impl Registry {
    /// Adds the expectations about real processes.
    #[must_use]
    pub fn with_scripts(self) -> Self {
        let script = text().spanned().map(|name| Descriptor {
            work_effect: WorkEffect::Unbounded,
            ..of_processes(SCRIPT, JudgedBy::Script(name))
        });
        let script_doc = "The name of a check of the program in `of`. It runs on each live replica at the end, and prints violations.";

        let limit = object(|fields| {
            fields.required("at_most", "The largest number of exits.", count(0..=1_000_000_u64).spanned())
        });
        let exits = limit.map(|at_most| Descriptor {
            depends_on_load: at_most.value > 0,
            ..of_processes(EXITS, JudgedBy::Exits(at_most))
        });
        let exits_doc = "A limit on the exits of the real processes in `of`, with any code. A crash is no exit.";

        let test = text().spanned().map(|name| Descriptor {
            work_effect: WorkEffect::Unbounded,
            ..of_processes(TEST_PASSES, JudgedBy::Test(name))
        });
        let test_doc = "The name of a command in the folder `tests` of the program in `of`. It has to pass again after the faults.";

        let may_miss = object(|fields| {
            let doc = "The messages of the `always` assertions that need not be reached. Any other one is a doubt until it is.";
            fields.maybe("may_miss", doc, list(text().try_map(message)))
        });
        let assertions = may_miss.map(|may_miss| Descriptor {
            scope: Scope::AllClients,
            traits: Finality::Irrevocable.into(),
            ..of_processes(ASSERTIONS, JudgedBy::Assertions { may_miss: may_miss.unwrap_or_default() })
        });
        let assertions_doc = "No assertion of an SDK of Antithesis fails, and no command of a test template.";

        self.with_described(input::kind(SCRIPT, script_doc, script))
            .with_described(input::kind(EXITS, exits_doc, exits))
            .with_described(input::kind(TEST_PASSES, test_doc, test))
            .with_described(input::kind(ASSERTIONS, assertions_doc, assertions))
    }
}
