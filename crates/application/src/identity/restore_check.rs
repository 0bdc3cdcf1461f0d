//! Compares the state of a backup with the identity database, which is backed up separately.

use crate::ports::identity::{
    AuditLog, ChainPosition, IdentityError, LockStore, OrganisationStore, UserStore,
};
use domain::{OrganisationName, ProjectName, State, UserId};
use std::collections::BTreeSet;

/// Users that are read at a time.
const USERS_BATCH: u32 = 1000;

/// The mismatches between the state of a backup and the identity database.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct IdentityMismatch {
    /// Whether the database lacks audit records or changes of rights that the state refers to. If so, the database is
    /// older than the backup or belongs to another cluster.
    pub is_older: bool,
    /// The number of users who have a token epoch in the state but are missing from the database.
    pub missing_users: usize,
    /// The projects that are not in the state, but have an owner, roles or invitations in the database. Each is listed
    /// with its owner.
    pub missing_projects: Vec<(ProjectName, Option<OrganisationName>)>,
}

/// Compares the state of a backup, as it was before the restore, with the identity database.
pub async fn compare_with_backup(
    state: &State,
    users: &dyn UserStore,
    organisations: &dyn OrganisationStore,
    audit: &dyn AuditLog,
    locks: &dyn LockStore,
) -> Result<IdentityMismatch, IdentityError> {
    let anchor = state.header().audit_anchor;
    let is_older = match anchor {
        Some(anchor) => !has_record(audit, anchor.end).await?,
        None => false,
    };
    let is_older = is_older || state.header().rights_version > Some(locks.lock_status(None).await?.version);
    let mut missing_projects = organisations.named_projects().await?;
    missing_projects.retain(|(project, _)| state.project(project).is_none());
    let missing_users = missing_users(state, users).await?;
    Ok(IdentityMismatch { is_older, missing_users, missing_projects })
}

/// Whether the audit log has, or had, this record.
pub(super) async fn has_record(audit: &dyn AuditLog, wanted: ChainPosition) -> Result<bool, IdentityError> {
    let page = audit.chain(wanted.number, 1).await?;
    let found = page.records.first().map(|found| ChainPosition { number: found.number, head: found.head });
    Ok(page.pruned.number > wanted.number || page.pruned == wanted || found == Some(wanted))
}

async fn missing_users(state: &State, users: &dyn UserStore) -> Result<usize, IdentityError> {
    let mut missing: BTreeSet<&UserId> = state.users_with_epochs().collect();
    let mut after = None;
    while !missing.is_empty() {
        let page = users.list(after.as_ref(), USERS_BATCH).await?;
        for user in &page {
            missing.remove(&user.id);
        }
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
    }
    Ok(missing.len())
}
