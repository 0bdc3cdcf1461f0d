//! Decisions on bootstrap and projects.

use super::{Decision, within};
use crate::access::{Permission, Resource};
use crate::limits::PROJECTS_MAX;
use crate::{
    ClusterBootstrap, DisplayName, EnvironmentId, EnvironmentName, Event, Limit, ProjectName, Rejection,
};

/// The environment that every new project starts with.
const FIRST_ENVIRONMENT: &str = "default";

impl Decision<'_> {
    pub(super) fn bootstrap(&self, bootstrap: &ClusterBootstrap) -> Result<Vec<Event>, Rejection> {
        let ClusterBootstrap { cluster_id, admin_key, active_version } = bootstrap;
        self.require_system()?;
        if self.state.header.cluster_id.is_some() {
            return Err(Rejection::AlreadyBootstrapped);
        }
        let key = self.free_api_key(None, admin_key)?;
        let named = Event::ClusterNamed { cluster_id: cluster_id.clone(), active_version: *active_version };
        Ok(vec![named, Event::ApiKeyCreated { key }])
    }

    pub(super) fn create_project(
        &self,
        name: &ProjectName,
        display: &DisplayName,
    ) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ProjectCreate, Resource::Platform)?;
        if self.state.project(name).is_some() {
            return Err(Rejection::ProjectExists(name.clone()));
        }
        within(Limit::Projects, self.state.projects.len(), PROJECTS_MAX)?;
        let first = EnvironmentName::parse(FIRST_ENVIRONMENT).expect("the constant is a name");
        let id = EnvironmentId { project: name.clone(), name: first };
        Ok(vec![
            Event::ProjectCreated { name: name.clone(), display_name: display.clone() },
            Event::EnvironmentCreated { id },
        ])
    }

    /// Deletes everything that belongs to the project. In particular, its API keys must not become valid again in a
    /// later project of the same name.
    pub(super) fn delete_project(&self, name: &ProjectName) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::ProjectDelete, Resource::Project(name))?;
        self.existing_project(name)?;
        if self.state.environments(name).any(|environment| self.holds_configs(&environment.id)) {
            return Err(Rejection::ProjectNotEmpty(name.clone()));
        }
        let keys = self.state.api_keys(Some(name)).map(|key| Event::ApiKeyRevoked { key: key.key.clone() });
        let schemas = self
            .state
            .schemas(name)
            .map(|schema| Event::SchemaDeleted { id: schema.id.clone(), version: schema.latest });
        let environments =
            self.state.environments(name).map(|e| Event::EnvironmentDeleted { id: e.id.clone() });
        let last = std::iter::once(Event::ProjectDeleted { name: name.clone() });
        Ok(keys.chain(schemas).chain(environments).chain(last).collect())
    }

    pub(super) fn existing_project(&self, name: &ProjectName) -> Result<(), Rejection> {
        self.state.project(name).map(|_| ()).ok_or_else(|| Rejection::ProjectNotFound(name.clone()))
    }
}
