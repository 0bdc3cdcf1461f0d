//! The values of a signal, a measure or a metric check, which users see as a chart.

use crate::time::SteadyTime;
use domain::{MeasurePoint, TimedValue};
use std::time::Duration;

const VALUES_MAX: usize = 30;
const POINT_INTERVAL_MIN: Duration = Duration::from_secs(5);

/// It covers the whole rollout, so it loses every other point when it is full.
#[derive(Debug, Default)]
pub(super) struct ValueHistory {
    points: Vec<MeasurePoint>,
    next_point: SteadyTime,
    halvings: u32,
}

impl ValueHistory {
    /// Returns false if it is too early for another point.
    pub(super) fn add(&mut self, point: MeasurePoint, now: SteadyTime) -> bool {
        if now < self.next_point {
            return false;
        }
        if self.points.len() == VALUES_MAX {
            self.points = self.points.iter().copied().step_by(2).collect();
            self.halvings += 1;
        }

        self.points.push(point);
        self.next_point = now + POINT_INTERVAL_MIN * 2_u32.saturating_pow(self.halvings);
        true
    }

    pub(super) fn points(&self) -> &[MeasurePoint] {
        &self.points
    }
}

pub(super) fn push_recent(values: &mut Vec<TimedValue>, value: TimedValue) {
    values.push(value);
    values.drain(..values.len().saturating_sub(VALUES_MAX));
}
