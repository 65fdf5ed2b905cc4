//! The one rule that gives a check its verdict.
//!
//! **A check holds only if it was exercised, holds in every part of the run that had load, and would hold whatever the unfinished work
//! turns out to be.** Checkers only measure, and judges only collect [`Facts`]. The verdict of a run is the gravest one of its checks
//! ([`Verdict::and`]), so a run is inconclusive if no check is refuted, and one of them ends in one of these ways:
//!
//! | decision | reason | examples | source in `scenario/judge/` |
//! |---|---|---|---|
//! | [`AsMeasured`](Decision::AsMeasured) | The checker had nothing to test. | too few operations, or no read that could have seen a write | the checker |
//! | | An automatic check found a gap in the run. | a fault without an effect, a limit of events or memory, an empty hypothesis | `completeness.rs` |
//! | [`NoSteadyState`](Decision::NoSteadyState) | The system failed before any fault. | a miss of availability under `before` | this file |
//! | [`Doubted`](Decision::Doubted) | Something was not exercised. | an empty window, no request after a fault, a heavier load after `duration`, a command that never started, a kind of operation without an answer | `completeness.rs`, `later_evidence.rs`, `lasting_load.rs`, `exercises.rs` |
//! | | A part of the run misses the limit. | the time with load, or the first requests after a deadline | `cuts.rs` |
//! | | The outcome of some work is open. | a write of unknown fate, a backlog at a limit of the epilogue, an overload that has not shown yet | the checker, `unfinished_work.rs`, `lasting_load.rs` |
//! | | A failure may not be the design's. | a cache that is still filling, or a test that meets its own old data | `load.rs`, `test_commands.rs` |
//! | [`StuckUnderFault`](Decision::StuckUnderFault) | The check waits for a call that a lasting fault may hold. | `"heal": "nothing"` | `stuck_calls.rs` |
//!
//! The JSON of a run names most doubts by their [`Reason`].

use super::omission::{Direction, Omission, Reason};
use crate::text;
use crate::text::Text;
use crate::verdict::{Class, Verdict};
use crate::window::Phase;

/// Everything on which the verdict of a check depends.
pub struct Facts<'a> {
    /// The result of the checker, for the worst part of the run.
    pub measured: Verdict,
    pub phase: Phase,
    pub doubts: &'a [Doubt],
    /// A call on the path of the check that nothing can answer.
    pub stuck_call: Option<&'a StuckCall>,
}

/// Something that a run has left open, and that could change the verdict of a check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Doubt {
    pub direction: Direction,
    /// The reason of the omission that the finding lists for it, if there is one.
    pub reason: Option<Reason>,
    /// What is open, and what to write to get a decision.
    pub explanation: Text,
}

/// Calls without a timeout that hold their requests for ever.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StuckCall {
    pub count: usize,
    pub cause: Text,
    /// Whether the check demands that every call ends, as `liveness` does. Another check depends on the call only if it waits for work.
    pub is_forbidden: bool,
    pub have_faults_healed: bool,
}

/// A verdict with its reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Decision {
    AsMeasured(Verdict),
    /// A hypothesis presupposes that the system serves its clients before the first fault.
    NoSteadyState,
    /// The doubt at this place in the list could change the measured result.
    Doubted(usize),
    /// The check waits for a stuck call, although all faults have healed.
    Stuck,
    StuckUnderFault,
}

pub fn decide(&Facts { measured, phase, doubts, stuck_call }: &Facts<'_>) -> Decision {
    let refuting = doubts.iter().position(|doubt| doubt.direction != Direction::Acquit);
    let acquitting = doubts.iter().position(|doubt| doubt.direction != Direction::Refute);
    let awaits_work = doubts.iter().any(|doubt| doubt.reason.is_some_and(Reason::awaits_work));
    let awaited_call = stuck_call.filter(|call| call.is_forbidden || awaits_work);

    match (measured, awaited_call) {
        (Verdict::Nondeterministic, _) => Decision::AsMeasured(measured),
        (Verdict::Refuted(Class::Availability | Class::Latency), _) if phase == Phase::Before => {
            acquitting.map_or(Decision::NoSteadyState, Decision::Doubted)
        }
        (Verdict::Refuted(_), _) if acquitting.is_none() => Decision::AsMeasured(measured),
        (_, Some(call)) if call.have_faults_healed => Decision::Stuck,
        (_, Some(_)) => Decision::StuckUnderFault,
        (Verdict::Refuted(_), None) => acquitting.map_or(Decision::AsMeasured(measured), Decision::Doubted),
        (Verdict::Holds, None) => refuting.map_or(Decision::AsMeasured(measured), Decision::Doubted),
        (Verdict::Inconclusive, None) => Decision::AsMeasured(measured),
    }
}

impl Decision {
    pub const fn verdict(self) -> Verdict {
        match self {
            Self::AsMeasured(verdict) => verdict,
            Self::Stuck => Verdict::Refuted(Class::Liveness),
            Self::NoSteadyState | Self::Doubted(_) | Self::StuckUnderFault => Verdict::Inconclusive,
        }
    }
}

impl Doubt {
    /// Creates a doubt for which the finding lists no omission.
    pub fn new(direction: Direction, explanation: impl Into<Text>) -> Self {
        Self { direction, reason: None, explanation: explanation.into() }
    }

    pub(super) fn of_omission(omission: &Omission) -> Option<Self> {
        if !omission.is_doubt() {
            return None;
        }

        let reason = omission.reason;
        let explanation = text!("The verdict depends on {}.", &omission.words).then(reason.advice().map(Text::from));
        Some(Self { direction: reason.direction(), reason: Some(reason), explanation })
    }
}

impl StuckCall {
    /// The kind of violation, by which a search tells this failure from others of the same check.
    pub const ANOMALY: &'static str = "stuck call";
}

#[cfg(test)]
mod tests {
    use Class::{Availability, Latency, Liveness, Safety};
    use Decision::{AsMeasured, Doubted, NoSteadyState, Stuck, StuckUnderFault};
    use Phase::{Always, Before};
    use Reason::{ColdCache, LaterAbandoned, NoSession, Overload, StillWaiting};
    use Verdict::{Holds, Inconclusive, Nondeterministic, Refuted};

    use super::*;

    /// One reason for each combination of a direction and a wait for work, and one that is only listed under a refutation.
    const REASONS: [Reason; 5] = [Overload, StillWaiting, LaterAbandoned, ColdCache, NoSession];

    /// Whether the check forbids a stuck call, and whether the faults have healed.
    type Call = Option<(bool, bool)>;
    const HEALED: Call = Some((false, true));
    const UNHEALED: Call = Some((false, false));
    const FORBIDDEN: Call = Some((true, true));

    fn decision(measured: Verdict, phase: Phase, reasons: &[Reason], call: Call) -> Decision {
        let omission =
            |&reason: &Reason| Omission { reason, count: 1, words: Text::default(), could_change_verdict: true };
        let doubts: Vec<_> = reasons.iter().map(|it| Doubt::of_omission(&omission(it)).expect("a doubt")).collect();
        let call = call.map(|(is_forbidden, have_faults_healed)| StuckCall {
            count: 1,
            cause: Text::default(),
            is_forbidden,
            have_faults_healed,
        });
        decide(&Facts { measured, phase, doubts: &doubts, stuck_call: call.as_ref() })
    }

    #[test]
    fn each_arm_has_its_rows() {
        let table: [(Verdict, Phase, &[Reason], Call, Decision); 23] = [
            (Holds, Always, &[], None, AsMeasured(Holds)),
            (Holds, Before, &[], None, AsMeasured(Holds)),
            (Holds, Always, &[ColdCache], None, AsMeasured(Holds)),
            (Holds, Always, &[ColdCache, Overload], None, Doubted(1)),
            (Holds, Always, &[LaterAbandoned], None, Doubted(0)),
            (Inconclusive, Always, &[Overload, ColdCache], None, AsMeasured(Inconclusive)),
            (Nondeterministic, Always, &[StillWaiting], HEALED, AsMeasured(Nondeterministic)),
            // A refutation stands unless a doubt could acquit.
            (Refuted(Safety), Always, &[Overload, NoSession], None, AsMeasured(Refuted(Safety))),
            (Refuted(Availability), Always, &[NoSession, ColdCache], None, Doubted(1)),
            (Refuted(Latency), Always, &[LaterAbandoned], None, Doubted(0)),
            // Wrong data needs no steady state.
            (Refuted(Availability), Before, &[], None, NoSteadyState),
            (Refuted(Latency), Before, &[StillWaiting], HEALED, NoSteadyState),
            (Refuted(Availability), Before, &[ColdCache], None, Doubted(0)),
            (Refuted(Safety), Before, &[], None, AsMeasured(Refuted(Safety))),
            // A stuck call matters to a check that forbids it, or that waits for work.
            (Holds, Always, &[], HEALED, AsMeasured(Holds)),
            (Holds, Always, &[Overload], HEALED, Doubted(0)),
            (Holds, Always, &[], FORBIDDEN, Stuck),
            (Holds, Always, &[Overload], FORBIDDEN, Stuck),
            (Holds, Always, &[StillWaiting], HEALED, Stuck),
            (Inconclusive, Always, &[StillWaiting], HEALED, Stuck),
            (Refuted(Availability), Always, &[LaterAbandoned], HEALED, Stuck),
            (Refuted(Safety), Always, &[StillWaiting], HEALED, AsMeasured(Refuted(Safety))),
            (Holds, Always, &[StillWaiting], UNHEALED, StuckUnderFault),
        ];
        for (row, (measured, phase, reasons, call, expected)) in table.into_iter().enumerate() {
            assert_eq!(decision(measured, phase, reasons, call), expected, "row {row}");
        }

        let verdicts = [NoSteadyState, Doubted(0), StuckUnderFault, Stuck].map(Decision::verdict);
        assert_eq!(verdicts, [Inconclusive, Inconclusive, Inconclusive, Refuted(Liveness)]);
    }

    #[test]
    fn a_further_doubt_never_yields_a_pass_and_the_order_of_doubts_changes_nothing() {
        let pairs = REASONS.iter().flat_map(|&one| REASONS.map(|other| vec![one, other]));
        let lists: Vec<_> = pairs.chain(REASONS.map(|reason| vec![reason])).chain([Vec::new()]).collect();

        for measured in [Holds, Inconclusive, Refuted(Safety), Refuted(Liveness), Refuted(Availability)] {
            for phase in [Before, Phase::During, Phase::After, Always] {
                for call in [None, HEALED, UNHEALED, FORBIDDEN] {
                    let verdict = |reasons: &[Reason]| decision(measured, phase, reasons, call).verdict();
                    for (list, further) in lists.iter().flat_map(|list| REASONS.map(|further| (list, further))) {
                        let mut longer = [&list[..], &[further]].concat();
                        let with_it = verdict(&longer);
                        assert!(with_it != Holds || verdict(list) == Holds && measured == Holds, "{longer:?}");

                        longer.reverse();
                        assert_eq!(verdict(&longer), with_it, "{longer:?}");
                        longer.rotate_left(1);
                        assert_eq!(verdict(&longer), with_it, "{longer:?}");
                    }
                }
            }
        }
    }
}
