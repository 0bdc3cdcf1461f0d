//! Bodies of the reads across a project: matrix, search, activity, blame, events and allowed actions.
//!
//! A preview is the compact JSON text of a value. After 200 characters it is cut, and ends with `…`.

use crate::HistoryItem;
use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// A page of the keys of a project by its environments.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "revision": 1042, "environments": [{"name": "default", "abstract": false}], "next_page_token": "",
    "items": [{"key": "web", "differs": false, "cells": [{"state": "own", "version": 4, "variant": 0, "preview": "80"}]}]
})))]
pub struct MatrixBody {
    /// The revision of all pages.
    pub revision: u64,
    /// The columns: abstract environments first, then in the order of their creation.
    pub environments: Vec<MatrixColumnBody>,
    /// The rows, sorted by key.
    pub items: Vec<MatrixRowBody>,
    /// The `page_token` of the next page; empty on the last page.
    pub next_page_token: String,
}

/// An environment of the matrix.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MatrixColumnBody {
    /// The name.
    pub name: String,
    /// The environment whose configs are inherited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// Whether the environment is only a base.
    #[serde(rename = "abstract")]
    pub is_abstract: bool,
}

/// A key of the matrix.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MatrixRowBody {
    /// The config key.
    pub key: String,
    /// Whether the readable environments that are not abstract get different documents, or only some get one.
    /// An environment without any config does not count.
    pub differs: bool,
    /// One cell for each of the `environments`.
    pub cells: Vec<MatrixCellBody>,
}

/// A key in an environment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct MatrixCellBody {
    /// `own`, `differs`, `inherited`, `missing`, `hidden` or `no_access`. `differs` is an own layer that gives another
    /// document than the base. An environment without a base is compared with the first such column that has the config.
    pub state: String,
    /// The version of the environment's own layer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// For `inherited`: the environment of the topmost layer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// Cells of a row with equal documents have the same number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<usize>,
    /// The first 200 characters of the own layer, or of the inherited document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<String>,
    /// For `differs`: the first five values in which the document differs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<CellDifferenceBody>,
    /// For `differs`: the number of such values; 0 if only the order of members differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference_count: Option<usize>,
}

/// A value in which a cell of the matrix differs.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct CellDifferenceBody {
    /// The first 200 characters of its JSON Pointer.
    pub pointer: String,
    /// The first 200 characters of its JSON text; absent if the cell's document lacks the value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<String>,
}

/// A key that contains the text, or whose documents do.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "key": "checkout.limits", "key_matches": false, "environments": ["prod"], "more": false,
    "matches": [{"environments": ["prod"], "pointer": "/timeout_ms", "preview": "800"}]
})))]
pub struct SearchItem {
    /// The config key.
    pub key: String,
    /// Whether the key itself contains the text.
    pub key_matches: bool,
    /// The environments in which the caller may read the config.
    pub environments: Vec<String>,
    /// The first 20 matches in the documents.
    pub matches: Vec<SearchMatchBody>,
    /// Whether there are more matches.
    pub more: bool,
}

/// A value that contains the text, or whose name or path does.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct SearchMatchBody {
    /// The environments that get this value.
    pub environments: Vec<String>,
    /// The first 200 characters of the JSON Pointer.
    pub pointer: String,
    /// In a text of several lines: the number of the line with the match, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub line: Option<u64>,
    /// At most 200 characters of the JSON text, or of that line.
    pub preview: String,
}

/// A new version of a config, or a new base of an environment (`kind` is `base`).
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "key": "checkout.limits", "environment": "prod",
    "version": 4, "revision": 1042, "kind": "update", "schema": null, "message": "raise",
    "created_at": "2026-11-21T09:30:00.125Z", "created_by": "api-key:0198c0de",
    "content_sha256": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"
})))]
pub struct ActivityItem {
    #[serde(flatten)]
    pub change: HistoryItem,
    /// The config key; absent for the kind `base`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// For the kind `base`: the new base, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
}

/// An item of a history, of the activity or of the versions of a schema, with the name of its author.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Authored<T> {
    /// The item.
    #[serde(flatten)]
    pub item: T,
    /// The name of the actor, if the caller may see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by_name: Option<String>,
    /// For a version of a config: the change request or the emergency change that made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<crate::ReviewBody>,
}

/// The origin of the values of a document.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "values": [{"pointer": "/max_items", "preview": "20", "environment": "prod", "change": 0}], "more": false,
    "changes": [{"environment": "prod",
    "version": 4, "revision": 1042, "kind": "update", "schema": null, "message": "raise",
    "created_at": "2026-11-21T09:30:00.125Z", "created_by": "api-key:0198c0de",
    "content_sha256": "9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab"}]
})))]
pub struct BlameBody {
    /// The scalars, arrays of scalars and empty objects, in the order of the document. At most 10,000.
    pub values: Vec<BlameValueBody>,
    /// The changes that the values refer to, the newest first.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<HistoryItem>))]
    pub changes: Vec<Authored<HistoryItem>>,
    /// Whether there are more values. `pointer` selects a part of the document.
    pub more: bool,
}

/// A value and its origin.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct BlameValueBody {
    /// The JSON Pointer.
    pub pointer: String,
    /// The first 200 characters of the JSON text.
    pub preview: String,
    /// The environment whose layer has the value.
    pub environment: String,
    /// The index in `changes` of the change that set the value. `null` if that change was pruned, or is older than
    /// the last 1,000 changes or 32 MiB of documents.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub change: Option<usize>,
}

/// What changed in a project. A `bookmark` has empty lists.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "revision": 1042, "configs": [{"environment": "prod", "keys": ["checkout.limits"]}], "topics": []
})))]
pub struct ProjectEventBody {
    /// The revision up to which changes were reported.
    pub revision: u64,
    /// The environments whose configs may have changed, in their own layers or in their bases.
    pub configs: Vec<ChangedKeysBody>,
    /// What else may have changed: `project`, `environments`, `schemas`. Later releases may add topics.
    pub topics: Vec<String>,
}

/// The configs of an environment that may have changed.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
pub struct ChangedKeysBody {
    /// The environment.
    pub environment: String,
    /// At most 64 config keys; `null` if any config may have changed.
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub keys: Option<Vec<String>>,
}

/// Whether the caller has a permission on a resource.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema), schema(example = json!({
    "permission": "config:document:write", "allowed": false,
    "reason": "You need the role editor, or the permission config:document:write."
})))]
pub struct ActionItem {
    /// The permission.
    pub permission: String,
    /// Whether the caller may use it now. A change can still be refused for its content.
    pub allowed: bool,
    /// Why not, as a sentence for users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}
