//! Removal of randomness from the network: every message takes the same time and none is lost, except for those that matter, which
//! are listed one by one.
//!
//! On a random network, a message's fate depends on how many messages were sent before it on its link. Removing an
//! operation therefore changes the fates of unrelated messages. Once frozen, a fate stays with its message when
//! operations are removed ([`Lineage::renumbered`]). A long run has too many messages to list, so it can only be
//! frozen while most of its operations are removed in the same step.

use std::collections::BTreeMap;
use std::ops::ControlFlow::{self, Continue};

use serde_json::{Value, json};

use partita_host::{NodeId, Passage, SentMessage};
use partita_kernel::{Arrange, Span};
use partita_scenario::Run;
use partita_scenario::settings::{IndexedSetting, Part, Role};

use super::chance::has_chance;
use super::ddmin::ddmin;
use super::edit::{Scripted, is_of_message, scripts, with_scripts};
use super::lineage::{Lineage, Place};
use super::search::Shrinker;

/// The most messages that are frozen. With more, other passes have to shrink the scenario first.
const MOST_NAMED: usize = 2_000;
/// To make a message arrive after all others, the longest delay is multiplied by this factor.
const LATER: u64 = 4;
/// The latency of the frozen network, unless a message of the run was faster.
const USUAL: Span = Span::from_millis(1);

/// The fates of a run's messages, relative to a network with constant latency.
pub(super) struct Fates {
    lineage: Lineage,
    /// The constant latency.
    usual: Span,
    /// The messages, in the order in which they were sent.
    messages: Vec<FrozenFate>,
    /// The names of nodes.
    names: Vec<String>,
}

/// The fate of one message.
struct FrozenFate {
    route: (NodeId, NodeId, &'static str),
    origin: Option<Place>,
    passage: Passage,
}

impl Fates {
    /// Collects the fates from a traced run.
    pub(super) fn of(run: &Run) -> Self {
        let lineage = Lineage::of(run);
        let time = |message: &SentMessage| match message.passage {
            Passage::Takes { time, .. } => Some(time),
            Passage::Lost | Passage::Barred => None,
        };
        let usual = run.records.messages.iter().filter_map(time).min().unwrap_or(USUAL).min(USUAL);
        let fate = |message: &SentMessage| FrozenFate {
            route: (message.from, message.to, message.kind),
            origin: lineage.origin(message, run),
            passage: message.passage.clone(),
        };
        let messages = run.records.messages.iter().map(fate).collect();
        Self { usual, messages, names: run.names.clone(), lineage }
    }

    /// Returns the messages that were delayed, duplicated or lost, each with its number on its route, least affected
    /// first. Messages caused by operations outside `operations` are ignored.
    fn unusual(&self, operations: &[Scripted]) -> Vec<(&FrozenFate, u64)> {
        let present = self.lineage.present(operations);
        let mut counts = BTreeMap::<_, u64>::new();
        let mut unusual = Vec::new();
        for fate in self.messages.iter().filter(|fate| fate.origin.is_none_or(|place| present[place])) {
            let count = counts.entry(fate.route).or_default();
            *count += 1;
            if self.excess(fate) > Span::ZERO {
                unusual.push((fate, *count));
            }
        }
        unusual.arrange_by_key(|(fate, _)| self.excess(fate));
        unusual
    }

    /// Returns a message's extra delay. A lost or duplicated message gets the maximum.
    fn excess(&self, fate: &FrozenFate) -> Span {
        match &fate.passage {
            Passage::Takes { time, copies } if copies.is_empty() => *time - self.usual,
            Passage::Barred => Span::ZERO,
            Passage::Takes { .. } | Passage::Lost => Span::MAX,
        }
    }

    /// Returns how much later than usual a message arrives, or zero if it never does.
    fn late(&self, fate: &FrozenFate) -> Span {
        if let Passage::Takes { time, .. } = fate.passage { time - self.usual } else { Span::ZERO }
    }

    /// Returns the faults that reproduce a message's fate. `later`, if given, replaces the delay of a late message.
    fn named(&self, (fate, nth): &(&FrozenFate, u64), later: Option<Span>) -> Vec<Value> {
        let deeds = match &fate.passage {
            Passage::Barred => Vec::new(),
            Passage::Lost => vec![("drop", json!(true))],
            Passage::Takes { copies, .. } => {
                let late = Some(self.late(fate)).filter(|&late| late > Span::ZERO);
                let delay = late.map(|late| ("delay", json!(later.unwrap_or(late).to_string())));
                let copies = copies.iter().map(|after| ("duplicate", json!(after.to_string())));
                delay.into_iter().chain(copies).collect()
            }
        };
        let (from, to, kind) = fate.route;
        let [from, to] = [from, to].map(|node| &self.names[node.0 as usize]);
        let fault = |(deed, how): (&str, Value)| json!({ "message": { "from": from, "to": to, "kind": kind, "nth": nth, deed: how } });
        deeds.into_iter().map(fault).collect()
    }
}

/// Replaces the network's randomness by faults on the messages that matter, if there are few of them.
pub(super) fn freeze(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    if has_chance(&shrinker.index()) {
        let fates = Fates::of(shrinker.traced()?);
        let operations = scripts(&shrinker.best);
        shrinker.within(5, |shrinker| freeze_only(shrinker, &fates, &operations))?;
    }
    Continue(())
}

/// Keeps only `operations` and replaces randomness by faults on the messages that matter. Returns whether the result
/// fails in the same way.
pub(super) fn freeze_only(
    shrinker: &mut Shrinker<'_>,
    fates: &Fates,
    operations: &[Scripted],
) -> ControlFlow<(), bool> {
    let unusual = fates.unusual(operations);
    if unusual.len() > MOST_NAMED {
        return Continue(false);
    }
    let still = with_scripts(&without_chance(&shrinker.index(), fates.usual), operations);
    let with = |chosen: &[(&FrozenFate, u64)], late: Option<Span>| {
        let named = chosen.iter().flat_map(|message| fates.named(message, late)).zip(1u64..);
        let named = named.map(|(mut fault, number)| {
            fault["id"] = json!(format!("message-{number}"));
            fault
        });
        let mut scenario = still.clone();
        scenario["faults"].as_array_mut().into_iter().for_each(|faults| faults.extend(named.clone()));
        scenario
    };
    if !shrinker.fails(with(&unusual, None))? {
        return Continue(false);
    }
    // Most failures need only a few very late messages, and even fewer if those arrive after everything else.
    let latest = unusual.iter().map(|(fate, _)| fates.late(fate)).max().unwrap_or_default();
    let (mut chosen, mut late) = (&*unusual, None);
    'fewer: for count in (0..).map(|power| 1 << power).take_while(|count| count * 2 <= unusual.len()) {
        for later in [None, Some(latest.times(LATER))] {
            let few = &unusual[unusual.len() - count..];
            if shrinker.fails(with(few, later))? {
                (chosen, late) = (few, later);
                break 'fewer;
            }
        }
    }
    ddmin(chosen.len(), |places| {
        shrinker.fails(with(&places.iter().map(|&place| chosen[place]).collect::<Vec<_>>(), late))
    })?;
    Continue(true)
}

/// Returns the scenario with a constant latency on all links, and no loss, duplication or corruption.
fn without_chance(index: &IndexedSetting<'_>, latency: Span) -> Value {
    let mut still = index.value.clone();
    still["network"] = json!({ "latency": latency.to_string() });
    // The recorded delay or loss of each message already includes the effects of priority scheduling and of single-message faults.
    still.as_object_mut().and_then(|still| still.shift_remove("scheduling"));
    if let Some(faults) = still["faults"].as_array_mut() {
        let kept =
            index.parts(Part::Fault).filter(|fault| !fault.kind_takes(Role::Chance) && !is_of_message(fault.value));
        *faults = kept.map(|fault| fault.value.clone()).collect();
    }
    still
}
