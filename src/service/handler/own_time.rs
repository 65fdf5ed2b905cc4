//! The time that a request may spend in a handler by its settings, apart from its calls.

use partita_call::Guard;
use partita_host::SizeKind;
use partita_kernel::{Sampler, Span, SplitMix64};

use super::{Handler, HandlerStep};

/// The longest of this many draws stands for the tail of a distribution.
const DRAWS: usize = 200;

/// The number of holders for which a request is expected to wait at a lock, unless its `max_wait` ends sooner.
const HOLDERS_AHEAD: u64 = 10;

pub(super) fn own_time(handler: &Handler) -> Span {
    handler.guards.iter().map(longest_wait).fold(time_of_steps(&handler.steps), |sum, wait| sum + wait)
}

/// Returns the time of all steps for each unit of a size.
pub(super) fn time_per_unit(steps: &[&HandlerStep], kind: SizeKind) -> Span {
    let time_of = |step: &&HandlerStep| match step {
        HandlerStep::Work(time) | HandlerStep::Wait(time, _) if time.per == Some(kind) => Some(tail(&time.time)),
        _ => None,
    };
    steps.iter().filter_map(time_of).fold(Span::ZERO, |sum, time| sum + time)
}

fn longest_wait(guard: &Guard) -> Span {
    match guard {
        Guard::Bulkhead(bulkhead) => bulkhead.max_wait.unwrap_or_default(),
        Guard::RateLimit(limit) => limit.max_wait,
        _ => Span::ZERO,
    }
}

fn time_of_steps(steps: &[HandlerStep]) -> Span {
    steps.iter().map(time_of_step).fold(Span::ZERO, |sum, time| sum + time)
}

fn time_of_step(step: &HandlerStep) -> Span {
    match step {
        HandlerStep::Work(time) | HandlerStep::Wait(time, _) if time.per.is_some() => Span::ZERO,
        HandlerStep::Work(time) | HandlerStep::Wait(time, _) => tail(&time.time),
        HandlerStep::All { branches, .. } => longest_branch(branches),
        HandlerStep::If { then, otherwise, .. } | HandlerStep::Chance { then, otherwise, .. } => {
            longest_branch([then, otherwise])
        }
        HandlerStep::ByKind { reads, writes } => longest_branch([reads, writes]),
        HandlerStep::ByEndpoint(branches, _) => longest_branch(branches.iter().map(|(_, steps)| steps)),
        HandlerStep::Locked(call, steps) => {
            let held = time_of_steps(steps);
            let max_wait = call.lock.map(|lock| lock.max_wait).unwrap_or_default();
            held + held.times(HOLDERS_AHEAD).min(max_wait)
        }
        HandlerStep::Call(_) | HandlerStep::Understands(_) | HandlerStep::Fail => Span::ZERO,
    }
}

fn longest_branch<'a>(branches: impl IntoIterator<Item = &'a Vec<HandlerStep>>) -> Span {
    branches.into_iter().map(|steps| time_of_steps(steps)).max().unwrap_or_default()
}

fn tail(time: &Sampler) -> Span {
    let mut draws = SplitMix64::new(0);
    (0..DRAWS).map(|_| time.sample(&mut draws)).max().unwrap_or_default()
}
