//! The fields `chaos` and `swarm`.

use std::fmt;

use serde_json::json;

use crate::format::vary::vary;
use crate::model::faults::{Chaos, Intensity};
use crate::model::variation::WrittenVariation;
use crate::reader::input::{Fields, Shape, either, object, one_of};

/// The fields `chaos` and `swarm`.
#[derive(Default)]
pub(crate) struct WrittenChaos {
    pub(crate) chaos: Option<Chaos>,
    /// The values of the file, other than faults, that a swarm draws from the seed.
    pub(crate) vary: WrittenVariation,
}

/// Reads the fields `chaos` and `swarm`. A scenario may have at most one of them.
pub(crate) fn chaos(fields: &mut Fields<'_>) -> WrittenChaos {
    let preset = fields.maybe("chaos", "Every family of faults that the services tolerate, at this level.", level());
    let doc = "A random subset of these families, each with a random intensity up to this level, and other values \
     of the file; cannot be combined with `chaos`.";
    let swarm = fields.maybe("swarm", doc, either(level().map(|level| (Some(level), Vec::new())), object(swarm)));
    let (preset, swarm) = (preset.flatten(), swarm.flatten());
    if preset.is_some() && swarm.is_some() {
        fields.refuse("swarm", "a scenario has \"chaos\" or a \"swarm\", not both");
    }
    let (level, vary) = swarm.unwrap_or_default();
    WrittenChaos { chaos: level.map(Chaos::Swarm).or(preset.map(Chaos::Preset)), vary }
}

fn swarm(fields: &mut Fields<'_>) -> Option<(Option<Intensity>, WrittenVariation)> {
    let level = fields.maybe("level", "The highest intensity of the faults; without it there are none.", level());
    let doc = "Values of the file that the seed draws, by JSON Pointer: one of a list, or a number from a range on \
               a logarithmic scale. Not `/seed`, `/version`, `/swarm` or `/sweep`.";
    let vary = fields.optional("vary", doc, vary(), json!({}));
    Some((level?, vary?))
}

fn level() -> Shape<Intensity> {
    one_of([("calm", Intensity::Calm), ("realistic", Intensity::Realistic), ("harsh", Intensity::Harsh)])
}

impl Chaos {
    pub(super) const fn level(self) -> Intensity {
        match self {
            Self::Preset(level) | Self::Swarm(level) => level,
        }
    }

    /// The preset with every family that a swarm can draw.
    pub(crate) const fn whole(self) -> Self {
        Self::Preset(self.level())
    }
}

impl fmt::Display for Chaos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Preset(level) => write!(f, "Chaos, {}", name(*level)),
            Self::Swarm(level) => write!(f, "Swarm, up to {}", name(*level)),
        }
    }
}

const fn name(level: Intensity) -> &'static str {
    match level {
        Intensity::Calm => "calm",
        Intensity::Realistic => "realistic",
        Intensity::Harsh => "harsh",
    }
}
