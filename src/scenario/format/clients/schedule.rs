//! The arrival process `schedule`: a rate that changes over time.

use partita_kernel::Time;
use partita_load::{RateSchedule, Spacing};

use crate::format::tables::declare_source;
use crate::reader::input::{Fields, Role, duration, non_empty_list, object, one_of, text};
use crate::reader::table_loader::TableKind;
use crate::reader::units::rate_or_zero;

pub(super) fn schedule(fields: &mut Fields<'_>) -> Option<(RateSchedule, Spacing)> {
    let rates = fields.maybe(
        "rates",
        "The rates from ascending instants on. Nothing arrives before the first, and the last lasts.",
        non_empty_list(object(point)),
    );
    let doc = "Instead of `rates`: a table with a column of times and one of rates, relative to the scenario.";
    let source = declare_source(fields, TableKind::Schedule, doc);
    let is_linear = fields.optional(
        "between",
        "The rate between two instants: that of the first, or a straight line.",
        one_of([("steps", false), ("linear", true)]),
        "steps",
    );
    let spacing = fields.optional(
        "spacing",
        "Independent random arrivals, or equal intervals.",
        one_of([("poisson", Spacing::Poisson), ("constant", Spacing::Constant)]),
        "poisson",
    );
    let (field, says) = match source.and(rates)? {
        Some(rates) => match rates.windows(2).find(|pair| pair[0].0 >= pair[1].0) {
            None => return Some((RateSchedule::new(&rates, is_linear?), spacing?)),
            Some(pair) => ("rates", format!("the instants must ascend, but {} follows {}", pair[1].0, pair[0].0)),
        },
        None => ("", "a schedule has either \"rates\" or a \"file\"".to_owned()),
    };
    fields.refuse(field, says);
    None
}

fn point(fields: &mut Fields<'_>) -> Option<(Time, f64)> {
    let at = fields.required("at", "The instant.", duration().role(Role::Instant));
    let rate =
        fields.required("rate", "The rate, such as \"200/s\" or \"0/s\".", text().try_map(|it| rate_or_zero(&it)));
    Some((Time::ZERO + at?, rate?))
}
