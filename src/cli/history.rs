//! `partita history`: judges histories that were recorded elsewhere.
//!
//! The shared pool waits for each job that it has started, because jobs borrow from their caller. `partita history`
//! has to keep its time limit even if reading a file blocks, so it abandons late threads.

mod contract;
mod delay;
mod found;
mod isolation;
mod judged;
mod page;
mod told;
mod vacuity;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum};
use serde_json::{Value as Json, json};

use partita_check::transactions::{Criterion, Level};
use partita_check::{
    Budget, Consistency, Consistent, Counter, FencedLock, GrowOnly, Guarantees, KeyValue, Linearizability, Model,
    MultiRegister, Prefix, QueueAnomaly, QueueModel, Refutation, Register,
};
use partita_host::Value;
use partita_import::{Format, Imported, Nil, ObjectKind, Words};
use partita_kernel::Gather;
use partita_load::History;

use super::destinations::{self, Destination};
use super::output::{CommandError, CommandResult, Output};
use super::{inputs, writing};
use contract::{Contract, allowed};
use isolation::{Judgement, criterion};
use judged::{Judged, Said};
use workers::judge_all;

/// Checks recorded histories, such as those of Jepsen, against a consistency model.
///
/// It reads history.jsonl of Partita, Jepsen's events in EDN or JSON, and Jepsen's log. It prints one line per file, and for a
/// refuted history the evidence, such as the operations that no order explains. Exit code: 1 if any history is refuted, else 2 if
/// any cannot be read, else 3 if any is unknown, else 0.
#[derive(Clone, Args)]
pub(super) struct HistoryArguments {
    /// Files, folders, or - for standard input. From the folder of a Jepsen test or a run only the history is read; from other
    /// folders all .edn, .jsonl, .log and .txt files, and .json files with events.
    #[arg(required = true, value_name = "FILE|DIR")]
    files: Vec<PathBuf>,
    /// The data model of the objects.
    #[arg(long, value_enum, default_value = "cas-register")]
    model: ModelName,
    /// The consistency to check; by default linearizable, for transactions strict-serializable.
    ///
    /// For all objects: linearizable, sequential. For registers also causal, read-atomic, read-committed, session guarantees
    /// (read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads; several with "+"), k-atomic=K,
    /// delta-atomic=DURATION. For registers, sets and logs durable: acknowledged writes are present in the last read. For counters
    /// bounds: each reading lies between the certain and the possible sum; eventual: the final read of each process has all
    /// acknowledged additions. For locks and mutexes mutual-exclusion: a lock has one
    /// holder at a time, and fencing tokens grow. For transactions an isolation level: serializable, repeatable-read,
    /// snapshot-isolation, read-committed, read-uncommitted; strong-session-LEVEL also keeps the order of sessions, strong-LEVEL
    /// and strict-serializable that of real time; or causal, read-atomic. The models queue, unique-ids, set-full, bank and
    /// long-fork have rules of their own.
    #[arg(long, value_parser = goal, value_name = "MODEL")]
    consistency: Option<NamedModel>,
    /// The number of anomalies allowed in a queue, by kind: lost, duplicated, reordered, redelivered, unexpected.
    #[arg(long = "allow", value_parser = allowed, value_name = "KIND=N")]
    allowed: Vec<(QueueAnomaly, u64)>,
    /// The initial value of registers and counters, also in transactions: nil or an integer; for registers any value in EDN.
    #[arg(long, value_name = "VALUE", default_value = "nil", value_parser = initial, allow_negative_numbers = true)]
    initial: String,
    /// The meaning of nil as the result of a read.
    #[arg(long, value_enum, default_value = "value")]
    nil: NilName,
    /// The total of all accounts of a bank; by default that of the first read.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    total_amount: Option<i64>,
    /// Allows overdrawn accounts of a bank.
    #[arg(long)]
    allow_negative_balances: bool,
    /// A time limit, such as 60s, including the time to read the files. Histories that are undecided by then are unknown.
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    time_limit: Option<Duration>,
    /// The format of the histories; by default recognized by their content.
    #[arg(long, value_enum)]
    input_format: Option<FormatName>,
    /// Writes an HTML page that draws the anomalies of one history.
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    format: Printed,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ModelName {
    /// A register with reads and writes.
    Register,
    /// A register with compare-and-set.
    CasRegister,
    /// A counter.
    Counter,
    /// A grow-only set.
    Set,
    /// An append-only log.
    AppendLog,
    /// A first-in first-out queue.
    FifoQueue,
    /// A queue that delivers each element once and in order, up to --allow.
    Queue,
    /// A lock with fencing tokens.
    Lock,
    /// A lock without tokens.
    Mutex,
    /// A generator of unique ids.
    UniqueIds,
    /// Transactions on lists, as in Elle.
    ListAppend,
    /// Transactions on registers, as in Elle.
    RwRegister,
    /// Transactions on several registers, as in Knossos.
    MultiRegister,
    /// A key-value store with put, append and get, as in Porcupine.
    Kv,
    /// A set with repeated reads, as in Jepsen's set-full.
    SetFull,
    /// Transfers between accounts, as in Jepsen's bank test.
    Bank,
    /// Registers written once and read in groups, as in Jepsen's long-fork test.
    LongFork,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum NilName {
    /// The object held nil.
    Value,
    /// The value is not known: the read is ignored.
    Unknown,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum FormatName {
    /// Partita's JSON lines.
    Jsonl,
    /// Jepsen's events in EDN.
    Edn,
    /// Jepsen's events in JSON.
    Json,
    /// Jepsen's log.
    Log,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Printed {
    /// A line for each file.
    Human,
    /// One JSON document.
    Json,
}

/// The meaning of a --consistency value, for single operations and for transactions.
#[derive(Clone, Debug)]
struct NamedModel {
    text: String,
    of_operations: Option<Consistency>,
    of_transactions: Option<Criterion>,
}

fn goal(text: &str) -> Result<NamedModel, String> {
    let of_transactions = criterion(text);
    let is_contract = [BOUNDS, EVENTUAL, DURABLE, MUTUAL_EXCLUSION].contains(&text);
    let of_operations = match consistency(text) {
        Ok(consistency) => Some(consistency),
        Err(why) if of_transactions.is_none() && !is_contract => return Err(why),
        Err(_) => None,
    };
    Ok(NamedModel { text: text.to_owned(), of_operations, of_transactions })
}

/// The --consistency value that checks a counter's bounds instead of linearizability.
const BOUNDS: &str = "bounds";
/// The --consistency value that checks only the final reads of a counter.
const EVENTUAL: &str = "eventual";
/// The --consistency value that checks registers, sets and logs for lost writes.
const DURABLE: &str = "durable";
/// The --consistency value that checks locks for mutual exclusion.
const MUTUAL_EXCLUSION: &str = "mutual-exclusion";

/// The property to check.
#[derive(Clone, Copy)]
enum Inquiry {
    Contract(Contract),
    Operations(Consistency),
    Transactions(Criterion),
}

impl Inquiry {
    fn name(self) -> String {
        match self {
            Self::Contract(contract) => contract.to_string(),
            Self::Operations(consistency) => consistency.to_string(),
            Self::Transactions(criterion) => criterion.to_string(),
        }
    }
}

fn consistency(text: &str) -> Result<Consistency, String> {
    let number = |text: &str| {
        text.parse()
            .ok()
            .filter(|&versions| versions > 0)
            .ok_or("K must be a whole number, at least 1 and below 2^32")
    };
    Ok(match text.split_once('=') {
        Some(("k-atomic", versions)) => Consistency::KAtomic(number(versions)?),
        Some(("delta-atomic", delay)) => Consistency::DeltaAtomic(partita_scenario::duration(delay)?),
        Some(_) => return Err("only k-atomic=K and delta-atomic=DURATION take a value".to_owned()),
        None => match text {
            "linearizable" => Consistency::Linearizable,
            "sequential" => Consistency::Sequential,
            "causal" => Consistency::Causal,
            "read-atomic" => Consistency::ReadAtomic,
            "read-committed" => Consistency::ReadCommitted,
            "k-atomic" | "delta-atomic" => {
                return Err("it needs a value, as in k-atomic=2, delta-atomic=1s".to_owned());
            }
            names => {
                let all = names.split('+').map(guarantee).collect::<Option<Vec<_>>>();
                let all = all.ok_or("`partita history --help` lists the valid ones")?;
                Consistency::Session(all.into_iter().fold(Guarantees::NONE, Guarantees::and))
            }
        },
    })
}

fn guarantee(name: &str) -> Option<Guarantees> {
    Guarantees::EACH.into_iter().find(|guarantee| guarantee.to_string().replace(' ', "-") == name)
}

fn initial(text: &str) -> Result<String, String> {
    Words::default().value(text).map(|_| text.to_owned())
}

fn duration(text: &str) -> Result<Duration, String> {
    partita_scenario::duration(text).map(|span| Duration::from_nanos(span.as_nanos()))
}

impl ModelName {
    const fn objects(self) -> ObjectKind {
        match self {
            Self::Register | Self::CasRegister => ObjectKind::Register,
            Self::Counter => ObjectKind::Counter,
            Self::Set | Self::SetFull => ObjectKind::Set,
            Self::AppendLog => ObjectKind::Log,
            Self::FifoQueue | Self::Queue => ObjectKind::Queue,
            Self::UniqueIds => ObjectKind::UniqueIds,
            Self::Lock => ObjectKind::Lock,
            Self::Mutex => ObjectKind::Mutex,
            Self::ListAppend => ObjectKind::TransactionalList,
            Self::RwRegister | Self::LongFork => ObjectKind::TransactionalRegister,
            Self::MultiRegister => ObjectKind::MultiRegister,
            Self::Kv => ObjectKind::KeyValue,
            Self::Bank => ObjectKind::Bank,
        }
    }

    const fn is_of_transactions(self) -> bool {
        matches!(self, Self::ListAppend | Self::RwRegister)
    }

    /// Whether the model has a fixed contract, so that --consistency does not apply.
    const fn is_contract(self) -> bool {
        matches!(self, Self::Queue | Self::UniqueIds | Self::Bank | Self::LongFork)
    }

    /// Whether the model's objects can have an initial value other than nil.
    const fn has_initial(self) -> bool {
        matches!(self, Self::Register | Self::CasRegister | Self::Counter | Self::RwRegister | Self::MultiRegister)
    }

    fn name(self) -> String {
        self.to_possible_value().map(|name| name.get_name().to_owned()).unwrap_or_default()
    }

    /// Lists the values of --consistency that the model supports.
    const fn consistencies(self) -> &'static str {
        match self {
            Self::Register | Self::CasRegister => {
                "linearizable, sequential, causal, read-atomic, read-committed, read-your-writes, monotonic-reads, \
                 monotonic-writes, writes-follow-reads, k-atomic=K, delta-atomic=DURATION, durable"
            }
            Self::Counter => "linearizable, sequential, bounds, eventual",
            Self::Set | Self::AppendLog => "linearizable, sequential, durable",
            Self::FifoQueue | Self::Kv | Self::MultiRegister => "linearizable, sequential",
            Self::Lock | Self::Mutex => "linearizable, sequential, mutual-exclusion",
            Self::SetFull => "linearizable (no stale element either)",
            Self::Queue | Self::UniqueIds | Self::Bank | Self::LongFork => "its own rules: leave out --consistency",
            Self::ListAppend | Self::RwRegister => {
                "serializable, repeatable-read, snapshot-isolation, read-committed, read-uncommitted, each also \
                 with the prefixes strong-session- and strong-, strict-serializable, causal and read-atomic"
            }
        }
    }
}

const NIL_HINT: &str =
    "One of these reads returned nil: if nil means an unknown value, as in Knossos, add --nil unknown.";
const INITIAL_HINT: &str =
    "A read returned a value that was never written: if it is the initial value, add --initial VALUE.";
const UNTIMED_HINT: &str = "The file has no usable times, so these times and durations only count events.";

/// The explanation for a file that was not judged in time.
const LATE: &str = "the time limit expired before it was read and judged";

pub(super) fn history(arguments: &HistoryArguments, output: &mut Output<'_>) -> CommandResult {
    let task = arguments.task()?;
    let mut paths = Vec::new();
    for path in &arguments.files {
        paths.extend(found::histories(path)?);
    }
    if let Some(report) = &arguments.report {
        check_report(report, &paths)?;
    }

    let judge = arguments.clone();
    let judged = judge_all(&paths, arguments.time_limit, move |path, budget| judge.judge(path, task, budget));
    let (mut files, mut counts): (Vec<Json>, BTreeMap<&str, u64>) = (Vec::new(), BTreeMap::new());
    for (path, judged) in paths.iter().zip(judged) {
        let word = match &judged {
            Some(Ok(judged)) => judged.word(),
            Some(Err(_)) => "unreadable",
            None => "unknown",
        };
        *counts.entry(word).or_default() += 1;

        match (&arguments.report, &judged) {
            (Some(report), Some(Ok(judged))) => {
                let property = format!("{}, {}", arguments.model.name(), task.name());
                let page = page::page(
                    path,
                    judged,
                    &property,
                    matches!(task, Inquiry::Operations(Consistency::Linearizable)),
                );
                output.written(writing::write(report, page.as_bytes()));
            }
            (Some(report), _) => output.hint(&format!("note: {} was not written", report.display())),
            (None, _) => {}
        }

        match (arguments.format, judged) {
            (Printed::Human, Some(Ok(judged))) => output.say(&told::line(path, &judged)),
            (Printed::Json, Some(Ok(judged))) => files.push(told::document(path, &judged)),
            (Printed::Human, None) => output.say(&format!("{}: {word}: {LATE}\n", path.display())),
            (Printed::Json, None) => {
                files.push(json!({ "file": path.display().to_string(), "verdict": word, "explanation": LATE }));
            }
            (_, Some(Err(failure))) => {
                output.fail(&failure);
                files.push(json!({ "file": path.display().to_string(), "verdict": word }));
            }
        }
    }
    if arguments.format == Printed::Json {
        let document = json!({
            "version": 1,
            "model": arguments.model.name(),
            "consistency": task.name(),
            "verdicts": counts,
            "files": files,
        });
        output.say(&format!("{document:#}\n"));
    }
    let codes = [("refuted", 1), ("unreadable", 2), ("unknown", 3)];
    Ok(codes.into_iter().find(|(word, _)| counts.contains_key(word)).map_or(0, |(_, code)| code))
}

fn check_report(report: &Path, histories: &[PathBuf]) -> Result<(), CommandError> {
    let [history] = histories else {
        let count = histories.len();
        return Err(CommandError::usage(format!(
            "error: --report draws one history, but there are {count}; name one file"
        )));
    };

    inputs::record(history);
    destinations::check_all([Destination::report("--report", report)], None, &|_| false)
}

impl HistoryArguments {
    /// Returns the property to check, or an error if the options are inconsistent.
    fn task(&self) -> Result<Inquiry, CommandError> {
        let task = match &self.consistency {
            None => self.usual_task(),
            Some(goal) => self.task_of(goal).ok_or_else(|| {
                let (model, text) = (self.model.name(), &goal.text);
                let has = self.model.consistencies();
                CommandError::usage(format!(
                    "error: --consistency {text} is not defined for --model {model}, which has {has}"
                ))
            })?,
        };
        let kinds: BTreeSet<QueueAnomaly> = self.allowed.iter().map(|&(kind, _)| kind).gather();
        if kinds.len() < self.allowed.len() {
            return Err(CommandError::usage("error: --allow names a kind of anomaly twice"));
        }
        if self.model != ModelName::Queue && !self.allowed.is_empty() {
            return Err(CommandError::usage(
                "error: --allow applies only to --model queue; other models allow no anomaly",
            ));
        }
        if (self.model.is_of_transactions() || self.model == ModelName::LongFork) && self.nil == NilName::Unknown {
            return Err(CommandError::usage(
                "error: --nil unknown does not apply to transactions, where nil is the initial value",
            ));
        }
        if !self.model.has_initial() && self.initial != "nil" {
            return Err(CommandError::usage(
                "error: --initial applies only to registers and counters; other objects begin empty",
            ));
        }
        if self.model != ModelName::Bank && (self.total_amount.is_some() || self.allow_negative_balances) {
            return Err(CommandError::usage(
                "error: --total-amount and --allow-negative-balances apply only to --model bank; nothing else has \
                 balances",
            ));
        }
        if self.model == ModelName::Counter && self.initial != "nil" && self.initial.parse::<i64>().is_err() {
            return Err(CommandError::usage("error: --initial of a counter must be nil or a 64-bit integer"));
        }
        Ok(task)
    }

    /// Returns the property to check when --consistency is not given.
    fn usual_task(&self) -> Inquiry {
        match self.model {
            ModelName::Queue => Inquiry::Contract(Contract::of_queue(&self.allowed)),
            ModelName::UniqueIds => Inquiry::Contract(Contract::UniqueIds),
            ModelName::SetFull => Inquiry::Contract(Contract::SetFull { is_strict: false }),
            ModelName::LongFork => Inquiry::Contract(Contract::LongFork),
            ModelName::Bank => Inquiry::Contract(Contract::Bank {
                total: self.total_amount,
                allows_negative: self.allow_negative_balances,
            }),
            model if model.is_of_transactions() => Inquiry::Transactions(Level::STRICT_SERIALIZABLE.into()),
            _ => Inquiry::Operations(Consistency::Linearizable),
        }
    }

    /// Returns the property that --consistency names, if the model supports it.
    fn task_of(&self, goal: &NamedModel) -> Option<Inquiry> {
        if self.model.is_contract() {
            return None;
        }
        if self.model.is_of_transactions() {
            return goal.of_transactions.map(Inquiry::Transactions);
        }
        if self.model == ModelName::SetFull {
            let is_strict = goal.of_operations == Some(Consistency::Linearizable);
            return is_strict.then_some(Inquiry::Contract(Contract::SetFull { is_strict }));
        }
        let objects = self.model.objects();
        let contract = match (goal.text.as_str(), objects) {
            // A counter treats nil as 0.
            (BOUNDS, ObjectKind::Counter) => Some(Contract::Bounds(self.initial.parse().unwrap_or(0))),
            (EVENTUAL, ObjectKind::Counter) => Some(Contract::Eventual(self.initial.parse().unwrap_or(0))),
            (DURABLE, ObjectKind::Register | ObjectKind::Set | ObjectKind::Log) => Some(Contract::Durable),
            (MUTUAL_EXCLUSION, ObjectKind::Lock | ObjectKind::Mutex) => Some(Contract::MutualExclusion),
            _ => None,
        };
        let is_everywhere = |consistency| matches!(consistency, Consistency::Linearizable | Consistency::Sequential);
        let of_operations = goal.of_operations.filter(|&it| objects == ObjectKind::Register || is_everywhere(it));
        contract.map(Inquiry::Contract).or(of_operations.map(Inquiry::Operations))
    }

    fn judge(&self, path: &Path, task: Inquiry, budget: Budget) -> Result<Judged, CommandError> {
        let bytes = inputs::read_file_or_stdin(path)?;
        let format = self.input_format.map(|format| match format {
            FormatName::Jsonl => Format::Jsonl,
            FormatName::Edn => Format::Edn,
            FormatName::Json => Format::Json,
            FormatName::Log => Format::Log,
        });
        let nil = match self.nil {
            NilName::Value => Nil::Value,
            NilName::Unknown => Nil::Unknown,
        };
        let read = partita_import::read(&bytes, format, self.model.objects(), nil);
        let mut imported = read.map_err(|error| {
            let right = if error.is_other { found::beside(path) } else { None };
            let hint =
                right.map_or_else(String::new, |right| format!("\n  help: the history is {}", right.display()));
            CommandError::usage(format!("error: {}:{error}{hint}", path.display()))
        })?;
        let initial = imported.words.value(&self.initial).map_err(CommandError::usage)?;
        let refused = |error: String| CommandError::usage(format!("error: {}: {error}", path.display()));
        let said = match task {
            Inquiry::Contract(contract) => {
                Said::Operations { answer: contract.judge(&imported.history), prefix: None }
            }
            Inquiry::Operations(Consistency::DeltaAtomic(limit)) => Said::Operations {
                answer: delay::within(limit, imported.uncertainty, (&imported.history, &initial), budget),
                prefix: None,
            },
            Inquiry::Operations(consistency) => {
                let (answer, prefix) = self.answer(consistency, (&imported, &initial), budget);
                Said::Operations { answer, prefix }
            }
            Inquiry::Transactions(criterion) => {
                let begins = imported.begin_with(&initial);
                begins.map_err(|error| refused(format!("{error}; --model multi-register judges such registers")))?;
                let judged = Judgement::of(&imported.history, criterion, budget);
                Said::Transactions(judged.map_err(|error| refused(error.to_string()))?)
            }
        };
        let vacuous = vacuity::untested_reason(&imported.history, self.model.objects(), &said);
        let mut hints = self.hints(&said, &imported.history);
        if said.holds() && vacuous.is_none() {
            hints.extend(vacuity::note_on_missing_writes(&imported.history));
        }
        let names_durations = matches!(
            task,
            Inquiry::Operations(Consistency::DeltaAtomic(_))
                | Inquiry::Contract(Contract::SetFull { is_strict: true })
        );
        hints
            .extend((names_durations && imported.uncertainty.is_none() && said.is_refuted()).then_some(UNTIMED_HINT));
        let details = match task {
            Inquiry::Contract(contract) if self.format == Printed::Json => contract.details(&imported.history),
            _ => None,
        };
        Ok(Judged { imported, said, vacuous, hints, details })
    }

    /// Returns hints about options that the user may have forgotten, for a refuted history.
    fn hints(&self, said: &Said, history: &History) -> Vec<&'static str> {
        let may_forget_nil = self.nil == NilName::Value && !self.model.is_of_transactions();
        let hints = [
            (may_forget_nil && said.is_refuted_by_nil(history), NIL_HINT),
            (self.initial == "nil" && said.has_garbage(), INITIAL_HINT),
        ];
        hints.into_iter().filter(|(is_so, _)| *is_so && self.model.has_initial()).map(|(_, hint)| hint).collect()
    }

    fn answer(
        &self,
        consistency: Consistency,
        (imported, initial): (&Imported, &Value),
        budget: Budget,
    ) -> (Consistent, Option<Prefix>) {
        let history = &imported.history;
        match (self.model.objects(), initial) {
            (ObjectKind::Register, initial) if consistency != Consistency::Linearizable => {
                (consistency.judge(initial, history, budget), None)
            }
            (ObjectKind::Counter, Value::Int(initial)) => {
                of(&Counter { initial: *initial }, consistency, history, budget)
            }
            (ObjectKind::Counter, _) => of(&Counter::default(), consistency, history, budget),
            (ObjectKind::Set, _) => of(&GrowOnly::Set, consistency, history, budget),
            (ObjectKind::Log, _) => of(&GrowOnly::Log, consistency, history, budget),
            (ObjectKind::Queue, _) => of(&QueueModel, consistency, history, budget),
            (ObjectKind::Lock, _) => of(&FencedLock, consistency, history, budget),
            (ObjectKind::Mutex, _) => of(&partita_check::Mutex, consistency, history, budget),
            (ObjectKind::KeyValue, _) => {
                let model = KeyValue::new(history, |number| imported.words.text(number));
                of(&model, consistency, history, budget)
            }
            (ObjectKind::MultiRegister, initial) => {
                of(&MultiRegister::new(history, initial.clone()), consistency, history, budget)
            }
            (_, initial) => of(&Register { initial: initial.clone() }, consistency, history, budget),
        }
    }
}

/// Checks the history against a model for sequential consistency or linearizability.
fn of<M: Model>(
    model: &M,
    consistency: Consistency,
    history: &History,
    budget: Budget,
) -> (Consistent, Option<Prefix>) {
    if consistency == Consistency::Sequential {
        return (partita_check::sequential(model, history, budget).into(), None);
    }
    let answer = partita_check::linearizable(model, history, budget);
    let prefix = match &answer {
        Linearizability::Refuted { refutation, .. } => {
            let Refutation { linearized, state_after, stuck, .. } = refutation.as_ref().clone();
            Some(Prefix { linearized, state_after, stuck })
        }
        _ => None,
    };
    (answer.into(), prefix)
}
