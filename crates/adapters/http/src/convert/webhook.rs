//! Bodies of webhooks. Only creation and rotation return a secret.

use super::api_key::environments;
use super::invalid;
use crate::problem::Problem;
use application::ChangedWebhook;
use application::ports::DeliveryAttempt;
use domain::{Webhook, WebhookFormat, WebhookPatch, WebhookSettings, WebhookState};
use guardian_api::{NewWebhookBody, WebhookAttemptBody, WebhookBody, WebhookChangeBody, WebhookFormatBody};

fn format(body: WebhookFormatBody) -> WebhookFormat {
    if body == WebhookFormatBody::Slack { WebhookFormat::Chat } else { WebhookFormat::Standard }
}

pub(crate) fn webhook_settings(body: NewWebhookBody) -> Result<WebhookSettings, Problem> {
    Ok(WebhookSettings {
        environments: environments(&body.environments)?,
        format: format(body.format.unwrap_or_default()),
        events: body.events.into_iter().collect(),
        url: body.url,
    })
}

pub(crate) fn webhook_update(body: WebhookChangeBody) -> Result<WebhookPatch, Problem> {
    let names = changed_filter("environments", body.environments, body.all_environments)?;
    let events = changed_filter("events", body.events, body.all_events)?;
    Ok(WebhookPatch {
        environments: names.as_deref().map(environments).transpose()?,
        format: body.format.map(format),
        enabled: body.enabled,
        events: events.map(|all| all.into_iter().collect()),
        url: body.url,
    })
}

/// The new filter, which is empty for all; `None` if it stays. Generated clients send an empty list for an unset one.
fn changed_filter(
    field: &str,
    list: Option<Vec<String>>,
    is_all: bool,
) -> Result<Option<Vec<String>>, Problem> {
    match list.filter(|list| !list.is_empty()) {
        Some(_) if is_all => Err(invalid(field, &format!("must be left out if all_{field} is true"))),
        None if is_all => Ok(Some(Vec::new())),
        list => Ok(list),
    }
}

pub(crate) fn webhook_body(webhook: &Webhook) -> WebhookBody {
    let settings = &webhook.settings;
    let state = match webhook.state() {
        WebhookState::Enabled => "enabled",
        WebhookState::Failing => "failing",
        WebhookState::Disabled => "disabled",
    };
    WebhookBody {
        id: webhook.id.number,
        url: settings.url.clone(),
        events: settings.events.iter().cloned().collect(),
        environments: settings.environments.iter().map(ToString::to_string).collect(),
        format: match settings.format {
            WebhookFormat::Standard => WebhookFormatBody::Standard,
            WebhookFormat::Chat => WebhookFormatBody::Slack,
        },
        state: state.to_owned(),
        reason: webhook.disabled.map(|pause| pause.reason().to_owned()),
        failing_since: webhook.failing_since.map(|at| at.to_string()),
        delivered_revision: webhook.cursor.0,
        previous_secret_expires_at: webhook.previous.as_ref().map(|(_, until)| until.to_string()),
        created_at: webhook.created_at.to_string(),
        created_by: webhook.created_by.to_string(),
        secret: None,
    }
}

pub(crate) fn changed_webhook_body(changed: &ChangedWebhook) -> WebhookBody {
    WebhookBody {
        secret: changed.secret.as_ref().map(|secret| secret.expose().into()),
        ..webhook_body(&changed.webhook)
    }
}

pub(crate) fn attempt_body(attempt: &DeliveryAttempt) -> WebhookAttemptBody {
    WebhookAttemptBody {
        event_id: attempt.event_id.clone(),
        event_type: attempt.event_type.clone(),
        cause: attempt.cause.as_str().to_owned(),
        created_at: attempt.at.to_string(),
        duration_ms: attempt.duration_ms,
        delivered: attempt.is_delivered(),
        status: attempt.result.as_ref().ok().copied(),
        error: attempt.result.as_ref().err().cloned(),
    }
}
