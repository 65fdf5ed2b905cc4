//! The description of a family of faults. Related families are in one file, beside their effects.

/// The description of a family of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Family {
    /// Its key in scenario files.
    pub name: &'static str,
    /// What it does, in a sentence or two.
    pub does: &'static str,
    /// Its fields besides `at` and `for`.
    pub parameters: &'static [Parameter],
    /// What it counts as touched.
    pub touches: &'static str,
    /// Which other systems have it.
    pub elsewhere: &'static str,
}

/// A field of a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// Its key.
    pub name: &'static str,
    /// Its meaning.
    pub says: &'static str,
}

pub(super) const fn parameter(name: &'static str, says: &'static str) -> Parameter {
    Parameter { name, says }
}

pub(super) const WHERE: Parameter = parameter("where", "The nodes that it hits.");
pub(super) const SILENT: Parameter = parameter(
    "silent",
    "Whether the host fails silently, as in a power failure. Otherwise it refuses requests and resets the calls \
     that the process had received.",
);
pub(super) const DISK_KEEPS: Parameter = parameter(
    "disk_keeps",
    "What remains of unsynced writes: each 512-byte sector with probability one half (`some`), a random number of \
     the first changes (`prefix`), these with the last one torn at a sector, nothing, or everything, because only \
     the process dies. `wiped` and `backup` also lose synced writes: the disk is empty, or restored from a backup.",
);

pub(super) const TO: Parameter = parameter(
    "to",
    "The replacement settings: the same kind of service with the same number of replicas, or a `host` with the settings of its \
     machines that change, or both.",
);
