//! The alert about a scheduled request that does not happen.

use super::{ChangeCommand, ChangeEvent, ChangeRequest, Ending};
use crate::entities::rules::Decision;
use crate::{
    Actor, Alert, AlertCause, AlertEvent, AlertKind, ChangeRequestId, Command, Event, Message, ProjectName,
    Rejection, ReviewRefusal, State,
};
use std::collections::BTreeMap;

impl Command {
    /// The request that the command is meant to end without applying it.
    pub fn ended_request(&self) -> Option<u64> {
        match self {
            Self::Change(ChangeCommand::Reject { id, .. } | ChangeCommand::Withdraw { id, .. }) => {
                Some(id.number)
            }
            Self::Change(ChangeCommand::Submit(submission)) => submission.replaces,
            _ => None,
        }
    }
}

impl Decision<'_> {
    pub(super) fn report_missed(
        &self,
        id: &ChangeRequestId,
        reason: &Message,
    ) -> Result<Vec<Event>, Rejection> {
        self.require_system()?;
        let request = self.state.change(id).ok_or(ReviewRefusal::NoChange(id.number))?;
        request.require_open(self.proposal.at)?;
        Ok(self.state.raise_alerts(&id.project, &Actor::System, vec![cause(request, reason.as_str())]))
    }
}

impl State {
    /// The alert that says that the request does not happen on schedule.
    pub fn missed_alert(&self, id: &ChangeRequestId) -> Option<&Alert> {
        self.alerts(&id.project).rfind(|alert| {
            alert.cause.kind == AlertKind::ScheduleMissed && alert.cause.change == Some(id.number)
        })
    }

    /// Opens an alert for each scheduled request that expires or that the cluster itself withdraws in these events.
    /// Resolves the alerts of requests that are applied or ended on purpose. `self` is the state before the events.
    pub(crate) fn schedule_alerts(&self, command: &Command, events: &[Event]) -> Vec<Event> {
        let mut alerts = Vec::new();
        let mut causes: BTreeMap<&ProjectName, Vec<AlertCause>> = BTreeMap::new();
        for event in events {
            let (id, loss) = match event {
                Event::Change(ChangeEvent::Closed { label, ending: Ending::Expired, .. }) => {
                    (&label.id, Some("it has expired"))
                }
                Event::Change(ChangeEvent::Closed { label, ending: Ending::Withdrawn, reason })
                    if command.ended_request().is_none() =>
                {
                    (&label.id, Some(reason.as_str()))
                }
                Event::Change(ChangeEvent::Closed { label, .. } | ChangeEvent::Passed { label, .. }) => {
                    (&label.id, None)
                }
                _ => continue,
            };
            let Some(request) = self.change(id).filter(|request| request.window.not_before.is_some()) else {
                continue;
            };

            // The end of a temporary change is withdrawn only if it has nothing left to do.
            match (loss.filter(|_| request.ends().is_none()), self.missed_alert(id)) {
                (Some(reason), None) if request.era().reports_missed_schedule() => {
                    causes.entry(&id.project).or_default().push(cause(request, reason));
                }
                (None, Some(alert)) => {
                    alerts.push(Event::Alert(AlertEvent::Resolved {
                        id: alert.id.clone(),
                        cause: alert.cause.clone(),
                    }));
                }
                _ => {}
            }
        }

        // The state does not have the alerts of `events` yet. `add_alerts` must see them, or it would use their numbers
        // again.
        for (project, causes) in causes {
            let is_alert = |event: &&Event| match event {
                Event::Alert(AlertEvent::Raised { id, .. }) => id.project == *project,
                _ => false,
            };
            let mut raised: Vec<Event> = events.iter().filter(is_alert).cloned().collect();
            let known = raised.len();
            self.add_alerts(&mut raised, project, &Actor::System, causes);
            alerts.extend(raised.drain(known..));
        }
        alerts
    }
}

fn cause(request: &ChangeRequest, reason: &str) -> AlertCause {
    let number = request.id.number;
    let start = request.window.not_before.unwrap_or_default();
    let environment = request.environments.first().filter(|_| request.environments.len() == 1).cloned();
    let message = format!("change request {number}, scheduled for {start}, cannot be applied: {reason}");
    AlertCause { change: Some(number), ..AlertCause::new(AlertKind::ScheduleMissed, environment, message) }
}
