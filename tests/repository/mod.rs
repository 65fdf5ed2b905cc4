//! The repository itself: its layers, its manual, its generated files and its workflows.

mod architecture;
#[cfg(target_os = "linux")]
mod ci;
mod contributing;
mod generated;
mod kinds;
mod manual;
#[cfg(unix)]
mod release;
#[cfg(all(feature = "processes", target_os = "linux", target_arch = "x86_64"))]
mod tables;
mod test_layout;
