//! Bodies of the root keys and seeds that protect secret values. They contain names of keys, never keys.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The root keys and seeds, as the answering node sees them.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "member": "node1", "state": "ready", "current_root_key": "file:6f1c0a52d3b49e87",
    "seeds": [{"project": "shop", "root_key": "file:6f1c0a52d3b49e87", "state": "open", "cause": null}],
    "members": [{"name": "node1", "state": "ready", "current_root_key": "file:6f1c0a52d3b49e87",
        "root_keys": ["file:6f1c0a52d3b49e87"], "cause": null}], "unreported": []})))]
pub struct SecretKeyBody {
    /// The name of the answering node.
    pub member: String,
    /// Its state, as in `members`.
    pub state: String,
    /// The root key with which a rotation wraps the seeds; `null` without one.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub current_root_key: Option<String>,
    /// The seeds of the projects that have one, sorted by project.
    pub seeds: Vec<SeedBody>,
    /// What each member has reported, sorted by name.
    pub members: Vec<MemberKeysBody>,
    /// The names of the members that did not respond.
    pub unreported: Vec<String>,
}

/// The seed of a project on the answering node.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SeedBody {
    /// The name of the project.
    pub project: String,
    /// The root key that wraps the seed.
    pub root_key: String,
    /// `open`; `pending` until the node has tried to unwrap it; `memory_only` if the node uses it, but could not unwrap
    /// it after a restart; or `unavailable`.
    pub state: String,
    /// Why the node cannot unwrap the seed; otherwise `null`.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub cause: Option<String>,
}

/// The root keys of one member.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MemberKeysBody {
    /// The name of the member.
    pub name: String,
    /// `ready`; `not_configured` without root keys and seeds; `pending` while it unwraps seeds; `at_risk` if it serves
    /// all secrets, but a root key is missing or unusable; or `unavailable` if it cannot serve some secrets.
    pub state: String,
    /// Its newest root key; `null` without one.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub current_root_key: Option<String>,
    /// The root keys that it can use.
    pub root_keys: Vec<String>,
    /// Why it is `at_risk` or `unavailable`; otherwise `null`.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub cause: Option<String>,
}

/// A request to give all projects a new seed under the current root key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"skip_unreported": false})))]
#[serde(deny_unknown_fields)]
pub struct RotateSecretKeyBody {
    /// Go on although some members do not report their keys.
    #[serde(default)]
    pub skip_unreported: bool,
}

/// The result of a rotation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "root_key": "file:6f1c0a52d3b49e87", "rewrapped": 12, "more": false, "unavailable": [], "warnings": []})))]
pub struct KeyRotationBody {
    /// The current root key.
    pub root_key: String,
    /// The number of projects that this request moved to it.
    pub rewrapped: u64,
    /// Whether the request must be repeated for further seeds.
    pub more: bool,
    /// The projects whose seeds the node cannot unwrap. They keep their root key.
    pub unavailable: Vec<String>,
    /// Why projects get no new seed, so that an earlier root key may open their later values too.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// A request to give up the secrets of a project whose root key is lost.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"project": "shop"})))]
#[serde(deny_unknown_fields)]
pub struct DiscardSeedBody {
    /// The name of the project.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub project: String,
    /// Go on although some members do not report their keys.
    #[serde(default)]
    pub skip_unreported: bool,
}
