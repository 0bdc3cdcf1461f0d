//! Rollouts, the fleet and contracts.

mod contracts;
mod fleet;
mod options;
mod readers;
mod stages;
