//! A shorter run with the same generators of load and faults, in which shrinking searches again.

use partita_fault::Start;
use partita_kernel::{Span, Time};
use serde_json::json;

use crate::deep::dice::share;
use crate::model::scenario::Scenario;

#[doc(hidden)]
impl Scenario {
    /// Returns this scenario, which has been [drawn](Self::drawn), with a load of about so many thousandths of its length.
    #[must_use]
    pub fn shortened(&self, permille: u64) -> Self {
        let mut short = self.clone().with_chosen_load();
        short.duration = self.warm_up + share(self.duration - self.warm_up, permille).max(Span::from_nanos(1));
        short.resolved["duration"] = json!(short.duration.to_string());
        let end = Time::ZERO + short.duration;

        for generator in &mut short.nemeses {
            generator.nemesis.stop = generator.nemesis.stop.min(end);
        }
        short.resolved["nemesis"] = json!({});

        let entries = self.resolved["faults"].as_array().into_iter().flatten().cloned();
        let faults = self.plan.faults.iter().cloned().zip(entries);
        let (mut faults, entries): (Vec<_>, Vec<_>) =
            faults.filter(|(fault, _)| fault.start.instant() < Some(end)).unzip();
        for fault in &mut faults {
            if let Start::When(trigger) = &mut fault.start {
                trigger.until = end;
            }
        }

        short.plan.faults = faults;
        short.resolved["faults"] = entries.into();
        short
    }
}
