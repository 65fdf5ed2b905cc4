//! The internal form of a handler's settings and steps. Scenario files are read into it, and it may grow.

#![allow(missing_docs, reason = "hidden from users")]

use std::sync::Arc;

use partita_call::{BalanceSpec, Guard};
use partita_host::SwitchId;
use partita_kernel::{Sampler, Span};

use super::{Aside, Deadlines, HealthSpec, HeartbeatSpec, Work};

/// The settings of a handler. The fields that [`Handler`](super::Handler) has too mean the same.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct HandlerSpec {
    pub guards: Arc<[Guard]>,
    pub deadlines: Deadlines,
    pub steps: Vec<StepSpec>,
    pub work: Option<Work>,
    pub heartbeat: Option<HeartbeatSpec>,
    pub health: Option<HealthSpec>,
}

/// A step. The variants that [`HandlerStep`](super::HandlerStep) has too mean the same.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[expect(clippy::exhaustive_enums, reason = "hidden from users")]
pub enum StepSpec {
    Work(Sampler),
    Wait(Sampler, Span),
    Call(Box<CallStep>),
    Understands(u32),
    All(Vec<Vec<Self>>),
    If { switch: SwitchId, usual: bool, then: Vec<Self>, otherwise: Vec<Self> },
    ByKind { reads: Vec<Self>, writes: Vec<Self> },
}

/// A call to another service.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "hidden from users")]
pub struct CallStep {
    pub service: String,
    pub guards: Arc<[Guard]>,
    pub balance: BalanceSpec,
    /// `None` keeps the version of the request.
    pub version: Option<u32>,
    pub cache: Option<Aside>,
}

impl CallStep {
    /// Returns a call with the default settings.
    #[must_use]
    pub fn to(service: String) -> Self {
        Self { service, ..Self::default() }
    }
}

impl StepSpec {
    /// Returns the lists of steps within this step.
    pub(super) fn branches(&self) -> Vec<&[Self]> {
        match self {
            Self::Work(_) | Self::Wait(..) | Self::Call(_) | Self::Understands(_) => Vec::new(),
            Self::All(branches) => branches.iter().map(Vec::as_slice).collect(),
            Self::If { then: one, otherwise: other, .. } | Self::ByKind { reads: one, writes: other } => {
                vec![one, other]
            }
        }
    }

    /// Returns these steps and all steps within them, in the order of the file.
    #[must_use]
    pub fn flattened(steps: &[Self]) -> Vec<&Self> {
        let with_inner =
            |step| std::iter::once(step).chain(Self::branches(step).into_iter().flat_map(Self::flattened));
        steps.iter().flat_map(with_inner).collect()
    }
}
