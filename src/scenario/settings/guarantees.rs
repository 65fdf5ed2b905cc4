//! What each service, client and call guarantees, by the roles of its settings and the declaration of its kind.

use std::collections::BTreeSet;

use crate::settings::WholeNumber;
use partita_store::Promise;

use super::callers::{Caller, Guarantor, callers};
use super::index::IndexedSetting;
use crate::model::guarantee::Guarantee;
use crate::model::scenario::Scenario;
use crate::reader::input::role::{Part, Role};
use crate::reader::input::tuning::Tuning;

/// The guarantees of each service, client and call, with those that they imply.
pub type DesignGuarantees = Vec<(Guarantor, BTreeSet<Guarantee>)>;

#[doc(hidden)]
impl Scenario {
    /// Returns what the design guarantees without a run.
    pub fn guarantees(&self) -> DesignGuarantees {
        let index = self.indexed();
        let services = index.parts(Part::Service).zip(0..);
        let clients = index.parts(Part::Client).zip(self.clients.iter().map(|client| client.service));

        let mut all = DesignGuarantees::new();
        for (whole, service) in services.chain(clients) {
            let callers = callers(whole);
            for (place, caller) in callers.iter().enumerate() {
                let mut own = caller.defences();
                if place == 0 && whole.owner.part == Some(Part::Service) {
                    own.extend(self.declared_guarantees(service));
                    own.extend((!caller.has_on(Role::Siblings)).then_some(Guarantee::SingleValue));
                    if own.contains(&Guarantee::Promise(Promise::Durable)) && has_only_overlapping_quorums(whole) {
                        own.push(Guarantee::Promise(Promise::Fresh));
                    }
                }

                // The whole has these only if all its calls do, so that a new call without them has a price.
                let covered = if place == 0 { &callers[..] } else { std::slice::from_ref(caller) };
                if !covered.iter().any(|it| self.may_double(it, service)) {
                    own.push(Guarantee::NoDoubledWrites);
                }
                if !covered.iter().any(|it| it.has_on(Role::ZonePreference)) {
                    own.push(Guarantee::CallsAcrossZones);
                }

                let implied = own.into_iter().flat_map(|it| std::iter::successors(Some(it), |it| it.implied()));
                all.push((caller.guarantor.clone(), implied.collect()));
            }
        }
        all
    }

    /// Whether a caller repeats writes that are applied again. If it is no single call, its writes go to `service`.
    fn may_double(&self, caller: &Caller<'_>, service: usize) -> bool {
        let Guarantor { callee, probe, is_compensation, operation, .. } = &caller.guarantor;
        let callee = self.services.iter().position(|it| Some(&it.name) == callee.as_ref());

        // A probe only reads, and a store applies a compensation once.
        let is_safe = probe.is_some() || *is_compensation;
        let repeats = caller.has_on(Role::Resend) || caller.has_on(Role::Rework);
        repeats && !is_safe && self.can_double_writes(callee.unwrap_or(service), *operation)
    }
}

/// Whether each replica holds every object, and the quorums of reads and writes overlap. A sloppy quorum then has no stand-ins, but its
/// kind cannot promise fresh reads, because it does not know the number of replicas.
fn has_only_overlapping_quorums(service: &IndexedSetting<'_>) -> bool {
    let quorums: u64 = service.with_role(Role::Quorum).filter_map(|it| it.value.as_count()).sum();
    service
        .count_for(Role::Copies)
        .is_some_and(|copies| quorums > copies && service.count_for(Role::Replicas) == Some(copies))
}

impl Caller<'_> {
    fn has_on(&self, role: Role) -> bool {
        self.settings.iter().any(|setting| setting.is(role) && setting.is_on())
    }

    /// Returns the protections against failures that this scenario may not have.
    fn defences(&self) -> Vec<Guarantee> {
        let mut defences = Vec::new();
        for tuning in self.settings.iter().flat_map(|setting| &setting.outline.tunings) {
            if let Tuning::Protection(name) = *tuning {
                defences.push(Guarantee::Guard(name));
            }
        }

        for (place, setting) in self.settings.iter().enumerate().filter(|(_, it)| !it.inherits_role) {
            match (setting.outline.part, setting.role) {
                // A retry is priced by its attempts.
                (Some(Part::Guard(kind)), _) if setting.count_for(Role::Attempts).is_none() => {
                    defences.push(Guarantee::Guard(kind));
                }
                (_, Some(Role::AttemptTimeout)) => defences.push(Guarantee::Guard("timeout")),
                (_, Some(Role::Fencing)) if setting.is_on() => defences.push(Guarantee::Fencing),
                (_, Some(Role::Rework)) if setting.value == "skip" => defences.push(Guarantee::UnblockedPartitions),
                (_, Some(Role::Limit)) => defences.push(Guarantee::Limit),
                (_, Some(Role::Attempts)) => {
                    let Some(attempts @ 2..) = setting.value.as_count() else { continue };
                    defences.push(Guarantee::Attempts(attempts));
                    defences.extend(self.times_out_within(place).then_some(Guarantee::RetriedTimeouts));
                }
                (_, Some(Role::Detector)) => {
                    defences.extend(setting.spans().min().map(Guarantee::ToleratedSilence));
                    defences.extend(setting.spans().max().map(Guarantee::Takeover));
                }
                _ => {}
            }
        }
        defences
    }

    /// Whether each of the attempts at this place has a timeout. The first guard of a list is the outermost.
    fn times_out_within(&self, place: usize) -> bool {
        self.settings[place..].iter().any(|it| it.is(Role::Timeout) && it.owner.guard.is_some())
            || self.settings.iter().any(|it| it.is(Role::AttemptTimeout))
    }
}
