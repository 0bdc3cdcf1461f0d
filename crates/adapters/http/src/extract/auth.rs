//! Query parameters and headers of sign-ins.

use super::query::{flag, one_of, parsed};
use crate::cookie;
use crate::problem::Problem;
use application::ports::identity::AUTHORIZATION_CODE_BYTES_MAX;
use axum::extract::FromRequestParts;
use http::request::Parts;
use http::{HeaderMap, Uri};
use secrecy::SecretString;
use serde::{Deserialize, Deserializer};
use std::convert::Infallible;

/// Maximum length of a parameter from an identity provider other than the code, in bytes.
const RETURNED_BYTES_MAX: usize = 2048;

/// Extractor: the URL and the headers, which show whether a browser sent the request and from which site.
pub(crate) struct RequestHead {
    uri: Uri,
    pub(crate) headers: HeaderMap,
}

impl RequestHead {
    /// Refuses a request from another site. A request without origin headers passes only if `silent` is true.
    pub(crate) fn check_origin(&self, silent: bool) -> Result<(), Problem> {
        cookie::check_origin(&self.headers, &self.uri, silent)
    }
}

impl<S: Send + Sync> FromRequestParts<S> for RequestHead {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self { uri: parts.uri.clone(), headers: parts.headers.clone() })
    }
}

/// How the client receives and stores its session.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ModeQuery {
    #[serde(deserialize_with = "cookie_mode")]
    mode: bool,
}

impl ModeQuery {
    /// Whether the session is stored in cookies.
    pub(crate) fn browser(&self) -> bool {
        self.mode
    }
}

/// Where a sign-in at an identity provider ends.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RedirectQuery {
    #[serde(deserialize_with = "to_console")]
    pub(crate) redirect: bool,
}

fn to_console<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("console", true)])
}

/// Whether the current session ends too.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct ExceptCurrentQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) except_current: bool,
}

/// Whether the API keys of a deactivated user are revoked.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RevokeKeysQuery {
    #[serde(deserialize_with = "flag")]
    pub(crate) revoke_api_keys: bool,
}

/// The parameters of the redirect from an identity provider (RFC 6749 section 4.1.2, RFC 9207).
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CallbackQuery {
    #[serde(deserialize_with = "returned_code")]
    pub(crate) code: Option<SecretString>,
    #[serde(deserialize_with = "returned_secret")]
    pub(crate) state: Option<SecretString>,
    #[serde(deserialize_with = "returned")]
    pub(crate) error: Option<String>,
}

fn cookie_mode<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    one_of(deserializer, &[("cookie", true)])
}

fn bounded<'de, D: Deserializer<'de>>(deserializer: D, bytes_max: usize) -> Result<Option<String>, D::Error> {
    parsed(deserializer, |text| {
        let short = Some(text.to_owned()).filter(|text| text.len() <= bytes_max);
        short.map(Some).ok_or_else(|| format!("must have at most {bytes_max} bytes"))
    })
}

fn returned<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    bounded(deserializer, RETURNED_BYTES_MAX)
}

fn returned_code<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<SecretString>, D::Error> {
    Ok(bounded(deserializer, AUTHORIZATION_CODE_BYTES_MAX)?.map(SecretString::from))
}

fn returned_secret<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<SecretString>, D::Error> {
    Ok(returned(deserializer)?.map(SecretString::from))
}
