//! The three tiers of tests.
//!
//! A test that takes more than about half a second without optimisation either chooses its number of cases with [`by_tier`], or has
//! `#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]`. Only the full tier runs tests with a plain `#[ignore]`.

/// Returns the value for the current tier: `quick` in `cargo test`, `ci` with `--profile ci`, and `full` if `PARTITA_TIER=full`.
#[expect(clippy::disallowed_methods, reason = "the environment chooses the cases, and is no part of a run")]
pub fn by_tier<T>(quick: T, ci: T, full: T) -> T {
    match std::env::var("PARTITA_TIER").unwrap_or_default().as_str() {
        "" if cfg!(debug_assertions) => quick,
        "" => ci,
        "full" => full,
        other => {
            panic!("PARTITA_TIER={other}: the only value is `full`; the profile chooses between the other tiers")
        }
    }
}
