//! The HTTP adapter: implements the contract of `openapi.yaml` with the use cases.
//!
//! - A handler extracts its input, calls one use case, and builds the response.
//! - `problem` maps every refusal to a problem document.
//! - `edge` is the middleware of every response.
//! - `dialects` serves the drop-in endpoints of another adapter, behind the same middleware.
//! - `guardian_api::operations` declares each operation, and its handler has the same name.
//! - [`server`] accepts connections.
//!
//! The modules import each other in one direction, which `tests/tidy/circles.rs` enforces. From the top, the main ones
//! are `router`, `v1`, `server`, `edge`, `extract`, `state`, `watchers`, `convert`, `limit` and `problem`.
//!
//! This crate does not depend on storage or consensus, and reads no certificates.

mod client_address;
mod compress;
mod console;
mod convert;
mod cookie;
mod dialects;
mod docs;
mod edge;
mod entity_tag;
mod export_stream;
mod extract;
mod header_value;
mod layer;
mod limit;
mod media_type;
mod operation;
mod page;
mod ports;
mod prefix;
mod probes;
mod problem;
#[cfg(test)]
mod query_tests;
mod reply;
mod report_groups;
mod request_info;
mod resource_path;
mod router;
mod routes;
pub mod server;
mod state;
mod strict;
mod subject;
mod tenant_limits;
mod times;
mod v1;
mod watchers;

pub use client_address::TlsConnection;
pub use docs::OPENAPI_YAML;
pub use edge::{AccessRecord, LoggedRequest, LoggedResponse, ProbesOnly};
pub use limit::{LimitRules, RateLimit};
pub use ports::{
    ConsoleBundle, EdgeRules, FinishedRequest, HttpObserver, HttpPorts, LogControl, MetricsFormat, NodeLog,
    Probes, Readiness, SiteRules, Traffic, WatchRules,
};
pub use router::router;
pub use tenant_limits::{ResponseBudgetRules, ResponseReservation};
