//! The writes of generating and optional calls. Each is judged in the history of its callee, which answers for the rest of its route.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use partita_host::{Exchange, IdempotencyKey, NodeSet, Request, Value};
use partita_load::{Operation, Outcome};

use crate::model::object_scopes::{ObjectScope, ObjectScopes, is_write};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::ancestry::CallOrigin;
use crate::observe::evidence::part_roles::{Exemption, PartRole};
use crate::observe::hops;
use crate::observe::write_ids::WriteId;

/// How far a write is traced back to a request that may repeat it. If writes cause each other in a cycle, their chains grow with the run.
const MOST_ANCESTORS: usize = 100;

/// One write of a side call. A retry of the call or of its request repeats its key.
struct SideWrite {
    origin: CallOrigin,
    /// The indices of its attempts in the callee's history.
    attempts: Vec<usize>,
}

impl SideWrite {
    /// Rewrites the attempts as the request's caller would see them, and returns the one that stands for the write.
    fn merge_attempts(&self, operations: &mut [Operation]) -> usize {
        let is_required = self.exemption().is_none();
        let first_best = self.attempts.iter().copied().min_by_key(|&attempt| match operations[attempt].outcome {
            Outcome::Ok(_) => 0,
            Outcome::No(_) => 1,
            _ => 2,
        });
        let judged = first_best.expect("a write has an attempt");

        // A handler goes on after a "no", so a store that aborts the write leaves an acknowledged request without it.
        let write = &mut operations[judged];
        let is_conditional = matches!(write.request, Request::CompareAndSet { .. } | Request::Transaction(_));
        if is_required && !is_conditional && matches!(write.outcome, Outcome::No(_)) {
            write.outcome = Outcome::Ok(Value::Nil);
        }
        write.intended = self.origin.request.map_or(write.intended, |request| request.due);

        let acknowledged = self.origin.request.and_then(|request| request.acknowledged);
        let of_others = match (&write.request, acknowledged) {
            _ if self.attempts.len() == 1 || !matches!(write.outcome, Outcome::Ok(_)) => return judged,
            // The write is over once its request is acknowledged. A later repeat has no right to replace a newer value.
            (Request::Write { .. }, Some(at)) => {
                write.completed = write.completed.max(at);
                Outcome::Fail("it was sent more than once".to_owned())
            }
            // One copy of an element suffices, however many attempts were acknowledged.
            (Request::Append { .. } | Request::Insert { .. }, _) => {
                Outcome::Info("it was sent more than once".to_owned())
            }
            _ => return judged,
        };
        for &other in self.attempts.iter().filter(|&&other| other != judged) {
            operations[other].outcome = of_others.clone();
        }
        judged
    }

    fn exemption(&self) -> Option<Exemption> {
        match (self.origin.is_optional, self.origin.is_acknowledged()) {
            (false, true) => None,
            (false, false) => Some(Exemption::Unacknowledged),
            (true, true) => Some(Exemption::Optional),
            (true, false) => Some(Exemption::Other),
        }
    }
}

impl<'a> ServiceEvidence<'a> {
    /// Returns a part for each scope of a service behind this one to which side calls have written.
    pub(super) fn parts_of_side_calls(&self) -> Vec<Self> {
        let behind = self.behind();
        let callers = self.nodes_of(behind.iter().copied());

        let mut found = Vec::new();
        for &callee in behind.iter().filter(|&&callee| callee != self.service) {
            let mut calls = hops::received(self.simulation, &self.scenario.services[callee].name);
            if !calls.any(|call| self.side_write(call, &callers).is_some()) {
                continue;
            }

            let ObjectScopes { whole, parts, .. } = &self.scenario.object_scopes[callee];
            let groups = if parts.is_empty() { std::slice::from_ref(whole) } else { parts };
            let scopes = groups.iter().chain(whole.silent_stores.values()).filter(|scope| !scope.stores.is_empty());
            found.extend(scopes.filter_map(|scope| self.part_of_callee(callee, scope, &callers)));
        }
        found
    }

    /// Returns the key and the origin of a call, if it is a side call that writes for a request of this service.
    fn side_write(&self, call: &Exchange, callers: &NodeSet) -> Option<(IdempotencyKey, CallOrigin)> {
        let (request, terms) = &*call.asked;
        let key = terms.idempotency.filter(|_| is_write(request) && callers.contains(call.caller))?;
        self.ancestry().is_side_call(key).then(|| Some((key, self.origin_of(key)?)))?
    }

    fn part_of_callee(&self, callee: usize, scope: &'a ObjectScope, callers: &NodeSet) -> Option<Self> {
        let mut part = Self { role: PartRole::SideCalls, ..Self::of_scope(&self.shared, callee, scope) };
        let replicas = self.nodes_of([callee]);

        let mut writes = BTreeMap::new();
        for index in 0..part.operations() {
            let call = part.call_of(index).filter(|call| replicas.contains(call.callee));
            if let Some((key, origin)) = call.and_then(|call| self.side_write(call, callers)) {
                // Each attempt to write a whole set back has a key of its own, but they share the id.
                let id = (self.ids.of_key(key), origin.is_optional);
                writes.entry(id).or_insert(SideWrite { origin, attempts: Vec::new() }).attempts.push(index);
            }
        }
        if writes.is_empty() {
            return None;
        }

        part.answer_for(writes.into_values());
        Some(part)
    }

    /// Lets one attempt stand for each of these writes, and exempts the other operations of the history.
    fn answer_for(&mut self, writes: impl Iterator<Item = SideWrite>) {
        let merged = hops::merged_inserts(self.simulation);
        let operations = &mut self.own.get_mut().expect("the history is built").history.to_mut().operations;
        let mut exemptions: BTreeMap<_, _> = (0..operations.len()).map(|index| (index, Exemption::Other)).collect();

        for operation in operations.iter_mut() {
            if let Some(insert) = hops::insert_behind(&merged, &operation.request) {
                operation.request = insert.clone();
            }
        }

        for write in writes {
            let judged = write.merge_attempts(operations);
            match write.exemption() {
                Some(exemption) => exemptions.insert(judged, exemption),
                None => exemptions.remove(&judged),
            };
        }
        self.exemptions = OnceCell::from(exemptions);
    }

    /// Returns the ids of the requests that led to a write of a side call.
    pub(super) fn generating_requests(&self, write: usize) -> impl Iterator<Item = WriteId> {
        let key = (self.role == PartRole::SideCalls).then(|| self.key_of(write)).flatten();
        key.into_iter()
            .flat_map(|key| self.ancestry().chain(key).skip(1).take(MOST_ANCESTORS))
            .map(|key| self.ids.of_key(key))
    }
}
