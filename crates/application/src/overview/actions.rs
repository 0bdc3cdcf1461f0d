//! What a caller may do with a resource, and why not.

use super::Overview;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{AtRevision, RequestContext};
use domain::access::Denial;
use domain::{ConfigId, EnvironmentId, Permission, ProjectName, Resource};

/// The resource that a caller asks about. It need not exist, so the result reveals no names.
#[derive(Clone, Debug)]
pub enum ActionTarget {
    Platform,
    Project(ProjectName),
    Environment(EnvironmentId),
    Config(ConfigId),
}

impl ActionTarget {
    pub(super) fn project(&self) -> Option<&ProjectName> {
        match self {
            Self::Platform => None,
            Self::Project(project) => Some(project),
            Self::Environment(id) => Some(&id.project),
            Self::Config(id) => Some(&id.project),
        }
    }

    pub(super) fn environment(&self) -> Option<EnvironmentId> {
        match self {
            Self::Platform | Self::Project(_) => None,
            Self::Environment(id) => Some(id.clone()),
            Self::Config(id) => Some(id.environment_id()),
        }
    }
}

/// One permission on a resource.
#[derive(Clone, Debug)]
pub struct AllowedAction {
    pub permission: Permission,
    /// The reason for a refusal, as a sentence; `None` if the action is allowed.
    pub refusal: Option<String>,
}

/// What a permission is checked against.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Extent {
    Platform,
    Project,
    Environment,
    Document,
}

/// The level of a permission, and whether its changes are refused while the cluster is read-only.
pub(super) fn nature(permission: Permission) -> (Extent, bool) {
    use Permission as P;
    match permission {
        P::DocumentRead | P::FlagEvaluate | P::SecretRead => (Extent::Document, false),
        P::DocumentWrite
        | P::DocumentDelete
        | P::ChangePropose
        | P::ChangeApprove
        | P::EmergencyWrite
        | P::ContractWrite => (Extent::Document, true),
        P::EnvironmentRead | P::AlertAcknowledge | P::InstanceReport => (Extent::Environment, false),
        P::EnvironmentWrite | P::EnvironmentDelete | P::PolicyWrite => (Extent::Environment, true),
        P::SchemaRead
        | P::AuditRead
        | P::MemberRead
        | P::MemberWrite
        | P::KeyRead
        | P::KeyWrite
        | P::ProjectRead => (Extent::Project, false),
        P::SchemaWrite
        | P::SchemaDelete
        | P::ProjectWrite
        | P::ProjectDelete
        | P::QuotaWrite
        | P::WebhookWrite
        | P::EnrolmentWrite => (Extent::Project, true),
        P::ProjectCreate => (Extent::Platform, true),
        P::ClusterRead
        | P::ClusterWrite
        | P::GroupRead
        | P::GroupWrite
        | P::OrganisationRead
        | P::OrganisationWrite
        | P::RoleRead
        | P::RoleWrite
        | P::UserRead
        | P::UserWrite => (Extent::Platform, false),
    }
}

/// Whether a permission to change something still has a use in a suspended project, such as a revocation.
fn outlasts_suspension(permission: Permission) -> bool {
    use Permission as P;
    matches!(
        permission,
        P::ContractWrite | P::EnrolmentWrite | P::ProjectCreate | P::QuotaWrite | P::WebhookWrite
    )
}

impl Overview {
    /// Every permission, checked against the target or against the part of the platform that contains it.
    pub async fn actions(
        &self,
        ctx: &RequestContext,
        target: &ActionTarget,
        freshness: Freshness,
    ) -> Result<AtRevision<Vec<AllowedAction>>, Error> {
        let view = self.replica.view(freshness).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;

        let (project, environment, config) = match target {
            ActionTarget::Platform => (None, None, None),
            ActionTarget::Project(project) => (Some(project), None, None),
            ActionTarget::Environment(id) => (Some(&id.project), Some(id.clone()), None),
            ActionTarget::Config(id) => (Some(&id.project), Some(id.environment_id()), Some(id)),
        };
        let is_suspended = project.is_some_and(|name| view.state.is_suspended(name));
        let may_override = ctx.require(&view, Permission::QuotaWrite, Resource::Platform, now).is_ok();

        let check = |&permission: &Permission| {
            let (level, is_change) = nature(permission);
            let (resource, place) = match (level, project, &environment, config) {
                (Extent::Document, _, _, Some(id)) => {
                    (Resource::Config(id), format!("{} in {}", id.key, id.environment))
                }
                (Extent::Document, _, Some(id), _) => {
                    (Resource::Configs(id, ""), format!("all of {}", id.name))
                }
                (Extent::Environment, _, Some(id), _) => (Resource::Environment(id), id.name.to_string()),
                (Extent::Platform, ..) | (_, None, ..) => (Resource::Platform, "the platform".to_owned()),
                (_, Some(name), ..) => (Resource::Project(name), format!("the whole project {name}")),
            };

            let name = permission.as_str();
            let role = permission.least_role().as_str();
            let refusal = match ctx.require(&view, permission, resource, now) {
                Ok(()) if is_change && view.state.header().read_only => {
                    Some("The cluster is read-only for maintenance.".to_owned())
                }
                Ok(()) if permission == Permission::EmergencyWrite && may_override => None,
                Ok(()) if is_change && is_suspended && !outlasts_suspension(permission) => {
                    Some("The project is suspended.".to_owned())
                }
                Ok(()) => None,
                Err(Error::Forbidden(Denial::OutOfScope)) => {
                    Some(format!("Your access does not cover {place}. You need the role {role} there."))
                }
                Err(Error::Forbidden(_)) => {
                    Some(format!("You need the role {role}, or the permission {name}."))
                }
                Err(other) => Some(format!("Not now: {other}.")),
            };
            AllowedAction { permission, refusal }
        };

        Ok(AtRevision::new(Permission::ALL.iter().map(check).collect(), &view))
    }
}
