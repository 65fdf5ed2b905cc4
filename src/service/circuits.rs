//! The circuit breakers of a replica, shown as its role, so that traces, the page and triggers see when it refuses to call.

use std::collections::BTreeMap;

use partita_call::{CallSite, Guard};
use partita_host::{Context, Node};
use partita_kernel::Time;

/// The roles of a replica whose calls have circuit breakers. The most restrictive breaker decides the role.
pub(super) const ROLES: [&str; 3] = [CLOSED, HALF_OPEN, OPEN];
const CLOSED: &str = "circuit closed";
const HALF_OPEN: &str = "circuit half open";
const OPEN: &str = "circuit open";

/// The state of a replica's circuit breakers, as its role shows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CircuitState {
    Closed,
    HalfOpen,
    Open,
}

impl CircuitState {
    /// Returns the state that a role stands for, if it is one of these roles.
    pub fn of_role(role: &str) -> Option<Self> {
        match role {
            CLOSED => Some(Self::Closed),
            HALF_OPEN => Some(Self::HalfOpen),
            OPEN => Some(Self::Open),
            _ => None,
        }
    }
}

/// Whether one of these guards is a circuit breaker.
pub(super) fn has_breaker(guards: &[Guard]) -> bool {
    guards.iter().any(|guard| matches!(guard, Guard::CircuitBreaker(_)))
}

/// The state of a replica's circuit breakers.
#[derive(Clone, Debug)]
pub(super) struct Circuits {
    exist: bool,
    role: &'static str,
    /// How often the role became open: its epoch.
    opened: u64,
}

impl Circuits {
    pub(super) const fn new(exist: bool) -> Self {
        Self { exist, role: CLOSED, opened: 0 }
    }

    /// Reports the role if it has changed, or if the replica starts.
    #[inline]
    pub(super) fn show<'s, N: Node>(
        &mut self,
        sites: impl Iterator<Item = &'s CallSite> + Clone,
        cx: &mut Context<'_, N>,
    ) {
        if let Some(now) = cx.drawn_at() {
            draw(sites.clone(), now, cx);
        }
        if !self.exist {
            return;
        }
        let states = sites.flat_map(CallSite::states).filter(|(guard, ..)| *guard == "circuit_breaker");
        let roles = states.map(|(_, state, _)| match state {
            "open" => OPEN,
            "half_open" => HALF_OPEN,
            _ => CLOSED,
        });
        // The names of the roles sort from closed to open.
        let role = roles.max().unwrap_or(CLOSED);
        self.opened += u64::from(role == OPEN && self.role != OPEN);
        self.role = role;
        cx.role(role, self.opened);
    }
}

/// Draws the levels of a replica's guards (slots, tokens, budgets) as gauges, for the charts of a run.
fn draw<'s, N: Node>(sites: impl Iterator<Item = &'s CallSite>, now: Time, cx: &mut Context<'_, N>) {
    let mut levels: BTreeMap<&'static str, u64> = BTreeMap::new();
    for (name, level) in sites.flat_map(|site| site.levels(now)) {
        *levels.entry(name).or_default() += level;
    }
    levels.into_iter().for_each(|(name, level)| cx.gauge(name, level));
}

/// Returns the shortest time after which a circuit breaker among these guards counts an answer as a failure.
pub(crate) fn slow_after(guards: &[Guard]) -> Option<partita_kernel::Span> {
    guards.iter().filter_map(|guard| if let Guard::CircuitBreaker(it) = guard { it.slow_after } else { None }).min()
}
