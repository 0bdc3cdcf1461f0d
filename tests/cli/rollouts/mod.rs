//! Rollouts, the fleet and contracts.

mod automatic;
mod contracts;
mod exceptions;
mod exemptions;
mod fleet;
mod groups;
mod locks;
mod options;
mod readers;
mod routes;
mod running;
mod stages;
mod way_back;
