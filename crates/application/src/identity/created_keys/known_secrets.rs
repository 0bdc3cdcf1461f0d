//! Which secrets a user may know, worked out from the audit log.
//!
//! The replicated state records everyone who has ever held an API key, and passes them on to all that the key creates.
//! It does not record when their secrets ended. So the audit is replayed: a user knows the secrets that were issued to
//! the user, or to a key at a time when the user knew one of its valid secrets. The replay only clears what the state
//! attributes to the user. Whatever the audit does not show stays attributed.

use crate::error::Error;
use crate::identity::{AuditAction, Users};
use crate::ports::identity::{AuditQuery, AuditRecord, NewAuditRecord};
use domain::limits::API_KEY_OVERLAP_MS_MAX;
use domain::{Actor, ApiKey, ChangeAction, Revision, State, Timestamp, UserId, Webhook};
use serde_json::Value;
use std::collections::BTreeMap;

const UNPROVEN: &str =
    "the user may know its secret, and the audit log lacks the records that would rule this out";

/// What one user may know. Each answer is a reason as a sentence, or `None` if the item is not the user's.
pub(crate) struct KnownSecrets {
    user: Actor,
    /// By the name that the key has as an actor.
    keys: BTreeMap<String, KeyHistory>,
    /// By path; only those whose creation is in the audit log.
    webhooks: BTreeMap<String, WebhookHistory>,
}

struct KeyHistory {
    /// The revision of its current secret.
    revision: Revision,
    /// Whether its creation is in the audit log.
    is_whole: bool,
    /// Why its creation counts as the user's.
    creation: Option<String>,
    /// Why the user may know the current secret.
    current: Option<String>,
    /// Why the user may know the previous secret.
    previous: Option<String>,
    /// When the last of the replaced secrets that the user may know ends.
    known_until: Option<Timestamp>,
}

struct WebhookHistory {
    /// The revision of its last record.
    revision: Revision,
    reason: Option<String>,
}

impl Users {
    /// Replays the audit log, as far as it has the changes of this state, for a use case that checks the caller itself.
    pub(crate) async fn known_secrets(&self, state: &State, user: &UserId) -> Result<KnownSecrets, Error> {
        use ChangeAction as A;
        let trail = &self.changes.audit;
        let of_keys =
            [A::ApiKeyCreate, A::ApiKeyRotate, A::JoinTokenCreate, A::TrustRuleCreate, A::CredentialHandOver];
        let mut records: Vec<AuditRecord> = Vec::new();
        for action in of_keys.into_iter().map(A::as_str).chain(["webhook.*"]) {
            records.extend(trail.successes(action, AuditQuery::default()).await?);
        }

        // The records before a gap say nothing about the time after it, and a restore has undone those that it lost.
        let gaps =
            AuditQuery { action: Some(AuditAction::AuditGap.as_str().to_owned()), ..AuditQuery::default() };
        let last_gap = trail.log.search(&gaps, None, 1).await?.first().map_or(0, |gap| gap.number);
        let is_in_state =
            |revision: Revision| revision <= state.revision() && state.header().gaps.has(revision.0);
        records.retain(|stored| stored.number > last_gap);
        records.sort_by_key(|stored| stored.number);

        let held: BTreeMap<String, &ApiKey> =
            state.api_keys_held_by(user).into_iter().map(|key| (actor_of(key), key)).collect();
        let mut known = KnownSecrets {
            user: Actor::User(user.clone()),
            keys: BTreeMap::new(),
            webhooks: BTreeMap::new(),
        };
        for AuditRecord { record, .. } in &records {
            if let Some((revision, _)) = record.revision.filter(|(revision, _)| is_in_state(*revision)) {
                known.replay(record, revision, &held);
            }
        }
        Ok(known)
    }
}

impl KnownSecrets {
    /// A key is the user's if the user may have created it, or may know a secret that is still valid.
    pub(crate) fn reason_for_key(&self, key: &ApiKey, now: Timestamp) -> Option<String> {
        let history = self.keys.get(&actor_of(key)).filter(|history| history.revision == key.revision);
        let Some(history) = history else { return Some(UNPROVEN.to_owned()) };
        if let Some(reason) = history.creation.as_ref().or(history.secret_at(now)) {
            return Some(reason.clone());
        }
        let may_be_creator = key.created_by == self.user || matches!(key.created_by, Actor::ApiKey(_));
        (!history.is_whole && may_be_creator).then(|| UNPROVEN.to_owned())
    }

    /// Only its revocation or its hand-over ends the requests of a key, so the key is also the user's while one is open
    /// that the user may have submitted.
    pub(crate) fn reason_for_author(&self, state: &State, key: &ApiKey, now: Timestamp) -> Option<String> {
        let author = Actor::ApiKey(key.key.clone());
        let mut open = state
            .open_changes()
            .filter(|request| request.author == author && request.ending_at(now).is_none());
        let request = open.find(|request| self.had_secret_until(&author, request.created_at))?;
        Some(format!(
            "the user's secret has ended, but the user may have submitted {} with it",
            request.id.path()
        ))
    }

    /// A webhook is the user's if the user may have created, changed or rotated it.
    pub(crate) fn reason_for_webhook(&self, webhook: &Webhook) -> Option<String> {
        match self.webhooks.get(&webhook.id.path()).filter(|history| history.revision >= webhook.revision) {
            Some(history) => history.reason.clone(),
            None => Some(UNPROVEN.to_owned()),
        }
    }

    /// Whether the time `at` is no later than the end of the user's last replaced secret of this key.
    pub(crate) fn had_secret_until(&self, actor: &Actor, at: Timestamp) -> bool {
        self.keys.get(&actor.to_string()).and_then(|history| history.known_until).is_some_and(|end| at <= end)
    }

    fn replay(&mut self, record: &NewAuditRecord, revision: Revision, held: &BTreeMap<String, &ApiKey>) {
        use ChangeAction as A;
        let detail: Value = serde_json::from_str(&record.detail).unwrap_or_default();
        let key = format!("api-key:{}", record.resource.rsplit('/').next().unwrap_or_default());

        match A::parse(&record.action) {
            Some(A::ApiKeyCreate) => {
                self.keys.insert(key, KeyHistory::created(revision, self.reason(record, "created it")));
            }
            Some(A::JoinTokenCreate | A::TrustRuleCreate) => {
                let history = KeyHistory::created(revision, self.reason(record, "created it"));
                self.keys.extend(detail["author"].as_str().map(|key| (key.to_owned(), history)));
            }
            Some(A::ApiKeyRotate) => {
                let reason = self.reason(record, "rotated it");
                let stored = held.get(&key).copied().filter(|stored| stored.revision == revision);
                let overlap_end = overlap_end(record.at, detail["overlap_ms"].as_u64(), stored);
                let history = self.keys.entry(key).or_insert_with(|| KeyHistory::unrecorded(revision));
                history.rotate(record.at, overlap_end, reason);
                history.revision = revision;
            }
            // A join token or a trust rule changes hands without a rotation.
            Some(A::CredentialHandOver) => {
                if let Some(reason) = self.reason(record, "took it over")
                    && let Some(history) = self.keys.get_mut(&key)
                {
                    history.current = Some(reason);
                }
            }
            Some(A::WebhookCreate) => {
                let reason = self.reason(record, "created it");
                self.webhooks.insert(record.resource.clone(), WebhookHistory { revision, reason });
            }
            action => {
                let adds_holder = matches!(action, Some(A::WebhookUpdate | A::WebhookRotate));
                let reason = self.reason(record, "changed or rotated it").filter(|_| adds_holder);
                if let Some(history) = self.webhooks.get_mut(&record.resource) {
                    history.revision = revision;
                    history.reason = history.reason.take().or(reason);
                }
            }
        }
    }

    /// Why the user may be the actor of a record.
    fn reason(&self, record: &NewAuditRecord, deed: &str) -> Option<String> {
        let actor: &str = &record.actor;
        let at = record.at;
        if actor == self.user.to_string() {
            return Some(format!("the user {deed} at {at}"));
        }
        let id = actor.strip_prefix("api-key:")?;
        let may_know = self.keys.get(actor).is_none_or(|history| history.secret_at(at).is_some());
        may_know.then(|| {
            format!("the API key {id} {deed} at {at}, when the user may have known that key's secret")
        })
    }
}

impl KeyHistory {
    fn created(revision: Revision, reason: Option<String>) -> Self {
        Self {
            revision,
            is_whole: true,
            creation: reason.clone(),
            current: reason,
            previous: None,
            known_until: None,
        }
    }

    /// A key that is older than the audit log, so the user may know its secret.
    fn unrecorded(revision: Revision) -> Self {
        Self { is_whole: false, current: Some(UNPROVEN.to_owned()), ..Self::created(revision, None) }
    }

    /// Why the user may know a secret that is valid at this time.
    fn secret_at(&self, at: Timestamp) -> Option<&String> {
        let previous = self.previous.as_ref().filter(|_| self.known_until.is_some_and(|end| at < end));
        self.current.as_ref().or(previous)
    }

    /// The current secret lasts until `overlap_end`, and the one before it ends at once.
    fn rotate(&mut self, at: Timestamp, overlap_end: Timestamp, reason: Option<String>) {
        self.known_until =
            if self.current.is_some() { Some(overlap_end) } else { self.known_until.map(|end| end.min(at)) };
        self.previous = std::mem::replace(&mut self.current, reason);
    }
}

/// When the secret ends that a rotation has replaced. A record from before format version 6 lacks the overlap. The
/// `stored` key then has it, if this was its last rotation. Otherwise it may have been the longest one.
fn overlap_end(at: Timestamp, recorded_ms: Option<u64>, stored: Option<&ApiKey>) -> Timestamp {
    match stored {
        Some(key) => key.previous.as_ref().map_or(at, |previous| previous.ends_at),
        None => Timestamp(at.0.saturating_add_unsigned(recorded_ms.unwrap_or(API_KEY_OVERLAP_MS_MAX))),
    }
}

fn actor_of(key: &ApiKey) -> String {
    Actor::ApiKey(key.key.clone()).to_string()
}
