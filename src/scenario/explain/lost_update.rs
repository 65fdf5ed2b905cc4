//! Why an insertion is lost where callers read a set and write it back.

use partita_host::{Exchange, MergedInsert, Reply, Request, Value};

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::deliveries::WriteDelivery;
use crate::observe::hops;

/// Returns the token that a call for a lock has got.
fn token(acquire: &Exchange) -> Option<i64> {
    match (&acquire.asked.0, &acquire.ended) {
        (Request::Acquire { .. }, Some((_, Ok(Reply::Ok(Value::Int(token)))))) => Some(*token),
        _ => None,
    }
}

impl ServiceEvidence<'_> {
    /// The sentences on an insertion that was `stored`, and then overwritten with a set that had been read before.
    pub(crate) fn lost_update(&self, insert: &Request, stored: &WriteDelivery<'_>) -> Option<String> {
        let (simulation, &Request::Insert { key, element }) = (self.simulation, insert) else { return None };
        let stored_at = stored.call.answered?;
        let arrivals = |write: &Exchange| self.deliveries().of(&write.asked.0).iter().filter(|it| it.to == stored.to);
        let overwrites = simulation.merges().filter_map(|(write, merge)| {
            let Request::Write { key: own, value: Value::List(set) } = &write.asked.0 else { return None };
            let read = simulation.exchange(merge.read).filter(|_| *own == key && !set.contains(&element))?;
            let written = arrivals(write).filter_map(|it| it.call.answered).filter(|&at| at >= stored_at).min()?;
            read.answered.filter(|&at| at <= stored_at).map(|read| (written, read, write, merge))
        });
        let (written, read, write, merge) = overwrites.min_by_key(|it| it.0)?;
        let own = simulation.merges().find(|(write, _)| write.asked.0 == stored.call.asked.0);
        let lease = self.lost_lease(merge, written).or_else(|| self.lost_lease(own?.1, stored_at));
        Some(format!(
            "It was stored at {stored_at}, and overwritten at {written} by {}, which had read the set at {read}.{}",
            simulation.name(write.caller),
            lease.unwrap_or_default()
        ))
    }

    /// The sentence on the lock of an insertion, if it had a later holder when the write was done; with a space before it.
    fn lost_lease(&self, merge: &MergedInsert, written: partita_kernel::Time) -> Option<String> {
        let simulation = self.simulation;
        let acquire = simulation.exchange(merge.acquire?)?;
        let mut services = self.scenario.services.iter().map(|service| &service.name);
        let service = services.find(|name| simulation.replicas(name).any(|node| node == acquire.callee))?;
        let is_later = |other: &&Exchange| {
            other.asked.0 == acquire.asked.0
                && token(other).is_some_and(|other| Some(other) != token(acquire))
                && other.answered.is_some_and(|at| Some(at) > acquire.answered && at <= written)
        };
        let next = hops::received(simulation, service).filter(is_later).min_by_key(|other| other.answered)?;
        Some(format!(
            " {} got the lock at {}, but before its write was done, \"{service}\" gave the lock to {} at {}.",
            simulation.name(acquire.caller),
            acquire.answered?,
            simulation.name(next.caller),
            next.answered?
        ))
    }
}
