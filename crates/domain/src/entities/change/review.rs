//! Who may read, approve, reject, discuss and apply a change request.

use super::target::{ChangeSubject, ChangeTarget};
use super::{Approval, ChangeEvent, ChangeRequest};
use crate::access::{Denial, Principal, authorize, authorize_somewhere, identify};
use crate::entities::rules::Decision;
use crate::limits::APPROVERS_MAX;
use crate::planted::planted;
use crate::{
    Actor, ChangeRequestId, Digest, EnvironmentId, EnvironmentName, Epoch, Event, Limit, Permission,
    PolicyDemand, ProjectName, Rejection, Resource, ReviewRefusal, State, Timestamp, UserId, UserRights,
};
use std::collections::BTreeSet;

/// The rights of one principal at one time.
#[derive(Clone, Copy)]
struct RightsProbe<'a> {
    state: &'a State,
    who: Principal<'a>,
    at: Timestamp,
}

impl RightsProbe<'_> {
    fn has(self, permission: Permission, resource: Resource<'_>) -> bool {
        authorize(self.state, self.who, permission, resource, self.at).is_ok()
    }

    /// Whether the principal has the permission on every target that the request changes.
    fn has_on_all(self, permission: Permission, request: &ChangeRequest) -> bool {
        let on = |target: &ChangeTarget| target.is_check() || self.has(permission, target.subject.resource());
        self.has(permission, Resource::Project(&request.id.project)) || request.targets.iter().all(on)
    }

    fn reads(self, request: &ChangeRequest) -> bool {
        let reads_all = self.has(Permission::DocumentRead, Resource::Project(&request.id.project));
        request.targets.iter().all(|ChangeTarget { subject, .. }| {
            (reads_all && matches!(subject, ChangeSubject::Config(_)))
                || self.has(subject.read_permission(), subject.resource())
        })
    }

    /// Whether the principal may read and approve what the request does to this environment.
    fn approves_in(self, request: &ChangeRequest, name: &EnvironmentName) -> bool {
        let id = EnvironmentId { project: request.id.project.clone(), name: name.clone() };
        let both = |resource| {
            self.has(Permission::ChangeApprove, resource) && self.has(Permission::DocumentRead, resource)
        };
        both(Resource::Environment(&id))
            || request.targets.iter().all(|target| {
                let ChangeSubject::Config(config) = &target.subject else { return false };
                let there = id.config(&config.key);
                let needed = [Permission::ChangeApprove, Permission::DocumentRead];
                needed.into_iter().all(|permission| self.has(permission, Resource::Config(&there)))
            })
    }

    /// The environments in which an approval would count, and whether it would cover the targets.
    fn approval_scope(self, request: &ChangeRequest) -> Result<(BTreeSet<EnvironmentName>, bool), Rejection> {
        let reached = self.state.reach_of_change(request).into_iter().map(|id| id.name);
        let environments: BTreeSet<_> = reached.filter(|name| self.approves_in(request, name)).collect();
        let covers_targets = self.has_on_all(Permission::ChangeApprove, request);
        if self.reads(request) && (covers_targets || !environments.is_empty()) {
            Ok((environments, covers_targets))
        } else {
            Err(Rejection::Denied(Denial::MissingPermission(Permission::ChangeApprove)))
        }
    }
}

impl State {
    /// The users who count as this actor: for an API key, all who may know its secret.
    pub(crate) fn users_behind(&self, actor: &Actor) -> BTreeSet<UserId> {
        match actor {
            Actor::System => BTreeSet::new(),
            Actor::User(user) => [user.clone()].into(),
            Actor::ApiKey(key) => {
                let Some(key) = self.api_key(key) else { return BTreeSet::new() };
                let creator = if let Actor::User(user) = &key.created_by { Some(user) } else { None };
                key.holders.iter().chain(&key.origin).chain(creator).cloned().collect()
            }
        }
    }

    /// Whether the principal is the author, or may read all targets.
    pub fn may_read_change(&self, who: Principal<'_>, request: &ChangeRequest, at: Timestamp) -> bool {
        request.author == *who.actor || RightsProbe { state: self, who, at }.reads(request)
    }

    /// Checks that the principal has a permission that concerns change requests, somewhere in the project.
    pub fn may_list_changes(
        &self,
        who: Principal<'_>,
        project: &ProjectName,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        use Permission as P;
        let any = [P::DocumentRead, P::SchemaRead, P::EnvironmentRead, P::ProjectRead, P::ChangePropose];
        authorize_somewhere(self, who, &any, project, at).map_err(Rejection::Denied)?;
        self.project(project).map(drop).ok_or_else(|| Rejection::ProjectNotFound(project.clone()))
    }

    /// A request that the principal may read.
    pub fn visible_change(
        &self,
        who: Principal<'_>,
        id: &ChangeRequestId,
        at: Timestamp,
    ) -> Result<&ChangeRequest, Rejection> {
        identify(self, who, at).map_err(Rejection::Denied)?;
        self.may_list_changes(who, &id.project, at)?;
        let request = self.change(id).ok_or(ReviewRefusal::NoChange(id.number))?;
        if self.may_read_change(who, request, at) {
            Ok(request)
        } else {
            Err(Rejection::Denied(Denial::OutOfScope))
        }
    }

    /// The approval that the principal would give. Fails if it would count for nothing.
    pub fn approval_by(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<Approval, Rejection> {
        // `excluded` has the users behind the author at the submission. A user who has rotated the author's API key
        // since then counts as the author too.
        let is_author = match who.actor {
            Actor::User(user) => {
                request.excluded.contains(user) || self.users_behind(&request.author).contains(user)
            }
            other => *other == request.author,
        };
        if is_author && !planted!(SelfApproval) {
            return Err(ReviewRefusal::OwnRequest.into());
        }

        let (environments, covers_targets) = RightsProbe { state: self, who, at }.approval_scope(request)?;
        let Actor::User(user) = who.actor else { return Err(ReviewRefusal::NotAUser.into()) };
        if request.needs_confirmation() {
            return Err(ReviewRefusal::Unconfirmed(request.id.number).into());
        }

        // An approval that no policy counts is still of use if no policy demands any, or if it stands in for the
        // author's missing right to write.
        let demanding = self.approval_demands(request, at);
        let is_in_scope = |demand: &PolicyDemand| environments.contains(&demand.environment.name);
        let counts = demanding.iter().any(|demand| is_in_scope(demand) && demand.lists(who.actor));
        let stands_in_for_writer = covers_targets && !request.is_by_writer;
        if !(counts || demanding.is_empty() || stands_in_for_writer) {
            let is_unlisted = demanding.iter().any(is_in_scope);
            return Err(if is_unlisted {
                ReviewRefusal::NotListed.into()
            } else {
                Rejection::Denied(Denial::OutOfScope)
            });
        }

        Ok(Approval { user: user.clone(), at, environments, covers_targets })
    }

    /// An approver may reject a request. The proposal of an assistant can also be rejected by whoever could confirm it.
    pub fn may_reject(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        if request.needs_confirmation() && self.may_apply(who, request, at).is_ok() {
            return Ok(());
        }
        RightsProbe { state: self, who, at }.approval_scope(request).map(drop)
    }

    pub fn may_comment(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.refuse_assistant(who)?;
        let any = [Permission::ChangePropose, Permission::ChangeApprove];
        authorize_somewhere(self, who, &any, &request.id.project, at).map_err(Rejection::Denied)
    }

    /// Whoever could have proposed the request, or has approved it, may apply it.
    pub fn may_apply(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.refuse_assistant(who)?;
        let rights = RightsProbe { state: self, who, at };
        let has_right =
            |target: &ChangeTarget| rights.has(target.permission.for_proposer(), target.subject.resource());
        let could_propose =
            rights.has_on_all(Permission::ChangePropose, request) && request.targets.iter().all(has_right);
        let has_approved =
            || request.approvals.iter().any(|approval| Actor::User(approval.user.clone()) == *who.actor);
        if could_propose || (has_approved() && rights.approval_scope(request).is_ok()) {
            Ok(())
        } else {
            Err(Rejection::Denied(Denial::MissingPermission(Permission::ChangePropose)))
        }
    }

    /// Whoever may apply or reject a request may steer its rollout.
    pub fn may_steer(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.may_apply(who, request, at).or_else(|denied| self.may_reject(who, request, at).or(Err(denied)))
    }

    /// If the request needs approvals, only an approver of an environment that demands them may release a manual stage.
    pub fn may_advance(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.may_steer(who, request, at)?;
        let rights = RightsProbe { state: self, who, at };
        let demanding = self.approval_demands(request, at);
        let approves = |demand: &PolicyDemand| {
            demand.lists(who.actor) && rights.approves_in(request, &demand.environment.name)
        };
        if !request.era().needs_approver_to_advance()
            || demanding.is_empty()
            || demanding.iter().any(approves)
        {
            Ok(())
        } else {
            Err(ReviewRefusal::ApproverRequired.into())
        }
    }

    /// For others, the permission to propose is also one to act on requests.
    fn refuse_assistant(&self, who: Principal<'_>) -> Result<(), Rejection> {
        if self.is_assistant(who.actor) { Err(Rejection::Denied(Denial::Assistant)) } else { Ok(()) }
    }

    fn approval_demands(&self, request: &ChangeRequest, at: Timestamp) -> Vec<PolicyDemand> {
        self.impact_of_change(request, at).demands.into_iter().filter(|demand| demand.required > 0).collect()
    }

    /// The events of [`ChangeCommand::Reassess`](super::ChangeCommand::Reassess). The epoch plays no part, because
    /// signing out raises it too.
    pub fn reassessment(
        &self,
        project: &ProjectName,
        user: &UserId,
        rights: &UserRights,
        at: Timestamp,
    ) -> Vec<Event> {
        let revoked = self.outgrown_assistants(project, user, rights);
        let actor = Actor::User(user.clone());
        let rights = UserRights { epoch: Epoch(u64::MAX), ..rights.clone() };
        let rights =
            RightsProbe { state: self, who: Principal { actor: &actor, user_rights: Some(&rights) }, at };

        let reassessed = |request: &ChangeRequest| {
            if request.author == actor && request.end.is_none() {
                let has_right = |target: &ChangeTarget| {
                    let needed = if request.is_by_writer {
                        target.permission
                    } else {
                        target.permission.for_proposer()
                    };
                    rights.has(needed, target.subject.resource())
                };
                let stands = rights.has_on_all(Permission::ChangePropose, request)
                    && request.targets.iter().all(has_right);
                return (!stands)
                    .then(|| request.withdrawn("the author no longer has the right to this change"));
            }

            // The approval is withdrawn as a whole if the user has lost any right that it recorded.
            let approval = request.approvals.iter().find(|approval| approval.user == *user)?;
            let stands = rights.reads(request)
                && approval.environments.iter().all(|name| rights.approves_in(request, name))
                && (!approval.covers_targets || rights.has_on_all(Permission::ChangeApprove, request));
            (!stands).then(|| {
                Event::Change(ChangeEvent::Unapproved { label: request.label(), user: user.clone() })
            })
        };

        // Aborted requests count too while a retry could take over their approvals.
        self.changes(project)
            .filter(|request| request.end.is_none() || request.lends_approvals(at))
            .filter_map(reassessed)
            .chain(revoked)
            .collect()
    }
}

impl Decision<'_> {
    /// A second approval by the same user replaces the first.
    pub(super) fn approve(&self, id: &ChangeRequestId, digest: Digest) -> Result<Vec<Event>, Rejection> {
        let who = self.proposal.principal();
        let at = self.proposal.at;
        let request = self.state.visible_change(who, id, at)?;
        let approval = self.state.approval_by(who, request, at)?;

        request.require_open(at)?;
        // The approver names the digest, so an approval is only ever given to the content that the approver saw.
        if digest != request.digest {
            return Err(ReviewRefusal::DigestMismatch(id.number).into());
        }
        if self.state.is_stale(request) {
            return Err(ReviewRefusal::Stale(id.number).into());
        }

        let others = request.approvals.iter().filter(|other| other.user != approval.user).count();
        crate::entities::rules::within(Limit::Approvers, others, APPROVERS_MAX)?;
        Ok(vec![Event::Change(ChangeEvent::Approved { label: request.label(), approval, digest })])
    }
}
