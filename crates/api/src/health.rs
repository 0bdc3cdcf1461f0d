//! Bodies of probes.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A probe that passed.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"status": "ok", "checks": [{"name": "leader", "ok": true, "detail": "node1 leads"}]})))]
pub struct Health {
    /// `ok`, or `degraded` if a check failed but traffic is still served.
    #[cfg_attr(feature = "openapi", schema(example = "ok"))]
    pub status: String,
    /// The checks.
    pub checks: Vec<HealthCheck>,
}

/// A check of a probe.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct HealthCheck {
    /// What is checked.
    pub name: String,
    /// Whether the check passed.
    pub ok: bool,
    /// The result in words.
    pub detail: String,
}
