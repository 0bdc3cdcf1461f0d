//! Requests to the token and the userinfo endpoint.

use crate::claims::ProfileClaims;
use crate::discovery::DiscoveredProvider;
use crate::fault::{invalid, parse, refused, unavailable, unreachable};
use crate::http::ProviderResponse;
use crate::id_token::verify_userinfo;
use crate::settings::ProviderSettings;
use application::ports::identity::ProviderError;
use reqwest::StatusCode;
use secrecy::{ExposeSecret as _, SecretString};
use serde::Deserialize;
use url::form_urlencoded;

/// The response of the token endpoint.
#[derive(Deserialize)]
pub(crate) struct TokenResponse {
    pub(crate) access_token: String,
    pub(crate) id_token: Option<String>,
}

/// Exchanges an authorization code for tokens (RFC 6749 section 4.1.3, RFC 7636 section 4.5).
pub(crate) async fn exchange(
    discovered: &DiscoveredProvider,
    settings: &ProviderSettings,
    code: &str,
    verifier: &str,
) -> Result<TokenResponse, ProviderError> {
    let mut form = vec![
        ("grant_type", "authorization_code"),
        ("code", code),
        ("redirect_uri", settings.redirect_uri.as_str()),
        ("code_verifier", verifier),
    ];
    let encoded = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
    let secret = settings.client_secret.as_ref().map(SecretString::expose_secret);
    let mut basic = None;
    match secret {
        // The client id and the secret are both URL-encoded (RFC 6749 section 2.3.1).
        Some(secret) if discovered.metadata.accepts_basic() => {
            basic = Some((encoded(&settings.client_id), encoded(secret)));
        }
        _ => {
            form.push(("client_id", &settings.client_id));
            form.extend(secret.map(|secret| ("client_secret", secret)));
        }
    }
    let basic = basic.as_ref().map(|(id, secret)| (id.as_str(), secret.as_str()));
    let endpoint = &discovered.metadata.token_endpoint;
    let response = discovered.client.post_form(endpoint, &form, basic).await.map_err(unreachable)?;
    if response.status != StatusCode::OK {
        return Err(of_exchange(&response));
    }
    parse("the token endpoint", &response.body)
}

/// Converts a non-200 response of the token endpoint to an error (RFC 6749 section 5.2).
fn of_exchange(response: &ProviderResponse) -> ProviderError {
    #[derive(Deserialize)]
    struct OauthError {
        error: String,
    }
    match serde_json::from_slice(&response.body) {
        Ok(OauthError { error }) => match error.as_str() {
            "invalid_grant" => refused("the code"),
            "invalid_client" | "unauthorized_client" => {
                invalid("the provider does not accept our client id and secret")
            }
            _ => refused("the request"),
        },
        // A response without an OAuth error means that the provider itself failed.
        Err(_) => unavailable("the token endpoint failed"),
    }
}

/// Fetches the claims of `subject` from the userinfo endpoint (`OpenID` Connect Core section 5.3); `None` if
/// the provider has no such endpoint.
pub(crate) async fn userinfo(
    discovered: &DiscoveredProvider,
    settings: &ProviderSettings,
    access_token: &str,
    subject: &str,
) -> Result<Option<ProfileClaims>, ProviderError> {
    #[derive(Deserialize)]
    struct Userinfo {
        sub: String,
        #[serde(flatten)]
        profile: ProfileClaims,
    }
    const ENDPOINT: &str = "the userinfo endpoint";
    let Some(endpoint) = &discovered.metadata.userinfo_endpoint else { return Ok(None) };
    let response = discovered.client.get(endpoint, Some(access_token)).await.map_err(unreachable)?;
    if response.status != StatusCode::OK {
        return Err(unavailable("its userinfo endpoint failed"));
    }
    let body = if response.media_type.as_deref() == Some("application/jwt") {
        let token =
            std::str::from_utf8(&response.body).map_err(|_| invalid("its userinfo response is not text"))?;
        verify_userinfo(token, &discovered.keys, &settings.issuer, &settings.client_id)?
    } else {
        response.body
    };
    let userinfo: Userinfo = parse(ENDPOINT, &body)?;
    if userinfo.sub != subject {
        return Err(refused("subject"));
    }
    Ok(Some(userinfo.profile))
}
