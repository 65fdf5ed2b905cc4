//! The crash sites that real processes have reached in a run, and the faults that have started at them.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Span, Time};

use crate::observe::finished::FinishedRun;

/// A crash site of a service.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Site {
    pub service: String,
    /// A name such as `rename wal.tmp after sync wal.tmp`.
    pub name: String,
}

#[derive(Clone, Debug, Default)]
pub struct ReachedSites {
    /// The sites that were reached before the load ended.
    pub all: BTreeSet<Site>,
    /// The site at which each fault has started, by the id of the fault.
    pub of_faults: BTreeMap<String, HitSite>,
}

#[derive(Clone, Debug)]
pub struct HitSite {
    pub site: Site,
    /// The time since the machine had last reached that site before; [`Span::MAX`] if it had not.
    pub interval: Span,
}

impl ReachedSites {
    pub(crate) fn of(run: &FinishedRun<'_>) -> Self {
        let mut sites = Self::default();
        let Some(processes) = &run.processes else { return sites };
        let end_of_load = Time::ZERO + run.scenario.duration;

        for node in run.simulation.nodes() {
            let Some(service) = &run.homes[node.0 as usize].service else { continue };
            let site = |name: &str| Site { service: service.clone(), name: name.to_owned() };
            let points = processes.crash_points(node, 0);
            let names =
                BTreeSet::from_iter(points.iter().filter(|it| it.window.start < end_of_load).map(|it| &*it.site));
            sites.all.extend(names.into_iter().map(site));

            for fault in run.unmuted_faults().filter(|fault| fault.started && fault.targets == [node]) {
                let Some(start) = fault.start else { continue };
                let reached = &points[..points.partition_point(|point| point.window.start <= start)];
                if let Some((point, earlier)) = reached.split_last()
                    && point.window.contains(&start)
                {
                    let previous = earlier.iter().rfind(|other| other.site == point.site);
                    let interval = previous.map_or(Span::MAX, |it| start.since(it.window.start));
                    sites.of_faults.insert(fault.id.clone(), HitSite { site: site(&point.site), interval });
                }
            }
        }
        sites
    }
}
