//! What a setting means. A shape declares it once, and every search asks for it.

/// The meaning of a setting. The values within a setting inherit its role, unless they declare their own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// The instant at which a fault or a scripted operation starts.
    Start,
    /// Any other time that is counted from the start of the run.
    Instant,
    /// The time from the start of a fault to its end.
    FaultLength,
    /// The length of each of the outages that a fault causes.
    Outage,
    /// The time between the outages of a fault, or between the faults of a nemesis.
    FaultGap,
    /// A time that is counted from the start of a fault.
    Offset,
    /// The wait of a rollout between two nodes.
    Pace,
    /// The time by which a fault delays a message or its copy.
    Delay,
    /// The nodes that a fault hits.
    Targets,

    /// The longest time that a caller waits.
    Timeout,
    /// The longest time that a client without guards waits for one attempt.
    AttemptTimeout,
    /// The silence after which a process is taken for dead and replaced. It may be a range.
    Detector,
    /// Any other time that the design takes to react to a fault, or to its end.
    Reaction,
    /// Any other duration of the design. This is the role of a duration that declares none.
    Timer,

    /// A limit on the work that is admitted. Raising it counts as more capacity, unless it may be zero, as a waiting line may.
    Limit,
    /// The amount of a resource, which a remedy only raises.
    Capacity,
    /// The number of replicas of a service.
    Replicas,
    /// Any other count that adds nodes, such as that of shards.
    Nodes,
    /// The number of replicas that hold each object, if not all do.
    Copies,
    /// The number of replicas that have to answer.
    Quorum,
    /// The number of attempts, one after the other, before a call fails.
    Attempts,
    /// The number of failures, or their window, before the design acts.
    Threshold,

    /// If it is on, a write that may have taken effect is sent again.
    Resend,
    /// If it is on, a consumer repeats the work for a message after a failure.
    Rework,
    /// If it is on, a read may return several concurrent values.
    Siblings,
    /// If it is on, a caller prefers the replicas in its own zone.
    ZonePreference,
    /// If it is on, a call sends the token of its lock.
    Fencing,
    /// The kind of operation that a call generates.
    Operation,

    /// It decides the fate of single messages at random.
    Chance,
    /// The delay of messages on a link.
    Latency,
    /// The number of operations of a batch job.
    Items,
    /// It describes the requests that arrive, or the work that they cause.
    Load,
    /// It describes the machines, the network or the strength of a fault.
    Environment,
    /// It says what is expected of a run.
    Objective,
    /// Prose, which has no effect on a run.
    Text,
    /// No search treats it specially.
    Other,
}

/// A part of a scenario that owns the settings within it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part {
    Service,
    Client,
    Fault,
    Nemesis,
    /// An operation of a script.
    Operation,
    /// The machines of a service.
    Host,
    Probe,
    /// A step, which is a call if it names a service in this field.
    Call(&'static str),
    /// The settings that the calls to the service of this name share.
    Dependency,
    /// The steps for the endpoint of this name.
    Endpoint,
    Compensation,
    /// A guard of this kind.
    Guard(&'static str),
}
