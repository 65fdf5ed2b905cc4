//! Figures, expectations and charts read the same measures, and these agree with what happened.

use partita::check::Check;
use partita::kernel::{Span, Time};
use partita::scenario::Run;
use partita_check::{FigureSpec, FigureUnit, Phase, Quantity, Subject};
use partita_host::{Exchange, Key, NodeId, Reply, Tag};
use serde_json::{Value as Json, json};

use super::{each_with, expecting, for_all, healthy, members, read, run, shared, traced, waits_for_stuck_call};

fn figure(run: &Run, name: &str, subject: &Subject) -> Quantity {
    crate::support::figure(run, name, subject).unwrap_or(Quantity::Nothing)
}

/// The nanoseconds of an interval that lie between the warm-up and the end of the load.
fn under_load(run: &Run, from: Time, to: Time) -> u64 {
    let end = run.windows.of(Phase::Always)[0].end;
    measured(run, from, to.min(Time::from_nanos(end.as_nanos() - 1)))
}

/// The nanoseconds of an interval that follow the warm-up.
fn measured(run: &Run, from: Time, to: Time) -> u64 {
    to.since(from.max(run.windows.of(Phase::Always)[0].start)).as_nanos()
}

/// Returns a scenario in which Partita sends no requests of its own, which would end the measurement.
fn without_own_requests(file: &Json) -> Json {
    let mut file = file.clone();
    file["final_reads"] = json!(false);
    file["hypothesis"] = json!({ "always": [{ "availability": { "at_least": 0 } }] });
    file
}

/// Whether `busy` may have observed a part of the run, which is then busier than the whole. A doubt replaces those words.
fn is_of_stretch(check: &Check) -> bool {
    check.name.starts_with("busy")
        && ["busiest stretch", "The verdict depends on"].iter().any(|it| check.explanation.contains(it))
}

#[test]
fn a_figure_equals_what_the_expectation_of_its_name_observes() {
    for_all(|file| {
        let (mut file, mut expectations, mut figures) = (file.clone(), Vec::new(), Vec::new());
        let of_services = [
            ("busy", "busy", json!({ "at_most": 1, "each": false })),
            ("waiting", "most_waiting", json!({ "at_most": 0 })),
            ("waited", "waited", json!({ "at_most": "1h" })),
            ("wasted", "wasted", json!({ "at_most": 1 })),
            ("availability", "availability", json!({ "at_least": 0 })),
        ];
        let of_clients = [
            ("attempts", "attempts_per_operation", json!({ "at_most": 9 })),
            ("degraded", "degraded", json!({ "at_most": 1 })),
        ];
        let kinds = [
            ("services", &of_services[..], Subject::Service as fn(_) -> _),
            ("clients", &of_clients, Subject::Client),
        ];
        for (part, measures, subject) in kinds {
            for (name, _) in members(&mut file[part]) {
                for (expectation, figure, limit) in measures {
                    expectations.push(json!({ "of": name, *expectation: limit }));
                    figures.push((*figure, subject(name.clone())));
                }
            }
        }
        file["hypothesis"] = json!({ "always": expectations });
        let run = run(&file);
        for (check, (name, subject)) in run.checks.iter().zip(figures) {
            if check.observed == "nothing" || waits_for_stuck_call(check) {
                continue;
            }

            let observed = check.observed.split(' ').next().expect("a value");
            let number = || observed.trim_end_matches('%').parse::<f64>().expect("a number");
            let is_equal = match figure(&run, name, &subject) {
                Quantity::Count(count) => observed == count.to_string(),
                Quantity::Time(span) => observed == span.to_string(),
                Quantity::Share(parts) if is_of_stretch(check) => number() + 0.01 >= parts as f64 / 1e7,
                Quantity::Share(parts) if observed.ends_with('%') => {
                    parts <= 1_000_000_000 && (number() - parts as f64 / 1e7).abs() <= 0.01
                }
                Quantity::Share(parts) => (number() - parts as f64 / 1e9).abs() <= 0.01,
                _ => false,
            };
            assert!(is_equal, "{:?}\n{check:#?}", figure(&run, name, &subject));
        }
        true
    });
}

#[test]
fn hits_equal_the_figures_and_each_judges_the_busiest_replica() {
    for_all(|file| {
        let mut file = file.clone();
        file["hypothesis"] =
            json!({ "always": [{ "hits": { "at_least": 0 } }, { "busy": { "at_most": 0, "each": true } }] });
        let run = run(&file);
        let total = |name: &str| -> u64 {
            let counts = run.figures.iter().filter(|figure| figure.name == name);
            counts.map(|figure| if let Quantity::Count(count) = figure.quantity { count } else { 0 }).sum()
        };
        let (hits, reads) = (total("cache_hits"), total("cache_hits") + total("cache_misses"));
        let percent = |check: usize| run.checks[check].observed.trim_end_matches('%').parse::<f64>().unwrap_or(0.0);
        assert_eq!(run.checks[0].finding.judged, Some(reads));
        assert!((percent(0) - hits as f64 * 100.0 / reads.max(1) as f64).abs() <= 0.01, "{hits} of {reads}");
        let busiest = run.facts.replica_loads.iter().filter_map(|load| load.busy_share()).max().unwrap_or(0);
        let excess = percent(1) - busiest as f64 / 1e7;
        assert!(excess >= -0.01 && (excess <= 0.01 || is_of_stretch(&run.checks[1])), "{busiest}");
        reads > 0 || busiest > 0
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn figures_do_not_depend_on_what_a_run_keeps_and_no_share_exceeds_one() {
    for_all(|file| {
        let file = expecting(file, json!([{ "availability": { "at_least": 0 } }]));
        let (scenario, kept) = (read(&file), traced(&file));
        assert_eq!(scenario.measure(scenario.seed).expect("a run").figures, kept.figures);
        for figure in
            kept.figures.iter().filter(|figure| FigureSpec::unit_of(figure.name) != Some(FigureUnit::Number))
        {
            assert!(!matches!(figure.quantity, Quantity::Share(1_000_000_001..)), "{figure:?}");
        }
        true
    });
}

#[test]
fn every_figure_and_every_declared_count_has_a_row_in_the_catalogue() {
    for_all(|file| {
        for figure in &shared(file).figures {
            assert!(FigureSpec::all().any(|row| row.describes(figure)), "no row describes {figure:?}");
        }
        for count in read(file).services().flat_map(|(_, service)| &service.declaration().counts) {
            assert!(FigureSpec::named(count).is_some(), "{count} has no row");
        }
        true
    });
}

/// Each computation takes 2 ms and ends with a record, so the trace tells when cores were busy.
#[test]
fn busy_time_equals_the_work_that_was_done() {
    const WORK: Span = Span::from_millis(2);
    for_all(|file| {
        let mut file = without_own_requests(&healthy(file));
        for (_, service) in members(&mut file["services"]) {
            super::remove(service, &["host"]);
            // A probe without work would take a core for no time.
            each_with(service, "period", &mut |probe| {
                probe["steps"].as_array_mut().expect("steps").insert(0, json!({ "work": 0 }));
            });
            // A killed process leaves its work unfinished.
            each_with(service, "liveness", &mut |health| health["liveness"]["failure_threshold"] = json!(1_000));
            each_with(service, "per", &mut |step| super::remove(step, &["per"]));
            each_with(service, "work", &mut |step| step["work"] = json!(WORK.to_string()));
            each_with(service, "apply", &mut |store| store["apply"] = json!(WORK.to_string()));
            // A computation that begins after its deadline is skipped, and has a record too.
            service.get_mut("handler").into_iter().for_each(|handler| handler["deadlines"] = json!("ignore"));
        }
        let run = traced(&file);
        for load in &run.facts.replica_loads {
            let facts = run.trace.records().iter().map(|record| record.fact);
            let ends =
                facts.filter(|fact| fact.tag == Tag::WorkDone as u8 && fact.a == load.node.0).map(|fact| fact.time);
            let work_in = |part: fn(&Run, Time, Time) -> u64| {
                let work = |end: Time| part(&run, Time::from_nanos(end.as_nanos() - WORK.as_nanos()), end);

                // A computation that is still running at the end of the run has no record. Each replica has one core.
                let recorded: u64 = ends.clone().map(work).sum();
                recorded..=recorded + work(run.simulated)
            };
            let (of_load, of_run, busy) = (work_in(under_load), work_in(measured), load.busy.as_nanos());

            // The work after the load counts either wholly or not at all. The trace lacks that of the epilogue.
            let has_later_work = run.facts.epilogue_events > 0 && busy >= *of_run.start();

            // Probes go on after the last work of the load, where the measurement ends.
            let service = run.homes[load.node.0 as usize].service.as_ref();
            let is_probed = service.is_some_and(|name| file["services"][name]["handler"].get("health").is_some());
            let ends_among_probes = is_probed && (*of_load.start()..=*of_run.end()).contains(&busy);
            assert!(
                of_load.contains(&busy) || of_run.contains(&busy) || has_later_work || ends_among_probes,
                "{}: {busy} against {of_load:?} or {of_run:?}",
                run.name(load.node),
            );
        }
        run.facts.replica_loads.iter().any(|load| !load.busy.is_zero())
    });
}

/// The charts come from the lengths of the lines, and the figure from the single waits.
#[test]
fn the_integral_of_a_line_equals_the_sum_of_its_waits() {
    for_all(|file| {
        let (run, mut has_waited) = (traced(&without_own_requests(file)), false);
        for service in file["services"].as_object().expect("services").keys() {
            let lines = ["waiting", "waiting_for_core", "waiting_for_processor", "waiting_for_place", "messages"];
            let is_source = |other: &Json| other["handler"]["from"]["queue"] == *service;
            let is_unread_queue = file["services"][service].get("queue").is_some()
                && !file["services"].as_object().expect("services").values().any(is_source);
            let part = if is_unread_queue { under_load } else { measured };

            let mut integral = 0;
            for gauge in run.records.gauges.iter().filter(|gauge| gauge.of == *service && lines.contains(&gauge.name))
            {
                let ends = gauge.steps.iter().skip(1).map(|&(at, _)| at).chain([run.simulated]);
                integral += gauge
                    .steps
                    .iter()
                    .zip(ends)
                    .map(|(&(at, length), end)| length * part(&run, at, end))
                    .sum::<u64>();
            }

            // The charts lack the waits of the epilogue.
            let expected =
                integral..=if run.facts.epilogue_events > 0 && !is_unread_queue { u64::MAX } else { integral };
            let sum = figure(&run, "total_waiting_time", &Subject::Service(service.clone()));
            let is_expected = matches!(sum, Quantity::Time(sum) if expected.contains(&sum.as_nanos()));
            assert!(is_expected, "{service}: {sum:?} against {expected:?}");
            has_waited |= integral > 0;
        }
        has_waited
    });
}

#[test]
fn attempts_are_those_of_the_list_of_calls() {
    for_all(|file| {
        let mut file = without_own_requests(file);
        let names: Vec<String> = members(&mut file["services"]).map(|(name, _)| name.clone()).collect();
        let always: Vec<_> =
            names.iter().map(|name| json!({ "of": name, "attempts": { "at_most": 1000 } })).collect();
        file["hypothesis"] = json!({ "always": always });
        let run = traced(&file);

        // The list lacks the attempts of the epilogue.
        if run.facts.epilogue_events > 0 {
            return false;
        }
        for (name, check) in names.iter().zip(&run.checks) {
            let is_replica = |node: NodeId| run.homes[node.0 as usize].service.as_ref() == Some(name);
            let is_poll = |call: &Exchange| {
                call.asked.0.is_of_worker()
                    || call.asked.0.key() == Some(Key::PROBE)
                    || matches!(call.ended, Some((_, Ok(Reply::Message(_)))))
            };
            let (mut firsts, mut sent, mut operations) = (std::collections::BTreeMap::new(), 0, 0);
            for (number, call) in
                run.records.exchanges.iter().enumerate().filter(|(_, call)| is_replica(call.callee) && !is_poll(call))
            {
                let (first, made) =
                    *firsts.entry(call.asked.1.idempotency.ok_or(number)).or_insert((number, call.made));
                let counts = measured(&run, made, made + Span::from_nanos(1));
                (sent, operations) = (sent + counts, operations + counts * u64::from(first == number));
            }
            if operations > 0 {
                let requests = if sent == 1 { "request was" } else { "requests were" };
                let noun = if operations == 1 { "operation" } else { "operations" };
                let count = format!("{sent} {requests} sent for {operations} {noun}.");
                assert!(check.explanation.starts_with(&count), "{count}\n{}", check.explanation);
            }
        }
        true
    });
}
