//! Use cases that export and erase the data of a user.

use super::audit_trail::AuditedAction;
use super::callers::{AuthorizedCaller, refuse_own_account};
use super::erased_account::erased_account;
use super::personal_values::fill;
use super::{AuditAction, ChangedUser, CreatedKeys, UnversionedPage, Users};
use crate::error::Error;
use crate::ports::identity::{AuditCursor, AuditQuery, AuditRecord, NewAuditRecord, PersonalFact, User};
use crate::request::RequestContext;
use domain::{Actor, Command, Permission, ProjectName, Resource, UserId};
use serde_json::{Map, Value};
use std::cmp::Reverse;

/// What is stored about a user.
#[derive(Clone, Debug)]
pub struct PersonalData {
    pub user: User,
    pub facts: Vec<PersonalFact>,
    pub keys: CreatedKeys,
    /// The records whose actor or resource is the user, the newest first.
    pub audit: UnversionedPage<AuditRecord, AuditCursor>,
}

impl Users {
    /// The data of a user, or of the caller if `user` is `None`, with one page of audit records.
    pub async fn export(
        &self,
        ctx: &RequestContext,
        user: Option<&UserId>,
        before: Option<AuditCursor>,
        size: u32,
    ) -> Result<PersonalData, Error> {
        let caller = self.callers.authenticate(ctx).await?;
        let user = if let Some(user) = user {
            for permission in [Permission::UserRead, Permission::AuditRead] {
                caller.ctx.require(&caller.view, permission, Resource::Platform, self.callers.now())?;
            }
            self.callers.user(user).await?
        } else {
            self.callers.require_enrolled_user(ctx).await?
        };

        let log = self.changes.audit.log.as_ref();
        let by =
            AuditQuery { actor: Some(Actor::User(user.id.clone()).to_string()), ..AuditQuery::default() };
        let about = AuditQuery { resource: Some(user.id.to_string()), ..AuditQuery::default() };
        let mut records = log.search(&by, before, size.saturating_add(1)).await?;
        records.extend(log.search(&about, before, size.saturating_add(1)).await?);
        records.sort_by_key(|stored| Reverse(stored.number));
        records.dedup_by_key(|stored| stored.number);
        let mut audit = UnversionedPage::take(records, size, |stored| stored.number);
        fill(log, &mut audit.items).await?;
        for stored in &mut audit.items {
            self.withhold(&caller, &user.id, &mut stored.record);
        }

        let facts = log.facts(&user.id).await?;
        // Every page has the facts, so every page is audited.
        self.changes.audit.audit_action(ctx, AuditedAction::done(AuditAction::UserExport, &user.id)).await;
        Ok(PersonalData { keys: self.valid_keys(&caller, &user.id).await?, user, facts, audit })
    }

    /// Removes what describes another actor, or a project whose audit the caller may not read.
    fn withhold(&self, caller: &AuthorizedCaller, user: &UserId, record: &mut NewAuditRecord) {
        if record.actor.user().as_ref() != Some(user) {
            record.address.clear();
            record.user_agent.clear();
        }
        let project = record.project.as_deref().and_then(|name| ProjectName::parse(name).ok());
        let resource = project.as_ref().map_or(Resource::Platform, Resource::Project);
        if record.revision.is_some()
            && caller.ctx.require(&caller.view, Permission::AuditRead, resource, self.callers.now()).is_err()
        {
            let mut detail: Map<String, Value> = serde_json::from_str(&record.detail).unwrap_or_default();
            detail.retain(|name, _| name == "message");
            record.detail = Value::Object(detail).to_string();
        }
    }

    /// Erases the name, the addresses and the credentials of a user, and leaves the id. The caller must have all rights
    /// of the user. A retry completes an interrupted revocation of API keys.
    pub async fn erase(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        revoke_keys: bool,
    ) -> Result<ChangedUser, Error> {
        self.other(ctx, user).await?;
        refuse_own_account(ctx, user, "another administrator must erase it")?;
        let account = erased_account(user, self.callers.now())?;
        self.changes.audit.log.erase(&account).await?;
        self.changes.record(ctx, AuditedAction::done(AuditAction::UserErase, user)).await;
        let system = self.callers.replica.system_context();
        self.callers.committer.commit(&system, Command::RecordErasure { user: user.clone() }).await?;
        let keys = Some(self.offboard_keys(ctx, user, revoke_keys).await?);
        Ok(ChangedUser { user: self.callers.user(user).await?, keys })
    }
}
