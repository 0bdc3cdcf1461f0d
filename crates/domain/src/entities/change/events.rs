//! The events of change requests.

use super::{Approval, ChangeComment, ChangeEnd, ChangeRequest, Ending, ReviewOutcome};
use crate::audit::change::AuditChange;
use crate::entities::rules::EntityEvent;
use crate::{
    Actor, ChangeAction, ChangeBodyId, ChangeRequestId, Command, Commit, Digest, EffectAction,
    EnvironmentName, Event, EventEffect, Message, Receipt, ResourceKind, State, UserId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeEvent {
    Submitted {
        request: Box<ChangeRequest>,
        body: Box<ChangeBody>,
    },
    Approved {
        label: ChangeLabel,
        approval: Approval,
        digest: Digest,
    },
    /// The user lost the right to approve.
    Unapproved {
        label: ChangeLabel,
        user: UserId,
    },
    Commented {
        label: ChangeLabel,
        comment: ChangeComment,
    },
    /// The request ended without being applied.
    Closed {
        label: ChangeLabel,
        ending: Ending,
        reason: Message,
    },
    /// The events before this one are those of a request, an emergency change or an exempt one. Only receipts follow it.
    Passed {
        label: ChangeLabel,
        #[serde(rename = "passage")]
        review_outcome: ReviewOutcome,
    },
    /// The request and its body are no longer retained.
    Removed {
        id: ChangeRequestId,
    },
    /// The request starts by itself from now on. The end of a temporary change is due from the time `at`.
    Queued {
        label: ChangeLabel,
        at: crate::Timestamp,
    },
    /// The request has another command, and its targets have the present versions.
    Rebased {
        request: Box<ChangeRequest>,
        body: Box<ChangeBody>,
    },
    /// The request is stale.
    Overtaken {
        label: ChangeLabel,
        by: Box<crate::OvertakingChange>,
    },
    /// The end of a temporary change leaves these values as they are.
    Released {
        id: ChangeRequestId,
        values: Vec<crate::TemporaryValue>,
    },
    /// Configs were applied from their files, by this request if there is one.
    FilesMarked {
        files: Vec<crate::FileMarkChange>,
        request: Option<ChangeRequestId>,
    },
}

/// The command of a request, or the registration of a contract, as the archive stores it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeBody {
    pub id: ChangeBodyId,
    /// Without the wrapper [`Command::Layered`]: the checks are repeated when it is applied.
    pub command: Command,
}

/// What the audit chain says about a request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeLabel {
    /// The number is 0 for a change without a request.
    pub id: ChangeRequestId,
    pub message: Message,
    pub environments: BTreeSet<EnvironmentName>,
}

impl ChangeLabel {
    pub(crate) fn audited(&self, action: ChangeAction) -> AuditChange<'_> {
        AuditChange {
            environments: Some(&self.environments),
            message: Some(self.message.as_str()),
            ..AuditChange::new(action, &self.id.path())
        }
    }
}

impl<'a> EntityEvent<'a> for &'a ChangeEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        let end = |ending, reason| {
            Some(ChangeEnd {
                ending,
                reason,
                by: committed.actor.clone(),
                at: committed.at,
                revision: committed.revision,
            })
        };

        match *self {
            ChangeEvent::Submitted { request, .. } => {
                state.use_number(&request.id.project, request.id.number, |last| &mut last.change);
                state.insert_change(ChangeRequest::clone(request));
            }
            ChangeEvent::Approved { label, approval, .. } => state.edit_change(&label.id, |request| {
                request.approvals.retain(|earlier| earlier.user != approval.user);
                request.approvals.push(approval.clone());
            }),
            ChangeEvent::Unapproved { label, user } => {
                state.edit_change(&label.id, |request| {
                    request.approvals.retain(|approval| approval.user != *user);
                });
            }
            ChangeEvent::Commented { label, comment } => {
                state.edit_change(&label.id, |request| request.comments.push(comment.clone()));
            }
            ChangeEvent::Closed { label, ending, reason } => {
                // The mark must be set before the request ends, because only a rolling request sets it.
                state.mark_abort(&label.id, committed.revision);
                state.edit_change(&label.id, |request| {
                    // Without findings, a kill, an emergency change or a restore has aborted it, and no verdict.
                    let is_interrupted =
                        request.rollout.as_ref().is_some_and(|rollout| rollout.findings.is_none());
                    if request.ends().is_some() && is_interrupted {
                        request.rollout = None;
                        request.edit.get_or_insert_default().rebase = None;
                    } else {
                        request.end = end(*ending, reason.clone());
                    }
                });
            }
            ChangeEvent::Passed { label, .. } => {
                state.mark_rollout(&label.id, committed.revision);
                state.pass_step(&label.id, committed.revision);
                state
                    .edit_change(&label.id, |request| request.end = end(Ending::Applied, Message::default()));
            }
            ChangeEvent::Removed { id } => {
                state.changes.remove(id);
                state.open_changes.remove(id);
                state.rolling.remove(id);
                state.guarding.remove(id);
                state.harmful.remove(id);
            }
            ChangeEvent::Queued { label, at } => state.edit_change(&label.id, |request| {
                if request.ends().is_some() {
                    request.window.not_before = request.window.not_before.min(Some(*at));
                    // The digest covers the window, so the command must be stored again.
                    request.edit.get_or_insert_default().rebase.take_if(|_| request.rollout.is_none());
                } else {
                    request.edit.get_or_insert_default().terms.start = crate::RequestStart::WhenReady;
                }
            }),
            ChangeEvent::Rebased { request, .. } => state.insert_change(ChangeRequest::clone(request)),
            ChangeEvent::Overtaken { label, by } => state.edit_change(&label.id, |request| {
                request.edit.get_or_insert_default().overtaken = Some(crate::OvertakingChange::clone(by));
            }),
            ChangeEvent::Released { id, values } => state.edit_change(id, |request| {
                if let Some(ends) = request.edit.as_mut().and_then(|edit| edit.ends.as_mut()) {
                    ends.values.retain(|value| !values.contains(value));
                }
            }),
            ChangeEvent::FilesMarked { files, request } => {
                let earlier = files.iter().map(|change| state.mark_file(change)).collect();
                if let Some(id) = request {
                    state.edit_change(id, |request| {
                        request.edit.get_or_insert_default().earlier_files = earlier;
                    });
                }
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            ChangeEvent::Submitted { request, .. } => AuditChange {
                digest: Some(request.digest),
                environments: Some(&request.environments),
                message: Some(request.message.as_str()),
                ..AuditChange::new(ChangeAction::ChangePropose, &request.id.path())
            },
            ChangeEvent::Approved { label, digest, .. } => {
                AuditChange { digest: Some(*digest), ..label.audited(ChangeAction::ChangeApprove) }
            }
            ChangeEvent::Unapproved { label, user } => AuditChange {
                approvers: Some(std::slice::from_ref(user)),
                ..label.audited(ChangeAction::ChangeUnapprove)
            },
            ChangeEvent::Commented { label, .. } => label.audited(ChangeAction::ChangeComment),
            ChangeEvent::Closed { label, ending, reason } => {
                let action = match ending {
                    Ending::Applied => ChangeAction::ChangeApply,
                    Ending::Aborted => ChangeAction::ChangeAbort,
                    Ending::Rejected => ChangeAction::ChangeReject,
                    Ending::Withdrawn => ChangeAction::ChangeWithdraw,
                    Ending::Expired => ChangeAction::ChangeExpire,
                };
                AuditChange {
                    reason: Some(reason.as_str()).filter(|text| !text.is_empty()),
                    ..label.audited(action)
                }
            }
            ChangeEvent::Passed {
                label,
                review_outcome: ReviewOutcome::Request { author, approvers, .. },
            } => AuditChange {
                approvers: Some(approvers),
                author: Some(author.to_string()),
                ..label.audited(ChangeAction::ChangeApply)
            },
            ChangeEvent::Passed { label, review_outcome: ReviewOutcome::Emergency { reason } } => {
                AuditChange {
                    environments: Some(&label.environments),
                    reason: Some(reason.as_str()),
                    ..AuditChange::new(ChangeAction::ChangeEmergency, &label.id.project)
                }
            }
            ChangeEvent::Passed { label, review_outcome: ReviewOutcome::Exempt { kind } } => AuditChange {
                environments: Some(&label.environments),
                kind: Some(kind.name()),
                ..AuditChange::new(ChangeAction::ChangeExempt, &label.id.project)
            },
            ChangeEvent::Queued { label, .. } => label.audited(ChangeAction::ChangeQueue),
            ChangeEvent::Overtaken { label, .. } => label.audited(ChangeAction::ChangeOvertake),
            ChangeEvent::Rebased { request, .. } => AuditChange {
                digest: Some(request.command_digest()),
                environments: Some(&request.environments),
                message: Some(request.message.as_str()),
                ..AuditChange::new(ChangeAction::ChangeRebase, &request.id.path())
            },
            ChangeEvent::FilesMarked { files, .. } => AuditChange {
                config_count: Some(files.len()),
                ..AuditChange::new(ChangeAction::ProjectMark, &files.first()?.id.project)
            },
            ChangeEvent::Passed { review_outcome: ReviewOutcome::Candidate { .. }, .. }
            | ChangeEvent::Released { .. }
            | ChangeEvent::Removed { .. } => {
                return None;
            }
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, id) = match *self {
            ChangeEvent::Submitted { request, .. } => (EffectAction::Create, &request.id),
            ChangeEvent::Approved { label, .. }
            | ChangeEvent::Commented { label, .. }
            | ChangeEvent::Queued { label, .. }
            | ChangeEvent::Overtaken { label, .. }
            | ChangeEvent::Closed { label, .. } => (EffectAction::Update, &label.id),
            ChangeEvent::Rebased { .. }
            | ChangeEvent::Released { .. }
            | ChangeEvent::FilesMarked { .. }
            | ChangeEvent::Unapproved { .. }
            | ChangeEvent::Passed { .. }
            | ChangeEvent::Removed { .. } => {
                return None;
            }
        };
        let needs = Some((crate::Permission::DocumentRead, crate::Resource::Project(&id.project)));
        Some(EventEffect::new(action, ResourceKind::ChangeRequest, &id.path(), needs))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        let ChangeEvent::Submitted { request, .. } = *self else { return None };
        Some(Receipt::ChangeRequest(request.id.clone()))
    }
}

impl ChangeRequest {
    pub(crate) fn label(&self) -> ChangeLabel {
        ChangeLabel {
            id: self.id.clone(),
            message: self.message.clone(),
            environments: self.environments.clone(),
        }
    }

    pub(crate) fn removed(&self) -> Event {
        Event::Change(ChangeEvent::Removed { id: self.id.clone() })
    }
}

/// How these events pass the policies; `None` for a plain change.
pub(crate) fn review_outcome(events: &[Event]) -> Option<(&ChangeRequestId, &ReviewOutcome)> {
    let is_receipt = |event: &&Event| matches!(event, Event::ReceiptStored(_) | Event::ReceiptExpired { .. });
    match events.iter().rev().find(|event| !is_receipt(event))? {
        Event::Change(ChangeEvent::Passed { label, review_outcome }) => Some((&label.id, review_outcome)),
        _ => None,
    }
}

impl Commit {
    /// The author of the request that these events apply; for other events, the actor.
    pub fn author(&self) -> &Actor {
        match review_outcome(&self.events) {
            Some((_, ReviewOutcome::Request { author, .. })) => author,
            Some((
                _,
                ReviewOutcome::Emergency { .. }
                | ReviewOutcome::Exempt { .. }
                | ReviewOutcome::Candidate { .. },
            ))
            | None => &self.actor,
        }
    }

    pub(crate) fn review_outcome(&self) -> Option<Box<ReviewOutcome>> {
        review_outcome(&self.events).map(|(_, review_outcome)| Box::new(review_outcome.clone()))
    }

    /// The bodies that these events add to the archive.
    pub fn change_bodies(&self) -> impl Iterator<Item = &ChangeBody> {
        self.events.iter().filter_map(|event| match event {
            Event::Change(ChangeEvent::Submitted { body, .. } | ChangeEvent::Rebased { body, .. })
            | Event::Contract(crate::ContractEvent::Registered { body, .. }) => Some(&**body),
            _ => None,
        })
    }

    /// The bodies that these events remove from the archive.
    pub fn change_bodies_gone(&self) -> impl Iterator<Item = ChangeBodyId> {
        self.events.iter().filter_map(|event| match event {
            Event::Change(ChangeEvent::Removed { id }) => Some(id.body()),
            Event::Contract(crate::ContractEvent::Deleted { body, .. }) => Some(body.clone()),
            Event::Contract(crate::ContractEvent::Registered { replaced, .. }) => replaced.clone(),
            _ => None,
        })
    }
}
