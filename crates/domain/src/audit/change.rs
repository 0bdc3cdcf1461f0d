//! One change in a record of the audit chain. The fields of each type are in alphabetical order, as canonical JSON
//! requires.

use crate::{
    ApiKey, ApplyRules, ChangeAction, Digest, EnvironmentName, LayerMode, Permission, Quotas, Retention,
};
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt::{Display, Write as _};

/// Enough for the names of most configs.
const RESOURCE_BYTES_EXPECTED: usize = 64;

/// One change in the record. Large values appear as digests.
#[derive(Serialize)]
pub(crate) struct AuditChange<'a> {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) r#abstract: bool,
    pub(crate) action: ChangeAction,
    /// Who has applied a request. The other changes of such a record are those of its author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) applied_by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) approvers: Option<&'a [crate::UserId]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) author: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) base: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) binding: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) bounds: Option<BoundsContent>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cohort: Option<WaveCounts>,
    /// The number of configs that a request writes or deletes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) config_count: Option<usize>,
    /// The first of them, each as `environment/key`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) configs: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) description: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) digest: Option<Digest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) display_name: Option<&'a str>,
    /// The environment of an alert, or the deleted one that an API key can no longer access.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) environment: Option<&'a EnvironmentName>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) environments: Option<&'a BTreeSet<EnvironmentName>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) from_environment: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) from_version: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) grant: Option<GrantContent<'a>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) inherits_secrets: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<&'a str>,
    #[serde(skip_serializing_if = "LayerMode::is_replace")]
    pub(crate) mode: LayerMode,
    /// How long the previous secret of a rotated API key stays valid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) overlap_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) policy: Option<Box<crate::PolicyRules>>,
    /// How long after its deletion a config is purged; absent for never.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) purge_after_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<&'a str>,
    /// The schema versions to which the references of a schema resolve, each as `name@version`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) references: Option<Vec<String>>,
    pub(crate) resource: String,
    /// The name of the root key that wraps a seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) root_key: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) schema: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) secret_max_age_ms: Option<i64>,
    /// The stage of a rollout, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stage: Option<usize>,
    /// The pointers that stop being secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) unsealed: Option<&'a [String]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) version: Option<u64>,
}

impl AuditChange<'_> {
    /// A change without details.
    pub(crate) fn new(action: ChangeAction, resource: &(impl Display + ?Sized)) -> Self {
        let mut name = String::with_capacity(RESOURCE_BYTES_EXPECTED);
        write!(name, "{resource}").expect("a string accepts all text");
        Self {
            r#abstract: false,
            action,
            applied_by: None,
            approvers: None,
            author: None,
            base: None,
            binding: None,
            bounds: None,
            cohort: None,
            config_count: None,
            configs: Vec::new(),
            description: None,
            digest: None,
            display_name: None,
            environment: None,
            environments: None,
            from_environment: None,
            from_version: None,
            grant: None,
            inherits_secrets: false,
            kind: None,
            message: None,
            mode: LayerMode::Replace,
            overlap_ms: None,
            policy: None,
            purge_after_ms: None,
            reason: None,
            references: None,
            resource: name,
            root_key: None,
            schema: None,
            secret_max_age_ms: None,
            stage: None,
            unsealed: None,
            version: None,
        }
    }

    /// The change with the version that it made.
    pub(crate) fn at(self, version: u64) -> Self {
        Self { version: Some(version), ..self }
    }

    /// The change as these rules record it.
    pub(crate) fn under(mut self, rules: ApplyRules) -> Self {
        if rules == ApplyRules::FirstRelease {
            self.message = self.display_name.take().or(self.message);
            self.schema = self.references.take().map(|names| names.join(" ")).or(self.schema);
        }
        self
    }
}

/// The numbers of instances in one step of a rollout.
#[derive(Clone, Copy, Debug, serde::Deserialize, Serialize)]
pub struct WaveCounts {
    pub admitted: usize,
    /// The size of the cohort once the stage has all its members.
    pub expected: u32,
    pub removed: usize,
}

/// The quotas and retention of a project; `null` means the default.
#[derive(Serialize)]
pub(crate) struct BoundsContent {
    api_keys: Option<u64>,
    bytes: Option<u64>,
    documents: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    effective_documents: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    history_bytes: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    history_versions: Option<u64>,
    retention_age_ms: Option<i64>,
    retention_versions: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_bytes: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_versions: Option<u64>,
    watchers: Option<u64>,
}

impl BoundsContent {
    pub(crate) fn new(quotas: &Quotas, retention: &Retention) -> Self {
        Self {
            api_keys: quotas.api_keys,
            bytes: quotas.bytes,
            documents: quotas.documents,
            effective_documents: quotas.effective_documents,
            history_bytes: quotas.history_bytes,
            history_versions: quotas.history_versions,
            retention_age_ms: retention.age_ms,
            retention_versions: retention.versions,
            schema_bytes: quotas.schema_bytes,
            schema_versions: quotas.schema_versions,
            watchers: quotas.watchers,
        }
    }
}

/// The permissions and scope of a new API key.
#[derive(Serialize)]
pub(crate) struct GrantContent<'a> {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    assistant: bool,
    environments: &'a Option<BTreeSet<EnvironmentName>>,
    expires_at: Option<i64>,
    key_prefixes: &'a Option<BTreeSet<String>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    monitor: bool,
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    networks: Option<&'a crate::Networks>,
    permissions: &'a BTreeSet<Permission>,
}

impl<'a> GrantContent<'a> {
    pub(crate) fn of(key: &'a ApiKey) -> Self {
        Self {
            assistant: key.is_assistant(),
            environments: &key.environments,
            expires_at: key.expires_at.map(|at| at.0),
            key_prefixes: &key.key_prefixes,
            monitor: key.is_monitor(),
            name: key.name.as_str(),
            networks: key.networks.as_ref(),
            permissions: &key.permissions,
        }
    }
}
