//! Rollouts: the candidates that instances read, and the leader's controller that advances or aborts them. The rules of
//! the steps are the domain's.

pub(crate) mod cache;
mod checks;
mod cohort;
mod controller;
pub(crate) mod judge;
pub(crate) mod progress;
mod readers;
pub(crate) mod staged;
mod steering;
