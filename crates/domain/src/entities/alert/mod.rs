//! Alerts: things in a project that need attention. They open, are acknowledged, and resolve.

pub(crate) mod harm;
mod rules;
mod warnings;

use crate::{
    Actor, AlertId, ConfigId, EnvironmentId, EnvironmentName, ProjectName, Revision, SecretDates, Timestamp,
    UserId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Alert {
    pub id: AlertId,
    /// The last cause.
    pub cause: AlertCause,
    pub actor: Actor,
    /// How often it was caused while it was open.
    pub count: u64,
    /// The revision of the last cause.
    pub revision: Revision,
    pub state: AlertState,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged_by: Option<UserId>,
}

/// What an alert is about.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AlertCause {
    pub kind: AlertKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<EnvironmentName>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhook: Option<u64>,
    /// The number of a change request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<u64>,
    pub message: String,
    /// The users who may not acknowledge it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub excluded: BTreeSet<UserId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub harm: Option<Box<harm::ChangeHarm>>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertKind {
    EmergencyChange,
    WebhookDisabled,
    RolloutAborted,
    ContractSuspended,
    JoinTokenReused,
    InstancesRejecting,
    InstancesLost,
    InstancesBehind,
    ChangeUndone,
    UndoFailed,
    RolloutPaused,
    ScheduleMissed,
    QuotaNearlyUsed,
    InstancesRestarting,
    SecretsOverdue,
    ApiKeyExpiring,
    HarmAfterChange,
    SharedFailure,
    AuditStopped,
    UntestedGuard,
    /// From format version 7.
    GuardCrash,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertState {
    Open,
    Acknowledged,
    Resolved,
}

impl AlertCause {
    pub fn new(kind: AlertKind, environment: Option<EnvironmentName>, message: impl Into<String>) -> Self {
        Self {
            kind,
            environment,
            webhook: None,
            change: None,
            message: message.into(),
            excluded: BTreeSet::new(),
            harm: None,
        }
    }
}

impl AlertKind {
    pub const ALL: [Self; 21] = [
        Self::EmergencyChange,
        Self::WebhookDisabled,
        Self::RolloutAborted,
        Self::ContractSuspended,
        Self::JoinTokenReused,
        Self::InstancesRejecting,
        Self::InstancesLost,
        Self::InstancesBehind,
        Self::ChangeUndone,
        Self::UndoFailed,
        Self::RolloutPaused,
        Self::ScheduleMissed,
        Self::QuotaNearlyUsed,
        Self::InstancesRestarting,
        Self::SecretsOverdue,
        Self::ApiKeyExpiring,
        Self::HarmAfterChange,
        Self::SharedFailure,
        Self::AuditStopped,
        Self::UntestedGuard,
        Self::GuardCrash,
    ];

    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::EmergencyChange => "emergency_change",
            Self::WebhookDisabled => "webhook_disabled",
            Self::RolloutAborted => "rollout_aborted",
            Self::ContractSuspended => "contract_suspended",
            Self::JoinTokenReused => "join_token_reused",
            Self::InstancesRejecting => "instances_rejecting",
            Self::InstancesLost => "instances_lost",
            Self::InstancesBehind => "instances_behind",
            Self::ChangeUndone => "change_undone",
            Self::UndoFailed => "undo_failed",
            Self::RolloutPaused => "rollout_paused",
            Self::ScheduleMissed => "schedule_missed",
            Self::QuotaNearlyUsed => "quota_nearly_used",
            Self::InstancesRestarting => "instances_restarting",
            Self::SecretsOverdue => "secrets_overdue",
            Self::ApiKeyExpiring => "api_key_expiring",
            Self::HarmAfterChange => "harm_after_change",
            Self::SharedFailure => "shared_failure",
            Self::AuditStopped => "audit_stopped",
            Self::UntestedGuard => "untested_guard",
            Self::GuardCrash => "guard_crash",
        }
    }
}

impl AlertState {
    /// The name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Acknowledged => "acknowledged",
            Self::Resolved => "resolved",
        }
    }
}

impl Alert {
    /// The environment that it concerns.
    pub fn environment(&self) -> Option<EnvironmentId> {
        Some(EnvironmentId { project: self.id.project.clone(), name: self.cause.environment.clone()? })
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertCommand {
    Acknowledge {
        id: AlertId,
    },
    /// Opens the alert of this kind about an environment, or resolves it if there is no message. System actor only.
    Observe {
        environment: EnvironmentId,
        kind: AlertKind,
        message: Option<String>,
    },
    /// Raises or resolves the alert with exactly this cause. System actor only.
    Warn {
        project: ProjectName,
        cause: AlertCause,
        is_present: bool,
    },
    /// Sets the age at which a secret value opens an alert, in milliseconds; `None` means never.
    SetSecretPolicy {
        project: ProjectName,
        max_age_ms: Option<i64>,
    },
    /// Records when the secret values of a layer were first written. System actor only.
    DateSecrets {
        id: ConfigId,
        dates: SecretDates,
    },
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertEvent {
    /// An alert opened, or an open alert was caused again.
    Raised {
        id: AlertId,
        cause: AlertCause,
    },
    Acknowledged {
        id: AlertId,
        cause: AlertCause,
    },
    Resolved {
        id: AlertId,
        cause: AlertCause,
    },
    /// An old alert made room for a new one.
    Removed {
        id: AlertId,
    },
    SecretPolicySet {
        project: ProjectName,
        max_age_ms: Option<i64>,
    },
    SecretsDated {
        id: ConfigId,
        dates: SecretDates,
    },
}
