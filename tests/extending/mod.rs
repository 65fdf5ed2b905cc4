//! Users' own kinds, models, expectations and invariants, and wrapped libraries.

mod expectation;
mod hidden_objects;
mod kind;
mod library;
mod model;
mod policies;
mod properties;
mod rechecks;
mod roll_call;
mod sequencer;
mod tolerances;
