//! Reads a record of the audit chain back into values. The chain stores only text, and its entries are never rewritten,
//! so this is the one place that knows how the name of a resource is made up.

use super::AuditEntry;
use crate::{ChangeAction, ConfigKey, ConsumerName, EnvironmentName, ProjectName, SchemaName, Timestamp};
use serde::Deserialize;

/// The parts of a record that describe a command to users.
#[derive(Debug, Deserialize)]
pub struct RecordedCommand {
    pub actor: String,
    pub at: Timestamp,
    pub changes: Vec<RecordedChange>,
    pub message: Option<String>,
}

#[derive(Debug, Deserialize)]
pub struct RecordedChange {
    action: String,
    resource: String,
    /// The author of an applied request.
    author: Option<String>,
    pub cohort: Option<crate::WaveCounts>,
    /// The kind of an alert, or the state of a guard.
    pub kind: Option<String>,
    pub environment: Option<EnvironmentName>,
    #[serde(default)]
    pub environments: Vec<EnvironmentName>,
    pub message: Option<String>,
    pub reason: Option<String>,
    pub stage: Option<u64>,
    pub version: Option<u64>,
}

/// What a change is about, within its project.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RecordedSubject {
    Alert(u64),
    /// A change request or its rollout.
    ChangeRequest(u64),
    Emergency,
    Config(EnvironmentName, ConfigKey),
    Contract(EnvironmentName, ConfigKey, ConsumerName),
    Environment(EnvironmentName),
    Policy(EnvironmentName),
    Schema(SchemaName),
}

impl AuditEntry {
    pub fn read(&self) -> Result<RecordedCommand, serde_json::Error> {
        serde_json::from_str(&self.record)
    }
}

impl RecordedCommand {
    /// The author of the request that the command has applied, if the change is a part of that request. Else the actor.
    pub fn actor_of(&self, change: &RecordedChange) -> &str {
        let author = self.changes.iter().rev().find_map(|applied| applied.author.as_deref());
        author.filter(|_| change.action().is_some_and(ChangeAction::is_by_author)).unwrap_or(&self.actor)
    }
}

impl RecordedChange {
    /// `None` for an action that this release does not know.
    pub fn action(&self) -> Option<ChangeAction> {
        ChangeAction::parse(&self.action)
    }

    /// `None` for a change to the cluster.
    pub fn project(&self) -> Option<ProjectName> {
        ProjectName::parse(self.action()?.project_of(&self.resource)?).ok()
    }

    /// `None` for the kinds of resources that [`RecordedSubject`] does not have.
    pub fn subject(&self) -> Option<RecordedSubject> {
        if self.action()? == ChangeAction::ChangeEmergency {
            return Some(RecordedSubject::Emergency);
        }

        let (_, path) = self.resource.split_once('/')?;
        let number = || path.rsplit_once('/')?.1.parse().ok();
        let config = |path: &str| {
            let (environment, key) = path.split_once('/')?;
            EnvironmentName::parse(environment).ok().zip(ConfigKey::parse(key).ok())
        };

        match self.action.split_once('.')?.0 {
            "alert" => number().map(RecordedSubject::Alert),
            "change" | "rollout" => number().map(RecordedSubject::ChangeRequest),
            "config" => config(path).map(|(environment, key)| RecordedSubject::Config(environment, key)),
            "contract" => {
                let (path, consumer) = path.split_once('#')?;
                let (environment, key) = config(path)?;
                Some(RecordedSubject::Contract(environment, key, ConsumerName::parse(consumer).ok()?))
            }
            "environment" => EnvironmentName::parse(path).ok().map(RecordedSubject::Environment),
            "policy" => EnvironmentName::parse(path).ok().map(RecordedSubject::Policy),
            "schema" => SchemaName::parse(path).ok().map(RecordedSubject::Schema),
            _ => None,
        }
    }
}

impl ChangeAction {
    /// Whether this is what an applied request has asked for, and not a step of a request, a rollout or an alert.
    pub fn is_by_author(self) -> bool {
        !["alert.", "change.", "rollout."].iter().any(|step| self.as_str().starts_with(step))
    }

    /// The project that a change concerns: the whole resource, or its part before the first slash.
    pub fn project_of(self, resource: &str) -> Option<&str> {
        use ChangeAction as A;
        match self {
            A::ChangeEmergency
            | A::ChangeExempt
            | A::ProjectBound
            | A::ProjectCreate
            | A::ProjectDelete
            | A::ProjectMark
            | A::ProjectPurgePolicy
            | A::ProjectResume
            | A::ProjectSecretPolicy
            | A::ProjectSuspend
            | A::ProjectUpdate
            | A::SeedCreate
            | A::SeedReplace
            | A::SeedRewrap => Some(resource),
            // A hold is on a project or on a config.
            A::LayersHold | A::LayersRelease => resource.split('/').next(),
            // The resource of a platform API key contains no slash.
            A::ApiKeyAlarm
            | A::ApiKeyCreate
            | A::ApiKeyGrant
            | A::ApiKeyNarrow
            | A::ApiKeyRevoke
            | A::ApiKeyRotate
            | A::ConfigDelete
            | A::ConfigPrune
            | A::ConfigPurge
            | A::ConfigPut
            | A::CredentialHandOver
            | A::EnvironmentCreate
            | A::EnvironmentDelete
            | A::EnvironmentUpdate
            | A::AlertAcknowledge
            | A::AlertOpen
            | A::AlertResolve
            | A::ChangeAbort
            | A::ContractDelete
            | A::ContractRegister
            | A::ContractResume
            | A::ContractSuspend
            | A::InstanceDeregister
            | A::InstanceEnrol
            | A::JoinTokenCreate
            | A::JoinTokenDelete
            | A::RolloutAdmit
            | A::RolloutGuard
            | A::RolloutRecall
            | A::RolloutUndo
            | A::RolloutPause
            | A::RolloutRelease
            | A::RolloutResume
            | A::RolloutStage
            | A::RolloutStart
            | A::RolloutSwitchBack
            | A::TrustRuleCreate
            | A::TrustRuleDelete
            | A::ChangeApply
            | A::ChangeApprove
            | A::ChangeComment
            | A::ChangeExpire
            | A::ChangeOvertake
            | A::ChangePropose
            | A::ChangeQueue
            | A::ChangeRebase
            | A::ChangeReject
            | A::ChangeUnapprove
            | A::ChangeWithdraw
            | A::PolicyDelete
            | A::PolicySet
            | A::WebhookCreate
            | A::WebhookDelete
            | A::WebhookDisable
            | A::WebhookRotate
            | A::WebhookSeal
            | A::WebhookSkip
            | A::WebhookUpdate
            | A::SchemaDelete
            | A::SchemaHold
            | A::SchemaRegister
            | A::SchemaRelease => resource.split_once('/').map(|(project, _)| project),
            A::AuditAnchor
            | A::AuditPrune
            | A::AuditRetention
            | A::ClusterActivate
            | A::ClusterName
            | A::ClusterReadOnly
            | A::ClusterRestore
            | A::MemberAdmit
            | A::MemberRetire
            | A::MemberUpdate
            | A::RightsVersion
            | A::UserLockCreate
            | A::UserLockDelete
            | A::UserEpoch => None,
        }
    }
}
