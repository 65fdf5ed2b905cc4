//! Partita's command line with the kind `cluster`.

#[path = "../tests/glue/mod.rs"]
mod glue;

fn main() -> std::process::ExitCode {
    partita::cli::main(glue::registry())
}
