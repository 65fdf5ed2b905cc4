//! The plots of a sweep over the time of its runs.

use partita_explore::{Moment, Unit};
use partita_kernel::Span;

use super::axis::{Axis, Domain};
use super::chart::{Chart, LabelledPoints, Point};
use super::{Plot, Study};

/// The number of faults that the note below a plot names.
const NAMED_FAULTS: usize = 4;

impl Study<'_> {
    /// Returns no plots unless the sweep kept time series.
    pub(super) fn plots_over_time(&self) -> Vec<Plot> {
        if self.moments.iter().all(Vec::is_empty) {
            return Vec::new();
        }

        // The two quantiles of a point follow each other, so that each gets one column if they make panels.
        let medians = self.quantile_over_time("p50", 0.5);
        let tails = self.quantile_over_time("p99", 0.99);
        let latencies = medians.into_iter().zip(tails).flat_map(<[LabelledPoints; 2]>::from).collect();

        let availability = self.curves_over_time(&|time, moment| Point::estimated(time, moment.availability));
        vec![
            Plot::of_chart(
                "availability-over-time",
                self.chart_over_time(("availability", Unit::Share), availability),
            ),
            Plot::of_chart("latency-over-time", self.chart_over_time(("latency", Unit::Time), latencies)),
        ]
    }

    fn quantile_over_time(&self, name: &str, share: f64) -> Vec<LabelledPoints> {
        let mut curves = self.curves_over_time(&|time, moment| match moment.latencies.quantile(share) {
            Some(u64::MAX) => Point::exact(time, f64::INFINITY),
            nanos => Point::exact(time, nanos.map_or(f64::NAN, |nanos| nanos as f64)),
        });
        curves.iter_mut().for_each(|(labels, _)| labels.push(name.to_owned()));
        curves
    }

    /// Returns a curve for each point of the grid. The value of a bucket stands at its middle.
    fn curves_over_time(&self, point: &dyn Fn(f64, &Moment) -> Point) -> Vec<LabelledPoints> {
        self.labelled(self.moments.iter().map(|moments| {
            let width = moments.get(1).map(|second| second.start_ns);
            let middles = moments.iter().map(|&Moment { start_ns: start, .. }| {
                let end_of_load = self.duration.map(Span::as_nanos).filter(|&end| end > start);
                start.midpoint(width.map(|width| start + width).into_iter().chain(end_of_load).min().unwrap_or(start))
            });
            middles.zip(moments).map(|(middle, moment)| point(middle as f64, moment)).collect()
        }))
    }

    fn chart_over_time(&self, y: (&str, Unit), curves: Vec<LabelledPoints>) -> Chart {
        let times: Vec<_> = curves
            .iter()
            .flat_map(|(_, points)| points)
            .map(|point| point.x)
            .chain([0.0, self.duration.unwrap_or_default().as_nanos() as f64])
            .collect();
        let x = Axis::new("time", &Domain::Amounts(Unit::Time), &times, false);
        let mut chart = Chart::new(self.scenario, x, y, curves).explained(self.confidence);

        let measured = self.moments.iter().filter_map(|moments| moments.iter().find(|it| !it.is_warm_up));
        if let Some(start @ 1..) = measured.map(|moment| moment.start_ns).max() {
            chart.notes.push(format!("The warm-up has ended by {}.", Span::from_nanos(start)));
        }

        chart.shaded =
            self.faults.iter().map(|(_, start, end)| (start.as_nanos() as f64, end.as_nanos() as f64)).collect();
        let mut named: Vec<_> =
            self.faults.iter().take(NAMED_FAULTS).map(|(name, start, _)| format!("{name} from {start}")).collect();
        named.extend(
            (self.faults.len() > NAMED_FAULTS).then(|| format!("and {} more", self.faults.len() - NAMED_FAULTS)),
        );
        chart.notes.extend((!named.is_empty()).then(|| format!("Faults are shaded: {}.", named.join(", "))));
        chart
    }
}
