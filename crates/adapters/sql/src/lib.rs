//! Users, roles, sessions and the audit log in SQL: PostgreSQL for clusters, embedded SQLite for a single
//! node.
//!
//! One type, [`Database`], implements all stores of `application::ports::identity`, and the log of webhook attempts.
//! Statements are written once, in SQL that both databases accept. Where the dialects differ, the two versions are
//! side by side. This crate contains no authentication logic and does not access the replicated state.

mod administrator_check;
mod admissions;
mod audit;
mod audit_filters;
mod audit_insert;
mod audit_search;
mod audit_source;
mod config_uses;
mod connection;
mod database;
mod emails;
mod epoch_outbox;
mod error;
mod external;
mod factors;
mod grants;
mod groups;
mod key_uses;
mod keyed_credentials;
mod list_columns;
mod locks;
mod migrations;
mod organisations;
mod pending_steps;
mod personal_data;
mod postgres_pool;
mod query_observer;
mod repair;
mod role_columns;
mod roles;
mod rotation;
mod row;
mod security_keys;
mod sessions;
mod settings;
mod statement;
mod throttle;
mod users;
mod webhook_attempts;

pub use database::{Connections, Database};
pub use error::OpenError;
pub use migrations::{migrate, schema_version};
pub use settings::DatabaseSettings;
