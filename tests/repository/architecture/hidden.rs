//! `Context` gains no method unnoticed, and the built-in kinds keep away from the hidden items of the host.

use std::collections::BTreeSet;

use super::{source, sources};

const MARK: &str = "#[doc(hidden)]";

/// The documented methods of `Context`. Each is promised for good, so a built-in service gets a method of `Internals` instead.
const METHODS_OF_CONTEXT: usize = 74;

/// The only hidden method of `Context`.
const ACCESSOR: &str = "internals";

/// The names of the items that the code hides.
fn hidden_names(code: &str) -> Vec<String> {
    let names = |rest: &str| {
        let item = source::first_item(rest);
        match source::head(item) {
            ("use", _) => source::imports(item).into_iter().map(|import| import.name).collect(),
            ("impl", _) => source::public_functions(item).into_iter().map(str::to_owned).collect(),
            (_, name) => vec![name.to_owned()],
        }
    };
    code.match_indices(MARK).flat_map(|(at, _)| names(&code[at + MARK.len()..])).collect()
}

#[test]
fn hidden_names_are_found() {
    let code = "#[doc(hidden)] pub use a::{B, c as d};  pub fn shown() {}
        #[doc(hidden)] #[derive(Clone)] pub struct E { f: u8 }
        #[doc(hidden)] impl G { pub const fn h() {} pub(crate) fn private() {} pub fn i() {} }
        enum J { #[doc(hidden)] K(u32), L }
        trait M { #[doc(hidden)] #[must_use] fn n(&self); }";
    assert_eq!(hidden_names(code), ["B", "d", "E", "h", "i", "K", "n"]);
}

#[test]
fn context_gets_no_new_method() {
    let host = || sources().iter().filter(|source| source.place[0] == "host");
    let blocks =
        || host().flat_map(|source| source::impl_blocks(&source.code)).filter(|(owner, _)| *owner == "Context");
    let hidden: Vec<_> = blocks().flat_map(|(_, block)| hidden_names(block)).collect();
    assert_eq!(hidden, [ACCESSOR], "add the method to `Internals`");
    let methods = blocks().flat_map(|(_, block)| source::public_functions(block));
    assert_eq!(methods.filter(|name| *name != ACCESSOR).count(), METHODS_OF_CONTEXT, "see src/host/internals.rs");
}

#[test]
fn stores_use_the_documented_host_and_services_also_one_accessor() {
    let of = |modules: &'static [&str]| sources().iter().filter(|source| modules.contains(&&*source.place[0]));
    // Nodes have no access to the agenda and the trace, whose methods have common names.
    let offered = of(&["host", "kernel"]).filter(|source| source.place[0] == "host" || source.place.len() == 1);
    let hidden: BTreeSet<_> = offered.flat_map(|source| hidden_names(&source.code)).collect();
    assert!(["Arrange", "of_dropped", ACCESSOR].iter().all(|name| hidden.contains(*name)), "{hidden:?}");
    for source in of(&["store", "service", "call"]) {
        let is_allowed = |name: &str| name == ACCESSOR && source.place[0] == "service";
        let mut names = source::paths(&source.code).into_iter().flatten();
        let used = names.find(|name| hidden.contains(name) && !is_allowed(name));
        assert_eq!(used, None, "{} uses a hidden item", source.file.display());
    }
}
