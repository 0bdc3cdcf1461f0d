//! The export of a user's data.

use crate::{AuditRecordBody, UserApiKeysBody, UserBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// What is stored about a user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "user": {
        "id": "0198c0de", "email": "ann@example.org", "name": "Ann", "status": "active",
        "second_factor_required": false, "created_at": "2026-11-21T09:30:00.125Z",
        "updated_at": "2026-11-21T09:30:00.125Z"
    },
    "stored": [{"kind": "group", "value": "payments"}], "api_keys": {"revoked": 0, "active": [], "more": 0},
    "audit": [], "next_page_token": ""
})))]
pub struct PersonalDataBody {
    /// The account.
    pub user: UserBody,
    /// The other data in the identity database, sorted by kind.
    pub stored: Vec<PersonalFactBody>,
    /// The API keys that the user created.
    pub api_keys: UserApiKeysBody,
    /// A page of the records whose actor or resource is the user, newest first.
    pub audit: Vec<AuditRecordBody>,
    /// The token of the next page of `audit`; empty on the last page.
    pub next_page_token: String,
}

/// Something that is stored about a user.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"kind": "group", "value": "payments"})))]
pub struct PersonalFactBody {
    /// What it is, such as `role`, `group`, `session`, `network`, `provider` or `audit_value`.
    pub kind: String,
    /// Text for a reader; empty for a secret.
    pub value: String,
    /// When it was stored, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub recorded_at: Option<String>,
}
