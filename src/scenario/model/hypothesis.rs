//! The expectations of a scenario, with their phases and subjects.

use partita_check::{Expectation, Phase};
use partita_kernel::{Gather, Span};

use crate::model::descriptor::{Descriptor, JudgedBy, LoadEffect, NeededEvidence};
use crate::reader::input::Spanned;

/// The expectations of a run.
#[derive(Clone, Debug, Default)]
pub struct Hypothesis {
    /// The expectations with their phases, in the order of the file.
    pub expectations: Clauses,
    /// The time from the end of the last fault to the start of the phase "after".
    pub within: Span,
    /// The time from the start of each faulty period until the expectations of "during" apply.
    pub(crate) within_faults: Span,
    /// The roles that expectations name.
    pub(crate) roles: Vec<Spanned<String>>,
}

/// The list of the expectations of a [`Hypothesis`].
#[derive(Clone, Debug, Default)]
pub struct Clauses(pub(crate) Vec<Clause>);

impl Clauses {
    /// Adds an expectation about all clients and the services that they call.
    pub fn push(&mut self, (phase, expectation): (Phase, Expectation)) {
        self.0.push(Clause {
            phase,
            subject: None,
            endpoint: None,
            shard: None,
            what: Descriptor::from(&expectation),
        });
    }
}

/// One expectation of a hypothesis.
#[derive(Clone, Debug)]
pub(crate) struct Clause {
    pub(crate) phase: Phase,
    /// The client or service that the expectation is about, if it names one.
    pub(crate) subject: Option<Spanned<String>>,
    pub(crate) endpoint: Option<Spanned<String>>,
    pub(crate) shard: Option<Spanned<u32>>,
    pub(crate) what: Descriptor,
}

impl Clause {
    /// Returns the expectation, if it is one that the checkers know.
    pub(crate) const fn expectation(&self) -> Option<&Expectation> {
        match &self.what.judged_by {
            JudgedBy::EachService(it) | JudgedBy::AgainstStore(it, _) | JudgedBy::Callers(it) => Some(it),
            JudgedBy::Observations(_) | JudgedBy::Stores(_) => None,
            JudgedBy::Script(_) | JudgedBy::Exits(_) | JudgedBy::Test(_) | JudgedBy::Assertions { .. } => None,
        }
    }

    pub(crate) fn subject(&self) -> Option<&str> {
        self.subject.as_ref().map(|subject| subject.value.as_str())
    }

    pub(crate) const fn is_liveness(&self) -> bool {
        matches!(self.what.judged_by, JudgedBy::Callers(Expectation::Liveness { .. }))
    }

    /// Whether the phase selects what is judged. Checks of a whole history or of the healed system are the same in any phase.
    pub(crate) fn is_judged_in_window(&self) -> bool {
        !matches!(
            self.what.judged_by,
            JudgedBy::Callers(Expectation::Liveness { .. })
                | JudgedBy::EachService(
                    Expectation::Invariants
                        | Expectation::Convergence
                        | Expectation::Linearizable
                        | Expectation::Consistent(_)
                        | Expectation::Isolation { .. }
                        | Expectation::Doubled { .. }
                )
        )
    }

    /// A deep run has faults throughout. A file that expects no stale read before or after its faults may well accept one during them.
    /// The same goes for the start of a fault, if the hypothesis allows time for a reaction.
    pub(crate) fn is_judged_under_deep(&self, hypothesis: &Hypothesis) -> bool {
        let is_of_end =
            self.what.needs.healing || matches!(self.what.judged_by, JudgedBy::EachService(Expectation::Invariants));
        let excuses_start = self.is_judged_in_window() && !hypothesis.within_faults.is_zero();
        let covers_faults = self.phase == Phase::Always || self.phase == Phase::During && !excuses_start;
        !self.what.depends_on_load && (is_of_end || covers_faults)
    }

    /// Returns the name of the expectation with its subject, such as `latency:shoppers`.
    pub(crate) fn name(&self) -> String {
        let subject = self.subject_name().map(|subject| format!(":{subject}")).unwrap_or_default();
        format!("{}{subject}", self.what.name)
    }

    /// Returns the subject as it appears after the colon in the name of the check, such as `shoppers/checkout`.
    pub(crate) fn subject_name(&self) -> Option<String> {
        let shard = self.shard.as_ref().map(|shard| shard.value.to_string());
        let names = self.subject.iter().map(|name| &name.value).chain(&shard);
        let names: Vec<_> = names.chain(self.endpoint.iter().map(|name| &name.value)).map(String::as_str).collect();
        (!names.is_empty()).then(|| names.join("/"))
    }
}

impl Hypothesis {
    /// Returns all expectations in the order of the file.
    pub(crate) fn clauses(&self) -> &[Clause] {
        &self.expectations.0
    }

    /// Returns the names of the expectations that the deep search does not judge.
    pub(crate) fn set_aside_under_deep(&self) -> Vec<String> {
        let set_aside = self.clauses().iter().filter(|clause| !clause.is_judged_under_deep(self));
        let names = set_aside.map(|clause| {
            let phase =
                if clause.what.depends_on_load { String::new() } else { format!(" ({})", clause.phase.name()) };
            format!("{}{phase}", clause.name())
        });
        names.distinct()
    }

    pub(crate) fn has_any_for_deep(&self) -> bool {
        self.clauses().iter().any(|clause| clause.is_judged_under_deep(self))
    }

    pub(crate) fn has_check_of_load(&self) -> bool {
        self.clauses().iter().any(|clause| clause.what.load_effect != LoadEffect::None)
    }

    /// Whether a check reads the measures of the host for single stretches of the load.
    pub(crate) fn measures_stretches(&self) -> bool {
        self.clauses().iter().any(|clause| clause.what.load_effect == LoadEffect::Average && clause.what.needs.load)
    }

    /// Whether the windows of a phase begin at a deadline.
    pub(crate) const fn has_deadline(&self, phase: Phase) -> bool {
        match phase {
            Phase::During => !self.within_faults.is_zero(),
            Phase::After => !self.within.is_zero(),
            Phase::Before | Phase::Always => false,
        }
    }

    /// Returns the evidence that a run has to gather.
    pub(crate) fn needs(&self) -> NeededEvidence {
        self.clauses().iter().fold(NeededEvidence::default(), |needs, clause| needs.and(clause.what.needs))
    }
}
