//! The messages of webhooks, made from entries of the audit chain. A message has listed fields and a link, and never a
//! document.

use super::chat_details::ChatDetails;
use crate::error::Error;
use domain::{
    Actor, AuditEntry, ChangeAction as A, EnvironmentId, EnvironmentName, ProjectName, RecordedChange,
    RecordedCommand, RecordedSubject, RequestId, Revision, State, Timestamp, Webhook,
};
use serde::Serialize;
use serde_json::json;

/// The audit actions that are events.
pub(super) const EVENT_TYPES: &[A] = &[
    A::AlertAcknowledge,
    A::AlertOpen,
    A::AlertResolve,
    A::ChangeAbort,
    A::ChangeApply,
    A::ChangeApprove,
    A::ChangeComment,
    A::ChangeEmergency,
    A::ChangeExpire,
    A::ChangePropose,
    A::ChangeReject,
    A::ChangeUnapprove,
    A::ChangeWithdraw,
    A::ConfigDelete,
    A::ConfigPut,
    A::ContractDelete,
    A::ContractRegister,
    A::ContractResume,
    A::ContractSuspend,
    A::EnvironmentCreate,
    A::EnvironmentDelete,
    A::EnvironmentUpdate,
    A::PolicyDelete,
    A::PolicySet,
    A::RolloutGuard,
    A::RolloutPause,
    A::RolloutRecall,
    A::RolloutRelease,
    A::RolloutResume,
    A::RolloutStage,
    A::RolloutStart,
    A::RolloutSwitchBack,
    A::RolloutUndo,
    A::SchemaDelete,
    A::SchemaRegister,
];

#[derive(Clone, Debug)]
pub(super) struct WebhookMessage {
    /// The same on every member and in every attempt.
    pub(super) id: String,
    pub(super) kind: String,
    at: Timestamp,
    /// The page of the console, below the project.
    page: String,
    pub(super) data: MessageData,
    /// In a message for a chat: the further events of the same revision.
    pub(super) others: Vec<Self>,
    /// Empty until a message for a chat is sent.
    pub(super) details: ChatDetails,
}

/// The member `data` of a message, without the link.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct MessageData {
    pub(super) project: String,
    pub(super) revision: u64,
    pub(super) actor: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) environment: Option<EnvironmentName>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) environments: Vec<EnvironmentName>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) schema: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) change_request: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) alert: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) stage: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cohort: Option<domain::WaveCounts>,
    /// The state of a guard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) guard: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) consumer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) message: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
}

/// The action of a change, if it is an event.
fn event_type(change: &RecordedChange) -> Option<A> {
    change.action().filter(|action| EVENT_TYPES.contains(action))
}

fn record(entry: &AuditEntry) -> Result<RecordedCommand, Error> {
    entry.read().map_err(|error| Error::Internal(error.into()))
}

/// Whether a type such as `change.apply` matches itself, `change.*` or `*`.
pub(super) fn matches(pattern: &str, kind: &str) -> bool {
    let prefix = pattern.strip_suffix('*').filter(|prefix| prefix.is_empty() || prefix.ends_with('.'));
    prefix.map_or(pattern == kind, |prefix| kind.starts_with(prefix))
}

/// The revision in the id of an event.
pub(super) fn revision_of(id: &str) -> Option<Revision> {
    id.strip_prefix("msg_")?.split('_').next()?.parse().ok().map(Revision)
}

/// Whether this is the id of a notice about the events that were pruned up to the anchor.
pub(super) fn is_gap(id: &str, webhook: &Webhook, anchor: domain::ChainAnchor) -> bool {
    let after = id.split('_').nth(1).and_then(|after| after.parse().ok());
    after.is_some_and(|after| WebhookMessage::gap(webhook, Revision(after), anchor).id == id)
}

/// The projects that have events in an entry.
pub(super) fn projects(entry: &AuditEntry) -> Result<Vec<ProjectName>, Error> {
    let record = record(entry)?;
    let events = record.changes.iter().filter(|change| event_type(change).is_some());
    let mut names: Vec<_> = events.filter_map(RecordedChange::project).collect();
    names.dedup();
    Ok(names)
}

/// The messages of an entry for a webhook, each with the index of its change. A change to a base reaches the
/// environments that inherit from it in `state`.
pub(super) fn messages(
    entry: &AuditEntry,
    webhook: &Webhook,
    state: &State,
) -> Result<Vec<(usize, WebhookMessage)>, Error> {
    let project = &webhook.id.project;
    let settings = &webhook.settings;
    // A search of the text saves parsing most entries of other projects.
    if !entry.record.contains(project.as_str()) {
        return Ok(Vec::new());
    }

    let record = record(entry)?;
    let applied = record.changes.iter().rfind(|change| change.action() == Some(A::ChangeApply));
    let applied = match applied.and_then(RecordedChange::subject) {
        Some(RecordedSubject::ChangeRequest(number)) => Some(number),
        _ => None,
    };

    let message = |(index, change): (usize, &RecordedChange)| {
        let kind = event_type(change).filter(|_| change.project().as_ref() == Some(project))?.as_str();
        if !settings.events.is_empty() && !settings.events.iter().any(|pattern| matches(pattern, kind)) {
            return None;
        }

        let text = change.message.clone().filter(|text| !text.is_empty());
        let mut data = MessageData {
            environment: change.environment.clone(),
            environments: change.environments.clone(),
            change_request: applied,
            message: text.or_else(|| record.message.clone()),
            reason: change.reason.clone(),
            version: change.version,
            stage: change.stage,
            cohort: change.cohort,
            guard: change.kind.clone().filter(|_| kind.starts_with("rollout.")),
            ..MessageData::new(webhook, &record.actor_of(change), entry.revision)
        };
        let page = data.describe(change.subject()?, |name| {
            let above = state.subtree(&EnvironmentId { project: project.clone(), name: name.clone() });
            above.into_iter().map(|id| id.name).collect()
        });
        data.narrow(webhook)?;

        let id = format!("msg_{}_{index}_{:.8}", entry.revision, entry.head.to_string());
        Some((
            index,
            WebhookMessage {
                id,
                kind: kind.to_owned(),
                at: record.at,
                page,
                data,
                others: Vec::new(),
                details: ChatDetails::default(),
            },
        ))
    };
    Ok(record.changes.iter().enumerate().filter_map(message).collect())
}

impl MessageData {
    fn new(webhook: &Webhook, actor: &impl ToString, revision: Revision) -> Self {
        Self {
            project: webhook.id.project.to_string(),
            revision: revision.0,
            actor: actor.to_string(),
            ..Self::default()
        }
    }

    /// Sets the fields that name the subject, and returns its page of the console. A change to a base reaches the
    /// environments that `subtree` returns.
    fn describe(
        &mut self,
        subject: RecordedSubject,
        subtree: impl Fn(&EnvironmentName) -> Vec<EnvironmentName>,
    ) -> String {
        match subject {
            RecordedSubject::Alert(number) => {
                self.alert = Some(number);
                return "alerts".to_owned();
            }
            RecordedSubject::Emergency => return "alerts".to_owned(),
            RecordedSubject::ChangeRequest(number) => {
                self.change_request = Some(number);
                return format!("changes/{number}");
            }
            RecordedSubject::Policy(environment) => {
                self.environment = Some(environment);
                return "policies".to_owned();
            }
            RecordedSubject::Schema(name) => self.schema = Some(name.to_string()),
            RecordedSubject::Contract(environment, key, consumer) => {
                self.environment = Some(environment);
                self.key = Some(key.to_string());
                self.consumer = Some(consumer.to_string());
            }
            RecordedSubject::Config(environment, key) => {
                self.key = Some(key.to_string());
                return self.describe(RecordedSubject::Environment(environment), subtree);
            }
            RecordedSubject::Environment(environment) => {
                self.environments = subtree(&environment);
                self.environment = Some(environment);
            }
        }
        "activity".to_owned()
    }

    /// Keeps the environments that the webhook names; `None` if the event concerns only others.
    fn narrow(&mut self, webhook: &Webhook) -> Option<()> {
        let named = &webhook.settings.environments;
        if named.is_empty() || (self.environment.is_none() && self.environments.is_empty()) {
            return Some(());
        }
        self.environments.retain(|name| named.contains(name));
        let is_own = self.environment.as_ref().is_some_and(|name| named.contains(name));
        (is_own || !self.environments.is_empty()).then_some(())
    }
}

impl WebhookMessage {
    pub(super) fn test(
        webhook: &Webhook,
        unique: &RequestId,
        actor: &Actor,
        revision: Revision,
        at: Timestamp,
    ) -> Self {
        let data = MessageData::new(webhook, actor, revision);
        Self {
            id: format!("test_{unique}"),
            kind: "webhook.test".to_owned(),
            at,
            page: "webhooks".to_owned(),
            data,
            others: Vec::new(),
            details: ChatDetails::default(),
        }
    }

    /// Says that the events after the revision `after`, up to the pruned entry `through`, are lost.
    pub(super) fn gap(webhook: &Webhook, after: Revision, through: domain::ChainAnchor) -> Self {
        let text =
            format!("the events after revision {after} up to revision {} were pruned", through.revision);
        let data = MessageData {
            message: Some(text),
            ..MessageData::new(webhook, &Actor::System, through.revision)
        };
        let id = format!("gap_{after}_{}_{:.8}", through.revision, through.head.to_string());
        Self {
            id,
            kind: "webhook.gap".to_owned(),
            at: through.at,
            page: "activity".to_owned(),
            data,
            others: Vec::new(),
            details: ChatDetails::default(),
        }
    }

    pub(super) fn link(&self, origin: &str) -> String {
        format!("{}/ui/projects/{}/{}", origin.trim_end_matches('/'), self.data.project, self.page)
    }

    /// The body in the standard format.
    pub(super) fn body(&self, origin: &str) -> String {
        let mut data = json!(self.data);
        data["link"] = self.link(origin).into();
        json!({"type": self.kind, "timestamp": self.at.to_string(), "data": data}).to_string()
    }
}
