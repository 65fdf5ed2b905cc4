//! Tests of the cost of the search for an execution, and of its answers without a budget.

use super::*;

/// Transactions that each read one of a few registers and write it, one after the other.
fn updates(transactions: usize, registers: usize) -> TransactionHistory {
    let update = |number: usize| {
        let (key, from) = (Key((number % registers) as u64), Time::from_nanos(2 * number as u64));
        let found = number.checked_sub(registers).map(|before| before as i64);
        let operations =
            vec![MicroOperation::ReadRegister { key, found }, MicroOperation::Write { key, value: number as i64 }];
        let (name, completed) = (format!("t{number}"), from + partita_kernel::Span::from_nanos(1));
        Transaction { name, session: 0, invoked: from, completed, fate: Fate::Committed, operations }
    };
    TransactionHistory::new((0..transactions).map(update).collect()).expect("registers")
}

/// Like `updates`, but with blind writes, and with a final read of each register.
fn blind_writes(transactions: usize, registers: usize) -> TransactionHistory {
    let mut all = updates(transactions, registers).transactions().to_vec();
    let read = |operation: &MicroOperation| matches!(operation, MicroOperation::ReadRegister { .. });
    let (rest, last) = all.split_at_mut(transactions - registers);
    rest.iter_mut().for_each(|transaction| transaction.operations.retain(|operation| !read(operation)));
    last.iter_mut().for_each(|transaction| transaction.operations.retain(read));
    TransactionHistory::new(all).expect("registers")
}

#[test]
fn few_registers_take_work_and_memory_in_proportion_to_the_history() {
    for make in [updates, blind_writes] {
        for registers in [1, 7] {
            for transactions in [500, 5_000] {
                let history = make(transactions, registers);
                let size = transactions as u64;
                let budget = Budget { steps: 200 * size, entries: size, ..Budget::default() };
                let answer = check(&history, budget).answer(Level::STRICT_SERIALIZABLE);
                assert_eq!(answer, Answer::Holds, "{transactions} transactions on {registers}");
                let objects = objects::objects(&history);
                let graph = graph::graph(&history, &objects, &objects::took_effect(&history, &objects));
                assert!(graph.edges.edge_count() <= 6 * transactions, "{}", graph.edges.edge_count());
            }
        }
    }
}

#[test]
fn a_cancelled_check_answers_what_needs_no_search() {
    static CANCELLED: std::sync::atomic::AtomicBool = std::sync::atomic::AtomicBool::new(true);
    let budget = Budget { cancelled: Some(&CANCELLED), ..Budget::default() };
    let answer = |text: &str, level| check(&history(text), budget).answer(level);
    assert_eq!(answer("y=1\ny:1", Level::STRICT_SERIALIZABLE), Answer::Unknown);
    // Questions that need no search are still answered.
    assert_eq!(answer("y=1\ny:1", Level::READ_COMMITTED), Answer::Holds);
    assert_eq!(answer("fail y=1\ny:1", Level::READ_COMMITTED), Answer::Refuted);
}
