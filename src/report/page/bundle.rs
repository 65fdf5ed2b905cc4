//! Turns a JavaScript module into a part of one script, in which all modules share their top-level names.
//!
//! This is no parser. It relies on the layout that Biome gives a file: an import or export starts in the first column, and ends with
//! the line that has its semicolon. A shared scope cannot rename, so `as` and `export default` are not supported.

/// The beginnings of the statements that only connect modules.
const LINKS: [&str; 3] = ["import ", "export {", "export *"];

/// Returns a module without its imports, its exports, and the comments that have lines of their own.
pub(super) fn plain_script(module: &str) -> String {
    let mut script = String::new();
    let mut is_in_link = false;

    for line in code_lines(module) {
        if is_in_link || LINKS.iter().any(|start| line.starts_with(start)) {
            let code = without_comments(line);
            debug_assert!(!code.contains(" as "), "the page's modules cannot rename: {line}");
            is_in_link = !code.contains(';');
            continue;
        }

        debug_assert!(!line.starts_with("export default "), "the page's modules export by name: {line}");
        script.push_str(line.strip_prefix("export ").unwrap_or(line));
        script.push('\n');
    }

    debug_assert!(!is_in_link, "an import or export lacks its semicolon");
    script
}

/// Returns the lines that are not only a comment or a part of one.
fn code_lines(module: &str) -> impl Iterator<Item = &str> {
    let mut is_in_comment = false;
    module.lines().filter(move |line| {
        let text = line.trim();
        let is_block =
            is_in_comment || (text.starts_with("/*") && text.find("*/").is_none_or(|end| end + 2 == text.len()));
        is_in_comment = is_block && !text.ends_with("*/");
        !is_block && !text.starts_with("//")
    })
}

/// Removes the comments from a line of an import or export.
fn without_comments(line: &str) -> String {
    let mut parts = line.split_once("//").map_or(line, |(code, _)| code).split("/*");
    let first = parts.next();
    first.into_iter().chain(parts.filter_map(|part| Some(part.split_once("*/")?.1))).collect()
}

#[cfg(test)]
mod tests {
    use super::plain_script;

    #[test]
    fn wrapped_imports_and_exports_are_removed() {
        let module = "\
import { one } from './one.js'; // A remark.
import {
    two, // As wide as one; no wider.
    // A line of its own;
    three /* a; b */,
} from './more.js';
import './effect.js';
/**
 * A sum.
 */
export function sum(
    first,
) {
    return first + one;
}
export {
    two,
    three,
};
export {
    four,
} from './four.js';
export * from './five.js';
export const important = {
    two,
};
";
        let script =
            "function sum(\n    first,\n) {\n    return first + one;\n}\nconst important = {\n    two,\n};\n";
        assert_eq!(plain_script(module), script);
        assert_eq!(plain_script(&module.replace('\n', "\r\n")), script);
    }

    #[test]
    #[cfg(debug_assertions)]
    #[should_panic(expected = "cannot rename")]
    fn a_renamed_import_is_noticed() {
        plain_script("import {\n    one as first,\n} from './one.js';\n");
    }
}
