//! A file without the alternatives that one point of its sweep does not need. Each point is read as a file of its own, so with all
//! variants and grid values in it, the time for a sweep would be quadratic in their number.

use std::collections::BTreeMap;

use serde_json::Value;

use partita_kernel::Gather;

use crate::reader::document::Document;
use crate::reader::tree::{Tree, TreeValue};

#[doc(hidden)]
impl Document {
    /// Returns a function that takes the values of a point, as pointers and JSON texts. Its result is this document without the sweep
    /// and the other variants; the values are not yet set in it. Its lines may have other numbers than in the file.
    pub fn narrower(&self) -> impl Fn(&[(String, String)]) -> Self + '_ {
        let emptied = |document: &Self, field: &str| {
            let emptied = document.tree().pointer(field).and_then(|_| document.set(field, "{}").ok());
            emptied.unwrap_or_else(|| document.clone())
        };
        let without_sweep = emptied(self, "/sweep");
        let without_variants = emptied(&without_sweep, "/variants");
        let variants: BTreeMap<&str, &Tree> = match self.tree().get("variants").map(|variants| &variants.node) {
            Some(TreeValue::Object(members)) => members.iter().map(|it| (it.key.as_str(), &it.value)).gather(),
            _ => BTreeMap::new(),
        };
        let own_label = self.tree().get("variant").map(Tree::to_value);
        move |values| {
            let set_label = values.iter().rfind(|(pointer, _)| pointer == "/variant");
            let label = set_label.map_or(own_label.clone(), |(_, json)| serde_json::from_str(json).ok());
            let changes_variants = values.iter().any(|(pointer, _)| pointer.starts_with("/variants"));
            let narrowed = match label {
                _ if changes_variants => None,
                None => Some(without_variants.clone()),
                // The error for an unknown label lists all variants.
                Some(label) => label.as_str().and_then(|label| {
                    let text = &self.source().text[variants.get(label)?.span.clone()];
                    without_variants.set("/variants", &format!("{{{}: {text}}}", Value::from(label))).ok()
                }),
            };
            narrowed.unwrap_or_else(|| without_sweep.clone())
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_point_keeps_only_the_variant_that_it_needs() {
        let all = json!({ "a": { "n": 1 }, "b\"": { "n": 2 } });
        let narrowed = |own: Option<&str>, values: &[(&str, &str)]| {
            let mut file = json!({ "sweep": { "repeat": 3 }, "variants": all });
            own.into_iter().for_each(|label| file["variant"] = label.into());
            let values: Vec<_> = values.iter().map(|&(pointer, json)| (pointer.into(), json.into())).collect();
            let narrowed: Value =
                Document::from_value("a.json", &file).unwrap().narrower()(&values).tree().to_value();
            assert_eq!(narrowed["sweep"], json!({}));
            narrowed["variants"].clone()
        };
        assert_eq!(narrowed(None, &[("/seed", "1")]), json!({}));
        assert_eq!(narrowed(Some("a"), &[]), json!({ "a": { "n": 1 } }));
        assert_eq!(narrowed(Some("a"), &[("/variant", r#""b\"""#)]), json!({ "b\"": { "n": 2 } }));
        assert_eq!(narrowed(None, &[("/variant", r#""c""#)]), all);
        assert_eq!(narrowed(Some("a"), &[("/variants/a/n", "5")]), all);
    }
}
