//! The cost of a message among five async nodes, beside five plain ones: in `examples/async`,
//! `taskset -c 0 cargo bench -p partita-tokio --bench costs`.
//!
//! One message is in flight, on links of 100 µs. So for each message the async nodes also have half a tick without work.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures the wall clock")]

use std::time::{Duration, Instant};

use partita::prelude::*;
use partita_host::{Builder, HostSettings, Link, Simulation, ZoneId};
use partita_kernel::Sampler;
use partita_tokio::{AsyncNode, Host, Inbox, Input};

const NODES: u32 = 5;
const LATENCY: Span = Span::from_micros(100);
/// The messages in one turn, and the turns of each side. The table has the medians.
const MESSAGES: u64 = 50_000;
const TURNS: usize = 31;

#[derive(Clone, Debug, Hash)]
struct Ball(u64);

impl Message for Ball {
    fn kind(&self) -> &'static str {
        "ball"
    }

    fn size_bytes(&self) -> u32 {
        8
    }
}

const fn next(node: NodeId) -> NodeId {
    NodeId((node.0 + 1) % NODES)
}

#[derive(Clone)]
struct Plain;

impl Node for Plain {
    type Message = Ball;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        if cx.me() == NodeId(0) {
            cx.send(next(cx.me()), Ball(0));
        }
    }

    fn receive(&mut self, _: NodeId, ball: &Ball, cx: &mut Context<'_, Self>) {
        cx.send(next(cx.me()), Ball(ball.0 + 1));
    }
}

async fn play(host: Host<Ball>, mut inbox: Inbox<Ball>) {
    if host.me() == NodeId(0) {
        host.send(next(host.me()), Ball(0));
    }
    while let Some(Input::Message(_, ball)) = inbox.recv().await {
        host.send(next(host.me()), Ball(ball.0 + 1));
    }
}

fn simulation<N: Node>(node: fn(Birth) -> N) -> Simulation {
    let mut builder = Builder::new(1);
    builder.links(Link { latency: Sampler::constant(LATENCY), ..Link::default() });
    builder.service("ring", &[ZoneId(0); NODES as usize], &HostSettings::default(), node);
    builder.finish().expect("a valid simulation")
}

/// Returns the nanoseconds for each message.
fn turn(simulation: &mut Simulation) -> f64 {
    let (before, start) = (simulation.census().delivered, Instant::now());
    let step = simulation.run_until(simulation.now() + LATENCY.times(MESSAGES));
    let elapsed = start.elapsed();
    assert_eq!((step, simulation.census().delivered - before), (None, MESSAGES));
    elapsed.as_nanos() as f64 / MESSAGES as f64
}

fn main() {
    let mut sides = [
        ("plain nodes", simulation(|_| Plain)),
        ("async nodes", simulation(|_| AsyncNode::new(play))),
        ("async nodes with a tick of 1 s", simulation(|_| AsyncNode::new(play).with_tick(Duration::from_secs(1)))),
    ]
    .map(|(name, simulation)| (name, simulation, Vec::new()));
    for _ in 0..TURNS {
        sides.iter_mut().for_each(|(_, simulation, times)| times.push(turn(simulation)));
    }
    let medians = sides.map(|(name, _, mut times)| {
        times.sort_by(f64::total_cmp);
        (name, times[TURNS / 2])
    });
    for (name, time) in medians {
        println!("{name:<32}{time:6.0} ns for each message, {:4.1} times as much", time / medians[0].1);
    }
}
