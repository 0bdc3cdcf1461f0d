//! The command and the events of alerts, and their table.

use super::{Alert, AlertCause, AlertCommand, AlertEvent, AlertKind, AlertState};
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::limits::ALERTS_PER_PROJECT_MAX;
use crate::{
    Actor, AlertId, ChangeAction, CommandProperties, CommandWeight, Commit, EffectAction, EnvironmentId,
    Event, EventEffect, Permission, ProjectName, Receipt, Rejection, Resource, ResourceKind, ReviewRefusal,
    State,
};

impl<'a> EntityCommand<'a> for &'a AlertCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let (project, weight) = match *self {
            AlertCommand::Acknowledge { id } => (&id.project, CommandWeight::Upkeep),
            AlertCommand::Observe { environment, .. } => (&environment.project, CommandWeight::Upkeep),
            AlertCommand::Warn { project, .. } => (project, CommandWeight::Upkeep),
            AlertCommand::DateSecrets { id, .. } => (&id.project, CommandWeight::Upkeep),
            AlertCommand::SetSecretPolicy { project, .. } => (project, CommandWeight::Steady),
        };
        CommandProperties::new(Some(project), weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let id = match *self {
            AlertCommand::Acknowledge { id } => id,
            AlertCommand::Warn { project, cause, is_present } => {
                return decision.warn(project, cause, *is_present);
            }
            AlertCommand::SetSecretPolicy { project, max_age_ms } => {
                return decision.set_secret_policy(project, *max_age_ms);
            }
            AlertCommand::DateSecrets { id, dates } => {
                decision.require_system()?;
                return Ok(vec![Event::Alert(AlertEvent::SecretsDated {
                    id: id.clone(),
                    dates: dates.clone(),
                })]);
            }
            AlertCommand::Observe { environment, kind, message } => {
                decision.require_system()?;
                let Some(message) = message else {
                    return Ok(decision.state.resolve_alerts_in(environment, *kind));
                };
                decision.existing_environment(environment)?;
                let cause = AlertCause::new(*kind, Some(environment.name.clone()), message);
                return Ok(decision.state.raise_alerts(&environment.project, &Actor::System, vec![cause]));
            }
        };

        // A missing alert is reported only after the permissions, so that a stranger cannot find out which exist.
        let alert = decision.state.alert(id);
        let environment = alert.and_then(Alert::environment);
        let resource = environment.as_ref().map_or(Resource::Project(&id.project), Resource::Environment);
        let is_own_stop = |alert: &Alert| {
            matches!(alert.cause.kind, AlertKind::RolloutAborted | AlertKind::ChangeUndone)
                && (&alert.actor, alert.count) == (&decision.proposal.actor, 1)
                && decision.state.era().acknowledges_own_stops()
        };
        if !alert.is_some_and(is_own_stop) {
            decision.require(Permission::AlertAcknowledge, resource)?;
        }
        decision.require(Permission::EnvironmentRead, resource)?;
        decision.existing_project(&id.project)?;
        let alert = alert.ok_or(ReviewRefusal::NoAlert(id.number))?;

        let Actor::User(user) = &decision.proposal.actor else { return Err(ReviewRefusal::NotAUser.into()) };
        if alert.cause.excluded.contains(user) {
            return Err(ReviewRefusal::OwnEmergency.into());
        }

        let event = Event::Alert(AlertEvent::Acknowledged { id: id.clone(), cause: alert.cause.clone() });
        Ok((alert.state == AlertState::Open).then_some(event).into_iter().collect())
    }
}

impl<'a> EntityEvent<'a> for &'a AlertEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            // The emergency change may have deleted the project.
            AlertEvent::Raised { id, .. } if state.project(&id.project).is_none() => {}
            AlertEvent::Raised { id, cause } => {
                let earlier = state.alert(id);
                let alert = Alert {
                    id: id.clone(),
                    cause: cause.clone(),
                    actor: committed.actor.clone(),
                    count: earlier.map_or(0, |alert| alert.count) + 1,
                    revision: committed.revision,
                    state: AlertState::Open,
                    created_at: earlier.map_or(committed.at, |alert| alert.created_at),
                    updated_at: committed.at,
                    acknowledged_by: None,
                };
                state.alerts.insert(id.clone(), alert);
                state.use_number(&id.project, id.number, |last| &mut last.alert);
            }
            AlertEvent::Acknowledged { id, .. } => {
                if let (Some(alert), Actor::User(user)) = (state.alerts.get_mut(id), &committed.actor) {
                    alert.state = AlertState::Acknowledged;
                    alert.updated_at = committed.at;
                    alert.acknowledged_by = Some(user.clone());
                }
            }
            AlertEvent::Resolved { id, .. } => {
                if let Some(alert) = state.alerts.get_mut(id) {
                    alert.state = AlertState::Resolved;
                    alert.updated_at = committed.at;
                }
            }
            AlertEvent::Removed { id } => drop(state.alerts.remove(id)),
            AlertEvent::SecretPolicySet { project, max_age_ms } => {
                state.change_project(project, committed, |project| project.secret_max_age_ms = *max_age_ms);
            }
            AlertEvent::SecretsDated { id, dates } => state.date_secrets(id, dates),
        }
    }

    fn audit(&self) -> Option<AuditChange<'a>> {
        let (action, id, cause) = match *self {
            AlertEvent::Raised { id, cause } => (ChangeAction::AlertOpen, id, cause),
            AlertEvent::Acknowledged { id, cause } => (ChangeAction::AlertAcknowledge, id, cause),
            AlertEvent::Resolved { id, cause } => (ChangeAction::AlertResolve, id, cause),
            AlertEvent::SecretPolicySet { project, max_age_ms } => {
                let change = AuditChange::new(ChangeAction::ProjectSecretPolicy, project);
                return Some(AuditChange { secret_max_age_ms: *max_age_ms, ..change });
            }
            AlertEvent::Removed { .. } | AlertEvent::SecretsDated { .. } => return None,
        };
        Some(AuditChange {
            environment: cause.environment.as_ref(),
            kind: Some(cause.kind.name()),
            message: Some(&cause.message),
            ..AuditChange::new(action, &id.path())
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        if let AlertEvent::SecretPolicySet { project, .. } = *self {
            return Some(EventEffect::new(EffectAction::Update, ResourceKind::Project, project, None));
        }
        let AlertEvent::Acknowledged { id, .. } = *self else { return None };
        Some(EventEffect::new(EffectAction::Update, ResourceKind::Alert, &id.path(), None))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    pub fn alert(&self, id: &AlertId) -> Option<&Alert> {
        self.alerts.get(id)
    }

    /// The alerts of a project, the oldest first.
    pub fn alerts(&self, project: &ProjectName) -> impl DoubleEndedIterator<Item = &Alert> + use<'_> {
        self.alerts.range(AlertId::all(project)).map(|(_, alert)| alert)
    }

    /// The events that open alerts. An open alert of the same actor about the same thing is reused. Never refuses: in a
    /// full project the oldest alerts go, open ones last.
    pub(crate) fn raise_alerts(
        &self,
        project: &ProjectName,
        actor: &Actor,
        causes: Vec<AlertCause>,
    ) -> Vec<Event> {
        let mut events = Vec::new();
        self.add_alerts(&mut events, project, actor, causes);
        events
    }

    /// As [`Self::raise_alerts`], after events that may open alerts themselves.
    pub(crate) fn add_alerts(
        &self,
        events: &mut Vec<Event>,
        project: &ProjectName,
        actor: &Actor,
        causes: Vec<AlertCause>,
    ) {
        if causes.is_empty() {
            return;
        }

        // The state does not have the alerts of the earlier events yet, but their numbers are taken.
        let mut last = self.last_numbers(project).alert;
        let mut count = self.alerts(project).count();
        for event in events.iter() {
            if let Event::Alert(AlertEvent::Raised { id, .. }) = event
                && id.number > last
            {
                last = id.number;
                count += 1;
            }
        }

        let mut raised = Vec::new();
        for cause in causes {
            let is_same = |alert: &&Alert| {
                let own = &alert.cause;
                (alert.state, &alert.actor) == (AlertState::Open, actor)
                    && (own.kind, &own.environment, own.webhook, own.change)
                        == (cause.kind, &cause.environment, cause.webhook, cause.change)
                    // Each quota has its own alert.
                    && (own.kind != AlertKind::QuotaNearlyUsed || own.message == cause.message)
            };
            let id = if let Some(open) = self.alerts(project).find(is_same) {
                open.id.clone()
            } else {
                let id = AlertId { project: project.clone(), number: self.next_number(last) };
                last = id.number;
                count += 1;
                id
            };
            raised.push((id, cause));
        }

        // The sort is stable, so the oldest alerts go first, and open ones only if no others are left.
        let mut old: Vec<&Alert> =
            self.alerts(project).filter(|alert| raised.iter().all(|(id, _)| *id != alert.id)).collect();
        old.sort_by_key(|alert| alert.state == AlertState::Open);
        old.truncate(count.saturating_sub(ALERTS_PER_PROJECT_MAX));
        let removed = old.into_iter().map(|alert| AlertEvent::Removed { id: alert.id.clone() });
        let raised = raised.into_iter().map(|(id, cause)| AlertEvent::Raised { id, cause });
        events.extend(removed.chain(raised).map(Event::Alert));
    }

    fn unresolved_alerts(
        &self,
        environment: &EnvironmentId,
        kind: AlertKind,
    ) -> impl Iterator<Item = &Alert> + use<'_> {
        let name = Some(environment.name.clone());
        self.alerts(&environment.project).filter(move |alert| {
            alert.cause.kind == kind && alert.cause.environment == name && alert.state != AlertState::Resolved
        })
    }

    /// An open or acknowledged alert of this kind about the environment.
    pub fn unresolved_alert(&self, environment: &EnvironmentId, kind: AlertKind) -> Option<&Alert> {
        self.unresolved_alerts(environment, kind).next()
    }

    /// The events that resolve the alerts of this kind about the environment.
    pub(crate) fn resolve_alerts_in(&self, environment: &EnvironmentId, kind: AlertKind) -> Vec<Event> {
        let resolved =
            |alert: &Alert| AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() };
        self.unresolved_alerts(environment, kind).map(resolved).map(Event::Alert).collect()
    }

    /// The open or acknowledged alerts of this kind, in all projects.
    pub fn unresolved_alerts_of_kind(&self, kind: AlertKind) -> impl Iterator<Item = &Alert> {
        self.alerts
            .values()
            .filter(move |alert| alert.cause.kind == kind && alert.state != AlertState::Resolved)
    }

    /// The open alerts of the cluster, for each kind.
    pub fn open_alert_counts(&self) -> Vec<(AlertKind, u64)> {
        let count = |kind| {
            self.alerts
                .values()
                .filter(|alert| (alert.state, alert.cause.kind) == (AlertState::Open, kind))
                .count() as u64
        };
        AlertKind::ALL.into_iter().map(|kind| (kind, count(kind))).collect()
    }

    /// The events that resolve the alerts about a webhook.
    pub(crate) fn resolve_alerts_of(&self, webhook: &crate::WebhookId) -> Vec<Event> {
        let about = |alert: &&Alert| {
            alert.cause.webhook == Some(webhook.number) && alert.state != AlertState::Resolved
        };
        let resolved =
            |alert: &Alert| AlertEvent::Resolved { id: alert.id.clone(), cause: alert.cause.clone() };
        self.alerts(&webhook.project).filter(about).map(resolved).map(Event::Alert).collect()
    }
}
