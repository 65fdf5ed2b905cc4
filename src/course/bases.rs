//! The loading of the base that a scenario names in `extends`.

use std::path::Path;

use partita_scenario::{Document, Problems, closest};

use super::bundled;

/// Writes out the bases of a scenario that is no file itself, and can therefore extend only a bundled one.
#[cfg(any(feature = "cli", feature = "playground"))]
pub(crate) fn with_bundled_base(document: Document) -> Result<Document, Problems> {
    with_bases(document, |_| Err("only a bundled scenario can be extended here, and no file".to_owned()))
}

/// Writes out the bases of a scenario, whose name is its path. The ending alone tells a file from a bundled name, so that a stray file
/// cannot take the place of a bundled scenario.
pub(crate) fn with_bases(
    document: Document,
    read: impl Fn(&Path) -> Result<Vec<u8>, String>,
) -> Result<Document, Problems> {
    document.flattened(&|extending, base| {
        if Path::new(base).extension().is_some_and(|ending| ending.eq_ignore_ascii_case("json")) {
            let path = Path::new(extending).parent().unwrap_or(Path::new("")).join(base);
            let bytes = read(&path)?;
            return Ok((path.display().to_string(), bytes));
        }

        let found = bundled::find(base).ok_or_else(|| unknown_name(base))?;
        Ok((found.name.to_owned(), found.text.as_bytes().to_vec()))
    })
}

fn unknown_name(base: &str) -> String {
    let hint = match closest(base, bundled::SCENARIOS.iter().map(|bundled| bundled.name)) {
        Some(near) => format!("did you mean \"{near}\"?"),
        None => "the path of a file has to end in `.json`".to_owned(),
    };
    format!("no bundled scenario is named \"{base}\"; {hint}")
}
