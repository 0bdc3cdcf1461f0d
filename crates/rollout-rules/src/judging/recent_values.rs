//! The last values of a signal or a metric check, which users see as a chart.

use domain::TimedValue;

const VALUES_MAX: usize = 30;

pub(super) fn push_recent(values: &mut Vec<TimedValue>, value: TimedValue) {
    values.push(value);
    values.drain(..values.len().saturating_sub(VALUES_MAX));
}
