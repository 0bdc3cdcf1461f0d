//! A gap in the audit log: revisions that the log lacks, and that the audit chain has pruned.
//!
//! Entries are pruned only after they were copied. A gap therefore means that the database was put back to an older
//! dump, or is new to the cluster. The log gets one record that names the gap, and continues after it.

use super::AuditAction;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    ActorName, AuditOutcome, DeletedResource, IdentityObserver, NewAuditRecord, OrganisationStore, RoleScope,
    RoleStore,
};
use crate::request::Env;
use domain::{Actor, ChainAnchor, EnvironmentId, EnvironmentName, ProjectName, Revision, State};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Role bindings that are read at a time.
const BINDINGS_BATCH: u32 = 1000;

/// Replaces what the projector would have read from the pruned entries.
#[derive(Clone)]
pub(super) struct AuditGaps {
    pub(super) env: Env,
    pub(super) roles: Arc<dyn RoleStore>,
    pub(super) organisations: Arc<dyn OrganisationStore>,
    pub(super) observer: Arc<dyn IdentityObserver>,
}

debug_by_name!(AuditGaps);

impl AuditGaps {
    /// The record of the revisions after `from`, up to the anchor.
    pub(super) fn record(&self, from: Revision, anchor: ChainAnchor) -> NewAuditRecord {
        let first = from.next();
        let last = anchor.revision;
        let detail =
            serde_json::json!({ "digest": anchor.head, "from_revision": first, "to_revision": last });
        NewAuditRecord {
            at: self.env.clock.now(),
            actor: ActorName::of(Some(&Actor::System)),
            address: String::new(),
            user_agent: String::new(),
            action: AuditAction::AuditGap.into(),
            resource: format!("{first}-{last}"),
            project: None,
            outcome: AuditOutcome::Failure,
            request_id: self.env.ids.request_id().to_string(),
            trace_id: String::new(),
            revision: None,
            detail: detail.to_string(),
        }
    }

    /// The projects and environments that the database refers to, and that were deleted after the revision `from`:
    /// `state` lacks them, or has a later one of the same name.
    pub(super) async fn deleted(&self, from: Revision, state: &State) -> Result<Vec<DeletedResource>, Error> {
        let mut deleted = Vec::new();
        for (project, _) in self.organisations.named_projects().await? {
            if state.project(&project).is_none_or(|found| found.created_revision > from) {
                deleted.push(DeletedResource::Project(project));
                continue;
            }
            for name in self.named_environments(&project).await? {
                let id = EnvironmentId { project: project.clone(), name };
                if state.environment(&id).is_none_or(|found| found.revision > from) {
                    deleted.push(DeletedResource::Environment(id));
                }
            }
        }
        Ok(deleted)
    }

    /// The projects and environments that the database refers to.
    pub(super) async fn named(&self) -> Result<Vec<DeletedResource>, Error> {
        let mut named = Vec::new();
        for (project, _) in self.organisations.named_projects().await? {
            for name in self.named_environments(&project).await? {
                named.push(DeletedResource::Environment(EnvironmentId { project: project.clone(), name }));
            }
            named.push(DeletedResource::Project(project));
        }
        Ok(named)
    }

    /// The environments to which roles in a project are limited.
    async fn named_environments(&self, project: &ProjectName) -> Result<BTreeSet<EnvironmentName>, Error> {
        let scope = RoleScope::Project(project.clone());
        let mut names = BTreeSet::new();
        let mut after = None;
        loop {
            let page = self.roles.members(&scope, after.as_ref(), BINDINGS_BATCH).await?;
            let Some(last) = page.last() else { return Ok(names) };
            after = Some(last.binding.subject.clone());
            names.extend(page.into_iter().filter_map(|member| member.binding.environments).flatten());
        }
    }
}
