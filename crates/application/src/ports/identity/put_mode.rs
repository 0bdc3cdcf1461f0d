//! What a store does with a group, an organisation or a custom role whose name is in use.

use super::IdentityError;
use domain::{KeptFields, ResourceKind};

/// Whether a write may replace a stored record. A store decides this in the transaction of the write.
#[derive(Clone, Debug)]
pub struct PutMode {
    /// Whether a stored record makes the write fail with [`IdentityError::Exists`].
    pub create_only: bool,
    /// The fields that a replacement leaves as they are stored.
    pub kept: KeptFields,
}

impl PutMode {
    /// Never replaces a record.
    pub const CREATE: Self = Self { create_only: true, kept: KeptFields::NONE };
    /// Creates a record, or replaces all its fields.
    pub const REPLACE: Self = Self { create_only: false, kept: KeptFields::NONE };

    /// Refuses a creation if the record exists.
    pub fn check(&self, kind: ResourceKind, exists: bool) -> Result<(), IdentityError> {
        if self.create_only && exists { Err(IdentityError::Exists(kind)) } else { Ok(()) }
    }
}
