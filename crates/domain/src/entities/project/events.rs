//! The events and the table of projects.

use crate::audit::change::{AuditChange, BoundsContent};
use crate::entities::ProjectEvents;
use crate::entities::rules::EntityEvent;
use crate::{
    ChangeAction, Commit, DisplayName, EffectAction, Event, EventEffect, Project, ProjectBounds, ProjectName,
    Quotas, Receipt, ResourceKind, Retention, State, Usage,
};
use std::collections::BTreeMap;
use std::ops::Bound;

impl<'a> EntityEvent<'a> for ProjectEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::ProjectCreated { name, display_name } => {
                create_project(state, committed, name, display_name);
            }
            Self::ProjectUpdated { name, display_name } => {
                state.change_project(name, committed, |project| project.display_name = display_name.clone());
            }
            Self::ProjectBounded(ProjectBounds { name, quotas, retention }) => {
                state.change_project(name, committed, |project| {
                    project.quotas = *quotas;
                    project.retention = *retention;
                });
            }
            Self::ProjectDeleted { name } => {
                state.projects.remove(name);
                state.numbers.remove(name);
                state.seeds.remove(name);
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let named = |action, name: &ProjectName, display_name: &'a DisplayName| AuditChange {
            display_name: Some(display_name.as_str()),
            ..AuditChange::new(action, name)
        };
        Some(match *self {
            Self::ProjectCreated { name, display_name } => {
                named(ChangeAction::ProjectCreate, name, display_name)
            }
            Self::ProjectUpdated { name, display_name } => {
                named(ChangeAction::ProjectUpdate, name, display_name)
            }
            Self::ProjectBounded(ProjectBounds { name, quotas, retention }) => AuditChange {
                bounds: Some(BoundsContent::new(quotas, retention)),
                ..AuditChange::new(ChangeAction::ProjectBound, name)
            },
            Self::ProjectDeleted { name } => AuditChange::new(ChangeAction::ProjectDelete, name),
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, name) = match *self {
            Self::ProjectCreated { name, .. } => (EffectAction::Create, name),
            Self::ProjectUpdated { name, .. } | Self::ProjectBounded(ProjectBounds { name, .. }) => {
                (EffectAction::Update, name)
            }
            Self::ProjectDeleted { name } => (EffectAction::Delete, name),
        };
        Some(EventEffect::new(action, ResourceKind::Project, name, None))
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        match *self {
            Self::ProjectCreated { name, .. }
            | Self::ProjectUpdated { name, .. }
            | Self::ProjectBounded(ProjectBounds { name, .. }) => {
                after.project(name).cloned().map(Receipt::Project)
            }
            Self::ProjectDeleted { .. } => None,
        }
    }
}

fn create_project(state: &mut State, committed: &Commit, name: &ProjectName, display_name: &DisplayName) {
    let project = Project {
        name: name.clone(),
        display_name: display_name.clone(),
        created_at: committed.at,
        updated_at: committed.at,
        created_revision: committed.revision,
        revision: committed.revision,
        quotas: Quotas::default(),
        retention: Retention::default(),
        layers_hold: None,
        purge_after_ms: None,
        secret_max_age_ms: None,
        key_holds: BTreeMap::new(),
        suspension: None,
    };
    state.projects.insert(name.clone(), project);
}

impl State {
    pub fn project(&self, name: &ProjectName) -> Option<&Project> {
        self.projects.get(name)
    }

    /// The projects after `after`, sorted by name.
    pub fn projects_after(&self, after: Option<&ProjectName>) -> impl Iterator<Item = &Project> {
        let start = after.map_or(Bound::Unbounded, |name| Bound::Excluded(name.clone()));
        self.projects.range((start, Bound::Unbounded)).map(|(_, project)| project)
    }

    /// The usage of a project.
    pub fn usage(&self, project: &ProjectName) -> Usage {
        self.usage.get(project).copied().unwrap_or_default()
    }

    /// Changes a project, and records when.
    pub(crate) fn change_project(
        &mut self,
        name: &ProjectName,
        committed: &Commit,
        change: impl FnOnce(&mut Project),
    ) {
        if let Some(project) = self.projects.get_mut(name) {
            change(project);
            project.updated_at = committed.at;
            project.revision = committed.revision;
        }
    }
}
