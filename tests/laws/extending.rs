//! A file that extends another is the same scenario as the file written out.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{for_all, shared};
use crate::support::{self, document, read, read_document};

/// Returns the pointer to a random value within a top-level field.
fn pointer_into(file: &Json, field: &str, draws: &mut SplitMix64) -> String {
    let mut pointer = format!("/{field}");
    while draws.below(5) > 0 {
        let tokens: Vec<_> = match file.pointer(&pointer) {
            Some(Json::Object(fields)) => fields.keys().map(|key| partita_scenario::escaped(key)).collect(),
            Some(Json::Array(items)) => (0..items.len()).map(|index| index.to_string()).collect(),
            _ => Vec::new(),
        };
        let Some(token) = draws.pick(&tokens) else { break };
        pointer = format!("{pointer}/{token}");
    }
    pointer
}

#[test]
fn a_child_that_restores_the_values_of_a_spoilt_base_has_its_digest() {
    for_all(|file| {
        let whole = read(file);
        let mut draws = SplitMix64::new(whole.seed);
        let mut base = file.clone();
        base["surplus"] = json!([1, 2]);
        let mut child =
            json!({ "version": 1, "title": file["title"], "extends": "base.json", "set": { "/surplus": null } });

        for field in
            ["network", "services", "clients", "faults", "duration"].into_iter().filter(|it| file.get(it).is_some())
        {
            let pointer = pointer_into(file, field, &mut draws);
            let value = std::mem::replace(base.pointer_mut(&pointer).expect("a value"), json!({ "spoilt": "é" }));
            if draws.below(3) == 0 {
                child[field] = file[field].clone();
            } else {
                child["set"][pointer] = value;
            }
        }

        let load = |_: &str, name: &str| Ok((name.to_owned(), base.to_string().into_bytes()));
        let extended = read_document(&document(&child).flattened(&load).expect("a base"));
        assert_eq!(support::run(&extended, extended.seed).digest().value(), shared(file).digest().value());
        true
    });
}
