//! Counts the work of a program from its metrics, in the text format of Prometheus. It knows `HAProxy`, Caddy and
//! Micrometer, and nothing of reports.

mod caddy;
mod context;
mod durations;
mod growth;
mod haproxy;
mod micrometer;
mod open;
mod own_requests;
mod scrape;
mod tally;
#[cfg(test)]
mod tests;

use self::scrape::{MetricsScrape, ScrapeParser};
use self::tally::{MetricsTally, WANTED};
use super::reading::WorkReading;
use crate::process::{HealthUrl, cause, direct_client};
use reqwest::header::ACCEPT;
use reqwest::{Client, Url};
use std::time::Duration;
use tokio::time::Instant;

/// The time for a whole scrape.
const SCRAPE_LIMIT: Duration = Duration::from_secs(5);

/// The address of a program's metrics, and what they showed last.
#[derive(Debug)]
pub struct MetricsSource {
    url: Url,
    client: Client,
    tally: MetricsTally,
}

impl MetricsSource {
    pub fn parse(text: &str) -> Result<Self, String> {
        let (url, client) = direct_client(text)?;
        Ok(Self { url, client, tally: MetricsTally::default() })
    }

    /// The URL without its user, password and query, which may be secret.
    pub fn address(&self) -> String {
        format!("{}{}", self.url.origin().ascii_serialization(), self.url.path())
    }

    /// Scrapes once, and returns the work since the last good scrape, without the scrapes and the checks of `health`.
    /// The first scrape has no work. A failure quotes neither the URL nor the body.
    pub async fn read(&mut self, health: Option<&HealthUrl>) -> Result<WorkReading, String> {
        let scrape = self.scrape().await?;
        // Only after the scrape do the probes include every check that it may have counted.
        let probes = health.map(HealthUrl::probes);
        self.tally.advance(scrape, &self.url, probes.as_ref(), Instant::now())
    }

    async fn scrape(&self) -> Result<MetricsScrape, String> {
        let request = self.client.get(self.url.clone()).header(ACCEPT, "text/plain; version=0.0.4");
        let mut response = request.timeout(SCRAPE_LIMIT).send().await.map_err(failure)?;
        if !response.status().is_success() {
            return Err(format!("the URL answered with {}", response.status()));
        }

        let mut parser = ScrapeParser::new(WANTED);
        while let Some(chunk) = response.chunk().await.map_err(failure)? {
            parser.push(&chunk)?;
        }
        Ok(parser.finish())
    }
}

fn failure(error: reqwest::Error) -> String {
    if error.is_timeout() {
        format!("the URL did not answer within {} s", SCRAPE_LIMIT.as_secs())
    } else {
        format!("the URL cannot be read: {}", cause(error))
    }
}
