//! `partita new` writes the examples with their programs, so that they run without a checkout.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crate::support::{Workspace, assert_has};

fn files_below(folder: &Path) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        let name = PathBuf::from(path.file_name().unwrap());
        if path.is_file() {
            files.insert(name);
        } else if !["__pycache__", "packages"].iter().any(|ignored| name == Path::new(ignored)) {
            files.extend(files_below(&path).into_iter().map(|file| name.join(file)));
        }
    }
    files
}

/// Returns a workspace whose folder of programs is empty.
fn without_programs() -> Workspace {
    let workspace = Workspace::new();
    for entry in fs::read_dir(workspace.path("programs")).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
    }
    workspace
}

#[test]
fn the_examples_together_have_all_their_files_with_their_modes() {
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/processes");
    let workspace = without_programs();
    for file in files_below(&examples).iter().filter_map(|file| file.to_str()?.strip_suffix(".json")) {
        workspace.run(&format!("new my-{file} --from processes/{file}"), 0);
        workspace.run(&format!("validate my-{file}.json"), 0);
    }

    let files = files_below(&examples.join("programs"));
    assert_eq!(files_below(&workspace.path("programs")), files);
    for file in files {
        let is_executable =
            |root: &Path| root.join("programs").join(&file).metadata().unwrap().permissions().mode() & 0o100;
        assert_eq!(is_executable(&workspace.path("")), is_executable(&examples), "{file:?}");
    }
}

#[test]
fn the_web_starter_holds_and_no_edit_is_overwritten() {
    let workspace = without_programs();
    let [_, hint] = workspace.run("new mine --from processes/web", 0);
    assert_has(&hint, &["run mine.json --programs programs"]);
    workspace.run("run mine.json", 0);

    workspace.shell_script("web/run", "exec my-server");
    assert_has(&workspace.run("new other --from processes/web", 2)[1], &["programs/web/run exists and differs"]);
    assert!(!workspace.path("other.json").exists());
    assert_has(&workspace.run("new other --from processes/wbe", 2)[1], &["processes/web"]);
}

#[test]
#[ignore = "the full tier: it takes several processor minutes"]
fn a_default_hunt_of_the_web_starter_holds() {
    Workspace::new().run("hunt web.json", 0);
}
