//! A client's plan: its next operation, drawn or listed.

use std::collections::BTreeSet;
use std::sync::Arc;

use partita_host::{EndpointId, NodeId, Request, RequestSizes};
use partita_kernel::{Arrange, Purpose, Sampler, Stream, StreamClash, Streams, Time};

use super::arrivals::Instants;
use super::log::LoggedRequest;
use super::operations::{MixEntry, unique_value};
use super::transactions::Transactions;
use super::{ArrivalSchedule, Arrivals, ClientSettings, Generated, Keys, Mix, ScriptedOperation, Workload};

/// An operation that has not started.
#[derive(Clone, Debug)]
pub(super) struct Planned {
    pub(super) number: u64,
    /// When it is meant to start.
    pub(super) at: Time,
    /// The session that has to run it; `None`: any.
    pub(super) session: Option<u32>,
    pub(super) request: Request,
    pub(super) endpoint: Option<EndpointId>,
    /// How many replicas must answer, if the operation overrides the client's setting.
    pub(super) answers: Option<u32>,
    /// Its first target, if it names one.
    pub(super) asks: Option<NodeId>,
    /// Its sizes, if it overrides those of its client.
    pub(super) sizes: Option<RequestSizes>,
}

/// Where a client's operations come from.
///
/// Keys and kinds are drawn in the order of the operations' numbers, each from its own stream, so neither outcomes nor sessions
/// affect them.
#[derive(Clone, Debug)]
pub(super) enum OperationSource {
    Open {
        instants: Instants,
        draws: Stream,
        choices: RequestGenerator,
    },
    /// An open loop without arrivals of its own.
    OnDemand(RequestGenerator),
    /// It ends after `limit` operations.
    ClosedLoop {
        think: Sampler,
        sessions: u32,
        start: Time,
        limit: u64,
        draws: Stream,
        choices: RequestGenerator,
    },
    Script(std::vec::IntoIter<ScriptedOperation>),
}

/// Generates the requests of operations.
#[derive(Clone, Debug)]
pub(super) struct RequestGenerator {
    client: u32,
    made: u64,
    keys: Keys,
    key_draws: Stream,
    operations: Mix,
    operation_draws: Stream,
    transactions: Transactions,
    /// For the contents of transactions and of custom requests.
    transaction_draws: Stream,
}

/// The first number of the operations that the first surge adds.
pub const SURGE: u64 = 1_000_000_000;

const ARRIVALS: Purpose = Purpose::new("client arrivals");
const KEYS: Purpose = Purpose::new("client keys");
const OPERATIONS: Purpose = Purpose::new("client operations");
const TRANSACTIONS: Purpose = Purpose::new("client transactions");

impl RequestGenerator {
    /// Its operations are numbered from `first`.
    fn new(
        client: u32,
        first: u64,
        generated: &Generated,
        mut open: impl FnMut(Purpose) -> Result<Stream, StreamClash>,
    ) -> Result<Self, StreamClash> {
        let Generated { operations, transactions, keys, .. } = generated.clone();
        Ok(Self {
            client,
            made: first,
            keys,
            key_draws: open(KEYS)?,
            operations,
            operation_draws: open(OPERATIONS)?,
            transactions,
            transaction_draws: open(TRANSACTIONS)?,
        })
    }

    fn next(&mut self, at: Time, session: Option<u32>) -> Planned {
        self.next_as_logged(at, session, LoggedRequest::default())
    }

    fn next_as_logged(&mut self, at: Time, session: Option<u32>, logged: LoggedRequest) -> Planned {
        let number = self.made;
        self.made += 1;
        let key = logged.key.unwrap_or_else(|| self.keys.choose(number, &mut self.key_draws));
        let Self { client, keys, operations, operation_draws, transactions, transaction_draws, .. } = self;
        let (entry, endpoint) = match logged.endpoint {
            Some(endpoint) => operations.choose_of(endpoint, operation_draws),
            None => operations.choose(operation_draws),
        };
        let unique = unique_value(*client, number);
        let request = match entry {
            MixEntry::BuiltIn(kind) => {
                kind.request(key, unique, || transactions.parts((*client, number), key, keys, transaction_draws))
            }
            MixEntry::Custom(custom) => custom.request(key, unique, transaction_draws),
        };
        Planned { number, at, session, request, endpoint, answers: None, asks: None, sizes: logged.sizes }
    }
}

impl OperationSource {
    /// The plan of a client, which is number `client` of the load.
    pub(super) fn new(client: u32, settings: &ClientSettings, streams: &mut Streams) -> Result<Self, StreamClash> {
        let generated = match &settings.workload {
            Workload::Generated(generated) => generated,
            Workload::Scripted(operations) => {
                let mut operations = operations.clone();
                operations.arrange_by_key(|operation| (operation.at, operation.number));
                return Ok(Self::Script(operations.into_iter()));
            }
        };
        let mut open = |purpose| streams.open(purpose, &settings.name);
        let mut draws = open(ARRIVALS)?;
        let choices = RequestGenerator::new(client, 0, generated, open)?;
        let start = generated.start;
        Ok(match generated.arrivals.clone() {
            Arrivals::Open { rate, spacing, .. } => {
                let instants = Instants::new(rate, spacing, start, &mut draws);
                Self::Open { instants, draws, choices }
            }
            Arrivals::ClosedLoop { think, sessions } => {
                Self::ClosedLoop { think, sessions: sessions.get(), start, limit: u64::MAX, draws, choices }
            }
        })
    }

    /// Returns the extra operations of a surge in an open load from `now` on, if there are any. They have their own numbers and
    /// random streams. `surge` counts the surges from 1.
    pub(super) fn surge(
        (client, name): (u32, &str),
        generated: &Generated,
        (surge, load_ppb): (u64, u64),
        now: Time,
        seed: u64,
    ) -> Option<Self> {
        let Arrivals::Open { rate, spacing, .. } = &generated.arrivals else { return None };
        let mut streams = Streams::new(seed);
        let mut open = |purpose| streams.open_numbered(purpose, name, surge);
        let mut draws = open(ARRIVALS).ok()?;
        let choices = RequestGenerator::new(client, surge * SURGE, generated, open).ok()?;
        let instants = Instants::new(rate.added_by(load_ppb)?, *spacing, now, &mut draws);
        Some(Self::Open { instants, draws, choices })
    }

    /// Lets a closed loop end after this many operations.
    pub(super) const fn limit(&mut self, operations: u64) {
        if let Self::ClosedLoop { limit, .. } = self {
            *limit = operations;
        }
    }

    pub(super) const fn is_finite_loop(&self) -> bool {
        matches!(self, Self::ClosedLoop { limit, .. } if *limit < u64::MAX)
    }

    /// Lets an open load follow a schedule.
    pub(super) fn follow(&mut self, schedule: Option<&Arc<ArrivalSchedule>>) {
        if let Self::Open { instants, .. } = self {
            instants.schedule = schedule.cloned();
        }
    }

    /// Ends the arrivals of an open load.
    pub(super) fn stop_arrivals(&mut self) {
        if let Self::Open { choices, .. } = self {
            *self = Self::OnDemand(choices.clone());
        }
    }

    pub(super) fn on_demand(&mut self, at: Time) -> Option<Planned> {
        let Self::OnDemand(choices) = self else { return None };
        Some(choices.next(at, None))
    }

    /// Whether its requests are drawn, so that what a compare-and-set expects has to be filled in.
    pub(super) const fn is_generated(&self) -> bool {
        !matches!(self, Self::Script(_))
    }

    /// The operations that are known at the start of the run.
    pub(super) fn first(&mut self) -> Vec<Planned> {
        match self {
            Self::ClosedLoop { sessions, start, .. } => {
                let (sessions, start) = (*sessions, *start);
                (0..sessions).filter_map(|session| self.after_completion(start, session)).collect()
            }
            _ => self.after_arrival().into_iter().collect(),
        }
    }

    /// Returns the operations to plan when a client restarts after a crash. In a closed loop, each session that is not in `planned`
    /// gets a new one; other workloads need none.
    pub(super) fn again(&mut self, now: Time, planned: &BTreeSet<u32>) -> Vec<Planned> {
        let Self::ClosedLoop { sessions, .. } = self else { return Vec::new() };
        let idle = (0..*sessions).filter(|session| !planned.contains(session));
        idle.collect::<Vec<_>>().into_iter().filter_map(|session| self.after_completion(now, session)).collect()
    }

    /// The operation that is planned when another arrives.
    pub(super) fn after_arrival(&mut self) -> Option<Planned> {
        match self {
            Self::Open { instants, draws, choices } => {
                let logged = instants.logged().unwrap_or_default();
                Some(choices.next_as_logged(instants.next(draws), None, logged))
            }
            Self::ClosedLoop { .. } | Self::OnDemand(_) => None,
            Self::Script(operations) => operations.next().map(|listed| {
                let ScriptedOperation { number, session, at, request, answers, asks, sizes } = listed;
                Planned { number, at, session, request, endpoint: None, answers, asks, sizes }
            }),
        }
    }

    /// The operation that is planned when a session has become free.
    pub(super) fn after_completion(&mut self, now: Time, session: u32) -> Option<Planned> {
        match self {
            Self::ClosedLoop { think, start, limit, draws, choices, .. } => {
                (choices.made < *limit).then(|| choices.next(now.max(*start) + think.sample(draws), Some(session)))
            }
            Self::Open { .. } | Self::OnDemand(_) | Self::Script(_) => None,
        }
    }
}
