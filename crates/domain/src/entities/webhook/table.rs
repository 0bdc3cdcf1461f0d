//! The table of webhooks.

use super::Webhook;
use crate::{ProjectName, Revision, State, WebhookId};

impl State {
    pub fn webhook(&self, id: &WebhookId) -> Option<&Webhook> {
        self.webhooks.get(id)
    }

    /// The webhooks of a project, the oldest first.
    pub fn webhooks(&self, project: &ProjectName) -> impl Iterator<Item = &Webhook> + use<'_> {
        self.webhooks.range(WebhookId::all(project)).map(|(_, webhook)| webhook)
    }

    pub fn all_webhooks(&self) -> impl Iterator<Item = &Webhook> {
        self.webhooks.values()
    }

    /// The revision up to which every enabled webhook has its events. The audit chain must keep all later entries.
    pub fn delivered_revision(&self) -> Revision {
        let enabled = self.all_webhooks().filter(|webhook| webhook.disabled.is_none());
        enabled.map(|webhook| webhook.cursor).min().unwrap_or(self.revision())
    }
}
