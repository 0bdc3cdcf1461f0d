//! What one grant allows on a target. This module only chooses the resources to ask about; [`authorize`], which checks
//! every request, gives the answers.

use super::actions::{ActionTarget, Extent, nature};
use domain::access::{Principal, Scope, authorize};
use domain::{EnvironmentId, EnvironmentName, Permission, ProjectName, Resource, State, Timestamp};
use std::collections::BTreeSet;

/// A permission that does not cover an environment, but reaches the values that the environment has from a base.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BaseAccess {
    pub permission: Permission,
    pub environment: EnvironmentName,
    /// The nearest such base. It is `environment` itself if the principal reads an environment above it.
    pub base: EnvironmentName,
}

/// A principal with a single grant.
pub(super) struct AccessProbe<'a> {
    pub(super) state: &'a State,
    pub(super) who: Principal<'a>,
    pub(super) scope: Scope<'a>,
    pub(super) target: &'a ActionTarget,
    pub(super) at: Timestamp,
}

impl AccessProbe<'_> {
    /// Those of the permissions that are allowed on any part of the target.
    pub(super) fn direct(&self, permissions: &[Permission]) -> Vec<Permission> {
        let any = || ProjectName::parse("any").expect("a constant name");
        let project = self.project().cloned().unwrap_or_else(any);
        let environments = self.environments(&project);
        let is_allowed = |&permission: &Permission| match nature(permission).0 {
            Extent::Platform => self.allows(permission, Resource::Platform),
            Extent::Project => self.allows(permission, Resource::Project(&project)),
            Extent::Environment => {
                environments.iter().any(|id| self.allows(permission, Resource::Environment(id)))
            }
            Extent::Document => environments.iter().any(|id| self.allows_documents(permission, id)),
        };
        permissions.iter().copied().filter(is_allowed).collect()
    }

    /// The environments of the target that the permission reaches only through inheritance.
    pub(super) fn through_bases(&self, permission: Permission) -> Vec<BaseAccess> {
        use Permission as P;
        let reads = matches!(permission, P::DocumentRead | P::SecretRead | P::FlagEvaluate);
        let writes =
            matches!(permission, P::DocumentWrite | P::DocumentDelete | P::ChangePropose | P::EmergencyWrite);
        let Some(project) = self.project().filter(|name| (reads || writes) && self.state.has_bases(name))
        else {
            return Vec::new();
        };
        let all = self
            .state
            .environments(project)
            .map(|environment| &environment.id)
            .filter(|id| self.state.is_layered(id));
        let (allowed, others): (Vec<_>, Vec<_>) = all.partition(|id| self.allows_documents(permission, id));
        // A writer changes one layer. A reader sees all layers of a document.
        let touched = |id: &EnvironmentId| if reads { self.layers(permission, id) } else { vec![id.clone()] };
        let reached: BTreeSet<EnvironmentId> = allowed.into_iter().flat_map(touched).collect();
        let asked = self.target.environment();
        let through = |id: &EnvironmentId| {
            let base = self.layers(permission, id).into_iter().find(|layer| reached.contains(layer))?;
            Some(BaseAccess { permission, environment: id.name.clone(), base: base.name })
        };
        others
            .into_iter()
            .filter(|id| asked.as_ref().is_none_or(|asked| asked == *id))
            .filter_map(through)
            .collect()
    }

    fn project(&self) -> Option<&ProjectName> {
        self.target.project().or(self.scope.project)
    }

    /// The environments to ask about. A name that is not in use stands for all environments.
    fn environments(&self, project: &ProjectName) -> Vec<EnvironmentId> {
        let id = |name| EnvironmentId { project: project.clone(), name };
        match (self.target.environment(), self.scope.environments) {
            (Some(asked), _) => vec![asked],
            (None, Some(named)) => named.iter().cloned().map(id).collect(),
            (None, None) => (0..u32::MAX)
                .filter_map(|number| EnvironmentName::parse(&format!("any-{number}")).ok().map(id))
                .filter(|id| self.state.environment(id).is_none())
                .take(1)
                .collect(),
        }
    }

    /// The environment, and the bases that pass on to it what the permission is about.
    fn layers(&self, permission: Permission, id: &EnvironmentId) -> Vec<EnvironmentId> {
        let mut chain = self.state.chain(id).into_vec();
        let withholds = |id: &EnvironmentId| {
            self.state.environment(id).is_some_and(|environment| !environment.inherits_secrets())
        };
        if permission == Permission::SecretRead
            && let Some(last) = chain.iter().position(withholds)
        {
            chain.truncate(last + 1);
        }
        chain
    }

    fn allows_documents(&self, permission: Permission, id: &EnvironmentId) -> bool {
        if let ActionTarget::Config(config) = self.target {
            return self.allows(permission, Resource::Config(&id.config(&config.key)));
        }
        let prefix = self.scope.key_prefixes.and_then(BTreeSet::first).map_or("", String::as_str);
        self.allows(permission, Resource::Configs(id, prefix))
    }

    fn allows(&self, permission: Permission, resource: Resource<'_>) -> bool {
        authorize(self.state, self.who, permission, resource, self.at).is_ok()
    }
}
