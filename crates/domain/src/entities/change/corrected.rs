//! Resolves the alert about an aborted or undone request, once another request has changed all of its configs.

use super::review_outcome;
use crate::{Alert, AlertEvent, AlertKind, AlertState, ChangeRequestId, Event, ReviewOutcome, State};
use std::collections::BTreeSet;

impl State {
    /// `self` is the state before the events.
    pub(crate) fn corrected_alerts(&self, events: &[Event]) -> Vec<Event> {
        if !self.era().resolves_corrected_alerts() {
            return Vec::new();
        }
        let Some((id, ReviewOutcome::Request { .. })) = review_outcome(events) else { return Vec::new() };
        let Some(applied) = self.change(id) else { return Vec::new() };

        let written: BTreeSet<_> = applied.changed_layers().collect();
        let is_corrected = |number| {
            self.change(&ChangeRequestId { number, ..id.clone() })
                .is_some_and(|failed| failed.changed_layers().all(|layer| written.contains(layer)))
        };
        let resolved =
            |alert: &Alert| AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() };
        self.alerts(&id.project)
            .filter(|alert| matches!(alert.cause.kind, AlertKind::RolloutAborted | AlertKind::ChangeUndone))
            .filter(|alert| {
                alert.state != AlertState::Resolved && alert.cause.change.is_some_and(is_corrected)
            })
            .map(resolved)
            .map(Event::Alert)
            .collect()
    }
}
