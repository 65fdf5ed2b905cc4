//! Findings: the results of checkers as typed values. Their sentences keep their numbers and names until a report prints them.
mod harm;
mod measure;
mod omission;
mod order;
mod parts;
mod text;
mod traits;
mod violations;

use partita_host::Key;
use partita_kernel::Time;

use crate::verdict::{Class, Prefix, Verdict};
use crate::window::Phase;

pub use crate::text;
pub use harm::{HarmKind, HarmedItem};
pub use measure::{ALL_DECIMALS, Limit, Measure, Number};
pub use omission::{Omission, Reason};
pub use order::OutdatedRead;
pub use text::{OperationMention, Piece, Text};
pub use traits::{CheckTraits, Finality};
pub use violations::Violations;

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

/// The evidence of a finding. Operations are indices into the history.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Witness {
    /// The kind of violation, if the expectation has several.
    pub anomaly: Option<String>,
    /// The operations that show the violation, the clearest first.
    pub operations: Vec<usize>,
    /// The relations between these operations, if a drawing can show them. The links of a cycle are in cycle order.
    pub links: Vec<Link>,
    /// All items that a refuted check has counted, if it counts requests or writes.
    pub harmed: Vec<HarmedItem>,
    /// The operations that play a special part in the anomaly, each with a word for it, such as `doubled`.
    pub parts: Vec<(usize, &'static str)>,
    /// What the replicas hold at the end, if that is a part of the evidence and no link has it; otherwise empty.
    pub final_state: Text,
    /// The stalest reads, each with the write that it missed.
    pub stale_reads: Vec<OutdatedRead>,
    /// The longest valid prefix of an object that is not linearizable.
    pub prefix: Option<Prefix>,
    /// The number of acknowledged writes that had not reached their store at the end, if the expectation is refuted.
    pub late_writes: u64,
    /// The number of operations that count as unanswered because they never got a session.
    pub never_started: u64,
    /// The times at which the first and the last unanswered or late operation were due, if all of them started.
    pub failures_due: Option<(Time, Time)>,
}

impl Witness {
    /// Renumbers the operations of the witness for another history, in which they have these `places`. Operations without a place
    /// are left out.
    #[must_use]
    pub fn renumbered(self, places: &[Option<usize>]) -> Self {
        let operations = |all: Vec<usize>| all.into_iter().filter_map(|operation| places[operation]).collect();
        let link = |link: Link| {
            let to = if let Some(to) = link.to { Some(places[to]?) } else { None };
            Some(Link { from: places[link.from]?, to, ..link })
        };
        let prefix = |prefix: Prefix| Prefix {
            linearized: operations(prefix.linearized),
            stuck: prefix.stuck.into_iter().filter_map(|(operation, why)| Some((places[operation]?, why))).collect(),
            ..prefix
        };
        Self {
            operations: operations(self.operations),
            harmed: self
                .harmed
                .iter()
                .map(|it| HarmedItem { operation: it.operation.and_then(|index| places[index]), ..*it })
                .collect(),
            links: self.links.into_iter().filter_map(link).collect(),
            parts: self.parts.iter().filter_map(|&(operation, part)| Some((places[operation]?, part))).collect(),
            stale_reads: self
                .stale_reads
                .iter()
                .filter_map(|it| Some(OutdatedRead { read: places[it.read]?, newer: places[it.newer]? }))
                .collect(),
            prefix: self.prefix.map(prefix),
            ..self
        }
    }
}

/// A relation between two operations that show a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Link {
    /// The source operation, as an index into the history.
    pub from: usize,
    /// The target operation; `None` stands for the final state of the replicas.
    pub to: Option<usize>,
    /// `ww`, `wr` or `rw` for a dependency of transactions (Adya 1999, section 3.1), `session` or `realtime` for an
    /// order that they must keep, `lost` from an acknowledged write to what shows that it is gone.
    pub kind: &'static str,
    /// The object that the link concerns, if any.
    pub key: Option<Key>,
    /// A sentence that describes the link.
    pub words: Text,
    /// The values that the replicas hold at the end, if those show that a write is lost; otherwise empty.
    pub final_state: Text,
    /// Whether `from` only stands for one of several writes that cannot be told apart, such as additions. It may itself have survived.
    pub is_representative: bool,
}

impl Link {
    /// Creates a link between two operations.
    pub(crate) fn between(from: usize, to: usize, kind: &'static str, key: Option<Key>, words: Text) -> Self {
        Self { from, to: Some(to), kind, key, words, final_state: Text::default(), is_representative: false }
    }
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

    /// Applies the omissions to the verdict: a check with a [doubt](Omission::is_doubt) does not hold. The finding of each expectation
    /// passes through here.
    pub fn weigh_doubts(&mut self) {
        if self.is_refuted() {
            self.not_judged.iter_mut().for_each(|it| it.could_change_verdict &= it.reason.may_acquit());
        }

        if let Some(doubt) = self.not_judged.iter().find(|omission| omission.is_doubt())
            && self.verdict == Verdict::Holds
        {
            self.verdict = Verdict::Inconclusive;
            self.is_doubted = true;
            if self.measured.is_none() {
                self.observed = Text::from("undecided");
            }
            self.explanation =
                text!("The verdict depends on {}.", &doubt.words).then(doubt.reason.advice().map(Text::from));
            self.further_explanations.clear();
            self.witness = Witness::default();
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

    /// Names the finding. Poor availability or latency before the first fault becomes inconclusive, because a hypothesis
    /// presupposes a steady state.
    #[must_use]
    pub fn of_check(self, check: &str, phase: Phase, expected: impl Into<Text>) -> Self {
        let named = Self { check: check.to_owned(), phase, expected: expected.into(), ..self };
        match (phase, named.verdict) {
            (Phase::Before, Verdict::Refuted(Class::Availability | Class::Latency)) => Self {
                verdict: Verdict::Inconclusive,
                explanation: text!("The steady state never held. {}", named.explanation),
                ..named
            },
            _ => named,
        }
    }

    #[must_use]
    pub fn about(self, subject: FindingSubject) -> Self {
        Self { subject, ..self }
    }

    /// Returns an inconclusive finding with the same measurement and no witness.
    #[must_use]
    pub fn untested(self, reason: impl Into<Text>) -> Self {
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
