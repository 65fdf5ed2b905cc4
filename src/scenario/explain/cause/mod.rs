//! The diagnosis of findings, from the span trees, the deliveries and the faults of a run. It returns `facts`, and no sentences.
//!
//! The numbers in an account add up: each request has exactly one cause, and the parts of a critical path sum to the latency. A
//! run that kept no record of its requests has no account.

mod activities;
mod backlog;
mod clock_order;
mod compensations;
mod critical_path;
mod demand;
mod diagnosis;
mod doubled_writes;
mod explainer;
mod failure;
mod failure_groups;
mod faults;
mod figures;
mod first_election;
mod guards;
mod health;
mod hindrance;
mod late_answers;
mod leads;
mod locks;
mod long_jobs;
mod lost_update;
mod misses;
mod missing_writes;
mod old_answers;
mod operations;
mod origin;
mod overload;
mod programs;
mod queueing;
mod repeated_writes;
mod repetitions;
mod replica_lag;
mod replicas;
mod service_outages;
mod signature;
mod slow_messages;
mod slowdown;
mod stampede;
mod strain;
mod tcp;
mod time_shares;
mod weaknesses;
mod witnesses;
mod workload;
mod write_route;

pub(crate) use explainer::Explainer;
pub(crate) use leads::follow_lead;
