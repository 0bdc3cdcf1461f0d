//! Ports and settings of this adapter besides the use cases: health, metrics, ids, limits.

use crate::limit::LimitRules;
use crate::tenant_limits::ResponseBudgetRules;
use application::ports::IdGenerator;
use serde_json::Value;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// The readiness of the node.
#[derive(Clone, Debug)]
pub struct Readiness {
    /// Whether the node should receive traffic.
    pub ready: bool,
    /// The checks: name, result, and a message for operators.
    pub checks: Vec<(&'static str, bool, String)>,
}

/// The requests that a readiness probe asks about.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Traffic {
    /// All requests.
    #[default]
    All,
    /// Only stale reads, which need no leader.
    StaleReads,
}

/// Health of the node. Every method returns immediately.
pub trait Probes: Send + Sync {
    /// Whether the process works, independent of other nodes. The error names the failed part, for operators.
    fn live(&self) -> Result<(), String>;

    /// Whether the node should receive these requests.
    fn ready(&self, traffic: Traffic) -> Readiness;

    /// Whether the start-up is complete.
    fn started(&self) -> bool;
}

/// The metric labels of a finished request. No value is free text from a client.
#[derive(Clone, Copy, Debug)]
pub struct FinishedRequest<'a> {
    /// A standard method, or `OTHER`.
    pub method: &'static str,
    /// The matched route template, or `unmatched`.
    pub route: &'a str,
    /// The operation id in the `OpenAPI` document; `None` without a matching operation.
    pub operation: Option<&'a str>,
    /// The status of the response; 499 if the client disconnected first.
    pub status: u16,
    /// The stable code of a problem.
    pub code: Option<&'static str>,
    /// The name of the limit that the request reached; empty if there is none.
    pub limit: &'a str,
    /// Whether the request asked for a dry run.
    pub dry_run: bool,
    /// The time until the response was ready.
    pub seconds: f64,
}

/// Observes every request.
pub trait HttpObserver: Send + Sync {
    /// A request started.
    fn started(&self);

    /// A request ended.
    fn finished(&self, request: &FinishedRequest<'_>);

    /// A request has `X-Forwarded-For`, which is ignored because no proxy is trusted.
    fn forwarded_for_ignored(&self) {}

    /// A watch or a waiting read started.
    fn watch_opened(&self) {}

    /// A watch or a waiting read ended.
    fn watch_closed(&self) {}

    /// An event was sent: `put`, `delete`, `bookmark`, `reset`, `synced` or `change`.
    fn watch_sent(&self, _event: &'static str) {}
}

/// A text format of metrics.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MetricsFormat {
    /// The Prometheus text format 0.0.4.
    Text,
    /// `OpenMetrics` 1.0.
    OpenMetrics,
}

/// Settings of watches.
#[derive(Clone, Debug)]
pub struct WatchRules {
    /// Maximum number of watchers of this node, including waiting reads; 0 for the default limits.
    pub watchers_max: usize,
    /// Idle time after which a watcher is sent a bookmark.
    pub heartbeat: Duration,
    /// Becomes true when the node stops; all watches then end.
    pub stopping: watch::Receiver<bool>,
}

impl Default for WatchRules {
    fn default() -> Self {
        let stopping = watch::channel(false).1;
        Self { watchers_max: 0, heartbeat: Duration::from_secs(15), stopping }
    }
}

/// How many watchers a node and one principal may have.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WatcherLimits {
    pub(crate) node: usize,
    pub(crate) principal: usize,
}

impl WatcherLimits {
    /// A principal gets a quarter of a configured limit. By default it gets nine tenths of its project's half: a rolling
    /// restart can bring all 10,000 instances of one API key to one node, and four times as many would not fit into 2 GiB.
    pub(crate) fn of(watchers_max: usize) -> Self {
        match watchers_max {
            0 => Self { node: 25_000, principal: 11_250 },
            node => Self { node, principal: node / 4 },
        }
    }
}

/// Reads and changes the log filter at run time.
pub trait LogControl: Send + Sync {
    /// The current filter.
    fn filter(&self) -> Option<String>;

    /// Replaces the filter. Fails with a message if the filter is invalid.
    fn set(&self, filter: &str) -> Result<(), String>;

    /// Recent log lines in order, without the access log.
    fn recent(&self) -> Vec<String>;
}

/// The log control of this node, if there is one.
#[derive(Clone, Default)]
pub struct NodeLog(pub Option<Arc<dyn LogControl>>);

impl fmt::Debug for NodeLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeLog")
    }
}

/// How browsers reach the node.
#[derive(Clone, Debug, Default)]
pub struct SiteRules {
    /// The path of the public URL without a last slash, such as `/guardian`; may be empty.
    pub prefix: String,
    /// Whether the public URL is plain HTTP on loopback.
    pub is_plain_loopback: bool,
    /// The web console; `None` if it is turned off.
    pub console: Option<ConsoleBundle>,
}

/// The built web console.
#[derive(Clone, Copy, Debug)]
pub struct ConsoleBundle {
    /// The page, with the placeholders `__BASE__` and `__NONCE__`.
    pub page: &'static str,
    /// The path and the gzipped content of each other file.
    pub files: &'static [(&'static str, &'static [u8])],
    /// Generates a text of letters and digits that nobody can guess.
    pub nonce: fn() -> String,
}

/// Settings of the middleware.
#[derive(Clone, Debug, Default)]
pub struct EdgeRules {
    /// The number of entries that the proxies in front append to `X-Forwarded-For`.
    pub trusted_proxies: usize,
    /// The networks from which platform and cluster operations are accepted; `None` means all.
    pub admin_networks: Option<domain::Networks>,
    /// The origins whose pages may read responses, such as `https://console.example`; none by default.
    pub cors_origins: Vec<String>,
    /// How browsers reach the node, and its console.
    pub site: SiteRules,
    /// The drop-in endpoints; none by default.
    pub dialects: Vec<Arc<dyn drop_in::DropInDialect>>,
    /// Rate limits.
    pub limits: LimitRules,
    /// Maximum number of requests in progress in each `Pool`; 0 means unlimited. Watches, waiting reads and imports do
    /// not count.
    pub requests_max: usize,
    /// The rate at which a project may write large documents, in bytes per second; 0 means unlimited. The rate of work
    /// on large documents is derived from it.
    pub large_bytes_per_second: u64,
    /// Limits of unread responses.
    pub response_budget: ResponseBudgetRules,
    /// The list to which the router adds its limiters.
    pub limiters: limiter::LimiterList,
    /// Access to the log filter.
    pub log: NodeLog,
    /// The settings of the node as a JSON object, without secrets, for support.
    pub settings: Value,
}

/// The dependencies of the router besides the use cases.
#[derive(Clone)]
pub struct HttpPorts {
    /// The node's health.
    pub probes: Arc<dyn Probes>,
    /// Observes every request.
    pub observer: Arc<dyn HttpObserver>,
    /// Renders the metrics.
    pub metrics: Arc<dyn Fn(MetricsFormat) -> String + Send + Sync>,
    /// Generates ids for requests without one.
    pub ids: Arc<dyn IdGenerator>,
    /// Timeout of a request. A write that exceeds it has an unknown outcome.
    pub request_timeout: Duration,
    /// Settings of watches.
    pub watch: WatchRules,
    /// Settings of the middleware.
    pub edge: EdgeRules,
}

impl fmt::Debug for HttpPorts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpPorts").field("request_timeout", &self.request_timeout).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_key_fits_a_fleet_by_default_and_gets_a_quarter_of_a_configured_limit() {
        let default = WatcherLimits::of(WatchRules::default().watchers_max);
        assert!(default.principal > 10_000 && default.principal < default.node / 2, "{default:?}");
        assert_eq!(WatcherLimits::of(default.node).principal, 6250);
    }
}
