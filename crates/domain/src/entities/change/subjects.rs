//! The subjects of a command, and whether they have changed since.

use super::target::{ChangeSubject, ChangeTarget};
use crate::entities::policy::PolicyCommand;
use crate::{
    Command, ConfigId, Environment, EnvironmentId, LayerMode, Operation, Permission, ProjectName, Rejection,
    ReviewRefusal, State,
};

impl Command {
    /// The command without the wrapper [`Self::Layered`].
    pub fn unlayered(&self) -> &Self {
        if let Self::Layered { command, .. } = self { command.unlayered() } else { self }
    }

    /// Whether the command writes or deletes documents, so that it can have a rollout.
    pub fn writes_documents(&self) -> bool {
        matches!(self.unlayered(), Self::PutConfig { .. } | Self::DeleteConfig(_) | Self::Transact { .. })
    }

    /// Whether the command can be a change request or an emergency change.
    pub fn is_reviewable(&self) -> bool {
        !self.subjects().is_empty()
    }

    /// The subjects with the permissions that the command needs for them; none unless it is reviewable. The wildcard is
    /// safe: a command that it covers has no way through the gate.
    pub(crate) fn subjects(&self) -> Vec<(ChangeSubject, Permission)> {
        use ChangeSubject as S;
        use Permission as P;
        let put = |mode| if mode == LayerMode::Hide { P::DocumentDelete } else { P::DocumentWrite };

        vec![match self.unlayered() {
            Self::Transact { operations, .. } => {
                let permission = |operation: &Operation| match operation {
                    Operation::Check { .. } => P::DocumentRead,
                    Operation::Put(write) => put(write.mode),
                    Operation::Delete { .. } => P::DocumentDelete,
                };
                return operations
                    .iter()
                    .map(|operation| (S::Config(operation.id().clone()), permission(operation)))
                    .collect();
            }
            Self::PutConfig { write, .. } => (S::Config(write.id.clone()), put(write.mode)),
            Self::DeleteConfig(deletion) => (S::Config(deletion.id.clone()), P::DocumentDelete),
            Self::CreateEnvironment { id } => (S::Environment(id.clone()), P::EnvironmentWrite),
            Self::DefineEnvironment(new) => (S::Environment(new.id.clone()), P::EnvironmentWrite),
            Self::DeleteEnvironment { id } => (S::Environment(id.clone()), P::EnvironmentDelete),
            Self::CreateSchema(new) => (S::Schema(new.id.clone()), P::SchemaWrite),
            Self::UpdateSchema(new) => (S::Schema(new.id.clone()), P::SchemaWrite),
            Self::DeleteSchema { id, .. } => (S::Schema(id.clone()), P::SchemaDelete),
            Self::Policy(PolicyCommand { id, .. }) => (S::Policy(id.clone()), P::PolicyWrite),
            Self::ChangeProject(new) if new.quotas.is_some() => (S::Project(new.name.clone()), P::QuotaWrite),
            Self::ChangeProject(new) => (S::Project(new.name.clone()), P::ProjectWrite),
            Self::DeleteProject { name } => (S::Project(name.clone()), P::ProjectDelete),
            Self::SetPurgePolicy { project, .. } => (S::Project(project.clone()), P::ProjectWrite),
            Self::PurgeDeleted(purge) => (S::Project(purge.project.clone()), P::ProjectWrite),
            _ => return Vec::new(),
        }]
    }
}

impl State {
    /// A number that differs after every change to the subject; 0 if the subject does not exist.
    pub(super) fn subject_version(&self, subject: &ChangeSubject) -> u64 {
        let version = match subject {
            ChangeSubject::Config(id) => self.config(id).map(|config| config.version.0),
            ChangeSubject::Environment(id) => self.environment(id).map(|environment| environment.version.0),
            ChangeSubject::Schema(id) => self.schema(id).map(|schema| schema.latest.0),
            ChangeSubject::Policy(id) => self.policy(id).map(|policy| policy.revision.0),
            ChangeSubject::Project(name) => self.project(name).map(|project| project.revision.0),
        };
        version.unwrap_or(0)
    }

    /// The target, or a layer or an environment near it, if that has changed after the submission.
    pub(super) fn moved(
        &self,
        target: &ChangeTarget,
        request: &super::ChangeRequest,
    ) -> Option<ChangeSubject> {
        let since = request.revision;

        // A new environment above the target matters only by its layers.
        let is_newcomer = |environment: &Environment| {
            let is_target = |below: &EnvironmentId| match &target.subject {
                ChangeSubject::Config(id) => id.environment == below.name,
                ChangeSubject::Environment(id) => id == below,
                ChangeSubject::Schema(_) | ChangeSubject::Policy(_) | ChangeSubject::Project(_) => false,
            };
            request.era().follows_environments()
                && environment.revision > since
                && self.chain(&environment.id).iter().skip(1).any(is_target)
        };
        let is_relinked = |id: &EnvironmentId| {
            self.environment(id)
                .is_none_or(|environment| environment.linked() > since && !is_newcomer(environment))
        };
        // The request was checked on top of its earlier steps, so their writes do not make it stale.
        let is_foreseen = |changed| request.follows.iter().any(|step| step.applied == changed);

        // The target's version is the one after the earlier steps, so it can be compared only once they are applied.
        // Whether a new version concerns a request with edits shows only in the documents.
        let by_version = !request.has_edits();
        if by_version
            && request.awaited().next().is_none()
            && self.subject_version(&target.subject) != target.version
        {
            return Some(target.subject.clone());
        }

        // Even if the target is the same, a change near it can give other documents than the approvers saw.
        match &target.subject {
            ChangeSubject::Config(id) => self.near(&id.environment_id()).into_iter().find_map(|near| {
                let layer = near.config(&id.key);
                let changed = self.layer_changed(&layer);
                if by_version && changed > Some(since) && !is_foreseen(changed) {
                    return Some(ChangeSubject::Config(layer));
                }
                is_relinked(&near).then_some(ChangeSubject::Environment(near))
            }),
            ChangeSubject::Environment(id) if target.is_guarded => {
                let below = target.base.iter().flat_map(|base| self.chain(base));
                let mut tree = self.near(id).into_iter().chain(below);
                tree.find(|near| is_relinked(near) || self.layer_totals(near).changed > since)
                    .map(ChangeSubject::Environment)
            }
            ChangeSubject::Policy(id) => {
                let is_new = self.environment(id).is_none_or(|environment| environment.revision > since);
                is_new.then(|| ChangeSubject::Environment(id.clone()))
            }
            // The author needed no permission for these secrets, and the review of a schema can test guesses.
            ChangeSubject::Schema(id) => {
                let is_new =
                    |layer: &&ConfigId| self.marks(layer).is_some_and(|marks| marks.revision > since);
                self.secrets_checked_by(id).into_iter().find(is_new).cloned().map(ChangeSubject::Config)
            }
            ChangeSubject::Environment(_) | ChangeSubject::Project(_) => None,
        }
    }
}

/// The subjects of a command with the permissions that it needs for them.
pub(super) type Subjects = Vec<(ChangeSubject, Permission)>;

/// The one project of a reviewable command, and its subjects.
pub(super) fn reviewable(command: &Command) -> Result<(ProjectName, Subjects), Rejection> {
    let subjects = command.subjects();
    let project = subjects.first().map(|(first, _)| first.project().clone());
    let project = project.filter(|project| subjects.iter().all(|(subject, _)| subject.project() == project));
    Ok((project.ok_or(ReviewRefusal::NotReviewable)?, subjects))
}
