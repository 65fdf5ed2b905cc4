//! The thread of a run, and its entropy.
//!
//! `HashMap` and `rand` ask the operating system once for each thread, and keep the answer. So only a fresh thread can be seeded.

use std::cell::Cell;
use std::panic::resume_unwind;

use partita::explore::quietly;
use partita::kernel::stable_hash;

use crate::glibc::seed_futures_select;

/// The usual stack of a main thread.
const STACK_BYTES: usize = 8 << 20;

/// Requests for more bytes than this share one counter.
const LONGEST_COUNTED: usize = 65;

// Allocators ask for entropy too, so none of these allocates or has a destructor.
thread_local! {
    static SEED: Cell<Option<u64>> = const { Cell::new(None) };
    /// The requests of each length. A library that seeds a static does so only in the first run, and should not shift the other draws.
    static REQUESTS: [Cell<u64>; LONGEST_COUNTED + 1] = const { [const { Cell::new(0) }; LONGEST_COUNTED + 1] };
}

/// Calls a run on a fresh thread, and waits for it.
pub(crate) fn isolate(seed: u64, run: &mut (dyn FnMut() + Send)) {
    #[cfg(feature = "net")]
    let (watchdog, leash) = crate::net::Watchdog::new(seed);

    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, || {
            #[cfg(feature = "net")]
            let _until_end = leash.attach_to_this_thread();
            quietly(|| {
                adopt_seed(seed);
                run();
            });
        });
        let thread = thread.expect("the system allows one more thread");

        #[cfg(feature = "net")]
        watchdog.watch();
        thread.join().unwrap_or_else(|panic| resume_unwind(panic));
    });
}

fn adopt_seed(seed: u64) {
    seed_futures_select(stable_hash(&(seed, "futures::select!")));
    SEED.set(Some(seed));
}

/// Whether this is the thread of a run.
#[allow(dead_code, reason = "a platform without hooks does not call it")]
pub(crate) fn is_in_run() -> bool {
    SEED.get().is_some()
}

/// Returns the next `length` random bytes of this thread's run; `None` on any other thread.
#[allow(dead_code, reason = "a platform without hooks does not call it")]
pub(crate) fn entropy(length: usize) -> Option<impl Iterator<Item = u8>> {
    let seed = SEED.get()?;
    let request = REQUESTS.with(|requests| {
        let count = &requests[length.min(LONGEST_COUNTED)];
        count.replace(count.get() + 1)
    });

    let words = (0_u64..).map(move |word| stable_hash(&(seed, length as u64, request, word)));
    Some(words.flat_map(u64::to_le_bytes).take(length))
}

/// Returns a function that puts the thread that calls it under a seed that follows from this thread's run.
#[cfg(feature = "net")]
pub(crate) fn seed_for_other_thread() -> impl FnOnce() + Send {
    // Libraries hardly ask for this length, so their requests shift no seed.
    let seed = entropy(7).into_iter().flatten().fold(0, |seed, byte| seed << 8 | u64::from(byte));
    move || adopt_seed(seed)
}
