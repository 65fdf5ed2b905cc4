//! Counts the failures per processor second of a hunt without and with walks. They take turns on one thread, so that a busy machine slows both alike.

use std::error::Error;

use partita::scenario::{Document, Registry, Scenario};
use partita_explore::Hunt;
use serde_json::{Value, json};

use crate::clock::processor_seconds;

/// The time of each search for one bug. A search stops earlier if it has enough failures, once it has run the first seeds.
pub(crate) const SECONDS: f64 = 30.0;
const ENOUGH_FAILURES: u32 = 20;

/// A bug is hard if the recipes alone do not find it within this many seeds.
const FIRST_SEEDS: u64 = 64;

struct Campaign {
    scenario: Scenario,
    seeds: u64,
    failures: u32,
    first_failure: Option<u64>,
    seconds: f64,
}

impl Campaign {
    fn run_seed(&mut self) -> Result<(), Box<dyn Error>> {
        let start = processor_seconds();
        if fails(&self.scenario, self.seeds)? {
            self.failures += 1;
            self.first_failure.get_or_insert(self.seeds);
        }
        self.seeds += 1;
        self.seconds += processor_seconds() - start;
        Ok(())
    }

    /// No failure counts as one.
    fn rate(&self) -> f64 {
        f64::from(self.failures.max(1)) / self.seconds
    }
}

pub(crate) fn scenario(file: &Value, registry: &Registry) -> Result<Scenario, Box<dyn Error>> {
    Ok(Scenario::read(&Document::from_value("design", file)?, registry)?)
}

pub(crate) fn fails(scenario: &Scenario, seed: u64) -> Result<bool, Box<dyn Error>> {
    Ok(Hunt::failure_of(&scenario.measure(seed)?).is_some())
}

fn geometric_mean(ratios: &[f64]) -> f64 {
    ratios.iter().product::<f64>().powf(1.0 / ratios.len() as f64)
}

pub(crate) fn print(designs: &[(String, Value)], registry: &Registry, seconds: f64) -> Result<(), Box<dyn Error>> {
    println!("Without and with walks: failures / seeds, processor seconds, and the first failing seed.");
    let mut of_hard_bugs = Vec::new();
    for (name, design) in designs {
        let [without_walks, with_walks] = [false, true].map(|has_walks| {
            let mut file = design.clone();
            file["swarm"] = json!({ "level": "deep", "walks": has_walks });
            scenario(&file, registry)
        });
        let mut campaigns = [without_walks?, with_walks?].map(|scenario| Campaign {
            scenario,
            seeds: 0,
            failures: 0,
            first_failure: None,
            seconds: 0.0,
        });

        let is_open =
            |it: &&mut Campaign| it.seconds < seconds && (it.failures < ENOUGH_FAILURES || it.seeds < FIRST_SEEDS);
        while let Some(next) = campaigns.iter_mut().filter(is_open).min_by(|a, b| a.seconds.total_cmp(&b.seconds)) {
            next.run_seed()?;
        }

        print!("{name:40}");
        for Campaign { seeds, failures, first_failure, seconds, .. } in &campaigns {
            print!(
                " {failures:3} / {seeds:<5} {seconds:4.1}s {:>5} |",
                first_failure.map_or("-".to_owned(), |it| it.to_string())
            );
        }
        let ratio = campaigns[1].rate() / campaigns[0].rate();
        println!(" {ratio:.2} times");
        if campaigns[0].first_failure.is_none_or(|seed| seed >= FIRST_SEEDS) {
            of_hard_bugs.push(ratio);
        }
    }

    println!("The geometric mean of the {} hard bugs is {:.2}.", of_hard_bugs.len(), geometric_mean(&of_hard_bugs));
    Ok(())
}
