//! The moments of observations, computed in passes so that the observations need not be kept.

use partita_kernel::normal_quantile;

use super::statistics::{Estimate, rate, student_quantile};

/// If most observations are equal, an interval needs this many others. Fewer say too little about how rare and how large they are.
const DIFFERING: usize = 5;

/// Independent observations of one quantity.
#[derive(Clone, Debug, Default)]
pub(super) struct Sample {
    pub(super) count: u64,
    sum: f64,
    /// The sum of the squared distances from the mean, and that of the cubed distances in standard deviations.
    squares: f64,
    cubes: f64,
    /// The first distinct values with their counts. If all but a few observations are equal, their value is among these.
    first_values: Vec<(f64, u64)>,
}

impl Sample {
    pub(super) fn of(observations: &[f64]) -> Self {
        Self::of_each(1, &mut |observe| observations.iter().for_each(|&value| observe(0, value))).remove(0)
    }

    /// Returns the samples of several quantities. `pass` is called three times, and has to report the same observations each time,
    /// each with the place of its quantity.
    pub(super) fn of_each(quantities: usize, pass: &mut dyn FnMut(Observer<'_>)) -> Vec<Self> {
        let mut samples = vec![Self::default(); quantities];
        pass(&mut |place, value| samples[place].add(value));

        let means: Vec<f64> = samples.iter().map(Self::mean).collect();
        pass(&mut |place, value| samples[place].squares += (value - means[place]) * (value - means[place]));

        let deviations: Vec<f64> = samples.iter().map(Self::deviation).collect();
        pass(&mut |place, value| {
            let z = (value - means[place]) / deviations[place];
            samples[place].cubes += z * z * z;
        });
        samples
    }

    fn add(&mut self, value: f64) {
        self.count += 1;
        self.sum += value;
        if let Some((_, count)) = self.first_values.iter_mut().find(|(known, _)| known.total_cmp(&value).is_eq()) {
            *count += 1;
        } else if self.first_values.len() < DIFFERING {
            self.first_values.push((value, 1));
        }
    }

    fn mean(&self) -> f64 {
        self.sum / self.count as f64
    }

    /// Returns the standard deviation of at least two observations.
    pub(super) fn deviation(&self) -> f64 {
        libm::sqrt(self.squares / (self.count as f64 - 1.0))
    }

    /// Returns the mean with Student's interval, or `None` without observations. A single one has an unbounded interval.
    pub(super) fn student(&self, confidence: f64) -> Option<Estimate> {
        let (n, value) = (self.count as f64, self.mean());
        if self.count < 2 {
            return (self.count == 1).then(|| Estimate::without_interval(value));
        }
        let half = student_quantile(1.0 - confidence, n - 1.0) * self.deviation() / libm::sqrt(n);
        Some(Estimate { value, low: value - half, high: value + half })
    }

    /// Returns the mean of a figure over runs. It has no interval if too few runs differ from the others.
    pub(super) fn mean_of_runs(&self, confidence: f64) -> Option<Estimate> {
        let differing = self.count - self.first_values.iter().map(|&(_, count)| count).max()?;
        if differing < DIFFERING as u64 && differing * 2 < self.count {
            return Some(Estimate::without_interval(self.mean()));
        }
        self.skewed(confidence)
    }

    /// Returns the mean of the shares of runs. Its interval is never narrower than the binomial one of the successes and trials of all
    /// runs together, which is all that is known if no run had a failure.
    pub(super) fn mean_share(&self, (successes, trials): (u64, u64), confidence: f64) -> Option<Estimate> {
        Some(self.skewed(confidence)?.widened_to(rate(successes, trials, confidence)).within(0.0, 1.0))
    }

    /// Returns Student's interval, widened on the side of the skew (by the Cornish-Fisher expansion of the t statistic).
    fn skewed(&self, confidence: f64) -> Option<Estimate> {
        let student = self.student(confidence)?;
        let (n, z) = (self.count as f64, normal_quantile(0.5 + confidence / 2.0));
        let skewness = self.cubes * n / ((n - 1.0) * (n - 2.0));
        let shift = skewness * (2.0 * z * z + 1.0) * self.deviation() / (6.0 * n);

        let shifted = Estimate { low: student.low + shift, high: student.high + shift, ..student };
        Some(student.widened_to((self.count > 2 && shift.is_finite()).then_some(shifted)))
    }
}

/// Returns the mean of independent observations with Student's interval, or `None` if there are none. A single
/// observation has an unbounded interval.
pub fn mean(observations: &[f64], confidence: f64) -> Option<Estimate> {
    Sample::of(observations).student(confidence)
}

/// Takes the place of a quantity and an observation of it.
pub(super) type Observer<'a> = &'a mut dyn FnMut(usize, f64);

/// Takes the place of a share, and its successes and trials in one run.
pub(super) type ShareObserver<'a> = &'a mut dyn FnMut(usize, (u64, u64));

/// Returns [the means](Sample::mean_share) of several shares. `pass` is as for [`Sample::of_each`].
pub(super) fn mean_shares(shares: usize, pass: &dyn Fn(ShareObserver<'_>), confidence: f64) -> Vec<Option<Estimate>> {
    let mut totals = Vec::new();
    let samples = Sample::of_each(shares, &mut |observe| {
        totals = vec![(0, 0); shares];
        pass(&mut |place, (successes, trials)| {
            totals[place] = (totals[place].0 + successes, totals[place].1 + trials);
            if trials > 0 {
                observe(place, successes as f64 / trials as f64);
            }
        });
    });
    samples.iter().zip(totals).map(|(sample, totals)| sample.mean_share(totals, confidence)).collect()
}
