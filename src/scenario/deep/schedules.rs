//! The order of tasks in a recipe, for systems with async nodes.

use partita_host::TaskPoint;

use crate::deep::dice::Dice;
use crate::deep::draft::Draft;
use crate::model::scenario::ServiceSpec;
use crate::reader::units::duration;

fn async_services<'a>(draft: &Draft<'a>) -> impl Iterator<Item = &'a ServiceSpec> + use<'a> {
    draft.base.services.iter().filter(|service| service.what.has_tasks())
}

/// Whether a seed runs the file as it is written, in another order of tasks. A lost wake-up leaves one request without an answer, and only
/// an expectation about the file's own load notices that.
pub(super) fn is_only_change(draft: &Draft<'_>, dice: &mut Dice) -> bool {
    async_services(draft).next().is_some()
        && !draft.base.hypothesis.set_aside_under_deep().is_empty()
        && dice.one_in(5)
}

/// A point that is always taken shrinks best, because its draws do not shift when operations are removed.
pub(super) fn add(draft: &mut Draft<'_>, dice: &mut Dice) {
    if async_services(draft).next().is_none() {
        return;
    }

    // Only a stall takes time, as a pause does.
    let may_stall = !draft.only_reorders_tasks
        && async_services(draft).all(|it| it.what.tolerates().pauses && draft.search.scope.targets(&it.name));

    // Collected inputs take one more event, which could overload a machine that is just large enough for the file's load.
    let may_collect = !draft.only_reorders_tasks || async_services(draft).all(|it| it.machine.host.cpu.is_zero());
    let stop = draft.file["duration"].as_str().and_then(|text| duration(text).ok()).unwrap_or(draft.base.duration);

    for point in TaskPoint::ALL {
        let percent = match point {
            TaskPoint::Stall if may_stall => dice.pick(&[0, 0, 0, 10, 100]),
            TaskPoint::Stall => 0,
            TaskPoint::Collect if !may_collect => 0,
            _ => dice.pick(&[0, 100, 100, 100]),
        };
        draft.add_point(point.name(), percent, stop);
    }
}
