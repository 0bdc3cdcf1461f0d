//! The alert about a rollout whose instances fail together, as in an outage. The leader opens it.

use super::events::RolloutStep;
use crate::{
    Alert, AlertCause, AlertEvent, AlertKind, AlertState, ChangeEvent, ChangeRequest, ChangeRequestId, Event,
    State,
};

impl ChangeRequest {
    pub fn shared_failure_cause(&self) -> AlertCause {
        let number = self.id.number;
        let message = format!(
            "since the rollout of change request {number} began, instances fail both with the change and without it; \
             the change may harm something that they share"
        );
        self.alert_cause(AlertKind::SharedFailure, message)
    }

    /// The same alert where no stable instance is left.
    pub fn simultaneous_failure_cause(&self) -> AlertCause {
        let number = self.id.number;
        let message = format!(
            "instances that ran change request {number} well began to fail at one moment; something that they share \
             may be out, or the change may harm it"
        );
        self.alert_cause(AlertKind::SharedFailure, message)
    }
}

impl State {
    /// `None` unless it is open or acknowledged.
    pub fn shared_failure_alert(&self, id: &ChangeRequestId) -> Option<&Alert> {
        self.alerts(&id.project).rfind(|alert| {
            alert.cause.kind == AlertKind::SharedFailure
                && alert.cause.change == Some(id.number)
                && alert.state != AlertState::Resolved
        })
    }

    /// The events that resolve the alerts of the rollouts and guards that these events end.
    pub(crate) fn ended_shared_failures<'a>(&self, events: impl Iterator<Item = &'a Event>) -> Vec<Event> {
        let ended = events.filter_map(|event| match event {
            Event::Rollout(event) if matches!(event.step, RolloutStep::GuardEnded { .. }) => {
                Some(&event.label.id)
            }
            Event::Change(ChangeEvent::Closed { label, .. } | ChangeEvent::Passed { label, .. }) => {
                Some(&label.id)
            }
            _ => None,
        });
        ended
            .filter_map(|id| self.shared_failure_alert(id))
            .map(|alert| {
                Event::Alert(AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() })
            })
            .collect()
    }
}
