//! Protected environments, change requests, alerts and webhooks.

mod commands;
mod library;
mod pipeline;
mod policies;
mod team;
