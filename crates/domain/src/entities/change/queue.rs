//! The queue of a project: the requests that start by themselves, and wait only for their turn.
//!
//! Nothing stores it. A request is in it while it is ready, so one that waits for an approval holds up nobody. The
//! order is that of the numbers, except that kills and rollbacks come first, and then the ends of temporary changes.

use super::{ChangeEvent, ChangeRequest, ChangeTarget};
use crate::access::Principal;
use crate::entities::rules::{Decision, within};
use crate::limits::{QUEUED_CHANGES_PER_PROJECT_MAX, ROLLOUTS_PER_ENVIRONMENT_MAX};
use crate::planted::planted;
use crate::{
    ChangeRequestId, ChangeSubject, ConfigId, EnvironmentId, Event, Limit, ProjectName, Rejection,
    ReviewRefusal, ScheduledVersion, State, Timestamp,
};
use std::collections::BTreeSet;

/// What a ready request waits for.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum QueueWait {
    /// The rollout of this request locks one of its targets.
    Lock(u64),
    /// This earlier request has reserved one of its keys, or the last place among the rollouts of an environment.
    Turn(u64),
    /// An environment has as many rollouts as it may have. This is the oldest.
    Place(u64),
}

/// Which earlier requests a new one builds on.
#[derive(Clone, Copy, Debug)]
pub struct QueueSelection<'a> {
    pub who: Principal<'a>,
    pub near: &'a BTreeSet<ConfigId>,
    pub replaces: Option<u64>,
    /// The layers that a folder writes. It knows nothing of the changes that people make to them beside it.
    pub of_folder: &'a [&'a ConfigId],
}

impl QueueWait {
    pub fn number(self) -> u64 {
        let (Self::Lock(number) | Self::Turn(number) | Self::Place(number)) = self;
        number
    }
}

impl ChangeRequest {
    pub(super) fn touches(&self, near: &BTreeSet<ConfigId>) -> bool {
        self.layers().any(|layer| near.contains(layer))
    }

    fn queue_order(&self) -> (bool, bool, u64) {
        let is_stop = self.edit.as_ref().is_some_and(|edit| edit.terms.stop.is_some());
        (!is_stop, self.ends().is_none(), self.id.number)
    }

    /// Whether applying it starts a rollout. A merge may have left it without a change.
    pub fn starts_rollout(&self) -> bool {
        let is_idle = self.has_edits() && self.changed_layers().next().is_none();
        self.plan.is_some() && self.rollout.is_none() && !is_idle
    }
}

impl State {
    /// The requests of a project whose end is not recorded, the oldest first.
    pub fn open_changes_of(&self, project: &ProjectName) -> impl Iterator<Item = &ChangeRequest> + use<'_> {
        self.open_changes.range(ChangeRequestId::all(project)).filter_map(|id| self.change(id))
    }

    /// Whether nothing but its turn, or the validation of its documents, keeps the request from starting.
    pub fn is_ready(&self, request: &ChangeRequest, at: Timestamp) -> bool {
        request.rollout.is_none()
            && self.require_applicable(request, at).is_ok()
            && self.impact_of_change(request, at).refusal(true).is_none()
    }

    /// Whether the request is in the queue. One that was refused at its time reserves nothing, although it is tried again.
    pub fn is_queued(&self, request: &ChangeRequest, at: Timestamp) -> bool {
        request.starts_by_itself() && self.is_ready(request, at) && self.missed_alert(&request.id).is_none()
    }

    /// The rolling and the queued requests that write one of these layers, in the order in which they are applied.
    pub fn pending_on(&self, near: &BTreeSet<ConfigId>, at: Timestamp) -> Vec<&ChangeRequest> {
        let open = near.first().into_iter().flat_map(|id| self.open_changes_of(&id.project));
        let mut pending: Vec<_> = open
            .filter(|request| request.touches(near) && (request.is_rolling() || self.is_queued(request, at)))
            .collect();
        pending.sort_by_key(|request| (!request.is_rolling(), request.queue_order()));
        pending
    }

    /// The requests on whose documents a new request of the queue is built. It may show them to its author.
    pub fn queue_before(&self, selection: QueueSelection<'_>, at: Timestamp) -> Vec<&ChangeRequest> {
        let unseals = |target: &ChangeTarget| matches!(&target.scheduled, Some(ScheduledVersion::Put(new)) if !new.unsealed.is_empty());
        let mut earlier = self.pending_on(selection.near, at);
        earlier.retain(|request| {
            request.has_edits()
                && request.ends().is_none()
                && Some(request.id.number) != selection.replaces
                && (request.is_from_folder()
                    || request.layers().all(|layer| !selection.of_folder.contains(&layer)))
                && !request.targets.iter().any(unseals)
                && self.may_read_change(selection.who, request, at)
        });
        earlier
    }

    /// What keeps a ready request from starting now. A kill and a rollback without stages wait for nothing.
    pub fn queue_wait(&self, request: &ChangeRequest, at: Timestamp) -> Option<QueueWait> {
        if request.exemption.is_some() || request.rollout.is_some() {
            return None;
        }
        let project = &request.id.project;
        let locks_schema = |other: &&ChangeRequest| {
            let locked = other.rollout.iter().flat_map(|rollout| &rollout.schemas);
            locked.into_iter().any(|name| {
                let is_it = |target: &ChangeTarget| matches!(&target.subject, ChangeSubject::Schema(id) if id.name == *name);
                request.targets.iter().any(is_it)
            })
        };
        let lock = self.locking_rollout(request);
        if let Some(number) = lock.or_else(|| Some(self.rollouts_of(project).find(locks_schema)?.id.number)) {
            return Some(QueueWait::Lock(number));
        }

        let is_earlier = |other: &&ChangeRequest| {
            other.queue_order() < request.queue_order() && !planted!(QueueJumped) && self.is_queued(other, at)
        };
        let earlier: Vec<_> = self.open_changes_of(project).filter(is_earlier).collect();
        let near = self.layers_near(request.layers());
        if let Some(other) = earlier.iter().rfind(|other| other.touches(&near)) {
            return Some(QueueWait::Turn(other.id.number));
        }

        // An earlier request that still waits for a lock gets the place of that rollout, so it needs none reserved.
        let environments = request.environments.iter().filter(|_| request.plan.is_some());
        environments.into_iter().find_map(|name| {
            let id = EnvironmentId { project: project.clone(), name: name.clone() };
            let running: Vec<_> = self.rollouts_in(&id).collect();
            let Some(free) = ROLLOUTS_PER_ENVIRONMENT_MAX.checked_sub(running.len() + 1) else {
                return Some(QueueWait::Place(running[0].id.number));
            };
            let needs_place = |other: &&&ChangeRequest| {
                other.plan.is_some()
                    && other.environments.contains(name)
                    && self.locking_rollout(other).is_none()
            };
            earlier.iter().filter(needs_place).nth(free).map(|other| QueueWait::Turn(other.id.number))
        })
    }
}

impl Decision<'_> {
    /// Lets a request start by itself. For the end of a temporary change, that means now.
    pub(super) fn enqueue(&self, id: &ChangeRequestId) -> Result<Vec<Event>, Rejection> {
        let (who, at) = (self.proposal.principal(), self.proposal.at);
        let request = self.state.visible_change(who, id, at)?;
        self.state.may_apply(who, request, at)?;
        request.require_open(at)?;
        if request.needs_confirmation() {
            return Err(ReviewRefusal::Unconfirmed(id.number).into());
        }
        if self.state.is_stale(request) {
            return Err(ReviewRefusal::Stale(id.number).into());
        }
        if !request.starts_by_itself() {
            self.require_room_in_queue(&id.project)?;
        }
        Ok(vec![Event::Change(ChangeEvent::Queued { label: request.label(), at })])
    }

    pub(super) fn require_room_in_queue(&self, project: &ProjectName) -> Result<(), Rejection> {
        let open = self.state.open_changes_of(project);
        let queued = open.filter(|request| self.state.is_queued(request, self.proposal.at));
        within(Limit::QueuedChanges, queued.count(), QUEUED_CHANGES_PER_PROJECT_MAX)
    }
}
