//! Partita's command line with the kinds `raft_rs` and `omnipaxos`.

fn main() -> std::process::ExitCode {
    partita::cli::main(consensus::registry())
}
