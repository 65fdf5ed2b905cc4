//! The profile of an effect: the properties that budgets, nemeses, verdicts and the scenario format need.

use partita_kernel::Span;

/// The properties of an effect, besides the functions that start and end it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Profile {
    /// The name of its family in scenario files and reports.
    pub family: &'static str,
    /// The kind of its targets.
    pub targets: Targets,
    /// Whether it takes its targets out: they are down, paused, cut off or may crash, or their disks store nothing.
    pub takes_out: bool,
    /// Its end.
    pub ends: FaultEnd,
    /// The tolerance that it needs.
    pub demand: Demand,
}

/// The kind of targets that an effect has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Targets {
    /// Links between nodes.
    Links,
    /// Nodes.
    Nodes,
    /// The processes of nodes. Clients in a zone are spared, since they have to observe the effect.
    Processes,
    /// What only replicas have: processes with settings, and disks.
    Replicas,
    /// Clocks, which change after everything else at an instant.
    Clocks,
    /// The load of clients.
    Clients,
}

/// The end of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultEnd {
    /// After its given length, or with the run.
    Given,
    /// After its given length, over which it spreads its steps.
    Required,
    /// After a length of its own.
    After(Span),
    /// After one turn of this length for each of its nodes.
    Turns(Span),
}

/// What a service has to tolerate to keep its promises under an effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// Nothing: load and switches are part of normal operation.
    Nothing,
    /// Crashes, also because of failing disks.
    Crashes,
    /// Pauses and slow nodes.
    Pauses,
    /// Partitions.
    Partitions,
    /// Lost, late and repeated messages.
    Messages,
    /// The loss of synced data.
    Damage,
    /// Wrong wall clocks.
    WallClocks,
    /// A clock drift, in parts per billion.
    Drift(u64),
    /// Clocks without a time server.
    LostClocks,
    /// More than any kind of service promises.
    TooMuch,
}
