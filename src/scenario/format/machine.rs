//! The `host` of a service: the machines of its replicas, and the upgrades that faults apply to them.

use partita_check::BILLION;
use partita_host::{ClockSync, DiskTiming, Drift, HostSettings, MachineSize, RequestCosts};

use crate::format::distribution::distribution;
use crate::format::network::empty;
use crate::model::service::Machine;
use crate::reader::input::{
    Fields, Role, Shape, Tuning, boolean, count, drift, duration, factor, named, object, positive_duration, size,
};

/// The machines that a service runs on.
pub(crate) fn machine() -> Shape<Machine> {
    object(|fields| {
        let size = machine_size(fields, true);
        let disk = fields.optional("disk", "The disk, which does one operation at a time.", object(disk), empty());
        let clock_error = fields.optional(
            "clock_error",
            "The error bound that its wall clock reports, besides what follows from `clock_drift` and `clock_sync`.",
            duration().role(Role::Environment),
            "0s",
        );
        let clock_drift = fields.optional(
            "clock_drift",
            "The largest drift of its clocks, below 100%; each machine draws its own, fast or slow.",
            drift().try_map(|drift| match drift.ppb() {
                0..1_000_000_000 => Ok(drift),
                _ => Err("it must be at least 0 and below 100%".to_owned()),
            }),
            "0ppb",
        );
        let clock_sync = fields.maybe(
            "clock_sync",
            "Clock synchronisation, as by a daemon of the Network Time Protocol; by default none. The reported \
             error bound covers its errors, and grows with the drift until the next query.",
            object(clock_sync),
        );
        let restart_after = fields.optional(
            "restart_after",
            "The delay before a process that has exited is restarted.",
            positive_duration().role(Role::Reaction),
            "1s",
        );
        let size = size?;
        let (timing, capacity, is_persistent) = disk?;
        let host = HostSettings {
            cores: size.cores?,
            cpu: size.cpu?,
            send_cpu: size.send_cpu?,
            slowness_ppb: size.slowness_ppb?,
            queue: size.queue.unwrap_or(u32::MAX),
            disk: timing,
            disk_capacity: capacity,
            clock_error_bound: clock_error?,
            clock_drift: clock_drift?,
            clock_sync: clock_sync?,
            restart_after: restart_after?,
        };
        let size = MachineSize { queue: Some(host.queue), ..size };
        Some(Machine { host, size, is_persistent })
    })
    .tuned(Tuning::Only(&["cores", "max_connections", "keeps_abandoned_connections", "queue"]))
}

/// The settings of a machine that a fault changes.
pub(crate) fn upgraded_machine() -> Shape<MachineSize> {
    object(|fields| machine_size(fields, false))
}

/// Reads the settings that an upgrade can change. If `has_defaults` is false, an omitted setting stays unset.
fn machine_size(fields: &mut Fields<'_>, has_defaults: bool) -> Option<MachineSize> {
    let cores = setting(
        fields,
        "cores",
        "The number of cores: a replica does the `work` of this many requests at once, and handles this many events.",
        count(1..=10_000).role(Role::Capacity),
        has_defaults.then_some(1),
    );
    let cpu = setting(
        fields,
        "cpu",
        "The processor time of each event, besides what the protocol charges.",
        duration().role(Role::Environment),
        has_defaults.then_some("0s"),
    );
    let send_cpu = setting(
        fields,
        "send_cpu",
        "The additional processor time of each message, and of each part of a call, that it sends to another node.",
        duration().role(Role::Environment),
        has_defaults.then_some("0s"),
    );
    let slowness_ppb = setting(
        fields,
        "speed",
        "The speed of the processor, above 0 and at most 1000; with 0.5 work takes twice as long, with 2 half as long.",
        factor(1_000).try_map(slowness_ppb),
        has_defaults.then_some(1),
    );
    let queue = fields.maybe(
        "queue",
        "The number of events that may wait while it is busy, and of requests that may wait for their `work`, by default \
         unlimited; further messages are dropped.",
        count(1..=u32::MAX).role(Role::Limit),
    );
    let work = fields.maybe(
        "work",
        "The processor time of each request, by its operation; by default none. A request waits for a core and uses it for \
         this long before the process sees it.",
        named("work", || object(request_costs)),
    );
    let max_connections = fields.maybe(
        "max_connections",
        "The number of connections that each replica accepts, by default unlimited; further ones are refused. A request holds \
         one until it is answered, and the `pool` of a call also holds its idle ones.",
        count(1..=1_000_000).role(Role::Limit).tuned(Tuning::OnlyRaised),
    );
    let keeps_abandoned_connections = fields.maybe(
        "keeps_abandoned_connections",
        "Whether a request holds its connection until it is answered even if its caller has gone, as a session of PostgreSQL \
         does that waits for a standby. By default the connection is free as soon as the caller gives up.",
        boolean().tuned(Tuning::NeverAdded),
    );
    Some(MachineSize {
        keeps_abandoned_connections: keeps_abandoned_connections?,
        cores: cores?,
        cpu: cpu?,
        send_cpu: send_cpu?,
        slowness_ppb: slowness_ppb?,
        queue: queue?,
        work: work?.unwrap_or_default(),
        max_connections: max_connections?,
    })
}

/// A field that may have a default.
fn setting<T: 'static>(
    fields: &mut Fields<'_>,
    name: &str,
    doc: &str,
    shape: Shape<T>,
    default: Option<impl Into<serde_json::Value>>,
) -> Option<Option<T>> {
    match default {
        Some(default) => fields.optional(name, doc, shape, default).map(Some),
        None => fields.maybe(name, doc, shape),
    }
}

/// The inverse of a speed, both in billionths.
fn slowness_ppb(speed: u64) -> Result<u64, String> {
    match speed {
        0 => Err("the speed must be above zero; use the fault `pause` instead".to_owned()),
        _ => Ok(BILLION.pow(2).div_ceil(speed)),
    }
}

/// The keys of `work`.
const OPERATIONS: [(&str, &str); 14] = [
    ("read", "Each request that changes nothing, and each health probe."),
    ("write", "Each request that changes something, unless its operation has an entry here."),
    ("compare_and_set", "Each compare-and-set."),
    ("append", "Each append to a log."),
    ("insert", "Each insertion into a set."),
    ("add", "Each addition to a counter."),
    ("enqueue", "Each `enqueue`."),
    ("dequeue", "Each `dequeue`."),
    ("acquire", "Each attempt to take a lock."),
    ("release", "Each release of a lock."),
    ("transaction", "Each transaction as a whole; by default that of `read` if it only reads, else that of `write`."),
    ("custom", "Each `custom` operation."),
    ("take", "Each poll of a worker at a queue; `write` does not apply."),
    ("acknowledge", "Each acknowledgement of a worker at a queue; `write` does not apply."),
];

fn request_costs(fields: &mut Fields<'_>) -> Option<RequestCosts> {
    let costs = OPERATIONS.map(|(name, doc)| {
        fields.maybe(name, doc, distribution().role(Role::Environment)).map(|cost| Some((name, cost?)))
    });
    Some(costs.into_iter().collect::<Option<Vec<_>>>()?.into_iter().flatten().collect())
}

/// Reads the clock synchronization settings.
fn clock_sync(fields: &mut Fields<'_>) -> Option<ClockSync> {
    let poll = fields.optional(
        "poll",
        "The interval between queries of the time server, on its own clock.",
        positive_duration().role(Role::Environment),
        "64s",
    );
    let error =
        fields.optional("error", "The largest error of an answer.", duration().role(Role::Environment), "1ms");
    let above_zero = |drift: Drift| if drift.ppb() > 0 { Ok(drift) } else { Err("it must be above zero".to_owned()) };
    let slew = fields.optional(
        "slew",
        "The slew rate: how much its clocks run faster or slower while they correct a difference, above 0.",
        drift().try_map(above_zero),
        "500ppm",
    );
    let step_threshold = fields.optional(
        "step_threshold",
        "A larger difference is corrected by a step of the wall clock.",
        duration().role(Role::Environment),
        "128ms",
    );
    let stepout = fields.optional(
        "stepout",
        "How long every answer must show such a difference before the step; until then the clock stays wrong, beyond its \
         reported bound. `systemd-timesyncd` steps at once, `ntpd` after 300s.",
        duration().role(Role::Environment),
        "0s",
    );
    Some(ClockSync { poll: poll?, error: error?, slew: slew?, step_threshold: step_threshold?, stepout: stepout? })
}

fn disk(fields: &mut Fields<'_>) -> Option<(DiskTiming, u64, bool)> {
    let read = fields.optional(
        "read",
        "The time of a read, or of a listing of files.",
        distribution().role(Role::Environment),
        "100us",
    );
    let write = fields.optional(
        "write",
        "The time of a write into the cache.",
        distribution().role(Role::Environment),
        "20us",
    );
    let sync = fields.optional(
        "sync",
        "The time of a sync, which makes writes durable.",
        distribution().role(Role::Environment),
        "1ms",
    );
    let capacity = fields.optional("capacity", "The capacity.", size(), "1GiB");
    let is_persistent = fields.maybe(
        "persistent",
        "Whether the data of a replica survives a crash; true unless set. Otherwise every crash wipes it, as in Redis without \
         `appendonly`. A witness keeps its votes.",
        boolean(),
    );
    Some((DiskTiming { read: read?, write: write?, sync: sync? }, capacity?, is_persistent?.unwrap_or(true)))
}
