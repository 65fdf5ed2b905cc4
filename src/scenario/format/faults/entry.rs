//! The entry of a family of faults: its fields in scenario files, and its templates of chaos.

use serde_json::Value;

use crate::format::intensity::FaultTemplate;
use crate::format::trigger::{Begins, begins};
use crate::model::registry::Services;
use crate::reader::input::{Fields, Kind, Role, Shape, boolean, kind, list, name, object, usually_positive_duration};
use crate::reader::problem::Problem;
use partita_fault::{Effect, Family, LinkEffect, LinkSelector, NodeEffect, Which};
use partita_host::{EndpointId, LinkFault};
use partita_kernel::{Span, Time};

use super::names::{Names, Timetable, Turn, Unresolved, Where, links, selector};
use super::neutral::{EmptySelectors, FIELDS_WITH_SELECTORS, NeutralStrength};
use super::rollout::{WrittenRollout, drain, max_surge};

const NO_TIME: &str = "it must be more than zero";

/// A family of faults.
pub(crate) struct FamilyEntry {
    /// The family's name, and the descriptions of its fields.
    pub(crate) family: &'static Family,
    /// How the family's faults affect callers. Used to explain refuted availability and latency expectations.
    pub(super) harm: Harm,
    /// Reads the family's fields. The function must ask for all fields before it uses any of them.
    pub(super) read: fn(&mut FaultFields<'_, '_>) -> Option<Timed>,
    /// The templates with which `chaos` and `swarm` use the family.
    pub(crate) chaos: &'static [FaultTemplate],
}

/// The start and the length of a fault; zero and `None` if a nemesis sets them.
pub(crate) type When = (Begins, Option<Span>);

/// The effect of a fault as written, with its start and length.
pub(crate) type Timed = (Unresolved<Effect>, When);

/// The fields under the name of a fault's family.
#[derive(Clone)]
pub(crate) struct FaultSettings {
    pub(crate) what: Unresolved<Effect>,
    pub(crate) when: When,
    pub(crate) neutral: Option<NeutralStrength>,
    pub(crate) is_permanent: bool,
    pub(crate) slow_endpoint: Option<EndpointId>,
    pub(crate) rollout: WrittenRollout,
}

/// The source of a fault's start and length.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Timing {
    /// The fault has its own fields for its start and length.
    Own,
    /// The nemesis that generates the fault sets its start and length.
    Nemesis,
}

/// The effect of a fault on the callers of its targets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Harm {
    /// The process is down for a while.
    Kills,
    /// The target makes no progress for a while.
    Halts,
    /// No messages get through.
    Cuts,
    /// Some calls are aborted.
    Breaks,
    /// Some requests get an error.
    Fails,
    /// Some messages get lost.
    Loses,
    /// Clients send more requests.
    Loads,
    /// Everything else: work or messages take longer, or fail.
    Slows,
}

impl FamilyEntry {
    pub(super) fn kind(&'static self, timing: Timing, services: &Services) -> Kind<FaultSettings> {
        let (family, services) = (self.family, services.clone());
        let read = move |fields: &mut Fields<'_>| {
            let mut fault = FaultFields {
                fields,
                family,
                timing,
                services: &services,
                waits_for_ready: None,
                slow_endpoint: None,
                neutral: None,
            };
            let timed = (self.read)(&mut fault);
            fault.check_empty_selectors();
            let is_permanent = fault.permanent();
            let rollout = fault.rollout();

            let (what, when) = timed?;
            if is_permanent? && when.1.is_some() {
                return fault.refuse("for", "a permanent crash never ends: leave out \"for\" or \"permanent\"");
            }
            Some(FaultSettings {
                what,
                when,
                neutral: fault.neutral,
                is_permanent: is_permanent?,
                slow_endpoint: fault.slow_endpoint,
                rollout: rollout?,
            })
        };
        kind(family.name, family.does, object(read))
    }
}

/// The fields of a fault, with the descriptions of its family.
pub(super) struct FaultFields<'a, 'b> {
    fields: &'a mut Fields<'b>,
    family: &'static Family,
    timing: Timing,
    /// The kinds of service, for faults that replace a service's settings.
    pub(super) services: &'a Services,
    /// The field `wait_for_ready`, if the family has it and the file gives it.
    pub(super) waits_for_ready: Option<bool>,
    /// The field `endpoint` of `latency`. It is not part of the [`LinkFault`], because the host has to know it before the fault starts.
    slow_endpoint: Option<EndpointId>,
    /// Set if a field makes the fault do nothing.
    neutral: Option<NeutralStrength>,
}

impl FaultFields<'_, '_> {
    fn says(&self, name: &str) -> &'static str {
        let parameter = self.family.parameters.iter().find(|parameter| parameter.name == name);
        parameter.map_or("", |parameter| parameter.says)
    }

    /// See [`Fields::required`].
    pub(super) fn required<T: 'static>(&mut self, name: &str, shape: Shape<T>) -> Option<T> {
        let says = self.says(name);
        self.fields.required(name, says, shape)
    }

    /// See [`Fields::optional`].
    pub(super) fn optional<T: 'static>(
        &mut self,
        name: &str,
        shape: Shape<T>,
        default: impl Into<Value>,
    ) -> Option<T> {
        let says = self.says(name);
        self.fields.optional(name, says, shape, default)
    }

    /// See [`Fields::maybe`].
    pub(super) fn maybe<T: 'static>(&mut self, name: &str, shape: Shape<T>) -> Option<Option<T>> {
        let says = self.says(name);
        self.fields.maybe(name, says, shape)
    }

    /// Reads whether the fault is permanent, if its family allows that.
    fn permanent(&mut self) -> Option<bool> {
        if self.timing == Timing::Nemesis || self.says("permanent").is_empty() {
            return Some(false);
        }
        self.maybe("permanent", boolean()).map(Option::unwrap_or_default)
    }

    /// Reads the endpoint to which a listed fault of latency is confined, and returns whether there is one.
    pub(super) fn read_slow_endpoint(&mut self) -> Option<bool> {
        if self.timing == Timing::Own {
            self.slow_endpoint = self.maybe("endpoint", name())?.map(|name| EndpointId::new(&name));
        }
        Some(self.slow_endpoint.is_some())
    }

    /// Reads the policy of a rolling fault.
    fn rollout(&mut self) -> Option<WrittenRollout> {
        if self.says("drain").is_empty() {
            return Some(WrittenRollout::default());
        }
        let drain = self.maybe("drain", drain());
        let max_surge = self.maybe("max_surge", max_surge())?.filter(|count| count.value > 0);

        if max_surge.is_some() && self.waits_for_ready == Some(false) {
            let says =
                "a rollout with \"max_surge\" always waits until a new process is ready: leave one of them out";
            return self.refuse("wait_for_ready", says);
        }
        Some(WrittenRollout { drain: drain?, waits_for_ready: self.waits_for_ready == Some(true), max_surge })
    }

    /// Reports a bad field.
    pub(super) fn refuse<T>(&mut self, name: &str, says: &str) -> Option<T> {
        self.fields.refuse(name, says);
        None
    }

    /// Notes that the value of a field makes the fault do nothing, which is a mistake unless the fault is muted.
    pub(super) fn refuse_as_neutral(&mut self, name: &str, says: &str) {
        if let Some(place) = self.fields.place_of(name) {
            let problem = Problem::new(&place, says).help("for a run without this fault, give it `\"muted\": true`");
            self.neutral = Some(NeutralStrength::Refused(Box::new(problem)));
        }
    }

    /// Notes that the fault does nothing, although its values are valid.
    pub(super) fn misses_if(&mut self, is_neutral: bool) {
        if is_neutral {
            self.neutral.get_or_insert(NeutralStrength::Misses);
        }
    }

    /// Returns a share that was read, and notes that zero is neutral.
    pub(super) fn as_strength(&mut self, share: Option<u64>) -> Option<u64> {
        self.misses_if(share == Some(0));
        share
    }

    /// Returns a duration that was read from a field in which zero is neutral. A muted fault never uses it, so zero becomes a
    /// valid value.
    pub(super) fn as_positive(&mut self, name: &str, span: Option<Span>) -> Option<Span> {
        if span? == Span::ZERO {
            self.refuse_as_neutral(name, NO_TIME);
            return Some(Span::from_nanos(1));
        }
        span
    }

    pub(super) fn nodes(&mut self) -> Option<Where> {
        let targets = self.required("where", selector().role(Role::Targets))?;
        Some(self.as_targets(targets))
    }

    /// Notes that a share of no replicas is neutral. A muted rollout lasts as long as its turns, so a count of zero gets one.
    fn as_targets(&mut self, targets: Where) -> Where {
        self.misses_if(matches!(targets, Where::Replicas { which: Which::Share(0), .. }));
        let Where::Replicas { of, which: Which::Count(0) } = targets else { return targets };
        Where::Replicas { of, which: Which::One }
    }

    /// A count of zero is neutral if it leaves the fault without a target, and a mistake otherwise.
    fn check_empty_selectors(&mut self) {
        const SAYS: &str = "a count of zero selects no replica";
        for name in FIELDS_WITH_SELECTORS {
            match self.fields.written(name).map_or(EmptySelectors::None, |it| EmptySelectors::of(name, &it)) {
                EmptySelectors::None => {}
                EmptySelectors::LeaveNothing => self.refuse_as_neutral(name, SAYS),
                EmptySelectors::LeaveOthers => self.fields.refuse(name, SAYS),
            }
        }
    }

    pub(super) fn links(&mut self) -> Option<Unresolved<LinkSelector>> {
        self.optional("links", links(), "all")
    }

    /// The nodes that a fault hits repeatedly or in turn: a selector, or a list of turns.
    pub(super) fn timetable(&mut self, turn: fn(&mut Fields<'_>) -> Option<Turn>) -> Option<Timetable> {
        let among = self.maybe("where", selector().role(Role::Targets));
        let steps = self.maybe("steps", list(object(turn)));
        match (among?, steps?) {
            (Some(among), None) => Some(Timetable::Drawn(self.as_targets(among))),
            (None, Some(turns)) => Some(Timetable::Explicit(turns)),
            _ => self.refuse("where", "give either \"where\" or \"steps\""),
        }
    }

    /// The start of a fault that ends by itself.
    pub(super) fn at(&mut self, does: &str) -> Option<Begins> {
        let doc = format!("When it {does}: an instant from the start of the run, or a trigger.");
        match self.timing {
            Timing::Own => self.fields.required("at", &doc, begins()),
            Timing::Nemesis => Some(Begins::At(Time::ZERO)),
        }
    }

    /// The start and the length of a fault that may last to the end of the run.
    pub(super) fn when(&mut self) -> Option<When> {
        let doc = "How long it lasts; by default until `heal` ends it after the load.";
        self.lasting(|fields| fields.maybe("for", doc, usually_positive_duration().role(Role::FaultLength)))
    }

    /// The start and the length of a fault that spreads its steps over its length.
    pub(super) fn limited(&mut self) -> Option<When> {
        self.lasting(|fields| {
            fields
                .required("for", "How long it lasts.", usually_positive_duration().role(Role::FaultLength))
                .map(Some)
        })
    }

    fn lasting(&mut self, read: impl FnOnce(&mut Fields<'_>) -> Option<Option<Span>>) -> Option<When> {
        let at = self.at("starts");
        let lasts = if self.timing == Timing::Own { read(self.fields) } else { Some(None) };
        if lasts == Some(Some(Span::ZERO)) {
            self.refuse_as_neutral("for", NO_TIME);
        }
        Some((at?, lasts?))
    }

    /// Reads a fault that applies the same effect to each selected node.
    pub(super) fn on_nodes(&mut self, what: impl FnOnce(&mut Self) -> Option<NodeEffect>) -> Option<Timed> {
        let (targets, what, when) = (self.nodes(), what(self), self.when());
        Some((on_nodes(targets?, what?), when?))
    }

    /// Reads a fault that applies the same effect to each selected link.
    pub(super) fn on_links(&mut self, what: impl FnOnce(&mut Self) -> Option<LinkFault>) -> Option<Timed> {
        let (links, what, when) = (self.links(), what(self), self.when());
        let (links, what) = (links?, what?);
        let disturb = move |names: &mut Names<'_>| {
            Effect::Links(LinkEffect::Disturb { links: links.resolve(names), what: what.clone() })
        };
        Some((Unresolved::new(disturb), when?))
    }
}

/// Builds an effect that applies `what` to each target node.
pub(super) fn on_nodes(targets: Where, what: NodeEffect) -> Unresolved<Effect> {
    Unresolved::new(move |names| Effect::Nodes { whom: names.targets(&targets, what), what })
}
