//! Short ways to write times, names and checks.

use crate::SteadyTime;
use domain::{EnvironmentId, MetricCheck, MetricValue, Timestamp};
use serde::de::DeserializeOwned;
use serde::de::value::{Error, StrDeserializer};
use std::time::Duration;

/// Counted from the start of the rollout.
pub(crate) type Second = i64;

/// The number of the change request under test.
pub(super) const CANDIDATE: u64 = 1;
pub(super) const OTHER_CANDIDATE: u64 = 2;

pub(crate) fn steady(second: Second) -> SteadyTime {
    let distance = Duration::from_secs(second.unsigned_abs());
    if second < 0 { SteadyTime::START - distance } else { SteadyTime::START + distance }
}

pub(super) fn wall_time(second: Second) -> Timestamp {
    Timestamp((1_800_000_000 + second) * 1000)
}

/// Any of the domain's validated names.
pub(crate) fn name<T: DeserializeOwned>(text: &str) -> T {
    T::deserialize(StrDeserializer::<Error>::new(text)).expect("a valid name")
}

pub(super) fn environment(text: &str) -> EnvironmentId {
    EnvironmentId { project: name("shop"), name: name(text) }
}

/// It runs every 10 seconds, and demands values from 1 to 5.
pub(crate) fn metric_check() -> MetricCheck {
    MetricCheck {
        interval_seconds: 10,
        min: MetricValue::new(1.0),
        max: MetricValue::new(5.0),
        name: name("load"),
        query: "load".to_owned(),
        server: name("main"),
    }
}
