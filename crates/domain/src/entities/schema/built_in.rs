//! The built-in schemas of feature flags and segments. They are no rows: every project can bind configs to them, and
//! nobody can change them.
//!
//! A project may have registered a schema of such a name, which then hides the built-in one.

use crate::{SchemaId, SchemaRef, SchemaVersion, State};

/// The name of the built-in schema of segments.
pub const SEGMENT_SCHEMA: &str = "guardian.segment";
/// The name of the built-in schema of flags.
pub const FLAG_SCHEMA: &str = "guardian.flag";
/// The only version of the built-in schema. Registered versions begin at 1.
pub const BUILT_IN_VERSION: SchemaVersion = SchemaVersion(0);
/// Members with an older format would refuse a binding to the built-in schema.
const BUILT_IN_FORMAT_VERSION: u32 = 3;

impl State {
    /// Whether the name means the built-in schema in its project.
    pub fn is_built_in(&self, id: &SchemaId) -> bool {
        let since = match id.name.as_str() {
            FLAG_SCHEMA => BUILT_IN_FORMAT_VERSION,
            SEGMENT_SCHEMA => crate::limits::PREVIEW_FORMAT_VERSION,
            _ => return false,
        };
        self.header().active_version >= since && self.schema(id).is_none()
    }
}

impl SchemaRef {
    /// Whether a document that was checked against this version is a feature flag.
    pub fn is_flag(&self) -> bool {
        self.version == BUILT_IN_VERSION && self.name.as_str() == FLAG_SCHEMA
    }
}
