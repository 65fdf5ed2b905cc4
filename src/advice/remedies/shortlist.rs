//! The candidates that hold, and the choice of those that are confirmed and reported.

use partita_check::Class;
use partita_kernel::Arrange;

use super::change::{Change, Relevance};
use super::merit::{Merit, Passed};
use super::plan::is_of_figure;

/// The largest number of values of one setting that are confirmed in search of one that also holds under fresh seeds, and
/// costs no availability. A majority of two replicas is less available than one replica, and one of three is not.
const VALUES: usize = 3;

/// The numbers of remedies and of trade-offs that suffice for a missed objective, once a remedy answers its cause.
const ENOUGH_REMEDIES: usize = 2;
const ENOUGH_TRADE_OFFS: usize = 1;
/// The number of events below which a run is so cheap that further rows cost no noticeable time.
const CHEAP_RUN: u64 = 2_000;

#[derive(Default)]
pub(super) struct Shortlist {
    /// The candidates that have passed the screening, and wait for their confirmation.
    pub(super) waiting: Vec<Passed>,
    /// The candidates that hold under all seeds of the search.
    pub(super) confirmed: Vec<Passed>,
}

impl Shortlist {
    /// Removes and returns the best waiting candidate that could become a row.
    pub(super) fn next_to_confirm(&mut self) -> Option<Passed> {
        self.waiting.arrange_by_key(Passed::rank);
        while !self.waiting.is_empty() {
            let passed = self.waiting.remove(0);
            if self.has_room_for(&passed) {
                return Some(passed);
            }
        }
        None
    }

    fn has_room_for(&self, new: &Passed) -> bool {
        let covering: Vec<_> = self.confirmed.iter().filter(|old| old.covers(new)).collect();
        if covering.len() >= VALUES
            || covering.iter().any(|old| {
                old.is_reliable() && (new.row.price.has("availability") || !old.row.price.has("availability"))
            })
        {
            return false;
        }

        let mut better = self.rows();
        better.retain(|old| old.rank() <= new.rank());
        if is_further_guess(new, &better) {
            return false;
        }

        // Each row costs about thirty runs.
        if is_of_figure(new.verdict) && new.screening.events >= CHEAP_RUN && self.answers_cause() {
            let is_trade_off = new.merit() == Merit::TradeOff;
            let alike = better.iter().filter(|old| (old.merit() == Merit::TradeOff) == is_trade_off);
            if alike.count() >= if is_trade_off { ENOUGH_TRADE_OFFS } else { ENOUGH_REMEDIES } {
                return false;
            }
        }

        let rivals = better.iter().filter(|old| old.merit() == new.merit());
        let of_class = self.confirmed.iter().filter(|old| old.merit() == new.merit());
        rivals.count() < new.merit().wanted() && of_class.count() < 3 * new.merit().wanted()
    }

    /// Returns the confirmed candidates that the result lists, the best first.
    pub(super) fn rows(&self) -> Vec<&Passed> {
        let mut ranked = Vec::from_iter(&self.confirmed);
        ranked.arrange_by_key(|passed| passed.rank());

        // If the budget has cut a validation short, that value must not displace one of the same setting that fresh seeds refuted.
        ranked.retain(|new| {
            let mut refuted = self.confirmed.iter().filter(|old| !old.is_reliable());
            !refuted.any(|old| new.covers(old) && new.row.validation.seeds < old.row.validation.seeds)
        });

        let mut rows = Vec::<&Passed>::new();
        for passed in ranked {
            let merit = passed.merit();
            if rows.iter().filter(|row| row.merit() == merit).count() < merit.wanted()
                && !rows.iter().any(|row| row.covers(passed))
                && !is_further_guess(passed, &rows)
            {
                rows.push(passed);
            }
        }
        rows
    }

    fn remedies(&self) -> impl Iterator<Item = &Passed> {
        self.confirmed.iter().filter(|it| it.is_reliable() && it.merit() != Merit::TradeOff)
    }

    pub(super) fn has(&self, merit: Merit) -> bool {
        self.remedies().any(|remedy| remedy.merit() == merit)
    }

    /// Whether a remedy for a missed objective adds capacity where the cause says that it lacks.
    pub(super) fn has_named_capacity(&self) -> bool {
        self.remedies().any(|it| is_of_figure(it.verdict) && it.merit() == Merit::Capacity && it.follows_cause())
    }

    /// Whether a remedy that costs no availability changes a setting whose value is the cause, or adds a usual defence that needs no capacity.
    pub(super) fn answers_cause(&self) -> bool {
        self.remedies()
            .filter(|it| {
                // A bulkhead is meant to refuse some calls.
                (!it.row.price.has("availability") || it.isolates())
                    && (it.relevance() == Relevance::Cause || !it.row.validation.fails_longer_faults())
            })
            .any(|it| {
                matches!((it.relevance(), it.merit()), (Relevance::Cause, _) | (Relevance::Defence, Merit::Design))
            })
    }

    /// Whether a row has this change or another value of its setting, or the change would only add capacity in another way.
    pub(super) fn settles(&self, change: &Change) -> bool {
        let mut rows = self
            .confirmed
            .iter()
            .filter(|it| it.is_reliable() && !it.row.relies_on_timing && !it.row.price.has("availability"))
            .map(|it| &it.candidate.changes[..]);
        change.is_capacity && self.remedies().any(|it| it.merit() == Merit::Capacity && !it.row.relies_on_timing)
            || rows.any(|changes| matches!(changes, [only] if only.is_like(change)))
    }
}

/// Whether a remedy for a violation of safety is the second one that no cause names, after one that a cause does name. Such changes may
/// only alter the schedule, so they must not crowd out another setting of the cause, such as a longer visibility timeout.
fn is_further_guess(new: &Passed, better: &[&Passed]) -> bool {
    let remedies = || better.iter().filter(|row| row.merit() != Merit::TradeOff);
    new.verdict.class() == Some(Class::Safety)
        && new.merit() != Merit::TradeOff
        && !new.follows_cause()
        && remedies().any(|row| row.follows_cause())
        && remedies().any(|row| !row.follows_cause() && row.merit() == new.merit())
}
