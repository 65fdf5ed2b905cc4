//! The sentences for causes. These files see only the types of `facts`, never the run, and decide no blame.

pub(crate) mod causes;
mod load;
mod messages;
pub(crate) mod names;
mod nodes;
mod reads;
mod requests;
pub(crate) mod sites;
pub(crate) mod time;
mod weaknesses;
mod writes;
