//! The coverage of a run and the possible coverage of a scenario: rare paths, roles, and the states of nodes hit by faults.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use partita_fault::{CLIENT, Effect, Fault, FaultReport, RECOVERING, SERVING};
use partita_host::{NodeId, Simulation};
use partita_kernel::{Gather, Time};

use crate::model::faults::Chaos;
use crate::model::scenario::{Home, Scenario};
use crate::run::deploy::RunOptions;

/// A category of coverage.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Aspect {
    /// A rare path in the code of nodes ([`Context::reached`](partita_host::Context::reached)).
    Path,
    /// A role that a replica of a service took on ([`Context::role`](partita_host::Context::role)): `store leader`.
    Role,
    /// A family of faults, and the state of a node that one of them hit: `crash of store leader`.
    Hit,
}

impl Aspect {
    /// All aspects.
    pub const ALL: [Self; 3] = [Self::Path, Self::Role, Self::Hit];

    /// Returns the aspect's key in documents.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Path => "paths",
            Self::Role => "roles",
            Self::Hit => "hits",
        }
    }
}

impl fmt::Display for Aspect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Path => "rare paths",
            Self::Role => "roles",
            Self::Hit => "states that faults hit",
        })
    }
}

/// The coverage of runs, by aspect and name.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Covered {
    /// See [`Aspect::Path`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub paths: BTreeSet<String>,
    /// See [`Aspect::Role`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub roles: BTreeSet<String>,
    /// See [`Aspect::Hit`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub hits: BTreeSet<String>,
}

impl Covered {
    /// Returns the covered names of one aspect.
    pub const fn of(&self, aspect: Aspect) -> &BTreeSet<String> {
        match aspect {
            Aspect::Path => &self.paths,
            Aspect::Role => &self.roles,
            Aspect::Hit => &self.hits,
        }
    }

    /// Iterates over all covered names, each with its aspect.
    pub fn iter(&self) -> impl Iterator<Item = (Aspect, &str)> {
        Aspect::ALL.into_iter().flat_map(|aspect| self.of(aspect).iter().map(move |name| (aspect, name.as_str())))
    }

    /// Merges another coverage into this one.
    pub fn extend(&mut self, other: &Self) {
        self.paths.extend(other.paths.iter().cloned());
        self.roles.extend(other.roles.iter().cloned());
        self.hits.extend(other.hits.iter().cloned());
    }

    /// Computes the coverage of a run. A fault that had no effect does not count as hitting a node.
    pub(crate) fn by(scenario: &Scenario, simulation: &Simulation, homes: &[Home], faults: &[FaultReport]) -> Self {
        // A replica with no recovery phase is unready only at the instant at which another fault lets it start.
        let is_state = |fault: &FaultReport, of: Option<&str>, state: &str| {
            let recovers = || scenario.services().any(|(name, kind)| Some(name) == of && kind.recovers());
            state != RECOVERING || fault.start == Some(Time::ZERO) || recovers()
        };
        let roles: BTreeSet<_> =
            simulation.roles().iter().map(|taken| (service(homes, taken.node), taken.role)).gather();
        let hits: BTreeSet<_> = faults
            .iter()
            .filter(|fault| fault.touched > 0)
            .flat_map(|fault| fault.found.iter().map(move |&(node, state)| (fault, service(homes, node), state)))
            .filter(|&(fault, of, state)| is_state(fault, of, state))
            .map(|(fault, of, state)| (fault.kind, of, state))
            .gather();
        Self {
            paths: simulation.reached().map(|(name, _)| name.to_owned()).gather(),
            roles: roles.into_iter().map(|(service, role)| state(service, role)).gather(),
            hits: hits.into_iter().map(|(kind, service, found)| hit(kind, service, found)).gather(),
        }
    }
}

fn service(homes: &[Home], node: NodeId) -> Option<&str> {
    homes.get(node.0 as usize)?.service.as_deref()
}

fn state(service: Option<&str>, state: &str) -> String {
    service.map_or_else(|| state.to_owned(), |service| format!("{service} {state}"))
}

fn hit(kind: &str, service: Option<&str>, found: &str) -> String {
    format!("{kind} of {}", state(service, found))
}

impl Scenario {
    /// Returns the coverage that runs of this scenario can reach, based on the declarations of its service kinds and the
    /// targets of its faults. A run may cover more: other values that the seed draws are ignored, and a kind need not declare
    /// anything.
    #[must_use]
    pub fn coverable(&self) -> Covered {
        let mut coverable = Covered::default();
        for (name, service) in self.services() {
            coverable.paths.extend(service.rare_paths().iter().map(|&path| path.to_owned()));
            coverable.roles.extend(service.roles().iter().map(|&role| state(Some(name), role)));
        }
        // A swarm draws from the families of the preset of its level.
        let chaos = self.chaos.as_ref().map(Chaos::whole).and_then(|chaos| chaos.draw(self, self.seed).ok());
        let options = RunOptions { seed: self.seed, keep_trace: false };
        let Ok(simulation) = self.simulation(options, chaos.as_ref()) else { return coverable };
        let homes = self.homes();
        let is_first = |fault: &Fault| fault.start.instant() == Some(Time::ZERO);
        let scripted = self.unmuted_faults().map(|fault| (&fault.what, is_first(fault)));
        let generators = self.nemeses.iter().chain(chaos.iter().flat_map(|chaos| &chaos.generators));
        for (what, is_first) in scripted.chain(generators.map(|generator| (&generator.nemesis.what, false))) {
            coverable.hits.extend(self.hits(what, is_first, &simulation, &homes));
        }
        coverable
    }

    /// Returns the node states that a fault might hit. A fault that is active from the first instant finds all nodes starting
    /// up.
    fn hits(&self, what: &Effect, is_first: bool, simulation: &Simulation, homes: &[Home]) -> BTreeSet<String> {
        let hit_services: BTreeSet<_> = what.may_hit(simulation).iter().map(|node| service(homes, node)).gather();
        let mut hits = BTreeSet::new();
        for of in hit_services {
            let Some(kind) = of.and_then(|of| self.services().find(|(name, _)| *name == of)).map(|(_, kind)| kind)
            else {
                hits.insert(hit(what.kind(), of, CLIENT));
                continue;
            };
            // An effect with several steps also hits later.
            let hits_only_at_start = is_first && !what.needs_length() && !what.ends_by_itself();
            let roles = match kind.roles() {
                _ if hits_only_at_start => &[],
                [] => &[SERVING][..],
                roles => roles,
            };
            let recovering = (is_first || kind.recovers()).then_some(RECOVERING);
            hits.extend(roles.iter().copied().chain(recovering).map(|found| hit(what.kind(), of, found)));
        }
        hits
    }
}
