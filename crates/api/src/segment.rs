//! The flags that use a segment.

use serde::{Deserialize, Serialize};

/// The flags that a change of a segment rewrites.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[cfg_attr(feature = "openapi", schema(example = json!({
    "items": [{"environment": "prod", "key": "new-cart"}], "hidden": 0
})))]
pub struct SegmentUsesBody {
    /// The flags that the caller may read, sorted by environment and key.
    pub items: Vec<SegmentUseBody>,
    /// The number of other flags.
    pub hidden: u64,
}

/// A flag that has a copy of a segment.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SegmentUseBody {
    /// The environment whose layer has the copy.
    pub environment: String,
    /// The key of the flag.
    pub key: String,
}
