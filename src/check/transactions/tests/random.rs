//! Tests with random histories: answers match the oracle, correct histories pass, and planted anomalies are found.

use proptest::prelude::*;

use super::dependencies::Dependencies;
use super::oracle::{Oracle, perform};
use super::visible::is_atomic;
use super::weak::{is_read_committed, is_read_uncommitted};
use super::*;
use crate::testing::cases;

/// A transaction to be drawn.
#[derive(Clone, Debug)]
struct Draw {
    /// Reads (true) and writes of one of two objects.
    operations: Vec<(bool, bool)>,
    session: u64,
    from: u64,
    length: u64,
    /// A number below ten that selects the fate: aborted, unknown, or otherwise committed.
    fate: u8,
    /// Whether a transaction that did not commit takes effect.
    leaks: bool,
    /// The age of the snapshot of each of the two objects, in transactions.
    age: (usize, usize),
}

fn draw(operations: std::ops::Range<usize>) -> impl Strategy<Value = Draw> {
    let age = || prop_oneof![3 => Just(0usize), 2 => 1usize..4];
    let operations = prop::collection::vec(any::<(bool, bool)>(), operations);
    let ages = (age(), age(), prop::bool::weighted(0.6)).prop_map(|(a, b, same)| (a, if same { a } else { b }));
    (operations, 0u64..3, 0u64..8, 0u64..5, 0u8..10, prop::bool::weighted(0.3), ages).prop_map(
        |(operations, session, from, length, fate, leaks, age)| Draw {
            operations,
            session,
            from,
            length,
            fate,
            leaks,
            age,
        },
    )
}

/// Simulates a faulty store that reads old snapshots and loses writes. `lists` says which of the two objects are
/// lists.
fn run(draws: &[Draw], lists: (bool, bool), unique: bool) -> TransactionHistory {
    let (mut states, mut written) = (vec![BTreeMap::<Key, Vec<i64>>::new()], 0);
    let mut transactions = Vec::new();
    for (number, draw) in draws.iter().enumerate() {
        let fate = match draw.fate {
            0 => Fate::Aborted,
            1 | 2 => Fate::Unknown,
            _ => Fate::Committed,
        };
        let at = |key: bool| states.len().saturating_sub(1 + if key { draw.age.1 } else { draw.age.0 });
        let mut view = BTreeMap::new();
        for key in [false, true] {
            view.insert(Key(key.into()), states[at(key)].get(&Key(key.into())).cloned().unwrap_or_default());
        }
        let mut state = states[states.len() - 1].clone();
        let mut operations = Vec::new();
        for &(is_read, which) in &draw.operations {
            let (key, is_list) = (Key(which.into()), if which { lists.1 } else { lists.0 });
            written = if unique { written + 1 } else { (written + 1) % 4 };
            let operation = match (is_read, is_list) {
                (false, true) => MicroOperation::Append { key, element: written },
                (false, false) => MicroOperation::Write { key, value: written },
                (true, true) => MicroOperation::ReadList { key, found: view[&key].clone() },
                (true, false) => MicroOperation::ReadRegister { key, found: view[&key].first().copied() },
            };
            perform(&mut view, &operation);
            if !is_read {
                perform(&mut state, &operation);
            }
            operations.push(operation);
        }
        if fate == Fate::Committed || draw.leaks {
            states.push(state);
        }
        transactions.push(Transaction {
            name: format!("t{number}"),
            session: draw.session,
            invoked: Time::from_nanos(draw.from),
            completed: Time::from_nanos(draw.from + draw.length),
            fate,
            operations,
        });
    }
    TransactionHistory::new(transactions).expect("each object of one type")
}

/// A corrupted read: its transaction, its position, and the kind of corruption.
type Lie = (usize, usize, usize);

fn lies() -> impl Strategy<Value = Vec<Lie>> {
    prop::collection::vec((0usize..8, 0usize..8, 0usize..60), 0..3)
}

/// As [`run`], but some reads return impossible results, with values reordered, dropped or added.
fn run_with_lies(draws: &[Draw], lists: (bool, bool), unique: bool, lies: &[Lie]) -> TransactionHistory {
    let mut transactions = run(draws, lists, unique).transactions().to_vec();
    let written: Vec<(Key, i64)> = transactions
        .iter()
        .flat_map(|transaction| &transaction.operations)
        .filter_map(|operation| Some((operation.key(), operation.written()?)))
        .collect();
    for &(transaction, read, lie) in lies {
        let place = transaction % transactions.len();
        let reads = transactions[place].operations.iter_mut().filter(|operation| operation.written().is_none());
        let mut reads: Vec<_> = reads.collect();
        let count = reads.len().max(1);
        let Some(operation) = reads.get_mut(read % count) else { continue };
        let key = operation.key();
        let mut values = written.iter().filter(|(of, _)| *of == key).map(|&(_, value)| value);
        let value = values.nth(lie / 5 % 4);
        match operation {
            MicroOperation::ReadRegister { found, .. } => *found = value,
            MicroOperation::ReadList { found, .. } => {
                let at = lie / 20 % (found.len() + 1);
                match (lie % 5, value) {
                    (0, _) if at < found.len() => drop(found.remove(at)),
                    (1, _) if at < found.len() => found.swap(0, at),
                    (2, Some(value)) => found.insert(at, value),
                    (3, _) => found.truncate(at),
                    (_, Some(value)) if !found.contains(&value) => found.push(value),
                    _ => (),
                }
            }
            _ => unreachable!("a read"),
        }
    }
    TransactionHistory::new(transactions).expect("as before")
}

/// Lets each transaction take effect at an instant within its time; up to `overlap` of them run at once.
fn in_time(draws: &[Draw], overlap: u64) -> Vec<Draw> {
    let reach = |random: u64| 2 * (random % (overlap + 1));
    let in_time = |(number, draw): (u64, &Draw)| Draw {
        length: reach(draw.from) + reach(draw.length),
        from: 2 * (overlap + number) - reach(draw.from),
        leaks: draw.leaks && draw.fate != 0,
        ..draw.clone()
    };
    (0..).zip(draws).map(in_time).collect()
}

/// Returns the history of a correct store, which executes each transaction atomically at an instant within its
/// interval.
fn atomic(draws: &[Draw], lists: (bool, bool), overlap: u64) -> TransactionHistory {
    let alone = |(number, draw): (u64, Draw)| Draw { age: (0, 0), session: 100 + number, ..draw };
    let draws: Vec<Draw> = (0..).zip(in_time(draws, overlap)).map(alone).collect();
    run(&draws, lists, true)
}

const STRICT: Level = Level { isolation: IsolationLevel::Serializable, order: Order::Realtime };

/// Converts the oracle's result to an answer.
const fn exact(holds: bool) -> Answer {
    if holds { Answer::Holds } else { Answer::Refuted }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(400), ..ProptestConfig::default() })]

    #[test]
    fn small_histories_are_judged_exactly(
        draws in prop::collection::vec(draw(1..5), 1..6), lists: (bool, bool), unique in prop::bool::weighted(0.8), lies in lies()
    ) {
        let history = run_with_lies(&draws, lists, unique, &lies);
        let isolation = check(&history, Budget::default());
        for order in Order::ALL {
            for (is_serial, name) in [(true, IsolationLevel::Serializable), (false, IsolationLevel::SnapshotIsolation)] {
                let level = Level { isolation: name, order };
                let expected = exact(Oracle::explains(&history, is_serial, order));
                prop_assert_eq!(isolation.answer(level), expected, "{}:\n{}{:?}", level, text(&history), isolation);
            }

            let (uncommitted, committed) = (is_read_uncommitted(&history, order), is_read_committed(&history, order));
            for (name, holds) in [(IsolationLevel::ReadUncommitted, uncommitted), (IsolationLevel::ReadCommitted, committed)] {
                let level = Level { isolation: name, order };
                let answer = isolation.answer(level);
                // If a value is written twice, its reads are ambiguous and the answer may be unknown.
                if unique || answer != Answer::Unknown {
                    prop_assert_eq!(answer, exact(holds), "{}:\n{}{:?}", level, text(&history), isolation);
                }
            }
        }
    }

    #[test]
    fn the_search_alone_is_exact(
        draws in prop::collection::vec(draw(1..4), 1..6), lists: (bool, bool), unique in prop::bool::weighted(0.5)
    ) {
        let history = run(&draws, lists, unique);
        let objects = objects::objects(&history);
        let anomalies = direct::direct(&history, &objects);
        prop_assume!(anomalies.iter().all(|anomaly| anomaly.kind != AnomalyKind::Internal));
        let plans = Plans::new(&history, &objects, &objects::took_effect(&history, &objects));
        for (order, execution) in Order::ALL.into_iter().flat_map(|order| Execution::ALL.map(|it| (order, it))) {
            let found = search::search(&history, &plans, execution, order, &mut Budget::default());
            let expected = Oracle::explains(&history, execution == Execution::Serial, order);
            prop_assert_eq!(found, Some(expected), "{:?} {:?}: {:#?}", execution, order, history);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(200), ..ProptestConfig::default() })]

    #[test]
    fn small_histories_of_models_of_visibility_are_judged_exactly(
        draws in prop::collection::vec(draw(1..5), 1..6), lists: (bool, bool), lies in lies()
    ) {
        let history = run_with_lies(&draws, lists, true, &lies);
        let isolation = check(&history, Budget::default());
        for (model, is_causal) in [(Criterion::ReadAtomic, false), (Criterion::Causal, true)] {
            let expected = exact(is_atomic(&history, is_causal));
            prop_assert_eq!(isolation.answer(model), expected, "{}:\n{}{:?}", model, text(&history), isolation);
        }
        // If a criterion holds, so must every criterion that it implies.
        for (one, other) in Criterion::all().flat_map(|one| Criterion::all().map(move |other| (one, other))) {
            let [stronger, weaker] = [one, other].map(|criterion| isolation.answer(criterion));
            let is_possible = !one.implies(other) || stronger != Answer::Holds || weaker == Answer::Holds;
            prop_assert!(is_possible, "{} but not {}:\n{}{:?}", one, other, text(&history), isolation);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: cases(30), ..ProptestConfig::default() })]

    #[test]
    fn an_atomic_store_shows_no_anomaly(
        draws in prop::collection::vec(draw(1..5), 0..120), lists: (bool, bool), overlap in 0u64..6
    ) {
        let isolation = check(&atomic(&draws, lists, overlap), Budget::default());
        prop_assert_eq!(&isolation.anomalies, &[]);
        prop_assert_eq!(isolation.answer(STRICT), Answer::Holds);
    }

    #[test]
    fn lists_are_judged_whatever_the_budget(
        draws in prop::collection::vec(draw(1..5), 0..40), overlap in 0u64..6, old in prop::collection::vec(0usize..40, 0..4)
    ) {
        // Most transactions read the current state, and some an older one.
        let see = |(number, draw): (usize, Draw)| {
            Draw { age: if old.contains(&number) { draw.age } else { (0, 0) }, session: draw.session % 7, ..draw }
        };
        let draws: Vec<Draw> = in_time(&draws, overlap).into_iter().enumerate().map(see).collect();
        let history = run(&draws, (true, true), true);
        let none = Budget { steps: 0, entries: 0, ..Budget::default() };
        for isolation in [check(&history, Budget::default()), check(&history, none)] {
            prop_assume!(isolation.anomalies.iter().all(|anomaly| !anomaly.edges.is_empty()));
            for order in Order::ALL {
                let dependencies = Dependencies::new(&history, order);
                let levels = IsolationLevel::ALL.map(|isolation| {
                    (Criterion::from(Level { isolation, order }), dependencies.allow(isolation))
                });
                let models = [(Criterion::ReadAtomic, false), (Criterion::Causal, true)]
                    .map(|(model, is_causal)| (model, Some(dependencies.are_visible(is_causal))));
                let models = models.into_iter().filter(|_| order == Order::Session);
                for (criterion, expected) in levels.into_iter().chain(models) {
                    let answer = isolation.answer(criterion);
                    let is_right = expected.is_none_or(|expected| answer == exact(expected));
                    prop_assert!(is_right, "{}: {:?}\n{}{:?}", criterion, answer, text(&history), isolation);
                }
            }
        }
    }

    #[test]
    fn a_planted_stale_read_is_found(
        draws in prop::collection::vec(draw(1..5), 100), is_list: bool, victim in 0usize..100
    ) {
        // Avoid unknown fates: missing a write is an anomaly only if the write certainly happened.
        let certain = |draw: &Draw| Draw { fate: if draw.fate == 0 { 0 } else { 9 }, ..draw.clone() };
        let draws: Vec<Draw> = draws.iter().map(certain).collect();
        let mut transactions = atomic(&draws, (is_list, is_list), 0).transactions().to_vec();
        let element = |found: &MicroOperation| match found {
            MicroOperation::ReadList { found, .. } => found.last().copied(),
            MicroOperation::ReadRegister { found, .. } => *found,
            _ => None,
        };
        let is_victim = |transaction: &Transaction| {
            matches!(transaction.operations[..], [ref read] if element(read).is_some())
        };
        let places = (0..transactions.len()).cycle().skip(victim).take(transactions.len());
        let place = places.clone().find(|&place| is_victim(&transactions[place]));
        prop_assume!(place.is_some());
        let place = place.unwrap_or_default();
        match &mut transactions[place].operations[0] {
            MicroOperation::ReadList { found, .. } => drop(found.pop()),
            MicroOperation::ReadRegister { found, .. } => *found = None,
            _ => unreachable!("a victim reads"),
        }
        let history = TransactionHistory::new(transactions).expect("as before");
        let isolation = check(&history, Budget::default());
        prop_assert_eq!(isolation.answer(STRICT), Answer::Refuted);
        let named = isolation.anomalies.iter().any(|anomaly| anomaly.transactions.contains(&place));
        prop_assert!(named, "{:#?}", isolation);
    }
}
