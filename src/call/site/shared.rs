//! Call sites with several entrances. A call passes the guards of its entrance, and then those that all entrances share.
//!
//! They are one site, and not several with shared state, so that a slot which one entrance frees admits the waiting call of another.

use std::sync::Arc;

use partita_host::NodeId;

use super::CallSite;
use crate::{Balance, Guard, PassedErrors};

/// The place at which some calls enter a site.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entrance {
    /// The level of their outermost guard.
    pub(super) level: usize,
    /// See [`Balance::passes_errors`].
    pub(super) passes_errors: Option<PassedErrors>,
}

impl Entrance {
    /// Returns the entrance of calls that pass these guards.
    pub(super) fn new<'g>(level: usize, guards: impl IntoIterator<Item = &'g Guard>, balance: &Balance) -> Self {
        let mut repeaters = guards.into_iter().filter_map(Guard::repeater);
        let passes_errors = balance
            .passes_errors
            .filter(|&passed| passed == PassedErrors::All || !repeaters.any(|it| it.resends_writes()));
        Self { level, passes_errors }
    }
}

/// For each guard of an entrance, the level of the next guard inside it. The shared guards have the levels after these.
#[derive(Clone, Debug, Default)]
pub(super) struct EntranceLevels(Vec<usize>);

impl EntranceLevels {
    #[inline]
    pub(super) fn inside(&self, level: usize) -> usize {
        self.0.get(level).copied().unwrap_or(level + 1)
    }

    pub(super) const fn is_shared(&self, level: usize) -> bool {
        level >= self.0.len()
    }
}

#[doc(hidden)]
impl CallSite {
    /// As [`Self::new`], with an entrance for each of the lists in `own`. The [accounts](Self::accounts) of the site are those
    /// of these lists, and then those of the `shared` guards.
    pub fn with_entrances(
        (caller, first): (NodeId, usize),
        own: &[&[Guard]],
        shared: &[Guard],
        replicas: Arc<[NodeId]>,
        balance: &Balance,
    ) -> Self {
        let guards = own.iter().copied().flatten().chain(shared).cloned().collect();
        let mut site = Self::new(guards, replicas, balance.clone(), first).with_caller(caller);
        let first_shared = site.guards.len() - shared.len();

        site.entrances.clear();
        for guards in own {
            let first = site.levels.0.len();
            let mut levels = (first..first + guards.len()).chain([first_shared]);
            let outermost = levels.next().unwrap_or(first_shared);
            site.entrances.push(Entrance::new(outermost, guards.iter().chain(shared), balance));
            site.levels.0.extend(levels);
        }

        debug_assert_eq!(site.levels.0.len(), first_shared);
        site
    }
}
