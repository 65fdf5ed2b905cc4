//! Reads, writes and changes JSON values.

use std::fs;
use std::path::Path;

use serde_json::Value as Json;

use super::{scratch, text_of};

/// Reads a JSON file of the repository.
pub fn json_of(path: impl AsRef<Path>) -> Json {
    serde_json::from_str(&text_of(path)).expect("JSON")
}

/// Writes a test's own file below [`scratch`], and returns its path as an argument for the command line.
pub fn scratch_json(name: &str, file: &Json) -> String {
    let path = scratch(name);
    fs::create_dir_all(path.parent().expect("in a folder")).expect("a folder for the file");
    fs::write(&path, file.to_string()).expect("a file for the test");
    path.to_str().expect("UTF-8").to_owned()
}

/// Returns an object with the fields of another one, which replace those of the same names.
pub fn extended(mut object: Json, fields: &Json) -> Json {
    object.as_object_mut().expect("an object").extend(fields.as_object().expect("an object").clone());
    object
}
