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
}
