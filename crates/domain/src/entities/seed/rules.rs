//! The commands and the events of seeds, and their table.

use super::{ProjectSeed, SeedChange, SeedCommand, SeedEvent};
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::limits::SECRETS_FORMAT_VERSION;
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, Event, EventEffect, Permission, ProjectName,
    Receipt, Rejection, Resource, State,
};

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
        let state = decision.state;
        let revision = decision.state.revision().next();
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
