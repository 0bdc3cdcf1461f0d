//! Sign-in, refresh, logout, registration and authentication of access tokens.

mod codes;
mod email;
mod key_challenge;
mod login;
mod refresh;
mod registration;
mod requests;
mod sessions;

pub use codes::SignInCode;
pub use email::SignInEmail;
pub use key_challenge::KeyChallenge;
pub use login::PendingLogin;
pub use requests::{
    AnswerChallenge, AuthenticatedUser, Bootstrap, Challenge, FactorAnswer, Login, Refresh, Register,
    SessionTokens, SignInResult,
};

pub(super) use sessions::SessionIssuer;

use super::callers::Callers;
use super::challenge::Challenges;
use super::factor_checks::FactorChecks;
use super::issuer_rights::Registrations;
use super::password::Passwords;
use super::sign_in_guard::SignInGuard;
use crate::error::Error;
use domain::Digest;

/// Use cases of authentication.
#[derive(Clone, Debug)]
pub struct SignIn {
    pub(super) callers: Callers,
    pub(super) passwords: Passwords,
    pub(super) steps: SignInSteps,
    pub(super) registrations: Registrations,
    pub(super) guard: SignInGuard,
    /// The digest of the bootstrap token.
    pub(super) bootstrap: Option<Digest>,
}

/// The steps of a sign-in after the first step: checking the second factor and opening the session.
#[derive(Clone, Debug)]
pub(super) struct SignInSteps {
    pub(super) challenges: Challenges,
    pub(super) factors: FactorChecks,
    pub(super) sessions: SessionIssuer,
}

impl SignIn {
    /// Whether the text has the form of an access token rather than of an API key.
    pub fn is_token(&self, text: &str) -> bool {
        self.steps.sessions.tokens.access.is_token(text)
    }

    /// The public keys of access tokens as a JWK set (RFC 7517), as JSON.
    pub fn jwks(&self) -> String {
        self.steps.sessions.tokens.access.jwks()
    }

    /// Authenticates an access token.
    ///
    /// - Rights that are too old are looked up again. Only that lookup needs the database and can fail with
    ///   [`Error::IdentityUnavailable`].
    /// - Does not check whether the token was revoked: every use case checks the token's epoch against the replicated
    ///   state.
    pub async fn authenticate(&self, token: &str) -> Result<AuthenticatedUser, Error> {
        self.steps.sessions.tokens.authenticate(token).await
    }
}
