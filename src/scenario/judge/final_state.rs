//! The checks of one store's final state, other than `lost_writes`. The epilogue tells a violation from a state that is not final.

use std::collections::BTreeSet;

use partita_check::finding::{Finding, Reason, Text, text};
use partita_check::{Class, Evidence, Expectation, LiveReplicas, Phase, QueueAnomaly, Verdict};
use partita_host::Key;

use crate::judge::endings;
use crate::judge::tally::{Tally, measured_count};
use crate::model::faults::Heal;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::route_state::Wait;
use crate::observe::survey::{StoreEvidence, Survey};
use crate::run::ending::Moment;

/// One expectation about one store.
pub(super) struct StateCheck<'e, 'a> {
    pub(super) service: &'e ServiceEvidence<'a>,
    pub(super) store: &'e StoreEvidence,
    pub(super) expectation: &'e Expectation,
    pub(super) phase: Phase,
}

impl StateCheck<'_, '_> {
    pub(super) fn judge(&self) -> Finding {
        let hides_objects = self.survey(Moment::Last).replicas.is_none();
        match self.expectation {
            Expectation::Queue(_) => self.judge_absences(),
            &Expectation::Doubled { at_most } if hides_objects => self.judge_duplicates_in_reads(at_most),
            Expectation::Convergence if hides_objects => self.judge_convergence_of_reads(),
            _ if hides_objects && self.service.scenario.has_processes() => {
                self.without_objects("Write the rule as a script in `checks`.")
            }
            _ if hides_objects => self.without_objects("Implement `Node::observe`."),
            Expectation::Convergence => self.judge_convergence(),
            &Expectation::Doubled { at_most } => self.judge_duplicates(at_most),
            _ => self.judge_absences(),
        }
    }

    /// Whether a survey refutes the expectation because of something that the replicas lack, and may yet get.
    pub(super) fn lacks_something(&self, survey: &Survey) -> bool {
        survey.replicas.is_some() && self.is_about_absence(&self.check_absences(survey))
    }

    fn is_about_absence(&self, seen: &Finding) -> bool {
        let is_of_queue = matches!(self.expectation, Expectation::Queue(_));
        seen.is_refuted() && (!is_of_queue || seen.witness.anomaly.as_deref() == Some(QueueAnomaly::Lost.name()))
    }

    fn survey(&self, moment: Moment) -> &Survey {
        self.service.survey(self.store, moment)
    }

    fn check(&self, replicas: Option<&LiveReplicas>) -> Finding {
        let evidence = Evidence { history: self.service.history_at(self.store), ..self.service.for_checkers() };
        Finding::of_final_state(self.expectation, self.phase, &evidence, replicas.unwrap_or(&LiveReplicas::default()))
    }

    fn check_at(&self, moment: Moment) -> Finding {
        self.check(self.survey(moment).replicas.as_ref())
    }

    /// A value that should be gone counts on any replica, but only a readable replica makes up for one that is missing.
    fn check_absences(&self, survey: &Survey) -> Finding {
        let of_leaders = survey.of_leaders.as_ref().map(|replicas| self.check(Some(replicas)));
        of_leaders.filter(Finding::is_refuted).unwrap_or_else(|| self.check(survey.replicas.as_ref()))
    }

    fn without_objects(&self, advice: &'static str) -> Finding {
        let explanation = self.service.scenario.without_store(self.service.place()).unwrap_or_else(|| {
            text!("The replicas do not show their objects, and nothing shows their final state. {}", advice)
        });
        Tally::of_population(&self.check(None)).finding(Verdict::Inconclusive, 0, "unknown", explanation)
    }

    /// Any read can show a duplicate, but only the final reads can show that there is none.
    fn judge_duplicates_in_reads(&self, limit: u64) -> Finding {
        let Some(with_duplicates) = self.service.reads_with_duplicates(self.store) else {
            return self.without_objects("Implement `Node::observe`.");
        };
        let reads = Moment::OF_STATES.into_iter().filter_map(|moment| self.survey(moment).reads.as_ref());
        let answers = reads.map(|reads| reads.answers.clone()).chain([with_duplicates]);

        let seen = self.check(Some(&LiveReplicas::of_stores(answers.collect())));
        match &self.survey(Moment::Last).reads {
            _ if seen.is_refuted() => seen,
            _ if self.service.run.ending.is_cut_short => self.cut_short(&seen),
            None => self.without_objects("Set \"final_reads\"."),
            Some(reads) if reads.answers.is_empty() => self.without_objects("No final read was answered."),
            Some(_) => self.with_pending_repeats(seen, limit),
        }
    }

    /// A duplicate counts whenever a replica has shown it.
    fn judge_duplicates(&self, limit: u64) -> Finding {
        let ending = &self.service.run.ending;
        let seen = if ending.epilogue.is_some() {
            let moments = Moment::OF_STATES.into_iter().filter(|&moment| ending.distinct(moment) == moment);
            let states = moments.filter_map(|moment| self.survey(moment).replicas.clone());
            self.check(Some(&LiveReplicas::of_stores(states.collect())))
        } else {
            self.check_at(Moment::Sealed)
        };

        if seen.is_refuted() {
            let is_later = ending.epilogue.is_some()
                && self.check_at(Moment::Sealed).witness.operations.first() != seen.witness.operations.first();
            return Finding { explanation: seen.explanation.then(is_later.then(endings::shown_in_epilogue)), ..seen };
        }
        if ending.is_cut_short { self.cut_short(&seen) } else { self.with_pending_repeats(seen, limit) }
    }

    /// Accounts for the repeats that can still arrive after the epilogue. A store that recognises keys doubles them only if it has
    /// forgotten those by then.
    fn with_pending_repeats(&self, seen: Finding, limit: u64) -> Finding {
        let pending = self.service.pending_appends(self.store);
        let Some(&(_, wait)) = pending.first() else { return seen };

        let count =
            pending.iter().map(|&(write, _)| self.service.write_id(write)).collect::<BTreeSet<_>>().len() as u64;
        let words = text!("{} that may still be delivered again", Text::count(count, "append"));
        let reason = if self.service.applies_repeats(self.store) {
            Reason::RedeliveryPending
        } else {
            Reason::RecognisedRepeat
        };
        let mut tally = Tally::of_population(&seen);
        tally.violations = measured_count(&seen);
        tally.omit(reason, count, words);

        if tally.verdict(limit) == Verdict::Inconclusive {
            return tally.finding(
                Verdict::Inconclusive,
                limit,
                "unknown",
                endings::repeat_pending(self.service.run, wait),
            );
        }
        Finding { not_judged: tally.finding(seen.verdict, limit, "", "").not_judged, ..seen }
    }

    /// Judges `resurrected` or `queue`.
    fn judge_absences(&self) -> Finding {
        let run = self.service.run;
        let last = self.check_absences(self.survey(Moment::Last));
        let lacks_something = self.is_about_absence(&last);
        if run.ending.is_cut_short && (lacks_something || !last.is_refuted()) {
            return self.cut_short(&last);
        }

        let route = &self.survey(Moment::Last).route;
        if let Some(wait) = route.any_excuse().filter(|_| lacks_something) {
            return undecided(&last, Reason::StillWaiting, endings::waited_in_vain(run, wait));
        }

        let has_healed = run.ending.distinct(Moment::Last) == Moment::Last;
        if has_healed && !last.is_refuted() && self.lacks_something(self.survey(Moment::Continued)) {
            return self.stranded("The live replicas caught up");
        }
        last
    }

    fn judge_convergence(&self) -> Finding {
        let run = self.service.run;
        let continued = self.check_at(Moment::Continued);
        let differed = match run.ending.epilogue {
            Some(_) => self.divergent_objects(Moment::Settled),
            None => Vec::new(),
        };

        if run.ended_early.is_some() || run.ending.is_cut_short && continued.is_refuted() {
            return self.cut_short(&continued);
        }

        // The second part does not count against replicas that agree: it restarts those that `heal` has left out.
        if !continued.is_refuted() {
            let Some(&key) = differed.first() else { return continued };
            let wait = self.wait_for(key, Moment::Settled);
            let reason = wait.map(|wait| text!("At that time {}.", endings::waiting(run, wait, Moment::Settled)));
            return late(&self.check_at(Moment::Settled), Text::from(reason).then(endings::sufficient_settle(run)));
        }

        let waits: Option<Vec<Wait>> =
            self.divergent_objects(Moment::Last).into_iter().map(|key| self.wait_for(key, Moment::Last)).collect();
        match waits.as_deref() {
            None => self.check_at(Moment::Last),
            Some([]) => self.stranded("The replicas agreed"),
            Some(&[wait, ..])
                if wait.is_hopeless
                    || !differed.is_empty() && run.scenario.heal == Heal::Everything && run.ending.may_be_late() =>
            {
                let moment = if differed.is_empty() { Moment::Last } else { Moment::Settled };
                late(&self.check_at(moment), endings::waited_in_vain(run, wait))
            }
            Some(&[wait, ..]) => undecided(&continued, Reason::StillWaiting, endings::waited_in_vain(run, wait)),
        }
    }

    /// Compares the answers that the replicas have given in one round of reads.
    fn judge_convergence_of_reads(&self) -> Finding {
        let run = self.service.run;
        let [Some(first), Some(last)] = [Moment::Sealed, Moment::Continued].map(|it| self.survey(it).reads.as_ref())
        else {
            let is_real = self.service.scenario.has_processes();
            let advice =
                if is_real { "Set \"final_reads\"." } else { "Implement `Node::observe`, or set \"final_reads\"." };
            return self.without_objects(advice);
        };
        let seen = self.check(Some(&last.of_replicas));
        let has_healed =
            run.unmuted_faults().all(|fault| !fault.started || fault.end.is_some() || fault.is_permanent);

        if seen.is_refuted() && run.ending.is_cut_short {
            return self.cut_short(&seen);
        }
        if seen.is_refuted() && !has_healed {
            let advice = text!("The faults never healed; `\"heal\": \"everything\"` ends them within the run.");
            return undecided(&seen, Reason::Stranded, seen.explanation.clone().then(advice));
        }

        let waited = self.survey(Moment::Continued).at.since(run.ending.sealed.at).whole_seconds();
        if seen.is_refuted() {
            let horizon = text!("The reads were repeated until {} after the run.", waited);
            return Finding { explanation: seen.explanation.then(horizon), ..seen };
        }
        if last.of_replicas.replicated_objects() == 0 || !last.incomplete.is_empty() {
            return self.without_objects(
                "The final reads need an answer from each of at least two replicas of the store itself.",
            );
        }

        let at_first = self.check(Some(&first.of_replicas));
        if at_first.is_refuted() && run.ending.has_deadline {
            return late(&at_first, text!("They agreed {} after the end of `settle`.", waited));
        }
        seen
    }

    fn divergent_objects(&self, moment: Moment) -> Vec<Key> {
        let replicas = self.survey(moment).replicas.iter();
        replicas
            .flat_map(|it| it.diverged_as_asked(self.service.history()))
            .map(|divergence| divergence.key)
            .collect()
    }

    /// Returns a replica that may still change an object.
    fn wait_for(&self, key: Key, moment: Moment) -> Option<Wait> {
        let route = &self.survey(moment).route;
        route.busy_replica(self.service.scenario, key).or_else(|| route.holder_of_key(key))
    }

    fn cut_short(&self, seen: &Finding) -> Finding {
        undecided(seen, Reason::CutShort, endings::cut_short(self.service.run))
    }

    /// Returns the finding on a violation that only the second part of the epilogue has resolved.
    fn stranded(&self, resolution: &'static str) -> Finding {
        let healing = endings::healing(self.service.run, &self.store.destination);
        let explanation = text!("{} only when {}, after the run. {}.", resolution, healing.event, healing.advice);
        undecided(&self.check_at(Moment::Continued), Reason::Stranded, explanation)
    }
}

/// Returns the finding on replicas that differ because they need more time.
fn late(seen: &Finding, reason: Text) -> Finding {
    let explanation = seen.explanation.clone().then(reason);
    let account =
        Tally::of_population(seen).finding(Verdict::Refuted(Class::Liveness), 0, &seen.observed, explanation);
    account.counting(measured_count(seen) as usize)
}

/// Returns the finding on a state that is not final, in which a checker has seen this.
fn undecided(seen: &Finding, reason: Reason, explanation: Text) -> Finding {
    let mut tally = Tally::of_population(seen);
    let count = tally.judged.replace(0).unwrap_or_default();
    tally.omit(reason, count, text!("a state that is not final"));
    tally.finding(Verdict::Inconclusive, 0, "unknown", explanation)
}
