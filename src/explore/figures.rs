//! The estimate of each figure over many runs.

use std::ops::Deref;

use partita_check::FigureSpec;

use super::quantiles::GroupedLatencies;
use super::row::{Measure, Row, Unit, figure_columns, figure_name, part_name};
use super::sample::{Sample, ShareObserver, mean_shares};
use super::statistics::{Estimate, observations_for_width, student_quantile};

/// One figure over many runs.
#[derive(Clone, PartialEq, Debug)]
pub struct FigureMean {
    /// Its column.
    pub column: String,
    /// The unit of its values.
    pub unit: Unit,
    /// The number of runs that have a value.
    pub runs: u64,
    /// The number of runs without a value, for example because the measured period never ended.
    pub without: u64,
    /// The mean over the runs that have a value, with its interval. For a figure that [is pooled](Self::is_pooled), it
    /// is the quantile of all runs together. The value is infinite if it is infinite in some run. The interval is unbounded if
    /// the runs allow no estimate.
    pub mean: Estimate,
    /// The standard deviation of the runs' numbers; `None` with fewer than two.
    pub deviation: Option<f64>,
    /// Whether it is a quantile of the operations of all runs together.
    pub is_pooled: bool,
}

/// Returns the estimate of each figure that some run measured, in column order.
pub fn figure_means(
    rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone,
    confidence: f64,
) -> Vec<FigureMean> {
    let names = figure_columns(rows.clone());
    let mut columns: Vec<_> = (0..names.len()).map(|place| Column::new(&names, place)).collect();
    let mut all = 0;
    for row in rows.clone() {
        all += 1;
        columns.iter_mut().for_each(|column| column.survey(&row));
    }

    let samples = Sample::of_each(columns.len(), &mut |observe| {
        for row in rows.clone() {
            for column in &columns {
                column.measure(&row).number().into_iter().for_each(|(number, _)| observe(column.place, number));
            }
        }
    });
    let counts = |observe: ShareObserver<'_>| {
        for row in rows.clone() {
            for column in columns.iter().filter(|column| column.has_counts()) {
                column.counts(&row).into_iter().for_each(|counts| observe(column.place, counts));
            }
        }
    };
    let shares = mean_shares(columns.len(), &counts, confidence);

    // The quantiles of a part are neighbours, so only the latest part is kept.
    let mut latest = None;
    let figure = |column: &Column<'_>| {
        let Column { is_endless, place, .. } = *column;
        let (unit, sample) = (column.unit.or(is_endless.then_some(Unit::Time))?, &samples[place]);
        let mut spread = (sample.count > 1 && !is_endless).then(|| sample.deviation());
        let pooling = column.pooling();
        let mean = if let Some(Pooling { part, share, counts_unanswered }) = pooling {
            latest.take_if(|(known, _): &mut (Option<String>, _)| known.as_deref() != part);
            let (_, latencies) =
                latest.get_or_insert_with(|| (part.map(str::to_owned), GroupedLatencies::of(rows.clone(), part)));
            let quantile = latencies.quantile(share, counts_unanswered, confidence)?;
            let error = quantile.width() / 2.0 / student_quantile(1.0 - confidence, all as f64 - 1.0);
            spread = error.is_finite().then(|| error * libm::sqrt(all as f64));
            quantile
        } else if is_endless {
            Estimate::without_interval(f64::INFINITY)
        } else if column.has_counts() {
            shares[place]?
        } else {
            // No figure can be negative.
            sample.mean_of_runs(confidence)?.within(0.0, if unit == Unit::Share { 1.0 } else { f64::MAX })
        };
        let (column, runs) = (column.name.to_owned(), sample.count);
        Some(FigureMean {
            column,
            unit,
            runs,
            without: all - runs,
            mean,
            deviation: spread,
            is_pooled: pooling.is_some(),
        })
    };
    columns.iter().filter_map(figure).collect()
}

/// A quantile that is estimated from the operations of all runs together.
#[derive(Clone, Copy)]
struct Pooling<'a> {
    /// The part of the operations; `None` for all of them.
    part: Option<&'a str>,
    share: f64,
    counts_unanswered: bool,
}

/// What holds for a column in all rows that have been surveyed. Other columns are given with their usual places.
struct Column<'a> {
    name: &'a str,
    place: usize,
    unit: Option<Unit>,
    is_endless: bool,
    /// The figure of all clients, if this one equals it, as it does with only one client.
    of_all: Option<(usize, &'a str)>,
    /// The figure of which this one is a share, if every row has it.
    whole: Option<(usize, &'a str)>,
    /// The part of the operations of which it is a quantile, if each row with a value has the latencies of that part.
    part: Option<&'a str>,
}

impl<'a> Column<'a> {
    fn new(names: &'a [String], place: usize) -> Self {
        let name = names[place].as_str();
        let find = |name: &str| names.iter().map(String::as_str).enumerate().find(|&(_, known)| known == name);
        let whole = name
            .rsplit_once('.')
            .and_then(|(subject, _)| find(&format!("{subject}.{}", FigureSpec::named(figure_name(name))?.share_of?)));
        let part = FigureSpec::named(figure_name(name)).and_then(|figure| figure.pooled).map(|_| part_name(name));
        Self {
            name,
            place,
            unit: None,
            is_endless: false,
            of_all: name.rsplit('.').next().and_then(find),
            whole,
            part,
        }
    }

    fn survey(&mut self, row: &Row) {
        let measure = self.measure(row);
        if self.unit.is_none() && measure.number().is_some() {
            self.unit = row.number(self.name).map(|(_, unit)| unit);
        }
        self.is_endless |= measure == Measure::Never;
        self.of_all.take_if(|&mut (place, name)| row.measure_at(place, name) != measure);
        self.whole.take_if(|&mut (place, name)| row.measure_at(place, name).number().is_none());
        self.part.take_if(|&mut part| measure != Measure::Nothing && row.latencies_of(Some(part)).is_none());
    }

    fn pooling(&self) -> Option<Pooling<'a>> {
        let (thousandths, counts_unanswered) = FigureSpec::named(figure_name(self.name))?.pooled?;
        let is_of_all =
            self.of_all.is_some_and(|(_, name)| matches!(part_name(name), "latency" | "answered_latency"));
        let pooling = Pooling { part: self.part, share: f64::from(thousandths) / 1e3, counts_unanswered };
        (self.part.is_some() || is_of_all).then_some(pooling)
    }

    fn measure(&self, row: &Row) -> Measure {
        row.measure_at(self.place, self.name)
    }

    fn is_availability(&self) -> bool {
        matches!(self.of_all, Some((_, "availability")))
    }

    fn has_counts(&self) -> bool {
        self.is_availability() || self.whole.is_some()
    }

    /// Returns the successes and trials behind a share, if the row has them.
    fn counts(&self, row: &Row) -> Option<(u64, u64)> {
        if self.is_availability() {
            return Some((row.answered, row.due()));
        }
        let (trials, _) = self.whole.and_then(|(place, name)| row.measure_at(place, name).number())?;
        Some((libm::round(self.measure(row).number().map_or(0.0, |(share, _)| share * trials)) as u64, trials as u64))
    }
}

impl FigureMean {
    /// Estimates the number of runs needed for an interval no wider than `width`. The width is absolute for a share,
    /// and relative to the mean for other figures. Returns `None` if the variance is unknown or the mean is zero.
    pub fn runs_for_width(&self, width: f64, confidence: f64) -> Option<u64> {
        let width = if self.unit == Unit::Share { width } else { width * self.mean.value };
        let deviation = self.deviation.filter(|_| width > 0.0 && self.mean.low.is_finite())?;
        // An interval that is wider than Student's, such as a binomial one, shrinks no faster than in proportion.
        let least = if self.mean.width() > width { self.runs as f64 * self.mean.width() / width } else { 0.0 };
        Some(observations_for_width(deviation, width, confidence).max(least as u64))
    }
}

#[cfg(test)]
mod tests {
    use super::super::row::testing::row;
    use super::*;

    #[test]
    fn figures_are_averaged_over_the_runs_that_have_them() {
        use Measure::{Count, Never, Share, Time};
        let figures = [
            [("ok", Count(4)), ("seen", Share(1_000_000_000)), ("max_ns", Time(7))],
            [("ok", Count(5)), ("seen", Share(100_000_000)), ("max_ns", Never)],
            [("ok", Count(6)), ("seen", Share(0)), ("max_ns", Never)],
        ];
        let rows: Vec<_> = (0..)
            .zip(figures)
            .map(|(seed, of)| row(seed, "holds", of.map(|(name, measure)| (name.to_owned(), measure)).to_vec()))
            .collect();
        let found = figure_means(rows.iter(), 0.95);
        let [ok, seen, max] = &found[..] else { panic!("{found:?}") };
        assert_eq!((ok.column.as_str(), ok.mean.value, ok.runs, ok.without), ("ok", 5.0, 3, 0));
        assert!((ok.mean.width() / 2.0 - 4.303 / 3f64.sqrt()).abs() < 1e-3, "{ok:?}");
        assert_eq!((seen.mean.low, seen.mean.high), (0.0, 1.0), "no share lies elsewhere");
        assert_eq!(
            (max.runs, max.without, max.mean.value, max.deviation),
            (1, 2, f64::INFINITY, None),
            "the worst runs count"
        );
        // The standard deviation is 1, and the width is a tenth of the mean of 5.
        assert_eq!(ok.runs_for_width(0.1, 0.95), Some(observations_for_width(1.0, 0.5, 0.95)));
        assert_eq!(max.runs_for_width(0.1, 0.95), None);
    }

    #[test]
    fn a_rare_count_has_no_interval_and_a_plain_number_may_exceed_one() {
        let of_run = |seed: u64| {
            let attempts = Measure::Share(2_000_000_000 + seed * 1_000_000);
            vec![("fail".to_owned(), Measure::Count(seed / 9)), ("c.attempts_per_operation".to_owned(), attempts)]
        };
        let rows: Vec<_> = (0..10).map(|seed| row(seed, "holds", of_run(seed))).collect();
        let found = figure_means(rows.iter(), 0.95);
        assert_eq!(found[0].mean, Estimate::without_interval(0.1));
        assert!(found[1].unit == Unit::Count && found[1].mean.low > 2.0, "{found:?}");
    }

    #[test]
    fn the_wanted_width_of_a_share_is_absolute() {
        let shares = (0..).zip([400_000_000, 500_000_000, 600_000_000]);
        let rows: Vec<_> = shares
            .map(|(seed, share)| row(seed, "holds", vec![("seen".to_owned(), Measure::Share(share))]))
            .collect();

        // The standard deviation is 0.1, so a width of 0.01 takes about (2 * 1.96 * 0.1 / 0.01)^2 = 1,537 runs.
        let runs = figure_means(rows.iter(), 0.95)[0].runs_for_width(0.01, 0.95).expect("an estimate");
        assert!(runs.abs_diff(1_537) <= 5, "{runs}");
    }
}
