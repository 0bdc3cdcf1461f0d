//! Bodies of watch events. Documents are passed unchanged, byte for byte.

use crate::{Document, SchemaRefBody};
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// The metadata of a change.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WatchMeta {
    /// The project.
    pub project: String,
    /// The environment.
    pub environment: String,
    /// The config's key.
    pub key: String,
    /// The version that the change made.
    pub version: u64,
    /// The revision of the change.
    pub revision: u64,
    /// The schema version that validated the document; `null` without a binding.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub schema: Option<SchemaRefBody>,
    /// The reason for the change.
    pub message: String,
    /// When the config was created, or created again after a deletion.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub created_at: String,
    /// When the change was made.
    #[cfg_attr(feature = "openapi", schema(format = DateTime))]
    pub updated_at: String,
    /// The actor of the change.
    #[cfg_attr(feature = "openapi", schema(example = "api-key:0198c0de"))]
    pub updated_by: String,
}

/// The data of `put`: a written config, or a config from a snapshot.
#[derive(Clone, Debug, Deserialize, PartialEq)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(try_from = "crate::secret_members::WatchPutWire")]
pub struct WatchPut {
    #[serde(flatten)]
    pub meta: WatchMeta,
    /// The document.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub content: Document,
}

/// The data of `delete`: a deleted config. `version` is the deletion's version.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WatchDelete {
    #[serde(flatten)]
    pub meta: WatchMeta,
}

/// For `bookmark` and `synced`: everything up to the revision was sent. For `reset`: the snapshot at the revision
/// follows.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WatchBookmark {
    /// The revision.
    pub revision: u64,
}

/// The data of `reset` with `snapshot=one`: all matching configs at the revision. They replace everything
/// that was sent before.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct WatchReset {
    /// The revision.
    pub revision: u64,
    /// The configs, sorted by key.
    pub items: Vec<WatchPut>,
}

/// The data of one event.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!("event: put\ndata: {\"project\":\"demo\",\"environment\":\"default\",\
    \"key\":\"checkout.limits\",\"version\":4,\"revision\":1042,\"schema\":null,\
    \"message\":\"raise\",\"created_at\":\"2026-11-20T08:00:00.000Z\",\
    \"updated_at\":\"2026-11-21T09:30:00.125Z\",\"updated_by\":\"api-key:0198c0de\",\
    \"content\":{\"max_items\":20}}\nid: 1042\n\nevent: bookmark\ndata: {\"revision\":1100}\nid: 1100\n\n")))]
#[serde(untagged)]
pub enum WatchEvent {
    #[cfg_attr(feature = "openapi", schema(title = "put"))]
    Put(WatchPut),
    #[cfg_attr(feature = "openapi", schema(title = "delete"))]
    Delete(WatchDelete),
    #[cfg_attr(feature = "openapi", schema(title = "bookmark"))]
    Bookmark(WatchBookmark),
    #[cfg_attr(feature = "openapi", schema(title = "reset"))]
    Reset(WatchReset),
}

/// Tells whether a `reset` has items, without parsing them.
#[derive(Deserialize)]
struct ResetItems {
    items: Option<serde::de::IgnoredAny>,
}

impl WatchEvent {
    /// Parses an event; `None` for an unknown event, which clients ignore. Two other events are parsed as bookmarks:
    /// `synced`, and a `reset` without items (`snapshot=many`).
    pub fn parse(name: &str, data: &str) -> Result<Option<Self>, serde_json::Error> {
        Ok(Some(match name {
            "put" => Self::Put(serde_json::from_str(data)?),
            "delete" => Self::Delete(serde_json::from_str(data)?),
            "bookmark" | "synced" => Self::Bookmark(serde_json::from_str(data)?),
            "reset" => match serde_json::from_str(data) {
                Ok(reset) => Self::Reset(reset),
                Err(error) if serde_json::from_str::<ResetItems>(data)?.items.is_some() => return Err(error),
                Err(_) => Self::Bookmark(serde_json::from_str(data)?),
            },
            _ => return Ok(None),
        }))
    }
}
