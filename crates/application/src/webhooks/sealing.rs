//! Seals the URLs and secrets of webhooks with the seed of their project, so a rotation of the root key covers them. The
//! leader's job seals those that were stored before the cluster could.

use super::Webhooks;
use crate::error::{Error, SecretError};
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use crate::request::RequestContext;
use crate::secrets::Opener;
use async_trait::async_trait;
use domain::{
    CIPHERTEXT_PREFIX, Command, ProjectName, State, Webhook, WebhookCommand, WebhookSealing, WebhookSecret,
};
use std::sync::Arc;
use std::time::Duration;

/// What is shown in place of a URL that this node cannot open.
const UNREADABLE_URL: &str = "(sealed)";

/// Seals and opens the texts of the webhooks of one project.
pub(super) struct WebhookCipher {
    /// `None` in a cluster that does not seal.
    opener: Option<Opener>,
    /// What the ciphertexts are bound to. No config has this place, because no environment has an empty name.
    place: String,
}

impl WebhookCipher {
    /// The text as the state stores it.
    pub(super) fn seal(&self, text: &str) -> Result<String, SecretError> {
        let Some(opener) = self.opener.as_ref().filter(|_| !text.starts_with(CIPHERTEXT_PREFIX)) else {
            return Ok(text.to_owned());
        };
        let sealed =
            opener.cipher()?.seal(self.place.as_bytes(), text).map_err(SecretError::KeyUnavailable)?;
        Ok(format!("{CIPHERTEXT_PREFIX}{sealed}"))
    }

    pub(super) fn seal_secret(&self, secret: &WebhookSecret) -> Result<WebhookSecret, SecretError> {
        self.seal(secret.expose()).map(WebhookSecret::new)
    }

    /// The plaintext of a stored text; `None` if its seed was discarded.
    pub(super) fn open(&self, text: &str) -> Result<Option<String>, SecretError> {
        let Some(sealed) = text.strip_prefix(CIPHERTEXT_PREFIX) else { return Ok(Some(text.to_owned())) };
        let opener = self.opener.as_ref().ok_or(SecretError::NotConfigured)?;
        Ok(opener.cipher()?.open(self.place.as_bytes(), sealed))
    }

    /// The webhook with its URL for users. It can still be listed, repaired and deleted without the key.
    pub(super) fn shown(&self, webhook: &Webhook) -> Webhook {
        let mut shown = webhook.clone();
        let url = self.open(&webhook.settings.url).ok().flatten();
        shown.settings.url = url.unwrap_or_else(|| UNREADABLE_URL.to_owned());
        shown
    }
}

impl Webhooks {
    pub fn sealing_job(&self) -> Box<dyn Job> {
        Box::new(SealingJob(self.clone()))
    }

    /// The cipher that opens what this state has.
    pub(super) async fn cipher(&self, state: &Arc<State>, project: &ProjectName) -> WebhookCipher {
        let opener = if self.seals(state) { Some(self.secrets.opener(state, project).await) } else { None };
        WebhookCipher { opener, place: format!("{project}\0\0webhook") }
    }

    /// The cipher for a change that the caller may make. Gives the project a seed if it needs one.
    pub(super) async fn sealing_cipher(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
    ) -> Result<WebhookCipher, Error> {
        let mut state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
        if self.seals(&state) && state.seed(project).is_none() && !ctx.dry_run {
            let system = self.replica.system_context();
            state = self.secrets.ensure_seed(&system, &self.replica, &self.committer, project).await?;
        }
        Ok(self.cipher(&state, project).await)
    }

    /// A root key that is out of reach is no reason to store plaintext.
    fn seals(&self, state: &State) -> bool {
        !matches!(self.secrets.usable_keyring(state), Err(SecretError::NotConfigured))
    }

    async fn seal_stored(&self, webhook: &Webhook) -> Result<(), Error> {
        let ctx = self.replica.system_context();
        let cipher = self.sealing_cipher(&ctx, &webhook.id.project).await?;
        let sealing = WebhookSealing {
            id: webhook.id.clone(),
            seen: webhook.revision,
            url: cipher.seal(&webhook.settings.url)?,
            secret: cipher.seal_secret(&webhook.secret)?,
            previous: webhook.previous.as_ref().map(|(secret, _)| cipher.seal_secret(secret)).transpose()?,
        };
        self.committer.commit(&ctx, Command::Webhook(WebhookCommand::Seal(sealing))).await.map(drop)
    }
}

struct SealingJob(Webhooks);

#[async_trait]
impl Job for SealingJob {
    fn plan(&self) -> JobPlan {
        JobPlan {
            name: "seal-webhooks",
            failure: "webhooks not sealed",
            is_of_leader: true,
            interval: Duration::from_secs(5),
        }
    }

    async fn due(&self, _: JobTime) -> Option<Duration> {
        let state = self.0.replica.view(Freshness::STALE).await.ok()?.state;
        let has_work = state.all_webhooks().any(|webhook| !webhook.is_sealed());
        (has_work && !state.header().read_only && self.0.seals(&state)).then_some(Duration::ZERO)
    }

    fn run<'a>(&'a mut self, _: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            let state = self.0.replica.view(Freshness::STALE).await?.state;
            let readable: Vec<&Webhook> =
                state.all_webhooks().filter(|webhook| !webhook.is_sealed()).collect();
            // A project whose seed is lost must not hold back the others.
            let mut result = Ok(None);
            for webhook in readable {
                if let Err(error) = self.0.seal_stored(webhook).await {
                    result = Err(error.into());
                }
            }
            result
        })
    }
}
