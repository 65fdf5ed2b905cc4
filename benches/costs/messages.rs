//! Messages between nodes that send everything back, in the fastest other simulators: 16 messages between each pair of neighbours, 1 to
//! 10 ms each, as in [`super::loops::echoes`].

use std::cell::RefCell;
use std::rc::Rc;

use serde::Serialize;
use simcore::{Event, EventHandler, Simulation, SimulationContext};
use simulacra::{Duration, NetEvent, Network, NodeId, TopologyBuilder, UniformJitter};

use super::SLICE;
use super::loops::per_unit;

/// How many messages each node has under way.
pub const WINDOW: u32 = 16;

pub fn simulacra(nodes: u32) -> f64 {
    let topology = TopologyBuilder::new(nodes as usize).full_mesh(Duration::from_millis(1)).build();
    let mut network = Network::with_latency_model(topology, UniformJitter::new(Duration::from_millis(9)), 7);
    for (node, number) in (0..nodes).flat_map(|node| (0..WINDOW).map(move |number| (node, number))) {
        network.send(NodeId(node), NodeId((node + 1) % nodes), [u64::from(number); 4]);
    }
    let mut left = SLICE;
    per_unit(SLICE, || {
        network.run(|cx, event| {
            if let NetEvent::Deliver(message) = event
                && left > 0
            {
                left -= 1;
                cx.send(message.dst, message.src, message.payload);
            }
        });
    })
}

#[derive(Clone, Serialize)]
struct Ball([u64; 4]);

struct Echo(SimulationContext);

impl EventHandler for Echo {
    fn on(&mut self, event: Event) {
        let delay = self.0.gen_range(0.001..0.010);
        if let Ok(ball) = event.data.downcast::<Ball>() {
            self.0.emit(*ball, event.src, delay);
        }
    }
}

pub fn simcore(nodes: u32) -> f64 {
    let mut simulation = Simulation::new(7);
    let names: Vec<_> = (0..nodes).map(|node| format!("node-{node}")).collect();
    let add = |name: &String| {
        let node = Rc::new(RefCell::new(Echo(simulation.create_context(name))));
        (simulation.add_handler(name, node.clone()), node)
    };
    let handlers: Vec<_> = names.iter().map(add).collect();
    for (place, (_, node)) in handlers.iter().enumerate() {
        let (next, _) = handlers[(place + 1) % handlers.len()];
        (0..u64::from(WINDOW)).for_each(|number| {
            node.borrow().0.emit(Ball([number; 4]), next, 0.001);
        });
    }
    per_unit(SLICE, || {
        simulation.steps(SLICE);
    })
}
