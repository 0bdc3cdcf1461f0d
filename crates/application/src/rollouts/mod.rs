//! Rollouts: the leader's controller, which advances or aborts them, and the use cases that steer them. The rules of the
//! steps are the domain's. What instances read is in the module `candidates`, and how they stand in `cohorts`.

mod admission;
mod bake;
mod churn;
mod controller;
mod group;
mod judge;
mod metric_checks;
mod seats;
mod service;
mod signals;
mod thresholds;
mod watched;
mod words;

pub use service::Rollouts;
