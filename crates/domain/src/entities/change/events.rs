//! The events of change requests.

use super::{Approval, ChangeComment, ChangeEnd, ChangeRequest, Ending, Passage};
use crate::audit::change::AuditChange;
use crate::entities::rules::EntityEvent;
use crate::{
    Actor, ChangeAction, Command, Commit, Digest, EffectAction, EnvironmentName, Event, EventEffect, Message,
    NumberedId, Receipt, ResourceKind, State, UserId,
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
    /// The events before this one are those of a request or an emergency change. Only receipts follow it.
    Passed {
        label: ChangeLabel,
        passage: Passage,
    },
    /// The request and its body are no longer retained.
    Removed {
        id: NumberedId,
    },
}

/// The command of a request, or the registration of a contract, as the archive stores it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeBody {
    pub id: NumberedId,
    /// Without the wrapper [`Command::Layered`]: the checks are repeated when it is applied.
    pub command: Command,
}

/// What the audit chain says about a request.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ChangeLabel {
    /// The number is 0 for an emergency change.
    pub id: NumberedId,
    pub message: Message,
    pub environments: BTreeSet<EnvironmentName>,
}

impl ChangeLabel {
    pub(crate) fn audited(&self, action: ChangeAction) -> AuditChange<'_> {
        AuditChange {
            environments: Some(&self.environments),
            message: Some(self.message.as_str()),
            ..AuditChange::new(action, &self.id.path("changes"))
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
                state.use_number(&request.id, |last| &mut last.change);
                state.insert_change(ChangeRequest::clone(request));
            }
            ChangeEvent::Approved { label, approval, .. } => state.edit_change(&label.id, |request| {
                request.approvals.retain(|earlier| earlier.user != approval.user);
                request.approvals.push(approval.clone());
            }),
            ChangeEvent::Unapproved { label, user } => {
                state.edit_change(&label.id, |request| request.approvals.retain(|one| one.user != *user));
            }
            ChangeEvent::Commented { label, comment } => {
                state.edit_change(&label.id, |request| request.comments.push(comment.clone()));
            }
            ChangeEvent::Closed { label, ending, reason } => {
                state.mark_abort(&label.id, committed.revision);
                state.edit_change(&label.id, |request| request.end = end(*ending, reason.clone()));
            }
            ChangeEvent::Passed { label, .. } => {
                state.mark_rollout(&label.id, committed.revision);
                state
                    .edit_change(&label.id, |request| request.end = end(Ending::Applied, Message::default()));
            }
            ChangeEvent::Removed { id } => {
                state.changes.remove(id);
                state.open_changes.remove(id);
                state.rolling.remove(id);
            }
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        Some(match *self {
            ChangeEvent::Submitted { request, .. } => AuditChange {
                digest: Some(request.digest),
                environments: Some(&request.environments),
                message: Some(request.message.as_str()),
                ..AuditChange::new(ChangeAction::ChangePropose, &request.id.path("changes"))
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
            ChangeEvent::Passed { label, passage: Passage::Request { author, approvers, .. } } => {
                AuditChange {
                    approvers: Some(approvers),
                    author: Some(author.to_string()),
                    ..label.audited(ChangeAction::ChangeApply)
                }
            }
            ChangeEvent::Passed { label, passage: Passage::Emergency { reason } } => AuditChange {
                environments: Some(&label.environments),
                reason: Some(reason.as_str()),
                ..AuditChange::new(ChangeAction::ChangeEmergency, &label.id.project)
            },
            ChangeEvent::Passed { passage: Passage::Candidate { .. }, .. } | ChangeEvent::Removed { .. } => {
                return None;
            }
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, id) = match *self {
            ChangeEvent::Submitted { request, .. } => (EffectAction::Create, &request.id),
            ChangeEvent::Approved { label, .. }
            | ChangeEvent::Commented { label, .. }
            | ChangeEvent::Closed { label, .. } => (EffectAction::Update, &label.id),
            ChangeEvent::Unapproved { .. } | ChangeEvent::Passed { .. } | ChangeEvent::Removed { .. } => {
                return None;
            }
        };
        let needs = Some((crate::Permission::DocumentRead, crate::Resource::Project(&id.project)));
        Some(EventEffect::new(action, ResourceKind::ChangeRequest, &id.path("changes"), needs))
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
pub(crate) fn passage(events: &[Event]) -> Option<(&NumberedId, &Passage)> {
    let is_receipt = |event: &&Event| matches!(event, Event::ReceiptStored(_) | Event::ReceiptExpired { .. });
    match events.iter().rev().find(|event| !is_receipt(event))? {
        Event::Change(ChangeEvent::Passed { label, passage }) => Some((&label.id, passage)),
        _ => None,
    }
}

impl Commit {
    /// The author of the request that these events apply; for other events, the actor.
    pub fn author(&self) -> &Actor {
        match passage(&self.events) {
            Some((_, Passage::Request { author, .. })) => author,
            Some((_, Passage::Emergency { .. } | Passage::Candidate { .. })) | None => &self.actor,
        }
    }

    pub(crate) fn passage(&self) -> Option<Box<Passage>> {
        passage(&self.events).map(|(_, passage)| Box::new(passage.clone()))
    }

    /// The bodies that these events add to the archive.
    pub fn change_bodies(&self) -> impl Iterator<Item = &ChangeBody> {
        self.events.iter().filter_map(|event| match event {
            Event::Change(ChangeEvent::Submitted { body, .. })
            | Event::Contract(crate::ContractEvent::Registered { body, .. }) => Some(&**body),
            _ => None,
        })
    }

    /// The bodies that these events remove from the archive.
    pub fn change_bodies_gone(&self) -> impl Iterator<Item = &NumberedId> {
        self.events.iter().filter_map(|event| match event {
            Event::Change(ChangeEvent::Removed { id })
            | Event::Contract(crate::ContractEvent::Deleted { body: id, .. }) => Some(id),
            Event::Contract(crate::ContractEvent::Registered { replaced, .. }) => replaced.as_ref(),
            _ => None,
        })
    }
}
