//! Authorisation. Denies by default: an action is allowed only if an API key or a role has the permission and its scope
//! covers the resource.
//!
//! The same function checks a command before it is proposed and again when it is applied. If the API key is revoked in
//! between, the command is rejected.

use crate::access::{Denial, Principal, Resource, Scope};
use crate::limits::GRANTS_MAX;
use crate::role::may_hand_on;
use crate::{
    Actor, ApiKey, Command, EnvironmentId, EnvironmentName, Grant, Permission, ProjectName, Revision, State,
    Timestamp, UserRights,
};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The effective rights of a principal.
enum EffectiveRights<'a> {
    /// All permissions everywhere: the system actor.
    All,
    /// The permissions and scope of an API key.
    Key(&'a ApiKey),
    /// The grants of a user that apply in this state.
    Grants(Vec<Cow<'a, Grant>>),
}

/// Checks that the credential is valid at the time `at`, without checking any permission.
///
/// Fails with [`Denial::UnknownKey`], [`Denial::ExpiredKey`] or [`Denial::Outdated`].
pub fn identify(state: &State, who: Principal<'_>, at: Timestamp) -> Result<(), Denial> {
    rights(state, who, at).map(drop)
}

fn rights<'a>(state: &'a State, who: Principal<'a>, at: Timestamp) -> Result<EffectiveRights<'a>, Denial> {
    match who.actor {
        Actor::System => Ok(EffectiveRights::All),
        Actor::ApiKey(key) => {
            let key = state.api_key(key).ok_or(Denial::UnknownKey)?;
            if key.expires_at.is_some_and(|expiry| expiry <= at) {
                return Err(Denial::ExpiredKey);
            }
            Ok(EffectiveRights::Key(key))
        }
        Actor::User(user) => match who.user_rights {
            Some(user_rights) if user_rights.epoch >= state.epoch(user) => {
                Ok(EffectiveRights::Grants(user_rights.holding(state).collect()))
            }
            _ => Err(Denial::Outdated),
        },
    }
}

/// Checks that the principal has `permission` on `resource` at the time `at`.
pub fn authorize(
    state: &State,
    who: Principal<'_>,
    permission: Permission,
    resource: Resource<'_>,
    at: Timestamp,
) -> Result<(), Denial> {
    match rights(state, who, at)? {
        EffectiveRights::All => Ok(()),
        EffectiveRights::Key(key) if key.is_monitor() => Err(Denial::Monitor),
        EffectiveRights::Key(key)
            if matches!(permission, Permission::DocumentRead | Permission::FlagEvaluate)
                && is_unnamed(state, key, resource) =>
        {
            Err(Denial::OutOfScope)
        }
        EffectiveRights::Key(key) if key.is_assistant() && permission.for_proposer() != permission => {
            Err(Denial::Assistant)
        }
        EffectiveRights::Key(key) => match &key.assistant {
            Some(grants) if reaches(key.scope(), permission, resource) => {
                let grants = grants.iter().map(|grant| (grant.scope(key), &grant.permissions));
                require_grant(grants, permission, resource)
            }
            Some(_) | None => require_grant([(key.scope(), &key.permissions)], permission, resource),
        },
        EffectiveRights::Grants(grants) => require_grant(
            grants.iter().map(|grant| (grant.scope(), &grant.permissions)),
            permission,
            resource,
        ),
    }
}

/// One grant must have both the scope and the permission. Otherwise a viewer of one project who is an editor of another
/// could write to both.
fn require_grant<'a>(
    grants: impl IntoIterator<Item = (Scope<'a>, &'a BTreeSet<Permission>)>,
    permission: Permission,
    resource: Resource<'_>,
) -> Result<(), Denial> {
    let mut reached =
        grants.into_iter().filter(|(scope, _)| reaches(*scope, permission, resource)).peekable();
    if reached.peek().is_none() {
        return Err(Denial::OutOfScope);
    }
    if reached.any(|(_, permissions)| permissions.contains(&permission)) {
        Ok(())
    } else {
        Err(Denial::MissingPermission(permission))
    }
}

/// Whether the resource is in an abstract environment that the API key's scope does not list explicitly. An abstract
/// environment is only a base for others. Its documents may be incomplete, so a service must not read them by accident.
fn is_unnamed(state: &State, key: &ApiKey, resource: Resource<'_>) -> bool {
    let is_shown = |id: &EnvironmentId| {
        let names =
            |named: &Option<BTreeSet<EnvironmentName>>| named.iter().any(|all| all.contains(&id.name));
        match &key.assistant {
            // An assistant reads what its creator does.
            Some(grants) => grants.iter().any(|grant| !grant.hides_bases || names(&grant.environments)),
            None => names(&key.environments),
        }
    };
    let is_hidden = |id: &EnvironmentId| state.is_abstract(id) && !is_shown(id);
    // No service writes schemas, and a pipeline needs both them and the bases.
    let is_pipeline = || state.has_edits() && key.permissions.contains(&Permission::SchemaWrite);
    state.has_abstracts()
        && key.key.project.is_some()
        && !is_pipeline()
        && match resource {
            Resource::Platform | Resource::Project(_) => false,
            Resource::Environment(id) | Resource::Configs(id, _) => is_hidden(id),
            Resource::Config(id) => is_hidden(&id.environment_id()),
        }
}

/// Checks that the principal has one of `permissions` on any part of the project at the time `at`.
pub fn authorize_somewhere(
    state: &State,
    who: Principal<'_>,
    permissions: &[Permission],
    project: &ProjectName,
    at: Timestamp,
) -> Result<(), Denial> {
    let has = |scope: Scope<'_>, held: &BTreeSet<Permission>| {
        scope.project.is_none_or(|own| own == project)
            && permissions.iter().any(|permission| held.contains(permission))
    };
    let allowed = match rights(state, who, at)? {
        EffectiveRights::All => true,
        EffectiveRights::Key(key) => has(key.scope(), &key.permissions),
        EffectiveRights::Grants(grants) => grants.iter().any(|grant| has(grant.scope(), &grant.permissions)),
    };

    match permissions.first() {
        Some(first) if !allowed => Err(Denial::MissingPermission(*first)),
        _ => Ok(()),
    }
}

/// Whether the scope covers the resource for this permission.
///
/// A scope that is limited to environments or key prefixes may read its project, but may not change project-wide
/// resources (schemas, API keys, environments) or platform resources.
fn reaches(scope: Scope<'_>, permission: Permission, resource: Resource<'_>) -> bool {
    let whole_project = scope.environments.is_none() && scope.key_prefixes.is_none();
    let whole_environment = scope.key_prefixes.is_none();
    let owns = |project: &ProjectName| scope.project.is_none_or(|own| own == project);
    let in_environment = |environment: &EnvironmentId| {
        owns(&environment.project)
            && scope.environments.is_none_or(|allowed| allowed.contains(&environment.name))
    };
    let has_prefix = |text: &str| {
        scope
            .key_prefixes
            .is_none_or(|allowed| allowed.iter().any(|prefix| text.starts_with(prefix.as_str())))
    };

    match resource {
        Resource::Platform => scope.project.is_none() && (whole_project || permission.reads_project()),
        Resource::Project(project) => owns(project) && (whole_project || permission.reads_project()),
        Resource::Environment(environment) => {
            // An instance reports about the keys that it may read.
            let needs_no_keys = permission.reads_project() || permission == Permission::InstanceReport;
            in_environment(environment) && (whole_environment || needs_no_keys)
        }
        Resource::Configs(environment, prefix) => in_environment(environment) && has_prefix(prefix),
        Resource::Config(id) => in_environment(&id.environment_id()) && has_prefix(id.key.as_str()),
    }
}

/// Whether the principal may issue the key `child`. The principal must have every permission of `child` in the whole
/// scope of `child`, must not expire before `child`, and must be usable in all networks of `child`.
/// The permissions of a user may come from several roles.
pub fn may_grant(state: &State, who: Principal<'_>, child: &ApiKey, at: Timestamp) -> Result<bool, Denial> {
    Ok(match rights(state, who, at)? {
        EffectiveRights::All => true,
        EffectiveRights::Key(parent) => {
            let expires_within = match (parent.expires_at, child.expires_at) {
                (None, _) => true,
                (Some(_), None) => false,
                (Some(parent), Some(child)) => child <= parent,
            };
            child.permissions.is_subset(&parent.permissions)
                && expires_within
                && child.is_within_networks_of(parent)
                && child.scope().is_within(parent.scope())
        }
        EffectiveRights::Grants(grants) => child.permissions.iter().all(|permission| {
            let grants_it = |grant: &Cow<'_, Grant>| {
                grant.permissions.contains(permission) && child.scope().is_within(grant.scope())
            };
            grants.iter().any(grants_it)
        }),
    })
}

/// Whether the principal permanently has all of these permissions in the whole scope. A principal needs this to grant a
/// role. Always false for an API key that expires or has networks, because a user has neither limit.
/// Permissions that a built-in role has gained with a format version
/// are not demanded of principals from before that version.
pub fn holds(
    state: &State,
    who: Principal<'_>,
    permissions: &BTreeSet<Permission>,
    scope: Scope<'_>,
    at: Timestamp,
) -> Result<bool, Denial> {
    let era = state.era();
    Ok(match rights(state, who, at)? {
        EffectiveRights::All => true,
        EffectiveRights::Key(key) => {
            key.expires_at.is_none()
                && key.networks.is_none()
                && may_hand_on(&key.permissions, permissions, era)
                && scope.is_within(key.scope())
        }
        EffectiveRights::Grants(grants) => {
            let covering = grants.iter().filter(|grant| scope.is_within(grant.scope()));
            let held = covering.flat_map(|grant| &grant.permissions).copied().collect();
            may_hand_on(&held, permissions, era)
        }
    })
}

impl UserRights {
    /// The rights to store in a command: only the grants that apply to the whole platform or to the command's projects.
    /// At most [`GRANTS_MAX`] grants are kept.
    #[must_use]
    pub fn about(&self, command: &Command) -> Self {
        let command = command.properties();
        let counts = |grant: &&Grant| grant.project.as_ref().is_none_or(|project| command.is_about(project));
        Self {
            epoch: self.epoch,
            grants: self.grants.iter().filter(counts).take(GRANTS_MAX).cloned().collect(),
            as_of: self.as_of,
        }
    }

    /// The grants that apply in this state. A project or environment that was created after `as_of` is left out: the
    /// grant was meant for an earlier one of the same name.
    pub fn holding<'a>(&'a self, state: &'a State) -> impl Iterator<Item = Cow<'a, Grant>> {
        let later = move |created: Revision| self.as_of.is_some_and(|as_of| created > as_of);
        self.grants.iter().filter_map(move |grant| {
            let Some(name) = &grant.project else { return Some(Cow::Borrowed(grant)) };
            if state.project(name).is_some_and(|project| later(project.created_revision)) {
                return None;
            }
            let is_later = |environment: &EnvironmentName| {
                let id = EnvironmentId { project: name.clone(), name: environment.clone() };
                state.environment(&id).is_some_and(|environment| later(environment.revision))
            };
            match &grant.environments {
                Some(environments) if environments.iter().any(is_later) => {
                    let mut narrowed = grant.clone();
                    let remainder = environments.iter().filter(|environment| !is_later(environment));
                    narrowed.environments = Some(remainder.cloned().collect());
                    Some(Cow::Owned(narrowed))
                }
                _ => Some(Cow::Borrowed(grant)),
            }
        })
    }
}
