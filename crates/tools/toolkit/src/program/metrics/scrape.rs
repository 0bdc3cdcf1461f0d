//! Parses a scrape while it arrives, and keeps only the series that count requests.

use prometheus_parse::{Scrape, Value};
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::iter::once;
use std::mem::take;

const SCRAPE_MIB_MAX: usize = 32;
/// A longer line is unreadable.
const LINE_BYTES_MAX: usize = 8192;
/// The number of series that are kept. Those of other metrics do not count.
pub(super) const SERIES_MAX: usize = 50_000;
/// A larger value is unreadable, so that no sum of the series overflows.
const VALUE_MAX: f64 = 1e14;
/// The start of the process, as the libraries of Go and Java name it.
pub(super) const PROCESS_START: &str = "process_start_time_seconds";
pub(super) const HAPROXY_START: &str = "haproxy_process_start_time_seconds";

/// The labels that are kept. The others only tell series apart.
const LABELS: [&str; 9] = ["code", "handler", "le", "method", "path", "proxy", "server", "status", "uri"];

/// The metrics that the reader of one format needs.
#[derive(Debug)]
pub(super) struct WantedMetrics {
    /// Shows the program even if it has none of these metrics.
    pub(super) prefix: &'static str,
    pub(super) counters: &'static [&'static str],
    pub(super) gauges: &'static [&'static str],
}

#[derive(Debug, Default)]
pub(super) struct MetricsScrape {
    pub(super) series: Vec<ScrapedSeries>,
    /// The prefixes of known programs with which any line began.
    pub(super) prefixes: BTreeSet<&'static str>,
    /// The number of lines of known metrics that could not be read.
    pub(super) unreadable: u64,
}

#[derive(Debug)]
pub(super) struct ScrapedSeries {
    pub(super) name: &'static str,
    /// A hash of the name and all labels.
    pub(super) id: u64,
    pub(super) is_counter: bool,
    /// Finite, and not negative.
    pub(super) value: f64,
    /// What a counter has gained since the last scrape.
    pub(super) growth: f64,
    labels: Vec<(&'static str, String)>,
}

#[derive(Debug)]
pub(super) struct ScrapeParser {
    wanted: &'static [WantedMetrics],
    scrape: MetricsScrape,
    /// The start of a line whose end has not arrived.
    line: Vec<u8>,
    bytes: usize,
}

impl MetricsScrape {
    pub(super) fn named(&self, name: &'static str) -> impl Iterator<Item = &ScrapedSeries> {
        self.series.iter().filter(move |series| series.name == name)
    }

    pub(super) fn has(&self, name: &'static str) -> bool {
        self.named(name).next().is_some()
    }
}

impl ScrapedSeries {
    /// Empty if the series lacks it.
    pub(super) fn label(&self, name: &str) -> &str {
        self.labels.iter().find(|(label, _)| *label == name).map_or("", |(_, value)| value)
    }

    /// The value as a count.
    pub(super) fn total(&self) -> u64 {
        whole(self.value)
    }

    /// The growth as a count.
    pub(super) fn added(&self) -> u64 {
        whole(self.growth)
    }

    fn parse(name: &'static str, is_counter: bool, line: &[u8]) -> Option<Self> {
        // Without the comment that gives its type, each line is a sample of its own, also in a histogram.
        let line = String::from_utf8(line.to_vec()).ok()?;
        let sample = Scrape::parse(once(Ok(line))).ok()?.samples.pop()?;
        let Value::Untyped(value) = sample.value else { return None };
        if !(0.0..=VALUE_MAX).contains(&value) {
            return None;
        }

        let mut hasher = DefaultHasher::new();
        (name, sample.labels.to_string()).hash(&mut hasher);
        let labels =
            LABELS.into_iter().filter_map(|label| Some((label, sample.labels.get(label)?.to_owned())));
        Some(Self { name, id: hasher.finish(), is_counter, value, growth: 0.0, labels: labels.collect() })
    }
}

impl ScrapeParser {
    pub(super) fn new(wanted: &'static [WantedMetrics]) -> Self {
        Self { wanted, scrape: MetricsScrape::default(), line: Vec::new(), bytes: 0 }
    }

    /// Takes the next part of the body. Fails if the scrape is too large.
    pub(super) fn push(&mut self, chunk: &[u8]) -> Result<(), String> {
        self.bytes += chunk.len();
        if self.bytes > SCRAPE_MIB_MAX << 20 {
            return Err(format!("the metrics are larger than {SCRAPE_MIB_MAX} MiB"));
        }

        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            // One byte beyond the bound marks the line as too long.
            let room = LINE_BYTES_MAX + 1 - self.line.len();
            self.line.extend(&part[..part.len().min(room)]);
            if part.ends_with(b"\n") {
                self.end_line();
            }
            if self.scrape.series.len() > SERIES_MAX {
                return Err(format!("the metrics of requests have more than {SERIES_MAX} series"));
            }
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> MetricsScrape {
        self.end_line();
        self.scrape
    }

    fn end_line(&mut self) {
        let line = take(&mut self.line);
        let name = line.split(|byte| matches!(byte, b'{' | b' ' | b'\t')).next().unwrap_or_default();
        let mut prefixes = self.wanted.iter().map(|wanted| wanted.prefix);
        self.scrape.prefixes.extend(prefixes.find(|prefix| name.starts_with(prefix.as_bytes())));

        let is_this = |known: &&str| known.as_bytes() == name;
        let counter = self.wanted.iter().flat_map(|wanted| wanted.counters).copied().find(is_this);
        let gauges = self.wanted.iter().flat_map(|wanted| wanted.gauges).copied();
        let Some(name) = counter.or_else(|| gauges.chain([PROCESS_START, HAPROXY_START]).find(is_this))
        else {
            return;
        };
        match ScrapedSeries::parse(name, counter.is_some(), &line) {
            Some(series) if line.len() <= LINE_BYTES_MAX => self.scrape.series.push(series),
            _ => self.scrape.unreadable += 1,
        }
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "values are within `VALUE_MAX`")]
fn whole(value: f64) -> u64 {
    value.round() as u64
}
