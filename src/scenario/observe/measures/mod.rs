//! The figures of services and clients, from the host's measures. `catalog` declares them, and `figures` computes them.

mod catalog;
mod figures;
mod replicas;

pub(crate) use figures::figures;
