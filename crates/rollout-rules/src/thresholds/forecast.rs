//! What a dry run expects a plan to detect. No decision depends on these estimates.

/// So many events are enough for every measure, and to notice that a tenth of the work fails.
pub(crate) const ENOUGH_EVENTS: f64 = 100.0;
/// Signals are judged over about this time, or over [`ENOUGH_EVENTS`] if that takes longer.
pub(crate) const JUDGED_SECONDS: f64 = 30.0;
/// A rise of the error rate is very likely noticed if it gives so many bad events, and [`NOTICED_MARGIN`] more.
pub(crate) const NOTICED_BAD_EVENTS: f64 = 8.0;
/// It is wider than the margin of a signal's limit, because a rate just above the limit may pass.
pub(crate) const NOTICED_MARGIN: f64 = 0.02;
