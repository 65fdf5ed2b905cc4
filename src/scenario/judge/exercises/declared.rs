//! The things that a file declares, and their fates in a run.

use partita_check::finding::{Reason, Text, text};

/// A thing that a run has to exercise. It has the same value under all seeds.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Declared {
    /// A command of a test template that runs in the boot or under load.
    Command { service: String, name: String },
    /// An `eventually_` or `finally_` command.
    FinalCommand { service: String, name: String },
    /// An `always` of an SDK, by its message.
    Assertion(String),
    /// The use of the system by the command of `test_passes`.
    Contact { service: String, test: String },
    /// A kind of operation of a service. If its endpoints have different stores, it may be about those of one group.
    Operation { service: String, stores: Vec<String>, kind: String },
}

impl Declared {
    pub(super) const fn reason(&self) -> Reason {
        match self {
            Self::Command { .. } => Reason::UnstartedCommand,
            Self::FinalCommand { .. } => Reason::SkippedFinalCommand,
            Self::Assertion(_) => Reason::UnreachedAssertion,
            Self::Contact { .. } => Reason::IdleTest,
            Self::Operation { .. } => Reason::UnansweredKind,
        }
    }

    pub(super) fn words(&self) -> Text {
        match self {
            Self::Command { service, name } | Self::FinalCommand { service, name } => {
                text!("the command tests/{} of {}", Text::prose(name), Text::service(service))
            }
            Self::Contact { service, test } => {
                text!("the use of the system by tests/{} of {}", Text::prose(test), Text::service(service))
            }
            Self::Operation { service, stores, kind } => {
                let stores = (!stores.is_empty())
                    .then(|| text!(" on the objects of {}", Text::join(stores.iter().map(Text::service), " and ")));
                text!("the operation `{}` of {}{}", Text::prose(kind), Text::service(service), Text::from(stores))
            }
            Self::Assertion(message) => text!("the assertion {}", Text::prose(format!("\"{message}\""))),
        }
    }
}

/// The fate of a declared thing in one run.
pub(super) enum Coverage {
    Exercised,
    /// The run lacks it. The relative clause says in which way, as in `which never started`.
    Missed(Text),
    /// One run cannot have it beside the things that it has exercised, so only a search can lack it.
    LeftToOtherSeeds,
}
