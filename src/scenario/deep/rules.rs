//! The rules of a recipe. Each is one fault that is repeated throughout the run, at intervals or just after an event.

use partita_check::LEADER;
use partita_fault::Reaction;
use partita_host::{Sign, Tag};
use partita_kernel::Span;
use partita_store::Crashes;
use serde_json::{Value, json};

use crate::deep::dice::{Dice, ratio, share};
use crate::deep::draft::{Draft, Stage};
use crate::deep::theme::Theme;
use crate::format::chaos::templates;
use crate::format::intensity::{ChaosTarget, FaultTemplate, Keeps, crashes};
use crate::model::deep::ObservedCue;
use crate::model::faults::Chaos;

/// A rule is repeated at most about this many times in a run.
pub(super) const MOST_REPEATS: u64 = 100;

/// The time scale for which the templates of chaos were written.
const SCALE_OF_TEMPLATES: Span = Span::from_millis(300);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    /// Separates replicas from the others of their service, but not from their callers.
    Cut,
    OneWayCut,
    Restart,
    /// Keeps replicas down for long enough that others take over.
    Crash,
    Pause,
    Clog,
    Delay,
    Loss,
    DiskStall,
    /// Any template of chaos.
    Other,
}

/// Returns the actions with their weights, which are zero for those that a service does not tolerate.
fn actions(theme: &Theme, target: &ChaosTarget<'_>) -> [(Action, u64); 10] {
    let tolerance = target.tolerance;
    let may_crash = may_crash(target);
    [
        (Action::Cut, 6 * theme.cuts, tolerance.partitions && has_peers(target)),
        (Action::OneWayCut, 2 * theme.cuts, tolerance.partitions),
        (Action::Restart, 3 * theme.restarts, may_crash),
        (Action::Crash, 1, may_crash),
        (Action::Pause, theme.pauses * if has_peers(target) { 1 } else { 4 }, tolerance.pauses),
        (Action::Clog, 1, tolerance.messages),
        (Action::Delay, 1 + theme.cuts, tolerance.messages),
        (Action::Loss, 1, tolerance.messages),
        (Action::DiskStall, 1, tolerance.pauses && !target.is_in_front),
        (Action::Other, 2, true),
    ]
    .map(|(action, weight, is_tolerated)| (action, if is_tolerated { weight } else { 0 }))
}

pub(super) fn may_crash(target: &ChaosTarget<'_>) -> bool {
    crashes(target) && (target.tolerance.crashes == Crashes::All || target.replicas > 2)
}

/// Whether the replicas of a service are likely to talk to each other.
const fn has_peers(target: &ChaosTarget<'_>) -> bool {
    target.replicas > 1 && !target.is_in_front
}

pub(super) fn add(draft: &mut Draft<'_>, stage: &Stage<'_>, dice: &mut Dice) {
    let mut targets: Vec<_> = stage.targets.iter().collect();

    // A bug inside one service needs its faults to meet there.
    if dice.one_in(3) {
        targets = vec![dice.pick(&targets)];
    }

    let has_rotation = dice.percent(stage.theme.rotation) && add_rotation(draft, stage, dice.pick(&targets), dice);

    let mut rules = Vec::new();
    for _ in u64::from(has_rotation)..dice.weighted(&stage.theme.rules) {
        let target = dice.pick(&targets);
        match dice.weighted(&actions(stage.theme, target)) {
            Action::Other => rules.extend(draw_template(stage, target, dice)),
            action => rules.push(draw_rule(stage, target, action, dice)),
        }
    }

    // Faults have to alternate with progress, so the rules slow down if together they would leave nothing running.
    let pressure: u64 =
        rules.iter().map(|rule| ratio((rule.length + share(stage.scale, 500)).times(100), rule.every)).sum();
    let bearable = dice.pick(&stage.theme.pressure) * targets.len().min(2) as u64;
    let slowdown = (1_000 * pressure / bearable).max(1_000);

    rules.into_iter().for_each(|rule| rule.add_to(draft, stage, slowdown));
}

/// Adds a fault that moves on a few messages after it has ended. So the replica that returns has begun to catch up, and has not finished,
/// when the next one goes. Returns whether the service tolerates that.
fn add_rotation(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) -> bool {
    let choices = [
        (Action::Cut, 2 * u64::from(target.tolerance.partitions)),
        (Action::Crash, (target.tolerance.crashes == Crashes::All).into()),
    ];
    let Some(action) = dice.try_weighted(&choices).filter(|_| has_peers(target)) else { return false };
    let selector = if stage.has_leader(target) && dice.percent(65) { "leader" } else { "one" };
    let (name, mut nemesis) = fault(stage, target, action, json!({ selector: { "of": target.name } }), dice);

    let length = dice.share(stage.scale, 1_000, 2_500).max(share(stage.duration, 1_000 / MOST_REPEATS));
    let gap = dice.share(stage.scale, 10, 400);
    nemesis["every"] = json!(share(length, 500).to_string());
    nemesis["for"] = around(length);
    nemesis["gap"] = json!({ "exponential": { "mean": gap.to_string() } });
    stage.confine(&mut nemesis, Span::ZERO);

    draft.add_nemesis(name, nemesis, None);
    draft.describe(format!("rotating {name} of {} ({selector}) for {length}, about {gap} apart", target.name));
    true
}

/// A nemesis whose interval is not final yet.
struct Rule {
    name: &'static str,
    nemesis: Value,
    /// The time at the start of the window in which it has no faults.
    offset: Span,
    every: Span,
    length: Span,
    reaction: Option<Reaction>,
    /// The target, the length and the cue.
    words: String,
}

impl Rule {
    /// `slowdown` is the factor on its interval, in thousandths.
    fn add_to(self, draft: &mut Draft<'_>, stage: &Stage<'_>, slowdown: u64) {
        let Self { name, mut nemesis, offset, every, reaction, words, .. } = self;
        let shortest = share(stage.duration, 1_000 / MOST_REPEATS);
        let every = share(every, slowdown).clamp(shortest, share(stage.duration, 300));
        nemesis["every"] = around(every);
        stage.confine(&mut nemesis, offset);

        draft.add_nemesis(name, nemesis, reaction);
        draft.describe(format!("{name} of {words}, about every {every}"));
    }
}

fn draw_rule(stage: &Stage<'_>, target: &ChaosTarget<'_>, action: Action, dice: &mut Dice) -> Rule {
    // A handler is idle most of the time, so a fault at a random instant rarely meets a request.
    let cue = dice
        .percent(if target.is_in_front { 70 } else { stage.theme.cue })
        .then(|| draw_cue(stage, target, dice))
        .flatten();
    let selector = if cue.is_some() && dice.percent(60) { "one" } else { draw_selector(stage, target, action, dice) };
    let (name, mut nemesis) = fault(stage, target, action, json!({ selector: { "of": target.name } }), dice);

    let (length, every) = match action {
        Action::Restart => (dice.share(stage.scale, 1, 300), dice.share(stage.scale, 300, 3_000)),
        _ if dice.one_in(6) => (dice.share(stage.scale, 3_000, 8_000), dice.share(stage.scale, 4_000, 8_000)),
        _ => (dice.share(stage.scale, 700, 3_000), dice.share(stage.scale, 1_000, 4_000)),
    };
    nemesis["for"] = around(length);
    if matches!(action, Action::Restart | Action::Crash) && target.tolerance.crashes != Crashes::All {
        nemesis["keep"] = json!("majority");
    }

    // A short delay lets the node finish the sync or the round trip that the event has begun.
    let delay = if dice.percent(55) { Span::ZERO } else { dice.share(stage.profile.hop, 200, 6_000) };
    let reaction = cue.map(|cue| Reaction::new(cue.cue.clone(), cue.service.clone(), delay));

    let after = cue.map(|cue| format!(" after {}", cue.name)).unwrap_or_default();
    Rule {
        name,
        nemesis,
        offset: Span::ZERO,
        every,
        length,
        reaction,
        words: format!("{} ({selector}) for {length}{after}", target.name),
    }
}

pub(super) fn around(mean: Span) -> Value {
    json!({ "uniform": { "low": share(mean, 500).to_string(), "high": share(mean, 1_500).to_string() } })
}

/// Often draws an election or the answer to a call, and otherwise any event that the probe has seen, the rare ones more often.
pub(super) fn draw_cue<'a>(stage: &Stage<'a>, target: &ChaosTarget<'_>, dice: &mut Dice) -> Option<&'a ObservedCue> {
    let cues = || stage.profile.cues_of(target.name);
    let election = cues().find(|it| matches!(&it.cue, Sign::Role(role) if role == LEADER));
    if election.is_some() && stage.has_leader(target) && dice.percent(40) {
        return election;
    }

    let answer = cues().find(|it| it.cue == Sign::Handler(Tag::Answer));
    if answer.is_some() && dice.percent(50) {
        return answer;
    }

    let weight = |cue: &ObservedCue| ratio(cue.interval.times(100), stage.scale).clamp(9, 200).isqrt();
    dice.try_weighted(&cues().map(|cue| (cue, weight(cue))).collect::<Vec<_>>())
}

fn draw_selector(stage: &Stage<'_>, target: &ChaosTarget<'_>, action: Action, dice: &mut Dice) -> &'static str {
    let is_brief = matches!(action, Action::Restart | Action::DiskStall);
    let has_leader = stage.has_leader(target);
    dice.weighted(&[
        ("one", 1),
        ("minority", (target.replicas > 2).into()),
        ("all", (is_brief || matches!(action, Action::Delay | Action::Loss)).into()),
        ("leader", u64::from(has_leader) * if is_brief { 1 } else { 3 }),
        ("followers", (has_leader && is_brief).into()),
    ])
}

/// Returns the name of an action, and its fault without times.
fn fault(
    stage: &Stage<'_>,
    target: &ChaosTarget<'_>,
    action: Action,
    selector: Value,
    dice: &mut Dice,
) -> (&'static str, Value) {
    // Without the other end, the links also lead to callers and called services. So a request can arrive, and its reply get lost.
    let [own_end, other_end] = dice.pick(&[["from", "to"], ["to", "from"]]);
    let mut links = json!({ own_end: selector });
    if has_peers(target) && dice.percent(75) {
        links[other_end] = target.all();
    }

    let disk_keeps = dice.pick(&["nothing", "nothing", "some"]);
    // With `send`, the messages that are already under way still arrive.
    let cut = dice.pick(&["send", "send_and_arrival"]);
    match action {
        Action::Cut => ("cut", json!({ "partition": { "groups": [selector, "rest"], "cut": cut } })),
        Action::OneWayCut => ("oneway", json!({ "partition": { "links": links, "cut": cut } })),
        Action::Restart => ("restart", json!({ "crash": { "where": selector, "disk_keeps": disk_keeps } })),
        Action::Crash => {
            ("crash", json!({ "crash": { "where": selector, "disk_keeps": disk_keeps, "silent": dice.one_in(2) } }))
        }
        Action::Pause => ("pause", json!({ "pause": { "where": selector } })),
        Action::Clog => ("clog", json!({ "clog": { "links": links } })),
        Action::Delay => (
            "delay",
            json!({ "latency": { "links": links, "add": dice.share(stage.scale, 200, 1_200).to_string() } }),
        ),
        Action::Loss => ("loss", json!({ "loss": { "links": links, "share": dice.pick(&["30%", "60%"]) } })),
        Action::DiskStall => ("stall", json!({ "disk_stall": { "where": selector } })),
        Action::Other => unreachable!("a template has its own settings"),
    }
}

/// Draws a rule from the templates of chaos, stretched to the time scale.
fn draw_template(stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) -> Option<Rule> {
    let tolerated = tolerated_templates(target);
    if tolerated.is_empty() {
        return None;
    }
    let (family, template) = dice.pick(&tolerated);

    let strength = template.strength.map_or(0, |([_, realistic, harsh], _)| dice.log_uniform(realistic, harsh));
    Some(rule_of_template(stage, target, (family, template), strength, dice))
}

/// Makes one template of chaos the theme of a run: its faults have their harsh strength, and follow each other closely.
pub(super) fn add_family(draft: &mut Draft<'_>, stage: &Stage<'_>, target: &ChaosTarget<'_>, dice: &mut Dice) {
    // All other rules and conditions are about the network and about processes.
    let weighted = tolerated_templates(target).into_iter().map(|(family, template)| {
        let is_neglected = ["clock", "disk", "sync", "rot", "misdirected"].iter().any(|part| family.contains(part));
        ((family, template), if is_neglected { 4 } else { 1 })
    });
    let Some((family, template)) = dice.try_weighted(&weighted.collect::<Vec<_>>()) else { return };

    let strength = template.strength.map_or(0, |([.., harsh], _)| harsh);
    let mut rule = rule_of_template(stage, target, (family, template), strength, dice);
    rule.every = rule.length;
    rule.words += " at full strength";
    rule.add_to(draft, stage, dice.log_uniform(400, 1_500));
}

/// Drifts and surges are left out, because they are standing conditions and must not overlap.
fn tolerated_templates(target: &ChaosTarget<'_>) -> Vec<(&'static str, &'static FaultTemplate)> {
    let mut tolerated = templates();
    tolerated.retain(|(family, template)| !["clock_drift", "surge"].contains(family) && (template.tolerated)(target));
    tolerated
}

fn rule_of_template(
    stage: &Stage<'_>,
    target: &ChaosTarget<'_>,
    (family, template): (&str, &FaultTemplate),
    strength: u64,
    dice: &mut Dice,
) -> Rule {
    let mut settings = (template.settings)(target, strength);
    let time_factor = (ratio(stage.scale.times(100), SCALE_OF_TEMPLATES) as f64 / 100.0).clamp(0.01, 1_000.0);
    Chaos { time_factor, ..Chaos::DEEP }.stretch_fields(&mut settings);

    let mut nemesis = json!({ family: settings });
    let length = dice.share(stage.scale, 1_000, 4_000);
    if template.lasts_ms.is_some() {
        nemesis["for"] = around(length);
    }
    if template.one_at_a_time {
        nemesis["gap"] = json!("1ms");
    }
    if template.keeps == Keeps::AsTolerated && target.tolerance.crashes != Crashes::All {
        nemesis["keep"] = json!("majority");
    }

    let every = dice.share(stage.scale, 2_000, 6_000);
    let offset = share(stage.scale, 500);
    Rule { name: template.name, nemesis, offset, every, length, reaction: None, words: target.name.to_owned() }
}
