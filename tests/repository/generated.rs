//! The generated pages of the manual are what the program prints.

use crate::support::{Folder, assert_current};

#[track_caller]
pub fn assert_printed(page: &str, command: &str) {
    let printed = Folder::new(&format!("generated-{}", page.replace('/', "-"))).run(command, 0);
    assert_current(&format!("docs/{page}"), &printed.stdout);
}

#[test]
fn the_catalogue_is_current() {
    assert_printed("reference/catalogue.md", "list --markdown");
}

#[test]
fn the_pages_of_faults_are_what_is_printed() {
    assert_printed("reference/fault-families.md", "list --faults");
    assert_printed("reference/chaos-families.md", "list --chaos");
}

#[test]
fn the_page_of_points_is_what_is_printed() {
    assert_printed("reference/points.md", "list --points");
}

#[test]
fn the_committed_schema_is_what_is_printed() {
    assert_printed("scenario.schema.json", "schema");
    assert_printed("course.schema.json", "schema --course");
}

#[test]
fn the_committed_course_is_what_is_printed() {
    assert_printed("workshop.md", "learn --markdown");
}
