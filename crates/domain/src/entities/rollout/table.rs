//! The running and the stopped rollouts, and the marks that tell watches of their steps.

use crate::planted::planted;
use crate::{
    Actor, ChangeRequest, ChangeRequestId, Ending, EnvironmentId, ProjectName, Revision, State, StopCode,
};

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

    /// The requests whose rollouts Guardian has aborted or undone because of their content, the newest first.
    pub fn harmful_changes(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.stopped_changes(project).filter(|request| request.is_harmful())
    }

    /// As [`Self::harmful_changes`], with those that a person has aborted or undone.
    pub fn stopped_changes(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.harmful.range(ChangeRequestId::all(project)).rev().filter_map(|id| self.change(id))
    }

    pub fn has_rollouts(&self) -> bool {
        !self.rolling.is_empty()
    }

    pub fn rollouts_of(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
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

    /// Does nothing unless the request is rolling, or its guard has switched instances back.
    pub(crate) fn mark_rollout(&mut self, id: &ChangeRequestId, revision: Revision) {
        let names = self
            .change(id)
            .filter(|request| {
                request.is_rolling() || (request.is_guarded() && request.has_open_switch_back())
            })
            .map(|request| request.environments.clone());
        for name in names.into_iter().flatten() {
            let environment = EnvironmentId { project: id.project.clone(), name };
            if self.environment(&environment).is_some() {
                self.rollout_marks.insert(environment, revision);
            }
        }
    }

    /// Adds the environments that were created between the submission of a request and the start of its rollout.
    pub(super) fn update_reach(&mut self, id: &ChangeRequestId) {
        if let Some(request) = self.change(id).filter(|request| request.era().follows_environments()) {
            let reached = self.reach_of_change(request).into_iter().map(|id| id.name).collect();
            self.edit_change(id, |request| request.environments = reached);
        }
    }

    /// Takes a deleted environment out of rollouts and guards: a later one of the same name must not get their candidates.
    pub(crate) fn leave_rollouts(&mut self, id: &EnvironmentId) {
        let active = self.rollouts_of(&id.project).chain(self.guards_of(&id.project));
        let reaching = active.filter(|request| {
            request.era().follows_environments() && request.environments.contains(&id.name)
        });
        for request in reaching.map(|request| request.id.clone()).collect::<Vec<_>>() {
            self.edit_change(&request, |request| request.environments.retain(|name| *name != id.name));
        }
    }

    /// The rollouts that change a selected key in the environment, by its own layer or by that of a base.
    pub fn rollouts_changing<'a>(
        &'a self,
        id: &'a EnvironmentId,
        selects: impl Fn(&crate::ConfigKey) -> bool,
    ) -> impl Iterator<Item = &'a ChangeRequest> {
        let chain = self.chain(id);
        self.rollouts_in(id).filter(move |request| {
            request
                .changed_layers()
                .any(|layer| selects(&layer.key) && chain.contains(&layer.environment_id()))
        })
    }

    /// Checks the limits of a plan, and that the environments of its stages exist.
    pub(crate) fn check_plan(
        &self,
        project: &ProjectName,
        plan: &crate::RolloutPlan,
    ) -> Result<(), crate::ReviewRefusal> {
        let unknown = || {
            let mut named = plan.stages.iter().flat_map(|stage| &stage.environments);
            let name = named.find(|&name| {
                self.environment(&EnvironmentId { project: project.clone(), name: name.clone() }).is_none()
            })?;
            Some(format!("a stage names the environment {name}, which does not exist"))
        };
        plan.fault().or_else(unknown).map_or(Ok(()), |fault| Err(crate::ReviewRefusal::InvalidPlan(fault)))
    }

    /// Marks the end of a rollout that was not applied.
    pub(crate) fn mark_abort(&mut self, id: &ChangeRequestId, revision: Revision) {
        if !planted!(AbortWithoutReset) {
            self.mark_rollout(id, revision);
        }
    }
}

impl ChangeRequest {
    pub fn stop_code(&self) -> Option<StopCode> {
        self.rollout.as_ref()?.findings.as_ref()?.stop_code
    }

    /// Whether a person has aborted its rollout, or has undone it during its guard. A request without edits is not compared.
    pub(crate) fn is_stopped_by_hand(&self) -> bool {
        // A kill or an emergency change aborts without findings, and says nothing against the values.
        let has_findings = self.rollout.as_ref().is_some_and(|rollout| rollout.findings.is_some());
        let is_aborted =
            self.end.as_ref().is_some_and(|end| end.ending == Ending::Aborted && end.by != Actor::System);
        self.has_edits() && has_findings && self.stop_code().is_none() && (is_aborted || self.is_undone())
    }

    /// Whether Guardian has aborted or undone the rollout because of its content.
    pub(crate) fn is_harmful(&self) -> bool {
        if let Some(code) = self.stop_code() {
            return code != StopCode::ApplyRefused;
        }
        // An abort because of a restore or of lost rights has no findings.
        !self.era().has_stop_codes()
            && self.rollout.as_ref().is_some_and(|rollout| rollout.findings.is_some())
            && self.end.as_ref().is_some_and(|end| end.ending == Ending::Aborted && end.by == Actor::System)
    }
}

impl State {
    /// The guards that give some instances of the environment their inverse edit.
    pub fn switching_guards<'a>(&'a self, id: &'a EnvironmentId) -> impl Iterator<Item = &'a ChangeRequest> {
        self.guards_of(&id.project)
            .filter(|request| request.environments.contains(&id.name) && request.has_open_switch_back())
    }

    /// Whether an instance of the environment may get other documents than the stable ones.
    pub fn has_candidates(&self, id: &EnvironmentId) -> bool {
        (self.has_rollouts() && self.rollouts_in(id).next().is_some())
            || self.switching_guards(id).next().is_some()
    }
}
