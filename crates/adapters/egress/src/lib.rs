//! Requests to endpoints that users name, such as webhooks, and to the operator's Prometheus and transit engine.
//!
//! A URL is hostile input. The guard judges the IP address to which a connection is opened, so neither the spelling of
//! a URL nor a name server can lead a request into the operator's network. This crate knows no events and never retries.

mod dialer;
mod endpoint;
mod exchange;
mod guard;
mod guarded_egress;
mod operator_files;
mod prometheus;
mod prometheus_access;
mod signature;
#[cfg(test)]
mod tests;
mod transit;

pub use domain::IpRange;
pub use guarded_egress::GuardedEgress;
pub use prometheus::{PrometheusServer, PrometheusSource};
pub use prometheus_access::{PrometheusAccess, PrometheusCredential};
pub use signature::parse_secret;
pub use transit::{TransitEngine, TransitKey};
