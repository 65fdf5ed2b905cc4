//! Distributions of durations: `"2ms"`, or a kind such as `{ "lognormal": { "median": "2ms", "p99": "15ms" } }`.

use partita_check::BILLION;
use partita_kernel::{Sampler, SamplerError, Span};

use crate::format::series::{self, A_TIME, series, span_of};
use crate::format::tables::declare_source;
use crate::reader::input::{
    Fields, Kind, Shape, Tuning, duration, either, kind, named, non_empty_list, number, object, positive_duration,
    ratio,
};
use crate::reader::table_loader::TableKind;

/// A distribution of durations.
pub fn distribution() -> Shape<Sampler> {
    named("distribution", || either(duration().map(Sampler::constant), object(with_offset))).tuned(Tuning::Fixed)
}

fn with_offset(fields: &mut Fields<'_>) -> Option<Sampler> {
    let sampler = fields.kind("distribution", kinds());
    let offset = fields.maybe("offset", "A constant that is added to every value.", duration());
    let low = fields.maybe("at_least", "A shorter value, including `offset`, becomes this one.", duration());
    let high = fields.maybe("at_most", "A longer value, including `offset`, becomes this one.", duration());

    let sampler = offset?.into_iter().fold(sampler?, Sampler::shifted);
    match (low?, high?) {
        (None, None) => Some(sampler),
        (low, high) => accept(fields, "at_most", sampler.bounded(low.unwrap_or_default(), high.unwrap_or(Span::MAX))),
    }
}

fn kinds() -> Vec<Kind<Sampler>> {
    vec![
        kind("constant", "Always this duration.", duration().map(Sampler::constant)),
        kind("uniform", "Every duration between the two is equally likely.", object(uniform)),
        kind("exponential", "Memoryless, as the time between independent events.", object(exponential)),
        kind("normal", "A bell curve; a negative value becomes 0.", object(normal)),
        kind(
            "lognormal",
            "Most values are near the median, a few are much longer, as for networks and disks.",
            object(lognormal),
        ),
        kind("pareto", "A heavy tail by a power law.", object(pareto)),
        kind("gamma", "A sum of exponential stages; a whole `shape` gives the Erlang distribution.", object(gamma)),
        kind(
            "weibull",
            "A tail that is heavier than the exponential one below a `shape` of 1, and lighter above.",
            object(weibull),
        ),
        kind(
            "samples",
            "Measured durations, each with the same probability.",
            object(samples).try_map(|samples| said(Sampler::samples(samples))),
        ),
        kind(
            "empirical",
            "Measured quantiles in ascending order, with linear interpolation.",
            non_empty_list(object(quantile)).try_map(|quantiles| said(Sampler::empirical(&quantiles))),
        ),
        kind(
            "mixture",
            "One of several distributions, by weight.",
            non_empty_list(object(part)).try_map(|parts| said(Sampler::mixture(parts))),
        ),
    ]
}

fn said(sampler: Result<Sampler, SamplerError>) -> Result<Sampler, String> {
    sampler.map_err(|error| error.to_string())
}

/// Returns the sampler, or reports its error at `field`.
fn accept(fields: &mut Fields<'_>, field: &str, sampler: Result<Sampler, SamplerError>) -> Option<Sampler> {
    sampler.map_err(|error| fields.refuse(field, error.to_string())).ok()
}

fn uniform(fields: &mut Fields<'_>) -> Option<Sampler> {
    let low = fields.required("low", "The shortest duration.", duration());
    let high = fields.required("high", "The longest duration.", duration());
    accept(fields, "high", Sampler::uniform(low?, high?))
}

fn exponential(fields: &mut Fields<'_>) -> Option<Sampler> {
    let mean = fields.required("mean", "The mean, without `floor`.", duration());
    let floor = fields.optional("floor", "A constant that is added to every value.", duration(), "0s");
    if mean? == Span::ZERO {
        return Some(Sampler::constant(floor?));
    }
    accept(fields, "mean", Sampler::exponential(mean?, floor?))
}

fn normal(fields: &mut Fields<'_>) -> Option<Sampler> {
    let mean = fields.required("mean", "The mean.", duration());
    let deviation = fields.required("deviation", "The standard deviation.", duration());
    Some(Sampler::normal(mean?, deviation?))
}

fn lognormal(fields: &mut Fields<'_>) -> Option<Sampler> {
    let median = fields.required("median", "Half of the values are shorter.", positive_duration());
    let p99 = fields.required("p99", "99% of the values are shorter.", positive_duration());
    accept(fields, "p99", Sampler::lognormal_by_p99(median?, p99?))
}

fn pareto(fields: &mut Fields<'_>) -> Option<Sampler> {
    let scale = fields.required("scale", "The shortest duration.", positive_duration());
    let shape = fields.required(
        "shape",
        "The exponent: the smaller, the heavier the tail. The mean is finite above 1.",
        number(0.01..=1_000.0),
    );
    accept(fields, "shape", Sampler::pareto(scale?, shape?))
}

fn gamma(fields: &mut Fields<'_>) -> Option<Sampler> {
    let mean = fields.required("mean", "The mean.", positive_duration());
    let shape = fields.required("shape", "The squared mean over the variance; 1 is exponential.", number(0.01..=1e6));
    accept(fields, "shape", Sampler::gamma(mean?, shape?))
}

fn weibull(fields: &mut Fields<'_>) -> Option<Sampler> {
    let scale = fields.required("scale", "63.2% of the values are shorter.", positive_duration());
    let shape = fields.required("shape", "The exponent; 1 is exponential.", number(0.05..=1_000.0));
    accept(fields, "shape", Sampler::weibull(scale?, shape?))
}

pub(crate) fn samples(fields: &mut Fields<'_>) -> Option<Vec<Span>> {
    let values = fields.maybe("values", "The numbers, as a list or in one string with spaces.", series());
    let unit = series::unit(fields);
    declare_source(fields, TableKind::Samples, "Instead of `values`: a table, relative to the scenario.")?;

    let (values, unit) = series::required(fields, ("values", values?), unit?)?;
    values.parse(fields, ("values", A_TIME), |number| span_of(number, unit))
}

fn quantile(fields: &mut Fields<'_>) -> Option<(u64, Span)> {
    let share =
        fields.required("quantile", "The share of the values that are at most `value`; 0.5 for the median.", ratio());
    let value = fields.required("value", "The duration at this quantile.", duration());
    Some((share?, value?))
}

fn part(fields: &mut Fields<'_>) -> Option<(u64, Sampler)> {
    let weight = fields.required("weight", "The relative weight of this distribution.", number(0.0..=1e6));
    let of = fields.required("of", "The distribution.", distribution());
    Some((weight_ppb(weight?), of?))
}

/// A weight as an integer, so that comparing weights is exact everywhere.
pub(crate) fn weight_ppb(weight: f64) -> u64 {
    // The product is at most 10^6 * 10^9, far below 2^53, so multiplying and rounding are precise enough and portable.
    (weight * BILLION as f64).round() as u64
}
