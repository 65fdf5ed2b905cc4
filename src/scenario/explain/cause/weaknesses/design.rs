//! The settings of services and calls, as far as weaknesses depend on them.

use crate::settings::{IndexedSetting, Part, Role, WholeNumber};
use partita_call::Guard;
use partita_kernel::Span;

use crate::explain::facts::names::Owner;
use crate::explain::facts::weaknesses::Hop;
use crate::model::scenario::Scenario;

pub(super) struct Design<'a> {
    scenario: &'a Scenario,
    index: IndexedSetting<'a>,
}

/// The settings of a service or of some calls, at any depth.
pub(super) struct Settings<'a>(pub(super) Vec<&'a IndexedSetting<'a>>);

/// Returns the name that a file has for the guard that a span names.
pub(super) fn setting_of_guard(guard: &str) -> &str {
    if guard == Guard::Pool(1).name() { "pool" } else { guard }
}

impl<'a> Design<'a> {
    pub(super) fn of(scenario: &'a Scenario) -> Self {
        Self { scenario, index: scenario.indexed() }
    }

    /// Returns a service or a client; `None` if an upgrade changes its settings during the run.
    pub(super) fn member(&self, Owner(name): &Owner) -> Option<&IndexedSetting<'a>> {
        let is_upgraded = self.scenario.services.iter().any(|it| it.name == *name && !it.upgrades.is_empty());
        let mut members = self.index.parts(Part::Service).chain(self.index.parts(Part::Client));
        members.find(|member| member.name == name && !is_upgraded)
    }

    /// Returns the settings of a service without those of its calls.
    pub(super) fn service(&self, service: &Owner) -> Option<Settings<'_>> {
        Some(Settings(self.member(service)?.all().filter(|it| it.owner.callee.is_none()).collect()))
    }

    /// Returns the settings of all calls that requests make on a hop; `None` if the file does not describe them, as for a user's kind.
    pub(super) fn calls(&self, Hop { caller, callee }: &Hop) -> Option<Settings<'_>> {
        let member = self.member(caller)?;

        // A client or a cache has one callee, and the guards of that call are among its own settings.
        let kind = self.scenario.services.iter().find(|service| service.name == caller.0);
        let takes_guards = member.kind().is_some_and(|it| it.outline.fields().iter().any(|it| it.name == "guards"));
        if kind.is_none_or(|service| service.what.declaration().is_cache() && takes_guards) {
            return Some(Settings(member.all().collect()));
        }

        let of_requests = member.all().filter(|it| it.owner.probe.is_none() && !it.owner.is_compensation);
        let settings: Vec<_> = of_requests.filter(|it| it.owner.callee == Some(callee.0.as_str())).collect();
        (!settings.is_empty()).then_some(Settings(settings))
    }

    /// Whether all calls on a hop pass one and the same guard or pool of this name.
    pub(super) fn shares(&self, Hop { caller, callee }: &Hop, guard: &str) -> bool {
        let Some(member) = self.member(caller) else { return false };
        let has_guard = |owner: &IndexedSetting<'_>| owner.all().any(|setting| setting.name == guard);

        let steps: Vec<_> = member.call_steps().filter(|(name, _)| *name == callee.0).map(|(_, step)| step).collect();
        let is_declared = member.parts(Part::Dependency).any(|it| it.name == callee.0 && has_guard(it));
        steps.len() == 1 || is_declared && !steps.into_iter().any(has_guard)
    }

    /// Returns the settings of all calls to a service; `None` if there is no call, or one is not described.
    pub(super) fn calls_to(&self, callee: &Owner) -> Option<Settings<'_>> {
        let mut settings = Vec::new();
        for call in self.scenario.topology().calls.into_iter().filter(|call| call.to == callee.0) {
            settings.extend(self.calls(&Hop { caller: Owner(call.from), callee: callee.clone() })?.0);
        }
        (!settings.is_empty()).then_some(Settings(settings))
    }
}

impl Settings<'_> {
    pub(super) fn has(&self, name: &str) -> bool {
        self.0.iter().any(|setting| setting.name == name)
    }

    /// Whether these guards lie within each other, the outermost first.
    pub(super) fn nests(&self, kinds: &[&str]) -> bool {
        let mut guards = self.0.iter().filter_map(|setting| setting.owner.guard);
        kinds.iter().all(|&kind| guards.any(|guard| guard == kind))
    }

    /// Returns the duration of this name; `None` if there are several that differ.
    pub(super) fn span(&self, name: &str) -> Option<Span> {
        let mut spans = self.0.iter().filter(|setting| setting.name == name).filter_map(|setting| setting.span());
        let first = spans.next()?;
        spans.all(|other| other == first).then_some(first)
    }

    pub(super) fn is_optional(&self) -> bool {
        self.0.iter().any(|setting| setting.name == "optional" && setting.is_on())
    }

    /// Whether the settings lie within a step `all`.
    pub(super) fn is_parallel(&self) -> bool {
        self.0.iter().any(|setting| setting.pointer.contains("/all/"))
    }

    pub(super) fn has_guards_of(&self, other: &Self) -> bool {
        let [own, others] =
            [self, other].map(|all| all.0.iter().filter(|it| it.owner.guard.is_some()).map(|it| (it.name, it.value)));
        own.eq(others)
    }

    /// Returns the longest timeout among the guards.
    pub(super) fn timeout(&self) -> Option<Span> {
        self.0.iter().filter(|it| it.is(Role::Timeout) && it.owner.guard.is_some()).filter_map(|it| it.span()).max()
    }

    pub(super) fn repeats_calls(&self) -> bool {
        self.has("hedge") || self.0.iter().any(|it| it.is(Role::Attempts) && it.value.as_count() > Some(1))
    }
}
