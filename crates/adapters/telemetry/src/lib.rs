//! Logs, metrics and traces. This crate does not depend on `domain` or `application`: callers pass numbers and fixed
//! labels.

mod access_format;
mod backups;
mod caches;
mod configs;
mod database;
mod disk;
mod fleet;
mod http;
mod identity;
mod jobs;
mod log_output;
mod metrics;
mod new_traces;
mod openmetrics;
mod otlp;
mod peers;
mod raft;
mod recent;
mod reference;
mod register;
mod reviews;
mod secrets;
mod storage;
mod traces;
mod tracing_lines;
mod watch;

pub use backups::BackupGauges;
pub use database::DatabaseGauges;
pub use disk::DiskGauges;
pub use fleet::FleetGauges;
pub use http::{ROUTES_MAX, UNMATCHED_ROUTE};
pub use identity::IdentityGauges;
pub use jobs::JobGauges;
pub use log_output::flush_log;
pub use metrics::Metrics;
pub use otlp::{OtlpError, OtlpExporter};
pub use raft::{RaftGauges, RaftState};
pub use recent::recent_log_lines;
pub use reference::metrics_reference;
pub use register::{MetricInfo, MetricLabel, MetricsError};
pub use reviews::ReviewGauges;
pub use secrets::SecretGauges;
pub use storage::FileSizes;
pub use traces::{
    SPANS, Traces, exports_traces, forwarded_span, proposal_step, request_answered, request_span, traceparent,
};
pub use tracing_lines::{
    LogFormat, TracingError, UnknownLogFormat, check_log_filter, init_tracing, log_filter, set_log_filter,
};
