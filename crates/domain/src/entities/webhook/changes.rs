//! The payloads of commands that change a part of a webhook.

use super::{Webhook, WebhookFormat, WebhookSecret, WebhookSettings};
use crate::{EnvironmentName, Revision, WebhookId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// A change to a webhook; `None` leaves a value unchanged. `Debug` leaves out the URL.
#[derive(Clone, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WebhookPatch {
    pub url: Option<String>,
    pub events: Option<BTreeSet<String>>,
    pub environments: Option<BTreeSet<EnvironmentName>>,
    pub format: Option<WebhookFormat>,
    pub enabled: Option<bool>,
}

impl WebhookPatch {
    /// The settings after this change.
    pub fn over(&self, old: &WebhookSettings) -> WebhookSettings {
        WebhookSettings {
            url: self.url.as_ref().unwrap_or(&old.url).clone(),
            events: self.events.as_ref().unwrap_or(&old.events).clone(),
            environments: self.environments.as_ref().unwrap_or(&old.environments).clone(),
            format: self.format.unwrap_or(old.format),
        }
    }
}

impl fmt::Debug for WebhookPatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookPatch").field("events", &self.events).finish_non_exhaustive()
    }
}

/// The ciphertexts of a webhook that was stored readable.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WebhookSealing {
    pub id: WebhookId,
    /// The revision of the webhook whose texts these are.
    pub seen: Revision,
    pub url: String,
    pub secret: WebhookSecret,
    pub previous: Option<WebhookSecret>,
}

impl WebhookSealing {
    /// The sealed webhook; `None` if it has changed meanwhile. Its revision stays, so deliveries go on.
    pub(super) fn over(&self, old: &Webhook) -> Option<Webhook> {
        (old.revision == self.seen).then(|| Webhook {
            settings: WebhookSettings { url: self.url.clone(), ..old.settings.clone() },
            secret: self.secret.clone(),
            previous: self.previous.clone().zip(old.previous.as_ref().map(|(_, until)| *until)),
            ..old.clone()
        })
    }
}
