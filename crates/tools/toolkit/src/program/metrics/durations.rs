//! The durations of requests, from the growth of a histogram, or of a summary that has only a count and a sum.

use super::scrape::ScrapedSeries;
use crate::program::reading::ResultGroup;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Debug, Default)]
pub(super) struct HistogramGrowth {
    pub(super) count: u64,
    seconds: f64,
    /// The number of requests that took at most each finite bound.
    buckets: BTreeMap<Duration, u64>,
}

impl HistogramGrowth {
    /// Adds a series whose name ends in `_count`, `_sum` or `_bucket`.
    pub(super) fn add(&mut self, series: &ScrapedSeries) {
        if series.name.ends_with("_count") {
            self.count += series.added();
        } else if series.name.ends_with("_sum") {
            self.seconds += series.growth;
        } else if let Some(bound) = series.label("le").parse().ok().and_then(duration) {
            *self.buckets.entry(bound).or_default() += series.added();
        }
    }

    /// The number of requests that are known to have taken longer than `limit`.
    pub(super) fn longer_than(&self, limit: Duration) -> u64 {
        self.buckets.range(limit..).next().map_or(0, |(_, within)| self.count.saturating_sub(*within))
    }

    /// A group like `kind` for each bucket. Its duration is the one in that bucket that is nearest to the mean: with the
    /// bound, a step from 99 to 101 ms would look like one from 100 to 250.
    pub(super) fn groups(&self, kind: &ResultGroup) -> Vec<ResultGroup> {
        #[expect(clippy::cast_precision_loss, reason = "a mean need not be exact")]
        let mean = duration(self.seconds / self.count as f64).unwrap_or_default();
        let mut groups = Vec::new();
        let mut shortest = Duration::ZERO;
        let mut counted = 0;

        for (&bound, &within) in self.buckets.iter().chain([(&Duration::MAX, &self.count)]) {
            // A busy program does not print its buckets and its count at one moment.
            let count = within.min(self.count).saturating_sub(counted);
            if count > 0 {
                groups.push(ResultGroup {
                    count,
                    duration: Some(mean.max(shortest).min(bound)),
                    ..kind.clone()
                });
            }
            counted += count;
            shortest = bound.saturating_add(Duration::from_millis(1));
        }
        groups
    }
}

fn duration(seconds: f64) -> Option<Duration> {
    Duration::try_from_secs_f64(seconds).ok()
}
