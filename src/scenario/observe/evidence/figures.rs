//! The figures of the data of a service, such as lost writes and stale reads.

use crate::observe::evidence::ServiceEvidence;
use partita_check::{Expectation, Figure, FigureSpec, LiveReplicas, Population, Quantity, service_figures};
use partita_kernel::Time;

impl ServiceEvidence<'_> {
    /// Returns the figures of this service's data. The `converged` callback receives the replicas and whether they agree, and
    /// returns the time to convergence.
    pub(crate) fn figures(
        &self,
        populations: &mut Vec<Population>,
        converged: impl FnOnce(&LiveReplicas, bool) -> Quantity,
    ) -> Vec<Figure> {
        let lost = self.lost_writes();
        if self.parts.is_empty() {
            self.own_figures(lost, converged, Some(Time::ZERO + self.scenario.warm_up), populations)
        } else {
            self.figures_of_parts(lost)
        }
    }

    fn lost_writes(&self) -> usize {
        let evidence = self.for_expectation(&Expectation::LostWrites { at_most: 0 });
        evidence.count_losses(&|_| true) as usize
    }

    fn own_figures(
        &self,
        lost: usize,
        converged: impl FnOnce(&LiveReplicas, bool) -> Quantity,
        warm_up: Option<Time>,
        populations: &mut Vec<Population>,
    ) -> Vec<Figure> {
        let converged =
            |replicas: &LiveReplicas| converged(replicas, replicas.diverged_as_asked(self.history()).is_empty());
        let converged = self.replicas().map_or(Quantity::Nothing, converged);
        service_figures(self.name, self.history(), lost, converged, warm_up, populations)
    }

    fn figures_of_parts(&self, lost: usize) -> Vec<Figure> {
        // The lost writes are already summed, so only one part brings them in.
        let losses = std::iter::once(lost).chain(std::iter::repeat(0));
        let of_parts = self
            .parts
            .iter()
            .zip(losses)
            .map(|(part, lost)| part.own_figures(lost, |_, _| Quantity::Nothing, None, &mut Vec::new()));
        let together = |one: Vec<Figure>, other: Vec<Figure>| one.into_iter().zip(other).map(combined).collect();
        of_parts.reduce(together).unwrap_or_default()
    }
}

/// Combines the values of one figure in two groups of endpoints.
fn combined((one, other): (Figure, Figure)) -> Figure {
    let quantity = match (one.quantity, other.quantity) {
        (Quantity::Count(a), Quantity::Count(b)) => {
            let adds_up = FigureSpec::named(one.name).is_some_and(|row| row.adds_up);
            Quantity::Count(if adds_up { a + b } else { a.max(b) })
        }
        (Quantity::Time(a), Quantity::Time(b)) => Quantity::Time(a.max(b)),
        (Quantity::Nothing, quantity) | (quantity, _) => quantity,
    };
    Figure { quantity, ..one }
}
