//! Turns one scrape after the other into readings of work. It does no I/O.

use super::caddy::{self, CaddyServers};
use super::context::ScrapeContext;
use super::growth::{CounterMemory, ScrapeContinuity};
use super::haproxy::{self, HaproxyBackends};
use super::micrometer::{self, MicrometerRequests};
use super::own_requests::{CountsByClass, OwnRequests, ProbeCursor, ProbeEcho, SUCCESS};
use super::scrape::{MetricsScrape, WantedMetrics};
use crate::process::OwnProbes;
use crate::program::reading::WorkReading;
use reqwest::Url;
use tokio::time::Instant;

pub(super) const WANTED: &[WantedMetrics] = &[haproxy::WANTED, caddy::WANTED, micrometer::WANTED];

#[derive(Debug, Default)]
pub(super) struct MetricsTally {
    format: Option<ScrapedFormat>,
    counters: CounterMemory,
    probe_cursor: ProbeCursor,
    probe_echo: ProbeEcho,
    probes: OwnRequests,
    scrapes: OwnRequests,
}

#[derive(Debug)]
enum ScrapedFormat {
    Haproxy(HaproxyBackends),
    Caddy(CaddyServers),
    Micrometer(MicrometerRequests),
}

impl MetricsTally {
    /// The work since the last scrape that it has taken. Fails if `scrape` counts no requests in a known format.
    pub(super) fn advance(
        &mut self,
        mut scrape: MetricsScrape,
        metrics_url: &Url,
        probes: Option<&OwnProbes>,
        now: Instant,
    ) -> Result<WorkReading, String> {
        let format = match &mut self.format {
            Some(format) if format.is_in(&scrape) => format,
            other => {
                let format = ScrapedFormat::recognise(&scrape)?;
                self.counters = CounterMemory::default();
                other.insert(format)
            }
        };

        let continuity = self.counters.advance(&mut scrape);
        let health_url = probes.map(|probes| &probes.url);
        let context = ScrapeContext { scrape: &scrape, continuity, metrics_url, health_url, now };
        let mut reading = WorkReading {
            format: Some(format.name()),
            unreadable: scrape.unreadable,
            ..WorkReading::default()
        };
        let included = match format {
            ScrapedFormat::Haproxy(backends) => backends.read(context, &mut reading),
            ScrapedFormat::Caddy(servers) => servers.read(context, &mut reading),
            ScrapedFormat::Micrometer(requests) => requests.read(context, &mut reading),
        };

        // A scrape is counted when it ends, so each one has its predecessor among the results.
        let is_reset = continuity != ScrapeContinuity::Continued;
        let scrapes = CountsByClass::from([(SUCCESS, u64::from(included.scrapes))]);
        self.scrapes.subtract(&scrapes, metrics_url.path(), &mut reading.results, is_reset, now);

        if let Some(probes) = probes {
            let mut new = self.probe_cursor.advance(probes);
            if !included.probes {
                new.remove(&SUCCESS);
            }
            if self.probe_echo.has_stopped(new.get(&SUCCESS).copied().unwrap_or(0), &reading) {
                // The missing checks must not be taken for checks that go elsewhere once the metrics count again.
                self.probes = OwnRequests::default();
                return Err("the metrics no longer count any request, not even the health checks".to_owned());
            }
            self.probes.subtract(&new, probes.url.path(), &mut reading.results, is_reset, now);
            reading.open = reading.open.map(|open| open.saturating_sub(probes.open));
        }
        Ok(reading)
    }
}

impl ScrapedFormat {
    fn recognise(scrape: &MetricsScrape) -> Result<Self, String> {
        if scrape.has(haproxy::FRONTEND_RESPONSES) {
            return Ok(Self::Haproxy(HaproxyBackends::default()));
        }
        if scrape.has(caddy::IN_FLIGHT) {
            return Ok(Self::Caddy(CaddyServers::default()));
        }
        if micrometer::has_requests(scrape) {
            return Ok(Self::Micrometer(MicrometerRequests::default()));
        }

        let reason = match scrape.prefixes.first().copied() {
            Some(haproxy::PREFIX) => "the metrics of HAProxy have no frontend with `mode http`",
            Some(caddy::PREFIX) => {
                "the metrics of Caddy count no requests: it has had none yet, or lacks the global option `metrics`"
            }
            Some(micrometer::PREFIX) => "the metrics of this JVM have no `http_server_requests_seconds` yet",
            _ => "the URL has no metrics of HAProxy, Caddy or Micrometer",
        };
        Err(reason.to_owned())
    }

    /// Whether the same program still answers. After a reset, Caddy and Micrometer have no series until a request comes.
    fn is_in(&self, scrape: &MetricsScrape) -> bool {
        match self {
            Self::Haproxy(_) => scrape.has(haproxy::FRONTEND_RESPONSES),
            Self::Caddy(_) => scrape.prefixes.contains(caddy::PREFIX),
            Self::Micrometer(_) => {
                micrometer::has_requests(scrape) || scrape.prefixes.contains(micrometer::PREFIX)
            }
        }
    }

    fn name(&self) -> &'static str {
        match self {
            Self::Haproxy(_) => "HAProxy",
            Self::Caddy(_) => "Caddy",
            Self::Micrometer(_) => "Micrometer",
        }
    }
}
