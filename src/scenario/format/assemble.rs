//! Assembly of a scenario from the parts of a file, including name resolution.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use partita_host::{Link, NodeId, ZoneId};
use partita_kernel::{Gather, Time};
use partita_load::Workload;

use crate::format::controls::WrittenControls;
use crate::format::grid::WrittenGrid;
use crate::format::layout::Layout;
use crate::format::network::{LinkChanges, NetworkSpec};
use crate::format::synonyms::problems_with_synonyms;
use crate::format::written::{WrittenFile, file};
use crate::format::{
    client_timeouts, extends, faults, nemesis, neutral_faults, parameters, points, round_trips, tcp, template_clients,
};
use crate::lint::fencing::check_fences;
use crate::lint::flow::Flow;
use crate::lint::operations::{check_comparisons, check_requests};
use crate::lint::{processes, shards, unstated, warnings};
use crate::model::client::WrittenClient;
use crate::model::descriptor::is_of_final_state;
use crate::model::holders::holders;
use crate::model::registry::Registry;
use crate::model::revision::stamp;
use crate::model::routes::Routes;
use crate::model::scenario::{ClientSpec, RunContext, Scenario, ServiceSpec, state_deadline};
use crate::model::service::{OperatingRules, WrittenService};
use crate::model::variation::WrittenVariation;
use crate::reader::document::Document;
use crate::reader::input::Spanned;
use crate::reader::problem::{Problem, Problems};

/// A scenario with the values written in its file, plus the alternative values in the file's sweep, swarm and controls.
pub(crate) struct Base {
    pub(crate) scenario: Scenario,
    pub(crate) grid: Option<WrittenGrid>,
    pub(crate) vary: WrittenVariation,
    pub(crate) controls: WrittenControls,
}

impl Scenario {
    /// Reads the scenario with the values written in its file. The sweep, swarm variations and controls are returned unchecked.
    pub(crate) fn read_base(document: &Document, registry: &Registry) -> Result<Base, Problems> {
        let base = Self::read_as_written(document, registry)?;
        match template_clients::completed(document, &base.scenario) {
            Some(completed) => Self::read_as_written(&completed, registry),
            None => Ok(base),
        }
    }

    fn read_as_written(document: &Document, registry: &Registry) -> Result<Base, Problems> {
        let mut problems = problems_with_synonyms(document);
        if let Some(problem) = extends::unresolved(document) {
            problems.add(problem);
            return Err(problems);
        }

        let (expanded, unused) = parameters::expand(document, &mut problems).unzip();
        if !problems.is_empty() {
            return Err(problems);
        }
        let expanded = expanded.map(|tree| document.with_tree(tree));
        let reading = file(registry).read(expanded.as_ref().unwrap_or(document), &mut problems);
        let read = reading.map(|mut reading| {
            let grid = reading.value.grid.take();
            let vary = std::mem::take(&mut reading.value.breaks.chaos.vary);
            let controls = std::mem::take(&mut reading.value.controls);
            // A resolved scenario describes a single run, so it has no parameters, sweep, controls or origin.
            if let Some(resolved) = reading.resolved.as_object_mut() {
                for field in parameters::FIELDS.into_iter().chain(["sweep", "controls", "found_in"]) {
                    resolved.shift_remove(field);
                }
            }
            stamp(&mut reading.resolved);
            if let Some(services) = &mut reading.value.services {
                tcp::apply_default(reading.value.network.tcp, services, &mut reading.resolved);
            }
            let neutral =
                neutral_faults::mute_or_refuse(&mut reading.value.breaks, &mut reading.resolved, &mut problems);
            let mut scenario = assemble(reading.value, reading.resolved, registry, &mut problems);
            scenario.neutral_faults = neutral;
            unused.into_iter().flatten().for_each(|warning| scenario.warnings.add(warning));
            Base { scenario, grid, vary, controls }
        });
        match read {
            Some(read) if problems.is_empty() => Ok(read),
            _ => Err(problems),
        }
    }
}

/// Builds the scenario from the parsed file and resolves the names in it.
fn assemble(written: WrittenFile, mut resolved: Value, registry: &Registry, problems: &mut Problems) -> Scenario {
    let name = |zone: &Spanned<String>| zone.value.clone();
    let zones = written.hosts.as_ref().map(|hosts| hosts.zones.iter().map(name).collect());
    let mut layout = Layout::new(zones, written.duration);
    if written.services.is_none() || written.clients.is_none() {
        layout.mark_incomplete();
    }
    let written_services = written.services.as_deref().unwrap_or_default();
    let written_clients = written.clients.as_deref().unwrap_or_default();
    let written_placement = written.hosts.as_ref().map(|hosts| hosts.placement.as_slice()).unwrap_or_default();
    let placement = placement(written_placement, written_services, &layout, problems);
    let mut warnings = problems.of_same_source();
    problems.remarks().into_iter().for_each(|remark| warnings.add(remark));
    warnings::without_zones(
        &layout.zone_names(),
        written_services.iter().map(|(name, _)| name).filter(|name| home(&placement, &name.value).is_none()),
        written_clients
            .iter()
            .filter(|(_, client)| client.as_ref().is_some_and(|it| it.zone.is_none()))
            .map(|it| &it.0),
        &mut resolved,
        &mut warnings,
    );
    if layout.zone_names().len() == 1 {
        warnings::preferring_the_only_zone(written_services, written_clients, &mut warnings);
    }
    warnings::late_heartbeats(written_services, &mut warnings);
    warnings::backoff_without_links(written_services, &mut warnings);
    if let Some(chaos) = &written.breaks.chaos.chaos {
        warnings::spared_by_chaos(chaos, written_services, &mut warnings);
    }
    crate::lint::groups::check_groups(written_services, problems, &mut warnings);
    let flow = Flow::new(written_services);
    flow.find_circles(problems, &mut warnings);
    flow.find_missing_callees(&mut warnings);
    flow.find_wrong_caches(problems);
    flow.find_wrong_dead_letters(problems);
    flow.find_refused_probes(problems);
    flow.find_idle(&mut warnings);
    let spares = spares(&written, &placement, &layout, problems);
    let mut services = services(written_services, &placement, &spares, &mut layout, problems);
    for (name, deployed) in written_services {
        if let Some((what, machine, OperatingRules { scale: Some(scale), .. })) = deployed {
            scale.value.warn(&scale.place, (&name.value, &**what), machine, &mut warnings);
        }
    }
    let clients = clients(written_clients, written_services, &mut layout, problems);
    for (place, value) in problems.mentioned_services() {
        layout.service(&Spanned { value, place }, problems);
    }
    let link = written.network.base.applied_to(&Link::default());
    let (zone_links, node_links) = links(&written.network, &link, &layout, problems);
    let names: Vec<_> = written.breaks.nemeses.iter().map(|(name, _)| name.value.as_str()).collect();
    let plan = faults::plan(&written.breaks.faults, &names, &mut layout, problems);
    let times = (written.warm_up, Some(written.seed));
    let nemeses = nemesis::generators(&written.breaks.nemeses, &resolved["nemesis"], times, &mut layout, problems);
    roles(&written.hypothesis.roles, written.services.as_deref(), problems);
    if written.services.is_some() && written.clients.is_some() {
        let clients: Vec<_> = written_clients.iter().map(|(name, _)| name.value.as_str()).collect();
        let services: Vec<_> = written_services.iter().map(|(name, _)| name.value.as_str()).collect();
        written.hypothesis.check_subjects(&services, &clients, problems);
        let operated = written_services.iter().filter_map(|(_, deployed)| Some(&deployed.as_ref()?.2));
        for caller in operated.filter_map(|operated| operated.callers.as_ref()).flatten() {
            let mut known = services.iter().chain(&clients).copied();
            if !known.any(|name| name == caller.value) {
                let known: Vec<_> = services.iter().chain(&clients).copied().collect();
                problems.add(Problem::unknown_name(&caller.place, "client or service", &caller.value, known));
            }
        }
    }
    let are_known = written_services.iter().all(|(_, deployed)| deployed.is_some());
    let known = are_known.then(|| services.iter().map(|service| &*service.what).collect::<Vec<_>>());
    let points = points::switches(&written.breaks.points, known.as_deref(), problems);
    for service in &mut services {
        service.others = layout.other_settings(&service.name).to_vec();
        service.upgrades = layout.upgrades(&service.name);
    }
    let routes = Routes::new(services.iter().map(|service| (service.name.as_str(), service.versions().collect())));
    let mut scenario = Scenario {
        title: written.title,
        story: written.story,
        question: written.question,
        answer: written.answer,
        seed: written.seed,
        warm_up: written.warm_up,
        duration: written.duration,
        settle: written.settle,
        settle_without_deadline: (!written.settle_is_deadline).then_some(written.settle),
        final_reads: written.final_reads.unwrap_or_default(),
        possibly_opaque_stores: Vec::new(),
        foreign_failure: None,
        hypothesis: written.hypothesis,
        resolved,
        grid: None,
        controls: Vec::new(),
        warnings,
        shuffle_ties: written.shuffle_ties,
        priorities: written.priorities,
        heal: written.heal,
        limits: written.limits,
        memory_limit: written.memory_limit,
        holders: holders(&services, &routes),
        read_at_end: Vec::new(),
        object_scopes: Vec::new(),
        routes,
        only_measures: written.only_measures,
        expected_verdict: written.expected_verdict,
        has_parameters: false,
        written_fields: Vec::new(),
        has_own_kinds: false,
        has_extended_registry: false,
        plotted: Vec::new(),
        replacements: std::mem::take(&mut layout.replacements),
        zones: layout.zone_names(),
        link,
        zone_links,
        node_links,
        services,
        clients,
        neutral_faults: Vec::new(),
        slow_endpoints: faults::slow_endpoints(&written.breaks.faults, &plan),
        plan,
        nemeses,
        chaos: written.breaks.chaos.chaos.clone(),
        kinds: registry.kinds(),
        outline: file(registry).outline(),
        varied: None,
        deep: None,
        deep_run: None,
        tour: None,
        refusal_in_probe: None,
        points,
        context: RunContext::default(),
    };
    state_deadline(&mut scenario.resolved, written.settle_is_deadline);
    if problems.is_empty() {
        client_timeouts::raise_defaults(&mut scenario);
        warnings::cut_patience(&mut scenario, written_clients.iter().map(|(name, _)| name));

        let is_built_in = |name| scenario.kind_of(name).is_some_and(|kind| registry.is_built_in(kind));
        let has_own_kinds = !scenario.services.iter().all(|service| is_built_in(&service.name));

        // A read may repair the damage that a script is meant to find. But without it, a write that is only slow would count as lost.
        let clauses = scenario.hypothesis.clauses();
        let has_scripts = clauses.iter().any(|it| it.what.judged_by.is_final_script());
        let needs_reads = clauses.iter().any(|it| it.expectation().is_some_and(is_of_final_state));
        if written.final_reads.is_none() && (needs_reads || !has_scripts) {
            let is_own_store =
                |&store: &usize| scenario.routes.is_store(store) && !is_built_in(&scenario.services[store].name);
            let behind: BTreeSet<_> =
                scenario.called().into_iter().flat_map(|called| scenario.routes.behind(called)).gather();
            scenario.possibly_opaque_stores = behind.into_iter().filter(is_own_store).collect();
        }
        scenario.has_own_kinds = has_own_kinds;
        scenario.has_extended_registry = registry.has_policies_or_judges();
        scenario.read_at_end = scenario.find_read_at_end();
        let places: Vec<_> = written_clients.iter().map(|(name, _)| &name.place).collect();
        check_requests(&scenario, &places, problems).into_iter().for_each(|warning| scenario.warnings.add(warning));
        scenario.hypothesis.check_endpoints(&scenario.endpoint_names().collect::<Vec<_>>(), problems);
        check_comparisons(&scenario, problems);
        check_fences(&scenario, problems);
        unstated::check_keys(&scenario, &places, problems);
        let with_latency = written.network.between.iter().filter(|(_, changes)| changes.has_latency());
        let pairs = Vec::from_iter(with_latency.map(|(zones, _)| zones));
        unstated::check_repeated_pairs(&pairs, problems);
        if !written.network.base.has_latency() && written.network.round_trips.is_none() {
            unstated::check_distances(&scenario, &pairs, problems);
        }
        crate::lint::schedules::check_starts(&mut scenario, &places, problems);
        crate::lint::logs::warn(&mut scenario, &places);
        shards::check_routing(&scenario, &places, problems);
        shards::check_expectations(&scenario, problems);
        if scenario.has_processes() {
            processes::check_services(&scenario, written_services.iter().map(|it| &it.0), problems);
            let faults = scenario.plan.faults.iter().zip(&written.breaks.faults);
            let faults = faults.map(|(fault, written)| (&fault.what, &written.place));
            let nemeses = scenario.nemeses.iter().zip(&written.breaks.nemeses);
            let nemeses = nemeses.map(|(generator, (name, _))| (&generator.nemesis.what, &name.place));
            processes::check_effects(&scenario, faults.chain(nemeses), problems);
        }
        processes::check_scripts(&scenario, problems);
        scenario.object_scopes = scenario.find_object_scopes();
        crate::lint::faults::warn(&mut scenario, written.breaks.faults.iter().map(|fault| &fault.place));
        warnings::without_batch(&mut scenario, written_clients.iter().map(|(name, _)| name));
        let names = written_services.iter().map(|it| &it.0).chain(written_clients.iter().map(|it| &it.0));
        scenario.warn_of_idle_read_preferences(names);
    }
    scenario
}

/// Reports roles that no service declares. If no kind declares any roles, nothing is checked: only a run shows which roles
/// replicas take.
fn roles(
    named: &[Spanned<String>],
    services: Option<&[(Spanned<String>, Option<WrittenService>)]>,
    problems: &mut Problems,
) {
    let read = services.map(|services| services.iter().map(|(_, deployed)| deployed.as_ref()).collect());
    let Some(Some(read)) = read.map(|read: Vec<_>| read.into_iter().collect::<Option<Vec<_>>>()) else { return };
    let declared: BTreeSet<&str> = read.iter().flat_map(|(what, ..)| what.roles()).copied().gather();
    for role in named.iter().filter(|role| !declared.is_empty() && !declared.contains(role.value.as_str())) {
        problems.add(Problem::unknown_name(&role.place, "role", &role.value, declared.iter().copied()));
    }
}

/// Resolves the zone names in the placement of each service.
fn placement<'a>(
    written: &'a [(Spanned<String>, Vec<Spanned<String>>)],
    services: &[(Spanned<String>, Option<WrittenService>)],
    layout: &Layout,
    problems: &mut Problems,
) -> Vec<(&'a str, Vec<ZoneId>)> {
    let mut placement = Vec::new();
    for (service, zones) in written {
        let known = services.iter().map(|(name, _)| name.value.as_str());
        if !services.is_empty() && !known.clone().any(|name| name == service.value) {
            problems.add(Problem::unknown_name(&service.place, "service", &service.value, known));
        }
        let zones = zones.iter().filter_map(|zone| layout.zone(zone, problems)).collect();
        placement.push((service.value.as_str(), zones));
    }
    placement
}

/// The zones of a service's replicas, if the file gives any.
fn home<'p>(placement: &'p [(&str, Vec<ZoneId>)], service: &str) -> Option<&'p [ZoneId]> {
    let zones = placement.iter().find(|(name, _)| *name == service).map(|(_, zones)| zones.as_slice());
    zones.filter(|zones| !zones.is_empty())
}

/// Returns the number of spares that the rollouts of each service need. Spares are nodes, so this comes before the real `layout`.
fn spares(
    written: &WrittenFile,
    placement: &[(&str, Vec<ZoneId>)],
    layout: &Layout,
    problems: &Problems,
) -> BTreeMap<String, u32> {
    let listed = written.breaks.faults.iter().map(|fault| (&fault.rollout, &fault.what));
    let nemeses = written.breaks.nemeses.iter().filter_map(|(_, nemesis)| nemesis.as_ref());
    let rollouts = listed.chain(nemeses.map(|nemesis| (&nemesis.rollout, &nemesis.what)));

    let without_spares = LazyCell::new(|| {
        let mut layout = layout.clone();
        let written = written.services.as_deref().unwrap_or_default();
        services(written, placement, &BTreeMap::new(), &mut layout, &mut problems.of_same_source());
        layout
    });

    let mut spares = BTreeMap::new();
    for (rollout, what) in rollouts.filter(|(rollout, _)| rollout.has_surge()) {
        if let Some((service, count)) = rollout.needed_spares(what, &without_spares, problems) {
            let known: &mut u32 = spares.entry(service).or_default();
            *known = count.max(*known);
        }
    }
    spares
}

fn services(
    written: &[(Spanned<String>, Option<WrittenService>)],
    placement: &[(&str, Vec<ZoneId>)],
    spares: &BTreeMap<String, u32>,
    layout: &mut Layout,
    problems: &mut Problems,
) -> Vec<ServiceSpec> {
    let mut services = Vec::new();
    for (name, deployed) in written {
        let Some((what, machine, operated)) = deployed else {
            layout.add_broken_service(&name.value);
            continue;
        };
        if let Some(scale) = &operated.scale {
            scale.value.check(&scale.place, (&name.value, &**what), problems);
        }

        // A rollout never needs more spares than it has replicas to replace.
        let spares = spares.get(&name.value).map_or(0, |&count| count.min(what.replicas()));
        let what = what.with_spares(spares).unwrap_or_else(|| Arc::clone(what));
        let zones = home(placement, &name.value).unwrap_or(&[ZoneId(0)]);
        let placement: Vec<_> = zones.iter().copied().cycle().take(what.replicas() as usize).collect();
        if !layout.add_service(&name.value, &placement) {
            problems.add(name_taken(name));
        }
        layout.set_kind(&name.value, &what);

        let (machine, operated) = (machine.clone(), operated.clone());
        let (name, others) = (name.value.clone(), Vec::new());
        services.push(ServiceSpec { name, what, machine, operated, placement, others, upgrades: Vec::new() });
    }
    services
}

fn name_taken(name: &Spanned<String>) -> Problem {
    Problem::new(&name.place, format!("the name \"{}\" is taken by a replica or a client", name.value))
}

fn clients(
    written: &[(Spanned<String>, Option<WrittenClient>)],
    services: &[(Spanned<String>, Option<WrittenService>)],
    layout: &mut Layout,
    problems: &mut Problems,
) -> Vec<ClientSpec> {
    let mut zones = Vec::new();
    for (name, client) in written {
        let zone = client.as_ref().and_then(|client| client.zone.as_ref());
        let zone = zone.and_then(|zone| layout.zone(zone, problems)).unwrap_or(ZoneId(0));
        if !layout.add_node(name.value.clone(), zone) {
            problems.add(name_taken(name));
        }
        zones.push(zone);
    }
    let mut clients = Vec::new();
    for ((name, client), zone) in written.iter().zip(zones) {
        let Some(client) = client else { continue };
        if let Some(job) = client.batch.filter(|job| job.start >= Time::ZERO + layout.duration) {
            let says = format!("the batch job starts at {}, but the load ends at {}", job.start, layout.duration);
            problems.add(Problem::new(&name.place, says).help("lower its \"at\", or raise \"duration\""));
        }
        let Some(targets) = layout.service(&client.calls, problems) else { continue };
        let service = services.iter().position(|(service, _)| service.value == client.calls.value);
        let mut replica = |name: &_| replica(name, client, &targets, layout, problems);
        let prefer = client.prefer.as_ref().and_then(&mut replica);
        let mut written = client.clone();
        if let Workload::Scripted(script) = &mut written.workload {
            for (operation, asks) in script.iter_mut().zip(&client.asks) {
                operation.asks = asks.as_ref().and_then(&mut replica);
            }
        }
        let (Some(node), Some(service)) = (layout.node(name, problems), service) else { continue };
        clients.push(ClientSpec { name: name.value.clone(), zone, node, service, targets, prefer, written });
    }
    clients
}

/// Resolves a replica name, and reports a problem if the node does not belong to the service that the client calls.
fn replica(
    name: &Spanned<String>,
    client: &WrittenClient,
    targets: &[NodeId],
    layout: &Layout,
    problems: &mut Problems,
) -> Option<NodeId> {
    let node = layout.node(name, problems)?;
    if !targets.contains(&node) {
        let says = format!("\"{}\" is not a replica of \"{}\"", name.value, client.calls.value);
        problems.add(Problem::new(&name.place, says));
    }
    Some(node)
}

/// Settings of links between zones, and of single links.
type Links = (Vec<(ZoneId, ZoneId, Link)>, Vec<(NodeId, NodeId, Link)>);

fn links(network: &NetworkSpec, base: &Link, layout: &Layout, problems: &mut Problems) -> Links {
    let mut measured = BTreeMap::new();
    if let Some(matrix) = &network.round_trips {
        measured = round_trips::links(matrix, &layout.zone_names(), base, problems);
    }

    let mut zone_links: Vec<_> = measured.iter().map(|(&(from, to), link)| (from, to, link.clone())).collect();
    for ([one, other], changes) in &network.between {
        let (one, other) = (layout.zone(one, problems), layout.zone(other, problems));
        let (Some(one), Some(other)) = (one, other) else { continue };
        for (from, to) in [(one, other), (other, one)] {
            zone_links.push((from, to, changes.applied_to(measured.get(&(from, to)).unwrap_or(base))));
        }
    }
    let mut node_links = Vec::new();
    for (from, to, changes) in &network.links {
        let changes: &LinkChanges = changes;
        if let (Some(from), Some(to)) = (layout.node(from, problems), layout.node(to, problems)) {
            node_links.push((from, to, changes.applied_to(base)));
        }
    }
    (zone_links, node_links)
}
