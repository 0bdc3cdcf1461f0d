//! What only the audit log knows about a leaver. The state records who rotated an API key since format version 3, and
//! who changed a webhook since version 5.

use crate::error::Error;
use crate::identity::{AuditAction, Identity};
use crate::ports::identity::{AuditQuery, AuditRecord};
use domain::{Actor, ChangeAction, Revision, State, UserId};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The actions whose results an offboarding cannot take back, and what to do about them.
const LASTING: [(AuditAction, &str); 6] = [
    (AuditAction::SecretReveal, "has read secret values; replace them"),
    (AuditAction::ClusterBackup, "has downloaded backups; find out where they are"),
    (AuditAction::UserCreate, "has created accounts; check who uses them"),
    (AuditAction::UserInvite, "has invited people; check who has registered"),
    (AuditAction::UserResetPassword, "has reset passwords; check who has set the new ones"),
    (AuditAction::RoleBind, "has granted roles; check that they are still wanted"),
];

#[derive(Default)]
pub(super) struct LeaverHistory {
    /// The revisions at which the user changed each webhook or rotated each API key.
    changes: BTreeMap<String, Vec<Revision>>,
    /// The ids of the items that were handed over from the user.
    pub(super) handed_over: BTreeSet<String>,
    pub(super) warnings: Vec<String>,
}

impl LeaverHistory {
    pub(super) async fn read(identity: &Identity, state: &State, user: &UserId) -> Result<Self, Error> {
        let is_whole = identity.complete_audit_log().await?;
        let actor = Actor::User(user.clone()).to_string();
        let mut history = Self::default();

        let own = AuditQuery { actor: Some(actor.clone()), ..AuditQuery::default() };
        for rotation in identity.audited(ChangeAction::ApiKeyRotate.as_str(), own).await? {
            history.add_change(rotation);
        }

        if state.all_webhooks().any(|webhook| webhook.misses_change(user, webhook.created_revision)) {
            history.read_webhooks(identity, &actor).await?;
            if !is_whole {
                let warning = "the audit log lacks old records, so a webhook that the user changed before format \
                               version 5 may be missing; check the URLs: guardian webhook list";
                history.warnings.push(warning.to_owned());
            }
        }

        for stored in
            identity.audited(ChangeAction::CredentialHandOver.as_str(), AuditQuery::default()).await?
        {
            if serde_json::from_str::<Value>(&stored.record.detail)
                .is_ok_and(|detail| detail["author"] == actor)
            {
                history.handed_over.insert(stored.record.resource);
            }
        }

        for (action, advice) in LASTING {
            if identity.has_audited(action, Some(actor.clone())).await? {
                let search =
                    format!("guardian audit list --platform --actor {actor} --action {}", action.as_str());
                history.warnings.push(format!("the user {advice}: {search}"));
            }
        }
        Ok(history)
    }

    pub(super) fn changes_of(&self, resource: &str) -> &[Revision] {
        self.changes.get(resource).map_or(&[], Vec::as_slice)
    }

    /// Follows the user through the API keys whose secrets the user got, also through those that are revoked by now.
    async fn read_webhooks(&mut self, identity: &Identity, actor: &str) -> Result<(), Error> {
        use ChangeAction as A;
        let mut records = Vec::new();
        for action in [A::ApiKeyCreate, A::ApiKeyRotate, A::WebhookCreate, A::WebhookUpdate, A::WebhookRotate]
        {
            records.extend(identity.audited(action.as_str(), AuditQuery::default()).await?);
        }
        records.sort_by_key(|stored| stored.number);

        let mut actors = BTreeSet::from([actor.to_owned()]);
        for stored in records {
            if !actors.contains(&*stored.record.actor) {
                continue;
            }
            if matches!(A::parse(&stored.record.action), Some(A::ApiKeyCreate | A::ApiKeyRotate)) {
                actors.extend(stored.record.resource.rsplit('/').next().map(|id| format!("api-key:{id}")));
            } else {
                self.add_change(stored);
            }
        }
        Ok(())
    }

    fn add_change(&mut self, change: AuditRecord) {
        let revision = change.record.revision.map(|(revision, _)| revision);
        self.changes.entry(change.record.resource).or_default().extend(revision);
    }
}
