//! `lost_writes` and `doubled` of a store that shows no objects, which are judged from its final reads.

use std::collections::{BTreeMap, VecDeque};

use partita::check::{Class, Verdict};
use partita::prelude::*;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{self, extended};

const REFUTED: Verdict = Verdict::Refuted(Class::Safety);

/// A job queue that acknowledges each append at once. Only the third one has any of these faults.
#[derive(Clone, Copy, Default)]
struct Faults {
    delay: Span,
    is_lost: bool,
    is_doubled: bool,
    /// It answers no read before this many seconds after its start.
    mute_seconds: u64,
    shows_objects: bool,
    /// If this is not zero, it applies all appends in turn, and needs this long for each.
    time_per_job: Span,
}

#[derive(Clone)]
struct Jobs {
    faults: Faults,
    appends: u64,
    delayed: VecDeque<(Key, i64)>,
    logs: BTreeMap<Key, Vec<i64>>,
}

impl Node for Jobs {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        match *request {
            Request::Read { .. } if cx.monotonic_now() < Span::from_secs(self.faults.mute_seconds).as_nanos() => {}
            Request::Read { key } => {
                cx.reply(id, Reply::Ok(self.logs.get(&key).cloned().map_or(Value::Nil, Value::List)))
            }
            Request::Append { key, element } => {
                self.appends += 1;
                if !self.faults.time_per_job.is_zero() {
                    self.delayed.push_back((key, element));
                    if self.delayed.len() == 1 {
                        cx.set_timer((), self.faults.time_per_job);
                    }
                } else if self.appends == 3 {
                    self.delayed.push_back((key, element));
                    cx.set_timer((), self.faults.delay);
                } else {
                    self.logs.entry(key).or_default().push(element);
                }
                cx.reply(id, Reply::Ok(Value::Nil));
            }
            _ => cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        }
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        let Some((key, element)) = self.delayed.pop_front() else { return };
        if !self.delayed.is_empty() {
            cx.set_timer((), self.faults.time_per_job);
        }

        let copies = if self.faults.is_lost { 0 } else { 1 + usize::from(self.faults.is_doubled) };
        self.logs.entry(key).or_default().extend(vec![element; copies]);
    }

    fn observe(&self, view: &mut View) {
        if !self.faults.shows_objects {
            return view.hides_objects();
        }
        self.logs.iter().for_each(|(&key, log)| view.entry(key, 1, Value::List(log.clone())));
    }
}

impl Protocol for Faults {
    type Node = Jobs;

    fn node(&self, _: Birth) -> Jobs {
        Jobs { faults: *self, appends: 0, delayed: VecDeque::new(), logs: BTreeMap::new() }
    }
}

fn run_under(faults: Faults, changes: Json, seed: u64) -> Run {
    let file = json!({
        "version": 1, "title": "Jobs", "duration": "1s", "final_reads": true,
        "services": { "jobs": { "jobs": {} } },
        "clients": {
            "app": { "calls": "jobs", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 3 } } }
        },
        "hypothesis": { "always": ["lost_writes", "doubled"] }
    });

    let registry = Registry::standard().with("jobs", "A job queue.", 1..=1, move |_| Some(faults));
    support::run(&support::read_with(&extended(file, &changes), &registry), seed)
}

fn run(faults: Faults, changes: Json) -> Run {
    run_under(faults, changes, 1)
}

fn verdicts(run: &Run) -> [Verdict; 2] {
    [run.checks[0].verdict, run.checks[1].verdict]
}

fn late_by(seconds: u64) -> Faults {
    Faults { delay: Span::from_secs(seconds), ..Faults::default() }
}

#[test]
fn final_reads_decide_both_checks() {
    let sound = Faults::default();
    assert_eq!(verdicts(&run(sound, json!({}))), [Verdict::Holds; 2]);
    assert_eq!(verdicts(&run(Faults { is_lost: true, ..sound }, json!({}))), [REFUTED, Verdict::Holds]);
    assert_eq!(verdicts(&run(Faults { is_doubled: true, ..sound }, json!({}))), [Verdict::Holds, REFUTED]);
}

#[test]
fn a_write_that_shows_within_a_minute_is_kept_and_the_repeats_stay_out_of_the_history() {
    let late = run(late_by(50), json!({}));
    assert_eq!(verdicts(&late), [Verdict::Holds; 2]);

    // Both stores do the same until the end of the run.
    let lost = run(Faults { is_lost: true, ..late_by(50) }, json!({}));
    assert_eq!(lost.verdict, REFUTED);
    assert_eq!(late.digest().value(), lost.digest().value());
    assert_eq!((late.final_reads, late.history().operations.len()), (3, 10 + 3));

    assert_eq!(verdicts(&run(Faults { is_doubled: true, ..late_by(50) }, json!({}))), [Verdict::Holds, REFUTED]);
}

#[test]
fn a_later_write_is_lost_unless_the_named_setting_waits_for_it() {
    let impatient = run(late_by(600), json!({}));
    let explanation = &impatient.checks[0].explanation;
    assert_eq!(impatient.verdict, REFUTED);

    // The append is made at 0.2 s or 0.3 s, the run settles twice for a second, and the reads are repeated for a minute.
    assert!(explanation.contains("repeated until 62s after") && explanation.contains("`settle`"), "{explanation}");
    assert_eq!(run(late_by(600), json!({ "settle": "10m" })).verdict, Verdict::Holds);
}

#[test]
fn writes_that_still_appear_in_the_last_round_of_reads_are_a_doubt() {
    // Ten jobs take 200 s. Two of them end between the rounds after 30 s and 60 s.
    let slow = Faults { time_per_job: Span::from_secs(20), ..Faults::default() };
    let impatient = run(slow, json!({}));
    assert_eq!(verdicts(&impatient), [Verdict::Inconclusive; 2]);

    // That is twice the time so far, in whole minutes.
    support::assert_says(&impatient.checks[0].explanation, &["its last round of reads", "`\"settle\": \"4m\"`"]);
    let advised = run(slow, json!({ "settle": "4m", "settle_is_deadline": false }));
    assert_eq!(verdicts(&advised), [Verdict::Holds; 2]);
}

#[test]
fn an_unanswered_read_is_repeated_and_never_taken_for_an_absence() {
    let mute_for = |mute_seconds, is_lost| run(Faults { mute_seconds, is_lost, ..Faults::default() }, json!({}));
    assert_eq!(verdicts(&mute_for(40, false)), [Verdict::Holds; 2]);
    assert_eq!(mute_for(40, true).verdict, REFUTED);

    let unanswered = mute_for(1_000, true);
    assert_eq!(verdicts(&unanswered), [Verdict::Inconclusive; 2]);
    assert!(unanswered.checks[0].explanation.contains("no final read was answered"), "{:?}", unanswered.checks);
}

#[test]
fn without_final_reads_only_a_duplicate_that_was_read_decides() {
    let changes = json!({
        "final_reads": false,
        "clients": { "app": { "calls": "jobs", "arrivals": { "constant": "50/s" }, "operations": { "append": 1, "read": 1 } } }
    });
    assert_eq!(run(Faults { is_doubled: true, ..Faults::default() }, changes.clone()).checks[1].verdict, REFUTED);

    let sound = &run(Faults::default(), changes).checks[1];
    assert!(sound.verdict == Verdict::Inconclusive && sound.explanation.contains("final_reads"), "{sound:?}");
}

#[test]
fn a_store_that_is_out_of_reach_until_the_faults_end_has_lost_nothing() {
    let cut =
        json!({ "heal": "nothing", "faults": [{ "partition": { "groups": [["jobs-0"], "rest"], "at": "800ms" } }] });
    assert_eq!(run(Faults::default(), cut.clone()).checks[0].verdict.class(), None);
    assert_eq!(run(Faults { is_lost: true, ..Faults::default() }, cut).checks[0].verdict, REFUTED);
}

/// The twin that shows its objects is the independent judge. Its crashes lose data, and the retries of its clients double some.
#[test]
fn hiding_the_objects_changes_no_verdict_under_faults() {
    let mut seen = Vec::new();
    for seed in 0..24 {
        let faults = [
            json!({ "restart": { "where": ["jobs-0"], "at": "450ms", "after": "10ms" } }),
            json!({ "loss": { "links": { "of": ["jobs-0"] }, "share": "20%", "at": "0s", "for": "1s" }, "may_miss": true }),
            json!({ "pause": { "where": ["jobs-0"], "at": "450ms", "for": "50ms" }, "may_miss": true }),
        ];
        let changes = json!({
            "faults": [faults[seed as usize % 3]],
            "clients": {
                "app": {
                    "calls": "jobs", "arrivals": { "poisson": "30/s" }, "operations": { "append": 3, "read": 1 },
                    "attempts": 3, "attempt_timeout": "100ms", "resend_writes": true
                }
            }
        });

        let [hidden, shown] = [false, true].map(|shows_objects| {
            verdicts(&run_under(Faults { shows_objects, ..Faults::default() }, changes.clone(), seed))
        });
        assert_eq!(hidden, shown, "seed {seed}");
        seen.push(shown);
    }
    assert!(
        [[REFUTED, Verdict::Holds], [Verdict::Holds, REFUTED], [Verdict::Holds; 2]]
            .iter()
            .all(|it| seen.contains(it))
    );
}
