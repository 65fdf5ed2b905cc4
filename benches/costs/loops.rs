//! The loops that are measured: a bare heap, and simulations whose nodes do nothing but pass messages on.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hint::black_box;
use std::time::Instant;

use partita_host::{Builder, Context, HostSettings, Link, Message, Node, NodeId, Simulation, ZoneId};
use partita_kernel::{Draw, FateKey, Purpose, Sampler, Span, SplitMix64};

/// The time of one unit of work, if `work` does `units` of them.
pub fn per_unit(units: u64, work: impl FnOnce()) -> f64 {
    let start = Instant::now();
    work();
    start.elapsed().as_secs_f64() / units as f64
}

/// The delay of classic PHOLD: a look-ahead and an exponential.
fn delay() -> Sampler {
    Sampler::exponential(Span::from_millis(1), Span::from_micros(100)).expect("a positive mean")
}

/// The receiver and the arrival of each ball in PHOLD.
pub struct Throws {
    draws: SplitMix64,
    delay: Sampler,
    fates: FateKey,
    sequence: u64,
    nodes: u64,
}

impl Throws {
    pub fn among(nodes: u32) -> Self {
        let fates = FateKey::new(7, Purpose::new("bare"));
        Self { draws: SplitMix64::new(7), delay: delay(), fates, sequence: 0, nodes: u64::from(nodes) }
    }

    /// When the next ball arrives, its number, and where.
    pub fn next(&mut self, now: u64, from: u32) -> (u64, u64, u32) {
        let to = self.draws.below(self.nodes) as u32;
        let sequence = self.sequence;
        let mut draws = self.fates.link(u64::from(from), u64::from(to)).draws(sequence);
        self.sequence += 1;
        (now + self.delay.sample(&mut draws).as_nanos(), sequence, to)
    }
}

/// A bare event loop: no nodes, no network, no digest.
pub struct Bare {
    heap: BinaryHeap<Reverse<(u64, u64, u32)>>,
    throws: Throws,
    seen: u64,
}

impl Bare {
    pub fn new(nodes: u32, pending: u32) -> Self {
        let mut throws = Throws::among(nodes);
        let heap = (0..pending).map(|ball| Reverse(throws.next(0, ball % nodes))).collect();
        Self { heap, throws, seen: 0 }
    }

    pub fn run(&mut self, events: u64) {
        for _ in 0..events {
            let Some(Reverse((now, _, node))) = self.heap.pop() else { return };
            self.seen = self.seen.wrapping_add(now) ^ u64::from(node);
            self.heap.push(Reverse(self.throws.next(now, node)));
        }
        black_box(self.seen);
    }
}

/// A message of 32 bytes.
#[derive(Clone, Debug, Hash)]
struct Ball([u64; 4]);

impl Message for Ball {
    fn kind(&self) -> &'static str {
        "ball"
    }
}

/// Throws every ball that it gets to another player.
#[derive(Clone)]
struct Player {
    serves: u32,
    /// The receivers: this many players from itself on.
    among: u64,
    players: u64,
    draws: SplitMix64,
}

impl Player {
    fn throw(&mut self, ball: Ball, cx: &mut Context<'_, Self>) {
        let to = (u64::from(cx.me().0) + self.draws.below(self.among)) % self.players;
        cx.send(NodeId(to as u32), ball);
    }
}

impl Node for Player {
    type Message = Ball;
    type Timer = u8;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        for serve in 0..self.serves {
            self.throw(Ball([u64::from(serve), 0, 0, 0]), cx);
        }
    }

    fn receive(&mut self, _: NodeId, ball: &Ball, cx: &mut Context<'_, Self>) {
        let Ball([a, b, c, d]) = *ball;
        self.throw(Ball([a + 1, b ^ a, c, d]), cx);
    }
}

/// Everything on: boxed services, 32-byte payloads, link latency, a partition to check, the digest.
pub fn players(nodes: u32, pending: u32, among: u32) -> Simulation {
    let mut builder = Builder::new(7);
    builder.links(Link { latency: delay(), ..Link::default() });
    let placement = vec![ZoneId(0); nodes as usize];
    let (each, more) = (pending / nodes, pending % nodes);
    builder.service("player", &placement, &HostSettings::default(), move |birth| Player {
        serves: each + u32::from(birth.replica < more),
        among: u64::from(among),
        players: u64::from(nodes),
        draws: SplitMix64::new(u64::from(birth.replica)),
    });
    let mut simulation = builder.finish().expect("names are unique");
    // Starts, and the first touch of everything.
    for _ in 0..u64::from(nodes) + 4 * u64::from(pending) {
        simulation.step();
    }
    simulation
}

pub fn run(simulation: &mut Simulation, events: u64) {
    for _ in 0..events {
        simulation.step();
    }
}

/// Sends everything back.
#[derive(Clone)]
struct Echo {
    window: u32,
}

impl Node for Echo {
    type Message = Ball;
    type Timer = u8;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        let next = NodeId((cx.me().0 + 1) % cx.replicas().len() as u32);
        for number in 0..self.window {
            cx.send(next, Ball([u64::from(number); 4]));
        }
    }

    fn receive(&mut self, from: NodeId, ball: &Ball, cx: &mut Context<'_, Self>) {
        cx.send(from, ball.clone());
    }
}

pub fn echoes(nodes: u32, window: u32) -> Simulation {
    let mut builder = Builder::new(7);
    let latency = Sampler::uniform(Span::from_millis(1), Span::from_millis(10)).expect("in order");
    builder.links(Link { latency, ..Link::default() });
    builder.service("echo", &vec![ZoneId(0); nodes as usize], &HostSettings::default(), move |_| Echo { window });
    let mut simulation = builder.finish().expect("names are unique");
    run(&mut simulation, u64::from(nodes) * (1 + 4 * u64::from(window)));
    simulation
}

/// What seeds per second are measured with.
pub const RAFT_200: &str = include_str!("../raft-200.json");
