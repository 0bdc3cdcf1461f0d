//! Rollouts: the leader's controller, which advances or aborts them, and the use cases that steer them. The rules of the
//! steps are the domain's. What instances read is in the module `candidates`, and how they stand in `cohorts`.

mod controller;
mod judge;
mod metric_checks;
mod service;

pub use service::Rollouts;
