//! The isolation of processes from the host and from each other. It guards against accidents, and not against hostile code.

pub mod archive;
pub mod filter;
pub mod launch;
pub mod root;
pub mod self_test;

use std::fs::{self, File};
use std::io;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::prctl::set_pdeathsig;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::Signal;
use nix::unistd::{getegid, geteuid};

use crate::protocol::DATA_FOLDER;
use crate::sys;

/// The user and the group of all processes. Many servers refuse to run as root.
pub const USER_ID: u32 = 1_000;

/// The file of a machine's disk that has its vDSO.
pub const CLOCK_FILE: &str = "vdso";

/// The folders of a machine that a crash empties, with the places at which they are mounted.
const VOLATILE_FOLDERS: [(&str, &str); 4] =
    [("tmp", "/tmp"), ("var-tmp", "/var/tmp"), ("run", "/run"), ("shm", "/dev/shm")];

/// Adds the step that has failed, and the usual remedies, to an error of the start-up.
fn missing_permission(step: &str, error: impl Into<io::Error>) -> io::Error {
    io::Error::other(format!(
        "real processes need private namespaces and ptrace on Linux 5.12 or later, but this computer refused to {step}: {}\n\
         On Ubuntu 24.04, run `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`.\n\
         In Docker, start the container with `--privileged`.\n\
         Elsewhere, check that `sysctl user.max_user_namespaces` is above 0 and `sysctl kernel.yama.ptrace_scope` is below 3.",
        error.into()
    ))
}

/// Continues as pid 1 of new namespaces. The original process only waits for that one.
pub fn become_init() -> io::Result<()> {
    let maps = [
        ("setgroups", "deny".to_owned()),
        ("uid_map", format!("{USER_ID} {} 1", geteuid())),
        ("gid_map", format!("{USER_ID} {} 1", getegid())),
    ];
    let namespaces = CloneFlags::CLONE_NEWUSER | CloneFlags::CLONE_NEWPID | CloneFlags::CLONE_NEWNET;
    unshare(namespaces).map_err(|error| missing_permission("create a user namespace", error))?;
    for (file, content) in maps {
        fs::write(format!("/proc/self/{file}"), content)
            .map_err(|error| missing_permission("map the user", error))?;
    }

    if sys::fork()?.is_some() {
        while sys::wait_for(sys::ANY_THREAD, 0).is_err_and(|error| error.kind() == io::ErrorKind::Interrupted) {}
        sys::exit(0);
    }
    set_pdeathsig(Signal::SIGKILL)?;

    // The tracer holds one end of every simulated socket.
    let (_, most_files) = getrlimit(Resource::RLIMIT_NOFILE)?;
    Ok(setrlimit(Resource::RLIMIT_NOFILE, most_files, most_files)?)
}

/// The namespaces and the disk of one machine.
#[derive(Debug)]
pub struct Sandbox {
    pub name: String,
    /// The root folder, as the machine's processes see it.
    pub root: OwnedFd,
    /// The device number of the data folder.
    pub device: u64,
    /// That of the temporary folders. If it were the same, a database could take its disk for memory, and skip its syncs.
    volatile_device: u64,
    disk: File,
    mounts: File,
    network: File,
    host_name: File,
    ipc: File,
}

impl Sandbox {
    /// Whether a device has files that the machine's processes can change.
    pub const fn owns(&self, device: u64) -> bool {
        device == self.device || device == self.volatile_device
    }

    /// Returns a path by which the tracer reaches the data folder.
    pub fn data_folder(&self) -> PathBuf {
        self.path_to(DATA_FOLDER.as_ref())
    }

    /// Returns the tracer's path to an absolute path of the machine that has no symbolic link before its last part.
    pub fn path_to(&self, path: &Path) -> PathBuf {
        Path::new(&sys::path_of(&self.root)).join(path.strip_prefix("/").unwrap_or(path))
    }

    pub fn disk_entry(&self, name: &str) -> PathBuf {
        Path::new(&sys::path_of(&self.disk)).join(name)
    }

    /// Lets the tracer create sockets in the machine's network.
    pub fn enter_network(&self) -> io::Result<()> {
        Ok(setns(&self.network, CloneFlags::CLONE_NEWNET)?)
    }

    fn enter(&self) -> io::Result<()> {
        for namespace in [&self.network, &self.host_name, &self.ipc, &self.mounts] {
            setns(namespace, CloneFlags::empty())?;
        }
        Ok(())
    }

    /// Removes whatever does not survive a crash.
    pub fn forget_volatile_state(&mut self) -> io::Result<()> {
        unshare(CloneFlags::CLONE_NEWIPC)?;
        self.ipc = File::open("/proc/self/ns/ipc")?;

        VOLATILE_FOLDERS.into_iter().try_for_each(|(folder, _)| empty_folder(&self.disk_entry(folder)))
    }
}

pub fn empty_folder(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}
