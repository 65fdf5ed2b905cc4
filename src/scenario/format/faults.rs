//! The `faults` part of a scenario. Each family of faults has an [`FamilyEntry`].

mod entry;
mod explicit;
mod links;
mod names;
mod neutral;
mod nodes;
mod partition;
mod replicas;
mod rollout;
mod settings;
mod staged;

use std::collections::{BTreeMap, BTreeSet};

use partita_fault::{Effect, Fault, Keep, MOST_TURNS, Plan, Program, Stages};
use partita_host::{EndpointId, FaultId};
use partita_kernel::{Gather, Span, Time};

use crate::format::layout::Layout;
use crate::format::trigger::Begins;
use crate::model::faults::is_of;
use crate::model::registry::Services;
use crate::reader::document::Document;
use crate::reader::input::{
    Fields, Kind, Part, Role, Shape, Spanned, boolean, count, either, list, name, object, one_of,
};
use crate::reader::problem::{Place, Problem, Problems};
pub(crate) use entry::{FamilyEntry, FaultSettings, Harm, Timing};
pub(crate) use explicit::{entry_of_tour, explicit};
pub(crate) use names::{Names, Unresolved};
pub(crate) use neutral::NeutralStrength;
pub(crate) use rollout::{WrittenRollout, drain_times};

/// A fault as written, with its names not yet resolved.
#[derive(Clone)]
pub(crate) struct WrittenFault {
    id: Option<Spanned<String>>,
    pub(super) what: Unresolved<Effect>,
    begins: Begins,
    lasts: Option<Span>,
    may_miss: bool,
    pub(super) is_muted: bool,
    pub(super) neutral: Option<NeutralStrength>,
    pub(super) is_permanent: bool,
    slow_endpoint: Option<EndpointId>,
    pub(super) rollout: WrittenRollout,
    nemesis: Option<String>,
    keep: Option<Spanned<Keep>>,
    pub(super) place: Place,
}

/// Returns the fault families in schema order: all of them, or only those that a nemesis can generate.
pub(crate) fn entries(timing: Timing) -> impl Iterator<Item = &'static FamilyEntry> {
    let of_nodes = [nodes::ENTRIES, links::ENTRIES, replicas::ENTRIES, staged::ENTRIES, settings::ENTRIES];
    let all = partition::ENTRIES.iter().chain(of_nodes.into_iter().flatten());
    all.filter(move |entry| timing == Timing::Own || entry.family.name != links::MESSAGE)
}

/// Returns how faults of the named family affect callers.
pub(crate) fn harm(family: &str) -> Option<Harm> {
    entries(Timing::Own).find(|entry| entry.family.name == family).map(|entry| entry.harm)
}

/// The kinds of faults.
pub(crate) fn kinds(timing: Timing, services: &Services) -> Vec<Kind<FaultSettings>> {
    entries(timing).map(|entry| entry.kind(timing, services)).collect()
}

pub(crate) fn faults(services: Services) -> Shape<Vec<Option<WrittenFault>>> {
    let families = kinds(Timing::Own, &services);
    let fault = object(move |fields| {
        let id = fields.maybe(
            "id",
            "Its name in reports and of its random stream; by default the family and a number, as in `crash-1`.",
            name().spanned(),
        );
        let may_miss = fields.maybe(
            "may_miss",
            "Whether it may touch nothing; otherwise a fault that touches nothing makes the run inconclusive. It also accepts a \
             rollout that drains past the end of the load.",
            boolean(),
        );
        let muted = fields.maybe(
            "muted",
            "Whether it does nothing. It keeps its window, so that `before`, `during` and `after` stay the same, and it \
             may miss.",
            boolean(),
        );
        let nemesis = fields.maybe(
            "nemesis",
            "In resolved scenarios: the nemesis that generated it. At least one fault of each nemesis must touch \
             something.",
            name(),
        );
        let keep = keep(fields);
        let read = fields.kind_among("fault", &families);
        let mut place = None;
        fields.check(|here, _| place = Some(here.clone()));
        let FaultSettings { what, when: (begins, lasts), neutral, is_permanent, slow_endpoint, rollout } = read?;
        let (may_miss, nemesis, keep) = (may_miss?.unwrap_or_default(), nemesis?, keep?);
        let is_muted = muted?.unwrap_or_default();
        Some(WrittenFault {
            id: id?,
            what,
            begins,
            lasts,
            may_miss,
            is_muted,
            neutral,
            is_permanent,
            slow_endpoint,
            rollout,
            nemesis,
            keep,
            place: place?,
        })
    });
    list(fault.part(Part::Fault).lenient())
}

/// Whether this JSON is a valid fault for a scenario file. Its targets are not checked, since they depend on the rest of the file.
pub fn is_fault(fault: &serde_json::Value) -> bool {
    let document = Document::from_value("fault", &serde_json::json!([fault]));
    document.is_ok_and(|document| {
        let mut problems = document.problems();
        let Some(reading) = faults(Services::default()).read(&document, &mut problems) else { return false };
        for fault in reading.value.iter().flatten().filter(|fault| !fault.is_muted) {
            fault.neutral.iter().for_each(|neutral| neutral.refuse(&mut problems));
        }
        problems.is_empty()
    })
}

/// The fault budget of a fault or a nemesis.
pub(crate) fn keep(fields: &mut Fields<'_>) -> Option<Option<Spanned<Keep>>> {
    fields.maybe(
        "keep",
        "A fault budget: the number of replicas of each service that this fault leaves working when it starts. Replicas that are \
         already down, paused or cut off do not count as working. Faults without `keep` ignore the budget.",
        either(one_of([("majority", Keep::Majority)]), count(1..=u32::MAX).role(Role::Other).map(Keep::Replicas))
            .spanned(),
    )
}

/// Builds the fault plan from the written faults. Reports unknown names, duplicate ids, and ids that could collide with
/// those of the faults that one of the `nemeses` generates.
pub(crate) fn plan(written: &[WrittenFault], nemeses: &[&str], layout: &mut Layout, problems: &mut Problems) -> Plan {
    let mut ids = BTreeSet::new();
    let explicit_ids: BTreeSet<_> =
        written.iter().filter_map(|fault| Some(fault.id.as_ref()?.value.clone())).gather();
    let mut last_numbers = BTreeMap::new();
    let mut faults = Vec::new();
    for fault in written {
        let before = problems.len();
        // The settings of a muted upgrade are checked, but do not become a version of their service.
        let mut discarded = fault.is_muted.then(|| layout.clone());
        let what = fault.what.resolve(&mut Names { layout: discarded.as_mut().unwrap_or(layout), problems });
        let id = match &fault.id {
            Some(id) => {
                if !ids.insert(id.value.clone()) {
                    problems.add(Problem::new(&id.place, format!("two faults have the id \"{}\"", id.value)));
                }
                if let Some(nemesis) = nemeses.iter().find(|nemesis| is_of(&id.value, nemesis)) {
                    let says = format!("a fault of the nemesis \"{nemesis}\" may have the id \"{}\"", id.value);
                    problems.add(Problem::new(&id.place, says));
                }
                id.value.clone()
            }
            None => {
                let number: &mut usize = last_numbers.entry(what.kind()).or_default();
                let id = loop {
                    *number += 1;
                    let id = format!("{}-{number}", what.kind());
                    if !explicit_ids.contains(&id) {
                        break id;
                    }
                };
                if let Some(nemesis) = nemeses.iter().find(|nemesis| is_of(&id, nemesis)) {
                    let says =
                        format!("this fault gets the id \"{id}\", which one of the nemesis \"{nemesis}\" may have");
                    problems.add(Problem::new(&fault.place, says).help("give it an \"id\""));
                }
                id
            }
        };
        let start = fault.begins.resolve(layout, problems);
        match (what.backup_taken(), start.instant()) {
            (Some(taken), Some(at)) if taken >= at => {
                let says = format!("the backup is taken at {taken}, but the fault starts at {at}");
                problems.add(Problem::new(&fault.place, says).help("take the backup earlier"));
            }
            (Some(_), None) => {
                let says =
                    "a fault that restores a backup cannot wait for a trigger, which may come before the backup";
                problems.add(Problem::new(&fault.place, says).help("let it start at an instant"));
            }
            _ => {}
        }
        if let Some(at) = start.instant().filter(|&at| at >= Time::ZERO + layout.duration) {
            let says = format!("the fault would start at {at}, but the run ends at {}", layout.duration);
            problems.add(Problem::new(&fault.place, says).help("move it, or lengthen \"duration\""));
        }
        let keep = budget(fault.keep.as_ref(), &what, problems);
        let mut planned = Fault {
            id,
            what,
            start,
            lasts: fault.lasts,
            may_miss: fault.may_miss,
            nemesis: fault.nemesis.clone(),
            keep,
            is_muted: fault.is_muted,
            is_permanent: fault.is_permanent,
            rollout: None,
        };
        if problems.len() == before {
            planned.rollout = fault.rollout.resolve(&planned.what, layout, problems);
            check(&planned, &fault.place, layout, problems);
        }
        faults.push(planned);
    }
    Plan { faults }
}

/// Returns the faults of latency that are confined to an endpoint, each with that endpoint.
pub(crate) fn slow_endpoints(written: &[WrittenFault], plan: &Plan) -> Vec<(FaultId, EndpointId)> {
    let faults = written.iter().zip(&plan.faults);
    faults.filter_map(|(written, fault)| Some((fault.host_id(), written.slow_endpoint?))).collect()
}

/// Reports inconsistencies between the fields of a fault.
pub(crate) fn check(fault: &Fault, place: &Place, layout: &Layout, problems: &mut Problems) {
    if let (true, Err(mistake)) = (layout.is_whole(), partita_fault::check(fault, layout)) {
        problems.add(Problem::new(place, mistake.to_string()));
    }
    let Effect::Staged { program: Program::ClockStrobe { period, .. }, stages: Stages::Drawn(_) } = &fault.what
    else {
        return;
    };
    let lasts = fault.lasts.unwrap_or_default().min(layout.duration);
    if lasts.as_nanos() / period.as_nanos().max(1) / 2 > MOST_TURNS {
        let says = format!("clocks would jump more than {MOST_TURNS} times: every {period} for {lasts}");
        problems.add(Problem::new(place, says).help("lengthen \"period\", or shorten \"for\""));
    }
}

/// Returns a fault's `keep` budget. Reports a problem if the fault has a budget but neither stops nor cuts off any node.
pub(crate) fn budget(keep: Option<&Spanned<Keep>>, what: &Effect, problems: &mut Problems) -> Option<Keep> {
    let keep = keep?;
    if !what.takes_out() {
        let says = format!(
            "\"keep\" applies only to faults that stop nodes or cut them off; \"{}\" does neither",
            what.kind()
        );
        problems.add(Problem::new(&keep.place, says));
    }
    Some(keep.value)
}
