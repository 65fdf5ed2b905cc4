//! The services that a handler's steps call, need, and take their answer from.

use std::collections::BTreeSet;

use partita_call::{FailureKind, Fallback, Guard};
use partita_host::Request;
use partita_store::Dependency;

use super::{Aside, CallStep, StepSpec};

/// The service whose answer is the answer of these steps; `None` if that depends on the request, or none is called.
pub(super) fn answering(steps: &[StepSpec]) -> Option<String> {
    steps.iter().rev().find_map(|step| match step {
        StepSpec::Work(_) | StepSpec::Wait(..) | StepSpec::Understands(_) => None,
        StepSpec::Call(call) => Some(Some(call.service.clone())),
        StepSpec::All(branches) => branches.first().and_then(|first| answering(first)).map(Some),
        StepSpec::ByKind { reads: one, writes: other } | StepSpec::If { then: one, otherwise: other, .. } => {
            let both: BTreeSet<_> = [one, other].into_iter().map(|steps| answering(steps)).collect();
            (both != BTreeSet::from([None])).then(|| both.into_iter().reduce(|_, _| None).flatten())
        }
    })?
}

/// Adds the services whose answer may be the answer of these steps; answers whether one is certain to answer.
pub(super) fn all_answering(steps: &[StepSpec], services: &mut BTreeSet<String>) -> bool {
    steps.iter().rev().any(|step| match step {
        StepSpec::Work(_) | StepSpec::Wait(..) | StepSpec::Understands(_) => false,
        StepSpec::Call(call) => {
            services.insert(call.service.clone());
            true
        }
        StepSpec::All(branches) => branches.first().is_some_and(|first| all_answering(first, services)),
        StepSpec::ByKind { reads: one, writes: other } | StepSpec::If { then: one, otherwise: other, .. } => {
            let [one, other] = [one, other].map(|steps| all_answering(steps, services));
            one && other
        }
    })
}

/// Which calls of some steps are wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    All,
    /// Those without which a read has no full answer, perhaps although caches are full.
    Reads {
        caches_are_full: bool,
    },
    /// The same for other requests.
    Changes,
}

impl Wanted {
    pub(super) fn for_request(request: &Request, caches_are_full: bool) -> Self {
        if request.is_read() { Self::Reads { caches_are_full } } else { Self::Changes }
    }

    /// Whether something takes the place of a call with these guards and this cache.
    fn does_without(self, guards: &[Guard], cache: Option<&Aside>) -> bool {
        let falls_back = |is_enough: fn(&Fallback) -> bool| {
            guards.iter().any(|guard| matches!(guard, Guard::Fallback(it) if is_enough(it) && covers_outage(it)))
        };
        match self {
            Self::All => false,
            Self::Reads { caches_are_full } => caches_are_full && cache.is_some() || falls_back(|_| true),
            Self::Changes => falls_back(|fallback| fallback.writes),
        }
    }
}

/// Whether a fallback answers for a service that is down or out of reach.
fn covers_outage(fallback: &Fallback) -> bool {
    fallback.on.contains(FailureKind::Timeout) || fallback.on.contains(FailureKind::Unavailable)
}

/// Adds the wanted calls of these steps.
pub(super) fn gather(steps: &[StepSpec], wanted: Wanted, calls: &mut Vec<Dependency>) {
    for step in steps {
        match step {
            StepSpec::Work(_) | StepSpec::Wait(..) | StepSpec::Understands(_) => {}
            StepSpec::Call(call) if wanted.does_without(&call.guards, call.cache.as_ref()) => {}
            StepSpec::Call(call) => {
                let CallStep { service, guards, cache, .. } = &**call;
                let (attempts, patience) = (Guard::most_attempts(guards), Guard::longest(guards));
                let attempt = Guard::longest_attempt(guards);
                calls.push(Dependency { service: service.clone(), attempts, patience, attempt });
                let cache = cache.iter().filter(|_| wanted == Wanted::All).map(|Aside { service, timeout }| {
                    let timeout = Some(*timeout);
                    Dependency { service: service.clone(), attempts: 1, patience: timeout, attempt: timeout }
                });
                calls.extend(cache);
            }
            StepSpec::All(branches) => {
                let needed = if wanted == Wanted::All { branches.len() } else { 1 };
                branches.iter().take(needed).for_each(|branch| gather(branch, wanted, calls));
            }
            // What an operator may switch off is nothing that an answer needs.
            StepSpec::If { .. } if wanted != Wanted::All => {}
            StepSpec::If { then, otherwise, .. } => {
                gather(then, wanted, calls);
                gather(otherwise, wanted, calls);
            }
            StepSpec::ByKind { reads, writes } => {
                if wanted != Wanted::Changes {
                    gather(reads, wanted, calls);
                }
                if !matches!(wanted, Wanted::Reads { .. }) {
                    gather(writes, wanted, calls);
                }
            }
        }
    }
}
