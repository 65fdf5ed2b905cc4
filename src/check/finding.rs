//! Findings: the results of checkers as typed values. Their sentences keep their numbers and names until a report prints them.
//!
//! This module knows no checker. [`decision`] turns what a checker has measured into the verdict.

pub mod decision;
mod harm;
mod omission;
mod order;
mod parts;
mod prefix;
mod traits;
mod violations;
mod witness;

use partita_load::History;

use crate::verdict::{Class, Verdict};
use crate::window::Phase;
use decision::{Decision, Doubt, Facts, StuckCall};

pub use crate::measure::{ALL_DECIMALS, Limit, Measure, Number};
pub use crate::text;
pub use crate::text::{OperationMention, Piece, Text};
pub use harm::{HarmKind, HarmedItem};
pub use omission::{Direction, Omission, Reason};
pub use prefix::Prefix;
pub use traits::{CheckTraits, Finality};
pub use violations::Violations;
pub use witness::{Link, OutdatedRead, Witness};

/// The result of one check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The name of the expectation, such as `latency`, or of a built-in check, such as `touched`.
    pub check: String,
    /// The properties of the check. The judge of a run copies them from the descriptor of the expectation.
    pub traits: CheckTraits,
    pub subject: FindingSubject,
    pub phase: Phase,
    /// The window in words, if it is only a part of the phase: `from 5s into the faults`.
    pub window: Option<Text>,
    /// What the checker has measured, until [`Self::decide`] makes it the verdict.
    pub verdict: Verdict,
    /// The measured value, or `None` if the result is not a quantity.
    pub measured: Option<Number>,
    pub limit: Option<Limit>,
    pub witness: Witness,
    /// The number of operations, calls or other items on which the verdict rests; `None` if the check counts none.
    pub judged: Option<u64>,
    /// What the check left out or could not see, with reasons. A count may overlap with `judged`, or be an estimate.
    pub not_judged: Vec<Omission>,
    /// The result in a few words.
    pub observed: Text,
    /// The expectation in a few words.
    pub expected: Text,
    /// Whether `observed` already states the expectation, as "not linearizable" does, so that a report need not repeat it.
    pub states_expected: bool,
    /// Whether it is inconclusive only because its sample is too small: 500 answers cannot show an availability of 99.9%.
    pub lacks_operations: bool,
    /// Whether it is inconclusive only because of a doubt, which its explanation then names.
    pub is_doubted: bool,
    /// The checker's observations, in sentences. They name no cause.
    pub explanation: Text,
    /// The explanations for the service's other stores that have the same kind of verdict.
    pub further_explanations: Vec<Text>,
}

/// The subject of a finding.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FindingSubject {
    /// The client, service, endpoint or fault that the name of the check has after its colon.
    pub name: Option<String>,
    /// The service that is judged by itself.
    pub service: Option<String>,
}

/// The demand that a history does not show, for a finding on availability or latency.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct UnservedDemand {
    /// The number of operations that waited too long for a session and never got one. They count as unanswered.
    pub never_started: u64,
    /// The demand that is left out. The checker decides whether it could have changed the verdict.
    pub left_out: Vec<Omission>,
    /// The operations that failures kept from being sent, and that would have missed the target too.
    pub suppressed: Option<Omission>,
    /// Whether a closed loop has held them back. Its user has chosen a load that falls when the system is slow.
    pub is_of_closed_loop: bool,
    /// Whether the subject is a service. Its degraded answers are listed, because no other part of a report may show them.
    pub is_of_service: bool,
}

impl Finding {
    /// The name of the built-in check that a fault has had an effect.
    pub const TOUCHED: &'static str = "touched";

    /// The name of the check that a rollout has finished under load.
    pub const ROLLOUT: &'static str = "rollout";

    /// Creates an unnamed finding. [`of_check`](Self::of_check) names it.
    pub fn new(verdict: Verdict, observed: impl Into<Text>, explanation: impl Into<Text>) -> Self {
        Self {
            check: String::new(),
            traits: CheckTraits::default(),
            subject: FindingSubject::default(),
            phase: Phase::Always,
            window: None,
            verdict,
            measured: None,
            limit: None,
            witness: Witness::default(),
            judged: None,
            not_judged: Vec::new(),
            observed: observed.into(),
            expected: Text::default(),
            states_expected: false,
            lacks_operations: false,
            is_doubted: false,
            explanation: explanation.into(),
            further_explanations: Vec::new(),
        }
    }

    pub fn holds(observed: impl Into<Text>, explanation: impl Into<Text>) -> Self {
        Self::new(Verdict::Holds, observed, explanation)
    }

    pub fn refuted(class: Class, observed: impl Into<Text>, explanation: impl Into<Text>) -> Self {
        Self::new(Verdict::Refuted(class), observed, explanation)
    }

    pub fn inconclusive(observed: impl Into<Text>, explanation: impl Into<Text>) -> Self {
        Self::new(Verdict::Inconclusive, observed, explanation)
    }

    #[must_use]
    pub fn measuring(self, measured: impl Into<Number>) -> Self {
        Self { measured: Some(measured.into()), ..self }
    }

    /// Sets a count as the measured value.
    #[must_use]
    pub fn counting(self, count: usize) -> Self {
        self.measuring(Measure::Count(count as u64))
    }

    /// Sets the number of items on which the verdict rests.
    #[must_use]
    pub fn judging(self, judged: u64) -> Self {
        Self { judged: Some(judged), ..self }
    }

    /// Lists what the check left out. Omissions with a count of zero are dropped.
    #[must_use]
    pub fn omitting(mut self, omissions: impl IntoIterator<Item = Omission>) -> Self {
        self.not_judged.extend(omissions.into_iter().filter(|omission| omission.count > 0));
        self
    }

    /// Returns the doubts among the omissions.
    pub fn doubts(&self) -> impl Iterator<Item = Doubt> {
        self.not_judged.iter().filter_map(Doubt::of_omission)
    }

    /// Gives a finding the verdict of [`decision::decide`], with the words for it. Nothing else changes a verdict once it is measured.
    pub fn decide(&mut self, doubts: &[Doubt], stuck_call: Option<&StuckCall>) -> Decision {
        let decision = decision::decide(&Facts { measured: self.verdict, phase: self.phase, doubts, stuck_call });
        if self.is_refuted() {
            self.not_judged.iter_mut().for_each(|it| it.could_change_verdict &= it.reason.may_acquit());
        }

        match decision {
            Decision::AsMeasured(_) => {}
            Decision::NoSteadyState => self.explanation = text!("The steady state never held. {}", &self.explanation),
            Decision::Doubted(place) => self.explain_doubt(&doubts[place]),
            Decision::Stuck | Decision::StuckUnderFault => {
                self.explain_stuck_call(stuck_call.expect("only a stuck call leads to this decision"));
            }
        }
        self.verdict = decision.verdict();

        assert!(self.verdict != Verdict::Holds || doubts.iter().all(|doubt| doubt.direction == Direction::Acquit));
        decision
    }

    fn explain_doubt(&mut self, doubt: &Doubt) {
        self.is_doubted = doubt.reason.is_some();
        if self.is_doubted && self.measured.is_none() {
            self.observed = Text::from("undecided");
        }
        self.explanation = doubt.explanation.clone();
        self.further_explanations.clear();
        self.witness = Witness::default();
    }

    fn explain_stuck_call(&mut self, stuck_call: &StuckCall) {
        self.observed = text!("{} stuck", Text::count(stuck_call.count, "call"));
        self.measured = None;
        self.limit = None;
        self.not_judged.iter_mut().for_each(|omission| omission.could_change_verdict = false);
        self.further_explanations.clear();
        self.explanation = stuck_call.cause.clone();

        if stuck_call.have_faults_healed {
            self.witness.anomaly = Some(StuckCall::ANOMALY.to_owned());
        } else {
            self.explanation = self.explanation.clone().then("The faults have not healed, so they may be to blame.");
        }
    }

    #[must_use]
    pub fn with_operations(mut self, operations: impl IntoIterator<Item = usize>) -> Self {
        self.witness.operations.extend(operations);
        self
    }

    /// Gives all operations of the witness the same part in the anomaly.
    #[must_use]
    pub(crate) fn all_playing(mut self, part: &'static str) -> Self {
        self.witness.parts = self.witness.operations.iter().map(|&operation| (operation, part)).collect();
        self
    }

    /// Adds counted operations to the witness, if the finding is refuted.
    #[must_use]
    pub fn harming(mut self, kind: HarmKind, history: &History, operations: impl IntoIterator<Item = usize>) -> Self {
        if self.is_refuted() {
            self.witness.harmed.extend(operations.into_iter().map(|index| HarmedItem::new(kind, history, index)));
        }
        self
    }

    #[must_use]
    pub fn with_links(mut self, links: impl IntoIterator<Item = Link>) -> Self {
        self.witness.links.extend(links);
        self
    }

    #[must_use]
    pub fn with_anomaly(mut self, anomaly: impl Into<String>) -> Self {
        self.witness.anomaly = Some(anomaly.into());
        self
    }

    /// Names the finding.
    #[must_use]
    pub fn of_check(self, check: &str, phase: Phase, expected: impl Into<Text>) -> Self {
        Self { check: check.to_owned(), phase, expected: expected.into(), ..self }
    }

    #[must_use]
    pub fn about(self, subject: FindingSubject) -> Self {
        Self { subject, ..self }
    }

    /// Returns the result of a checker that had nothing to test: the same measurement, without a witness.
    #[must_use]
    pub(crate) fn untested(self, reason: impl Into<Text>) -> Self {
        Self { verdict: Verdict::Inconclusive, explanation: reason.into(), witness: Witness::default(), ..self }
    }

    /// Returns the finding with a [renumbered](Witness::renumbered) witness.
    #[must_use]
    pub fn renumbered(self, places: &[Option<usize>]) -> Self {
        Self { witness: self.witness.renumbered(places), ..self }
    }

    pub const fn is_refuted(&self) -> bool {
        matches!(self.verdict, Verdict::Refuted(_))
    }

    /// Returns the explanation, and then the further ones.
    pub fn explanations(&self) -> impl Iterator<Item = &Text> {
        std::iter::once(&self.explanation).chain(&self.further_explanations)
    }

    /// Returns the name in reports, such as `latency:shoppers`.
    pub fn name(&self) -> String {
        self.subject.name.as_ref().map_or_else(|| self.check.clone(), |subject| format!("{}:{subject}", self.check))
    }
}
