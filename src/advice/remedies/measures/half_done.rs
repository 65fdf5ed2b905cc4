//! The calls whose failure would leave a request half done.

use super::call_sites::CallSite;
use super::draft::{Draft, is_dispensable};

/// Whether a request makes this call after it has written to an external service, or to one of several stores that have to agree.
pub(super) fn follows_write(draft: &Draft, site: &CallSite) -> bool {
    let facts = &draft.facts;
    let endpoint = site.own.endpoint.as_deref();

    let checks = facts.expectations.iter().map(|it| &it.written).chain(&facts.implied_checks);
    let comparisons =
        checks.filter_map(|it| it.get("agree")).filter(|it| may_be_same(it["endpoint"].as_str(), endpoint));
    let stores = comparisons
        .filter_map(|it| it["stores"].as_array())
        .flatten()
        .filter_map(|name| draft.service(name.as_str()?));
    let leading: Vec<_> = stores
        .flat_map(|it| it.upstream.iter().map(|&index| &facts.services[index].name).chain([&it.name]))
        .collect();

    follows_external_write(draft, site) || earlier_writes(draft, site).any(|it| leading.contains(&&it.callee))
}

/// Whether it follows a write such as a payment. No check of data would notice that the rest of the request is missing.
pub(super) fn follows_external_write(draft: &Draft, site: &CallSite) -> bool {
    earlier_writes(draft, site).filter_map(|it| draft.service(&it.callee)).any(|it| it.is_external && it.gets_writes)
}

/// Returns the calls that may have written before this one; none if the request can do without this one.
fn earlier_writes<'a>(draft: &'a Draft, site: &'a CallSite) -> impl Iterator<Item = &'a CallSite> {
    let earlier = draft.sites.iter().take_while(|it| it.own.pointer != site.own.pointer);
    earlier.filter(move |it| {
        !is_dispensable(draft, site)
            && it.own.owner == site.own.owner
            && may_be_same(it.own.endpoint.as_deref(), site.own.endpoint.as_deref())
            && draft.get(&it.own, "as") != "read"
    })
}

fn may_be_same(one: Option<&str>, other: Option<&str>) -> bool {
    one.zip(other).is_none_or(|(one, other)| one == other)
}
