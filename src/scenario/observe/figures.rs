//! Collects the figures of a run from the modules that compute them. Each figure has a row in `check/figures/catalog.rs`.

use partita_check::{
    Figure, FigureSpec, Metrics, Phase, Population, Quantity, Windows, load_figures, mean_latency_of,
    performance_figures,
};
use partita_host::WAITING_SHARE;
use partita_kernel::Arrange;
use partita_load::Counted;

use crate::model::indices::ServiceIndex;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::load::LoadWindow;
use crate::observe::{batches, elections, endpoints, measures, outages};
use crate::run::ending::Moment;

impl FinishedRun<'_> {
    /// Returns all figures, which are computed on first use. They share the evidence with the checks, since it caches the histories of
    /// the services.
    pub(crate) fn figures(&self, services: &[ServiceEvidence<'_>]) -> &[Figure] {
        &self.figures.get_or_init(|| self.all_figures(services)).0
    }

    /// Returns the figures with these names. The counts of the host take no pass over the histories of the services.
    pub(crate) fn figures_named(&self, services: &[ServiceEvidence<'_>], names: &[&str]) -> Vec<Figure> {
        let mut figures = if names.is_empty() {
            Vec::new()
        } else if names.iter().all(|name| FigureSpec::named(name).is_some_and(|row| row.is_kept_by_host)) {
            // The shares of waiting requests come last among all figures too.
            let mut of_host = self.figures_of_host(&mut Vec::new());
            of_host.arrange_by_key(|figure| figure.name == WAITING_SHARE);
            of_host
        } else {
            self.figures(services).to_vec()
        };
        figures.retain(|figure| names.contains(&figure.name));
        figures
    }

    /// Returns the figures of load for a part of the run, among them all [averages](FigureSpec::is_average).
    pub(crate) fn figures_in(&self, load: &LoadWindow<'_>, windows: &Windows) -> Vec<Figure> {
        let Self { scenario, recording, .. } = self;
        let history = (self.history(), &recording.folded().groups[..]);
        let metrics = Metrics::in_phase(Counted::all(history.0, history.1), windows, Phase::Always);
        let populations = &mut Vec::new();

        let mut figures =
            load_figures(&metrics, history, windows, scenario.clients.len(), (&[], &self.overdue), populations);
        figures.extend(measures::figures(load, &self.guards, populations));
        figures.extend(endpoints::figures(scenario, recording, windows, populations));
        figures.extend(performance_figures(&metrics, history, windows, populations));
        for (index, client) in (0..).zip(&scenario.clients) {
            figures.push(mean_latency_of(&client.name, recording.counted_of(index), windows));
        }
        figures
    }

    fn figures_of_host(&self, populations: &mut Vec<Population>) -> Vec<Figure> {
        let mut figures = measures::figures(&self.load_in(Phase::Always), &self.guards, populations);
        figures.extend(self.worked_life_cycles().figures(self.scenario, self.ending.state(Moment::Worked).at));
        figures
    }

    /// Computes all figures, and the latencies behind their quantiles. Their order is the column order of a sweep, so a new source of
    /// figures must be added last.
    fn all_figures(&self, services: &[ServiceEvidence<'_>]) -> (Vec<Figure>, Vec<Population>) {
        let Self { scenario, simulation, recording, reported_windows: windows, metrics, .. } = self;
        let history = (self.history(), &recording.folded().groups[..]);
        let now = simulation.now();
        let by_design = self
            .unavailable_by_design
            .get_or_init(|| self.reach.unavailable_by_design(scenario, recording, self.ending.sealed.at));

        let mut populations = Vec::new();
        let mut figures = load_figures(
            metrics,
            history,
            windows,
            scenario.clients.len(),
            (by_design, &self.overdue),
            &mut populations,
        );
        let (waiting_shares, of_host): (Vec<_>, _) =
            self.figures_of_host(&mut populations).into_iter().partition(|figure| figure.name == WAITING_SHARE);
        figures.extend(of_host);
        figures.extend(endpoints::figures(scenario, recording, windows, &mut populations));
        let called = services.iter().filter(|service| service.is_called()).enumerate();
        for (place, service) in called.filter(|(_, service)| service.has_data()) {
            figures.extend(service.figures(&mut populations, |replicas, agree| match &self.settling {
                Some(settling) => settling.converged(
                    place,
                    (replicas, agree),
                    now,
                    self.ending.last_change(ServiceIndex(scenario.holder(service.place()))),
                ),
                None => Quantity::Nothing,
            }));
        }
        figures.extend(batches::figures(&self.batches));
        let of_jobs = batches::windows_of_load(scenario, &self.batches);
        figures.extend(performance_figures(metrics, history, of_jobs.as_ref().unwrap_or(windows), &mut populations));

        // Later figures come last, so that the earlier columns of tables keep their places.
        let elections = elections::Elections::of(scenario, self.worked_simulation());
        figures.extend(elections.times_to_new_leader(&self.faults));
        figures.extend(outages::figures(self));
        figures.extend(elections.leader_changes());

        // A service for which no store answers has none of the other figures of data.
        for service in services.iter().filter(|it| it.is_called() && it.scope.has_further_writes() && !it.has_data())
        {
            let of_data = service.figures(&mut Vec::new(), |_, _| Quantity::Nothing);
            figures.extend(of_data.into_iter().filter(|it| it.name == "lost_writes"));
        }

        figures.extend(waiting_shares);
        for (index, client) in (0..).zip(&scenario.clients) {
            figures.push(mean_latency_of(&client.name, recording.counted_of(index), windows));
        }
        (figures, populations)
    }
}
