//! A program of a user of the library: a protocol, a model and expectations of its own, and what it does with runs. It stands as it
//! was written for the first release, and is not to be changed: what does not compile here breaks programs elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicBool;

use partita::check::{
    self, Budget, Class, Consistency, Consistent, Decision, Effect, Linearizability, Model, Phase, Register, Replica,
    Verdict, Windows, transactions,
};
use partita::explore::{
    Detail, Endurance, Exhaustive, Extent, Outcome as Kept, Point, Row, Search, Shard, ShrinkError, Shrinking,
    Summary, Sweep, SweepError,
};
use partita::fault::{Effect as Harm, Fault, Group, Keep, Plan, Selector, Shape, Start};
use partita::host::{Builder, CutAt, End, HostSettings, Step};
use partita::import::{Format, Nil, ObjectKind};
use partita::kernel::{Time, Trace};
use partita::load::{History, Operation, Outcome};
use partita::prelude::*;
use partita::report::{Audience, Onlooker, Pair, PointSummary, Runs, Selection, Side, Subject, TraceFile, TraceForm};
use partita::scenario::input::{Fields, boolean, one_of};
use partita::scenario::{Dimension, Document, Grid, RunOptions, Scenario};
use serde_json::json;

use crate::support::scratch;

/// What replicas of a tally say to each other.
#[derive(Clone, Debug, Hash)]
enum Word {
    Add { key: Key, by: i64 },
}

impl Message for Word {
    fn kind(&self) -> &'static str {
        match self {
            Self::Add { .. } => "add",
        }
    }

    fn size_bytes(&self) -> u32 {
        24
    }
}

#[derive(Clone, Default)]
struct Tallier {
    sums: BTreeMap<Key, i64>,
    forgets: bool,
    writes: Vec<(DiskId, RequestId)>,
}

impl Node for Tallier {
    type Message = Word;
    type Timer = u8;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.role("tallier", 1);
        cx.set_timer(1, Span::from_millis(100));
        cx.ready();
    }

    fn timer(&mut self, timer: u8, cx: &mut Context<'_, Self>) {
        assert_eq!(timer, 1);
        if cx.maybe("tally.forget") || self.forgets {
            self.sums.clear();
            cx.reached("a sum was forgotten");
        }
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match request {
            Request::Read { key } => cx.reply(id, Reply::Ok(Value::Int(*self.sums.get(key).unwrap_or(&0)))),
            Request::Add { key, delta } => {
                *self.sums.entry(*key).or_default() += delta;
                for other in cx.replicas().filter(|it| *it != cx.me()).collect::<Vec<_>>() {
                    cx.send(other, Word::Add { key: *key, by: *delta });
                }
                let written = cx.disk(DiskOperation::Append { file: "log".into(), data: vec![1; 8] });
                self.writes.push((written, id));
            }
            _ => cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        }
    }

    fn receive(&mut self, _: NodeId, word: &Word, _: &mut Context<'_, Self>) {
        let Word::Add { key, by } = word;
        *self.sums.entry(*key).or_default() += by;
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        let Some(place) = self.writes.iter().position(|(written, _)| *written == operation) else { return };
        let (_, id) = self.writes.remove(place);
        match result {
            Ok(DiskOutput::Appended { .. } | DiskOutput::Done) => cx.reply(id, Reply::Ok(Value::Nil)),
            Ok(DiskOutput::Data(_) | DiskOutput::Files(_)) | Err(_) => {
                cx.reply(id, Reply::Unknown("the disk failed".into()))
            }
        }
    }

    fn observe(&self, view: &mut View) {
        for (key, sum) in &self.sums {
            view.entry(*key, 0, Value::Int(*sum));
        }
    }
}

struct Tally {
    forgets: bool,
}

impl Protocol for Tally {
    type Node = Tallier;

    fn node(&self, birth: Birth) -> Tallier {
        assert!(birth.replica < birth.replicas);
        Tallier { forgets: self.forgets, ..Tallier::default() }
    }

    fn promises(&self) -> Vec<Promise> {
        vec![Promise::Convergent]
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance { pauses: true, ..Tolerance::NOTHING }
    }

    fn invariants(&self) -> Option<Box<dyn Watch<Tallier>>> {
        Some(Box::new(Invariants::new().with("never_negative", |_, it: &Tallier| {
            it.sums.values().any(|sum| *sum < 0).then(|| "a sum is below zero".to_owned())
        })))
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &["a sum was forgotten"]
    }

    fn rare_points() -> &'static [RarePoint] {
        &[RarePoint { name: "tally.forget", doc: "A replica forgets its sums." }]
    }

    fn roles(&self) -> &'static [&'static str] {
        &["tallier"]
    }
}

/// Sums, by the letter.
#[derive(Clone, Copy)]
struct Sums;

impl Model for Sums {
    type State = i64;

    fn initial(&self) -> i64 {
        0
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(request, Request::Read { .. } | Request::Add { .. })
    }

    fn step(&self, state: &i64, request: &Request, answer: Option<&Outcome>) -> Option<i64> {
        match (request, answer) {
            (Request::Add { delta, .. }, _) => Some(state + delta),
            (_, Some(Outcome::Ok(Value::Int(found)))) => (found == state).then_some(*state),
            (_, Some(Outcome::Ok(_) | Outcome::No(_) | Outcome::Fail(_) | Outcome::Info(_)) | None) => Some(*state),
        }
    }

    fn effect(&self, request: &Request, _: Option<&Outcome>) -> Effect<i64> {
        if self.supports(request) { Effect::Other } else { Effect::Never }
    }

    fn decide(&self, _: &History, _: &[usize]) -> Decision {
        Decision::Search
    }
}

fn registry() -> Registry {
    let read = |fields: &mut Fields<'_>| {
        let loud: bool = fields.optional("loud", "Whether it is.", boolean(), false)?;
        let habits = one_of([("nothing", false), ("all", true)]);
        Some(Tally { forgets: fields.optional("forgets", "What it forgets.", habits, "nothing")? && !loud })
    };
    Registry::standard().with_model("tally", "Sums.", 1..=3, Sums, read)
}

fn scenario(forgets: &str) -> Scenario {
    let value = json!({
        "version": 1,
        "title": "Sums",
        "duration": "1s",
        "services": { "store": { "tally": { "replicas": 1, "forgets": forgets } } },
        "clients": {
            "a": {
                "calls": "store",
                "arrivals": { "closed": { "sessions": 2, "think": "10ms" } },
                "operations": { "add": 1, "read": 1 },
                "keys": { "uniform": { "count": 3 } }
            }
        },
        "hypothesis": { "always": ["linearizable", "invariants", { "availability": { "at_least": 0.9 } }] }
    });
    let document = Document::from_value("sums.json", &value).expect("JSON");
    let document = document.set("/settle", "\"500ms\"").expect("a setting");
    Scenario::read(&document, &registry()).unwrap_or_else(|problems| panic!("{problems}"))
}

#[test]
fn a_protocol_runs_and_is_judged() {
    let run = scenario("nothing").run(RunOptions { seed: 3, keep_trace: true }).expect("it runs");
    match run.verdict {
        Verdict::Holds => {}
        Verdict::Refuted(Class::Crash | Class::Safety | Class::Liveness | Class::Availability | Class::Latency)
        | Verdict::Inconclusive
        | Verdict::Nondeterministic => panic!("{:?}", run.checks),
    }
    assert_eq!((run.verdict.exit_code(), run.seed, run.ended_early.is_none()), (0, 3, true));
    assert!(run.checks.iter().all(|check| check.phase == Phase::Always && check.verdict == Verdict::Holds));
    assert!(run.metrics.availability() == Some(check::BILLION) && run.census.balances());
    let file = TraceFile::of("sums.json", &run).expect("a trace");
    assert!(TraceForm::ALL.iter().all(|form| !form.write(&file).is_empty()));
    let selection = Selection {
        nodes: vec!["store-0".into()],
        kinds: vec![],
        from: Time::ZERO,
        until: Some(Time::ZERO + Span::from_millis(200)),
        operations: vec![],
    };
    assert!(selection.mistake(&file).is_none() && selection.jsonl(&file).lines().count() > 1);
    let trace: &Trace = &run.trace;
    assert_eq!(trace.records().len(), file.len());

    let scenario = scenario("nothing");
    let audience = Audience { program: "mine", scenario: "sums.json", width: 100, colour: false, options: &[] };
    assert!(partita::report::story(&scenario, &run, &audience).contains("HOLDS"));
    let side = || Side { name: "sums.json", scenario: &scenario, run: &run };
    let onlooker = Onlooker { program: "mine", width: 100, colour: false, options: &[] };
    assert!(!partita::report::side_by_side([side(), side()], &onlooker).is_empty());
    assert!(partita::report::page(&[side()]).contains("<html"));
    assert_eq!(partita::report::document("sums.json", &run)["verdict"], "holds");
}

#[test]
fn many_runs_are_summed_up() {
    let points = ["nothing", "all"].map(|forgets| Point {
        values: vec![("/services/store/tally/forgets".into(), format!("{forgets:?}"))],
        scenario: scenario(forgets),
    });
    let sweep = Sweep {
        points: points.into(),
        seeds: 0..4,
        shard: Shard::WHOLE,
        recheck_one_in: NonZeroU64::new(4),
        detail: Detail { bucket_ns: Some(250_000_000), requests: true },
    };
    let mut rows: Vec<Row> = Vec::new();
    let ended = sweep.run(2, &BTreeSet::new(), &AtomicBool::new(false), |row| {
        rows.push(row);
        ControlFlow::Continue(())
    });
    match ended {
        Ok(()) => {}
        Err(SweepError::Run(error)) => panic!("{error}"),
        Err(SweepError::Nondeterministic(discord)) => panic!("{:?}", discord.difference),
    }
    rows.sort_by_key(|row| row.index);
    assert_eq!((rows.len() as u64, rows[0].holds(), rows[7].holds()), (sweep.runs(), true, false));
    let of = |point: usize| rows.iter().filter(move |row| row.point == point);
    let summary = Summary::of(of(1), 0.95);
    assert_eq!((summary.runs, summary.failures[0].lowest_seed), (4, 0));
    let summaries = [0, 1].map(|point| PointSummary { values: vec![], summary: Summary::of(of(point), 0.95) });
    let subject = Subject {
        program: "mine",
        scenario: "sums.json",
        changes: &[],
        confidence: 0.95,
        wanted_width: 0.01,
        tells_figures: true,
    };
    assert!(partita::report::sweep_story(subject, &summaries).contains("sums.json"));
    let listed: Vec<_> = of(0).collect();
    let runs = Runs::new("sums.json", &[], &[], &listed);
    assert_eq!(partita::report::results(runs, 0.95).lines().count(), 5);
    assert!(partita::report::requests(runs).lines().count() > 100);
    assert!(partita::report::series(runs, Span::from_millis(250)).lines().count() > 4);
    let paired = partita::explore::Paired::of(of(0), of(1), 0.95);
    let pair = Pair { program: "mine", names: ["a", "b"], changes: &[], confidence: 0.95 };
    assert!(!partita::report::paired_story(pair, &paired).is_empty());
    let grid = Grid { dimensions: vec![Dimension { pointer: "/seed".into(), values: vec!["1".into()] }], repeat: 2 };
    assert_eq!(grid.repeat, 2);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failure_is_shrunk_kept_and_replayed() {
    let (scenario, registry) = (scenario("all"), registry());
    let shrinking = Shrinking {
        registry: &registry,
        budget: 60,
        judge: &|run| partita::explore::Failure::of_run(run),
        is_over: &|| false,
        watch: &|_, _| {},
    };
    let shrunk = match shrinking.shrink(&scenario, 1) {
        Ok(shrunk) => shrunk,
        Err(ShrinkError::Holds | ShrinkError::NotReplayed) => panic!("it fails, and is replayed"),
        Err(ShrinkError::Run(error)) => panic!("{error}"),
        Err(ShrinkError::Resolved(problems)) => panic!("{problems}"),
    };
    assert!(shrunk.after.operations <= shrunk.before.operations && shrunk.runs > 0);
    let entry = partita::explore::Entry::of_run("sums.json", &scenario, &shrunk.run);
    assert!(partita::explore::Entry::parse(&entry.line()).is_ok_and(|read| read == entry));
    let run = scenario.run(RunOptions { seed: 1, keep_trace: false }).expect("it runs");
    let entry = partita::explore::Entry::of_run("sums.json", &scenario, &run);
    let replay = entry.replay(&entry.read(&registry).expect("a scenario")).expect("it runs");
    match replay.outcome {
        Kept::Same => {}
        Kept::AlikeByAnotherVersion | Kept::OtherFailure | Kept::OtherRun { .. } => panic!("{:?}", replay.digest),
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn neighbouring_runs_are_explored() {
    let search = Exhaustive { seed: 1, bound: 1, budget: 20, within: Span::from_millis(1), moved: &[] };
    let found = search.explore(&scenario("nothing"), &|| false, &mut |_| {}).expect("it runs");
    match found.extent {
        Extent::Exhausted | Extent::BudgetSpent => assert!(found.runs() <= 20),
        Extent::Interrupted => panic!("nobody interrupts"),
    }
    let mut search = Search::new(4);
    while let Some(point) = search.next() {
        let endurance = if point < 2 { Endurance::Tolerated } else { Endurance::Broken };
        search.record(point, endurance);
    }
    assert_eq!(search.cliff(), Some((1, 2)));
}

fn at(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

#[test]
fn a_history_is_judged() {
    let operation = |number: u64, request: Request, found: Value| Operation {
        client: 0,
        number,
        session: number,
        request,
        intended: at(10 * number),
        invoked: at(10 * number),
        completed: at(10 * number + 5),
        outcome: Outcome::Ok(found),
    };
    let (key, value) = (Key(1), Value::Int(7));
    let stale = [
        operation(0, Request::Write { key, value: value.clone() }, Value::Nil),
        operation(1, Request::Read { key }, Value::Nil),
    ];
    let history = History { clients: vec!["a".into()], operations: stale.into() };
    let budget = Budget { steps: 10_000, entries: 10_000, cancelled: None };
    match check::linearizable(&Register { initial: Value::Nil }, &history, budget) {
        Linearizability::Refuted { refutation, .. } => assert_eq!((refutation.key, refutation.core.len()), (key, 2)),
        other => panic!("{other:?}"),
    }
    match Consistency::Sequential.judge(&Value::Nil, &history, budget) {
        Consistent::Yes(_) => {}
        other => panic!("{other:?}"),
    }
    assert_eq!(check::stale_reads(&history).len(), 1);
    let replica = Replica { entries: vec![(key, 1, value)], ..Replica::default() };
    assert!(check::diverged(&[replica]).is_empty());
    let windows = Windows::new(Time::ZERO, at(100), &[], Span::ZERO);
    assert_eq!(check::Metrics::of(&history, &windows, Phase::Always).availability(), Some(check::BILLION));
    let lines = partita::report::history_lines(&history);
    let read = partita::import::read(lines.as_bytes(), Some(Format::Jsonl), ObjectKind::Register, Nil::Value);
    assert_eq!(read.expect("a history").history.operations.len(), 2);

    let transaction = |name: &str, operation: transactions::MicroOperation| transactions::Transaction {
        name: name.to_owned(),
        session: 0,
        invoked: at(0),
        completed: at(9),
        fate: transactions::Fate::Committed,
        operations: vec![operation],
    };
    let all = vec![
        transaction("a", transactions::MicroOperation::Append { key, element: 1 }),
        transaction("b", transactions::MicroOperation::ReadList { key, found: vec![1] }),
    ];
    let isolation = transactions::check(&transactions::TransactionHistory::new(all).expect("lists"), budget);
    let level = transactions::Level {
        isolation: transactions::IsolationLevel::Serializable,
        order: transactions::Order::Any,
    };
    assert_eq!(isolation.answer(level), transactions::Answer::Holds);
}

#[test]
fn a_simulation_is_driven_by_hand() {
    let mut builder = Builder::new(5);
    let settings = HostSettings { cores: 2, ..HostSettings::default() };
    let zone = builder.zone();
    let replicas = builder.service("store", &[zone], &settings, |_| Tallier::default());
    let client = builder.client("a", zone);
    let mut simulation = builder.finish().expect("it is right");
    let plan = Plan {
        faults: vec![Fault {
            id: "cut".into(),
            what: Harm::Partition {
                shape: Shape::Groups(vec![Group::Of(Selector::Nodes(vec![NodeId(replicas.start)])), Group::Rest]),
                cut_at: CutAt::Send,
            },
            start: Start::At(at(500)),
            lasts: Some(Span::from_millis(100)),
            may_miss: true,
            nemesis: None,
            keep: Some(Keep::Majority),
        }],
    };
    assert_eq!(plan.faults.len(), 1);
    let request = Request::Add { key: Key(1), delta: 2 };
    simulation.call(client, NodeId(replicas.start), request, Span::from_secs(1), 9);
    loop {
        match simulation.step() {
            Step::Ran | Step::Token { .. } | Step::Turned { .. } => {}
            Step::Answer { tag, result, .. } => {
                assert_eq!((tag, result), (9, Ok(Reply::Ok(Value::Nil))));
                break;
            }
            Step::Ended(End::Quiet) => panic!("nobody answered"),
            Step::Ended(end) => panic!("{end:?}"),
        }
    }
}

#[test]
fn a_property_is_tested() {
    let folder = scratch("promises-property");
    std::fs::create_dir_all(&folder).expect("a folder");
    let file = folder.join("sums.json");
    std::fs::write(&file, scenario("nothing").resolved.to_string()).expect("a file");
    let property = partita::property::Property::new(registry());
    let property = property.named("sums").program("mine").regressions(folder.join("kept")).cases(3).budget(20);
    property.set("/title", "\"Other\"").check_file(&file, 0..3);
}
