//! The faults of one run: those of the file, and those that its seed draws before the run starts.

use partita_fault::Plan;
use partita_host::Simulation;
use partita_kernel::Streams;

use crate::format::chaos::DrawnChaos;
use crate::format::nemesis;
use crate::model::faults::Generator;
use crate::model::points::Switch;
use crate::model::scenario::{Scenario, ServiceSpec};
use crate::run::error::RunError;
use crate::run::replica_set::callers_learn_after;

/// The random choices that the seed made before the run started.
#[derive(Clone)]
pub(crate) struct Draws {
    /// Each generator with the number of faults that it generated. In the plan, the generated faults follow the file's faults, in
    /// this order.
    pub(crate) generated: Vec<(Generator, usize)>,
    /// The description of the drawn chaos and of the drawn values.
    pub(crate) description: Option<String>,
    /// The points that chaos switched on.
    pub(crate) points: Vec<Switch>,
}

/// Returns what the seed has drawn, and the plan with all faults of the run.
pub(crate) fn draw_plan(
    scenario: &Scenario,
    seed: u64,
    chaos: Option<DrawnChaos>,
    simulation: &Simulation,
) -> Result<(Draws, Plan), RunError> {
    let (description, points, of_chaos) =
        chaos.map_or_else(Default::default, |chaos| (Some(chaos.description), chaos.points, chaos.generators));
    let generators: Vec<_> = scenario.nemeses.iter().cloned().chain(of_chaos).collect();
    let drawn = nemesis::drawn(&generators, &mut Streams::new(seed)).map_err(RunError::Plan)?;

    let (mut plan, mut generated) = (scenario.plan.clone(), Vec::new());
    for (generator, faults) in generators.into_iter().zip(drawn) {
        generated.push((generator, faults.len()));
        plan.faults.extend(faults);
    }

    for rollout in plan.faults.iter_mut().filter_map(|fault| fault.rollout.as_mut()) {
        let has_spares = |it: &&ServiceSpec| simulation.replicas(&it.name).last() == rollout.spares.last().copied();
        if let Some(service) = scenario.services.iter().find(has_spares) {
            rollout.callers_learn_after = callers_learn_after(service);
        }
    }
    Ok((Draws { generated, description, points }, plan))
}
