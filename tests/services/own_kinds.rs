//! A router, a cache and a queue written against the public API get the warnings, topology and verdicts of the built-in kinds.

use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;

use partita::check::{Class, Verdict};
use partita::host::QueuedRequest;
use partita::prelude::*;
use partita::scenario::Scenario;
use partita::scenario::input::{boolean, count, one_of, service_name};
use partita::store::QueueReplies;
use serde_json::{Value as Json, json};

use super::objects::single;
use crate::support::{self, CopiesOf};

const TIMEOUT: Span = Span::from_secs(60);

fn dependency(service: &str) -> Dependency {
    Dependency { service: service.to_owned(), attempts: 1, patience: None, attempt: None }
}

/// Forwards requests to the first replica of a service. As a cache it keeps the answers to reads, and never learns of writes.
#[derive(Clone)]
struct Proxy {
    to: Option<String>,
    is_cache: bool,
    open: BTreeMap<CallId, (RequestId, Option<Key>)>,
    memory: BTreeMap<Key, Value>,
}

impl Proxy {
    fn new(to: Option<String>, is_cache: bool) -> Self {
        Self { to, is_cache, open: BTreeMap::new(), memory: BTreeMap::new() }
    }
}

impl Node for Proxy {
    type Message = Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let read = request.key().filter(|_| self.is_cache && request.is_read());
        if let Some(value) = read.and_then(|key| self.memory.get(&key)) {
            cx.count("cache_hits");
            return cx.reply(id, Reply::Ok(value.clone()));
        }
        if read.is_some() {
            cx.count("cache_misses");
        }
        match self.to.as_ref().and_then(|to| cx.service(to)?.next()) {
            Some(node) => drop(self.open.insert(cx.forward(node, request, TIMEOUT), (id, read))),
            None => cx.reply(id, Reply::Ok(Value::Nil)),
        }
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        let Some((id, read)) = self.open.remove(&call) else { return };
        if let (Some(key), Ok(Reply::Ok(value))) = (read, result) {
            self.memory.insert(key, value.clone());
        }
        cx.pass_back(id, result);
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
    }
}

impl Protocol for Proxy {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        self.clone()
    }

    fn declaration(&self) -> Declaration {
        let declaration = Declaration::of(self).without_computation();
        if self.is_cache {
            declaration.cache().counting(["cache_hits", "cache_misses"])
        } else {
            declaration.router()
        }
    }

    fn calls(&self) -> Vec<Dependency> {
        self.to.as_deref().map(dependency).into_iter().collect()
    }

    fn passes_on_to(&self) -> Option<String> {
        self.to.clone()
    }

    fn scales(&self) -> bool {
        !self.is_cache
    }
}

/// Keeps messages in memory and hands each out once. Its other settings are only declared.
#[derive(Clone)]
struct Mailbox {
    replies: QueueReplies,
    max_deliveries: Option<u32>,
    messages: VecDeque<QueuedRequest>,
    poll: Option<RequestId>,
}

impl Node for Mailbox {
    type Message = Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match request {
            Request::Take => self.poll = Some(id),
            Request::Acknowledge { .. } => cx.reply(id, Reply::Ok(Value::Nil)),
            _ => {
                let (request, terms) = (request.clone(), cx.terms().clone());
                self.messages.push_back(QueuedRequest { receipt: 0, request, terms, version: 0, deliveries: 1 });
                cx.reply(id, Reply::Ok(Value::Nil));
            }
        }
        if let Some(poll) = self.poll
            && let Some(message) = self.messages.pop_front()
        {
            self.poll = None;
            cx.reply(poll, Reply::Message(Box::new(message)));
        }
    }

    fn observe(&self, view: &mut View) {
        view.hides_objects();
        self.messages.iter().for_each(|message| view.captured(message.request.clone()));
    }
}

impl Protocol for Mailbox {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        self.clone()
    }

    fn declaration(&self) -> Declaration {
        Declaration::of(self).queue(self.replies, self.max_deliveries).counting(["dead_letters"])
    }

    fn understands(&self, request: &Request) -> bool {
        !request.is_read()
    }

    fn is_about_objects(&self, request: &Request) -> bool {
        !matches!(request, Request::Take | Request::Acknowledge { .. })
    }
}

fn registry() -> Registry {
    Registry::standard()
        .with("proxy", "A router or a cache.", 1..=9, |fields| {
            let to = fields.maybe("to", "The service behind it.", service_name());
            let is_cache = fields.optional("remembers", "Whether it is a cache.", boolean(), false);
            Some(Proxy::new(to?, is_cache?))
        })
        .with("mailbox", "A queue.", 1..=1, |fields| {
            let replies = one_of([("captured", QueueReplies::Captured), ("done", QueueReplies::Done)]);
            let replies = fields.optional("replies", "What senders are told.", replies, "captured");
            let most = fields.maybe("max_receives", "The deliveries of a message.", count(1..=9));
            Some(Mailbox { replies: replies?, max_deliveries: most?, messages: VecDeque::new(), poll: None })
        })
}

/// The built-in kinds, or those of this file.
#[derive(Clone, Copy, PartialEq)]
enum Kinds {
    BuiltIn,
    Own,
}

impl Kinds {
    fn router(self, to: Option<&str>) -> Json {
        match (self, to) {
            (Self::BuiltIn, Some(to)) => {
                json!({ "handler": { "deadlines": "propagate", "steps": [{ "call": to }] } })
            }
            (Self::BuiltIn, None) => json!({ "handler": { "steps": [] } }),
            (Self::Own, Some(to)) => json!({ "proxy": { "to": to } }),
            (Self::Own, None) => json!({ "proxy": {} }),
        }
    }

    fn cache(self, of: Option<&str>) -> Json {
        match (self, of) {
            (Self::BuiltIn, Some(of)) => json!({ "cache": { "ttl": "1h", "of": of } }),
            (Self::BuiltIn, None) => json!({ "cache": { "ttl": "1h" } }),
            (Self::Own, Some(of)) => json!({ "proxy": { "remembers": true, "to": of } }),
            (Self::Own, None) => json!({ "proxy": { "remembers": true } }),
        }
    }

    fn queue(self, settings: Json) -> Json {
        if self == Self::BuiltIn { json!({ "queue": settings }) } else { json!({ "mailbox": settings }) }
    }
}

fn worker(from: Json, to: &str) -> Json {
    json!({ "handler": { "from": from, "steps": [{ "call": to }] } })
}

/// A file in which one client calls `api` ten times a second.
fn file(services: Json, operation: &str) -> Json {
    let client =
        json!({ "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { operation: 1 }, "guards": [] });
    json!({ "version": 1, "title": "Kinds", "duration": "2s", "services": services, "clients": { "c": client } })
}

fn read(file: &Json) -> Result<Scenario, Vec<String>> {
    let document = support::document(file);
    Scenario::read(&document, &registry()).map_err(|all| all.iter().map(|problem| problem.says.clone()).collect())
}

#[test]
fn own_kinds_get_the_same_warnings_and_errors() {
    let check = |services: fn(Kinds) -> Json, operation: &str, expected: &[&str]| {
        for kinds in [Kinds::BuiltIn, Kinds::Own] {
            let file = file(services(kinds), operation);
            let said = read(&file).map(|it| it.warnings.iter().map(|warning| warning.says.clone()).collect());
            assert_eq!(said.unwrap_or_else(|errors| errors), expected, "{file}");
        }
    };
    check(|it| json!({ "api": it.router(Some("db")), "db": single() }), "read", &[]);
    check(
        |it| json!({ "api": it.router(Some("b")), "b": it.router(Some("api")) }),
        "read",
        &["requests to \"api\" never end: their calls form a cycle"],
    );
    check(
        |it| {
            let mut api = it.router(Some("db"));
            api.as_object_mut().expect("a service").values_mut().for_each(|kind| kind["replicas"] = json!(2));
            api["scale"] = json!({});
            json!({ "api": api, "db": single() })
        },
        "read",
        &["\"api\" has no `work` step and no `host.cpu`, so for the autoscaler its cores are never busy"],
    );
    check(
        |it| json!({ "api": it.cache(None) }),
        "read",
        &["\"c\" calls \"api\", a cache without a service behind it"],
    );
    fn with_cache(cache: Json) -> Json {
        json!({ "api": { "handler": { "steps": [{ "call": "db", "cache": "m" }] } }, "m": cache, "db": single() })
    }
    check(|it| with_cache(it.cache(None)), "read", &[]);
    check(
        |it| with_cache(it.cache(Some("db"))),
        "read",
        &["\"api\" names \"m\" as the cache of a call, which stands in front of a service"],
    );
    check(|it| json!({ "api": it.queue(json!({})) }), "write", &["no handler consumes the queue \"api\""]);
    check(|it| json!({ "api": it.queue(json!({})), "w": worker(json!("api"), "db"), "db": single() }), "write", &[]);
    check(
        |it| json!({ "api": it.queue(json!({})), "w": worker(json!("api"), "api") }),
        "write",
        &["the workers of \"api\" put messages back into it"],
    );
    check(
        |it| {
            let worker = worker(json!({ "queue": "api", "acknowledge": "before" }), "db");
            json!({ "api": it.queue(json!({ "replies": "done" })), "w": worker, "db": single() })
        },
        "write",
        &["\"w\" acknowledges before the work, so the senders to \"api\" are told \"done\" too early"],
    );
}

#[test]
fn own_kinds_have_the_same_topology() {
    let topology = |services: fn(Kinds) -> Json, operation: &str| {
        let [built_in, own] =
            [Kinds::BuiltIn, Kinds::Own].map(|it| read(&file(services(it), operation)).expect("valid").topology());
        assert_eq!(built_in, own);
        own
    };
    let cached =
        topology(|it| json!({ "api": it.router(Some("m")), "m": it.cache(Some("db")), "db": single() }), "read");
    assert_eq!(cached.indispensable.iter().map(|it| &*it.name).collect::<Vec<_>>(), ["api", "m", "db"]);
    let queued = topology(
        |it| {
            let queue = it.queue(json!({ "max_receives": 4 }));
            json!({ "api": it.router(Some("q")), "q": queue, "w": worker(json!("q"), "db"), "db": single() })
        },
        "write",
    );
    assert_eq!(queued.multiplied[0].requests, 4);
}

#[test]
fn own_kinds_get_the_same_verdicts() {
    let checks = |file: &dyn Fn(Kinds) -> Json| {
        let [built_in, own] =
            [Kinds::BuiltIn, Kinds::Own].map(|kinds| support::run(&read(&file(kinds)).expect("valid"), 1).checks);
        let verdicts = |checks: &[partita::check::Check]| {
            checks.iter().map(|check| (check.name.clone(), check.verdict)).collect::<Vec<_>>()
        };
        assert_eq!(verdicts(&built_in), verdicts(&own), "{built_in:#?} {own:#?}");
        [built_in, own]
    };
    let verdicts = |file: &dyn Fn(Kinds) -> Json| checks(file)[1].iter().map(|it| it.verdict).collect::<Vec<_>>();
    let expecting = |mut file: Json, always: Json| {
        file["hypothesis"] = json!({ "always": always });
        file
    };
    let hits = |at_least| json!({ "of": "m", "hits": { "at_least": at_least } });

    // Another client writes to the store, and the cache keeps the first value: 19 of the 20 reads are hits.
    let stale = |it: Kinds| {
        let mut file =
            file(json!({ "api": it.router(Some("m")), "m": it.cache(Some("db")), "db": single() }), "read");
        file["clients"]["w"] =
            json!({ "calls": "db", "arrivals": { "constant": "5/s" }, "operations": { "write": 1 } });
        file["clients"]["c"]["keys"] = json!("single");
        expecting(file, json!([hits("90%"), { "of": "c", "age": { "at_most": "1s" } }]))
    };
    assert_eq!(verdicts(&stale), [Verdict::Holds, Verdict::Refuted(Class::Safety)]);

    // Only a built-in cache says that a miss was its first read of an object.
    for (kinds, expected) in
        [(Kinds::BuiltIn, Verdict::Inconclusive), (Kinds::Own, Verdict::Refuted(Class::Availability))]
    {
        let file = expecting(stale(kinds), json!([hits("99%")]));
        assert_eq!(support::run(&read(&file).expect("valid"), 1).verdict, expected);
    }
    let queued = |version: u32| {
        move |it: Kinds| {
            let steps = json!([{ "call": "gate", "version": version }]);
            let worker = json!({ "handler": { "from": { "queue": "q", "acknowledge": "before" }, "steps": steps } });
            let gate = json!({ "handler": { "steps": [{ "understands": 0 }, { "call": "db" }] } });
            let services = json!({ "api": it.router(Some("q")), "q": it.queue(json!({})), "w": worker, "gate": gate, "db": single() });
            let no_dead_letters = json!({ "of": "q", "figure": { "name": "dead_letters", "at_most": 0 } });
            expecting(file(services, "write"), json!(["lost_writes", no_dead_letters]))
        }
    };
    assert_eq!(verdicts(&queued(0)), [Verdict::Holds, Verdict::Holds]);
    // The worker acknowledges each message, and then fails.
    assert_eq!(verdicts(&queued(1)), [Verdict::Refuted(Class::Safety), Verdict::Holds]);
    for check in checks(&|it| expecting(file(json!({ "api": it.router(None) }), "write"), json!(["lost_writes"]))) {
        assert_eq!(check[0].verdict, Verdict::Inconclusive);
        assert!(check[0].explanation.contains("No store is behind \"api\""), "{}", check[0].explanation);
    }
}

#[test]
fn own_kinds_get_the_same_explanations() {
    let explain = |fault: Json, expectation: Json, expected: &str| {
        let [built_in, own] = [Kinds::BuiltIn, Kinds::Own].map(|it| {
            let mut file =
                file(json!({ "api": it.router(Some("m")), "m": it.cache(Some("db")), "db": single() }), "write");
            (file["network"], file["clients"]["c"]["timeout"]) =
                (json!({ "latency": "1ms", "tcp": false }), json!("900ms"));
            file["duration"] = json!("4s");
            (file["faults"], file["hypothesis"]) = (json!([fault]), json!({ "always": [expectation] }));
            let run = support::run(&read(&file).expect("valid"), 1);

            // The guards of an own kind are in its code, so none is said to be missing.
            crate::support::after_weakness(&run, &run.checks[0]).lines().next().expect("a line").to_owned()
        });
        assert_eq!(built_in, own);
        assert!(own.contains(expected), "{own}");
    };
    let answered = json!({ "availability": { "at_least": "99%" } });
    let crash = json!({ "id": "f", "crash": { "where": ["db-0"], "at": "950ms" } });
    explain(crash, answered.clone(), "sent to db-0, which was down: the fault \"f\" (crash).");
    let cut = json!({ "id": "f", "partition": { "groups": [["db-0"], ["m-0"]], "at": "950ms" } });
    explain(cut, answered, "waited for db-0, out of reach: the fault \"f\" (partition).");
    let pause = json!({ "id": "f", "pause": { "where": ["db-0"], "at": "950ms", "for": "800ms" } });
    explain(pause, json!({ "latency": { "quantile": 1, "at_most": "100ms" } }), "waiting for the process of db-0");
}

#[test]
fn inserts_by_the_client_are_a_read_and_a_write() {
    let scenario = |services: Json, inserts: &str| {
        let mut file = file(services, "insert");
        file["clients"]["c"]["inserts"] = json!(inserts);
        read(&file).expect("valid")
    };
    let warnings = |services, inserts| -> Vec<String> {
        scenario(services, inserts).warnings.iter().map(|warning| warning.says.clone()).collect()
    };
    let quorum = || json!({ "api": Kinds::BuiltIn.router(Some("db")), "db": { "quorum": {} } });
    assert_eq!(warnings(quorum(), "by_client"), [""; 0]);
    assert_eq!(warnings(quorum(), "by_service"), ["\"c\" requests `insert`, but \"db\" has no such operation"]);
    let queued = json!({ "api": { "queue": {} }, "w": worker(json!("api"), "db"), "db": single() });
    assert_eq!(
        warnings(queued, "by_client"),
        ["\"c\" requests `read` for each `insert`, but \"api\" has no such operation"]
    );
    let fork = json!({ "by_request": { "reads": [{ "call": "copy" }], "writes": [{ "call": "db" }] } });
    let forked = json!({ "api": { "handler": { "steps": [fork] } }, "copy": single(), "db": single() });
    let needed = scenario(forked, "by_client").topology().indispensable;
    assert_eq!(needed.iter().map(|it| &*it.name).collect::<Vec<_>>(), ["api", "copy", "db"]);
}

#[test]
fn other_fields_of_a_service_are_not_its_kind() {
    let mut file = file(json!({ "api": { "team": "data", "callers": ["c"], "raft": {} } }), "read");
    file["chaos"] = json!("harsh");
    let scenario = read(&file).expect("valid");
    assert_eq!(scenario.kind_of("api"), Some("raft"));
    support::run(&scenario, 1);
}

/// Answers a read with the number of its peers.
#[derive(Clone)]
struct Census;

impl Node for Census {
    type Message = Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        cx.reply(id, Reply::Ok(Value::Int(cx.replicas().len() as i64)));
    }
}

#[test]
fn an_own_store_sees_only_its_shard_and_never_the_keys_of_another() {
    let registry = registry().with("census", "A store.", 2..=2, |_| Some(CopiesOf(Census)));
    let answers = |kinds: Kinds| {
        let mut file = file(
            json!({ "api": kinds.router(Some("db")), "db": { "census": {}, "shards": { "count": 3 } } }),
            "read",
        );
        file["clients"]["c"]["keys"] = json!({ "sequential": { "count": 20 } });
        file["final_reads"] = json!(false);
        let run = support::run_traced(&support::read_with(&file, &registry), 1);
        let at_first_shard =
            run.records.exchanges.iter().filter(|call| ["db-0", "db-1"].contains(&run.name(call.callee))).count();
        let is_two =
            |operation: &&partita::load::Operation| operation.outcome == partita::load::Outcome::Ok(Value::Int(2));
        (run.history().operations.len(), run.history().operations.iter().filter(is_two).count(), at_first_shard)
    };
    let (all, answered, of_first_shard) = answers(Kinds::BuiltIn);
    assert!(answered == all && (1..all).contains(&of_first_shard));
    // The proxy sends everything to the first replica.
    assert_eq!(answers(Kinds::Own), (all, of_first_shard, all));
}
