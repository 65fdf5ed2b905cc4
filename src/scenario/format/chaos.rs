//! Presets with faults of many families: `chaos` uses every family that a service tolerates, `swarm` a random subset.
//!
//! Swarm testing: Groce, Zhang, Eide, Chen and Regehr, Swarm Testing, ISSTA 2012. A configuration without some
//! features finds bugs that one with all of them hides, because faults also suppress each other.
//!
//! Both presets generate nemeses as JSON, which is then read like the nemeses of a scenario file. Each family's entry in
//! `faults/` holds its templates.

mod page;
mod settings;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};

use partita_host::ZoneId;
use partita_kernel::{Arrange, Draw, Purpose, Span, Stream, Streams, Time};
use partita_store::{Crashes, Tolerance};

use crate::format::faults::{Timing, entries};
use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, Knob};
use crate::format::layout::Layout;
use crate::format::nemesis::{generators, nemeses};
use crate::format::points;
use crate::model::deployable::Deployable;
use crate::model::faults::{Chaos, Generator, Intensity};
use crate::model::points::Switch;
use crate::model::scenario::{ClientSpec, Scenario, ServiceSpec};
use crate::reader::document::Document;
use crate::reader::problem::Problems;
use crate::reader::units::duration;
pub use page::chaos_page;
pub(crate) use settings::{WrittenChaos, chaos};

/// The nemeses and points that chaos generates for one run.
pub(crate) struct DrawnChaos {
    /// The nemeses.
    pub(crate) generators: Vec<Generator>,
    /// The points that chaos switches on, excluding those that the file sets.
    pub(crate) points: Vec<Switch>,
    /// For each service, the alternative settings that faults apply. The settings from the file's faults come first.
    pub(crate) others: Vec<Vec<Arc<dyn Deployable>>>,
    /// A readable summary of the generated nemeses and points.
    pub(crate) description: String,
}

/// The name of the nemesis to which all chaos faults belong.
pub(crate) const CHAOS: &str = "chaos";

/// The order in which runs list chaos faults, by template name. Templates that are not named here come last.
const ORDER: &str = "crash power restart pause split one-way drift step clog swizzle loss copies slow calls offset strobe \
                     no-time sure gray disk-errors sync-errors disk-full disk-slow disk-stall rot astray panic memory \
                     settings halves split-one groups bridge ring cut-off flaps bursts reorder corrupt narrow refusals \
                     resets stale-name loop together rolling upgrade zone pauses wiped restored client-pause client-crash surge \
                     switch";

/// Every template, with the name of its family.
pub(crate) fn templates() -> Vec<(&'static str, &'static FaultTemplate)> {
    let templates =
        entries(Timing::Nemesis).flat_map(|entry| entry.chaos.iter().map(|template| (entry.family.name, template)));
    let mut templates: Vec<_> = templates.collect();
    templates.arrange_by_key(|(_, template)| {
        ORDER.split(' ').position(|name| name == template.name).unwrap_or(usize::MAX)
    });
    templates
}

/// The properties of a service that the templates use.
pub(crate) fn subject<'a>(service: &'a ServiceSpec, scenario: &'a Scenario) -> ChaosTarget<'a> {
    let calls_it = |client: &&ClientSpec| scenario.services[client.service].name == service.name;
    let clients = scenario.clients.iter().filter(calls_it);
    let objects = clients.clone().map(|client| client.written.workload.objects()).max().unwrap_or_default();
    let mut zones: BTreeMap<ZoneId, Vec<String>> = BTreeMap::new();
    for (replica, &zone) in service.placement.iter().enumerate().take(service.regular_replicas() as usize) {
        zones.entry(zone).or_default().push(format!("{}-{replica}", service.name));
    }
    let host = &service.machine.host;
    ChaosTarget {
        name: &service.name,
        tolerance: service.what.tolerates(),
        has_time_servers: host.clock_sync.is_some(),
        claims_errors: host.clock_sync.is_some() || !host.clock_error_bound.is_zero(),
        reads_wall_clock: service.what.reads_wall_clock(),
        replicas: service.regular_group_size(),
        memory: service.what.memory_bytes(objects),
        zones: if zones.len() > 1 { zones.into_values().collect() } else { Vec::new() },
        clients: clients.map(|client| client.name.as_str()).collect(),
        is_in_front: !service.what.calls().is_empty(),
        kind: scenario.kind_of(&service.name).unwrap_or_default(),
        written: &scenario.resolved["services"][service.name.as_str()],
    }
}

/// Supplies a template's numbers: either the fixed values of an intensity level, or random values up to that level.
enum Dial {
    Fixed(Intensity),
    Drawn(Box<Stream>, Intensity),
}

impl Dial {
    fn read(&mut self, knob: Knob) -> u64 {
        match self {
            Self::Fixed(level) => knob[*level as usize],
            Self::Drawn(stream, level) => stream.log_uniform(knob[0], knob[*level as usize]),
        }
    }
}

const SWARM: Purpose = Purpose::new("swarm");
/// Points use different random streams from fault families, so that neither changes the other's draws.
const SWARM_POINTS: Purpose = Purpose::new("swarm points");

/// How often a point is taken, per thousand passes, at each intensity level.
const PERMILLE: Knob = [1, 10, 100];

/// The measured time is divided into this many parts. The first part has no chaos faults, to show the steady state, and
/// neither do the last two, so that the system can recover.
const PARTS: u64 = 10;

impl Chaos {
    /// The dial of a template or a point; `None` if the swarm leaves it out.
    fn dial(&self, streams: &mut Streams, purpose: Purpose, name: &str) -> Option<Dial> {
        if !self.is_swarm {
            return Some(Dial::Fixed(self.level));
        }
        let mut stream = streams.open(purpose, name).ok()?;
        // Each template has its own stream, so its draws do not depend on the others.
        (stream.below(2) == 0).then_some(Dial::Drawn(Box::new(stream), self.level))
    }

    /// Multiplies a span by the time factor.
    fn stretch(&self, span: Span) -> Span {
        Span::from_nanos((span.as_nanos() as f64 * self.time_factor).round() as u64)
    }

    /// Multiplies the durations in a fault's fields by the time factor. Names and service settings are left
    /// unchanged.
    pub(crate) fn stretch_fields(&self, fields: &mut Value) {
        for (name, value) in fields.as_object_mut().into_iter().flatten() {
            match value {
                _ if ["where", "links", "groups", "pattern", "from", "to", "name"].contains(&name.as_str()) => {}
                Value::String(text) => {
                    let (sign, magnitude) = text.strip_prefix('-').map_or(("", text.as_str()), |rest| ("-", rest));
                    if let Ok(span) = duration(magnitude) {
                        *text = format!("{sign}{}", self.stretch(span));
                    }
                }
                nested => self.stretch_fields(nested),
            }
        }
    }

    /// Generates the nemeses and points for a run with this seed.
    ///
    /// # Errors
    /// If a nemesis is invalid, because of a bug in a template or a wrong tolerance of a kind.
    pub(crate) fn draw(&self, scenario: &Scenario, seed: u64) -> Result<DrawnChaos, Problems> {
        let mut streams = Streams::new(seed);
        let measured = scenario.duration.as_nanos() - scenario.warm_up.as_nanos();
        let part = Span::from_nanos(measured / PARTS);
        let start = scenario.warm_up + part;
        let chaos = part.times(PARTS - 3);
        let stop = start + chaos;
        let mut layout = Layout::new(None, scenario.duration);
        let mut written = serde_json::Map::new();
        let mut words = Vec::new();
        for service in &scenario.services {
            layout.add_service(&service.name, &service.placement);
            layout.set_kind(&service.name, &service.what);
            for other in &service.others {
                // These settings were already validated when the file was read.
                drop(layout.add_settings(&service.name, other));
            }
            if !self.targets(&service.name) {
                continue;
            }
            let subject = subject(service, scenario);
            for (family, template) in templates().into_iter().filter(|(_, template)| (template.tolerated)(&subject)) {
                let name = format!("{CHAOS}-{}-{}", service.name, template.name);
                let Some(mut dial) = self.dial(&mut streams, SWARM, &name) else { continue };
                let every = chaos.as_nanos() / dial.read(template.faults);
                let every = Span::from_millis((every / 1_000_000).max(1));
                let lasts = template.lasts_ms.map(|knob| self.stretch(Span::from_millis(dial.read(knob))));
                let strength = template.strength.map(|(knob, unit)| (dial.read(knob), unit));
                let mut settings = (template.settings)(&subject, strength.map_or(0, |(strength, _)| strength));
                if self.time_factor != 1.0 {
                    self.stretch_fields(&mut settings);
                }
                let mut nemesis = json!({ family: settings });
                let mut described = format!("{} {} about every {every}", service.name, template.name);
                nemesis["every"] = json!({ "exponential": { "mean": every.to_string() } });
                if let Some(lasts) = lasts {
                    nemesis["for"] = json!({ "exponential": { "mean": lasts.to_string(), "floor": "1ms" } });
                    described += &format!(" for {lasts}");
                }
                // Drifts add up, and two would exceed a bound that each of them keeps.
                let is_bounded = family == "clock_drift" && subject.tolerance.drift_ppb != Tolerance::ANY_DRIFT;
                if template.one_at_a_time || is_bounded {
                    nemesis["gap"] = json!("1ms");
                }
                // A time factor changes the strengths that are times; the faults of the run have their real values.
                if let Some((strength, unit)) = strength.filter(|_| self.time_factor == 1.0) {
                    described += &format!(", {strength} {unit}");
                }
                words.push((name.clone(), described));
                let is_harsh = self.level == Intensity::Harsh;
                let is_kept = match template.keeps {
                    Keeps::AsTolerated => !is_harsh || subject.tolerance.crashes != Crashes::All,
                    Keeps::UnlessHarsh => !is_harsh,
                    Keeps::Needless => false,
                };
                if is_kept {
                    nemesis["keep"] = json!("majority");
                }
                nemesis["start"] = json!(start.to_string());
                nemesis["stop"] = json!(stop.to_string());
                written.insert(name, nemesis);
            }
        }
        for client in &scenario.clients {
            layout.add_node(client.name.clone(), client.zone);
        }

        // Real processes cannot have some faults that their tolerance allows, such as a slow processor.
        let mut generators = read(&Value::Object(written), scenario, &mut layout)?;
        for refused in generators.extract_if(.., |it| !scenario.suits_chaos(&it.nemesis.what)) {
            words.retain(|(name, _)| *name != refused.nemesis.name);
        }

        let points = self.points(&mut streams, scenario, start, stop);
        let words: Vec<_> = words.into_iter().map(|(_, words)| words).chain(points_in_words(&points)).collect();
        let words = if words.is_empty() { "no family takes part".to_owned() } else { words.join("; ") };
        for generator in &mut generators {
            generator.belongs_to(CHAOS);
            generator.is_over_by(Time::ZERO + stop, &layout);
        }
        let others = scenario.services.iter().map(|service| layout.other_settings(&service.name).to_vec()).collect();
        Ok(DrawnChaos { generators, points, others, description: format!("{self}: {words}.") })
    }

    /// Switches on the points of the services' kinds for the duration of the chaos. The points must end with the chaos,
    /// because a store that keeps giving up leadership never settles.
    fn points(&self, streams: &mut Streams, scenario: &Scenario, start: Span, stop: Span) -> Vec<Switch> {
        let targets = scenario.services.iter().filter(|service| self.targets(&service.name));
        let known = points::all(targets.map(|service| service.what.rare_points()));
        let names = known.iter().map(|point| point.name);
        names
            .filter(|name| !scenario.points.iter().any(|switch| switch.name == *name))
            .filter_map(|name| {
                let permille = self.dial(streams, SWARM_POINTS, name)?.read(PERMILLE);
                Some(Switch::drawn(name, permille, start, stop))
            })
            .collect()
    }
}

fn points_in_words(points: &[Switch]) -> Option<String> {
    let each: Vec<_> = points.iter().map(|point| format!("{} {}", point.name, point.percentage())).collect();
    (!each.is_empty()).then(|| format!("points {}", each.join(", ")))
}

/// Reads generated nemeses as if they were written in the scenario's file.
fn read(written: &Value, scenario: &Scenario, layout: &mut Layout) -> Result<Vec<Generator>, Problems> {
    let document = Document::without_text(written);
    let mut problems = document.problems();
    let Some(reading) = nemeses(scenario.kinds.clone()).read(&document, &mut problems) else { return Err(problems) };
    let generators = generators(&reading.value, &reading.resolved, (scenario.warm_up, None), layout, &mut problems);
    if problems.is_empty() { Ok(generators) } else { Err(problems) }
}

#[cfg(test)]
mod tests;
