//! `handler`: a service without data of its own, which does steps for each request and calls other services.
//!
//! A request passes unchanged to the services behind, so their answer is the handler's, and clients can ask an api as they ask
//! the store behind it. If something fails on the way, the answer says what is certain: a request is "not done" only if no call
//! for it may have had an effect.

mod aside;
mod calls;
mod declaration;
mod entry;
mod node;
mod program;
mod strand;
mod worker;

use std::collections::BTreeSet;
use std::sync::Arc;

use partita_call::{FailureKind, Fallback, Guard};
use partita_host::{Birth, NodeId, NodeSet, Request};
use partita_kernel::Span;
use partita_store::{Crashes, Declaration, Dependency, Protocol, Tolerance};

use super::circuits;

pub use aside::Aside;
pub use node::{HandlerNode, HandlerTimer};
use program::HandlerProgram;
pub use program::HandlerStep;

/// The kind `handler`, with its settings.
#[derive(Clone, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Handler {
    /// The guards at the entry of each replica, outermost first. Only gates matter there; without any, it serves all requests at once.
    pub guards: Arc<[Guard]>,
    /// What it does about the deadlines of its callers.
    pub deadlines: Deadlines,
    /// What it does for a request, in this order.
    pub steps: Vec<HandlerStep>,
    /// The queue whose messages it works on, besides the requests that it gets.
    pub work: Option<Work>,
}

/// How a handler works on the messages of a queue.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Work {
    /// The queue.
    pub from: String,
    /// How many messages a replica has at once.
    pub at_once: u32,
    /// Whether it acknowledges a message before it works, and not after: then a crash loses the message, and does not repeat it.
    pub acknowledges_before: bool,
    /// For how long a replica remembers what it has done, and acknowledges the same request without doing it again. A crash ends its memory.
    pub remembers_for: Option<Span>,
}

/// What a handler does about the time after which its caller no longer waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Deadlines {
    /// It drops requests whose time has run out, and its calls take no longer than what is left.
    #[default]
    Propagate,
    /// It knows nothing of them: it works for callers that have given up.
    Ignore,
}

impl Protocol for Handler {
    type Node = HandlerNode;

    fn node(&self, birth: Birth) -> HandlerNode {
        HandlerNode::new(self, Arc::new(HandlerProgram::new(&self.steps)), birth)
    }

    fn declaration(&self) -> Declaration {
        declaration::declaration(self)
    }

    fn tolerates(&self) -> Tolerance {
        // It has nothing that could be lost or fall apart.
        Tolerance::asynchronous(Crashes::All)
    }

    fn roles(&self) -> &'static [&'static str] {
        if HandlerProgram::new(&self.steps).has_breaker() { &circuits::ROLES } else { &[] }
    }

    fn scales(&self) -> bool {
        true
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &[node::EXPIRED, node::REFUSED, node::TOO_LATE]
    }

    fn is_about_objects(&self, _: &Request) -> bool {
        self.passes_on_to().is_some()
    }

    fn passes_on_to(&self) -> Option<String> {
        answering(&self.steps)
    }

    fn answers_from(&self) -> Vec<String> {
        let mut services = BTreeSet::new();
        all_answering(&self.steps, &mut services);
        services.into_iter().collect()
    }

    fn takes_from(&self) -> Option<String> {
        self.work.as_ref().map(|work| work.from.clone())
    }

    fn needs(&self, request: &Request) -> Vec<Dependency> {
        let mut needs = Vec::new();
        gather(&self.steps, Wanted::for_request(request, true), &mut needs);
        needs
    }

    fn needs_at_first(&self, request: &Request) -> Vec<Dependency> {
        let mut needs = Vec::new();
        gather(&self.steps, Wanted::for_request(request, false), &mut needs);
        needs
    }

    fn calls(&self) -> Vec<Dependency> {
        let queue = self.work.iter().map(|work| Dependency {
            service: work.from.clone(),
            attempts: 1,
            patience: None,
            attempt: None,
        });
        let mut calls = Vec::new();
        gather(&self.steps, Wanted::All, &mut calls);
        calls.extend(queue);
        calls
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, _: &[NodeId]) -> bool {
        reachable.contains(contact)
    }
}

/// The service whose answer is the answer of these steps; `None` if that depends on the request, or none is called.
fn answering(steps: &[HandlerStep]) -> Option<String> {
    steps.iter().rev().find_map(|step| match step {
        HandlerStep::Work(_) | HandlerStep::Wait(..) | HandlerStep::Understands(_) => None,
        HandlerStep::Call { service, .. } => Some(Some(service.clone())),
        HandlerStep::All(branches) => branches.first().and_then(|first| answering(first)).map(Some),
        HandlerStep::ByKind { reads: one, writes: other } | HandlerStep::If { then: one, otherwise: other, .. } => {
            let both: BTreeSet<_> = [one, other].into_iter().map(|steps| answering(steps)).collect();
            (both != BTreeSet::from([None])).then(|| both.into_iter().reduce(|_, _| None).flatten())
        }
    })?
}

/// Adds the services whose answer may be the answer of these steps; answers whether one is certain to answer.
fn all_answering(steps: &[HandlerStep], services: &mut BTreeSet<String>) -> bool {
    steps.iter().rev().any(|step| match step {
        HandlerStep::Work(_) | HandlerStep::Wait(..) | HandlerStep::Understands(_) => false,
        HandlerStep::Call { service, .. } => {
            services.insert(service.clone());
            true
        }
        HandlerStep::All(branches) => branches.first().is_some_and(|first| all_answering(first, services)),
        HandlerStep::ByKind { reads: one, writes: other } | HandlerStep::If { then: one, otherwise: other, .. } => {
            let [one, other] = [one, other].map(|steps| all_answering(steps, services));
            one && other
        }
    })
}

/// Which calls of some steps are wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wanted {
    All,
    /// Those without which a read has no full answer, perhaps although caches are full.
    Reads {
        caches_are_full: bool,
    },
    /// The same for other requests.
    Changes,
}

impl Wanted {
    fn for_request(request: &Request, caches_are_full: bool) -> Self {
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
fn gather(steps: &[HandlerStep], wanted: Wanted, calls: &mut Vec<Dependency>) {
    for step in steps {
        match step {
            HandlerStep::Work(_) | HandlerStep::Wait(..) | HandlerStep::Understands(_) => {}
            HandlerStep::Call { guards, cache, .. } if wanted.does_without(guards, cache.as_ref()) => {}
            HandlerStep::Call { service, guards, cache, .. } => {
                let (attempts, patience) = (Guard::most_attempts(guards), Guard::longest(guards));
                let attempt = Guard::longest_attempt(guards);
                calls.push(Dependency { service: service.clone(), attempts, patience, attempt });
                let cache = cache.iter().filter(|_| wanted == Wanted::All).map(|Aside { service, timeout }| {
                    let timeout = Some(*timeout);
                    Dependency { service: service.clone(), attempts: 1, patience: timeout, attempt: timeout }
                });
                calls.extend(cache);
            }
            HandlerStep::All(branches) => {
                let needed = if wanted == Wanted::All { branches.len() } else { 1 };
                branches.iter().take(needed).for_each(|branch| gather(branch, wanted, calls));
            }
            // What an operator may switch off is nothing that an answer needs.
            HandlerStep::If { .. } if wanted != Wanted::All => {}
            HandlerStep::If { then, otherwise, .. } => {
                gather(then, wanted, calls);
                gather(otherwise, wanted, calls);
            }
            HandlerStep::ByKind { reads, writes } => {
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
