//! The alerts and warnings about harmful changes, on a clock that the test advances.

mod automatic;
mod plain_changes;
mod rollouts;
mod routes;
mod shop;
mod staged_changes;
mod webhooks;
