//! The `hosts` and `network` parts of a scenario: zones, placement, and how links behave.

use partita_host::{Link, MOST_ZONES, TcpSettings};
use partita_kernel::{Sampler, Span};

use crate::format::distribution::distribution;
use crate::format::round_trips::{RoundTrips, round_trips};
use crate::format::tcp::{TCP, transport};
use crate::reader::input::{
    Fields, Role, Shape, Spanned, bandwidth, boolean, duration, list, map, name, non_empty_list, object, ratio,
};

/// The zones of a scenario, and the placement of services in them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Hosts {
    pub(crate) zones: Vec<Spanned<String>>,
    /// The zones of each service. Replica `n` is in the `n`-th zone, wrapping around if there are more replicas than zones.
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

/// Overrides of link settings. A field that is not set keeps the value of the base link.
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
    pub(crate) const fn has_latency(&self) -> bool {
        self.latency.is_some()
    }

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
    let latency = fields.maybe(
        "latency",
        "The one-way delay of a message; 1 ms unless set.",
        distribution().role(Role::Latency),
    );
    let loss =
        fields.maybe("loss", "The share of the messages that are lost; 0 unless set.", ratio().role(Role::Chance));
    let duplication = fields.maybe(
        "duplication",
        "The share of the messages that arrive twice, the copy with its own latency; 0 unless set. Calls are not duplicated.",
        ratio().role(Role::Chance),
    );
    let corruption = fields.maybe(
        "corruption",
        "The share of the messages that are damaged; 0 unless set.",
        ratio().role(Role::Chance),
    );
    let checksums = fields.maybe(
        "checksums",
        "Whether damage is detected and the message dropped; true unless set. Otherwise the message arrives \
         damaged, or is dropped if it is part of a call or its protocol does not say how it can be damaged.",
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
        duration().role(Role::Environment),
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
    pub(crate) round_trips: Option<Spanned<RoundTrips>>,
    /// Overrides for both directions between two zones, or for the links within a zone that is named twice.
    pub(crate) between: Vec<([Spanned<String>; 2], LinkChanges)>,
    /// Overrides for single links in one direction, identified by the names of their nodes.
    pub(crate) links: Vec<(Spanned<String>, Spanned<String>, LinkChanges)>,
    pub(crate) tcp: Option<TcpSettings>,
}

pub(crate) fn network() -> Shape<NetworkSpec> {
    object(|fields| {
        let base = changes(fields);
        let round_trips = fields.maybe(
            "round_trips",
            "Measured round trips between all zones. A message takes half of one, unless `between` has a latency.",
            object(round_trips).role(Role::Environment).spanned(),
        );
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
        let tcp = fields.optional(TCP, "The `tcp` of every service that has none of its own.", transport(), empty());
        Some(NetworkSpec { base: base?, round_trips: round_trips?, between: between?, links: links?, tcp: tcp? })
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
