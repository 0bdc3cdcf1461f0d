//! Bodies of enrolment: join tokens, trust rules, enrolled instances and their short-lived credentials.

#[cfg(feature = "openapi")]
use crate::api_key::{environment_list, network_list, permission_list, prefix_list};
use crate::{Document, Secret};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The start of every join token. After the secret, a dot may introduce the server's CA certificate, as DER in base64url.
pub const JOIN_TOKEN_PREFIX: &str = "gdn_jt_";
/// The start of every short-lived token.
pub const SHORT_LIVED_TOKEN_PREFIX: &str = "gdn_st_";

/// A new join token.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "web hosts", "labels": {"zone": "a"}, "uses": 3})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewJoinTokenBody {
    /// The display name, at most 100 bytes.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub name: String,
    /// What its instances may do: the permissions of a viewer, `fleet:instance:report` and `config:contract:write` are
    /// possible. Default: `config:document:read` and `fleet:instance:report`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1))]
    pub permissions: Option<Vec<String>>,
    /// The environments in scope. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_list))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = prefix_list))]
    pub key_prefixes: Option<Vec<String>>,
    /// The labels of its instances, at most 16. They cannot claim others.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// The networks from which instances can enrol and make requests. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = network_list))]
    pub networks: Option<Vec<String>>,
    /// How many instances can enrol. Default: 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 20000))]
    pub uses: Option<u32>,
    /// Until when instances can enrol, at most 366 days ahead. Default: for one hour.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: Option<String>,
    /// When its instances lose their access. Default: never.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub access_ends_at: Option<String>,
}

/// What the credentials of a join token or a trust rule may do.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct EntryAccessBody {
    /// The project.
    pub project: String,
    /// The permissions.
    pub permissions: Vec<String>,
    /// The environments in scope; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope; `null` for all.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub key_prefixes: Option<Vec<String>>,
    /// The CIDR ranges from which the credentials can be used. Absent if there is no such limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub networks: Option<Vec<String>>,
    /// The fixed labels.
    pub labels: BTreeMap<String, String>,
    /// When the access ends; `null` for never.
    #[cfg_attr(feature = "openapi", schema(required = true, format = DateTime))]
    pub access_ends_at: Option<String>,
}

/// A join token, without its text.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "0198c0de", "name": "web hosts", "uses": 3, "used": 1, "enrolled": 1, "expires_at": "2026-11-20T09:00:00.000Z",
    "project": "demo", "permissions": ["config:document:read"], "environments": ["production"], "key_prefixes": null,
    "labels": {"zone": "a"}, "access_ends_at": null, "created_at": "2026-11-20T08:00:00.000Z", "created_by": "system"
})))]
pub struct JoinTokenBody {
    /// The id in URLs. Its instances act as `api-key:<id>`.
    pub id: String,
    /// The display name.
    pub name: String,
    #[serde(flatten)]
    pub access: EntryAccessBody,
    /// How many instances can enrol in total.
    pub uses: u32,
    /// How many have enrolled.
    pub used: u32,
    /// How many of those are not deregistered.
    pub enrolled: u64,
    /// Until when instances can enrol.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: String,
    /// When the token was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that created the token.
    pub created_by: String,
}

/// A new join token with its text.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CreatedJoinTokenBody {
    #[serde(flatten)]
    pub item: JoinTokenBody,
    /// The text for the host. Only this response contains it.
    #[cfg_attr(feature = "openapi", schema(value_type = String, example = "gdn_jt_…"))]
    pub token: Secret,
}

/// A new trust rule.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "name": "deploy", "issuer": "https://ci.example.com", "audience": "guardian", "claims": {"sub": "repo:acme/shop:*"},
    "permissions": ["config:document:read"]
})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct NewTrustRuleBody {
    /// The name in URLs and in exchanges.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 63, pattern = "name"))]
    pub name: String,
    /// The claim `iss` of the tokens. Without `keys`, a URL under which the issuer's discovery document is.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 500))]
    pub issuer: String,
    /// A value that the claim `aud` must have.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 500))]
    pub audience: String,
    /// The values that 1 to 16 further claims must have. A name that begins with `/` is a JSON Pointer. A value that ends in `*`
    /// is a prefix.
    pub claims: BTreeMap<String, String>,
    /// `true` accepts claims that do not name one owner, so that the jobs of others can get access.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub any_owner: bool,
    /// The issuer's public keys as a JWK set, for an issuer that the nodes cannot reach. At most 16 KiB.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Object>))]
    pub keys: Option<Document>,
    /// The permissions, at most those of the creator.
    #[cfg_attr(feature = "openapi", schema(schema_with = permission_list))]
    pub permissions: Vec<String>,
    /// The environments in scope. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = environment_list))]
    pub environments: Option<Vec<String>>,
    /// The prefixes of config keys in scope. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = prefix_list))]
    pub key_prefixes: Option<Vec<String>>,
    /// The labels of its instances, at most 16. They cannot claim others.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// The networks from which tokens can be exchanged and used. The default is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(schema_with = network_list))]
    pub networks: Option<Vec<String>>,
    /// When the rule stops giving access. Default: never.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub access_ends_at: Option<String>,
}

/// A trust rule.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "0198c0de", "name": "deploy", "issuer": "https://ci.example.com", "audience": "guardian",
    "claims": {"sub": "repo:acme/shop:*"}, "has_keys": false,
    "project": "demo", "permissions": ["config:document:read"], "environments": ["production"], "key_prefixes": null,
    "labels": {"zone": "a"}, "access_ends_at": null, "created_at": "2026-11-20T08:00:00.000Z", "created_by": "system"
})))]
pub struct TrustRuleBody {
    /// Its tokens act as `api-key:<id>`.
    pub id: String,
    /// The name in URLs and in exchanges.
    pub name: String,
    /// The claim `iss` of the tokens.
    pub issuer: String,
    /// A value that the claim `aud` must have.
    pub audience: String,
    /// The values that further claims must have.
    pub claims: BTreeMap<String, String>,
    /// Whether the rule contains the issuer's keys. Otherwise the nodes fetch them.
    pub has_keys: bool,
    /// Present if the claims do not name one owner, so that the jobs of others can get access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    #[serde(flatten)]
    pub access: EntryAccessBody,
    /// When the rule was created.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// The actor that created the rule.
    pub created_by: String,
}

/// The enrolment of an instance.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "token": "gdn_jt_…", "instance": "web-1",
    "public_key": "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAlMEOcsmzUBvUjyzkEHIrMndsyv1niQcMMQyojw7G50M=\n-----END PUBLIC KEY-----\n"
})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct EnrolBody {
    /// The join token.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub token: Secret,
    /// The id of the instance, unique in the project.
    #[cfg_attr(
        feature = "openapi",
        schema(max_length = 128, pattern = "^[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}$")
    )]
    pub instance: String,
    /// An Ed25519 or P-256 public key in PEM.
    pub public_key: String,
}

/// An enrolled instance.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "id": "web-1", "subject": "demo/0198c0de/web-1/1042", "join_token": "0198c0de",
    "project": "demo", "permissions": ["config:document:read"], "environments": ["production"], "key_prefixes": null,
    "labels": {"zone": "a"}, "access_ends_at": null, "enrolled_at": "2026-11-20T08:10:00.000Z",
    "public_key": "MCowBQYDK2VwAyEAlMEOcsmzUBvUjyzkEHIrMndsyv1niQcMMQyojw7G50M="
})))]
pub struct EnrolledInstanceBody {
    /// The id of the instance.
    pub id: String,
    /// The claim `sub` of its assertions.
    pub subject: String,
    /// The id of the join token that enrolled it.
    pub join_token: String,
    #[serde(flatten)]
    pub access: EntryAccessBody,
    /// Its public key: the `SubjectPublicKeyInfo` in base64, as in the body of a PEM file.
    pub public_key: String,
    /// When it enrolled.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub enrolled_at: String,
}

/// The proof that an instance has its private key.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"assertion": "eyJ…"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct InstanceAssertionBody {
    /// A JWT that the key has signed with `EdDSA` or `ES256`. Its claims are `sub`, the subject of the enrolment, and
    /// `iat`, within five minutes of the server's clock.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub assertion: Secret,
}

/// The exchange of another system's token.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"project": "demo", "rule": "deploy", "token": "eyJ…"})))]
#[non_exhaustive]
#[serde(deny_unknown_fields)]
pub struct TokenExchangeBody {
    /// The project of the trust rule.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub project: String,
    /// The name of the trust rule.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub rule: String,
    /// The JWT of the pod or the job.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub token: Secret,
}

/// A token for 15 minutes.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "access_token": "gdn_st_…", "expires_in": 900, "expires_at": "2026-11-20T08:25:00.000Z"
})))]
pub struct ShortLivedTokenBody {
    /// The value for `Authorization: Bearer`.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub access_token: Secret,
    /// Its lifetime, in seconds.
    pub expires_in: u64,
    /// When it expires, by the server's clock.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: String,
}

/// A client certificate for 24 hours.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "certificate": "-----BEGIN CERTIFICATE-----…", "expires_at": "2026-11-21T08:10:00.000Z"
})))]
pub struct InstanceCertificateBody {
    /// The certificate for the key of the instance, in PEM.
    pub certificate: String,
    /// When it expires.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub expires_at: String,
}
