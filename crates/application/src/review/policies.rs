//! Use cases for the policies of environments.

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::identity::Emails;
use crate::ports::Freshness;
use crate::replica::{LocalReplica, require_environment};
use crate::request::{AtRevision, RequestContext};
use crate::write::{WriteOutcome, Writer};
use domain::{
    Command, EnvironmentId, Permission, Policy, PolicyCommand, PolicyRules, ProjectName, Receipt, Resource,
    ResourceKind, ReviewRefusal, Revision,
};
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone)]
pub struct Policies {
    pub(crate) replica: LocalReplica,
    pub(crate) writer: Arc<Writer>,
    /// Knows which users exist; `None` on a node without an identity database.
    pub(crate) users: Option<std::sync::Arc<Emails>>,
}
debug_by_name!(Policies);

impl Policies {
    /// Sets a policy. `expected` is the revision of the present one, or 0 for none. The identity database is needed only
    /// to add approvers.
    pub async fn set(
        &self,
        ctx: &RequestContext,
        id: EnvironmentId,
        rules: PolicyRules,
        expected: Option<Revision>,
    ) -> Result<WriteOutcome<Policy>, Error> {
        let resource = Resource::Environment(&id);
        let view = self
            .replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::PolicyWrite, resource)
            .await?;
        self.writer.check_plan(&id.project, rules.min_plan.as_ref())?;
        let known =
            view.state.policy(&id).and_then(|policy| policy.rules.approvers.clone()).unwrap_or_default();
        let added: BTreeSet<_> =
            rules.approvers.iter().flatten().filter(|user| !known.contains(user)).cloned().collect();
        if !added.is_empty() && added.len() <= domain::limits::APPROVERS_MAX {
            self.users
                .as_ref()
                .ok_or(Error::IdentityUnavailable(None))?
                .require_users("approvers", &added)
                .await?;
        }
        let command = Command::Policy(PolicyCommand { id: id.clone(), rules: Some(rules.clone()), expected });
        self.writer.commit(ctx, command).await?.and_then(|changed| {
            let revision = changed.revision;
            changed.map(|receipt| match receipt {
                Receipt::Policy { updated_at } => {
                    Ok(Policy { id, rules, revision, updated_at, updated_by: ctx.actor.clone() })
                }
                _ => Err(Error::unexpected_receipt()),
            })
        })
    }

    pub async fn delete(
        &self,
        ctx: &RequestContext,
        id: EnvironmentId,
        expected: Option<Revision>,
    ) -> Result<WriteOutcome<()>, Error> {
        self.writer
            .commit(ctx, Command::Policy(PolicyCommand { id, rules: None, expected }))
            .await?
            .map(|_| Ok(()))
    }

    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &EnvironmentId,
        freshness: Freshness,
    ) -> Result<AtRevision<Policy>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, freshness, Permission::EnvironmentRead, Resource::Environment(id))
            .await?;
        require_environment(&view, id)?;
        let missing = || Error::Rejected(ReviewRefusal::NoPolicy(id.name.clone()).into());
        Ok(AtRevision::new(view.state.policy(id).ok_or_else(missing)?.clone(), &view))
    }

    /// The policies of the environments that the caller may read.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<AtRevision<Vec<Policy>>, Error> {
        let read = Permission::EnvironmentRead;
        let now = self.replica.now();
        let view = self.replica.authorized_view(ctx, freshness, read, Resource::Project(project)).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        let is_visible =
            |one: &&Policy| ctx.require(&view, read, Resource::Environment(&one.id), now).is_ok();
        Ok(AtRevision::new(view.state.policies(project).filter(is_visible).cloned().collect(), &view))
    }
}
