//! The query parameter of the readiness probe.

use super::query::one_of;
use crate::ports::Traffic;
use serde::{Deserialize, Deserializer};
use utoipa::IntoParams;

/// The kind of traffic that a load balancer intends to send.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct ReadyQuery {
    /// `stale`: whether the node should receive stale reads, which need no leader. Default: all requests.
    #[param(value_type = Option<String>, pattern = "^stale$", example = "stale")]
    #[serde(rename = "for", deserialize_with = "traffic")]
    pub(crate) traffic: Traffic,
}

fn traffic<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Traffic, D::Error> {
    one_of(deserializer, &[("stale", Traffic::StaleReads)])
}
