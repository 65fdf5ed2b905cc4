//! The finished runs of a sweep, in about a hundred bytes each.
//!
//! The rows of one scenario have the same few texts, and many equal numbers. So the first row with some texts becomes a *template*,
//! and of each later one only the numbers that differ from those of its template are kept.
//!
//! Summaries are not computed while rows arrive: their floating-point sums depend on the order, and a variance needs the mean first.

use std::collections::BTreeMap;
use std::mem::discriminant;
use std::ops::RangeBounds;
use std::sync::Arc;

use partita_kernel::{Table, stable_hash};

use super::detail::WithinRun;
use super::latencies::Counts;
use super::row::{Measure, Row};

/// Rows by their index in the sweep.
#[derive(Clone, Default)]
pub struct Rows {
    /// For each row, the place of its template and its numbers, as [`pack`] writes them.
    packed: BTreeMap<u64, Box<[u8]>>,
    templates: Vec<Template>,
    /// The place of the latest template with each [hash of texts](hash_of_texts).
    places: Table<u64, usize>,
}

#[derive(Clone)]
struct Template {
    row: Arc<Row>,
    /// The first numbers of the row.
    numbers: Vec<u64>,
}

/// Later numbers belong to histograms, which are seldom alike.
const MOST_TEMPLATE_NUMBERS: usize = 1_000;

impl Rows {
    /// Adds a row, in the place of any earlier one with its index.
    pub fn insert(&mut self, mut row: Row) {
        let mut numbers = Vec::new();
        visit_numbers(&mut row, &mut |number| numbers.push(*number));

        // A row is packed only if it reads back whole, so a collision of hashes or a new field cannot lose anything.
        let hash = hash_of_texts(&row);
        if let Some(&place) = self.places.get(hash) {
            let template = &self.templates[place];
            let bytes = pack(place, &numbers, &template.numbers);
            if template.has_layout_of(&row) && template.unpack(&bytes, &mut Row::clone(&template.row)) == &row {
                self.packed.insert(row.index, bytes);
                return;
            }
        }

        let place = self.templates.len();
        self.places.insert(hash, place);
        self.packed.insert(row.index, pack(place, &[], &[]));
        let numbers = numbers[..numbers.len().min(MOST_TEMPLATE_NUMBERS)].to_vec();
        self.templates.push(Template { row: Arc::new(row), numbers });
    }

    /// Returns the number of rows.
    pub fn len(&self) -> usize {
        self.packed.len()
    }

    /// Whether there is no row.
    pub fn is_empty(&self) -> bool {
        self.packed.is_empty()
    }

    /// Returns the indexes of the rows, ascending.
    pub fn indexes(&self) -> impl Iterator<Item = u64> {
        self.packed.keys().copied()
    }

    /// Returns the row with an index.
    pub fn get(&self, index: u64) -> Option<Arc<Row>> {
        self.range(index..=index).next()
    }

    /// Returns all rows in the order of their indexes.
    pub fn iter(&self) -> RowIter<'_> {
        self.range(..)
    }

    /// Returns the rows whose indexes are in a range.
    pub fn range(&self, indexes: impl RangeBounds<u64>) -> RowIter<'_> {
        RowIter { packed: self.packed.range(indexes), templates: &self.templates, unpacked: BTreeMap::new() }
    }

    /// Returns the rows of a point of a grid that has `seeds` runs at each point.
    pub fn of_point(&self, point: usize, seeds: u64) -> RowIter<'_> {
        let first = (point as u64).saturating_mul(seeds);
        self.range(first..first.saturating_add(seeds))
    }

    /// Removes the rows from an index on.
    pub fn truncate(&mut self, index: u64) {
        self.packed.split_off(&index);
    }
}

impl Extend<Arc<Row>> for Rows {
    fn extend<I: IntoIterator<Item = Arc<Row>>>(&mut self, rows: I) {
        rows.into_iter().for_each(|row| self.insert(Arc::unwrap_or_clone(row)));
    }
}

impl FromIterator<Row> for Rows {
    fn from_iter<I: IntoIterator<Item = Row>>(all: I) -> Self {
        let mut rows = Self::default();
        all.into_iter().for_each(|row| rows.insert(row));
        rows
    }
}

/// Unpacks rows in the order of their indexes. It reuses the memory of a row that its reader has dropped, so a pass is cheap.
#[derive(Clone)]
pub struct RowIter<'a> {
    packed: std::collections::btree_map::Range<'a, u64, Box<[u8]>>,
    templates: &'a [Template],
    /// The latest row of each template.
    unpacked: BTreeMap<usize, Arc<Row>>,
}

impl Iterator for RowIter<'_> {
    type Item = Arc<Row>;

    fn next(&mut self) -> Option<Arc<Row>> {
        let (_, bytes) = self.packed.next()?;
        let mut numbers = &bytes[..];
        let place = take_varint(&mut numbers) as usize;
        let template = &self.templates[place];
        if numbers.is_empty() {
            return Some(Arc::clone(&template.row));
        }

        let row = self.unpacked.entry(place).or_insert_with(|| Arc::clone(&template.row));
        template.unpack(bytes, Arc::make_mut(row));
        Some(Arc::clone(row))
    }

    fn count(self) -> usize {
        self.packed.count()
    }
}

impl Template {
    /// Whether a row has its numbers in the same places, so that no other number is taken for a length.
    fn has_layout_of(&self, row: &Row) -> bool {
        let has_number = |(_, measure): &(String, Measure)| measure.number().is_some();
        self.row.figures.iter().map(has_number).eq(row.figures.iter().map(has_number))
            && self.row.parts.len() == row.parts.len()
    }

    /// Sets the numbers of a row that has the texts of this template, and returns it.
    fn unpack<'r>(&self, mut bytes: &[u8], row: &'r mut Row) -> &'r Row {
        take_varint(&mut bytes);
        let (mut usual, mut recent) = (self.numbers.iter(), [0; RECENT]);
        let mut code = take_varint(&mut bytes) as usize;
        visit_numbers(row, &mut |number| {
            *number = usual.next().copied().unwrap_or(0);
            if code >= USUAL {
                code -= USUAL;
                return;
            }

            *number = recent.get(code).copied().unwrap_or_else(|| *number ^ take_varint(&mut bytes));
            recent[slot_of(*number)] = *number;
            code = take_varint(&mut bytes) as usize;
        });
        row
    }
}

/// Many figures of a short run are equal, such as its quantiles. So an unusual number is looked up among this many earlier ones.
const RECENT: usize = 13;

/// A code counts the usual numbers before the next unusual one in this unit. The remainder is the slot of the unusual number among the
/// recent ones, or else [`RECENT`], and its XOR with its usual number follows.
const USUAL: usize = RECENT + 1;

const fn slot_of(number: u64) -> usize {
    (number % RECENT as u64) as usize
}

/// Returns varints: the place of the template, and then [the codes](USUAL). The template's own row has only the place.
fn pack(place: usize, numbers: &[u64], usual: &[u64]) -> Box<[u8]> {
    let mut bytes = Vec::new();
    put_varint(&mut bytes, place as u64);

    let (mut code, mut recent) = (0, [0; RECENT]);
    for (&number, &usual) in numbers.iter().zip(usual.iter().chain(std::iter::repeat(&0))) {
        let slot = slot_of(number);
        if number == usual {
            code += USUAL;
        } else if std::mem::replace(&mut recent[slot], number) == number {
            put_varint(&mut bytes, (std::mem::take(&mut code) + slot) as u64);
        } else {
            put_varint(&mut bytes, (std::mem::take(&mut code) + RECENT) as u64);
            put_varint(&mut bytes, number ^ usual);
        }
    }
    if !numbers.is_empty() {
        put_varint(&mut bytes, code as u64);
    }
    bytes.as_slice().into()
}

fn put_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn take_varint(bytes: &mut &[u8]) -> u64 {
    let (mut number, mut shift) = (0, 0);
    while let Some(&byte) = bytes.split_off_first() {
        number |= u64::from(byte & 0x7f) << shift;
        shift += 7;
        if byte < 0x80 {
            break;
        }
    }
    number
}

/// Hashes what a row has besides its numbers. A row with requests or series of replicas is like no other.
fn hash_of_texts(row: &Row) -> u64 {
    let kinds: Vec<_> = row.figures.iter().map(|(name, measure)| (name, discriminant(measure))).collect();
    let failure = row.failure.as_ref().map(ToString::to_string);
    let covered: Vec<_> = row.covered.iter().map(|(_, name)| name).collect();
    let is_unique = !(row.requests.is_empty() && row.replica_columns.is_empty());
    stable_hash(&(&row.verdict, failure, kinds, covered, is_unique.then_some(row.index)))
}

/// Passes each number of a row to `visit`, which may change it. A length comes before the items that it counts.
fn visit_numbers(row: &mut Row, visit: &mut impl FnMut(&mut u64)) {
    let Row { index, seed, digest, simulated_ns, events, sent, dropped, invoked, answered, .. } = row;
    [index, seed, digest, simulated_ns, events, sent, dropped, invoked, answered].into_iter().for_each(&mut *visit);
    row.point = visited(row.point, visit);
    row.is_rechecked = visited(row.is_rechecked.into(), visit) > 0;

    for (_, measure) in &mut row.figures {
        if let Measure::Count(number) | Measure::Share(number) | Measure::Time(number) = measure {
            visit(number);
        }
    }
    for within in [&mut row.latency, &mut row.served] {
        let is_some = visited(within.is_some().into(), visit) > 0;
        let WithinRun { mut mean, mut error } = within.unwrap_or(WithinRun { mean: 0, error: 0 });
        visit(&mut mean);
        visit(&mut error);
        *within = is_some.then_some(WithinRun { mean, error });
    }
    let has_warm_up = visited(row.warm_up_ns.is_some().into(), visit) > 0;
    let mut warm_up_ns = row.warm_up_ns.unwrap_or(0);
    visit(&mut warm_up_ns);
    row.warm_up_ns = has_warm_up.then_some(warm_up_ns);

    visit_counts(&mut row.latencies, visit);
    for part in &mut row.parts {
        visit(&mut part.unanswered);
        visit_counts(&mut part.answered, visit);
    }
    row.series.resize_with(visited(row.series.len(), visit), Default::default);
    for bucket in &mut row.series {
        visit(&mut bucket.invoked);
        visit(&mut bucket.answered);
        visit_counts(&mut bucket.latencies, visit);
    }
}

fn visit_counts(counts: &mut Counts, visit: &mut impl FnMut(&mut u64)) {
    counts.resize(visited(counts.len(), visit), (0, 0));
    for (latency, count) in counts {
        visit(latency);
        visit(count);
    }
}

fn visited(number: usize, visit: &mut impl FnMut(&mut u64)) -> usize {
    let mut number = number as u64;
    visit(&mut number);
    number as usize
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::detail::Bucket;
    use super::super::row::testing::row;
    use super::*;

    fn any_row() -> impl Strategy<Value = Row> {
        let number = || prop_oneof![0..3u64, any::<u64>()];
        let counts = move || prop::collection::vec((number(), number()), 0..3);
        let measure = prop::option::of(number()).prop_map(|time| time.map_or(Measure::Never, Measure::Time));
        let bucket = (number(), counts()).prop_map(|(invoked, latencies)| Bucket { invoked, answered: 1, latencies });
        let parts =
            (0..30u64, "a|b", measure, counts(), prop::collection::vec(bucket, 0..3), prop::option::of(number()));

        parts.prop_map(|(seed, class, measure, latencies, series, warm_up_ns)| Row {
            // The class is not among the hashed texts, so different rows meet under one hash.
            class: Some(class),
            served: warm_up_ns.map(|mean| WithinRun { mean, error: 2 }),
            is_rechecked: seed % 3 == 0,
            latencies,
            series,
            warm_up_ns,
            ..row(seed, "holds", vec![("max_ns".to_owned(), measure)])
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn rows_are_read_as_from_a_map(all in prop::collection::vec(any_row(), 0..40)) {
            let model: BTreeMap<_, _> = all.iter().map(|row| (row.index, row.clone())).collect();
            let rows = Rows::from_iter(all);

            prop_assert!(rows.iter().zip(model.values()).all(|(row, expected)| *row == *expected));
            let kept: Vec<_> = rows.of_point(1, 10).collect();
            prop_assert!(kept.iter().map(Arc::as_ref).eq(model.range(10..20).map(|(_, row)| row)));
            prop_assert_eq!(rows.len(), model.len());
        }
    }

    #[test]
    fn rows_that_differ_only_in_numbers_share_one_template() {
        let figures =
            |seed| (0..50).map(move |it| (format!("f{it}"), Measure::Count(if it == 7 { seed } else { 1 << 40 })));
        let rows = Rows::from_iter((0..100).map(|seed| row(seed, "holds", figures(seed).collect())));

        // Each has a byte for its template, two for its index, one for the equal seed, and two each for the long stretches of usual
        // numbers before and after its figure, which equals its seed too.
        assert_eq!(rows.templates.len(), 1);
        assert!(rows.packed.values().skip(1).all(|bytes| bytes.len() == 8));
    }
}
