//! Warnings about a change.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// What the author of a change may not have meant. It never refuses the change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WarningBody {
    /// The stable code. Later releases may add codes.
    ///
    /// - `rollout_aborted`: a kill or a rollback aborts a rollout of its key.
    /// - `overtaken`: the change makes an open or scheduled request stale.
    /// - `kept`: a write keeps a kill, a rollback keeps a newer secret, or an import keeps a policy or a contract.
    /// - `kill_ended`: a killed flag no longer serves the variant of its kill.
    /// - `change_missed`: the change alters nothing in an environment that overrides the flag or has the document
    ///   already.
    /// - `partial_rollback`: a rollback restores only some configs of the last change, so it takes stages.
    /// - `harm_repeated`: Guardian has aborted or undone a rollout of the same content.
    /// - `frozen`: a freeze holds the change, now or at its scheduled time.
    /// - `access_changed`: a credential covers only one of the old and the new key of a config.
    /// - `key_in_use`: the change removes by name a key that a program has used in the last 7 days.
    /// - `untested`: only clients without reports read the change, so only an alarm can undo it.
    /// - `unusable_permission`: a permission cannot apply in the scope of an API key or a join token.
    /// - `incomplete`: some warnings are not listed, documents beyond 32 MiB were not examined, or an import has left
    ///   out contracts or policies.
    ///
    /// Only dry runs, plans and change requests have these:
    ///
    /// - `unmatched_exception`: an exception of a policy matches no config.
    /// - `schema_missing`: a config has no schema, but another environment has bound its key to one.
    /// - `unbound_flag`: a document has the shape of a flag, but no schema.
    pub code: String,
    /// One line for people. Its wording may change.
    pub message: String,
    /// The environment that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// The key of the config that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// With `overtaken`: the scheduled change request that the change stops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StoppedRequestBody>,
    /// With `overtaken`: how many scheduled requests the change stops in all, if only the first ones have a warning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped_total: Option<u64>,
}

/// A scheduled change request that can no longer be applied.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct StoppedRequestBody {
    /// The id of the request.
    pub id: u64,
    /// When it was to start. Absent if the caller may not read the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub not_before: Option<String>,
    /// Whether an abort of the rollout that overtakes it would save it.
    pub unless_aborted: bool,
}
