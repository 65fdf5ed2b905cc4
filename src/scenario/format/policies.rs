//! The registration of users' balancers and guards.

use std::sync::Arc;

use partita_call::{Attempts, Balance, BalanceRule, Gate, Guard, Repeater};
use partita_kernel::{Draw, Span, Time};

use crate::format::balance::rules;
use crate::format::guards::{call_guards, guard, resend_writes};
use crate::model::policies::PolicyKinds;
use crate::model::registry::Registry;
use crate::reader::input::{Fields, Kind, Tuning, kind, name_flaw, object};

/// Names that files or reports use for something else in the place of a policy.
const RESERVED: [&str; 3] = ["note", "connection_pool", "outlier_detection"];

impl Registry {
    /// Adds a rule for `balance`. `name` is its name in scenario files and `doc` one sentence about it. `read` reads its settings,
    /// and returns the state in which every process begins. `examples/balancer.rs` has a whole program.
    ///
    /// # Panics
    /// If the name does not match `[a-z][a-z0-9_-]*`, or is taken.
    #[must_use]
    pub fn with_balancer<R: BalanceRule + Clone>(
        self,
        name: &'static str,
        doc: &str,
        read: impl Fn(&mut Fields<'_>) -> Option<R> + Send + Sync + 'static,
    ) -> Self {
        assert_free(name, &rules(&self.policies));
        let settings = object(read).map(Balance::with_rule).tuned(Tuning::Fixed);
        self.with_policy(|all| all.balancers.push(kind(name, doc, settings)))
    }

    /// Adds a gate for the `guards` of calls and of entries. The arguments are those of [`Self::with_balancer`].
    ///
    /// # Panics
    /// If the name does not match `[a-z][a-z0-9_-]*`, or is taken.
    #[must_use]
    pub fn with_gate<G: Gate + 'static>(
        self,
        name: &'static str,
        doc: &str,
        read: impl Fn(&mut Fields<'_>) -> Option<G> + Send + Sync + 'static,
    ) -> Self {
        assert_free(name, &call_guards(&self.policies));
        let settings = object(read).map(move |gate| Guard::NamedGate(name, Arc::new(gate)));
        self.with_policy(|all| all.gates.push(guard(name, doc, settings.tuned(Tuning::Fixed))))
    }

    /// Adds a repeater for the `guards` of calls. The arguments are those of [`Self::with_balancer`].
    ///
    /// Like `retry`, it gets the setting `resend_writes`, so `read` must not ask for that. The default is
    /// [`Repeater::resends_writes`].
    ///
    /// # Panics
    /// If the name does not match `[a-z][a-z0-9_-]*`, or is taken.
    #[must_use]
    pub fn with_repeater<R: Repeater + 'static>(
        self,
        name: &'static str,
        doc: &str,
        read: impl Fn(&mut Fields<'_>) -> Option<R> + Send + Sync + 'static,
    ) -> Self {
        assert_free(name, &call_guards(&self.policies));
        let settings = object(move |fields| {
            let repeater = read(fields);
            let resends_writes = resend_writes(fields, repeater.as_ref().is_some_and(R::resends_writes))?;
            Some(Guard::NamedRepeater(
                name,
                Arc::new(ConfiguredRepeater { inner: Box::new(repeater?), resends_writes }),
            ))
        });
        self.with_policy(|all| all.repeaters.push(guard(name, doc, settings.tuned(Tuning::Fixed))))
    }

    fn with_policy(mut self, add: impl FnOnce(&mut PolicyKinds)) -> Self {
        add(Arc::make_mut(&mut self.policies.0));
        self.renew_built_in(Self::of_callers(&self.policies));
        self
    }
}

fn assert_free<T>(name: &str, taken: &[Kind<T>]) {
    assert!(name_flaw(name).is_none(), "the name of a policy has to match [a-z][a-z0-9_-]*, unlike {name:?}");
    assert!(!RESERVED.contains(&name) && taken.iter().all(|kind| kind.name != name), "the name {name:?} is taken");
}

/// A user's repeater with the `resend_writes` of its file, from which hunts and prices learn whether writes can be doubled.
#[derive(Debug)]
struct ConfiguredRepeater {
    inner: Box<dyn Repeater>,
    resends_writes: bool,
}

impl Repeater for ConfiguredRepeater {
    fn begin(&mut self, now: Time) {
        self.inner.begin(now);
    }

    fn next(&mut self, attempts: Attempts, draws: &mut dyn Draw) -> Option<Span> {
        self.inner.next(attempts, draws)
    }

    fn may_start(&mut self, now: Time) -> bool {
        self.inner.may_start(now)
    }

    fn answered(&mut self, after: Span) {
        self.inner.answered(after);
    }

    fn resends_writes(&self) -> bool {
        self.resends_writes
    }

    fn most_attempts(&self) -> u32 {
        self.inner.most_attempts()
    }

    fn level(&self, now: Time) -> Option<(&'static str, u64)> {
        self.inner.level(now)
    }

    fn boxed_clone(&self) -> Box<dyn Repeater> {
        Box::new(Self { inner: self.inner.boxed_clone(), resends_writes: self.resends_writes })
    }
}
