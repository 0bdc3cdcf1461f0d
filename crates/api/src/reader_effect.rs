//! What a change in the activity did to the document that readers get.

use serde::{Deserialize, Serialize};
#[cfg(feature = "openapi")]
use utoipa::ToSchema;

/// What a change did to the effective document: in the environment that the request names, or else in that of the change.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
pub struct ReaderEffectBody {
    /// `created`, `changed`, `removed`, `unchanged`, or `inherited` if the own layer was deleted and readers get the
    /// document of the base. Later releases may add kinds.
    pub kind: String,
    /// The first five values that differ. A document that was created or removed is one value, and so is a list whose
    /// length has changed.
    pub values: Vec<ChangedValueBody>,
    /// The number of values that differ.
    pub value_count: usize,
}

impl ReaderEffectBody {
    /// An effect of this kind.
    pub fn new(kind: String, values: Vec<ChangedValueBody>, value_count: usize) -> Self {
        Self { kind, values, value_count }
    }
}

/// A value before and after a change. A secret is `"(secret)"` or `"(secret changed)"`, and the value that it replaces
/// is `"(hidden)"`. If two long texts begin alike, `…` takes the place of their common start.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(ToSchema))]
#[non_exhaustive]
pub struct ChangedValueBody {
    /// The first 200 characters of the JSON Pointer.
    pub pointer: String,
    /// At most 200 characters of the earlier JSON text; absent if the value was added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// At most 200 characters of the later JSON text; absent if the value was removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
}

impl ChangedValueBody {
    /// The value at this pointer.
    pub fn new(pointer: String, before: Option<String>, after: Option<String>) -> Self {
        Self { pointer, before, after }
    }
}

/// An item of the activity, with the member that `include=values` adds.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[non_exhaustive]
pub struct WithEffect<T> {
    /// The item.
    #[serde(flatten)]
    pub item: T,
    /// Absent for a new base, and if the earlier document was pruned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<ReaderEffectBody>,
}

impl<T> WithEffect<T> {
    /// The item with its effect.
    pub fn new(item: T, effect: Option<ReaderEffectBody>) -> Self {
        Self { item, effect }
    }
}
