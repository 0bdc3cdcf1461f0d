//! Several scheduled requests for one config. Each is a step: it is judged on the state that the earlier steps will
//! leave, waits for them, and is stale if one of them cannot happen.

use super::edit::RequestStart;
use super::queue::QueueSelection;
use super::target::{ChangeTarget, EarlierStep, ScheduledVersion};
use super::{ChangeDirection, ChangeRequest, ChangeWindow, RequestTerms, Submission};
use crate::limits::EARLIER_TARGETS_MAX;
use crate::{
    ChangeRequestId, ChangeSubject, Command, Commit, ConfigId, ConfigTombstone, Content, Event, Message,
    NewConfigVersion, ProjectName, Proposal, Provenance, Rejection, RequestId, ReviewRefusal, Revision,
    State, Version,
};
use std::collections::{BTreeMap, BTreeSet};

impl ScheduledVersion {
    pub(super) fn of(event: &Event) -> Option<(ChangeSubject, Self)> {
        let message = Message::default();
        let (id, version) = if let Event::ConfigPut(new) = event {
            let content = Content::empty().with_secrets(new.content.secrets().to_vec());
            (&new.id, Self::Put(Box::new(NewConfigVersion { content, message, ..new.clone() })))
        } else if let Event::ConfigDeleted(gone) = event {
            (&gone.id, Self::Deleted(Box::new(ConfigTombstone { message, ..gone.clone() })))
        } else {
            return None;
        };
        Some((ChangeSubject::Config(id.clone()), version))
    }
}

impl Command {
    /// The layers that the command writes, deletes or checks.
    pub fn layers(&self) -> Vec<&ConfigId> {
        match self.unlayered() {
            Self::PutConfig { write, .. } => vec![&write.id],
            Self::DeleteConfig(deletion) => vec![&deletion.id],
            other => other.properties().operations.iter().map(crate::Operation::id).collect(),
        }
    }
}

impl Submission {
    pub(super) fn is_step(&self) -> bool {
        self.era().takes_steps() && self.window.not_before.is_some() && self.command.writes_documents()
    }

    pub(super) fn start(&self) -> RequestStart {
        self.edit.as_ref().map_or_default(|terms| terms.start)
    }

    fn builds_on_queue(&self) -> bool {
        self.edit.as_ref().is_some_and(|terms| terms.has_edits)
            && builds_on_queue(self.start(), self.window, self.direction.unwrap_or_default())
    }
}

impl RequestTerms {
    /// Whether a request with these terms is built on the rolling and the queued requests of its keys. A rollback is not:
    /// it returns to documents of the history.
    pub fn builds_on_queue(&self) -> bool {
        builds_on_queue(self.start, self.window, self.direction)
    }
}

fn builds_on_queue(start: RequestStart, window: ChangeWindow, direction: ChangeDirection) -> bool {
    start != RequestStart::Manual && window.not_before.is_none() && direction == ChangeDirection::Forward
}

impl ChangeRequest {
    /// The earlier steps that are not applied, in their order.
    pub fn awaited(&self) -> impl Iterator<Item = u64> {
        self.follows.iter().filter(|step| step.applied.is_none()).map(|step| step.number)
    }

    /// Whether it is a step with a target among these layers.
    fn is_step_on(&self, near: &BTreeSet<ConfigId>) -> bool {
        self.era().takes_steps()
            && self.window.not_before.is_some()
            && self.ends().is_none()
            && self.targets.iter().filter_map(ChangeTarget::layer).any(|layer| near.contains(layer))
    }
}

impl State {
    /// The scheduled requests of a project that have not ended, the oldest first.
    pub fn scheduled(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.open_changes_of(project).filter(|request| request.window.not_before.is_some())
    }

    /// The layers with the same keys in these environments, and in those above and below.
    pub fn layers_near<'a>(&self, layers: impl IntoIterator<Item = &'a ConfigId>) -> BTreeSet<ConfigId> {
        let near = |id: &'a ConfigId| {
            self.near(&id.environment_id()).into_iter().map(|environment| environment.config(&id.key))
        };
        layers.into_iter().flat_map(near).collect()
    }

    /// The steps on these layers that can still happen once the request `replaces` is withdrawn, in their order.
    pub fn steps_on(&self, near: &BTreeSet<ConfigId>, replaces: Option<u64>) -> Vec<&ChangeRequest> {
        let stays = |request: &ChangeRequest| {
            request.awaited().chain([request.id.number]).all(|number| Some(number) != replaces)
        };
        let scheduled = near.first().into_iter().flat_map(|id| self.scheduled(&id.project));
        scheduled
            .filter(|request| request.is_step_on(near) && stays(request) && !self.is_stale(request))
            .collect()
    }

    /// Whether one of these layers has changed after the revision, or a step or a request of the queue on them was submitted
    /// or has ended.
    pub fn is_rescheduled(&self, near: &BTreeSet<ConfigId>, since: Revision) -> bool {
        let is_newer = |request: &ChangeRequest| {
            request.end.as_ref().map_or(request.revision, |end| end.revision) > since
        };
        let mut requests = near.first().into_iter().flat_map(|id| self.changes(&id.project));
        let is_of_queue = |request: &ChangeRequest| {
            request.has_edits()
                && request.starts_by_itself()
                && request.ends().is_none()
                && request.touches(near)
        };
        requests.any(|request| is_newer(request) && (request.is_step_on(near) || is_of_queue(request)))
            || near.iter().any(|layer| self.layer_changed(layer) > Some(since))
    }

    /// Makes the versions that a step will give to these layers. Only for a copy of the state. They get the revision of
    /// the submission, so that entity tags and seal stamps do not depend on when the copy is made.
    pub fn anticipate(
        &mut self,
        step: &ChangeRequest,
        near: &BTreeSet<ConfigId>,
        documents: &BTreeMap<ConfigId, Content>,
    ) -> Commit {
        // A request with edits outlasts other versions of its layers.
        let next = |id: &ConfigId, foreseen: Version| {
            let last =
                self.config(id).map(|layer| layer.version).or_else(|| Some(self.retired_config(id)?.version));
            if step.has_edits() {
                last.map_or(foreseen, |last| Version(self.next_number(last.0)))
            } else {
                foreseen
            }
        };
        let event = |version: &ScheduledVersion| match version.clone() {
            ScheduledVersion::Put(new) => {
                let content = documents.get(&new.id).unwrap_or(&new.content).clone();
                Event::ConfigPut(NewConfigVersion { content, version: next(&new.id, new.version), ..*new })
            }
            ScheduledVersion::Deleted(gone) => {
                Event::ConfigDeleted(ConfigTombstone { version: next(&gone.id, gone.version), ..*gone })
            }
        };

        let targets = step.targets.iter().filter(|target| target.layer().is_some_and(|id| near.contains(id)));
        let commit = Commit {
            revision: step.revision,
            at: step.created_at,
            actor: step.author.clone(),
            request_id: RequestId::parse("schedule").expect("a word is an id"),
            provenance: Provenance::default(),
            events: targets.filter_map(|target| target.scheduled.as_ref()).map(event).collect(),
            rules: self.rules(),
            touched: Vec::new(),
        };

        for event in &commit.events {
            event.rules(|rules| rules.evolve(self, &commit));
        }
        commit
    }

    /// The state that a new request will meet, and the steps that lead to it, with those that they await.
    pub(crate) fn before_step(&self, submission: &Submission) -> Result<(Self, Vec<EarlierStep>), Rejection> {
        let layers = if submission.is_step() { submission.command.layers() } else { Vec::new() };
        let mut ahead = self.clone();
        let Some(&first) = layers.first() else { return Ok((ahead, Vec::new())) };

        // The proposer has validated the command on top of the earlier steps, so they are inputs of its check.
        let near = self.layers_near(layers);
        if let Command::Layered { checked, .. } = &*submission.command
            && self.is_rescheduled(&near, *checked)
        {
            return Err(Rejection::LayersChanged(first.clone()));
        }

        // Steps are submitted in the order of their times. A later step was checked without this one before it.
        let steps = self.steps_on(&near, submission.replaces);
        if let Some(later) = steps.iter().find(|step| step.window.not_before > submission.window.not_before) {
            let start = later.window.not_before.unwrap_or_default();
            return Err(ReviewRefusal::LaterStep { number: later.id.number, start }.into());
        }

        let numbers: BTreeSet<u64> =
            steps.iter().flat_map(|step| step.awaited().chain([step.id.number])).collect();
        let earlier = self.scheduled(&first.project).filter(|step| numbers.contains(&step.id.number));
        if earlier.map(|step| step.targets.len()).sum::<usize>() > EARLIER_TARGETS_MAX {
            return Err(ReviewRefusal::LongSchedule.into());
        }

        for step in steps {
            ahead.anticipate(step, &near, &BTreeMap::new());
        }
        Ok((ahead, numbers.into_iter().map(|number| EarlierStep { number, applied: None }).collect()))
    }

    /// The state that a new request of the queue will meet, and the requests that lead to it.
    pub(crate) fn behind_queue(
        mut self,
        submission: &Submission,
        proposal: &Proposal<Command>,
    ) -> Result<(Self, Vec<EarlierStep>), Rejection> {
        let layers = if submission.builds_on_queue() { submission.command.layers() } else { Vec::new() };
        let Some(&first) = layers.first() else { return Ok((self, Vec::new())) };

        let near = self.layers_near(layers.iter().copied());
        if let Command::Layered { checked, .. } = &*submission.command
            && self.is_rescheduled(&near, *checked)
        {
            return Err(Rejection::LayersChanged(first.clone()));
        }

        let is_from_folder = submission.edit.as_ref().is_some_and(|terms| !terms.files.is_empty());
        let selection = QueueSelection {
            who: proposal.principal(),
            near: &near,
            replaces: submission.replaces,
            of_folder: if is_from_folder { &layers } else { &[] },
        };
        let earlier: Vec<_> = self.queue_before(selection, proposal.at).into_iter().cloned().collect();
        for request in &earlier {
            self.anticipate(request, &near, &BTreeMap::new());
        }
        let steps = earlier.iter().map(|request| EarlierStep { number: request.id.number, applied: None });
        Ok((self, steps.collect()))
    }

    /// The first awaited step that has ended or is stale.
    pub fn lost_step(&self, request: &ChangeRequest) -> Option<u64> {
        request.awaited().find(|&number| {
            self.change(&ChangeRequestId { project: request.id.project.clone(), number }).is_none_or(|step| {
                step.end.is_some() || (step.rollout.is_none() && self.stale_cause(step).is_some())
            })
        })
    }

    /// Tells the requests that await a request, or build on it, that it is applied.
    pub(super) fn pass_step(&mut self, id: &ChangeRequestId, revision: Revision) {
        let is_it = |step: &EarlierStep| step.number == id.number && step.applied.is_none();
        let later = self.open_changes_of(&id.project).filter(|request| request.predecessors().any(is_it));
        for later in later.map(|request| request.id.clone()).collect::<Vec<_>>() {
            self.edit_change(&later, |request| {
                let built_on = request.edit.iter_mut().flat_map(|edit| &mut edit.builds_on);
                for step in request.follows.iter_mut().chain(built_on).filter(|step| step.number == id.number)
                {
                    step.applied = Some(revision);
                }
            });
        }
    }
}
