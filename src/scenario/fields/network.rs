//! The `hosts` and `network` parts of a scenario: zones, placement, and how links behave.

use partita_check::BILLION;
use partita_host::{ClockSync, DiskTiming, Drift, HostSettings, Link, MOST_ZONES};
use partita_kernel::{Sampler, Span};

use crate::fields::distribution::distribution;
use crate::reader::input::{
    Fields, Shape, Spanned, bandwidth, boolean, count, drift, duration, list, map, name, non_empty_list, object,
    positive_duration, ratio, size,
};

/// Where things are.
#[derive(Clone, Debug, Default)]
pub(crate) struct Hosts {
    pub(crate) zones: Vec<Spanned<String>>,
    /// Zones by service; replica `n` lives in the `n`-th, starting again when there are more replicas.
    pub(crate) placement: Vec<(Spanned<String>, Vec<Spanned<String>>)>,
}

pub(crate) fn hosts() -> Shape<Hosts> {
    object(|fields| {
        let zones = fields.optional(
            "zones",
            "The zones (racks, data centres) by name, each an empty object. Without any there is one zone, which \
             has no name.",
            map(object(|_| Some(()))),
            empty(),
        );
        let placement = fields.optional(
            "placement",
            "The zones of a service, by its name; replicas take them in turn. Other services are in the first zone.",
            map(non_empty_list(name().spanned())),
            empty(),
        );
        if zones.as_ref().is_some_and(|zones| zones.len() > MOST_ZONES) {
            fields.refuse("zones", format!("there are at most {MOST_ZONES} zones"));
            return None;
        }
        Some(Hosts { zones: zones?.into_iter().map(|(zone, ())| zone).collect(), placement: placement? })
    })
}

pub(crate) fn empty() -> serde_json::Value {
    serde_json::json!({})
}

/// How links behave: what is not said here is as in the settings that this refines.
#[derive(Clone, Debug, Default)]
pub(crate) struct LinkChanges {
    latency: Option<Sampler>,
    loss: Option<u64>,
    duplication: Option<u64>,
    corruption: Option<u64>,
    checksums: Option<bool>,
    authenticated: Option<bool>,
    fifo: Option<bool>,
    bandwidth: Option<u64>,
    queue: Option<Span>,
}

impl LinkChanges {
    pub(crate) fn applied_to(&self, base: &Link) -> Link {
        let mut link = base.clone();
        if let Some(latency) = &self.latency {
            link.latency = latency.clone();
        }
        link.loss_ppb = self.loss.unwrap_or(link.loss_ppb);
        link.duplication_ppb = self.duplication.unwrap_or(link.duplication_ppb);
        link.corruption_ppb = self.corruption.unwrap_or(link.corruption_ppb);
        link.checksums = self.checksums.unwrap_or(link.checksums);
        link.authenticated = self.authenticated.unwrap_or(link.authenticated);
        link.fifo = self.fifo.unwrap_or(link.fifo);
        link.bandwidth = self.bandwidth.or(link.bandwidth);
        link.queue = self.queue.unwrap_or(link.queue);
        link
    }
}

fn changes(fields: &mut Fields<'_>) -> Option<LinkChanges> {
    let latency = fields.maybe("latency", "The one-way delay of a message; 1 ms unless set.", distribution());
    let loss = fields.maybe("loss", "The share of the messages that are lost; 0 unless set.", ratio());
    let duplication = fields.maybe(
        "duplication",
        "The share of the messages that arrive twice, the copy with its own latency; 0 unless set.",
        ratio(),
    );
    let corruption = fields.maybe("corruption", "The share of the messages that are damaged; 0 unless set.", ratio());
    let checksums = fields.maybe(
        "checksums",
        "Whether damage is detected and the message dropped; true unless set. Otherwise the message arrives \
         damaged, or is dropped if its protocol does not say how it can be damaged.",
        boolean(),
    );
    let authenticated = fields.maybe(
        "authenticated",
        "Whether both ends authenticate, so that forged messages (`tampering`) are detected and dropped; false \
         unless set.",
        boolean(),
    );
    let fifo = fields.maybe(
        "fifo",
        "Whether the messages of one link arrive in the order of sending; false unless set.",
        boolean(),
    );
    let bandwidth =
        fields.maybe("bandwidth", "The throughput of one link in one direction; unlimited unless set.", bandwidth());
    let queue = fields.maybe(
        "queue",
        "The longest wait for bandwidth, beyond which a message is dropped; unlimited unless set.",
        duration(),
    );
    Some(LinkChanges {
        latency: latency?,
        loss: loss?,
        duplication: duplication?,
        corruption: corruption?,
        checksums: checksums?,
        authenticated: authenticated?,
        fifo: fifo?,
        bandwidth: bandwidth?,
        queue: queue?,
    })
}

/// The `network` of a scenario.
#[derive(Clone, Debug, Default)]
pub(crate) struct NetworkSpec {
    pub(crate) base: LinkChanges,
    /// Both directions between two zones, or within one if it is named twice.
    pub(crate) between: Vec<([Spanned<String>; 2], LinkChanges)>,
    /// One link in one direction, by the names of its nodes.
    pub(crate) links: Vec<(Spanned<String>, Spanned<String>, LinkChanges)>,
}

pub(crate) fn network() -> Shape<NetworkSpec> {
    object(|fields| {
        let base = changes(fields);
        let between = fields.optional(
            "between",
            "Other settings for the links between two zones, or within one, in both directions.",
            list(object(between)),
            serde_json::json!([]),
        );
        let links = fields.optional(
            "links",
            "Other settings for single links in one direction; they override `between`.",
            list(object(link)),
            serde_json::json!([]),
        );
        Some(NetworkSpec { base: base?, between: between?, links: links? })
    })
}

fn between(fields: &mut Fields<'_>) -> Option<([Spanned<String>; 2], LinkChanges)> {
    let two = |zones: Vec<Spanned<String>>| <[_; 2]>::try_from(zones).map_err(|_| "name two zones".to_owned());
    let zones = fields.required(
        "zones",
        "Two zones; the same one twice for the links within it.",
        list(name().spanned()).try_map(two),
    );
    let changes = changes(fields);
    Some((zones?, changes?))
}

fn link(fields: &mut Fields<'_>) -> Option<(Spanned<String>, Spanned<String>, LinkChanges)> {
    let from = fields.required("from", "The sending node or client.", name().spanned());
    let to = fields.required("to", "The receiving node or client.", name().spanned());
    let changes = changes(fields);
    Some((from?, to?, changes?))
}

/// What the machines of a service are like.
#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) host: HostSettings,
    /// How long a difference that its clocks are to step has to last.
    pub(crate) stepout: Span,
}

/// The machines that a service runs on.
pub(crate) fn machine() -> Shape<Machine> {
    object(|fields| {
        let cores =
            fields.optional("cores", "The number of events that a replica handles at once.", count(1..=1_024), 1);
        let cpu = fields.optional(
            "cpu",
            "The processor time of each event, besides what the protocol charges.",
            duration(),
            "0s",
        );
        let send_cpu = fields.optional(
            "send_cpu",
            "The additional processor time of each message, and of each part of a call, that it sends to another \
             node.",
            duration(),
            "0s",
        );
        let speed = fields.optional(
            "speed",
            "The speed of the processor, above 0; with 0.5 work takes twice as long.",
            ratio(),
            1,
        );
        let queue = fields.maybe(
            "queue",
            "The number of events that may wait while it is busy, by default unlimited; further messages are \
             dropped.",
            count(1..=u32::MAX),
        );
        let disk = fields.optional("disk", "The disk, which does one operation at a time.", object(disk), empty());
        let clock_error = fields.optional(
            "clock_error",
            "The error bound that its wall clock reports, besides what follows from `clock_drift` and `clock_sync`.",
            duration(),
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
            positive_duration(),
            "1s",
        );
        let speed = speed?;
        if speed == 0 {
            fields.refuse("speed", "the speed must be above zero; use the fault `pause` instead");
            return None;
        }
        let (timing, capacity) = disk?;
        let (clock_sync, stepout) = clock_sync?.unzip();
        let host = HostSettings {
            cores: cores?,
            cpu: cpu?,
            send_cpu: send_cpu?,
            slowness_ppb: u64::try_from(u128::from(BILLION).pow(2).div_ceil(u128::from(speed))).unwrap_or(u64::MAX),
            queue: queue?.unwrap_or(u32::MAX),
            disk: timing,
            disk_capacity: capacity,
            clock_error_bound: clock_error?,
            clock_drift: clock_drift?,
            clock_sync,
            restart_after: restart_after?,
        };
        Some(Machine { host, stepout: stepout.unwrap_or_default() })
    })
}

/// How clocks are kept right, and how long a difference that is to be stepped has to last.
fn clock_sync(fields: &mut Fields<'_>) -> Option<(ClockSync, Span)> {
    let poll = fields.optional(
        "poll",
        "The interval between queries of the time server, on its own clock.",
        positive_duration(),
        "64s",
    );
    let error = fields.optional("error", "The largest error of an answer.", duration(), "1ms");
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
        duration(),
        "128ms",
    );
    let stepout = fields.optional(
        "stepout",
        "How long every answer must show such a difference before the step; until then the clock stays wrong, beyond its \
         reported bound. `systemd-timesyncd` steps at once, `ntpd` after 300s.",
        duration(),
        "0s",
    );
    let sync = ClockSync { poll: poll?, error: error?, slew: slew?, step_threshold: step_threshold? };
    Some((sync, stepout?))
}

fn disk(fields: &mut Fields<'_>) -> Option<(DiskTiming, u64)> {
    let read = fields.optional("read", "The time of a read, or of a listing of files.", distribution(), "100us");
    let write = fields.optional("write", "The time of a write into the cache.", distribution(), "20us");
    let sync = fields.optional("sync", "The time of a sync, which makes writes durable.", distribution(), "1ms");
    let capacity = fields.optional("capacity", "The capacity.", size(), "1GiB");
    Some((DiskTiming { read: read?, write: write?, sync: sync? }, capacity?))
}
