//! The shrinking of a run of real processes, in a few dozen runs. Their scripts may depend on the replicas and the settings, so those
//! stay.

use std::collections::BTreeSet;
use std::ops::ControlFlow::{self, Continue};
use std::ops::Range;

use partita_check::Class;
use partita_kernel::{Span, Time};
use partita_scenario::Run;
use partita_scenario::settings::{Part, Role, WholeNumber};
use serde_json::Value;

use super::ddmin::ddmin;
use super::edit::{SHORTEST, scripts, span_at, with_scripts};
use super::focus::focus_on_same_seed;
use super::measure::coarse;
use super::parts::faults;
use super::rough::RoughRuns;
use super::search::Shrinker;
use super::settings::expectations;
use super::times::{end_at, shorten_duration};

/// The operations within this time before a fault belong to its episode.
const LEAD_IN: Span = Span::from_millis(100);

/// The numbers of last faults that are tried alone.
const LAST_FAULTS: [usize; 4] = [1, 2, 4, 8];

pub(super) fn shrink(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    // The wait for slow work begins when the load ends, so a shorter load asks no more of the system.
    if !shrinker.preserved.is_pinned("/duration") {
        shrinker.preserved.shortest = shrinker
            .preserved
            .shortest
            .min(coarse(span_at(&shrinker.best, "/warm_up").unwrap_or_default() + SHORTEST));
    }

    let rough = |waits_briefly| RoughRuns { waits_briefly, aims_at_first_points: false, earlier: Vec::new() };
    let mut smallest = Value::Null;
    shrinker.with_rough_runs(rough(true), |shrinker| {
        // A short wait hastens the refutation of something that never comes, but would hide a harm that comes late.
        if matches!(shrinker.target().kind(), "doubled" | "exits" | "no_exit")
            && !shrinker.fails(shrinker.best.clone())?
        {
            shrinker.rough.iter_mut().for_each(|rough| rough.waits_briefly = false);
        }
        remove_parts(shrinker)?;
        smallest = shrinker.best.clone();
        Continue(())
    })?;

    // After a short wait, the backlog of a slow worker looks lost even without the fault that matters.
    if shrinker.best == smallest { Continue(()) } else { shrinker.with_rough_runs(rough(false), remove_parts) }
}

fn remove_parts(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    if shrinker.is_of_figure() {
        shrinker.insist_on_faults()?;
    }

    // A shorter run makes all later ones cheaper.
    if !keep_one_episode(shrinker)? {
        end_soon(shrinker)?;
        keep_last_faults(shrinker)?;
    }
    faults(shrinker, Shrinker::ask)?;
    if shrinker.size().faults > 2 && !shrinker.run.facts.sites.of_faults.is_empty() {
        // Some faults may matter only because they delay a recovery until the instant of the next.
        at_first_points(shrinker, |shrinker| faults(shrinker, Shrinker::ask))?;
    }
    expectations(shrinker)?;
    focus_on_same_seed(shrinker)?;
    remove_operations(shrinker)?;
    end_after_last_event(shrinker)
}

fn at_first_points<T>(shrinker: &mut Shrinker<'_>, pass: impl FnOnce(&mut Shrinker<'_>) -> T) -> T {
    shrinker.rough.iter_mut().for_each(|rough| rough.aims_at_first_points = true);
    let result = pass(shrinker);
    shrinker.rough.iter_mut().for_each(|rough| rough.aims_at_first_points = false);
    result
}

/// Returns the time of each fault that has started, in the order of the starts.
fn fault_times(run: &Run) -> Vec<Range<Time>> {
    let started = run.faults.iter().filter(|fault| fault.started);
    let mut times = Vec::from_iter(started.filter_map(|fault| Some(fault.start?..fault.end.unwrap_or(Time::MAX))));
    times.sort_by_key(|time| time.start);
    times
}

/// Returns the time from the first to the last operation of the load that the failed check names.
fn time_of_anomaly(shrinker: &Shrinker<'_>) -> Option<Range<Time>> {
    let operations = shrinker.run.load_operations();
    let named = Vec::from_iter(shrinker.named().into_iter().filter_map(|place| operations.get(place)));
    Some(named.iter().map(|it| it.intended).min()?..named.iter().map(|it| it.intended).max()?)
}

/// Tries the faults at the anomaly alone, and then the last ones, because a tour ends when it has seen something wrong. These runs are
/// short. Returns whether few faults are left.
fn keep_one_episode(shrinker: &mut Shrinker<'_>) -> ControlFlow<(), bool> {
    let faults = fault_times(&shrinker.run);
    let [.., before_last, last] = &faults[..] else { return Continue(true) };

    let mut excerpts = Vec::new();
    if let Some(anomaly) = time_of_anomaly(shrinker) {
        let first = faults.iter().find(|fault| fault.end >= anomaly.start).unwrap_or(last).start;
        let end = faults.iter().map(|fault| fault.start).find(|&start| start > anomaly.end.max(first));
        excerpts.push(excerpt(shrinker, first..end.unwrap_or(Time::MAX), first.min(anomaly.start)));
        excerpts.extend([last, before_last].map(|fault| excerpt(shrinker, fault.start..Time::MAX, fault.start)));
    } else if shrinker.target().class != Class::Safety.name() {
        excerpts.extend([last, before_last].map(|fault| excerpt(shrinker, fault.start..Time::MAX, fault.start)));
    }
    shrinker.keep_first(excerpts, |_, excerpt| excerpt.clone())
}

/// Tries the last few faults alone, with and without the earlier operations.
fn keep_last_faults(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let faults = fault_times(&shrinker.run);
    for count in LAST_FAULTS.into_iter().filter(|&count| count < faults.len()) {
        let start = faults[faults.len() - count].start;
        let alone = excerpt(shrinker, start..Time::MAX, start);
        if shrinker.keep(|_| alone.clone())? {
            return Continue(());
        }

        // A rare site, such as one of a compaction, needs the earlier writes. Without the earlier crashes it comes at another time.
        let with_earlier_writes = excerpt(shrinker, start..Time::MAX, Time::ZERO);
        if at_first_points(shrinker, |shrinker| shrinker.keep(|_| with_earlier_writes.clone()))? {
            let end = fault_times(&shrinker.run).iter().map(|fault| fault.end).max().unwrap_or_default();
            return end_at(shrinker, coarse(end.since(Time::ZERO) + LEAD_IN)).map_continue(|_| ());
        }
    }
    Continue(())
}

/// Returns the best scenario with only the faults that start in a window, and the operations from shortly before a time until
/// its end. All of them come earlier by the time that this leaves out.
fn excerpt(shrinker: &Shrinker<'_>, faults: Range<Time>, operations_from: Time) -> Value {
    let shift = SHORTEST.times((operations_from.since(Time::ZERO) - LEAD_IN).as_nanos() / SHORTEST.as_nanos());
    let [start, end] = [faults.start, faults.end].map(|time| time.since(Time::ZERO));
    let mut excerpt = shrinker.index().retime(&|event, setting, time| {
        if !setting.is(Role::Start) {
            return Some(time);
        }
        let first = if event.outline.part == Some(Part::Operation) { shift } else { start };
        (first..end).contains(&time).then(|| time - shift)
    });

    if let Some(duration) = span_at(&excerpt, "/duration") {
        shorten_duration(&mut excerpt, duration.min(end) - shift);
    }
    excerpt
}

/// Bisects for the first fault before which the load can end.
fn end_soon(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let faults = fault_times(&shrinker.run);
    let mut open = 1..faults.len();
    while !open.is_empty() {
        // Often the last fault is to blame. Otherwise the short runs are the cheaper ones.
        let middle = if open.end == faults.len() { open.end - 1 } else { open.start + open.len() / 3 };
        if end_at(shrinker, faults[middle].start.since(Time::ZERO))? {
            open.end = middle;
        } else {
            open.start = middle + 1;
        }
    }
    Continue(())
}

/// Removes all reads, then whole keys, and then single operations. If the check names only one or two, those stay.
fn remove_operations(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let key_of = |entry: &Value| entry.as_object()?.values().find_map(|request| request["key"].as_count());
    remove_groups(shrinker, &|_, entry| entry.get("read").map(|_| 0))?;
    remove_groups(shrinker, &|_, entry| key_of(entry))?;
    remove_groups(shrinker, &|place, _| Some(place as u64))
}

/// Removes as many groups of operations as possible. An operation without a group stays.
fn remove_groups(shrinker: &mut Shrinker<'_>, group_of: &dyn Fn(usize, &Value) -> Option<u64>) -> ControlFlow<()> {
    let history = shrinker.run.history();
    let mut named =
        Vec::from_iter(shrinker.named().into_iter().filter_map(|it| shrinker.run.load_operations().get(it)));

    // Of many lost writes, one is enough.
    if named.len() > 2 {
        named.retain(|operation| operation.request.is_read());
    }
    let named =
        BTreeSet::from_iter(named.iter().map(|it| (history.clients[it.client as usize].clone(), Some(it.number))));

    let operations = scripts(&shrinker.best);
    let mut groups = Vec::new();
    for (place, (client, entry)) in operations.iter().enumerate() {
        let is_named = named.contains(&(client.clone(), entry["number"].as_count()));
        groups.push(if is_named { None } else { group_of(place, entry) });
    }

    let removable = Vec::from_iter(BTreeSet::from_iter(groups.iter().flatten().copied()));
    ddmin(removable.len(), |part| {
        let left = BTreeSet::from_iter(part.iter().map(|&place| removable[place]));
        let kept = operations.iter().zip(&groups).filter(|(_, group)| group.is_none_or(|it| left.contains(&it)));
        let kept = Vec::from_iter(kept.map(|(operation, _)| operation));
        shrinker.keep(|best| with_scripts(best, kept.iter().copied()))
    })?;
    Continue(())
}

/// Ends the load just after its last operation or fault.
fn end_after_last_event(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    let operations = shrinker.run.load_operations().iter().map(|operation| operation.intended);
    let faults = fault_times(&shrinker.run).into_iter().map(|fault| fault.end);
    if let Some(last) = operations.chain(faults).max() {
        end_at(shrinker, coarse(last.since(Time::ZERO) + SHORTEST))?;
    }
    Continue(())
}
