//! Verdicts from the checkers of linearizability and of weaker models, cross-checked with the service's own order.

use partita_host::Key;

use super::{Evidence, NAMED, untested};
use crate::consistency::{Consistency, Consistent};
use crate::finding::Prefix;
use crate::finding::{Finding, Text, Witness, text};
use crate::linearizable::{Linearizability, Refutation, linearizes};
use crate::sentence::by_number;
use crate::vacuity::could_see_a_foreign_write;
use crate::verdict::Class;

/// Returns the finding on a refutation that the service's own order of operations disproves.
pub(super) fn checker_bug(claim: Text, explanation: Text) -> Finding {
    let says = text!(
        "This is a bug in Partita, not in the service: its checker says that {}, but the order in which the \
         service applied the operations explains every answer. Please report it, with the scenario and the \
         seed. The checker says: {}",
        claim,
        explanation
    );
    Finding::inconclusive("the checker is wrong", says)
}

/// Returns the finding on a checker that gave no answer.
pub(super) fn undecided(reason: String) -> Finding {
    Finding::inconclusive("unknown", text!("Undecided: {}.", reason))
}

/// Whether a model lets a session miss its own writes for ever, so that reading them back does not test it.
const fn may_miss_own_writes(consistency: Consistency) -> bool {
    match consistency {
        Consistency::ReadCommitted => true,
        Consistency::Session(guarantees) => !guarantees.read_your_writes,
        _ => false,
    }
}

impl Evidence<'_> {
    pub(super) fn answered(&self) -> usize {
        self.history.operations.iter().filter(|operation| operation.outcome.is_answered()).count()
    }

    /// Turns the checker's answer into a finding. The service's own order of operations can only disprove a refutation: if that
    /// order does not explain the history, another order still may.
    pub(super) fn linearizable(&self, answer: Linearizability) -> Finding {
        match answer {
            Linearizability::Refuted { refutation, also } => {
                let Refutation { key, anomaly, core, linearized, state_after, stuck, explanation: sentence } =
                    *refutation;
                let is_disproved = |key: &Key| match self.model {
                    Some(model) => model.linearizes(self.history, *key, self.applied),
                    None => linearizes(self.history, Some(*key), self.applied),
                };
                let claim = |key: Key| text!("{} is not linearizable", key);
                if let Some(key) = std::iter::once(key).chain(also.iter().copied()).find(is_disproved) {
                    return checker_bug(claim(key), sentence);
                }
                let others =
                    (!also.is_empty()).then(|| text!("Also not linearizable: {}.", Text::list(&also, NAMED)));
                let explanation = text!("On {}: {}", key, sentence).then(others);
                let witness = Witness {
                    anomaly: Some(anomaly.to_owned()),
                    operations: core,
                    prefix: Some(Prefix { linearized, state_after, stuck }),
                    ..Witness::default()
                };
                Finding { witness, states_expected: true, ..Finding::refuted(Class::Safety, claim(key), explanation) }
            }
            Linearizability::Unknown { why } => undecided(why),
            Linearizability::Linearizable => {
                let answered = self.answered();
                let story = text!(
                    "{} {}.",
                    Text::count(answered, "answered operation"),
                    by_number(answered, "has an order that explains it", "have an order that explains them")
                );
                let finding = Finding::holds("linearizable", story);
                match self.model {
                    Some(model) if model.could_see_another(self.history) => finding,
                    Some(_) => untested(finding, "No operation could have seen the effect of another one."),
                    None => self.unless_vacuous(finding),
                }
            }
        }
    }

    pub(super) fn consistent(&self, consistency: Consistency, answer: Consistent) -> Finding {
        let model = consistency.to_string();
        match answer {
            Consistent::Yes(said) => {
                let story = said.unwrap_or_else(|| text!("The history is {}.", model));
                let finding = Finding::holds(model, story);
                if may_miss_own_writes(consistency) && !could_see_a_foreign_write(self.history) {
                    return untested(
                        finding,
                        "No read could have seen another session's write. Use more sessions or clients.",
                    );
                }
                self.unless_vacuous(finding)
            }
            // A linearization of all objects satisfies every weaker model.
            Consistent::No { explanation, .. } if linearizes(self.history, None, self.applied) => {
                checker_bug(text!("the history is not {}", model), explanation)
            }
            Consistent::No { anomaly, explanation, operations } => Finding {
                witness: Witness { anomaly, operations, ..Witness::default() },
                states_expected: true,
                ..Finding::refuted(Class::Safety, text!("not {}", model), explanation)
            },
            Consistent::Unknown { why } => undecided(why),
        }
    }
}
