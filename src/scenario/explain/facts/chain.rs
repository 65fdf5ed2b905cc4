//! Chains of causes, from the symptom of a finding towards its root.

use partita_check::finding::Finding;
use partita_kernel::Time;

use super::load::LoadCause;
use super::messages::MessageCause;
use super::names::Owner;
use super::nodes::NodeCause;
use super::reads::ReadCause;
use super::requests::FailureCause;
use super::signature::CauseSignature;
use super::time::TimeCause;
use super::weaknesses::{Hop, Weakness};
use super::writes::{ClockInversion, ResentWrite, WriteCause, WriteLoss};

#[derive(Clone, Debug)]
pub(crate) enum Cause {
    /// The weaknesses behind the main cause, the most telling first. They precede all other sentences.
    Weaknesses(Vec<Weakness>),
    Failure(FailureCause),
    Time(TimeCause),
    Load(LoadCause),
    Message(MessageCause),
    Node(NodeCause),
    Read(ReadCause),
    Write(WriteCause),
    /// Why operations were unanswered, late or degraded, or why a figure is beyond its bound. Reports show this before the checker's
    /// explanation, which only repeats the measured value.
    Requests(Chain),
    /// The causes of smaller groups of requests, which a short report leaves out.
    Lesser(Chain),
    /// Calls without a timeout wait for ever. The finding itself says so.
    StuckCalls(Hop),
    /// All failures were due before this service had elected its first leader, at this time.
    FirstElection(Owner, Time),
    /// Why the store of one of the finding's [explanations](Finding::explanations) lost its first write.
    LostWrite {
        explanation: usize,
        loss: Option<WriteLoss>,
        behind: Chain,
    },
    /// The witness's writes that clocks ordered before older writes. The list is never empty.
    ClockOrder(Vec<ClockInversion>),
    Origin(Origin),
    /// The check of data whose violations a refuted figure measures, with its own causes.
    Check(Box<Finding>, Chain),
}

/// The service in which a violation began.
#[derive(Clone, Debug)]
pub(crate) enum Origin {
    /// The violation began in one of the `suspects`, or in a caller that resent a write, because the histories of the
    /// services behind the suspects show no violation.
    InFrontOf { suspects: Vec<String>, innocent: Vec<String>, is_of_lost_writes: bool, resent: Option<ResentWrite> },
    /// The violation began in a store that itself returned the answers that violate a session guarantee.
    SameAnswers { store: String },
    /// The violation began in a store that broke the guarantee for its own callers too, for these causes.
    Store { store: String, causes: Chain },
}

/// Causes in the order in which they are told. Each continues or explains the one before it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chain(pub(crate) Vec<Cause>);

impl Chain {
    pub(crate) fn then(mut self, next: impl Into<Self>) -> Self {
        self.0.extend(next.into().0);
        self
    }

    pub(crate) fn non_empty(self) -> Option<Self> {
        (!self.0.is_empty()).then_some(self)
    }
}

/// A chain, and the signature of its dominant cause. The signature is empty if shrinking only has to preserve the anomaly.
#[derive(Clone, Debug, Default)]
pub(crate) struct Account {
    pub(crate) causes: Chain,
    pub(crate) signature: CauseSignature,
}

impl Account {
    pub(crate) fn without_signature(causes: impl Into<Chain>) -> Self {
        Self { causes: causes.into(), signature: CauseSignature::default() }
    }
}

impl From<Account> for Chain {
    fn from(account: Account) -> Self {
        account.causes
    }
}

impl From<Cause> for Chain {
    fn from(cause: Cause) -> Self {
        Self(vec![cause])
    }
}

impl<T: Into<Self>> From<Option<T>> for Chain {
    fn from(causes: Option<T>) -> Self {
        causes.map(Into::into).unwrap_or_default()
    }
}

macro_rules! links {
    ($($variant:ident($type:ty)),*) => {$(
        impl From<$type> for Chain {
            fn from(cause: $type) -> Self {
                Cause::$variant(cause).into()
            }
        }
    )*};
}

links!(
    Failure(FailureCause),
    Time(TimeCause),
    Load(LoadCause),
    Message(MessageCause),
    Node(NodeCause),
    Read(ReadCause),
    Write(WriteCause)
);
