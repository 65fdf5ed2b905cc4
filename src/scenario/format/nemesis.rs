//! The `nemesis` part of a scenario: generators of faults.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use partita_fault::{Effect, Fault, FaultEnd, Keep, Nemesis, NodeEffect, PlanError, Stages, Start};
use partita_host::NodeId;
use partita_kernel::{Sampler, Span, Streams, Time};

use crate::format::distribution::distribution;
use crate::format::faults;
use crate::format::faults::{
    FaultSettings, Names, NeutralStrength, Timing, Unresolved, WrittenRollout, budget, entries, keep, kinds,
};
use crate::format::layout::Layout;
use crate::model::faults::Generator;
use crate::model::registry::Services;
use crate::reader::input::{Fields, Kind, Part, Role, Shape, Spanned, duration, map, object};
use crate::reader::problem::{Place, Problem, Problems};

/// A nemesis as written, with its names not yet resolved.
pub(crate) struct WrittenNemesis {
    pub(super) what: Unresolved<Effect>,
    every: Sampler,
    lasts: Option<Sampler>,
    gap: Option<Sampler>,
    start: Option<Span>,
    stop: Option<Span>,
    keep: Option<Spanned<Keep>>,
    pub(super) rollout: WrittenRollout,
    pub(super) neutral: Option<NeutralStrength>,
    pub(super) is_muted: bool,
    pub(super) place: Place,
}

pub(crate) fn nemeses(services: Services) -> Shape<Vec<(Spanned<String>, Option<WrittenNemesis>)>> {
    let families = kinds(Timing::Nemesis, &services);
    map(object(move |fields| nemesis(fields, &families)).part(Part::Nemesis).lenient())
}

fn nemesis(fields: &mut Fields<'_>, families: &[Kind<FaultSettings>]) -> Option<WrittenNemesis> {
    let every = fields.required(
        "every",
        "The time from the start of one fault to the start of the next; also from `start` to the first.",
        distribution().role(Role::FaultGap),
    );
    let lasts = fields.maybe(
        "for",
        "The length of each fault; by default until `heal` ends it. Not for families that end by themselves.",
        distribution().role(Role::FaultLength),
    );
    let gap = fields.maybe(
        "gap",
        "The shortest time from the end of one fault to the start of the next; by default they may overlap, \
         except surges. Not for rolling families, whose end depends on the nodes they hit.",
        distribution().role(Role::FaultGap),
    );
    let start = fields.maybe(
        "start",
        "The earliest start of a fault; by default the end of the warm-up.",
        duration().role(Role::Instant),
    );
    let stop = fields.maybe(
        "stop",
        "No fault starts at or after this time; by default `duration`.",
        duration().role(Role::Instant),
    );
    let keep = keep(fields);
    let read = fields.kind_among("fault", families);
    let mut place = None;
    fields.check(|here, _| place = Some(here.clone()));
    let FaultSettings { what, rollout, neutral, .. } = read?;
    Some(WrittenNemesis {
        what,
        rollout,
        neutral,
        is_muted: false,
        every: every?,
        lasts: lasts?,
        gap: gap?,
        start: start?,
        stop: stop?,
        keep: keep?,
        place: place?,
    })
}

/// Resolves the names in the nemeses and builds their generators. `resolved` holds their fields with all defaults. If
/// `seed` is given, each nemesis is validated by drawing its faults with that seed.
pub(crate) fn generators(
    written: &[(Spanned<String>, Option<WrittenNemesis>)],
    resolved: &Value,
    (warm_up, seed): (Span, Option<u64>),
    layout: &mut Layout,
    problems: &mut Problems,
) -> Vec<Generator> {
    let mut generators = Vec::new();
    for (name, written) in written {
        // Chaos names its faults after their families, so those names are reserved. Other family names stay free, so
        // that adding a family does not invalidate stored files.
        if entries(Timing::Nemesis).any(|entry| entry.family.name == name.value && !entry.chaos.is_empty()) {
            let says = format!(
                "\"{}\" is the name of a fault family, which is used for its faults without an id",
                name.value
            );
            problems.add(Problem::new(&name.place, says).help("give the nemesis another name"));
        }
        let Some(written) = written else { continue };
        let before = problems.len();
        let what = written.what.resolve(&mut Names { layout, problems });
        let ends_by_itself = what.ends_by_itself();
        if ends_by_itself && written.lasts.is_some() {
            let says = format!("\"{}\" ends by itself and takes no \"for\"", what.kind());
            problems.add(Problem::new(&written.place, says));
        } else if what.needs_length() && written.lasts.is_none() {
            let says = format!("\"{}\" spreads its steps over its length, which is missing", what.kind());
            problems.add(Problem::new(&written.place, says).help("set the length of its faults: \"for\""));
        } else if matches!(what, Effect::Staged { .. }) && ends_by_itself && written.gap.is_some() {
            let says = format!("the length of \"{}\" depends on its targets, so no gap can follow it", what.kind());
            problems.add(Problem::new(&written.place, says).help("use only \"every\""));
        } else if !ends_by_itself && written.lasts.is_none() && written.gap.is_some() {
            let says = "no gap can follow a fault that lasts to the end of the run";
            problems.add(Problem::new(&written.place, says).help("set the length of its faults: \"for\""));
        }
        let start = written.start.unwrap_or(warm_up);
        let stop = written.stop.unwrap_or(layout.duration);
        if start >= stop || stop > layout.duration {
            let says = format!("the nemesis starts at {start} and stops at {stop}, in a run of {}", layout.duration);
            problems
                .add(Problem::new(&written.place, says).help("let it start before it stops, within \"duration\""));
        }
        if let Some(taken) = what.backup_taken().filter(|&taken| taken >= Time::ZERO + start) {
            let says = format!("the backup is taken at {taken}, but faults may start at {start}");
            problems.add(Problem::new(&written.place, says).help("take the backup before \"start\""));
        }
        let keep = budget(written.keep.as_ref(), &what, problems);
        let settings = resolved[name.value.as_str()][what.kind()].clone();
        let surged = match &what {
            Effect::Nodes { whom, what: NodeEffect::Surge { .. } } => layout.meant_by(whom),
            _ => Vec::new(),
        };
        let nemesis = Nemesis {
            name: name.value.clone(),
            what,
            every: written.every.clone(),
            lasts: written.lasts.clone(),
            gap: written.gap.clone(),
            start: Time::ZERO + start,
            stop: Time::ZERO + stop,
            keep,
        };
        let mut rollout = None;
        if problems.len() == before {
            rollout = written.rollout.resolve(&nemesis.what, layout, problems);
            check_made(&nemesis, seed, &written.place, layout, problems);
        }
        generators.push(Generator {
            group: nemesis.name.clone(),
            nemesis,
            settings,
            over_by: Time::MAX,
            surged,
            reaction: None,
            rollout,
            is_muted: written.is_muted,
        });
    }
    generators
}

/// Reports problems with the faults that a nemesis would generate.
fn check_made(nemesis: &Nemesis, seed: Option<u64>, place: &Place, layout: &Layout, problems: &mut Problems) {
    let lasts = nemesis.lasts.as_ref().map(|_| Span::from_nanos(1));
    let fault =
        Fault { keep: nemesis.keep, ..Fault::new(nemesis.name.clone(), nemesis.what.clone(), nemesis.start, lasts) };
    faults::check(&fault, place, layout, problems);
    if let Some(Err(error)) = seed.map(|seed| nemesis.faults(&mut Streams::new(seed))) {
        problems.add(Problem::new(place, error.mistake.to_string()));
    }
}

/// Returns the maximum duration of an effect that ends by itself.
fn takes(what: &Effect, layout: &Layout) -> Option<Span> {
    match (what.profile().ends, what) {
        (FaultEnd::After(span), _) => Some(span),
        (FaultEnd::Turns(turn), Effect::Staged { stages: Stages::Drawn(targets), .. }) => {
            Some(turn.times(layout.meant_by(targets).len() as u64))
        }
        _ => None,
    }
}

/// Draws the faults of each generator for one run. See [`Nemesis::faults`].
pub(crate) fn drawn(generators: &[Generator], streams: &mut Streams) -> Result<Vec<Vec<Fault>>, PlanError> {
    let drawn = generators.iter().map(|generator| generator.nemesis.faults(streams));
    let mut drawn = drawn.collect::<Result<Vec<_>, _>>()?;
    queue_surges(generators, &mut drawn);
    for (generator, faults) in generators.iter().zip(&mut drawn) {
        faults.iter_mut().for_each(|fault| generator.adopt(fault));
    }
    Ok(drawn)
}

/// Delays each surge until the earlier surges of its clients have ended, because their factors would multiply. The later surges
/// of its generator are delayed as much, and those that would start after the generator's `stop` are dropped.
fn queue_surges(generators: &[Generator], drawn: &mut [Vec<Fault>]) {
    let mut free_from: BTreeMap<NodeId, Time> = BTreeMap::new();
    // For each generator, the index of its next surge and its delay so far.
    let mut progress = vec![(0, Span::ZERO); generators.len()];
    loop {
        let due = (0..generators.len()).filter(|&index| !generators[index].surged.is_empty()).filter_map(|index| {
            let (next, delay) = progress[index];
            Some((drawn[index].get(next)?.start.instant()? + delay, index))
        });
        let Some((due, index)) = due.min() else { return };
        let (generator, (next, delay)) = (&generators[index], progress[index]);
        let start = generator.surged.iter().filter_map(|client| free_from.get(client).copied()).fold(due, Time::max);
        if start >= generator.nemesis.stop {
            drawn[index].truncate(next);
            continue;
        }
        let surge = &mut drawn[index][next];
        surge.start = Start::At(start);
        let end = surge.end().unwrap_or(Time::MAX).min(generator.over_by);
        free_from.extend(generator.surged.iter().map(|&client| (client, end)));
        progress[index] = (next + 1, delay + start.since(due));
    }
}

impl Generator {
    /// Attributes the generator's faults to the nemesis `group`. At least one fault of each nemesis must have an effect.
    pub(crate) fn belongs_to(&mut self, group: &str) {
        group.clone_into(&mut self.group);
    }

    /// Makes the generator's faults end by `end`. Faults that end by themselves must start early enough to finish by then.
    pub(crate) fn is_over_by(&mut self, end: Time, layout: &Layout) {
        self.over_by = end;
        if let Some(takes) = takes(&self.nemesis.what, layout) {
            let last = Time::from_nanos(end.as_nanos().saturating_sub(takes.as_nanos()));
            self.nemesis.stop = self.nemesis.stop.min(last);
        }
    }

    /// Assigns a generated fault to the generator's group, and shortens the fault so that it ends by `over_by`.
    fn adopt(&self, fault: &mut Fault) {
        fault.nemesis = Some(self.group.clone());
        fault.is_muted = self.is_muted;
        fault.rollout.clone_from(&self.rollout);
        if let (Some(lasts), Some(start)) = (&mut fault.lasts, fault.start.instant()) {
            *lasts = (*lasts).min(self.over_by.since(start));
        }
    }

    /// Converts a generated fault to an entry of the scenario's `faults` list.
    pub(crate) fn entry(&self, fault: &Fault) -> Value {
        let mut settings = self.settings.clone();
        settings["at"] = json!(fault.start.instant().map(|at| at.to_string()));
        if let Some(lasts) = fault.lasts {
            settings["for"] = json!(lasts.to_string());
        }

        let mut entry = json!({ "id": fault.id, "nemesis": fault.nemesis, fault.what.kind(): settings });
        if self.is_muted {
            entry["muted"] = json!(true);
        }
        entry
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Document, Registry, RunOptions, Scenario};

    /// Runs two clients with 10 requests a second for 10 s. Returns the operations, and the start and end of each surge in ms.
    fn surges(field: &str, faults: Value, seed: u64) -> (usize, Vec<(u64, u64)>) {
        let client = json!({ "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "read": 1 } });
        let file = json!({
            "version": 1, "title": "Surges", "duration": "10s", field: faults,
            "services": { "api": { "handler": { "steps": [{ "call": "store" }] } }, "store": { "single": {} } },
            "clients": { "a": client, "b": client },
            "limits": { "events": 200_000 }
        });
        let document = Document::from_value("test", &file).expect("not too deep");
        let scenario =
            Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"));
        let run = scenario.run(RunOptions { seed, keep_trace: false }).expect("a run");
        let millis = |at: Option<Time>| at.map_or(u64::MAX, |at| at.as_nanos() / 1_000_000);
        let surges = run.faults.iter().filter(|fault| fault.kind == "surge");
        (run.history().operations.len(), surges.map(|fault| (millis(fault.start), millis(fault.end))).collect())
    }

    #[test]
    fn the_surges_of_nemeses_wait_for_each_other() {
        let nemesis = |client: &str, every: &str, lasts: &str| json!({ "surge": { "where": [client], "factor": 2 }, "every": every, "for": lasts, "stop": "7s" });
        let times = |nemeses: Value| surges("nemesis", nemeses, 1).1;
        let (operations, one) = surges("nemesis", json!({ "x": nemesis("a", "1s", "2s") }), 1);
        assert_eq!(one, [(1_000, 3_000), (3_000, 5_000), (5_000, 7_000)]);
        // Two clients for 10 s, and one of them doubled for 6 s; each surge may gain or lose one operation at its ends.
        assert!(operations.abs_diff(2 * 100 + 60) <= 3, "{operations}");
        let two = |other| json!({ "x": nemesis("a", "3s", "1s"), "y": nemesis(other, "3500ms", "1s") });
        assert_eq!(times(two("a")), [(3_000, 4_000), (6_000, 7_000), (4_000, 5_000)]);
        assert_eq!(times(two("b")), [(3_000, 4_000), (6_000, 7_000), (3_500, 4_500)]);
    }

    #[test]
    fn the_surges_of_chaos_do_not_overlap() {
        for seed in 0..4 {
            let (operations, times) = surges("chaos", json!("harsh"), seed);
            assert!(times.windows(2).all(|pair| pair[0].1 <= pair[1].0), "{times:?}");
            // Five times the load for at most 7 of the 10 s.
            assert!(operations <= 2 * (30 + 5 * 70) + 2 * times.len(), "{operations}");
        }
    }
}
