//! Who may do what. A report has every grant that reaches its target: it lists those that the caller may read, and
//! counts the principals of the others.

use super::access_probe::{AccessProbe, BaseAccess};
use super::actions::ActionTarget;
use crate::error::Error;
use crate::identity::RoleHolders;
use crate::ports::identity::{RoleHolder, RoleScope};
use crate::ports::{Freshness, View};
use crate::replica::{LocalReplica, require_environment};
use crate::request::RequestContext;
use domain::access::{Principal, Scope};
use domain::{
    Actor, ApiKey, ApiKeyId, KeyRef, Permission, Resource, ResourceKind, State, Timestamp, UserId, UserRights,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The work on one grant counts as that on a document of this size.
const GRANT_BYTES: usize = 2048;

/// The use case that says who may do what.
#[derive(Clone, Debug)]
pub struct AccessReports {
    pub(crate) replica: LocalReplica,
    /// `None` on a node without an identity database.
    pub(crate) holders: Option<Arc<RoleHolders>>,
}

#[derive(Clone, Debug)]
pub enum PrincipalId {
    User(UserId),
    /// An API key, a join token or a trust rule.
    ApiKey(ApiKeyId),
}

#[derive(Clone, Debug)]
pub struct AccessQuestion {
    /// The platform means the grants that hold in every project or, with a principal, all its grants.
    pub target: ActionTarget,
    pub permission: Option<Permission>,
    pub principal: Option<PrincipalId>,
}

/// What gives a principal its permissions.
#[derive(Clone, Debug)]
pub enum AccessSource {
    Role(Box<RoleHolder>),
    ApiKey(Box<ApiKey>),
    JoinToken(Box<ApiKey>),
    TrustRule(Box<ApiKey>),
}

#[derive(Clone, Debug)]
pub struct AccessGrant {
    pub source: AccessSource,
    /// The address of the user if the caller may see it, or the name of the key.
    pub name: Option<String>,
    /// What the grant allows on the target, or on a part of it.
    pub permissions: Vec<Permission>,
    pub through_bases: Vec<BaseAccess>,
}

/// Grants that the caller may not read. Both members are phrases.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct WithheldSource {
    pub source: String,
    pub needs: String,
}

#[derive(Clone, Debug)]
pub struct AccessReport {
    /// Sorted by name.
    pub grants: Vec<AccessGrant>,
    /// The number of principals of each source.
    pub withheld: BTreeMap<WithheldSource, usize>,
    /// False if users were asked about, but this node has no identity database.
    pub includes_users: bool,
}

impl AccessSource {
    pub fn actor(&self) -> Actor {
        match self {
            Self::Role(holder) => Actor::User(holder.user.clone()),
            Self::ApiKey(key) | Self::JoinToken(key) | Self::TrustRule(key) => Actor::ApiKey(key.key.clone()),
        }
    }

    pub fn scope(&self) -> Scope<'_> {
        match self {
            Self::Role(holder) => holder.grant.scope(),
            Self::ApiKey(key) | Self::JoinToken(key) | Self::TrustRule(key) => key.scope(),
        }
    }

    /// `None` for a join token that has no instances and can enrol none.
    fn of_key(state: &State, key: &ApiKey, at: Timestamp) -> Option<Self> {
        let owned = Box::new(key.clone());
        let Some(rule) = state.enrolment_rule(&key.key) else { return Some(Self::ApiKey(owned)) };
        let Some(terms) = rule.join() else { return Some(Self::TrustRule(owned)) };
        (terms.is_usable(at) || state.enrolled_by(&key.key).next().is_some())
            .then_some(Self::JoinToken(owned))
    }
}

impl AccessReports {
    /// Fails while the identity database is unavailable, unless the question is about one key.
    pub async fn report(
        &self,
        ctx: &RequestContext,
        question: AccessQuestion,
    ) -> Result<AccessReport, Error> {
        let project = question.target.project();
        let place = project.map_or(Resource::Platform, Resource::Project);
        let view =
            self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, Permission::MemberRead, place).await?;
        let at = self.replica.now();
        ctx.require(&view, Permission::EnvironmentRead, place, at)?;
        if let Some(name) = project {
            view.state.project(name).ok_or_else(|| Error::not_found(ResourceKind::Project, name))?;
        }
        if let Some(id) = question.target.environment() {
            require_environment(&view, &id)?;
        }
        let includes_users = self.holders.is_some() || question.principal.is_some();
        let inquiry = AccessInquiry { ctx: ctx.clone(), view, question, at };
        let mut sources = inquiry.keys()?;
        sources.extend(self.roles(&inquiry).await?.into_iter().map(Box::new).map(AccessSource::Role));
        ctx.work(sources.len() * GRANT_BYTES, move || inquiry.report(sources, includes_users)).await
    }

    async fn roles(&self, inquiry: &AccessInquiry) -> Result<Vec<RoleHolder>, Error> {
        let state = &inquiry.view.state;
        let project = inquiry.question.target.project();
        match (&inquiry.question.principal, &self.holders) {
            (Some(PrincipalId::ApiKey(_)), _) | (None, None) => Ok(Vec::new()),
            (None, Some(holders)) => holders.find(state, project, None).await,
            (Some(PrincipalId::User(_)), None) => Err(Error::IdentityUnavailable(None)),
            (Some(PrincipalId::User(user)), Some(holders)) => {
                if inquiry.may(Permission::UserRead, Resource::Platform) {
                    holders.require_user(user).await?;
                }
                holders.find(state, project, Some(user)).await
            }
        }
    }
}

/// A question of a caller at one moment.
struct AccessInquiry {
    ctx: RequestContext,
    view: View,
    question: AccessQuestion,
    at: Timestamp,
}

impl AccessInquiry {
    fn may(&self, permission: Permission, resource: Resource<'_>) -> bool {
        self.ctx.require(&self.view, permission, resource, self.at).is_ok()
    }

    fn keys(&self) -> Result<Vec<AccessSource>, Error> {
        let state = &self.view.state;
        let project = self.question.target.project();
        let mut owners: Vec<_> = project.into_iter().map(Some).chain([None]).collect();
        let keys: Vec<&ApiKey> = match &self.question.principal {
            None => owners.into_iter().flat_map(|owner| state.api_keys(owner)).collect(),
            Some(PrincipalId::User(_)) => Vec::new(),
            Some(PrincipalId::ApiKey(id)) => {
                if project.is_none() {
                    owners.extend(state.projects_after(None).map(|owner| Some(&owner.name)));
                }
                let found = owners
                    .into_iter()
                    .find_map(|owner| state.api_key(&KeyRef { project: owner.cloned(), id: id.clone() }));
                vec![found.ok_or_else(|| Error::not_found(ResourceKind::ApiKey, id))?]
            }
        };
        Ok(keys.into_iter().filter_map(|key| AccessSource::of_key(state, key, self.at)).collect())
    }

    fn report(&self, sources: Vec<AccessSource>, includes_users: bool) -> AccessReport {
        let mut grants = Vec::new();
        let mut hidden: BTreeMap<WithheldSource, BTreeSet<Actor>> = BTreeMap::new();
        for grant in sources.into_iter().filter_map(|source| self.examine(source)) {
            match self.withheld(&grant.source) {
                Some(source) => _ = hidden.entry(source).or_default().insert(grant.source.actor()),
                None => grants.push(grant),
            }
        }
        grants.sort_by_cached_key(|grant| {
            let role = match &grant.source {
                AccessSource::Role(holder) => Some((holder.scope.clone(), holder.group.clone())),
                _ => None,
            };
            (grant.name.clone(), grant.source.actor(), grant.source.scope().project.cloned(), role)
        });
        let withheld = hidden.into_iter().map(|(source, actors)| (source, actors.len())).collect();
        AccessReport { grants, withheld, includes_users }
    }

    /// `None` if the source allows nothing of what was asked.
    fn examine(&self, source: AccessSource) -> Option<AccessGrant> {
        let state = &self.view.state;
        let mut rights = UserRights::default();
        let name = match &source {
            AccessSource::Role(holder) => {
                rights.epoch = state.epoch(&holder.user);
                rights.grants.push(holder.grant.clone());
                // The list of a scope's members shows addresses, but that of a group does not.
                let is_visible = holder.group.is_none() || self.may(Permission::UserRead, Resource::Platform);
                is_visible.then(|| holder.email.to_string())
            }
            AccessSource::ApiKey(key) | AccessSource::JoinToken(key) | AccessSource::TrustRule(key) => {
                Some(key.name.as_str().to_owned())
            }
        };
        let who = Principal { actor: &source.actor(), user_rights: Some(&rights) };
        let probe =
            AccessProbe { state, who, scope: source.scope(), target: &self.question.target, at: self.at };
        let asked =
            self.question.permission.map_or_else(|| Permission::ALL.to_vec(), |permission| vec![permission]);
        let permissions = probe.direct(&asked);
        let through_bases: Vec<_> =
            asked.iter().flat_map(|permission| probe.through_bases(*permission)).collect();
        let allows_any = !permissions.is_empty() || !through_bases.is_empty();
        allows_any.then_some(AccessGrant { source, name, permissions, through_bases })
    }

    /// A source is shown to a caller who could also read it in its own list.
    fn withheld(&self, source: &AccessSource) -> Option<WithheldSource> {
        let unless = |source: &str, permission: Permission, place: Resource<'_>| {
            let level =
                if matches!(place, Resource::Platform) { "on the platform" } else { "in the project" };
            (!self.may(permission, place)).then(|| WithheldSource {
                source: source.to_owned(),
                needs: format!("{} {level}", permission.as_str()),
            })
        };

        let platform = Resource::Platform;
        let place = source.scope().project.map_or(platform, Resource::Project);
        match source {
            AccessSource::ApiKey(key) if key.key.project.is_none() => {
                unless("platform API keys", Permission::KeyRead, place)
            }
            AccessSource::ApiKey(_) => unless("API keys", Permission::KeyRead, place),
            AccessSource::JoinToken(_) => unless("join tokens", Permission::EnrolmentWrite, place),
            AccessSource::TrustRule(_) => unless("trust rules", Permission::EnrolmentWrite, place),
            AccessSource::Role(holder) => {
                let of_scope = match holder.scope {
                    RoleScope::Platform => unless("platform roles", Permission::MemberRead, platform),
                    RoleScope::Organisation(_) => {
                        unless("organisation roles", Permission::OrganisationRead, platform)
                    }
                    RoleScope::Project(_) => unless("project roles", Permission::MemberRead, place),
                };
                // With the name of the group, a question about one user would reveal a membership.
                of_scope.or_else(|| {
                    holder.group.as_ref().and_then(|_| unless("groups", Permission::GroupRead, platform))
                })
            }
        }
    }
}
