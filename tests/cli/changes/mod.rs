//! Protected environments, change requests, alerts and webhooks.

mod commands;
mod hints;
mod library;
mod pipeline;
mod policies;
pub mod team;
