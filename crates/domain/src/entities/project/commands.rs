//! The commands of projects.

use crate::entities::ProjectCommands;
use crate::entities::rules::{Decision, EntityCommand, within};
use crate::limits::{PROJECTS_MAX, QUOTA_MAX, RETENTION_AGE_MS_MAX, RETENTION_VERSIONS_MAX};
use crate::{
    AlertEvent, CommandProperties, CommandWeight, DisplayName, EnvironmentId, EnvironmentName, Event, Limit,
    NamedEffects, Permission, ProjectBounds, ProjectName, ProjectUpdate, Quotas, Rejection, Resource,
    ResourceKind, Retention, WebhookEvent,
};

/// The environment that every new project starts with.
pub const FIRST_ENVIRONMENT: &str = "default";

impl<'a> EntityCommand<'a> for ProjectCommands<'a> {
    fn properties(&self) -> CommandProperties<'a> {
        match *self {
            Self::CreateProject { name, .. } => {
                CommandProperties::new(Some(name), CommandWeight::Grows { content_bytes: 0 })
            }
            Self::ChangeProject(update) => CommandProperties::new(Some(&update.name), CommandWeight::Steady),
            Self::DeleteProject { name } => CommandProperties {
                named: NamedEffects::Only(ResourceKind::Project),
                ..CommandProperties::new(Some(name), CommandWeight::Steady)
            },
        }
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        match *self {
            Self::CreateProject { name, display_name } => decision.create_project(name, display_name),
            Self::ChangeProject(change) => decision.change_project(change),
            Self::DeleteProject { name } => decision.delete_project(name),
        }
    }
}

impl Decision<'_> {
    fn create_project(&self, name: &ProjectName, display: &DisplayName) -> Result<Vec<Event>, Rejection> {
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

    pub(crate) fn change_project(&self, change: &ProjectUpdate) -> Result<Vec<Event>, Rejection> {
        let ProjectUpdate { name, display_name, quotas, retention, .. } = change;
        if display_name.is_some() || retention.is_some() || quotas.is_none() {
            self.require(Permission::ProjectWrite, Resource::Project(name))?;
        }
        if quotas.is_some() {
            // Quotas belong to the platform: the administrators of a project must not raise their own.
            self.require(Permission::QuotaWrite, Resource::Platform)?;
        }
        self.existing_project(name)?;
        let present = self.state.project(name).ok_or_else(|| Rejection::ProjectNotFound(name.clone()))?;

        let mut events = Vec::new();
        if let Some(display_name) = display_name {
            events.push(Event::ProjectUpdated { name: name.clone(), display_name: display_name.clone() });
        }
        if quotas.is_some() || retention.is_some() {
            // The kept fields are merged here, not by the proposer, so that a concurrent change to them is not lost.
            let ProjectUpdate { quotas, retention, .. } = change.clone().over(present);
            let quotas = quotas.unwrap_or(present.quotas);
            let retention = retention.unwrap_or(present.retention);
            check_bounds(&quotas, &retention)?;
            events.push(Event::ProjectBounded(ProjectBounds { name: name.clone(), quotas, retention }));
        }
        Ok(events)
    }

    /// Deletes everything that belongs to the project. In particular, its API keys must not become valid again in a
    /// later project of the same name.
    fn delete_project(&self, name: &ProjectName) -> Result<Vec<Event>, Rejection> {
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
        let environments = self
            .state
            .environments(name)
            .map(|environment| Event::EnvironmentDeleted { id: environment.id.clone() });
        let changes = self.state.changes(name).map(crate::ChangeRequest::removed);
        let alerts =
            self.state.alerts(name).map(|alert| Event::Alert(AlertEvent::Removed { id: alert.id.clone() }));
        let webhooks = self
            .state
            .webhooks(name)
            .map(|webhook| Event::Webhook(WebhookEvent::Deleted(webhook.id.clone())));
        let last = std::iter::once(Event::ProjectDeleted { name: name.clone() });

        Ok(keys
            .chain(schemas)
            .chain(self.state.project_contracts(name).map(crate::Contract::deleted))
            .chain(environments)
            .chain(changes)
            .chain(alerts)
            .chain(webhooks)
            .chain(last)
            .collect())
    }

    pub(crate) fn existing_project(&self, name: &ProjectName) -> Result<(), Rejection> {
        self.state.project(name).map(|_| ()).ok_or_else(|| Rejection::ProjectNotFound(name.clone()))
    }
}

fn check_bounds(quotas: &Quotas, retention: &Retention) -> Result<(), Rejection> {
    let too_large = |limit: Limit, max: u64| Err(Rejection::LimitReached { limit, max });
    if quotas.set().any(|quota| quota > QUOTA_MAX) {
        return too_large(Limit::Quota, QUOTA_MAX);
    }
    if retention.versions.is_some_and(|versions| !(1..=RETENTION_VERSIONS_MAX).contains(&versions)) {
        return too_large(Limit::RetentionVersions, RETENTION_VERSIONS_MAX);
    }
    if retention.age_ms.is_some_and(|age| !(1..=RETENTION_AGE_MS_MAX).contains(&age)) {
        return too_large(Limit::RetentionAgeMs, RETENTION_AGE_MS_MAX.unsigned_abs());
    }
    Ok(())
}
