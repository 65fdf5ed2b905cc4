//! Failures that come from the start of a run alone: the load begins at time 0, before a service has elected its first leader.

use partita_check::LEADER;
use partita_host::RoleTaken;
use partita_kernel::Time;

use super::explainer::Explainer;
use crate::explain::facts::chain::Cause;
use crate::observe::endpoints::CallerFilter;
use crate::observe::load::Named;

/// Returns the first election as the cause, if all failures of a check were due during it. `due` has the times of the first and the
/// last of them.
pub(crate) fn first_election(explainer: &Explainer<'_>, callers: CallerFilter, due: (Time, Time)) -> Option<Cause> {
    let run = explainer.run;
    let called = match callers.named {
        Some(Named::Service(service) | Named::Shard(service, _)) => vec![service],
        Some(Named::Client(client)) => run.scenario.service_of(client).into_iter().collect(),
        None => run.scenario.called(),
    };
    let behind: Vec<usize> = called.into_iter().flat_map(|service| run.scenario.routes.behind(service)).collect();
    // Each shard has an election of its own, and the last of them counts.
    let ends_election = |taken: &&RoleTaken| {
        taken.role == LEADER
            && explainer.service(taken.node).is_some_and(|service| behind.contains(&service))
            && explainer.leaderless(taken.node).first() == Some(&(Time::ZERO, taken.at))
    };
    let elected = run.simulation.roles().iter().filter(ends_election).max_by_key(|taken| taken.at)?;
    // Followers and callers learn of the leader a little later. They have when an operation that was sent afterwards is answered.
    let later = run.history().operations.iter().filter(|it| it.invoked >= elected.at && it.outcome.is_answered());
    let known = later.map(|operation| operation.completed).min()?;
    let is_undisturbed = run.faults.iter().all(|fault| fault.touched == 0 || fault.start.is_none_or(|at| at > known));
    let service = explainer.owner(elected.node);
    (due.0 < elected.at && due.1 <= known && is_undisturbed).then_some(Cause::FirstElection(service, elected.at))
}
