//! Bodies of the changes that come from a folder of files.

use crate::TransactionOperationBody;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A transaction that makes configs equal to their files.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"message": "commit 4f2a9c1",
    "operations": [{"op": "put", "environment": "default", "key": "checkout.limits", "content": {"max_items": 20}, "expected_version": "any"}],
    "files": [{"environment": "default", "key": "checkout.limits", "digest": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"}]})))]
#[serde(deny_unknown_fields)]
pub struct FolderChangeBody {
    /// At most 2,000 operations, as in a transaction. Without any, only the marks change.
    #[cfg_attr(feature = "openapi", schema(max_items = 2000))]
    pub operations: Vec<TransactionOperationBody>,
    /// The marks to set, each for a different config. With operations, only for their configs.
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 2000))]
    pub files: Vec<FolderFileBody>,
    /// The reason for the change, at most 1000 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_length = 1000, pattern = "text"))]
    pub message: Option<String>,
}

/// The file of one config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(deny_unknown_fields)]
pub struct FolderFileBody {
    /// The environment.
    #[cfg_attr(feature = "openapi", schema(max_length = 63, pattern = "name"))]
    pub environment: String,
    /// The config key.
    #[cfg_attr(feature = "openapi", schema(max_length = 255, pattern = "config key"))]
    pub key: String,
    /// A digest of the file, which the client chooses. Without one, the config loses its mark.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[0-9a-f]{64}$"))]
    pub digest: Option<String>,
}

/// What a folder has last done to a live or deleted config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"key": "checkout.limits", "pending": false,
    "digest": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"})))]
pub struct FileMarkBody {
    /// The config key.
    pub key: String,
    /// The digest of the file that was last applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// Whether a change from a folder is rolling out or queued for it.
    pub pending: bool,
    /// The caller's own requests from a folder that will write it by themselves once they are approved, or once a freeze
    /// ends. Withdraw those whose file has changed since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub proposed: Vec<ProposedFileBody>,
}

/// The file that a change request would apply.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({"change_request": 7,
    "digest": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"})))]
pub struct ProposedFileBody {
    /// The id of the request.
    pub change_request: u64,
    /// The digest of the file. Absent if the request deletes the config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
}
