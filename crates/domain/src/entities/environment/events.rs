//! The events and the table of environments.

use crate::audit::change::AuditChange;
use crate::entities::EnvironmentEvents;
use crate::entities::rules::EntityEvent;
use crate::{
    BaseLink, ChangeAction, Commit, EffectAction, Environment, EnvironmentId, EnvironmentName, Event,
    EventEffect, NewEnvironmentVersion, Permission, ProjectName, Receipt, Resource, ResourceKind, State,
};

impl<'a> EntityEvent<'a> for EnvironmentEvents<'a> {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            Self::EnvironmentCreated { id } => {
                state.set_environment(Environment::new(id.clone(), committed.at, committed.revision));
            }
            Self::EnvironmentDefined(new) => define_environment(state, committed, new),
            Self::EnvironmentDeleted { id } => state.remove_environment(id),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            Self::EnvironmentCreated { id } => AuditChange::new(ChangeAction::EnvironmentCreate, id),
            Self::EnvironmentDefined(NewEnvironmentVersion {
                id,
                version,
                base,
                is_abstract,
                inherits_secrets,
                description,
            }) => {
                let action = if version.0 == 1 {
                    ChangeAction::EnvironmentCreate
                } else {
                    ChangeAction::EnvironmentUpdate
                };
                AuditChange {
                    r#abstract: *is_abstract,
                    inherits_secrets: *inherits_secrets,
                    base: base.as_ref().map(EnvironmentName::as_str),
                    description: Some(description.as_str()).filter(|text| !text.is_empty()),
                    ..AuditChange::new(action, id).at(version.0)
                }
            }
            Self::EnvironmentDeleted { id } => AuditChange::new(ChangeAction::EnvironmentDelete, id),
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, id) = match *self {
            Self::EnvironmentCreated { id } => (EffectAction::Create, id),
            Self::EnvironmentDefined(new) => (EffectAction::of_write(new.version.0 != 1), &new.id),
            Self::EnvironmentDeleted { id } => (EffectAction::Delete, id),
        };
        let needs = Some((Permission::EnvironmentRead, Resource::Environment(id)));
        Some(EventEffect::new(action, ResourceKind::Environment, id, needs))
    }

    fn receipt(&self, after: &State, _: &[Event]) -> Option<Receipt> {
        match *self {
            Self::EnvironmentCreated { id } | Self::EnvironmentDefined(NewEnvironmentVersion { id, .. }) => {
                after.environment(id).map(Environment::without_past).map(Receipt::Environment)
            }
            Self::EnvironmentDeleted { .. } => None,
        }
    }
}

fn define_environment(state: &mut State, committed: &Commit, new: &NewEnvironmentVersion) {
    let NewEnvironmentVersion { id, version, base, is_abstract, inherits_secrets, description } = new;
    let revision = committed.revision;
    let at = committed.at;
    let earlier = state.environment(id).cloned();
    let mut environment = earlier.unwrap_or_else(|| Environment::new(id.clone(), at, revision));
    environment.version = *version;
    environment.description = description.clone();

    if (environment.base(), environment.is_abstract()) != (base.as_ref(), *is_abstract)
        || environment.inherits_secrets() != *inherits_secrets
    {
        let by = committed.author().clone();
        let base = base.clone();
        environment.links.push(BaseLink {
            revision,
            at,
            by,
            base,
            is_abstract: *is_abstract,
            inherits_secrets: *inherits_secrets,
        });
    }

    state.set_environment(environment);
}

impl State {
    pub fn environment(&self, id: &EnvironmentId) -> Option<&Environment> {
        self.environments.get(id)
    }

    /// The environments of a project, in order.
    pub fn environments<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = &'a Environment> + 'a {
        // Names sort by bytes, and "0" is the smallest.
        let first = crate::EnvironmentName::min();
        let start = EnvironmentId { project: project.clone(), name: first };
        self.environments
            .range(start..)
            .map(|(_, environment)| environment)
            .take_while(move |environment| environment.id.project == *project)
    }
}
