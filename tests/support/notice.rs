//! Says what `cargo test` has left out. It is a test target without a harness, so that Cargo shows its output.

const NOTICE: &str = "
note: `cargo test` is the quick tier. It ignores the slow tests, and tries few cases of each law.
  The slow tests and more cases, with optimisation:
      cargo build --profile ci --examples && cargo test --profile ci --test integration
  Also the lints, the pages in a browser and partita-tokio:
      .ci/run
  Also all cases, other people's crates and Slurm:
      .ci/run full
";

fn main() {
    if cfg!(debug_assertions) {
        eprintln!("{NOTICE}");
    }
}
