//! The shards of services in text reports.

use std::fmt::Write as _;

use partita_check::{BILLION, Quantity, Subject};
use partita_host::{NodeId, shard_name};
use partita_scenario::Run;

use super::figures::{quantity, words};

/// The largest number of a service's shards that get a line each.
const SHOWN: usize = 8;

/// Returns the replicas of a service.
fn replicas(run: &Run, service: &str) -> Vec<NodeId> {
    let homes = (0..).map(NodeId).zip(&run.homes);
    homes.filter(|(_, home)| home.service.as_deref() == Some(service)).map(|(node, _)| node).collect()
}

/// Returns the part of the requests that each shard of a service has got, in billionths.
fn shares(run: &Run, service: &str) -> Vec<u64> {
    let parts = |share| if let Quantity::Share(parts) = share { parts } else { 0 };
    run.shares_of_shards(service).into_iter().map(parts).collect()
}

/// Writes a share to a tenth of a percent.
fn percentage(parts: u64) -> String {
    words(Quantity::Share((parts + 500_000) / 1_000_000 * 1_000_000))
}

/// Writes a line for each shard of a service. If there are many, only the shards with the most requests are shown.
pub(super) fn lines(text: &mut String, run: &Run, service: &str) {
    let (replicas, shares) = (replicas(run, service), shares(run, service));
    let groups = replicas.chunks(replicas.len() / shares.len().max(1));
    let mut shards: Vec<_> = (0..).zip(groups.zip(shares)).collect();
    let hidden = shards.len().saturating_sub(SHOWN);
    shards.sort_unstable_by_key(|&(shard, (_, share))| (std::cmp::Reverse(share), shard));
    shards.truncate(SHOWN);
    shards.sort_unstable_by_key(|&(shard, _)| shard);
    for (shard, (replicas, share)) in shards {
        let (first, last) = (run.name(replicas[0]), run.name(replicas[replicas.len() - 1]));
        let names = if first == last { first.to_owned() } else { format!("{first} to {last}") };
        let answered = match quantity(run, "availability", &Subject::Service(shard_name(service, shard))) {
            answered @ Quantity::Share(_) => format!(", {} of them answered", words(answered)),
            _ => String::new(),
        };
        let _ =
            writeln!(text, "            shard {shard} ({names}): {} of the requests{answered}", percentage(share));
    }
    if hidden > 0 {
        let _ = writeln!(text, "            and {hidden} more, none of them with more requests");
    }
}

/// Returns a sentence on the shard of the bottleneck, with a space before it. A shard is hot with one and a half times its equal share.
pub(super) fn of_bottleneck(run: &Run, node: NodeId) -> Option<String> {
    let service = run.homes.get(node.0 as usize)?.service.as_deref()?;
    let (replicas, mut shares) = (replicas(run, service), shares(run, service));
    let count = Some(shares.len()).filter(|&count| count > 1)?;
    let shard = replicas.iter().position(|&replica| replica == node)? / (replicas.len() / count);
    let own = shares.remove(shard);
    let next = shares.into_iter().max()?;
    Some(if own > next && own * 2 * count as u64 >= 3 * BILLION {
        let (own, next) = (percentage(own), percentage(next));
        format!(
            " Its shard {shard} is hot: it got {own} of the requests to {service}, and no other more than {next}."
        )
    } else {
        format!(" Its shard {shard} is one of {count}, and got {} of the requests to {service}.", percentage(own))
    })
}
