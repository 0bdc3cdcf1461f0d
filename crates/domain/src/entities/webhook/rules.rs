//! The commands and events of webhooks.

use super::{Webhook, WebhookPatch, WebhookPause, WebhookSealing, WebhookSecret, WebhookSettings};
use crate::access::{Denial, Principal, authorize};
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent, within};
use crate::limits::{API_KEY_OVERLAP_MS_MAX, WEBHOOKS_PER_PROJECT_MAX};
use crate::{
    Actor, AlertCause, AlertKind, ChangeAction, CommandProperties, CommandWeight, Commit, Digest,
    EffectAction, EnvironmentId, Event, EventEffect, Limit, Permission, ProjectName, Receipt, Rejection,
    Resource, ResourceKind, ReviewRefusal, Revision, State, Timestamp, WebhookId,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The number of skipped events that a webhook remembers.
const SKIPPED_MAX: usize = 100;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookCommand {
    Create {
        project: ProjectName,
        settings: WebhookSettings,
        secret: WebhookSecret,
    },
    /// The form of `Patch` in format version 3. `None` leaves a value unchanged.
    Update {
        id: WebhookId,
        settings: Option<WebhookSettings>,
        enabled: Option<bool>,
    },
    Rotate {
        id: WebhookId,
        secret: WebhookSecret,
        overlap_ms: u64,
    },
    Delete {
        id: WebhookId,
    },
    /// Records how far deliveries have come. System actor only.
    Advance {
        progress: Vec<WebhookProgress>,
    },
    Patch {
        id: WebhookId,
        patch: WebhookPatch,
    },
    /// Gives up the delivery of one event.
    Skip {
        id: WebhookId,
        event: String,
    },
    /// System actor only.
    Seal(WebhookSealing),
}

/// What the leader knows about the deliveries of one webhook.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct WebhookProgress {
    pub id: WebhookId,
    /// The revision of the webhook that the leader used. After a later change, only the cursor counts.
    pub seen: Revision,
    pub cursor: Revision,
    pub failing_since: Option<Timestamp>,
    pub disabled: Option<WebhookPause>,
}

/// Each event but `Deleted` has the webhook as it is afterwards.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookEvent {
    Created(Box<Webhook>),
    Updated(Box<Webhook>),
    Rotated(Box<Webhook>),
    Disabled(Box<Webhook>),
    Advanced(Box<Webhook>),
    Deleted(WebhookId),
    Skipped(Box<Webhook>),
    Sealed(Box<Webhook>),
}

impl<'a> EntityCommand<'a> for &'a WebhookCommand {
    fn properties(&self) -> CommandProperties<'a> {
        let (project, weight) = match *self {
            WebhookCommand::Create { project, .. } => {
                (Some(project), CommandWeight::Grows { content_bytes: 0 })
            }
            WebhookCommand::Update { id, .. }
            | WebhookCommand::Rotate { id, .. }
            | WebhookCommand::Patch { id, .. }
            | WebhookCommand::Skip { id, .. }
            | WebhookCommand::Seal(WebhookSealing { id, .. }) => (Some(&id.project), CommandWeight::Steady),
            WebhookCommand::Delete { id } => (Some(&id.project), CommandWeight::Upkeep),
            WebhookCommand::Advance { .. } => (None, CommandWeight::Upkeep),
        };

        CommandProperties::new(project, weight)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        let state = decision.state;
        let who = decision.proposal.principal();
        let at = decision.proposal.at;
        let revision = state.revision().next();

        match *self {
            WebhookCommand::Create { project, settings, secret } => {
                decision.may_set_up(project, settings, &BTreeSet::new())?;
                within(Limit::Webhooks, state.webhooks(project).count(), WEBHOOKS_PER_PROJECT_MAX)?;
                Ok(vec![Event::Webhook(WebhookEvent::Created(Box::new(Webhook {
                    id: WebhookId {
                        project: project.clone(),
                        number: state.next_number(state.last_numbers(project).webhook),
                    },
                    settings: settings.clone(),
                    secret: secret.clone(),
                    previous: None,
                    // A new webhook gets only the changes after its creation.
                    cursor: revision,
                    failing_since: None,
                    disabled: None,
                    created_at: at,
                    created_by: decision.proposal.actor.clone(),
                    created_revision: revision,
                    revision,
                    skipped: Vec::new(),
                    holders: None,
                })))])
            }
            WebhookCommand::Update { id, settings, enabled } => {
                let old = state.usable_webhook(who, id, at)?;
                if let Some(settings) = settings {
                    decision.may_set_up(&id.project, settings, &BTreeSet::new())?;
                }
                Ok(state.update_webhook(old, settings.as_ref().unwrap_or(&old.settings).clone(), *enabled))
            }
            WebhookCommand::Patch { id, patch } => {
                let old = state.usable_webhook(who, id, at)?;
                let settings = patch.over(&old.settings);
                decision.may_set_up(&id.project, &settings, &old.settings.environments)?;
                Ok(state.update_webhook(old, settings, patch.enabled))
            }
            WebhookCommand::Skip { id, event } => {
                Ok(vec![state.skip_event(state.usable_webhook(who, id, at)?, event)])
            }
            WebhookCommand::Seal(sealing) => {
                decision.require_system()?;
                let sealed = state.webhook(&sealing.id).and_then(|old| sealing.over(old));
                Ok(sealed
                    .map(|new| Event::Webhook(WebhookEvent::Sealed(Box::new(new))))
                    .into_iter()
                    .collect())
            }
            WebhookCommand::Rotate { id, secret, overlap_ms } => {
                let old = state.usable_webhook(who, id, at)?;
                if *overlap_ms > API_KEY_OVERLAP_MS_MAX {
                    return Err(Rejection::LimitReached {
                        limit: Limit::OverlapMs,
                        max: API_KEY_OVERLAP_MS_MAX,
                    });
                }
                let until = Timestamp(at.0.saturating_add_unsigned(*overlap_ms));
                let previous = (*overlap_ms > 0).then(|| (old.secret.clone(), until));
                let webhook = Webhook { secret: secret.clone(), previous, revision, ..old.clone() };
                Ok(vec![Event::Webhook(WebhookEvent::Rotated(Box::new(webhook)))])
            }
            WebhookCommand::Delete { id } => {
                state.managed_webhook(who, id, at)?;
                Ok([vec![Event::Webhook(WebhookEvent::Deleted(id.clone()))], state.resolve_alerts_of(id)]
                    .concat())
            }
            WebhookCommand::Advance { progress } => {
                decision.require_system().map(|()| state.advances(progress))
            }
        }
    }
}

impl Decision<'_> {
    /// `named` are the environments that the webhook has already. They may have been deleted.
    fn may_set_up(
        &self,
        project: &ProjectName,
        settings: &WebhookSettings,
        named: &BTreeSet<crate::EnvironmentName>,
    ) -> Result<(), Rejection> {
        let who = self.proposal.principal();
        let at = self.proposal.at;
        self.state.may_receive(who, project, settings, at).map_err(Rejection::Denied)?;
        self.existing_project(project)?;
        let id =
            |name: &crate::EnvironmentName| EnvironmentId { project: project.clone(), name: name.clone() };
        settings
            .environments
            .difference(named)
            .try_for_each(|name| self.existing_environment(&id(name)).map(drop))
    }
}

impl State {
    /// Checks that the principal may manage webhooks, and read all that these settings cover.
    pub fn may_receive(
        &self,
        who: Principal<'_>,
        project: &ProjectName,
        settings: &WebhookSettings,
        at: Timestamp,
    ) -> Result<(), Denial> {
        for permission in [Permission::WebhookWrite, Permission::SchemaRead, Permission::EnvironmentRead] {
            authorize(self, who, permission, Resource::Project(project), at)?;
        }
        let reads = |resource: Resource<'_>| authorize(self, who, Permission::DocumentRead, resource, at);
        let all = reads(Resource::Project(project));
        if all.is_ok() || settings.environments.is_empty() {
            return all;
        }
        let id =
            |name: &crate::EnvironmentName| EnvironmentId { project: project.clone(), name: name.clone() };
        settings.environments.iter().try_for_each(|name| reads(Resource::Environment(&id(name))))
    }

    /// A webhook that the principal may see and delete.
    pub fn managed_webhook(
        &self,
        who: Principal<'_>,
        id: &WebhookId,
        at: Timestamp,
    ) -> Result<&Webhook, Rejection> {
        authorize(self, who, Permission::WebhookWrite, Resource::Project(&id.project), at)
            .map_err(Rejection::Denied)?;
        self.project(&id.project).ok_or_else(|| Rejection::ProjectNotFound(id.project.clone()))?;
        Ok(self.webhook(id).ok_or(ReviewRefusal::NoWebhook(id.number))?)
    }

    /// A webhook whose events the principal may also direct.
    pub fn usable_webhook(
        &self,
        who: Principal<'_>,
        id: &WebhookId,
        at: Timestamp,
    ) -> Result<&Webhook, Rejection> {
        let webhook = self.managed_webhook(who, id, at)?;
        self.may_receive(who, &id.project, &webhook.settings, at).map_err(Rejection::Denied)?;
        Ok(webhook)
    }

    fn update_webhook(&self, old: &Webhook, settings: WebhookSettings, enabled: Option<bool>) -> Vec<Event> {
        let disabled = match enabled {
            Some(true) => None,
            Some(false) => old.disabled.or(Some(WebhookPause::ByUser)),
            None => old.disabled,
        };
        let revision = self.revision().next();
        let new = Webhook { settings, disabled, revision, failing_since: None, ..old.clone() };
        let resolved = if disabled.is_none() { self.resolve_alerts_of(&old.id) } else { Vec::new() };
        [vec![Event::Webhook(WebhookEvent::Updated(Box::new(new)))], resolved].concat()
    }

    fn skip_event(&self, old: &Webhook, event: &str) -> Event {
        let mut new = Webhook { revision: self.revision().next(), failing_since: None, ..old.clone() };
        new.skipped.retain(|other| other != event);
        new.skipped.push(event.to_owned());
        new.skipped.drain(..new.skipped.len().saturating_sub(SKIPPED_MAX));
        Event::Webhook(WebhookEvent::Skipped(Box::new(new)))
    }

    /// Never moves a cursor back, because an earlier leader's progress may arrive late.
    fn advances(&self, progress: &[WebhookProgress]) -> Vec<Event> {
        let advanced = progress.iter().filter_map(|report| {
            let old = self.webhook(&report.id).filter(|old| old.disabled.is_none())?;
            let mut new =
                Webhook { cursor: old.cursor.max(report.cursor.min(self.revision())), ..old.clone() };
            // A failure from before the last change says nothing about the webhook as it is now.
            if report.seen == old.revision {
                new.failing_since = report.failing_since;
                new.disabled = report.disabled;
            }
            Some(new)
        });
        self.with_alerts(advanced)
    }

    /// The events that disable all webhooks after a restore.
    pub(crate) fn pause_webhooks(&self) -> Vec<Event> {
        let enabled = self.all_webhooks().filter(|webhook| webhook.disabled.is_none());
        self.with_alerts(enabled.map(|old| Webhook { disabled: Some(WebhookPause::Restored), ..old.clone() }))
    }

    /// The events with which the system stores webhooks that were enabled, and alerts about those that no longer are.
    fn with_alerts(&self, webhooks: impl Iterator<Item = Webhook>) -> Vec<Event> {
        let mut events = Vec::new();
        let mut causes = BTreeMap::<ProjectName, Vec<AlertCause>>::new();
        for webhook in webhooks {
            let Some(pause) = webhook.disabled else {
                events.push(Event::Webhook(WebhookEvent::Advanced(Box::new(webhook))));
                continue;
            };
            causes.entry(webhook.id.project.clone()).or_default().push(AlertCause {
                kind: AlertKind::WebhookDisabled,
                environment: None,
                webhook: Some(webhook.id.number),
                change: None,
                message: format!("webhook {} is disabled: {}", webhook.id.number, pause.reason()),
                excluded: BTreeSet::new(),
                harm: None,
            });
            events.push(Event::Webhook(WebhookEvent::Disabled(Box::new(webhook))));
        }
        for (project, causes) in causes {
            events.extend(self.raise_alerts(&project, &Actor::System, causes));
        }
        events
    }
}

impl<'a> EntityEvent<'a> for &'a WebhookEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        use WebhookEvent as E;
        match *self {
            E::Created(new)
            | E::Updated(new)
            | E::Rotated(new)
            | E::Disabled(new)
            | E::Advanced(new)
            | E::Skipped(new)
            | E::Sealed(new) => {
                state.use_number(&new.id.project, new.id.number, |last| &mut last.webhook);
                state.webhooks.insert(new.id.clone(), Webhook::clone(new));
            }
            E::Deleted(id) => drop(state.webhooks.remove(id)),
        }
        if let E::Created(new) | E::Updated(new) | E::Rotated(new) = *self {
            state.add_webhook_holders(&new.id, committed);
        }
    }

    /// The URL may contain a credential, so only its digest is recorded.
    fn audit(&self) -> Option<AuditChange<'a>> {
        let (action, webhook) = match *self {
            WebhookEvent::Created(webhook) => (ChangeAction::WebhookCreate, webhook),
            WebhookEvent::Updated(webhook) => (ChangeAction::WebhookUpdate, webhook),
            WebhookEvent::Rotated(webhook) => (ChangeAction::WebhookRotate, webhook),
            WebhookEvent::Disabled(webhook) => (ChangeAction::WebhookDisable, webhook),
            WebhookEvent::Deleted(id) => {
                return Some(AuditChange::new(ChangeAction::WebhookDelete, &id.path()));
            }
            WebhookEvent::Sealed(webhook) => (ChangeAction::WebhookSeal, webhook),
            WebhookEvent::Skipped(webhook) => {
                let change = AuditChange::new(ChangeAction::WebhookSkip, &webhook.id.path());
                return Some(AuditChange {
                    description: webhook.skipped.last().map(String::as_str),
                    ..change
                });
            }
            WebhookEvent::Advanced(_) => return None,
        };
        Some(AuditChange {
            digest: Some(Digest::of(&[webhook.settings.url.as_bytes()])),
            environments: Some(&webhook.settings.environments).filter(|named| !named.is_empty()),
            reason: webhook.disabled.map(WebhookPause::reason),
            ..AuditChange::new(action, &webhook.id.path())
        })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (action, id) = match *self {
            WebhookEvent::Created(webhook) => (EffectAction::Create, &webhook.id),
            WebhookEvent::Updated(webhook)
            | WebhookEvent::Rotated(webhook)
            | WebhookEvent::Skipped(webhook) => (EffectAction::Update, &webhook.id),
            WebhookEvent::Deleted(id) => (EffectAction::Delete, id),
            WebhookEvent::Disabled(_) | WebhookEvent::Sealed(_) | WebhookEvent::Advanced(_) => return None,
        };
        let needs = Some((Permission::WebhookWrite, Resource::Project(&id.project)));
        Some(EventEffect::new(action, ResourceKind::Webhook, &id.path(), needs))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        let WebhookEvent::Created(webhook) = *self else { return None };
        Some(Receipt::Webhook(webhook.id.clone()))
    }
}
