//! Progress bars on standard error, for work that takes longer than a second.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use std::fmt::Write;
use std::time::Duration;
use tokio::time::Instant;

/// Work that finishes within this time shows no progress bar.
const SHOWN_AFTER: Duration = Duration::from_secs(1);

const BYTES: &str = "{msg} {spinner} {bytes} {bytes_per_sec}";
const BYTES_OF_TOTAL: &str = "{msg} {bar:24} {bytes}/{total_bytes} {bytes_per_sec} {eta} left";
const ITEMS: &str = "{msg} {spinner} {pos} {rate}";
const ITEMS_OF_TOTAL: &str = "{msg} {bar:24} {pos}/{len} {rate} {eta} left";

/// A progress bar. It is removed from the terminal when the work ends.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    started: Instant,
}

impl Progress {
    /// Progress in bytes; `total` is `None` if the size is not known.
    pub fn bytes(what: &'static str, total: Option<u64>) -> Self {
        Self::new(what, total, if total.is_some() { BYTES_OF_TOTAL } else { BYTES })
    }

    /// Progress in items; `total` is `None` if the number is not known.
    pub fn items(what: &'static str, total: Option<u64>) -> Self {
        Self::new(what, total, if total.is_some() { ITEMS_OF_TOTAL } else { ITEMS })
    }

    fn new(what: &'static str, total: Option<u64>, template: &str) -> Self {
        let bar = total.map_or_else(ProgressBar::no_length, ProgressBar::new);
        bar.set_draw_target(ProgressDrawTarget::hidden());
        if let Ok(style) = ProgressStyle::with_template(template) {
            // Shows whole items per second. The library would show four decimals.
            let rate = |state: &ProgressState, out: &mut dyn Write| {
                // Writing to a `String` does not fail.
                let _ = write!(out, "{:.0}/s", state.per_sec());
            };
            bar.set_style(style.with_key("rate", rate));
        }
        bar.set_message(what);
        Self { bar, started: Instant::now() }
    }

    /// Adds completed work. A total that was estimated too low is raised to match.
    pub fn add(&self, amount: u64) {
        if self.bar.is_hidden() && self.started.elapsed() > SHOWN_AFTER {
            self.bar.set_draw_target(ProgressDrawTarget::stderr());
        }
        self.bar.inc(amount);
        if self.bar.length().is_some_and(|total| total < self.bar.position()) {
            self.bar.set_length(self.bar.position());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_bar_can_be_drawn() {
        for template in [BYTES, BYTES_OF_TOTAL, ITEMS, ITEMS_OF_TOTAL] {
            ProgressStyle::with_template(template).expect(template);
        }
        assert!(ProgressStyle::with_template("{bar:x}").is_err(), "the check can fail");
    }

    #[test]
    fn an_exceeded_total_grows() {
        for (total, expected) in [(Some(9), Some(9)), (Some(3), Some(5)), (None, None)] {
            let progress = Progress::bytes("Exporting", total);
            progress.add(5);
            assert_eq!(progress.bar.length(), expected);
        }
    }
}
