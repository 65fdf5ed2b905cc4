//! The advice at the end of every report on two runs that should be equal.

/// The usual causes of nondeterminism, each with its remedy.
pub(crate) const CAUSES_OF_NONDETERMINISM: &str = "\
A node, or a library in it, uses something outside its context. The usual causes:
  thread_rng, OsRng, Uuid::new_v4     seed the library with cx.random_seed(), or override what it draws
  iterating a HashMap or HashSet      use a BTreeMap or a fixed hasher, or sort the library's output
  Instant::now, SystemTime::now       pass in cx.monotonic_now(), or drive the library by ticks; in async code, tokio::time::Instant
  a static, a thread-local, a thread  keep all state in the node, and do all work in its callbacks
  an address in a Debug output        print an id instead
  a side effect of Debug or a log     remove it; building a HashMap is one, because it changes the order of all later ones
On Linux, the package partita-std puts the first three under the seed: call partita_std::enable().";
