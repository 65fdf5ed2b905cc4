//! The results for which the frozen [`Run`] has no field. They are attached to its recording.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::Finding;
use partita_check::{Check, Phase, Verdict};
use partita_fault::FaultReport;
use partita_host::{EndpointId, NodeId, ReplicaLoad, SpanTrees};
use partita_kernel::{Span, Time};
use partita_load::History;
use serde_json::Value;

use crate::explain::call_profiles::CallProfile;
use crate::explain::findings::ExplainedFinding;
use crate::observe::exposure::Exposure;
use crate::observe::outcome::Run;

/// The results of a run that only Partita's own reports and searches read.
#[derive(Debug)]
pub struct RunDetails {
    /// Each check, paired with the finding from which it was rendered.
    pub(crate) findings: Vec<(Check, ExplainedFinding)>,
    /// The phase of each expectation, and the number of its checks. One without `of` has a check for each service that it concerns.
    pub expectations: Vec<(Phase, usize)>,
    /// The findings of the checks that an [audit](crate::Scenario::audited) has added.
    pub audit: Vec<Finding>,
    /// The events after the run was sealed, which count against the budgets of searches.
    pub epilogue_events: u64,
    /// Whether something was still open, but the scenario was run [for other checks](crate::Scenario::for_checks).
    pub has_skipped_epilogue: bool,
    /// How hard the run has tested its system. Only a deep run counts more than whether it was starved.
    pub exposure: Exposure,
    /// The `settle` that a repair may need, if a deep run with consumers has violated safety.
    pub(crate) ample_settle: Option<Span>,
    /// The span trees of the requests, if the run kept its trace or was asked for them.
    pub spans: Option<SpanTrees>,
    /// The usual behaviour of each call, if the run is refuted and has recorded its requests.
    pub call_profiles: Vec<CallProfile>,
    /// The note that says where the slowest requests spent their time. Short reports leave it out.
    pub latency_note: Option<String>,
    /// The notes on mistakes in the code of a kind, which property tests print.
    pub mistakes: Vec<String>,
    /// The notes on services that chaos spares, which property tests print after the mistakes.
    pub spared_by_chaos: Vec<String>,
    /// The histories that an application's data checks judged, as tuples of service name, store names and history.
    pub judged_histories: Vec<(String, String, History)>,
    /// The client and the due time of each operation after the warm-up that counts as unanswered because it never got a session.
    pub overdue: Vec<(u32, Time)>,
    pub(crate) replica_loads: Vec<ReplicaLoad>,
    /// The names of all endpoints, if the run kept its trace.
    pub endpoint_names: BTreeMap<EndpointId, String>,
    /// The endpoint of each call by its number, if the run kept its trace.
    pub endpoints_of_calls: Vec<Option<EndpointId>>,
    /// The time at which a replica first violated an invariant.
    pub first_violation: Option<Time>,
    /// The replicas that `heal` has stopped because they are outside the core.
    pub outside_the_core: Vec<NodeId>,
    /// The remarks of async nodes, if the run kept its trace.
    pub remarks: Vec<partita_host::Remark>,
    /// The unfinished tasks of each async node at the end, if the run kept its trace.
    pub waiting_tasks: Vec<(NodeId, String)>,
    /// Whether the deep search has changed nothing but the order of tasks, so that all expectations apply.
    pub only_reorders_tasks: bool,
    /// The ids of the muted faults.
    pub(crate) muted: BTreeSet<String>,
    /// The ids of the permanent crashes.
    pub(crate) permanent: BTreeSet<String>,
}

/// The details of a run whose recording a user has built.
static NO_DETAILS: RunDetails = RunDetails {
    findings: Vec::new(),
    expectations: Vec::new(),
    audit: Vec::new(),
    epilogue_events: 0,
    has_skipped_epilogue: false,
    exposure: Exposure::NONE,
    ample_settle: None,
    spans: None,
    call_profiles: Vec::new(),
    latency_note: None,
    mistakes: Vec::new(),
    spared_by_chaos: Vec::new(),
    judged_histories: Vec::new(),
    overdue: Vec::new(),
    replica_loads: Vec::new(),
    endpoint_names: BTreeMap::new(),
    endpoints_of_calls: Vec::new(),
    first_violation: None,
    outside_the_core: Vec::new(),
    remarks: Vec::new(),
    waiting_tasks: Vec::new(),
    only_reorders_tasks: false,
    muted: BTreeSet::new(),
    permanent: BTreeSet::new(),
};

/// The checks of one expectation.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ExpectationChecks<'c> {
    pub phase: Phase,
    pub checks: &'c [Check],
}

impl ExpectationChecks<'_> {
    /// Returns the combined verdict, or `None` if the expectation concerns no service.
    #[must_use]
    pub fn verdict(&self) -> Option<Verdict> {
        self.checks.iter().map(|check| check.verdict).reduce(Verdict::and)
    }

    #[must_use]
    pub fn holds(&self) -> bool {
        self.verdict() == Some(Verdict::Holds)
    }
}

impl RunDetails {
    /// Divides the checks of a run by their expectations, which are ordered by phase (`before`, `during`, `after`, `always`) and then
    /// as in the file. The list is empty if the run was not judged.
    #[must_use]
    pub fn by_expectation<'c>(&self, mut checks: &'c [Check]) -> Vec<ExpectationChecks<'c>> {
        let next =
            |&(phase, count): &(Phase, usize)| Some(ExpectationChecks { phase, checks: checks.split_off(..count)? });
        self.expectations.iter().map_while(next).collect()
    }

    /// Returns a scenario of this run's failure in the form in which it is kept. A deep run settles only as long as it has to, but a
    /// system that loses a message needs no time to deliver it again, and its repair does.
    #[must_use]
    pub fn for_keeping(&self, file: &Value) -> Value {
        let mut kept = file.clone();
        if let Some(settle) = self.ample_settle {
            kept["settle"] = settle.to_string().into();
        }
        kept
    }

    /// Whether a fault was muted, so that it defined the phases but had no effect.
    #[must_use]
    pub fn is_muted(&self, fault: &FaultReport) -> bool {
        self.muted.contains(&fault.id)
    }

    /// Whether a fault is a crash whose machines never return.
    #[must_use]
    pub fn is_permanent(&self, fault: &FaultReport) -> bool {
        self.permanent.contains(&fault.id)
    }

    /// Returns the finding that a check was rendered from. For a check that a user has built or edited, the finding wraps its strings.
    #[must_use]
    pub fn finding(&self, check: &Check) -> Cow<'_, ExplainedFinding> {
        let found = self.findings.iter().find(|(rendered, _)| rendered == check);
        found.map_or_else(|| Cow::Owned(check.into()), |(_, finding)| Cow::Borrowed(finding))
    }

    /// Returns the checks that left out something that could have changed their verdicts.
    pub fn checks_with_decisive_omissions(&self) -> impl Iterator<Item = &Check> {
        let is_partial = |it: &ExplainedFinding| it.finding.not_judged.iter().any(|part| part.could_change_verdict);
        self.findings.iter().filter(move |(_, finding)| is_partial(finding)).map(|(check, _)| check)
    }
}

impl Run {
    #[doc(hidden)]
    #[must_use]
    pub fn details(&self) -> &RunDetails {
        self.recording.attachment().unwrap_or(&NO_DETAILS)
    }
}
