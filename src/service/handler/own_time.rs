//! The time that a request may spend in a handler by its settings, apart from its calls.

use partita_call::Guard;
use partita_kernel::{Sampler, Span, SplitMix64};

use super::{HandlerSpec, StepSpec};

/// The longest of this many draws stands for the tail of a distribution.
const DRAWS: usize = 200;

/// The number of holders for which a request is expected to wait at a lock, unless its `max_wait` ends sooner.
const HOLDERS_AHEAD: u64 = 10;

pub(super) fn own_time(handler: &HandlerSpec) -> Span {
    handler.guards.iter().map(longest_wait).fold(time_of_steps(&handler.steps), |sum, wait| sum + wait)
}

fn longest_wait(guard: &Guard) -> Span {
    match guard {
        Guard::Bulkhead(bulkhead) => bulkhead.max_wait.unwrap_or_default(),
        Guard::RateLimit(limit) => limit.max_wait,
        _ => Span::ZERO,
    }
}

fn time_of_steps(steps: &[StepSpec]) -> Span {
    steps.iter().map(time_of_step).fold(Span::ZERO, |sum, time| sum + time)
}

fn time_of_step(step: &StepSpec) -> Span {
    match step {
        StepSpec::Work(time) | StepSpec::Wait(time, _) => tail(time),
        StepSpec::All { branches, .. } => longest_branch(branches),
        StepSpec::If { then, otherwise, .. } | StepSpec::Chance { then, otherwise, .. } => {
            longest_branch([then, otherwise])
        }
        StepSpec::ByKind { reads, writes } => longest_branch([reads, writes]),
        StepSpec::ByEndpoint(branches, _) => longest_branch(branches.iter().map(|(_, steps)| steps)),
        StepSpec::Locked(call, steps) => {
            let held = time_of_steps(steps);
            let max_wait = call.lock.map(|lock| lock.max_wait).unwrap_or_default();
            held + held.times(HOLDERS_AHEAD).min(max_wait)
        }
        StepSpec::Call(_) | StepSpec::Understands(_) | StepSpec::Fail => Span::ZERO,
    }
}

fn longest_branch<'a>(branches: impl IntoIterator<Item = &'a Vec<StepSpec>>) -> Span {
    branches.into_iter().map(|steps| time_of_steps(steps)).max().unwrap_or_default()
}

fn tail(time: &Sampler) -> Span {
    let mut draws = SplitMix64::new(0);
    (0..DRAWS).map(|_| time.sample(&mut draws)).max().unwrap_or_default()
}
