//! Bodies of the offboarding of a user.

use crate::Secret;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// What to keep when a user leaves.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "hand_over": [] })))]
#[serde(deny_unknown_fields)]
pub struct OffboardingRequestBody {
    /// The ids of the items that the caller takes over, from the preview. All other items are revoked.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000, pattern = "^[!-~]+$"))]
    pub hand_over: Vec<String>,
}

/// The plan or the result of an offboarding.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "items": [], "complete": true, "warnings": [] })))]
pub struct OffboardingBody {
    /// Everything that gives or gave the user access.
    pub items: Vec<OffboardingItemBody>,
    /// Whether a last search has found nothing left.
    pub complete: bool,
    /// What a person must check, as sentences.
    pub warnings: Vec<String>,
}

/// Something that gives a user access.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "shop/webhooks/1", "kind": "webhook", "name": "hooks.example.org", "can_hand_over": true, "action": "revoke",
    "effect": "deliveries stop", "instances": [], "done": false
})))]
pub struct OffboardingItemBody {
    /// The id, for `hand_over`.
    pub id: String,
    /// `account`, `session`, `role`, `group`, `invitation`, `password_reset`, `api_key`, `join_token`, `trust_rule`,
    /// `webhook`, `change_request` or `approval`.
    pub kind: String,
    /// A text by which a person recognises it.
    pub name: String,
    /// Why it counts as the user's. Absent for the account, and for its sessions, roles, groups and approvals.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub reason: Option<String>,
    /// Whether `hand_over` may name it.
    pub can_hand_over: bool,
    /// `revoke` or `hand_over`.
    pub action: String,
    /// What the action stops or changes.
    pub effect: String,
    /// The instances that a join token has enrolled.
    pub instances: Vec<String>,
    /// Whether the action was carried out.
    pub done: bool,
    /// Why the action has failed or, in a preview, would be refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
    /// The new secret of an API key or a webhook that was handed over. Only this response contains it.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<Secret>,
}
