//! The built-in schema of feature flags. It is no row: every project can bind configs to it, and nobody can change it.
//!
//! A project may have registered a schema of this name, which then hides the built-in one.

use crate::{SchemaId, SchemaRef, SchemaVersion, State};

/// The name of the built-in schema.
pub const FLAG_SCHEMA: &str = "guardian.flag";
/// The only version of the built-in schema. Registered versions begin at 1.
pub const BUILT_IN_VERSION: SchemaVersion = SchemaVersion(0);
/// Members with an older format would refuse a binding to the built-in schema.
const BUILT_IN_FORMAT_VERSION: u32 = 3;

impl State {
    /// Whether the name means the built-in schema in its project.
    pub fn is_built_in(&self, id: &SchemaId) -> bool {
        id.name.as_str() == FLAG_SCHEMA
            && self.header().active_version >= BUILT_IN_FORMAT_VERSION
            && self.schema(id).is_none()
    }
}

impl SchemaRef {
    /// Whether a document that was checked against this version is a feature flag.
    pub fn is_flag(&self) -> bool {
        self.version == BUILT_IN_VERSION
    }
}
