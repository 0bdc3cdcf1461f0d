//! Seeds: the key of each project's secret values, wrapped by a root key. Nothing here can unwrap one.

use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::limits::SECRETS_FORMAT_VERSION;
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, Event, EventEffect, Permission, ProjectName,
    Receipt, Rejection, Resource, Revision, State,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct WrappedSeed {
    /// The random name of the seed. It stays when another root key wraps the seed.
    pub id: String,
    /// The public name of the root key.
    pub root_key: String,
    pub wrapped: String,
}

/// The seed of a project. A project gets it before its first secret, or its first schema that marks one.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ProjectSeed {
    pub project: ProjectName,
    pub seed: WrappedSeed,
    /// The revision of the project's first seed. Only later schema versions mark secrets.
    pub since: Revision,
    /// The revision that made this seed.
    pub revision: Revision,
}

/// A command whose condition is not met is accepted and changes nothing, so its proposer reads the state again.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedCommand {
    /// Gives a project its seed if it has none. System actor only.
    Create { project: ProjectName, seed: WrappedSeed },
    /// Stores the same seed under another root key.
    Rewrap(SeedChange),
    /// Stores another seed. All values that the old one sealed are lost.
    Replace(SeedChange),
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SeedChange {
    pub project: ProjectName,
    /// The condition: the project has this seed now.
    pub expected: WrappedSeed,
    pub seed: WrappedSeed,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedEvent {
    Created(ProjectSeed),
    Rewrapped(ProjectSeed),
    Replaced(ProjectSeed),
}

impl<'a> EntityCommand<'a> for &'a SeedCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let (project, weight) = match *self {
            SeedCommand::Create { project, .. } => (project, CommandWeight::Grows { content_bytes: 0 }),
            SeedCommand::Rewrap(change) => (&change.project, CommandWeight::Upkeep),
            SeedCommand::Replace(change) => (&change.project, CommandWeight::Steady),
        };
        CommandProperties::new(Some(project), weight, SECRETS_FORMAT_VERSION)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let (state, revision) = (decision.state, decision.state.revision().next());
        let changed = |change: &SeedChange| {
            decision.require(Permission::ClusterWrite, Resource::Platform)?;
            let old = state.seed(&change.project).filter(|old| old.seed == change.expected);
            Ok::<_, Rejection>(old.map(|old| ProjectSeed { seed: change.seed.clone(), ..old.clone() }))
        };
        let event = match *self {
            SeedCommand::Create { project, seed } => {
                decision.require_system()?;
                decision.existing_project(project)?;
                let new =
                    ProjectSeed { project: project.clone(), seed: seed.clone(), since: revision, revision };
                state.seed(project).is_none().then_some(SeedEvent::Created(new))
            }
            SeedCommand::Rewrap(change) => {
                changed(change)?.filter(|new| new.seed.id == change.expected.id).map(SeedEvent::Rewrapped)
            }
            SeedCommand::Replace(change) => {
                changed(change)?.map(|new| SeedEvent::Replaced(ProjectSeed { revision, ..new }))
            }
        };
        Ok(event.map(Event::Seed).into_iter().collect())
    }
}

impl<'a> EntityEvent<'a> for &'a SeedEvent {
    fn evolve(&self, state: &mut State, _: &Commit) {
        let (SeedEvent::Created(row) | SeedEvent::Rewrapped(row) | SeedEvent::Replaced(row)) = self;
        state.seeds.insert(row.project.clone(), row.clone());
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let (action, row) = match *self {
            SeedEvent::Created(row) => (ChangeAction::SeedCreate, row),
            SeedEvent::Rewrapped(row) => (ChangeAction::SeedRewrap, row),
            SeedEvent::Replaced(row) => (ChangeAction::SeedReplace, row),
        };
        Some(AuditChange { root_key: Some(&row.seed.root_key), ..AuditChange::new(action, &row.project) })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        None
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    pub fn seed(&self, project: &ProjectName) -> Option<&ProjectSeed> {
        self.seeds.get(project)
    }

    /// The seeds of all projects, sorted by project.
    pub fn seeds(&self) -> impl Iterator<Item = &ProjectSeed> {
        self.seeds.values()
    }
}
