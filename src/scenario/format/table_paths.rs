//! The paths of tables in a scenario that is used from another folder.

use std::collections::BTreeMap;

use partita_kernel::Gather;

use crate::format::parameters::{members, substitute, tables_in};
use crate::format::tables::file_of;
use crate::reader::document::Document;
use crate::reader::parse::parse;
use crate::reader::problem::quoted;
use crate::reader::tree::{Tree, TreeValue};

/// The endings by which a value of a parameter or of a sweep is taken for the name of a table.
const ENDINGS: [&str; 4] = [".csv", ".tsv", ".txt", ".dat"];

#[doc(hidden)]
impl Document {
    /// Returns the document with a folder put in front of the relative names of its tables, for a file that extends it from elsewhere.
    pub fn with_tables_in(mut self, folder: &str) -> Result<Self, String> {
        let (tree, _) = substitute(&self, &mut self.problems());
        let tables = tables_in(&tree);
        let mut names: Vec<_> =
            tables.iter().filter_map(|table| file_of(tree.pointer(&table.pointer)?)).cloned().collect();
        let written = |name: &Tree| parse(&self.source().text[name.span.clone()]).ok().map(|tree| tree.node);

        // In a name such as "data/${day}", a parameter is only a part of the path.
        if !names.is_empty() && names.iter().all(|name| written(name).as_ref() == Some(&name.node)) {
            names.extend(self.names_of_tables_in(&["parameters", "sweep", "variants"]));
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

    fn names_of_tables_in(&self, fields: &[&str]) -> Vec<Tree> {
        let mut names = Vec::new();
        let mut open: Vec<_> = fields.iter().filter_map(|field| self.tree().get(field)).collect();
        while let Some(tree) = open.pop() {
            match &tree.node {
                TreeValue::Text(name) if ENDINGS.iter().any(|it| name.to_ascii_lowercase().ends_with(it)) => {
                    names.push(tree.clone());
                }
                TreeValue::List(items) => open.extend(items),
                _ => open.extend(members(Some(tree)).iter().map(|member| &member.value)),
            }
        }
        names
    }
}
