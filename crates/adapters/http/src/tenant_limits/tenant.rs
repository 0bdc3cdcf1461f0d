//! The unit for which the limits of a node count.

use application::RequestContext;
use domain::{Actor, ProjectName};

/// The start of the paths that address a project.
const PROJECTS: &str = "/api/v1/projects/";

/// Those who share a limit.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Tenant {
    /// A project with its API keys, and the users who address it.
    Project(ProjectName),
    /// An API key of the platform, or a user outside the projects in which the user has a role.
    Principal(Actor),
    Anonymous,
}

impl Tenant {
    /// The tenant of a request for this path.
    pub(crate) fn of(ctx: &RequestContext, path: &str) -> Self {
        // The path matters only for a user: an API key counts for its own project.
        let project = ctx.user_rights.as_ref().and_then(|_| addressed(path));
        Self::in_project(ctx, project.as_ref())
    }

    /// The tenant of a request that addresses a project. A caller without a role in it cannot use up its share.
    pub(crate) fn in_project<'a>(
        ctx: &RequestContext,
        addressed: impl Into<Option<&'a ProjectName>>,
    ) -> Self {
        let project = match &ctx.actor {
            Actor::ApiKey(key) => key.project.clone(),
            Actor::User(_) => addressed.into().cloned().filter(|project| {
                let mut grants = ctx.user_rights.iter().flat_map(|rights| &rights.grants);
                grants.any(|grant| grant.project.as_ref().is_none_or(|own| own == project))
            }),
            Actor::System => None,
        };
        project.map_or_else(|| Self::Principal(ctx.actor.clone()), Self::Project)
    }

    #[cfg(test)]
    pub(super) fn named(project: &str) -> Self {
        Self::Project(ProjectName::parse(project).expect("a name"))
    }
}

fn addressed(path: &str) -> Option<ProjectName> {
    let name = path.strip_prefix(PROJECTS)?.split('/').next()?;
    ProjectName::parse(&percent_encoding::percent_decode_str(name).decode_utf8().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{Epoch, Grant, RequestId, RoleName, UserId, UserRights};
    use std::sync::Arc;

    #[test]
    fn a_user_counts_towards_the_addressed_project_only_with_a_role_in_it() {
        let grant = Grant {
            role: RoleName::parse("viewer").expect("a name"),
            permissions: [domain::Permission::DocumentRead].into(),
            project: ProjectName::parse("shop").ok(),
            environments: None,
            key_prefixes: None,
        };
        let user = Actor::User(UserId::parse("u1").expect("an id"));
        let ctx = RequestContext {
            user_rights: Some(Arc::new(UserRights { epoch: Epoch(0), grants: vec![grant], as_of: None })),
            ..RequestContext::new(user.clone(), RequestId::parse("r").expect("an id"))
        };
        for path in
            ["/api/v1/projects/shop", "/api/v1/projects/shop/schemas", "/api/v1/projects/%73hop/schemas"]
        {
            assert_eq!(Tenant::of(&ctx, path), Tenant::named("shop"), "{path}");
        }
        for path in ["/api/v1/projects/bank/schemas", "/api/v1/projects", "/api/v1/users/shop"] {
            assert_eq!(Tenant::of(&ctx, path), Tenant::Principal(user.clone()), "{path}");
        }
    }
}
