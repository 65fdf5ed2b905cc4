//! Partita's command line, with the kinds of this package.

fn main() -> std::process::ExitCode {
    partita::cli::main(async_examples::registry())
}
