//! The file system that machines see: the host's files read-only, and a few folders of their own in memory.
//!
//! All mounts are in private namespaces, so nothing has to be removed afterwards.

use std::ffi::CString;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::Path;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::stat::{Mode, umask};
use nix::unistd::{chdir, pivot_root, sethostname};

use super::{Sandbox, USER_ID, VOLATILE_FOLDERS, missing_permission};
use crate::protocol::{DATA_FOLDER, PROGRAMS_FOLDER, REPORT_FOLDER};
use crate::sys;

/// The size of each machine's data folder, and that of its temporary folders together.
pub const DISK_MEBIBYTES: u64 = 1_024;

/// The folder in which the new root is assembled. A private mount covers the host's folder of that name.
const WORKSHOP: &str = "/tmp";

/// The folders at the top of the host's tree that machines do not see.
const REPLACED: [&str; 7] = ["dev", "etc", "partita", "proc", "run", "sys", "tmp"];

const HOST_ETC: &str = "/partita/etc";
pub const DISK_FOLDER: &str = "/partita/disk";

/// The mount namespace that those of the machines are copies of.
pub struct Root {
    mounts: File,
}

impl Root {
    pub fn build(programs: &Path, hosts: &str) -> io::Result<Self> {
        umask(Mode::from_bits_truncate(0o022));
        unshare(CloneFlags::CLONE_NEWNS).map_err(|error| missing_permission("create a mount namespace", error))?;
        mount(None::<&str>, "/", None::<&str>, MsFlags::MS_REC | MsFlags::MS_PRIVATE, None::<&str>)
            .map_err(|error| missing_permission("change mounts", error))?;

        // The folder of programs may be below the workshop.
        let programs = File::open(programs)?;
        mount_memory(Path::new(WORKSHOP), "mode=755")?;
        chdir(WORKSHOP)?;
        for folder in ["dev/shm", "etc", "proc", "run", "sys", "tmp", &DATA_FOLDER[1..], &DISK_FOLDER[1..]] {
            fs::create_dir_all(folder)?;
        }

        show_host_folders().map_err(|error| missing_permission("mount the host's files read-only", error))?;
        show_read_only(sys::path_of(&programs).as_ref(), PROGRAMS_FOLDER[1..].as_ref())?;
        fill_etc(hosts)?;
        fill_dev()?;
        fill_sys()?;

        let flags = MsFlags::MS_RDONLY | MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
        mount(Some("proc"), "proc", Some("proc"), flags, None::<&str>)
            .map_err(|error| missing_permission("mount /proc", error))?;

        pivot_root(".", ".")?;
        umount2(".", MntFlags::MNT_DETACH)?;
        chdir("/")?;
        sys::protect_mount(c"/")?;
        Ok(Self { mounts: File::open("/proc/self/ns/mnt")? })
    }

    pub fn add_machine(&self, name: &str) -> io::Result<Sandbox> {
        let namespaces =
            CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWUTS | CloneFlags::CLONE_NEWIPC;
        unshare(namespaces).map_err(|error| missing_permission("create the namespaces of a machine", error))?;
        sethostname(name)?;

        let disk = Path::new(DISK_FOLDER);
        let options = format!("mode=755,size={DISK_MEBIBYTES}m,nr_inodes=256k");
        mount_memory(disk, &options)?;
        mount_memory(DATA_FOLDER.as_ref(), &options)?;
        for (folder, place) in VOLATILE_FOLDERS {
            fs::create_dir(disk.join(folder))?;
            if Path::new(place).is_dir() {
                bind(&disk.join(folder), place.as_ref())?;
            }
        }
        fs::create_dir(REPORT_FOLDER)?;
        fs::write(disk.join("hostname"), format!("{name}\n"))?;
        bind(&disk.join("hostname"), "/etc/hostname".as_ref())?;

        let namespace = |kind| File::open(format!("/proc/self/ns/{kind}"));
        let sandbox = Sandbox {
            name: name.to_owned(),
            root: File::open("/")?.into(),
            device: fs::metadata(DATA_FOLDER)?.dev(),
            volatile_device: fs::metadata(disk)?.dev(),
            disk: File::open(disk)?,
            mounts: namespace("mnt")?,
            network: namespace("net")?,
            host_name: namespace("uts")?,
            ipc: namespace("ipc")?,
        };
        setns(&self.mounts, CloneFlags::CLONE_NEWNS)?;
        Ok(sandbox)
    }
}

fn mount_memory(place: &Path, options: &str) -> io::Result<()> {
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOATIME;
    mount(Some("tmpfs"), place, Some("tmpfs"), flags, Some(options))
        .map_err(|error| missing_permission("mount a tmpfs", error))
}

fn bind(source: &Path, place: &Path) -> io::Result<()> {
    Ok(mount(Some(source), place, None::<&str>, MsFlags::MS_BIND | MsFlags::MS_REC, None::<&str>)?)
}

fn show_read_only(source: &Path, place: &Path) -> io::Result<()> {
    fs::create_dir_all(place)?;
    bind(source, place)?;
    sys::seal_mounts(&CString::new(place.as_os_str().as_bytes())?)
}

/// Returns the entries of a folder in the order of their names, so that the inode numbers of their copies repeat.
fn sorted_entries(folder: &str) -> io::Result<Vec<fs::DirEntry>> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    Ok(entries)
}

fn show_host_folders() -> io::Result<()> {
    for entry in sorted_entries("/")? {
        let name = entry.file_name();
        if REPLACED.iter().any(|replaced| name == *replaced) {
            continue;
        }

        let kind = entry.file_type()?;
        if kind.is_symlink() {
            symlink(fs::read_link(entry.path())?, &name)?;
        } else if kind.is_dir() {
            show_read_only(&entry.path(), name.as_ref())?;
        }
    }
    Ok(())
}

/// Writes the files about names and users, and links all others to the host's.
fn fill_etc(hosts: &str) -> io::Result<()> {
    let own_files = [
        ("group", format!("root:x:0:\npartita:x:{USER_ID}:\nnogroup:x:65534:\n")),
        ("hostname", String::new()),
        ("hosts", format!("127.0.0.1 localhost\n{hosts}")),
        ("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n".to_owned()),
        (
            "passwd",
            format!(
                "root:x:0:0::/root:/bin/sh\npartita:x:{USER_ID}:{USER_ID}::{DATA_FOLDER}:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n"
            ),
        ),
        ("resolv.conf", "nameserver 127.0.0.1\n".to_owned()),
        ("timezone", "UTC\n".to_owned()),
    ];
    for (name, content) in own_files {
        fs::write(Path::new("etc").join(name), content)?;
    }
    symlink("/usr/share/zoneinfo/UTC", "etc/localtime")?;

    show_read_only("/etc".as_ref(), HOST_ETC[1..].as_ref())?;
    for entry in sorted_entries("/etc")? {
        let place = Path::new("etc").join(entry.file_name());
        if place.symlink_metadata().is_err() {
            // A relative link of the host, such as `os-release`, has to start from /etc.
            let target = fs::read_link(entry.path()).unwrap_or_else(|_| Path::new(HOST_ETC).join(entry.file_name()));
            symlink(target, place)?;
        }
    }

    // The relative links in the host's subfolders lead out of /partita/etc to these.
    for folder in ["usr", "lib", "var"] {
        symlink(format!("/{folder}"), format!("partita/{folder}"))?;
    }
    Ok(())
}

fn fill_dev() -> io::Result<()> {
    for device in ["full", "null", "random", "urandom", "zero"] {
        let place = Path::new("dev").join(device);
        File::create(&place)?;
        bind(&Path::new("/dev").join(device), &place)?;
        sys::protect_mount(&CString::new(place.as_os_str().as_bytes())?)?;
    }
    for (name, target) in [("fd", ""), ("stdin", "/0"), ("stdout", "/1"), ("stderr", "/2")] {
        symlink(format!("/proc/self/fd{target}"), format!("dev/{name}"))?;
    }
    Ok(())
}

/// Describes two cores, which is all that /sys shows.
fn fill_sys() -> io::Result<()> {
    let cores = Path::new("sys/devices/system/cpu");
    for core in ["cpu0", "cpu1"] {
        fs::create_dir_all(cores.join(core))?;
    }
    for list in ["online", "possible", "present"] {
        fs::write(cores.join(list), "0-1\n")?;
    }
    Ok(())
}
