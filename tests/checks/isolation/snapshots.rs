//! Histories of an ideal store with snapshots, and of one that makes a single mistake. They have no times, so that nothing but
//! what was read tells the order of its transactions.

use std::collections::BTreeMap;

use partita::host::Key;
use partita_check::transactions::{Fate, MicroOperation, Transaction, TransactionHistory};
use partita_kernel::{Draw, SplitMix64, Time};

/// What is asked of the store.
#[derive(Clone, Copy, Debug)]
pub struct Workload {
    pub transactions: usize,
    pub sessions: u64,
    pub registers: u64,
    /// How many transactions run at a time, at most.
    pub at_once: usize,
    /// Whether a few of the registers are asked for most of the time.
    pub is_skewed: bool,
    /// Whether the history tells which transactions are of one session.
    pub tells_sessions: bool,
}

/// What goes wrong, once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mistake {
    /// A transaction overwrites what it has not seen.
    LostUpdate,
    /// Two readers see two transactions in two orders.
    LongFork,
}

/// What a register holds.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Held {
    value: i64,
    /// The number of the commit that wrote it.
    commit: usize,
    /// What that transaction had read there before, if it had.
    updates: Option<Option<i64>>,
}

/// The registers that were written.
type State = BTreeMap<Key, Held>;

struct Open {
    /// How many had committed when it began.
    began: usize,
    operations: Vec<MicroOperation>,
}

impl Open {
    /// What it read of a register before it wrote there, if it did.
    fn updates(&self, key: Key) -> Option<Option<i64>> {
        match self.operations.iter().find(|operation| operation.key() == key) {
            Some(MicroOperation::ReadRegister { found, .. }) => Some(*found),
            _ => None,
        }
    }
}

struct Store {
    draws: SplitMix64,
    /// The state after each commit.
    states: Vec<State>,
    values: i64,
}

impl Store {
    fn key(&mut self, workload: &Workload) -> Key {
        let draws = if workload.is_skewed { 3 } else { 1 };
        Key((0..draws).map(|_| self.draws.below(workload.registers)).min().unwrap_or_default())
    }

    fn latest(&self) -> &State {
        &self.states[self.states.len() - 1]
    }

    /// One to five reads and writes of the latest snapshot.
    fn begin(&mut self, workload: &Workload) -> Open {
        let mut view: BTreeMap<Key, i64> = self.latest().iter().map(|(&key, held)| (key, held.value)).collect();
        let mut operations = Vec::new();
        for _ in 0..self.draws.in_range(1..=5) {
            let key = self.key(workload);
            if self.draws.below(2) == 0 {
                operations.push(MicroOperation::ReadRegister { key, found: view.get(&key).copied() });
            } else {
                self.values += 1;
                view.insert(key, self.values);
                operations.push(MicroOperation::Write { key, value: self.values });
            }
        }
        Open { began: self.states.len(), operations }
    }

    /// The first to commit wins: false if another transaction has written one of the registers meanwhile.
    fn commit(&mut self, open: &Open, is_careless: bool) -> bool {
        let (mut state, commit) = (self.latest().clone(), self.states.len());
        for operation in &open.operations {
            let Some(value) = operation.written() else { continue };
            let key = operation.key();
            let before = state.insert(key, Held { value, commit, updates: open.updates(key) });
            if before.is_some_and(|before| (open.began..commit).contains(&before.commit)) && !is_careless {
                return false;
            }
        }
        self.states.push(state);
        true
    }

    /// Whether a transaction updates what another one has updated meanwhile.
    fn would_lose(&self, open: &Open) -> bool {
        let mut written = open.operations.iter().filter(|operation| operation.written().is_some());
        written.any(|operation| {
            let latest = self.latest().get(&operation.key()).and_then(|held| held.updates);
            latest.is_some() && latest == open.updates(operation.key())
        })
    }

    /// What two readers find of registers that two commits in succession have updated, each with one of the updates alone.
    fn long_fork(&self) -> Option<[Vec<MicroOperation>; 2]> {
        let found = |key: Key, state: &State| state.get(&key).map(|held| held.value);
        let updated = |one: &State, next: &State| -> Vec<Key> {
            let is_updated =
                |&(key, held): &(&Key, &Held)| one.get(key) != Some(held) && held.updates == Some(found(*key, one));
            next.iter().filter(is_updated).map(|(&key, _)| key).collect()
        };
        self.states.windows(3).find_map(|states| {
            let (first, second) = (updated(&states[0], &states[1]), updated(&states[1], &states[2]));
            let &a = first.iter().find(|key| !second.contains(key))?;
            let &b = second.iter().find(|key| !first.contains(key))?;
            let read =
                |key: Key, state: usize| MicroOperation::ReadRegister { key, found: found(key, &states[state]) };
            Some([vec![read(a, 1), read(b, 1)], vec![read(a, 0), read(b, 2)]])
        })
    }
}

/// What a store with snapshots answers that makes this mistake, or none; `None` if there was no occasion for it.
pub fn snapshots(seed: u64, workload: &Workload, mistake: Option<Mistake>) -> Option<TransactionHistory> {
    let mut store = Store { draws: SplitMix64::new(seed), states: vec![State::new()], values: 0 };
    let mut open: Vec<Option<Open>> = (0..workload.sessions).map(|_| None).collect();
    let mut done: Vec<(u64, Vec<MicroOperation>)> = Vec::new();
    let mut is_made = mistake.is_none();
    while done.len() < workload.transactions {
        let session = store.draws.below(workload.sessions);
        let at_once = open.iter().flatten().count();
        let place = &mut open[session as usize];
        match place.take() {
            None if at_once < workload.at_once => *place = Some(store.begin(workload)),
            None => {}
            Some(ended) => {
                let is_careless = !is_made && mistake == Some(Mistake::LostUpdate) && store.would_lose(&ended);
                is_made |= is_careless;
                if store.commit(&ended, is_careless) {
                    done.push((session, ended.operations));
                }
            }
        }
    }
    if mistake == Some(Mistake::LongFork) {
        let fork = store.long_fork();
        is_made = fork.is_some();
        done.extend((workload.sessions..).zip(fork.into_iter().flatten()));
    }
    // One session after the other: the order in the history tells nothing of that in the store.
    done.sort_by_key(|&(session, _)| session);
    let transaction = |(number, (session, operations))| Transaction {
        name: format!("T{number}"),
        session: if workload.tells_sessions { session } else { number as u64 },
        invoked: Time::ZERO,
        completed: Time::MAX,
        fate: Fate::Committed,
        operations,
    };
    let transactions = done.into_iter().enumerate().map(transaction).collect();
    is_made.then(|| TransactionHistory::new(transactions).expect("registers only"))
}
