//! Latency targets. A duration depends on the machine, so a missed target never fails a test.

use crate::print;
use std::fmt::Display;
use std::time::Duration;

/// Prints a measured duration with its target, as a line that `scripts/prove` copies to its summary.
pub fn report_latency(what: impl Display, took: Duration, target: Duration) {
    let verdict = if took <= target { "met" } else { "MISSED" };
    print(format_args!(
        "latency: {what}: {} ms, target {} ms, {verdict}",
        took.as_millis(),
        target.as_millis()
    ));
}
