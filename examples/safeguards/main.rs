//! Generates and checks `docs/reference/safeguards.md`: what it costs to find the removal of each safeguard.
//!
//!     cargo run --profile ci --example safeguards -- renew           # the whole page, as `.ci/renew` does
//!     cargo run --profile ci --example safeguards -- renew raft      # the rows of a kind, a safeguard, a file or a table
//!     cargo run --profile ci --example safeguards -- replay          # checks the page, for `.ci/run`
//!     cargo run --profile ci --example safeguards -- sample          # also shrinks, for `.ci/run full`
//!     cargo run --profile ci --example safeguards -- dimensions      # leaves out each dimension of the search in turn
//!
//! The tables are called `hunted`, `scripted` and `intact`. This is an example and no command, because it is about the built-in kinds.

mod catalogue;
mod measure;
#[path = "../../tests/support/parallel.rs"]
mod parallel;
mod summary;

use std::process::ExitCode;

use catalogue::Safeguard;
use measure::{Broken, Outcome, Search, inconclusive_runs, path};
use parallel::in_parallel;
use summary::{CHECK, FIRST_SEED, SIZE, STEPS};

/// The allocator of the program: with the system's, runs spend a third of their time on memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PAGE: &str = "docs/reference/safeguards.md";

/// The number of seeds of each intact file that a check of the page runs.
const SAMPLE: u64 = 20;

enum Row {
    Removed(Safeguard, Search),
    /// A file, and its number of seeds.
    Intact(&'static str, u64),
}

impl Row {
    fn all() -> Vec<Self> {
        let intact = catalogue::INTACT.into_iter().map(|(file, seeds)| Self::Intact(file, seeds));
        let hunted = catalogue::hunted().into_iter().map(|safeguard| Self::Removed(safeguard, Search::Recipes));
        let scripted = catalogue::scripted().into_iter().map(|safeguard| Self::Removed(safeguard, Search::AsWritten));
        intact.chain(hunted).chain(scripted).collect()
    }

    const fn table(&self) -> &'static str {
        match self {
            Self::Removed(_, Search::Recipes | Search::Hunt) => "hunted",
            Self::Removed(_, Search::AsWritten) => "scripted",
            Self::Intact(..) => "intact",
        }
    }

    /// The first cells, which identify the row.
    fn key(&self) -> Vec<String> {
        match self {
            Self::Removed(it, _) => [it.kind, it.name, it.file].map(|name| format!("`{name}`")).into(),
            Self::Intact(file, seeds) => vec![format!("`{file}`"), seeds.to_string()],
        }
    }

    fn recorded(&self, page: &str) -> Option<Vec<String>> {
        let cells =
            |line: &str| line.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect::<Vec<_>>();
        page.lines().map(cells).find(|cells| cells.starts_with(&self.key()))
    }

    fn measured(&self) -> Outcome<Vec<String>> {
        let mut cells = self.key();
        match self {
            Self::Intact(file, seeds) => cells.push(inconclusive_runs(file, Search::Recipes, *seeds)?.to_string()),
            Self::Removed(safeguard, search) => {
                let broken = Broken::new(safeguard, *search)?;
                let (seed, check) = broken.first_failure()?;
                cells.extend([seed.to_string(), check]);
                cells.extend(broken.shrunk(seed)?);

                if *search != Search::AsWritten {
                    cells.extend(broken.cost()?);
                }
            }
        }
        eprintln!("{}", cells.join(" | "));
        Ok(cells)
    }

    fn check(&self, page: &str, shrinks: bool) -> Outcome<()> {
        let cells = self.recorded(page).ok_or("the page lacks this row")?;
        let broken = match self {
            Self::Intact(file, _) => return inconclusive_runs(file, Search::Hunt, SAMPLE).map(drop),
            Self::Removed(safeguard, search) => Broken::new(safeguard, *search)?,
        };

        let seed = cells[FIRST_SEED].parse().map_err(|_| "the page has no seed")?;
        let check = broken.failed_check(seed)?;
        if check.as_ref() != Some(&cells[CHECK]) {
            return Err(format!("the page says that seed {seed} fails {}, but found {check:?}", cells[CHECK]));
        }
        if let Self::Removed(safeguard, Search::Recipes) = self
            && Broken::new(safeguard, Search::Hunt)?.failed_check(seed)?.is_none()
        {
            return Err(format!("seed {seed} does not fail in a hunt with walks"));
        }

        match shrinks.then(|| broken.shrunk(seed)).transpose()? {
            Some(shrunk) if shrunk != cells[SIZE..=STEPS] => Err(format!("the failure now shrinks to {shrunk:?}")),
            _ => Ok(()),
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "this is where the command line is read")]
fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let problems = match arguments.split_first().map(|(command, names)| (command.as_str(), names)) {
        Some(("renew", names)) => renew(names),
        Some(("replay", [])) => check(false),
        Some(("sample", [])) => check(true),
        Some(("dimensions", [])) => compare_dimensions().err().into_iter().collect(),
        _ => vec!["usage: safeguards renew [NAME...] | replay | sample | dimensions".to_owned()],
    };

    problems.iter().for_each(|problem| eprintln!("{problem}"));
    if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn read_page() -> String {
    std::fs::read_to_string(path(PAGE)).unwrap_or_default()
}

/// Returns the differences between the page and a few runs.
fn check(shrinks: bool) -> Vec<String> {
    let page = read_page();
    let mut results = in_parallel(&Row::all(), |row| {
        row.check(&page, shrinks).map_err(|says| format!("{}: {says}", row.key().join(" ")))
    });

    let mut files: Vec<_> = catalogue::scripted().iter().map(|safeguard| safeguard.file).collect();
    files.dedup();
    results.extend(in_parallel(&files, |file| {
        inconclusive_runs(file, Search::AsWritten, SAMPLE).map(drop).map_err(|says| format!("{file}: {says}"))
    }));
    results.into_iter().filter_map(Result::err).collect()
}

/// Prints the failures of each hard safeguard without each dimension of the search.
fn compare_dimensions() -> Outcome<()> {
    const SEEDS: u64 = 150;

    let mut hard = catalogue::hunted();
    hard.retain(|safeguard| catalogue::HARD.contains(&safeguard.name));
    let columns =
        in_parallel(&hard, |safeguard| Broken::new(safeguard, Search::Recipes)?.failures_by_dimension(SEEDS));
    let columns = columns.into_iter().collect::<Outcome<Vec<_>>>()?;

    let names: Vec<_> = hard.iter().map(|safeguard| format!("{} {}", safeguard.kind, safeguard.name)).collect();
    println!("failures in {SEEDS} seeds without,{}", names.join(","));
    for (row, (dimension, _)) in columns[0].iter().enumerate() {
        let counts: Vec<_> = columns.iter().map(|column| column[row].1.to_string()).collect();
        println!("{dimension},{}", counts.join(","));
    }
    Ok(())
}

/// Measures the named rows, or all, and writes the page. Returns the problems, whose rows are left out.
fn renew(names: &[String]) -> Vec<String> {
    let rows = Row::all();
    let is_named = |row: &Row, name: &String| row.table() == name || row.key().contains(&format!("`{name}`"));
    if let Some(unknown) = names.iter().find(|name| !rows.iter().any(|row| is_named(row, name))) {
        return vec![format!("no kind, safeguard, file or table is called {unknown}")];
    }

    let results = in_parallel(&rows, |row| {
        let is_wanted = names.is_empty() || names.iter().any(|name| is_named(row, name));
        is_wanted.then(|| row.measured().inspect_err(|says| eprintln!("{}: {says}", row.key().join(" "))))
    });

    let earlier = read_page();
    let cells = |(row, result): (&Row, Option<Outcome<_>>)| {
        Some((row.table(), result.map_or_else(|| row.recorded(&earlier), Result::ok)?))
    };
    let known: Vec<_> = rows.iter().zip(results).filter_map(cells).collect();
    let rows_of = |table: &str| known.iter().filter(|it| it.0 == table).map(|it| &it.1).collect::<Vec<_>>();
    let table =
        |table: &str| rows_of(table).iter().map(|cells| format!("| {} |\n", cells.join(" | "))).collect::<String>();

    let page = format!(
        include_str!("page.txt"),
        summary = summary::summary(&rows_of("hunted")),
        hunted = table("hunted"),
        scripted = table("scripted"),
        intact = table("intact"),
    );
    let missing =
        (known.len() < rows.len()).then(|| format!("the page lacks {} of its rows", rows.len() - known.len()));
    missing.into_iter().chain(std::fs::write(path(PAGE), page).err().map(|error| error.to_string())).collect()
}
