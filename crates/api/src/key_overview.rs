//! Bodies of the overview of a cluster's keys. They contain names and fingerprints, never keys.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The keys of all members, and the state of their rotation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "kinds": [{"kind": "pepper", "differing_members": [], "next_step": null, "keys": [{
        "name": "pepper-1795253400", "fingerprint": "6f1c0a52d3b49e87", "created_at": "2026-11-21T09:30:00.000Z",
        "state": "current", "held_by": ["node1"], "used_by": ["node1"],
        "needed_by": [{"what": "passwords", "count": 12, "until": null}],
        "keep_because": "it is in use on node1", "users": []}]}],
    "platform_keys": [], "unreported": [], "omissions": []})))]
pub struct KeyOverviewBody {
    /// One entry for each kind of key that the cluster has or needs.
    pub kinds: Vec<KeyGroupBody>,
    /// The API keys of the platform. Empty if the caller may not list them.
    pub platform_keys: Vec<PlatformKeyAgeBody>,
    /// The names of the members that did not respond.
    pub unreported: Vec<String>,
    /// What could not be counted or listed, and why, as sentences.
    pub omissions: Vec<String>,
}

/// The keys of one kind.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyGroupBody {
    /// `signing`, `pepper`, `cluster`, `root`, `backup`, `peer_ca` or `https_ca`.
    pub kind: String,
    /// The keys, those in use first.
    pub keys: Vec<KeyStandingBody>,
    /// The members that have or use other keys than most members; all of them in a tie.
    pub differing_members: Vec<String>,
    /// What an operator should do next; `null` if nothing is left to do.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub next_step: Option<String>,
}

/// One key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyStandingBody {
    /// The name of its file without the extension, or else its fingerprint.
    pub name: String,
    /// Identifies the key, and is not secret. For a missing key, it is what the stored data calls the key.
    pub fingerprint: String,
    /// When it was created; `null` if that is not known.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub created_at: Option<String>,
    /// `current` if a member uses it for new data; `next` before that, and `old` afterwards; `missing` if stored data
    /// needs it, but no member reports it.
    pub state: String,
    /// The members that have loaded it.
    pub held_by: Vec<String>,
    /// The members that use it for new data.
    pub used_by: Vec<String>,
    /// What would stop working without it.
    pub needed_by: Vec<KeyNeedBody>,
    /// Why it must not be removed yet; `null` if it can be removed.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub keep_because: Option<String>,
    /// The e-mail addresses of up to 10,000 users who need a key that is not current. Empty if the caller may not list
    /// users.
    pub users: Vec<String>,
}

/// Something that needs a key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyNeedBody {
    /// `passwords`, `second_factors`, `projects`, `backups`, `access_tokens` or `instance_credentials`.
    pub what: String,
    /// How many there are; `null` if they were not counted.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub count: Option<u64>,
    /// When the last of them has certainly expired; `null` if they do not expire.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub until: Option<String>,
}

/// The age of an API key of the platform.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct PlatformKeyAgeBody {
    /// The id of the key.
    pub id: String,
    /// Its name.
    pub name: String,
    /// When it was created or last rotated; `null` if that is not known.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub secret_created_at: Option<String>,
    /// When it expires; `null` if it never does.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub expires_at: Option<String>,
    /// When the secret from before its rotation expires; `null` if none is valid.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub previous_expires_at: Option<String>,
}
