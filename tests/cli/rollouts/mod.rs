//! Rollouts, the fleet and contracts.

mod contracts;
mod exceptions;
mod fleet;
mod groups;
mod locks;
mod options;
mod readers;
mod running;
mod stages;
mod way_back;
