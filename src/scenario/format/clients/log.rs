//! The arrival process `log`: measured requests, each at its own time.

use std::collections::BTreeSet;

use partita_host::{EndpointId, Key, RequestSizes, SizeKind};
use partita_kernel::{Draw, Gather, Span, SplitMix64, Time};
use partita_load::RequestLog;

use super::sizes::LARGEST_SIZE;
use crate::format::series::{self, A_TIME, Series, series, span_of};
use crate::format::tables::declare_source;
use crate::reader::input::{Fields, Role, boolean, duration, number, positive_duration, rate};
use crate::reader::table_loader::TableKind;

/// The highest key, as for the `count` of `keys`.
const LARGEST_KEY: u64 = 999_999_999_999;

/// A shorter log may be meant as a burst, whatever its ties.
const FEWEST_FOR_COARSE_CLOCK: usize = 100;

/// A log with what its client takes from it.
#[derive(Clone, Debug)]
pub(super) struct WrittenLog {
    pub(super) log: RequestLog,
    /// The mean of each size that the log has.
    pub(super) mean_sizes: [Option<f32>; 2],
    pub(super) endpoint_names: BTreeSet<String>,
}

/// The columns of a log in the order of its rows. An optional one is empty if the log lacks it.
struct Columns<'a> {
    times: Vec<Span>,
    sizes: [Vec<f32>; 2],
    keys: Vec<Key>,
    endpoints: Vec<&'a str>,
}

/// The settings that turn the times of a log into those of a run.
struct Replay {
    spread: Option<Span>,
    start: Span,
    speed: f64,
    steady_rate: Option<f64>,
    length: Option<Span>,
    repeats: bool,
}

pub(super) fn log(fields: &mut Fields<'_>) -> Option<WrittenLog> {
    let doc = "The time of each request, as a list or in one string with spaces. The earliest is time zero.";
    let times = fields.maybe("times", doc, series());
    let unit = series::unit(fields);
    let sizes = fields.maybe("sizes", "The `size` of each request.", series());
    let reply_sizes = fields.maybe("reply_sizes", "The `reply_size` of each request.", series());
    let keys = fields.maybe("keys", "The number of each request's object.", series());
    let endpoints = fields.maybe("endpoints", "The name of each request's endpoint.", series());
    let replay = replay(fields);
    declare_source(
        fields,
        TableKind::Log,
        "Instead of these lists: a table with a row for each request, relative to the scenario.",
    )?;

    let (times, unit) = series::required(fields, ("times", times?), unit?)?;
    let times = times.parse(fields, ("times", A_TIME), |number| span_of(number, unit))?;
    let count = times.len();
    let size =
        |number: &str| number.parse().ok().filter(|it| (0.0..=LARGEST_SIZE).contains(it)).map(|it: f64| it as f32);
    let key = |number: &str| number.parse().ok().filter(|&key| key <= LARGEST_KEY).map(Key);

    let endpoints = endpoints?;
    let columns = Columns {
        times,
        sizes: [
            column(fields, ("sizes", "a size from 0 to 10^15"), sizes?.as_ref(), count, size)?,
            column(fields, ("reply_sizes", "a size from 0 to 10^15"), reply_sizes?.as_ref(), count, size)?,
        ],
        keys: column(fields, ("keys", "a whole number below 10^12"), keys?.as_ref(), count, key)?,
        endpoints: column(fields, ("endpoints", "a name"), endpoints.as_ref(), count, Some)?,
    };
    replay?.apply(&columns).map_err(|says| fields.refuse("", says)).ok()
}

fn replay(fields: &mut Fields<'_>) -> Option<Replay> {
    let spread = fields.maybe(
        "spread",
        "The resolution of a coarse clock. Each request is moved to a random instant within it, the same under every seed.",
        duration().role(Role::Load),
    );
    let start =
        fields.maybe("skip", "The time at the start of the log that is left out.", duration().role(Role::Load));
    let length = fields.maybe(
        "for",
        "The time of the log that is replayed after `skip`; by default all of it.",
        positive_duration().role(Role::Load),
    );
    let speed =
        fields.optional("speed", "The factor on the rate of the log.", number(1e-6..=1e6).role(Role::Load), 1);
    let repeats =
        fields.optional("repeat", "Whether the log starts again at its end.", boolean().role(Role::Load), false);
    let steady_rate = fields.maybe(
        "poisson",
        "Instead of the times of the log: independent random arrivals at this rate, each with a random request of the log.",
        rate().role(Role::Load).map(|rate| rate.events as f64 * 1e9 / rate.per.as_nanos() as f64),
    );

    let start = start?.unwrap_or_default();
    Some(Replay {
        spread: spread?,
        start,
        speed: speed?,
        steady_rate: steady_rate?,
        length: length?,
        repeats: repeats?,
    })
}

/// Parses an optional column, which needs a value for each of `count` requests.
fn column<'s, T>(
    fields: &mut Fields<'_>,
    (name, expected): (&str, &str),
    series: Option<&'s Series>,
    count: usize,
    parse: impl Fn(&'s str) -> Option<T>,
) -> Option<Vec<T>> {
    let Some(series) = series else { return Some(Vec::new()) };
    let values = series.parse(fields, (name, expected), parse)?;
    if values.len() != count {
        fields.refuse(name, format!("there are {} values for {count} times", values.len()));
        return None;
    }
    Some(values)
}

impl Replay {
    fn apply(&self, columns: &Columns<'_>) -> Result<WrittenLog, String> {
        let mut rows = self.sorted_rows(&columns.times)?;
        let start = self.start;
        let (last, end) = (rows[rows.len() - 1].0, self.length.map_or(Span::MAX, |length| start + length));
        rows.retain(|&(time, _)| start <= time && time < end);
        if rows.is_empty() {
            return Err(format!("\"skip\" and \"for\" leave no request of this log, whose last one is at {last}"));
        }

        let times: Vec<_> = rows.iter().map(|&(time, _)| self.in_run(time)).collect();
        let last = times[times.len() - 1].since(Time::ZERO);
        let length = match (self.length, last.as_nanos().checked_div(times.len() as u64 - 1)) {
            (Some(_), _) => self.in_run(end).since(Time::ZERO),
            // The next pass begins after the mean gap.
            (None, Some(gap @ 1..)) => last + Span::from_nanos(gap),
            (None, _) => last + Span::from_secs(1),
        };

        let [requests, replies] = columns.sizes.each_ref().map(|sizes| picked(sizes, &rows));
        let size_at = |sizes: &[f32], row: usize| sizes.get(row).copied().unwrap_or(1.0);
        let with_sizes = 0..requests.len().max(replies.len());
        let endpoints = picked(&columns.endpoints, &rows);
        let log = RequestLog {
            times,
            sizes: with_sizes.map(|row| RequestSizes::new(size_at(&requests, row), size_at(&replies, row))).collect(),
            keys: picked(&columns.keys, &rows),
            endpoints: endpoints.iter().map(|name| EndpointId::new(name)).collect(),
            length: length.max(last + Span::from_nanos(1)),
            repeats: self.repeats,
            steady_rate: self.steady_rate,
        };

        let mean_sizes = SizeKind::ALL.map(|kind| mean([&requests, &replies][kind as usize]));
        let names: BTreeSet<_> = endpoints.into_iter().gather();
        let endpoint_names = names.into_iter().map(str::to_owned).gather();
        Ok(WrittenLog { log, mean_sizes, endpoint_names })
    }

    fn in_run(&self, in_log: Span) -> Time {
        Time::from_nanos(((in_log - self.start).as_nanos() as f64 / self.speed + 0.5) as u64)
    }

    /// Returns the time of each request since the earliest, with its row. A server logs a request when it ends, so rows may be out of
    /// order.
    fn sorted_rows(&self, times: &[Span]) -> Result<Vec<(Span, usize)>, String> {
        let &earliest = times.iter().min().ok_or("a log needs at least one request")?;
        let spread = self.spread.unwrap_or_default().as_nanos();
        let mut draws = SplitMix64::new(0);
        let mut delay = || Span::from_nanos(if spread == 0 { 0 } else { draws.below(spread) });
        let mut rows: Vec<_> = times.iter().map(|&time| time - earliest + delay()).zip(0..).collect();
        rows.sort_unstable();

        // The requests of one tick would arrive at once, and wait for each other as the real ones never did.
        let gaps = rows.windows(2).map(|pair| pair[1].0 - pair[0].0);
        let ties = gaps.clone().filter(|gap| gap.is_zero()).count();
        let is_unstated = self.spread.is_none() && self.steady_rate.is_none();
        if is_unstated && rows.len() >= FEWEST_FOR_COARSE_CLOCK && ties * 10 > rows.len() {
            let tick = gaps.filter(|gap| !gap.is_zero()).min().unwrap_or(Span::from_secs(1));
            return Err(format!(
                "{ties} of {} requests have the time of the one before. If the log's clock is that coarse, add \"spread\": \
                 \"{tick}\"; if they really arrived together, add \"spread\": \"0s\"",
                rows.len()
            ));
        }
        Ok(rows)
    }
}

/// Returns the values of an optional column for some rows.
fn picked<T: Copy>(column: &[T], rows: &[(Span, usize)]) -> Vec<T> {
    rows.iter().filter_map(|&(_, row)| column.get(row).copied()).collect()
}

fn mean(sizes: &[f32]) -> Option<f32> {
    let sum: f64 = sizes.iter().copied().map(f64::from).sum();
    (!sizes.is_empty()).then(|| (sum / sizes.len() as f64) as f32)
}
