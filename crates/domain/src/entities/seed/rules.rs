//! The commands and the events of seeds, and their table.

use super::{ProjectSeed, SeedChange, SeedCommand, SeedEvent};
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::{
    ChangeAction, CommandProperties, CommandWeight, Commit, Event, EventEffect, Permission, ProjectName,
    Receipt, Rejection, Resource, State,
};

impl<'a> EntityCommand<'a> for &'a SeedCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let (project, weight) = match *self {
            SeedCommand::Create { project, .. } => (project, CommandWeight::Grows { content_bytes: 0 }),
            SeedCommand::Rewrap(change) | SeedCommand::Renew { change, .. } => {
                (&change.project, CommandWeight::Upkeep)
            }
            SeedCommand::Replace(change) => (&change.project, CommandWeight::Steady),
        };
        CommandProperties::new(Some(project), weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        let revision = decision.state.revision().next();
        let expected = |change: &SeedChange| {
            decision.require(Permission::ClusterWrite, Resource::Platform)?;
            Ok::<_, Rejection>(state.seed(&change.project).filter(|old| old.seed == change.expected))
        };

        let event = match *self {
            SeedCommand::Create { project, seed } => {
                decision.require_system()?;
                decision.existing_project(project)?;
                let new = ProjectSeed {
                    project: project.clone(),
                    seed: seed.clone(),
                    since: revision,
                    revision,
                    earlier: Vec::new(),
                };
                let is_wanted = state.seed(project).is_none() && !state.has_just_left(&seed.root_key);
                is_wanted.then_some(SeedEvent::Created(new))
            }
            SeedCommand::Rewrap(change) => expected(change)?
                .filter(|old| old.seed.id == change.seed.id)
                .map(|old| SeedEvent::Rewrapped(ProjectSeed { seed: change.seed.clone(), ..old.clone() })),
            SeedCommand::Replace(change) => expected(change)?.map(|old| {
                let seed = change.seed.clone();
                SeedEvent::Replaced(ProjectSeed { seed, revision, earlier: Vec::new(), ..old.clone() })
            }),
            SeedCommand::Renew { change, previous } => {
                let renewable =
                    expected(change)?.filter(|old| old.is_renewable() && old.seed.id != change.seed.id);
                let renewed =
                    renewable.map(|old| old.renewed(change.seed.clone(), previous.clone(), revision));
                renewed.map(SeedEvent::Rewrapped)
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

    /// Whether a rotation has taken a project away from this root key.
    pub fn has_retired_root_key(&self, name: &str) -> bool {
        self.seeds().flat_map(|row| &row.earlier).any(|seed| seed.retired_root_key == name)
    }

    /// Whether the last rotation has taken all projects away from this root key. A seed that was made before its end must
    /// not bring the key back. Never true in a format version without earlier seeds.
    fn has_just_left(&self, root_key: &str) -> bool {
        self.seeds().all(|row| row.seed.root_key != root_key)
            && self.seeds().filter_map(|row| row.earlier.last()).any(|seed| seed.retired_root_key == root_key)
    }
}
