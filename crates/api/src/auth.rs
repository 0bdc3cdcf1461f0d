//! Bodies of sign-ins and second factors. Each secret is only in the response that issues it.

use crate::{Secret, UserBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The first administrator.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"token": "b7ce2f", "email": "root@example.org", "name": "Root", "password": "seven quiet otters by the river"})))]
#[serde(deny_unknown_fields)]
pub struct BootstrapBody {
    /// The bootstrap token.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 512))]
    pub token: Secret,
    /// The email address.
    #[cfg_attr(feature = "openapi", schema(max_length = 254, pattern = "email"))]
    pub email: String,
    /// The display name.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub name: String,
    /// The password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub password: Secret,
}

/// A registration.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "email": "ann@example.org", "name": "Ann", "password": "seven quiet otters by the river",
    "invitation": "gdn_inv_4hT8"
})))]
#[serde(deny_unknown_fields)]
pub struct RegisterBody {
    /// The email address; with an invitation, the invited address.
    #[cfg_attr(feature = "openapi", schema(max_length = 254, pattern = "email"))]
    pub email: String,
    /// The display name.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 100, pattern = "text"))]
    pub name: String,
    /// The password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub password: Secret,
    /// The token of the invitation.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 512))]
    pub invitation: Option<Secret>,
}

/// The first step of a sign-in.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({ "email": "ada@example.com", "password": "correct horse battery staple" })))]
#[serde(deny_unknown_fields)]
pub struct LoginBody {
    /// The email address.
    #[cfg_attr(feature = "openapi", schema(max_length = 254))]
    pub email: String,
    /// The password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub password: Secret,
    /// The name of the device; control characters are removed.
    #[cfg_attr(feature = "openapi", schema(max_length = 256))]
    #[serde(default)]
    pub device: String,
}

/// The second step of a sign-in.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"challenge": "gdn_mfa_4hT8", "code": "492039"})))]
#[serde(deny_unknown_fields)]
pub struct SecondFactorBody {
    /// The challenge of the first step.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 2048))]
    pub challenge: Secret,
    /// The authenticator's code.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, pattern = "one-time code"))]
    pub code: Option<Secret>,
    /// A recovery code, instead of `code`.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 256))]
    pub recovery_code: Option<Secret>,
}

/// A refresh of a session.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"refresh_token": "gdn_ref_4hT8"})))]
#[serde(deny_unknown_fields)]
pub struct RefreshBody {
    /// The refresh token. Browsers leave it out and send a cookie.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 512))]
    pub refresh_token: Option<Secret>,
}

/// A completed sign-in.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "access_token": "eyJhbGciOiJFZERTQSJ9", "refresh_token": "gdn_ref_4hT8", "token_type": "Bearer",
    "expires_in": 900, "second_factor_enrolment_required": false,
    "session": "0198c0df-11aa-7000-8000-000000000001", "user": {
    "id": "0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23", "email": "ann@example.org", "name": "Ann", "status": "active",
    "second_factor_required": false, "created_at": "2026-11-20T08:00:00.000Z", "updated_at": "2026-11-21T09:30:00.125Z"
}
})))]
pub struct SignInBody {
    /// The access token, for `Authorization: Bearer <access_token>`; absent with `mode=cookie`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub access_token: Option<Secret>,
    /// The refresh token, which works once; absent with `mode=cookie`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub refresh_token: Option<Secret>,
    /// The CSRF token, for `X-CSRF-Token` with every change; only with `mode=cookie`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub csrf_token: Option<Secret>,
    /// `Bearer`; `Cookie` with `mode=cookie`.
    #[cfg_attr(feature = "openapi", schema(example = "Bearer"))]
    pub token_type: String,
    /// The lifetime of the access token, in seconds.
    pub expires_in: u64,
    /// Whether the user must first set up a second factor and refresh the session.
    pub second_factor_enrolment_required: bool,
    /// The id of the session.
    pub session: String,
    /// The user.
    pub user: UserBody,
}

/// A sign-in that waits for the second factor.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SecondFactorChallengeBody {
    /// Always `true`.
    pub second_factor_required: bool,
    /// The challenge, for `POST /api/v1/auth/second-factor`.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub challenge: Secret,
    /// The lifetime of the challenge, in seconds.
    pub expires_in: u64,
}

/// The result of the first step of a sign-in.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(untagged)]
pub enum SignInResultBody {
    /// The sign-in is complete.
    Signed(Box<SignInBody>),
    /// The second factor is required.
    Challenge(SecondFactorChallengeBody),
}

/// A second factor that is not confirmed yet.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"secret": "JBSWY3DPEHPK3PXP", "uri": "otpauth://totp/Guardian:ann?secret=JBSWY3DPEHPK3PXP"})))]
pub struct EnrolmentBody {
    /// The secret in base32, for manual entry. Only this response contains it.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub secret: Secret,
    /// The `otpauth:` URI for the device. Only this response contains it.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub uri: Secret,
}

/// The first code of a second factor.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"code": "492039"})))]
#[serde(deny_unknown_fields)]
pub struct SecondFactorCodeBody {
    /// The authenticator's code.
    #[cfg_attr(feature = "openapi", schema(value_type = String, pattern = "one-time code"))]
    pub code: Secret,
}

/// Proof of identity, to set up a second factor.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"password": "seven quiet otters by the river"})))]
#[serde(deny_unknown_fields)]
pub struct EnrolmentRequestBody {
    /// The password. A user who has none must have signed in through a provider in the last ten minutes.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 256, format = Password))]
    pub password: Option<Secret>,
}

/// A proof of identity.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"password": "seven quiet otters by the river"})))]
#[serde(deny_unknown_fields)]
pub struct PasswordProofBody {
    /// The password.
    #[cfg_attr(feature = "openapi", schema(value_type = String, max_length = 256, format = Password))]
    pub password: Secret,
}

/// Backup codes for a lost second factor.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"recovery_codes": ["7hq2-m9xd-4tkw"]})))]
pub struct RecoveryCodesBody {
    /// The codes. Each works once. Only this response contains them.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    pub recovery_codes: Vec<Secret>,
}

/// An identity provider.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"name": "corporate"})))]
pub struct ProviderBody {
    /// The name in paths.
    pub name: String,
}

/// A sign-in at an identity provider.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"location": "https://login.example.com/authorize?state=4hT8"})))]
pub struct ProviderRedirectBody {
    /// The URL for the browser.
    pub location: String,
}
