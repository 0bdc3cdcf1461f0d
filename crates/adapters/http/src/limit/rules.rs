//! Settings of rate limits.

/// A number of requests per window. This number is also the maximum burst.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RateLimit {
    /// The number of requests.
    pub requests: u32,
    /// The window, in seconds.
    pub window_seconds: u32,
}

/// The rate limits of this node; `None` is no limit.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LimitRules {
    /// Reads, per principal.
    pub read: Option<RateLimit>,
    /// Changes, per principal.
    pub write: Option<RateLimit>,
    /// Opened watches, per principal.
    pub watch_open: Option<RateLimit>,
    /// Sign-ins, refreshes and registrations, per address.
    pub sign_in: Option<RateLimit>,
    /// Requests without a credential or with an invalid one, per address.
    pub anonymous: Option<RateLimit>,
    /// Whether the limits per principal also count the requests that other members have admitted.
    pub cluster_wide: bool,
}
