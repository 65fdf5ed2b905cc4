//! The faults that a hunt spares its services. A pass says nothing about them, so its report names them.

use partita_check::finding::Text;
use partita_store::{Crashes, Tolerance};

use crate::model::deep::{DeepSearch, Minorities};
use crate::model::scenario::{Scenario, ServiceSpec};

#[doc(hidden)]
impl Scenario {
    /// Returns a sentence for each group of services that its deep search spares the same faults.
    pub fn spared_faults(&self) -> Vec<String> {
        let Some(search) = &self.deep else { return Vec::new() };

        let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
        for service in &self.services {
            let Some(spared) = self.spared_in(service, search) else { continue };
            match groups.iter_mut().find(|(known, _)| *known == spared) {
                Some((_, names)) => names.push(&service.name),
                None => groups.push((spared, vec![&service.name])),
            }
        }

        let of_services = groups.into_iter().map(|(spared, names)| format!("{}: {spared}", names.join(", ")));
        of_services.chain(search.profile.get().and_then(|profile| spared_minority(&profile.minorities))).collect()
    }

    /// Returns the everyday faults that its deep search spares a store, such as `crashes of db`. Its data may not survive them.
    pub fn spared_everyday_faults(&self) -> Vec<String> {
        let Some(search) = &self.deep else { return Vec::new() };
        let stores =
            self.service_indices().filter(|index| self.routes.is_store(index.0)).map(|index| self.service(index));

        let mut spared: Vec<(String, Vec<&str>)> = Vec::new();
        for store in stores.filter(|store| search.scope.targets(&store.name)) {
            for fault in untolerated_faults(store, hunted_tolerance(self, search, store))
                .into_iter()
                .filter(|fault| fault.is_everyday())
            {
                let name = fault.name(store).to_string();
                match spared.iter_mut().find(|(known, _)| *known == name) {
                    Some((_, stores)) => stores.push(&store.name),
                    None => spared.push((name, vec![&store.name])),
                }
            }
        }
        spared.into_iter().map(|(fault, stores)| format!("{fault} of {}", stores.join(" or "))).collect()
    }

    fn spared_in(&self, service: &ServiceSpec, search: &DeepSearch) -> Option<String> {
        if !search.scope.targets(&service.name) {
            return Some("all faults, because `of` names other services".to_owned());
        }

        let faults = names_of_untolerated_faults(service, hunted_tolerance(self, search, service));
        let is_built_in = self.kind_of(&service.name).is_some_and(|kind| search.registry.is_built_in(kind));
        let reason = if is_built_in {
            "which the kind does not claim to tolerate with these settings"
        } else if service.what.declaration().external().is_some() {
            "which a hunt of real processes never makes, or which their `crashes` or `wrong_clocks` rule out"
        } else if service.what.declaration().is_program {
            "which `Program::tolerates` does not declare"
        } else {
            "which `Protocol::tolerates` does not declare"
        };
        let unless = if self.varied.is_some() { ", unless `vary` changes that" } else { "" };
        (!faults.is_empty())
            .then(|| format!("{}, {reason}{unless}", Text::list(faults.iter().map(String::as_str), faults.len())))
    }
}

#[derive(Clone, Copy)]
enum SparedFault {
    AllCrashes,
    CrashesOfMajority,
    Partitions,
    Messages,
    Pauses,
    WallClocks,
    Drift,
    Damage,
}

impl SparedFault {
    const fn is_everyday(self) -> bool {
        matches!(self, Self::AllCrashes | Self::Partitions | Self::Pauses | Self::WallClocks)
    }

    fn name(self, service: &ServiceSpec) -> String {
        let name = match self {
            Self::CrashesOfMajority if service.regular_group_size() > 2 => "crashes of a majority",
            Self::CrashesOfMajority | Self::AllCrashes => "crashes",
            Self::Partitions => "partitions",
            Self::Messages => "late, lost or copied messages",
            Self::Pauses => "pauses",
            Self::WallClocks => "wrong wall clocks",
            Self::Drift => match service.what.tolerates().drift_ppb {
                0 => "clock drift",
                bound => return format!("clock drift above {}%", bound as f64 / 1e7),
            },
            Self::Damage => "damaged disks",
        };
        name.to_owned()
    }
}

/// Returns the faults that the recipes of a hunt may draw for a service.
///
/// A built-in store declines crashes or wrong clocks only if its settings lose data under them, as `"sync": "never"` does. If the file
/// expects something of its data all the same, those faults are the test. A user's kind declares its own limits, which stay.
pub(super) fn hunted_tolerance(base: &Scenario, search: &DeepSearch, service: &ServiceSpec) -> Tolerance {
    let declared = service.what.tolerates();
    let is_built_in = base.kind_of(&service.name).is_some_and(|kind| search.registry.is_built_in(kind));
    if !is_built_in || declared == Tolerance::NOTHING || !base.expects_safety() {
        return declared;
    }

    let crashes = if declared.crashes == Crashes::None { Crashes::All } else { declared.crashes };
    Tolerance { crashes, clocks: true, ..declared }
}

fn untolerated_faults(service: &ServiceSpec, tolerance: Tolerance) -> Vec<SparedFault> {
    let faults = [
        (SparedFault::AllCrashes, tolerance.crashes == Crashes::None),
        (SparedFault::CrashesOfMajority, tolerance.crashes == Crashes::Minority),
        (SparedFault::Partitions, !tolerance.partitions),
        (SparedFault::Messages, !tolerance.messages),
        (SparedFault::Pauses, !tolerance.pauses),
        (SparedFault::WallClocks, !tolerance.clocks && service.what.reads_wall_clock()),
        (SparedFault::Drift, tolerance.drift_ppb != Tolerance::ANY_DRIFT),
        (SparedFault::Damage, !tolerance.damage && service.what.calls().is_empty()),
    ];
    faults.into_iter().filter(|&(_, is_spared)| is_spared).map(|(fault, _)| fault).collect()
}

fn names_of_untolerated_faults(service: &ServiceSpec, tolerance: Tolerance) -> Vec<String> {
    if tolerance == Tolerance::NOTHING {
        return vec!["all faults".to_owned()];
    }
    untolerated_faults(service, tolerance).into_iter().map(|fault| fault.name(service)).collect()
}

fn spared_minority(minorities: &Minorities) -> Option<String> {
    let reason = match minorities {
        Minorities::Irrelevant | Minorities::Dispensable | Minorities::Sampled => return None,
        Minorities::Needed(down) => {
            format!("a trial run did not hold without {}", Text::list(down.iter().map(String::as_str), 4))
        }
        Minorities::Unsuitable(service) => {
            format!("{service} gets no crashes, or an autoscaler or a script may change its members")
        }
        Minorities::Untested => "a trial run did not hold even with all replicas".to_owned(),
        Minorities::TooManyToProbe => "that needs a file without `vary`".to_owned(),
    };
    Some(format!("a minority that stays down, because {reason}"))
}
