//! The measures that change how callers choose a replica.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::settings::design::Replication;

use super::call_sites::{CallForm, CallSite, Holder};
use super::draft::Draft;

/// `least_request` always comes with outlier detection, because a replica that fails fast would attract the traffic.
pub(super) fn avoid_bad_replicas(draft: &mut Draft, sites: &[CallSite], prefers_idle: bool) {
    for site in sites.iter().filter(|site| matches!(site.form, CallForm::Client | CallForm::Step | CallForm::Fill)) {
        let has_choice = draft.service(&site.callee).is_some_and(|callee| match callee.replication {
            Replication::Peers => true,
            Replication::Primary { .. } => draft.get(&site.own, "reads").as_str().is_some_and(|it| it != "primary"),
            Replication::Lone => callee.scale_time.is_some(),
            Replication::Elected => false,
        });
        if !has_choice {
            continue;
        }

        draft.write_out_retries(site);
        let holder = &draft.dependency_of(site).unwrap_or_else(|| site.own.clone());
        let balance = draft.get(holder, "balance");
        let rule = balance.get("by").unwrap_or(balance);
        let has_settings = balance["by"].is_object();
        if prefers_idle && !has_settings && matches!(rule.as_str(), None | Some("round_robin" | "random")) {
            draft.set(holder, "balance/by", "least_request");
        }
        if !draft.has(holder, "balance/outlier_detection") {
            draft.set(holder, "balance/outlier_detection", json!({}));
        }
    }
}

fn balancer_of(site: &CallSite) -> &Holder {
    site.shared.as_ref().unwrap_or(&site.own)
}

/// Each return of a bad replica costs every caller a few requests, which is a large share of a light load.
pub(super) fn eject_for_longer(draft: &mut Draft, sites: &[CallSite]) {
    for site in sites {
        draft.lengthen(balancer_of(site), "balance/outlier_detection/ejected_for", Span::from_secs(120));
    }
}

/// A failure that all replicas share must not leave the caller without any.
pub(super) fn eject_cautiously(draft: &mut Draft, sites: &[CallSite]) {
    for holder in sites.iter().map(balancer_of) {
        let path = "balance/outlier_detection/max_ejected";
        if draft.share(holder, path) > Some(0.5) {
            draft.set(holder, path, if draft.get(holder, path).is_string() { json!("50%") } else { json!(0.5) });
        }
    }
}

pub(super) fn count_errors(draft: &mut Draft, sites: &[CallSite]) {
    for holder in sites.iter().map(balancer_of) {
        if draft.has(holder, "balance/outlier_detection") && draft.get(holder, "balance/pass_errors") != "none" {
            draft.set(holder, "balance/pass_errors", Value::Null);
        }
    }
}
