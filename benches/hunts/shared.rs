//! The parts that all four protocols share: commands, their encoding, and a node with a log and a periodic tick.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::RangeInclusive;

use partita::prelude::*;
use partita::scenario::input::{list, one_of};

/// The protocols count time in ticks of this length.
const TICK: Span = Span::from_millis(10);
/// A replica gives up on a client's request after this many ticks.
const REQUEST_TICKS: u64 = 100;
/// Heartbeats are this many ticks apart.
pub const HEARTBEAT_TICKS: u64 = 4;

/// The number of a replica within its service, counted from zero.
pub type Peer = usize;

/// A value that can be stored in the write-ahead log.
pub trait Codec {
    fn encode(&self, bytes: &mut Vec<u8>);
    fn decode(bytes: &mut &[u8]) -> Self;
}

/// Implements `Codec` for integers, for a struct, or for an enum whose variants have named fields.
macro_rules! codec {
    (integers $($name:ty),*) => {$(
        impl Codec for $name {
            fn encode(&self, bytes: &mut Vec<u8>) {
                bytes.extend((*self as u64).to_le_bytes());
            }

            fn decode(bytes: &mut &[u8]) -> Self {
                let (word, rest) = bytes.split_first_chunk().expect("the log returns only whole records");
                *bytes = rest;
                u64::from_le_bytes(*word) as Self
            }
        }
    )*};
    (struct $name:ident: $($field:tt),*) => {
        impl Codec for $name {
            fn encode(&self, bytes: &mut Vec<u8>) {
                $(self.$field.encode(bytes);)*
            }

            fn decode(bytes: &mut &[u8]) -> Self {
                Self { $($field: Codec::decode(bytes)),* }
            }
        }
    };
    (enum $name:ident: $($tag:literal => $variant:ident { $($field:ident),* }),*) => {
        impl Codec for $name {
            fn encode(&self, bytes: &mut Vec<u8>) {
                match self {
                    $(Self::$variant { $($field),* } => {
                        u64::encode(&$tag, bytes);
                        $($field.encode(bytes);)*
                    })*
                }
            }

            fn decode(bytes: &mut &[u8]) -> Self {
                match u64::decode(bytes) {
                    $($tag => Self::$variant { $($field: Codec::decode(bytes)),* },)*
                    tag => unreachable!("no variant has the tag {tag}"),
                }
            }
        }
    };
}
pub(crate) use codec;

codec!(integers u64, i64, usize);
codec!(struct Key: 0);

impl Codec for bool {
    fn encode(&self, bytes: &mut Vec<u8>) {
        u64::from(*self).encode(bytes);
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        u64::decode(bytes) != 0
    }
}

impl<T: Codec> Codec for Option<T> {
    fn encode(&self, bytes: &mut Vec<u8>) {
        self.is_some().encode(bytes);
        if let Some(item) = self {
            item.encode(bytes);
        }
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        bool::decode(bytes).then(|| T::decode(bytes))
    }
}

impl<T: Codec> Codec for Vec<T> {
    fn encode(&self, bytes: &mut Vec<u8>) {
        self.len().encode(bytes);
        for item in self {
            item.encode(bytes);
        }
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        (0..usize::decode(bytes)).map(|_| T::decode(bytes)).collect()
    }
}

impl Codec for Value {
    fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Nil => 0_u64.encode(bytes),
            Self::Int(number) => {
                1_u64.encode(bytes);
                number.encode(bytes);
            }
            Self::List(elements) => {
                2_u64.encode(bytes);
                elements.encode(bytes);
            }
            Self::Siblings(_) | Self::Answers(_) => unreachable!("clients do not write such values"),
        }
    }

    fn decode(bytes: &mut &[u8]) -> Self {
        match u64::decode(bytes) {
            0 => Self::Nil,
            1 => Self::Int(Codec::decode(bytes)),
            _ => Self::List(Codec::decode(bytes)),
        }
    }
}

/// A ballot, which only its owner may use. The default is lower than all others.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ballot {
    pub number: u64,
    pub owner: Peer,
}
codec!(struct Ballot: number, owner);

impl Ballot {
    /// Returns a higher ballot that belongs to `owner`.
    pub const fn next(self, owner: Peer) -> Self {
        Self { number: self.number + 1, owner }
    }
}

/// Identifies a command by the process that received it from a client.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct CommandId {
    pub origin: Peer,
    incarnation: u64,
    number: u64,
}
codec!(struct CommandId: origin, incarnation, number);

/// An operation on one object.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Action {
    Read,
    Write { value: Value },
    Swap { expected: Value, new: Value },
    Append { element: i64 },
}
codec!(enum Action: 0 => Read {}, 1 => Write { value }, 2 => Swap { expected, new }, 3 => Append { element });

impl Action {
    fn of(request: &Request) -> Option<Self> {
        match request.clone() {
            Request::Read { .. } => Some(Self::Read),
            Request::Write { value, .. } => Some(Self::Write { value }),
            Request::CompareAndSet { expected, new, .. } => Some(Self::Swap { expected, new }),
            Request::Append { element, .. } => Some(Self::Append { element }),
            _ => None,
        }
    }

    /// Applies the operation to an object, and returns the reply for the client.
    pub fn apply(&self, object: &mut Value) -> Reply {
        match self {
            Self::Read => return Reply::Ok(object.clone()),
            Self::Write { value } => *object = value.clone(),
            Self::Swap { expected, new } if expected == object => *object = new.clone(),
            Self::Swap { .. } => return Reply::No(object.clone()),
            Self::Append { element } => match object {
                Value::Nil => *object = Value::List(vec![*element]),
                Value::List(elements) => elements.push(*element),
                _ => return Reply::NotDone(NotDone::Unsupported),
            },
        }
        Reply::Ok(Value::Nil)
    }
}

/// A client's request, in the form in which replicas exchange it.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Command {
    pub id: CommandId,
    pub key: Key,
    pub action: Action,
}
codec!(struct Command: id, key, action);

/// The content of a slot, where `None` is a no-op.
pub type Entry = Option<Command>;

/// The objects of a replicated state machine, with the reply to each command that it has executed.
#[derive(Clone, Default)]
pub struct Objects {
    values: BTreeMap<Key, Value>,
    replies: BTreeMap<CommandId, Reply>,
}

impl Objects {
    /// Executes a new command, or repeats the reply to an old one.
    pub fn execute_once(&mut self, command: &Command) -> Reply {
        if let Some(reply) = self.replies.get(&command.id) {
            return reply.clone();
        }

        let reply = command.action.apply(self.values.entry(command.key).or_default());
        self.replies.insert(command.id, reply.clone());
        reply
    }
}

/// The logic of one replica. Its messages and replies leave only when all records that it has saved are durable.
pub trait Machine: Clone + Default + 'static {
    type Word: Message;
    type Record: Codec;

    /// The names of the rules that `without` can remove.
    const RULES: [&'static str; 3];
    const ROLES: &'static [&'static str] = &[];

    /// Starts the replica from the records of its earlier incarnations.
    fn start(&mut self, records: Vec<Self::Record>, io: &mut Io<Self>);
    fn submit(&mut self, command: Command, io: &mut Io<Self>);
    fn receive(&mut self, from: Peer, word: Self::Word, io: &mut Io<Self>);
    fn tick(&mut self, io: &mut Io<Self>);
}

#[derive(Clone)]
enum Output<Word> {
    Send(Peer, Word),
    Reply(RequestId, Reply),
}

/// A machine's access to the world during one event.
pub struct Io<'a, 'b, M: Machine> {
    pub me: Peer,
    pub replicas: usize,
    pub incarnation: u64,
    /// The number of ticks since this process started.
    pub now: u64,
    runtime: &'a mut Runtime<M::Word>,
    outputs: Vec<Output<M::Word>>,
    cx: &'a mut Context<'b, Replica<M>>,
}

impl<M: Machine> Io<'_, '_, M> {
    pub const fn majority(&self) -> usize {
        self.cx.majority()
    }

    /// Returns whether a rule is in force.
    pub fn obeys(&self, rule: &'static str) -> bool {
        debug_assert!(M::RULES.contains(&rule));
        !self.runtime.without.contains(&rule)
    }

    /// Returns a tick that lies a random number of ticks in the future.
    pub fn deadline(&mut self, ticks: RangeInclusive<u64>) -> u64 {
        self.now + self.cx.random().in_range(ticks)
    }

    pub fn role(&mut self, role: &'static str, epoch: u64) {
        self.cx.role(role, epoch);
    }

    pub fn save(&mut self, record: &M::Record) {
        let mut bytes = Vec::new();
        record.encode(&mut bytes);
        self.runtime.log.append(bytes, self.cx);
    }

    pub fn send(&mut self, to: Peer, word: M::Word) {
        self.outputs.push(Output::Send(to, word));
    }

    pub fn send_all(&mut self, word: M::Word) {
        self.send_others(&word);
        self.send(self.me, word);
    }

    pub fn send_others(&mut self, word: &M::Word) {
        for peer in 0..self.replicas {
            if peer != self.me {
                self.send(peer, word.clone());
            }
        }
    }

    /// Returns whether this process still owes a reply to a command.
    pub fn is_open(&self, id: CommandId) -> bool {
        self.runtime.open.contains_key(&id)
    }

    /// Replies to a command, if this process owes that reply.
    pub fn reply(&mut self, id: CommandId, reply: Reply) {
        if let Some((request, _)) = self.runtime.open.remove(&id) {
            self.outputs.push(Output::Reply(request, reply));
        }
    }
}

#[derive(Clone)]
struct Runtime<Word> {
    without: Vec<&'static str>,
    log: WriteAheadLog<Output<Word>>,
    /// The unanswered requests, each with the tick at which it expires.
    open: BTreeMap<CommandId, (RequestId, u64)>,
}

/// The node that runs a machine.
#[derive(Clone)]
struct Replica<M: Machine> {
    machine: M,
    runtime: Runtime<M::Word>,
    birth: Birth,
    has_started: bool,
    ticks: u64,
    commands: u64,
}

impl<M: Machine> Replica<M> {
    fn step(&mut self, cx: &mut Context<'_, Self>, event: impl FnOnce(&mut M, &mut Io<M>)) {
        let mut io = Io {
            me: self.birth.replica as Peer,
            replicas: self.birth.replicas as usize,
            incarnation: self.birth.incarnation,
            now: self.ticks,
            runtime: &mut self.runtime,
            outputs: Vec::new(),
            cx,
        };
        event(&mut self.machine, &mut io);

        for output in io.outputs {
            self.runtime.log.hold(output);
        }
        self.release(cx);
    }

    fn release(&mut self, cx: &mut Context<'_, Self>) {
        while let Some(output) = self.runtime.log.release() {
            match output {
                Output::Send(to, word) => cx.send(cx.replicas().nth(to).expect("a peer is a replica"), word),
                Output::Reply(request, reply) => cx.reply(request, reply),
            }
        }
    }
}

impl<M: Machine> Node for Replica<M> {
    type Message = M::Word;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        self.runtime.log.open(cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        if let Some(records) = self.runtime.log.disk(operation, result, cx) {
            let records = records.iter().map(|bytes| Codec::decode(&mut bytes.as_slice())).collect();
            self.step(cx, |machine, io| machine.start(records, io));

            self.has_started = true;
            cx.set_timer((), TICK);
            cx.ready();
        }
        self.release(cx);
    }

    fn request(&mut self, request_id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let (Some(key), Some(action)) = (request.key(), Action::of(request)) else {
            return cx.reply(request_id, Reply::NotDone(NotDone::Unsupported));
        };

        self.commands += 1;
        let origin = self.birth.replica as Peer;
        let id = CommandId { origin, incarnation: self.birth.incarnation, number: self.commands };
        self.runtime.open.insert(id, (request_id, self.ticks + REQUEST_TICKS));
        self.step(cx, |machine, io| machine.submit(Command { id, key, action }, io));
    }

    fn receive(&mut self, from: NodeId, word: &M::Word, cx: &mut Context<'_, Self>) {
        if self.has_started {
            let from = cx.replicas().position(|replica| replica == from).expect("the sender is a replica");
            self.step(cx, |machine, io| machine.receive(from, word.clone(), io));
        }
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.ticks += 1;
        cx.set_timer((), TICK);

        while let Some(oldest) = self.runtime.open.first_entry() {
            if oldest.get().1 > self.ticks {
                break;
            }
            cx.reply(oldest.remove().0, Reply::Unknown("no quorum has answered".into()));
        }
        self.step(cx, M::tick);
    }
}

struct Kind<M> {
    without: Vec<&'static str>,
    machine: PhantomData<fn() -> M>,
}

impl<M: Machine> Protocol for Kind<M> {
    type Node = Replica<M>;

    fn node(&self, birth: Birth) -> Replica<M> {
        let log = WriteAheadLog::new("log");
        let runtime = Runtime { without: self.without.clone(), log, open: BTreeMap::new() };
        Replica { machine: M::default(), runtime, birth, has_started: false, ticks: 0, commands: 0 }
    }

    fn promises(&self) -> Vec<Promise> {
        vec![Promise::Linearizable]
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn roles(&self) -> &'static [&'static str] {
        M::ROLES
    }

    fn recovers(&self) -> bool {
        true
    }

    fn understands(&self, request: &Request) -> bool {
        Action::of(request).is_some()
    }

    fn needs_leader(&self, _: &Request) -> bool {
        false
    }

    fn can_serve(&self, _: &Request, _: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        reachable.majority_of(replicas)
    }
}

/// Adds the kind of service whose replicas run the machine `M`.
pub fn register<M: Machine>(
    registry: Registry,
    name: &'static str,
    doc: &'static str,
    replicas: RangeInclusive<u32>,
) -> Registry {
    registry.with(name, doc, replicas, |fields| {
        let rules = list(one_of(M::RULES.map(|rule| (rule, rule))));
        let without = fields.optional("without", "Rules that are left out.", rules, Vec::<&str>::new());
        Some(Kind::<M> { without: without?, machine: PhantomData })
    })
}
