//! SWIM membership on `foca`, driven by one task. It is no store: its properties are about who is alive, so they ask the `World`.

use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroU32;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use foca::{AccumulatingRuntime, Codec, Config, Foca, NoCustomBroadcast, OwnedNotification, PostcardCodec};
use partita::check::Class;
use partita::prelude::*;
use partita::scenario::input::{boolean, positive_duration};
use partita::scenario::{Assessment, Judge, Observations};
use partita_tokio::{AsyncNode, Host, Inbox, Input};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use tokio::time::{Instant, sleep_until};

/// The identity of a member: its node, and a generation that grows with each start and each renewal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
struct Id {
    node: u32,
    generation: u64,
}

/// The generations that one process may use.
const GENERATIONS: u64 = 1_000;

impl foca::Identity for Id {
    type Addr = u32;

    fn renew(&self) -> Option<Self> {
        Some(Self { generation: self.generation + 1, ..*self })
    }

    fn addr(&self) -> u32 {
        self.node
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

#[derive(Clone, Hash)]
struct Packet(Vec<u8>);

impl Packet {
    fn header(&self) -> foca::Header<Id> {
        PostcardCodec.decode_header(&self.0[..]).expect("foca has encoded it")
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.header().fmt(f)
    }
}

impl Message for Packet {
    fn kind(&self) -> &'static str {
        match self.header().message {
            foca::Message::Ping(_) | foca::Message::PingReq { .. } | foca::Message::IndirectPing { .. } => "ping",
            foca::Message::Ack(_) | foca::Message::IndirectAck { .. } | foca::Message::ForwardedAck { .. } => "ack",
            foca::Message::Announce => "announce",
            foca::Message::TurnUndead => "turn_undead",
            _ => "gossip",
        }
    }

    fn size_bytes(&self) -> u32 {
        u32::try_from(self.0.len()).unwrap_or(u32::MAX)
    }
}

/// The nodes that a member lists as alive, including itself, in ascending order.
type Members = Arc<Mutex<Vec<NodeId>>>;

/// The key under which a member reports its list.
const LIST: Key = Key(0);

fn as_value(members: &[NodeId]) -> Value {
    Value::List(members.iter().map(|node| node.0.into()).collect())
}

#[derive(Clone, Copy)]
struct Swim {
    reannounce: bool,
    patience: Span,
}

async fn main(settings: Swim, birth: Birth, host: Host<Packet>, mut inbox: Inbox<Packet>) {
    let config = Config::new_lan(NonZeroU32::new(birth.replicas).expect("a service has replicas"));
    let first_identities = || host.replicas().iter().map(|node| Id { node: node.0, generation: 0 });
    let me = Id { node: birth.id.0, generation: birth.incarnation * GENERATIONS };
    let mut foca: Foca<Id, _, _, NoCustomBroadcast> =
        Foca::new(me, config, SmallRng::seed_from_u64(host.seed()), PostcardCodec);
    let mut effects = AccumulatingRuntime::new();
    if birth.incarnation == 0 {
        // All members know each other from the start. Otherwise shrinking would turn every failure into one of joining.
        foca.apply_many(first_identities().map(foca::Member::alive), false, &mut effects).expect("valid members");
    }
    let names: BTreeMap<u32, String> =
        host.with_context(|cx| cx.replicas().map(|node| (node.0, cx.name_of(node).to_owned())).collect()).await;
    let members = Members::default();
    let observed = Arc::clone(&members);
    host.observe(move |view| view.entry(LIST, 0, as_value(&observed.lock().expect("no task panics"))));
    host.expose(Arc::clone(&members));

    let (mut timers, mut timers_set) = (BTreeMap::new(), 0_u64);
    let mut announcements = tokio::time::interval(Duration::from_secs(5));
    announcements.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut has_joined = false;
    loop {
        while let Some((to, bytes)) = effects.to_send() {
            host.send(NodeId(to.node), Packet(bytes.to_vec()));
        }
        while let Some((after, timer)) = effects.to_schedule() {
            timers_set += 1;
            timers.insert((Instant::now() + after, timers_set), timer);
        }
        while let Some(notification) = effects.to_notify() {
            match notification {
                OwnedNotification::Active => has_joined = true,
                OwnedNotification::MemberDown(id) => host.note(format!("{} is down", names[&id.node])),
                OwnedNotification::MemberUp(id) if has_joined => host.note(format!("{} is up", names[&id.node])),
                OwnedNotification::Rejoin(id) => {
                    host.note(format!("renews its identity, generation {}", id.generation))
                }
                _ => {}
            }
        }
        let mut list: Vec<_> = foca.iter_members().map(|member| NodeId(member.id().node)).chain([birth.id]).collect();
        list.sort_unstable();
        let missing: Vec<_> = first_identities().filter(|id| !list.contains(&NodeId(id.node))).collect();
        *members.lock().expect("no task panics") = list;

        let next_timer = timers.keys().next().map(|&(at, _)| at);
        // foca's errors report packets that it ignores, such as those for an earlier identity.
        let _ = tokio::select! {
            Some(input) = inbox.recv() => match input {
                Input::Message(_, packet) => foca.handle_data(&packet.0, &mut effects),
                _ => Ok(()),
            },
            () = sleep_until(next_timer.unwrap_or_else(Instant::now)), if next_timer.is_some() => {
                timers.pop_first().map_or(Ok(()), |(_, timer)| foca.handle_timer(timer, &mut effects))
            }
            _ = announcements.tick(), if !has_joined || settings.reannounce => {
                missing.into_iter().try_for_each(|id| foca.announce(id, &mut effects))
            }
        };
    }
}

impl Protocol for Swim {
    type Node = AsyncNode<Packet>;

    fn node(&self, birth: Birth) -> Self::Node {
        let settings = *self;
        // foca's shortest period is 200 ms, and its scenarios last for minutes.
        AsyncNode::new(move |host, inbox| main(settings, birth, host, inbox)).with_tick(Duration::from_millis(20))
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn understands(&self, _: &Request) -> bool {
        false
    }

    fn invariants(&self) -> Option<Box<dyn Watch<Self::Node>>> {
        let (patience, mut known) = (self.patience, NodeSet::default());
        let invariants = Invariants::new().with_world("no_false_death", move |me, node: &Self::Node, world| {
            known.insert(me);
            let members = node.exposed::<Members>()?.lock().expect("no task panics");
            // A death in one member's list spreads to the others, so all have to be well.
            let is_calm = known.iter().all(|one| known.iter().all(|other| world.was_reachable(one, other, patience)));
            let missing = known.iter().find(|other| !members.contains(other)).filter(|_| is_calm)?;
            Some(format!(
                "it omits {}, although all members could reach each other for {patience}",
                world.name(missing)
            ))
        });
        Some(Box::new(invariants))
    }
}

/// At the end, each member lists exactly those that are up.
struct TrueLists;

impl Judge for TrueLists {
    fn expected(&self) -> String {
        "each member lists those that are up".to_owned()
    }

    fn judge(&self, seen: &Observations<'_>) -> Assessment {
        let world = seen.world();
        let up: Vec<_> = seen.replicas().filter(|&node| world.was_up(node, Span::ZERO)).collect();
        if up.len() < 2 || !up.iter().all(|&node| world.was_reachable(up[0], node, Span::ZERO)) {
            return Assessment::inconclusive("no cluster", "At the end, the members are too few or are cut off.");
        }
        for &node in &up {
            let list = seen.final_view(node).and_then(|view| view.entries.into_iter().next()).map(|(.., list)| list);
            let Some(Value::List(list)) = list.filter(|list| *list != as_value(&up)) else { continue };
            let names: Vec<_> = list.iter().map(|&id| world.name(NodeId(id as u32))).collect();
            let observed = format!("{} lists {} of {} members", world.name(node), list.len(), up.len());
            let explanation = format!("At {}, {} lists {}.", world.now(), world.name(node), names.join(", "));
            return Assessment::refuted(Class::Liveness, observed, explanation);
        }
        Assessment::holds(format!("all list {} members", up.len()), "Each member lists exactly those that are up.")
    }
}

pub(crate) fn register(registry: Registry) -> Registry {
    registry
        .with("foca", "SWIM membership on the crate `foca`.", 3..=32, |fields| {
            let doc = "Whether a member announces itself every 5 s to the replicas that it does not list, and not only until it has joined.";
            let reannounce = fields.optional("reannounce", doc, boolean(), false);
            let doc = "For the invariant: the time without faults after which every list has to be complete.";
            let patience = fields.optional("patience", doc, positive_duration(), "120s");
            Some(Swim { reannounce: reannounce?, patience: patience? })
        })
        .with_expectation("true_lists", "At the end, each member lists exactly those that are up.", |_| Some(TrueLists))
}
