//! Checks for requests that no shard can serve alone, and for expectations of shards that do not exist.

use crate::model::descriptor::{JudgedBy, Scope};
use crate::model::hypothesis::Clause;
use crate::model::paths::FollowedSettings;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::model::shards::WrittenGroup;
use crate::reader::problem::{Place, Problem, Problems, quoted};
use partita_host::{Key, Request, shard_of_key};
use partita_kernel::Gather;
use partita_load::Workload;
use partita_store::CallSelection;
use std::collections::BTreeSet;

/// Reports client requests that reach a sharded service and belong to several shards or to none. `places` has the location of
/// each client in the file.
pub(crate) fn check_routing(scenario: &Scenario, places: &[&Place], problems: &mut Problems) {
    if scenario.services.iter().all(|service| service.what.shards().is_none()) {
        return;
    }
    for (client, place) in scenario.clients.iter().zip(places) {
        let mut said = BTreeSet::new();
        for asked in client.examples() {
            let visits = scenario.visits(client.service, &asked, CallSelection::Possible, FollowedSettings::All);
            for visit in visits.iter().filter(|visit| visit.generated_by.is_none()) {
                let service = &scenario.services[visit.service];
                let Some(count @ 2..) = service.what.shards() else { continue };
                let request = &visit.asked.request;
                let (caller, callee) = (quoted(&client.name), quoted(&service.name));
                let problem = match request {
                    _ if !service.what.understands(request) => continue,
                    Request::Transaction(_) => crossing(client, count).map(|what| {
                        Problem::new(place, format!("{caller} makes {what} of {callee}, and shards are independent")).help(
                            "keep each transaction in one shard, or use the kind `transactional` without \"shards\"",
                        )
                    }),
                    _ => service.what.routing_key(request).is_none().then(|| {
                        let kind = request.kind();
                        Problem::new(
                            place,
                            format!("{caller} requests `{kind}`, which has no key to choose a shard of {callee}"),
                        )
                        .help("leave out \"shards\"; a kind of your own can name the key in `Model::object`")
                    }),
                };
                problem.into_iter().filter(|it| said.insert(it.says.clone())).for_each(|it| problems.add(it));
            }
        }
    }
}

/// Describes the transactions of a client that span several of `count` shards, if it has any.
fn crossing(client: &ClientSpec, count: u32) -> Option<String> {
    match &client.written.workload {
        Workload::Generated(generated) => (generated.transactions.most > 1 && generated.keys.count() > 1)
            .then(|| "transactions that may span several shards".to_owned()),
        Workload::Scripted(script) => script.iter().find_map(|operation| {
            let Request::Transaction(parts) = &operation.request else { return None };
            let keys: BTreeSet<Key> = parts.iter().filter_map(Request::key).gather();
            let first = *keys.first()?;
            let other = keys.into_iter().find(|&key| shard_of_key(key, count) != shard_of_key(first, count))?;
            Some(format!("a transaction on {first} and {other}, which are in different shards"))
        }),
    }
}

/// Reports expectations that name a shard that does not exist, or that cannot be judged for one shard.
pub(crate) fn check_expectations(scenario: &Scenario, problems: &mut Problems) {
    for Clause { subject, shard, what, .. } in scenario.hypothesis.clauses() {
        let Some(shard) = shard else { continue };
        let service =
            subject.clone().and_then(|name| Some((scenario.services.iter().find(|it| it.name == name.value)?, name)));
        let is_of_callers = matches!(what.judged_by, JudgedBy::Callers(_) | JudgedBy::Observations(_));
        if !is_of_callers || what.scope == Scope::AllClients {
            let says = format!("\"{}\" cannot be judged for one shard", what.name);
            problems.add(Problem::new(&shard.place, says).help("leave out \"shard\": it then covers every shard"));
        } else if let Some((spec, service)) = service {
            WrittenGroup { service, shard: Some(shard.clone()) }.resolve(spec.what.shards(), problems);
        } else {
            problems.add(Problem::new(&shard.place, "a shard belongs to a service: name it with \"of\""));
        }
    }
}
