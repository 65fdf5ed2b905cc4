//! The names that a scenario has for the labels of a table, such as `us_east_n_virginia` for "US East (N. Virginia)".

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Names {
    /// The names in the order of their first labels.
    pub(super) all: Vec<String>,
    /// The first label of each name, and its index.
    by_name: BTreeMap<String, (String, usize)>,
    by_label: BTreeMap<String, usize>,
}

impl Names {
    /// Returns the index of a label's name. Two labels may share one only if they differ in case alone.
    pub(super) fn index_of(&mut self, label: &str) -> Result<usize, String> {
        // Markdown sets the names of rows in bold.
        let label = label.trim_matches(['*', '`']);
        if let Some(&index) = self.by_label.get(label) {
            return Ok(index);
        }

        let name = name_of(label);
        let (first, index) = self.by_name.entry(name.clone()).or_insert_with(|| (label.to_owned(), self.all.len()));
        if !first.eq_ignore_ascii_case(label) {
            return Err(format!(
                "\"{first}\" and \"{label}\" would both get the name \"{name}\": rename one of them"
            ));
        }

        if *index == self.all.len() {
            self.all.push(name);
        }
        self.by_label.insert(label.to_owned(), *index);
        Ok(*index)
    }
}

/// Joins the words of a label with `_`, in lower case. A name has to begin with a letter, so it may get an `n` in front.
fn name_of(label: &str) -> String {
    let words =
        label.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c)).filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("_").to_ascii_lowercase();
    if name.starts_with(|c: char| c.is_ascii_lowercase()) { name } else { format!("n{name}") }
}
