//! Dependencies are as `docs/internals/architecture.md` says: a module uses lower layers only, and no run depends on the outside
//! world.

mod circles;
mod explanations;
mod folders;
mod source;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::LazyLock;

use circles::Files;
use source::Code;

use crate::support;

/// The layers from the lowest to the highest, each with its modules.
const LAYERS: [&[&str]; 11] = [
    &["kernel"],
    &["host"],
    &["fault", "tcp"],
    &["store", "call"],
    &["load", "service"],
    &["check"],
    &["scenario", "import"],
    &["explore", "process", "tracer"],
    &["advice"],
    &["report", "property", "course"],
    &["cli", "playground", "prelude", "std", "tokio"],
];

/// Modules that may use a module of their own layer.
const NEIGHBOURS: [(&str, &str); 5] =
    [("process", "tracer"), ("tokio", "std"), ("property", "report"), ("property", "course"), ("course", "report")];

/// Modules that may not use a module of a lower layer: clients and checkers know no store, stores know no fault.
const STRANGERS: [(&str, &str); 4] = [("load", "store"), ("check", "store"), ("store", "fault"), ("call", "fault")];

/// The modules that may use a crate; `docs/CONTRIBUTING.md` has the reasons.
const CRATES: [(&str, &[&str]); 26] = [
    ("libm", &["kernel", "call", "service", "explore", "report"]),
    ("rand_chacha", &["kernel"]),
    ("petgraph", &["host", "check", "scenario"]),
    ("serde", &["scenario", "import", "explore", "process", "tracer", "report", "course", "cli", "playground"]),
    (
        "serde_json",
        &["scenario", "import", "explore", "advice", "process", "report", "property", "course", "cli", "playground"],
    ),
    ("proptest", &["property"]),
    ("hdrhistogram", &["explore"]),
    ("strsim", &["scenario"]),
    ("encoding_rs", &["kernel", "cli"]),
    ("textwrap", &["report"]),
    ("unicode_width", &["report"]),
    ("tempfile", &["property"]),
    ("nix", &["tracer"]),
    ("bytemuck", &["tracer"]),
    ("postcard", &["tracer"]),
    ("syscalls", &["tracer"]),
    ("clap", &["cli"]),
    ("clap_complete", &["cli"]),
    ("clap_mangen", &["cli"]),
    ("quick_xml", &["cli"]),
    ("csv", &["report", "cli", "course"]),
    ("jiff", &["course"]),
    ("signal_hook", &["cli"]),
    ("indicatif", &["cli"]),
    ("annotate_snippets", &["cli"]),
    ("mimalloc", &[]),
];

/// The highest layer that takes part in a run: up to here everything depends on the scenario and the seed alone.
const TOP_OF_RUN: usize = 6;

/// What these layers may not mention.
const OUTSIDE_WORLD: [&[&str]; 15] = [
    &["std", "fs"],
    &["std", "env"],
    &["std", "net"],
    &["std", "thread"],
    &["std", "process"],
    &["std", "time", "Instant"],
    &["std", "time", "SystemTime"],
    &["HashMap"],
    &["HashSet"],
    &["RandomState"],
    &["println", "!"],
    &["eprintln", "!"],
    &["print", "!"],
    &["eprint", "!"],
    &["dbg", "!"],
];

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

/// The forbidden dependencies in the code of a source, whose path in the crate is `place`.
fn violations(place: &[String], code: &Code) -> Vec<String> {
    let module = place[0].as_str();
    let mine = layer(module).unwrap_or_else(|| panic!("{module} is in no layer"));
    let mut found = BTreeSet::new();
    for path in &code.paths {
        let joined = path.join("::");
        if let Some(other) = module_of(place, path)
            && let Some(theirs) = layer(&other)
        {
            let pair = (module, other.as_str());
            let allowed =
                other == module || theirs < mine && !STRANGERS.contains(&pair) || NEIGHBOURS.contains(&pair);
            if !allowed {
                found.insert(format!("{module} uses {other}: {joined}"));
            }
        }
        let outside = |banned: &&[&str]| path.windows(banned.len()).any(|part| *part == **banned);
        if mine <= TOP_OF_RUN && OUTSIDE_WORLD.iter().any(outside) {
            found.insert(format!("{module} depends on the outside world: {joined}"));
        }
        let in_crate = CRATES.iter().find(|(name, _)| *name == path[0]);
        if path.len() > 1 && in_crate.is_some_and(|(_, modules)| !modules.contains(&module)) {
            found.insert(format!("{module} uses the crate {joined}"));
        }
    }
    found.into_iter().collect()
}

/// The module of a layer to which a path in the source at `place` leads, if any.
fn module_of(place: &[String], path: &[String]) -> Option<String> {
    let ups = path.iter().take_while(|part| *part == "super").count();
    let leads_to_root = path[0] == "crate" || ups > 0 && ups >= place.len();
    let first = if path[0] == "crate" { 1 } else { ups };
    path.get(first).filter(|_| leads_to_root).cloned()
}

/// A source of the library.
struct Source {
    file: PathBuf,
    /// Its path in the crate: `["host", "disk", "image"]`.
    place: Vec<String>,
    code: Code,
}

/// Every source of the library, without tests.
fn sources() -> &'static [Source] {
    static SOURCES: LazyLock<Vec<Source>> = LazyLock::new(read_sources);
    &SOURCES
}

fn read_sources() -> Vec<Source> {
    let root = support::root().join("src");
    let mut tests: BTreeSet<Vec<String>> = BTreeSet::new();
    let mut sources = Vec::new();
    for file in support::files_with_extension(&root, "rs") {
        let relative = file.strip_prefix(&root).expect("a file of src").with_extension("");
        let mut place: Vec<_> = relative.iter().map(|part| part.to_string_lossy().into_owned()).collect();
        if place.last().is_some_and(|last| last == "mod" || last == "lib") {
            place.pop();
        }
        // No module declares the integration tests of a package.
        if place.is_empty() || place == ["main"] || place.get(1).is_some_and(|it| it == "tests") {
            continue;
        }
        let text = std::fs::read_to_string(&file).expect("a readable source");
        let package = root.join(&place[0]).join("Cargo.toml").exists().then_some(place[0].as_str());
        let code = Code::of(&text, package).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        tests.extend(code.test_modules.iter().map(|name| [&place[..], std::slice::from_ref(name)].concat()));
        sources.push(Source { file, place, code });
    }
    sources.retain(|source| !(1..=source.place.len()).any(|depth| tests.contains(&source.place[..depth])));
    sources
}

#[test]
fn modules_use_lower_layers_only() {
    let sources = sources();
    let modules: BTreeSet<_> = sources.iter().map(|source| source.place[0].as_str()).collect();
    assert!(sources.len() > 80 && modules.len() >= 10, "these sources are not the library: {modules:?}");
    let wrong: Vec<_> = sources
        .iter()
        .flat_map(|source| violations(&source.place, &source.code).into_iter().map(|what| (&source.file, what)))
        .map(|(file, what)| format!("{}: {what}", file.display()))
        .collect();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// The modules whose files use each other in one direction only.
const IN_ONE_DIRECTION: [&str; 8] = ["advice", "cli", "explore", "fault", "import", "property", "report", "scenario"];

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn files_use_each_other_in_one_direction() {
    let sources = sources();
    let circles = Files::new(sources.iter().map(|source| (&source.place, &source.code))).circles();
    let is_ruled = |circle: &&Vec<String>| {
        circle.iter().any(|file| IN_ONE_DIRECTION.contains(&file.split('/').next().unwrap_or_default()))
    };
    let wrong: Vec<_> = circles.iter().filter(is_ruled).map(|circle| circle.join(", ")).collect();
    assert!(wrong.is_empty(), "these files use each other in a circle:\n{}", wrong.join("\n"));
}

/// The rule that decides a verdict has to be readable without any checker.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn findings_are_in_no_circle_with_the_checkers() {
    let circles = Files::new(sources().iter().map(|source| (&source.place, &source.code))).circles();
    let wrong: Vec<_> =
        circles.iter().filter(|circle| circle.iter().any(|file| file.starts_with("check/finding"))).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn circles_are_found_through_exports() {
    let check = |files: &[(&str, &str)], expected: &[&str]| {
        let place = |name: &str| name.split('/').map(str::to_owned).collect::<Vec<_>>();
        let files: Vec<_> = files.iter().map(|(name, code)| (place(name), Code::of_statements(code))).collect();
        let circles = Files::new(files.iter().map(|(place, code)| (place, code))).circles();
        assert_eq!(circles.iter().map(|circle| circle.join(" ")).collect::<Vec<_>>(), expected);
    };
    let front = ("a", "mod b; mod c; pub use b::B; use c::f; fn g() {}");
    check(&[front, ("a/b", "pub struct B;"), ("a/c", "use super::B; pub fn f() {}")], &[]);
    check(&[front, ("a/b", "pub struct B;"), ("a/c", "use super::g; pub fn f() {}")], &["a a/c"]);
    check(&[front, ("a/b", "use crate::a::c::f; pub struct B;"), ("a/c", "pub fn f() -> super::B {}")], &["a/b a/c"]);
}

#[test]
fn forbidden_dependencies_are_found() {
    let check = |place: &str, code: &str, expected: &[&str]| {
        let place: Vec<_> = place.split("::").map(str::to_owned).collect();
        assert_eq!(violations(&place, &Code::of_statements(code)), expected, "{code}");
    };
    check("host::life", "use crate::kernel::Time;", &[]);
    check("kernel::time", "use crate::host::Node;", &["kernel uses host: crate::host::Node"]);
    check("kernel", "fn f() -> crate::report::Story { }", &["kernel uses report: crate::report::Story"]);
    check(
        "fault",
        "use crate::{host::Node, load::{Load, Keys}};",
        &["fault uses load: crate::load::Keys", "fault uses load: crate::load::Load"],
    );
    check("store::single", "use super::super::call::Driver;", &["store uses call: super::super::call::Driver"]);
    check("store::single::log", "use super::super::protocol::Protocol;", &[]);
    check("store", "use crate::call;", &["store uses call: crate::call"]);
    check("check", "crate::store::Single::REPLICAS;", &["check uses store: crate::store::Single::REPLICAS"]);
    check("cli::run", "use crate::explore::sweep; use std::fs; println!()", &[]);
    check("scenario", "std::env::var()", &["scenario depends on the outside world: std::env::var"]);
    check(
        "load",
        "use std::collections::{BTreeMap, HashMap};",
        &["load depends on the outside world: std::collections::HashMap"],
    );
    check("check", "dbg!(1)", &["check depends on the outside world: dbg::!"]);
    check("host", "use std::time::{Duration, Instant};", &["host depends on the outside world: std::time::Instant"]);
    check("check", "serde_json::json!({})", &["check uses the crate serde_json::json::!"]);
    check(
        "check",
        "assert!(a != b, \"{}\", [std::env::args(), dbg!(1)])",
        &["check depends on the outside world: dbg::!", "check depends on the outside world: std::env::args"],
    );
    check("kernel", "use partita_host::{self as other};", &["kernel uses host: crate::host"]);
    check("report", "use clap::Parser;", &["report uses the crate clap::Parser"]);
    check("kernel", "/// See [`crate::host`]\n// std::fs::read\nfn f() { \"std::env::var\"; }", &[]);
    check("kernel", "#[cfg(test)]\nmod tests { use crate::host::Node; }", &[]);
}

#[test]
fn messages_have_the_same_size_on_every_platform() {
    let impls = sources().iter().flat_map(|source| &source.code.impls);
    let messages: Vec<_> = impls.filter(|it| it.of_trait.as_deref() == Some("Message")).collect();
    assert!(messages.len() > 4, "no messages are found");
    for message in messages {
        assert!(message.methods.contains(&"size_bytes".to_owned()), "{} has to state size_bytes", message.owner);
    }
}

/// The lines of a source that name one of these kinds of service, outside comments and the tests at its end.
fn mentions_of_kinds<'t>(text: &'t str, kinds: &[&str]) -> Vec<&'t str> {
    let lines = text.lines().map(str::trim).take_while(|line| *line != "mod tests {");
    let names = |line: &&str| {
        let forms = |kind: &&str| [format!("\"{kind}\""), format!("/{kind}/")];
        !line.starts_with("//") && kinds.iter().flat_map(forms).any(|form| line.contains(&form))
    };
    lines.filter(names).collect()
}

/// Where such a word has another meaning, or is part of an example.
const NOT_ABOUT_KINDS: &[(&str, &str)] = &[
    ("cli/starters", "lock"),
    ("scenario/format/clients", "single"),
    ("scenario/lint/unstated", "single"),
    // Files of earlier releases have these kinds, whatever the registry has today.
    ("scenario/format/migrate/old_defaults", "single"),
    ("scenario/format/migrate/old_defaults", "handler"),
    ("scenario/format/migrate/old_defaults", "cache"),
    ("scenario/format/migrate/old_defaults", "topic"),
    ("advice/weaknesses/result", "single"),
    ("scenario/format/network", "queue"),
    ("scenario/format/faults/links", "queue"),
    ("scenario/format/expectations/standard", "queue"),
    ("scenario/format/chaos/page", "majority_register"),
    ("import/meaning", "queue"),
    ("check/expectation", "queue"),
    ("fault/links", "queue"),
    ("report/trace/stored_spans", "queue"),
    ("report/trace/stored_spans", "lock"),
    ("import/meaning", "lock"),
    ("scenario/format/machine", "queue"),
    ("scenario/pipeline/replica_series", "queue"),
    ("advice/remedies/measures/call_sites", "cache"),
    ("advice/remedies/measures/draft", "cache"),
    ("advice/remedies/measures/draft", "queue"),
    ("advice/remedies/measures/stores", "queue"),
    ("advice/remedies/change", "queue"),
];

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn only_its_own_files_know_the_name_of_a_kind() {
    let sample = "// \"queue\"\nlet a = resolved[\"queue\"];\npointer(\"/a/cache/ttl\");\nmod tests {\n\"queue\"";
    assert_eq!(mentions_of_kinds(sample, &["queue", "cache"]).len(), 2);
    let registry = partita::scenario::Registry::standard();
    let mut wrong = Vec::new();
    for source in sources() {
        let place = source.place.join("/");
        // The lessons and bundled scenarios are files and commands of a user.
        if ["store", "service", "course"].contains(&&*source.place[0]) || place.starts_with("scenario/format/kinds") {
            continue;
        }
        let kinds = registry.names().map(|(kind, _)| kind).filter(|kind| !NOT_ABOUT_KINDS.contains(&(&place, kind)));
        let text = std::fs::read_to_string(&source.file).expect("a readable source");
        let lines = mentions_of_kinds(&text, &kinds.collect::<Vec<_>>());
        wrong.extend(lines.into_iter().map(|line| format!("{place}: {line}")));
    }
    assert!(wrong.is_empty(), "ask the `Declaration` of the service instead:\n{}", wrong.join("\n"));
}
