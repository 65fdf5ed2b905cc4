//! Points in the code of nodes where a rare behaviour may occur: those that exist, and those that a scenario switches on.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use partita_host::TaskPoint;
use partita_kernel::{Gather, Span, Time};
use partita_store::RarePoint;

use crate::model::deployable::Deployable;
use crate::model::points::Switch;
use crate::model::registry::Registry;
use crate::reader::input::{Role, Shape, Spanned, boolean, duration, either, named, object, point_names, ratio};
use crate::reader::problem::{Problem, Problems};

/// The settings of a point as written in a scenario file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WrittenPoint {
    ppb: u64,
    start: Span,
    stop: Option<Span>,
    may_miss: bool,
}

/// Reads points by name, each with a plain ratio or an object of settings. The schema suggests the `known` points to editors.
pub(crate) fn points(known: &[RarePoint]) -> Shape<Vec<(Spanned<String>, WrittenPoint)>> {
    let plain = ratio().map(|ppb| WrittenPoint { ppb, start: Span::ZERO, stop: None, may_miss: false });
    let settings = object(|fields| {
        let ppb = fields.required("ratio", "The share of the passes in which the rare behaviour occurs.", ratio());
        let start = fields.optional("start", "When it is switched on.", duration().role(Role::Instant), "0s");
        let stop = fields.maybe(
            "stop",
            "When it is switched off; by default at the end of the run.",
            duration().role(Role::Instant),
        );
        let may_miss = fields.optional(
            "may_miss",
            "Whether it may stay unused. Otherwise a point that no node passed, or that was never taken, makes the \
             run inconclusive.",
            boolean(),
            false,
        );
        let (ppb, start, stop, may_miss) = (ppb?, start?, stop?, may_miss?);
        if let Some(stop) = stop.filter(|stop| *stop <= start) {
            fields.refuse("stop", format!("it must end after it begins: it ends at {stop} and begins at {start}"));
            return None;
        }
        Some(WrittenPoint { ppb, start, stop, may_miss })
    });
    let point = named("point", move || either(plain.clone(), settings.clone()));
    point_names(known.iter().map(|point| (point.name.to_owned(), point.doc.to_owned())), point)
}

/// Every point that some kind declares, by name.
pub(crate) fn all<'a>(of_kinds: impl IntoIterator<Item = &'a [RarePoint]>) -> Vec<RarePoint> {
    let by_name: BTreeMap<_, _> = of_kinds.into_iter().flatten().map(|point| (point.name, *point)).gather();
    by_name.into_values().collect()
}

/// Converts the written points to switches. If the kind of every service declares points, undeclared names are reported.
/// `services` is `None` if some services could not be read.
pub(crate) fn switches(
    written: &[(Spanned<String>, WrittenPoint)],
    services: Option<&[&dyn Deployable]>,
    problems: &mut Problems,
) -> Vec<Switch> {
    let of_kinds = services.unwrap_or_default().iter().map(|service| service.rare_points());
    let are_all_declared = of_kinds.len() > 0 && of_kinds.clone().all(|points| !points.is_empty());
    let has_tasks = services.unwrap_or_default().iter().any(|service| service.has_tasks());
    let of_tasks = TaskPoint::ALL.map(TaskPoint::name);

    let mut known: Vec<_> = all(of_kinds).iter().map(|point| point.name).collect();
    known.extend(of_tasks.into_iter().filter(|_| has_tasks));

    for (Spanned { value: name, place }, _) in written {
        let is_known = known.iter().chain(&of_tasks).any(|known| known == name);
        let is_misspelt = has_tasks && of_tasks.iter().any(|point| strsim::osa_distance(point, name) == 1);
        if !is_known && (are_all_declared || is_misspelt) {
            problems.add(Problem::unknown_name(place, "point", name, known.clone()));
        }
    }

    let switch = |(name, written): &(Spanned<String>, WrittenPoint)| Switch {
        name: name.value.clone(),
        ppb: written.ppb,
        start: Time::ZERO + written.start,
        stop: written.stop.map_or(Time::MAX, |stop| Time::ZERO + stop),
        may_miss: written.may_miss,
    };
    written.iter().map(switch).collect()
}

/// Generates the Markdown of `docs/reference/points.md`, which lists the points of each kind.
pub fn points_page(registry: &Registry) -> String {
    let mut page = String::from(
        "# Points\n\nA point is a place in the code of a kind's nodes where a rare behaviour may occur \
         (`cx.maybe(\"name\")`), as FoundationDB's BUGGIFY:\nlegal, but seldom met. Printed from the code by `partita list \
         --points`. A scenario switches points on in\n[`maybe`](../faults.md#points); \
         [`chaos` and a `swarm`](chaos-families.md#points) do it on their own. A kind keeps its promises\nwith any points at \
         any ratio, though a ratio near 1 may cost availability.\n",
    );
    for (kind, points) in registry.rare_points().filter(|(_, points)| !points.is_empty()) {
        let _ = write!(page, "\n## `{kind}`\n\n| point | what happens |\n|---|---|\n");
        for RarePoint { name, doc } in points {
            let _ = writeln!(page, "| `{name}` | {doc} |");
        }
    }
    page
}
