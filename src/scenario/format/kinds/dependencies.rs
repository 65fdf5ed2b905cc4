//! The field `dependencies` of a handler: the guards, the pool and the balancer that all calls to one service share.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_call::{Balance, Guard};
use partita_service::{CallStep, HandlerStep, HealthSpec};

use super::steps::pool;
use crate::format::balance::balance;
use crate::format::guards::guards;
use crate::lint::guard_remarks::{of_shared_guards, of_step_with_shared};
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Part, Spanned, map};
use crate::reader::problem::{Place, Problem, Problems, quoted};

pub(super) type Dependencies = Vec<(Spanned<String>, DeclaredDependency)>;

pub(super) struct DeclaredDependency {
    /// The pool is the last of them.
    guards: Vec<Guard>,
    balance: Balance,
}

pub(super) fn dependencies(fields: &mut Fields<'_>, policies: &Policies) -> Option<Dependencies> {
    let declared = fields.maybe(
        "dependencies",
        "The settings that all `call` steps to a service share, by its name. Each replica has one state for them, so its steps \
         compete for one pool, and open one circuit breaker.",
        map(policies.object(dependency).part(Part::Dependency)),
    );
    declared.map(Option::unwrap_or_default)
}

fn dependency(fields: &mut Fields<'_>, policies: &Policies) -> Option<DeclaredDependency> {
    let guards = fields.maybe(
        "guards",
        "The shared guards, the outermost first. A call passes them after those of its step.",
        guards(policies),
    );
    let pool =
        fields.maybe("pool", "The size of the shared pool of connections, which lies within all guards.", pool());
    let balance = fields.maybe("balance", "The choice of a replica; by default in turn.", balance(policies));

    let guards = guards?.unwrap_or_default().iter().cloned().chain(pool?).collect();
    Some(DeclaredDependency { guards, balance: balance?.unwrap_or_default() })
}

/// Gives each call to a declared dependency its shared settings, also in compensations and probes.
pub(super) fn link(
    declared: &Dependencies,
    steps: &mut [HandlerStep],
    health: Option<&mut HealthSpec>,
    problems: &mut Problems,
) {
    let of_probes = health.into_iter().flat_map(|health| &mut health.steps).flat_map(|it| HandlerStep::calls_mut(it));
    let mut by_callee = BTreeMap::<_, Vec<_>>::new();
    for call in HandlerStep::calls_mut(steps).into_iter().chain(of_probes) {
        by_callee.entry(call.service.clone()).or_default().push(call);
    }

    for (name, dependency) in declared {
        let calls = by_callee.remove(&name.value).unwrap_or_default();
        problems.mention_service(&name.place, &name.value);
        if calls.is_empty() {
            let says = format!("no step calls the dependency {}", quoted(&name.value));
            let help = "only `call` steps use it; `locked`, `from` and `cache` have connections of their own";
            problems.remark(Problem::new(&name.place, says).help(help));
        }

        let own: Vec<_> = calls.iter().map(|call| &*call.guards).collect();
        replace_remarks(&name.place, of_shared_guards(&dependency.guards, &own), problems);
        for call in calls {
            check_step(call, dependency, problems);
            dependency.add_to(call);
        }
    }
}

impl DeclaredDependency {
    fn add_to(&self, call: &mut CallStep) {
        call.shared_guards = Some(self.guards.len());
        call.balance = self.balance.clone();
        for own in std::iter::once(&mut call.guards).chain(call.undo.as_mut().map(|undo| &mut undo.guards)) {
            *own = own.iter().chain(&self.guards).cloned().collect::<Arc<[_]>>();
        }
    }
}

/// Refuses the settings by which a step would leave the shared limits unnoticed.
fn check_step(call: &CallStep, dependency: &DeclaredDependency, problems: &mut Problems) {
    if let Some(place) = call.own_connections_at.as_ref().and_then(|place| place.downcast_ref()) {
        let service = quoted(&call.service);
        let says =
            format!("{service} is among the `dependencies`, so a call to it has no `pool` or `balance` of its own");
        let help =
            format!("move this to {service} under \"dependencies\"; to limit this step alone, give it a `bulkhead`");
        problems.add(Problem::new(place, says).help(help));
    }

    if let Some(place) = call.written_at.as_ref().and_then(|place| place.downcast_ref()) {
        replace_remarks(place, of_step_with_shared(&call.guards, &dependency.guards), problems);
    }
}

/// Replaces the remarks on the guards of a step or a dependency. The reader has made them without knowing the other list.
fn replace_remarks(owner: &Place, remarks: Vec<(&str, &str)>, problems: &mut Problems) {
    let place = owner.child("guards", owner.span.clone());
    problems.withdraw_remarks(&place.pointer);
    for (says, help) in remarks {
        problems.remark(Problem::new(&place, says).help(help));
    }
}
