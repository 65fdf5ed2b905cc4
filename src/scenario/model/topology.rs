//! The call graph of a scenario's clients and services, and its static analysis.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::algo::tarjan_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use partita_call::Guard;
use partita_host::{Key, NodeId, NodeSet, Request, Value};
use partita_kernel::{Arrange, Span};
use partita_load::{Inserts, OperationKind};
use partita_store::{CallSelection, RoutedRequest};

use crate::model::amplification::Amplification;
use crate::model::connections::Connections;
use crate::model::paths::{FollowedSettings, Visit};
use crate::model::scenario::{ClientSpec, Scenario, ServiceSpec};

/// The call graph of a scenario.
#[derive(Clone, PartialEq, Debug)]
pub struct Topology {
    /// The clients and services, clients first, each in the order of the file.
    pub members: Vec<Participant>,
    /// The calls between them.
    pub calls: Vec<Connection>,
    /// The cycles of services that call each other.
    pub circles: Vec<Vec<String>>,
    /// The replicas and zones whose loss leaves some client with failed or degraded answers.
    pub single_points: Vec<SinglePoint>,
    /// The services whose loss leaves some client with failed or degraded answers, regardless of their number of replicas.
    pub indispensable: Vec<SinglePoint>,
    /// The calls whose timeout is longer than that of an upstream caller.
    pub late: Vec<LateCall>,
    /// For each client, the service with the highest retry amplification, if it is above one.
    pub multiplied: Vec<Multiplied>,
}

/// A client or a service.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Participant {
    /// Its name.
    pub name: String,
    /// How many replicas it has; `None` for a client.
    pub replicas: Option<u32>,
    /// The team that runs it.
    pub team: Option<String>,
    /// The clients and services that may call it; `None` allows all.
    pub callers: Option<Vec<String>>,
}

/// Calls from a client or service to a service.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Connection {
    /// The caller.
    pub from: String,
    /// The service.
    pub to: String,
    /// The maximum number of attempts per call.
    pub attempts: u64,
    /// The timeout of a whole call; `None` if it waits as long as the caller's own caller.
    pub longest: Option<Span>,
    /// The timeout of one attempt.
    pub attempt: Option<Span>,
    /// Whether the service refuses this caller.
    pub is_refused: bool,
}

/// A single point of failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SinglePoint {
    /// The name of the replica, service or zone.
    pub name: String,
    /// The requests that fail or are degraded without it, such as `reads of shoppers`.
    pub needed_for: Vec<String>,
}

/// A call that may take longer than an upstream client or service waits for the request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LateCall {
    /// The caller.
    pub from: String,
    /// The service that it calls.
    pub to: String,
    /// The timeout of the call.
    pub longest: Span,
    /// The upstream client or service with the shortest timeout.
    pub client: String,
    /// Its timeout for one attempt.
    pub patience: Span,
}

/// Retries that multiply along a path.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Multiplied {
    /// The path from a client to a service. If there are several, it is the one that most requests take.
    pub path: Vec<String>,
    /// The largest number of requests that this service gets for one operation, by all paths together.
    pub requests: u64,
}

impl Scenario {
    /// Returns a read and a write for each endpoint at which a client makes such requests. Each request comes with the names that
    /// findings use for its sender and its kind.
    pub(crate) fn requests_of(&self, client: &ClientSpec) -> Vec<(String, &'static str, RoutedRequest)> {
        if client.written.endpoints.names.is_empty() {
            let routed = |(kind, request)| (client.name.clone(), kind, RoutedRequest { request, endpoint: None });
            return self.plain_requests_of(&client.name).into_iter().map(routed).collect();
        }
        let mut seen = BTreeSet::new();
        let sent = client.examples().into_iter().flat_map(|operation| client.sent_for(&operation));
        let named = |asked: RoutedRequest| {
            let endpoint = asked.endpoint.map_or(String::new(), |it| format!("/{}", self.endpoint_name(it)));
            (format!("{}{endpoint}", client.name), if asked.request.is_read() { "reads" } else { "writes" }, asked)
        };
        sent.filter(|asked| seen.insert((asked.endpoint, asked.request.is_read()))).map(named).collect()
    }

    fn plain_requests_of(&self, client: &str) -> Vec<(&'static str, Request)> {
        let key = Key(0);
        let operations = &self.resolved["clients"][client]["operations"];
        let has_weight =
            |(_, weight): &(&String, &serde_json::Value)| weight.as_f64().is_some_and(|weight| weight > 0.0);
        let asked: Vec<&str> =
            operations.as_object().into_iter().flatten().filter(has_weight).map(|(name, _)| name.as_str()).collect();
        let kinds = [("reads", Request::Read { key }), ("writes", Request::Write { key, value: Value::Int(1) })];
        // A script, a transaction or a custom operation may either read or write.
        let is_any = asked.is_empty() || asked.iter().any(|name| ["transaction", "custom"].contains(name));
        let reads_to_insert = asked.contains(&OperationKind::Insert.name())
            && self.clients.iter().any(|known| known.name == client && known.written.inserts == Inserts::ByClient);
        let reads = reads_to_insert || asked.contains(&OperationKind::Read.name());
        let writes = asked.iter().any(|&name| name != OperationKind::Read.name());
        let is_asked = |request: &Request| is_any || if request.is_read() { reads } else { writes };
        kinds.into_iter().filter(|(_, request)| is_asked(request)).collect()
    }

    /// Returns the call graph of clients and services, with its analysis.
    #[must_use]
    pub fn topology(&self) -> Topology {
        let calls = self.connections();
        let (single_points, indispensable) = self.single_points();
        Topology {
            members: self.members(),
            circles: circles(calls.iter().map(|call| [&*call.from, &*call.to])),
            single_points,
            indispensable,
            late: self.late_calls(&calls),
            multiplied: self.multiplied(&calls),
            calls: self.with_probe_calls(calls),
        }
    }

    /// Adds the calls that health probes make, unless the probed service already calls the same service.
    fn with_probe_calls(&self, mut calls: Vec<Connection>) -> Vec<Connection> {
        for service in &self.services {
            for call in service.what.declaration().probe_calls() {
                let (from, to) = (service.name.clone(), call.service.clone());
                if !calls.iter().any(|known| known.from == from && known.to == to) {
                    let is_refused = self.routes.place(&to).is_some_and(|to| refuses(&self.services[to], &from));
                    let (attempts, longest, attempt) = (call.attempts, call.patience, call.attempt);
                    calls.push(Connection { from, to, attempts, longest, attempt, is_refused });
                }
            }
        }
        calls
    }

    /// Returns the probability that each client is served, by client name and kind of request. Each replica is assumed to be up
    /// independently, with the probability that `replica` returns for its service. Services with more than 20 replicas count as
    /// always available.
    #[must_use]
    pub fn expected_availability(&self, replica: impl Fn(&str) -> f64) -> Vec<(String, &'static str, f64)> {
        let mut expected = Vec::new();
        for client in &self.clients {
            for (sender, kind, asked) in self.requests_of(client) {
                // A service that gets several requests counts once, with the request that is least likely to be served.
                let mut needed = BTreeMap::new();
                for Visit { service, asked, .. } in
                    self.visits(client.service, &asked, CallSelection::NeededAtFirst, FollowedSettings::AtStart)
                {
                    let up = self.availability_of(service, &asked.request, replica(&self.services[service].name));
                    needed.entry(service).and_modify(|least: &mut f64| *least = least.min(up)).or_insert(up);
                }
                let is_refused = refuses(&self.services[client.service], &client.name);
                let served = if is_refused { 0.0 } else { needed.values().product() };
                expected.push((sender, kind, served));
            }
        }
        expected
    }

    /// The probability that the replicas of a service that are up can serve, if each is up with the probability `up`.
    fn availability_of(&self, service: usize, request: &Request, up: f64) -> f64 {
        // A request needs one shard, and all shards are alike.
        let replicas = &self.replicas()[service][..self.services[service].group_size() as usize];
        if replicas.len() > MOST_REPLICAS {
            return 1.0;
        }
        let what = &self.services[service].what;
        let serves = |live: u32| {
            let live: NodeSet = replicas
                .iter()
                .enumerate()
                .filter(|(place, _)| live >> place & 1 == 1)
                .map(|(_, &node)| node)
                .collect();
            replicas.iter().any(|&node| live.contains(node) && what.can_serve(request, node, &live, replicas))
        };
        let probability = |live: u32| {
            (0..replicas.len()).map(|place| if live >> place & 1 == 1 { up } else { 1.0 - up }).product::<f64>()
        };
        (0..1u32 << replicas.len()).filter(|&live| serves(live)).map(probability).sum()
    }

    /// The replicas of each service.
    fn replicas(&self) -> Vec<Vec<NodeId>> {
        let mut next = 0;
        let replicas = |placement: &Vec<_>| {
            let first = next;
            next += u32::try_from(placement.len()).unwrap_or(u32::MAX);
            (first..next).map(NodeId).collect()
        };
        self.services.iter().map(|service| &service.placement).map(replicas).collect()
    }

    fn members(&self) -> Vec<Participant> {
        let client = |name: &String| Participant { name: name.clone(), replicas: None, team: None, callers: None };
        let clients = self.clients.iter().map(|known| client(&known.name));
        let services = self.services.iter().map(|service| Participant {
            name: service.name.clone(),
            replicas: Some(service.regular_replicas()),
            team: service.operated.team.clone(),
            callers: service
                .operated
                .callers
                .as_ref()
                .map(|all| all.iter().map(|caller| caller.value.clone()).collect()),
        });
        clients.chain(services).collect()
    }

    /// Returns the call of each client, followed by the calls of the services.
    pub(crate) fn connections(&self) -> Vec<Connection> {
        let connection = |from: &str, to: &str, attempts: u64, (longest, attempt): (Option<Span>, Option<Span>)| {
            let is_refused = self.services.iter().any(|service| service.name == to && refuses(service, from));
            Connection { from: from.to_owned(), to: to.to_owned(), attempts, longest, attempt, is_refused }
        };
        let of_clients = self.clients.iter().map(|client| {
            let attempts = match &client.written.guarded {
                Some((guards, _)) => Guard::most_attempts(guards),
                None => u64::from(client.written.policy.attempts.max(1)),
            };
            let timeout = client.written.timeout;
            let attempt = match &client.written.guarded {
                Some((guards, _)) => Guard::longest_attempt(guards),
                None => client.written.policy.attempt_timeout,
            };
            let attempt = attempt.map_or(timeout, |attempt| attempt.min(timeout));
            let times = (Some(timeout), Some(attempt));
            connection(&client.name, &self.services[client.service].name, attempts, times)
        });
        let of_services = self.services.iter().flat_map(|service| {
            let calls = service.what.calls().into_iter();
            calls
                .map(|call| connection(&service.name, &call.service, call.attempts, (call.patience, call.attempt)))
                .collect::<Vec<_>>()
        });
        of_clients.chain(of_services).collect()
    }

    /// Removes each replica, zone and service in turn, and checks which clients are still served. Returns the single points of
    /// failure among the replicas and zones, and then among the services.
    fn single_points(&self) -> (Vec<SinglePoint>, Vec<SinglePoint>) {
        let replicas = self.replicas();
        let every_node: u32 = replicas.iter().map(|nodes| u32::try_from(nodes.len()).unwrap_or(u32::MAX)).sum();
        let clients = u32::try_from(self.clients.len()).unwrap_or(u32::MAX);
        let (mut lost, mut lost_services): (Vec<(String, NodeSet)>, Vec<_>) = (Vec::new(), Vec::new());
        for (service, nodes) in self.services.iter().zip(&replicas) {
            let one =
                |(place, &node): (usize, &NodeId)| (format!("{}-{place}", service.name), NodeSet::from_iter([node]));
            lost.extend(nodes.iter().enumerate().map(one));
            lost_services.push((service.name.clone(), nodes.iter().copied().collect()));
        }
        if self.zones.len() > 1 {
            for (zone, name) in (0..).zip(&self.zones) {
                let homes = self
                    .services
                    .iter()
                    .zip(&replicas)
                    .flat_map(|(service, nodes)| service.placement.iter().zip(nodes));
                lost.push((name.clone(), homes.filter(|(home, _)| home.0 == zone).map(|(_, &node)| node).collect()));
            }
        }
        let needed_for = |gone: &NodeSet| {
            let live: NodeSet = (0..every_node + clients).map(NodeId).filter(|&node| !gone.contains(node)).collect();
            let live = self.left_by_probes(live, &replicas);
            let reachable = |node: NodeId| if live.contains(node) { live.clone() } else { NodeSet::default() };
            let seen = Connections { scenario: self, replicas: &replicas, reachable: &reachable, at_first: true };
            let mut needed_for = Vec::new();
            for client in &self.clients {
                for (sender, kind, asked) in self.requests_of(client) {
                    if !seen.serves((client.node, client.service), &asked, &mut BTreeMap::new()) {
                        needed_for.push(format!("{kind} of {sender}"));
                    }
                }
            }
            needed_for
        };
        // A request that fails while all nodes are up fails for another reason than a single point of failure.
        if !needed_for(&NodeSet::default()).is_empty() {
            return Default::default();
        }
        let points = |lost: Vec<(String, NodeSet)>| {
            let points = lost.into_iter().map(|(name, gone)| SinglePoint { name, needed_for: needed_for(&gone) });
            points.filter(|point| !point.needed_for.is_empty()).collect()
        };
        (points(lost), points(lost_services))
    }

    /// Follows each client's calls, and finds the calls whose timeout exceeds the shortest timeout upstream.
    fn late_calls(&self, calls: &[Connection]) -> Vec<LateCall> {
        let mut late: Vec<LateCall> = Vec::new();
        // The shortest upstream timeout with which each service has been visited.
        let mut visited: BTreeMap<&str, Span> = BTreeMap::new();
        let mut open: Vec<(&str, &str, Span)> = Vec::new();
        for client in &self.clients {
            open.push((&client.name, &client.name, Span::MAX));
            while let Some((caller, who, patience)) = open.pop() {
                if visited.get(caller).is_some_and(|&known| known <= patience) {
                    continue;
                }
                visited.insert(caller, patience);
                for call in calls.iter().filter(|call| call.from == caller) {
                    if let Some(longest) = call.longest.filter(|&longest| longest > patience) {
                        let (from, to, client) = (call.from.clone(), call.to.clone(), who.to_owned());
                        late.retain(|other| (&other.from, &other.to) != (&from, &to));
                        late.push(LateCall { from, to, longest, client, patience });
                    }
                    let attempt = call.attempt.unwrap_or(Span::MAX);
                    let next = if attempt < patience { (caller, attempt) } else { (who, patience) };
                    open.push((&call.to, next.0, next.1));
                }
            }
        }
        late
    }

    /// `calls` begins with the call of each client.
    fn multiplied(&self, calls: &[Connection]) -> Vec<Multiplied> {
        let mut amplification = Amplification::new(self);
        let of_client = |(client, call): (&ClientSpec, &Connection)| {
            // The path has at least two services: the client's own retries alone multiply nothing.
            let (requests, services) = amplification.of_client(client)?;
            let requests = requests.saturating_mul(call.attempts);
            let services = services.into_iter().map(|service| self.services[service].name.clone());
            (requests > 1).then(|| Multiplied {
                path: std::iter::once(client.name.clone()).chain(services).collect(),
                requests,
            })
        };
        self.clients.iter().zip(calls).filter_map(of_client).collect()
    }
}

/// Whether a service does not serve a caller.
fn refuses(service: &ServiceSpec, caller: &str) -> bool {
    service.operated.callers.as_ref().is_some_and(|callers| !callers.iter().any(|known| known.value == caller))
}

/// The maximum number of replicas for which availability is computed by summing over all sets of live replicas.
const MOST_REPLICAS: usize = 20;

/// Returns the groups of services that call each other in a cycle. Each call is given as its caller and its callee.
pub(crate) fn circles<'n>(calls: impl Iterator<Item = [&'n str; 2]>) -> Vec<Vec<String>> {
    let mut graph: DiGraph<&str, ()> = DiGraph::new();
    let mut places: BTreeMap<&str, NodeIndex> = BTreeMap::new();
    for call in calls {
        let [from, to] = call.map(|name| *places.entry(name).or_insert_with(|| graph.add_node(name)));
        graph.add_edge(from, to, ());
    }
    let is_circle =
        |part: &Vec<NodeIndex>| part.len() > 1 || part.iter().any(|&place| graph.contains_edge(place, place));
    let names = |part: Vec<NodeIndex>| {
        let mut names: Vec<_> = part.into_iter().map(|place| graph[place].to_owned()).collect();
        names.arrange();
        names
    };
    let mut circles: Vec<_> = tarjan_scc(&graph).into_iter().filter(is_circle).map(names).collect();
    circles.arrange();
    circles
}

impl Topology {
    /// The calls between services of different teams.
    pub fn between_teams(&self) -> impl Iterator<Item = &Connection> {
        let team = |name: &str| self.members.iter().find(|place| place.name == name)?.team.as_deref();
        self.calls.iter().filter(move |call| match (team(&call.from), team(&call.to)) {
            (Some(from), Some(to)) => from != to,
            _ => false,
        })
    }

    /// Returns the services that a compromised service can call, directly or through others.
    pub fn reach_of<'a>(&'a self, service: &'a str) -> Vec<&'a str> {
        let mut reached = BTreeSet::from([service]);
        loop {
            let lets = |place: &&Participant| {
                let callers = place.callers.as_ref();
                let is_let =
                    callers.is_none_or(|callers| callers.iter().any(|caller| reached.contains(caller.as_str())));
                place.replicas.is_some() && !reached.contains(place.name.as_str()) && is_let
            };
            let next: Vec<&str> = self.members.iter().filter(lets).map(|place| place.name.as_str()).collect();
            if next.is_empty() {
                break;
            }
            reached.extend(next);
        }
        reached.remove(service);
        reached.into_iter().collect()
    }
}
