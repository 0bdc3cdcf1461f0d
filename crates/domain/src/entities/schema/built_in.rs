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

impl State {
    /// Whether the name means the built-in schema in its project.
    pub fn is_built_in(&self, id: &SchemaId) -> bool {
        let exists = match id.name.as_str() {
            FLAG_SCHEMA => self.era().has_flag_schema(),
            SEGMENT_SCHEMA => self.era().has_segment_schema(),
            _ => false,
        };
        exists && self.schema(id).is_none()
    }
}

impl SchemaRef {
    /// Whether a document that was checked against this version is a feature flag.
    pub fn is_flag(&self) -> bool {
        self.version == BUILT_IN_VERSION && self.name.as_str() == FLAG_SCHEMA
    }
}
