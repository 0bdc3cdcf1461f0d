//! Use cases for webhooks. The audit chain is their outbox: [`events`] makes messages from its entries, and the
//! leader's job in [`dispatch`] starts a [`delivery`] to each endpoint.

mod delivery;
mod dispatch;
mod events;

use crate::commit::{ChangeResult, CommitMode, Committer};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{
    AttemptCause, AttemptLog, DeliveryAttempt, Egress, EgressError, Freshness, OutgoingMessage, View,
};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::{
    Command, EnvironmentName, Permission, ProjectName, Receipt, Resource, ResourceKind, Revision, Webhook,
    WebhookCommand, WebhookFormat, WebhookId, WebhookSecret, WebhookSettings,
};
use events::WebhookMessage;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Maximum length of a URL, in bytes.
const URL_BYTES_MAX: usize = 2000;
/// Maximum number of event types, and of environments, that a webhook names.
const FILTERS_MAX: usize = 64;
/// The deadline of a test or a redelivery. Its caller waits.
const MANUAL_TIMEOUT: Duration = Duration::from_secs(3);

/// What webhooks need of a node.
#[derive(Clone)]
pub struct WebhookPorts {
    pub egress: Arc<dyn Egress>,
    /// `None` on a node without an identity database.
    pub attempts: Option<Arc<dyn AttemptLog>>,
    /// The start of links to the console, such as `https://guardian.example.com`.
    pub origin: String,
    /// Called after each attempt, for the metrics.
    pub observe: Arc<dyn Fn(&DeliveryAttempt) + Send + Sync>,
}
debug_by_name!(WebhookPorts);

#[derive(Clone)]
pub struct Webhooks {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) ports: WebhookPorts,
}
debug_by_name!(Webhooks);

/// A change to a webhook; `None` leaves a value unchanged.
#[derive(Clone, Debug, Default)]
pub struct UpdateWebhook {
    pub url: Option<String>,
    pub events: Option<BTreeSet<String>>,
    pub environments: Option<BTreeSet<EnvironmentName>>,
    pub format: Option<WebhookFormat>,
    pub enabled: Option<bool>,
}

/// A webhook after a change.
#[derive(Clone, Debug)]
pub struct ChangedWebhook {
    pub webhook: Webhook,
    /// The secret, if this change made it.
    pub secret: Option<WebhookSecret>,
}

impl Webhooks {
    pub async fn create(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        settings: WebhookSettings,
    ) -> Result<ChangeResult<ChangedWebhook>, Error> {
        let view = self.managing(ctx, &project, Freshness::LINEARIZABLE).await?;
        view.state.may_receive(ctx.principal(), &project, &settings, self.replica.now())?;
        check_filters(&settings)?;
        self.check_url(&settings.url).await?;
        let command = WebhookCommand::Create { project, settings, secret: self.ports.egress.secret() };
        let changed = self.committer.commit(ctx, Command::Webhook(command)).await?;
        let Receipt::Webhook(id) = changed.item.clone() else { return Err(Error::unexpected_receipt()) };
        self.changed(&id, changed, true).await
    }

    pub async fn update(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
        update: UpdateWebhook,
    ) -> Result<ChangeResult<ChangedWebhook>, Error> {
        let old = self.usable(ctx, id).await?.1.settings;
        let UpdateWebhook { url, events, environments, format, enabled } = update;
        if let Some(url) = &url {
            self.check_url(url).await?;
        }
        let new = WebhookSettings {
            url: url.unwrap_or_else(|| old.url.clone()),
            events: events.unwrap_or_else(|| old.events.clone()),
            environments: environments.unwrap_or_else(|| old.environments.clone()),
            format: format.unwrap_or(old.format),
        };
        check_filters(&new)?;
        let command =
            WebhookCommand::Update { id: id.clone(), settings: (new != old).then_some(new), enabled };
        self.changed(id, self.committer.commit(ctx, Command::Webhook(command)).await?, false).await
    }

    /// Replaces the secret. For `overlap_ms` milliseconds, messages have both signatures.
    pub async fn rotate(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
        overlap_ms: u64,
    ) -> Result<ChangeResult<ChangedWebhook>, Error> {
        let command =
            WebhookCommand::Rotate { id: id.clone(), secret: self.ports.egress.secret(), overlap_ms };
        self.changed(id, self.committer.commit(ctx, Command::Webhook(command)).await?, true).await
    }

    pub async fn delete(&self, ctx: &RequestContext, id: WebhookId) -> Result<ChangeResult<()>, Error> {
        Ok(self.committer.commit(ctx, Command::Webhook(WebhookCommand::Delete { id })).await?.done())
    }

    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
        freshness: Freshness,
    ) -> Result<AtRevision<Webhook>, Error> {
        let view = self.managing(ctx, &id.project, freshness).await?;
        let found =
            view.state.webhook(id).ok_or_else(|| Error::not_found(ResourceKind::Webhook, id.number))?;
        Ok(AtRevision::new(found.clone(), &view))
    }

    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<AtRevision<Vec<Webhook>>, Error> {
        let view = self.managing(ctx, project, freshness).await?;
        Ok(AtRevision::new(view.state.webhooks(project).cloned().collect(), &view))
    }

    /// At most `limit` attempts with their positions, the newest first.
    pub async fn attempts(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
        before: Option<u64>,
        limit: u32,
    ) -> Result<AtRevision<Vec<(u64, DeliveryAttempt)>>, Error> {
        let AtRevision { item, revision, stale_for_ms } = self.get(ctx, id, Freshness::LINEARIZABLE).await?;
        let log = self.ports.attempts.as_ref().ok_or(Error::IdentityUnavailable(None))?;
        Ok(AtRevision { item: log.list(item.created_revision, before, limit).await?, revision, stale_for_ms })
    }

    /// Sends a test message now, even to a disabled webhook.
    pub async fn test(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
    ) -> Result<AtRevision<DeliveryAttempt>, Error> {
        let (view, webhook) = self.usable(ctx, id).await?;
        let unique = self.replica.env.ids.request_id();
        let now = self.replica.now();
        let message = WebhookMessage::test(&webhook, &unique, &ctx.actor, view.state.revision(), now);
        Ok(AtRevision::new(self.send_now(&webhook, &message, AttemptCause::Test).await, &view))
    }

    /// Sends an event again now, with its id. The order of the other events is not affected.
    pub async fn redeliver(
        &self,
        ctx: &RequestContext,
        id: &WebhookId,
        event: &str,
    ) -> Result<AtRevision<DeliveryAttempt>, Error> {
        let (view, webhook) = self.usable(ctx, id).await?;
        let missing =
            || Error::not_found(ResourceKind::WebhookEvent, event.chars().take(100).collect::<String>());
        // Earlier events may be those of an earlier project of this name.
        let revision =
            events::revision_of(event).filter(|at| *at > webhook.created_revision).ok_or_else(missing)?;
        let entry = view.archive.audit_entries(Revision(revision.0 - 1), 1)?.pop().ok_or_else(missing)?;
        let found = events::messages(&entry, &webhook, &view.state)?
            .into_iter()
            .map(|(_, one)| one)
            .find(|one| one.id == event);
        Ok(AtRevision::new(
            self.send_now(&webhook, &found.ok_or_else(missing)?, AttemptCause::Redelivery).await,
            &view,
        ))
    }

    async fn send_now(
        &self,
        webhook: &Webhook,
        message: &WebhookMessage,
        cause: AttemptCause,
    ) -> DeliveryAttempt {
        let attempt = self.send(webhook, message, cause, MANUAL_TIMEOUT).await;
        self.record(webhook.created_revision, &attempt).await;
        attempt
    }

    async fn send(
        &self,
        webhook: &Webhook,
        message: &WebhookMessage,
        cause: AttemptCause,
        timeout: Duration,
    ) -> DeliveryAttempt {
        let at = self.replica.now();
        let body = message.body(webhook.settings.format, &self.ports.origin);
        let outgoing =
            OutgoingMessage { id: message.id.clone(), at, body, secrets: webhook.secrets(at), timeout };
        let result = self.ports.egress.post(&webhook.settings.url, &outgoing).await;
        let attempt = DeliveryAttempt {
            event_id: outgoing.id,
            event_type: message.kind.clone(),
            cause,
            at,
            duration_ms: self.replica.now().0.saturating_sub(at.0).try_into().unwrap_or(0),
            result: result.map_err(|error| error.to_string()),
        };
        (self.ports.observe)(&attempt);
        attempt
    }

    async fn record(&self, webhook: Revision, attempt: &DeliveryAttempt) {
        if let Some(log) = &self.ports.attempts
            && let Err(error) = log.record(webhook, attempt).await
        {
            tracing::warn!(%error, event = attempt.event_id, "webhook attempt not logged: deliveries continue");
        }
    }

    /// A view in which the project exists, and the caller may manage its webhooks.
    async fn managing(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let view = self
            .replica
            .authorized_view(ctx, freshness, Permission::WebhookWrite, Resource::Project(project))
            .await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(view)
    }

    async fn usable(&self, ctx: &RequestContext, id: &WebhookId) -> Result<(View, Webhook), Error> {
        let view = self.managing(ctx, &id.project, Freshness::LINEARIZABLE).await?;
        let webhook = view.state.usable_webhook(ctx.principal(), id, self.replica.now());
        let webhook = webhook.map_err(Error::Rejected)?.clone();
        Ok((view, webhook))
    }

    async fn check_url(&self, url: &str) -> Result<(), Error> {
        let invalid = |message| Error::Invalid { field: "url", message };
        if url.len() > URL_BYTES_MAX {
            return Err(invalid(format!("url has {} bytes, at most {URL_BYTES_MAX} are allowed", url.len())));
        }
        self.ports.egress.check(url).await.map_err(|error| match error {
            EgressError::NotAllowed(why) => Error::AddressNotAllowed(why),
            EgressError::InvalidUrl(why) | EgressError::Unreachable(why) => invalid(why),
        })
    }

    /// A retry gets the secret too, unless the webhook has changed since.
    async fn changed(
        &self,
        id: &WebhookId,
        changed: ChangeResult<Receipt>,
        has_secret: bool,
    ) -> Result<ChangeResult<ChangedWebhook>, Error> {
        let state = changed.state_after(&self.replica).await?;
        let webhook =
            state.webhook(id).cloned().ok_or_else(|| Error::not_found(ResourceKind::Webhook, id.number))?;
        let is_own = webhook.revision == changed.revision && !matches!(changed.mode, CommitMode::DryRun(_));
        let secret = (has_secret && is_own).then(|| webhook.secret.clone());
        changed.map(|_| Ok(ChangedWebhook { webhook, secret }))
    }
}

fn check_filters(settings: &WebhookSettings) -> Result<(), Error> {
    for (field, count) in [("events", settings.events.len()), ("environments", settings.environments.len())] {
        if count > FILTERS_MAX {
            return Err(Error::Invalid {
                field,
                message: format!("{field} has {count} items, at most {FILTERS_MAX} are allowed"),
            });
        }
    }
    let types = || events::EVENT_TYPES.iter().map(|action| action.as_str());
    match settings.events.iter().find(|pattern| !types().any(|kind| events::matches(pattern, kind))) {
        Some(unknown) => {
            let unknown = unknown.chars().take(64).collect::<String>();
            let all = types().collect::<Vec<_>>().join(", ");
            let message =
                format!("{unknown:?} is no event type; use a pattern such as change.*, or one of {all}");
            Err(Error::Invalid { field: "events", message })
        }
        None => Ok(()),
    }
}
