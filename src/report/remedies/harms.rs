//! The words for the harms of a trade-off.

use std::collections::BTreeSet;

use crate::price::{cost_words, guarantee_words, loss_words};
use crate::prose::in_prose;
use crate::weaknesses::words;
use partita_advice::remedies::{Harm, Regression, Row, Strain};
use partita_check::finding::Text;
use partita_check::{Concern, Quantity, counted};
use partita_scenario::Guarantee;

/// Returns the name of a harm in JSON, and its description.
pub(crate) const fn harm_names(harm: Harm) -> (&'static str, &'static str) {
    match harm {
        Harm::DamagesData => ("damages_data", "damages data"),
        Harm::LeavesWorkUndone => ("leaves_work_undone", "leaves work undone"),
        Harm::WithdrawsAcknowledgement => ("withdraws_acknowledgement", "no longer acknowledges messages on receipt"),
        Harm::SacrificesClient => ("sacrifices_client", "answers fewer requests"),
        Harm::HarmsHealthySystem => ("harms_healthy_system", "does harm without any fault"),
        Harm::BreaksExpectation => ("breaks_expectation", "breaks an expectation of the design"),
        Harm::OpensWeakness => ("opens_weakness", "opens another weakness"),
        Harm::GivesUpPromise => ("gives_up_promise", "gives up a promise"),
        Harm::OutlastsFault => ("outlasts_fault", "only outlasts the fault"),
        Harm::FailsOtherFaults => ("fails_other_faults", "fails under other faults"),
        Harm::PassesByChance => ("passes_by_chance", "fails under other seeds"),
        Harm::DegradesAnswers => ("degrades_answers", "degrades answers"),
    }
}

/// Lists the harms of a trade-off. It is empty for a remedy.
pub(crate) fn harm_words(row: &Row) -> String {
    let price = &row.price;
    let promises = price.guarantees.iter().filter(|(_, it)| *it != Guarantee::EarlyAcknowledgement);
    let promises = Text::list(promises.map(|(_, it)| guarantee_words(*it)), usize::MAX);
    let damage =
        price.costs.iter().filter(|cost| cost.concern == Concern::Data).map(|it| it.before.name.replace('_', " "));
    let damage = Text::list(damage.collect::<BTreeSet<_>>(), usize::MAX);
    let checks = Text::list(price.checks.iter().map(|it| format!("`{}`", it.check)), 2);

    let words = row.harms().into_iter().map(|harm| match harm {
        Harm::GivesUpPromise if !promises.is_empty() => format!("gives up {promises}"),
        Harm::DamagesData if !damage.is_empty() => format!("causes {damage}"),
        Harm::DamagesData if !checks.is_empty() => format!("breaks {checks}"),
        _ => harm_names(harm).1.to_owned(),
    });
    words.collect::<Vec<_>>().join("; ")
}

/// Says why a change fails the gate, as a clause.
pub(crate) fn regression_words(regression: &Regression) -> String {
    match regression {
        Regression::Failures { scope, before, after } => {
            format!(
                "without any fault, {} fail {} times in {}, against {} before",
                words::requests(scope),
                after.failed,
                after.due,
                before.failed
            )
        }
        Regression::Latency { scope, percentile, before, after } => {
            let [before, after] = [before, after].map(|&time| in_prose(Quantity::Time(time)));
            format!(
                "without any fault, the p{percentile} of {} grows from {before} to {after}",
                words::requests(scope)
            )
        }
        Regression::Figure(cost) => format!("without any fault, a figure gets worse: {}", cost_words(cost)),
        Regression::Expectation(check) => format!("it breaks the design's own `{check}`"),
        Regression::Damage { check, fault, seeds, before, after } => format!(
            "if {}, `{check}` has {} in {seeds} seeds, against {before} before",
            words::trigger(fault, false),
            counted(*after, "violation")
        ),
        Regression::Strained { strain, scope, before, after } => format!(
            "{}, {} fail {} times in {}, against {} before",
            strain_words(Some(strain)),
            words::requests(scope),
            after.failed,
            after.due,
            before.failed
        ),
        Regression::Hunt(check) => format!("a hunt then refutes `{check}`"),
        Regression::Refuted(check) => format!("a further run with the change refutes `{check}`"),
        Regression::Weakness(id) => format!("it opens {id}"),
        Regression::Promise(owner, guarantee) => loss_words(owner, *guarantee),
        Regression::Warning(says) => format!("`validate` then warns: {says}"),
    }
}

/// Names the condition of a run, as the start of a sentence.
pub(crate) fn strain_words(strain: Option<&Strain>) -> String {
    match strain {
        None => "without any fault".to_owned(),
        Some(Strain::Delay { service, delay }) => format!("if \"{service}\" answers {delay} later than usual"),
        Some(Strain::DoubleLoad) => "at twice the load".to_owned(),
        Some(Strain::Blip(service)) => format!("if \"{service}\" is down for {}", Strain::BLIP),
    }
}
