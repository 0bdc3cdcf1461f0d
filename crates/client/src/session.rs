//! The session of a user in a file, which several processes may use at the same time.

use crate::answer::ApiResponse;
use crate::disposition::AttemptFailure;
use crate::error::Error;
use crate::nodes::{Extra, Nodes, new_request_id};
use crate::private_file;
use crate::request::Request;
use guardian_api::{RefreshBody, Secret, SignInBody, operations};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::{Instant, sleep};

/// An access token is replaced when it expires within this time.
const REFRESH_BEFORE: Duration = Duration::from_secs(30);
/// Maximum time to wait for another process that refreshes the session.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);
const LOCK_PAUSE: Duration = Duration::from_millis(20);
/// Timeout for a refresh with all its retries. If a response is lost, the refresh can safely be retried for 10 s. On a
/// later retry, the server treats the refresh token as stolen.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(8);
const REFRESH_PAUSE: Duration = Duration::from_millis(100);

/// The tokens of a session.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Tokens {
    /// The token that authenticates requests. It is valid for a few minutes.
    pub access_token: Secret,
    /// The token that is exchanged for the next tokens. It is valid once.
    pub refresh_token: Secret,
    /// When the access token expires, in seconds since 1970.
    pub expires_at: u64,
    /// The id of the session.
    pub session: String,
    /// The e-mail address of the user.
    pub email: String,
}

impl Tokens {
    /// The tokens of a completed sign-in; `None` for browsers, which get cookies instead.
    pub fn of(signed: &SignInBody) -> Option<Self> {
        Some(Self {
            access_token: signed.access_token.clone()?,
            refresh_token: signed.refresh_token.clone()?,
            expires_at: now() + signed.expires_in,
            session: signed.session.clone(),
            email: signed.user.email.clone(),
        })
    }

    fn is_fresh(&self) -> bool {
        now() + REFRESH_BEFORE.as_secs() < self.expires_at
    }
}

/// A file with the tokens of a session, readable by its owner only.
///
/// The tokens are refreshed when they expire. Processes that use the same file take turns, because each
/// refresh token is valid once.
#[derive(Clone, Debug)]
pub struct SessionFile {
    path: PathBuf,
}

impl SessionFile {
    /// The file at this path. [`Self::write`] creates it.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Stores the tokens of a sign-in.
    pub fn write(&self, tokens: &Tokens) -> Result<(), Error> {
        let text = serde_json::to_vec_pretty(tokens).map_err(io::Error::from);
        text.and_then(|text| private_file::replace(&self.path, &text)).map_err(|error| self.error(error))
    }

    /// The stored tokens.
    pub fn read(&self) -> Result<Tokens, Error> {
        match private_file::read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::SignedOut),
            text => text
                .and_then(|text| serde_json::from_str(&text).map_err(io::Error::from))
                .map_err(|error| self.error(error)),
        }
    }

    /// Removes the file. This does not end the session on the server; `auth/logout` does.
    pub fn remove(&self) -> Result<(), Error> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(self.error(error)),
            _ => Ok(()),
        }
    }

    /// Returns an access token that is not about to expire.
    pub(crate) async fn access_token(&self, nodes: &Nodes) -> Result<Secret, Error> {
        let tokens = self.read()?;
        if tokens.is_fresh() {
            return Ok(tokens.access_token);
        }
        self.renew(nodes, &tokens.access_token).await
    }

    /// Replaces the access token `old`: reuses a token that another process has fetched, or fetches a new token.
    pub(crate) async fn renew(&self, nodes: &Nodes, old: &Secret) -> Result<Secret, Error> {
        let _lock = self.lock().await?;
        let tokens = self.read()?;
        if tokens.access_token != *old && tokens.is_fresh() {
            return Ok(tokens.access_token);
        }
        let signed = refresh(nodes, tokens.refresh_token).await?;
        let tokens = Tokens::of(&signed).ok_or(Error::SignedOut)?;
        self.write(&tokens)?;
        Ok(tokens.access_token)
    }

    /// Waits until no other process refreshes the session. Dropping the returned file releases the lock.
    async fn lock(&self) -> Result<File, Error> {
        let path = self.path.with_extension("lock");
        let file = File::create(&path).map_err(|error| private_file::error(&path, error))?;
        let deadline = Instant::now() + LOCK_TIMEOUT;
        while file.try_lock().is_err() {
            if Instant::now() > deadline {
                let busy =
                    io::Error::new(io::ErrorKind::TimedOut, "another process has been using it for too long");
                return Err(private_file::error(&path, busy));
            }
            sleep(LOCK_PAUSE).await;
        }
        Ok(file)
    }

    fn error(&self, error: io::Error) -> Error {
        private_file::error(&self.path, error)
    }
}

/// Exchanges a refresh token at the first node that responds.
async fn refresh(nodes: &Nodes, token: Secret) -> Result<SignInBody, Error> {
    let request = Request::declared(&[], operations::refresh(&RefreshBody { refresh_token: Some(token) }));

    // A frozen node would use up the time for retries, and might present the token once it counts as stolen.
    Box::pin(nodes.find_responsive()).await;
    let request_id = new_request_id();
    let deadline = Instant::now() + REFRESH_TIMEOUT;
    let mut earlier = None;
    loop {
        let limit = deadline.saturating_duration_since(Instant::now());
        let extra = Extra { request_id: &request_id, limit, ..Extra::default() };
        let (at, _) = nodes.endpoints.current();
        let failure = match nodes.attempt(&request, extra, &ApiResponse::read).await {
            Ok(answer) => return answer.json(),
            Err(failure) => failure.or_earlier(earlier.take()),
        };
        match failure {
            AttemptFailure::Refused { problem, .. } if problem.status == 401 => return Err(Error::SignedOut),
            failure if Instant::now() + REFRESH_PAUSE > deadline => {
                return Err(failure.into_error(nodes.endpoints.list(), request_id));
            }
            failure => earlier = Some(failure),
        }
        nodes.endpoints.leave(at);
        sleep(REFRESH_PAUSE).await;
    }
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}
