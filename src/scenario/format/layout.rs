//! The layout of a scenario: the names and numbers of its nodes, known before anything is built.

use std::collections::BTreeMap;
use std::ops::Range;

use std::sync::Arc;

use partita_check::counted;
use partita_fault::{Ground, Selector};
use partita_host::{MachineUpgrade, NodeId, ZoneId, parse_shard_name};
use partita_kernel::Span;

use crate::model::deployable::Deployable;
use crate::model::shards::WrittenGroup;
use crate::reader::input::Spanned;
use crate::reader::problem::{Problem, Problems};

/// The nodes of a scenario: services in the order of the file, then clients.
#[derive(Clone, Default)]
pub(crate) struct Layout {
    /// The zone names, or `None` if they could not be read, in which case no zone name is reported as unknown.
    zones: Option<Vec<String>>,
    services: BTreeMap<String, Range<u32>>,
    /// For each service, its own settings followed by the alternative settings that faults apply.
    settings: BTreeMap<String, Vec<Arc<dyn Deployable>>>,
    /// The machine upgrades that faults apply, by service name and settings index.
    upgrades: BTreeMap<(String, u32), MachineUpgrade>,
    /// The service of each `to` of a fault, and the pointer to that field.
    pub(crate) replacements: Vec<(String, String)>,
    nodes: BTreeMap<String, NodeId>,
    zone_of: Vec<ZoneId>,
    /// The services whose number of replicas could not be read.
    broken: Vec<String>,
    /// Whether there may be services and clients that could not be read.
    is_incomplete: bool,
    pub(crate) duration: Span,
}

impl Layout {
    /// Creates a layout with these zones. An empty list means a single unnamed zone.
    pub(crate) fn new(zones: Option<Vec<String>>, duration: Span) -> Self {
        Self { zones, duration, ..Self::default() }
    }

    /// Notes that there may be services and clients that could not be read.
    pub(crate) const fn mark_incomplete(&mut self) {
        self.is_incomplete = true;
    }

    /// Returns the zone names, or a single empty name if no zones are declared.
    pub(crate) fn zone_names(&self) -> Vec<String> {
        self.zones.clone().filter(|zones| !zones.is_empty()).unwrap_or_else(|| vec![String::new()])
    }

    /// Adds a service whose number of replicas could not be read.
    pub(crate) fn add_broken_service(&mut self, name: &str) {
        self.services.insert(name.to_owned(), 0..0);
        self.broken.push(name.to_owned());
    }

    /// Whether this name may belong to a replica or client whose definition could not be read.
    fn may_be_broken(&self, node: &str) -> bool {
        let is_replica_of =
            |service: &String| node.strip_prefix(service.as_str()).is_some_and(|n| n.starts_with('-'));
        self.is_incomplete || self.broken.iter().any(is_replica_of)
    }

    /// Adds a service with its replicas' zones. Returns `false` if the name of the service or of a replica is taken.
    pub(crate) fn add_service(&mut self, name: &str, placement: &[ZoneId]) -> bool {
        let first = self.count();
        let mut is_new = !self.services.contains_key(name);
        for (replica, &zone) in placement.iter().enumerate() {
            is_new &= self.add_node(format!("{name}-{replica}"), zone);
        }
        self.services.insert(name.to_owned(), first..self.count());
        is_new
    }

    /// Records a service's kind and initial settings.
    pub(crate) fn set_kind(&mut self, service: &str, what: &Arc<dyn Deployable>) {
        self.settings.insert(service.to_owned(), vec![Arc::clone(what)]);
    }

    /// Adds alternative settings for a service. Returns the index by which its replicas refer to the settings, or the
    /// reason why the settings do not fit the service.
    pub(crate) fn add_settings(&mut self, service: &str, other: &Arc<dyn Deployable>) -> Result<u32, String> {
        let Some(settings) = self.settings.get_mut(service) else { return Ok(0) };
        if !other.is_like(&*settings[0]) {
            return Err("is a different kind of service".to_owned());
        }
        let (shards, spares) = (settings[0].shards(), settings[0].spares());
        let other = shards.and_then(|count| other.in_shards(count)).unwrap_or_else(|| Arc::clone(other));
        let other = other.with_spares(spares).unwrap_or(other);
        if other.replicas() != settings[0].replicas() {
            let (replicas, each) =
                ((settings[0].replicas() - spares) / shards.unwrap_or(1), shards.map_or("", |_| " per shard"));
            return Err(format!(
                "has {}{each}, and these settings need the same number",
                counted(replicas, "replica")
            ));
        }
        if other.declaration().group_source != settings[0].declaration().group_source {
            return Err("cannot change its number of partitions during a run".to_owned());
        }
        settings.push(other);
        Ok(u32::try_from(settings.len() - 1).unwrap_or(u32::MAX))
    }

    /// Adds alternative settings for a service, its machines, or both. Returns their index, or the reason why they do not fit.
    pub(crate) fn add_upgrade(
        &mut self,
        service: &str,
        kind: Option<&Arc<dyn Deployable>>,
        upgrade: MachineUpgrade,
    ) -> Result<u32, String> {
        let Some(what) = kind.or_else(|| self.settings.get(service)?.first()).cloned() else { return Ok(0) };
        let number = self.add_settings(service, &what)?;
        self.upgrades.insert((service.to_owned(), number), upgrade);
        Ok(number)
    }

    /// Returns the machine upgrade for each of a service's alternative settings.
    pub(crate) fn upgrades(&self, service: &str) -> Vec<MachineUpgrade> {
        let upgrade = |(number, _)| self.upgrades.get(&(service.to_owned(), number)).cloned().unwrap_or_default();
        (1..).zip(self.other_settings(service)).map(upgrade).collect()
    }

    /// Returns a service's alternative settings in the order of their indices, which start at 1.
    pub(crate) fn other_settings(&self, service: &str) -> &[Arc<dyn Deployable>] {
        self.settings.get(service).map_or(&[], |settings| &settings[1..])
    }

    /// The service of a replica.
    pub(crate) fn service_of(&self, node: NodeId) -> Option<String> {
        let owner = self.services.iter().find(|(_, range)| range.contains(&node.0));
        owner.map(|(name, _)| name.clone())
    }

    /// Whether a node is a replica that callers can do without, because its service could scale.
    pub(crate) fn is_interchangeable(&self, node: NodeId) -> bool {
        let versions = self.service_of(node).and_then(|service| self.settings.get(&service));
        versions.is_some_and(|versions| versions[0].declaration().scales)
    }

    pub(crate) fn has_real_processes(&self, node: NodeId) -> bool {
        let versions = self.service_of(node).and_then(|service| self.settings.get(&service));
        versions.is_some_and(|versions| versions[0].declaration().external().is_some())
    }

    /// Returns the replicas of a service that only rollouts start.
    pub(crate) fn spares_of(&self, service: &str) -> Vec<NodeId> {
        let end = self.services[service].end;
        (end - self.settings[service][0].spares()..end).map(NodeId).collect()
    }

    /// Whether all zones, services and clients could be read. Only then is a mismatch with the layout certain to be an error.
    pub(crate) const fn is_whole(&self) -> bool {
        self.zones.is_some() && self.broken.is_empty() && !self.is_incomplete
    }

    /// Whether a client has this name.
    pub(crate) fn is_client(&self, name: &str) -> bool {
        self.nodes.get(name).is_some_and(|&node| self.service_of(node).is_none())
    }

    /// Returns every node that a selector might select.
    pub(crate) fn meant_by(&self, selector: &Selector) -> Vec<NodeId> {
        match selector {
            Selector::Nodes(nodes) => nodes.clone(),
            Selector::Replicas { of, .. } => self.replicas_of(of).unwrap_or_default(),
        }
    }

    /// Adds a client or replica. Returns `false` if the name is taken.
    pub(crate) fn add_node(&mut self, name: String, zone: ZoneId) -> bool {
        let node = NodeId(self.count());
        self.zone_of.push(zone);
        self.nodes.insert(name, node).is_none()
    }

    fn count(&self) -> u32 {
        u32::try_from(self.zone_of.len()).unwrap_or(u32::MAX)
    }

    /// Looks up a node by name, and reports an unknown name as a problem.
    pub(crate) fn node(&self, name: &Spanned<String>, problems: &mut Problems) -> Option<NodeId> {
        let found = self.nodes.get(&name.value).copied();
        if found.is_none() && !self.may_be_broken(&name.value) {
            let known = self.nodes.keys().map(String::as_str);
            problems.add(Problem::unknown_name(&name.place, "node", &name.value, known));
        }
        found
    }

    /// Whether a service has this name, and no node.
    pub(crate) fn is_only_service(&self, name: &str) -> bool {
        self.services.contains_key(name) && !self.nodes.contains_key(name)
    }

    /// Looks up a service's replicas by the service's name, and reports an unknown name as a problem.
    pub(crate) fn service(&self, name: &Spanned<String>, problems: &mut Problems) -> Option<Vec<NodeId>> {
        let found = self.services.get(&name.value).cloned();
        if found.is_none() && !self.is_incomplete {
            let known = self.services.keys().map(String::as_str);
            problems.add(Problem::unknown_name(&name.place, "service", &name.value, known));
        }
        found.map(|range| range.map(NodeId).collect())
    }

    /// Returns the name that the simulation uses for a service or shard. An unknown service or shard is reported as a problem.
    pub(crate) fn group(&self, written: &WrittenGroup, problems: &mut Problems) -> String {
        self.service(&written.service, problems);
        match self.settings.get(&written.service.value) {
            Some(settings) => written.resolve(settings[0].shards(), problems),
            None => written.service.value.clone(),
        }
    }

    /// Looks up a zone by name, and reports an unknown name as a problem.
    pub(crate) fn zone(&self, name: &Spanned<String>, problems: &mut Problems) -> Option<ZoneId> {
        let zones = self.zones.as_ref()?;
        let found = zones.iter().position(|zone| *zone == name.value);
        if found.is_none() {
            let known = zones.iter().map(String::as_str);
            problems.add(Problem::unknown_name(&name.place, "zone", &name.value, known));
        }
        found.map(|index| ZoneId(u32::try_from(index).unwrap_or(u32::MAX)))
    }

    /// Every node, clients included.
    pub(crate) fn everyone(&self) -> Vec<NodeId> {
        (0..self.count()).map(NodeId).collect()
    }

    /// Every node of a zone, clients included.
    pub(crate) fn nodes_in(&self, zone: &Spanned<String>, problems: &mut Problems) -> Vec<NodeId> {
        let Some(zone) = self.zone(zone, problems) else { return Vec::new() };
        (0..self.count()).map(NodeId).filter(|node| self.zone_of[node.0 as usize] == zone).collect()
    }
}

impl Ground for Layout {
    fn count(&self) -> usize {
        self.zone_of.len()
    }

    fn replicas_of(&self, service: &str) -> Option<Vec<NodeId>> {
        let Some((service, shard)) = parse_shard_name(service) else {
            return self.services.get(service).map(|range| range.clone().map(NodeId).collect());
        };
        let all = self.replicas_of(service)?;
        all.chunks((all.len() / self.shards_of(service) as usize).max(1)).nth(shard as usize).map(<[_]>::to_vec)
    }

    fn shards_of(&self, service: &str) -> u32 {
        self.settings.get(service).and_then(|settings| settings[0].shards()).unwrap_or(1)
    }

    fn service_of(&self, node: NodeId) -> Option<String> {
        Self::service_of(self, node)
    }

    fn name_of(&self, node: NodeId) -> String {
        self.nodes.iter().find(|&(_, &other)| other == node).map(|(name, _)| name.clone()).unwrap_or_default()
    }
}
