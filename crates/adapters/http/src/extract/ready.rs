//! The query parameter of the readiness probe.

use super::query::one_of;
use crate::ports::Traffic;
use serde::{Deserialize, Deserializer};

/// The kind of traffic that a load balancer intends to send.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ReadyQuery {
    #[serde(rename = "for", deserialize_with = "traffic")]
    pub(crate) traffic: Traffic,
}

fn traffic<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Traffic, D::Error> {
    one_of(deserializer, &[("stale", Traffic::StaleReads)])
}
