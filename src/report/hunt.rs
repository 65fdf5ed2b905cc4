//! The account of a hunt: what it has judged, and how hard it has looked.

use std::collections::BTreeSet;

use partita_check::{by_number, counted};
use partita_explore::Hunt;
use partita_scenario::{Exposure, Scenario};

use super::audience::wrap;
use super::caveats::{omissions_sentence, starvation_sentence};

/// The largest number of rare paths that a report names.
const NAMED_PATHS: usize = 3;
const NAMED_ASSERTIONS: usize = 10;

pub struct HuntReport<'a> {
    pub scenario: &'a Scenario,
    pub hunt: &'a Hunt,
}

impl HuntReport<'_> {
    /// Returns the verdict line of a hunt that holds. A bare "holds" would seem to include the objectives that were set aside, and the
    /// checks of data and the faults that go without saying.
    pub fn pass_line(&self, elapsed: &str) -> String {
        let list = |names: &[String]| partita_check::finding::Text::list(names.iter().map(String::as_str), 3);
        let unjudged = self.scenario.unjudged_checks();
        let spared = self.scenario.spared_everyday_faults();

        let mut limits = Vec::new();
        if !unjudged.is_empty() || self.scenario.expectations_set_aside().is_some_and(|names| !names.is_empty()) {
            limits.push(format!("for {} only", list(&self.hunt.checks)));
        }
        if !spared.is_empty() {
            limits.push(format!("without {}", list(&spared)));
        }
        if !unjudged.is_empty() {
            limits.push(format!("not judged: {}", list(&unjudged)));
        }

        let scope = if limits.is_empty() { String::new() } else { format!(" {}.", limits.join("; ")) };
        format!("HOLDS{scope}  No failure in {}, after {elapsed}.", counted(self.hunt.runs, "seed"))
    }

    /// Returns the lines of a hunt without a failure, each with its label.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let Hunt { runs, inconclusive, partly_judged, exposure, ref checks, .. } = *self.hunt;
        let mut lines = Vec::new();

        if !checks.is_empty() {
            lines.push(("judged", checks.join(", ")));
        }
        if let Some(names) = self.scenario.expectations_set_aside().filter(|names| !names.is_empty()) {
            let depend = by_number(names.len() as u64, "depends", "depend");
            let has_tasks = self.scenario.services().any(|(_, kind)| kind.has_tasks());
            let exception = if has_tasks { " (judged only in the seeds that just reorder tasks)" } else { "" };
            lines.push((
                "set aside",
                format!("{}, which {depend} on the file's own load and faults{exception}", names.join(", ")),
            ));
        }

        let unjudged = self.scenario.unjudged_checks();
        if !unjudged.is_empty() {
            lines.push((
                "not judged",
                format!("{}; a hunt judges such a check if \"always\" states it", unjudged.join(", ")),
            ));
        }

        lines.push(("tested with", exposure_in_words(exposure, self.scenario.shows_leaders())));
        if self.scenario.has_processes() {
            lines.extend(self.sites_in_words().map(|words| ("crash sites", words)));
            let says = "a bug may remain that needs a rare race, a race in memory, three faults at once, an outage of minutes, or \
                        thousands of writes. Syncs, reads and writes of a disk fail only where the file has such a fault";
            lines.push(("small sample", says.to_owned()));
        }
        lines.extend(self.scenario.hidden_failovers().into_iter().map(|sentence| ("failover", sentence)));
        if exposure.walks > 0 {
            lines.push((
                "walks",
                format!(
                    "{} more, judged only by their histories and invariants",
                    counted(exposure.walks, "short run")
                ),
            ));
        }
        lines.extend(self.scenario.spared_faults().into_iter().map(|sentence| ("spared", sentence)));
        lines.extend(self.unreached_in_words().map(|words| ("never reached", words)));

        let unmet = Vec::from_iter(self.hunt.unmet_assertions().into_iter().map(|message| format!("\"{message}\"")));
        if !unmet.is_empty() {
            lines.push(("never met", partita_check::finding::Text::list(unmet, NAMED_ASSERTIONS).to_string()));
        }

        if let Some(seed) = self.hunt.inconclusive_seed {
            lines.push(("inconclusive", format!("{inconclusive} of {}, such as seed {seed}", counted(runs, "run"))));
        }
        if partly_judged > 0 {
            lines.push(("partly judged", omissions_sentence(partly_judged, runs)));
        }
        lines.extend(starvation_sentence(exposure.starved_runs, runs).map(|sentence| ("warning", sentence)));
        lines
    }

    /// Returns [`Self::lines`] as a table of two columns.
    pub fn table(&self, width: usize) -> String {
        const LABELS: usize = 15;

        let mut table = String::new();
        for (label, line) in self.lines() {
            let mut wrapped = String::new();
            wrap(&mut wrapped, &line, "", width.saturating_sub(LABELS + 2));
            let labels = [label].into_iter().chain(std::iter::repeat(""));
            table.extend(labels.zip(wrapped.lines()).map(|(label, line)| format!("  {label:<LABELS$}{line}\n")));
        }
        table
    }

    /// Returns the rare paths that the kinds declare, and that no run has reached.
    pub fn unreached_paths(&self) -> BTreeSet<&'static str> {
        let declared = self.scenario.services().flat_map(|(_, kind)| kind.rare_paths());
        declared.copied().filter(|&path| !self.hunt.reached.contains(path)).collect()
    }

    /// Says at how many of the places where real processes change their data a fault has started, and names some of the others.
    fn sites_in_words(&self) -> Option<String> {
        let sites = &self.hunt.sites;
        if sites.is_empty() {
            return None;
        }

        let spared = Vec::from_iter(sites.iter().filter(|&(_, &faults)| faults == 0).map(|(site, _)| site));
        let hit = format!(
            "{} at {} of the {} that the servers reached",
            counted(sites.values().sum::<u64>(), "fault"),
            sites.len() - spared.len(),
            counted(sites.len(), "site")
        );
        let names = Vec::from_iter(spared.iter().map(|site| format!("\"{}\" of {}", site.name, site.service)));
        let list = partita_check::finding::Text::list(names.iter().map(String::as_str), NAMED_PATHS);
        Some(if names.is_empty() { hit } else { format!("{hit}; none at {list}") })
    }

    fn unreached_in_words(&self) -> Option<String> {
        let paths = self.unreached_paths();
        let named: Vec<_> = paths.iter().take(NAMED_PATHS).map(|path| format!("\"{path}\"")).collect();
        let among = if paths.len() > NAMED_PATHS { ", among them" } else { ":" };
        (!paths.is_empty()).then(|| format!("{}{among} {}", counted(paths.len(), "rare path"), named.join(", ")))
    }
}

fn exposure_in_words(exposure: Exposure, shows_leaders: bool) -> String {
    let Exposure { faults, answered_under_faults, leader_changes, restarts, .. } = exposure;
    let leaders =
        if shows_leaders { format!("{} of leader, ", counted(leader_changes, "change")) } else { String::new() };
    format!(
        "{}, {} answered during them, {leaders}{}",
        counted(faults, "fault"),
        counted(answered_under_faults, "operation"),
        counted(restarts, "restart")
    )
}
