//! The guard of a direct write that only clients without reports read. A guard is a part of a request, so the write gets
//! one that is applied already.

use super::subjects::reviewable;
use super::{ChangeBody, ChangeEnd, ChangeEvent, ChangeRequest, Ending, Submission, intent};
use crate::entities::rules::Decision;
use crate::limits::GUARDED_WRITES_PER_PROJECT_MAX;
use crate::{ChangeDirection, Command, EditTerms, Event, Message, RequestTerms, RolloutStep, StageFindings};

impl Decision<'_> {
    /// The events that follow those of the write. The write is made all the same, so there are none if its policies have no
    /// guard, or the project has no room for one.
    pub(super) fn guard_of_write(&self, command: &Command, written: &[Event]) -> Option<Vec<Event>> {
        let (project, subjects) = reviewable(command).ok()?;
        if self.state.guards_of(&project).filter(|other| other.is_watched()).count()
            >= GUARDED_WRITES_PER_PROJECT_MAX
        {
            return None;
        }

        let message = match command.unlayered() {
            Command::PutConfig { message, .. } | Command::Transact { message, .. } => message.clone(),
            _ => Message::default(),
        };
        let edit = Some(EditTerms::default());
        let terms = RequestTerms { direction: ChangeDirection::Forward, edit, ..RequestTerms::default() };
        let submission = Submission::new(command.clone(), message, terms, None);
        let targets = self.targets_of(&submission, subjects, written);
        let plan = self.plan_of(&submission, &project, &targets).ok()??.plan;

        let (at, by) = (self.proposal.at, self.proposal.actor.clone());
        let revision = self.state.revision().next();
        let mut request = ChangeRequest {
            is_by_writer: true,
            end: Some(ChangeEnd { ending: Ending::Applied, reason: Message::default(), by, at, revision }),
            ..self.new_request(&submission, &project, targets, Some(plan))
        };
        request.digest = intent::digest(command, &request);
        request.changed_layers().next()?;

        let findings =
            StageFindings { skipped_bakes: true, has_other_readers: true, ..StageFindings::default() };
        let guard = [request.stepped(RolloutStep::Found(findings)), request.guard_started(at)?];
        let removed = self.make_room(&project, 1, request.bytes(), None).ok()?;
        let body = Box::new(ChangeBody { id: request.id.body(), command: command.unlayered().clone() });
        let submitted = Event::Change(ChangeEvent::Submitted { request: Box::new(request), body });
        Some([submitted].into_iter().chain(guard).chain(removed).collect())
    }
}
