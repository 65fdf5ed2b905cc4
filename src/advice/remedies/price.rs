//! The price of a change: the guarantees that it gives up, the checks of data that it breaks, and the figures that it makes worse.
//!
//! `compare` shows a price only with `--price`. A price needs every check of data in every run, and checking
//! linearizability can take longer than the run.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, RangeInclusive};
use std::sync::atomic::{AtomicBool, Ordering};

use partita_check::finding::{self, Finding};
use partita_check::{Class, Concern, Figure, FigureSpec, FigureSymptom, Quantity, Subject, Verdict};
use partita_host::Request;
use partita_kernel::{Arrange, Gather, Span};
use partita_load::{Operation, Outcome};
use partita_scenario::settings::{DesignGuarantees, WholeNumber};
use partita_scenario::{Guarantee, Run, Scenario};

use super::pairing::paired_guarantees;
use partita_explore::{Measure, Pool};

/// The smallest difference of two shares that counts for clients and for data, and the smallest for other concerns.
const FINE_SHARE: f64 = 0.001;
const COARSE_SHARE: f64 = 0.02;

/// The smallest factor between two amounts of a resource that counts, and the smallest between other times or counts.
const RESOURCE_FACTOR: f64 = 1.05;
const FACTOR: f64 = 1.2;

/// The counts that the design fixes, so that any increase is a price.
const EQUIPMENT: [&str; 3] = ["replicas", "cores", "zones"];

/// A caller has this figure only with outlier detection, which may also eject a healthy replica.
pub(super) const EJECTIONS: &str = "ejections";

/// Everything that is worse after a change.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Price {
    /// The guarantees that are given up, each with its service or client.
    pub guarantees: Vec<(String, Guarantee)>,
    pub checks: Vec<BrokenCheck>,
    /// The figures, the most serious first.
    pub costs: Vec<Cost>,
    /// Whether the checks of data were left out, because they did not fit into the memory limit of some run.
    pub lacks_audit: bool,
    /// Whether the full answers have fallen by more than a hundredth.
    pub(super) loses_full_answers: bool,
}

/// A check of data that only the changed scenario refutes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokenCheck {
    pub check: String,
    pub service: String,
    /// The number of seeds under which it is refuted.
    pub seeds: u64,
}

/// A figure that is worse after a change. Both values are means over the seeds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cost {
    pub before: Figure,
    pub after: Quantity,
    pub concern: Concern,
}

/// The part of one run from which a price is computed.
#[derive(Clone, Debug)]
pub(super) struct PriceSheet {
    figures: BTreeMap<(&'static str, Subject), (Concern, Quantity)>,
    /// The names and the services of the refuted checks of the audit, without the counted ones.
    refuted: BTreeSet<(String, String)>,
    /// The sheet without the findings of the audit, if the audit has refuted anything.
    unaudited: Option<Box<Self>>,
    lacks_audit: bool,
    guarantees: DesignGuarantees,
    /// The reads and the other operations that got a full answer.
    answered_reads: usize,
    answered_writes: usize,
}

impl PriceSheet {
    /// The sheet has the checks of data only if the scenario was [audited](Scenario::audited).
    pub(super) fn of(scenario: &Scenario, run: &Run) -> Self {
        let answered = run.history().operations.iter().filter(|it| it.outcome.is_answered() && !it.is_degraded());
        let answered_reads = answered.clone().filter(|it| it.request.is_read()).count();
        let mut sheet = Self {
            figures: BTreeMap::new(),
            refuted: BTreeSet::new(),
            unaudited: None,
            lacks_audit: run.facts.lacks_audit,
            guarantees: scenario.guarantees(),
            answered_reads,
            answered_writes: answered.count() - answered_reads,
        };

        let of_clients = run.figures.iter().filter(|it| matches!(it.subject, Subject::Client(_)));
        let of_clients: BTreeSet<_> = of_clients.map(|figure| figure.name).gather();

        for Figure { name, subject, quantity } in &run.figures {
            let declared = FigureSpec::named(name).and_then(|row| row.concern);
            let Some(concern) = declared.or((*name == EJECTIONS).then_some(Concern::Detail)) else { continue };
            // If each client has a figure, its values for other subjects say the same once more.
            let is_repeated = of_clients.contains(name) && !matches!(subject, Subject::Client(_));
            sheet
                .figures
                .insert((name, subject.clone()), (if is_repeated { Concern::Detail } else { concern }, *quantity));
        }

        sheet.add_equipment(scenario, run);
        sheet.add_backlogs(run);
        sheet.count("messages", Subject::Run, Concern::Resources, run.census.sent);

        let is_abort =
            |it: &&Operation| matches!((&it.request, &it.outcome), (Request::Transaction(_), Outcome::No(_)));
        let aborts = run.history().operations.iter().filter(is_abort).count() as u64;
        sheet.count("aborted_transactions", Subject::Run, Concern::Clients, aborts);

        sheet.unaudited = run.facts.audit.iter().any(Finding::is_refuted).then(|| Box::new(sheet.clone()));
        for finding in run.facts.audit.iter().filter(|finding| finding.is_refuted()) {
            sheet.add_violations(finding);
        }
        sheet
    }

    /// Whether the share of unanswered operations is less than half of that in another run.
    pub(super) fn halves_unanswered_of(&self, other: &Self) -> bool {
        let unanswered = |sheet: &Self| match sheet.figures.get(&("availability", Subject::Run)) {
            Some(&(_, Quantity::Share(share))) => Some(1_000_000_000 - share),
            _ => None,
        };
        unanswered(self).zip(unanswered(other)).is_some_and(|(now, before)| now * 2 < before)
    }

    fn count(&mut self, name: &'static str, subject: Subject, concern: Concern, count: u64) {
        self.figures.insert((name, subject), (concern, Quantity::Count(count)));
    }

    fn add_equipment(&mut self, scenario: &Scenario, run: &Run) {
        let mut zones_of_replicas = BTreeMap::<_, Vec<_>>::new();
        for home in &run.homes {
            if let Some(service) = &home.service {
                zones_of_replicas.entry(service).or_default().push(&home.zone);
            }
        }
        let replicas: usize = zones_of_replicas.values().map(Vec::len).sum();
        self.count("replicas", Subject::Run, Concern::Resources, replicas as u64);

        for (service, zones) in zones_of_replicas {
            let subject = Subject::Service(service.clone());
            let cores = scenario.resolved["services"][service]["host"]["cores"].as_count().unwrap_or(1);
            self.count("cores", subject.clone(), Concern::Resources, cores * zones.len() as u64);
            self.count("zones", subject, Concern::Resources, BTreeSet::from_iter(zones).len() as u64);
        }
    }

    /// Without a deadline no write is late, but a change that leaves a backlog still has that price.
    fn add_backlogs(&mut self, run: &Run) {
        for (service, &count) in &run.facts.backlogs {
            self.count("unfinished_writes", Subject::Service(service.clone()), Concern::Work, count);
        }
    }

    const fn answers(&self) -> usize {
        self.answered_reads + self.answered_writes
    }

    fn add_violations(&mut self, finding: &Finding) {
        let service = finding.subject.service.clone().or_else(|| finding.subject.name.clone()).unwrap_or_default();
        let late = finding.witness.late_writes;
        if late > 0 {
            // The late writes are a part of the backlog, which a design that works it off has too.
            let subject = Subject::Service(service.clone());
            let backlog = match self.figures.get(&("unfinished_writes", subject.clone())) {
                Some(&(_, Quantity::Count(count))) => count,
                _ => 0,
            };
            self.count("unfinished_writes", subject.clone(), Concern::Work, late.max(backlog));

            // A large backlog on both sides must not hide a few writes that are never finished.
            self.count("late_writes", subject, Concern::Work, late);
        }

        match (finding.traits.counted_as, finding.measured.map(|measured| measured.value)) {
            (Some(name), Some(finding::Measure::Count(count))) => {
                self.count(name, Subject::Service(service), Concern::Data, count)
            }
            // Work that is only late has damaged nothing, and is counted among the unfinished writes.
            _ if (late > 0 || finding.check.starts_with("agree"))
                && finding.verdict == Verdict::Refuted(Class::Liveness) => {}
            // The count shows if a change makes stores that already differ under a fault differ more.
            (None, Some(finding::Measure::Count(count))) if finding.check.starts_with("agree") => {
                self.count("half_done_writes", Subject::Service(service.clone()), Concern::Data, count);
                self.refuted.insert((finding.check.clone(), service));
            }
            _ => _ = self.refuted.insert((finding.check.clone(), service)),
        }
    }
}

impl Price {
    /// Compares the second run of each pair with the first. The runs of a pair have the same seed.
    pub(super) fn of(pairs: &[[&PriceSheet; 2]]) -> Self {
        if !pairs.iter().flatten().any(|sheet| sheet.lacks_audit) {
            return Self::of_comparable(pairs);
        }

        // If only the changed run had its audit, each old violation would count as new.
        let unaudited = pairs.iter().map(|pair| pair.map(|sheet| sheet.unaudited.as_deref().unwrap_or(sheet)));
        Self { lacks_audit: true, ..Self::of_comparable(&unaudited.collect::<Vec<_>>()) }
    }

    fn of_comparable(pairs: &[[&PriceSheet; 2]]) -> Self {
        let Some([unchanged, changed]) = pairs.first() else { return Self::default() };

        let mut broken = BTreeMap::<_, u64>::new();
        for check in pairs.iter().flat_map(|[_, changed]| &changed.refuted) {
            *broken.entry(check.clone()).or_default() += 1;
        }
        broken.retain(|check, _| pairs.iter().all(|[unchanged, _]| !unchanged.refuted.contains(check)));

        let figures: BTreeSet<_> = pairs.iter().flat_map(|[_, changed]| changed.figures.keys()).gather();
        let mut costs: Vec<_> = figures.into_iter().filter_map(|figure| cost(figure, pairs)).collect();
        let backlogs = costs.iter().filter(|cost| cost.before.name == "unfinished_writes");
        let with_backlog: Vec<_> = backlogs.map(|cost| cost.before.subject.clone()).collect();
        costs.retain(|cost| cost.before.name != "late_writes" || !with_backlog.contains(&cost.before.subject));
        costs.arrange_by_key(|cost| (cost.concern, FigureSpec::all().position(|row| row.name == cost.before.name)));

        let [full_before, full_after] =
            [0, 1].map(|side| pairs.iter().map(|pair| pair[side].answers()).sum::<usize>());
        Self {
            loses_full_answers: full_after * 100 < full_before * 99,
            guarantees: lost_guarantees(&unchanged.guarantees, &changed.guarantees),
            checks: broken
                .into_iter()
                .map(|((check, service), seeds)| BrokenCheck { check, service, seeds })
                .collect(),
            costs,
            lacks_audit: false,
        }
    }

    pub(super) fn has(&self, figure: &str) -> bool {
        self.costs.iter().any(|cost| cost.before.name == figure && cost.concern != Concern::Detail)
    }
}

/// Returns the price of the second scenario against the first, from runs of both under each seed on `jobs` threads. Returns `None`
/// if a run fails or `stop` is set.
pub fn price_of(
    scenarios: [Scenario; 2],
    seeds: RangeInclusive<u64>,
    jobs: usize,
    stop: &AtomicBool,
) -> Option<Price> {
    let scenarios = scenarios.map(Scenario::audited);
    let pool = Pool::new(jobs, &scenarios, || stop.load(Ordering::Relaxed));
    let sheets = |seed: u64| {
        let [one, other] = scenarios.each_ref().map(|it| Some(PriceSheet::of(it, &it.measure(seed).ok()?)));
        Some([one?, other?])
    };

    let mut pairs = Vec::new();
    pool.run_in_order(seeds.clone(), sheets, |pair| {
        let Some(pair) = pair else { return ControlFlow::Break(()) };
        pairs.push(pair);
        ControlFlow::Continue(())
    });

    let is_complete = pairs.len() == seeds.count();
    is_complete.then(|| Price::of(&pairs.iter().map(<[_; 2]>::each_ref).collect::<Vec<_>>()))
}

/// Returns the guarantees that each service and client gives up, as a whole or for one of its calls.
pub(super) fn lost_guarantees(before: &DesignGuarantees, after: &DesignGuarantees) -> Vec<(String, Guarantee)> {
    let mut lost = BTreeSet::new();
    for (name, had, has) in paired_guarantees(before, after) {
        lost.extend(losses(had, has).into_iter().map(|guarantee| (name.to_owned(), guarantee)));
    }
    lost.retain(|(name, guarantee)| !is_split(name, *guarantee, before, after));
    lost.into_iter().collect()
}

/// Whether a guard that several steps shared has become one guard for each, so that no callee has lost its protection.
fn is_split(owner: &str, guard: Guarantee, before: &DesignGuarantees, after: &DesignGuarantees) -> bool {
    let mut gains = BTreeMap::<_, i64>::new();
    for (guarantees, step) in [(before, -1), (after, 1)] {
        for (holder, _) in guarantees.iter().filter(|(holder, own)| holder.name == owner && own.contains(&guard)) {
            *gains.entry(&holder.callee).or_default() += step;
        }
    }
    matches!(guard, Guarantee::Guard(_)) && gains.values().all(|&gain| gain > 0)
}

/// Returns the guarantees that only `before` has, without those that another one of them implies.
fn losses(before: &BTreeSet<Guarantee>, after: &BTreeSet<Guarantee>) -> Vec<Guarantee> {
    let mut lost = before - after;
    for guarantee in before.difference(after) {
        let included = match *guarantee {
            Guarantee::SyncedCopies(copies) => Some(Guarantee::Copies(copies)),
            // The limit of a bulkhead goes with that guard.
            Guarantee::Guard("bulkhead") => Some(Guarantee::Limit),
            _ => None,
        };
        for weaker in guarantee.implied().into_iter().chain(included) {
            lost.remove(&weaker);
        }
    }

    // A waiting line goes with its limit, and a budget with the attempts that it restricts.
    if !after.contains(&Guarantee::Limit) || lost.contains(&Guarantee::Guard("bulkhead")) {
        lost.remove(&Guarantee::Guard("max_waiting"));
    }
    if !after.iter().any(|kept| matches!(kept, Guarantee::Attempts(_) | Guarantee::Guard("hedge"))) {
        lost.remove(&Guarantee::Guard("budget"));
    }

    lost.retain(|&old| !after.iter().any(|new| new.improves_on(old)));
    lost.into_iter().map(|old| least_loss(old, after)).collect()
}

/// Returns the weakest form of a guarantee that is lost. A store that could spare two replicas, and now none, fails with one down.
fn least_loss(lost: Guarantee, after: &BTreeSet<Guarantee>) -> Guarantee {
    // Any design has the trivial count: one copy of a write, and no spare replica.
    let (guarantee_of, trivial): (fn(u32) -> Guarantee, u32) = match lost {
        Guarantee::SpareReplicas(_) => (Guarantee::SpareReplicas, 0),
        Guarantee::SyncedCopies(_) => (Guarantee::SyncedCopies, 1),
        Guarantee::Copies(_) => (Guarantee::Copies, 1),
        _ => return lost,
    };

    let mut weaker = (trivial..).map(|count| guarantee_of(count + 1)).take_while(|&it| it < lost);
    let first_lost = weaker.find(|&weaker| !after.iter().any(|kept| *kept == weaker || kept.improves_on(weaker)));
    first_lost.unwrap_or(lost)
}

/// Returns the means of a figure, if it is worse by enough to matter and by more than chance.
fn cost(key @ (name, subject): &(&'static str, Subject), pairs: &[[&PriceSheet; 2]]) -> Option<Cost> {
    let mut values = pairs.iter().filter_map(|[_, changed]| changed.figures.get(key));
    let &(concern, unit) = values.find(|(_, quantity)| *quantity != Quantity::Nothing)?;
    let is_harm = concern <= Concern::Answers;

    let number = |sheet: &PriceSheet| match sheet.figures.get(key) {
        Some((_, Quantity::Never)) => Some(f64::INFINITY),
        // A run without answers has no degraded ones.
        Some((Concern::Answers, Quantity::Nothing)) => Some(0.0),
        Some(&(_, quantity)) => Measure::from(quantity).number().map(|(number, _)| number),
        // A run lacks the figure for a harm that never happened in it.
        None => (is_harm || *name == EJECTIONS).then_some(0.0),
    };
    let numbers: Vec<_> = pairs.iter().filter_map(|pair| Some([number(pair[0])?, number(pair[1])?])).collect();
    let [before, after] =
        [0, 1].map(|side| numbers.iter().map(|pair| pair[side]).sum::<f64>() / numbers.len() as f64);

    let is_worse_if_lower = FigureSpec::named(name).is_some_and(|row| row.is_worse_if_lower);
    let [low, high] =
        if is_worse_if_lower { [after, before] } else { [with_further_answers(name, concern, before, pairs), after] };
    let matters = match (unit, concern) {
        // Fewer attempts than operations mean that some operations found no replica.
        _ if *name == "attempts_per_operation" && high <= 1.0 => false,
        (Quantity::Share(_), Concern::Resources | Concern::Detail) => {
            high - low >= COARSE_SHARE && high > low * RESOURCE_FACTOR
        }
        (Quantity::Share(_), _) => high - low >= FINE_SHARE,
        _ if EQUIPMENT.contains(name) || is_harm && is_worse_if_lower => high > low,
        (_, Concern::Resources) => high > low * RESOURCE_FACTOR,
        _ => high > low * FACTOR,
    };
    // A harm that never happened before counts even if only one seed shows it.
    let is_real = is_harm && low == 0.0 || high.is_infinite() || is_beyond_chance(&numbers);

    let [before, after] = [before, after].map(|mean| in_unit(mean, unit));
    let figure = Figure { name, subject: subject.clone(), quantity: before };
    (matters && is_real && before != after).then_some(Cost { before: figure, after, concern })
}

/// Returns the value to which a figure would grow from `before` through the additional answers alone. That much is no price.
fn with_further_answers(figure: &str, concern: Concern, before: f64, pairs: &[[&PriceSheet; 2]]) -> f64 {
    let answers = |sheet: &PriceSheet| match (concern, FigureSpec::named(figure).and_then(|row| row.symptom)) {
        (Concern::Data, Some(FigureSymptom::StaleReads)) => sheet.answered_reads,
        (Concern::Data, _) => sheet.answered_writes,
        _ => sheet.answers(),
    };
    let [old, new] =
        [0, 1].map(|side| pairs.iter().map(|pair| answers(pair[side])).sum::<usize>() as f64 / pairs.len() as f64);

    match figure {
        _ if new <= old => before,
        // An unanswered request has sent messages too, so only its reply is certainly new.
        "messages" => before + new - old,
        _ if old > 0.0 && (concern == Concern::Data || figure == "aborted_transactions") => before * new / old,
        _ => before,
    }
}

/// Whether the mean difference within some pairs is at least twice its standard error. A single pair is taken as it is.
fn is_beyond_chance(pairs: &[[f64; 2]]) -> bool {
    let count = pairs.len() as f64;
    let differences = pairs.iter().map(|[before, after]| after - before);
    let mean = differences.clone().sum::<f64>() / count;
    let squares: f64 = differences.map(|difference| (difference - mean) * (difference - mean)).sum();
    mean * mean * count * (count - 1.0) >= 4.0 * squares
}

/// Converts a mean to the unit of another quantity. A count is rounded up, so that a rare event does not read as none.
fn in_unit(mean: f64, unit: Quantity) -> Quantity {
    match unit {
        _ if mean.is_infinite() => Quantity::Never,
        Quantity::Share(_) => Quantity::Share((mean * 1e9).round() as u64),
        Quantity::Time(_) | Quantity::Never => Quantity::Time(Span::from_nanos(mean.round() as u64)),
        _ => Quantity::Count(mean.ceil() as u64),
    }
}
