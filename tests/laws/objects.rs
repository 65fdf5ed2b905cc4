//! Laws of objects: exports agree with their run, and no write is lost without a reason.

use std::collections::{BTreeMap, BTreeSet};

use partita::host::Value;
use partita::load::History;
use partita_check::{Budget, Class, Consistency, Consistent, Verdict, linearizable_as_asked};
use partita_import::{Nil, ObjectKind};
use partita_report::{history_edn, history_edn_of, history_lines, history_lines_of};
use serde_json::json;

use super::{expecting, for_all, read, run};

/// An export judges all clients of a store together, so the law is about stores that clients reach through one service. An
/// application exports a history for each of its data checks.
#[test]
fn an_export_never_contradicts_its_run() {
    for_all(|file| {
        let has_logs = file.to_string().contains("\"append\"");
        let models =
            [Consistency::Linearizable, Consistency::Sequential, Consistency::Causal, Consistency::ReadAtomic];
        let model = models[if has_logs { 0 } else { file["seed"].as_u64().expect("a seed") as usize % models.len() }];
        let file = expecting(file, json!([model.name()]));
        let (scenario, run) = (read(&file), run(&file));
        let mut services: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
        for (service, store) in scenario.stores_of_clients() {
            services.entry(store).or_default().insert(service);
        }
        let verdicts = run.checks.iter().filter(|check| check.name.starts_with(model.name()));
        let verdict = verdicts.map(|check| check.verdict).reduce(Verdict::and).expect("a check");
        let is_application = scenario.has_partial_history();
        if verdict == Verdict::Inconclusive || !is_application && services.values().any(|services| services.len() > 1)
        {
            return false;
        }
        // `partita history` judges one kind of object at a time.
        let (kind, own) = if has_logs { (ObjectKind::Log, "append") } else { (ObjectKind::Register, "write") };
        let histories = run.judged_histories.iter().map(|(.., history)| history).chain([run.history()]);
        let mut operations = histories.flat_map(|history| &history.operations);
        if operations.any(|operation| !["read", own].contains(&operation.request.kind())) {
            return false;
        }
        let of_checks = |write: fn(&History) -> String| -> Vec<_> {
            run.judged_histories.iter().map(|(.., history)| write(history)).collect()
        };
        let exports = match is_application {
            true => [of_checks(history_lines), of_checks(history_edn)],
            false => [vec![history_lines_of(&scenario, &run)], vec![history_edn_of(&scenario, &run)]],
        };
        for texts in exports {
            let judge = |text: &String| {
                let history =
                    partita_import::read(text.as_bytes(), None, kind, Nil::Value).expect("a history").history;
                match has_logs {
                    true => linearizable_as_asked(&history, Budget::default()).into(),
                    false => model.judge(&Value::Nil, &history, Budget::default()),
                }
            };
            let judged: Vec<Consistent> = texts.iter().map(judge).collect();
            if let Some(Consistent::No { explanation, .. }) =
                judged.iter().find(|it| matches!(it, Consistent::No { .. }))
            {
                assert_ne!(verdict, Verdict::Holds, "{model:?}: {explanation}");
            } else if judged.iter().all(|it| matches!(it, Consistent::Yes(_))) {
                // An export is net of compensations, so only the run sees a read of what was compensated.
                let is_of_undo = run.checks.iter().any(|it| it.anomaly.as_deref() == Some("compensated element"));
                assert!(verdict == Verdict::Holds || is_of_undo, "{model:?}");
            }
        }
        true
    });
}

#[test]
fn every_lost_or_doubled_write_has_a_reason() {
    const REASONS: [&str; 14] = [
        "Its disk is not `persistent`",
        "The primary's disk lost",
        "and was then killed by",
        "It was stored at",
        "A failover discarded",
        "A saga sent a compensation",
        "sent the older value",
        "No write reached",
        "never reached",
        "never acknowledged there",
        "No store acknowledged it",
        "applies every copy",
        "It began in",
        "was never completed",
    ];
    for_all(|file| {
        let run = run(&expecting(file, json!(["lost_writes", "doubled"])));
        for check in run.checks.iter().filter(|check| check.verdict == Verdict::Refuted(Class::Safety)) {
            assert!(REASONS.iter().any(|reason| check.explanation.contains(reason)), "{}", check.explanation);
            assert!(!check.explanation.contains("hides_objects"), "{}", check.explanation);
        }
        run.checks.iter().any(|check| check.verdict != Verdict::Inconclusive)
    });
}
