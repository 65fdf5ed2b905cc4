//! The warning on read preferences that have no effect.

use crate::model::scenario::Scenario;
use crate::reader::input::Spanned;
use crate::reader::problem::{Problem, quoted};

impl Scenario {
    /// Warns about read preferences that reach no store with a primary. `names` has the names of the services and clients.
    pub(crate) fn warn_of_idle_read_preferences<'a>(&mut self, names: impl Iterator<Item = &'a Spanned<String>>) {
        let is_honoured = |callee: usize| self.routes.behind(callee).iter().any(|&it| self.has_reads_at_replicas(it));
        let mut warnings = Vec::new();
        for name in names {
            let mut own = self.read_preferences().filter(|(caller, ..)| *caller == name.value);
            warnings.extend(own.find(|&(_, callee, _)| !is_honoured(callee)).map(|(_, callee, _)| {
                let says = format!(
                    "`reads` of {} has no effect, because {} is no store with a primary and leads to none",
                    quoted(&name.value),
                    quoted(&self.services[callee].name)
                );
                Problem::new(&name.place, says).help("leave it out: other stores decide by their own settings")
            }));
        }
        warnings.into_iter().for_each(|warning| self.warnings.add(warning));
    }
}
