//! Bodies of the check of a plan.

use crate::{EnvironmentChange, NewEnvironment, NewSchema, SchemaWarningsBody, TransactionBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// Changes to a project that would be made one after the other.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"steps": [
    {"put_schema": {"name": "port", "schema": {"type": "integer"}}},
    {"transaction": {"operations": [{"op": "put", "environment": "default", "key": "web.port", "content": 80,
        "schema": {"name": "port"}, "expected_version": 0}]}}
]})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct PlanBody {
    /// The changes, in order. At most 100 are transactions, with 10,000 operations in total. A schema may occur once.
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub steps: Vec<PlanStepBody>,
}

/// One change of a plan. It has exactly one member.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(min_properties = 1, max_properties = 1))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct PlanStepBody {
    /// Creates an environment.
    #[serde(default, deserialize_with = "crate::members::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = NewEnvironment, required = false))]
    pub create_environment: Option<NewEnvironment>,
    /// Changes an environment.
    #[serde(default, deserialize_with = "crate::members::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = NamedEnvironmentChange, required = false))]
    pub update_environment: Option<NamedEnvironmentChange>,
    /// Creates a schema, or a new version if the schema exists.
    #[serde(default, deserialize_with = "crate::members::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = NewSchema, required = false))]
    pub put_schema: Option<NewSchema>,
    /// Changes configs.
    #[serde(default, deserialize_with = "crate::members::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = TransactionBody, required = false))]
    pub transaction: Option<TransactionBody>,
}

/// A change to an environment, with the name of the environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NamedEnvironmentChange {
    /// The environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub name: String,
    /// The change.
    pub change: EnvironmentChange,
}

/// A plan whose changes would all be accepted.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "revision": 1042, "transaction_operations_max": 2000, "schemas": [{}]
})))]
pub struct PlanCheckBody {
    /// The revision on which the plan was checked.
    pub revision: u64,
    /// The most operations that a transaction may have with the active format version.
    pub transaction_operations_max: u64,
    /// The warnings about each schema of the plan, in order.
    pub schemas: Vec<SchemaWarningsBody>,
    /// The warnings about its changes to documents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warning_details: Vec<crate::WarningBody>,
}
