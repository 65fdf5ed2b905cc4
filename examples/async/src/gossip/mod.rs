//! Gossip on `chitchat`. Each member owns some keys, and has a copy of the keys of all others.
//!
//! The custom operations `set` and `delete` change a key of the member that receives them. Their body is the key.

mod transport;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use chitchat::{Chitchat, ChitchatConfig, ChitchatId, FailureDetectorConfig, NodeState, spawn_chitchat};
use partita::prelude::*;
use partita::scenario::input::{boolean, count, positive_duration};
use partita_tokio::{AsyncNode, Host, Inbox, Input};
use tokio::sync::mpsc;

use transport::{Network, Packet, address};

#[derive(Clone, Copy)]
struct Gossip {
    grace_period: Span,
    padding: u32,
    reuses_generation: bool,
}

/// The values that one process may write. Each value is written once, so it also identifies its key.
const VALUES: u64 = 1_000_000;

/// Returns the keys that are not deleted, and their values without the padding.
fn values(state: &NodeState) -> impl Iterator<Item = (&str, i64)> {
    state.key_values().map(|(key, value)| {
        let number = value.split(' ').next().and_then(|number| number.parse().ok());
        (key, number.expect("a value starts with a number"))
    })
}

/// The keys of a member after its latest change.
#[derive(Default)]
struct Original {
    version: u64,
    values: BTreeMap<String, i64>,
}

impl Original {
    fn of(state: &NodeState) -> Self {
        Self {
            version: state.max_version(),
            values: values(state).map(|(key, value)| (key.to_owned(), value)).collect(),
        }
    }

    fn contradicts(&self, copy: &NodeState) -> bool {
        copy.max_version() == self.version
            && values(copy).ne(self.values.iter().map(|(key, &value)| (key.as_str(), value)))
    }
}

/// The state that the invariant reads.
struct Member {
    id: ChitchatId,
    original: Arc<Mutex<Original>>,
    chitchat: Arc<tokio::sync::Mutex<Chitchat>>,
}

impl Gossip {
    fn config(self, name: String, birth: Birth, replicas: &[NodeId]) -> ChitchatConfig {
        let generation = if self.reuses_generation { 0 } else { birth.incarnation };

        ChitchatConfig {
            chitchat_id: ChitchatId::new(name, generation, address(birth.id)),
            cluster_id: "cluster".to_owned(),
            gossip_interval: Duration::from_millis(200),
            listen_addr: address(birth.id),
            seed_nodes: replicas.iter().map(|&node| address(node).to_string()).collect(),
            failure_detector_config: FailureDetectorConfig {
                initial_interval: Duration::from_millis(200),
                dead_node_grace_period: Duration::from_secs(10),
                ..FailureDetectorConfig::default()
            },
            marked_for_deletion_grace_period: Duration::from_nanos(self.grace_period.as_nanos()),
            catchup_callback: None,
            extra_liveness_predicate: None,
            protocol_version: transport::VERSION,
        }
    }

    fn serve(self, request: &Request, birth: Birth, state: &mut NodeState) -> Reply {
        match request {
            Request::Custom { name, body } if name == "set" => {
                let value = birth.incarnation * VALUES + state.max_version() + 1;
                state.set(body, value.to_string() + &" ".repeat(self.padding as usize));
            }
            Request::Custom { name, body } if name == "delete" => state.delete(body),
            _ => return Reply::NotDone(NotDone::Unsupported),
        }
        Reply::Ok(Value::Nil)
    }
}

async fn main(settings: Gossip, birth: Birth, host: Host<Packet>, mut inbox: Inbox<Packet>) {
    let name = host.with_context(move |cx| cx.name_of(birth.id).to_owned()).await;
    let config = settings.config(name, birth, host.replicas());
    let (packets, arrivals) = mpsc::unbounded_channel();
    let handle = spawn_chitchat(config, Vec::new(), &Network::new(host.clone(), arrivals)).await.expect("it starts");

    let chitchat = handle.chitchat();
    let live_members = chitchat.lock().await.live_nodes_watcher();
    host.observe(move |view| observe(&live_members.borrow(), view));
    let original = Arc::default();
    host.expose(Member {
        id: handle.chitchat_id().clone(),
        original: Arc::clone(&original),
        chitchat: handle.chitchat(),
    });

    while let Some(input) = inbox.recv().await {
        match input {
            Input::Message(from, packet) => packets.send((from, packet)).expect("the crate's server runs"),
            Input::Request(request, caller) => {
                let mut chitchat = chitchat.lock().await;
                caller.reply(settings.serve(&request, birth, chitchat.self_node_state()));
                *original.lock().expect("no task panics") = Original::of(chitchat.self_node_state());
            }
            _ => {}
        }
    }
}

/// Reports the values of each live member, for `convergence`. A later generation replaces an earlier one.
fn observe(live_members: &BTreeMap<ChitchatId, NodeState>, view: &mut View) {
    let latest: BTreeMap<_, _> =
        live_members.iter().map(|(id, state)| (id.gossip_advertise_addr.port(), state)).collect();
    for (node, state) in latest {
        view.entry(
            Key(node.into()),
            state.max_version(),
            Value::List(values(state).map(|(_, value)| value).collect()),
        );
    }
}

/// Describes a copy that has its owner's latest version, but other keys or values. Gossip never repairs such a copy.
fn wrong_copy(member: &Member, originals: &mut BTreeMap<ChitchatId, Arc<Mutex<Original>>>) -> Option<String> {
    originals.insert(member.id.clone(), Arc::clone(&member.original));

    // If a task has the lock, the check waits for a later event.
    let chitchat = member.chitchat.try_lock().ok()?;
    chitchat.node_states().iter().find_map(|(id, copy)| {
        let original = originals.get(id)?.lock().expect("no task panics");
        original.contradicts(copy).then(|| {
            let Original { version, values } = Original::of(copy);
            format!("its copy of {} at version {version} is {values:?}, not {:?}", id.node_id, original.values)
        })
    })
}

impl Protocol for Gossip {
    type Node = AsyncNode<Packet>;

    fn node(&self, birth: Birth) -> Self::Node {
        let settings = *self;
        AsyncNode::new(move |host, inbox| main(settings, birth, host, inbox)).with_tick(Duration::from_millis(20))
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn understands(&self, request: &Request) -> bool {
        matches!(request, Request::Custom { .. })
    }

    fn is_about_objects(&self, _: &Request) -> bool {
        false
    }

    fn invariants(&self) -> Option<Box<dyn Watch<Self::Node>>> {
        let mut originals = BTreeMap::new();
        let invariants = Invariants::new()
            .with("true_copies", move |_, node: &Self::Node| wrong_copy(node.exposed()?, &mut originals));
        Some(Box::new(invariants))
    }
}

pub(crate) fn register(registry: Registry) -> Registry {
    registry.with("chitchat", "Gossip on the crate `chitchat`.", 2..=32, |fields| {
        let doc = "The time for which a member keeps the tombstone of a deleted key.";
        let grace_period = fields.optional("grace_period", doc, positive_duration(), "1s");
        let doc = "The bytes that are added to each value. With 60000, a packet has room for only one value.";
        let padding = fields.optional("padding", doc, count(0..=60_000_u32), 0);
        let doc = "A planted bug: a member keeps its generation when it restarts.";
        let reuses_generation = fields.optional("reuses_generation", doc, boolean(), false);

        Some(Gossip { grace_period: grace_period?, padding: padding?, reuses_generation: reuses_generation? })
    })
}
