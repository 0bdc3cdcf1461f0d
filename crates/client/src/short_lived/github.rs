//! The ID tokens of a job of GitHub Actions. One lasts five minutes, so each exchange needs a new one.

use crate::error::Error;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use guardian_api::Secret;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use std::env;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::sleep;

const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
/// The pauses before the second and the third attempt.
const PAUSES: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(2)];

/// The job of GitHub Actions that runs this process.
#[derive(Clone, Debug)]
pub struct GitHubJob {
    pub(super) url: String,
    pub(super) bearer: Secret,
    pub(super) audience: String,
    /// A token that the job has fetched itself, and its expiry. It is used while it lasts.
    pub(super) given: Option<(Secret, SystemTime)>,
}

#[derive(Deserialize)]
struct IdTokenReply {
    value: Secret,
}

impl GitHubJob {
    /// The job, with the audience for its tokens; `None` outside of a job that has `id-token: write`.
    pub fn current(audience: impl Into<String>) -> Option<Self> {
        let given = |name| env::var(name).ok().filter(|value| !value.is_empty());
        Some(Self {
            url: given("ACTIONS_ID_TOKEN_REQUEST_URL")?,
            bearer: given("ACTIONS_ID_TOKEN_REQUEST_TOKEN")?.into(),
            audience: audience.into(),
            given: None,
        })
    }

    /// As [`Self::current`], with the audience of `token`; `None` unless that is an ID token of the current run.
    pub fn of_token(token: &str) -> Option<Self> {
        let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
        let claims: Value = serde_json::from_slice(&claims).ok()?;
        let job = Self::current(claims["aud"].as_str()?)?;
        let expiry = UNIX_EPOCH.checked_add(Duration::from_secs(claims["exp"].as_u64()?))?;
        (claims["run_id"] == env::var("GITHUB_RUN_ID").ok()?)
            .then(|| Self { given: Some((token.into(), expiry)), ..job })
    }

    pub(super) async fn token(&self) -> Result<Secret, Error> {
        if let Some((token, expiry)) = &self.given
            && SystemTime::now() < *expiry
        {
            return Ok(token.clone());
        }
        let mut fetched = self.fetch().await;
        for pause in PAUSES {
            if fetched.as_ref().is_err_and(is_temporary) {
                sleep(pause).await;
                fetched = self.fetch().await;
            }
        }
        fetched.map_err(|error| Error::JobToken {
            is_temporary: is_temporary(&error),
            source: Box::new(error.without_url()),
        })
    }

    /// The connections to the nodes are not used: they may trust only the cluster's authority, or show a certificate.
    async fn fetch(&self) -> reqwest::Result<Secret> {
        let http =
            reqwest::Client::builder().timeout(ATTEMPT_TIMEOUT).user_agent("guardian-client").build()?;
        let request =
            http.get(&self.url).query(&[("audience", &self.audience)]).bearer_auth(self.bearer.expose());
        Ok(request.send().await?.error_for_status()?.json::<IdTokenReply>().await?.value)
    }
}

fn is_temporary(error: &reqwest::Error) -> bool {
    let is_busy = |status: StatusCode| status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
    !error.is_builder() && error.status().is_none_or(is_busy)
}
