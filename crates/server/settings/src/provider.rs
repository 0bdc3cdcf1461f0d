//! The settings of an identity provider. [`super::sections`] explains the attributes that declare a setting.

use super::formats::{GROUP_MAPPING, HTTPS_URL, PATH, SCOPE};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;

/// An identity provider (OpenID Connect).
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct ProviderEntry {
    /// The name of the provider in URLs.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The issuer, exactly as in the provider's tokens. For Entra ID, use the tenant's id, not `common` or
    /// `organizations`. For a custom authorization server of Okta, it ends in `/oauth2/SERVER`.
    #[schemars(length(min = 1), extend("format" = HTTPS_URL))]
    pub issuer: String,
    /// The client id of Guardian at the provider.
    #[schemars(length(min = 1))]
    pub client_id: String,
    /// The file with the client secret. Not set for a public client.
    #[schemars(extend("format" = PATH))]
    pub client_secret_file: String,
    /// The URL to which the provider redirects users. Each provider needs its own. For Entra ID, a proxy must accept
    /// such URLs of 16 KiB.
    #[schemars(length(min = 1), extend("format" = HTTPS_URL))]
    pub redirect_uri: String,
    /// The scopes to request besides `openid`. Some providers send groups only for the scope `groups`.
    #[default(vec!["email".to_owned(), "profile".to_owned()])]
    #[schemars(extend("items" = { "type": "string", "format": SCOPE }))]
    pub scopes: Vec<String>,
    /// Whether an email address counts as verified if the provider does not say whether it is. Turn it on only if users
    /// cannot choose their own address at the provider: the address decides who gets an invitation's role. In Cognito
    /// and Keycloak, mark the users' addresses as verified instead. On a self-managed GitLab, set the email
    /// confirmation to `Hard`.
    pub trust_email: bool,
    /// The claim with the groups of a user. If it is not set, groups are ignored. If the ID token lacks it, the node
    /// asks the userinfo endpoint, and a missing claim means no groups. Entra ID leaves the claim out for a user in
    /// more than 200 groups, so send only those of the application, or use `roles`. GitLab's `groups_direct` leaves out
    /// inherited groups.
    pub groups_claim: String,
    /// Maps groups of the provider to groups of Guardian. The last `=` separates the two names.
    #[schemars(extend("items" = { "type": "string", "format": GROUP_MAPPING }))]
    pub groups: Vec<String>,
}
