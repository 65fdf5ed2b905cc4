//! Judges a walk with the usual checkers.

use partita_check::finding::Finding;
use partita_check::{Budget, Evidence, Expectation, Phase, Windows};
use partita_host::Simulation;
use partita_kernel::{Span, Time};
use partita_load::History;

use super::subject::Subject;
use crate::observe::evidence::{history_evidence, roles};

/// A history that needs more steps than this would cost more than its walk.
const CHECKER_STEPS: u64 = 20_000;

pub(super) fn is_refuted(subject: &Subject<'_>, simulation: &Simulation, history: &History) -> bool {
    let windows = Windows::new(Time::ZERO, Time::MAX, &[], Span::ZERO);
    subject.checks.iter().any(|(_, expectation)| {
        if *expectation == Expectation::Invariants {
            return !simulation.violations().is_empty();
        }

        let roles = if expectation.role().is_some() { roles(simulation, &subject.service.name) } else { Vec::new() };
        let evidence = Evidence {
            roles: &roles,
            model: subject.service.what.model(),
            budget: Budget { steps: CHECKER_STEPS, ..subject.base.budget() },
            ..history_evidence(subject.base, history, &windows, None)
        };
        Finding::of(expectation, Phase::Always, &evidence).is_refuted()
    })
}
