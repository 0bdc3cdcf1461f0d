//! Warnings about a change.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// What the author of a change may not have meant. It never refuses the change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WarningBody {
    /// The stable code, such as `kill_ended` or `frozen`. Later releases may add codes.
    pub code: String,
    /// One line for people. Its wording may change.
    pub message: String,
    /// The environment that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The key of the config that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// With `overtaken`: the scheduled change request that the change stops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StoppedRequestBody>,
    /// With `overtaken`: how many scheduled requests the change stops in all, if only the first ones have a warning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped_total: Option<u64>,
}

/// A scheduled change request that can no longer be applied.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct StoppedRequestBody {
    /// The id of the request.
    pub id: u64,
    /// When it was to start. Absent if the caller may not read the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_before: Option<String>,
    /// Whether an abort of the rollout that overtakes it would save it.
    pub unless_aborted: bool,
}
