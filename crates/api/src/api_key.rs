//! Bodies of API keys. Only the responses of creation and rotation contain a secret.

use crate::Secret;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;
#[cfg(feature = "openapi")]
use utoipa::openapi::schema::{Array, ArrayBuilder, ObjectBuilder, SchemaType, Type};

/// The permissions of roles and API keys.
pub const PERMISSIONS: &[&str] = &[
    "cluster:member:read",
    "cluster:member:write",
    "config:document:delete",
    "config:document:read",
    "config:document:write",
    "config:schema:delete",
    "config:schema:read",
    "config:schema:write",
    "project:environment:delete",
    "project:environment:read",
    "project:environment:write",
    "audit:record:read",
    "platform:group:read",
    "platform:group:write",
    "platform:organisation:read",
    "platform:organisation:write",
    "platform:role:read",
    "platform:role:write",
    "platform:user:read",
    "platform:user:write",
    "project:member:read",
    "project:member:write",
    "platform:quota:write",
    "project:key:read",
    "project:key:write",
    "project:project:create",
    "project:project:delete",
    "project:project:read",
    "project:project:write",
    "change:request:propose",
    "change:request:approve",
    "change:emergency:write",
    "project:policy:write",
    "project:alert:acknowledge",
    "project:webhook:write",
    "fleet:instance:report",
    "config:contract:write",
    "project:enrolment:write",
    "config:flag:evaluate",
    "config:secret:read",
];
/// The pattern of a prefix of config keys in the scope of a role or an API key.
pub const KEY_PREFIX_PATTERN: &str = "^[A-Za-z0-9._:@+~/-]{1,255}$";
#[cfg(feature = "openapi")]
const NAME_BYTES_MAX: usize = 63;
#[cfg(feature = "openapi")]
const CONFIG_KEY_BYTES_MAX: usize = 255;
/// Maximum number of environments, and of key prefixes, in a scope.
#[cfg(feature = "openapi")]
const SCOPES_MAX: usize = 64;
#[cfg(feature = "openapi")]
const NETWORKS_MAX: usize = 32;

/// A new API key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(as = NewApiKeyBody, example = json!({
    "name": "checkout service", "permissions": ["config:document:read", "fleet:instance:report"],
    "environments": ["production"], "key_prefixes": ["checkout."], "expires_at": "2027-11-21T00:00:00Z"
})))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ApiKeyRequestBody {
    /// The display name, at most 100 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub name: String,
    /// The permissions, at most those of the creator. The keys of assistants and monitors have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(schema_with = permission_list))]
    pub permissions: Vec<String>,
    /// `true`: a key that only reads and proposes, within the caller's rights, for at most 30 days. A user must confirm
    /// what it proposes. Leave out `permissions`, which every other key needs. Whoever may propose can create one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub assistant: bool,
    /// `true`: a key that only sends alarms, for the `environments`, which it needs. Leave out `permissions`. The caller must
    /// be allowed to write the configs there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub monitor: bool,
    /// The environments in scope. The default is all.
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_list))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope. The default is all.
    #[cfg_attr(feature = "openapi", schema(schema_with = prefix_list))]
    pub key_prefixes: Option<Vec<String>>,
    /// When the API key expires. The default is never.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: Option<String>,
    /// The networks from which the API key can be used. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = network_list))]
    pub networks: Option<Vec<String>>,
}

/// [`ApiKeyRequestBody`] without `networks`. Programs build it with a literal, so it gains no fields.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "checkout service", "permissions": ["config:document:read"],
    "environments": ["production"], "key_prefixes": ["checkout."], "expires_at": "2027-11-21T00:00:00Z"
})))]
#[serde(deny_unknown_fields)]
pub struct NewApiKeyBody {
    /// The display name, at most 100 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub name: String,
    /// The permissions, at most those of the creator.
    #[cfg_attr(feature = "openapi", schema(schema_with = permission_list))]
    pub permissions: Vec<String>,
    /// The environments in scope. The default is all.
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_list))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope. The default is all.
    #[cfg_attr(feature = "openapi", schema(schema_with = prefix_list))]
    pub key_prefixes: Option<Vec<String>>,
    /// When the API key expires. The default is never.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: Option<String>,
}

/// An API key, without its secret.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "0198c0de", "project": "demo", "name": "checkout", "prefix": "gdn_sk_01234",
    "permissions": ["config:document:read"], "environments": ["production"], "key_prefixes": null,
    "expires_at": null, "created_at": "2026-11-20T08:00:00.000Z", "created_by": "system", "previous_secret_expires_at": null,
    "revision": 1039
})))]
pub struct ApiKeyBody {
    /// The id in URLs.
    pub id: String,
    /// The project; `null` for a platform key.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub project: Option<String>,
    /// The display name.
    pub name: String,
    /// The first characters of the secret.
    pub prefix: String,
    /// What the key may do.
    pub permissions: Vec<String>,
    /// The environments in scope; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub key_prefixes: Option<Vec<String>>,
    /// The CIDR ranges from which the API key can be used. Absent if there is no such limit, and after a rotation
    /// by a caller who may not read the key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub networks: Option<Vec<String>>,
    /// Whether it is the key of an assistant. It then only reads and proposes, and only where its creator could.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub assistant: bool,
    /// Whether it is the key of a monitor. It then only sends alarms.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub monitor: bool,
    /// When the monitor last sent an alarm, to within a minute. Absent if it never has.
    #[cfg_attr(feature = "openapi", schema(format = DateTime, nullable = false))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_alarm_at: Option<String>,
    /// When the API key expires; `null` for never.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub expires_at: Option<String>,
    /// When the API key was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that created the API key.
    pub created_by: String,
    /// When the previous secret expires; `null` if there is none.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub previous_secret_expires_at: Option<String>,
    /// When the API key was last used, to within five minutes. Only when keys are listed or read. Absent after 400
    /// days without use, or while the identity database is down.
    #[cfg_attr(feature = "openapi", schema(format = DateTime, nullable = false))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_used_at: Option<String>,
    /// The revision that created the API key or last rotated its secret.
    pub revision: u64,
}

/// Further permissions for an API key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"permissions": ["config:secret:read"]})))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ApiKeyGrantBody {
    /// The permissions to add.
    #[cfg_attr(feature = "openapi", schema(schema_with = permission_list))]
    pub permissions: Vec<String>,
}

/// A new API key with its secret.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CreatedApiKeyBody {
    #[serde(flatten)]
    pub item: ApiKeyBody,
    /// The secret. Only this response contains it.
    #[cfg_attr(feature = "openapi", schema(value_type = String, example = "gdn_sk_0123456789abcdefghijABCDEFGHIJxyzXYZ"))]
    pub key: Secret,
    #[serde(flatten)]
    pub leftovers: KeyLeftoversBody,
}

/// What an API key leaves behind after its revocation, or after a rotation without an overlap.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyLeftoversBody {
    /// The first 100 change requests that a rotation has ended, such as `shop/changes/7`. A retry repeats one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withdrawn: Vec<String>,
    /// The newest 100 things that the key has created, and that stay valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remaining: Vec<KeyLeftoverBody>,
    /// The number of further ones, including those that the caller may not read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub unlisted: Option<u64>,
}

/// Something that an API key has created, and that stays valid without its secret.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct KeyLeftoverBody {
    /// `api_key`, `join_token`, `trust_rule` or `webhook`. Before format version 7 is active, also `change_request`.
    pub kind: String,
    /// Its name in the audit, such as `shop/webhooks/1`.
    pub id: String,
}

/// The schema of a list of permissions.
#[cfg(feature = "openapi")]
pub(crate) fn permission_list() -> Array {
    let item =
        ObjectBuilder::new().schema_type(Type::String).enum_values(Some(PERMISSIONS.iter().copied())).build();
    ArrayBuilder::new()
        .items(item)
        .min_items(Some(1))
        .description(Some("The permissions. The caller must have all of them."))
        .build()
}

#[cfg(feature = "openapi")]
pub(crate) fn environment_list() -> Array {
    names("The environments in scope. Without them, a new access has all.", "name", NAME_BYTES_MAX)
}

#[cfg(feature = "openapi")]
pub(crate) fn prefix_list() -> Array {
    let description = "The prefixes of config keys in scope. Without them, a new access has all.";
    names(description, KEY_PREFIX_PATTERN, CONFIG_KEY_BYTES_MAX)
}

#[cfg(feature = "openapi")]
pub(crate) fn network_list() -> Array {
    let description = "The client addresses that are accepted, as CIDR ranges such as `10.1.0.0/16` or as single \
                       addresses; all if left out. A caller with networks must name the same or narrower ones.";
    ArrayBuilder::new()
        .schema_type(SchemaType::from_iter([Type::Array, Type::Null]))
        .items(ObjectBuilder::new().schema_type(Type::String).build())
        .min_items(Some(1))
        .max_items(Some(NETWORKS_MAX))
        .description(Some(description))
        .build()
}

/// The schema of a list of names with this pattern, or `null`.
#[cfg(feature = "openapi")]
fn names(description: &str, pattern: &str, bytes_max: usize) -> Array {
    let item =
        ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern)).max_length(Some(bytes_max));
    ArrayBuilder::new()
        .schema_type(SchemaType::from_iter([Type::Array, Type::Null]))
        .items(item.build())
        .max_items(Some(SCOPES_MAX))
        .description(Some(description))
        .build()
}
