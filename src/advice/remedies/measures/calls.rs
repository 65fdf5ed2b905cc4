//! The measures that change how a service is called.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::settings::WholeNumber;

use crate::remedies::change::{Action, kind_of};
use crate::weaknesses::seconds;

use super::call_sites::{CallForm, CallSite, of_services};
use super::draft::{Draft, is_dispensable};
use super::half_done::follows_write;
use super::profile::{Profile, rounded_up};
use super::timeouts::{USUAL_LOOKUP_TIMEOUT, fitted_timeout, leads_to, shorten_timeouts};

const OPEN_FOR: Span = Span::from_secs(5);

/// The number of workers from which a bulkhead takes its share, if its caller has little load and no limit.
const USUAL_WORKERS: u64 = 40;

pub(super) fn add_fencing(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites.iter().filter(|site| site.is_under_lock && site.form == CallForm::Step) {
        if draft.service(&site.callee).is_some_and(|callee| callee.is_store) {
            draft.set(&site.own, "fencing", true);
        }
    }
}

pub(super) fn stop_resending(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        let guards = ["retry", "hedge"].into_iter().flat_map(|kind| draft.guards_on(site, kind));
        let mut settings: Vec<_> = guards.map(|(holder, guard)| (holder, format!("{guard}/resend_writes"))).collect();
        settings.push((&site.own, "resend_writes".to_owned()));

        for (holder, path) in settings {
            if draft.get(holder, &path) == true {
                draft.set(holder, &path, false);
            }
        }
    }
}

pub(super) fn add_retries(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        let retries_itself = site.form == CallForm::Client && !draft.has(&site.own, "guards");
        let mut path = draft.sites.iter().filter(|it| {
            it.own.pointer == site.own.pointer || leads_to(draft, it, site) || leads_to(draft, site, it)
        });

        // The attempts of several layers would multiply.
        if !retries_itself && !is_dispensable(draft, site) && path.all(|it| draft.guards_on(it, "retry").is_empty()) {
            draft.add_guard(&site.own, json!({ "retry": { "attempts": 3, "budget": "20%" } }));
        }
    }
}

/// A batch job has time to wait, and loses each item that it does not send again.
pub(super) fn let_jobs_persist(draft: &mut Draft, sites: &[CallSite], profile: &Profile) {
    for site in sites {
        let client = &site.own;
        if !draft.has(client, "arrivals/batch") {
            continue;
        }

        // The default backoff reaches its longest wait after six attempts, and then allows two a second.
        let attempts = (6 + 2 * draft.span(client, "timeout").map_or(1, |it| seconds(it) as u64)).min(100);
        draft.write_out_retries(site);
        if let Some(retry) = draft.guards(client, "retry").first() {
            draft.raise(client, &format!("{retry}/attempts"), attempts);
            draft.set(client, &format!("{retry}/resend_writes"), true);
        } else {
            draft.add_guard(client, json!({ "retry": { "attempts": attempts, "resend_writes": true } }));
        }

        if let Some(timeout) = fitted_timeout(draft, site, profile, true)
            && draft.guards(client, "timeout").is_empty()
        {
            draft.add_guard(client, json!({ "timeout": timeout.to_string() }));
        }
    }
}

/// A bulkhead refuses calls as soon as its callee is slow, so it is as large as its purpose allows. Steps that cannot share one divide it.
pub(super) fn add_bulkheads(draft: &mut Draft, sites: &[CallSite], profile: &Profile, percent: u64, is_shared: bool) {
    for site in of_services(sites) {
        let caller = &site.own.owner;
        if follows_write(draft, site) {
            continue;
        }

        let steps = draft.calls_to(&site.callee, Some(caller));
        let siblings = steps.iter().filter(|step| !follows_write(draft, step)).count();
        let dependency =
            if is_shared && siblings > 1 && siblings == steps.len() { draft.dependency_of(site) } else { None };
        let covered = CallSite {
            sent_endpoint: if dependency.is_some() { None } else { site.sent_endpoint.clone() },
            ..site.clone()
        };
        let Some(needed) = profile.of_site(&covered).map(|usual| usual.places(profile.running(caller))) else {
            continue;
        };

        let workers = draft.get(&draft.kind(caller), "max_concurrent").as_count();
        let limit = if is_shared { workers } else { workers.into_iter().chain(shared_limit(draft, site)).min() };
        let parts = if is_shared && dependency.is_none() { siblings as u64 } else { 1 };
        let size = needed.max(limit.unwrap_or(USUAL_WORKERS.max(4 * needed)) * percent / 100 / parts);

        // With less than a fifth of the workers or connections left, the caller needs more of them.
        if limit.is_some_and(|limit| 5 * size > 4 * limit) {
            continue;
        }

        let holder = dependency.as_ref().unwrap_or(&site.own);
        match draft.guards(holder, "bulkhead").first().map(|guard| format!("{guard}/max_concurrent")) {
            Some(path) if draft.get(holder, &path).as_count() > Some(size) => draft.set(holder, &path, size),
            Some(_) => {}
            None => draft.add_guard(holder, json!({ "bulkhead": { "max_concurrent": size } })),
        }
    }
}

fn shared_limit(draft: &Draft, site: &CallSite) -> Option<u64> {
    let shared = site.shared.as_ref()?;
    let bulkheads = draft.guards(shared, "bulkhead").into_iter().map(|guard| format!("{guard}/max_concurrent"));
    bulkheads.chain(["pool".to_owned()]).filter_map(|path| draft.get(shared, &path).as_count()).min()
}

pub(super) fn add_breakers(draft: &mut Draft, sites: &[CallSite], profile: &Profile) {
    for site in of_services(sites) {
        let tail =
            if is_dispensable(draft, site) { profile.of_site(site).and_then(|usual| usual.tail()) } else { None };
        let slow_after = tail.map(|tail| rounded_up(tail).max(USUAL_LOOKUP_TIMEOUT).to_string());

        match (draft.guards_on(site, "circuit_breaker").first(), slow_after) {
            (None, _) if follows_write(draft, site) => {}
            (None, slow_after) => {
                let mut breaker = json!({ "window": 20, "min_calls": 10, "open_for": OPEN_FOR.to_string() });
                if let Some(time) = slow_after
                    && draft.guards_on(site, "timeout").is_empty()
                {
                    breaker["slow_after"] = time.into();
                }
                draft.add_guard(&site.own, json!({ "circuit_breaker": breaker }));
            }
            (Some((holder, guard)), Some(time)) => draft.set(holder, &format!("{guard}/slow_after"), time),
            (Some(_), None) => {}
        }
    }
}

pub(super) fn close_breakers_sooner(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        for (holder, guard) in draft.guards_on(site, "circuit_breaker") {
            draft.shorten(holder, &format!("{guard}/open_for"), OPEN_FOR);
        }
    }
}

pub(super) fn split_breakers(draft: &mut Draft, sites: &[CallSite]) {
    const BREAKER: &str = "circuit_breaker";

    for steps in sites.chunk_by(|one, other| one.own.owner == other.own.owner).filter(|steps| steps.len() > 1) {
        let Some(shared) = &steps[0].shared else { continue };
        let removed = draft
            .remove_from(shared, "guards", Action::Remove(BREAKER.to_owned()), |guard| kind_of(guard) == BREAKER);
        let Some(breaker) = removed.first() else { continue };

        for step in steps {
            if draft.guards(&step.own, BREAKER).is_empty() {
                draft.add_guard(&step.own, breaker.clone());
            }
        }
    }
}

pub(super) fn add_budgets(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        if draft.get(&site.own, "attempts").as_count() > Some(1) {
            draft.write_out_retries(site);
        }
        for (holder, guard) in draft.guards_on(site, "retry") {
            let path = format!("{guard}/budget");
            if !draft.has(holder, &path) {
                draft.set(holder, &path, json!({ "share": "10%", "at_least": 2 }));
            }
        }
    }
}

pub(super) fn make_optional(draft: &mut Draft, sites: &[CallSite], profile: &Profile) {
    for site in sites {
        if draft.get(&site.own, "as") == "read" && !is_dispensable(draft, site) {
            draft.set(&site.own, "optional", true);
            shorten_timeouts(draft, std::slice::from_ref(site), profile, false);
        }
    }
}

pub(super) fn make_parallel(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        let times = draft.get(&site.own, "times");
        if let Some(most) = times.get("to").or(Some(times)).and_then(Value::as_count) {
            draft.set(&site.own, "at_once", most);
        }
    }
}

pub(super) fn add_quotas(draft: &mut Draft, sites: &[CallSite], profile: &Profile, percent: u64) {
    for site in sites.iter().filter(|site| site.form == CallForm::Client) {
        let Some(usual) = profile.of_site(site) else { continue };
        let rate = (percent as f64 / 100.0 * usual.per_second).ceil() as u64;

        draft.write_out_retries(site);
        draft.add_guard(
            &site.own,
            json!({ "rate_limit": { "rate": format!("{rate}/s"), "burst": (2 * rate).max(10) } }),
        );
    }
}
