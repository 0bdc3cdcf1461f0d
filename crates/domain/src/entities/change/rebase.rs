//! The two verdicts on a request whose configs have changed: its command is replaced by the merge with the present
//! documents, or it is stale.
//!
//! `decide` cannot repeat the merge, so only the system may send it. It must name the approved digest, and its command
//! passes every check of a new one. The gate judges the new targets when the request is applied.

use super::edit::{OvertakingChange, RebaseMark};
use super::subjects::reviewable;
use super::target::ChangeTarget;
use super::{ChangeBody, ChangeEvent, ChangeRequest, Ending, RequestTerms, Submission, intent};
use crate::entities::rules::Decision;
use crate::{
    Authority, ChangeRequestId, ChangeSubject, Command, Digest, Event, Message, Rejection, ReviewRefusal,
    Revision, State, Timestamp,
};
use serde::{Deserialize, Serialize};

/// The command of a request, merged with the present documents.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RequestRebase {
    pub id: ChangeRequestId,
    /// The digest that its approvals name.
    pub digest: Digest,
    /// The revision at which the documents were read.
    pub read: Revision,
    pub command: Box<Command>,
    /// For the end of a temporary change: whether it yields a document that has never run.
    pub needs_stages: bool,
}

impl State {
    /// Whether a layer of the request, or one near it, is no longer what its stored command was made for.
    pub fn needs_rebase(&self, request: &ChangeRequest) -> bool {
        let rebase = request.edit.as_ref().and_then(|edit| edit.rebase);
        let has_other_version =
            |target: &ChangeTarget| self.subject_version(&target.subject) != target.version;
        request.has_edits()
            && ((request.ends().is_some() && rebase.is_none())
                || request.targets.iter().any(has_other_version)
                || self.has_changed_near(request, rebase.map_or(request.revision, |rebase| rebase.revision)))
    }

    fn has_changed_near(&self, request: &ChangeRequest, since: Revision) -> bool {
        let near = self.layers_near(request.targets.iter().filter_map(ChangeTarget::layer));
        near.iter().any(|layer| self.layer_changed(layer) > Some(since))
    }

    /// The events that make a request stale. One that nobody was asked to review is withdrawn too: its author has only
    /// asked for a change, and would not come back to close it.
    pub(super) fn overtake(
        &self,
        request: &ChangeRequest,
        by: OvertakingChange,
        at: Timestamp,
    ) -> Vec<Event> {
        let is_unreviewed = request.starts_by_itself()
            && request.window.not_before.is_none()
            && request.approvals.is_empty()
            && self.impact_of_change(request, at).approvals_needed == 0;
        let overtaken = Event::Change(ChangeEvent::Overtaken { label: request.label(), by: Box::new(by) });
        [overtaken].into_iter().chain(is_unreviewed.then(|| request.withdrawn("it is stale"))).collect()
    }
}

impl Decision<'_> {
    pub(super) fn rebase(&self, rebase: &RequestRebase) -> Result<Vec<Event>, Rejection> {
        let RequestRebase { id, command, .. } = rebase;
        let state = self.state;
        let old = self.waiting_request(id)?;
        if !old.has_edits() || rebase.digest != old.digest {
            return Err(ReviewRefusal::DigestMismatch(id.number).into());
        }
        if state.has_changed_near(old, rebase.read) {
            return Err(ReviewRefusal::RebaseOutdated.into());
        }

        // Beside its own targets, it may only refresh the copies of segments in flags.
        let (_, subjects) = reviewable(command)?;
        let is_allowed = |subject: &ChangeSubject| {
            old.targets.iter().any(|target| target.subject == *subject)
                || matches!(subject, ChangeSubject::Config(layer) if layer.project == id.project && state.has_segments(&id.project))
        };
        if !subjects.iter().all(|(subject, _)| is_allowed(subject)) {
            return Err(ReviewRefusal::DigestMismatch(id.number).into());
        }

        let planned = Decision { authority: Authority::Granted, ..*self }.events(command)?;
        let submission = Submission::new(Command::clone(command), old.message.clone(), old.terms(), None);
        let targets = self.targets_of(&submission, subjects, &planned);
        let mut new = ChangeRequest {
            environments: state.reach_of_targets(&targets).into_iter().map(|id| id.name).collect(),
            body_bytes: super::submit::body_bytes(command, old.plan.as_deref(), targets.len()),
            targets,
            ..old.clone()
        };
        if new.environments.is_empty() {
            new.environments.clone_from(&old.environments);
        }
        if old.ends().is_some() {
            let terms = RequestTerms { plan: None, ..old.terms() };
            let unplanned = Submission::new(Command::clone(command), Message::default(), terms, None);
            let plan = rebase.needs_stages.then(|| self.plan_of(&unplanned, &id.project, &new.targets));
            new.plan = plan.transpose()?.flatten().map(|settled| Box::new(settled.plan));
        }

        let mark = RebaseMark { revision: state.revision().next(), digest: intent::digest(command, &new) };
        new.edit.get_or_insert_default().rebase = Some(mark);
        let body = ChangeBody { id: id.body(), command: command.unlayered().clone() };
        Ok(vec![Event::Change(ChangeEvent::Rebased { request: Box::new(new), body: Box::new(body) })])
    }

    /// Records that a request is stale, or without `overtaken` withdraws one that was refused in its turn.
    pub(super) fn stop_request(
        &self,
        id: &ChangeRequestId,
        overtaken: Option<&OvertakingChange>,
        reason: &Message,
    ) -> Result<Vec<Event>, Rejection> {
        let request = self.waiting_request(id)?;
        // The end of a temporary change stays for as long as one of its environments does.
        let has_environment =
            |layer: &crate::ConfigId| self.state.environment(&layer.environment_id()).is_some();
        if request.ends().is_some() && (overtaken.is_some() || request.layers().any(has_environment)) {
            return Err(ReviewRefusal::TemporaryEnd(id.number).into());
        }
        Ok(match overtaken {
            Some(by) => self.state.overtake(request, by.clone(), self.proposal.at),
            None => vec![request.closed(Ending::Withdrawn, reason.clone())],
        })
    }

    /// A request that has neither started nor become stale, for a command of the system.
    fn waiting_request(&self, id: &ChangeRequestId) -> Result<&ChangeRequest, Rejection> {
        self.require_system()?;
        let request = self.state.change(id).ok_or(ReviewRefusal::NoChange(id.number))?;
        request.require_open(self.proposal.at)?;
        if request.is_rolling() {
            return Err(ReviewRefusal::RolloutInProgress(id.number).into());
        }
        if self.state.is_stale(request) {
            return Err(ReviewRefusal::Stale(id.number).into());
        }
        Ok(request)
    }
}
