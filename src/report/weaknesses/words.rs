//! The sentences of a review.

use std::collections::BTreeSet;

use crate::findings::Printer;
use partita_advice::weaknesses::{
    Answer, Basis, Doubt, Experiment, Harm, Level, Mechanism, Mode, Obstacle, Place, Purpose, Question, Remark,
    Review, Scope, ShareGoal, SlowTimer, Strength, Tally, Target, Weakness,
};
use partita_check::finding::{Finding, Measure, Text};
use partita_check::{Phase, by_number, counted};
use partita_kernel::Span;
use partita_scenario::settings::design::FlowSelector;

/// A finding shows this many sentences of its cause, and `partita why` the rest.
const CAUSE_SENTENCES: usize = 2;

pub(super) const fn question(question: Question) -> &'static str {
    match question {
        Question::Health => "Does it hold under its own faults?",
        Question::Data => "Is acknowledged work kept, and done once?",
        Question::Recovery => "Does the harm end with its cause?",
        Question::Isolation => "Does the harm stay as small as its cause?",
        Question::Redundancy => "Can it lose one machine or zone?",
    }
}

/// Returns the questions that a report answers, with their labels. A file with faults of its own has a fifth one.
pub(crate) fn asked_questions(review: &Review) -> impl Iterator<Item = (Question, &'static str)> {
    let has_own_faults = review.experiments.iter().any(|report| report.experiment.mode == Mode::OwnFaults);
    let usual = Question::ALL.into_iter().map(|question| (question, question.name()));
    usual.chain(has_own_faults.then_some((Question::Health, "own faults")))
}

/// Returns the heading of a mode's column in the matrix.
pub(super) const fn mode(mode: Mode) -> &'static str {
    match mode {
        Mode::Hang => "hangs",
        Mode::Down | Mode::ZoneDown => "down",
        Mode::Blip => "briefly down",
        Mode::PowerLoss => "loses power",
        Mode::Empty => "restarts empty",
        Mode::ReplicaDown => "one replica down",
        Mode::Surge => "surge",
        Mode::Slow => "slow",
        Mode::Stall => "stalls",
        Mode::Resets => "resets calls",
        Mode::HalfOpen => "calls get stuck",
        Mode::ShardHang => "one shard hangs",
        Mode::ReplicaHang => "one replica hangs",
        Mode::ReplicaCut => "one replica cut off",
        Mode::ReplicaErrors => "one replica fails",
        Mode::ReplicaFlaky => "one replica flaky",
        Mode::ReplicaSlow => "one replica slow",
        Mode::ReplicaLag => "one replica lags",
        Mode::FollowerDown => "follower down",
        Mode::FollowerHang => "follower hangs",
        Mode::FollowerCut => "follower cut off",
        Mode::CrashLoop => "crash loop",
        Mode::Pauses => "pauses",
        Mode::LongOutage => "long outage",
        Mode::Cut | Mode::ZoneCut => "cut off",
        Mode::Lag => "lags",
        Mode::Growth => "growth",
        Mode::Spike => "spike",
        Mode::Hunt => "hunt",
        Mode::OwnFaults => "own faults",
        Mode::SlowEndpoint => "one endpoint slow",
        Mode::AimedSurge => "exhausts a limit",
        Mode::BadMessage => "one bad message",
        Mode::ShardJobs => "jobs of a shard",
    }
}

fn list(items: impl IntoIterator<Item = String>) -> String {
    Text::list(items, 6).to_string()
}

fn quoted(names: &[String]) -> String {
    list(names.iter().map(|name| format!("\"{name}\"")))
}

/// Prints a share in whole percent, or with a decimal near 0 and 100.
fn percent(share: f64) -> String {
    match 100.0 * share {
        0.0 => "0%".to_owned(),
        100.0 => "100%".to_owned(),
        ..0.1 => "less than 0.1%".to_owned(),
        value @ (..10.0 | 99.0..100.0) => format!("{}%", ((10.0 * value).round() / 10.0).min(99.9)),
        value => format!("{value:.0}%"),
    }
}

/// Describes a fault as a clause, such as `"db" hangs`.
pub(super) fn fault(experiment: &Experiment) -> String {
    let part = &experiment.part;
    let subject = match &experiment.target {
        Target::Except(spared) => {
            format!("the zone \"{part}\" (except for {})", list(spared.clone()))
        }
        _ if experiment.place == Place::Zone => format!("the zone \"{part}\""),
        Target::Replica(number) => format!("{part}-{number}"),
        Target::Leader { shard: None } => format!("the leader of \"{part}\""),
        Target::Leader { shard: Some(shard) } => format!("the leader of shard {shard} of \"{part}\""),
        Target::Shard(shard) => format!("shard {shard} of \"{part}\""),
        Target::Endpoint(name) => format!("the endpoint \"{name}\" of \"{part}\""),
        Target::Whole | Target::Clients(_) => format!("\"{part}\""),
    };
    let strength = match experiment.strength {
        Strength::Full => String::new(),
        Strength::Time(time) => time.to_string(),
        Strength::Factor(factor) => factor.to_string(),
    };

    match experiment.mode {
        Mode::Hang | Mode::ShardHang | Mode::ShardJobs | Mode::ReplicaHang => format!("{subject} hangs"),
        Mode::Down | Mode::Blip | Mode::ReplicaDown | Mode::ZoneDown | Mode::LongOutage => {
            format!("{subject} is down")
        }
        Mode::PowerLoss => format!("{subject} is without power"),
        Mode::Empty => format!("{subject} restarts empty"),
        Mode::Slow | Mode::Lag | Mode::ReplicaLag | Mode::SlowEndpoint => {
            format!("{subject} answers {strength} later than usual")
        }
        Mode::Stall => format!("{subject} passes its probes but stops answering"),
        Mode::Cut => format!("no call reaches {subject}"),
        Mode::Resets => format!("a fifth of the calls to {subject} are reset"),
        Mode::HalfOpen => format!("the connections to {subject} die unnoticed"),
        Mode::ReplicaCut => format!("{subject} is cut off from its peers"),
        Mode::ReplicaErrors => format!("{subject} answers with errors"),
        Mode::ReplicaFlaky => format!("{subject} fails a fifth of its requests"),
        Mode::ReplicaSlow => format!("{subject} is {strength} times slower"),
        Mode::FollowerDown => format!("the follower {subject} is down"),
        Mode::FollowerHang => format!("the follower {subject} hangs"),
        Mode::FollowerCut => format!("the follower {subject} is cut off from its peers"),
        Mode::CrashLoop => format!("{subject} keeps crashing"),
        Mode::Pauses => format!("{subject} has pauses of {strength}"),
        Mode::ZoneCut => format!("{subject} is cut off"),
        Mode::Surge | Mode::AimedSurge if experiment.place != Place::Load => {
            format!("the load of {subject} is {strength} times as high")
        }
        Mode::Surge | Mode::AimedSurge | Mode::Growth | Mode::Spike => {
            format!("the load is {strength} times as high")
        }
        Mode::BadMessage => format!("one message always fails at {subject}"),
        Mode::Hunt => "a hunt combines random faults".to_owned(),
        Mode::OwnFaults => "the file's own faults occur".to_owned(),
    }
}

/// Describes a fault with its length, unless it stays on.
pub(crate) fn trigger(experiment: &Experiment, stays: bool) -> String {
    if stays
        || experiment.mode == Mode::Empty
        || experiment.mode.has_bad_requests()
        || experiment.place == Place::Design
    {
        fault(experiment)
    } else {
        format!("{} for {}", fault(experiment), experiment.length)
    }
}

/// Names some requests, such as `the reads of "users"`.
pub(crate) fn requests(scope: &Scope) -> String {
    let noun = match &scope.selector {
        FlowSelector::All => "requests".to_owned(),
        FlowSelector::Endpoint(name, _) => format!("\"{name}\" requests"),
        FlowSelector::Reads => "reads".to_owned(),
        FlowSelector::Writes => "writes".to_owned(),
    };
    scope.client.as_ref().map_or_else(|| format!("all {noun}"), |client| format!("the {noun} of \"{client}\""))
}

/// Returns the short name of a flow, such as `users/checkout`.
pub(super) fn flow(review: &Review, index: usize) -> String {
    let scope = Scope::of_flow(&review.facts, index);
    scope.client.as_deref().into_iter().chain(scope.endpoint()).collect::<Vec<_>>().join("/")
}

/// Describes a finding in one or two sentences: the fault and the harm.
pub(crate) fn description(review: &Review, finding: &Weakness) -> String {
    let condition = match review.trigger_of(finding) {
        None => "Without any fault".to_owned(),
        Some(it) if finding.id.mechanism == Mechanism::Single && it.target == Target::Whole => {
            format!("If the only machine of \"{}\" is down", it.part)
        }
        Some(it) => {
            format!("If {}", trigger(it, finding.fault_stays || finding.id.mechanism == Mechanism::Transition))
        }
    };

    let when = judged_time(finding);
    let harm = match &finding.harm {
        Harm::Requests { goal, tally, window } => harm_to_requests(review, finding, (goal, *tally, *window), &when),
        Harm::Check { finding: check, purpose: Purpose::Backlog(_) }
            if finding.id.mechanism == Mechanism::Message =>
        {
            format!(
                "the later messages with its key still wait behind it after {}; their backlog grows to {}.",
                finding.wait,
                Printer::short(check).measured()
            )
        }
        Harm::NoGuarantee { check, store } => {
            let store = &review.facts.services[*store].name;
            return format!(
                "The settings of \"{store}\" do not guarantee `{check}`, although no run of this review has refuted it."
            );
        }
        Harm::Check { finding, purpose } => refuted_check(review, finding, *purpose, &when),
        Harm::DeadLetters { count } => {
            format!(
                "{} {} in a dead-letter queue.",
                counted(*count, "message"),
                by_number(*count, "ends up", "end up")
            )
        }
        Harm::Transition { outage, budget, timer } => {
            let share = budget.map(|budget| percent(outage.as_nanos() as f64 / budget.as_nanos() as f64));
            let share = share.map(|share| format!(", which is {share} of a month's error budget"));
            let timer = timer.map(|timer| slow_timer(&finding.id.part, timer)).unwrap_or_default();
            format!(
                "the design recovers after the equivalent of {outage} of full outage{}.{timer}",
                share.unwrap_or_default()
            )
        }
    };

    let is_backlog = matches!(finding.harm, Harm::Check { purpose: Purpose::Backlog(_), .. });
    if is_backlog && review.trigger_of(finding).is_none() {
        return format!(
            "{condition}, {harm} A review keeps each rate going, so write a burst as a `schedule` that ends."
        );
    }

    let lasts = match finding.lasts {
        Some((time, true)) => format!(" Recovery takes {time}."),
        Some((time, false)) => format!(" There is no recovery in {time}."),
        None => String::new(),
    };
    let episode = finding
        .episode
        .as_ref()
        .map(|time| format!(" The harm lasts for {}, and ends {} into the fault.", time.end - time.start, time.end));
    format!("{condition}, {harm}{lasts}{}", episode.unwrap_or_default())
}

/// Names the timer behind a long transition, with a leading space.
fn slow_timer(service: &str, timer: SlowTimer) -> String {
    let reason = match timer {
        SlowTimer::Failover(time) => format!("The failover of \"{service}\" takes up to {time}"),
        SlowTimer::Probe(time) => format!("The probes of \"{service}\" take up to {time} to act"),
        SlowTimer::Call(time) => format!("The calls to \"{service}\" wait for their timeout of up to {time}"),
    };
    format!(" {reason}. If that is too long, state a limit as `during.within`.")
}

/// Says when the harm was measured, with a leading space. It is empty where the time does not matter.
fn judged_time(finding: &Weakness) -> String {
    let wait = finding.wait;
    let time = match finding.harm {
        Harm::Requests { window, .. } => format!("between {wait} and {}", wait + window),
        _ => wait.to_string(),
    };

    match (finding.id.question, finding.id.mechanism) {
        (Question::Recovery, _) => format!(" {time} after its end"),
        (_, Mechanism::Transition) => " before the design has recovered".to_owned(),
        (Question::Isolation, _) if finding.episode.is_some() => format!(" {time} later"),
        (_, Mechanism::Single) => String::new(),
        (Question::Redundancy, _) if finding.curve.judged.is_some() && !wait.is_zero() => format!(" {time} later"),
        _ => String::new(),
    }
}

fn harm_to_requests(
    review: &Review,
    finding: &Weakness,
    (goal, tally, window): (&ShareGoal, Tally, Span),
    when: &str,
) -> String {
    let who = requests(&goal.scope);
    if let Basis::Throughput(usual) = goal.basis {
        let now = (tally.due - tally.failed) as f64 * 1e9 / window.as_nanos() as f64;
        let digits = usize::from(usual < 10.0);
        return format!("the answers to {who} fall from {usual:.digits$} to {now:.digits$} a second.");
    }

    let suffer = match goal.latency {
        Some(limit) if tally.failed == 0 => format!("take longer than {limit}"),
        Some(limit) if tally.late > 0 => format!("fail or take longer than {limit}"),
        _ => "fail".to_owned(),
    };
    let still = if when.is_empty() || finding.episode.is_some() { "" } else { "still " };

    let flows = || goal.scope.flows.iter().map(|&index| &review.facts.flows[index]);
    let faulty = review
        .trigger_of(finding)
        .and_then(Experiment::service)
        .filter(|_| finding.id.question == Question::Isolation);
    let although = match (goal.basis, faulty) {
        (Basis::FairShare(share), _) => {
            format!(", although only about {} would normally meet the fault", percent(share))
        }
        _ if finding.id.mechanism == Mechanism::Endpoint => ", although they never call that endpoint".to_owned(),
        (_, Some(service)) if flows().all(|flow| !flow.reaches.contains(&service)) => {
            ", although they never call it".to_owned()
        }
        (_, Some(service)) if flows().all(|flow| !flow.needs.contains(&service)) => {
            ", although they can do without it".to_owned()
        }
        _ if percent(tally.bad_share()) == percent(goal.allowed) => ", which is just above the limit".to_owned(),
        _ if tally.bad_share() < goal.allowed + 0.1 => format!("; the limit is {}", percent(goal.allowed)),
        _ => String::new(),
    };
    format!("{} of {who} {still}{suffer}{when}{although}.", percent(tally.bad_share()))
}

fn refuted_check(review: &Review, finding: &Finding, purpose: Purpose, when: &str) -> String {
    let printer = Printer::short(finding);
    let name = |service: usize| &review.facts.services[service].name;
    match purpose {
        // A check that waits for stuck calls has counted those, and no messages.
        Purpose::Backlog(service) if finding.measured.is_none() => {
            format!("the backlog of \"{}\" remains{when}: {}.", name(service), printer.observed())
        }
        Purpose::Backlog(service) => {
            format!("\"{}\" has a backlog of {} messages{when}.", name(service), printer.measured())
        }
        Purpose::NoKills(service) => {
            format!("the liveness probe of \"{}\" kills processes that have no fault themselves.", name(service))
        }
        Purpose::SomeReady(service) => {
            format!("the probes of \"{}\" take all its replicas out of service.", name(service))
        }
        Purpose::Stated | Purpose::Implied => {
            let subject = finding.subject.name.as_ref().map(|name| format!(" of \"{name}\"")).unwrap_or_default();
            let verdict = if finding.is_refuted() { "refuted" } else { "inconclusive" };
            let has_limit = finding.limit.is_some_and(|limit| limit.bound != Measure::Count(0));
            let is_rule = finding.states_expected || !has_limit || !finding.is_refuted();

            // An expectation under `during` states its own time.
            let when = if finding.phase == Phase::During { "" } else { when };
            let expected = if is_rule { String::new() } else { format!("; expected {}", printer.expected()) };
            format!("`{}`{subject} is {verdict}{when}: {}{expected}.", finding.check, printer.observed())
        }
    }
}

/// Returns the first sentences of the cause of a finding.
pub(crate) fn cause(finding: &Weakness) -> Option<String> {
    printed_cause(finding, |printer| printer)
}

/// Returns the cause without ids and with fewer digits, for a page.
pub(crate) fn plain_cause(finding: &Weakness) -> Option<String> {
    printed_cause(finding, |printer| printer.plain())
}

fn printed_cause(finding: &Weakness, style: fn(Printer<'_>) -> Printer<'_>) -> Option<String> {
    let explained = finding.explained.as_ref()?;
    let (text, count) = match explained.account() {
        Some(account) => (account, CAUSE_SENTENCES),
        // Here the causes come last, and refer to what the checker says before them.
        None => (explained.explanation_text(), 4 * CAUSE_SENTENCES),
    };

    let sentences = style(Printer::short(&explained.finding).without_asides()).sentences(&text);
    let first: String = sentences.into_iter().take(count).collect();
    Some(first.trim_end().to_owned()).filter(|first| !first.is_empty())
}

pub(crate) fn doubt(doubt: &Doubt) -> String {
    match doubt {
        Doubt::Undecided => "The check could not decide; a run of the scenario says why.".to_owned(),
        Doubt::NotRefuted => "A second run with the ordinary checks did not confirm this.".to_owned(),
        Doubt::FailsWithoutFault => "Without the fault, the scenario fails too, or nearly does.".to_owned(),
        Doubt::FailsFromColdStart => "The file also fails with its faults muted. This run starts exactly as the file says, so it may need a `warm_up` or a `scale.initial`.".to_owned(),
        Doubt::OnlyThisSeed => "Other seeds did not show this, so it is rare or close to the limit.".to_owned(),
        Doubt::Obstacle(it) => format!("This is not confirmed: {}.", obstacle(it)),
    }
}

/// Says in a clause why a run has no result.
pub(super) fn obstacle(obstacle: &Obstacle) -> String {
    match obstacle {
        Obstacle::Budget => "the budget of events is too small".to_owned(),
        Obstacle::Interrupted => "the search was interrupted".to_owned(),
        Obstacle::NoRequests => "no client sends requests".to_owned(),
        Obstacle::NoEffect => "the fault touched nothing".to_owned(),
        Obstacle::Needless => "other experiments have already refuted what it would judge".to_owned(),
        Obstacle::Undecided => "its checks were inconclusive".to_owned(),
        Obstacle::Incomplete(finding) => Printer::short(finding).observed(),
        Obstacle::Invalid(problem) => format!("the scenario cannot run: {problem}"),
    }
}

pub(super) fn remark(review: &Review, remark: &Remark) -> String {
    match remark {
        Remark::NoControl(it @ Obstacle::Incomplete(_)) => format!(
            "Nothing was tested, because the run without a fault did not end: {}. A large design needs lower rates, a shorter \
             warm-up, or higher `limits` and --events.",
            obstacle(it)
        ),
        Remark::NoControl(it) => format!("Nothing was tested, because {}.", obstacle(it)),
        Remark::FaultsLeftOut => "The file's own faults were left out.".to_owned(),
        Remark::GeneratedFaultsLeftOut => "The file's generated faults were left out.".to_owned(),
        Remark::Settled(services) => {
            let sizes = services.iter().map(|(name, size)| format!("{} of \"{name}\"", counted(*size, "replica")));
            format!("The review set `scale.initial` to the size that the load needs: {}.", list(sizes))
        }
        Remark::UsualMaxPoll(services) => format!("No fault behind {} lasted for the default `max_poll`.", quoted(services)),
        Remark::UnawaitedScaleIn { service, after, min } => format!(
            "No outage outlasted the `stabilize_down` of \"{service}\". If one behind it lasts for more than {after}, it may shrink to {} \
             just before its work returns.",
            counted(*min, "replica")
        ),
        Remark::Buffer { queue, lasts } => {
            format!("No outage filled \"{queue}\". It refuses messages if its workers stand still for about {lasts}.")
        }
        Remark::NoObjectives => "The file states no availability or latency under `always` or `during`, so 5% of bad requests is the limit.".to_owned(),
        Remark::Capped => "Recovery, and faults that do far more harm than your objectives allow, were judged by 99% and p95, which takes shorter runs.".to_owned(),
        Remark::SetAside(checks) => {
            let names = list(checks.iter().map(|check| format!("`{check}`")));
            format!("Not judged, because the run without a fault does not show that it holds: {names}.")
        }
        Remark::Idle(services) => format!("Not tested, because no request reaches it: {}.", quoted(services)),
        Remark::RareFlows(flows) => {
            format!("Not judged by themselves, because too few of their requests meet the faults: {}.", list(flows.iter().map(|&it| flow(review, it))))
        }
        Remark::LongTimers(services, wait) => {
            format!("No fault waited for the timers beyond {wait} of {} or its callers.", quoted(services))
        }
        Remark::NoEffect(count) => format!("{} tested nothing, because no call or work met the fault.", counted(*count, "experiment")),
        Remark::Schedule { stays_at_peak: true } => "Each schedule or log of arrivals was held at its peak.".to_owned(),
        Remark::Schedule { stays_at_peak: false } => "The design cannot carry the peak of its schedule or log for long, so faults were partly judged at a lower load.".to_owned(),
        Remark::UntracedCalls(programs) => format!(
            "Partita does not see which request causes a call of {}, so it did not test whether one bad replica behind it harms more \
             than its share.",
            quoted(programs)
        ),
        Remark::Processes => "More load was not tested, because real processes compute in no simulated time. Nor were combinations of faults, which `hunt` tries.".to_owned(),
        Remark::NoSurge => "More load was not tested, because no client has a rate of arrivals.".to_owned(),
    }
}

/// Says in one sentence which outages harm the requests that need the service.
pub(super) fn expected_outages(review: &Review) -> Option<String> {
    let outages = review.experiments.iter().filter(|report| report.experiment.mode == Mode::Down);
    let harmful = outages.filter(|report| {
        let needs_it = |&flow: &usize| {
            report.experiment.service().is_some_and(|it| review.facts.flows[flow].needs.contains(&it))
        };
        report.harmed.iter().any(needs_it)
    });

    let names: BTreeSet<_> = harmful.filter_map(|report| report.experiment.service()).collect();
    let names: Vec<_> = names.into_iter().map(|index| review.facts.services[index].name.clone()).collect();
    (!names.is_empty())
        .then(|| format!("As expected, requests suffer while a service that they need is down: {}.", quoted(&names)))
}

pub(crate) fn weaknesses(count: usize) -> String {
    format!("{count} {}", by_number(count, "weakness", "weaknesses"))
}

/// Says in a few words what an answer rests on.
pub(super) fn summary(review: &Review, question: Question) -> String {
    let findings = |level| review.findings.iter().filter(move |it| it.id.question == question && it.level == level);
    let tested = || review.experiments.iter().filter(|report| report.questions.contains(&question));
    let experiments = tested().filter(|report| report.hunted.is_none()).count();
    let hunt = tested()
        .find_map(|report| report.hunted)
        .map(|(runs, inconclusive)| format!(" and {} of a hunt", counted(runs - inconclusive, "run")));
    let missing = review.experiments.iter().filter(|report| report.is_missing()).count();

    match review.answer(question) {
        Answer::No => {
            let own: Vec<_> = findings(Level::Weakness).filter(|it| it.merged_into.is_none()).collect();
            let cause = findings(Level::Weakness).find_map(|it| it.merged_into.as_ref()).filter(|_| own.is_empty());
            match (cause, own.iter().filter(|it| it.is_accepted).count()) {
                (Some(cause), _) => format!("together with {cause}"),
                (None, 0) => weaknesses(own.len()),
                (None, accepted) => format!("{}, {accepted} accepted", weaknesses(own.len())),
            }
        }
        Answer::Unclear if findings(Level::Unclear).next().is_none() => {
            format!("no weakness so far, with {} missing", counted(missing, "experiment"))
        }
        Answer::Unclear => format!("{} could not be confirmed", counted(findings(Level::Unclear).count(), "finding")),
        Answer::Yes if question == Question::Health => "the hypothesis held under them".to_owned(),
        Answer::Partly => "there is harm that does not fail the review; see the notes".to_owned(),
        Answer::Yes => format!(
            "{} in {}{}",
            passed(question),
            counted(experiments, "experiment"),
            hunt.unwrap_or_else(|| longest_transition(review, question))
        ),
        Answer::NotTested => not_tested(review, question, missing).to_owned(),
    }
}

const fn passed(question: Question) -> &'static str {
    match question {
        Question::Health | Question::Data => "the checks of data held",
        Question::Recovery => "it recovered in time",
        Question::Isolation => "no harm spread",
        Question::Redundancy => "it met its objectives",
    }
}

fn longest_transition(review: &Review, question: Question) -> String {
    let transitions = review.findings.iter().filter_map(|finding| match finding.harm {
        Harm::Transition { outage, .. } if finding.id.question == question => Some(outage),
        _ => None,
    });
    transitions.max().map(|outage| format!(", after up to {outage} of outage")).unwrap_or_default()
}

fn not_tested(review: &Review, question: Question, missing: usize) -> &'static str {
    match question {
        _ if review.findings.iter().any(|finding| finding.id.mechanism == Mechanism::NoFault) => {
            "the design fails without any fault"
        }
        Question::Health => "their run has no result",
        _ if review.experiments.is_empty() || missing > 0 => "no experiment for it was made",
        Question::Data => "no check of data applies to these requests",
        Question::Recovery => "no load goes on after a fault",
        Question::Isolation | Question::Redundancy => "no experiment has requests by which to judge it",
    }
}
