//! `handler`: a stateless service, which runs steps for each request and calls other services.
//!
//! A plain call passes the request on unchanged and returns the callee's answer, so clients can call an API just as they would call
//! the store behind it. After a failure, the answer claims only what is certain: a request is "not done" only if none of its calls
//! may have had an effect.

mod aside;
mod calls;
mod consumer;
mod declaration;
mod dependencies;
mod draws;
mod entry;
mod group_link;
mod guarded_cache;
mod health;
mod heartbeat;
mod locked;
mod merge;
mod node;
mod own_time;
mod pool;
mod program;
mod renewal;
mod saga;
mod side_call;
mod sites;
mod spares;
mod spec;
mod strand;
mod worker;

use std::sync::Arc;

use partita_host::{Birth, NodeId, NodeSet, Request};
use partita_kernel::Span;
use partita_store::{
    CallSelection, Crashes, Declaration, Dependency, OnwardCalls, Protocol, RoutedRequest, Tolerance,
};

use super::circuits;

pub use aside::Aside;
pub use consumer::ConsumerSpec;
use dependencies::{all_answering, all_calls, answering, onward, passing_on};
pub use health::HealthSpec;
pub use heartbeat::HeartbeatSpec;
pub use locked::LockSpec;
pub use node::{HandlerNode, HandlerTimer};
use program::HandlerProgram;
pub use side_call::{GeneratedKind, KeyChoice, SideCall};
pub use spec::{CallStep, EndpointName, Handler, HandlerStep, StepTime, UndoSpec};
pub use worker::LONG_POLL;

type Cx<'a> = partita_host::Context<'a, HandlerNode>;

/// How a handler works on the messages of a queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Work {
    /// The queue.
    pub from: String,
    /// How many messages a replica has at once.
    pub at_once: u32,
    /// Whether it acknowledges a message before the work, and not after. A crash then loses the message instead of repeating it.
    pub acknowledges_before: bool,
    /// How long a replica remembers finished messages, so that it acknowledges a duplicate without repeating the work. A crash
    /// clears this memory.
    pub remembers_for: Option<Span>,
}

/// How a handler treats the deadlines of its callers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Deadlines {
    /// It drops requests whose time has run out, and its calls take no longer than what is left.
    #[default]
    Propagate,
    /// It ignores deadlines, and keeps working for callers that have given up.
    Ignore,
}

impl Protocol for Handler {
    type Node = HandlerNode;

    fn node(&self, birth: Birth) -> HandlerNode {
        let program = HandlerProgram::new(&self.steps).with_probes(self.health.as_ref()).with_sites();
        HandlerNode::new(self, Arc::new(program), birth)
    }

    fn declaration(&self) -> Declaration {
        declaration::declaration(self)
    }

    fn tolerates(&self) -> Tolerance {
        // It has no state that could be lost or become inconsistent.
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
        answering(&self.steps).is_some()
    }

    fn passes_on_to(&self) -> Option<String> {
        answering(&self.steps).map(str::to_owned)
    }

    fn answers_from(&self) -> Vec<String> {
        all_answering(&self.steps)
    }

    fn onward(&self, asked: &RoutedRequest, selection: CallSelection) -> OnwardCalls {
        onward(&self.steps, asked, selection)
    }

    fn takes_from(&self) -> Option<String> {
        self.work.as_ref().map(|work| work.from.clone())
    }

    fn needs(&self, request: &Request) -> Vec<Dependency> {
        passing_on(&self.steps, &RoutedRequest { request: request.clone(), endpoint: None }, CallSelection::Needed)
    }

    fn needs_at_first(&self, request: &Request) -> Vec<Dependency> {
        passing_on(
            &self.steps,
            &RoutedRequest { request: request.clone(), endpoint: None },
            CallSelection::NeededAtFirst,
        )
    }

    fn calls(&self) -> Vec<Dependency> {
        let queue = self.work.iter().map(|work| Dependency {
            service: work.from.clone(),
            attempts: 1,
            patience: None,
            attempt: None,
        });
        let mut calls = all_calls(&self.steps);
        calls.extend(queue);
        calls
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, _: &[NodeId]) -> bool {
        reachable.contains(contact)
    }
}
