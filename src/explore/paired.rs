//! The paired comparison of two scenarios under the same seeds.
//!
//! A seed gives both scenarios the same arrivals, keys and message fates (common random numbers). Differences under
//! one seed are therefore due to the scenarios, and the difference of two means is known far more precisely than
//! either mean.

use std::collections::BTreeMap;

use partita_kernel::Gather;

use super::row::{Measure, Row, Unit, figure_columns};
use super::sample::{Sample, mean};
use super::statistics::{Estimate, PairedCounts};

/// Equal differences have no variance to test against. A sign test needs this many of them at 95%.
const LEAST_EQUAL_PAIRS: usize = 6;

/// Whether all differences are equal, apart from the rounding of floats and of shares to parts per billion.
fn are_equal(differences: &[f64]) -> bool {
    differences.windows(2).all(|pair| (pair[0] - pair[1]).abs() <= (pair[0].abs() * 1e-9).max(3e-9))
}

/// The results of two scenarios under the same seeds.
#[derive(Clone, Debug)]
pub struct Paired {
    /// How many seeds both have run.
    pub seeds: u64,
    /// The number of seeds under which both hypotheses, only one, or neither held.
    pub holding: PairedCounts,
    /// The verdicts of the first and the second scenario, with the seeds that gave them, ascending.
    pub verdicts: BTreeMap<(String, String), Vec<u64>>,
    /// The figures that differ under some seed.
    pub figures: Vec<PairedFigure>,
    /// How many figures are the same under every seed.
    pub same: usize,
    /// The figures that only one of the two has, or that no seed has measured under both.
    pub one_sided: Vec<String>,
}

/// One figure under both scenarios.
#[derive(Clone, PartialEq, Debug)]
pub struct PairedFigure {
    /// Its column.
    pub column: String,
    /// The unit of its values.
    pub unit: Unit,
    /// The number of seeds under which both runs have a value.
    pub pairs: u64,
    /// The number of seeds without a value (for example because the measured period never ended), for the first and the second
    /// scenario.
    pub without: [u64; 2],
    /// Each scenario's mean over the pairs. It is infinite if the measured period never ended in one of its runs.
    pub means: [f64; 2],
    /// The mean of the second minus the first over the pairs, with the interval of the paired t-test.
    pub difference: Estimate,
    /// Whether the difference is significant after a Bonferroni correction for the number of figures.
    pub is_clear: bool,
}

impl Paired {
    /// Pairs the rows of two scenarios by their seeds; rows without a partner are left out.
    pub fn of<'a>(one: impl Iterator<Item = &'a Row>, other: impl Iterator<Item = &'a Row>, confidence: f64) -> Self {
        let one: BTreeMap<u64, &Row> = one.map(|row| (row.seed, row)).gather();
        let others = other.filter_map(|row| Some([*one.get(&row.seed)?, row]));
        let pairs: BTreeMap<u64, [&Row; 2]> = others.map(|pair| (pair[0].seed, pair)).gather();
        let (mut holding, mut verdicts) = (PairedCounts::default(), BTreeMap::<_, Vec<u64>>::new());
        for (&seed, [a, b]) in &pairs {
            match (a.holds(), b.holds()) {
                (true, true) => holding.both += 1,
                (true, false) => holding.first += 1,
                (false, true) => holding.second += 1,
                (false, false) => holding.neither += 1,
            }
            verdicts.entry((a.verdict.clone(), b.verdict.clone())).or_default().push(seed);
        }
        let columns = [0, 1].map(|side| figure_columns(pairs.values().map(|pair| pair[side])));
        let columns = columns.each_ref().map(|names| Vec::from_iter(names.iter().map(String::as_str)));
        // A figure that no seed has measured under both has no difference to show.
        let measured = |pair: &[&Row; 2], column: &str| pair.map(|row| row.measure(column) != Measure::Nothing);
        let is_comparable = |column: &str| {
            pairs.values().any(|pair| measured(pair, column) == [true; 2])
                || pairs.values().all(|pair| measured(pair, column) == [false; 2])
        };
        let is_shared = |column: &&str| columns[1].contains(column) && is_comparable(column);
        let (common, unshared): (Vec<_>, Vec<_>) = columns[0].iter().copied().partition(is_shared);
        let of_second = columns[1].iter().copied().filter(|column| !columns[0].contains(column));
        let one_sided = unshared.into_iter().chain(of_second).map(str::to_owned);
        let is_same = |column: &str| pairs.values().all(|[a, b]| a.measure(column) == b.measure(column));
        let differing: Vec<_> = common.iter().copied().filter(|column| !is_same(column)).collect();
        let strict = 1.0 - (1.0 - confidence) / differing.len().max(1) as f64;
        let figure = |column: &&str| PairedFigure::of(column, &pairs, confidence, strict);
        Self {
            seeds: pairs.len() as u64,
            holding,
            verdicts,
            figures: differing.iter().filter_map(figure).collect(),
            same: common.len() - differing.len(),
            one_sided: one_sided.collect(),
        }
    }

    /// Returns the number of seeds under which the two verdicts differ.
    pub fn changed(&self) -> usize {
        self.verdicts.iter().filter(|((one, other), _)| one != other).map(|(_, seeds)| seeds.len()).sum()
    }
}

impl PairedFigure {
    /// `None` if no pair has values.
    fn of(column: &str, pairs: &BTreeMap<u64, [&Row; 2]>, confidence: f64, strict: f64) -> Option<Self> {
        let (mut unit, mut without, mut sums, mut differences) = (None, [0; 2], [0.0; 2], Vec::new());
        let value = |row: &Row| match row.measure(column) {
            Measure::Never => Some((f64::INFINITY, Unit::Time)),
            _ => row.number(column),
        };
        for pair in pairs.values() {
            let numbers = pair.map(value);
            for (number, without) in numbers.iter().zip(&mut without) {
                *without += u64::from(number.is_none_or(|(number, _)| number.is_infinite()));
            }
            if let [Some((a, its_unit)), Some((b, _))] = numbers {
                unit = Some(its_unit);
                sums[0] += a;
                sums[1] += b;
                differences.push(b - a);
            }
        }
        let (unit, means) = (unit?, sums.map(|sum| sum / differences.len() as f64));
        let most = if unit == Unit::Share { 1.0 } else { f64::MAX };
        // Leaving out the runs in which something never ended would make the worse scenario look better.
        let (difference, is_clear) = if means.iter().all(|mean| mean.is_finite()) {
            let strictly = mean(&differences, strict)?;
            let may_be_chance = differences.len() < LEAST_EQUAL_PAIRS && are_equal(&differences);
            let is_clear = !may_be_chance && (strictly.low > 0.0 || strictly.high < 0.0);
            (Sample::of(&differences).mean_of_runs(confidence)?.within(-most, most), is_clear)
        } else {
            (Estimate::without_interval(means[1] - means[0]), false)
        };
        let pairs = differences.iter().filter(|difference| difference.is_finite()).count() as u64;
        Some(Self { column: column.to_owned(), unit, pairs, without, means, difference, is_clear })
    }
}

#[cfg(test)]
mod tests {
    use super::super::row::testing::row;
    use super::*;

    fn rows(verdicts: &[&str], figures: &[(&str, &[Measure])]) -> Vec<Row> {
        let figures =
            |at: usize| figures.iter().map(move |(name, values)| ((*name).to_owned(), values[at])).collect();
        let row = |(at, verdict): (usize, &&str)| row(at as u64, verdict, figures(at));
        verdicts.iter().enumerate().map(row).collect()
    }

    fn paired(one: &[Row], other: &[Row]) -> Paired {
        Paired::of(one.iter(), other.iter(), 0.95)
    }

    #[test]
    fn what_differs_is_paired_by_seed() {
        use Measure::{Count, Never, Nothing, Time};
        let one = rows(
            &["holds", "holds", "refuted", "holds"],
            &[
                ("fail", &[Count(10), Count(20), Count(30), Count(40)]),
                ("ok", &[Count(1); 4]),
                ("max_ns", &[Time(5), Never, Time(7), Nothing]),
                ("lost", &[Count(1); 4]),
            ],
        );
        let mut other = rows(
            &["holds", "refuted", "refuted", "refuted"],
            &[
                ("fail", &[Count(12), Count(21), Count(33), Count(42)]),
                ("ok", &[Count(1); 4]),
                ("max_ns", &[Time(6), Time(1), Time(8), Time(1)]),
            ],
        );
        other.reverse();
        let found = paired(&one, &other);
        assert_eq!((found.seeds, found.same, found.changed()), (4, 1, 2));
        assert_eq!(found.one_sided, ["lost"]);
        assert_eq!(found.holding, PairedCounts { both: 1, first: 2, second: 0, neither: 1 });
        assert_eq!(found.verdicts[&("holds".to_owned(), "refuted".to_owned())], [1, 3]);
        let [fail, max] = &found.figures[..] else { panic!("{:?}", found.figures) };
        assert_eq!((fail.column.as_str(), fail.means, fail.difference.value), ("fail", [25.0, 27.0], 2.0));
        // The differences 2, 1, 3, 2 have a standard deviation of 0.8165. The t-quantile for three degrees of freedom
        // is 3.182.
        assert!((fail.difference.width() / 2.0 - 3.182 * 0.8165 / 2.0).abs() < 1e-3, "{:?}", fail.difference);
        assert_eq!(
            (max.pairs, max.without, max.difference.value, max.unit),
            (2, [2, 0], f64::NEG_INFINITY, Unit::Time)
        );
    }

    #[test]
    fn a_figure_with_values_on_one_side_only_is_listed() {
        use Measure::{Nothing, Time};
        let side = |p99: [Measure; 2]| rows(&["holds"; 2], &[("p99_ns", &p99), ("idle_ns", &[Nothing; 2])]);
        let found = paired(&side([Time(5), Time(6)]), &side([Nothing; 2]));
        assert_eq!((found.figures.len(), found.same, found.one_sided), (0, 1, vec!["p99_ns".to_owned()]));
    }

    /// Both runs share their noise, so pairing reveals a small difference that two separate means would hide.
    #[test]
    fn pairing_sees_what_separate_means_do_not() {
        let luck = [900, 100, 500, 300, 700, 200, 800, 400];
        let with = |more: u64| {
            let figures: Vec<_> = luck.iter().map(|&luck| Measure::Count(luck + more + luck % 3)).collect();
            rows(&["holds"; 8], &[("fail", &figures)])
        };
        let noisy: Vec<_> = luck.iter().map(|&luck| Measure::Count(luck)).collect();
        let (one, other) = (rows(&["holds"; 8], &[("fail", &noisy)]), with(5));
        let found = paired(&one, &other);
        assert!(found.figures[0].is_clear, "{:?}", found.figures);
        let separate = [&one, &other].map(|rows| {
            let numbers: Vec<_> =
                rows.iter().filter_map(|row| row.measure("fail").number()).map(|(n, _)| n).collect();
            mean(&numbers, 0.95).unwrap()
        });
        assert!(separate[0].high > separate[1].low, "{separate:?}");
    }

    /// With twenty figures of pure noise, a single one often seems to differ, but seldom after the correction.
    #[test]
    fn chance_is_not_taken_for_a_difference() {
        use partita_kernel::{Draw, SplitMix64};
        let mut draws = SplitMix64::new(3);
        let (mut alone, mut together) = (0, 0);
        let names: Vec<_> = (0..20).map(|number| format!("figure{number}")).collect();
        for _ in 0..100 {
            let mut side = || {
                let mut figures =
                    || names.iter().map(|name| (name.clone(), Measure::Count(draws.below(1_000)))).collect();
                (0..12).map(|seed| row(seed, "holds", figures())).collect::<Vec<_>>()
            };
            let found = paired(&side(), &side());
            let excludes_zero = |figure: &PairedFigure| figure.difference.low > 0.0 || figure.difference.high < 0.0;
            alone += u32::from(found.figures.iter().any(excludes_zero));
            together += u32::from(found.figures.iter().any(|figure| figure.is_clear));
        }
        // 1 - 0.95^20 is 64%, and 5% are allowed.
        assert!(alone > 45 && together < 15, "{alone} {together}");
    }

    #[test]
    fn rounding_does_not_make_differences_unequal() {
        assert!(are_equal(&[100.2 - 100.3, 100.3 - 100.4, 7.2 - 7.3]));
        assert!(are_equal(&[0.666_666_666 - 0.333_333_333, 1.0 - 0.666_666_666]));
        assert!(!are_equal(&[1_000_000.0, 1_000_001.0]) && !are_equal(&[0.001, 0.001_001]));
    }

    #[test]
    fn a_few_equal_differences_may_be_chance() {
        let side = |seeds: u64, more: u64| -> Vec<_> {
            (0..seeds)
                .map(|seed| row(seed, "holds", vec![("fail".to_owned(), Measure::Count(seed + more))]))
                .collect()
        };
        let is_clear = |seeds| paired(&side(seeds, 0), &side(seeds, 1)).figures[0].is_clear;
        assert_eq!([2, 5, 6].map(is_clear), [false, false, true]);
    }
}
