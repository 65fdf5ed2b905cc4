//! One register on the crate `raft`, with reads under the leader's lease.

use std::collections::BTreeMap;

use partita::prelude::*;
use raft::prelude::{Entry, Message as RaftMessage};
use raft::storage::MemStorage;
use raft::{Config, RawNode, ReadOnlyOption, StateRole};

#[derive(Clone)]
struct Replica {
    raft: NoClone<RawNode<MemStorage>>,
    value: Value,
    /// The open requests, by their context in the library.
    open: BTreeMap<Vec<u8>, RequestId>,
    requests: u64,
}

impl Node for Replica {
    type Message = DebugMessage<RaftMessage>;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.set_timer((), Span::from_millis(10));
        cx.ready();
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        // The library draws its election timeout from `thread_rng`, so override it before each tick.
        self.raft.raft.set_randomized_election_timeout(20 + cx.random().below(20) as usize);
        self.raft.tick();
        cx.set_timer((), Span::from_millis(10));
        self.process_ready(cx);
    }

    fn receive(&mut self, _: NodeId, message: &Self::Message, cx: &mut Context<'_, Self>) {
        let _ = self.raft.step(RaftMessage::clone(message));
        self.process_ready(cx);
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if self.raft.raft.state != StateRole::Leader {
            return cx.reply(id, Reply::NotDone(NotDone::Redirect(None)));
        }
        self.requests += 1;
        let context = format!("{}-{}", self.raft.raft.id, self.requests).into_bytes();
        match request {
            Request::Read { .. } => self.raft.read_index(context.clone()),
            Request::Write { value: Value::Int(value), .. } => {
                self.raft.propose(context.clone(), value.to_le_bytes().to_vec()).expect("this is the leader");
            }
            _ => return cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        }
        self.open.insert(context, id);
        self.process_ready(cx);
    }
}

impl Replica {
    fn process_ready(&mut self, cx: &mut Context<'_, Self>) {
        while self.raft.has_ready() {
            let mut ready = self.raft.ready();
            self.raft.store().wl().append(ready.entries()).expect("memory does not fail");
            let (reads, entries) = (ready.take_read_states(), ready.take_committed_entries());
            let messages = [ready.take_messages(), ready.take_persisted_messages()].concat();
            let mut light = self.raft.advance(ready);
            for message in messages.into_iter().chain(light.take_messages()) {
                let to = cx.replicas().nth(message.to as usize - 1).expect("a replica");
                cx.send(to, DebugMessage::new(&format!("{:?}", message.msg_type), message));
            }
            for Entry { data, context, .. } in entries.into_iter().chain(light.take_committed_entries()) {
                if let Ok(bytes) = data[..].try_into() {
                    self.value = Value::Int(i64::from_le_bytes(bytes));
                    self.reply(&context, Value::Nil, cx);
                }
            }
            self.raft.advance_apply();
            // All committed entries are applied, so the leader has reached every read index.
            reads.iter().for_each(|read| self.reply(&read.request_ctx, self.value.clone(), cx));
        }
        // Faults can select a replica by its role.
        cx.role(if self.raft.raft.state == StateRole::Leader { "leader" } else { "follower" }, self.raft.raft.term);
    }

    fn reply(&mut self, context: &[u8], value: Value, cx: &mut Context<'_, Self>) {
        if let Some(id) = self.open.remove(context) {
            cx.reply(id, Reply::Ok(value));
        }
    }
}

struct RaftRegister;

impl Protocol for RaftRegister {
    type Node = Replica;

    fn node(&self, birth: Birth) -> Replica {
        let config = Config {
            read_only_option: ReadOnlyOption::LeaseBased,
            check_quorum: true,
            ..Config::new(u64::from(birth.replica) + 1)
        };
        let storage = MemStorage::new_with_conf_state((1..=u64::from(birth.replicas), []));
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raft = RawNode::new(&config, storage, &logger).expect("a valid configuration");
        Replica { raft: NoClone::new(raft), value: Value::Nil, open: BTreeMap::new(), requests: 0 }
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance { partitions: true, messages: true, ..Tolerance::NOTHING }
    }
}

fn registry() -> Registry {
    Registry::standard().with("raft_register", "One register on the crate `raft`.", 3..=9, |_| Some(RaftRegister))
}

fn main() -> std::process::ExitCode {
    partita::cli::main(registry())
}

#[test]
fn the_lease_is_refuted() {
    use partita::scenario::{RunOptions, Scenario};

    let scenario = Scenario::parse("minimal.json", include_bytes!("minimal.json"), &registry()).unwrap();
    let verdict = |seed| scenario.run(RunOptions { seed, keep_trace: false }).unwrap().verdict;
    assert!((0..200).any(|seed| verdict(seed) == partita::check::Verdict::Refuted(partita::check::Class::Safety)));
}

#[test]
fn a_hunt_finds_the_stale_read() {
    let arguments = ["minimal", "hunt", "examples/minimal.json", "--set", "/faults=[]"].map(Into::into);
    let mut story = Vec::new();
    assert_eq!(partita::cli::run_with(&registry(), arguments, &mut story, &mut std::io::sink(), false), 1);

    let story = String::from_utf8(story).unwrap();
    assert!(story.contains("linearizable"), "{story}");
}
