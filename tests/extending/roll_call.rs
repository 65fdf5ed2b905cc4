//! Hunts and stories of a small protocol without a leader, with planted bugs that need a minority to stay down or a very late message.

use std::collections::{BTreeMap, BTreeSet};

use partita::check::{Class, Verdict};
use partita::prelude::*;
use partita::scenario::{Run, Scenario};
use partita_report::failed_story;
use serde_json::{Value as Json, json};

use crate::support::{self, by_tier};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    None,
    /// A read needs both peers, which is a design and no bug.
    ReadsFromAll,
    /// After a restart, a replica waits for both peers.
    RecoversFromAll,
    /// A recovery accepts the answer to an earlier one.
    IgnoresNonce,
}

#[derive(Clone, Debug, Hash)]
enum Call {
    Recover { nonce: u64 },
    Welcome { nonce: u64 },
    Ask { round: u64 },
    Present { round: u64 },
}

impl Message for Call {
    fn kind(&self) -> &'static str {
        match self {
            Self::Recover { .. } => "recover",
            Self::Welcome { .. } => "welcome",
            Self::Ask { .. } => "ask",
            Self::Present { .. } => "present",
        }
    }
}

/// Answers a read when a peer that is not recovering has confirmed its presence.
#[derive(Clone)]
struct Replica {
    flaw: Flaw,
    id: NodeId,
    incarnation: u64,
    /// The peers that have answered, while it recovers.
    welcomes: Option<BTreeSet<NodeId>>,
    round: u64,
    reads: BTreeMap<u64, (RequestId, BTreeSet<NodeId>)>,
}

impl Replica {
    fn broadcast(&self, call: &Call, cx: &mut Context<'_, Self>) {
        let peers: Vec<_> = cx.replicas().filter(|&peer| peer != self.id).collect();
        for peer in peers {
            cx.send(peer, call.clone());
        }
    }

    fn needed_peers(&self, needs_all: Flaw) -> usize {
        if self.flaw == needs_all { 2 } else { 1 }
    }
}

impl Node for Replica {
    type Message = Call;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        if self.welcomes.is_none() {
            cx.ready();
        }
        self.timer((), cx);
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        if self.welcomes.is_some() {
            self.broadcast(&Call::Recover { nonce: self.incarnation }, cx);
            cx.set_timer((), Span::from_millis(50));
        }
    }

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        self.round += 1;
        self.reads.insert(self.round, (id, BTreeSet::new()));
        self.broadcast(&Call::Ask { round: self.round }, cx);
    }

    fn receive(&mut self, from: NodeId, call: &Call, cx: &mut Context<'_, Self>) {
        let [to_recover, to_read] = [Flaw::RecoversFromAll, Flaw::ReadsFromAll].map(|flaw| self.needed_peers(flaw));
        match (call, &mut self.welcomes) {
            (&Call::Recover { nonce }, _) => cx.send(from, Call::Welcome { nonce }),
            (&Call::Ask { round }, None) => cx.send(from, Call::Present { round }),
            (&Call::Welcome { nonce }, Some(welcomes))
                if nonce == self.incarnation || self.flaw == Flaw::IgnoresNonce =>
            {
                assert_eq!(nonce, self.incarnation, "recovered from an old state");
                welcomes.insert(from);
                if welcomes.len() == to_recover {
                    self.welcomes = None;
                    cx.ready();
                }
            }
            (Call::Present { round }, None) => {
                if let Some((id, present)) = self.reads.get_mut(round)
                    && present.insert(from)
                    && present.len() == to_read
                {
                    cx.reply(*id, Reply::Ok(Value::Nil));
                }
            }
            _ => {}
        }
    }
}

struct RollCall(Flaw, Tolerance);

impl Protocol for RollCall {
    type Node = Replica;

    fn node(&self, birth: Birth) -> Replica {
        let welcomes = (birth.incarnation > 0).then(BTreeSet::new);
        Replica {
            flaw: self.0,
            id: birth.id,
            incarnation: birth.incarnation,
            welcomes,
            round: 0,
            reads: BTreeMap::new(),
        }
    }

    fn tolerates(&self) -> Tolerance {
        self.1
    }
}

const EVERYTHING: Tolerance = Tolerance::asynchronous(Crashes::All);

fn scenario(flaw: Flaw, tolerance: Tolerance, field: &str, value: &Json) -> Scenario {
    let file = json!({
        "version": 1, "title": "A roll call", "duration": "2s", "services": { "store": { "roll_call": {} } }, field: value,
        "clients": { "app": { "calls": "store", "arrivals": { "constant": "2/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "liveness": { "within": "10s" } }] },
    });
    let registry = Registry::standard().with("roll_call", "", 3..=3, move |_| Some(RollCall(flaw, tolerance)));
    support::read_with(&file, &registry)
}

fn hunted(flaw: Flaw, tolerance: Tolerance) -> Scenario {
    scenario(flaw, tolerance, "swarm", &json!({ "level": "deep", "walks": false }))
}

fn first_failure(scenario: &Scenario, seeds: u64) -> Option<Run> {
    (0..seeds).map(|seed| support::run(scenario, seed)).find(|run| run.verdict.class().is_some())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_correct_protocol_is_not_blamed() {
    let failure = first_failure(&hunted(Flaw::None, EVERYTHING), by_tier(8, 200, 2_000));
    assert_eq!(failure.map(|run| run.seed), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_recovery_that_needs_all_replicas_shows_only_if_a_minority_stays_down() {
    let failure = first_failure(&hunted(Flaw::RecoversFromAll, EVERYTHING), 400).expect("the bug is found");
    assert_eq!(failure.verdict, Verdict::Refuted(Class::Liveness));
    assert_eq!(failure.resolved["heal"], "core");

    let scenario = hunted(Flaw::RecoversFromAll, EVERYTHING);
    let healed_runs = (0..100).map(|seed| support::run(&scenario, seed)).filter(|run| run.resolved["heal"] != "core");
    let verdicts: Vec<_> = healed_runs.map(|run| run.verdict).collect();
    assert!(verdicts.len() >= 20 && verdicts.iter().all(|verdict| verdict.class().is_none()), "{verdicts:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_minority_stays_down_in_a_design_that_needs_all_replicas() {
    let scenario = hunted(Flaw::ReadsFromAll, EVERYTHING);
    assert!(first_failure(&scenario, by_tier(8, 100, 1_000)).is_none());
    assert!(scenario.spared_faults().iter().any(|spared| spared.starts_with("a minority that stays down")));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_answer_to_an_earlier_recovery_is_found() {
    let failure = first_failure(&hunted(Flaw::IgnoresNonce, EVERYTHING), 64).expect("the bug is found");
    assert_eq!(failure.verdict, Verdict::Refuted(Class::Crash));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_focus_exceeds_a_tolerance() {
    let cases: [(Tolerance, &[&str]); 5] = [
        (Tolerance { crashes: Crashes::None, ..EVERYTHING }, &["crash", "restart"]),
        (Tolerance { partitions: false, ..EVERYTHING }, &["partition", "flapping"]),
        (Tolerance { messages: false, ..EVERYTHING }, &["message", "clog", "loss", "latency", "duplication"]),
        (Tolerance { pauses: false, ..EVERYTHING }, &["pause"]),
        (Tolerance { clocks: false, ..EVERYTHING }, &["clock_offset", "clock_step"]),
    ];
    for (tolerance, families) in cases {
        let scenario = hunted(Flaw::None, tolerance);
        for seed in 0..by_tier(4, 100, 1_000) {
            let run = support::run(&scenario, seed);
            let mut of_replicas = run.faults.iter().filter(|fault| fault.targets.iter().any(|node| node.0 < 3));
            assert_eq!(of_replicas.find(|fault| families.contains(&fault.kind)), None, "seed {seed}");
        }
    }
}

/// Each message takes 1 ms. The first welcome of store-1 leaves at 111 ms, so its copy arrives at 1,111 ms, just after the second restart.
fn late_welcome() -> Scenario {
    let restart = |at: &str| json!({ "restart": { "where": ["store-0"], "at": at, "after": "10ms" } });
    let faults = json!([
        restart("100ms"), restart("1100ms"),
        { "message": { "from": "store-0", "to": "store-2", "kind": "recover", "nth": 1, "drop": true } },
        { "message": { "from": "store-1", "to": "store-0", "kind": "welcome", "nth": 1, "duplicate": "999ms" } },
    ]);
    scenario(Flaw::IgnoresNonce, EVERYTHING, "faults", &faults)
}

#[test]
fn a_story_shows_the_late_copy_and_the_receivers_of_each_broadcast() {
    let story = failed_story(&support::run_traced(&late_welcome(), 1));
    for line in [
        "recover 1 from store-0 to store-2 is lost",
        "store-0 -> store-2 (lost): Recover { nonce: 1 }",
        "store-0 -> store-1: Recover { nonce: 1 }",
        "store-1 -> store-0: Welcome { nonce: 1 }",
        "store-1 -> store-0 (a copy, sent 1s earlier): Welcome { nonce: 1 }",
    ] {
        assert!(story.contains(line), "{line} in\n{story}");
    }
}
