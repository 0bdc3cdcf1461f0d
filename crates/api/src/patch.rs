//! Patch operations (RFC 6902), in patches and in differences.

use crate::Document;
use crate::members::present;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// Operations on a document (RFC 6902), applied in order, all or none.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(max_items = 128))]
pub struct JsonPatch(pub Vec<PatchOperation>);

/// One operation on a document. Unused members are ignored.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[serde(tag = "op", rename_all = "lowercase", try_from = "FlatOperation")]
pub enum PatchOperation {
    /// Adds an item or a member, or replaces a member.
    Add {
        /// The target, as a JSON Pointer (RFC 6901); `-` appends to an array.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
        /// The value.
        #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
        value: Document,
    },
    /// Removes a value.
    Remove {
        /// The target, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
    },
    /// Replaces a value.
    Replace {
        /// The target, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
        /// The value.
        #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
        value: Document,
    },
    /// Moves a value.
    Move {
        /// The source, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        from: String,
        /// The target, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
    },
    /// Copies a value.
    Copy {
        /// The source, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        from: String,
        /// The target, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
    },
    /// Fails the patch unless the target has this value. Numbers are compared by value.
    Test {
        /// The target, as a JSON Pointer.
        #[cfg_attr(feature = "openapi", schema(pattern = "pointer"))]
        path: String,
        /// The value.
        #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
        value: Document,
    },
}

/// The fields of all operations in one struct, because serde cannot read a [`Document`] in a tagged enum.
#[derive(Deserialize)]
struct FlatOperation {
    op: String,
    path: String,
    from: Option<String>,
    #[serde(default, deserialize_with = "present")]
    value: Option<Document>,
}

impl TryFrom<FlatOperation> for PatchOperation {
    type Error = String;

    fn try_from(flat: FlatOperation) -> Result<Self, String> {
        let FlatOperation { op, path, from, value } = flat;
        let missing = |name: &str| format!("missing field `{name}`");
        Ok(match op.as_str() {
            "add" => Self::Add { path, value: value.ok_or_else(|| missing("value"))? },
            "remove" => Self::Remove { path },
            "replace" => Self::Replace { path, value: value.ok_or_else(|| missing("value"))? },
            "move" => Self::Move { from: from.ok_or_else(|| missing("from"))?, path },
            "copy" => Self::Copy { from: from.ok_or_else(|| missing("from"))?, path },
            "test" => Self::Test { path, value: value.ok_or_else(|| missing("value"))? },
            _ => return Err(format!("unknown operation `{op}`")),
        })
    }
}

/// The differences between two versions of a config.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "from_version": 3, "to_version": 4, "from_exists": true, "to_exists": true,
    "patch": [{"op": "replace", "path": "/max_items", "value": 30}],
    "text": "--- version 3\n+++ version 4\n@@ -1,3 +1,3 @@\n {\n-  \"max_items\": 20\n+  \"max_items\": 30\n }\n",
    "text_truncated": false
})))]
pub struct DiffBody {
    /// The first version; 0 for the state before version 1.
    pub from_version: u64,
    /// The second version.
    pub to_version: u64,
    /// Whether the first version has a document. Version 0 and deletions have none.
    pub from_exists: bool,
    /// Whether the second version has a document.
    pub to_exists: bool,
    /// The JSON Patch (RFC 6902) from the first document to the second. A missing document counts as `null`. Values are
    /// compared as text, so `1.0` and `1.00` differ. Member order is ignored. A patch of more than 1 MiB becomes one
    /// operation that replaces the whole document.
    pub patch: Vec<DiffOperation>,
    /// A unified diff of the documents with one value per line. Empty if no line differs.
    pub text: String,
    /// Whether the text was truncated after 1 MiB.
    pub text_truncated: bool,
}

/// One operation of a difference.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct DiffOperation {
    /// `add`, `remove` or `replace`.
    #[cfg_attr(feature = "openapi", schema(example = "replace"))]
    pub op: String,
    /// The target, as a JSON Pointer.
    pub path: String,
    /// The value; not for `remove`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub value: Option<Document>,
}
