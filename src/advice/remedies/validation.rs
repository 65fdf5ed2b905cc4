//! The test of a remedy under conditions that did not choose it: fresh seeds, and faults that last longer.

use serde_json::Value;

use partita_kernel::Span;
use partita_scenario::Scenario;
use partita_scenario::settings::{IndexedSetting, Part, Role};

use super::change::{Change, Edit};

/// The usual factor by which faults are lengthened, and the largest.
const FACTOR: u64 = 3;
const LARGEST_FACTOR: u64 = 20;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Validation {
    /// The number of fresh seeds that were run. They follow the seeds of the search.
    pub seeds: u64,
    /// The fresh seeds under which the changed scenario is refuted.
    pub failing_seeds: Vec<u64>,
    pub longer: LongerTest,
}

/// The result of the test with longer faults.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum LongerTest {
    /// No fault has a length, or the run was not made.
    #[default]
    NotRun,
    Inconclusive,
    Decided(LongerRun),
}

impl LongerTest {
    pub const fn decided(&self) -> Option<&LongerRun> {
        if let Self::Decided(run) = self { Some(run) } else { None }
    }
}

impl Validation {
    pub fn fails_longer_faults(&self) -> bool {
        self.longer.decided().is_some_and(|longer| !longer.holds)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LongerRun {
    pub faults: LongerFaults,
    pub seed: u64,
    pub holds: bool,
    /// Whether it violates safety or has a panic, which no length of a fault excuses.
    pub is_unsafe: bool,
}

/// A version of a scenario whose faults last longer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LongerFaults {
    pub factor: u64,
    /// The name of each fault or nemesis that lasts longer, with its original length if that is one fixed duration.
    pub lengths: Vec<(String, Option<Span>)>,
    pub edits: Vec<Edit>,
}

impl LongerFaults {
    /// Lengthens the faults of the scenario that some changes have produced. Surges stay, because they are load.
    ///
    /// A duration or a threshold that was raised twentyfold would survive three times the fault, so the faults grow at least
    /// as much as it has.
    pub(super) fn of(scenario: &Scenario, changes: &[Change]) -> Option<Self> {
        let factor = changes.iter().filter_map(Change::growth).fold(FACTOR, u64::max).min(LARGEST_FACTOR);
        let index = scenario.indexed();
        let most_replicas = scenario.services().map(|(_, kind)| kind.replicas()).max().unwrap_or(1);

        // The time in which any fault is active is stretched, so that faults keep their order and their gaps.
        let mut lengths = Vec::new();
        let mut intervals = Vec::new();
        let mut of_triggered = Span::ZERO;
        for fault in index.parts(Part::Fault).filter(|fault| can_last_longer(fault)) {
            lengths.push((fault_name(fault).to_owned(), fault.span_for(Role::FaultLength)));
            let length = active_time(fault, most_replicas.into());
            match fault.span_for(Role::Start) {
                Some(start) => intervals.push((start, start + length)),
                None => of_triggered = of_triggered + length,
            }
        }
        intervals.sort_unstable();
        let moved = |instant: Span| instant + covered(&intervals, instant).times(factor - 1);

        // A nemesis is slowed down as a whole.
        let mut run = moved(scenario.duration) + of_triggered.times(factor - 1);
        for nemesis in index.parts(Part::Nemesis).filter(|nemesis| can_last_longer(nemesis)) {
            lengths.push((nemesis.name.to_owned(), nemesis.span_for(Role::FaultLength)));
            run = scenario.duration.times(factor);
        }

        let longer = index.retime(&|event, setting, old| {
            Some(match setting.role {
                Some(Role::Start | Role::Instant) if event.outline.part == Some(Part::Fault) => moved(old),
                _ if !can_last_longer(event) => old,
                Some(Role::Instant) if old > scenario.warm_up => old.times(factor),
                Some(Role::FaultLength | Role::Outage | Role::FaultGap | Role::Offset) => old.times(factor),
                _ => old,
            })
        });

        let changed = index.children.iter().filter(|part| longer[part.name] != *part.value);
        let mut edits: Vec<_> =
            changed.map(|part| Edit { pointer: part.pointer.clone(), value: longer[part.name].clone() }).collect();
        edits.push(Edit { pointer: "/duration".to_owned(), value: Value::from(run.to_string()) });
        (!lengths.is_empty()).then_some(Self { factor, lengths, edits })
    }
}

/// Returns the id of a fault, or else the name of its family.
pub(super) fn fault_name<'a>(fault: &IndexedSetting<'a>) -> &'a str {
    fault.value["id"].as_str().or(fault.kind().map(|family| family.name)).unwrap_or_default()
}

/// Whether an event breaks something for a time that it states.
fn can_last_longer(event: &IndexedSetting<'_>) -> bool {
    let mut lengths =
        event.all().filter(|it| matches!(it.role, Some(Role::FaultLength | Role::Outage | Role::Offset)));
    lengths.any(|it| it.span() > Some(Span::ZERO)) && event.value["muted"] != true && !event.kind_takes(Role::Load)
}

/// Returns the time of a fault that grows with it. A rollout that does not list its nodes is taken to hit `most_replicas`.
fn active_time(fault: &IndexedSetting<'_>, most_replicas: u64) -> Span {
    let longest = |role| fault.with_role(role).flat_map(IndexedSetting::spans).max();
    if let Some(length) = longest(Role::FaultLength).or_else(|| longest(Role::Offset)) {
        return length;
    }

    let listed = fault.with_role(Role::Targets).find_map(|targets| targets.value.as_array());
    let nodes = listed.map_or(most_replicas, |nodes| nodes.len() as u64);
    longest(Role::Outage).unwrap_or_default().times(if fault.kind_takes(Role::Pace) { nodes } else { 1 })
}

/// Returns the time before `until` that lies in at least one of some sorted intervals.
fn covered(intervals: &[(Span, Span)], until: Span) -> Span {
    let mut total = Span::ZERO;
    let mut counted_until = Span::ZERO;
    for &(start, end) in intervals {
        let start = start.max(counted_until);
        let end = end.min(until);
        if start < end {
            total = total + (end - start);
            counted_until = end;
        }
    }
    total
}

#[cfg(test)]
mod tests {
    use partita_scenario::{Document, Registry};
    use serde_json::json;

    use super::*;

    #[test]
    fn faults_keep_their_gaps_and_surges_their_length() {
        let scenario = |times: [(&str, &str); 4]| {
            let families = ["crash", "pause", "surge", "crash"].into_iter().zip(times);
            let mut faults: Value = families
                .map(|(family, (at, length))| json!({ family: { "where": ["a"], "at": at, "for": length } }))
                .collect();
            faults[2]["surge"]["factor"] = json!(2);
            let file = json!({
                "version": 1, "title": "Faults", "duration": "20s", "services": { "db": { "single": {} } }, "faults": faults,
                "clients": { "a": { "calls": "db", "arrivals": { "constant": "1/s" }, "operations": { "read": 1 } } }
            });
            Scenario::read(&Document::without_text(&file), &Registry::standard()).expect("a scenario")
        };
        let short = scenario([("1s", "2s"), ("2s", "2s"), ("5s", "1s"), ("10s", "1s")]);
        let long = scenario([("1s", "6s"), ("4s", "6s"), ("11s", "1s"), ("16s", "3s")]);

        // Faults are active from 1s to 4s and from 10s to 11s, and each of these seconds becomes three.
        let edits = LongerFaults::of(&short, &[]).expect("faults with a length").edits;
        assert_eq!(edits[0].value, long.resolved["faults"]);
        assert_eq!(edits[1].value, "28s");
    }
}
