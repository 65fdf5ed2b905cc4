//! Files that Partita generates and the repository keeps.

use expect_test::expect_file;

use super::root;

/// Asserts that a file of the repository has this text, and shows the difference if not. With `UPDATE_EXPECT=1` it writes the file.
///
/// `.ci/renew` selects the tests that call this function by their names, so it has to list them.
#[track_caller]
pub fn assert_current(path: &str, text: &str) {
    println!("If {path} was meant to change, run .ci/renew");
    expect_file![root().join(path)].assert_eq(text);
}
