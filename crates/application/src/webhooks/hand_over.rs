//! What an offboarding needs of webhooks. It checks the caller itself.

use super::Webhooks;
use crate::error::Error;
use crate::request::RequestContext;
use domain::{ProjectName, State, Webhook, WebhookSecret};
use std::sync::Arc;

impl Webhooks {
    /// The host that receives the messages. The rest of the URL may contain a credential.
    pub(crate) async fn host_of(&self, state: &Arc<State>, webhook: &Webhook) -> String {
        let url = self.cipher(state, &webhook.id.project).await.shown(webhook).settings.url;
        let rest = url.split_once(':').map_or(url.as_str(), |(_, rest)| rest.trim_start_matches(['/', '\\']));
        let authority = rest.split(['/', '\\', '?', '#']).next().unwrap_or_default();
        authority.rsplit('@').next().unwrap_or_default().to_owned()
    }

    /// A new secret, and the same secret as the state stores it.
    pub(crate) async fn new_secret(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
    ) -> Result<(WebhookSecret, WebhookSecret), Error> {
        let plain = self.ports.egress.secret();
        let stored = self.sealing_cipher(ctx, project).await?.seal_secret(&plain)?;
        Ok((plain, stored))
    }
}
