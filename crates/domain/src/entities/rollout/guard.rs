//! The guard: the time after the last stage in which a failure undoes the change.

use super::commands::with_reason;
use super::events::RolloutStep;
use super::progress::{GuardState, GuardUndo, RolloutGuard};
use crate::entities::rules::Decision;
use crate::{
    AlertKind, Authority, ChangeKind, ChangeRequest, ChangeRequestId, ChangeTarget, Command, Event, Message,
    Operation, Rejection, ReviewRefusal, StageFindings, State, Timestamp,
};

impl ChangeRequest {
    /// The event that starts the guard, if the plan has one.
    pub(crate) fn guard_started(&self, at: Timestamp) -> Option<Event> {
        Some(self.stepped(RolloutStep::GuardStarted { ends_at: self.guard_end(at)? }))
    }

    /// The end of a guard that watches from this time; `None` if the plan has no guard.
    pub(super) fn guard_end(&self, from: Timestamp) -> Option<Timestamp> {
        let seconds = self.plan.as_ref()?.guard_seconds.filter(|seconds| *seconds > 0)?;
        Some(Timestamp(from.0.saturating_add(i64::from(seconds) * 1000)))
    }

    /// The event that ends the guard before its time.
    pub(crate) fn guard_overtaken(&self, cause: &str) -> Event {
        let reason =
            Message::parse(&format!("ended early, because {cause}")).expect("the causes are plain text");
        self.stepped(RolloutStep::GuardEnded { state: GuardState::Passed, reason })
    }

    /// Whether its guard has undone it.
    pub fn is_undone(&self) -> bool {
        self.guard().is_some_and(|guard| guard.state == GuardState::Undone)
    }

    pub(super) fn require_guarded(&self) -> Result<&RolloutGuard, ReviewRefusal> {
        self.guard().filter(|_| self.is_guarded()).ok_or(ReviewRefusal::NotGuarded(self.id.number))
    }
}

impl State {
    /// Checks that the request has changed documents, and that they are still as it left them.
    pub fn require_undoable(&self, request: &ChangeRequest) -> Result<(), ReviewRefusal> {
        let number = request.id.number;
        let applied = request.end.as_ref().filter(|end| end.ending == crate::Ending::Applied);
        let Some(end) = applied.filter(|_| request.changed_layers().next().is_some() && !request.is_undone())
        else {
            return Err(ReviewRefusal::NotUndoable(number));
        };
        let changed = request.changed_layers().find(|id| self.layer_changed(id) > Some(end.revision));
        changed.map_or(Ok(()), |id| Err(ReviewRefusal::ChangedSince { number, id: id.clone() }))
    }
}

impl Decision<'_> {
    /// The events that start the guard of a request that these findings apply. If only a restart can test the change, it
    /// waits from the beginning, so that no alarm undoes what nothing uses yet.
    pub(crate) fn start_guard(&self, request: &ChangeRequest, findings: &StageFindings) -> Vec<Event> {
        let is_read = !findings.skipped_bakes || findings.has_other_readers;
        let Some(started) = request.guard_started(self.proposal.at).filter(|_| is_read) else {
            return Vec::new();
        };

        let mut events = vec![started];
        if findings.at_start.are_all && request.plan.as_ref().is_some_and(|plan| plan.checks.is_empty()) {
            events.extend(self.begin_to_wait(request, findings.at_start.services.clone()));
        }
        events
    }

    pub(super) fn pass_guard(
        &self,
        request: &ChangeRequest,
        findings: &StageFindings,
    ) -> Result<Vec<Event>, Rejection> {
        let ends_at = request.require_guarded()?.ends_at;
        if self.proposal.at < ends_at {
            return Err(ReviewRefusal::Baking(ends_at).into());
        }
        Ok(self.guard_passed(request, findings))
    }

    pub(super) fn guard_passed(&self, request: &ChangeRequest, findings: &StageFindings) -> Vec<Event> {
        // Under other policies the manual promises `passed`, so there only the findings say that it is untested.
        let is_untested =
            findings.untested_guard.is_some() && self.state.is_automatic(request, self.proposal.at);
        let state = if is_untested { GuardState::Untested } else { GuardState::Passed };
        let mut events = ended(request, state, &Message::default(), findings);

        if let Some(untested) = findings.untested_guard.filter(|untested| untested.was_busy) {
            let message = format!(
                "the readers of change request {} had work before it, but its guard is untested: {}",
                request.id.number,
                untested.reason()
            );
            self.alert_about(request, AlertKind::UntestedGuard, message, &mut events);
        }
        events
    }

    pub(super) fn fail_guard(
        &self,
        request: &ChangeRequest,
        reason: &Message,
        findings: &StageFindings,
    ) -> Result<Vec<Event>, Rejection> {
        request.require_guarded()?;
        let mut events = ended(request, GuardState::Failed, reason, findings);
        let message = format!("change request {} failed, and is still in force", request.id.number);
        self.alert_about(request, AlertKind::UndoFailed, with_reason(message, reason), &mut events);
        Ok(events)
    }

    /// Undoes a request during its guard. `command` has the earlier documents, because `decide` cannot read the
    /// archive.
    pub(crate) fn undo(&self, undo: &GuardUndo, command: &Command) -> Result<Vec<Event>, Rejection> {
        let who = self.proposal.principal();
        let request = self.state.visible_change(who, &undo.id, self.proposal.at)?;
        self.state.may_stop(who, request, self.proposal.at)?;
        request.require_guarded()?;

        // An undo needs no right to write, and passes every policy. So it must restore exactly the targets of the
        // request, in their order. Only flags may follow them.
        let operations = command.properties().operations;
        let targets = || request.targets.iter().filter(|target| target.is_guarded);
        // A flag may have begun to use a segment of the request since then.
        let follows_segment = |operation: &Operation| {
            self.state.has_segments(&undo.id.project)
                && self.state.has_built_in(operation.id(), crate::FLAG_SCHEMA)
                && matches!(operation, Operation::Put(write) if write.sealing.unsealed.is_empty())
        };
        let only_flags_follow =
            || operations.get(targets().count()..).is_some_and(|rest| rest.iter().all(follows_segment));
        let restores_targets =
            || operations.iter().zip(targets()).all(|(operation, target)| restores(operation, target));
        if operations.is_empty() || !only_flags_follow() || !restores_targets() {
            return Err(ReviewRefusal::DigestMismatch(undo.id.number).into());
        }

        let mut events = Decision { authority: Authority::Granted, ..*self }.events(command)?;
        if request.era().guards_beside_rollouts() {
            let reason = format!("it builds on change request {}, which was undone", undo.id.number);
            let reason = Message::parse(&reason).expect("the reason is plain text");
            for later in self.state.overlapped(&undo.id.project, &events) {
                self.abort(later, reason.clone(), &mut events);
            }
        }

        events.extend(self.wait_again_after(request));

        let message = format!("change request {} was undone", undo.id.number);
        self.alert_about(request, AlertKind::ChangeUndone, with_reason(message, &undo.reason), &mut events);
        // The end of the guard comes last: that is how `undone` recognises an undo for the gate and the locks.
        events.extend(ended(request, GuardState::Undone, &undo.reason, &undo.findings));
        Ok(events)
    }
}

/// The request that these events, as a command decided them, undo during its guard.
pub(crate) fn undone(events: &[Event]) -> Option<&ChangeRequestId> {
    let is_receipt = |event: &&Event| matches!(event, Event::ReceiptStored(_) | Event::ReceiptExpired { .. });
    let Event::Rollout(last) = events.iter().rfind(|event| !is_receipt(event))? else { return None };
    matches!(last.step, RolloutStep::GuardEnded { state: GuardState::Undone, .. }).then_some(&last.label.id)
}

fn ended(
    request: &ChangeRequest,
    state: GuardState,
    reason: &Message,
    findings: &StageFindings,
) -> Vec<Event> {
    vec![
        request.stepped(RolloutStep::Found(findings.clone())),
        request.stepped(RolloutStep::GuardEnded { state, reason: reason.clone() }),
    ]
}

/// Whether the operation returns the target to its version at the submission, and unseals nothing.
fn restores(operation: &Operation, target: &ChangeTarget) -> bool {
    let version = match operation {
        Operation::Put(write) if write.sealing.unsealed.is_empty() => match write.kind {
            ChangeKind::Rollback { from } | ChangeKind::Undelete { from } => from.0,
            _ => return false,
        },
        Operation::Delete { .. } => 0,
        Operation::Put(_) | Operation::Check { .. } => return false,
    };
    target.layer() == Some(operation.id()) && target.version == version
}
