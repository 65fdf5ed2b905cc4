//! The user's options for `sbatch`, and how they combine with those that Partita sets.

use std::ffi::OsString;

use crate::cli::output::CommandError;

/// The spellings of an option that takes a value.
struct Spellings {
    long: &'static [&'static str],
    short: Option<&'static str>,
}

const ARRAY: Spellings = Spellings { long: &["--array"], short: Some("-a") };
const CLUSTERS: Spellings = Spellings { long: &["--clusters", "--cluster"], short: Some("-M") };
const JOB_NAME: Spellings = Spellings { long: &["--job-name"], short: Some("-J") };
const WRAP: Spellings = Spellings { long: &["--wrap"], short: None };

/// Each option that Partita computes, with the options and environment variables by which the user can override it.
const COMPUTED: [(&str, Spellings, &[&str]); 3] = [
    ("--cpus-per-task=", Spellings { long: &["--cpus-per-task", "--cpus-per-gpu"], short: Some("-c") }, &[]),
    ("--time=", Spellings { long: &["--time"], short: Some("-t") }, &["SBATCH_TIMELIMIT"]),
    (
        "--mem=",
        Spellings { long: &["--mem", "--mem-per-cpu", "--mem-per-gpu"], short: None },
        &["SBATCH_MEM_PER_NODE", "SBATCH_MEM_PER_CPU", "SBATCH_MEM_PER_GPU"],
    ),
];

impl Spellings {
    /// Removes all uses of the option from a command line, and returns the last value.
    fn take(&self, words: &mut Vec<String>) -> Option<String> {
        let (mut value, mut rest) = (None, std::mem::take(words).into_iter());
        while let Some(word) = rest.next() {
            let after_long = self.long.iter().find_map(|name| word.strip_prefix(name)?.strip_prefix('='));
            if self.long.contains(&word.as_str()) || self.short == Some(&word) {
                value = Some(rest.next().unwrap_or_default());
            } else if let Some(attached) = after_long.or_else(|| word.strip_prefix(self.short?)) {
                value = Some(attached.to_owned());
            } else {
                words.push(word);
            }
        }
        value
    }
}

/// The options of `--sbatch`.
#[derive(Debug)]
pub(crate) struct SbatchOptions {
    /// The words that `sbatch` gets unchanged.
    passed: Vec<String>,
    /// The prefixes of the computed options that the user has replaced.
    replaced: Vec<&'static str>,
    /// The most shards that may run at once.
    pub(super) throttle: Option<u32>,
    /// The clusters that may get the jobs, separated by commas; empty for the local one.
    pub(super) clusters: String,
    /// The options that are left out, because Partita decides them.
    pub(super) ignored: Vec<&'static str>,
}

impl SbatchOptions {
    pub(super) fn parse(words: &[String], variable: impl Fn(&str) -> Option<OsString>) -> Result<Self, CommandError> {
        let mut passed = words.to_vec();
        if passed.iter().any(|word| word == "--test-only") {
            return Err(CommandError::usage(
                "error: --sbatch=--test-only would submit no job; use --plan to write only the plan",
            ));
        }
        let array = ARRAY.take(&mut passed);
        let throttle = array.map(|array| {
            let limit = array.rsplit_once('%').and_then(|(_, limit)| limit.parse().ok());
            limit.ok_or_else(|| {
                CommandError::usage(format!(
                    "error: --sbatch=--array={array}: the tasks of the array are the shards. Set their number with --shards, and \
                     limit how many run at once with --sbatch=--array=%N"
                ))
            })
        });
        let waits = passed.extract_if(.., |word| ["--wait", "-W"].contains(&word.as_str())).count() > 0;
        let ignored = [
            ("--job-name", JOB_NAME.take(&mut passed).is_some()),
            ("--wrap", WRAP.take(&mut passed).is_some()),
            ("--wait", waits),
        ];
        let variable = |name: &&str| variable(name).filter(|value| !value.is_empty());
        let is_replaced = |(_, spellings, variables): &&(&str, Spellings, &[&str])| {
            spellings.take(&mut passed.clone()).is_some() || variables.iter().any(|name| variable(name).is_some())
        };
        let from_variable = || ["SBATCH_CLUSTERS", "SLURM_CLUSTERS"].iter().find_map(variable)?.into_string().ok();
        Ok(Self {
            replaced: COMPUTED.iter().filter(is_replaced).map(|(prefix, ..)| *prefix).collect(),
            // Slurm treats a limit of 0 as no limit.
            throttle: throttle.transpose()?.filter(|&limit| limit > 0),
            clusters: CLUSTERS.take(&mut passed.clone()).or_else(from_variable).unwrap_or_default(),
            ignored: ignored.into_iter().filter(|&(_, is_given)| is_given).map(|(name, _)| name).collect(),
            passed,
        })
    }

    /// Returns the computed options that the user has not replaced, followed by the user's.
    pub(super) fn with(&self, mut computed: Vec<String>) -> Vec<String> {
        computed.retain(|option| !self.replaced.iter().any(|prefix| option.starts_with(prefix)));
        computed.extend_from_slice(&self.passed);
        computed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(words: &str, variables: &[(&str, &str)]) -> Result<SbatchOptions, CommandError> {
        let words: Vec<_> = words.split_whitespace().map(str::to_owned).collect();
        SbatchOptions::parse(&words, |name| variables.iter().find(|(known, _)| *known == name).map(|it| it.1.into()))
    }

    #[test]
    fn the_user_replaces_computed_options_in_any_spelling() {
        let check = |words: &str, variables: &[(&str, &str)], expected: &str| {
            let computed = ["--cpus-per-task=1", "--time=3", "--mem=9M"].map(str::to_owned).into();
            assert_eq!(parsed(words, variables).expect("valid").with(computed).join(" "), expected);
        };
        check("--mem-per-cpu=500M", &[], "--cpus-per-task=1 --time=3 --mem-per-cpu=500M");
        check("-t 20 -c4 --mem 1G", &[], "-t 20 -c4 --mem 1G");
        check(
            "--time-min=2 --mem-bind=local",
            &[],
            "--cpus-per-task=1 --time=3 --mem=9M --time-min=2 --mem-bind=local",
        );
        check(
            "-J mine --wait -a 1-9%2",
            &[("SBATCH_MEM_PER_CPU", "1G"), ("SBATCH_TIMELIMIT", "")],
            "--cpus-per-task=1 --time=3",
        );
    }

    #[test]
    fn clusters_and_throttles_are_recognised() {
        for words in ["--clusters=far", "--cluster far", "-Mfar", "-M near -M far"] {
            assert_eq!(parsed(words, &[("SBATCH_CLUSTERS", "near")]).expect("valid").clusters, "far", "{words}");
        }
        assert_eq!(parsed("", &[("SLURM_CLUSTERS", "far")]).expect("valid").clusters, "far");
        for words in ["--array=1-2%5", "--array %5", "-a%5"] {
            assert_eq!(parsed(words, &[]).expect("valid").throttle, Some(5), "{words}");
        }
        for words in ["--array=1-2", "--array=%many", "--test-only"] {
            assert!(parsed(words, &[]).is_err(), "{words}");
        }
    }
}
