//! The rollouts in progress, and the marks that tell watches of their steps.

use crate::planted::planted;
use crate::{ChangeRequest, ChangeRequestId, EnvironmentId, ProjectName, Revision, State};

impl State {
    /// The requests that are rolling, sorted by id.
    pub fn rollouts(&self) -> impl Iterator<Item = &ChangeRequest> {
        self.rolling.iter().filter_map(|id| self.change(id))
    }

    /// The requests whose guards watch, sorted by id.
    pub fn guards(&self) -> impl Iterator<Item = &ChangeRequest> {
        self.guarding.iter().filter_map(|id| self.change(id))
    }

    pub fn guards_of(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.guarding.range(ChangeRequestId::all(project)).filter_map(|id| self.change(id))
    }

    pub fn has_rollouts(&self) -> bool {
        !self.rolling.is_empty()
    }

    pub(crate) fn rollouts_of(
        &self,
        project: &ProjectName,
    ) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.rolling.range(ChangeRequestId::all(project)).filter_map(|id| self.change(id))
    }

    /// The rollouts that reach an environment, the oldest request first.
    pub fn rollouts_in<'a>(&'a self, id: &'a EnvironmentId) -> impl Iterator<Item = &'a ChangeRequest> {
        self.rollouts_of(&id.project).filter(|request| request.environments.contains(&id.name))
    }

    /// The last revision at which a rollout in the environment started, grew or ended; 0 if none ever did.
    pub fn rollout_mark(&self, id: &EnvironmentId) -> Revision {
        self.rollout_marks.get(id).copied().unwrap_or_default()
    }

    /// Does nothing unless the request is rolling.
    pub(crate) fn mark_rollout(&mut self, id: &ChangeRequestId, revision: Revision) {
        let names =
            self.change(id).filter(|request| request.is_rolling()).map(|one| one.environments.clone());
        for name in names.into_iter().flatten() {
            let environment = EnvironmentId { project: id.project.clone(), name };
            if self.environment(&environment).is_some() {
                self.rollout_marks.insert(environment, revision);
            }
        }
    }

    /// Marks the end of a rollout that was not applied.
    pub(crate) fn mark_abort(&mut self, id: &ChangeRequestId, revision: Revision) {
        if !planted!(AbortWithoutReset) {
            self.mark_rollout(id, revision);
        }
    }
}
