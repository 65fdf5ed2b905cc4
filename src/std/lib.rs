#![doc = include_str!("README.md")]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this package makes them deterministic")]

#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]
mod glibc;
#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
)))]
#[path = "glibc/absent.rs"]
mod glibc;
#[cfg(feature = "net")]
pub mod net;
mod run_thread;

use std::env::consts::{ARCH, OS};
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;
use std::time::{Duration, Instant, SystemTime};

use partita_host::{Ambient, Isolation, WALL_EPOCH_NANOS};

static UNCONTROLLED: LazyLock<Option<&str>> = LazyLock::new(uncontrolled_source);

/// Puts the standard library under the seed in all later runs of scenarios in this process. Further calls do nothing. A scenario with
/// a node of `partita-tokio` needs no call.
///
/// `Instant` and `SystemTime` then read the clocks of the node whose code runs. Each run gets a fresh thread, on which the operating
/// system's entropy follows from the seed, and the variables of the environment are hidden.
///
/// # Panics
/// On any platform but x86-64 or AArch64 Linux with a dynamically linked glibc, or if a test of the hooks fails.
#[track_caller]
pub fn enable() {
    Ambient::enable(run_thread::isolate);
    #[cfg(feature = "net")]
    Ambient::watch_statics_with(net::statics_changed_by);

    if let Some(source) = *UNCONTROLLED {
        panic!(
            "partita-std cannot control {source} in this program, which was built for {OS} on {ARCH}. It needs Linux on x86_64 or \
             aarch64 with a dynamically linked glibc: not musl, and not `crt-static`. Run the tests in such a container, or remove the \
             call of `partita_std::enable`."
        );
    }
}

/// Returns the isolation that `partita-tokio` gives to the runs with its nodes, or `None` where [`enable`] would panic.
pub fn isolation() -> Option<Isolation> {
    // A platform without hooks may also lack the threads that their test needs.
    (glibc::HAS_HOOKS && UNCONTROLLED.is_none()).then_some(run_thread::isolate)
}

/// Tests the hooks, and names the first thing that they miss.
fn uncontrolled_source() -> Option<&'static str> {
    let isolation: Option<Isolation> = Some(run_thread::isolate);
    let sample = |seed: u64| {
        Ambient::isolated(isolation, seed, || (Instant::now(), SystemTime::now(), RandomState::new().hash_one(0)))
    };
    let [(instant, wall, hash), (later_instant, _, same_hash), (_, _, other_hash)] = [1, 1, 2].map(sample);
    let visible_variables = Ambient::isolated(isolation, 1, || std::env::vars_os().count());

    [
        ("`Instant`", instant == later_instant),
        ("`SystemTime`", wall == SystemTime::UNIX_EPOCH + Duration::from_nanos(WALL_EPOCH_NANOS)),
        ("`HashMap`", hash == same_hash && hash != other_hash),
        ("`env::vars`", visible_variables == 0),
    ]
    .into_iter()
    .find_map(|(source, is_controlled)| (!is_controlled).then_some(source))
}
