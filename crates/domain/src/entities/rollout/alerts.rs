//! The alerts about trouble that has not stopped a change yet. The leader opens them, and the end of the rollout or the
//! guard resolves them.

use super::events::RolloutStep;
use crate::{
    Alert, AlertCause, AlertEvent, AlertKind, AlertState, ChangeEvent, ChangeRequest, ChangeRequestId, Event,
    InstanceName, State,
};

const KINDS: [AlertKind; 2] = [AlertKind::SharedFailure, AlertKind::GuardCrash];

impl ChangeRequest {
    pub fn shared_failure_cause(&self) -> AlertCause {
        let number = self.id.number;
        let message = format!(
            "since the rollout of change request {number} began, instances fail both with the change and without it; \
             the change may harm something that they share"
        );
        self.alert_cause(AlertKind::SharedFailure, message)
    }

    /// The same alert where no stable instance shows whether the change is the cause. `newer` is the revision of a later
    /// change without stages.
    pub fn unexplained_failure_cause(&self, newer: Option<crate::Revision>) -> AlertCause {
        let number = self.id.number;
        let action = if self.has_open_switch_back() {
            "so some get the earlier documents for now, to see whether it is the cause"
        } else {
            "but an outage may be the cause"
        };
        let suspect = newer.map_or_default(|revision| {
            format!("; the newer change at revision {revision} had no stages, and is a suspect too")
        });
        let message =
            format!("instances that run change request {number} do worse than before, {action}{suspect}");
        self.alert_cause(AlertKind::SharedFailure, message)
    }

    pub fn guard_crash_cause(&self, instance: &InstanceName) -> AlertCause {
        let number = self.id.number;
        let message = format!(
            "an instance has crashed during the guard of change request {number}, and a second crash undoes the change: \
             {instance}"
        );
        self.alert_cause(AlertKind::GuardCrash, message)
    }
}

impl State {
    /// `None` unless it is open or acknowledged.
    pub fn rollout_alert(&self, id: &ChangeRequestId, kind: AlertKind) -> Option<&Alert> {
        self.alerts(&id.project).rfind(|alert| {
            alert.cause.kind == kind
                && alert.cause.change == Some(id.number)
                && alert.state != AlertState::Resolved
        })
    }

    /// The events that resolve the alerts of the rollouts and guards that these events end.
    pub(crate) fn ended_rollout_alerts<'a>(&self, events: impl Iterator<Item = &'a Event>) -> Vec<Event> {
        let ended = events.filter_map(|event| match event {
            Event::Rollout(event)
                if matches!(
                    event.step,
                    RolloutStep::GuardEnded { .. }
                        | RolloutStep::StartAwaited { step: crate::StartStep::Wait(_), .. }
                ) =>
            {
                Some(&event.label.id)
            }
            Event::Change(ChangeEvent::Closed { label, .. } | ChangeEvent::Passed { label, .. }) => {
                Some(&label.id)
            }
            _ => None,
        });
        ended
            .flat_map(|id| KINDS.into_iter().filter_map(|kind| self.rollout_alert(id, kind)))
            .map(|alert| {
                Event::Alert(AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() })
            })
            .collect()
    }
}
