//! The environment variables that change a test, and the program that it runs in.

use std::path::{Path, PathBuf};

use partita_kernel::stable_hash_str;

/// The settings read from environment variables.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Environment {
    seed: Option<u64>,
    cases: Option<u64>,
    pub(super) checks_determinism: bool,
    /// Whether a kept failure of another revision that no longer fails is stored again, as one of this revision.
    pub(super) renews: bool,
    regressions: Option<PathBuf>,
    pub(super) trace: Option<PathBuf>,
}

impl Environment {
    /// Reads the environment of this process.
    #[expect(clippy::disallowed_methods, reason = "tests are told by variables which seeds to run")]
    pub(super) fn of_process() -> Result<Self, String> {
        Self::read(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
    }

    /// Reads the settings through `variable`, which looks up a variable by name.
    pub(super) fn read(variable: impl Fn(&str) -> Option<String>) -> Result<Self, String> {
        let cases = variable("PARTITA_CASES").map(|text| {
            text.parse()
                .map_err(|_| format!("PARTITA_CASES={text}: expected a number of runs, as in PARTITA_CASES=1000"))
        });
        let is_on = |name| match variable(name).as_deref() {
            None | Some("0" | "false") => Ok(false),
            Some("1" | "true") => Ok(true),
            Some(other) => Err(format!("{name}={other}: expected 1 or 0")),
        };
        Ok(Self {
            seed: variable("PARTITA_SEED").map(|text| seed(&text)),
            cases: cases.transpose()?,
            checks_determinism: is_on("PARTITA_CHECK_DETERMINISM")?,
            renews: is_on("PARTITA_RENEW")?,
            regressions: variable("PARTITA_REGRESSIONS").map(PathBuf::from),
            trace: variable("PARTITA_TRACE").map(PathBuf::from),
        })
    }

    /// Returns the seeds to run: `count` seeds starting at `first`, unless the environment overrides either.
    pub(super) fn seeds(&self, first: u64, count: u64) -> impl Iterator<Item = u64> + use<> {
        let (first, count) = (self.seed.unwrap_or(first), self.cases.unwrap_or(count));
        (0..count).map(move |place| first.wrapping_add(place))
    }

    /// Returns the folder of kept failures: `usual` by default, or `None` if keeping is turned off.
    pub(super) fn regressions(&self, usual: &Path) -> Option<PathBuf> {
        match &self.regressions {
            Some(none) if none.as_os_str() == "none" => None,
            Some(folder) => Some(folder.clone()),
            None => Some(usual.to_owned()),
        }
    }
}

/// Parses a seed. Text that is not a number, such as a commit hash, is hashed.
fn seed(text: &str) -> u64 {
    text.parse().unwrap_or_else(|_| stable_hash_str(text))
}

/// Returns the `--example` flag that `cargo test` needs to run this process's tests, or an empty string. Cargo does
/// not run the tests of examples by default.
pub(super) fn target_flag() -> String {
    std::env::current_exe()
        .ok()
        .and_then(|program| example(&program))
        .map_or_else(String::new, |example| format!(" --example {example}"))
}

/// Returns the name of the example if `program` is its test binary, such as
/// `target/debug/examples/register-0123456789abcdef`.
fn example(program: &Path) -> Option<String> {
    let folder = program.parent()?.file_name()?;
    let (name, _hash) = program.file_stem()?.to_str()?.rsplit_once('-')?;
    (folder == "examples").then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(variables: &[(&str, &str)]) -> Result<Environment, String> {
        let value = |name: &str| variables.iter().find(|(of, _)| *of == name).map(|(_, value)| (*value).to_owned());
        Environment::read(value)
    }

    #[test]
    fn seeds_begin_where_they_are_told_to() {
        let check = |variables: &[(&str, &str)], expected: &[u64]| {
            let seeds: Vec<_> = read(variables).expect("they are right").seeds(5, 3).collect();
            assert_eq!(seeds, expected, "{variables:?}");
        };
        check(&[], &[5, 6, 7]);
        check(&[("PARTITA_SEED", "17")], &[17, 18, 19]);
        check(&[("PARTITA_CASES", "2")], &[5, 6]);
        check(&[("PARTITA_SEED", "18446744073709551615"), ("PARTITA_CASES", "2")], &[u64::MAX, 0]);
        let hash = stable_hash_str("28ad392");
        check(&[("PARTITA_SEED", "28ad392"), ("PARTITA_CASES", "1")], &[hash]);
    }

    #[test]
    fn what_makes_no_sense_is_an_error() {
        let check = |name: &str, value: &str| {
            let says = read(&[(name, value)]).expect_err("it makes no sense");
            assert!(says.starts_with(&format!("{name}={value}: ")), "{says}");
        };
        check("PARTITA_CASES", "many");
        check("PARTITA_CASES", "-1");
        check("PARTITA_CHECK_DETERMINISM", "perhaps");
    }

    #[test]
    fn regressions_have_a_folder_unless_nobody_wants_them() {
        let check = |value: Option<&str>, expected: Option<&str>| {
            let variables: Vec<_> = value.map(|value| ("PARTITA_REGRESSIONS", value)).into_iter().collect();
            let folder = read(&variables).expect("they are right").regressions(Path::new("usual"));
            assert_eq!(folder.as_deref(), expected.map(Path::new));
        };
        check(None, Some("usual"));
        check(Some("elsewhere"), Some("elsewhere"));
        check(Some("none"), None);
    }

    #[test]
    fn examples_are_named_to_cargo() {
        let check = |program: &str, expected: Option<&str>| {
            assert_eq!(example(Path::new(program)).as_deref(), expected, "{program}");
        };
        check("/x/target/debug/examples/own_register-0123456789abcdef", Some("own_register"));
        check("/x/target/debug/deps/own_register-0123456789abcdef", None);
        check("/x/target/debug/examples/own", None);
    }
}
