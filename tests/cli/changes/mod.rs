//! Protected environments, change requests, alerts and webhooks.

mod commands;
mod hints;
mod library;
mod pipeline;
mod policies;
mod schedules;
pub mod team;
