//! The commands of change requests, and how a request is applied or ended.

use super::subjects::reviewable;
use super::{ChangeEvent, ChangeLabel, ChangeRequest, Ending, ReviewOutcome, Submission, intent};
use crate::entities::rules::{Decision, EntityCommand};
use crate::limits::CHANGE_RETENTION_MS;
use crate::planted::planted;
use crate::upgrade::era::Era;
use crate::{
    Actor, Alert, AlertCause, AlertKind, AlertState, Authority, ChangeRequestId, ChangeSubject, Command,
    CommandProperties, CommandWeight, CommentText, Digest, EnvironmentId, EnvironmentName, Event, Message,
    Permission, ProjectName, Reason, Rejection, Resource, ReviewRefusal, State, Timestamp, UserId,
    UserRights,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeCommand {
    /// Stores a command that the state would accept now, were it not for policies.
    Submit(Submission),
    Approve {
        id: ChangeRequestId,
        digest: Digest,
    },
    Comment {
        id: ChangeRequestId,
        text: CommentText,
    },
    /// Applies a request, or starts its rollout. `command` is its command, checked again: `decide` cannot read the archive.
    Apply {
        id: ChangeRequestId,
        command: Box<Command>,
    },
    /// Applies a request after the last stage of its rollout. `after` is the revision of the last step. System actor only.
    Finish {
        id: ChangeRequestId,
        after: crate::Revision,
        command: Box<Command>,
        /// What the rollout has shown, and what it has not. `None` before format version 5.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        findings: Option<Box<crate::StageFindings>>,
    },
    /// `command` is a transaction that writes the earlier versions of the changed layers.
    Undo {
        undo: Box<crate::GuardUndo>,
        command: Box<Command>,
    },
    Reject {
        id: ChangeRequestId,
        reason: Message,
    },
    Withdraw {
        id: ChangeRequestId,
        reason: Message,
    },
    /// Applies a command in spite of approvals and freezes, and opens an alert.
    Emergency {
        reason: Reason,
        command: Box<Command>,
    },
    /// Applies a kill or a rollback without the stages of automatic policies, and aborts the rollouts that lock it.
    Exempt {
        exemption: crate::StageExemption,
        command: Box<Command>,
    },
    /// Records the expiries in a project, and removes the requests that ended long ago. System actor only.
    Tidy {
        project: ProjectName,
    },
    /// Withdraws the requests and approvals, and revokes the assistants' keys, for which the user no longer has the
    /// rights. System actor only.
    Reassess {
        project: ProjectName,
        user: UserId,
        rights: UserRights,
    },
    /// Opens the alert about a scheduled request that is stale or refused. System actor only.
    ReportMissed {
        id: ChangeRequestId,
        reason: Message,
    },
    /// Lets a request start by itself, or ends a temporary change early.
    Enqueue {
        id: ChangeRequestId,
    },
    /// Replaces the command of a request by its merge with the present documents. System actor only.
    Rebase(crate::RequestRebase),
    /// Records that a request is stale. Without `overtaken`, withdraws one that was refused in its turn. System actor
    /// only.
    Stop {
        id: ChangeRequestId,
        overtaken: Option<Box<crate::OvertakingChange>>,
        reason: Message,
    },
    /// Applies a command that writes documents, on any route, together with its consequences.
    WithConsequences {
        consequences: Box<crate::WriteConsequences>,
        command: Box<Command>,
    },
}

/// How the leader ends a rollout.
#[derive(Clone, Copy)]
struct RolloutFinish<'a> {
    /// The revision of the last step.
    after: crate::Revision,
    findings: &'a crate::StageFindings,
}

impl<'a> EntityCommand<'a> for &'a ChangeCommand {
    fn properties(&self) -> CommandProperties<'a> {
        // A wrapper has the properties of its command, so the limits on size and disk space still apply to it.
        let (project, weight) = match *self {
            ChangeCommand::Submit(submission) => {
                let inner = submission.command.properties();
                // The command is stored in the archive, so even a request to delete something needs space.
                let weight = CommandWeight::Grows { content_bytes: inner.content_bytes() };
                let format_version = inner.format_version.max(submission.format_version());
                return CommandProperties { weight, format_version, ..inner };
            }
            ChangeCommand::Rebase(rebase) => {
                return CommandProperties {
                    format_version: Era::EDITS_VERSION,
                    ..rebase.command.properties()
                };
            }
            ChangeCommand::WithConsequences { consequences, command } => {
                let inner = command.properties();
                let weight = consequences.end.as_ref().map_or(inner.weight, |end| CommandWeight::Grows {
                    content_bytes: inner.content_bytes() + end.command.properties().content_bytes(),
                });
                return CommandProperties { weight, format_version: Era::EDITS_VERSION, ..inner };
            }
            ChangeCommand::Enqueue { id } | ChangeCommand::Stop { id, .. } => {
                let steady = CommandProperties::new(Some(&id.project), CommandWeight::Steady);
                return CommandProperties { format_version: Era::EDITS_VERSION, ..steady };
            }
            ChangeCommand::Apply { command, .. }
            | ChangeCommand::Finish { command, .. }
            | ChangeCommand::Undo { command, .. }
            | ChangeCommand::Emergency { command, .. }
            | ChangeCommand::Exempt { command, .. } => return command.properties(),
            ChangeCommand::Approve { id, .. } => (&id.project, CommandWeight::Steady),
            ChangeCommand::Comment { id, .. } => (&id.project, CommandWeight::Grows { content_bytes: 0 }),
            ChangeCommand::Reject { id, .. }
            | ChangeCommand::Withdraw { id, .. }
            | ChangeCommand::ReportMissed { id, .. } => (&id.project, CommandWeight::Upkeep),
            ChangeCommand::Tidy { project } | ChangeCommand::Reassess { project, .. } => {
                (project, CommandWeight::Upkeep)
            }
        };
        CommandProperties::new(Some(project), weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        let who = decision.proposal.principal();
        let at = decision.proposal.at;

        match *self {
            ChangeCommand::Submit(submission) => decision.submit(submission),
            ChangeCommand::Approve { id, digest } => decision.approve(id, *digest),
            ChangeCommand::Comment { id, text } => decision.comment(id, text),
            ChangeCommand::Apply { id, command } => decision.apply_change(id, command, None),
            ChangeCommand::Finish { id, after, command, findings } => {
                let nothing = crate::StageFindings::default();
                let finish =
                    RolloutFinish { after: *after, findings: findings.as_deref().unwrap_or(&nothing) };
                let mut events = decision.apply_change(id, command, Some(finish))?;
                let request = state.visible_change(who, id, at)?;
                if let Some(findings) = findings.as_deref().cloned() {
                    // The outcome of the review stays the last event.
                    events.insert(events.len() - 1, request.stepped(crate::RolloutStep::Found(findings)));
                }
                Ok(events)
            }
            ChangeCommand::Undo { undo, command } => decision.undo(undo, command),
            ChangeCommand::Reject { id, reason } => {
                let request = state.visible_change(who, id, at)?;
                state.may_reject(who, request, at)?;
                if request.ends().is_some() {
                    return Err(ReviewRefusal::TemporaryEnd(id.number).into());
                }
                Ok(vec![request.require_open(at)?.closed(Ending::Rejected, reason.clone())])
            }
            ChangeCommand::Withdraw { id, reason } => {
                let request = decision.own_change(id)?;
                Ok(vec![request.require_open(at)?.closed(Ending::Withdrawn, reason.clone())])
            }
            ChangeCommand::Emergency { reason, command } => decision.emergency(reason, command),
            ChangeCommand::Exempt { exemption, command } => decision.exempt(*exemption, command),
            ChangeCommand::ReportMissed { id, reason } => decision.report_missed(id, reason),
            ChangeCommand::Enqueue { id } => decision.enqueue(id),
            ChangeCommand::Rebase(rebase) => decision.rebase(rebase),
            ChangeCommand::Stop { id, overtaken, reason } => {
                decision.stop_request(id, overtaken.as_deref(), reason)
            }
            ChangeCommand::WithConsequences { consequences, command } => {
                decision.with_consequences(consequences, command)
            }
            ChangeCommand::Tidy { project } => {
                decision.require_system().map(|()| state.expiry_events(project, at))
            }
            ChangeCommand::Reassess { project, user, rights } => {
                decision.require_system().map(|()| state.reassessment(project, user, rights, at))
            }
        }
    }
}

impl Decision<'_> {
    /// A request of the actor.
    pub(super) fn own_change(&self, id: &ChangeRequestId) -> Result<&ChangeRequest, Rejection> {
        let request = self.state.visible_change(self.proposal.principal(), id, self.proposal.at)?;
        if request.author == self.proposal.actor {
            Ok(request)
        } else if request.ends().is_some() {
            Err(ReviewRefusal::TemporaryEnd(id.number).into())
        } else {
            Err(ReviewRefusal::NotAuthor(id.number).into())
        }
    }

    /// Applies a request, or starts its rollout if it has a plan. With `finish`, it ends that rollout. Approvals and
    /// freezes are left to the gate, which uses the policies of this moment.
    fn apply_change(
        &self,
        id: &ChangeRequestId,
        command: &Command,
        finish: Option<RolloutFinish<'_>>,
    ) -> Result<Vec<Event>, Rejection> {
        let who = self.proposal.principal();
        let at = self.proposal.at;
        let request = self.state.visible_change(who, id, at)?;
        self.state.may_apply(who, request, at)?;
        let is_again = request.ending_at(at) == Some(Ending::Applied) && planted!(ApplyRequestTwice);
        if !is_again {
            self.state.require_applicable(request, at)?;
        }

        // Once a rollout has started, only the system can apply the request, and only if no stage is left to test it.
        if let Some(RolloutFinish { after, .. }) = finish.filter(|finish| finish.findings.skipped_bakes) {
            self.require_system()?;
            self.state.require_skippable(request, after, at)?;
        } else if let Some(RolloutFinish { after, findings }) = finish {
            self.require_system()?;
            request.require_stage_ended(after, at, findings.at_start.are_all)?;
            let has_more_stages = request
                .require_rolling(at)
                .is_ok_and(|(plan, rollout)| rollout.stages.len() < plan.stages.len());
            if has_more_stages {
                return Err(ReviewRefusal::StepOutdated.into());
            }
        } else if request.is_rolling() {
            return Err(ReviewRefusal::RolloutInProgress(id.number).into());
        } else if request.edit.is_some() && !is_again {
            // Locks and the number of rollouts have refusals of their own.
            if let Some(crate::QueueWait::Turn(earlier)) = self.state.queue_wait(request, at) {
                return Err(ReviewRefusal::Queued(earlier).into());
            }
            if self.state.needs_rebase(request) {
                return Err(ReviewRefusal::RebaseOutdated.into());
            }
        }

        // The proposer has read the command from the archive. It is decided without any check of permissions, so the
        // digest must prove that it is the command that was submitted and approved.
        if intent::digest(command, request) != request.command_digest() {
            return Err(ReviewRefusal::DigestMismatch(id.number).into());
        }
        let mut events = Decision { authority: Authority::Granted, ..*self }.events(command)?;

        // The start of a rollout does not commit these events: the stable configs stay until the last stage ends.
        if request.starts_rollout() {
            return self.start_rollout(request, &events);
        }

        // A request that is not stale has the layers on which its exemption was granted.
        if let Some(kind) = request.exemption {
            self.abort_for_exemption(kind, &id.project, &mut events);
        }

        if let Some(finish) = finish {
            events.extend(self.start_guard(request, finish.findings));
        }

        // The review outcome comes last, where the gate looks for it.
        let approvers = request.approvals.iter().map(|approval| approval.user.clone()).collect();
        let review_outcome = ReviewOutcome::Request {
            number: id.number,
            author: request.author.clone(),
            approvers,
            assistant: request.assistant.clone(),
        };
        events.push(Event::Change(ChangeEvent::Passed { label: request.label(), review_outcome }));
        Ok(events)
    }

    /// The users who may not acknowledge the alert about an emergency change: those who made it, even with an API key.
    /// A policy that suits one person excludes nobody.
    fn excluded_from_emergency_alert(
        &self,
        project: &ProjectName,
        environment: Option<&EnvironmentName>,
    ) -> BTreeSet<UserId> {
        let actor = &self.proposal.actor;
        let id = environment.map(|name| EnvironmentId { project: project.clone(), name: name.clone() });
        let policy = id.and_then(|id| self.state.policy(&id));

        // The new cause replaces that of the actor's open alert. That alert may be about the very emergency change that
        // removed the approvals, so it must keep waiting for another user.
        let awaits_other_user = |alert: &Alert| {
            alert.state == AlertState::Open
                && alert.actor == *actor
                && alert.cause.environment.as_ref() == environment
                && !alert.cause.excluded.is_empty()
        };
        let is_alone = policy.is_some_and(|policy| policy.rules.suits_one_person())
            && !self.state.alerts(project).any(awaits_other_user);
        if is_alone { BTreeSet::new() } else { self.state.users_behind(actor) }
    }

    /// Applies a command in spite of policies and locks. Opens alerts, and aborts the rollouts that it overlaps.
    fn emergency(&self, reason: &Reason, command: &Command) -> Result<Vec<Event>, Rejection> {
        let (project, subjects) = reviewable(command)?;
        let subjects: Vec<_> =
            subjects.into_iter().filter(|(_, needed)| *needed != Permission::DocumentRead).collect();
        for (subject, _) in &subjects {
            self.require(Permission::EmergencyWrite, subject.resource())?;
        }

        // The command still needs its own permissions. If it changes nothing and aborts nothing, it opens no alert.
        let mut events = self.events(command)?;
        let overlapped = self.state.overlapped(&project, &events);
        if overlapped.is_empty() && events.iter().all(|event| matches!(event, Event::ConfigUnchanged { .. }))
        {
            return Ok(events);
        }

        let impact = self.state.impact(self.proposal, &events);
        // The right in a base is no right to override the policies above it.
        for environment in impact.demands.iter().map(|demand| &demand.environment) {
            let require_for_subject = |(subject, _): &(ChangeSubject, Permission)| match subject {
                ChangeSubject::Config(id) => {
                    self.require(Permission::EmergencyWrite, Resource::Config(&environment.config(&id.key)))
                }
                _ => self.require(Permission::EmergencyWrite, Resource::Environment(environment)),
            };
            self.require(Permission::EmergencyWrite, Resource::Environment(environment))
                .or_else(|_| subjects.iter().try_for_each(require_for_subject))?;
        }

        // Each protected environment gets its own alert. If none is protected, there is still one alert.
        let mut places: Vec<_> =
            impact.demands.iter().map(|demand| Some(demand.environment.name.clone())).collect();
        if places.is_empty() {
            places.push(impact.environments.first().filter(|_| impact.environments.len() == 1).cloned());
        }
        let cause = |environment: Option<EnvironmentName>| AlertCause {
            kind: AlertKind::EmergencyChange,
            excluded: self.excluded_from_emergency_alert(&project, environment.as_ref()),
            environment,
            webhook: None,
            change: None,
            message: reason.as_str().to_owned(),
            harm: None,
        };
        let causes = places.into_iter().map(cause).collect();
        events.extend(self.state.raise_alerts(&project, &self.proposal.actor, causes));

        // The candidates of these rollouts were checked against documents that this change overrides.
        for request in overlapped {
            self.abort(
                request,
                Message::parse("an emergency change overlaps it").expect("the reason is plain text"),
                &mut events,
            );
        }

        let id = ChangeRequestId::of_emergency(project);
        let label = ChangeLabel { id, message: Message::default(), environments: impact.environments };
        let review_outcome = ReviewOutcome::Emergency { reason: reason.clone() };
        events.push(Event::Change(ChangeEvent::Passed { label, review_outcome }));
        Ok(events)
    }
}

impl ChangeRequest {
    pub fn require_open(&self, at: Timestamp) -> Result<&Self, ReviewRefusal> {
        self.ending_at(at)
            .map_or(Ok(self), |ending| Err(ReviewRefusal::Closed { number: self.id.number, ending }))
    }

    pub(crate) fn closed(&self, ending: Ending, reason: Message) -> Event {
        Event::Change(ChangeEvent::Closed { label: self.label(), ending, reason })
    }

    /// The event with which the cluster itself withdraws the request, or aborts its rollout.
    pub(crate) fn withdrawn(&self, reason: &str) -> Event {
        let ending = if self.is_rolling() { Ending::Aborted } else { Ending::Withdrawn };
        self.closed(ending, Message::parse(reason).expect("the reasons are plain text"))
    }
}

impl State {
    /// Checks that the request is open, not an assistant's, due and not stale, and that it awaits neither an earlier step nor the approval
    /// that its author needs. The gate checks the policies.
    pub fn require_applicable(&self, request: &ChangeRequest, at: Timestamp) -> Result<(), ReviewRefusal> {
        request.require_open(at)?;
        if request.needs_confirmation() {
            return Err(ReviewRefusal::Unconfirmed(request.id.number));
        }
        if self.is_stale(request) {
            return Err(ReviewRefusal::Stale(request.id.number));
        }
        if let Some(start) = request.window.not_before.filter(|start| at < *start) {
            return Err(ReviewRefusal::NotDue(start));
        }
        if let Some(number) = request.awaited().next() {
            return Err(ReviewRefusal::AwaitsStep(number));
        }
        if request.lacks_writer() { Err(ReviewRefusal::WriterMissing) } else { Ok(()) }
    }

    /// The events of [`ChangeCommand::Tidy`].
    pub fn expiry_events(&self, project: &ProjectName, at: Timestamp) -> Vec<Event> {
        let tidied = |request: &ChangeRequest| match &request.end {
            None => request.ending_at(at).map(|expired| request.closed(expired, Message::default())),
            Some(end) => (end.at.0.saturating_add(CHANGE_RETENTION_MS) <= at.0).then(|| request.removed()),
        };
        self.changes(project).filter_map(tidied).collect()
    }

    /// The events that withdraw the open requests of a revoked API key.
    pub(crate) fn withdrawals_of(&self, author: &Actor) -> impl Iterator<Item = Event> {
        let own = self.open_changes().filter(move |request| request.author == *author);
        own.map(|request| request.withdrawn("the API key of the author was revoked"))
    }

    /// The events that end what a restore would revive: open requests may have been applied or rejected since the
    /// backup, and endpoints may not expect the new cluster.
    pub(crate) fn after_loss(&self) -> Vec<Event> {
        let cause = "the cluster was restored to an earlier state";
        // The end of a temporary change stays, because the backup has the temporary value.
        let lost = self.open_changes().filter(|request| request.ends().is_none() || request.is_rolling());
        let closed = lost.map(|request| request.withdrawn(cause));
        let guards = self.guards().map(|request| request.guard_overtaken(cause));
        closed.chain(guards).chain(self.pause_webhooks()).chain(self.void_join_tokens()).collect()
    }
}
