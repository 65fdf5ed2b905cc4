//! The builder of a kind of service that runs a real program.

mod kind;
mod machine;

use std::convert::Infallible;
use std::error::Error;
use std::fmt::Debug;
use std::pin::Pin;
use std::sync::Arc;

use partita::scenario::Registry;
use partita::store::Tolerance;
use partita_host::{EndpointId, Reply, Request, Terms};
use tokio::net::TcpListener;

use crate::Host;

type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;
type Ask = Box<dyn Fn(Question) -> BoxFuture<Reply> + Send>;
type Serve = Box<dyn Fn(TcpListener, Host<Infallible>) -> BoxFuture<String> + Send + Sync>;
type Need = Box<dyn Fn(&Question) -> bool + Send + Sync>;

/// A request of the scenario to a [`Program`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Question {
    /// The operation.
    pub request: Request,
    /// Its terms, with its idempotency key.
    pub terms: Terms,
    endpoint: Option<EndpointId>,
}

impl Question {
    /// Whether the request is for the endpoint of this name, among the `endpoints` of its client.
    #[must_use]
    pub fn is_for(&self, endpoint: &str) -> bool {
        self.endpoint == Some(EndpointId::new(endpoint))
    }
}

/// Where the data of a program lives.
#[derive(PartialEq, Eq)]
enum Storage {
    Undeclared,
    InMemory,
    At(String),
}

/// A kind of service whose replicas run a tokio program with its real network libraries. The guide is `docs/programs.md`.
///
/// The program gets simulated TCP sockets, names, clocks and `spawn_blocking`. Whatever Partita cannot simulate, such as a thread or a
/// write to a file, ends the run as inconclusive. In scenario files, the kind has the settings `replicas` and `env`.
#[must_use]
pub struct Program {
    main: Box<dyn Fn() -> BoxFuture<String> + Send + Sync>,
    client: Option<Box<dyn Fn() -> Ask + Send + Sync>>,
    stand_ins: Vec<(String, u16, Serve)>,
    needs: Vec<(String, Need)>,
    storage: Storage,
    tolerance: Option<Tolerance>,
}

/// Keeps the compiler from inlining a user's async function into a wrapper, so that call stacks have its name.
fn with_own_symbol<T>(future: impl Future<Output = T> + Send + 'static) -> BoxFuture<T> {
    std::hint::black_box(Box::pin(future))
}

fn with_printed_result(future: impl Future<Output: Debug + 'static> + Send + 'static) -> BoxFuture<String> {
    let future = with_own_symbol(future);
    Box::pin(async move { format!("{:?}", future.await) })
}

impl Program {
    /// Returns a program whose processes run `main`. When that returns, the process exits, and its host restarts it.
    pub fn new<F>(main: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output: Debug> + Send + 'static,
    {
        let main = Box::new(move || with_printed_result(main()));
        Self {
            main,
            client: None,
            stand_ins: Vec::new(),
            needs: Vec::new(),
            storage: Storage::Undeclared,
            tolerance: None,
        }
    }

    /// Lets clients and modelled services call the program. Each process makes one `client`, and `ask` uses a clone of that to put a
    /// request to the program, usually at `localhost`.
    ///
    /// An error becomes [`Reply::Unknown`]. The future is dropped when its caller gives up.
    pub fn asked_by<C, F>(
        self,
        client: impl Fn() -> C + Send + Sync + 'static,
        ask: impl Fn(C, Question) -> F + Send + Sync + 'static,
    ) -> Self
    where
        C: Clone + Send + 'static,
        F: Future<Output = Result<Reply, Box<dyn Error + Send + Sync>>> + Send + 'static,
    {
        let ask = Arc::new(ask);
        let start = move || -> Ask {
            let ask = Arc::clone(&ask);
            let client = client();
            Box::new(move |question| {
                let reply = with_own_symbol(ask(client.clone(), question));
                Box::pin(async move { reply.await.unwrap_or_else(|error| Reply::Unknown(error.to_string())) })
            })
        };
        Self { client: Some(Box::new(start)), ..self }
    }

    /// Lets the program reach a modelled service. `serve` runs inside each process, takes the connections to `service:port`, and
    /// turns their requests into [`Host::call`]. A connection opens only if the modelled service is up and in reach.
    pub fn stand_in<F>(
        mut self,
        service: &str,
        port: u16,
        serve: impl Fn(TcpListener, Host<Infallible>) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output: Debug> + Send + 'static,
    {
        self.stand_ins.push((
            service.to_owned(),
            port,
            Box::new(move |listener, host| with_printed_result(serve(listener, host))),
        ));
        self
    }

    /// Declares that the program calls a service, whose names then resolve, and which requests cannot be answered without it. A review
    /// expects all other requests to survive a failure of that service.
    pub fn needs(mut self, service: &str, is_needed: impl Fn(&Question) -> bool + Send + Sync + 'static) -> Self {
        self.needs.push((service.to_owned(), Box::new(is_needed)));
        self
    }

    /// Declares that the program has no data of its own, and that the writes of its clients end up at this service.
    pub fn passes_on_to(self, service: &str) -> Self {
        Self { storage: Storage::At(service.to_owned()), ..self }
    }

    /// Declares that the program keeps its data in memory. A hunt then does not crash it, unless [`Self::tolerates`] allows that.
    pub fn stores(self) -> Self {
        Self { storage: Storage::InMemory, ..self }
    }

    /// Declares the faults that a hunt may use. The default is [`Tolerance::asynchronous`].
    pub fn tolerates(self, tolerance: Tolerance) -> Self {
        Self { tolerance: Some(tolerance), ..self }
    }

    /// Adds the program to a registry as the kind `name`, and enables `partita-std` for all later runs of this process.
    ///
    /// # Panics
    /// Without [`Self::passes_on_to`] or [`Self::stores`], or if a service that the program uses has no [`Self::needs`].
    #[must_use]
    #[track_caller]
    pub fn register(self, name: &str, registry: Registry) -> Registry {
        assert!(
            self.storage != Storage::Undeclared,
            "say where the data of {name:?} lives, with `passes_on_to` or `stores`"
        );
        for service in self.stand_ins.iter().map(|(service, ..)| service).chain(self.store()) {
            let is_declared = self.needs.iter().any(|(needed, _)| needed == service);
            assert!(is_declared, "say which requests of {name:?} need {service:?}, with `needs`");
        }

        partita_std::enable();
        let program = Arc::new(self);
        registry.with(name, "A program with sockets.", 1..=1_001, move |fields| kind::read(&program, fields))
    }

    const fn store(&self) -> Option<&String> {
        if let Storage::At(service) = &self.storage { Some(service) } else { None }
    }
}
