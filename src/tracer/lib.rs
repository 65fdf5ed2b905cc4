//! Runs unmodified Linux processes under a simulated clock and a seed.
//!
//! The tracer is a process of its own, and pid 1 in new namespaces, so its end is the end of all that it has started. It has several
//! *machines*. Each has its own files, network namespace and clocks, and runs *jobs*: scripts with all their descendants.
//!
//! Only one thread runs at a time, and only while Partita has asked for a *slice* of its machine. The seed chooses the thread. A
//! seccomp filter stops it at each system call that could reveal the real world, and `calls/` answers, passes or refuses that call.
//!
//! The tracer has no TCP. It relays the bytes of each socket to Partita, which has the stack and the faults.
//!
//! | module | job |
//! |---|---|
//! | `protocol`, `handle` | the messages between Partita and the tracer, and Partita's end of them |
//! | `supervisor` | the main loop of the tracer |
//! | `sandbox/` | namespaces, mounts, and the start of a job |
//! | `machine/` | threads and their turns, signals, timers, exits and limits |
//! | `disk/` | the durable part of a data folder, and a loss of power |
//! | `calls/` | the system calls |
//! | `net/` | sockets |
//! | `sys/` | safe wrappers for the kernel's interfaces that `nix` lacks, the structures of system calls, and the vDSO |

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod calls;
mod core_lease;
mod disk;
mod failure;
mod handle;
mod machine;
mod net;
pub mod protocol;
mod sandbox;
mod supervisor;
#[allow(unsafe_code)]
mod sys;

pub use handle::{Tracer, TracerError};
