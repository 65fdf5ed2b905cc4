//! The grid of values over which a sweep runs a scenario.

/// The values and seeds of a file's `sweep`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Grid {
    /// The varied values; every combination is a point of the grid.
    pub dimensions: Vec<Dimension>,
    /// The number of seeds per point, starting at the file's seed.
    pub repeat: u64,
}

/// One dimension of a grid.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Dimension {
    /// The JSON Pointer of the varied value.
    pub pointer: String,
    /// The values, as serialised JSON; at least one.
    pub values: Vec<String>,
}
