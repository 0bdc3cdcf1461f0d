//! Conversion of settings to the rules of the HTTP server.

use adapter_http::server::{ConnectionRules, descriptor_limit};
use adapter_http::{EdgeRules, LimitRules, NodeLog, RateLimit, ResponseBudgetRules, SiteRules};
use domain::IpRange;
use guardian_settings::{LimitsSection, Settings};
use reqwest::Url;
use std::time::Duration;

const MIB: usize = 1024 * 1024;
/// Maximum number of in-flight requests per CPU core. A request takes 0.1 to 0.3 ms of CPU time, so at this limit a new
/// request waits up to 80 ms for the others. Writes reach their peak throughput below this limit.
const REQUESTS_PER_CORE_MAX: usize = 256;

/// The rules for requests.
pub(crate) fn edge_rules(settings: &Settings, log: NodeLog, limiters: limiter::LimiterList) -> EdgeRules {
    EdgeRules {
        trusted_proxies: settings.http.trusted_proxies,
        admin_networks: Some(&settings.http.admin_networks)
            .filter(|ranges| !ranges.is_empty())
            .map(|ranges| ranges.iter().filter_map(|text| IpRange::parse(text)).collect()),
        cors_origins: settings.http.cors_origins.clone(),
        site: site_rules(settings),
        dialects: adapter_compat::dialects(),
        limits: limit_rules(&settings.limits),
        requests_max: requests_max(&settings.limits),
        large_bytes_per_second: settings.limits.large_bytes_per_second(),
        response_budget: ResponseBudgetRules {
            per_principal_bytes: settings.limits.answer_mib_per_principal * MIB,
            total_bytes: settings.limits.answer_mib * MIB,
        },
        limiters,
        log,
        settings: settings.without_secrets(),
    }
}

fn site_rules(settings: &Settings) -> SiteRules {
    let url = Url::parse(&settings.http.public_url).ok();
    let is_loopback = |url: &Url| matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
    SiteRules {
        prefix: url.as_ref().map_or("", |url| url.path().trim_end_matches('/')).to_owned(),
        is_plain_loopback: url.is_some_and(|url| url.scheme() == "http" && is_loopback(&url)),
        console: settings.http.console.then_some(crate::console::BUNDLE),
    }
}

/// The rules for connections.
pub(crate) fn connection_rules(settings: &Settings) -> ConnectionRules {
    let http = &settings.http;
    // No limit per address behind proxies, because all connections then come from the proxies' addresses.
    let has_limit = http.connections_per_address > 0 && http.trusted_proxies == 0;
    ConnectionRules {
        watchers_max: http.watchers_max,
        per_address_max: has_limit.then_some(http.connections_per_address),
        idle_timeout: Duration::from_millis(http.idle_timeout_ms),
        age_max: Duration::from_millis(http.connection_age_max_ms),
        write_timeout: Duration::from_millis(http.write_timeout_ms),
        descriptors: descriptor_limit(),
        spans: crate::http_server::spans(),
    }
}

/// The configured limit on in-flight requests. If the setting is 0, returns the number that this machine can serve with
/// short queues.
fn requests_max(limits: &LimitsSection) -> usize {
    match limits.requests_max {
        0 => REQUESTS_PER_CORE_MAX * std::thread::available_parallelism().map_or(1, usize::from),
        configured => configured,
    }
}

fn limit_rules(limits: &LimitsSection) -> LimitRules {
    let limit =
        |requests: u32, window_seconds| (requests > 0).then_some(RateLimit { requests, window_seconds });
    LimitRules {
        read: limit(limits.read_per_second, 1),
        write: limit(limits.write_per_second, 1),
        watch_open: limit(limits.watch_open_per_second, 1),
        sign_in: limit(limits.sign_in_per_minute, 60),
        anonymous: limit(limits.anonymous_per_second, 1),
        cluster_wide: limits.cluster_wide,
    }
}
