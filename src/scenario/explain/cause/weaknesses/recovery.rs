//! Harm that goes on after its faults have ended.

use partita_check::Phase;
use partita_kernel::Time;
use partita_load::Operation;

use super::design::Design;
use crate::explain::cause::backlog::Backlog;
use crate::explain::cause::diagnosis::Diagnosis;
use crate::explain::cause::failure::RequestCause;
use crate::explain::cause::faults::last_end;
use crate::explain::cause::overload::{FEWEST, HEAD_START, RECENT};
use crate::explain::facts::load::Rate;
use crate::explain::facts::weaknesses::{LastingHarm, Weakness};

impl<'a> Diagnosis<'_, 'a> {
    /// Returns the first start and the last end of the faults that had an effect; `None` unless all have ended.
    /// The settings of an upgrade stay in force, so it never counts as ended.
    fn past_faults(&self) -> Option<(Time, Time)> {
        let faults: Vec<_> = self.explainer.suspects.iter().copied().filter(|fault| fault.touched > 0).collect();
        if faults.iter().any(|fault| fault.kind == "rolling_upgrade") {
            return None;
        }

        let start = faults.iter().filter_map(|fault| fault.start).min()?;
        let end = last_end(&faults)?;
        Some((start, end))
    }

    /// Finds that bad operations were rare before the faults and common at their end, and that most of the judged ones came later.
    pub(crate) fn lasting_harm(&self, all: &[&Operation], is_bad: impl Fn(&Operation) -> bool) -> Option<Weakness> {
        let (start, ended) = self.past_faults()?;
        let tally = |is_wanted: &dyn Fn(&Operation) -> bool| {
            let wanted = all.iter().filter(|it| is_wanted(it));
            (wanted.clone().filter(|it| is_bad(it)).count(), wanted.count())
        };

        let (bad_before, before) = tally(&|it| it.completed < start);
        let (bad_at_end, at_end) = tally(&|it| (ended..ended + RECENT).contains(&it.intended));
        let began_with_faults = before >= FEWEST && bad_at_end * before > 4 * (bad_before + 1) * at_end;

        let (judged, _) = tally(&|it| self.load.counts(it.intended));
        let (later, _) = tally(&|it| self.load.counts(it.intended) && it.intended >= ended + RECENT);
        let is_later = self.phase == Phase::After || later * 2 > judged;
        (began_with_faults && is_later).then_some(Weakness::Outlasted { harm: LastingHarm::BadRequests, ended })
    }

    /// Finds that a backlog which is judged after the faults had begun during them.
    pub(crate) fn lasting_backlog(&self, began: Time) -> Option<Weakness> {
        let (start, ended) = self.past_faults().filter(|_| self.phase == Phase::After)?;
        (start.since(began) <= HEAD_START && began.since(Time::ZERO) > HEAD_START && began <= ended)
            .then_some(Weakness::Outlasted { harm: LastingHarm::Backlog, ended })
    }

    /// Finds that a message only waited for its turn after the faults, while the workers were at most twice as fast as the senders.
    pub(crate) fn slow_drain(&self, backlog: &Backlog<'_>, place: usize) -> Option<Weakness> {
        let (_, healed) = self.past_faults()?;
        let message = Some(&backlog.messages[place]).filter(|message| message.deliveries.len() <= 1)?;
        let period = healed..message.ended.min(Time::ZERO + self.explainer.run.scenario.duration);

        let arrived = backlog.messages.iter().filter(|it| period.contains(&it.arrived)).count();
        let done = backlog.messages.iter().filter(|it| period.contains(&it.ended)).count();
        let waiting = backlog.messages.iter().filter(|it| it.arrived < period.end && period.end < it.ended).count();
        let [arriving, finished] = [arrived, done].map(|count| Rate::of(count, period.end.since(healed)));

        // If later messages have passed it, it has waited for something else, such as its visibility timeout.
        let overtaking =
            backlog.messages.iter().filter(|it| it.arrived > message.arrived && period.contains(&it.ended)).count();
        (waiting >= FEWEST && overtaking * 2 <= done && (arrived..arrived * 2).contains(&done))
            .then_some(Weakness::SlowDrain { arriving, finished })
    }

    /// Finds that a breaker which failures during the faults had opened made most of its refusals after them.
    pub(crate) fn long_open_breaker(
        &self,
        refusals: &[RequestCause<'a>],
        failures: &[RequestCause<'a>],
    ) -> Option<Weakness> {
        let (_, ended) = self.past_faults()?;
        let needless = refusals.iter().filter(|refusal| refusal.to > ended).count();
        if needless * 2 <= refusals.len() || failures.iter().any(|failure| failure.from > ended) {
            return None;
        }

        let hop = self.explainer.hop(refusals[0].node, refusals[0].behind);
        let refused = refusals.iter().filter(|refusal| refusal.to > ended).filter_map(|refusal| refusal.parent);
        let design = Design::of(self.explainer.run.scenario);
        let mut steps = design.possible_calls(hop, self.explainer.main_branch(refused))?;
        steps.narrow(|step| step.has("circuit_breaker"));

        let open_for = steps.common(|step| step.span("open_for")).flatten();
        Some(Weakness::LongOpenBreaker { call: steps.name, open_for })
    }
}
