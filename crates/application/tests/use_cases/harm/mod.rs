//! The alerts and warnings about harmful changes, on a clock that the test advances.

mod plain_changes;
mod rollouts;
mod shop;
