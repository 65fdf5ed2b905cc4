//! The test of a remedy under conditions that did not choose it: fresh seeds, and faults that last longer.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::duration;

use super::change::{Change, Edit};

/// The usual factor by which faults are lengthened, and the largest.
const FACTOR: u64 = 3;
const LARGEST_FACTOR: u64 = 20;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Validation {
    /// The number of fresh seeds that were run. They follow the seeds of the search.
    pub seeds: u64,
    /// The fresh seeds under which the changed scenario is refuted.
    pub failing_seeds: Vec<u64>,
    pub longer: LongerTest,
}

/// The result of the test with longer faults.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum LongerTest {
    /// No fault has a length, or the run was not made.
    #[default]
    NotRun,
    Inconclusive,
    Decided(LongerRun),
}

impl LongerTest {
    #[must_use]
    pub const fn decided(&self) -> Option<&LongerRun> {
        if let Self::Decided(run) = self { Some(run) } else { None }
    }
}

impl Validation {
    #[must_use]
    pub fn fails_longer_faults(&self) -> bool {
        self.longer.decided().is_some_and(|longer| !longer.holds)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LongerRun {
    pub faults: LongerFaults,
    pub seed: u64,
    pub holds: bool,
}

/// A version of a scenario whose faults last longer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LongerFaults {
    pub factor: u64,
    /// The name and the original length of each fault or nemesis that lasts longer.
    pub lengths: Vec<(String, Span)>,
    pub edits: Vec<Edit>,
}

fn span(value: &Value) -> Option<Span> {
    duration(value.as_str()?).ok()
}

/// Returns the family of a fault or nemesis, which is its only field that is an object, apart from its budget.
pub(super) fn family(fault: &Value) -> Option<&str> {
    let mut fields = fault.as_object()?.iter();
    fields.find(|(name, value)| value.is_object() && *name != "keep").map(|(name, _)| name.as_str())
}

impl LongerFaults {
    /// Lengthens the faults of the resolved scenario that some changes have produced. Surges stay, because they are load.
    ///
    /// A duration or a threshold that was raised twentyfold would survive three times the fault, so the faults grow at least
    /// as much as it has.
    pub(super) fn of(resolved: &Value, changes: &[Change]) -> Option<Self> {
        let factor = changes.iter().filter_map(Change::growth).fold(FACTOR, u64::max).min(LARGEST_FACTOR);
        let mut longer = Self { factor, lengths: Vec::new(), edits: Vec::new() };

        let run = span(&resolved["duration"])?;
        let added = longer.lengthen_faults(&resolved["faults"], run);
        let has_nemesis = longer.lengthen_nemeses(&resolved["nemesis"]);
        let run = if has_nemesis { run.times(factor) } else { run + added };
        longer.set("/duration", json!(run.to_string()));
        (!longer.lengths.is_empty()).then_some(longer)
    }

    fn set(&mut self, pointer: &str, value: Value) {
        self.edits.push(Edit { pointer: pointer.to_owned(), value });
    }

    /// Stretches the time in which any fault is active, so that faults keep their order and their gaps. Returns the added time.
    fn lengthen_faults(&mut self, faults: &Value, run: Span) -> Span {
        let mut faults = faults.as_array().cloned().unwrap_or_default();
        let mut intervals = Vec::new();
        let mut of_triggered = Span::ZERO;

        for fault in faults.iter_mut().filter(|fault| fault["muted"] != true) {
            let Some(family) = family(fault).filter(|&it| it != "surge").map(str::to_owned) else { continue };
            let Some(length) = span(&fault[&family]["for"]) else { continue };
            self.lengths.push((fault["id"].as_str().unwrap_or(&family).to_owned(), length));
            fault[&family]["for"] = json!(length.times(self.factor).to_string());
            match span(&fault[&family]["at"]) {
                Some(start) => intervals.push((start, start + length)),
                None => of_triggered = of_triggered + length,
            }
        }

        intervals.sort_unstable();
        for fault in &mut faults {
            let Some(family) = family(fault).map(str::to_owned) else { continue };
            if let Some(start) = span(&fault[&family]["at"]) {
                fault[&family]["at"] = json!((start + covered(&intervals, start).times(self.factor - 1)).to_string());
            }
        }

        if !self.lengths.is_empty() {
            self.set("/faults", faults.into());
        }
        (covered(&intervals, run) + of_triggered).times(self.factor - 1)
    }

    /// Slows down the nemeses whose period and length are plain durations. Returns whether there is any.
    fn lengthen_nemeses(&mut self, nemeses: &Value) -> bool {
        let mut slower = nemeses.clone();
        for (name, nemesis) in
            slower.as_object_mut().into_iter().flatten().filter(|(_, it)| it.get("surge").is_none())
        {
            let Some((period, length)) = span(&nemesis["every"]).zip(span(&nemesis["for"])) else { continue };
            self.lengths.push((name.clone(), length));
            nemesis["every"] = json!(period.times(self.factor).to_string());
            nemesis["for"] = json!(length.times(self.factor).to_string());
            if let Some(stop) = span(&nemesis["stop"]) {
                nemesis["stop"] = json!(stop.times(self.factor).to_string());
            }
        }

        let has_changed = slower != *nemeses;
        if has_changed {
            self.set("/nemesis", slower);
        }
        has_changed
    }
}

/// Returns the time before `until` that lies in at least one of some sorted intervals.
fn covered(intervals: &[(Span, Span)], until: Span) -> Span {
    let mut total = Span::ZERO;
    let mut counted_until = Span::ZERO;
    for &(start, end) in intervals {
        let start = start.max(counted_until);
        let end = end.min(until);
        if start < end {
            total = total + (end - start);
            counted_until = end;
        }
    }
    total
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_keep_their_gaps_and_surges_their_length() {
        let faults = |times: [(&str, &str); 4]| -> Value {
            let families = ["crash", "pause", "surge", "crash"].into_iter().zip(times);
            families.map(|(family, (at, length))| json!({ family: { "at": at, "for": length } })).collect()
        };
        let file =
            json!({ "duration": "20s", "faults": faults([("1s", "2s"), ("2s", "2s"), ("5s", "1s"), ("10s", "1s")]) });

        // Faults are active from 1s to 4s and from 10s to 11s, and each of these seconds becomes three.
        let edits = LongerFaults::of(&file, &[]).expect("faults with a length").edits;
        assert_eq!(edits[0].value, faults([("1s", "6s"), ("4s", "6s"), ("11s", "1s"), ("16s", "3s")]));
        assert_eq!(edits[1].value, "28s");
    }
}
