//! A proxy made of the layers of `tower`, in front of another service of the scenario.

use std::convert::Infallible;
use std::fmt;
use std::time::Duration;

use partita::prelude::*;
use partita::scenario::input::{boolean, count, positive_duration, service_name};
use partita_tokio::{AsyncNode, Host, Inbox, Input};
use tower::load_shed::error::Overloaded;
use tower::{BoxError, ServiceBuilder, ServiceExt};

#[derive(Clone)]
struct TowerProxy {
    store: String,
    max_concurrent: usize,
    attempts: u32,
    backoff: Span,
    timeout: Span,
    resend_writes: bool,
}

/// The timeout of the connection below tower's layers, which knows nothing of theirs.
const TRANSPORT_TIMEOUT: Duration = Duration::from_secs(30);

const fn duration(span: Span) -> Duration {
    Duration::from_nanos(span.as_nanos())
}

/// The request type of the stack.
#[derive(Clone)]
struct Call {
    host: Host<Infallible>,
    request: Request,
    terms: Terms,
}

/// A reply that is no answer, as the error of the innermost service.
#[derive(Debug)]
struct Failed(Reply);

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Reply::Unknown(reason) => f.write_str(reason),
            other => write!(f, "{other:?}"),
        }
    }
}

impl std::error::Error for Failed {}

fn had_no_effect(error: &BoxError) -> bool {
    matches!(error.downcast_ref(), Some(Failed(Reply::NotDone(_))))
}

/// Retries after a constant backoff. tower clones the policy for each request.
#[derive(Clone)]
struct Retries {
    left: u32,
    backoff: Duration,
    resend_writes: bool,
    /// Whether an attempt at a write may have taken effect.
    is_in_doubt: bool,
}

impl tower::retry::Policy<Call, Reply, BoxError> for Retries {
    type Future = tokio::time::Sleep;

    fn retry(&mut self, call: &mut Call, result: &mut Result<Reply, BoxError>) -> Option<Self::Future> {
        let error = result.as_mut().err()?;
        self.is_in_doubt |= !call.request.is_read() && !had_no_effect(error);
        if self.left > 0 && (!self.is_in_doubt || self.resend_writes) {
            self.left -= 1;
            return Some(tokio::time::sleep(self.backoff));
        }
        // tower returns the last error, which must not hide the effect of an earlier attempt.
        if self.is_in_doubt && had_no_effect(error) {
            *error = Failed(Reply::Unknown("an earlier attempt may have taken effect".to_owned())).into();
        }
        None
    }

    fn clone_request(&mut self, call: &Call) -> Option<Call> {
        Some(call.clone())
    }
}

async fn main(settings: TowerProxy, mut inbox: Inbox<Infallible>) {
    let TowerProxy { store, max_concurrent, attempts, backoff, timeout, resend_writes } = settings;
    let stack = ServiceBuilder::new()
        .load_shed()
        .concurrency_limit(max_concurrent)
        .retry(Retries { left: attempts - 1, backoff: duration(backoff), resend_writes, is_in_doubt: false })
        .timeout(duration(timeout))
        .service_fn(move |Call { host, request, terms }| {
            let reply = host.call(&store, request, terms, TRANSPORT_TIMEOUT);
            async move {
                match reply.await {
                    failure @ (Reply::NotDone(_) | Reply::Unknown(_)) => Err(Failed(failure)),
                    answer => Ok(answer),
                }
            }
        });
    while let Some(Input::Request(request, caller)) = inbox.recv().await {
        let is_read = request.is_read();
        let call = Call { host: caller.host().clone(), request, terms: caller.terms().for_call(0) };
        let response = stack.clone().oneshot(call);
        tokio::spawn(async move {
            caller.reply(match response.await {
                Ok(answer) => answer,
                Err(error) if error.is::<Overloaded>() => Reply::NotDone(NotDone::Overloaded),
                Err(error) if is_read || had_no_effect(&error) => Reply::NotDone(NotDone::Failed),
                Err(error) => Reply::Unknown(error.to_string()),
            });
        });
    }
}

impl Protocol for TowerProxy {
    type Node = AsyncNode<Infallible>;

    fn node(&self, _: Birth) -> Self::Node {
        let settings = self.clone();
        AsyncNode::new(|_, inbox| main(settings, inbox))
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn calls(&self) -> Vec<Dependency> {
        let (service, attempts) = (self.store.clone(), self.attempts.into());
        vec![Dependency { service, attempts, patience: None, attempt: Some(self.timeout) }]
    }

    fn passes_on_to(&self) -> Option<String> {
        Some(self.store.clone())
    }
}

pub(crate) fn register(registry: Registry) -> Registry {
    let doc = "A proxy of tower's layers: load shedding, a concurrency limit, retries and a timeout.";
    registry.with("tower_proxy", doc, 1..=9, |fields| {
        let store = fields.required("calls", "The service behind the proxy.", service_name());
        let doc = "The requests that a replica serves at once; it sheds the others.";
        let max_concurrent = fields.optional("max_concurrent", doc, count(1..=1_000_000_u32), 64);
        let attempts = fields.optional("attempts", "The attempts, the first included.", count(1..=100_u32), 3);
        let backoff = fields.optional("backoff", "The wait between two attempts.", positive_duration(), "50ms");
        let timeout = fields.optional("timeout", "The timeout of one attempt.", positive_duration(), "100ms");
        let doc = "Whether a write that may have taken effect is sent again.";
        let resend_writes = fields.optional("resend_writes", doc, boolean(), false);
        Some(TowerProxy {
            store: store?,
            max_concurrent: max_concurrent? as usize,
            attempts: attempts?,
            backoff: backoff?,
            timeout: timeout?,
            resend_writes: resend_writes?,
        })
    })
}
