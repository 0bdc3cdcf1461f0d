//! Large transactions: those with so many operations that the operations count as bytes.

use crate::limits::SMALL_TRANSACTION_OPERATIONS_MAX;
use crate::{CommandProperties, Receipt};

/// What one operation costs besides its document, in bytes: about its rows in the history and the audit.
const OPERATION_BYTES: usize = 1024;

impl CommandProperties<'_> {
    pub fn is_large_transaction(&self) -> bool {
        self.operations_bytes() > 0
    }

    /// What the operations of a large transaction cost besides their documents, in bytes; 0 for other commands. With
    /// it, limits on bytes also restrain transactions of many deletions or tiny documents.
    pub fn operations_bytes(&self) -> usize {
        self.operations.len().saturating_sub(SMALL_TRANSACTION_OPERATIONS_MAX) * OPERATION_BYTES
    }
}

impl Receipt {
    /// Whether only a large transaction can have this receipt.
    pub(crate) fn is_large(&self) -> bool {
        match self {
            Self::Versions(versions) => versions.len() > SMALL_TRANSACTION_OPERATIONS_MAX,
            Self::Writes(writes) => writes.len() > SMALL_TRANSACTION_OPERATIONS_MAX,
            _ => false,
        }
    }
}
