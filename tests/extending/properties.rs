//! What the author of a protocol can learn about a run: the true state of the world, final views, notes, and caught panics.

use std::panic::catch_unwind;
use std::sync::{Arc, Mutex};

use partita::check::{Class, Verdict};
use partita::kernel::Time;
use partita::prelude::*;
use partita::report::shrunk_story;
use partita::scenario::input::{duration, one_of};
use partita_explore::{Coverage, Detail, Row, quietly, shrink};
use partita_scenario::{Aspect, Assessment, Judge, Observations, Run, RunOptions, Scenario};
use serde_json::{Value as Json, json};

use crate::support;

const fn ms(milliseconds: u64) -> Span {
    Span::from_millis(milliseconds)
}

#[derive(Clone, Debug, Hash)]
struct Heartbeat;

impl Message for Heartbeat {
    fn kind(&self) -> &'static str {
        "heartbeat"
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Panics {
    Never,
    Caught,
    CaughtThenAnother,
    InObserve,
}

/// A failure detector. It sends a heartbeat every 100 ms, and suspects a peer from which it has heard nothing for `timeout`.
#[derive(Clone)]
struct Detector {
    timeout: Span,
    panics: Panics,
    suspects: NodeSet,
}

impl Node for Detector {
    type Message = Heartbeat;
    /// The peer to suspect, or `None` for the next heartbeat.
    type Timer = Option<NodeId>;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.ready();
        cx.role("member", 1);
        cx.others().for_each(|peer| cx.set_timer(Some(peer), self.timeout));
        cx.set_timer(None, ms(10));
    }

    fn timer(&mut self, timer: Option<NodeId>, cx: &mut Context<'_, Self>) {
        if let Some(peer) = timer {
            self.suspects.insert(peer);
            return cx.note(&format!("suspects {}", cx.name_of(peer)));
        }
        if matches!(self.panics, Panics::Caught | Panics::CaughtThenAnother) {
            let _ = catch_unwind(|| panic!("the balance is negative"));
            assert!(self.panics == Panics::Caught, "a task has failed");
        }
        cx.others().for_each(|peer| cx.send(peer, Heartbeat));
        cx.set_timer(None, ms(100));
    }

    fn receive(&mut self, from: NodeId, _: &Heartbeat, cx: &mut Context<'_, Self>) {
        self.suspects.remove(from);
        cx.set_timer(Some(from), self.timeout);
    }

    fn observe(&self, view: &mut View) {
        assert!(self.panics != Panics::InObserve, "it is shy");
        view.fact("suspects", self.suspects.len().to_string());
    }
}

impl Protocol for Detector {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        self.clone()
    }

    fn invariants(&self) -> Option<Box<dyn Watch<Self>>> {
        Some(Box::new(Invariants::new().with_world("no_false_suspicion", |me, detector: &Self, world| {
            let alive = detector.suspects.iter().find(|&peer| world.was_reachable(me, peer, ms(200)))?;
            Some(format!("it suspects {}", world.name(alive)))
        })))
    }
}

/// A judge that only passes its observations to a test.
#[derive(Clone)]
struct Witness(Arc<dyn Fn(&Observations<'_>) + Send + Sync>);

impl Judge for Witness {
    fn expected(&self) -> String {
        "anything".to_owned()
    }

    fn judge(&self, seen: &Observations<'_>) -> Assessment {
        self.0(seen);
        Assessment::holds("something", "It has looked.")
    }
}

fn registry() -> Registry {
    Registry::standard().with("detector", "A failure detector.", 3..=3, |fields| {
        let timeout = fields.optional("timeout", "The silence before a suspicion.", duration(), "250ms");
        let panics = one_of([
            ("never", Panics::Never),
            ("caught", Panics::Caught),
            ("twice", Panics::CaughtThenAnother),
            ("shy", Panics::InObserve),
        ]);
        let panics = fields.optional("panics", "How it panics.", panics, "never");
        Some(Detector { timeout: timeout?, panics: panics?, suspects: NodeSet::default() })
    })
}

fn scenario(registry: &Registry, settings: Json, faults: Json, expectation: Json) -> Scenario {
    let file = json!({
        "version": 1, "title": "Suspicions", "duration": "5s", "settle": "1s", "network": { "latency": "1ms" },
        "services": { "ring": { "detector": settings } }, "faults": faults, "hypothesis": { "always": [expectation] },
    });
    support::read_with(&file, registry)
}

fn run_quietly(scenario: &Scenario) -> Run {
    quietly(|| scenario.run(RunOptions { seed: 1, keep_trace: false })).expect("a run")
}

/// Returns what a judge computes from the observations of a run with these faults.
fn observed<T: Send + 'static>(faults: Json, look: fn(&Observations<'_>) -> T) -> T {
    let result = Arc::new(Mutex::new(None));
    let slot = Arc::clone(&result);
    let witness = Witness(Arc::new(move |seen| *slot.lock().unwrap() = Some(look(seen))));
    let registry = registry().with_expectation("witness", "It looks.", move |_| Some(witness.clone()));
    run_quietly(&scenario(&registry, json!({}), faults, json!({ "witness": {} })));
    result.lock().unwrap().take().expect("the judge was asked")
}

fn outages() -> [Json; 6] {
    let links = json!({ "of": ["ring-1"] });
    [
        json!({ "crash": { "where": ["ring-1"], "at": "1s", "for": "1s" } }),
        json!({ "pause": { "where": ["ring-1"], "at": "1s", "for": "1s" } }),
        json!({ "partition": { "groups": [["ring-1"], "rest"], "at": "1s", "for": "1s" } }),
        json!({ "partition": { "from": ["ring-1"], "to": "rest", "at": "1s", "for": "1s" } }),
        json!({ "clog": { "links": links, "at": "1s", "for": "1s" } }),
        json!({ "loss": { "links": links, "share": "100%", "at": "1s", "for": "1s" } }),
    ]
}

#[test]
fn an_invariant_tells_a_true_suspicion_from_a_false_one() {
    let verdict = |timeout: &str, faults: Json| {
        run_quietly(&scenario(&registry(), json!({ "timeout": timeout }), faults, json!("invariants"))).verdict
    };
    for outage in outages() {
        assert_eq!(verdict("250ms", json!([outage])), Verdict::Holds, "{outage}");
    }
    assert_eq!(verdict("50ms", json!([])), Verdict::Refuted(Class::Safety), "it is shorter than the heartbeat");
}

#[test]
fn a_judge_knows_who_was_reachable_at_each_instant() {
    for (number, outage) in outages().into_iter().enumerate() {
        let (reachable, up, others) = observed(json!([outage]), |seen| {
            let (at, [a, b, c]) = (|time| seen.world().at(Time::ZERO + ms(time)), [0, 1, 2].map(NodeId));
            // The outage lasts from 1 s to 2 s.
            let questions =
                [(999, 999), (1_001, 0), (1_999, 0), (2_001, 0), (2_500, 499), (2_500, 501), (4_000, 4_000)];
            let reachable = questions.map(|(time, last)| at(time).was_reachable(a, b, ms(last)));
            (reachable, at(1_500).was_up(b, Span::ZERO), at(4_000).was_reachable(a, c, ms(4_000)))
        });
        assert_eq!(reachable, [true, false, false, true, true, false, false], "{outage}");
        assert_eq!((up, others), (number >= 2, true), "{outage}");
    }
}

#[test]
fn a_judge_gets_the_final_views_and_the_notes() {
    let [crash, ..] = outages();
    let (end, views, notes) = observed(json!([crash]), |seen| {
        let views: Vec<_> = seen.replicas().map(|node| seen.final_view(node).map(|view| view.facts)).collect();
        let notes = seen.notes().map(|(at, node, text)| format!("{at} {} {text}", seen.world().name(node)));
        (seen.world().now(), views, notes.collect::<Vec<_>>())
    });
    assert_eq!(end, Time::ZERO + ms(6_000));
    assert_eq!(views, vec![Some(vec![("suspects", "0".to_owned())]); 3]);
    // The last heartbeat leaves at 910 ms, and arrives 1 ms later.
    assert_eq!(notes, ["1.161s ring-0 suspects ring-1", "1.161s ring-2 suspects ring-1"]);
}

#[test]
fn a_story_has_the_notes_that_lead_to_the_violation() {
    let registry = registry();
    let hasty = scenario(&registry, json!({ "timeout": "50ms" }), json!([]), json!("invariants"));
    let story = shrunk_story(&shrink(&hasty, 1, &registry, 1).expect("it fails"));
    // The first heartbeat arrives at 11 ms.
    assert!(story.contains("61ms") && story.contains("ring-0 notes: suspects ring-1"), "{story}");
    assert!(story.lines().count() < 75 && story.contains("The story omits "), "{story}");
}

#[test]
fn the_verdict_has_the_first_panic_of_the_event_and_a_caught_one_gets_a_note() {
    let with = |panics: &str| {
        run_quietly(&scenario(&registry(), json!({ "panics": panics }), json!([]), json!("invariants")))
    };
    let place = concat!("the balance is negative (", file!(), ":");
    let refuted = with("twice");
    assert_eq!(refuted.verdict, Verdict::Refuted(Class::Crash));
    assert!(refuted.checks.iter().any(|check| check.explanation.contains(place)), "{:?}", refuted.checks);
    let (caught, clean) = (with("caught"), with("never"));
    assert_eq!((caught.verdict, caught.digest().value()), (Verdict::Holds, clean.digest().value()));
    let note = format!("ring-0 caught a panic at 10ms: {place}");
    assert!(caught.notes.iter().any(|it| it.starts_with(&note)), "{:?}", caught.notes);
    assert!(!clean.notes.iter().any(|it| it.contains("panic")), "{:?}", clean.notes);
}

#[test]
fn a_panic_in_observe_refutes_the_run() {
    let run = run_quietly(&scenario(&registry(), json!({ "panics": "shy" }), json!([]), json!("convergence")));
    assert_eq!((run.verdict, run.checks.len()), (Verdict::Refuted(Class::Crash), 1));
    assert!(run.checks[0].explanation.starts_with("ring-0 panicked in `observe`: it is shy ("), "{:?}", run.checks);
}

/// A register in memory that does not show its value. As a kind, one with a value claims to call the service "db".
#[derive(Clone, Default)]
struct Secretive(Value);

impl Node for Secretive {
    type Message = Heartbeat;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match request {
            Request::Write { value, .. } => {
                self.0 = value.clone();
                cx.reply(id, Reply::Ok(Value::Nil));
            }
            _ => cx.reply(id, Reply::Ok(self.0.clone())),
        }
    }
}

impl Protocol for Secretive {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        Self::default()
    }

    fn calls(&self) -> Vec<Dependency> {
        let declared = Dependency { service: "db".to_owned(), attempts: 1, patience: None, attempt: None };
        if self.0 == Value::Nil { Vec::new() } else { vec![declared] }
    }
}

fn secretive(kind: Secretive, restart_at: &str) -> Scenario {
    let script = json!([
        { "number": 0, "at": "100ms", "write": { "key": 0, "value": 1 } },
        { "number": 1, "at": "200ms", "read": { "key": 0 } },
    ]);
    let file = json!({
        "version": 1, "title": "Secretive", "duration": "1s", "final_reads": false,
        "services": { "store": { "secretive": {} } },
        "clients": { "c": { "calls": "store", "operations": { "script": script } } },
        "faults": [{ "restart": { "where": ["store-0"], "at": restart_at } }],
        "hypothesis": { "always": ["lost_writes"] },
    });
    let registry = Registry::standard().with("secretive", "It shows nothing.", 1..=1, move |_| Some(kind.clone()));
    support::read_with(&file, &registry)
}

#[test]
fn a_write_that_nobody_read_after_a_crash_of_a_hidden_store_is_listed_as_not_judged() {
    let is_listed = |restart_at| {
        let run = run_quietly(&secretive(Secretive::default(), restart_at));
        let is_listed = run.checks[0].finding.not_judged.iter().any(|it| it.reason.name() == "unread_after_crash");
        assert_eq!(run.verdict, if is_listed { Verdict::Inconclusive } else { Verdict::Holds });
        is_listed
    };
    assert!(is_listed("700ms") && !is_listed("10ms"));
}

#[test]
fn a_declared_call_to_a_missing_service_gets_a_warning() {
    let warns =
        |kind| secretive(kind, "10ms").warnings.to_string().contains("calls \"db\", but there is no such service");
    assert!(warns(Secretive(Value::Int(1))) && !warns(Secretive::default()));
}

#[test]
fn coverage_does_not_miss_a_state_that_an_undeclared_role_replaces() {
    let [crash, ..] = outages();
    let scenario = scenario(&registry(), json!({}), json!([crash]), json!("invariants"));
    let coverage =
        Coverage::of([Row::new(0, 0, &run_quietly(&scenario), Detail::default())].iter(), &scenario.coverable());
    assert_eq!(coverage.seen(Aspect::Hit).map(|(name, _)| name).collect::<Vec<_>>(), ["crash of ring member"]);
    assert_eq!(coverage.never(Aspect::Hit).count(), 0);
}
