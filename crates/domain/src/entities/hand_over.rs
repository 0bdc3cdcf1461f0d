//! The hand-over of a credential from a user who leaves to the actor of the command. The same command ends every secret
//! that the user may know, so a credential never loses a holder who can still use it.

use crate::access::Denial;
use crate::audit::change::AuditChange;
use crate::entities::rules::{Decision, EntityCommand, EntityEvent};
use crate::{
    Actor, ApiKey, ChangeAction, Command, CommandProperties, CommandWeight, Commit, Digest, EffectAction,
    EnrolmentCommand, Event, EventEffect, KeyRef, KeyRotation, Permission, Receipt, Rejection, Resource,
    ResourceKind, State, UserId, WebhookCommand, WebhookId, WebhookSecret,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct HandOver {
    pub from: UserId,
    pub item: HandOverItem,
}

/// A credential, with its new secret if it has one.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HandOverItem {
    ApiKey {
        key: KeyRef,
        hash: Digest,
        prefix: String,
    },
    /// A trust rule or a join token. The token keeps its instances, but cannot enrol new ones.
    Rule(KeyRef),
    Webhook {
        id: WebhookId,
        secret: WebhookSecret,
    },
}

/// Follows the events that have ended the secret.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum HandOverEvent {
    Key { from: UserId, key: KeyRef },
    Webhook { from: UserId, id: WebhookId },
}

impl<'a> EntityCommand<'a> for &'a HandOver {
    fn properties(&self) -> CommandProperties<'a> {
        let project = match &self.item {
            HandOverItem::ApiKey { key, .. } | HandOverItem::Rule(key) => key.project.as_ref(),
            HandOverItem::Webhook { id, .. } => Some(&id.project),
        };
        CommandProperties::new(project, CommandWeight::Upkeep)
    }

    fn decide(&self, decision: &Decision<'_>) -> Result<Vec<Event>, Rejection> {
        decision.require(Permission::UserWrite, Resource::Platform)?;
        let actor = &decision.proposal.actor;
        // A platform key whose creator is the system would count as a first administrator key.
        if *actor == Actor::System || decision.state.users_behind(actor).contains(&self.from) {
            return Err(Rejection::Denied(Denial::OutOfScope));
        }

        let from = self.from.clone();
        let (key, mut events) = match self.item.clone() {
            HandOverItem::ApiKey { key, .. }
                if decision.state.api_key(&key).is_some_and(ApiKey::is_assistant) =>
            {
                return Err(Rejection::Denied(Denial::Assistant));
            }
            HandOverItem::ApiKey { key, hash, prefix } => {
                let rotation = KeyRotation { key: key.clone(), hash, prefix, overlap_ms: 0 };
                // The requests end below, with their own reason. The keys of assistants are items of their own.
                let mut events = decision.events(&Command::RotateApiKey(rotation))?;
                events.retain(|event| matches!(event, Event::ApiKeyRotated(_)));
                (key, events)
            }
            HandOverItem::Rule(key) => (key.clone(), decision.close_rule(&key)?),
            HandOverItem::Webhook { id, secret } => {
                let rotation = WebhookCommand::Rotate { id: id.clone(), secret, overlap_ms: 0 };
                let mut events = decision.events(&Command::Webhook(rotation))?;
                events.push(Event::HandOver(HandOverEvent::Webhook { from, id }));
                return Ok(events);
            }
        };

        // The user may have submitted any request of the key.
        let author = Actor::ApiKey(key.clone());
        let requests = decision.state.open_changes().filter(|request| request.author == author);
        events.push(Event::HandOver(HandOverEvent::Key { from, key }));
        events.extend(requests.map(|request| request.withdrawn("the API key of the author was handed over")));
        Ok(events)
    }
}

impl Decision<'_> {
    /// The events that stop a join token from enrolling instances. A trust rule has no secret, and needs no events.
    fn close_rule(&self, key: &KeyRef) -> Result<Vec<Event>, Rejection> {
        let missing = || Rejection::ApiKeyNotFound(key.id.clone());
        let project = key.project.clone().ok_or_else(missing)?;
        self.require(Permission::EnrolmentWrite, Resource::Project(&project))?;
        let rule = self.state.enrolment_rule(key).ok_or_else(missing)?;
        self.within_own_rights(self.state.api_key(key).ok_or_else(missing)?)?;

        if rule.join().is_none_or(|terms| terms.is_deleted) {
            return Ok(Vec::new());
        }
        let deletion = EnrolmentCommand::DeleteJoinToken { project, id: key.id.clone(), deregister: false };
        self.events(&Command::Enrolment(deletion))
    }
}

impl<'a> EntityEvent<'a> for &'a HandOverEvent {
    fn evolve(&self, state: &mut State, committed: &Commit) {
        match *self {
            HandOverEvent::Key { from, key } => state.hand_over_key(key, from, &committed.actor),
            HandOverEvent::Webhook { from, id } => state.remove_webhook_holder(id, from),
        }
    }

    /// The `author` is the user who leaves.
    fn audit(&self) -> Option<AuditChange<'a>> {
        let (from, resource) = match *self {
            HandOverEvent::Key { from, key } => (from, key.to_string()),
            HandOverEvent::Webhook { from, id } => (from, id.path()),
        };
        let author = Some(Actor::User(from.clone()).to_string());
        Some(AuditChange { author, ..AuditChange::new(ChangeAction::CredentialHandOver, &resource) })
    }

    fn effect(&self, _: &State) -> Option<EventEffect<'a>> {
        let (HandOverEvent::Key { from, .. } | HandOverEvent::Webhook { from, .. }) = *self;
        Some(EventEffect::new(EffectAction::Update, ResourceKind::User, from, None))
    }

    fn receipt(&self, _: &State, _: &[Event]) -> Option<Receipt> {
        None
    }
}

impl State {
    /// The API keys that a user created, rotated or took over, directly or through other keys, with those of join tokens
    /// and trust rules. A key that is found only through its creator comes before that creator.
    pub fn api_keys_held_by(&self, user: &UserId) -> Vec<&ApiKey> {
        let mut held = self.api_keys_made_by(user);
        held.reverse();
        let made: BTreeSet<KeyRef> = held.iter().map(|key| key.key.clone()).collect();
        held.extend(
            self.api_keys.values().filter(|key| key.holders.contains(user) && !made.contains(&key.key)),
        );
        held
    }

    /// The successor also takes the place of the creator, if the key stems from the user.
    fn hand_over_key(&mut self, key: &KeyRef, from: &UserId, successor: &Actor) {
        let is_creator = self.api_keys_made_by(from).iter().any(|made| made.key == *key);
        let successors = self.users_behind(successor);
        // A join token without instances is gone by now.
        let Some(key) = self.api_keys.get_mut(key) else { return };

        key.holders.remove(from);
        key.holders.extend(successors);
        if is_creator {
            key.created_by = successor.clone();
            key.origin = None;
        }
    }
}
