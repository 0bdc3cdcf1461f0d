//! Requests and results of authentication.

use super::SignInEmail;
use crate::ports::identity::{Session, User};
use crate::request::{Origin, RequestContext};
use domain::{Actor, Email, KeyLabel, RequestId, SessionId, Timestamp, UserId, UserRights};
use secrecy::SecretString;
use std::sync::Arc;

/// The creation of the first administrator.
#[derive(Clone, Debug)]
pub struct Bootstrap {
    pub token: SecretString,
    pub email: Email,
    /// The display name.
    pub name: KeyLabel,
    pub password: SecretString,
}

/// A registration.
#[derive(Clone, Debug)]
pub struct Register {
    pub email: Email,
    /// The display name.
    pub name: KeyLabel,
    pub password: SecretString,
    /// The token of an invitation.
    pub invitation: Option<SecretString>,
}

/// The first step of a sign-in: the password.
#[derive(Clone, Debug)]
pub struct Login {
    pub email: SignInEmail,
    pub password: SecretString,
    /// The device name given by the user; may be empty, truncated at 256 bytes.
    pub device: String,
}

/// The second factor that the user presents.
#[derive(Clone, Debug)]
pub enum FactorAnswer {
    /// A one-time password: 6 digits.
    Code(SecretString),
    /// A recovery code.
    Recovery(SecretString),
    /// The response of a security key, as JSON.
    Key(String),
}

/// The second step of a sign-in: the second factor.
#[derive(Clone, Debug)]
pub struct AnswerChallenge {
    /// The challenge from the first step.
    pub challenge: SecretString,
    pub answer: FactorAnswer,
}

/// A refresh of a session.
#[derive(Clone, Debug)]
pub struct Refresh {
    pub token: SecretString,
}

/// The result of the first step of a sign-in.
#[derive(Clone, Debug)]
pub enum SignInResult {
    /// The session is open.
    Session(Box<SessionTokens>),
    /// The second factor is required.
    Challenge(Challenge),
}

/// A sign-in that waits for the second factor.
#[derive(Clone, Debug)]
pub struct Challenge {
    /// The token to send with the second factor. Valid for five attempts and one success.
    pub challenge: SecretString,
    /// Its validity, in seconds.
    pub expires_in_s: u64,
}

/// An open session with its tokens.
#[derive(Clone, Debug)]
pub struct SessionTokens {
    /// The access token, which authenticates requests.
    pub access: SecretString,
    /// The refresh token, valid once.
    pub refresh: SecretString,
    /// The validity of the access token, in seconds.
    pub expires_in_s: u64,
    pub user: User,
    pub session: Session,
    /// Whether the user must set up a second factor before anything else. If so, the access token carries no
    /// rights and permits only [`crate::identity::Account::me`], [`crate::identity::Factors::begin`],
    /// [`crate::identity::Factors::confirm`] and logout. A refresh after the confirmation gives a token with
    /// rights.
    pub must_enrol: bool,
}

/// The verified content of an access token.
#[derive(Clone, Debug)]
pub struct AuthenticatedUser {
    pub user: UserId,
    pub session: SessionId,
    pub user_rights: Arc<UserRights>,
    pub expires_at: Timestamp,
    pub(crate) address_book: Arc<dyn crate::request::AddressBook>,
}

impl AuthenticatedUser {
    /// The context of a request with this token.
    pub fn context(self, request_id: RequestId, origin: Origin) -> RequestContext {
        RequestContext {
            user_rights: Some(self.user_rights),
            session: Some(self.session),
            address_book: Some(self.address_book),
            expires_at: Some(self.expires_at),
            origin,
            ..RequestContext::new(Actor::User(self.user), request_id)
        }
    }
}
