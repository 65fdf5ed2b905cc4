//! A muted fault keeps its window, and does nothing else.

use partita::check::Phase;
use partita::scenario::Run;
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{for_all, run, shared};
use crate::support::try_read;

/// Adds a muted copy of a fault to some generated scenarios.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(!case ^ 0x6d75_7465);
    let Some(faults) = file.get_mut("faults").and_then(Json::as_array_mut) else { return };
    if let Some(mut copy) = draws.pick(faults).cloned().filter(|_| draws.below(5) == 0) {
        (copy["id"], copy["muted"]) = (json!("silent"), json!(true));
        faults.push(copy);
    }
}

/// Returns the intervals of each phase, without the last instant of the load. A fault without an end heals when the last operation has
/// ended, which may be that instant in one run and later in another.
fn phases(run: &Run) -> [Vec<(u64, u64)>; 3] {
    let last = run.windows.of(Phase::Always).last().map_or(0, |interval| interval.end.as_nanos() - 1);
    [Phase::Before, Phase::During, Phase::After].map(|phase| {
        let intervals = run.windows.of(phase).iter().map(|it| (it.start.as_nanos(), it.end.as_nanos().min(last)));
        intervals.filter(|(start, end)| start < end).collect()
    })
}

#[test]
fn muting_gives_the_run_without_the_fault_and_the_windows_of_the_run_with_it() {
    for_all(|file| {
        let with = shared(file);
        let Some(place) = (with.seed as usize).checked_rem(with.faults.len()) else { return false };
        let (mut muted, mut without) = (with.resolved.clone(), with.resolved.clone());
        muted["faults"][place]["muted"] = json!(true);
        let removed = without["faults"].as_array_mut().expect("a list").remove(place);

        // The spares of a muted rollout stay as parked nodes, because other faults may name them.
        let has_spares = ["rolling_upgrade", "rolling_restart"].iter().any(|it| !removed[it]["max_surge"].is_null());
        if has_spares && try_read(&without).is_err() {
            return false;
        }

        let (muted, without) = (run(&muted), run(&without));
        assert!(muted.history() == without.history(), "fault {place} reaches the clients");
        assert_eq!(muted.census, without.census, "fault {place}");
        assert!(has_spares || muted.final_state == without.final_state, "fault {place}");
        assert_eq!(muted.unavailable_by_design, without.unavailable_by_design);
        assert_eq!((muted.verdict, &muted.notes), (without.verdict, &without.notes));
        // The window of an upgrade that waits for readiness depends on its own restarts, and on the other faults.
        let faults = with.resolved["faults"].as_array().expect("a list");
        if faults.iter().all(|fault| {
            let mut rollouts = [&fault["rolling_upgrade"], &fault["rolling_restart"]].into_iter();
            rollouts.all(|it| it["wait_for_ready"] != true && it["drain"].is_null() && it["max_surge"].is_null())
        }) {
            assert_eq!(phases(&muted), phases(&with));
        }
        assert_eq!((muted.faults[place].touched, &muted.faults[place].targets[..]), (0, &[][..]));
        true
    });
}
