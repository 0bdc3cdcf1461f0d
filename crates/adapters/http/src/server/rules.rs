//! The limits and timeouts of connections that an operator sets.

use super::traced::RequestSpans;
use std::time::Duration;

/// Settings of connections.
#[derive(Clone, Copy, Debug)]
pub struct ConnectionRules {
    /// Maximum number of watchers, each of which may need a connection; 0 for the default.
    pub watchers_max: usize,
    /// Maximum number of connections per address; `None` for no separate limit.
    pub per_address_max: Option<usize>,
    /// Idle time after which a connection is closed.
    pub idle_timeout: Duration,
    /// Age after which a connection accepts no new requests.
    pub age_max: Duration,
    /// Time after which a response is aborted because the client has stopped reading it.
    pub write_timeout: Duration,
    /// The limit of open files of this process; `None` for no limit.
    pub descriptors: Option<u64>,
    /// `None` without traces.
    pub spans: Option<RequestSpans>,
}
