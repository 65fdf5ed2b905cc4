//! The odds of each ingredient of a recipe.
//!
//! A failure often needs five ingredients at once, and independent draws rarely bring them together. So a seed first draws a theme,
//! which favours the ingredients that help each other. No theme excludes any.

use crate::deep::dice::Dice;

/// Single numbers are chances in percent, and pairs are choices with their weights.
pub(super) struct Theme {
    pub(super) name: &'static str,
    pub(super) rules: [(u64, u64); 4],
    /// The factors on the weights of the rules that separate replicas, and of those that restart them.
    pub(super) cuts: u64,
    pub(super) restarts: u64,
    /// The mean number of faults of a service that are active or being recovered from, in percent.
    pub(super) pressure: [u64; 3],
    pub(super) cue: u64,

    pub(super) fast_network: u64,
    pub(super) late_messages: u64,
    pub(super) copies: u64,
    pub(super) slow_disks: u64,
    pub(super) points: u64,
    pub(super) bursts: u64,

    /// The number of operations in one time scale.
    pub(super) operations: [u64; 3],
    pub(super) impatience: u64,
    pub(super) separate_readers: u64,
    pub(super) appends: u64,
    pub(super) one_key: u64,
}

/// Two sides that both serve, and clients that look at both quickly.
const SPLITS: Theme = Theme {
    name: "splits",
    rules: [(2, 12), (3, 4), (5, 1), (8, 1)],
    cuts: 5,
    restarts: 1,
    pressure: [80, 120, 200],
    cue: 15,
    fast_network: 80,
    late_messages: 30,
    copies: 5,
    slow_disks: 5,
    points: 15,
    bursts: 75,
    operations: [4, 4, 10],
    impatience: 95,
    separate_readers: 90,
    appends: 10,
    one_key: 85,
};

/// Restarts between a promise and its sync, and operations whose loss stays visible.
const RESTARTS: Theme = Theme {
    name: "restarts",
    rules: [(2, 2), (3, 3), (5, 3), (8, 1)],
    cuts: 1,
    restarts: 4,
    pressure: [150, 300, 600],
    cue: 50,
    fast_network: 30,
    late_messages: 40,
    copies: 10,
    slow_disks: 70,
    points: 40,
    bursts: 20,
    operations: [2, 2, 4],
    impatience: 75,
    separate_readers: 40,
    appends: 45,
    one_key: 50,
};

/// Messages that arrive late or twice, while leaders come and go.
const RACES: Theme = Theme {
    name: "races",
    rules: [(2, 3), (3, 3), (5, 2), (8, 1)],
    cuts: 1,
    restarts: 1,
    pressure: [100, 200, 400],
    cue: 50,
    fast_network: 15,
    late_messages: 70,
    copies: 45,
    slow_disks: 20,
    points: 70,
    bursts: 35,
    operations: [2, 4, 10],
    impatience: 55,
    separate_readers: 40,
    appends: 45,
    one_key: 50,
};

impl Theme {
    pub(super) fn draw(dice: &mut Dice) -> &'static Self {
        dice.pick(&[&SPLITS, &RESTARTS, &RACES])
    }
}
