//! Rollouts: the leader's controller, and the use cases that steer them. The controller decides nothing itself. It
//! collects the input of [`rollout_rules::decide`], and carries out its output. What instances read is in the module
//! `candidates`, and what users see in `cohorts`.

mod actions;
mod alarms;
mod alerts;
mod blocker;
mod controller;
mod metric_queries;
mod replaced_secrets;
mod reporting;
mod service;
mod unstaged;
mod watched;

pub use service::Rollouts;
