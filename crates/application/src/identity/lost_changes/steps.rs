//! Turns the audit records of lost changes into revocations, and into warnings about what cannot be repeated.

use super::records::detail;
use crate::ports::identity::NewAuditRecord;
use domain::{
    ApiKeyId, ChangeAction, InstanceName, KeyRef, ProjectName, Reason, Revocation, State, Timestamp, UserId,
    WebhookId,
};
use std::collections::{BTreeMap, BTreeSet};

/// The actions that [`StepFinder::add`] takes.
pub(super) const ACTIONS: &[ChangeAction] = &[
    ChangeAction::ApiKeyNarrow,
    ChangeAction::ApiKeyRevoke,
    ChangeAction::ApiKeyRotate,
    ChangeAction::InstanceDeregister,
    ChangeAction::JoinTokenDelete,
    ChangeAction::ProjectResume,
    ChangeAction::ProjectSuspend,
    ChangeAction::SeedReplace,
    ChangeAction::SeedRewrap,
    ChangeAction::TrustRuleDelete,
    ChangeAction::UserLockCreate,
    ChangeAction::UserLockDelete,
    ChangeAction::WebhookDelete,
    ChangeAction::WebhookRotate,
    ChangeAction::WebhookUpdate,
];

/// A revocation to repeat, with the lost change that calls for it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RevocationStep {
    pub revocation: Revocation,
    pub action: ChangeAction,
    pub actor: String,
    pub at: Timestamp,
}

/// What is left to the operator.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum LostChangeWarning {
    /// The state uses a root key, or a seed of this root key, that was replaced.
    RootKey { name: String },
    /// An API key lost a deleted environment, which the state still has.
    NarrowedKey(KeyRef),
    /// A webhook was changed or disabled, perhaps to cut off its receiver.
    Webhook(WebhookId),
    /// A record has an unknown form.
    Unreadable { action: String, resource: String },
    /// Records of lost changes may be pruned. `until` is the time of the oldest remaining record.
    Pruned { until: Option<Timestamp> },
    /// These revisions, as `FIRST-LAST`, never reached the log.
    Gap { revisions: String },
    /// The log has followed a cluster that was restored at this time, and not the cluster of the state.
    OtherCluster { cluster: String, since: Timestamp },
}

/// Collects what the lost changes mean for one state.
pub(super) struct StepFinder<'a> {
    state: &'a State,
    /// By the kind of the action and the resource.
    steps: BTreeMap<(&'static str, String), RevocationStep>,
    root_keys: BTreeSet<String>,
    narrowed_keys: BTreeSet<KeyRef>,
    changed_webhooks: BTreeSet<WebhookId>,
    warnings: Vec<LostChangeWarning>,
}

impl<'a> StepFinder<'a> {
    pub(super) fn new(state: &'a State) -> Self {
        Self {
            state,
            steps: BTreeMap::new(),
            root_keys: BTreeSet::new(),
            narrowed_keys: BTreeSet::new(),
            changed_webhooks: BTreeSet::new(),
            warnings: Vec::new(),
        }
    }

    /// Takes the next record. The oldest must come first.
    pub(super) fn add(&mut self, record: &NewAuditRecord) {
        if self.read(record).is_none() {
            let action = record.action.to_string();
            self.warnings.push(LostChangeWarning::Unreadable { action, resource: record.resource.clone() });
        }
    }

    /// `None` if the record has an unknown form.
    fn read(&mut self, record: &NewAuditRecord) -> Option<()> {
        let action = ChangeAction::parse(&record.action)?;
        let (kind, _) = action.as_str().split_once('.')?;
        let subject = (kind, record.resource.clone());
        match action {
            // This cancels only a lost suspension or lock. One that the state has stays.
            ChangeAction::ProjectResume | ChangeAction::UserLockDelete => {
                self.steps.remove(&subject);
            }
            ChangeAction::SeedReplace | ChangeAction::SeedRewrap => {
                let seed = self.state.seed(&ProjectName::parse(&record.resource).ok()?);
                self.root_keys.extend(seed.map(|row| row.seed.root_key.clone()));
            }
            ChangeAction::ApiKeyNarrow => {
                self.narrowed_keys.insert(api_key(&record.resource)?);
            }
            ChangeAction::WebhookUpdate => {
                self.changed_webhooks.insert(webhook(&record.resource)?);
            }
            _ => {
                let revocation = revocation(action, record)?;
                let step =
                    RevocationStep { revocation, action, actor: record.actor.to_string(), at: record.at };
                // The first record is about the thing in the state. Later ones may be about another of its name.
                self.steps.entry(subject).or_insert(step);
            }
        }
        Some(())
    }

    /// The steps that take something away from the state, and the warnings.
    pub(super) fn finish(self) -> (Vec<RevocationStep>, Vec<LostChangeWarning>) {
        let Self { state, steps, root_keys, mut narrowed_keys, mut changed_webhooks, mut warnings } = self;
        let mut needed = Vec::new();
        for step in steps.into_values() {
            if step.revocation.command(state).is_none() {
                continue;
            }
            if let Revocation::ApiKey(key) = &step.revocation {
                narrowed_keys.remove(key);
            }
            if let Revocation::Webhook(id) = &step.revocation {
                changed_webhooks.remove(id);
            }
            needed.push(step);
        }

        narrowed_keys.retain(|key| state.api_key(key).is_some());
        warnings.extend(narrowed_keys.into_iter().map(LostChangeWarning::NarrowedKey));
        changed_webhooks.retain(|id| state.webhook(id).is_some());
        warnings.extend(changed_webhooks.into_iter().map(LostChangeWarning::Webhook));
        warnings.extend(root_keys.into_iter().map(|name| LostChangeWarning::RootKey { name }));
        (needed, warnings)
    }
}

/// A rotation becomes a revocation, because a new secret from the log would grant access.
fn revocation(action: ChangeAction, record: &NewAuditRecord) -> Option<Revocation> {
    let resource = record.resource.as_str();
    Some(match action {
        ChangeAction::ApiKeyRevoke | ChangeAction::ApiKeyRotate => Revocation::ApiKey(api_key(resource)?),
        ChangeAction::InstanceDeregister => {
            let (project, name) = item(resource)?;
            Revocation::Instance { project, name: InstanceName::parse(name).ok()? }
        }
        ChangeAction::JoinTokenDelete => {
            let (project, id) = item(resource)?;
            Revocation::JoinToken { project, id: ApiKeyId::parse(id).ok()? }
        }
        ChangeAction::ProjectSuspend => Revocation::Suspension {
            project: ProjectName::parse(resource).ok()?,
            reason: Reason::parse(&detail(record, "reason")?).ok()?,
        },
        ChangeAction::TrustRuleDelete => {
            let (project, name) = item(resource)?;
            Revocation::TrustRule { project, name: name.to_owned() }
        }
        ChangeAction::WebhookDelete | ChangeAction::WebhookRotate => Revocation::Webhook(webhook(resource)?),
        ChangeAction::UserLockCreate => Revocation::UserLock(UserId::parse(resource).ok()?),
        _ => return None,
    })
}

/// Parses `PROJECT/ID`, or the id of a platform key.
fn api_key(resource: &str) -> Option<KeyRef> {
    let (project, id) = match resource.split_once('/') {
        Some((project, id)) => (Some(ProjectName::parse(project).ok()?), id),
        None => (None, resource),
    };
    Some(KeyRef { project, id: ApiKeyId::parse(id).ok()? })
}

fn webhook(resource: &str) -> Option<WebhookId> {
    let (project, number) = item(resource)?;
    Some(WebhookId { project, number: number.parse().ok()? })
}

/// Parses `PROJECT/COLLECTION/NAME`. The name may contain slashes.
fn item(resource: &str) -> Option<(ProjectName, &str)> {
    let (project, path) = resource.split_once('/')?;
    let (_, name) = path.split_once('/')?;
    Some((ProjectName::parse(project).ok()?, name))
}
