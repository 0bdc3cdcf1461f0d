//! Tests of the identity stores on a real PostgreSQL and on SQLite: the conformance tests, and behaviour specific to
//! databases.

mod conformance;
mod databases;
mod dumps;
mod keyed_credentials;
mod opening;
mod outage;
mod personal_data;
mod repair;
mod sharing;
mod tampering;
mod webhook_attempts;
