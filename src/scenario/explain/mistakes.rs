//! Notes on common mistakes in the code of a node. They change no verdict.

use partita_host::NodeId;
use partita_kernel::Arrange;
use partita_store::Tolerance;

use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;

/// Returns one note for each mistake and service.
pub(crate) fn mistakes(run: &FinishedRun<'_>) -> Vec<String> {
    // A run that has ended early may have ended before any replica could be ready.
    let FinishedRun { scenario, simulation, faults, misuse: Some(misuse), ended_early: None, .. } = run else {
        return Vec::new();
    };
    let mut notes = Vec::new();
    for (name, service) in scenario.services() {
        let replicas: Vec<NodeId> = simulation.replicas(name).collect();
        // A fault can keep a replica down, or keep its recovery from ending.
        let is_excused = |node: NodeId| {
            let is_hit = || faults.iter().any(|fault| fault.touched > 0 && fault.targets.contains(&node));
            !simulation.is_up(node) || (service.recovers() && is_hit())
        };
        let never_ready = |shard: &&[NodeId]| {
            shard.iter().all(|&node| !misuse.was_ever_ready(node)) && !shard.iter().all(|&node| is_excused(node))
        };
        let mut shards = replicas.chunks((replicas.len() / service.shards().unwrap_or(1) as usize).max(1));
        if let Some(first) = shards.find(never_ready).and_then(<[NodeId]>::first) {
            let group = match service.shards() {
                Some(_) => format!("in the shard of {}", simulation.name(*first)),
                None => format!("of \"{name}\""),
            };
            notes.push(format!(
                "No replica {group} became ready before the run ended, so all its requests were refused. Unless a fault or a long \
                 start-up explains that, check that `start` leads to a call of `cx.ready()`."
            ));
        }
        let mut extra: Vec<_> = replicas.iter().filter_map(|&node| Some((node, misuse.extra_reply(node)?))).collect();
        extra.arrange_by_key(|(_, reply)| reply.at);
        if let Some((node, first)) = extra.first() {
            let total: u64 = extra.iter().map(|(_, reply)| reply.count).sum();
            let more = if total > 1 { format!(" ({total} extra replies in \"{name}\")") } else { String::new() };
            notes.push(format!(
                "{} answered a request from \"{}\" a second time at {}{more}. The caller takes whichever reply arrives first: call \
                 `cx.reply` once for each request.",
                simulation.name(*node),
                simulation.name(first.caller),
                first.at,
            ));
        }

        if let Some((at, node)) = replicas.iter().filter_map(|&node| Some((misuse.closed_inbox(node)?, node))).min() {
            notes.push(format!(
                "{} refused requests from {at} on, because its program had dropped its inbox. Check that the loop around \
                 `inbox.recv()` goes on after every kind of input.",
                simulation.name(node)
            ));
        }

        let caught = replicas.iter().filter_map(|&node| Some((node, misuse.caught_panic(node)?)));
        if let Some((node, (at, panic))) = caught.min_by_key(|(_, (at, _))| *at) {
            notes.push(format!("{} caught a panic at {at}: {panic}.", simulation.name(node)));
        }
    }
    notes
}

/// Returns a note for each service into which chaos injects no faults, or no crashes. Run reports show the scenario's warning instead.
pub(crate) fn spared_by_chaos(scenario: &Scenario) -> impl Iterator<Item = String> {
    scenario.services().filter_map(|(name, service)| {
        let chaos = scenario.chaos.as_ref().filter(|chaos| chaos.targets(name))?;
        if service.tolerates() == Tolerance::NOTHING {
            return Some(format!(
                "Chaos injects no faults into \"{name}\", because its kind tolerates none. Declare the faults to test in \
                 `Protocol::tolerates`."
            ));
        }
        chaos.lacks_spare_replica(name, service).then(|| {
            format!(
                "Chaos crashes and pauses no replica of \"{name}\", because it spares a majority. Use the level \"harsh\", or at \
                 least three replicas."
            )
        })
    })
}
