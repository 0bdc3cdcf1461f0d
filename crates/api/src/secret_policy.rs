//! Bodies of the maximum age of secret values.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The maximum age of the secret values of a project.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"max_age_days": 90})))]
pub struct SecretPolicyBody {
    /// The age at which a secret value opens an alert, in days; `null` for never.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub max_age_days: Option<u64>,
    /// The oldest 1000 values past that age, in configs that the caller may read. Absent if there are none, and in the
    /// response to a change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overdue: Vec<OverdueSecretBody>,
}

/// A secret value that is past the maximum age.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct OverdueSecretBody {
    /// The environment whose layer has the value.
    pub environment: String,
    /// The config key.
    pub key: String,
    /// The JSON Pointer of the value.
    pub pointer: String,
    /// When the value was first written.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub written_at: String,
}

/// A new maximum age of secret values.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"max_age_days": 90})))]
#[serde(deny_unknown_fields)]
pub struct SecretPolicyChange {
    /// The age at which a secret value opens an alert, in days; `null` or absent for never.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 36_500))]
    pub max_age_days: Option<u64>,
}
