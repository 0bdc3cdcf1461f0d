//! The settings of an identity provider. [`super::sections`] explains the attributes that declare a setting.

use super::formats::{GROUP_MAPPING, HTTPS_URL, PATH};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An identity provider (OpenID Connect).
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct ProviderEntry {
    /// The name of the provider in URLs.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The issuer, exactly as in the provider's tokens.
    #[schemars(length(min = 1), extend("format" = HTTPS_URL))]
    pub issuer: String,
    /// The client id of Guardian at the provider.
    #[schemars(length(min = 1))]
    pub client_id: String,
    /// The file with the client secret. Not set for a public client.
    #[schemars(extend("format" = PATH))]
    pub client_secret_file: String,
    /// The URL to which the provider redirects users. Each provider needs its own.
    #[schemars(length(min = 1), extend("format" = HTTPS_URL))]
    pub redirect_uri: String,
    /// The claim with the groups of a user. If it is not set, groups are ignored.
    pub groups_claim: String,
    /// Maps groups of the provider to groups of Guardian.
    #[schemars(extend("items" = { "type": "string", "format": GROUP_MAPPING }))]
    pub groups: Vec<String>,
}
