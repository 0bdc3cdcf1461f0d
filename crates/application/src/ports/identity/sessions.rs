//! Sessions: one for each sign-in of a user, extended by a chain of single-use refresh tokens.

use super::{IdentityError, PasswordHash};
use async_trait::async_trait;
use domain::{Digest, SessionId, Timestamp, UserId};

/// The client program of a user.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ClientInfo {
    /// The client's address, as reported by the trusted proxies.
    pub address: String,
    /// The user agent, at most 256 bytes.
    pub user_agent: String,
    /// The device name given by the user; may be empty.
    pub device: String,
}

/// A session of a user.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Session {
    pub id: SessionId,
    pub user: UserId,
    /// The client that opened the session.
    pub client: ClientInfo,
    /// The method of authentication: `password`, `password+totp` or `oidc:<provider>`.
    pub method: String,
    /// The time of the sign-in.
    pub created_at: Timestamp,
    /// The time of the last refresh.
    pub last_used_at: Timestamp,
    /// The time at which the session ends unless it is refreshed.
    pub idle_at: Timestamp,
    /// The time at which the session ends even if it is refreshed.
    pub ends_at: Timestamp,
}

/// The credentials that the user presented to open a session. They must still be current when the session is opened.
#[derive(Clone, Debug, Default)]
pub struct PresentedCredentials {
    /// The stored hash of the checked password; `None` if no password was checked.
    pub password: Option<PasswordHash>,
    /// Whether a second factor was checked. If `false`, opening the session fails for a user who has a second factor.
    pub second_factor: bool,
}

/// Maximum number of networks stored for one user.
pub const NETWORKS_MAX: u32 = 64;

/// A session to open.
#[derive(Clone, Debug)]
pub struct NewSession {
    pub session: Session,
    pub credentials: PresentedCredentials,
    /// The digest of the first refresh token.
    pub refresh: Digest,
    /// Maximum number of sessions of the user. The least recently used sessions are ended to make room.
    pub sessions_max: u32,
    /// The networks of this sign-in, to store for [`SessionStore::networks`].
    pub networks: Vec<String>,
}

/// The use of a refresh token.
#[derive(Clone, Debug)]
pub struct Rotate {
    /// The digest of the presented token.
    pub presented: Digest,
    /// The digest of the next token. The next token depends only on the presented token, so a retry gets the same
    /// digest.
    pub successor: Digest,
    /// The client that presents the token.
    pub client: ClientInfo,
    /// The time of the use.
    pub at: Timestamp,
    /// The new time at which the session ends unless it is refreshed.
    pub idle_at: Timestamp,
    /// The grace period, in milliseconds. Within this period, the same client may present the previous token again and
    /// gets the same next token, because the first response may have been lost.
    pub grace_ms: i64,
}

/// The result of presenting a refresh token.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Rotation {
    /// The token was valid and was replaced by its successor, or it was presented again within the grace period.
    Rotated {
        session: Session,
        /// Whether this is a repeated use of the token within the grace period.
        repeated: bool,
    },
    /// The token was used before and may be stolen. The session was ended, and the user's access tokens were
    /// invalidated.
    Reused(Session),
    /// The token is unknown, or its session has ended.
    Unknown,
}

/// Stores sessions. Ending a session adds its user to the epoch outbox in the same transaction. This invalidates the
/// user's access tokens.
#[async_trait]
pub trait SessionStore: Send + Sync {
    /// Opens a session. Returns the sessions that ended to make room.
    ///
    /// - Fails with `Missing(User)` if the user is not active.
    /// - Fails with `StaleCredentials` if the password has changed, or if the user has a confirmed second
    ///   factor that was not checked.
    async fn open(&self, new: &NewSession) -> Result<Vec<SessionId>, IdentityError>;

    /// Uses a refresh token. If several calls race with the same token, exactly one counts as the first use.
    async fn rotate(&self, rotate: &Rotate) -> Result<Rotation, IdentityError>;

    /// The live sessions of a user, the newest first.
    async fn list(&self, user: &UserId, at: Timestamp) -> Result<Vec<Session>, IdentityError>;

    /// Ends a session of a user; false if there was none.
    async fn end(&self, user: &UserId, session: &SessionId) -> Result<bool, IdentityError>;

    /// Ends all sessions of a user except `keep`. Returns how many were ended.
    async fn end_all(&self, user: &UserId, keep: Option<&SessionId>) -> Result<u64, IdentityError>;

    /// Whether the session is live at the time `at`.
    async fn is_live(&self, session: &SessionId, at: Timestamp) -> Result<bool, IdentityError>;

    /// The networks from which the user has signed in since the time `since`. Returns at most the [`NETWORKS_MAX`] most
    /// recent ones.
    async fn networks(&self, user: &UserId, since: Timestamp) -> Result<Vec<String>, IdentityError>;

    /// Deletes at most `limit` sessions that expired before `before`. Returns how many were deleted.
    async fn prune(&self, before: Timestamp, limit: u32) -> Result<u64, IdentityError>;
}
