//! Works out what each counter has gained since the last scrape. A sum of counters would run backwards whenever one of
//! them is reset or vanishes, so each series is compared with itself.

use super::scrape::{HAPROXY_START, MetricsScrape, PROCESS_START, SERIES_MAX};
use std::collections::HashMap;

/// Go derives the start of its process from the time of the boot, which wavers.
const START_TOLERANCE_SECONDS: f64 = 1.5;
/// A new process may well have served fewer by itself, and counting them twice does no harm.
const CARRIED_EVENTS_MIN: f64 = 20.0;

/// How a scrape relates to the one before.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum ScrapeContinuity {
    /// Nothing can be compared, so no counter has grown.
    Baseline,
    Continued,
    /// Counters have begun again. What they gained between the last scrape and their reset is lost.
    Reset,
}

#[derive(Debug, Default)]
pub(super) struct CounterMemory {
    has_baseline: bool,
    /// In seconds since the epoch.
    process_start: Option<f64>,
    /// By the id of the series.
    values: HashMap<u64, f64>,
}

impl CounterMemory {
    /// Sets the growth of each counter in `scrape`, and remembers their values.
    pub(super) fn advance(&mut self, scrape: &mut MetricsScrape) -> ScrapeContinuity {
        let mut continuity = self.compare_process(scrape);
        if continuity == ScrapeContinuity::Reset && self.may_be_carried_over(scrape) {
            continuity = ScrapeContinuity::Baseline;
        }
        if continuity != ScrapeContinuity::Continued {
            self.values.clear();
        }

        // A series that has vanished is remembered while there is room, because it may return with its old count.
        let mut earlier = HashMap::new();
        if self.values.len() > SERIES_MAX {
            earlier = std::mem::take(&mut self.values);
        }

        for series in scrape.series.iter_mut().filter(|series| series.is_counter) {
            let old = self.values.insert(series.id, series.value);
            let old = old.or_else(|| earlier.get(&series.id).copied()).unwrap_or(0.0);
            if series.value < old {
                continuity = ScrapeContinuity::Reset;
                series.growth = series.value;
            } else if continuity != ScrapeContinuity::Baseline {
                series.growth = series.value - old;
            }
        }
        continuity
    }

    /// A new process of `HAProxy` can continue the counters of the old one, from its `stats-file`. That file may be a
    /// little older than the last scrape, so the counters need not have reached their old values.
    fn may_be_carried_over(&self, scrape: &MetricsScrape) -> bool {
        let counters = scrape.series.iter().filter(|series| series.is_counter);
        let known = counters.filter_map(|series| Some((*self.values.get(&series.id)?, series.value)));
        let (old, kept) = known.fold((0.0, 0.0), |(old, kept), (was, is)| (old + was, kept + is.min(was)));
        scrape.named(HAPROXY_START).next().is_some() && old >= CARRIED_EVENTS_MIN && kept > old / 2.0
    }

    /// Only the start time shows a new process whose counters have already passed those of the old one.
    fn compare_process(&mut self, scrape: &MetricsScrape) -> ScrapeContinuity {
        let exact = scrape.named(HAPROXY_START).next().map(|series| series.value);
        let tolerance = if exact.is_some() { 0.0 } else { START_TOLERANCE_SECONDS };
        let start = exact.or_else(|| scrape.named(PROCESS_START).next().map(|series| series.value));
        let later_by = start.zip(self.process_start).map_or(0.0, |(new, old)| new - old);
        self.process_start = start;

        // During a reload, the old process may answer once more. Its counts are no new work.
        if !std::mem::replace(&mut self.has_baseline, true) || later_by < -tolerance {
            ScrapeContinuity::Baseline
        } else if later_by > tolerance {
            ScrapeContinuity::Reset
        } else {
            ScrapeContinuity::Continued
        }
    }
}
