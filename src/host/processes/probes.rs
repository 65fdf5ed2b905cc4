//! The host's part in health checks: it hands a probe to a process as a request that crosses no network, and restarts a process that
//! has failed its probes.

use std::sync::Arc;

use partita_kernel::{Span, Table, Time, stable_hash};

use crate::core::Core;
use crate::event::{Task, class};
use crate::processes::ailments::ITSELF;
use crate::processes::request_work::AcceptedRequest;
use crate::telemetry::record::Tag;
use crate::{
    CallId, CrashKeeps, CrashSettings, IdempotencyKey, NodeId, Reply, Request, RequestId, Simulation, Terms,
};

/// The bit that sets the ids of probes apart from those of calls.
const PROBE: u64 = 1 << 62;

impl CallId {
    pub(crate) const fn is_probe(self) -> bool {
        self.0 & PROBE != 0
    }
}

/// The probes that have not ended.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenProbes {
    begun: u64,
    open: Table<CallId, OpenProbe>,
}

impl OpenProbes {
    pub(crate) fn keys(&self) -> impl Iterator<Item = Option<IdempotencyKey>> {
        self.open.sorted().into_iter().map(|(_, probe)| Some(probe.key))
    }
}

#[derive(Clone, Copy, Debug)]
struct OpenProbe {
    is_liveness: bool,
    key: IdempotencyKey,
    /// Its deadline on the monotonic clock of the node.
    expires: u64,
    /// The record of the event at which it began.
    cause: u64,
    /// The token that tells the driver of its answer.
    token: u64,
    has_reached_process: bool,
    has_passed: Option<bool>,
}

impl Core {
    /// Records a process's answer to a probe. An answer after the end of the probe is ignored.
    pub(crate) fn answer_probe(&mut self, id: CallId, reply: &Reply) {
        let Some(probe) = self.probes.open.get_mut(id) else { return };
        probe.has_passed = Some(matches!(reply, Reply::Ok(_) | Reply::No(_) | Reply::Degraded(_)));
        let token = probe.token;
        self.schedule_token(self.now(), class::CHECK, token);
    }
}

impl Simulation {
    /// Sends a probe to a process that is ready. The `token` comes in [`class::CHECK`] when it has answered.
    pub fn begin_probe(&mut self, node: NodeId, is_liveness: bool, timeout: Span, token: u64) -> CallId {
        let core = &mut self.core;
        core.probes.begun += 1;
        let (id, cause) = (CallId(PROBE | core.probes.begun), core.moment.record);
        // Like the key of a call, it is a session of its own.
        let session = stable_hash(&(core.part(node).name_hash, is_liveness, core.now().as_nanos())) | 1 << 63;
        let key = IdempotencyKey { session, number: 1 };
        let expires = core.monotonic(node).as_nanos().saturating_add(timeout.as_nanos());
        let probe =
            OpenProbe { is_liveness, key, expires, cause, token, has_reached_process: false, has_passed: None };
        core.probes.open.insert(id, probe);
        core.span_probe(id, node);
        self.run_or_wait(node, Task::Probe { id });
        id
    }

    /// Hands a probe to the process, unless the probe has ended while it waited.
    pub(crate) fn dispatch_probe(&mut self, node: NodeId, call: CallId) {
        let (core, Some(service)) = self.parts(node) else { return };
        let Some(probe) = core.probes.open.get_mut(call) else { return };
        probe.has_reached_process = true;
        let OpenProbe { is_liveness, key, expires, cause, .. } = *probe;
        let asked = (Request::Probe { is_liveness }, Terms { idempotency: Some(key), ..Terms::NONE });
        core.record(Tag::Timer, (node, node, 0, stable_hash(&asked)), cause, || asked.0.to_string());
        core.span_request(call, node, &asked);
        let probe = AcceptedRequest {
            id: RequestId { call, from: node },
            asked: Arc::new(asked),
            headers: crate::Headers::default(),
            expires: Some(expires),
        };
        if !core.charge(node, &probe) {
            service.request(core, node, &probe);
        }
    }

    /// Whether a probe has passed; `None` while it has no answer.
    pub fn has_passed_probe(&self, id: CallId) -> Option<bool> {
        self.core.probes.open.get(id)?.has_passed
    }

    /// Ends a probe, as a timeout if it has no answer. Returns the index of its span, if the run has a record of its requests.
    pub fn end_probe(&mut self, id: CallId) -> Option<usize> {
        let probe = self.core.probes.open.remove(id)?;
        self.core.span_probe_end(id, probe.has_reached_process)
    }

    /// When a node's last process started, and with which of its service's settings.
    pub fn last_start(&self, node: NodeId) -> (Time, u32) {
        self.core.parts[node.0 as usize].ails.last_start
    }

    /// The name of the fault that keeps a node down, if one does.
    pub fn kept_down_by(&self, node: NodeId) -> Option<&str> {
        let fault = self.core.parts[node.0 as usize].crashes.first()?.fault;
        self.core.fault_names.get(&fault).map(String::as_str)
    }

    /// Puts a remark on a node's health into the trace.
    pub fn note_health(&mut self, node: NodeId, text: &str) {
        self.core.annotate(Tag::Note, node, 0, text);
    }

    /// Kills a process that has failed its liveness probe, until [`Self::start_killed`]. That is no fault, so it excuses no unanswered
    /// request. A pause ends with the process that it has stopped.
    pub fn kill_unhealthy(&mut self, node: NodeId) {
        self.crash(ITSELF, node, CrashSettings { silent: false, keeps: CrashKeeps::Everything });
        for fault in self.core.part(node).run.pauses.clone() {
            self.resume(fault, node);
        }
    }

    /// Starts a process again that was [killed](Self::kill_unhealthy).
    pub fn start_killed(&mut self, node: NodeId) {
        self.restart(ITSELF, node);
    }
}
