//! Rollouts, the fleet and contracts.

mod alarms;
mod automatic;
mod contracts;
mod exceptions;
mod exemptions;
mod fleet;
mod groups;
mod options;
mod order;
mod queue;
mod readers;
mod routes;
mod running;
mod stages;
mod switch_back;
mod way_back;
