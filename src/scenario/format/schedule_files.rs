//! The names of the CSV files from which schedules take their rates.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::Gather;

use crate::format::parameters::{expand, members};
use crate::reader::document::Document;
use crate::reader::parse::parse;
use crate::reader::problem::quoted;
use crate::reader::tree::{Tree, TreeValue};

#[doc(hidden)]
impl Document {
    /// Returns the names of the files that the document's rate schedules refer to, and of the CSV files that its sweep,
    /// variants or controls may substitute for them.
    pub fn schedule_files(&self) -> BTreeSet<String> {
        let mut names = self.files_in_use();
        if !names.is_empty() {
            names.extend(self.csv_names_in(&["sweep", "variants", "controls"]));
        }
        names.iter().filter_map(|name| name.to_value().as_str().map(str::to_owned)).collect()
    }

    /// Returns the document with a folder put in front of the relative names of its schedules, for a file that extends it from elsewhere.
    pub fn with_schedules_in(mut self, folder: &str) -> Result<Self, String> {
        let mut names = self.files_in_use();
        let written = |name: &Tree| parse(&self.source().text[name.span.clone()]).ok().map(|tree| tree.node);

        // In a name such as "data/${day}", a parameter is only a part of the path.
        if names.iter().all(|name| written(name).as_ref() == Some(&name.node)) {
            names.extend(self.csv_names_in(&["parameters", "sweep", "variants"]));
        }

        let by_position = names.iter().map(|name| (name.span.start, (name.span.clone(), written(name))));
        let by_position: BTreeMap<_, _> = by_position.gather();
        for (span, name) in by_position.into_values().rev() {
            let Some(TreeValue::Text(name)) = name else { continue };
            let is_absolute = name.starts_with(['/', '\\']) || name.get(1..2) == Some(":");
            if !is_absolute && !folder.is_empty() {
                let origin = self.origins().find(&span);
                self = self.spliced(span, &[(&quoted(&format!("{folder}{name}")), origin)])?;
            }
        }
        Ok(self)
    }

    /// Returns the `file` of each schedule, with its parameters filled in.
    fn files_in_use(&self) -> Vec<Tree> {
        let expanded = expand(self, &mut self.problems());
        let clients = members(expanded.as_ref().map_or(self.tree(), |(tree, _)| tree).get("clients"));
        clients.iter().filter_map(|client| client.value.pointer("/arrivals/schedule/file")).cloned().collect()
    }

    fn csv_names_in(&self, fields: &[&str]) -> Vec<Tree> {
        let mut names = Vec::new();
        let mut open: Vec<_> = fields.iter().filter_map(|field| self.tree().get(field)).collect();
        while let Some(tree) = open.pop() {
            match &tree.node {
                TreeValue::Text(name) if name.to_ascii_lowercase().ends_with(".csv") => names.push(tree.clone()),
                TreeValue::List(items) => open.extend(items),
                _ => open.extend(members(Some(tree)).iter().map(|member| &member.value)),
            }
        }
        names
    }
}
