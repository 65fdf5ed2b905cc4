//! The signatures that 375d3784 has for users' balancers and guards. The listing of its API leaves out generic functions.
#![allow(dead_code, reason = "it only has to compile")]

use partita::call::{BalanceRule, Gate, Repeater, ReplicaChoice};
use partita::kernel::Draw;
use partita::scenario::Registry;
use partita::scenario::input::Fields;

/// A rule needs only this method.
#[derive(Clone, Debug)]
struct First;

impl BalanceRule for First {
    fn choose(&mut self, _: ReplicaChoice<'_>, _: &mut dyn Draw) -> usize {
        0
    }
}

fn register<B: BalanceRule + Clone, G: Gate + 'static, R: Repeater + 'static>(
    registry: Registry,
    doc: &str,
    balancer: impl Fn(&mut Fields<'_>) -> Option<B> + Send + Sync + 'static,
    gate: impl Fn(&mut Fields<'_>) -> Option<G> + Send + Sync + 'static,
    repeater: impl Fn(&mut Fields<'_>) -> Option<R> + Send + Sync + 'static,
) -> Registry {
    registry
        .with_balancer::<B>("balancer", doc, balancer)
        .with_gate::<G>("gate", doc, gate)
        .with_repeater::<R>("repeater", doc, repeater)
}
