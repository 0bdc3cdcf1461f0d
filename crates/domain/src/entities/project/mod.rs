//! Projects, with their quotas and their retention.

mod commands;
mod events;
mod quotas;
mod suspension;
pub(crate) mod usage;

pub use commands::FIRST_ENVIRONMENT;

use crate::{
    ConfigKey, DisplayName, KeptField, KeptFields, LayersHold, ProjectName, Quotas, Reason, Retention,
    Revision, Timestamp,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A project: the unit of tenancy, which owns environments, schemas and API keys.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Project {
    /// The name, as used in paths.
    pub name: ProjectName,
    pub display_name: DisplayName,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// The revision that created the project. Older history belongs to an earlier project of the same name and is not
    /// returned.
    pub created_revision: Revision,
    /// The revision that last changed it.
    pub revision: Revision,
    #[serde(default)]
    pub quotas: Quotas,
    /// The retention of its history.
    #[serde(default)]
    pub retention: Retention,
    /// Set while one request blocks config changes by all other requests in the project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layers_hold: Option<LayersHold>,
    /// How long after its deletion a config is purged, in milliseconds; `None` means never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purge_after_ms: Option<i64>,
    /// The age at which a secret value opens an alert, in milliseconds; `None` means never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_max_age_ms: Option<i64>,
    /// The config keys to which one request blocks changes by all other requests, in every layered environment.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub key_holds: BTreeMap<ConfigKey, LayersHold>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspension: Option<Box<Suspension>>,
}

/// A change to a project. `None` leaves a value unchanged.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ProjectUpdate {
    pub name: ProjectName,
    pub display_name: Option<DisplayName>,
    pub quotas: Option<Quotas>,
    pub retention: Option<Retention>,
    /// The parts of `quotas` and `retention` that stay as they are.
    #[serde(default, skip_serializing_if = "KeptFields::is_empty")]
    pub kept: KeptFields,
}

impl ProjectUpdate {
    /// The change with the stored values of its kept fields.
    #[must_use]
    pub fn over(mut self, stored: &Project) -> Self {
        let kept = &self.kept;
        if let Some(new) = &mut self.quotas {
            let old = &stored.quotas;
            kept.keep(KeptField::Documents, &mut new.documents, &old.documents);
            kept.keep(KeptField::Bytes, &mut new.bytes, &old.bytes);
            kept.keep(KeptField::ApiKeys, &mut new.api_keys, &old.api_keys);
            kept.keep(KeptField::Watchers, &mut new.watchers, &old.watchers);
            kept.keep(KeptField::HistoryBytes, &mut new.history_bytes, &old.history_bytes);
            kept.keep(KeptField::HistoryVersions, &mut new.history_versions, &old.history_versions);
            kept.keep(KeptField::SchemaVersions, &mut new.schema_versions, &old.schema_versions);
            kept.keep(KeptField::SchemaBytes, &mut new.schema_bytes, &old.schema_bytes);
            kept.keep(KeptField::EffectiveDocuments, &mut new.effective_documents, &old.effective_documents);
        }
        if let Some(new) = &mut self.retention {
            kept.keep(KeptField::Versions, &mut new.versions, &stored.retention.versions);
            kept.keep(KeptField::AgeDays, &mut new.age_ms, &stored.retention.age_ms);
        }
        self
    }
}

/// The quotas and the retention of a project after a change.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ProjectBounds {
    pub name: ProjectName,
    pub quotas: Quotas,
    pub retention: Retention,
}

/// Why and since when a project takes no changes.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Suspension {
    pub reason: Reason,
    pub created_at: Timestamp,
}

/// Suspends a project, or resumes it if `reason` is `None`. It is both the command and its event.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SuspensionChange {
    pub project: ProjectName,
    pub reason: Option<Reason>,
}
