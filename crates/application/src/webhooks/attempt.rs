//! One attempt to deliver a message, and its record.

use super::Webhooks;
use super::events::WebhookMessage;
use crate::ports::{AttemptCause, DeliveryAttempt, Freshness, OutgoingMessage, PostReply};
use domain::{ApiKeyId, KeyRef, ProjectName, Revision, State, UserId, Webhook, WebhookFormat, WebhookSecret};
use std::time::Duration;

/// The deadline of a test or a redelivery. Its caller waits.
const MANUAL_TIMEOUT: Duration = Duration::from_secs(3);

impl Webhooks {
    pub(super) async fn send_now(
        &self,
        webhook: &Webhook,
        message: &WebhookMessage,
        cause: AttemptCause,
    ) -> DeliveryAttempt {
        let (attempt, _) = self.send(webhook, message, cause, MANUAL_TIMEOUT).await;
        self.record(webhook.created_revision, &attempt).await;
        attempt
    }

    /// Returns the attempt, and the pause that the endpoint asks for.
    pub(super) async fn send(
        &self,
        webhook: &Webhook,
        message: &WebhookMessage,
        cause: AttemptCause,
        timeout: Duration,
    ) -> (DeliveryAttempt, Option<Duration>) {
        let at = self.replica.now();
        let result = self.post(webhook, message, timeout).await;
        let pause = result.as_ref().ok().and_then(|reply| reply.retry_after);
        let attempt = DeliveryAttempt {
            event_id: message.id.clone(),
            event_type: message.kind.clone(),
            cause,
            at,
            duration_ms: self.replica.now().0.saturating_sub(at.0).try_into().unwrap_or(0),
            result: result.map(|reply| reply.status),
        };
        (self.ports.observe)(&attempt);
        (attempt, pause)
    }

    async fn post(
        &self,
        webhook: &Webhook,
        message: &WebhookMessage,
        timeout: Duration,
    ) -> Result<PostReply, String> {
        let view = self.replica.view(Freshness::STALE).await.map_err(|error| error.to_string())?;
        let state = &view.state;
        let project = &webhook.id.project;
        let cipher = self.cipher(state, project).await;
        let open = |text: &str| cipher.open(text).map_err(|error| error.to_string());
        let url =
            open(&webhook.settings.url)?.ok_or("the URL was sealed with a key that is lost: set it again")?;

        let at = self.replica.now();
        let mut secrets = Vec::new();
        for secret in webhook.secrets(at) {
            secrets.extend(open(secret.expose())?.map(WebhookSecret::new));
        }
        if secrets.is_empty() {
            return Err("the secret was sealed with a key that is lost: rotate it".to_owned());
        }

        let body = match webhook.settings.format {
            WebhookFormat::Standard => message.body(&self.ports.origin),
            WebhookFormat::Chat => {
                let name = self.actor_name(state, project, &message.data.actor).await;
                let message = self.with_details(&view, webhook, message).await;
                message.chat_body(name.as_ref().unwrap_or(&message.data.actor), &self.ports.origin)
            }
        };
        let outgoing = OutgoingMessage { id: message.id.clone(), at, body, secrets, timeout };
        self.ports.egress.post(&url, &outgoing).await.map_err(|error| error.to_string())
    }

    /// The present name of an actor of the audit chain.
    pub(super) async fn actor_name(
        &self,
        state: &State,
        project: &ProjectName,
        actor: &str,
    ) -> Option<String> {
        if let Some(id) = actor.strip_prefix("user:") {
            let users = [UserId::parse(id).ok()?].into();
            return self.users.as_ref()?.names(&users).await.into_values().find(|name| !name.is_empty());
        }
        let id = ApiKeyId::parse(actor.strip_prefix("api-key:")?).ok()?;
        let key = |project| state.api_key(&KeyRef { project, id: id.clone() });
        Some(format!("API key {}", key(Some(project.clone())).or_else(|| key(None))?.name.as_str()))
    }

    pub(super) async fn record(&self, webhook: Revision, attempt: &DeliveryAttempt) {
        if let Some(log) = &self.ports.attempts
            && let Err(error) = log.record(webhook, attempt).await
        {
            tracing::warn!(%error, event = attempt.event_id, "webhook attempt not logged: deliveries continue");
        }
    }
}
