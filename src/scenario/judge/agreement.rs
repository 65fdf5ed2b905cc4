//! The judges of `agree` and `same_values`. The epilogue tells stores that are late from stores that differ for good.

mod operations;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Finding, FindingSubject, HarmKind, Reason, Text, text};
use partita_check::{Class, Phase, Verdict};
use partita_host::{Key, Request};

use crate::judge::lead::{Disagreement, Judged, Lead};
use crate::judge::tally::Tally;
use crate::judge::{endings, is_judged_in};
use crate::model::descriptor::StoreComparison;
use crate::model::faults::Heal;
use crate::model::hypothesis::Clause;
use crate::model::indices::StoreIndex;
use crate::observe::finished::FinishedRun;
use crate::observe::route_state::{Destination, RouteState, Wait};
use crate::observe::store_contents::{StoreContents, written_keys};
use crate::observe::write_ids::WriteIds;
use crate::run::ending::Moment;
use crate::run::system_state::SystemState;
use operations::ComparedOperation;

/// An expectation that compares stores.
pub(crate) struct Comparison<'a> {
    run: &'a FinishedRun<'a>,
    ids: WriteIds<'a>,
    pub(super) destination: Destination,
    is_by_operation: bool,
    operations: Vec<ComparedOperation<'a>>,
}

/// What the stores have to agree on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Item {
    /// An index into the compared operations.
    Operation(usize),
    Object(Key),
}

/// The compared stores at one moment.
struct Look<'a> {
    /// `None` if one of them does not show its objects.
    contents: Option<Vec<StoreContents<'a>>>,
    differences: BTreeSet<Item>,
    route: RouteState,
}

/// The course of an item on which the stores differed at some moment, in the order of gravity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Course {
    /// It was still under way, and nothing heals.
    Backlog,
    /// The stores agreed only in the second part of the epilogue.
    Stranded,
    Waiting,
    Late,
    Different,
}

impl<'a> Comparison<'a> {
    pub(crate) fn new(run: &'a FinishedRun<'a>, clause: &Clause, comparison: &StoreComparison) -> Self {
        let places = comparison.stores.iter().filter_map(|name| run.scenario.routes.place(&name.value));
        let stores: Vec<_> = places.map(StoreIndex).collect();
        Self {
            run,
            ids: WriteIds::new(run.scenario, run.latest_simulation()),
            is_by_operation: comparison.is_by_operation,
            operations: if comparison.is_by_operation {
                ComparedOperation::all(run, clause, &stores)
            } else {
                Vec::new()
            },
            destination: Destination { stores, is_anywhere: false },
        }
    }

    pub(super) fn route_in(&self, state: &SystemState) -> RouteState {
        RouteState::new(self.run.scenario, &self.ids, state, &self.destination)
    }

    pub(super) fn has_differences_in(&self, state: &SystemState) -> bool {
        !self.look(state).differences.is_empty()
    }

    fn look<'s>(&self, state: &'s SystemState) -> Look<'s> {
        let contents: Option<Vec<_>> =
            self.destination.stores.iter().map(|&store| StoreContents::of(self.run.scenario, state, store)).collect();
        let differences = contents.iter().flat_map(|stores| {
            self.items(stores).into_iter().filter(|&item| match item {
                Item::Operation(place) => self.operations[place].is_incomplete(stores),
                Item::Object(key) => stores.iter().any(|store| store.value(key) != stores[0].value(key)),
            })
        });
        Look { differences: differences.collect(), route: self.route_in(state), contents }
    }

    fn items(&self, stores: &[StoreContents<'_>]) -> Vec<Item> {
        match self.is_by_operation {
            true => (0..self.operations.len()).map(Item::Operation).collect(),
            false => written_keys(stores).into_iter().map(Item::Object).collect(),
        }
    }

    pub(crate) fn judge(&self, clause: &Clause) -> Judged {
        let ending = &self.run.ending;
        let looks: [OnceCell<Look<'_>>; Moment::COUNT] = Default::default();
        let look_at =
            |moment| looks[ending.distinct(moment) as usize].get_or_init(|| self.look(ending.state(moment)));
        let looks @ [.., last] = Moment::JUDGED.map(look_at);

        let Judged { finding, lead } = match &last.contents {
            _ if ending.is_cut_short => Finding::inconclusive("unknown", endings::cut_short(self.run)).into(),
            None => Finding::inconclusive("unknown", self.hidden_store()).into(),
            Some(stores) => self.compare(clause.phase, looks, stores),
        };

        let all = self.names(|_| true, " and ");
        let expected = match self.is_by_operation {
            true => text!("each operation in all or none of {}", all),
            false => text!("the same values in {}", all),
        };
        let subject = FindingSubject { name: clause.subject_name(), service: None };
        Judged { finding: finding.of_check(&clause.what.name, clause.phase, expected).about(subject), lead }
    }

    fn compare(&self, phase: Phase, looks: [&Look<'_>; 3], stores: &[StoreContents<'_>]) -> Judged {
        let mut items = self.items(stores);
        items.extend(looks.iter().flat_map(|look| &look.differences));
        items.sort_unstable();
        items.dedup();
        let (due, others): (Vec<_>, Vec<_>) = items.into_iter().partition(|&item| self.is_due(item, phase));

        let mut courses = BTreeMap::<Course, Vec<Item>>::new();
        for &item in &due {
            self.course(item, looks).into_iter().for_each(|course| courses.entry(course).or_default().push(item));
        }

        let mut tally = self.tally(due.len(), &courses);
        let earlier = self.earlier_differences(phase, &others, looks);
        tally.omit(
            Reason::Earlier,
            earlier,
            text!("{} from before this phase", Text::count(earlier, "incomplete operation")),
        );

        match (tally.verdict(0), courses.last_key_value()) {
            (Verdict::Refuted(class), Some((_, items))) => self.refuted(tally, class, items, due.len(), looks),
            (Verdict::Inconclusive, Some((_, items))) => self.undecided(tally, items[0], looks).into(),
            _ => self.holds(tally, &due, looks).into(),
        }
    }

    fn is_due(&self, item: Item, phase: Phase) -> bool {
        let Item::Operation(place) = item else { return true };
        is_judged_in(phase, &self.run.windows, self.run.history().operations[self.operations[place].index].intended)
    }

    /// Counts the incomplete operations among these that were due before the end of a phase.
    fn earlier_differences(&self, phase: Phase, others: &[Item], looks: [&Look<'_>; 3]) -> u64 {
        let end = self.run.windows.of(phase).last().map(|interval| interval.end);
        let earlier = others.iter().filter(|item| match item {
            Item::Operation(place) => {
                Some(self.run.history().operations[self.operations[*place].index].intended) < end
            }
            Item::Object(_) => false,
        });
        earlier.filter(|&&item| self.course(item, looks) >= Some(Course::Late)).count() as u64
    }

    /// Returns `None` if the stores have agreed on an item throughout.
    fn course(&self, item: Item, [settled, continued, last]: [&Look<'_>; 3]) -> Option<Course> {
        let late = match self.run.scenario.heal {
            Heal::Nothing => Course::Backlog,
            _ if self.run.ending.may_be_late() => Course::Late,
            _ => Course::Waiting,
        };

        if last.differences.contains(&item) {
            return Some(match self.excuse(item, last) {
                None => Course::Different,
                Some(wait) if wait.is_hopeless => Course::Late,
                Some(_) if self.queue_of(item, last).is_some() => late,
                Some(_) => Course::Waiting,
            });
        }

        let needed_healing = continued.contents.is_none() || continued.differences.contains(&item);
        if needed_healing && self.queue_of(item, settled).is_none() {
            return Some(Course::Stranded);
        }
        (settled.differences.contains(&item) || continued.differences.contains(&item)).then_some(late)
    }

    fn queue_of(&self, item: Item, look: &Look<'_>) -> Option<Wait> {
        match item {
            Item::Object(key) => look.route.holder_of_key(key),
            Item::Operation(place) => self.operations[place]
                .writes
                .iter()
                .find_map(|&(write, key)| look.route.holder_of(self.ids.of(write, key))),
        }
    }

    /// Returns a replica that may still resolve a difference.
    fn excuse(&self, item: Item, look: &Look<'_>) -> Option<Wait> {
        let scenario = self.run.scenario;
        self.queue_of(item, look).or_else(|| match item {
            Item::Object(key) => look.route.excuse_for(scenario, &Request::Read { key }),
            Item::Operation(place) => {
                self.operations[place].writes.iter().find_map(|(write, _)| look.route.excuse_for(scenario, write))
            }
        })
    }

    fn tally(&self, due: usize, courses: &BTreeMap<Course, Vec<Item>>) -> Tally {
        let mut tally = Tally::default();
        let omitted: usize = courses.range(..Course::Late).map(|(_, items)| items.len()).sum();
        tally.add_judged((due - omitted) as u64);

        for (course, items) in courses {
            let count = items.len() as u64;
            let items = Text::count(count, if self.is_by_operation { "operation" } else { "object" });
            match course {
                Course::Different => tally.violations = count,
                Course::Late => tally.late = count,
                Course::Waiting => tally.omit(Reason::StillWaiting, count, text!("{} without a final state", items)),
                Course::Stranded => {
                    tally.omit(Reason::Stranded, count, text!("{} that a live store did not confirm", items))
                }
                Course::Backlog => {
                    tally.omit(Reason::StillQueued, count, text!("{} with writes still under way at the end", items))
                }
            }
        }
        tally
    }

    fn holds(&self, tally: Tally, due: &[Item], looks: [&Look<'_>; 3]) -> Finding {
        let judged = tally.judged.unwrap_or_default();
        if judged == 0 && !due.is_empty() {
            return tally.finding(
                Verdict::Inconclusive,
                0,
                "unknown",
                "Nothing could be compared, because writes to these stores were still under way at the end.",
            );
        }
        if !self.is_by_operation {
            return match judged {
                0 => tally.finding(
                    Verdict::Inconclusive,
                    0,
                    "no objects",
                    "None of these stores holds an object at the end.",
                ),
                _ => tally.finding(
                    Verdict::Holds,
                    0,
                    "the same values",
                    text!("The stores agree on {}.", Text::count(judged, "object")),
                ),
            };
        }

        let [.., last] = looks;
        let first_store = last.contents.iter().flatten().next();
        let agreed = due.iter().filter(|&&item| self.course(item, looks).is_none());
        let complete = agreed
            .filter(|item| matches!((item, first_store), (Item::Operation(place), Some(store)) if self.operations[*place].is_in(store)))
            .count() as u64;
        if complete == 0 {
            return tally.finding(
                Verdict::Inconclusive,
                0,
                "no effects",
                "No operation left an element in these stores.",
            );
        }

        let says = text!(
            "Of {}, {} ended in all stores and {} in none.",
            Text::count(judged, "operation"),
            complete,
            judged - complete
        );
        tally.finding(Verdict::Holds, 0, "all or nothing", says)
    }

    fn undecided(&self, tally: Tally, first: Item, [.., last]: [&Look<'_>; 3]) -> Finding {
        let explanation = match self.excuse(first, last).filter(|_| last.differences.contains(&first)) {
            Some(wait) => endings::waited_in_vain(self.run, wait),
            None => {
                let healing = endings::healing(self.run, &self.destination);
                text!("The stores agreed only when {}, after the run. {}.", healing.event, healing.advice)
            }
        };
        tally.finding(Verdict::Inconclusive, 0, "unknown", explanation)
    }

    fn refuted(
        &self,
        tally: Tally,
        class: Class,
        items: &[Item],
        due: usize,
        looks @ [_, continued, last]: [&Look<'_>; 3],
    ) -> Judged {
        let first = items[0];
        let is_late = class == Class::Liveness;
        let look = looks.into_iter().find(|look| is_late && look.differences.contains(&first)).unwrap_or(last);
        let stores = look.contents.as_deref().expect("a look with differences has contents");
        let is_unfinished = is_late && self.queue_of(first, look).is_some_and(|wait| !wait.is_hopeless);

        let outlook = match self.excuse(first, last) {
            _ if !is_late => {
                (!self.look(&self.run.ending.sealed).differences.contains(&first)).then(endings::shown_in_epilogue)
            }
            Some(wait) if wait.is_hopeless => Some(endings::waited_in_vain(self.run, wait)),
            _ => continued.differences.is_empty().then(|| endings::sufficient_settle(self.run)),
        };

        let (finding, lead) = match first {
            Item::Object(key) => {
                let objects = Text::count(items.len(), "object");
                let observed = if is_late {
                    text!("{} not yet the same", objects)
                } else {
                    text!("different values of {}", objects)
                };
                let story = self
                    .story_of_object(key, stores)
                    .then(is_unfinished.then_some("A write to it is still under way."));
                let account = tally.finding(Verdict::Refuted(class), 0, observed, story.then(outlook));

                let values = self.places().zip(stores.iter().map(|store| store.value(key).clone()));
                (
                    if is_late { account.counting(items.len()) } else { account },
                    Lead::DifferentValues(key, values.collect()),
                )
            }
            Item::Operation(place) => {
                let disagreement = self.disagreement(&self.operations[place], stores, is_unfinished);
                let indices = items.iter().filter_map(|item| match item {
                    Item::Operation(place) => Some(self.operations[*place].index),
                    Item::Object(_) => None,
                });
                let all = Text::count(due, "operation");
                let observed =
                    text!("{} of {} {}", items.len(), all, if is_late { "not yet complete" } else { "incomplete" });

                let finding = tally
                    .finding(
                        Verdict::Refuted(class),
                        0,
                        observed,
                        self.story_of_operation(&disagreement).then(outlook),
                    )
                    .counting(items.len())
                    .with_anomaly(if disagreement.stores.iter().any(|&(_, is_in)| is_in) {
                        "half done"
                    } else {
                        "missing"
                    })
                    .harming(HarmKind::Incomplete, self.run.history(), indices)
                    .with_operations([disagreement.index]);
                (finding, Lead::Disagreement(disagreement))
            }
        };

        // A store that is only catching up has lost nothing, so the calls have nothing to explain.
        Judged { finding, lead: (!is_late || is_unfinished).then_some(lead) }
    }

    fn disagreement(
        &self,
        operation: &ComparedOperation<'_>,
        stores: &[StoreContents<'_>],
        is_unfinished: bool,
    ) -> Disagreement {
        Disagreement {
            index: operation.index,
            requests: operation.writes.iter().map(|&(request, _)| request.clone()).collect(),
            stores: self.places().zip(stores.iter().map(|store| operation.is_in(store))).collect(),
            is_unfinished,
        }
    }

    fn places(&self) -> impl Iterator<Item = usize> {
        self.destination.stores.iter().map(|store| store.0)
    }

    /// Joins the names of some of the stores, which are selected by their position in the expectation.
    fn names(&self, is_meant: impl Fn(usize) -> bool, separator: &'static str) -> Text {
        let meant = self.destination.stores.iter().enumerate().filter(|(position, _)| is_meant(*position));
        Text::join(meant.map(|(_, &store)| Text::service(&self.run.scenario.service(store).name)), separator)
    }

    fn hidden_store(&self) -> Text {
        let state = self.run.ending.state(Moment::Last);
        let stores = &self.destination.stores;
        let hidden =
            self.names(|position| StoreContents::of(self.run.scenario, state, stores[position]).is_none(), " and ");
        text!("The live replicas of {} do not show all objects at the end.", hidden)
    }

    fn story_of_object(&self, key: Key, stores: &[StoreContents<'_>]) -> Text {
        let held = stores
            .iter()
            .enumerate()
            .map(|(own, store)| text!("{} in {}", store.value(key), self.names(|it| it == own, "")));
        let hidden = stores.iter().find_map(|store| Text::first_difference(stores[0].value(key), store.value(key)));
        text!("At the end, {} is {}.", key, Text::join(held, ", and ")).then(hidden)
    }

    /// Says which stores have an operation, and which lack it.
    fn story_of_operation(&self, Disagreement { index, stores, .. }: &Disagreement) -> Text {
        let operation = &self.run.history().operations[*index];
        let id = Text::operation(self.run.history().id(operation));
        let lacking = self.names(|store| !stores[store].1, " or ");

        match self.names(|store| stores[store].1, " and ") {
            having if having.is_empty() => {
                text!("{} ({}) was acknowledged, but is not in {}.", id, operation.request, lacking)
            }
            having => text!("{} ({}) is in {}, but not in {}.", id, operation.request, having, lacking),
        }
    }
}
