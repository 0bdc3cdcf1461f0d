//! One sign-in at one provider: the authorization URL, and the checks of the response.

use crate::claims::CollectedClaims;
use crate::discovery::{DiscoveredProvider, Discovery};
use crate::endpoints::{TokenResponse, exchange, userinfo};
use crate::fault::{refused, unavailable};
use crate::id_token::{ExpectedClaims, IdTokenClaims, IdTokenFault, verify_id_token};
use crate::settings::ProviderSettings;
use application::ports::identity::{
    AUTHORIZATION_CODE_BYTES_MAX, ExternalIdentity, ExternalProfile, PendingSignIn, ProviderError,
};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use domain::{Digest, Timestamp};
use secrecy::{ExposeSecret as _, SecretString};
use std::time::Duration;
use url::Url;

/// Lifetime of a pending sign-in, in milliseconds.
const PENDING_MS: i64 = 10 * 60 * 1000;
/// Total timeout for all requests of one sign-in.
const FINISH_TIMEOUT: Duration = Duration::from_secs(10);

/// A configured provider.
#[derive(Debug)]
pub(crate) struct Provider {
    pub(crate) settings: ProviderSettings,
    pub(crate) discovery: Discovery,
}

impl Provider {
    pub(crate) async fn begin(
        &self,
        state: &str,
        at: Timestamp,
    ) -> Result<(String, PendingSignIn), ProviderError> {
        let discovered = self.discovery.get().await?;
        let pending = PendingSignIn {
            state: Digest::of(&[state.as_bytes()]),
            provider: self.settings.name.clone(),
            nonce: random(),
            verifier: random(),
            expires_at: Timestamp(at.0 + PENDING_MS),
        };
        let endpoint = discovered.metadata.authorization_endpoint.clone();
        Ok((self.authorization_url(endpoint, state, &pending).into(), pending))
    }

    /// The URL of the authorization request (`OpenID` Connect Core section 3.1.2.1, RFC 7636 section 4.3).
    fn authorization_url(&self, mut url: Url, state: &str, pending: &PendingSignIn) -> Url {
        let others = self.settings.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid");
        let scopes: Vec<&str> = std::iter::once("openid").chain(others).collect();
        let challenge = Digest::of(&[pending.verifier.expose_secret().as_bytes()]).0;
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.settings.client_id)
            .append_pair("redirect_uri", &self.settings.redirect_uri)
            .append_pair("scope", &scopes.join(" "))
            .append_pair("state", state)
            .append_pair("nonce", pending.nonce.expose_secret())
            .append_pair("code_challenge", &URL_SAFE_NO_PAD.encode(challenge))
            .append_pair("code_challenge_method", "S256");
        url
    }

    pub(crate) async fn finish(
        &self,
        pending: &PendingSignIn,
        code: &str,
        at: Timestamp,
    ) -> Result<ExternalProfile, ProviderError> {
        if pending.expires_at <= at {
            return Err(refused("time"));
        }
        if code.is_empty() || code.len() > AUTHORIZATION_CODE_BYTES_MAX {
            return Err(refused("the code"));
        }
        tokio::time::timeout(FINISH_TIMEOUT, self.redeem(pending, code, at))
            .await
            .map_err(|_| unavailable("it took too long to respond"))?
    }

    /// Exchanges the code, verifies the ID token, and collects the claims.
    async fn redeem(
        &self,
        pending: &PendingSignIn,
        code: &str,
        at: Timestamp,
    ) -> Result<ExternalProfile, ProviderError> {
        let discovered = self.discovery.get().await?;
        let verifier = pending.verifier.expose_secret();
        let tokens = exchange(&discovered, &self.settings, code, verifier).await?;
        let claims = match self.verify(&discovered, &tokens, pending, at) {
            Err(fault) if fault.may_be_new_key => match self.discovery.newer_keys(&discovered).await? {
                Some(newer) => self.verify(&newer, &tokens, pending, at),
                None => Err(fault),
            },
            verdict => verdict,
        };
        let IdTokenClaims { sub: subject, profile, .. } = claims.map_err(|fault| fault.error)?;
        let mut found = CollectedClaims::new(&self.settings);
        let provider = &self.settings.name;
        found.add(&profile);
        if found.lacks_something() {
            match userinfo(&discovered, &self.settings, &tokens.access_token, &subject).await {
                Ok(more) => found.add(&more.unwrap_or_default()),
                // Without the groups, the user would leave all mapped groups. No other claim is needed at every sign-in.
                Err(error @ (ProviderError::Unavailable(_) | ProviderError::Invalid(_)))
                    if !found.lacks_groups() =>
                {
                    tracing::warn!(%provider, %error, "userinfo not fetched: the sign-in uses only the ID token");
                    found.userinfo_failed();
                }
                Err(error) => return Err(error),
            }
        }
        if found.lacks_groups() {
            tracing::info!(
                %provider,
                "the identity provider sent no groups claim, so the user is in no mapped group; if that is wrong, \
                 check groups_claim and scopes"
            );
        }
        Ok(found.profile(ExternalIdentity { issuer: self.settings.issuer.clone(), subject }))
    }

    fn verify(
        &self,
        discovered: &DiscoveredProvider,
        tokens: &TokenResponse,
        pending: &PendingSignIn,
        at: Timestamp,
    ) -> Result<IdTokenClaims, IdTokenFault> {
        let token = tokens.id_token.as_ref().ok_or_else(|| refused("form"))?;
        let expected = ExpectedClaims {
            issuer: &self.settings.issuer,
            client_id: &self.settings.client_id,
            nonce: pending.nonce.expose_secret(),
            access_token: &tokens.access_token,
            at,
        };
        verify_id_token(token, &discovered.keys, &expected)
    }
}

/// 256 random bits in 43 characters, for `nonce` and code verifier (RFC 7636 section 4.1).
fn random() -> SecretString {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).expect("the operating system provides random numbers");
    URL_SAFE_NO_PAD.encode(bytes).into()
}
