//! The statistics of one resource: whether the last rate exceeds its capacity, and whether its backlog grows.
//!
//! The load on a resource is the last rate times the measured work of a request, over its places. Random arrivals do not disturb that
//! estimate, because the rate is the planned one. Random work does, and the scatter between the batches shows by how much.

/// A load of this much has to be noticed, and a load of that much has to pass. An estimate that cannot tell them apart passes.
const CERTAIN_OVERLOAD: f64 = 1.02;
const SOUND_LOAD: f64 = 0.9;

/// A load of exactly 100% is estimated only to within the requests at the ends of its window.
const FULL_LOAD: f64 = 0.999;

/// The standard errors by which the threshold stays below a certain overload.
const MARGIN_OF_OVERLOAD: f64 = 3.5;

/// A normal variable exceeds this in one of 250 cases.
const RARE: f64 = 2.65;

/// The further standard errors by which a part of the batches has to differ, to overrule all of them.
const MARGIN_OF_PART: f64 = 1.5;

/// Fewer batches may understate the scatter of a backlog by chance.
const FEW_BATCHES: usize = 12;

/// A backlog that has gained fewer requests does not count as growing.
const LEAST_GROWTH: f64 = 10.0;

/// What a resource has done between two samples.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Batch {
    pub(super) seconds: f64,
    /// The operations of the clients whose requests can reach the resource.
    pub(super) requests: f64,
    /// Those of the `requests` that come from a log or a script which still goes on. Such a load has no planned rate.
    pub(super) listed: f64,
    /// The seconds for which its places were in use.
    pub(super) work: f64,
    pub(super) served: f64,
    pub(super) growth: f64,
}

/// The demand on a resource at the end of the load.
#[derive(Clone, Copy)]
pub(super) struct Demand {
    pub(super) planned_rate: f64,
    pub(super) places: f64,
    /// A lower bound on the seconds of work for each served request.
    pub(super) least_work: f64,
}

/// An estimate of the load on a resource, as a share of its capacity.
#[derive(Clone, Copy, Debug)]
pub(super) struct Utilisation {
    pub(super) share: f64,
    /// The requests per second.
    pub(super) rate: f64,
    /// The relative standard errors from the work alone, and with the rate of a log.
    error_of_work: f64,
    error: f64,
}

fn sum(batches: &[Batch], value: fn(&Batch) -> f64) -> f64 {
    batches.iter().map(value).sum()
}

/// Returns the standard error of the sum of some residuals. It uses their successive differences, which a trend hardly inflates.
fn error_of_sum(residuals: &[f64]) -> f64 {
    let squares: f64 = residuals.array_windows().map(|[one, next]| (next - one) * (next - one)).sum();
    (squares / 2.0 * residuals.len() as f64 / (residuals.len() - 1).max(1) as f64).sqrt()
}

/// Returns the standard errors that chance rarely exceeds in any of some tests. An error from few batches is itself uncertain.
fn critical_value(tests: usize, batches: usize) -> f64 {
    (RARE + 0.3 * f64::from(tests.max(1).next_power_of_two().ilog2())) * (1.0 + 3.0 / (batches - 1).max(1) as f64)
}

impl Utilisation {
    /// Returns `None` if the resource has no known capacity, or has served nothing.
    pub(super) fn of(batches: &[Batch], demand: Demand) -> Option<Self> {
        let requests = sum(batches, |it| it.requests);
        let served = sum(batches, |it| it.served);
        let work = sum(batches, |it| it.work);
        if demand.places == 0.0 || requests == 0.0 || work == 0.0 {
            return None;
        }

        // The requests that have joined the backlog will need as much work as the others.
        let measured = if served > 0.0 { work / served } else { 0.0 };
        let each = measured.max(demand.least_work);
        let offered = |it: &Batch| it.work + (each - measured) * it.served + each * it.growth;
        let total: f64 = batches.iter().map(offered).sum();
        if total <= 0.0 {
            return None;
        }

        let listed_rate = sum(batches, |it| it.listed) / sum(batches, |it| it.seconds);
        let rate = demand.planned_rate + listed_rate;
        let of_work: Vec<_> = batches.iter().map(|it| offered(it) - total / requests * it.requests).collect();
        let of_rate: Vec<_> = batches.iter().map(|it| it.listed - listed_rate * it.seconds).collect();
        let error_of_work = error_of_sum(&of_work) / total;
        let error_of_rate = error_of_sum(&of_rate) / requests;

        let error = (error_of_work * error_of_work + error_of_rate * error_of_rate).sqrt();
        Some(Self { share: total / requests * rate / demand.places, rate, error_of_work, error })
    }

    /// Whether the resource is so busy that chance could make it look overloaded.
    pub(super) fn is_high(&self) -> bool {
        self.share > 0.75
    }

    /// Returns the estimate that shows an overload, if any does. `tests` is the number of resources whose load is [high](Self::is_high).
    ///
    /// The load may have changed within the batches, as when a cache has filled. So their last eighth, quarter or half decides if it
    /// clearly can.
    pub(super) fn overload(self, batches: &[Batch], demand: Demand, tests: usize) -> Option<Self> {
        let critical = critical_value(tests, batches.len());
        for parts in [8, 4, 2] {
            let last = &batches[batches.len() - batches.len() / parts..];
            if last.len() < 2 {
                continue;
            }
            let Some(latest) = Self::of(last, demand) else { continue };

            let margin = (critical + MARGIN_OF_PART)
                * self.error
                * self.share
                * (batches.len() as f64 / last.len() as f64).sqrt();
            if latest.share + margin < FULL_LOAD - 0.005 {
                return None;
            }
            if latest.share - margin > 1.0 {
                return Some(if self.share >= FULL_LOAD { self } else { latest });
            }
        }

        let below_overload = FULL_LOAD.min(CERTAIN_OVERLOAD - MARGIN_OF_OVERLOAD * self.error_of_work);
        let above_sound_load = SOUND_LOAD * (1.0 + critical * self.error);
        (self.share >= below_overload.max(above_sound_load)).then_some(self)
    }
}

/// Estimates the variance of the total growth of a backlog from the scatter of its batches.
fn variance_of_growth(batches: &[Batch]) -> f64 {
    let count = batches.len() as f64;
    let mean = sum(batches, |it| it.growth) / count;
    batches.iter().map(|it| (it.growth - mean) * (it.growth - mean)).sum::<f64>() * count / (count - 1.0)
}

/// Returns the requests that a backlog has gained, if that is clearly more than a random walk gains, and it has not stopped growing.
pub(super) fn clear_growth(batches: &[Batch], tests: usize) -> Option<f64> {
    let growth = sum(batches, |it| it.growth);
    let latest = sum(&batches[batches.len() - batches.len() / 4..], |it| it.growth);
    if growth < LEAST_GROWTH || latest < growth / 12.0 {
        return None;
    }

    let mut variance = variance_of_growth(batches);

    // Random arrivals alone give a backlog a variance of one for each request.
    if batches.len() < FEW_BATCHES && variance > batches.len() as f64 {
        variance = variance.max(sum(batches, |it| it.served) + growth);
    }
    (growth > (critical_value(tests, batches.len()) + 0.5) * variance.sqrt()).then_some(growth)
}

/// Returns the clear growth of a backlog in the periods between bursts. They may be too few to show their own scatter, but that is
/// rarely more than random arrivals and exponential work give together: a variance of two for each request.
pub(super) fn grows_from_burst_to_burst(periods: &[Batch]) -> Option<f64> {
    let growth = sum(periods, |it| it.growth);
    let rises = periods.iter().filter(|it| it.growth > 0.0).count();
    if growth < LEAST_GROWTH || 3 * rises <= 2 * periods.len() {
        return None;
    }

    let by_scatter = critical_value(1, periods.len()) * variance_of_growth(periods).sqrt();
    let by_chance = RARE * (2.0 * (sum(periods, |it| it.served) + growth)).sqrt();
    (growth > by_scatter.min(by_chance)).then_some(growth)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE_CORE: Demand = Demand { planned_rate: 100.0, places: 1.0, least_work: 0.0 };

    /// Returns a second in which 100 requests of this many milliseconds arrive at one core, which serves as many as it can.
    fn second(milliseconds: f64) -> Batch {
        let served = (1_000.0 / milliseconds).min(100.0);
        Batch {
            seconds: 1.0,
            requests: 100.0,
            listed: 0.0,
            work: served * milliseconds / 1e3,
            served,
            growth: 100.0 - served,
        }
    }

    fn overload(milliseconds: &[f64], demand: Demand) -> Option<u64> {
        let batches: Vec<_> = milliseconds.iter().copied().map(second).collect();
        let found = Utilisation::of(&batches, demand)?.overload(&batches, demand, 1)?;
        Some((100.0 * found.share).round() as u64)
    }

    #[test]
    fn the_last_rate_times_the_work_decides() {
        assert_eq!(overload(&[9.9; 16], ONE_CORE), None);
        assert_eq!(overload(&[10.0; 16], ONE_CORE), Some(100));
        assert_eq!(overload(&[10.2; 16], ONE_CORE), Some(102));
        assert_eq!(overload(&[20.0; 4], ONE_CORE), Some(200));

        // Fewer requests have arrived than were planned.
        assert_eq!(overload(&[9.0; 16], Demand { planned_rate: 120.0, ..ONE_CORE }), Some(108));
        assert_eq!(overload(&[9.0; 16], Demand { places: 0.0, ..ONE_CORE }), None);
        assert_eq!(overload(&[1.0; 16], Demand { least_work: 0.03, ..ONE_CORE }), Some(300));
    }

    #[test]
    fn the_end_of_a_changing_load_decides() {
        assert_eq!(overload(&[[12.0; 24].as_slice(), &[8.0; 8]].concat(), ONE_CORE), None);
        assert!(overload(&[[9.0; 28].as_slice(), &[11.0; 4]].concat(), ONE_CORE) == Some(110));
    }

    #[test]
    fn a_backlog_grows_clearly_unless_it_wanders_or_has_stopped() {
        let growth = |steps: &[f64]| {
            clear_growth(&Vec::from_iter(steps.iter().map(|&growth| Batch { growth, ..Batch::default() })), 1)
        };
        assert_eq!(growth(&[2.0; 16]), Some(32.0));
        assert_eq!(growth(&[0.5; 16]), None);
        assert_eq!(growth(&[12.0, -8.0].repeat(8)), None);
        assert_eq!(growth(&[[4.0; 12].as_slice(), &[0.0; 4]].concat()), None);
    }
}
