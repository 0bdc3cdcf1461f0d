//! Who may stop a rollout and let it go on, and the alert about a forgotten pause.

use super::events::RolloutStep;
use super::progress::RolloutPause;
use crate::access::{Principal, authorize};
use crate::entities::rules::Decision;
use crate::limits::PAUSE_ALERT_MS;
use crate::{
    AlertEvent, AlertKind, AlertState, ChangeEvent, ChangeRequest, Event, Permission, Rejection, Resource,
    ReviewRefusal, State, Timestamp,
};

impl ChangeRequest {
    fn pause(&self) -> Option<&RolloutPause> {
        self.rollout.as_ref()?.pause.as_ref()
    }

    /// Whether it is paused, nobody has paused or discussed it for a day, and no alert has said so.
    pub fn is_forgotten(&self, at: Timestamp) -> bool {
        let is_old = |time: Timestamp| time.0.saturating_add(PAUSE_ALERT_MS) <= at.0;
        self.is_rolling()
            && self.pause().is_some_and(|pause| !pause.is_reported && is_old(pause.at))
            && self.comments.last().is_none_or(|comment| is_old(comment.at))
    }
}

impl State {
    /// Checks the right to pause or abort a rollout, and to undo it during its guard.
    pub fn may_stop(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        self.may_steer(who, request, at).or_else(|denied| {
            authorize(self, who, Permission::EmergencyWrite, Resource::Project(&request.id.project), at)
                .or(Err(denied))
        })
    }

    /// To end the pause of another actor needs the right to advance.
    pub fn may_resume(
        &self,
        who: Principal<'_>,
        request: &ChangeRequest,
        at: Timestamp,
    ) -> Result<(), Rejection> {
        if request.pause().is_none_or(|pause| pause.by.as_ref() == Some(who.actor)) {
            self.may_steer(who, request, at)
        } else {
            self.may_advance(who, request, at)
        }
    }

    /// The events that resolve the alerts about the pauses that these events end.
    pub(crate) fn ended_pauses(&self, events: &[Event]) -> Vec<Event> {
        let ended = events.iter().filter_map(|event| match event {
            Event::Rollout(event) if matches!(event.step, RolloutStep::Resumed) => Some(&event.label.id),
            Event::Change(ChangeEvent::Closed { label, .. }) => Some(&label.id),
            _ => None,
        });
        ended
            .flat_map(|id| self.alerts(&id.project).filter(|alert| alert.cause.change == Some(id.number)))
            .filter(|alert| {
                alert.cause.kind == AlertKind::RolloutPaused && alert.state != AlertState::Resolved
            })
            .map(|alert| {
                Event::Alert(AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() })
            })
            .collect()
    }
}

impl Decision<'_> {
    pub(super) fn report_pause(&self, request: &ChangeRequest) -> Result<Vec<Event>, Rejection> {
        if !request.is_forgotten(self.proposal.at) {
            return Err(ReviewRefusal::StepOutdated.into());
        }
        let mut events = vec![request.stepped(RolloutStep::PauseReported)];
        let message = format!(
            "the rollout of change request {} has been paused for a day, and locks its keys: resume or abort it",
            request.id.number
        );
        self.alert_about(request, AlertKind::RolloutPaused, message, &mut events);
        Ok(events)
    }
}
