//! The users who may know the secret of a webhook, or may have chosen where it sends.

use super::Webhook;
use crate::{Actor, Commit, Revision, State, UserId, WebhookId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WebhookHolders {
    /// The first revision that `users` covers. Only the audit knows who made earlier changes.
    pub since: Revision,
    /// The users who created, changed or rotated the webhook, directly or through API keys.
    pub users: BTreeSet<UserId>,
    /// The users from whom it was handed over. Their changes before `since` no longer count.
    pub former: BTreeSet<UserId>,
}

impl Webhook {
    pub fn has_holder(&self, user: &UserId) -> bool {
        self.holders.as_ref().is_some_and(|holders| holders.users.contains(user))
    }

    /// Whether a change by the user at this revision makes the user a holder that the state does not record.
    pub fn misses_change(&self, user: &UserId, revision: Revision) -> bool {
        let misses = |holders: &WebhookHolders| revision < holders.since && !holders.former.contains(user);
        // Earlier revisions concern an earlier project of the same name.
        revision >= self.created_revision && self.holders.as_ref().is_none_or(misses)
    }
}

impl State {
    /// Records the users behind a change.
    pub(super) fn add_webhook_holders(&mut self, id: &WebhookId, committed: &Commit) {
        if !self.era().records_webhook_holders() || committed.actor == Actor::System {
            return;
        }
        let users = self.users_behind(&committed.actor);
        let Some(webhook) = self.webhooks.get_mut(id) else { return };
        let empty =
            WebhookHolders { since: committed.revision, users: BTreeSet::new(), former: BTreeSet::new() };
        webhook.holders.get_or_insert(empty).users.extend(users);
    }

    pub(crate) fn remove_webhook_holder(&mut self, id: &WebhookId, user: &UserId) {
        if let Some(holders) = self.webhooks.get_mut(id).and_then(|webhook| webhook.holders.as_mut()) {
            holders.users.remove(user);
            holders.former.insert(user.clone());
        }
    }
}
