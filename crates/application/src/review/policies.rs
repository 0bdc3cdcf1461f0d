//! Use cases for the policies of environments.

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::identity::Emails;
use crate::ports::{Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::{AtRevision, RequestContext};
use crate::write::{Attempts, WriteOutcome, Writer, hidden_exceptions};
use domain::{
    Command, EnvironmentId, Permission, Policy, PolicyCommand, PolicyRules, ProjectName, Receipt, Rejection,
    Resource, ResourceKind, ReviewRefusal, Revision,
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
    /// to add approvers. Rules without `exceptions` keep the optional members that they lack. Rules without
    /// `weekly_freezes` or `automatic` keep those. A protection by name counts as no policy, and is replaced.
    pub async fn set(
        &self,
        ctx: &RequestContext,
        id: EnvironmentId,
        rules: PolicyRules,
        expected: Option<Revision>,
    ) -> Result<WriteOutcome<Policy>, Error> {
        let attempt = || self.set_once(ctx, id.clone(), rules.clone(), expected);
        if expected.is_some() {
            return attempt().await;
        }

        // The caller has set no precondition, so a conflict comes from the one that `set_once` adds.
        let is_conflict = |rejection: &Rejection| match rejection {
            Rejection::Review(refusal) => matches!(**refusal, ReviewRefusal::PolicyConflict(_)),
            _ => false,
        };
        Attempts::repeat(&self.writer, ctx, attempt, is_conflict).await
    }

    /// The period of a weekly freeze that is in force now, or else the next one.
    pub fn next_weekly_freeze(&self, policy: &Policy) -> Option<domain::Freeze> {
        policy.rules.next_weekly_freeze(self.replica.now())
    }

    /// Names the exceptions that an earlier one keeps from applying. Only an older release has accepted such a policy, or
    /// a config has got its schema later.
    pub async fn order_warnings(&self, ctx: &RequestContext, policy: &Policy) -> Vec<String> {
        let Ok(view) = self.replica.view(Freshness::STALE).await else { return Vec::new() };
        let hidden = hidden_exceptions(ctx, &view, &policy.id, &policy.rules, self.replica.now()).await;
        hidden.iter().map(ToString::to_string).collect()
    }

    /// The warning that too few users may approve. Only for a caller who may set the policy, and only while the identity
    /// database answers.
    pub async fn approver_warning(&self, ctx: &RequestContext, policy: &Policy) -> Option<String> {
        let exceptions = policy.rules.exceptions().iter().filter_map(|exception| exception.approvals);
        let needed = exceptions.chain([policy.rules.approvals]).max().filter(|needed| *needed > 0)?;
        let resource = Resource::Environment(&policy.id);
        let view = self
            .replica
            .authorized_view(ctx, Freshness::STALE, Permission::PolicyWrite, resource)
            .await
            .ok()?;
        let found = self.users.as_ref()?.approvers_below(&view.state, policy, needed).await.ok()??;
        Some(format!(
            "the policy of {} demands more approvals ({needed}) than there are users who may give them ({found}); \
             until there are more, only an emergency change can pass it or loosen it",
            policy.id.name
        ))
    }

    async fn set_once(
        &self,
        ctx: &RequestContext,
        id: EnvironmentId,
        mut rules: PolicyRules,
        mut expected: Option<Revision>,
    ) -> Result<WriteOutcome<Policy>, Error> {
        let resource = Resource::Environment(&id);
        let view = self
            .replica
            .authorized_view(ctx, Freshness::LINEARIZABLE, Permission::PolicyWrite, resource)
            .await?;
        rules.plans().try_for_each(|plan| self.writer.check_plan(&id.project, Some(plan)))?;

        let old = view.state.policy(&id).filter(|old| !old.is_by_name);
        let no_rules = PolicyRules::default();
        let old_rules = old.map_or(&no_rules, |old| &old.rules);

        // Omitted fields keep their stored values. The stored policy
        // then becomes the precondition, or the write could undo a concurrent change to those fields.
        let omits_rollout = rules
            .exceptions()
            .iter()
            .any(|exception| exception.min_plan.is_none() && exception.keeps_plan.is_none());
        if rules.exceptions.is_none() || rules.weekly_freezes.is_none() || omits_rollout {
            if rules.exceptions.is_none() {
                rules.keep_members_of(old_rules);
            }
            rules.weekly_freezes = rules.weekly_freezes.or_else(|| old?.rules.weekly_freezes.clone());
            expected.get_or_insert(old.map_or_default(|old| old.revision));
        }
        rules.weekly_freezes.take_if(|freezes| freezes.is_empty());

        if rules.after.is_none() && old_rules.after.is_some() {
            rules.after.clone_from(&old_rules.after);
            expected = expected.or(old.map(|old| old.revision));
        }
        rules.after.take_if(|after| after.is_empty());

        // The same holds for the measures and routes that a minimum plan ignores.
        let ignoring = old.filter(|old| old.rules.plans().any(domain::RolloutPlan::ignores_anything));
        rules.keep_ignored_of(ignoring.map_or(&no_rules, |old| &old.rules));
        expected = expected.or(ignoring.map(|old| old.revision));
        rules.settle_exception_plans(old_rules, &view.state);

        // And for `automatic`, which a new policy is unless its author declines. `false` is not stored.
        if rules.automatic.is_none() {
            rules.automatic = Some(old.map_or(view.state.has_edits(), |old| old.rules.is_automatic()));
            if rules.is_automatic() {
                expected.get_or_insert(old.map_or_default(|old| old.revision));
            }
        }
        rules.automatic.take_if(|is_automatic| !*is_automatic);

        if let Some(fault) = rules.min_plan.as_ref().and_then(domain::RolloutPlan::fault) {
            return Err(Error::Invalid { field: "min_plan", message: format!("is refused: {fault}") });
        }

        self.refuse_hidden_exception(ctx, &view, &id, old_rules, &rules).await?;

        self.require_approvers(old_rules, &rules).await?;

        let command = Command::Policy(PolicyCommand { id: id.clone(), rules: Some(rules.clone()), expected });
        self.writer.commit(ctx, command).await?.and_then(|changed| {
            let revision = changed.revision;
            changed.map(|receipt| match receipt {
                Receipt::Policy { updated_at } => Ok(Policy {
                    id,
                    rules,
                    revision,
                    updated_at,
                    updated_by: ctx.actor.clone(),
                    is_by_name: false,
                }),
                _ => Err(Error::unexpected_receipt()),
            })
        })
    }

    /// Fails unless the approvers that the new rules add are users.
    pub(crate) async fn require_approvers(&self, old: &PolicyRules, new: &PolicyRules) -> Result<(), Error> {
        let known = old.approvers.clone().unwrap_or_default();
        let added: BTreeSet<_> =
            new.approvers.iter().flatten().filter(|user| !known.contains(user)).cloned().collect();
        // `decide` refuses a longer list, so it is not looked up.
        if added.is_empty() || added.len() > domain::limits::APPROVERS_MAX {
            return Ok(());
        }
        self.users.as_ref().ok_or(Error::IdentityUnavailable(None))?.require_users("approvers", &added).await
    }

    /// Refuses an exception that an earlier one keeps from applying, unless the present policy has it just so.
    async fn refuse_hidden_exception(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &EnvironmentId,
        old: &PolicyRules,
        new: &PolicyRules,
    ) -> Result<(), Error> {
        let now = self.replica.now();
        let known = hidden_exceptions(ctx, view, id, old, now).await;
        for hidden in hidden_exceptions(ctx, view, id, new, now).await {
            let exception = &new.exceptions()[hidden.number - 1];
            if !known
                .iter()
                .any(|known| known.scope == hidden.scope && old.exceptions()[known.number - 1] == *exception)
            {
                let message = format!("{hidden}; it must come before that one");
                return Err(Error::Rejected(ReviewRefusal::HiddenException(message).into()));
            }
        }
        Ok(())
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
            |policy: &&Policy| ctx.require(&view, read, Resource::Environment(&policy.id), now).is_ok();
        Ok(AtRevision::new(view.state.policies(project).filter(is_visible).cloned().collect(), &view))
    }
}
