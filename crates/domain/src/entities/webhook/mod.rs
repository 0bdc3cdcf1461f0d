//! Webhooks: endpoints that receive the entries of the audit chain that concern a project. The state has their
//! settings and their cursors; the leader delivers.

mod changes;
mod holders;
mod rules;
mod table;

pub use changes::{WebhookPatch, WebhookSealing};
pub use holders::WebhookHolders;
pub use rules::{WebhookCommand, WebhookEvent, WebhookProgress};

use crate::{Actor, CIPHERTEXT_PREFIX, EnvironmentName, Revision, Timestamp, WebhookId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Webhook {
    pub id: WebhookId,
    pub settings: WebhookSettings,
    pub secret: WebhookSecret,
    /// The secret before the last rotation, and until when messages are signed with it too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<(WebhookSecret, Timestamp)>,
    /// All events up to this revision were delivered.
    pub cursor: Revision,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failing_since: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled: Option<WebhookPause>,
    pub created_at: Timestamp,
    pub created_by: Actor,
    pub created_revision: Revision,
    /// The revision of the last change by a user or an API key.
    pub revision: Revision,
    /// The ids of the last events that users have skipped, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
    /// `None` until its first change under format version 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holders: Option<WebhookHolders>,
}

/// What is sent where. `Debug` leaves out the URL, which may contain a credential.
#[derive(Clone, Deserialize, Eq, PartialEq, Serialize)]
pub struct WebhookSettings {
    /// In a cluster with a root key, the state has its ciphertext.
    pub url: String,
    /// Event types and patterns such as `change.*`; empty for all.
    pub events: BTreeSet<String>,
    /// Empty for all.
    pub environments: BTreeSet<EnvironmentName>,
    pub format: WebhookFormat,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookFormat {
    Standard,
    /// A readable message for a chat.
    Chat,
}

/// Why a webhook is disabled.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookPause {
    ByUser,
    Gone,
    Failing,
    Restored,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WebhookState {
    Enabled,
    Failing,
    Disabled,
}

/// The key that signs messages. In a cluster with a root key, the state has its ciphertext. `Debug` hides it.
#[derive(Clone, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct WebhookSecret(String);

impl WebhookSecret {
    pub fn new(text: String) -> Self {
        Self(text)
    }

    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for WebhookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WebhookSecret(..)")
    }
}

impl fmt::Debug for WebhookSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebhookSettings").field("events", &self.events).finish_non_exhaustive()
    }
}

impl WebhookPause {
    pub fn reason(self) -> &'static str {
        match self {
            Self::ByUser => "it was disabled on request",
            Self::Gone => "the endpoint responded with 410",
            Self::Failing => "deliveries failed for three days",
            Self::Restored => "the cluster was restored to an earlier state",
        }
    }
}

impl Webhook {
    /// Whether the URL and all secrets are ciphertext.
    pub fn is_sealed(&self) -> bool {
        let previous = self.previous.iter().map(|(secret, _)| secret.expose());
        previous
            .chain([self.secret.expose(), &self.settings.url])
            .all(|text| text.starts_with(CIPHERTEXT_PREFIX))
    }

    pub fn state(&self) -> WebhookState {
        match (self.disabled, self.failing_since) {
            (Some(_), _) => WebhookState::Disabled,
            (None, Some(_)) => WebhookState::Failing,
            (None, None) => WebhookState::Enabled,
        }
    }

    /// The secrets that sign a message at this time.
    pub fn secrets(&self, at: Timestamp) -> Vec<WebhookSecret> {
        let previous = self.previous.iter().filter(|(_, until)| at < *until).map(|(secret, _)| secret);
        [&self.secret].into_iter().chain(previous).cloned().collect()
    }
}
