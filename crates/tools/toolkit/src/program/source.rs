//! The access log or the metrics of a program, behind one way to read them.

use super::access_log::{self, AccessLogReader};
use super::metrics::MetricsSource;
use super::reading::WorkReading;
use crate::process::HealthUrl;
use guardian_client::InstanceSignals;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;

/// The time between two reads. What a log gets in that time before it is emptied is lost.
const LOG_PAUSE: Duration = Duration::from_millis(250);
const SCRAPE_PAUSE: Duration = Duration::from_secs(1);
/// Each request is counted on its own, so a counter that jumps must not keep a thread busy for hours.
const SCRAPED_REQUESTS_MAX: u64 = 10_000_000;

/// Where a program says what it has served.
#[derive(Debug)]
pub struct WorkSource(WorkReader);

#[derive(Debug)]
enum WorkReader {
    Log { path: PathBuf, log: Arc<Mutex<AccessLogReader>> },
    Metrics { address: String, metrics: Box<Mutex<MetricsSource>>, health: Option<HealthUrl> },
}

/// What one read of a source has found.
#[derive(Debug, Default, Eq, PartialEq)]
pub(super) struct SourceNews {
    /// Present if the source has shown that it works: by a readable line, also that of a probe, or by a good scrape.
    pub(super) format: Option<&'static str>,
    /// The number of requests that count as work.
    pub(super) requests: u64,
    pub(super) unreadable_lines: u64,
    pub(super) skipped_bytes: u64,
    /// Why the source cannot be read. It quotes none of its text.
    pub(super) failure: Option<String>,
}

impl WorkSource {
    /// The requests of `health` are left out.
    pub fn access_log(path: &Path, health: Option<&HealthUrl>) -> Self {
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        let log = AccessLogReader::new(path.clone(), health.map(|health| health.probes().url));
        Self(WorkReader::Log { path, log: Arc::new(Mutex::new(log)) })
    }

    /// The requests of `health` are left out. Fails if the URL is invalid.
    pub fn metrics(url: &str, health: Option<&HealthUrl>) -> Result<Self, String> {
        let metrics = MetricsSource::parse(url)?;
        let address = metrics.address();
        Ok(Self(WorkReader::Metrics {
            address,
            metrics: Box::new(Mutex::new(metrics)),
            health: health.cloned(),
        }))
    }

    /// Reads the source once, and says which format it has, or why none was found.
    pub async fn describe(&self) -> String {
        let found = match &self.0 {
            WorkReader::Log { path, .. } => access_log::describe(path).map_err(|error| error.to_string()),
            WorkReader::Metrics { metrics, .. } => {
                let reading = metrics.lock().await.read(None).await;
                reading.map(|reading| {
                    format!("found the metrics of {}", reading.format.unwrap_or("no known program"))
                })
            }
        };
        match found {
            Ok(found) => format!("{self}: {found}"),
            Err(cause) => format!("warning: {self}: found no format: {cause}"),
        }
    }

    pub(super) fn is_log(&self) -> bool {
        matches!(self.0, WorkReader::Log { .. })
    }

    /// The path, or the URL without its secret parts.
    pub(super) fn location(&self) -> String {
        match &self.0 {
            WorkReader::Log { path, .. } => path.display().to_string(),
            WorkReader::Metrics { address, .. } => address.clone(),
        }
    }

    pub(super) fn pause(&self) -> Duration {
        if self.is_log() { LOG_PAUSE } else { SCRAPE_PAUSE }
    }

    /// Counts the work since the last call in each of `signals`.
    pub(super) async fn read(&self, signals: Vec<InstanceSignals>) -> SourceNews {
        let counted = match &self.0 {
            WorkReader::Log { log, .. } => {
                let mut log = log.clone().lock_owned().await;
                spawn_blocking(move || count_lines(&mut log, &signals)).await
            }
            WorkReader::Metrics { metrics, health, .. } => {
                match metrics.lock().await.read(health.as_ref()).await {
                    Ok(reading) => spawn_blocking(move || count_reading(&reading, &signals)).await,
                    Err(cause) => return SourceNews::failed(cause),
                }
            }
        };
        // The message of a panic could quote a line.
        counted.unwrap_or_else(|_| SourceNews::failed("an internal error occurred".to_owned()))
    }
}

impl std::fmt::Display for WorkSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let kind = if self.is_log() { "access log" } else { "metrics address" };
        write!(f, "the {kind} {}", self.location())
    }
}

impl SourceNews {
    fn failed(cause: String) -> Self {
        Self { failure: Some(cause), ..Self::default() }
    }
}

fn count_lines(log: &mut AccessLogReader, signals: &[InstanceSignals]) -> SourceNews {
    let news = log.read(|request| signals.iter().for_each(|signals| signals.count_request(request)));
    // Reports have work only once the log is known to function. A wrong path must not look like an idle program.
    for signals in signals.iter().filter(|_| news.format.is_some()) {
        signals.count_open_requests(0, Duration::ZERO, 0);
    }
    news
}

fn count_reading(reading: &WorkReading, signals: &[InstanceSignals]) -> SourceNews {
    let requests = reading.ended();
    if requests > SCRAPED_REQUESTS_MAX {
        return SourceNews::failed(format!(
            "its counters have grown by {requests} at once, which is not counted"
        ));
    }

    for signals in signals {
        reading.requests().for_each(|request| signals.count_request(&request));
        signals.count_open_requests(reading.open.unwrap_or(0), reading.oldest_open, reading.overdue);
    }
    SourceNews {
        format: reading.format,
        requests,
        unreadable_lines: reading.unreadable,
        ..SourceNews::default()
    }
}
